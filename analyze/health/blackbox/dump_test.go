package blackbox_test

import (
	"fmt"
	"io/fs"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func loadAsDump(t *testing.T, dump testdump.Dump, capture fs.FS) *evidence.Capture {
	t.Helper()
	const name = "restate-status-orders-20261201T030000Z.json"
	s, err := load.ReadFS("capture", fstest.MapFS{name: &fstest.MapFile{Data: dump.FromCapture(capture)}}, name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func archiveFS(t *testing.T, path string) fs.FS {
	t.Helper()
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	capture, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	return capture
}

// A status dump and a capture with the same documents and tables result in the same diagnosis.
func TestAssess_DumpMatchesCapture(t *testing.T) {
	for _, s := range slices.Concat(loadSamples(t, "captures"), loadSamples(t, "gray")) {
		capture := archiveFS(t, s.path)
		var files []string
		for _, name := range []string{
			"metadata/nodes_config.json", "metadata/bifrost_config.json", "metadata/partition_table.json",
			"restatectl/sql-partitions.json", "restatectl/sql-nodes.json",
			"restatectl/sql-logs.json", "restatectl/sql-partition_state.json",
			"restatectl/sql-partition_replica_set.json", "restatectl/sql-loglet_workers.json",
		} {
			if _, err := fs.Stat(capture, name); err == nil {
				files = append(files, name)
			}
		}
		if !slices.Contains(files, "restatectl/sql-nodes.json") {
			continue
		}
		t.Run(s.name, func(t *testing.T) {
			same, err := load.ReadFS("capture", capture, files...)
			if err != nil {
				t.Fatal(err)
			}
			dumped := health.Assess(loadAsDump(t, testdump.Dump{Simultaneous: true}, capture))
			dumped.Observed = nil // only the dump has samples
			if diff := cmp.Diff(string(testpath.JSON(t, health.Assess(same))), string(testpath.JSON(t, dumped))); diff != "" {
				t.Errorf("status mismatch (-capture +dump):\n%s", diff)
			}
		})
	}
}

// The five samples in a status dump distinguish a lagging leader from a stalled one.
func TestAssess_LaggingLeaderIsNotStalled(t *testing.T) {
	capture := archiveFS(t, testpath.Captures("health/gray/disk-full-4-n3-restarted.txtar"))
	all := []cluster.PartitionID{0, 1, 2, 3}
	for name, test := range map[string]struct {
		dump    testdump.Dump
		stopped []cluster.PartitionID
	}{
		"nothing happens":    {testdump.Dump{AppliedBefore: 1_000}, nil},
		"a few records wait": {testdump.Dump{}, all},
		"busy":               {testdump.Dump{RecordsWritten: 5_000, RecordsApplied: 5_000}, nil},
		"far behind":         {testdump.Dump{RecordsWritten: 500_000, RecordsApplied: 1}, nil},
		"stopped":            {testdump.Dump{RecordsWritten: 1}, all},
	} {
		t.Run(name, func(t *testing.T) {
			c := health.Assess(loadAsDump(t, test.dump, capture))
			if got := c.Partitions.Unavailable; !slices.Equal(got, test.stopped) {
				t.Errorf("unavailable partitions are %v, want %v: %s", got, test.stopped, facts.ConditionTexts(c))
			}
		})
	}
}

// A node can respond while its metadata server does not.
func TestAssess_UnresponsiveMetadataServerDoesNotVote(t *testing.T) {
	capture := archiveFS(t, testpath.Captures("health/gray/disk-full-4-n3-restarted.txtar"))
	whole := string(testdump.Dump{}.FromCapture(capture))
	type ids = []cluster.NodeID
	for name, test := range map[string]struct {
		silent, without ids
		want            health.State
	}{
		"all respond":                  {want: health.Available},
		"one is silent":                {silent: ids{2}, want: health.NoRedundancy},
		"one is silent, and fails":     {silent: ids{2}, without: ids{2}, want: health.NoRedundancy},
		"one is silent, another fails": {silent: ids{2}, without: ids{1}, want: health.Unknown},
		"all are silent":               {silent: ids{1, 2, 3}, want: health.Unknown},
	} {
		t.Run(name, func(t *testing.T) {
			dump := whole
			for _, id := range test.silent {
				dump = regexp.MustCompile(fmt.Sprintf(`"%d":\{"Ok":"[^"]*"\}`, id)).ReplaceAllString(dump,
					fmt.Sprintf(`"%d":{"Err":"connect timed out"}`, id))
			}
			s, err := load.ReadFS("dump", fstest.MapFS{"a.json": {Data: []byte(dump)}}, "a.json")
			if err != nil {
				t.Fatal(err)
			}
			if got := health.Assess(s, test.without...).Metadata; got.State != test.want {
				t.Errorf("the metadata store is %+v, want %s", got, test.want)
			}
		})
	}
}

// Memory use grows with the number of nodes, not with the number of pairs of nodes.
func TestAssess_MemoryIsLinearInDisconnectedNodes(t *testing.T) {
	allocated := func(nodes int) uint64 {
		var entries, rows, warnings []string
		for id := 1; id <= nodes; id++ {
			entries = append(entries, fmt.Sprintf(
				`[%d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],"roles":["worker"]}}]`, id))
			rows = append(rows, fmt.Sprintf(`{"gen_node_id":"N%d:1","plain_node_id":"N%[1]d","state":"alive"}`, id))
			warnings = append(warnings, fmt.Sprintf(`"N%d: timed out"`, id))
		}
		dump := fmt.Sprintf(
			`{"written_by":"1","nodes_config":{"version":1,"cluster_name":"c","nodes":[%s]},`+
				`"tables":{"nodes":{"Ok":[%s]}},"warnings":[%s]}`,
			strings.Join(entries, ","), strings.Join(rows, ","), strings.Join(warnings, ","))
		s, err := load.ReadFS("dump", fstest.MapFS{"a.json": {Data: []byte(dump)}}, "a.json")
		if err != nil {
			t.Fatal(err)
		}
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		c := health.Assess(s)
		runtime.ReadMemStats(&after)
		if len(c.Impaired) < nodes/2 {
			t.Errorf("%d of %d nodes are impaired, want at least half", len(c.Impaired), nodes)
		}
		return after.TotalAlloc - before.TotalAlloc
	}
	if few, many := allocated(500), allocated(2000); many > 8*few {
		t.Errorf("500 nodes take %d KB, and 2,000 take %d KB, want at most 8 times as much", few>>10, many>>10)
	}
}
