package blackbox_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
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
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatalf("health/%s has no samples", folder)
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

// readSample loads the capture with the given name from health/captures.
func readSample(t *testing.T, name string) *evidence.Capture {
	t.Helper()
	path := testpath.Captures("health/captures/" + name + ".txtar")
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return newSample(t, path, archive).read(t, false)
}

// firstStep returns the first remediation step for status, and ends the test if there is none.
func firstStep(t *testing.T, status *health.Status) actions.Step {
	t.Helper()
	steps := planner.Steps(status)
	if len(steps) == 0 {
		t.Fatalf("there are no steps, want at least one: %s", facts.ConditionTexts(status))
	}
	return steps[0]
}

// plannedActions returns the action of each remediation step for status, in order.
func plannedActions(status *health.Status) (kinds []actions.Kind) {
	for _, step := range planner.Steps(status) {
		kinds = append(kinds, step.Action)
	}
	return kinds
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
			if c.Service == health.Outage && len(planner.Steps(c)) == 0 {
				t.Error("the outage has no steps, want at least one")
			}
			if want := s.facts["step"]; want != "" {
				if got := firstStep(t, c).Command.String(); !strings.Contains(got, want) {
					t.Errorf("the first command is %q, want it to contain %q", got, want)
				}
			}
			if diff := cmp.Diff(string(testpath.JSON(t, c)), string(testpath.JSON(t, health.Assess(s.read(t, true))))); diff != "" {
				t.Errorf("the status depends on the order of files (-original +reversed):\n%s", diff)
			}
		})
	}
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
			if got, want := formatIDs(c.Partitions.Unavailable), s.facts["stopped"]; got != want {
				t.Errorf("unavailable partitions are %q, want %q", got, want)
			}
			if got, want := formatIDs(c.Partitions.Unknown), s.facts["either"]; got != want {
				t.Errorf("unknown partitions are %q, want %q", got, want)
			}
			if got, want := fmt.Sprint(c.Metadata.State != health.Unavailable), s.facts["metadata"]; got != want {
				t.Errorf("the metadata store keeps its quorum: %s, want %s", got, want)
			}
		})
	}
}

// The metadata store could not be read, so the whole assessment rests on the nodes' cached
// metadata.
func TestAssess_OutageFromCachedMetadata(t *testing.T) {
	c := health.Assess(readSample(t, "faults-1.8.1-9-n3-n5-dead"))
	if got, want := c.Logs.Unavailable, []cluster.LogID{0, 1}; !slices.Equal(got, want) {
		t.Errorf("unavailable logs are %v, want %v", got, want)
	}
	if got, want := c.Partitions.Unavailable, []cluster.PartitionID{0, 1}; !slices.Equal(got, want) {
		t.Errorf("unavailable partitions are %v, want %v", got, want)
	}
	if c.Basis != health.Observed {
		t.Errorf("the basis is %s, want observed", c.Basis)
	}
	step := firstStep(t, c)
	want := "Start N3 or n2 (N5) with its existing data directory: " +
		"one of them is enough to end the outage. Then start the rest. For pods, see `restate-lint explain kubernetes/steps`."
	if got := step.Do.String(); got != want {
		t.Errorf("the first step is %q, want %q", got, want)
	}
	if step.Warning.String() == "" {
		t.Error("the first step has no warning, want one")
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
				t.Error("the headline is empty, want at least one sentence")
			}
		}
	})
}

// Without a nodes configuration, the headline describes what the capture contains instead.
func TestAssess_WithoutNodesConfiguration(t *testing.T) {
	for _, test := range []struct{ file, content, headline string }{
		{
			file:     "restate.toml",
			content:  "cluster-name = \"c\"\nauto-provision = true\n",
			headline: "This is the configuration of a server, which does not show the state of the cluster.",
		},
		{
			file: "bifrost_config.json",
			content: `{"version":2,"config":{"default_provider":{"replicated":{"replication_property":"{node: 2}"}}},` +
				`"logs":[]}`,
			headline: "The capture has no nodes configuration.",
		},
	} {
		t.Run(test.file, func(t *testing.T) {
			snapshot, err := load.ReadFS("c", fstest.MapFS{test.file: {Data: []byte(test.content)}}, test.file)
			if err != nil {
				t.Fatal(err)
			}
			c := health.Assess(snapshot)
			if got := facts.ConditionTexts(c); got != test.headline {
				t.Errorf("the headline is %q, want %q", got, test.headline)
			}
			if c.Service != health.ServiceUnknown {
				t.Errorf("service is %s, want unknown", c.Service)
			}
		})
	}
}

// Truncating a metadata document of a healthy cluster, at any point, must not produce an outage or
// a step.
func TestAssess_TruncatedDocumentIsNoOutage(t *testing.T) {
	dir := os.DirFS(testpath.Captures("exports/healthy-3node-1.7.12"))
	for _, cut := range []string{"metadata/nodes_config.json", "metadata/bifrost_config.json",
		"metadata/partition_table.json", "metadata/pp_epoch_0.json"} {
		for part := range 20 {
			t.Run(fmt.Sprintf("%s at %d%%", cut, part*5), func(t *testing.T) {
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
				c := health.Assess(snapshot)
				if c.Service == health.Outage {
					t.Errorf("Assess reports an outage, want none: %s", facts.ConditionTexts(c))
				}
				if c.Data == health.AtRisk {
					t.Errorf("Assess reports data at risk, want no risk: %s", facts.ConditionTexts(c))
				}
				if got := plannedActions(c); len(got) > 0 {
					t.Errorf("the steps are %v, want none", got)
				}
			})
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
		t.Errorf("service improves from %s without %v to %s without %v",
			fewer.Service, fewer.Unresponsive, more.Service, more.Unresponsive)
	}
	if fewer.Data != more.Data {
		t.Errorf("data is %s without %v and %s without %v, want no change",
			fewer.Data, fewer.Unresponsive, more.Data, more.Unresponsive)
	}
	if slices.Index(states, fewer.Metadata.State) > slices.Index(states, more.Metadata.State) {
		t.Errorf("metadata improves from %s without %v to %s without %v", fewer.Metadata.State, fewer.Unresponsive,
			more.Metadata.State, more.Unresponsive)
	}
	for _, id := range fewer.Logs.Unavailable {
		if !slices.Contains(more.Logs.Unavailable, id) {
			t.Errorf("log %d is unavailable without %v, but %s without %v",
				id, fewer.Unresponsive, more.Logs.State(id), more.Unresponsive)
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
	c := health.Assess(readSample(t, "removed-node-1.7.12-0-before"), 3, 4)
	if got, want := c.Logs.Unavailable, []cluster.LogID{0}; !slices.Equal(got, want) {
		t.Errorf("unavailable logs are %v, want %v", got, want)
	}
	if got, want := c.Partitions.Unavailable, []cluster.PartitionID{0, 2}; !slices.Equal(got, want) {
		t.Errorf("unavailable partitions are %v, want %v", got, want)
	}
}

// A data directory that was not captured may be lost, so data safety is undecided.
func TestAssess_MissingDataDirsLeaveDataUndecided(t *testing.T) {
	s := readGenerated(t, testcluster.Cluster{Nodes: 3, Logs: 4}.FS())
	s.Markers, s.Live = []*disks.Marker{{}}, new(evidence.LiveState)
	for id := range cluster.NodeID(3) {
		s.Stores = append(s.Stores, &stores.Store{Kind: stores.LogServer})
		s.Live.Loglets = append(s.Live.Loglets, evidence.LogletWorker{Node: cluster.GenerationalNodeID{ID: id + 1}})
		t.Run(fmt.Sprintf("%d of 3 disks", id+1), func(t *testing.T) {
			c, complete := health.Assess(s), id == 2
			if (c.Service == health.ServiceAvailable) != complete {
				t.Errorf("service is %s, want available: %t", c.Service, complete)
			}
			if (c.Data == health.Safe) != complete {
				t.Errorf("data is %s, want safe: %t", c.Data, complete)
			}
			if got := facts.ConditionTexts(c); strings.Contains(got, "lacks the log data of") == complete {
				t.Errorf("the headline is %q, want it to mention missing log data: %t", got, !complete)
			}
		})
	}
}

// Failure detection takes a few seconds. An unresponsive metadata store shows that nodes are down
// even while their peers still consider them alive.
func TestAssess_UnresponsiveMetadataStoreIsOutage(t *testing.T) {
	s := readGenerated(t, testcluster.Cluster{Nodes: 3, Logs: 4}.FS())
	request := evidence.Request{Key: string(documents.NodesConfig), Kind: documents.NodesConfig}
	for name, failed := range map[string]bool{"store responds": false, "store does not respond": true} {
		t.Run(name, func(t *testing.T) {
			request.Failed = failed
			s.Record = &evidence.CaptureRecord{Requests: []evidence.Request{request}}
			c := health.Assess(s)
			if (c.Service == health.Outage) != failed {
				t.Errorf("service is %s, want an outage: %t; %s", c.Service, failed, facts.ConditionTexts(c))
			}
			if (c.Metadata.State == health.Unavailable) != failed {
				t.Errorf("the metadata store is %s, want unavailable: %t", c.Metadata.State, failed)
			}
		})
	}
}

// An undecodable node entry may or may not be a metadata member, and a few such entries can decide
// the quorum.
func TestAssess_UndecodableNodesLeaveQuorumUndecided(t *testing.T) {
	generated := testcluster.Cluster{Nodes: 5, Logs: 4}
	for unreadable, want := range map[int]health.State{
		0: health.Available, 1: health.Available, 3: health.Unknown, 5: health.Unknown,
	} {
		t.Run(fmt.Sprintf("%d of 5 undecodable", unreadable), func(t *testing.T) {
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
			c := health.Assess(readGenerated(t, fsys))
			if c.Metadata.State != want {
				t.Errorf("the metadata store is %s, want %s: %s", c.Metadata.State, want, facts.ConditionTexts(c))
			}
			if want == health.Unknown && c.Service != health.ServiceUnknown {
				t.Errorf("service is %s, want unknown: %s", c.Service, facts.ConditionTexts(c))
			}
		})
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
	outside := func(folder string) func(txtar.File) bool {
		return func(f txtar.File) bool { return !strings.HasPrefix(f.Name, folder) }
	}
	mixed := &txtar.Archive{Files: slices.Concat(slices.DeleteFunc(stored.Files, outside("metadata/")),
		slices.DeleteFunc(live.Files, outside("restatectl/")))}
	c := health.Assess(newSample(t, "mixed", mixed).read(t, false), 1)
	if c.Service != health.ServiceUnknown {
		t.Errorf("service is %s, want unknown", c.Service)
	}
	if c.FaultTolerance == health.ToleratesAnyNode {
		t.Error("Assess claims that any node may fail, want no such claim")
	}
	if got, want := facts.ConditionTexts(c), "two clusters"; !strings.Contains(got, want) {
		t.Errorf("the headline is %q, want it to contain %q", got, want)
	}
	if got := plannedActions(c); len(got) != 1 {
		t.Errorf("the steps are %v, want exactly one", got)
	}
}

// During any rolling restart, a node may restart while the capture is being made.
func TestAssess_SingleRestartIsNoCrashLoop(t *testing.T) {
	for _, test := range []struct {
		name        string
		first, last int    // the generations of N3 during the capture
		uptime      string // of the first generation
		crashLoop   bool
	}{
		{name: "no restart", first: 4, last: 4, uptime: "2h 5m"},
		{name: "one restart after hours", first: 4, last: 5, uptime: "2h 5m"},
		{name: "one restart after seconds", first: 4, last: 5, uptime: "9s", crashLoop: true},
		{name: "two restarts", first: 4, last: 6, uptime: "2h 5m", crashLoop: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			nodes := func(seenBy string, generation int) string {
				var rows []string
				for id := 1; id <= 3; id++ {
					run := 4
					if id == 3 {
						run = generation
					}
					rows = append(rows, fmt.Sprintf(`{%s"plain_node_id":"N%d","gen_node_id":"N%d:%d","state":"alive"}`,
						seenBy, id, id, run))
				}
				return "[" + strings.Join(rows, ",") + "]"
			}
			generated := testcluster.Cluster{Nodes: 3, Logs: 4}
			fsys := fstest.MapFS{
				"seen-by-N1.json": {Data: []byte(nodes(`"seen_by":"N1",`, test.first))},
				"sql-nodes.json":  {Data: []byte(nodes("", test.last))},
				"status.txt": {Data: fmt.Appendf(nil, ` NODE-ID  NAME  UPTIME  ROLES
 N1:4     n1    3h      admin
 N2:4     n2    3h      admin
 N3:%d     n3    %-6s  admin
`, test.first, test.uptime)},
			}
			for _, name := range listFiles(generated.FS()) {
				data, err := fs.ReadFile(generated.FS(), name)
				if err != nil {
					t.Fatal(err)
				}
				fsys[name] = &fstest.MapFile{Data: data}
			}
			c := health.Assess(readGenerated(t, fsys))
			if got := c.Has(health.CrashLoop); got != test.crashLoop {
				t.Errorf("Has(CrashLoop) = %t, want %t: %s", got, test.crashLoop, facts.ConditionTexts(c))
			}
			if !c.IsUp(3) {
				t.Errorf("IsUp(N3) = false, want true: %s", facts.ConditionTexts(c))
			}
		})
	}
}
