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

func TestFillBlocksReplacesOnlyMeasuredBlocks(t *testing.T) {
	const (
		before = "Before.\n\n<!-- bench:one -->\n"
		after  = "<!-- /bench -->\n\n<!-- bench:two -->\nkept\n<!-- /bench -->\nAfter.\n"
	)
	got := fillBlocks(before+"old\n\nold\n"+after, results{"one": newTable(colLock)})
	assert.Equal(t, before+"| lock |\n| ---- |\n"+after, got)
}

func TestPageHasABlockForEveryTable(t *testing.T) {
	want := []string{"machine"}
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

	frontPage, err := os.ReadFile("../../README.md")
	require.NoError(t, err)
	assert.Contains(t, generatedBlock.FindString(string(frontPage)), "bench:headline")
}
