package blackbox_test

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// networkSample loads a capture from health/network, after change has added, edited or removed
// files.
func networkSample(t *testing.T, name string, change func(files fstest.MapFS)) *evidence.Capture {
	t.Helper()
	data, err := os.ReadFile(testpath.Captures("health/network/" + name + ".txtar"))
	if err != nil {
		t.Fatal(err)
	}
	archive, err := txtar.FS(txtar.Parse(data))
	if err != nil {
		t.Fatal(err)
	}
	changed := make(fstest.MapFS)
	for _, file := range listFiles(archive) {
		content, err := fs.ReadFile(archive, file)
		if err != nil {
			t.Fatal(err)
		}
		changed[file] = &fstest.MapFile{Data: content}
	}
	change(changed)
	s, err := load.ReadFS(name, changed, listFiles(changed)...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// N4 was removed from the cluster while it was a member of the metadata store. After N3 was killed
// too, the store had no leader, because its quorum is three of four members.
func TestAssess_UsesMembersReportedByMetadataStore(t *testing.T) {
	const servers = `Metadata service
 NODE  STATUS  VERSION  LEADER  MEMBERS       APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE
 N1    Member  v5       N1      [N1,N2,N3,N4] 83       83         3     83          0           0 B
`
	s := networkSample(t, "removed-metadata-member-1-all-run", func(files fstest.MapFS) {
		files["servers.txt"] = &fstest.MapFile{Data: []byte(servers)}
	})
	now := health.Assess(s)
	if want := (health.Metadata{State: health.NoRedundancy, Alive: 3, Quorum: 3, Members: 4}); now.Metadata != want {
		t.Errorf("the metadata store is %+v, want %+v", now.Metadata, want)
	}
	const sentence = "N4 was removed, but still counts toward the metadata quorum."
	if got := facts.ConditionTexts(now); !strings.Contains(got, sentence) {
		t.Errorf("the headline is %q, want it to contain %q", got, sentence)
	}
	if then := health.Assess(s, 3).Metadata; then.State != health.Unavailable {
		t.Errorf("without N3, the metadata store is %+v, want unavailable", then)
	}
}

// N1 cannot reach etcd, while the other nodes can. When N2 was killed, N1 did not take over the
// partitions that N2 led.
func TestAssess_NodeWithoutStoreAccessCannotTakeOver(t *testing.T) {
	answeredAfter := func(n1Seconds string) *evidence.Capture {
		return networkSample(t, "etcd-cut-off-from-n1", func(files fstest.MapFS) {
			var answers strings.Builder
			for node, seconds := range map[string]string{"N1": n1Seconds, "N2": "0", "N3": "0"} {
				answers.WriteString(`{"command":"restatectl metadata get --key nodes_config",` +
					`"at":"2026-12-23T04:00:00Z","through":"` + node + `","exit":0,"seconds":` + seconds + "},")
			}
			files["capture.json"].Data = bytes.Replace(files["capture.json"].Data, []byte(`"asked":[`),
				[]byte(`"asked":[`+answers.String()), 1)
		})
	}
	if got := facts.ConditionTexts(health.Assess(answeredAfter("0"))); got != toleratesFailureHeadline {
		t.Errorf("if all nodes reach etcd, the headline is %q, want %q", got, toleratesFailureHeadline)
	}
	s := answeredAfter("13")
	now := health.Assess(s)
	if len(now.Impaired) != 1 {
		t.Errorf("impaired nodes are %v, want only N1", now.Impaired)
	}
	if got, want := now.ImpairmentsOf(1), []health.Kind{health.FaultStoreUnreachable}; !slices.Equal(got, want) {
		t.Errorf("ImpairmentsOf(N1) = %v, want %v", got, want)
	}
	if got, want := health.Assess(s, 2).Partitions.Unavailable, []cluster.PartitionID{1, 3}; !slices.Equal(got, want) {
		t.Errorf("without N2, unavailable partitions are %v, want %v", got, want)
	}
}

// With many broken links in a large cluster, the assessment must not simulate every link for every
// partition.
func TestAssess_BoundsWorkForManyBrokenLinks(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const nodes = 200
	made := testcluster.Cluster{Nodes: nodes, Logs: 64}.FS().(fstest.MapFS)
	var rows, asked []string
	for by := 1; by <= nodes; by++ {
		var missed []string
		for of := 1; of <= nodes; of++ {
			state := "alive"
			if of == by+1 || of == by-1 {
				state = "dead"
				missed = append(missed,
					fmt.Sprintf("WARNING (partial results): N%d: External error: tcp connect error", of))
			}
			rows = append(rows, fmt.Sprintf(`{"seen_by":"N%d","plain_node_id":"N%d","gen_node_id":"N%d:2","state":%q}`,
				by, of, of, state))
		}
		asked = append(asked, fmt.Sprintf(`{"command":"restatectl sql --json SELECT 'N%d' AS reached_by, `+
			`count(*) FROM config","at":"2026-12-23T02:39:16Z","exit":0,"seconds":1,"error":%q}`,
			by, strings.Join(missed, " ")))
	}
	made["seen.json"] = &fstest.MapFile{Data: []byte("[" + strings.Join(rows, ",\n") + "]")}
	made["capture.json"] = &fstest.MapFile{Data: []byte(`{"captured_at":"2026-12-23T02:39:15Z","node":"N1","asked":[` +
		strings.Join(asked, ",\n") + "]}")}
	s, err := load.ReadFS("large", made, listFiles(made)...)
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	c := health.Assess(s)
	runtime.ReadMemStats(&after)
	if got, limit := after.Mallocs-before.Mallocs, uint64(10*nodes*nodes); got > limit {
		t.Errorf("Assess makes %d allocations, want at most %d", got, limit)
	}
	if len(c.Impaired) < nodes/2 {
		t.Errorf("%d of %d nodes are impaired, want at least half", len(c.Impaired), nodes)
	}
	if c.Service == health.ServiceAvailable {
		t.Errorf("service is available, want degraded or worse: %s", facts.ConditionTexts(c))
	}
}
