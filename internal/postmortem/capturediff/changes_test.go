package capturediff_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/sebdah/goldie/v2"
	"github.com/tidwall/gjson"
	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// A seriesStep is one capture of a series, with the action that preceded it.
type seriesStep struct {
	name, action string
	result       *diagnosis.Result
}

// loadSeries returns the checked captures of each test cluster in chronological order, keyed by
// series name.
func loadSeries(t *testing.T) map[string][]seriesStep {
	t.Helper()
	all := make(map[string][]seriesStep)
	add := func(series string, capture load.CaptureRef) {
		snapshot, err := load.Read(capture)
		if err != nil {
			t.Fatal(err)
		}
		how, err := fs.ReadFile(capture.FS, "how.txt")
		if err != nil {
			how, err = fs.ReadFile(capture.FS, "capture.json")
			how = []byte(gjson.GetBytes(how, "how").Str)
		}
		if err != nil {
			t.Fatal(err)
		}
		all[series] = append(all[series], seriesStep{path.Base(capture.Name), strings.TrimSpace(string(how)),
			invariant.Check(t, snapshot, rules.All(), analyze.Options{})})
	}
	for _, series := range []string{"removed-node-1.7.12", "zone-aware-1.7.12", "upgrade-3node-1.5.3-to-1.7.12"} {
		found, err := load.Find(testpath.Captures("exports/" + series + "/..."))
		if err != nil {
			t.Fatal(err)
		}
		for _, capture := range found {
			add(series, capture)
		}
	}
	for _, series := range []string{"faults-1.8.1", "snapshots-trim-1.7.12", "unknown-node-1.7.12", "upgrade-1.7.12-to-1.8.1"} {
		archive, err := txtar.ParseFile(testpath.Captures("series/" + series + ".txtar"))
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range archive.Files {
			step, last := path.Split(file.Name)
			if last != "how.txt" {
				continue
			}
			below, err := fs.Sub(files, path.Clean(step))
			if err != nil {
				t.Fatal(err)
			}
			capture := load.CaptureRef{Name: path.Clean(step), FS: below}
			for _, other := range archive.Files {
				if name, ok := strings.CutPrefix(other.Name, step); ok && name != last {
					capture.Files = append(capture.Files, name)
				}
			}
			add(series, capture)
		}
	}
	return all
}

func TestCompare_RealCaptureSeries(t *testing.T) {
	for series, steps := range loadSeries(t) {
		t.Run(series+"/events", func(t *testing.T) { testEventsOfSeries(t, series, steps) })
		t.Run(series+"/symmetry", func(t *testing.T) { testSymmetry(t, steps) })
	}
}

// The events between consecutive real captures must reflect the recorded action and its
// consequences.
func testEventsOfSeries(t *testing.T, series string, steps []seriesStep) {
	var described bytes.Buffer
	for i := range steps[1:] {
		before, after := steps[i], steps[i+1]
		fmt.Fprintf(&described, "== %s: %s ==\n", after.name, after.action)
		d := statediff.Compare(statediff.StateOf(&before.result.Result), statediff.StateOf(&after.result.Result))
		for _, event := range d.Events {
			var entities []string
			for _, changed := range event.Entities {
				entities = append(entities, changed.Entity)
			}
			fmt.Fprintf(&described, "%s %s: %s\n", event.Kind, strings.Join(entities, ", "), event.Description)
		}
	}
	golden := goldie.New(t, goldie.WithFixtureDir("testdata/series"), goldie.WithNameSuffix(".events.txt"))
	golden.Assert(t, series, described.Bytes())
}

// An entityChange is the change of one fact of one entity, in comparable form.
type entityChange struct{ kind, fact, entity, before, after string }

func changesOf(d *statediff.Difference) (changes []entityChange) {
	for _, event := range d.Events {
		for _, changed := range event.Entities {
			changes = append(changes, entityChange{
				string(event.Kind), event.Fact, changed.Entity, changed.Before.String(), changed.After.String(),
			})
		}
	}
	slices.SortFunc(changes, func(a, b entityChange) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return changes
}

// increaseOnlyFacts are facts that nodes can lose, so only their increase is reported. A segment
// index that falls is reported as another fact, the history of its log.
var increaseOnlyFacts = []string{"trim point", "snapshot lsn", "applied lsn", "segment", statediff.HistoryFact}

// Comparing in the reverse direction must yield the inverse changes, if the versions do not show the
// direction. Health is left out, because an improvement needs more evidence than a decline.
func testSymmetry(t *testing.T, steps []seriesStep) {
	// count returns the number of findings, or of their elements, that changed in one of the ways.
	count := func(d *statediff.Difference, kinds ...statediff.ChangeKind) (n int) {
		for _, c := range d.Findings {
			if slices.Contains(kinds, c.Kind) && !c.IsFromComparison { // neither state has such a finding
				n += max(c.Affected.Len(), 1)
			}
		}
		return n
	}
	isOneWay := func(c entityChange) bool {
		describesNewNode := c.fact == statediff.NewNodeReleaseFact || c.fact == statediff.NewNodeLocationFact
		return c.kind == "health" || describesNewNode || slices.Contains(increaseOnlyFacts, c.fact)
	}
	for _, a := range steps {
		for _, b := range steps {
			one, other := statediff.StateOf(&a.result.Result), statediff.StateOf(&b.result.Result)
			one.Versions, other.Versions = statediff.Versions{}, statediff.Versions{}
			there, back := statediff.Compare(one, other), statediff.Compare(other, one)
			want := slices.DeleteFunc(changesOf(there), isOneWay)
			got := slices.DeleteFunc(changesOf(back), isOneWay)
			for i := range got {
				got[i].before, got[i].after = got[i].after, got[i].before
			}
			slices.SortFunc(got, func(a, b entityChange) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
			if !slices.Equal(got, want) {
				t.Errorf("%s to %s: the inverse of the reverse comparison is\n%v\nwant\n%v", a.name, b.name, got, want)
			}
			escalated, downgraded := count(there, statediff.FindingEscalated), count(back, statediff.FindingDowngraded)
			if downgraded != escalated {
				t.Errorf("%s to %s: the reverse comparison downgrades %d findings, want the %d that escalated",
					a.name, b.name, downgraded, escalated)
			}
			appeared := count(there, statediff.FindingNew, statediff.FindingNewlyVisible)
			vanished := count(back, statediff.FindingResolved, statediff.FindingSuperseded, statediff.FindingUndecided)
			if vanished != appeared {
				t.Errorf("%s to %s: in the reverse comparison, %d findings vanish, want the %d that appeared",
					a.name, b.name, vanished, appeared)
			}
			if a.name != b.name {
				continue
			}
			if there.HasChanges() {
				t.Errorf("%s against itself: HasChanges() = true, want false", a.name)
			}
			if len(there.Events) > 0 {
				t.Errorf("%s against itself: Events = %v, want none", a.name, there.Events)
			}
		}
	}
}

// drawState generates the state of a small, completely captured cluster.
func drawState(t *rapid.T, label string) *statediff.State {
	all := map[string]factTexts{"cluster": {"log replication": rapid.SampledFrom([]string{"{node: 1}", "{node: 2}"}).Draw(t, label)}}
	valuesByKind := map[string]map[string][]string{
		"node":      {"storage": {"read-write", "gone"}, "generation": {"1", "2", "10"}, "liveness": {"alive", "dead"}},
		"partition": {"replicas": {"N1 N2", "N2 N3", "N1 N2 N3"}, "leader": {"N1", "N2"}},
	}
	for _, kind := range slices.Sorted(maps.Keys(valuesByKind)) { // the order of draws must not vary
		values, count := valuesByKind[kind], 0
		for id := range 12 {
			if !rapid.Bool().Draw(t, label) {
				continue
			}
			count++
			facts := make(factTexts)
			for _, fact := range slices.Sorted(maps.Keys(values)) {
				facts[fact] = rapid.SampledFrom(values[fact]).Draw(t, label)
			}
			all[fmt.Sprint(kind, " ", id)] = facts
		}
		all["cluster"][kind+"s"] = fmt.Sprint(count)
	}
	return stateFromFacts(all)
}

// The changes from A to B followed by those from B to C must equal the changes from A to C.
func TestCompare_DifferencesCompose(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		a, b, c := drawState(t, "a"), drawState(t, "b"), drawState(t, "c")
		type key struct{ kind, fact, entity string }
		sum, away := make(map[key]entityChange), make(map[string]bool)
		for _, step := range []*statediff.Difference{statediff.Compare(a, b), statediff.Compare(b, c)} {
			for _, c := range changesOf(step) {
				if c.fact == "" {
					// changes to an entity that is absent in between cannot be composed
					away[c.kind+c.entity] = true
				}
				k := key{c.kind, c.fact, c.entity}
				if earlier, known := sum[k]; known {
					c.before = earlier.before
				}
				if sum[k] = c; c.before == c.after {
					delete(sum, k)
				}
			}
		}
		want := changesOf(statediff.Compare(a, c))
		if len(want) < len(sum) {
			t.Logf("%d changes, summed up %d", len(want), len(sum))
		}
		for _, c := range want {
			k := key{c.kind, c.fact, c.entity}
			isComposable := c.fact == "" || !away[c.kind+c.entity]
			if got := sum[k]; isComposable && got != c {
				t.Fatalf("by way of B, the change is %v, want %v as from A to C", got, c)
			}
			delete(sum, k)
		}
		for _, left := range sum {
			if !away[left.kind+left.entity] {
				t.Fatalf("%v happened by way of B only", left)
			}
		}
	})
}

// onlyEvent returns the event of d, and ends the test unless there is exactly one.
func onlyEvent(t *testing.T, d *statediff.Difference) statediff.Event {
	t.Helper()
	if len(d.Events) != 1 {
		t.Fatalf("Events = %+v, want exactly one", d.Events)
	}
	return d.Events[0]
}

// Any number of partitions that move off one node must form a single event.
func TestCompare_GroupsManyChangesIntoOneEvent(t *testing.T) {
	for _, test := range []struct{ before, after, want string }{
		{"N1 N2", "N1 N%d", "moved from N2 to other nodes"},
		{"N1 N%d", "N1 N2", "moved from other nodes to N2"},
		{"N%d N1", "N1%d N1", "moved to other nodes"},
	} {
		t.Run(test.want, func(t *testing.T) {
			before, after := make(map[string]factTexts), make(map[string]factTexts)
			for id := range 512 {
				name, another := fmt.Sprint("partition ", id), fmt.Sprint(3+id%20)
				before[name] = factTexts{"replicas": strings.ReplaceAll(test.before, "%d", another)}
				after[name] = before[name]
				if id < 312 {
					after[name] = factTexts{"replicas": strings.ReplaceAll(test.after, "%d", another)}
				}
			}
			event := onlyEvent(t, statediff.Compare(stateFromFacts(before), stateFromFacts(after)))
			if event.Description != test.want {
				t.Errorf("Description = %q, want %q", event.Description, test.want)
			}
			if len(event.Entities) != 312 {
				t.Errorf("the event lists %d partitions, want 312", len(event.Entities))
			}
			if event.TotalEntities != 512 {
				t.Errorf("TotalEntities = %d, want 512", event.TotalEntities)
			}
		})
	}
}

func TestCompare_ReportsEditedSegmentsInOrder(t *testing.T) {
	before, after := &snapshots.Log{ID: 1}, &snapshots.Log{ID: 1}
	var want, got []string
	for segment := range cluster.SegmentIndex(8) {
		other := cluster.NodeID(segment + 2)
		before.Segments = append(before.Segments, snapshots.Segment{
			Index:     segment,
			Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1, other}},
		})
		after.Segments = append(after.Segments, snapshots.Segment{
			Index:     segment,
			Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}},
		})
		want = append(want, "segment edited: no longer on "+other.String())
	}
	newState := func(log *snapshots.Log) *statediff.State {
		members := statediff.Members{Logs: map[cluster.LogID]*snapshots.Log{log.ID: log}}
		return &statediff.State{LogIDs: []cluster.LogID{log.ID}, Members: members}
	}
	for _, e := range statediff.Compare(newState(before), newState(after)).Events {
		if e.Fact != "nodes" { // the last segment is also the open one
			got = append(got, e.Description)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Compare() events mismatch (-want +got):\n%s", diff)
	}
}

// A server that starts on an empty volume creates a new cluster with the old name. The diff must
// warn against deleting the old volume.
func TestCompare_DetectsDifferentCluster(t *testing.T) {
	newState := func(fingerprint, services string) *statediff.State {
		facts := map[string]factTexts{"cluster": {"fingerprint": fingerprint, "services": "all"}}
		if services != "0" {
			facts["service Greeter"] = factTexts{"deployment": "dp_1"}
		}
		return stateFromFacts(facts)
	}
	for _, test := range []struct {
		name          string
		before, after *statediff.State
		want          string
	}{
		{"new and empty", newState("a", "2"), newState("b", "0"),
			"This is a new, empty cluster. Do not delete the old volume: it holds the data of the old cluster."},
		{"new with services", newState("a", "2"), newState("b", "2"),
			"This is a different cluster: the cluster fingerprint differs."},
		{"services removed", newState("a", "2"), newState("a", "0"), ""},
		{"no earlier state", &statediff.State{}, newState("a", "0"), ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := statediff.Compare(test.before, test.after).IdentityWarning; got != test.want {
				t.Errorf("IdentityWarning = %q, want %q", got, test.want)
			}
		})
	}
}

// Partitions whose epoch metadata was not captured must not be reported as removed from a golden
// state.
func TestCompare_PartiallyCapturedPartitionIsNotRemoved(t *testing.T) {
	before := stateFromFacts(map[string]factTexts{
		"cluster": {"partitions": "1"}, "partition 0": {"keys": "0 to 9", "policies": "none"},
	})
	after := stateFromFacts(map[string]factTexts{"cluster": {"partitions": "1"}, "partition 0": {"keys": "0 to 9"}})
	d := statediff.Compare(before.DurableState(), after.DurableState())
	if len(d.Events) > 0 {
		t.Errorf("Events = %v, want none", d.Events)
	}
	if want := []string{"partition policies"}; !slices.Equal(d.NoLongerCaptured, want) {
		t.Errorf("NoLongerCaptured = %q, want %q", d.NoLongerCaptured, want)
	}
}

// Settings are compared only on nodes that reported them in both states and ran the same release.
func TestCompare_ComparesSettingsPerNode(t *testing.T) {
	newState := func(nodes, release string, id, interval factTexts) *statediff.State {
		return stateFromFacts(map[string]factTexts{
			"cluster": {"settings": nodes}, "node N2": {"release": release},
			"setting force-node-id": id, "setting interval": interval,
		})
	}
	own := factTexts{"N1": "1", "N2": "2"}
	before := newState("N1 N2", "1.8.1", own, factTexts{"value": "200"})
	for _, test := range []struct {
		name  string
		after *statediff.State
		want  string
	}{
		{"unchanged", before, ""},
		{"only N1 reports", newState("N1", "1.8.1", factTexts{"value": "1"}, factTexts{"value": "200"}), ""},
		{"only N1 reports, and changed", newState("N1", "1.8.1", factTexts{"value": "1"}, factTexts{"value": "50"}),
			"200 → 50"},
		{"N1 changed", newState("N1 N2", "1.8.1", own, factTexts{"N1": "50", "N2": "200"}), "200 → 50 on N1"},
		{"both changed", newState("N1 N2", "1.8.1", own, factTexts{"N1": "50", "N2": "60"}), "200 → different"},
		{"N2 was upgraded", newState("N1 N2", "1.9.0", own, factTexts{"N1": "200", "N2": "300"}), ""},
		{"another node reports", newState("N3", "1.8.1", factTexts{"value": "3"}, factTexts{"value": "50"}), ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			var described []string
			for _, event := range statediff.Compare(before, test.after).Events {
				if event.Kind == "setting" {
					described = append(described, event.Description)
				}
			}
			if got := strings.Join(described, ", "); got != test.want {
				t.Errorf("the events about settings are %q, want %q", got, test.want)
			}
		})
	}
}

type factTexts = map[string]string

// stateFromFacts builds a State from facts in the JSON form of golden files.
func stateFromFacts(facts map[string]factTexts) *statediff.State {
	state := &statediff.State{}
	text, _ := json.Marshal(facts)
	if err := json.Unmarshal(text, &state.Facts); err != nil {
		panic(err)
	}
	return state
}

// N3 has the only copy of segment 0, and another server takes its id between the two captures.
func TestCompare_ReportsReplacedServer(t *testing.T) {
	stateWith := func(version int, name string, generation int) *statediff.State {
		node := func(id int, name string, generation int) string {
			return fmt.Sprintf(`[%d,{"Node":{"name":%q,"address":"http://n%[1]d:5122/","current_generation":[%[1]d,%[3]d],`+
				`"roles":["log-server"],"log_server_config":{"storage_state":"read-write"}}}]`, id, name, generation)
		}
		segment := func(index, copies int, nodeset string) string {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"N1:1","replication":{"node":%d},"nodeset":%s}`, index, copies, nodeset)
			return fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, 1+10*index, index, params)
		}
		s := testcapture.ReadArchive(t, "generated", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":%d,"cluster_name":"c","name_lookup":{"n1":1,"n2":2,%q:3},"nodes":[%s,%s,%s]}
-- bifrost_config.json --
{"version":7,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},"logs":[[0,{"chain":[%s,%s]}]]}
`, version, name, node(1, "n1", 1), node(2, "n2", 1), node(3, name, generation), segment(0, 1, "[3]"), segment(1, 2, "[1,2]"))))
		return statediff.StateOf(&invariant.Check(t, s, rules.All(), analyze.Options{}).Result)
	}
	before := stateWith(5, "n3", 4)
	for name, test := range map[string]struct {
		after        *statediff.State
		wantReplaced []cluster.NodeID
		wantChanges  bool
	}{
		"another name":       {stateWith(9, "other", 4), []cluster.NodeID{3}, true},
		"a lower generation": {stateWith(9, "n3", 1), []cluster.NodeID{3}, true},
		"a restart":          {stateWith(9, "n3", 5), nil, false},
		"an earlier capture": {stateWith(3, "n3", 2), nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			d := statediff.Compare(before, test.after)
			if !slices.Equal(d.ReplacedNodes, test.wantReplaced) {
				t.Errorf("ReplacedNodes = %v, want %v", d.ReplacedNodes, test.wantReplaced)
			}
			if got := d.HasChanges(); got != test.wantChanges {
				t.Errorf("HasChanges() = %t, want %t", got, test.wantChanges)
			}
		})
	}
}

func TestDifference_IsOutageOnlyWhenOutageBegins(t *testing.T) {
	stateOf := func(capture string) *statediff.State {
		s := testcapture.FindAll(t, testpath.Captures("exports/"+capture))[0]
		return statediff.StateOf(&invariant.Check(t, s, nil, analyze.Options{}).Result)
	}
	healthy, outage := stateOf("healthy-3node-1.7.12"), stateOf("faults-1.8.1/9-n3-n5-dead")
	if !statediff.Compare(healthy, outage).IsOutage() {
		t.Error("IsOutage() = false when an outage begins, want true")
	}
	if statediff.Compare(outage, healthy).IsOutage() {
		t.Error("IsOutage() = true when an outage ends, want false")
	}
	if statediff.Compare(outage, outage).IsOutage() {
		t.Error("IsOutage() = true while an outage lasts, want false")
	}
}

// The only copy of the first segment was on N3, which is gone. A new server that takes the id does
// not bring the records back.
func TestCompare_ReusedIDDoesNotMakeDataSafe(t *testing.T) {
	stateWith := func(version int, storageOfN1, name, storage string) *statediff.State {
		const node = `[%d,{"Node":{"name":%q,"address":"http://%[2]s/","current_generation":[%[1]d,1],"roles":["log-server"],` +
			`"log_server_config":{"storage_state":%[3]q}}}]`
		const segment = `[%d,{"index":%d,"kind":"replicated",` +
			`"params":"{\"loglet_id\":%[2]d,\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[%[3]d]}"}]`
		s := testcapture.ReadArchive(t, "generated", txtar.Parse(fmt.Appendf(nil, `-- nodes_config.json --
{"version":%d,"cluster_name":"c","nodes":[%s,%s]}
-- bifrost_config.json --
{"version":7,"logs":[[0,{"chain":[%s,%s]}]]}
`, version, fmt.Sprintf(node, 1, "n1", storageOfN1), fmt.Sprintf(node, 3, name, storage),
			fmt.Sprintf(segment, 1, 0, 3), fmt.Sprintf(segment, 11, 1, 1))))
		return statediff.StateOf(&invariant.Check(t, s, rules.All(), analyze.Options{}).Result)
	}
	for _, name := range []string{"n3", "other"} {
		t.Run("N3 returns as "+name, func(t *testing.T) {
			before, after := stateWith(5, "read-write", "n3", "data-loss"), stateWith(9, "read-write", name, "read-write")
			if d := statediff.Compare(before, after); hasEvent(d, "data") {
				t.Errorf("Events = %+v, want none about the safety of the data", d.Events)
			}
		})
	}
	// A reused id hides neither a new data loss, nor another fact whose value happens to be "safe".
	t.Run("other events remain", func(t *testing.T) {
		before, after := stateWith(5, "read-write", "n3", "read-write"), stateWith(9, "data-loss", "safe", "read-write")
		d := statediff.Compare(before, after)
		if len(d.ReplacedNodes) == 0 {
			t.Error("ReplacedNodes is empty, want the reused id")
		}
		for _, fact := range []string{"data", "name"} {
			if !hasEvent(d, fact) {
				t.Errorf("Events = %+v, want one about the fact %q", d.Events, fact)
			}
		}
	})
}

func hasEvent(d *statediff.Difference, fact string) bool {
	return slices.ContainsFunc(d.Events, func(e statediff.Event) bool { return e.Fact == fact })
}

func TestCompare_OmitsValuesOnlyIfManyTransitionsDiffer(t *testing.T) {
	for count, want := range map[int]string{1: "keys: 0-9 → 0-8", 100: "keys changed"} {
		t.Run(fmt.Sprint(count, " partitions"), func(t *testing.T) {
			before, after := make(map[string]factTexts), make(map[string]factTexts)
			for id := range count {
				name := fmt.Sprint("partition ", id)
				before[name] = factTexts{"keys": fmt.Sprintf("%d-%d", 10*id, 10*id+9)}
				after[name] = factTexts{"keys": fmt.Sprintf("%d-%d", 10*id, 10*id+8)}
			}
			event := onlyEvent(t, statediff.Compare(stateFromFacts(before), stateFromFacts(after)))
			if event.Description != want {
				t.Errorf("Description = %q, want %q", event.Description, want)
			}
		})
	}
}

func TestStateOf_LogWithEmptyChainExistsWithoutFacts(t *testing.T) {
	s := testcapture.ReadArchive(t, "empty", txtar.Parse([]byte(`-- bifrost_config.json --
{"version":7,"logs":[[0,{"chain":[]}]]}
`)))
	state := statediff.StateOf(&invariant.Check(t, s, nil, analyze.Options{}).Result)
	facts := state.FactsOf(analyze.NumberedEntity("log", cluster.LogID(0)))
	if facts == nil {
		t.Fatalf("Facts = %v, want an entry for log 0", state.Facts)
	}
	if len(facts) > 0 {
		t.Errorf("log 0 has the facts %v, want none", facts)
	}
}
