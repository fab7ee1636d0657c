package config_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// mustParse returns the configuration that consists of the line with the version, and text.
func mustParse(t testing.TB, text string) *config.File {
	t.Helper()
	file, err := config.Parse("f", []byte("version: 1\n"+text))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// newFinding returns a warning about a segment of log 0 and, if node is a valid id, about that
// nodeset member.
func newFinding(rule string, segment uint32, node string) lint.Finding {
	log, index := cluster.LogID(0), cluster.SegmentIndex(segment)
	subject := lint.Subject{Log: &log, Segment: &index}
	if id, err := cluster.ParseNodeID(node); err == nil {
		subject.Node = &id
	}
	return lint.Finding{Rule: rule, Severity: lint.Warning, Subject: subject, Fingerprint: rule + "@" + subject.Key()}
}

// A fakeCapture stands for a capture on which the rules report findings. The other rules end in
// state.
type fakeCapture struct {
	name     string
	state    analyze.RuleState
	findings []lint.Finding
}

func newCapture(name string, state analyze.RuleState, findings ...lint.Finding) fakeCapture {
	return fakeCapture{name, state, findings}
}

// check runs a stand-in for each built-in rule on the capture, through suppressor.
func (c fakeCapture) check(suppressor *config.Suppressor) *diagnosis.Result {
	var selected []*lint.Rule
	for _, rule := range rules.All() {
		selected = append(selected, &lint.Rule{ID: rule.ID, Severity: lint.Warning, Run: func(pass *lint.Pass) {
			own := lists.Filter(c.findings, func(f lint.Finding) bool { return f.Rule == rule.ID })
			for _, f := range own {
				pass.Report(f)
			}
			pass.Require(c.state != analyze.Undecided, documents.NodesConfig)
			if c.state == analyze.Crashed && len(own) == 0 {
				panic("broken")
			}
		}})
	}
	capture := evidence.FromMetadata(&snapshots.Snapshot{Name: text.Untrusted(c.name)})
	result := diagnosis.Check(capture, selected, suppressor.OptionsFor(c.name))
	suppressor.RecordResult(c.name, result)
	return result
}

// suppressionTranscript applies the suppressions of file to captures. It returns the line "CAPTURE
// FINGERPRINT: REASON" for each suppressed finding, and then one line for each remark on an entry:
// "unused REASON", or "expired REASON, findings reactivated: N".
func suppressionTranscript(file *config.File, today string, captures ...fakeCapture) (lines []string) {
	suppressor := config.NewSuppressor(file, today)
	for _, c := range captures {
		r := c.check(suppressor)
		for _, f := range r.Findings {
			if f.Suppressed != nil {
				lines = append(lines, fmt.Sprintf("%s %s: %s", r.Name, f.Fingerprint, f.Suppressed.Reason))
			}
		}
	}
	reasonByLine := make(map[int]string)
	for _, entry := range file.Suppressions {
		reasonByLine[entry.Line] = entry.Value.Reason
	}
	for _, remark := range suppressor.Remarks() {
		line := fmt.Sprintf("%s %s", remark.Kind, reasonByLine[remark.Line])
		if _, counted, ok := strings.Cut(remark.Message, ", so "); ok {
			n, _, _ := strings.Cut(counted, " ")
			line += ", findings reactivated: " + n
		} else if strings.HasSuffix(remark.Message, "can be removed") {
			line += ", findings reactivated: 0"
		}
		lines = append(lines, line)
	}
	return lines
}

// removedNodesCapture returns a capture "prod" with findings about N4 in the segments 6 and 7 of
// log 0, and about N5 in segment 7.
func removedNodesCapture() fakeCapture {
	return newCapture("prod", analyze.Passed,
		newFinding("nodeset-removed-node", 6, "N4"),
		newFinding("nodeset-removed-node", 7, "N4"),
		newFinding("nodeset-removed-node", 7, "N5"))
}

// The first unexpired entry that matches a finding suppresses it. An expired entry is reported.
// An entry is reported as unused if it matched nothing, although it covers a checked capture and
// its rules were decided in every such capture. removedNodesCapture is called "prod", and has
// findings about N4 in the segments 6 and 7, and about N5 in segment 7.
func TestSuppressor_AppliesEntriesAndReportsStaleOnes(t *testing.T) {
	const beforeAnyExpiry = "2025-01-01"
	file := mustParse(t, `suppressions:
- {rule: nodeset-removed-node, entity: "**/node/N4", reason: first, expires: 2027-01-31}
- {rule: nodeset-*, entity: "log/0/segment/7/**", reason: second, owner: me}
- {rule: nodeset-unknown-node, entity: "**", reason: third}
- {rule: trim-gap, entity: "**", capture: elsewhere, reason: fourth}
- {rule: trim-gap, entity: "**", reason: fifth, expires: 2026-01-01}
`)
	clean := newCapture("prod", analyze.Passed)
	for _, test := range []struct {
		name     string
		today    string
		captures []fakeCapture
		// want has "CAPTURE FINDING: ENTRY" for each suppressed finding, and then the stale
		// entries. An entry is named by its reason.
		want []string
	}{
		{
			name:     "the first entry that matches suppresses",
			today:    "2027-01-31", // the last day of the first entry
			captures: []fakeCapture{removedNodesCapture()},
			want: []string{
				"prod nodeset-removed-node@log/0/segment/6/node/N4: first",
				"prod nodeset-removed-node@log/0/segment/7/node/N4: first",
				"prod nodeset-removed-node@log/0/segment/7/node/N5: second",
				"unused third", "expired fifth, findings reactivated: 0",
			},
		},
		{
			name:     "an expired entry reports its reactivated findings",
			today:    "2027-02-01",
			captures: []fakeCapture{removedNodesCapture()},
			want: []string{
				"prod nodeset-removed-node@log/0/segment/7/node/N4: second",
				"prod nodeset-removed-node@log/0/segment/7/node/N5: second",
				"expired first, findings reactivated: 1", "unused third", "expired fifth, findings reactivated: 0",
			},
		},
		{
			name:     "nothing is unused where a rule was undecided",
			today:    beforeAnyExpiry,
			captures: []fakeCapture{newCapture("prod", analyze.Undecided)},
		},
		{
			name:     "nothing is unused where a rule was undecided in one of two captures",
			today:    beforeAnyExpiry,
			captures: []fakeCapture{clean, newCapture("staging", analyze.Undecided)},
		},
		{
			name:     "nothing was found, and everything decided",
			today:    beforeAnyExpiry,
			captures: []fakeCapture{clean}, // the fourth entry is for another capture
			want:     []string{"unused first", "unused second", "unused third", "unused fifth"},
		},
		{
			name:     "an entry matches in one of two captures",
			today:    beforeAnyExpiry,
			captures: []fakeCapture{clean, newCapture("elsewhere", analyze.Passed, newFinding("trim-gap", 1, ""))},
			want: []string{
				"elsewhere trim-gap@log/0/segment/1: fourth", // the fifth matches too, so it is in use
				"unused first", "unused second", "unused third",
			},
		},
		{name: "nothing is unused if no capture was checked", today: beforeAnyExpiry},
	} {
		t.Run(test.name, func(t *testing.T) {
			if diff := cmp.Diff(test.want, suppressionTranscript(file, test.today, test.captures...)); diff != "" {
				t.Errorf("suppressed findings and remarks mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

// No entry matches in the checked capture, but each might have matched in the unreadable one.
func TestSuppressor_NothingIsUnusedIfACaptureIsUnreadable(t *testing.T) {
	const beforeAnyExpiry = "2025-01-01"
	file := mustParse(t, `suppressions:
- {rule: nodeset-removed-node, entity: "**/node/N4", reason: first, expires: 2027-01-31}
- {rule: nodeset-*, entity: "log/0/segment/7/**", reason: second, owner: me}
- {rule: nodeset-unknown-node, entity: "**", reason: third}
- {rule: trim-gap, entity: "**", capture: elsewhere, reason: fourth}
- {rule: trim-gap, entity: "**", reason: fifth, expires: 2026-01-01}
`)
	suppressor := config.NewSuppressor(file, beforeAnyExpiry)
	var concurrent sync.WaitGroup // for the race detector
	concurrent.Go(func() { newCapture("prod", analyze.Passed).check(suppressor) })
	concurrent.Go(func() { suppressor.RecordResult("broken", nil) })
	concurrent.Wait()
	if got := suppressor.Remarks(); len(got) > 0 {
		t.Errorf("Remarks() = %v, want none", got)
	}
}

func TestSuppressor_ZeroFileSuppressesNothing(t *testing.T) {
	if got := suppressionTranscript(new(config.File), "", removedNodesCapture()); len(got) > 0 {
		t.Errorf("the suppressed findings and remarks are %q, want none", got)
	}
}

// Suppressed findings and remarks must not depend on the order in which captures are checked.
func TestSuppressor_IgnoresCaptureOrder(t *testing.T) {
	file := mustParse(t, `suppressions:
- {rule: nodeset-*, entity: "**/node/N4", reason: a, expires: 2027-01-31}
- {rule: "*", entity: "**/segment/1/**", capture: "s*", reason: b}
- {rule: trim-gap, entity: "**", reason: c}
`)
	property.Check(t, func(t *rapid.T) {
		var captures []fakeCapture
		for i := range rapid.IntRange(1, 4).Draw(t, "captures") {
			captures = append(captures, drawCapture(t, i))
		}
		today := rapid.SampledFrom([]string{"2027-01-31", "2027-02-01"}).Draw(t, "today")
		want := suppressionTranscript(file, today, captures...)
		got := suppressionTranscript(file, today, rapid.Permutation(captures).Draw(t, "order")...)
		if diff := cmp.Diff(want, got, cmpopts.SortSlices(strings.Compare)); diff != "" {
			t.Fatalf("suppressed findings and remarks differ (-in order +permuted):\n%s", diff)
		}
	})
}

// drawCapture generates a capture with up to three findings about N4 or N5. Its name is "s" or "t",
// followed by number.
func drawCapture(t *rapid.T, number int) fakeCapture {
	states := []analyze.RuleState{analyze.Passed, analyze.Undecided, analyze.Crashed, analyze.NotApplicable}
	state := rapid.SampledFrom(states).Draw(t, "state")
	segments := rapid.SliceOfN(rapid.Uint32Range(0, 2), 0, 3).Draw(t, "segments")
	node := rapid.SampledFrom([]string{"N4", "N5"}).Draw(t, "node")
	name := rapid.SampledFrom([]string{"s", "t"}).Draw(t, "name") + fmt.Sprint(number)
	var findings []lint.Finding
	for _, segment := range segments {
		findings = append(findings, newFinding("nodeset-removed-node", segment, node))
	}
	return newCapture(name, state, findings...)
}

// A suppressed finding carries the reason, the owner and the expiry date of its entry. If it is the
// only finding of its rule, the state of the rule is Suppressed too.
func TestSuppressor_MarksFindingAndRuleAsSuppressed(t *testing.T) {
	file := mustParse(t,
		"suppressions: [{rule: trim-gap, entity: '**', reason: known, owner: me, expires: 2027-01-31}]\n")
	r := newCapture("prod", analyze.Passed, newFinding("trim-gap", 1, "")).check(config.NewSuppressor(file, "2026-01-01"))
	want := lint.Suppression{By: lint.ByConfiguration, Reason: "known", Owner: "me", Expires: "2027-01-31"}
	if diff := cmp.Diff(&want, r.Findings[0].Suppressed); diff != "" {
		t.Errorf("the suppression of the finding differs (-want +got):\n%s", diff)
	}
	at := slices.IndexFunc(r.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == "trim-gap" })
	if r.RuleResults[at].State != analyze.Suppressed {
		t.Errorf("the rule is %s, want %s", r.RuleResults[at].State, analyze.Suppressed)
	}
}

// The starter file and the example configuration both show how to suppress the findings about a
// removed node. On a real capture with such a node, their suppressions must leave no warning or
// error.
func TestSuppressor_ExamplesSilenceRemovedNode(t *testing.T) {
	example, err := os.ReadFile("../../snapshots/examples/restate-lint.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s, err := load.Open(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
	if err != nil {
		t.Fatal(err)
	}
	if verdict := invariant.Check(t, s, rules.All(), analyze.Options{}).Verdict; verdict.Severity != lint.Error {
		t.Fatalf("the verdict without suppressions is %q, want an error", verdict.Text())
	}
	captureKey := regexp.MustCompile(`(?m)^ +capture:.*$`) // removed, so that the entries cover any capture
	for name, content := range map[string][]byte{"starter": uncommentedStarter(), "example": example} {
		t.Run(name, func(t *testing.T) {
			_, entries, _ := strings.Cut(string(content), "\nsuppressions:\n")
			file := mustParse(t, "suppressions:\n"+captureKey.ReplaceAllString(entries, ""))
			options := config.NewSuppressor(file, "2026-01-01").OptionsFor(string(s.Name))
			result := diagnosis.Check(s, rules.All(), options)
			for f := range result.Unsuppressed {
				if f.Severity >= lint.Warning {
					t.Errorf("Check() reports the %v %s, want it suppressed", f.Severity, f.Fingerprint)
				}
			}
		})
	}
}
