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
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// exampleGolden returns a new small golden that tests may modify.
func exampleGolden() *golden.Golden {
	return &golden.Golden{Capture: "dump", State: &statediff.State{
		Versions: statediff.Versions{Nodes: 5, Logs: 7},
		Facts: map[analyze.Entity]analyze.Facts{
			parseEntity("cluster"):  newFacts(factTexts{"name": "c", "nodes": "all"}),
			parseEntity("health"):   newFacts(factTexts{"service": "degraded", "data": "safe"}),
			parseEntity("node N2"):  newFacts(factTexts{"name": "n2", "storage": "read-write"}),
			parseEntity("node N10"): newFacts(factTexts{"name": "n10", "storage": "read-write"}),
		},
		Findings: []statediff.Record{
			{Rule: "finds", Severity: lint.Warning, Fingerprint: "finds@log/10"},
			{Rule: "finds", Severity: lint.Warning, Fingerprint: "finds@log/2",
				Subject: lint.Subject{Log: new(cluster.LogID(2))}},
		},
	}}
}

func TestCompare_ClassifiesChanges(t *testing.T) {
	for _, test := range []struct {
		name      string
		change    func(*golden.Golden)
		summary   string
		new, gone bool // whether the filters OnlyNew and OnlyResolved keep the change
	}{
		{"nothing", func(*golden.Golden) {}, "no difference", false, false},
		{"a finding new", func(g *golden.Golden) {
			g.Findings = append(g.Findings, statediff.Record{Rule: "passes", Fingerprint: "passes@cluster", Severity: lint.Error})
		}, "findings changed: 1 new", true, false},
		{"a note new", func(g *golden.Golden) {
			g.Findings = append(g.Findings, statediff.Record{Rule: "passes", Fingerprint: "passes@cluster", Severity: lint.Note})
		}, "findings changed: 1 new", false, false},
		{"a suppressed finding new", func(g *golden.Golden) {
			g.Findings = append(g.Findings, statediff.Record{Rule: "r", Fingerprint: "r@cluster", Severity: lint.Error, Suppressed: true})
		}, "findings changed: 1 new", false, false},
		{"a finding gone", func(g *golden.Golden) { g.Findings = g.Findings[:1] },
			"findings changed: 1 resolved", false, true},
		{"a finding replaced by an error", func(g *golden.Golden) {
			g.Findings[1] = statediff.Record{Rule: "worse", Fingerprint: "worse@cluster", Severity: lint.Error}
		}, "findings changed: 1 new, 1 superseded", true, false},
		{"a finding replaced by another about the same entity", func(g *golden.Golden) {
			g.Findings[1] = statediff.Record{Rule: "other", Fingerprint: "other@log/2", Severity: lint.Warning}
			g.Findings[1].Subject.Log = new(cluster.LogID(2))
		}, "findings changed: 1 new, 1 superseded", true, false},
		{"a finding gone, and an unrelated warning new", func(g *golden.Golden) {
			g.Findings[1] = statediff.Record{Rule: "other", Fingerprint: "other@node/N2", Severity: lint.Warning}
			g.Findings[1].Subject.Node = new(cluster.NodeID(2))
		}, "findings changed: 1 new, 1 resolved", true, true},
		{"a finding gone during an outage", func(g *golden.Golden) {
			g.Findings = g.Findings[:1]
			g.Facts[parseEntity("health")]["service"] = analyze.FactValue{Text: "outage"}
		}, "OUTAGE; findings: 1 superseded", true, false},
		{"a finding more severe", func(g *golden.Golden) { g.Findings[0].Severity = lint.Error },
			"findings changed: 1 more severe", true, false},
		{"a finding less severe", func(g *golden.Golden) { g.Findings[0].Severity = lint.Note },
			"findings changed: 1 less severe", false, true},
		{"a finding suppressed", func(g *golden.Golden) { g.Findings[0].Suppressed = true },
			"findings changed: 1 less severe", false, true},
		{"a node gone", func(g *golden.Golden) { delete(g.Facts, parseEntity("node N2")) }, "the cluster changed", false, false},
		{"a node changed", func(g *golden.Golden) {
			g.Facts[parseEntity("node N2")]["storage"] = analyze.FactValue{Text: "gone"}
		}, "the cluster changed", false, false},
		{"no nodes captured", func(g *golden.Golden) { g.Facts = nil }, "the capture is less complete", true, false},
		{"service worse", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["service"] = analyze.FactValue{Text: "outage"}
		}, "OUTAGE", true, false},
		{"service better", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["service"] = analyze.FactValue{Text: "available"}
		}, "the health changed", false, false},
		{"data worse, but suppressed", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["data"] = analyze.FactValue{Text: "at-risk", Suppressed: true}
		}, "the health changed", false, false},
		{"data lost", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["data"] = analyze.FactValue{Text: "lost"}
		}, "the health changed", true, false},
		{"a transient value", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["service"] = analyze.FactValue{Transient: true}
		}, "no difference", false, false},
		{"a log server renamed", func(g *golden.Golden) {
			g.Facts[parseEntity("node N2")]["name"] = analyze.FactValue{Text: "other"}
		}, "the cluster changed", true, false},
		{"versions rose", func(g *golden.Golden) { g.Versions = statediff.Versions{Nodes: 9, Logs: 9} }, "no difference", false, false},
		{"versions unknown", func(g *golden.Golden) { g.Versions = statediff.Versions{} }, "no difference", false, false},
		{"older nodes", func(g *golden.Golden) { g.Versions.Nodes-- }, "an older export", true, true},
		{"older logs without a finding", func(g *golden.Golden) {
			g.Versions.Logs--
			g.Findings = g.Findings[:1]
		}, "an older export; findings: 1 undecided", true, true},
		{"data worse", func(g *golden.Golden) {
			g.Facts[parseEntity("health")]["data"] = analyze.FactValue{Text: "at-risk"}
		}, "the health changed", true, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			compare := func(part golden.ChangeFilter) *golden.Difference {
				current := exampleGolden()
				test.change(current)
				d := mustCompare(t, exampleGolden(), current)
				d.ApplyFilter(part)
				return d
			}
			if got := compare("").Summary(); got != test.summary {
				t.Errorf("got %s, want %s", got, test.summary)
			}
			for part, want := range map[golden.ChangeFilter]bool{
				"":                  test.summary != "no difference",
				golden.OnlyNew:      test.new,
				golden.OnlyResolved: test.gone,
			} {
				if d := compare(part); d.HasChanges() != want {
					t.Errorf("%q: %s", part, d.Summary())
				}
			}
		})
	}
}

// A finding counts as gone only if its rule ran with sufficient evidence. It does not if the rule
// lacked input that the baseline had, or for which its live state may have stood in, if it did not
// run, or if the capture is less complete.
func TestCompare_FindingIsGoneOnlyIfRuleWasDecided(t *testing.T) {
	had, neverHad := []documents.Kind{documents.NodesConfig}, []documents.Kind{documents.PartitionTable}
	for _, test := range []struct {
		outcome  analyze.RuleResult
		hasFacts bool
		want     string
	}{
		{analyze.RuleResult{Rule: "finds", State: analyze.Passed}, true, "findings changed: 2 resolved"},
		{analyze.RuleResult{Rule: "finds", State: analyze.Passed}, false, "the capture is less complete; findings: 2 undecided"},
		{analyze.RuleResult{Rule: "finds", State: analyze.Undecided, Lacked: had}, true, "findings changed: 2 undecided"},
		{analyze.RuleResult{Rule: "finds", State: analyze.Undecided, Lacked: neverHad}, true, "findings changed: 2 undecided"},
		{analyze.RuleResult{Rule: "finds", State: analyze.Found, Lacked: had}, true, "findings changed: 2 undecided"},
		{analyze.RuleResult{Rule: "finds-better", State: analyze.Passed}, true, "no difference"},
	} {
		current := golden.FromResult(&analyze.Result{Name: "dump", RuleResults: []analyze.RuleResult{test.outcome}})
		if test.hasFacts {
			current.Facts = exampleGolden().Facts
		}
		if got := mustCompare(t, exampleGolden(), current).Summary(); got != test.want {
			t.Errorf("%+v: got %s, want %s", test, got, test.want)
		}
	}
}

// A rule that is added to the program must not change a golden unless it has findings.
func TestFromResult_IgnoresRulesWithoutFindings(t *testing.T) {
	result := analyze.Result{Name: "dump", RuleResults: []analyze.RuleResult{{Rule: "old", State: analyze.Passed}}}
	more := result
	more.RuleResults = append(slices.Clone(result.RuleResults), analyze.RuleResult{Rule: "young", State: analyze.Passed},
		analyze.RuleResult{Rule: "younger", State: analyze.Undecided, Missing: []documents.Kind{"sql/nodes"}},
		analyze.RuleResult{Rule: "youngest", State: analyze.NotApplicable})
	if !bytes.Equal(golden.FromResult(&result).Encode(), golden.FromResult(&more).Encode()) {
		t.Error(unifiedDiff(golden.FromResult(&result), golden.FromResult(&more)))
	}
}

func TestEncode_UsesNaturalOrder(t *testing.T) {
	text := string(exampleGolden().Encode())
	if strings.Index(text, "finds@log/2") > strings.Index(text, "finds@log/10") ||
		strings.Index(text, "node N2") > strings.Index(text, "node N10") {
		t.Errorf("10 sorts before 2:\n%s", text)
	}
}

// drawGolden generates a golden from a small value space, so that two generated goldens overlap.
func drawGolden(t *rapid.T, label string) *golden.Golden {
	one := func(what string, of ...string) string { return rapid.SampledFrom(of).Draw(t, label+" "+what) }
	g := &golden.Golden{Capture: "a", State: &statediff.State{Facts: map[analyze.Entity]analyze.Facts{}}}
	suppressions := rapid.SampledFrom([]*lint.Suppression{nil, nil, {By: lint.ByConfiguration, Reason: "r"}})
	for id := range 3 {
		if rapid.Bool().Draw(t, fmt.Sprintf("%s node %d", label, id)) {
			g.Facts[parseEntity(fmt.Sprint("node N", 5*id))] = newFacts(factTexts{
				"name":    one("name", "n", "\x1b\"\\\n\u2028"),
				"storage": one("storage", "read-write", "gone"),
			})
		}
	}
	g.Facts[parseEntity("health")] = newFacts(factTexts{"service": one("service", "available", "outage")})
	g.Facts[parseEntity("cluster")] = newFacts(factTexts{"name": one("cluster", "c", "d"), "nodes": "all"})
	for i := range 6 {
		if rapid.Bool().Draw(t, fmt.Sprintf("%s finding %d", label, i)) {
			g.Findings = append(g.Findings, statediff.Record{
				Rule: "r", Fingerprint: fmt.Sprintf("r@log/%d", i*4),
				Severity:   lint.Severity(rapid.IntRange(1, 2).Draw(t, label+" severity")),
				Suppressed: suppressions.Draw(t, label+" suppressed") != nil,
			})
		}
	}
	for _, fingerprint := range []string{"r@node/N4", "r@node/N5", "r@node/N5#2"} {
		var ranges []lint.Range
		for range rapid.IntRange(0, 4).Draw(t, label+" ranges") {
			first := rapid.Uint32Range(0, 5).Draw(t, label+" first")
			ranges = append(ranges, lint.Range{
				Log: cluster.LogID(rapid.IntRange(0, 1).Draw(t, label+" log")), First: first,
				Last:       first + rapid.Uint32Range(0, 3).Draw(t, label+" length"),
				Severity:   lint.Severity(rapid.IntRange(1, 3).Draw(t, label+" severity")),
				Suppressed: suppressions.Draw(t, label+" suppressed"),
			})
		}
		set := lint.NewSet(lint.SegmentUnit, ranges...)
		if last := len(g.Findings) - 1; last >= 0 && g.Findings[last].Fingerprint+"#2" == fingerprint {
			set = set.Without(g.Findings[last].Affected)
		}
		if f := (statediff.Record{Rule: "r", Fingerprint: fingerprint}); !set.IsZero() {
			g.Findings = append(g.Findings, f.WithAffected(set))
		}
	}
	return g
}

// changedElements returns a string for each changed element of the changes in d, other than those
// with the skipped keys. It omits the kind, because accepting one change can alter that of another.
func changedElements(d *golden.Difference, skipped ...string) (list []string) {
	if d.HasClusterChanges() && !slices.Contains(skipped, golden.ClusterKey) {
		list = append(list, golden.ClusterKey)
	}
	for _, c := range d.Findings {
		if slices.Contains(skipped, c.Key()) {
			continue
		} else if c.Affected.IsZero() {
			list = append(list, c.Fingerprint)
		}
		for element := range c.Affected.Elements {
			list = append(list, fmt.Sprint(c.Identity(), " ", element.Log, " ", element.First))
		}
	}
	slices.Sort(list)
	return list
}

func changeKeys(d *golden.Difference) (list []string) {
	if len(d.Events)+len(d.NoLongerCaptured) > 0 {
		list = append(list, golden.ClusterKey)
	}
	for _, c := range d.Findings {
		list = append(list, c.Key())
	}
	return list
}

// After accepting any subset of changes, exactly the other changes must remain, also after encoding
// and decoding the new golden.
func TestAccept_AppliesOnlySelectedChanges(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		accepted, current := drawGolden(t, "accepted"), drawGolden(t, "current")
		d := mustCompare(t, accepted, current)
		d.ApplyFilter(rapid.SampledFrom([]golden.ChangeFilter{"", golden.OnlyNew, golden.OnlyResolved}).Draw(t, "part"))
		var taken []string
		for _, key := range changeKeys(d) {
			if rapid.Bool().Draw(t, "take "+key) {
				taken = append(taken, key)
			}
		}
		next := d.Accept(func(key string) bool { return slices.Contains(taken, key) })
		read, err := golden.Decode(next.Encode())
		if err != nil || !bytes.Equal(read.Encode(), next.Encode()) {
			t.Fatal(err, unifiedDiff(next, read))
		}
		for _, c := range mustCompare(t, accepted, current).Findings {
			if d.IsDiscontinuous() && slices.Contains(taken, golden.ClusterKey) && c.IsGone() {
				taken = append(taken, c.Key()) // goes with the old cluster
			}
			isImprovement := c.Kind.IsDisappearance() || c.Kind == statediff.FindingDowngraded
			if d.IsDiscontinuous() && !slices.Contains(taken, golden.ClusterKey) && isImprovement {
				taken = slices.DeleteFunc(taken, func(key string) bool { return key == c.Key() }) // stays with it
			}
		}
		want := changedElements(mustCompare(t, accepted, current), taken...)
		left := changedElements(mustCompare(t, read, current))
		if !slices.Equal(left, want) {
			t.Fatalf("after accepting %v, %v remain, want %v", taken, left, want)
		}
	})
}

func TestIsNewError(t *testing.T) {
	current := exampleGolden()
	current.Findings[0].Severity = lint.Error
	current.Findings = append(current.Findings, statediff.Record{Rule: "r", Fingerprint: "r@x", Severity: lint.Error},
		statediff.Record{Rule: "r", Fingerprint: "r@y", Severity: lint.Warning})
	for accepted, want := range map[*golden.Golden]int{exampleGolden(): 2, nil: 2} {
		errors := 0
		d := mustCompare(t, accepted, current)
		for _, c := range d.Findings {
			if golden.IsNewError(c) {
				errors++
			}
		}
		if errors != want {
			t.Errorf("%d new errors, want %d", errors, want)
		}
	}
}

// unifiedDiff returns a line diff of two encoded goldens, for failure messages.
func unifiedDiff(a, b *golden.Golden) string {
	return goldie.Diff(goldie.ColoredDiff, string(a.Encode()), string(b.Encode()))
}

// A newer version of the program may record facts and entity kinds that the golden lacks.
func TestCompare_ListsAddedFacts(t *testing.T) {
	current := exampleGolden()
	current.Facts[parseEntity("node N2")]["colour"] = analyze.FactValue{Text: "red"}
	// goldens omit empty values
	current.Facts[parseEntity("node N2")]["shade"] = analyze.FactValue{}
	current.Facts[parseEntity("queue 1")] = newFacts(factTexts{"length": "3"})
	// the golden lists all nodes, so this node is an event, not an added fact
	current.Facts[parseEntity("node N3")] = newFacts(factTexts{"name": "n3"})
	got := fmt.Sprint(mustCompare(t, exampleGolden(), current).AddedFacts)
	if got != "[node N2: colour queue 1: length]" {
		t.Errorf("added: %s, want %q", got, "[node N2: colour queue 1: length]")
	}
}

type factTexts = map[string]string

func parseEntity(name string) (e analyze.Entity) {
	_ = e.UnmarshalText([]byte(name))
	return e
}

func newFacts(values factTexts) analyze.Facts {
	all := make(analyze.Facts)
	for name, text := range values {
		all[name] = analyze.FactValue{Text: text}
	}
	return all
}

func TestOnlyNew_FailsOnEveryDeclineOfHealth(t *testing.T) {
	for fact, values := range map[string][]statediff.HealthValue{
		statediff.ServiceFact:           {statediff.Available, statediff.Degraded, statediff.Outage},
		statediff.ConfiguredServiceFact: {statediff.Available, statediff.Degraded, statediff.Outage},
		statediff.DataFact:              {statediff.DataSafe, statediff.DataAtRisk, statediff.DataLost},
		statediff.ToleranceFact:         {statediff.ToleratesAnyNode, statediff.ToleratesNone},
	} {
		for i, was := range values {
			for k, now := range values {
				accepted, current := exampleGolden(), exampleGolden()
				accepted.Facts[statediff.Health].Add(fact, was)
				current.Facts[statediff.Health].Add(fact, now)
				d := mustCompare(t, accepted, current)
				d.ApplyFilter(golden.OnlyNew)
				if d.HasChanges() != (k > i) {
					t.Errorf("%s from %s to %s: %s", fact, was, now, d.Summary())
				}
			}
		}
	}
}

func TestAccept_KeepsValueOfTransientFact(t *testing.T) {
	current := exampleGolden()
	current.Facts[statediff.Health][statediff.ServiceFact] = analyze.FactValue{Transient: true}
	next := mustCompare(t, exampleGolden(), current).Accept(func(string) bool { return true })
	if !bytes.Equal(next.Encode(), exampleGolden().Encode()) {
		t.Error(unifiedDiff(exampleGolden(), next))
	}
}

func TestCompare_TableThatWasPartialBeforeIsNoLoss(t *testing.T) {
	table := []documents.Kind{documents.LiveConfig}
	for _, test := range []struct {
		partialBefore, capturedNow []documents.Kind
		reportingNow               cluster.NodeID
		want                       statediff.ChangeKind
	}{
		{table, table, 2, statediff.FindingResolved},
		{table, table, 10, statediff.FindingUndecided},
		{table, []documents.Kind{documents.NodesConfig}, 2, statediff.FindingUndecided},
		{nil, table, 2, statediff.FindingUndecided},
	} {
		accepted := exampleGolden()
		accepted.Documents, accepted.PartialTables = table, test.partialBefore
		accepted.Facts[analyze.WholeCluster].Add("settings", "N2")
		accepted, err := golden.Decode(accepted.Encode())
		if err != nil {
			t.Fatal(err)
		}
		current := golden.FromResult(&analyze.Result{RuleResults: []analyze.RuleResult{{Rule: "finds", Lacked: table}}})
		current.Facts, current.Documents = exampleGolden().Facts, test.capturedNow
		current.Facts[analyze.WholeCluster]["settings"] = analyze.NodeSetValue([]cluster.NodeID{test.reportingNow})
		if d := mustCompare(t, accepted, current); len(d.FindingsOfKind(test.want)) != 2 {
			t.Errorf("%+v: %s", test, d.Summary())
		}
	}
}
