//go:build live && unix

package livecluster

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/cluster"
)

// persistentState returns the tails of all loglets, the applied LSNs and the versions of all
// metadata documents. Restate 1.6 does not show the tails.
func (c *Cluster) persistentState(version string) (state string) {
	c.t.Helper()
	requests := [][]string{{"sql", "--json", "SELECT partition_id, plain_node_id, applied_log_lsn FROM partition_state ORDER BY 1, 2"}}
	if !strings.HasPrefix(version, "1.6.") {
		requests = append(requests,
			[]string{"sql", "--json", "SELECT loglet_id, plain_node_id, local_tail, is_sealed FROM loglet_workers ORDER BY 1, 2"})
	}
	for _, key := range []string{"nodes_config", "bifrost_config", "partition_table", "pp_epoch_0", "pp_epoch_1", "pp_epoch_2", "pp_epoch_3"} {
		requests = append(requests, []string{"metadata", "get", "--key", key})
	}
	for _, request := range requests {
		output, err := c.try(request...)
		if err != nil {
			c.t.Fatal(err)
		}
		if request[0] == "metadata" {
			output = request[3] + documentVersionPattern.FindString(output)
		}
		state += output + "\n"
	}
	return state
}

var documentVersionPattern = regexp.MustCompile(`(?m)^  "version": \d+`)

// waitIdle waits until the persistent state has not changed for 10 s, and returns it.
func (c *Cluster) waitIdle(version string) (state string) {
	c.t.Helper()
	c.Eventually("see an idle cluster", func() error {
		before := c.persistentState(version)
		time.Sleep(10 * time.Second)
		if state = c.persistentState(version); state != before {
			return fmt.Errorf("the state changed from\n%s\nto\n%s", before, state)
		}
		return nil
	})
	return state
}

// withoutCurl returns a directory with the programs that the capture script needs apart from
// restatectl.
func withoutCurl(t *testing.T) string {
	dir := t.TempDir()
	for _, name := range strings.Fields("awk cat date grep head mkdir mkfifo mktemp rm sed sh sleep sort tar timeout tr") {
		program, err := exec.LookPath(name)
		if err == nil {
			err = os.Symlink(program, filepath.Join(dir, name))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// The samples and the reads write nothing, on old and new releases. They observe progress under
// load, and the samples need no curl.
func TestCapture_ObservesWithoutWriting(t *testing.T) {
	for i, version := range []string{"1.6.2", "1.8.1"} {
		t.Run(version, func(t *testing.T) {
			// Restate 1.6 does not report its ingress port, so all nodes need the same one.
			network := newNetwork(t, uint64(240+i))
			if network == nil {
				skipMissing(t, "network namespaces need root on Linux")
			}
			c := launchOn(network, t, version, 3, make([]string, 3),
				"--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "2")
			c.WaitHealthy()
			check := func(when, path string, ingresses, observed int) {
				t.Helper()
				capture, err := c.runScript("dash", path, c.captureScript())
				if err != nil {
					t.Fatal(err)
				}
				st := checkStatus(t, capture)
				if st.Service != health.ServiceAvailable {
					t.Errorf("%s: the service is %s (%s), want available", when, st.Service, st.Summary())
				}
				if len(st.Ingresses) != ingresses {
					t.Errorf("%s: the ingresses are %+v, want %d", when, st.Ingresses, ingresses)
				}
				if st.Observed == nil {
					t.Errorf("%s: Observed is nil, want observations", when)
					return
				}
				if got := len(st.Observed.Partitions); got != observed {
					t.Errorf("%s: %d partitions were observed, want %d: %+v", when, got, observed, st.Observed)
				}
			}
			before := c.waitIdle(version)
			check("idle", os.Getenv("PATH"), 3, 0)
			time.Sleep(3 * time.Second) // the statuses of processors are cached
			if after := c.persistentState(version); after != before {
				t.Errorf("the capture changed the cluster from\n%s\nto\n%s", before, after)
			}

			newLedger(c).watch(func() {
				check("under load", os.Getenv("PATH"), 3, partitions)
				check("under load, without curl", withoutCurl(t), 0, partitions)
			})
			if c.persistentState(version) == before {
				t.Error("requests do not change the state that the test compares")
			}
		})
	}
}

// The samples and the reads add at most 4 s and half of the size to the capture of a healthy
// cluster with 128 partitions. The test measures time, so it should run alone.
func TestCapture_CostOfObservations(t *testing.T) {
	const count = 128
	c := launch(t, "1.8.1", 3, make([]string, 3), "--num-partitions", fmt.Sprint(count), "--log-replication", "2", "--partition-replication", "2")
	c.await("all leaders", showsCount(fmt.Sprintf(`"leaders":%d,"late":0,`, count), 1), "sql", "--json", stateQuery)
	c.waitIdle("1.8.1")

	baseline := bytes.Replace(c.captureScript("--no-ingress-reads"), []byte("\tchoose_observers\n"), []byte("\t: >\"$work/observers\"\n"), 1)
	var fastest [2]time.Duration
	var captures [2][]byte
	for range 3 {
		for i, script := range [][]byte{baseline, c.captureScript()} {
			start := time.Now()
			capture, err := c.runScript("sh", os.Getenv("PATH"), script)
			if err != nil {
				t.Fatal(err)
			}
			took := time.Since(start)
			fastest[i], captures[i] = min(cmp.Or(fastest[i], took), took), capture
		}
	}
	t.Logf("without observations: %v and %d bytes; with them: %v and %d bytes", fastest[0], len(captures[0]), fastest[1], len(captures[1]))
	if limit := fastest[0] + 4*time.Second; fastest[1] > limit {
		t.Errorf("the capture with observations took %v, want at most %v", fastest[1], limit)
	}
	if limit := 3 * len(captures[0]) / 2; len(captures[1]) > limit {
		t.Errorf("the capture with observations has %d bytes, want at most %d", len(captures[1]), limit)
	}
	if st := checkStatus(t, captures[0]); st.Observed != nil {
		t.Error("the baseline has observations")
	}
	var nodes []cluster.NodeID
	st := checkStatus(t, captures[1])
	for _, ingress := range st.Ingresses {
		nodes = append(nodes, ingress.Node)
	}
	if st.Service != health.ServiceAvailable {
		t.Errorf("the service is %s (%s), want available", st.Service, st.Summary())
	}
	if want := []cluster.NodeID{1, 2, 3}; !slices.Equal(nodes, want) {
		t.Errorf("the reads went through %v, want %v", nodes, want)
	}
	if got := bytes.Count(captures[1], []byte(`"responded"`)); got != 3*count {
		t.Errorf("%d reads responded, want %d", got, 3*count)
	}
}

// checkStatus returns the health that `restate-lint check` reports for a capture.
func checkStatus(t *testing.T, capture []byte) *recording.Health {
	t.Helper()
	answer, err := recording.Ask(capture, check...)
	if err != nil {
		t.Fatal(err)
	}
	return &answer.Health
}
