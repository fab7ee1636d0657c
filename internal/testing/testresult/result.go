package testresult

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// NodesConfig is the nodes configuration of the small capture: N1, N3 and the removed N4.
const NodesConfig = `{
  "version": 22,
  "cluster_name": "small",
  "nodes": [
    [1, {"Node": {"name": "n1", "current_generation": [1, 2], "address": "http://n1", "roles": ["log-server"], ` +
	`"log_server_config": {"storage_state": "read-write"}, "binary_version": "1.7.12"}}],
    [3, {"Node": {"name": "n3", "current_generation": [3, 1], "address": "http://n3", "roles": ["log-server"], ` +
	`"log_server_config": {"storage_state": "read-write"}, "binary_version": "1.7.12"}}],
    [4, "Tombstone"]
  ]
}
`

// BifrostConfig is the log metadata of the small capture: one segment on N1, N3 and N4.
const BifrostConfig = `{
  "version": 28,
  "logs": [
    [0, {"chain": [[1, {"index": 0, "kind": "replicated", "params": ` +
	`"{\"loglet_id\":0,\"sequencer\":\"N3:1\",\"replication\":{\"node\":2},\"nodeset\":[3,4,1]}"}]]}]
  ]
}
`

// Small returns the result of checking the small capture without any rules.
func Small(t testing.TB) *diagnosis.Result {
	t.Helper()
	s, err := load.ReadFS("small", fstest.MapFS{
		"metadata/nodes_config.json":   {Data: []byte(NodesConfig)},
		"metadata/bifrost_config.json": {Data: []byte(BifrostConfig)},
	}, "metadata/nodes_config.json", "metadata/bifrost_config.json")
	if err != nil {
		t.Fatal(err)
	}
	result := invariant.Check(t, s, nil, analyze.Options{})
	result.RuleResults = result.RuleResults[:0]
	return result
}

// PosOf returns the position of the first occurrence of needle in a document of the small capture.
func PosOf(r *diagnosis.Result, kind documents.Kind, needle string) text.Position {
	text := NodesConfig
	if kind == documents.BifrostConfig {
		text = BifrostConfig
	}
	d := r.Snapshot.Document(kind)
	return d.Pos(int64(strings.Index(text, needle)), "")
}

// Finding returns a fully populated finding about a segment, which need not exist in the
// capture.
func Finding(r *diagnosis.Result, log, segment int) lint.Finding {
	logID := cluster.LogID(log)
	index := cluster.SegmentIndex(segment)
	nodeset := lint.Nodeset{{Node: 1}, {Node: 3}, {Node: 4, State: "removed"}}
	memberPos := PosOf(r, documents.BifrostConfig, "4,1]}")
	subject := lint.Subject{Log: &logID, Segment: &index, Node: new(cluster.NodeID(4))}
	return lint.Finding{
		Rule:        "nodeset-removed-node",
		Severity:    lint.Warning,
		Fingerprint: "nodeset-removed-node@" + subject.Key(),
		Subject:     subject,
		Title: fmt.Sprintf("log %d, segment %d (%s, sealed): nodeset contains N4, which was removed from the cluster",
			log, segment, cluster.NewLogletID(logID, index)),
		Observed: "2 of 3 members left for replication {node: 2}",
		Expected: "no removed node in a segment that is not trimmed",
		Why: "the copies N4 held are gone, and Restate computes quorums as if it had never been a member; " +
			"harmless only if the segment lies below the trim point",
		Pos: memberPos,
		Evidence: []lint.Evidence{
			{Subject: subject, Nodeset: nodeset, Pos: memberPos},
			{Message: "N4 is a tombstone", Pos: PosOf(r, documents.NodesConfig, `"Tombstone"`)},
		},
		Steps: []actions.Step{{Command: message.New("restatectl snapshots create {} --trim-log", log)},
			{Command: message.New("restatectl logs describe {}", log)}},
	}
}

// AddFindings adds findings to r, as if their rules had reported them.
func AddFindings(r *diagnosis.Result, findings ...lint.Finding) {
	r.Findings = append(r.Findings, findings...)
	for _, f := range findings {
		i := slices.IndexFunc(r.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == f.Rule })
		if i < 0 {
			i = len(r.RuleResults)
			r.RuleResults = append(r.RuleResults,
				analyze.RuleResult{Rule: f.Rule, Severity: f.Severity, State: analyze.Found})
		}
		r.RuleResults[i].Findings++
	}
	Conclude(r)
}

// Conclude gives r the problems and the verdict that the engine derives from its findings.
func Conclude(r *diagnosis.Result) {
	selected := invariant.IdleRules()
	for _, o := range r.RuleResults {
		severity := cmp.Or(o.Severity, lint.Note)
		selected = append(selected, &lint.Rule{ID: o.Rule, Severity: severity, Run: func(pass *lint.Pass) {
			for f := range r.Unsuppressed {
				if f.Rule == o.Rule {
					pass.Report(*f)
				}
			}
		}})
	}
	slices.SortStableFunc(r.Findings, func(a, b lint.Finding) int {
		return cmp.Or(cmp.Compare(b.Severity, a.Severity), cmp.Compare(a.Rule, b.Rule))
	})
	r.Problems = analyze.GroupProblems(r.Findings)
	r.Verdict = diagnosis.Check(r.Capture, selected, analyze.Options{}).Verdict
}

// SampleRuleResults returns outcomes of passed, undecided, inapplicable and crashed rules.
func SampleRuleResults() []analyze.RuleResult {
	var list []analyze.RuleResult
	for i := range 40 {
		list = append(list, analyze.RuleResult{
			Rule: fmt.Sprintf("passed-rule-%02d", i), Severity: lint.Error, State: analyze.Passed,
		})
	}
	for i := range 15 {
		list = append(list, analyze.RuleResult{
			Rule:     fmt.Sprintf("deployment-rule-%02d", i),
			Severity: lint.Error,
			State:    analyze.Undecided,
			Missing:  []documents.Kind{"schema_registry"},
		})
	}
	return append(list,
		analyze.RuleResult{
			Rule:     "epoch-rule",
			Severity: lint.Error,
			State:    analyze.Undecided,
			Missing:  []documents.Kind{"partition_table", "pp_epoch_N"},
		},
		analyze.RuleResult{
			Rule:     "logs-rule",
			Severity: lint.Error,
			State:    analyze.Undecided,
			Missing:  []documents.Kind{"bifrost_config"},
		},
		analyze.RuleResult{Rule: "new-rule", Severity: lint.Error, State: analyze.NotApplicable},
		analyze.RuleResult{
			Rule:     "bad-rule",
			Severity: lint.Error,
			State:    analyze.Crashed,
			Crash:    "runtime error: index out of range [3] with length 3",
		},
	)
}

// Text returns the report on results as check prints it on a terminal.
func Text(t *testing.T, options page.Options, results ...*diagnosis.Result) []byte {
	t.Helper()
	var out bytes.Buffer
	var total report.Tally
	printer := format.Formats()[0].NewPrinter(&out, format.Options{Text: options})
	for _, r := range results {
		_ = format.Prepare(r) // ignore read errors: a test may delete the sources on purpose
		total.Add(&r.Result)
		if err := printer.Result(r); err != nil {
			t.Fatal(err)
		}
	}
	if err := printer.End(&total); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// SuppressFromLog suppresses the findings about logs whose id is at least log.
func SuppressFromLog(r *diagnosis.Result, log int) {
	for f := range r.Unsuppressed {
		if *f.Subject.Log < cluster.LogID(log) {
			continue
		}
		i := slices.IndexFunc(r.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == f.Rule })
		ofRule := &r.RuleResults[i]
		ofRule.Suppressed++
		if ofRule.Suppressed == ofRule.Findings {
			ofRule.State = analyze.Suppressed
		}
		f.Suppressed = &lint.Suppression{
			By:      lint.ByConfiguration,
			Reason:  "N4 is being replaced, see the change calendar",
			Owner:   "storage",
			Expires: "2027-01-31",
		}
	}
	Conclude(r)
}
