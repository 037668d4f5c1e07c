package main

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStatistics(t *testing.T) {
	assert.Equal(t, 2.0, median([]float64{3, 1, 2}))
	assert.Equal(t, 4.0, quantile([]float64{4, 2, 3, 1}, 0.99))
	assert.Equal(t, 4.0, quantile([]float64{1, 2, 3, 4}, 1))
	assert.Equal(t, 3.0, mean([]float64{1, 2, 6}))
	assert.Equal(t, 1.0, jainIndex([]float64{5, 5, 5, 5}))
	assert.Equal(t, 0.5, jainIndex([]float64{8, 0}))
	assert.Equal(t, 0.0, jainIndex([]float64{0, 0}))
	assert.Equal(t, 4.5, medianRatio([]float64{6, 9, 10}, []float64{3, 2, 1}))
}

func TestTargetVerdicts(t *testing.T) {
	latency := newTable(colLock, colVsRaw)
	latency.addRow("03", 1.15)
	latency.addRow("04", 1.151)
	latency.addRow("05", 0.9)
	throughput := newTable(colLock, colVsRaw)
	throughput.addRow("04", 0.6)
	throughput.addRow("redsync", 0.5)

	const want = `| measure                                    | result | target | verdict    |
| ------------------------------------------ | -----: | ------ | ---------- |
| 03: cycle at 0.5 ms, × raw                 |  1.150 | ≤ 1.15 | met        |
| 04: cycle at 0.5 ms, × raw                 |  1.151 | ≤ 1.15 | **missed** |
| 05: cycle at 0.5 ms, × raw                 |  0.900 | ≤ 1.15 | met        |
| fair: cycle at 0.5 ms, × raw               |    NaN | ≤ 1.15 | **missed** |
| 04: throughput on distinct keys, × redsync |  1.200 | ≥ 1    | met        |
`
	got := targetTable(results{"latency": latency, "throughput": throughput})
	assert.Equal(t, want, got.String())
}

func TestFillBlocksReplacesOnlyMeasuredBlocks(t *testing.T) {
	const (
		before = "Before.\n\n<!-- bench:one -->\n"
		after  = "<!-- /bench -->\n\n<!-- bench:two -->\nkept\n<!-- /bench -->\nAfter.\n"
	)
	got := fillBlocks(before+"old\n\nold\n"+after, results{"one": newTable(colLock)})
	assert.Equal(t, before+"| lock |\n| ---- |\n"+after, got)
}

func TestPageHasABlockForEveryTable(t *testing.T) {
	want := []string{"machine", "targets", "headline"}
	for _, b := range benchmarks {
		want = append(want, b.name)
	}
	page, err := os.ReadFile("README.md")
	require.NoError(t, err)
	var got []string
	for _, match := range generatedBlock.FindAllStringSubmatch(string(page), -1) {
		got = append(got, match[generatedBlock.SubexpIndex("name")])
	}
	assert.ElementsMatch(t, want, got)
}
