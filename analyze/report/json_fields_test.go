package report

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// assertJSON compares the encoding of value with want, ignoring white space.
func assertJSON(t *testing.T, value any, want string) {
	t.Helper()
	got, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	assertText(t, string(got), strings.Join(strings.Fields(want), ""))
}

func TestNewStep_ConvertsEveryField(t *testing.T) {
	step := NewStep(actions.Step{
		Number: 2, Action: actions.TrimLogs, Args: message.Args{Logs: []cluster.LogID{1}, Count: 3},
		Branch: actions.DiskLost, When: message.New("a"), Precondition: message.New("b"), Do: message.New("c"),
		Checks: []actions.Check{actions.NodesAreUp}, Warning: message.New("d"), Risk: actions.RiskRestart,
		Verification: message.New("e"),
	})
	assertJSON(t, step, `{"id": 2, "action": "trim-logs", "args": {"logs": [1]}, "branch": "disk-lost", "when": "a",
		"precondition": "b", "do": "c", "checks": ["nodes-up"], "warning": "d", "risk": "restart",
		"verification": "e"}`)
	if step.Args.Count != 0 {
		t.Error("the step has an argument that does not survive JSON")
	}
}

func TestNewFinding_ConvertsEveryField(t *testing.T) {
	finding := memberFinding(lint.Error)
	finding.Affected.Ranges[0].Suppressed = &lint.Suppression{By: "a", Reason: "b"}
	assertJSON(t, NewFinding(&finding, nil), `{"rule": "", "severity": "error", "fingerprint": "",
		"subject": {"node": "N4"}, "title": "",
		"evidence": [{"subject": {"log": 0, "segment": 0}, "nodeset": [{"node": "N4"}]}],
		"affected": {"unit": "segment", "count": 1, "ranges": [
			{"log": 0, "first": 0, "last": 0, "severity": "error", "suppressed": {"by": "a", "reason": "b"}}]}}`)
	finding = lint.Finding{
		Rule: "a", Severity: lint.Note, Fingerprint: "b", Title: "c", Why: "d", CausedBy: []string{"e"},
		Pos:        text.Position{File: "f", Line: 1, Column: 2, Pointer: "/g"},
		Suppressed: &lint.Suppression{By: "h", Reason: "i"},
	}
	assertJSON(t, NewFinding(&finding, []int{3}), `{"rule": "a", "severity": "note", "fingerprint": "b",
		"subject": {}, "title": "c", "why": "d",
		"evidence": [{"location": {"source": "f", "line": 1, "column": 2, "pointer": "/g"}}],
		"caused_by": ["e"], "steps": [3], "suppressed": {"by": "h", "reason": "i"}}`)
}

func TestNewContent_ConvertsEveryField(t *testing.T) {
	result := &analyze.Result{
		Outcome:  outcome.Pass(),
		Findings: []lint.Finding{{Steps: []actions.Step{{}}}},
		RuleResults: []analyze.RuleResult{
			{Rule: "a", State: analyze.Crashed, Missing: []documents.Kind{"b"}, Reason: "c", Crash: "d"},
		},
		Coverage: analyze.Coverage{
			Nodesets: analyze.NoNodesets, Missing: []analyze.MissingExport{{Kind: "e"}},
			Unchecked: &analyze.Unchecked{Cause: "f", Reason: "g"},
		},
	}
	assertJSON(t, NewContent(result, []Step{{ID: 1}}), `{"outcome": {"state": "passed"},
		"plan": [{"id": 1}, {"id": 2, "stage": "separate"}],
		"findings": [{"rule": "", "severity": "", "fingerprint": "", "subject": {}, "title": "", "steps": [2]}],
		"documents": [], "gaps": [],
		"coverage": {"nodesets": "none", "missing": ["e"], "unchecked": {"cause": "f", "reason": "g"}},
		"unchecked": [{"rule": "a", "missing": ["b"], "reason": "c", "crash": "d"}]}`)
}

func TestNewIdentity_ConvertsEveryField(t *testing.T) {
	identity := NewIdentity(&analyze.Result{
		Name: "a", Path: "b", Archive: "c", ClusterName: "d", CapturedAt: time.Unix(0, 0).UTC(),
		NodeNames: []analyze.NodeName{{Node: 1, Name: "e"}},
		Inventory: analyze.Inventory{NewerRelease: cluster.Release{Major: 9}},
	})
	assertJSON(t, identity, `{"name": "a", "path": "b", "archive": "c", "cluster_name": "d",
		"captured_at": "1970-01-01T00:00:00Z", "node_names": [{"node": "N1", "name": "e"}], "newer_release": "9.0.0"}`)
}

func TestNewFailure_ConvertsEveryField(t *testing.T) {
	failure := NewFailure(analyze.CaptureFailure{Capture: "a", Path: "b", Reason: "c", Crashed: true})
	assertJSON(t, failure, `{"capture": "a", "path": "b", "reason": "c", "crashed": true,
		"outcome": {"state": "not-checked", "cause": "crashed", "reason": "c"}}`)
}
