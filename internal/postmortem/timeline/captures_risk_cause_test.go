package timeline_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// withStandingError checks the captures again, with a rule about data that always reports an error
// about subject. That rule replaces the built-in rule with the same id.
func withStandingError(id string, subject lint.Subject, captures ...capture) series {
	all := lists.Filter(rules.All(), func(r *lint.Rule) bool { return r.ID != id })
	all = append(all, &lint.Rule{
		ID: id, Severity: lint.Error, Category: lint.Logs, Urgency: lint.Urgency{Topic: lint.TopicData},
		Run: func(pass *lint.Pass) { pass.Report(lint.Finding{Subject: subject, Title: "Something is weak"}) },
	})
	return lists.Map(captures, func(c capture) capture {
		c.Result = diagnosis.Check(c.Capture, all, analyze.Options{})
		return c
	})
}

// unrelatedErrors are the errors about data that cause no risk, by the id of their rule.
var unrelatedErrors = map[string]lint.Subject{
	"absent-node-referenced":       {Node: new(cluster.NodeID(9))},
	"data-not-kept":                {},
	"log-single-copy":              {},
	"segment-replication-outdated": {Node: new(cluster.NodeID(4))},
	"snapshot-unusable":            {Partition: new(cluster.PartitionID(0))},
	"trimmed-without-snapshot":     {Partition: new(cluster.PartitionID(0))},
	"custom-policy":                {},
	"log-server-data-loss":         {Node: new(cluster.NodeID(1))}, // no record lacks its copy on N1
}

func TestCanPutDataAtRisk_EachRuleAboutDataIsClassified(t *testing.T) {
	for _, rule := range rules.All() {
		_, isUnrelated := unrelatedErrors[rule.ID]
		isDamage := statediff.Record{Rule: rule.ID}.CanPutDataAtRisk()
		if got, want := isUnrelated || isDamage, rule.Urgency.Topic == lint.TopicData; got != want {
			t.Errorf("%s is in CanPutDataAtRisk or in unrelatedErrors: %t, want %t", rule.ID, got, want)
		}
	}
}

func TestTimeline_UnrelatedErrorNeitherStartsNorProlongsRisk(t *testing.T) {
	exports := earlyRemoval(t)
	readOnly, removed, trimmed := exports[lastReadOnly], exports[lastRemoved], exports[lastTrimmed]
	const risk = "data-at-risk"
	for id, subject := range unrelatedErrors {
		t.Run(id, func(t *testing.T) {
			with := func(captures ...capture) series { return withStandingError(id, subject, captures...) }
			runSeries(t, []seriesTest{
				{"before and after", with(readOnly, readOnly, removed, trimmed, trimmed),
					answers{risk: "1-2 resolved 2-3", "other": "-0 ongoing"}},
				{"before", append(with(readOnly, readOnly, removed), trimmed), answers{risk: "1-2 resolved 2-3"}},
				{"after", with(removed, trimmed, trimmed), answers{risk: "-0 resolved 0-1"}},
				{"only during", with(removed, removed), answers{risk: "-0 ongoing", "other": "-0 ongoing"}},
			})
		})
	}
}

func TestTimeline_FirstScreenNamesPastRiskBesideOpenError(t *testing.T) {
	exports := earlyRemoval(t)
	tl := everyMinute(withStandingError("log-single-copy", lint.Subject{},
		exports[lastReadOnly], exports[lastRemoved], exports[lastTrimmed], exports[lastTrimmed])...)
	summary, _, _ := strings.Cut(printedText(tl, false), "  Start  ")
	summary = strings.Join(strings.Fields(summary), " ")
	for _, want := range []string{
		"ERROR, ongoing", "DATA WAS AT RISK", "restate-3 (N4) was removed", "began between 12:00:00 and 12:01:00",
		"ended between 12:01:00 and 12:02:00",
	} {
		if !strings.Contains(summary, want) {
			t.Errorf("want %q in the summary:\n%s", want, summary)
		}
	}
}

// N3 lost its disk. A trim ends the risk, but the error lasts until N3 is repaired.
func TestTimeline_RiskHasItsOwnTimesIfItsErrorLastsLonger(t *testing.T) {
	root := testcapture.Extract(t, testpath.Captures("maintenance/captures.tar.zst"), "no-repository-1.7.12")
	captures := readCaptures(t, root)
	lost, trimmed, repaired := captures[0], captures[1], captures[2]
	const risk, rule = "data-at-risk", "log-server-data-loss"
	runSeries(t, []seriesTest{
		{"repaired", series{lost, trimmed, trimmed, repaired},
			answers{risk: "-0 resolved 0-1", rule: "-0 resolved 2-3"}},
		{"not repaired", series{lost, trimmed, trimmed}, answers{risk: "-0 resolved 0-1", rule: "-0 ongoing"}},
		{"risk continues", series{lost, lost}, answers{risk: "-0 ongoing", "other": ""}},
	})
}

func TestTimeline_RiskBeginsAfterItsHarmlessError(t *testing.T) {
	exports := earlyRemoval(t)
	captures := withStandingError("trim-gap", lint.Subject{}, exports[lastReadOnly], exports[lastRemoved])
	runSeries(t, []seriesTest{
		{"ongoing", slices.Insert(captures, 0, captures[0]), answers{"data-at-risk": "1-2 ongoing"}},
	})
}

// An export lists segments that an earlier full capture has shown to be trimmed.
func TestTimeline_UnrelatedErrorDoesNotReviveTrimmedRisk(t *testing.T) {
	root := testcapture.Extract(t, testpath.Captures("history/incidents.tar.zst"), "listed-after-trim")
	captures := readCaptures(t, root)
	full, listed := captures[0], captures[len(captures)-1]
	relisted := withNodesValue(t, listed, "version", "999")
	want := answers{"data-at-risk": "-0 resolved -1, -0 resolved -1"} // two nodes were removed
	runSeries(t, []seriesTest{
		{"alone", series{listed, full, relisted}, want},
		{"beside a weak setting", withStandingError("log-single-copy", lint.Subject{}, listed, full, relisted), want},
	})
}
