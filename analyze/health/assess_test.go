package health_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/load"
)

// A sample is a capture of a real cluster with the facts measured on it. The comment of its txtar
// archive has a description in lines that begin with "#", and facts as "name: value" lines.
type sample struct {
	name  string
	path  string
	facts map[string]string
	read  func(t *testing.T, reversed bool) *evidence.Capture
}

func loadSamples(t *testing.T, folder string) (list []sample) {
	t.Helper()
	paths, err := filepath.Glob(testpath.Captures("health/" + folder + "/*.txtar"))
	if err != nil || len(paths) == 0 {
		t.Fatal("no samples", err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, *newSample(t, path, archive))
	}
	return list
}

func newSample(t *testing.T, path string, archive *txtar.Archive) *sample {
	t.Helper()
	fsys, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	s := &sample{path: path, name: strings.TrimSuffix(filepath.Base(path), ".txtar"), facts: make(map[string]string)}
	for line := range strings.Lines(string(archive.Comment)) {
		if fact, value, ok := strings.Cut(line, ":"); ok && line[0] != '#' {
			s.facts[fact] = strings.TrimSpace(value)
		}
	}
	s.read = func(t *testing.T, reversed bool) *evidence.Capture {
		t.Helper()
		var files []string
		for _, file := range archive.Files {
			files = append(files, file.Name)
		}
		if reversed {
			slices.Reverse(files)
		}
		snapshot, err := load.ReadFS(s.name, fsys, files...)
		if err != nil {
			t.Fatal(err)
		}
		return snapshot
	}
	return s
}

func TestAssess_RealClusters(t *testing.T) {
	for _, s := range loadSamples(t, "captures") {
		t.Run(s.name, func(t *testing.T) {
			c := health.Assess(s.read(t, false))
			if want := s.facts["service"]; want != "" && string(c.Service) != want {
				t.Errorf("service is %s, want %s: %s", c.Service, want, facts.ConditionTexts(c))
			}
			if want := s.facts["data"]; want != "" && string(c.Data) != want {
				t.Errorf("data is %s, want %s: %s", c.Data, want, facts.ConditionTexts(c))
			}
			if c.Service == health.Outage && len(remediation.Steps(c)) == 0 {
				t.Error("an outage without a step")
			}
			if want := s.facts["step"]; want != "" && (len(remediation.Steps(c)) == 0 || !strings.Contains(remediation.Steps(c)[0].Command.String(), want)) {
				t.Errorf("the first step is not %q: %+v", want, remediation.Steps(c))
			}
			if a, b := marshalJSON(t, c), marshalJSON(t, health.Assess(s.read(t, true))); a != b {
				t.Errorf("the order of files matters:\n%s\n%s", a, b)
			}
		})
	}
}

func marshalJSON(t *testing.T, c *health.Status) string {
	t.Helper()
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// In each trial, several nodes of a running cluster were killed at once, and all partitions were
// probed a few seconds later. The fact "either" lists the partitions whose outcome depends on the
// order in which the failures are detected.
func TestAssess_MatchesFailureTrials(t *testing.T) {
	for _, s := range loadSamples(t, "trials") {
		t.Run(s.name, func(t *testing.T) {
			var killed []cluster.NodeID
			for name := range strings.FieldsSeq(s.facts["killed"]) {
				id, err := cluster.ParseNodeID(name)
				if err != nil {
					t.Fatal(err)
				}
				killed = append(killed, id)
			}
			c := health.Assess(s.read(t, false), killed...)
			stopped, undecided := strings.Trim(fmt.Sprint(c.Partitions.Unavailable), "[]"), strings.Trim(fmt.Sprint(c.Partitions.Unknown), "[]")
			if stopped != s.facts["stopped"] || undecided != s.facts["either"] {
				t.Errorf("partitions %s stop (undecided: %v), want %s", stopped, c.Partitions.Unknown, s.facts["stopped"])
			}
			if majority := c.Metadata.State != health.Unavailable; fmt.Sprint(majority) != s.facts["metadata"] {
				t.Errorf("metadata majority: %t", majority)
			}
		})
	}
}

// The metadata store could not be read, so the whole assessment rests on the nodes' cached
// metadata.
func TestAssess_OutageFromCachedMetadata(t *testing.T) {
	list := loadSamples(t, "captures")
	i := slices.IndexFunc(list, func(s sample) bool { return s.name == "faults-1.8.1-9-n3-n5-dead" })
	c := health.Assess(list[i].read(t, false))
	if !slices.Equal(c.Logs.Unavailable, []cluster.LogID{0, 1}) ||
		!slices.Equal(c.Partitions.Unavailable, []cluster.PartitionID{0, 1}) || c.Basis != health.Observed {
		t.Errorf("got %s", marshalJSON(t, c))
	}
	want := "Start N3 or n2 (N5) with its existing data directory: " +
		"one of them is enough to end the outage. Then start the rest. For pods, see `restate-lint explain kubernetes`."
	if len(remediation.Steps(c)) == 0 || remediation.Steps(c)[0].Do.String() != want || remediation.Steps(c)[0].Warning.String() == "" {
		t.Errorf("got steps %+v", remediation.Steps(c))
	}
}

func TestAssess_MoreFailuresNeverImprove(t *testing.T) {
	for _, s := range slices.Concat(loadSamples(t, "captures"), loadSamples(t, "trials")) {
		t.Run(s.name, func(t *testing.T) {
			snapshot := s.read(t, false)
			var nodes []cluster.NodeID
			for node := range snapshot.Nodes.All() {
				if !node.Removed {
					nodes = append(nodes, node.ID)
				}
			}
			diagnoses := make([]*health.Status, 1<<len(nodes))
			for set := range diagnoses {
				var assumedDown []cluster.NodeID
				for i, id := range nodes {
					if set>>i&1 == 1 {
						assumedDown = append(assumedDown, id)
					}
				}
				diagnoses[set] = health.Assess(snapshot, assumedDown...)
				for i := range nodes {
					if set>>i&1 == 1 {
						checkMonotonic(t, diagnoses[set&^(1<<i)], diagnoses[set])
					}
				}
			}
		})
	}
}

func TestAssess_MoreFailuresNeverImproveGeneratedClusters(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		number := func(limit int, name string) int { return rapid.IntRange(0, limit).Draw(t, name) }
		generated := testcluster.Cluster{
			Seed: uint64(number(1000, "seed")), Nodes: 1 + number(7, "nodes"), RemovedNodes: number(2, "removed"),
			Zones:       number(3, "zones"),
			NodesetSize: 1 + number(6, "members"), SealedEvery: number(3, "sealed"), UnknownNodeSegments: number(2, "unknown"),
		}
		snapshot, err := load.ReadFS("generated", generated.FS(), listFiles(generated.FS())...)
		if err != nil {
			t.Fatal(err)
		}
		var assumedDown []cluster.NodeID
		before := health.Assess(snapshot)
		for _, i := range rapid.Permutation([]int{1, 2, 3, 4, 5, 6, 7, 8}).Draw(t, "silent") {
			assumedDown = append(assumedDown, cluster.NodeID(i))
			after := health.Assess(snapshot, assumedDown...)
			checkMonotonic(t, before, after)
			before = after
		}
	})
}

func listFiles(fsys fs.FS) (names []string) {
	_ = fs.WalkDir(fsys, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	return names
}

// A capture gets a headline regardless of which files are missing or damaged.
func TestAssess_DamagedCaptureHasHeadline(t *testing.T) {
	paths, err := filepath.Glob(testpath.Captures("health/*/*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	property.Check(t, func(t *rapid.T) {
		archive, err := txtar.ParseFile(rapid.SampledFrom(paths).Draw(t, "capture"))
		if err != nil {
			t.Fatal(err)
		}
		damaged := fstest.MapFS{}
		for _, file := range archive.Files {
			switch rapid.IntRange(0, 3).Draw(t, "damage") {
			case 0:
				continue
			case 1:
				file.Data = file.Data[:rapid.IntRange(0, len(file.Data)).Draw(t, "length")]
			case 2:
				word := rapid.SampledFrom([]string{"N1", "N2", "replicated", "read-write", "leader", "member", "node", "1"}).Draw(t, "word")
				other := rapid.SampledFrom([]string{"N3", "", "sealed", "data-loss", "null", "4294967295", "[]"}).Draw(t, "other")
				file.Data = bytes.ReplaceAll(file.Data, []byte(word), []byte(other))
			}
			damaged[file.Name] = &fstest.MapFile{Data: file.Data}
		}
		if snapshot, err := load.ReadFS("damaged", damaged, listFiles(damaged)...); err == nil {
			if c := health.Assess(snapshot, 1); facts.ConditionTexts(c) == "" {
				t.Error("no headline")
			}
		}
	})
}

// Without a nodes configuration, the headline describes what the capture contains instead.
func TestAssess_WithoutNodesConfiguration(t *testing.T) {
	for file, want := range map[string]string{
		"restate.toml":        "This is the configuration of a server, which does not show the state of the cluster.",
		"bifrost_config.json": "The capture has no nodes configuration.",
	} {
		text := map[string]string{
			"restate.toml":        "cluster-name = \"c\"\nauto-provision = true\n",
			"bifrost_config.json": `{"version":2,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},"logs":[]}`,
		}[file]
		snapshot, err := load.ReadFS("c", fstest.MapFS{file: {Data: []byte(text)}}, file)
		if err != nil {
			t.Fatal(err)
		}
		if c := health.Assess(snapshot); facts.ConditionTexts(c) != want || c.Service != health.ServiceUnknown {
			t.Errorf("%s: %s: %s", file, c.Service, facts.ConditionTexts(c))
		}
	}
}

// Truncating a metadata document of a healthy cluster, at any point, must not produce an outage or
// a step.
func TestAssess_TruncatedDocumentIsNoOutage(t *testing.T) {
	dir := os.DirFS(testpath.Captures("exports/healthy-3node-1.7.12"))
	for _, cut := range []string{"metadata/nodes_config.json", "metadata/bifrost_config.json",
		"metadata/partition_table.json", "metadata/pp_epoch_0.json"} {
		for part := range 20 {
			damaged := fstest.MapFS{}
			for _, name := range listFiles(dir) {
				text, err := fs.ReadFile(dir, name)
				if err != nil {
					t.Fatal(err)
				}
				if name == cut {
					text = text[:len(text)*part/20]
				}
				damaged[name] = &fstest.MapFile{Data: text}
			}
			snapshot, err := load.ReadFS("cut", damaged, listFiles(damaged)...)
			if err != nil {
				t.Fatal(err)
			}
			if c := health.Assess(snapshot); c.Service == health.Outage || c.Data == health.AtRisk || len(remediation.Steps(c)) > 0 {
				t.Errorf("%s cut after %d %%: %s, %s: %s", cut, part*5, c.Service, c.Data, facts.ConditionTexts(c))
			}
		}
	}
}

func BenchmarkAssess(b *testing.B) {
	generated := testcluster.Cluster{Nodes: 9, Logs: 4096, Segments: 8}
	snapshot, err := load.ReadFS("generated", generated.FS(), listFiles(generated.FS())...)
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		health.Assess(snapshot, 1)
	}
}

// checkMonotonic fails the test if anything is better in more, which has more unresponsive nodes,
// than in fewer.
func checkMonotonic(t rapid.TB, fewer, more *health.Status) {
	t.Helper()
	worse := []string{"available", "degraded", "unknown", "outage"}
	states := []health.State{health.Available, health.NoRedundancy, health.Unknown, health.Unavailable}
	if slices.Index(worse, string(fewer.Service)) > slices.Index(worse, string(more.Service)) {
		t.Errorf("service is %s without %v and %s without %v", fewer.Service, fewer.Unresponsive, more.Service, more.Unresponsive)
	}
	if fewer.Data != more.Data {
		t.Errorf("data is %s without %v and %s without %v", fewer.Data, fewer.Unresponsive, more.Data, more.Unresponsive)
	}
	if slices.Index(states, fewer.Metadata.State) > slices.Index(states, more.Metadata.State) {
		t.Errorf("metadata is %s without %v and %s without %v", fewer.Metadata.State, fewer.Unresponsive,
			more.Metadata.State, more.Unresponsive)
	}
	for _, id := range fewer.Logs.Unavailable {
		if !slices.Contains(more.Logs.Unavailable, id) {
			t.Errorf("log %d is unavailable without %v, but %s without %v", id, fewer.Unresponsive, more.Logs.State(id), more.Unresponsive)
		}
	}
	if (fewer.Metadata.State == health.Unavailable) != (more.Metadata.State == health.Unavailable) {
		return // losing the metadata quorum can keep a partition available: see health.Assess
	}
	for _, id := range fewer.Partitions.Unavailable {
		// too few workers may be left to replace replicas
		if state := more.Partitions.State(id); state != health.Unavailable && state != health.Unknown {
			t.Errorf("partition %d is stopped without %v and not without %v", id, fewer.Unresponsive, more.Unresponsive)
		}
	}
}

// N3 and N4 hold both replicas of partition 2, and two of the three copies of its old segment. Its
// log is still writable.
func TestAssess_NewReplicasNeedOldRecords(t *testing.T) {
	all := loadSamples(t, "captures")
	s := all[slices.IndexFunc(all, func(s sample) bool { return s.name == "removed-node-1.7.12-0-before" })].read(t, false)
	c := health.Assess(s, 3, 4)
	if !slices.Equal(c.Logs.Unavailable, []cluster.LogID{0}) || !slices.Equal(c.Partitions.Unavailable, []cluster.PartitionID{0, 2}) {
		t.Errorf("logs %v and partitions %v are stopped", c.Logs.Unavailable, c.Partitions.Unavailable)
	}
}

// A data directory that was not captured may be lost, so data safety is undecided.
func TestAssess_MissingDataDirsLeaveDataUndecided(t *testing.T) {
	generated := testcluster.Cluster{Nodes: 3, Logs: 4}
	s, err := load.ReadFS("generated", generated.FS(), listFiles(generated.FS())...)
	if err != nil {
		t.Fatal(err)
	}
	s.Markers, s.Live = []*disks.Marker{{}}, new(evidence.LiveState)
	for id := range cluster.NodeID(3) {
		s.Stores = append(s.Stores, &stores.Store{Kind: stores.LogServer})
		s.Live.Loglets = append(s.Live.Loglets, evidence.LogletWorker{Node: cluster.GenerationalNodeID{ID: id + 1}})
		whole := id == 2
		if c := health.Assess(s); (c.Service == health.ServiceAvailable) != whole || (c.Data == health.Safe) != whole ||
			strings.Contains(facts.ConditionTexts(c), "lacks the log data of") == whole {
			t.Errorf("%d disks: %s, data %s: %s", id+1, c.Service, c.Data, facts.ConditionTexts(c))
		}
	}
}

// Failure detection takes a few seconds. An unresponsive metadata store shows that nodes are down
// even while their peers still consider them alive.
func TestAssess_UnresponsiveMetadataStoreIsOutage(t *testing.T) {
	generated := testcluster.Cluster{Nodes: 3, Logs: 4}
	s, err := load.ReadFS("generated", generated.FS(), listFiles(generated.FS())...)
	if err != nil {
		t.Fatal(err)
	}
	request := evidence.Request{Key: string(documents.NodesConfig), Kind: documents.NodesConfig}
	for _, failed := range []bool{false, true} {
		request.Failed = failed
		s.Record = &evidence.CaptureRecord{Requests: []evidence.Request{request}}
		if c := health.Assess(s); (c.Service == health.Outage) != failed || (c.Metadata.State == health.Unavailable) != failed {
			t.Errorf("the store failed: %v, and the cluster is %s: %s", failed, c.Service, facts.ConditionTexts(c))
		}
	}
}

// An undecodable node entry may or may not be a metadata member, and a few such entries can decide
// the quorum.
func TestAssess_UndecodableNodesLeaveQuorumUndecided(t *testing.T) {
	generated := testcluster.Cluster{Nodes: 5, Logs: 4}
	for unreadable, want := range map[int]health.State{0: health.Available, 1: health.Available, 3: health.Unknown, 5: health.Unknown} {
		fsys := fstest.MapFS{}
		for _, name := range listFiles(generated.FS()) {
			data, err := fs.ReadFile(generated.FS(), name)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(name, "nodes_config") {
				data = bytes.Replace(data, []byte(`"Node":`), []byte(`"Other":`), unreadable)
			}
			fsys[name] = &fstest.MapFile{Data: data}
		}
		s, err := load.ReadFS("generated", fsys, listFiles(fsys)...)
		if err != nil {
			t.Fatal(err)
		}
		if c := health.Assess(s); c.Metadata.State != want || want == health.Unknown && c.Service != health.ServiceUnknown {
			t.Errorf("with %d unreadable nodes the metadata store is %s, want %s: %s", unreadable, c.Metadata.State, want, facts.ConditionTexts(c))
		}
	}
}

// The metadata comes from one cluster and the SQL tables from another. Conclusions from both
// together would be true of neither.
func TestAssess_MixedClustersAreUndecided(t *testing.T) {
	stored, err := txtar.ParseFile(testpath.Captures("health/gray/disk-full-1-n3-full.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	live, err := txtar.ParseFile(testpath.Captures("health/gray/copies-without-bucket-1-n4-back.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	in := func(folder string) func(txtar.File) bool {
		return func(f txtar.File) bool { return !strings.HasPrefix(f.Name, folder) }
	}
	mixed := &txtar.Archive{Files: slices.Concat(slices.DeleteFunc(stored.Files, in("metadata/")),
		slices.DeleteFunc(live.Files, in("restatectl/")))}
	c := health.Assess(newSample(t, "mixed", mixed).read(t, false), 1)
	if c.Service != health.ServiceUnknown || c.FaultTolerance == health.ToleratesAnyNode ||
		!strings.Contains(facts.ConditionTexts(c), "two clusters") || len(remediation.Steps(c)) != 1 {
		t.Errorf("got %s", marshalJSON(t, c))
	}
}

// During any rolling restart, a node may restart while the capture is being made.
func TestAssess_SingleRestartIsNoCrashLoop(t *testing.T) {
	for _, test := range []struct {
		first, last int
		uptime      string // of the first generation
		restarts    bool
	}{{4, 4, "2h 5m", false}, {4, 5, "2h 5m", false}, {4, 5, "9s", true}, {4, 6, "2h 5m", true}} {
		nodes := func(seenBy string, generation int) string {
			var rows []string
			for id := 1; id <= 3; id++ {
				run := 4
				if id == 3 {
					run = generation
				}
				rows = append(rows, fmt.Sprintf(`{%s"plain_node_id":"N%d","gen_node_id":"N%d:%d","state":"alive"}`, seenBy, id, id, run))
			}
			return "[" + strings.Join(rows, ",") + "]"
		}
		generated := testcluster.Cluster{Nodes: 3, Logs: 4}
		fsys := fstest.MapFS{
			"seen-by-N1.json": {Data: []byte(nodes(`"seen_by":"N1",`, test.first))},
			"sql-nodes.json":  {Data: []byte(nodes("", test.last))},
			"status.txt": {Data: fmt.Appendf(nil,
				" NODE-ID  NAME  UPTIME  ROLES\n N1:4     n1    3h      admin\n N2:4     n2    3h      admin\n N3:%d     n3    %-6s  admin\n", test.first, test.uptime)},
		}
		for _, name := range listFiles(generated.FS()) {
			data, err := fs.ReadFile(generated.FS(), name)
			if err != nil {
				t.Fatal(err)
			}
			fsys[name] = &fstest.MapFile{Data: data}
		}
		s, err := load.ReadFS("generated", fsys, listFiles(fsys)...)
		if err != nil {
			t.Fatal(err)
		}
		if c := health.Assess(s); c.Has(health.CrashLoop) != test.restarts || !c.IsUp(3) {
			t.Errorf("N3:%d, up for %s, then N3:%d: %s", test.first, test.uptime, test.last, facts.ConditionTexts(c))
		}
	}
}
