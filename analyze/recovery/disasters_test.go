package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A disasterFixture is a temporary directory with the data directories and snapshots that survived
// a disaster in a real cluster. The archives in testdata are stripped to the data that the planner
// reads.
type disasterFixture struct {
	*testing.T
	dir string
}

func newDisasterFixture(t *testing.T, name string) disasterFixture {
	t.Helper()
	d := disasterFixture{t, t.TempDir()}
	d.copyFromArchive(name, ".", ".")
	return d
}

// copyFromArchive copies the directory source of the named testdata archive to target in the
// fixture.
func (d disasterFixture) copyFromArchive(name, source, target string) {
	d.Helper()
	captures, err := load.Find("testdata/disasters/" + name + ".tar.zst")
	d.must(err)
	files, err := fs.Sub(captures[0].FS, source)
	d.must(err)
	d.must(os.CopyFS(filepath.Join(d.dir, target), files))
}

// remove deletes the files that match the glob patterns. Each pattern must match at least one file.
func (d disasterFixture) remove(patterns ...string) {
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

// addEmptyServer adds the data directory that a server leaves after starting with an empty disk, in
// a cluster with an external metadata store.
func (d disasterFixture) addEmptyServer(name string) {
	d.Helper()
	d.copyFromArchive("replaced-yesterday", "n3/log-store", name+"/log-store")
	marker, err := os.ReadFile(filepath.Join(d.dir, "n1", ".cluster-marker"))
	d.must(errors.Join(err, os.WriteFile(filepath.Join(d.dir, name, ".cluster-marker"), marker, 0o600)))
}

func (d disasterFixture) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

// plan loads the fixture and calls NewPlan. lost is a comma-separated list of nodes.
func (d disasterFixture) plan(lost string) (*Plan, *snapshots.Snapshot, error) {
	d.Helper()
	captures, err := load.Find(d.dir)
	d.must(err)
	s, err := captures[0].Read()
	d.must(err)
	r, err := NewPlan("", s, captures[0].FS, Request{Lost: strings.FieldsFunc(lost, func(c rune) bool { return c == ',' }), Dir: "plan"})
	return r, s, err
}

// Each disaster has a known outcome: which directories belong to the cluster, and which data is
// lost. Some cases vary a disaster by adding or removing directories.
func TestNewPlan_Disasters(t *testing.T) {
	for _, test := range []struct {
		disaster, variant string
		change            func(disasterFixture)
		lost              string
		survivors         string // nodes with usable data
		replacements      string // directories of servers that were started with empty disks
		complete          string // partitions without known data loss
		empty             string // partitions that restart empty
		services          string // a recently registered service that must be recovered
		rules             string // concurrency limits of the recovered rules
		wantText          string
		wantAction        ActionKind
		reusesStore       bool // the existing metadata store is reused
	}{
		{
			disaster:    "all-data-nodes-lost",
			lost:        "N3,N4",
			survivors:   "[N1 N2 N5]",
			wantText:    "Partitions 0-3 need a recovery",
			reusesStore: true,
		},
		{disaster: "provisioned-replacements", lost: "N2,N3", survivors: "[N1]", replacements: "n2 n3", complete: "0-3"},
		{
			disaster:     "provisioned-replacements",
			survivors:    "[N1]",
			replacements: "n2 n3",
			complete:     "0-3",
			wantText:     "n2 and n3 belong to a new, empty cluster.",
		},
		{disaster: "replaced-yesterday", lost: "N3", survivors: "[N1]", replacements: "n3", complete: "0-3"},
		{disaster: "idle-partitions-without-snapshot", survivors: "[]", empty: "0, 2, 4, 6-7, 9-11"},
		{disaster: "stale-survivor-newer-service", lost: "N2,N3", survivors: "[N1]", services: `"Later"`},
		{
			disaster:    "metadata-in-object-store",
			lost:        "N2,N3",
			survivors:   "[N1]",
			complete:    "0, 2-3",
			wantText:    "Partition 1 loses at least its last 152 records",
			reusesStore: true,
		},
		{
			disaster:  "backup-of-running-node",
			lost:      "N2,N3",
			survivors: "[N1]",
			complete:  "0-3",
			wantText:  "02:40 UTC (the last surviving record). Any writes that the cluster accepted later",
		},
		{disaster: "backup-of-running-node", lost: "N1,N2,N3", survivors: "[N1]", complete: "0-3", wantAction: RestoreBackups},
		{disaster: "rules", lost: "N2,N3", survivors: "[N1]", complete: "0-3", rules: "[100,3]", wantAction: RestoreRules},

		{
			disaster:     "provisioned-replacements",
			variant:      "n1 is gone, too",
			change:       func(d disasterFixture) { d.remove("n1") },
			survivors:    "[]",
			replacements: "n2 n3",
			wantAction:   StopReplacementServers,
		},
		{
			disaster:     "provisioned-replacements",
			variant:      "n1 is gone, too",
			change:       func(d disasterFixture) { d.remove("n1") },
			lost:         "N1,N2,N3",
			survivors:    "[]",
			replacements: "n2 n3",
		},
		{
			disaster: "metadata-in-object-store", variant: "empty servers were started",
			change:    func(d disasterFixture) { d.addEmptyServer("n2"); d.addEmptyServer("n3") },
			survivors: "[N1]", replacements: "n3 n2", complete: "0, 2-3", reusesStore: true,
		},
		{
			disaster: "metadata-in-object-store", variant: "an emptied server has partitions", lost: "N3",
			change: func(d disasterFixture) {
				d.addEmptyServer("n3")
				d.copyFromArchive("metadata-in-object-store", "n1/db", "n3/db")
			}, survivors: "[N1 N2]", complete: "0, 2-3", reusesStore: true,
		},
		{
			disaster: "provisioned-replacements", variant: "n3 has joined neither cluster", change: func(d disasterFixture) {
				d.remove("n3")
				d.copyFromArchive("replaced-yesterday", "n3/replicated-metadata-server", "n3/replicated-metadata-server")
			},
			survivors: "[N1]", replacements: "n2 n3", complete: "0-3",
		},
		{
			disaster:     "provisioned-replacements",
			variant:      "db is corrupt",
			change:       func(d disasterFixture) { d.remove("n1/db/000020.sst") },
			survivors:    "[N1]",
			replacements: "n2 n3",
			complete:     "0-3",
			wantAction:   DiscardCorruptPartitionStores,
		},
		{
			disaster: "rules", variant: "each partition has a database",
			change: func(d disasterFixture) { d.remove("n1/db"); d.copyFromArchive("rules", "n1/db", "n1/db-0") },
			lost:   "N2,N3", survivors: "[N1]", complete: "0-3", rules: "[100,3]",
		},
		{
			disaster: "all-data-nodes-lost", variant: "a backup has nothing new", lost: "N2,N3,N4",
			wantText: "was stored on N3 (N3 is the server named n4) and N4 (N4 is the server named n5).", survivors: "[N1 N5]", reusesStore: true, wantAction: AddMetadataMembers,
		},
		{disaster: "all-data-nodes-lost", variant: "most metadata servers are gone, too", lost: "N1,N2,N3,N4", survivors: "[N5]"},
		{
			disaster:    "metadata-in-object-store",
			variant:     "n1 is gone, too",
			change:      func(d disasterFixture) { d.remove("n1") },
			lost:        "N1,N2,N3",
			survivors:   "[]",
			reusesStore: true,
		},
	} {
		t.Run(strings.Join([]string{test.disaster, test.variant, test.lost}, " "), func(t *testing.T) {
			d := newDisasterFixture(t, test.disaster)
			if test.change != nil {
				test.change(d)
			}
			r, s, err := d.plan(test.lost)
			d.must(err)
			var complete, empty []cluster.PartitionID
			for _, p := range r.Partitions {
				if !p.Truncated {
					complete = append(complete, p.Partition)
				}
				if p.IsEmpty() {
					empty = append(empty, p.Partition)
				}
			}
			for what, got := range map[string][2]string{
				"survivors":    {fmt.Sprint(r.Survivors), test.survivors},
				"replacements": {strings.Join(r.dirPaths(DirOtherCluster, DirEmpty), " "), test.replacements},
				"complete":     {strings.Join(wording.FormatRanges(complete), ", "), test.complete},
				"rules":        {gjson.GetBytes(r.Files["rules.json"], "#.limits.concurrency").String(), test.rules},
				"empty":        {strings.Join(wording.FormatRanges(empty), ", "), test.empty},
			} {
				if got[0] != got[1] {
					t.Errorf("%s: got %s, want %s\n%s", what, got[0], got[1], r.Headline)
				}
			}
			if services := gjson.GetBytes(r.Files["schema_registry.json"], "deployments_v2.#.services.0.name").String(); !strings.Contains(services, test.services) {
				t.Errorf("the registry has %s, and not %s", services, test.services)
			}
			if !strings.Contains(r.Headline.String(), test.wantText) || len(r.Gaps) > 0 {
				t.Errorf("%s\nwant text %q and no gaps, got gaps %v", r.Headline, test.wantText, r.Gaps)
			}
			if provisions := strings.Contains(string(r.Files["put.sh"]), "provision"); provisions == test.reusesStore {
				t.Errorf("put.sh provisions a new metadata store: %v", provisions)
			}
			if test.wantAction != "" && !slices.ContainsFunc(r.Actions, func(a Action) bool { return a.Kind == test.wantAction }) {
				t.Errorf("there is no %s in %v", test.wantAction, r.Actions)
			}
			for _, violation := range dryRunPlan(t, r, s) {
				t.Error(violation)
			}
		})
	}
}

// NewPlan produces no recovery for a cluster that only needs to be started, or while an input that
// could change the plan is missing.
func TestNewPlan_NoRecoveryOrMissingInputs(t *testing.T) {
	for _, test := range []struct {
		disaster, lost string
		change         func(disasterFixture)
		wantText       string
	}{
		{"rules", "", nil, "No recovery is needed if their disks are intact"},
		{"rules", "N1", nil, "No recovery is needed if their disks are intact"},
		{"replaced-yesterday", "", nil, "No recovery is needed if its disk is intact"},
		{"metadata-in-object-store", "N2", nil, "No recovery is needed if its disk is intact"},
		{"all-data-nodes-lost", "N1", nil, "No recovery is needed if their disks are intact"},
		{"provisioned-replacements", "", func(d disasterFixture) { d.remove("n1", "snapshots") }, "No recovery is needed: "},
		{"all-data-nodes-lost", "N3", nil, "Copy the data directory of N4"},
		{"metadata-in-object-store", "N2,N3", func(d disasterFixture) { d.remove("metadata") }, "etcdctl snapshot save"},
		{"metadata-in-object-store", "N2,N3", func(d disasterFixture) { d.remove("metadata/bifrost_config") },
			"Copy the complete metadata again: log 0 is missing"},
		{"metadata-in-object-store", "N2,N3", func(d disasterFixture) { d.remove("metadata/partition_table") },
			"Copy the complete metadata again: the partition table is missing"},
		{"replaced-yesterday", "N1,N3", func(d disasterFixture) { d.remove("n1") }, "pass only the snapshot repository"},
		{"idle-partitions-without-snapshot", "", func(d disasterFixture) { d.remove("snapshots/3/latest.json") },
			"Copy latest.json of partition 3"},
		{"metadata-in-object-store", "N2,N3", func(d disasterFixture) { d.remove("n1/db") }, "Copy the complete db directory of N1"},
		// the snapshots do not belong to the cluster with the most data
		{"rules", "N2,N3", func(d disasterFixture) {
			d.remove("snapshots")
			d.copyFromArchive("backup-of-running-node", "n1", "other")
			d.copyFromArchive("rules", "snapshots", "snapshots")
		}, "The snapshots belong to a different cluster than other"},
	} {
		d := newDisasterFixture(t, test.disaster)
		if test.change != nil {
			test.change(d)
		}
		r, _, err := d.plan(test.lost)
		output := fmt.Sprint(err)
		if err == nil {
			output = fmt.Sprint(r.Headline, r.Steps)
		}
		if !strings.Contains(output, test.wantText) || err == nil && len(r.Files)+len(r.Actions) > 0 {
			t.Errorf("%s without %q: want no recovery and the text %q: %s", test.disaster, test.lost, test.wantText, output)
		}
	}
}

// The plan creates a new metadata store if the old one is lost, or is older than the metadata that
// the partitions have.
func TestNewPlan_ReplacesLostOrStaleMetadataStore(t *testing.T) {
	d := newDisasterFixture(t, "metadata-in-object-store")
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
		if r.Files["nodes_config.json"] == nil || r.Files["schema_registry.json"] == nil ||
			!strings.Contains(string(r.Files["restate.toml"]), "\nauto-provision = false") {
			t.Errorf("the store is reused (declared lost: %v)", gone)
		}
		for _, violation := range dryRunPlan(t, r, s) {
			t.Error(violation)
		}
	}
}

// A real fingerprint can happen to be exactly representable as a float64. It must not be discarded
// as rounded.
func TestNewPlan_KeepsFingerprintThatLooksRounded(t *testing.T) {
	const round = "6259624855645231104"
	d := newDisasterFixture(t, "idle-partitions-without-snapshot")
	d.must(filepath.WalkDir(d.dir, func(name string, _ fs.DirEntry, err error) error {
		if err == nil && filepath.Ext(name) == ".json" {
			text, err := os.ReadFile(name)
			return errors.Join(err, os.WriteFile(name, []byte(strings.ReplaceAll(string(text), "6259624855645231536", round)), 0o600))
		}
		return err
	}))
	r, _, err := d.plan("")
	d.must(err)
	if got := string(r.Files["fingerprint"]); got != round+"\n" {
		t.Errorf("the plan has the fingerprint %s", got)
	}
}

func TestDataDir_IsNewerThan(t *testing.T) {
	for name, pair := range map[string][2]DataDir{
		"the disk was replaced after the backup": {{RecordCount: 9, Term: 3, Index: 70}, {RecordCount: 900, Term: 2, Index: 40}},
		"the metadata did not change":            {{RecordCount: 901, Term: 2, Index: 40}, {RecordCount: 900, Term: 2, Index: 40}},
		"a recovery moved the metadata away":     {{RecordCount: 901}, {RecordCount: 900, Term: 2, Index: 40}},
	} {
		if !pair[0].isNewerThan(&pair[1]) || pair[1].isNewerThan(&pair[0]) {
			t.Errorf("%s: the older copy was preferred", name)
		}
	}
}

// Each case adds a directory with a part of the data of N1. At most one directory of a node is
// used, and the order of the paths does not decide which.
func TestClassifyDataDirs_SupersedesIncompleteAndOwnerlessCopies(t *testing.T) {
	for _, test := range []struct{ dir, part, wantOwner string }{
		{"a", metadataServerDir, "N1"},
		{"z", metadataServerDir, "N1"},
		{"unnamed", partitionStoreDir, ""},
	} {
		d := newDisasterFixture(t, "rules")
		d.copyFromArchive("rules", "n1/"+test.part, test.dir+"/"+test.part)
		r, _, err := d.plan("N2,N3")
		d.must(err)
		got := make(map[string]string)
		for _, c := range r.DataDirs {
			got[c.Path] = fmt.Sprint(c.Node, " ", c.Use)
		}
		if want := map[string]string{"n1": "N1 used", test.dir: test.wantOwner + " superseded"}; !maps.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// The empty directory of a node that stores no data is no sign of a lost disk.
func TestClassifyDataDirs_OmitsStatelessNodes(t *testing.T) {
	d := newDisasterFixture(t, "metadata-in-object-store")
	d.addEmptyServer("n3")
	_, s, err := d.plan("")
	d.must(err)
	for role, want := range map[cluster.Role]bool{
		cluster.RoleAdmin: false, cluster.RoleWorker: true, cluster.RoleLogServer: true, cluster.RoleMetadataServer: true,
	} {
		nodeByName(s, "n3").Roles = []cluster.Role{role}
		dirs, err := classifyDataDirs(s, os.DirFS(d.dir))
		d.must(err)
		if got := slices.ContainsFunc(dirs, func(c DataDir) bool { return c.Path == "n3" }); got != want {
			t.Errorf("with the role %v, the directory is listed: %t", role, got)
		}
	}
}

// The operator must not mistake a cluster with registered services for an empty replacement.
func TestNewPlan_NamesOtherClusterWithServices(t *testing.T) {
	d := newDisasterFixture(t, "backup-of-running-node")
	d.copyFromArchive("rules", "n1", "other")
	r, _, err := d.plan("N2,N3")
	d.must(err)
	if got := r.Headline.String(); !strings.Contains(got, "other belongs to another cluster, which has its own services") ||
		strings.Contains(got, "empty cluster") {
		t.Error(got)
	}
}

// The only surviving disk, of N2, has partition stores but no log records. The backup of N1 has the
// records that follow.
func TestNewPlan_KeepsBackupThatRecoversMore(t *testing.T) {
	d := newDisasterFixture(t, "metadata-in-object-store")
	d.addEmptyServer("n3")
	d.copyFromArchive("metadata-in-object-store", "n1/db", "n3/db")
	recoveredLSNs := func(wantSurvivors string) (sum cluster.LSN) {
		r, _, err := d.plan("N1,N3")
		d.must(err)
		if got := fmt.Sprint(r.Survivors); got != wantSurvivors || len(r.Partitions) == 0 {
			t.Fatalf("the survivors are %s, want %s: %s", got, wantSurvivors, r.Headline)
		}
		for _, p := range r.Partitions {
			sum += p.RecoveredLSN
		}
		return sum
	}
	withBackup := recoveredLSNs("[N1 N2]")
	d.remove("n1")
	if without := recoveredLSNs("[N2]"); withBackup <= without {
		t.Errorf("%d records are recovered with the backup, and %d without", withBackup, without)
	}
}

// A trimmed log proves that snapshots existed. The plan gives up the partition only after the
// operator has confirmed their loss with an empty directory.
func TestNewPlan_RequestsSnapshotsOfTrimmedLog(t *testing.T) {
	d := newDisasterFixture(t, "all-data-nodes-lost")
	d.remove("snapshots/0")
	_, s, err := d.plan("N3,N4")
	d.must(err)
	log := s.Logs.Get(0)
	log.Segments = log.Segments[:1]
	for _, test := range []struct {
		baseLSN             cluster.LSN
		hasDir, wantRequest bool
	}{{cluster.OldestLSN, false, false}, {cluster.OldestLSN + 1, false, true}, {cluster.OldestLSN + 1, true, false}} {
		log.Segments[0].BaseLSN = test.baseLSN
		if test.hasDir {
			d.must(os.Mkdir(filepath.Join(d.dir, "snapshots", "0"), 0o700))
		}
		r, err := NewPlan("", s, os.DirFS(d.dir), Request{Lost: []string{"N3", "N4"}})
		d.must(err)
		isRequested := strings.Contains(fmt.Sprint(r.Steps), "Copy the snapshots of partition 0 into snapshots/0")
		if isGivenUp := len(r.Partitions) > 0 && r.Partitions[0].IsEmpty(); isRequested != test.wantRequest || isGivenUp == test.wantRequest {
			t.Errorf("%+v: %s\n%v", test, r.Headline, r.Steps)
		}
	}
}
