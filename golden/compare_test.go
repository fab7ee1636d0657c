package golden_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/snapshots/documents"
)

// example is a golden to be changed by tests.
func example() *golden.Golden {
	return &golden.Golden{Capture: "dump", State: &statediff.State{
		Facts: map[analyze.Entity]analyze.Facts{
			entity("cluster"):   facts(texts{"name": "c", "nodes": "2"}),
			entity("condition"): facts(texts{"service": "degraded", "data": "safe"}),
			entity("node N2"):   facts(texts{"name": "n2", "storage": "read-write"}),
			entity("node N10"):  facts(texts{"name": "n10", "storage": "read-write"}),
		},
		Findings: []lint.Finding{
			{Rule: "finds", Severity: lint.Warning, Fingerprint: "finds@log/10", Title: "log 10: bad"},
			{Rule: "finds", Severity: lint.Warning, Fingerprint: "finds@log/2", Title: "log 2: bad"},
		},
	}}
}

func TestEachKindOfDifferenceIsToldApart(t *testing.T) {
	suppressed := &lint.Suppression{By: lint.ByConfiguration, Reason: "known"}
	for _, test := range []struct {
		name      string
		change    func(*golden.Golden)
		summary   string
		new, gone bool // whether the parts have the change
	}{
		{"nothing", func(*golden.Golden) {}, "the cluster is as accepted", false, false},
		{"other words", func(g *golden.Golden) { g.Findings[0].Title = "log 10: ill" }, "the cluster is as accepted", false, false},
		{"a finding new", func(g *golden.Golden) {
			g.Findings = append(g.Findings, lint.Finding{Rule: "passes", Fingerprint: "passes@cluster", Severity: lint.Error})
		}, "the cluster is as accepted, 1 new", true, false},
		{"a finding gone", func(g *golden.Golden) { g.Findings = g.Findings[:1] }, "the cluster is as accepted, 1 gone", false, true},
		{"a finding graver", func(g *golden.Golden) { g.Findings[0].Severity = lint.Error }, "the cluster is as accepted, 1 graver", true, false},
		{"a finding milder", func(g *golden.Golden) { g.Findings[0].Severity = lint.Note }, "the cluster is as accepted, 1 milder", false, true},
		{"a finding suppressed", func(g *golden.Golden) { g.Findings[0].Suppressed = suppressed }, "the cluster is as accepted, 1 milder", false, true},
		{"a node gone", func(g *golden.Golden) { delete(g.Facts, entity("node N2")) }, "the cluster changed", false, false},
		{"a node changed", func(g *golden.Golden) { g.Facts[entity("node N2")]["storage"] = analyze.Value{Text: "gone"} }, "the cluster changed", false, false},
		{"no nodes captured", func(g *golden.Golden) { g.Facts = nil }, "less was captured", true, false},
		{"service worse", func(g *golden.Golden) { g.Facts[entity("condition")]["service"] = analyze.Value{Text: "outage"} }, "the cluster changed", true, false},
		{"service better", func(g *golden.Golden) { g.Facts[entity("condition")]["service"] = analyze.Value{Text: "working"} }, "the cluster changed", false, false},
		{"data worse", func(g *golden.Golden) { g.Facts[entity("condition")]["data"] = analyze.Value{Text: "at-risk"} }, "the cluster changed", true, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			compare := func(part golden.Part) *golden.Difference {
				current := example()
				test.change(current)
				d := golden.Compare(example(), current)
				d.Only(part)
				return d
			}
			if got := compare("").Summary(); got != test.summary {
				t.Errorf("got %s, want %s", got, test.summary)
			}
			for part, want := range map[golden.Part]bool{"": test.summary != "the cluster is as accepted", golden.OnlyNew: test.new, golden.OnlyGone: test.gone} {
				if d := compare(part); d.Any() != want {
					t.Errorf("%q: %s", part, d.Summary())
				}
			}
		})
	}
}

// Where a rule lacks evidence now, nobody knows whether what it found is gone. Where another set of rules ran, neither.
func TestOnlyWhatWasLookedForCanBeGone(t *testing.T) {
	for _, test := range []struct {
		outcomes []analyze.Outcome
		want     string
	}{
		{[]analyze.Outcome{{Rule: "finds", State: analyze.Undecided}}, "less was captured, 2 unseen"},
		{[]analyze.Outcome{{Rule: "finds", State: analyze.Passed}}, "less was captured, 2 gone"},
		{[]analyze.Outcome{{Rule: "finds-better", State: analyze.Passed}}, "less was captured"},
	} {
		if got := golden.Compare(example(), golden.Of(&analyze.Result{Name: "dump", Outcomes: test.outcomes})).Summary(); got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}

// A rule that was added to the program changes no golden unless it finds something.
func TestRulesThatFindNothingChangeNoGolden(t *testing.T) {
	result := analyze.Result{Name: "dump", Outcomes: []analyze.Outcome{{Rule: "old", State: analyze.Passed}}}
	more := result
	more.Outcomes = append(slices.Clone(result.Outcomes), analyze.Outcome{Rule: "young", State: analyze.Passed},
		analyze.Outcome{Rule: "younger", State: analyze.Undecided, Missing: []documents.Kind{"sql/nodes"}}, analyze.Outcome{Rule: "youngest", State: analyze.NotApplicable})
	if !bytes.Equal(golden.Of(&result).Encode(), golden.Of(&more).Encode()) {
		t.Error(unified(golden.Of(&result), golden.Of(&more)))
	}
}

func TestEntitiesAreInTheOrderInWhichPeopleCount(t *testing.T) {
	text := string(example().Encode())
	if strings.Index(text, "finds@log/2") > strings.Index(text, "finds@log/10") || strings.Index(text, "node N2") > strings.Index(text, "node N10") {
		t.Errorf("10 stands before 2:\n%s", text)
	}
}

// goldens draws reports that differ in few things.
func goldens(t *rapid.T, label string) *golden.Golden {
	one := func(what string, of ...string) string { return rapid.SampledFrom(of).Draw(t, label+" "+what) }
	g := &golden.Golden{Capture: "a", State: &statediff.State{Facts: map[analyze.Entity]analyze.Facts{}}}
	nodes := 0
	for id := range 3 {
		if rapid.Bool().Draw(t, fmt.Sprintf("%s node %d", label, id)) {
			g.Facts[entity(fmt.Sprint("node N", 5*id))] = facts(texts{"name": one("name", "n", "\x1b\"\\\n\u2028"), "storage": one("storage", "read-write", "gone")})
			nodes++
		}
	}
	g.Facts[entity("condition")] = facts(texts{"service": one("service", "working", "outage")})
	g.Facts[entity("cluster")] = facts(texts{"name": one("cluster", "c", "d"), "nodes": fmt.Sprint(nodes)})
	for i := range 6 {
		if rapid.Bool().Draw(t, fmt.Sprintf("%s finding %d", label, i)) {
			g.Findings = append(g.Findings, lint.Finding{
				Rule: "r", Fingerprint: fmt.Sprintf("r@log/%d", i*4), Severity: lint.Severity(rapid.IntRange(1, 2).Draw(t, label+" severity")), Title: "t",
				Suppressed: rapid.SampledFrom([]*lint.Suppression{nil, nil, {By: lint.ByConfiguration, Reason: "r"}}).Draw(t, label+" suppressed"),
			})
		}
	}
	return g
}

func keys(d *golden.Difference) (list []string) {
	if len(d.Events)+len(d.Unseen) > 0 {
		list = append(list, golden.Cluster)
	}
	for _, c := range d.Findings {
		list = append(list, c.Fingerprint)
	}
	return list
}

// Whatever is accepted: the golden then differs from the report by the rest. It is read as it was written.
func TestWhatIsAcceptedIsInTheGoldenAndNothingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		accepted, current := goldens(t, "accepted"), goldens(t, "current")
		d := golden.Compare(accepted, current)
		all := keys(d)
		d.Only(rapid.SampledFrom([]golden.Part{"", golden.OnlyNew, golden.OnlyGone}).Draw(t, "part"))
		var taken []string
		for _, key := range keys(d) {
			if rapid.Bool().Draw(t, "take "+key) {
				taken = append(taken, key)
			}
		}
		next := d.Next(func(key string) bool { return slices.Contains(taken, key) })
		read, err := golden.Decode(next.Encode())
		if err != nil || !bytes.Equal(read.Encode(), next.Encode()) {
			t.Fatal(err, unified(next, read))
		}
		want := slices.DeleteFunc(slices.Clone(all), func(key string) bool { return slices.Contains(taken, key) })
		left := keys(golden.Compare(read, current))
		slices.Sort(want)
		slices.Sort(left)
		if !slices.Equal(left, want) {
			t.Fatalf("of %v were accepted %v, and these are left: %v", all, taken, left)
		}
	})
}

func TestNewErrorsAreThoseThatTheGoldenDoesNotHave(t *testing.T) {
	current := example()
	current.Findings[0].Severity = lint.Error
	current.Findings = append(current.Findings, lint.Finding{Rule: "r", Fingerprint: "r@x", Severity: lint.Error}, lint.Finding{Rule: "r", Fingerprint: "r@y", Severity: lint.Warning})
	for accepted, want := range map[*golden.Golden]int{example(): 2, nil: 0} { // a first report has none
		errors := 0
		d := golden.Compare(accepted, current)
		for _, c := range d.Findings {
			if d.IsNewError(c) {
				errors++
			}
		}
		if errors != want {
			t.Errorf("%d new errors, want %d", errors, want)
		}
	}
}

// unified shows to people where two goldens differ.
func unified(a, b *golden.Golden) string {
	return goldie.Diff(goldie.ColoredDiff, string(a.Encode()), string(b.Encode()))
}

// A newer program may know of a kind of things that the accepted report has none of.
func TestFactsThatAreNewInTheProgramShowUp(t *testing.T) {
	current := example()
	current.Facts[entity("node N2")]["colour"] = analyze.Value{Text: "red"}
	current.Facts[entity("node N2")]["shade"] = analyze.Value{} // no golden would ever have it
	current.Facts[entity("queue 1")] = facts(texts{"length": "3"})
	current.Facts[entity("node N3")] = facts(texts{"name": "n3"}) // the accepted report counts the nodes: this one came since
	if got := fmt.Sprint(golden.Compare(example(), current).Added); got != "[node N2: colour queue 1: length]" {
		t.Errorf("added: %s", got)
	}
}

type texts = map[string]string

func entity(name string) (e analyze.Entity) {
	_ = e.UnmarshalText([]byte(name))
	return e
}

func facts(said texts) analyze.Facts {
	all := make(analyze.Facts)
	for name, text := range said {
		all[name] = analyze.Value{Text: text}
	}
	return all
}
