//go:build live && unix

package livecluster

import (
	"archive/tar"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"math/big"
	"math/bits"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// TestTrials kills nodes of random clusters, and compares the partitions that stay available with
// the prediction of `restate-lint whatif` from a capture made just before. KEEP names a directory
// for the captures, in the format of analyze/health/testdata/trials.
func TestTrials(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) { newTrial(t, seed, nil).run() })
}

// forEachSeed runs a subtest for each of TRIALS consecutive seeds (default 1), starting at SEED
// (default: the current time).
func forEachSeed(t *testing.T, run func(*testing.T, uint64)) {
	t.Helper()
	trials, seed := 1, uint64(time.Now().Unix())
	for name, read := range map[string]func(string) error{
		"TRIALS": func(value string) (err error) { trials, err = strconv.Atoi(value); return err },
		"SEED":   func(value string) (err error) { seed, err = strconv.ParseUint(value, 10, 64); return err },
	} {
		if value := os.Getenv(name); value != "" && read(value) != nil {
			t.Fatalf("%s is %q, not a number", name, value)
		}
	}
	for range trials {
		t.Run(fmt.Sprintf("SEED=%d", seed), func(t *testing.T) { run(t, seed) })
		seed++
	}
}

// TestGrayFailureTrials is like TestTrials, but first impairs one or two nodes. FAULT selects keys
// of grayFailures, separated by commas.
func TestGrayFailureTrials(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) {
		trial := newTrial(t, seed, newNetwork(t, seed))
		trial.grayFailure = true
		trial.run()
	})
}

// A trial is one randomly configured cluster.
type trial struct {
	*testing.T
	*rand.Rand
	*Cluster
	seed        uint64
	partitions  int
	keys        map[uint64][]string // some keys of each partition
	bucket      *bucket
	grayFailure bool          // inject a gray failure before killing nodes
	trimGap     bool          // a trim gap keeps new replicas from starting
	oneCopy     bool          // log replication is 1
	killed      int           // number of nodes killed at once
	patience    time.Duration // timeout of invoke; 0 means 10 s
	history     []string
}

func (t *trial) record(format string, args ...any) {
	t.history = append(t.history, fmt.Sprintf(format, args...))
	t.T.Log(t.history[len(t.history)-1])
}

func (t *trial) oneIn(n int) bool { return t.IntN(n) == 0 }

func newTrial(test *testing.T, seed uint64, network *network) *trial {
	t := &trial{
		T:      test,
		Rand:   rand.New(rand.NewPCG(seed, 0)),
		seed:   seed,
		keys:   make(map[uint64][]string),
		bucket: newBucket(test, network.host(gateway)),
	}
	nodes := 3 + t.IntN(4)
	t.partitions = 4 + t.IntN(5)
	metadata := []int{1, 3, 3, nodes, nodes}[t.IntN(5)]
	admins, zones := nodes, 0
	if t.oneIn(2) {
		admins = 1 + t.IntN(2)
	}
	if t.oneIn(3) {
		zones = 2 + t.IntN(2)
	}
	logs, replicas := fmt.Sprint(1+t.IntN(min(3, nodes-1))), fmt.Sprint(1+t.IntN(3))
	if zones > 0 {
		logs, replicas = "{zone: 2}", "{zone: 2}"
	}
	t.oneCopy = logs == "1"
	provision := []string{"--num-partitions", fmt.Sprint(t.partitions), "--log-replication", logs, "--partition-replication", replicas}
	if t.oneIn(2) { // with larger nodesets, a log can be writable but impossible to seal
		provision = append(provision, "--log-default-nodeset-size", fmt.Sprint(nodes))
	}
	var settings []string
	for i := range nodes {
		roles := []string{"http-ingress", "worker", "log-server"}
		if i == nodes-1 && nodes > 3 && t.oneIn(3) {
			roles = roles[:1+t.IntN(2)]
		}
		if i < admins {
			roles = append(roles, "admin")
		}
		if i < metadata {
			roles = append(roles, "metadata-server")
		}
		text := fmt.Sprintf("roles = [\"%s\"]\n", strings.Join(roles, `", "`))
		if zones > 0 {
			text += fmt.Sprintf("location = \"region.z%d\"\n", i%zones)
		}
		settings = append(settings, text+t.bucket.settings())
	}
	t.record("%d nodes, metadata servers N1 to N%d, admins N1 to N%d, %d zones, last one with %s: provision %s",
		nodes, metadata, admins, zones, strings.Split(settings[nodes-1], "\n")[0], strings.Join(provision, " "))
	t.Cluster = launchOn(network, test, "1.8.1", metadata, settings, provision...)
	return t
}

func (t *trial) run() {
	t.Serve()
	t.findKeys()
	t.waitForAll()
	if t.oneIn(3) {
		t.trim()
	}
	if t.oneIn(2) {
		t.failOver()
	}
	var impaired []int
	var before []cluster.PartitionID
	if t.grayFailure {
		impaired = t.impair()
		// only admin nodes serve SQL queries
		able := slices.DeleteFunc(t.running(), func(n *node) bool { return !strings.Contains(n.settings, `"admin"`) })
		if len(able) == 0 {
			t.Skip("no admin node is running")
		}
		if t.network != nil && t.oneIn(2) {
			t.captureNode = 1 + slices.Index(t.nodes, able[t.IntN(len(able))])
			t.record("captured on N%d", t.captureNode)
		}
		before = t.unavailable()
	}
	capture := t.capture()
	killed := slices.DeleteFunc(t.Perm(len(t.nodes)), func(i int) bool { return slices.Contains(impaired, i) })
	killed = killed[:1+t.IntN(min(4, len(killed)))]
	if t.grayFailure {
		killed = killed[:1]
	}
	slices.Sort(killed)
	var names []cluster.NodeID
	for _, i := range killed {
		names = append(names, cluster.NodeID(i+1))
		_ = t.nodes[i].server.Process.Kill()
	}
	for _, i := range killed {
		t.Kill(i + 1)
	}
	if len(t.running()) == 0 {
		t.Skip("no node is left")
	}
	t.killed = len(names)
	t.record("killed %v", names)
	now, prediction := t.whatIf(capture, names)
	if t.grayFailure && !t.predicted(now, before, impaired) {
		t.Errorf("partitions %v did not answer, and check said %v (undecided: %v)", before, now.Partitions.Unavailable,
			now.Partitions.Unknown)
	}
	time.Sleep(22 * time.Second)
	// Failover takes longer on a busy machine, so measure again after a mismatch.
	var stopped []cluster.PartitionID
	var majority, agree bool
	for range 3 {
		stopped, majority = t.unavailable(), t.hasMetadataQuorum()
		if agree = t.predicted(prediction, stopped, impaired) &&
			(t.grayFailure || majority == (prediction.Metadata.State != health.Unavailable)); agree {
			break
		}
		t.record("partitions %v stopped, metadata majority: %v", stopped, majority)
	}
	capture.Comment = fmt.Appendf(nil, "# SEED=%d: %s\nkilled: %s\nmetadata: %v\nstopped: %s\nbefore: %s\n",
		t.seed, strings.Join(t.history, "; "), strings.Trim(fmt.Sprint(names), "[]"), majority,
		strings.Trim(fmt.Sprint(stopped), "[]"), strings.Trim(fmt.Sprint(before), "[]"))
	if keep := os.Getenv("KEEP"); keep != "" {
		name := filepath.Join(keep, fmt.Sprintf("%d.txtar", t.seed))
		if err := os.WriteFile(name, txtar.Format(capture), 0o600); err != nil {
			t.Error(err)
		}
		t.T.Log("the capture is in", name)
	}
	if !agree {
		t.Errorf("without %v, partitions %v stopped, and whatif said %v (undecided: %v); metadata majority: %v, and whatif said %s; KEEP=DIRECTORY keeps the capture",
			names, stopped, prediction.Partitions.Unavailable, prediction.Partitions.Unknown, majority, prediction.Metadata.State)
	}
}

// predicted reports whether a status named the partitions that became unavailable. An unknown state
// is accepted after a gray failure, after several simultaneous failures (the order of detection
// matters), and with a log replication of 1. A node with a wrong advertised address may still lead,
// although the status must not count on that.
func (t *trial) predicted(status *remediation.Diagnosis, stopped []cluster.PartitionID, impaired []int) bool {
	if !t.grayFailure && (t.killed < 2 && !t.oneCopy || status.Metadata.State == health.Unavailable) && len(status.Partitions.Unknown) > 0 {
		return false
	}
	if status.Basis == health.SingleObserver { // an isolated observer knows nothing of the others
		return true
	}
	leads := slices.ContainsFunc(impaired, func(i int) bool { return t.nodes[i].advertised != "" })
	for id := range cluster.PartitionID(t.partitions) {
		state := status.Partitions.State(id)
		if failed := slices.Contains(stopped, id); failed && state != health.Unavailable && state != health.Unknown ||
			!failed && state == health.Unavailable && !leads {
			return false
		}
	}
	return true
}

// findKeys finds keys of every partition. An invocation id begins with the hash of its key,
// little-endian and in base 62.
func (t *trial) findKeys() {
	t.Eventually("find keys of all partitions", func() error {
		for i := range 20 * t.partitions {
			key := fmt.Sprintf("key-%d", i)
			id, err := t.invoke(t.nodes[0], key)
			if err != nil {
				return err
			}
			hash, _ := new(big.Int).SetString(strings.TrimPrefix(id, "inv_1")[:11], 62)
			partition, _ := bits.Mul64(bits.ReverseBytes64(hash.Uint64()), uint64(t.partitions))
			t.keys[partition] = append(t.keys[partition], key)
		}
		if len(t.keys) < t.partitions {
			return fmt.Errorf("there are keys of %d partitions only", len(t.keys))
		}
		return nil
	})
}

// invoke sends one request, with an optional header name and value, and returns the invocation id.
func (t *trial) invoke(n *node, key string, header ...string) (string, error) {
	request, err := http.NewRequest(http.MethodPost,
		fmt.Sprintf("http://%s:%d/Greeter/%s/greet", n.host, n.ingress, key), strings.NewReader(`"hello"`))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	if len(header) == 2 {
		request.Header.Set(header[0], header[1])
	}
	response, err := (&http.Client{Timeout: cmp.Or(t.patience, 10*time.Second)}).Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", response.Status, text)
	}
	return response.Header.Get("X-Restate-Id"), err
}

// unavailable returns the partitions that respond through no node.
func (t *trial) unavailable() []cluster.PartitionID {
	answered := make([]bool, t.partitions)
	var asking sync.WaitGroup
	var lock sync.Mutex
	for partition, keys := range t.keys {
		key := keys[0]
		for _, n := range t.running() {
			asking.Go(func() {
				_, err := t.invoke(n, key)
				lock.Lock()
				defer lock.Unlock()
				answered[partition] = answered[partition] || err == nil
			})
		}
	}
	asking.Wait()
	failed := []cluster.PartitionID{}
	for partition, ok := range answered {
		if !ok {
			failed = append(failed, cluster.PartitionID(partition))
		}
	}
	return failed
}

func (t *trial) hasMetadataQuorum() bool {
	_, err := t.try("metadata", "get", "--key", "nodes_config")
	return err == nil
}

func (t *trial) waitForAll() {
	t.Eventually("get answers from all partitions after "+t.history[len(t.history)-1], func() error {
		if failed := t.unavailable(); len(failed) > 0 {
			return fmt.Errorf("partitions %v are unavailable", failed)
		}
		return t.checkStable()
	})
}

// checkStable returns an error while nodes join or leave, or replicas are catching up.
func (t *trial) checkStable() error {
	want := fmt.Sprintf(`[{"alive":%d,"leaders":%d,"late":0}]`, len(t.running()), t.partitions)
	got, err := t.try("sql", "--json", fmt.Sprintf(`SELECT (SELECT count(*) FROM nodes WHERE state = 'alive') AS alive,
		(SELECT count(DISTINCT partition_id) FROM partition_state WHERE lower(effective_mode) = 'leader') AS leaders,
		(SELECT count(*) FROM partition_state WHERE replay_status <> 'active' AND %t) AS late`, !t.trimGap))
	if err == nil && strings.TrimSpace(got) != want {
		err = fmt.Errorf("it is %s, not %s", got, want)
	}
	return err
}

// failOver kills a node so that leaders and sequencers move. The node may stay down.
func (t *trial) failOver() {
	id := 1 + t.IntN(len(t.nodes))
	t.Kill(id)
	time.Sleep(time.Duration(8+t.IntN(10)) * time.Second)
	if len(t.unavailable()) == 0 && t.oneIn(4) {
		t.record("N%d was dead before", id)
		return
	}
	t.record("N%d was dead for some time", id)
	t.Restart(id)
	t.waitForAll()
	time.Sleep(time.Duration(t.IntN(20)) * time.Second)
}

// trim trims all logs, and may then remove the snapshots from the repository.
func (t *trial) trim() {
	t.Eventually("create snapshots", func() error {
		_, err := t.try("snapshots", "create", "--trim-log")
		return err
	})
	t.Eventually("trim all logs", func() error {
		got, err := t.try("sql", "--json", "SELECT count(DISTINCT log_id) AS trimmed FROM loglet_workers WHERE trim_point > 0")
		if want := fmt.Sprintf(`[{"trimmed":%d}]`, t.partitions); err == nil && strings.TrimSpace(got) != want {
			err = fmt.Errorf("it is %s, not %s", got, want)
		}
		return err
	})
	if t.oneIn(2) {
		t.record("the logs are trimmed, and only partition 0 has a snapshot")
		t.bucket.clear()
		t.trimGap = true
		return
	}
	t.record("the logs are trimmed")
}

// capture returns a capture with the documents of the snapshot repository. It retries while
// placement changes during the capture.
func (t *trial) capture() *txtar.Archive {
	moving := func() string {
		state, _ := t.try("sql", "--json", "SELECT partition_id, plain_node_id, effective_mode FROM partition_state ORDER BY 1, 2")
		logs, _ := t.try("metadata", "get", "--key", "bifrost_config")
		return state + logs
	}
	archive := new(txtar.Archive)
	for range 5 {
		before := moving()
		files := tar.NewReader(bytes.NewReader(t.Capture("sh")))
		for archive.Files = nil; ; {
			header, err := files.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			if header.Typeflag == tar.TypeReg {
				data, err := io.ReadAll(files)
				if err != nil {
					t.Fatal(err)
				}
				_, name, _ := strings.Cut(header.Name, "/")
				archive.Files = append(archive.Files, txtar.File{Name: name, Data: data})
			}
		}
		if before == moving() {
			break
		}
	}
	archive.Files = append(archive.Files, t.bucket.documents()...)
	return archive
}

// whatIf returns the status of the captured cluster, and its predicted status without the killed
// nodes.
func (t *trial) whatIf(capture *txtar.Archive, killed []cluster.NodeID) (before, after *remediation.Diagnosis) {
	fsys, err := txtar.FS(capture)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, file := range capture.Files {
		names = append(names, file.Name)
	}
	s, err := load.Read("trial", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	return remediation.Diagnose(s), remediation.Diagnose(s, killed...)
}
