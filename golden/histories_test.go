package golden_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/capturediff"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

type failer interface{ Fatal(...any) }

func mustCompare(t failer, accepted, current *golden.Golden) *golden.Difference {
	d, err := golden.Compare(accepted, current)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// throughFile returns g as it is read from its golden file.
func throughFile(t failer, g *golden.Golden) *golden.Golden {
	read, err := golden.Decode(g.Encode())
	if err != nil {
		t.Fatal(err)
	}
	return read
}

func acceptAll(string) bool { return true }

// checkedHistories returns the results of real captures, by cluster.
func checkedHistories(t *testing.T) map[string][]*diagnosis.Result {
	t.Helper()
	histories := make(map[string][]*diagnosis.Result)
	for _, folder := range []string{"exports", "changes", "maintenance", "upgrades/captures.tar.zst"} {
		captures, err := load.Find(testpath.Captures(folder + "/..."))
		if err != nil {
			t.Fatal(err)
		}
		for _, capture := range captures {
			if result := checkCapture(t, capture); result.Coverage.Unchecked == nil {
				history := path.Join(folder, path.Dir(strings.TrimSuffix(capture.Name, "/prod.tar.gz")))
				histories[history] = append(histories[history], result)
			}
		}
	}
	return histories
}

func TestOnlyNew_FailsOnEveryNewErrorOfDiff(t *testing.T) {
	if testing.Short() {
		t.Skip("compares all pairs of captures of each history")
	}
	countByRule := make(map[string]int)
	for _, history := range checkedHistories(t) {
		goldens := make(map[*diagnosis.Result]*golden.Golden)
		for _, result := range history {
			goldens[result] = golden.FromResult(&result.Result)
		}
		for _, before := range history {
			accepted := throughFile(t, goldens[before])
			for _, after := range history {
				d := mustCompare(t, accepted, goldens[after])
				if before == after && d.HasChanges() {
					t.Errorf("%s differs from its own file: %s", before.Name, d.Summary())
				}
				d.ApplyFilter(golden.OnlyNew)
				for _, change := range capturediff.NewDiff("", before, after).Findings {
					// A golden file stores neither nodesets nor generations: see docs/limits.md.
					if !golden.IsNewError(change) || change.Concealment != statediff.NoDoubt {
						continue
					}
					if !d.IsDiscontinuous() {
						countByRule[change.Rule]++
					}
					isSame := func(c statediff.FindingChange) bool { return c.Key() == change.Key() }
					if !d.HasChanges() || !slices.ContainsFunc(d.Findings, isSame) {
						t.Errorf("%s to %s misses %s: %s", before.Name, after.Name, change.Key(), d.Summary())
					}
				}
			}
		}
	}
	t.Log(countByRule)
	for _, rule := range []string{statediff.FeaturesLostRule, "nodeset-removed-node", "log-not-writable", "node-dead"} {
		if countByRule[rule] == 0 {
			t.Errorf("no history has a new error of %s", rule)
		}
	}
}

// exportWithChain checks an export with the nodes of the step of the example removed-node, and one
// log.
func exportWithChain(t *testing.T, step string, chain ...string) *analyze.Result {
	t.Helper()
	nodes, err := os.ReadFile("../snapshots/examples/removed-node/" + step + "/nodes_config.json")
	if err != nil {
		t.Fatal(err)
	}
	const config = `{"default_provider":{"replicated":{"replication_property":"{node: 2}","target_nodeset_size":0}}}`
	logs := `{"version":9,"config":` + config + `,"logs":[[0,{"chain":[` + strings.Join(chain, ",") + `]}]]}`
	files := fstest.MapFS{"nodes_config.json": {Data: nodes}, "bifrost_config.json": {Data: []byte(logs)}}
	return &checkCapture(t, load.Capture{Name: "prod", FS: files, Files: slices.Sorted(maps.Keys(files))}).Result
}

// segment returns a segment on N1, N2 and the given member.
func segment(base, index, member int) string {
	params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:1","replication":{"node":2},"nodeset":[1,2,%d]}`,
		index, member)
	return fmt.Sprintf(`[%d,{"kind":"replicated","index":%d,"params":%q}]`, base, index, params)
}

func sealMarker(base, index int) string {
	return fmt.Sprintf(`[%d,{"kind":"sealed","index":%d,"params":"{}"}]`, base, index)
}

func TestCompare_TellsEmptySealFromTrim(t *testing.T) {
	older := segment(20, 4, 3)
	before := exportWithChain(t, "after", older, segment(50, 5, 4))
	for name, test := range map[string]struct {
		chain []string
		want  statediff.ChangeKind
	}{
		"replaced":                     {[]string{older, segment(50, 6, 3)}, statediff.FindingSealedEmpty},
		"replaced twice":               {[]string{older, segment(50, 7, 3)}, statediff.FindingSealedEmpty},
		"replaced by a marker":         {[]string{older, sealMarker(50, 5)}, statediff.FindingSealedEmpty},
		"replaced, older ones trimmed": {[]string{segment(50, 6, 3)}, statediff.FindingSealedEmpty},
		"trimmed":                      {[]string{segment(51, 6, 3)}, statediff.FindingResolved},
		"trimmed up to a marker":       {[]string{sealMarker(51, 5)}, statediff.FindingResolved},
		"sealed with records":          {[]string{older, segment(50, 5, 4), sealMarker(51, 5)}, ""},
	} {
		after := exportWithChain(t, "after", test.chain...)
		for command, d := range map[string]*statediff.Difference{
			"diff":   statediff.Compare(statediff.StateOf(before), statediff.StateOf(after)),
			"golden": mustCompare(t, throughFile(t, golden.FromResult(before)), golden.FromResult(after)).Difference,
		} {
			var got statediff.ChangeKind
			for _, c := range d.Findings {
				if c.Rule == "nodeset-removed-node" {
					got += c.Kind
				}
			}
			if got != test.want {
				t.Errorf("%s, %s: got %q, want %q", name, command, got, test.want)
			}
		}
	}
}

func TestCompare_EmptySealBesideRemoval(t *testing.T) {
	// If no older segment references N4, its removal looks like the orderly one of an idle cluster.
	for oldMember, want := range map[int]bool{4: true, 3: false} {
		before := exportWithChain(t, "before", segment(20, 4, oldMember), segment(50, 5, 4))
		after := exportWithChain(t, "after", segment(20, 4, oldMember), segment(50, 6, 3))
		d := statediff.Compare(statediff.StateOf(before), statediff.StateOf(after))
		got := slices.ContainsFunc(d.Events, func(e statediff.Event) bool {
			return e.Fact == statediff.EmptySegmentFact
		})
		if got != want {
			t.Errorf("older segment on N%d: reported is %v, want %v", oldMember, got, want)
		}
	}
}

func TestUncheckedCapture_IsNeitherComparedNorWritten(t *testing.T) {
	good := golden.FromResult(exportWithChain(t, "after", segment(1, 0, 3)))
	hidden := strings.Replace(segment(1, 0, 4), "nodeset", "members", 1)
	crashed := exportWithChain(t, "after", segment(1, 0, 3))
	crashed.RuleResults[0].State = analyze.Crashed
	for _, result := range []*analyze.Result{exportWithChain(t, "after", hidden), crashed} {
		bad := golden.FromResult(result)
		store := golden.Store{Dir: t.TempDir()}
		errs := map[string]error{"Write": store.Write(bad)}
		_, errs["Compare current"] = golden.Compare(good, bad)
		_, errs["Compare accepted"] = golden.Compare(bad, good)
		_, errs["Compare without a file"] = golden.Compare(nil, bad)
		_, errs["Decode"] = golden.Decode(bad.Encode())
		_, errs["Apply"] = store.Apply([]golden.Update{mustCompare(t, nil, good).Update(bad)})
		for call, err := range errs {
			if !errors.Is(err, golden.ErrUnchecked) {
				t.Errorf("%s: %v", call, err)
			}
		}
		if names, _ := store.List(); len(names) > 0 {
			t.Errorf("wrote %v", names)
		}
	}
}

// However the captures of a series are split among calls of Apply, and in whatever order each call
// gets them, there is one file for each change.
func TestApply_WritesEachChangeOnce(t *testing.T) {
	property.Check(t, func(r *rapid.T) {
		store := golden.Store{Dir: t.TempDir()}
		var reports []*golden.Golden
		var want []string
		states := rapid.SliceOfN(rapid.SampledFrom([]string{"read-write", "read-only"}), 1, 6).Draw(r, "states")
		for day, state := range states {
			report := exampleGolden()
			report.Capture = fmt.Sprintf("prod-2026-12-%02d", day+1)
			report.Facts[parseEntity("node N2")].Add("storage", state)
			if day > 0 && rapid.Bool().Draw(r, "is restarting") {
				report.Facts[statediff.Health][statediff.ServiceFact] = analyze.FactValue{Transient: true}
			}
			reports = append(reports, report)
			if day == 0 || state != states[day-1] {
				want = append(want, report.Capture)
			}
			if day < len(states)-1 && rapid.Bool().Draw(r, "waits") {
				continue
			}
			var updates []golden.Update
			for _, report := range rapid.Permutation(reports).Draw(r, "order") {
				c := store.Compare(report, nil)
				updates = append(updates, c.Update(c.Accept(acceptAll)))
			}
			if _, err := store.Apply(updates); err != nil {
				r.Fatal(err)
			}
		}
		if got, _ := store.List(); !slices.Equal(got, want) {
			r.Fatalf("wrote %v, want %v", got, want)
		}
		for _, report := range reports {
			if c := store.Compare(report, nil); c.State != golden.Matching {
				r.Fatalf("%s: %s", report.Capture, c.Summary())
			}
		}
	})
}

func TestEncode_RemovalTouchesOnlyTheLinesOfItsNode(t *testing.T) {
	encode := func(nodes ...cluster.NodeID) string {
		g := exampleGolden()
		g.Facts[analyze.WholeCluster][statediff.ReportingNodesFact] = analyze.NodeSetValue(nodes)
		for _, id := range nodes {
			g.Facts[analyze.NumberedEntity("node", id)] = newFacts(factTexts{"liveness": "alive", "name": "n"})
			g.Facts.Of(parseEntity("setting bind-address")).Add(id.String(), uint32(id))
		}
		return string(throughFile(t, g).Encode())
	}
	const lines = `    "node N3": {"name": "n", "liveness": "alive"},
    "node N3 settings": {"bind-address": "3"},
`
	if before, after := encode(2, 3, 10), encode(2, 10); strings.Replace(before, lines, "", 1) != after {
		t.Errorf("before:\n%s\nafter:\n%s", before, after)
	}
}

func TestCompare_UnknownHealthIsAValue(t *testing.T) {
	for _, test := range []struct {
		was, now statediff.HealthValue
		isWorse  bool
	}{
		{statediff.DataSafe, statediff.Unknown, true},
		{statediff.DataAtRisk, statediff.Unknown, true},
		{statediff.Unknown, statediff.DataAtRisk, true},
		{statediff.Unknown, statediff.DataSafe, false},
		{statediff.Unknown, statediff.Unknown, false},
	} {
		accepted, current := exampleGolden(), exampleGolden()
		accepted.Facts[statediff.Health].Add(statediff.DataFact, test.was)
		current.Facts[statediff.Health].Add(statediff.DataFact, test.now)
		d := mustCompare(t, throughFile(t, accepted), current)
		if d.HasChanges() != (test.was != test.now) || len(d.NoLongerCaptured) > 0 {
			t.Errorf("%+v: %s", test, d.Summary())
		}
		d.ApplyFilter(golden.OnlyNew)
		if d.HasChanges() != test.isWorse {
			t.Errorf("%+v, only new: %s", test, d.Summary())
		}
	}
}

func TestCompare_OnlyLastingSealIsDifference(t *testing.T) {
	open := segment(1, 0, 3)
	marker := sealMarker(50, 0)
	for tail, want := range map[string]bool{
		marker: false,
		strings.Replace(marker, "{}", `{\"permanent_seal\":true}`, 1): true,
	} {
		before := golden.FromResult(exportWithChain(t, "after", open))
		after := golden.FromResult(exportWithChain(t, "after", open, tail))
		for _, d := range []*golden.Difference{
			mustCompare(t, throughFile(t, before), after), mustCompare(t, throughFile(t, after), before),
		} {
			if d.HasChanges() != want {
				t.Errorf("%s: %s", tail, d.Summary())
			}
		}
	}
}

func TestCompare_SealMarkerKeepsSinglePointOfFailure(t *testing.T) {
	capture, err := load.Open(testpath.Captures("exports/zone-aware-1.7.12/0-healthy/metadata"))
	if err != nil {
		t.Fatal(err)
	}
	before := throughFile(t, golden.FromResult(&invariant.Check(t, capture, rules.All(), analyze.Options{}).Result))
	log := capture.Logs.Get(0)
	marker := snapshots.Segment{BaseLSN: log.Tail().BaseLSN + 1, Index: log.Tail().Index, Kind: snapshots.SealMarker}
	log.Segments = append(log.Segments, marker)
	after := invariant.Check(t, capture, rules.All(), analyze.Options{})
	if !after.Health.IsDegradedUntilNextWrite() || !strings.Contains(string(before.Encode()), "single-point") {
		t.Fatal("the capture lacks the seal marker or the single point of failure")
	}
	if d := mustCompare(t, before, golden.FromResult(&after.Result)); d.HasChanges() {
		t.Error(d.Summary())
	}
}
