package recovery

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/reading"
	"restate-lint/snapshots/worlds"
)

// recovered plans a recovery from one of the days in testdata: copies of real clusters as people brought them, of which only what is read here is left.
func recovered(t *testing.T, day string, lost ...string) (*Plan, *snapshots.Snapshot) {
	t.Helper()
	captures, err := reading.Find("testdata/days/" + day + ".tar.zst")
	if err != nil {
		t.Fatal(err)
	}
	s, err := captures[0].Read()
	if err != nil {
		t.Fatal(err)
	}
	r, err := NewPlan("", s, captures[0].FS, lost, "plan")
	if err != nil {
		t.Fatal(err)
	}
	return r, s
}

// Each day has its truth: who is the cluster, and what is lost.
func TestWorstDays(t *testing.T) {
	for _, test := range []struct {
		day, lost string
		left      string // nodes that have something
		strangers string // folders of servers that somebody started with empty disks
		whole     string // partitions of which nothing is known to be lost
		empty     string // those that begin empty
		services  string // one that was registered late
		rules     string // how much they allow
	}{
		{day: "all-data-nodes-lost", lost: "N3,N4", left: "[N1 N2 N5]"},
		{day: "provisioned-replacements", lost: "N2,N3", left: "[N1]", strangers: "n2 n3", whole: "0-3"},
		{day: "provisioned-replacements", left: "[N1]", strangers: "n2 n3", whole: "0-3"},
		{day: "replaced-yesterday", lost: "N3", left: "[N1]", strangers: "n3", whole: "0-3"},
		{day: "idle-partitions-without-snapshot", left: "[]", empty: "0, 2, 4, 6-7, 9-11"},
		{day: "stale-survivor-newer-service", lost: "N2,N3", left: "[N1]", services: `"Later"`},
		{day: "metadata-in-object-store", lost: "N2,N3", left: "[N1]", whole: "0, 2-3"},
		{day: "backup-of-running-node", lost: "N2,N3", left: "[N1]", whole: "0-3"},
		{day: "backup-of-running-node", lost: "N1,N2,N3", left: "[N1]", whole: "0-3"},
		{day: "rules", lost: "N2,N3", left: "[N1]", whole: "0-3", rules: "[100,3]"},
	} {
		t.Run(test.day+" "+test.lost, func(t *testing.T) {
			r, s := recovered(t, test.day, strings.FieldsFunc(test.lost, func(c rune) bool { return c == ',' })...)
			var strangers []string
			for _, c := range r.Copies {
				if c.Use == OtherCluster || c.Use == EmptyCopy {
					strangers = append(strangers, c.Folder)
				}
			}
			var whole, empty []cluster.PartitionID
			for _, p := range r.Partitions {
				if !p.Cut {
					whole = append(whole, p.Partition)
				}
				if p.Empty() {
					empty = append(empty, p.Partition)
				}
			}
			services := gjson.GetBytes(r.Files["schema_registry.json"], "deployments_v2.#.services.0.name").String()
			for what, got := range map[string][2]string{
				"left":  {fmt.Sprint(r.Left), test.left},
				"new":   {strings.Join(strangers, " "), test.strangers},
				"whole": {strings.Join(cluster.Ranges(whole), ", "), test.whole},
				"rules": {gjson.GetBytes(r.Files["rules.json"], "#.limits.concurrency").String(), test.rules},
				"empty": {strings.Join(cluster.Ranges(empty), ", "), test.empty},
			} {
				if got[0] != got[1] {
					t.Errorf("%s: %s, and not %s\n%s", what, got[0], got[1], r.Headline)
				}
			}
			if !strings.Contains(services, test.services) {
				t.Errorf("the registry has %s, and not %s", services, test.services)
			}
			play(t, r, s)
		})
	}
}

// play follows a plan on paper. The documents that it puts must give a cluster that works, reads every record that is left from somebody who has it, and
// loses nothing when the empty servers come. No step removes anything.
func play(t *testing.T, r *Plan, before *snapshots.Snapshot) {
	t.Helper()
	if len(r.Files) == 0 {
		t.Fatalf("there is no plan: %s", r.Headline)
	}
	files, names := fstest.MapFS{}, []string(nil)
	for name, text := range r.Files {
		if files[name] = (&fstest.MapFile{Data: text}); strings.HasSuffix(name, ".json") {
			names = append(names, name)
		}
	}
	after, err := reading.Read("plan", files, names...)
	if err != nil {
		t.Fatal(err)
	}
	var lost []cluster.NodeID
	if after.Nodes == nil { // N1 puts itself there
		after.Nodes = new(snapshots.Nodes).With(&snapshots.Node{ID: 1, Roles: []cluster.Role{cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin, cluster.RoleHTTPIngress}, Storage: cluster.StorageReadWrite, Worker: cluster.WorkerActive})
	} else {
		for _, node := range after.Nodes.Registered(everyNode) {
			if !slices.Contains(r.Left, node.ID.String()) {
				lost = append(lost, node.ID)
			}
		}
	}
	whole := worlds.Gather(after).Worlds().After(&worlds.Repair{Majority: true})
	if r.servers.Nodes[0] == 1 {
		whole = whole.Without(lost...) // it works before the others come
	} else {
		whole = whole.After(&worlds.Repair{Majority: true, Nodes: lost})
	}
	for _, p := range r.Partitions {
		log := after.Logs.Get(p.begin.Log)
		if whole.Agree(func(w *worlds.World) worlds.Answer { return w.Partition(p.Partition) }) != worlds.Yes || log.Tail().BaseLSN != p.Until+1 {
			t.Errorf("partition %d does not go on behind %d", p.Partition, p.Until)
		}
		for i, segment := range log.Segments[:len(log.Segments)-1] {
			old := before.Logs.Get(p.begin.Log).Segments[slices.IndexFunc(before.Logs.Get(p.begin.Log).Segments, func(s snapshots.Segment) bool { return s.Loglet == segment.Loglet })]
			for _, id := range segment.Placement.Nodeset {
				if slices.Contains(lost, id) || !slices.Contains(old.Placement.Nodeset, id) || old.BaseLSN != segment.BaseLSN {
					t.Errorf("N%d has nothing of segment %d of log %d", id, i, log.ID)
				}
			}
			if i == 0 && uint64(segment.BaseLSN) > p.begin.Known.Applied+1 {
				t.Errorf("partition %d misses records before %d", p.Partition, segment.BaseLSN)
			}
		}
		for _, store := range before.Stores {
			if store.LogServer == nil {
				continue
			}
			for _, loglet := range store.LogServer.Loglets {
				if loglet.ID == uint64(log.Tail().Loglet) {
					t.Errorf("the new segment of log %d was there before", log.ID)
				}
			}
		}
	}
	for _, step := range r.Steps {
		if regexp.MustCompile(`(?i)\b(remove|delete|wipe|rm|trim)\b`).MatchString(step.Do + " " + step.Command) {
			t.Errorf("this destroys something: %s %s", step.Do, step.Command)
		}
	}
}
