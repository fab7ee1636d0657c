package recovery

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/repository"
)

// NewPlan must refuse snapshots that contradict each other or their files. A plan from them would
// create a cluster with wrong key ranges or LSNs.
func TestNewPlan_RefusesInconsistentSnapshots(t *testing.T) {
	captures, err := load.Find("testdata/disasters/idle-partitions-without-snapshot.tar.zst")
	disasterFixture{T: t}.must(err)
	type repo = repository.Repository
	for name, test := range map[string]struct {
		change func(*repo)
		want   string // a part of the error, or "" for a plan
	}{
		"intact":            {func(*repo) {}, ""},
		"one range unknown": {func(r *repo) { r.Stored[0].HasRange, r.Stored[0].End = false, 0 }, ""},
		"no fingerprint":    {func(r *repo) { r.Latest[0].Fingerprint = 0 }, "no cluster fingerprint"},
		"two clusters":      {func(r *repo) { r.Latest[1].Fingerprint++ }, "several clusters"},
		"other start":       {func(r *repo) { r.Stored[1].Start++ }, "do not belong together"},
		"other end":         {func(r *repo) { r.Stored[1].End++ }, "do not belong together"},
		"other log":         {func(r *repo) { r.Stored[1].Log++ }, "do not belong together"},
		"beyond the table":  {func(r *repo) { r.Stored[3].Partition = 12 }, "do not belong together"},
		"no metadata.json":  {func(r *repo) { r.Stored = nil }, "without their metadata.json"},
		"one metadata.json": {func(r *repo) { r.Stored = r.Stored[:1] }, "metadata.json is missing"},
		"truncated file":    {func(r *repo) { r.Stored[1].Files[0].Size++ }, "missing or truncated"},
		"no files":          {func(r *repo) { r.Stored[1].Files = nil }, "describes 0 files"},
		"files end early":   {func(r *repo) { r.Latest[1].MinAppliedLSN += 1000 }, "SST files end"},
		"foreign metadata":  {func(r *repo) { r.Stored[1].Fingerprint++ }, "different clusters"},
	} {
		s, err := captures[0].Read()
		disasterFixture{T: t}.must(err)
		test.change(s.Repository)
		_, err = NewPlan("", s, captures[0].FS, Request{})
		if errors.Is(err, ErrNoRecovery) != (test.want != "") || !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s: got %v, want %q", name, err, test.want)
		}
	}
}

// N2 and N3 are lost, and N1 survives.
func TestNewPlan_ChangedMetadata(t *testing.T) {
	captures, err := load.Find("testdata/disasters/backup-of-running-node.tar.zst")
	disasterFixture{T: t}.must(err)
	plan := func(change func(*snapshots.Snapshot), lost ...string) (*Plan, error) {
		s, err := captures[0].Read()
		disasterFixture{T: t}.must(err)
		change(s)
		return NewPlan("", s, captures[0].FS, Request{Lost: append(lost, "N2", "N3")})
	}
	if _, err := plan(func(*snapshots.Snapshot) {}, "N9"); err == nil {
		t.Error("an unknown node can be declared lost")
	}
	for version, refused := range map[cluster.Version]bool{maxDocumentVersion: false, maxDocumentVersion + 1: true} {
		if _, err := plan(func(s *snapshots.Snapshot) { s.Nodes.Document.Version = version }); errors.Is(err, ErrNoRecovery) != refused {
			t.Errorf("version %d: %v", version, err)
		}
	}
	_, err = plan(func(s *snapshots.Snapshot) {
		for id := range cluster.NodeID(3) {
			s.Nodes.Get(id + 1).Roles = []cluster.Role{cluster.RoleLogServer, cluster.RoleMetadataServer}
		}
	})
	if !errors.Is(err, ErrNoRecovery) {
		t.Errorf("without a worker: %v", err)
	}
	r, err := plan(func(s *snapshots.Snapshot) { s.Nodes.Get(1).StorageState = cluster.StorageReadOnly })
	if err != nil || r.storageStateChanges()[1] != cluster.StorageReadWrite {
		t.Errorf("the only log server stays read-only: %v", err)
	}
	r, err = plan(func(s *snapshots.Snapshot) { s.Partitions.Replication = cluster.Replication{} })
	if err != nil || r.workers.Replication.Copies() != 1 {
		t.Errorf("without a partition replication, the plan does not use one replica: %v", err)
	}
}

func TestLogReplication_FallsBackToLastReplicatedSegment(t *testing.T) {
	s := testcapture.ReadFile(t, "../health/testdata/trials/A-1.txtar")
	for log := range s.Logs.All() {
		log.Tail().Placement = &snapshots.Placement{Replication: cluster.Replication{Node: 3}}
		log.Segments = append(log.Segments, snapshots.Segment{Kind: snapshots.SealMarker})
	}
	configured := logReplication(s).Copies()
	s.Logs.DefaultProvider.Replication = cluster.Replication{}
	empty := logReplication(s).Copies()
	s.Logs.DefaultProvider = nil
	if absent := logReplication(s).Copies(); configured != 2 || empty != 3 || absent != 3 {
		t.Errorf("got %d copies with a default, %d with an empty one, and %d without", configured, empty, absent)
	}
}

func TestDescribeAction_TrimWarnsAndRunsItsScript(t *testing.T) {
	step := (&Plan{capture: new(snapshots.Snapshot)}).describeAction(Action{Kind: TrimLogs}, Request{Dir: "plan"})
	if step.Risk != remediation.RiskCommand || step.Warning == nil ||
		!strings.HasSuffix(step.Command.String(), "plan/"+TrimLogs.scriptName()) {
		t.Errorf("got %+v", step)
	}
}

// A metadata server that returns with old Raft votes can vote twice in one term.
func TestDescribeAction_BackupIsRestoredWithoutRaftState(t *testing.T) {
	s := testcapture.ReadFile(t, "../health/testdata/trials/A-1.txtar")
	s.Nodes.Get(3).MetadataServerState = cluster.MetadataStandby
	r := &Plan{capture: s, Lost: []cluster.NodeID{2, 3}, reuseStore: true, usedDirs: []*DataDir{
		{Path: "b2", node: s.Nodes.Get(2), isBackup: true}, {Path: "b3", node: s.Nodes.Get(3), isBackup: true, walDir: "wal3"},
	}}
	for id, isMember := range map[cluster.NodeID]bool{2: true, 3: false} {
		got := r.describeAction(Action{Kind: RestoreBackups, Nodes: []cluster.NodeID{id}}, Request{}).Do.String()
		if strings.Contains(got, metadataServerDir) != isMember || strings.Contains(got, "wal-dir") != (id == 3) {
			t.Errorf("%v: %s", id, got)
		}
	}
}

func TestFillStoreStep_EstimatesDurationFromOneMinute(t *testing.T) {
	short := fillStoreStep(Action{Writes: 60*writesPerSecond - 1}, "d", "s", "")
	long := fillStoreStep(Action{Writes: 60 * writesPerSecond}, "d", "s", "")
	if strings.Contains(short.Do.String(), "minute") || !strings.Contains(long.Do.String(), "1 minute") {
		t.Errorf("got %q and %q", short.Do, long.Do)
	}
}

// A failingFS returns err for each file that matches pattern. Stat still succeeds.
type failingFS struct {
	fs.FS
	pattern string
	err     error
}

func (f failingFS) Open(name string) (fs.File, error) {
	if matches, _ := path.Match(f.pattern, name); matches {
		return nil, f.err
	}
	return f.FS.Open(name)
}

func (f failingFS) Stat(name string) (fs.FileInfo, error) { return fs.Stat(f.FS, name) }

// The operator is asked for a better copy of a damaged input, but must keep an input that is only
// unsupported.
func TestNewPlan_DistinguishesUnsupportedFromDamagedInput(t *testing.T) {
	for _, test := range []struct {
		disaster, pattern string
		lost              []string
		wantIfDamaged     string
	}{
		{"rules", "n1/log-store/*", []string{"N2", "N3"}, "Copy the complete log-store directory of N1"},
		{"idle-partitions-without-snapshot", "snapshots/3/*/*.sst", nil, "without a complete copy of the latest snapshot of partition 3"},
	} {
		d := newDisasterFixture(t, test.disaster)
		_, s, err := d.plan(strings.Join(test.lost, ","))
		d.must(err)
		_, err = NewPlan("", s, failingFS{os.DirFS(d.dir), test.pattern, errors.ErrUnsupported}, Request{Lost: test.lost})
		if !errors.Is(err, ErrNoRecovery) || !strings.Contains(err.Error(), "keep all copies as they are") {
			t.Errorf("%s is unsupported: %v", test.pattern, err)
		}
		r, err := NewPlan("", s, failingFS{os.DirFS(d.dir), test.pattern, fs.ErrNotExist}, Request{Lost: test.lost})
		output := fmt.Sprint(err)
		if err == nil {
			output = fmt.Sprint(r.Steps)
		}
		if !strings.Contains(output, test.wantIfDamaged) {
			t.Errorf("%s is damaged: %s", test.pattern, output)
		}
	}
}

func TestPartitionTable_NeedsTableOrSnapshot(t *testing.T) {
	if _, err := (&Plan{capture: new(snapshots.Snapshot)}).partitionTable(); !errors.Is(err, ErrNoRecovery) {
		t.Errorf("got %v", err)
	}
}

func TestPlanActions_RegistersServicesOnlyIfRegistryIsLost(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*Plan)
		want   bool
	}{
		"lost":            {func(*Plan) {}, true},
		"recovered":       {func(r *Plan) { r.schemaRegistry = new(seed.Document) }, false},
		"in reused store": {func(r *Plan) { r.reuseStore = true }, false},
		"never created": {func(r *Plan) {
			r.capture.Gaps = []documents.Gap{{Kind: documents.SchemaRegistry, KeyNotFound: true}}
		}, false},
	} {
		onN1 := seed.Placement{Nodes: []cluster.NodeID{1}}
		r := &Plan{capture: new(snapshots.Snapshot), logServers: onN1, workers: onN1}
		test.change(r)
		got := slices.ContainsFunc(r.planActions(Request{}), func(a Action) bool {
			return a.Kind == RegisterServices && strings.HasPrefix(r.describeAction(a, Request{}).Command.String(), "restate deployments register")
		})
		if got != test.want {
			t.Errorf("%s: the plan registers the services: %t", name, got)
		}
	}
}
