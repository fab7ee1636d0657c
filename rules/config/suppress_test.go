package config_test

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/rules/config"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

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

// A fakeCapture stands for a capture on which the rules report findings. The other rules end in state.
type fakeCapture struct {
	name     string
	state    analyze.RuleState
	findings []lint.Finding
}

func newCapture(name string, state analyze.RuleState, findings ...lint.Finding) fakeCapture {
	return fakeCapture{name, state, findings}
}

func (c fakeCapture) check(a *config.Suppressor) *diagnosis.Result {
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
	return a.Check(evidence.FromMetadata(&snapshots.Snapshot{Name: text.Untrusted(c.name)}), selected, cluster.Release{})
}

// suppressionTranscript applies the suppressions of file to captures, and returns one line per
// suppressed finding and one per remark.
func suppressionTranscript(file *config.File, today string, captures ...fakeCapture) string {
	a := config.NewSuppressor(file, today)
	var lines []string
	for _, c := range captures {
		r := c.check(a)
		for _, f := range r.Findings {
			if f.Suppressed != nil {
				lines = append(lines, fmt.Sprintf("%s %s: %s", r.Name, f.Fingerprint, f.Suppressed.Reason))
			}
		}
	}
	for _, remark := range a.Remarks() {
		i := slices.IndexFunc(file.Suppressions, func(s config.Located[config.Suppression]) bool { return s.Line == remark.Line })
		line := fmt.Sprintf("%s %s", remark.Kind, file.Suppressions[i].Value.Reason)
		if _, counted, ok := strings.Cut(remark.Message, ", so "); ok {
			n, _, _ := strings.Cut(counted, " ")
			line += ": " + n
		} else if strings.HasSuffix(remark.Message, "can be removed") {
			line += ": 0"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

func TestSuppressor(t *testing.T) {
	file := mustParse(t, `suppressions:
- {rule: nodeset-removed-node, entity: "**/node/N4", reason: first, expires: 2027-01-31}
- {rule: nodeset-*, entity: "log/0/segment/7/**", reason: second, owner: me}
- {rule: nodeset-unknown-node, entity: "**", reason: third}
- {rule: trim-gap, entity: "**", capture: elsewhere, reason: fourth}
- {rule: trim-gap, entity: "**", reason: fifth, expires: 2026-01-01}
`)
	findings := func() []lint.Finding {
		return []lint.Finding{newFinding("nodeset-removed-node", 6, "N4"), newFinding("nodeset-removed-node", 7, "N4"),
			newFinding("nodeset-removed-node", 7, "N5")}
	}
	for _, test := range []struct {
		name    string
		today   string
		results []fakeCapture
		want    string
	}{
		{"the first entry that matches suppresses", "2027-01-31", []fakeCapture{newCapture("s", analyze.Passed, findings()...)}, `
s nodeset-removed-node@log/0/segment/6/node/N4: first
s nodeset-removed-node@log/0/segment/7/node/N4: first
s nodeset-removed-node@log/0/segment/7/node/N5: second
unused third
expired fifth: 0`},
		{"an expired entry reports its reactivated findings", "2027-02-01",
			[]fakeCapture{newCapture("s", analyze.Passed, findings()...)}, `
s nodeset-removed-node@log/0/segment/7/node/N4: second
s nodeset-removed-node@log/0/segment/7/node/N5: second
expired first: 1
unused third
expired fifth: 0`},
		{"nothing is unused where a rule was undecided", "2025-01-01", []fakeCapture{newCapture("s", analyze.Undecided)}, ""},
		{"nor where it was undecided in one of two captures", "2025-01-01",
			[]fakeCapture{newCapture("s", analyze.Passed), newCapture("u", analyze.Undecided)}, ""},
		{"nothing was found, and everything decided", "2025-01-01", []fakeCapture{newCapture("s", analyze.Passed)}, `
unused first
unused second
unused third
unused fifth`},
		{"an entry matches in one of two captures", "2025-01-01",
			[]fakeCapture{newCapture("s", analyze.Passed), newCapture("elsewhere", analyze.Passed, newFinding("trim-gap", 1, ""))}, `
elsewhere trim-gap@log/0/segment/1: fourth
unused first
unused second
unused third`},
		{"no capture at all", "2025-01-01", nil, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := suppressionTranscript(file, test.today, test.results...); got != strings.TrimPrefix(test.want, "\n") {
				t.Errorf("got:\n%s\nwant:%s", got, test.want)
			}
		})
	}
	unread := config.NewSuppressor(file, "2025-01-01")
	var concurrent sync.WaitGroup // for the race detector
	concurrent.Go(func() { newCapture("s", analyze.Passed).check(unread) })
	concurrent.Go(func() { unread.MarkUnreadable("broken") })
	concurrent.Wait()
	for _, remark := range unread.Remarks() {
		t.Errorf("%s, although a capture could not be read", remark.Message)
	}
	if got := suppressionTranscript(new(config.File), "", newCapture("s", analyze.Passed, findings()...)); got != "" {
		t.Errorf("the zero File gives %s, want %q", got, "")
	}
}

// Suppressed findings and remarks must not depend on the order in which captures are checked.
func TestSuppressor_IgnoresCaptureOrder(t *testing.T) {
	file := mustParse(t, `suppressions:
- {rule: nodeset-*, entity: "**/node/N4", reason: a, expires: 2027-01-31}
- {rule: "*", entity: "**/segment/1/**", capture: "s*", reason: b}
- {rule: trim-gap, entity: "**", reason: c}
`)
	states := rapid.SampledFrom([]analyze.RuleState{analyze.Passed, analyze.Undecided, analyze.Crashed, analyze.NotApplicable})
	property.Check(t, func(t *rapid.T) {
		n := rapid.IntRange(1, 4).Draw(t, "snapshots")
		var checked []func() fakeCapture
		for i := range n {
			state := states.Draw(t, "state")
			segments := rapid.SliceOfN(rapid.Uint32Range(0, 2), 0, 3).Draw(t, "segments")
			node := rapid.SampledFrom([]string{"N4", "N5"}).Draw(t, "node")
			name := rapid.SampledFrom([]string{"s", "t"}).Draw(t, "name") + fmt.Sprint(i)
			checked = append(checked, func() fakeCapture {
				var list []lint.Finding
				for _, segment := range segments {
					list = append(list, newFinding("nodeset-removed-node", segment, node))
				}
				return newCapture(name, state, list...)
			})
		}
		today := rapid.SampledFrom([]string{"2027-01-31", "2027-02-01"}).Draw(t, "today")
		run := func(order []int) string {
			var results []fakeCapture
			for _, i := range order {
				results = append(results, checked[i]())
			}
			lines := strings.Split(suppressionTranscript(file, today, results...), "\n")
			slices.Sort(lines)
			return strings.Join(lines, "\n")
		}
		order := indices(n)
		first := run(order)
		if again := run(rapid.Permutation(order).Draw(t, "order")); again != first {
			t.Fatalf("got\n%s\nand in another order\n%s", first, again)
		}
	})
}

// indices returns the integers from 0 to n-1.
func indices(n int) (list []int) {
	for i := range n {
		list = append(list, i)
	}
	return list
}

func TestSuppressor_MarksRuleOutcomeSuppressed(t *testing.T) {
	file := mustParse(t, "suppressions: [{rule: trim-gap, entity: '**', reason: known, owner: me, expires: 2027-01-31}]\n")
	r := newCapture("s", analyze.Passed, newFinding("trim-gap", 1, "")).check(config.NewSuppressor(file, "2026-01-01"))
	want := lint.Suppression{By: lint.ByConfiguration, Reason: "known", Owner: "me", Expires: "2027-01-31"}
	if got := r.Findings[0].Suppressed; got == nil || *got != want {
		t.Errorf("got %+v", got)
	}
	at := slices.IndexFunc(r.RuleResults, func(o analyze.RuleResult) bool { return o.Rule == "trim-gap" })
	if r.RuleResults[at].State != analyze.Suppressed {
		t.Errorf("the rule is %s, want %s", r.RuleResults[at].State, analyze.Suppressed)
	}
}

// The documented examples must silence a removed node completely.
func TestSuppressor_ExamplesSilenceRemovedNode(t *testing.T) {
	example, err := os.ReadFile("../../snapshots/examples/restate-lint.yaml")
	if err != nil {
		t.Fatal(err)
	}
	_, starter, _ := strings.Cut(string(config.StarterFile), "\nsuppressions:\n")
	_, documented, _ := strings.Cut(string(example), "\nsuppressions:\n")
	for name, entries := range map[string]string{"starter": strings.ReplaceAll("\n"+starter, "\n  # ", "\n  "), "example": documented} {
		entries = regexp.MustCompile(`(?m)^ +capture:.*$`).ReplaceAllString(entries, "")
		s, err := load.Open(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
		if err != nil {
			t.Fatal(err)
		}
		result := invariant.Check(t, s, rules.All(), analyze.Options{})
		if result.Verdict.Severity != lint.Error {
			t.Fatalf("the verdict without suppressions is %q", result.Verdict.Text())
		}
		result = config.NewSuppressor(mustParse(t, "suppressions:\n"+entries), "2026-01-01").Check(s, rules.All(), cluster.Release{})
		for f := range result.Unsuppressed {
			if f.Severity >= lint.Warning {
				t.Errorf("%s: %s is not suppressed", name, f.Fingerprint)
			}
		}
	}
}
