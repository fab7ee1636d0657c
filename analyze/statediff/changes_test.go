package statediff_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"
	"github.com/tidwall/gjson"
	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// A moment is one capture of a series, with what was done before it.
type moment struct {
	name, how string
	result    *analyze.Result
}

// serieses are captures of one cluster each, in the order in which they were made.
func serieses(t *testing.T) map[string][]moment {
	t.Helper()
	all := make(map[string][]moment)
	add := func(series string, capture load.Capture) {
		snapshot, err := capture.Read()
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
		all[series] = append(all[series], moment{path.Base(capture.Name), strings.TrimSpace(string(how)), analyze.Check(snapshot, rules.All(), analyze.Options{})})
	}
	for _, series := range []string{"removed-node-1.7.12", "zone-aware-1.7.12", "upgrade-3node-1.5.3-to-1.7.12"} {
		found, err := load.Find("../../snapshots/testdata/captures/" + series + "/...")
		if err != nil {
			t.Fatal(err)
		}
		for _, capture := range found {
			add(series, capture)
		}
	}
	for _, series := range []string{"faults-1.8.1", "snapshots-trim-1.7.12", "unknown-node-1.7.12", "upgrade-1.7.12-to-1.8.1"} {
		archive, err := txtar.ParseFile("../../snapshots/testdata/series/" + series + ".txtar")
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
			capture := load.Capture{Name: path.Clean(step), FS: below}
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

// The events between captures of real clusters are what was done to them, and what followed from it.
func TestEventsAreWhatWasDone(t *testing.T) {
	for series, moments := range serieses(t) {
		var told bytes.Buffer
		for i := range moments[1:] {
			before, after := moments[i], moments[i+1]
			fmt.Fprintf(&told, "== %s: %s ==\n", after.name, after.how)
			d := statediff.Compare(statediff.StateOf(before.result), statediff.StateOf(after.result))
			for _, event := range d.Events {
				var entities []string
				for _, changed := range event.Entities {
					entities = append(entities, changed.Entity)
				}
				fmt.Fprintf(&told, "%s %s: %s\n", event.Kind, strings.Join(entities, ", "), event.What)
			}
		}
		goldie.New(t, goldie.WithFixtureDir("testdata/series"), goldie.WithNameSuffix(".events.txt")).Assert(t, series, told.Bytes())
	}
}

// A change is one of one entity.
type change struct{ kind, fact, entity, before, after string }

func changesOf(d *statediff.Difference) (changes []change) {
	for _, event := range d.Events {
		for _, changed := range event.Entities {
			changes = append(changes, change{event.Kind, event.Fact, changed.Entity, changed.Before.String(), changed.After.String()})
		}
	}
	slices.SortFunc(changes, func(a, b change) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
	return changes
}

// remembered are facts that nodes forget: only that they grew is told.
var remembered = []string{"trimmed", "snapshot", "applied"}

// The way back has the same changes as the way there.
func TestDifferencesMirrorEachOther(t *testing.T) {
	for series, moments := range serieses(t) {
		for _, a := range moments {
			for _, b := range moments {
				one, other := statediff.StateOf(a.result), statediff.StateOf(b.result)
				there, back := statediff.Compare(one, other), statediff.Compare(other, one)
				exactly := func(c change) bool { return slices.Contains(remembered, c.fact) }
				want := slices.DeleteFunc(changesOf(there), exactly)
				got := slices.DeleteFunc(changesOf(back), exactly)
				for i := range got {
					got[i].before, got[i].after = got[i].after, got[i].before
				}
				slices.SortFunc(got, func(a, b change) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
				if !slices.Equal(got, want) {
					t.Errorf("%s, %s to %s:\n%v\nand back:\n%v", series, a.name, b.name, want, got)
				}
				for kind, opposite := range map[statediff.ChangeKind]statediff.ChangeKind{statediff.New: statediff.Gone, statediff.Graver: statediff.Milder, statediff.Seen: statediff.Unseen} {
					if len(there.Of(kind)) != len(back.Of(opposite)) || len(there.Of(opposite)) != len(back.Of(kind)) {
						t.Errorf("%s, %s to %s: findings are %s, and not %s on the way back", series, a.name, b.name, kind, opposite)
					}
				}
				if a.name == b.name && (there.Any() || len(there.Events) > 0) {
					t.Errorf("%s, %s differs from itself: %v", series, a.name, there.Events)
				}
			}
		}
	}
}

// pictures draws one of a small cluster, of which everything was captured.
func pictures(t *rapid.T, label string) *statediff.State {
	all := map[string]texts{"cluster": {"log replication": rapid.SampledFrom([]string{"{node: 1}", "{node: 2}"}).Draw(t, label)}}
	for kind, values := range map[string]map[string][]string{
		"node":      {"storage": {"read-write", "gone"}, "run": {"1", "2", "10"}, "liveness": {"alive", "dead"}},
		"partition": {"replicas": {"N1 N2", "N2 N3", "N1 N2 N3"}, "leader": {"N1", "N2"}},
	} {
		count := 0
		for id := range 12 {
			if !rapid.Bool().Draw(t, label) {
				continue
			}
			count++
			facts := make(texts)
			for fact, of := range values {
				facts[fact] = rapid.SampledFrom(of).Draw(t, label)
			}
			all[fmt.Sprint(kind, " ", id)] = facts
		}
		all["cluster"][kind+"s"] = fmt.Sprint(count)
	}
	return written(all)
}

// What happened from A to B, and then from B to C, is what happened from A to C.
func TestDifferencesAddUp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := pictures(t, "a"), pictures(t, "b"), pictures(t, "c")
		type key struct{ kind, fact, entity string }
		sum, away := make(map[key]change), make(map[string]bool)
		for _, step := range []*statediff.Difference{statediff.Compare(a, b), statediff.Compare(b, c)} {
			for _, c := range changesOf(step) {
				if c.fact == "" {
					away[c.kind+c.entity] = true // what else changed meanwhile, only its return would tell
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
			if got, known := sum[k]; (!known || got != c) && (c.fact == "" || !away[c.kind+c.entity]) {
				t.Fatalf("from A to C %v, by way of B %v", c, got)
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

// However many partitions leave a node, one event says it.
func TestManyChangesAreSummedUp(t *testing.T) {
	for _, test := range []struct{ before, after, want string }{
		{"N1 N2", "N1 N%d", "moved from N2 to other nodes"},
		{"N1 N%d", "N1 N2", "moved from other nodes to N2"},
		{"N%d N1", "N1%d N1", "moved to other nodes"},
	} {
		before, after := make(map[string]texts), make(map[string]texts)
		for id := range 512 {
			name, another := fmt.Sprint("partition ", id), fmt.Sprint(3+id%20)
			before[name] = texts{"replicas": strings.ReplaceAll(test.before, "%d", another)}
			after[name] = before[name]
			if id < 312 {
				after[name] = texts{"replicas": strings.ReplaceAll(test.after, "%d", another)}
			}
		}
		events := statediff.Compare(written(before), written(after)).Events
		if len(events) != 1 || events[0].What != test.want || len(events[0].Entities) != 312 || events[0].Of != 512 {
			t.Errorf("want that 312 of 512 %s, got %d events: %+v", test.want, len(events), events[0].What)
		}
	}
}

func TestEditedSegmentsAreToldInTheirOrder(t *testing.T) {
	before, after := &snapshots.Log{ID: 1}, &snapshots.Log{ID: 1}
	var want, got []string
	for segment := range cluster.SegmentIndex(8) {
		other := cluster.NodeID(segment + 2)
		before.Segments = append(before.Segments, snapshots.Segment{Index: segment, Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1, other}}})
		after.Segments = append(after.Segments, snapshots.Segment{Index: segment, Placement: &snapshots.Placement{Nodeset: []cluster.NodeID{1}}})
		want = append(want, "segment edited: no longer on "+other.String())
	}
	picture := func(log *snapshots.Log) *statediff.State {
		return &statediff.State{Chains: map[cluster.LogID]*snapshots.Log{log.ID: log}}
	}
	for _, e := range statediff.Compare(picture(before), picture(after)).Events {
		got = append(got, e.What)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// A server that finds an empty volume makes a new cluster under the old name. Nothing may be deleted then.
func TestANewEmptyClusterIsNotTheOldOne(t *testing.T) {
	picture := func(fingerprint, services string) *statediff.State {
		return written(map[string]texts{"cluster": {"fingerprint": fingerprint, "services": services}})
	}
	for _, test := range []struct {
		before, after *statediff.State
		want          string
	}{
		{picture("a", "2"), picture("b", "0"), "This is a new, empty cluster. The old data is on the old volume: do not delete it."},
		{picture("a", "2"), picture("b", "2"), "This is another cluster: its fingerprint differs."},
		{picture("a", "2"), picture("a", "0"), ""},
		{&statediff.State{}, picture("a", "0"), ""},
	} {
		if got := statediff.Compare(test.before, test.after).Headline; got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

// Where nobody asked for the epochs of partitions, a golden still has the partitions.
func TestPartitionsOfWhichLittleWasCapturedAreNotGone(t *testing.T) {
	before := written(map[string]texts{"cluster": {"partitions": "1"}, "partition 0": {"keys": "0 to 9", "policies": "none"}})
	after := written(map[string]texts{"cluster": {"partitions": "1"}, "partition 0": {"keys": "0 to 9"}})
	d := statediff.Compare(before.Lasting(), after.Lasting())
	if len(d.Events) > 0 || !slices.Equal(d.Unseen, []string{"partition policies"}) {
		t.Errorf("got %v, and not captured any more: %v", d.Events, d.Unseen)
	}
}

// A node that did not say its settings has not changed them, and another release has other defaults.
func TestSettingsAreComparedNodeByNode(t *testing.T) {
	picture := func(nodes, release string, id, interval texts) *statediff.State {
		return written(map[string]texts{
			"cluster": {"settings": nodes}, "node N2": {"release": release}, "setting force-node-id": id, "setting interval": interval,
		})
	}
	own := texts{"N1": "1", "N2": "2"}
	before := picture("N1 N2", "1.8.1", own, texts{"value": "200"})
	for _, test := range []struct {
		after *statediff.State
		want  string
	}{
		{before, ""},
		{picture("N1", "1.8.1", texts{"value": "1"}, texts{"value": "200"}), ""},
		{picture("N1", "1.8.1", texts{"value": "1"}, texts{"value": "50"}), "200 → 50"},
		{picture("N1 N2", "1.8.1", own, texts{"N1": "50", "N2": "200"}), "200 → 50 on N1"},
		{picture("N1 N2", "1.8.1", own, texts{"N1": "50", "N2": "60"}), "200 → different"},
		{picture("N1 N2", "1.9.0", own, texts{"N1": "200", "N2": "300"}), ""},
		{picture("N3", "1.8.1", texts{"value": "3"}, texts{"value": "50"}), ""},
	} {
		var told []string
		for _, event := range statediff.Compare(before, test.after).Events {
			if event.Kind == "setting" {
				told = append(told, event.What)
			}
		}
		if got := strings.Join(told, ", "); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

type texts = map[string]string

// written is a picture with facts as a golden has them.
func written(facts map[string]texts) *statediff.State {
	p := &statediff.State{}
	text, _ := json.Marshal(facts)
	if err := json.Unmarshal(text, &p.Facts); err != nil {
		panic(err)
	}
	return p
}
