package locktest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// summary returns the verdict, each root cause with its fix, and what was not tested.
func summary(adapter Adapter, findings []finding) string {
	var roots []finding
	for _, f := range findings {
		if f.severity >= skipped && f.root == nil {
			roots = append(roots, f)
		}
	}
	slices.SortStableFunc(roots, func(a, b finding) int {
		return cmp.Compare(kindIndex(a.severity), kindIndex(b.severity))
	})

	paragraphs := []string{"verdict: " + verdict(adapter, findings, roots)}
	for _, f := range roots {
		if f.isProblem() {
			title := kinds[kindIndex(f.severity)].singular + " in " + f.scenario
			paragraphs = append(paragraphs, title+"\n"+f.cause.diagnosis())
		}
	}
	if has(roots, weakness) {
		paragraphs = append(paragraphs, "A weakness makes other clients wait until the TTL "+
			"expires, and never admits two holders.\nTo accept that, set Adapter.AcceptTTLWait.")
	}
	if adapter.renewsSilently() {
		paragraphs = append(paragraphs, "A holder that is not told when its renewals fail keeps "+
			"working beside the next one.\nIf yours is told, set Adapter.ReportsLoss.")
	}
	if lines := notTested(findings); len(lines) > 0 {
		paragraphs = append(paragraphs, strings.Join(lines, "\n"))
	}
	return strings.Join(paragraphs, "\n\n") + "\n"
}

// kind is what the summary calls the findings of some severities.
type kind struct {
	severities       []severity
	singular, plural string
}

// kinds is in the order of the summary.
var kinds = []kind{
	{[]severity{safety}, "safety bug", "safety bugs"},
	{[]severity{liveness, leftover}, "liveness bug", "liveness bugs"},
	{[]severity{inconclusive}, "error", "errors"},
	{[]severity{weakness}, "liveness weakness", "liveness weaknesses"},
	{[]severity{accepted}, "accepted weakness", "accepted weaknesses"},
	{[]severity{skipped}, "scenario skipped", "scenarios skipped"},
}

func kindIndex(s severity) int {
	return slices.IndexFunc(kinds, func(k kind) bool { return slices.Contains(k.severities, s) })
}

// verdict says "safe" only if nothing can have kept a scenario from its safety checks.
func verdict(adapter Adapter, findings, roots []finding) string {
	safe := "safe"
	if adapter.renewsSilently() {
		safe = "safe only while renewals succeed"
	}
	switch {
	case has(findings, safety):
		return "unsafe, with " + count(roots)
	case has(findings, inconclusive) || findings[0].severity == liveness:
		return "inconclusive, with " + count(roots)
	case has(findings, liveness) || has(findings, leftover) || has(findings, skipped):
		return "no safety bug found, but " + count(roots)
	case len(roots) > 0:
		return safe + ", with " + count(roots)
	}
	return safe
}

func has(findings []finding, s severity) bool {
	return slices.ContainsFunc(findings, func(f finding) bool { return f.severity == s })
}

// count returns a phrase such as "1 safety bug and 2 liveness weaknesses".
func count(roots []finding) string {
	totals := make([]int, len(kinds))
	for _, f := range roots {
		totals[kindIndex(f.severity)]++
	}
	var parts []string
	for i, total := range totals {
		if total == 1 {
			parts = append(parts, "1 "+kinds[i].singular)
		} else if total > 1 {
			parts = append(parts, fmt.Sprint(total, " ", kinds[i].plural))
		}
	}
	last := len(parts) - 1
	if last == 0 {
		return parts[0]
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}

// notTested has a line for each reason why scenarios did not run.
func notTested(findings []finding) []string {
	var reasons []string
	scenarios := map[string][]string{}
	for _, f := range findings {
		reason := f.evidence
		if f.severity == inconclusive && f.root != nil {
			reason = blockedBy(*f.root)
		} else if f.severity != notRun && f.severity != skipped {
			continue
		}
		if scenarios[reason] == nil {
			reasons = append(reasons, reason)
		}
		scenarios[reason] = append(scenarios[reason], f.scenario)
	}
	var lines []string
	for _, reason := range reasons {
		what := strings.Join(scenarios[reason], ", ")
		if n := len(scenarios[reason]); n > 3 && reason != listedInSkip {
			what = fmt.Sprint(n, " scenarios")
		}
		lines = append(lines, "not tested: "+what+" ("+reason+")")
	}
	return lines
}
