package health_test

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
	if now := health.Assess(s).Metadata; now.State != health.NoRedundancy || now.Members != 4 || now.Quorum != 3 {
		t.Errorf("the metadata store is %+v", now)
	}
	if headline := facts.ConditionTexts(health.Assess(s)); !strings.Contains(headline,
		"N4 was removed, but still counts toward the metadata quorum.") {
		t.Errorf("the headline is %q", headline)
	}
	if then := health.Assess(s, 3).Metadata; then.State != health.Unavailable {
		t.Errorf("without N3 it is %+v", then)
	}
}

// N1 cannot reach etcd, while the other nodes can. When N2 was killed, N1 did not take over the
// partitions that N2 led.
func TestAssess_NodeWithoutStoreAccessCannotTakeOver(t *testing.T) {
	answeredAfter := func(n1Seconds string) *evidence.Capture {
		return networkSample(t, "etcd-cut-off-from-n1", func(files fstest.MapFS) {
			var answers strings.Builder
			for node, seconds := range map[string]string{"N1": n1Seconds, "N2": "0", "N3": "0"} {
				answers.WriteString(`{"command":"restatectl metadata get --key nodes_config","at":"2026-12-23T04:00:00Z","through":"` + node + `","exit":0,"seconds":` + seconds + "},")
			}
			files["capture.json"].Data = bytes.Replace(files["capture.json"].Data, []byte(`"asked":[`),
				[]byte(`"asked":[`+answers.String()), 1)
		})
	}
	if reached := health.Assess(answeredAfter("0")); facts.ConditionTexts(reached) != toleratesFailureHeadline {
		t.Errorf("all nodes reach etcd: %s, want %s", facts.ConditionTexts(reached), toleratesFailureHeadline)
	}
	s := answeredAfter("13")
	now := health.Assess(s)
	if len(now.Impaired) != 1 || !slices.Equal(now.ImpairmentsOf(1), []health.Kind{health.FaultStoreUnreachable}) {
		t.Errorf("impaired nodes are %+v", now.Impaired)
	}
	if then := health.Assess(s, 2); !slices.Equal(then.Partitions.Unavailable, []cluster.PartitionID{1, 3}) {
		t.Errorf("without N2, partitions %v stop, and %v are undecided", then.Partitions.Unavailable, then.Partitions.Unknown)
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
				state, missed = "dead", append(missed, fmt.Sprintf("WARNING (partial results): N%d: External error: tcp connect error", of))
			}
			rows = append(rows, fmt.Sprintf(`{"seen_by":"N%d","plain_node_id":"N%d","gen_node_id":"N%d:2","state":%q}`, by, of, of, state))
		}
		asked = append(asked, fmt.Sprintf(`{"command":"restatectl sql --json SELECT 'N%d' AS reached_by, count(*) FROM config","at":"2026-12-23T02:39:16Z","exit":0,"seconds":1,"error":%q}`,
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
	if allocations := after.Mallocs - before.Mallocs; allocations > 10*nodes*nodes {
		t.Errorf("it takes %d allocations", allocations)
	}
	if len(c.Impaired) < nodes/2 || c.Service == health.ServiceAvailable {
		t.Errorf("%d nodes are impaired: %s", len(c.Impaired), facts.ConditionTexts(c))
	}
}
