package analyze_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
)

func hasFinding(r *analyze.Result, fingerprint string) bool {
	return slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Fingerprint == fingerprint })
}

// The clock of N3 is ahead, and N3 lacks the log-server role.
func TestCheck_NodeHasSeveralFaults(t *testing.T) {
	s := testcapture.ReadFile(t, "../rules/testdata/node-clock-skew/ahead.txtar")
	r := invariant.Check(t, s, rules.All(), analyze.Options{})
	want := []health.Impairment{{Node: 3, Fault: health.FaultClockSkew}, {Node: 3, Fault: health.FaultNoLogServerRole}}
	if !slices.Equal(r.Health.Impaired, want) || !hasFinding(r, "node-clock-skew@node/N3") {
		t.Errorf("the faults are %v: %s", r.Health.Impaired, r.Verdict.Text)
	}
}

func TestCheck_VerdictPutsHousekeepingLast(t *testing.T) {
	s := testcapture.ReadFile(t, "health/testdata/network/log-store-emptied.txtar")
	housekeeping := &lint.Rule{ID: "untidy", Severity: lint.Warning, Run: func(pass *lint.Pass) { pass.Report(lint.Finding{Title: "Untidy"}) }}
	r := invariant.Check(t, s, []*lint.Rule{housekeeping, rules.Find("log-server-data-loss")}, analyze.Options{})
	if !slices.Contains(r.Verdict.Conditions, health.PossiblyWiped) || !strings.HasSuffix(r.Verdict.Text, "untidy.") {
		t.Errorf("the verdict is %+v", r.Verdict)
	}
	if !slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Condition == health.PossiblyWiped }) {
		t.Error("a log server may have lost records, but there is no finding")
	}
}

// The capture script reads the documents and the tables at different times, and the version of each
// document again at its end.
func TestCheck_ChangeDuringCaptureIsNoFault(t *testing.T) {
	const capture = "health/testdata/progress/healthy.txtar"
	changed := func(key string) edit { return edit{`("final_versions": ?\{[^}]*"` + key + `": ?)`, "${1}9"} }
	for name, test := range map[string]struct {
		document, rule string
		edits          []edit
	}{
		"a node restarts": {"nodes_config", "node-id-reused", []edit{{`("sequencer\\?": ?\\?"N\d:)`, "${1}9"}}},
		"a node joins": {"nodes_config", "nodeset-unknown-node", []edit{
			{`(\\"nodeset\\":\[)`, "${1}4,"},
			{`(sql-nodes.json --\n\[)`, `${1}{"plain_node_id":"N4","gen_node_id":"N4:1","state":"alive"},`},
		}},
		"the partition table changes": {"partition_table", "metadata-views-differ", []edit{
			{`(?s)(partition_table.json --\n.*?"version": ?)\d+`, "${1}2"},
			{`("partition_table":)1,`, "${1}2,"},
		}},
	} {
		for isChanging, edits := range map[bool][]edit{false: test.edits, true: append(test.edits, changed(test.document))} {
			r := invariant.Check(t, readEditedCapture(t, capture, edits...), []*lint.Rule{rules.Find(test.rule)}, analyze.Options{})
			if (len(r.Findings) == 0) != isChanging {
				t.Errorf("%s: %d findings of %s if the document changed during the capture: %t", name, len(r.Findings), test.rule, isChanging)
			}
		}
	}
}
