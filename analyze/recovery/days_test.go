package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A day is a folder with copies of a real cluster as people brought them. Of those in testdata, only what is read here is left.
type day struct {
	*testing.T
	dir string
}

func newDay(t *testing.T, name string) day {
	t.Helper()
	d := day{t, t.TempDir()}
	d.bring(name, ".", ".")
	return d
}

// bring adds a folder of a day under a name.
func (d day) bring(name, folder, as string) {
	d.Helper()
	captures, err := load.Find("testdata/days/" + name + ".tar.zst")
	d.must(err)
	files, err := fs.Sub(captures[0].FS, folder)
	d.must(err)
	d.must(os.CopyFS(filepath.Join(d.dir, as), files))
}

// remove removes what patterns match.
func (d day) remove(patterns ...string) {
	d.Helper()
	for _, pattern := range patterns {
		names, _ := filepath.Glob(filepath.Join(d.dir, pattern))
		if len(names) == 0 {
			d.Fatalf("there is no %s", pattern)
		}
		for _, name := range names {
			d.must(os.RemoveAll(name))
		}
	}
}

// startEmpty adds what a server leaves that was started with an empty disk, in a cluster without metadata servers.
func (d day) startEmpty(name string) {
	d.Helper()
	d.bring("replaced-yesterday", "n3/log-store", name+"/log-store")
	marker, err := os.ReadFile(filepath.Join(d.dir, "n1", ".cluster-marker"))
	d.must(errors.Join(err, os.WriteFile(filepath.Join(d.dir, name, ".cluster-marker"), marker, 0o600)))
}

func (d day) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

// ask asks for a plan. Lost are names with commas between them.
func (d day) ask(lost string) (*Plan, *snapshots.Snapshot, error) {
	d.Helper()
	captures, err := load.Find(d.dir)
	d.must(err)
	s, err := captures[0].Read()
	d.must(err)
	r, err := NewPlan("", s, captures[0].FS, Request{Lost: strings.FieldsFunc(lost, func(c rune) bool { return c == ',' }), Dir: "plan"})
	return r, s, err
}

// Each day has its truth: who is the cluster, and what is lost. Some are told again with other copies.
func TestWorstDays(t *testing.T) {
	for _, test := range []struct {
		day, but  string
		change    func(day)
		lost      string
		left      string // nodes that have something
		strangers string // folders of servers that somebody started with empty disks
		whole     string // partitions of which nothing is known to be lost
		empty     string // those that begin empty
		services  string // one that was registered late
		rules     string // how much they allow
		says      string
		does      Kind
		kept      bool // the metadata store
	}{
		{day: "all-data-nodes-lost", lost: "N3,N4", left: "[N1 N2 N5]", says: "Partitions 0-3 cannot go on", kept: true},
		{day: "provisioned-replacements", lost: "N2,N3", left: "[N1]", strangers: "n2 n3", whole: "0-3"},
		{day: "provisioned-replacements", left: "[N1]", strangers: "n2 n3", whole: "0-3", says: "n2 and n3 are a new, empty cluster."},
		{day: "replaced-yesterday", lost: "N3", left: "[N1]", strangers: "n3", whole: "0-3"},
		{day: "idle-partitions-without-snapshot", left: "[]", empty: "0, 2, 4, 6-7, 9-11"},
		{day: "stale-survivor-newer-service", lost: "N2,N3", left: "[N1]", services: `"Later"`},
		{day: "metadata-in-object-store", lost: "N2,N3", left: "[N1]", whole: "0, 2-3", says: "Partition 1 loses at least its last 152 records", kept: true},
		{day: "backup-of-running-node", lost: "N2,N3", left: "[N1]", whole: "0-3", says: "02:40 UTC, the last record. If the cluster answered after that"},
		{day: "backup-of-running-node", lost: "N1,N2,N3", left: "[N1]", whole: "0-3", does: RestoreBackups},
		{day: "rules", lost: "N2,N3", left: "[N1]", whole: "0-3", rules: "[100,3]", does: MakeRules},

		{day: "provisioned-replacements", but: "n1 is gone, too", change: func(d day) { d.remove("n1") }, left: "[]", strangers: "n2 n3", does: StopStrangers},
		{day: "provisioned-replacements", but: "n1 is gone, too", change: func(d day) { d.remove("n1") }, lost: "N1,N2,N3", left: "[]", strangers: "n2 n3"},
		{
			day: "metadata-in-object-store", but: "empty servers were started", change: func(d day) { d.startEmpty("n2"); d.startEmpty("n3") },
			left: "[N1]", strangers: "n3 n2", whole: "0, 2-3", kept: true,
		},
		{
			day: "metadata-in-object-store", but: "an emptied server has partitions", lost: "N3",
			change: func(d day) { d.startEmpty("n3"); d.bring("metadata-in-object-store", "n1/db", "n3/db") }, left: "[N1 N2]", whole: "0, 2-3", kept: true,
		},
		{
			day: "provisioned-replacements", but: "n3 has joined neither cluster", change: func(d day) {
				d.remove("n3")
				d.bring("replaced-yesterday", "n3/replicated-metadata-server", "n3/replicated-metadata-server")
			},
			left: "[N1]", strangers: "n2 n3", whole: "0-3",
		},
		{day: "provisioned-replacements", but: "db is torn", change: func(d day) { d.remove("n1/db/000020.sst") }, left: "[N1]", strangers: "n2 n3", whole: "0-3", does: MovePartitions},
		{
			day: "rules", but: "each partition has a database", change: func(d day) { d.remove("n1/db"); d.bring("rules", "n1/db", "n1/db-0") },
			lost: "N2,N3", left: "[N1]", whole: "0-3", rules: "[100,3]",
		},
		{
			day: "all-data-nodes-lost", but: "a backup has nothing new", lost: "N2,N3,N4", says: "was on N3 (n4) and N4 (n5).", left: "[N1 N5]", kept: true, does: AddMembers,
		},
		{day: "all-data-nodes-lost", but: "most metadata servers are gone, too", lost: "N1,N2,N3,N4", left: "[N5]"},
		{day: "metadata-in-object-store", but: "n1 is gone, too", change: func(d day) { d.remove("n1") }, lost: "N1,N2,N3", left: "[]", kept: true},
	} {
		t.Run(strings.Join([]string{test.day, test.but, test.lost}, " "), func(t *testing.T) {
			d := newDay(t, test.day)
			if test.change != nil {
				test.change(d)
			}
			r, s, err := d.ask(test.lost)
			d.must(err)
			var whole, empty []cluster.PartitionID
			for _, p := range r.Partitions {
				if !p.Cut {
					whole = append(whole, p.Partition)
				}
				if p.Empty() {
					empty = append(empty, p.Partition)
				}
			}
			for what, got := range map[string][2]string{
				"left":  {fmt.Sprint(r.Left), test.left},
				"new":   {strings.Join(r.folders(OtherCluster, EmptyCopy), " "), test.strangers},
				"whole": {strings.Join(cluster.Ranges(whole), ", "), test.whole},
				"rules": {gjson.GetBytes(r.Files["rules.json"], "#.limits.concurrency").String(), test.rules},
				"empty": {strings.Join(cluster.Ranges(empty), ", "), test.empty},
			} {
				if got[0] != got[1] {
					t.Errorf("%s: %s, and not %s\n%s", what, got[0], got[1], r.Headline)
				}
			}
			if services := gjson.GetBytes(r.Files["schema_registry.json"], "deployments_v2.#.services.0.name").String(); !strings.Contains(services, test.services) {
				t.Errorf("the registry has %s, and not %s", services, test.services)
			}
			if !strings.Contains(r.Headline.String(), test.says) || len(r.Gaps) > 0 {
				t.Errorf("%s\ndoes not say %q, or misses %v", r.Headline, test.says, r.Gaps)
			}
			if made := strings.Contains(string(r.Files["put.sh"]), "provision"); made == test.kept {
				t.Errorf("it is %v that a new metadata store is made", made)
			}
			if test.does != "" && !slices.ContainsFunc(r.Actions, func(a Action) bool { return a.Kind == test.does }) {
				t.Errorf("there is no %s in %v", test.does, r.Actions)
			}
			for _, mistake := range play(t, r, s) {
				t.Error(mistake)
			}
		})
	}
}

// There is no plan for a cluster that only has to be started, and none before all is there that could change it.
func TestDaysWithoutPlan(t *testing.T) {
	for _, test := range []struct {
		day, lost string
		change    func(day)
		says      string
	}{
		{"rules", "", nil, "No recovery is needed if the disks are intact"},
		{"rules", "N1", nil, "No recovery is needed if the disks are intact"},
		{"replaced-yesterday", "", nil, "No recovery is needed if the disk is intact"},
		{"metadata-in-object-store", "N2", nil, "No recovery is needed if the disk is intact"},
		{"all-data-nodes-lost", "N1", nil, "No recovery is needed if the disks are intact"},
		{"provisioned-replacements", "", func(d day) { d.remove("n1", "snapshots") }, "No recovery is needed: "},
		{"all-data-nodes-lost", "N3", nil, "Copy the data directory of N4"},
		{"metadata-in-object-store", "N2,N3", func(d day) { d.remove("metadata") }, "etcdctl snapshot save"},
		{"metadata-in-object-store", "N2,N3", func(d day) { d.remove("metadata/bifrost_config") }, "Copy the whole metadata again: it has no log 0"},
		{"metadata-in-object-store", "N2,N3", func(d day) { d.remove("metadata/partition_table") }, "Copy the whole metadata again: it has no partition table"},
		{"replaced-yesterday", "N1,N3", func(d day) { d.remove("n1") }, "name the snapshots alone"},
		{"idle-partitions-without-snapshot", "", func(d day) { d.remove("snapshots/3/latest.json") }, "Copy latest.json of partition 3"},
		{"metadata-in-object-store", "N2,N3", func(d day) { d.remove("n1/db") }, "Copy the whole folder db of N1"},
		{"rules", "N2,N3", func(d day) { // the cluster that has more is not that of the snapshots
			d.remove("snapshots")
			d.bring("backup-of-running-node", "n1", "other")
			d.bring("rules", "snapshots", "snapshots")
		}, "The snapshots are not of that of other"},
	} {
		d := newDay(t, test.day)
		if test.change != nil {
			test.change(d)
		}
		r, _, err := d.ask(test.lost)
		said := fmt.Sprint(err)
		if err == nil {
			said = fmt.Sprint(r.Headline, r.Steps)
		}
		if !strings.Contains(said, test.says) || err == nil && len(r.Files)+len(r.Actions) > 0 {
			t.Errorf("%s without %q: there is a plan, or it does not say %q: %s", test.day, test.lost, test.says, said)
		}
	}
}

// A store that is gone, or older than what the partitions know, is made anew.
func TestAStoreThatIsNotKept(t *testing.T) {
	d := newDay(t, "metadata-in-object-store")
	captures, err := load.Find(d.dir)
	d.must(err)
	for _, gone := range []bool{true, false} {
		s, err := captures[0].Read()
		d.must(err)
		if !gone {
			s.Document(documents.SchemaRegistry).Version--
		}
		r, err := NewPlan("", s, captures[0].FS, Request{Lost: []string{"N2", "N3"}, NewStore: gone})
		d.must(err)
		if r.Files["nodes_config.json"] == nil || r.Files["schema_registry.json"] == nil || !strings.Contains(string(r.Files["restate.toml"]), "\nauto-provision = false") {
			t.Errorf("the store is kept, and it is %v that it is gone", gone)
		}
		for _, mistake := range play(t, r, s) {
			t.Error(mistake)
		}
	}
}

// By chance, the fingerprint of a cluster may be a number that a float can hold. It is the fingerprint all the same.
func TestAFingerprintThatLooksRounded(t *testing.T) {
	const round = "6259624855645231104"
	d := newDay(t, "idle-partitions-without-snapshot")
	d.must(filepath.WalkDir(d.dir, func(name string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(name) == ".json" {
			text, err := os.ReadFile(name)
			return errors.Join(err, os.WriteFile(name, []byte(strings.ReplaceAll(string(text), "6259624855645231536", round)), 0o600))
		}
		return err
	}))
	r, _, err := d.ask("")
	d.must(err)
	if got := string(r.Files["fingerprint"]); got != round+"\n" {
		t.Errorf("the plan has the fingerprint %s", got)
	}
}

func TestTheNewerCopyOfANode(t *testing.T) {
	for name, pair := range map[string][2]DataDir{
		"the disk was replaced after the backup": {{Records: 9, Term: 3, Index: 70}, {Records: 900, Term: 2, Index: 40}},
		"the metadata did not change":            {{Records: 901, Term: 2, Index: 40}, {Records: 900, Term: 2, Index: 40}},
		"a recovery moved the metadata away":     {{Records: 901}, {Records: 900, Term: 2, Index: 40}},
	} {
		if !pair[0].newer(&pair[1]) || pair[1].newer(&pair[0]) {
			t.Errorf("%s: the older one counts", name)
		}
	}
}
