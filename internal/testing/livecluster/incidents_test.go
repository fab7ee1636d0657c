//go:build live && unix

package livecluster

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"restate-lint/internal/testing/testincident"
	"restate-lint/snapshots/cluster"
)

// TestIncidents injects random faults while clients continuously probe every partition, and
// compares the outages that the clients saw with those that `restate-lint timeline` reconstructs
// from the server logs. Besides the variables of forEachSeed, it reads:
//
//	SERVER     the release of the servers; random if not set
//	INCIDENTS  a directory in which to keep the logs; KEEP if not set
//
// SEED=1 (Restate 1.6.2) has known, intermittent failures, seen in two of ten runs on a busy
// machine. When an isolated node returns and seals a log, the partition can be unavailable for 3 to
// 5 s, and the timeline misses that outage. Also, that release does not log its leaders, so the
// inferred end of a failover can be more than CoarseTolerance too early.
func TestIncidents(t *testing.T) {
	forEachSeed(t, func(t *testing.T, seed uint64) {
		random := rand.New(rand.NewPCG(seed, 1))
		server := []string{"1.6.2", "1.7.2", "1.7.12", "1.8.1"}[random.IntN(4)]
		if chosen := os.Getenv("SERVER"); chosen != "" {
			server = chosen
		}
		var settings []string
		for _, format := range []string{"pretty", "json", "compact"} {
			settings = append(settings, fmt.Sprintf("log-format = %q\n", format))
		}
		c := launchOn(newNetwork(t, seed), t, server, 3, settings, "--num-partitions", fmt.Sprint(partitions),
			"--log-replication", "2", "--partition-replication", "2")
		c.WaitHealthy()
		i := &incident{
			server:    server,
			trial:     &trial{T: t, Rand: random, Cluster: c, partitions: partitions, keys: make(map[uint64][]string)},
			responses: make(map[uint64][]time.Time),
		}
		i.Serve()
		i.findKeys()
		i.record("Restate %s", server)
		i.run()
	})
}

// An incident is a trial with clients that probe continuously.
type incident struct {
	*trial
	server    string // Restate release
	lock      sync.Mutex
	responses map[uint64][]time.Time // times of the responses, by partition
}

func (i *incident) run() {
	done, asking := make(chan struct{}), sync.WaitGroup{}
	for partition := range i.keys {
		asking.Go(func() { i.watch(partition, done) })
	}
	time.Sleep(15 * time.Second)
	for range 4 {
		i.injectFault()
		i.waitAvailable()
		time.Sleep(time.Duration(15+i.IntN(15)) * time.Second)
	}
	close(done)
	asking.Wait()
	i.compare()
}

// waitAvailable waits until all partitions respond. After the loss of all nodes, old releases need
// more than a minute for that.
func (i *incident) waitAvailable() {
	repaired := time.Now()
	for time.Since(repaired) < 5*time.Minute {
		time.Sleep(time.Second)
		i.lock.Lock()
		answered := 0
		for _, answers := range i.responses {
			if len(answers) > 0 && answers[len(answers)-1].After(repaired) && time.Since(answers[len(answers)-1]) < 2*time.Second {
				answered++
			}
		}
		i.lock.Unlock()
		if answered == len(i.keys) {
			return
		}
	}
	i.Error("not all partitions answer, although all was repaired five minutes ago")
}

// watch probes a partition five times a second, through each node in turn, until done is closed. It
// rotates keys, because requests with one key queue behind each other, even behind those that timed
// out during an outage.
func (i *incident) watch(partition uint64, done chan struct{}) {
	client := http.Client{Timeout: 2 * time.Second}
	var waiting sync.WaitGroup
	defer waiting.Wait()
	for turn := 0; ; turn++ {
		select {
		case <-done:
			return
		case <-time.After(200 * time.Millisecond):
		}
		key := i.keys[partition][turn%len(i.keys[partition])]
		waiting.Go(func() {
			for k := range i.nodes { // fail over to the next node if the connection is refused
				asked, node := time.Now(), i.nodes[(turn+k)%len(i.nodes)]
				response, err := client.Post(fmt.Sprintf("http://%s:%d/Greeter/%s/greet", node.host, node.ingress, key), "application/json", strings.NewReader(`"hello"`))
				if err == nil {
					response.Body.Close()
				}
				if err == nil && response.StatusCode == http.StatusOK {
					i.lock.Lock()
					i.responses[partition] = append(i.responses[partition], time.Now())
					i.lock.Unlock()
				}
				if err == nil || time.Since(asked) > time.Second {
					return
				}
			}
		})
	}
}

// injectFault injects one random fault and repairs it after 3 to 27 s.
func (i *incident) injectFault() {
	id := 1 + i.IntN(3)
	other := 1 + id%3
	away := time.Duration(3+i.IntN(25)) * time.Second
	pause := func(what string) {
		i.record("%s: %s for %v", time.Now().UTC().Format("15:04:05.000"), what, away)
		time.Sleep(away)
	}
	signal := func(id int, signal syscall.Signal) {
		if err := i.node(id).server.Process.Signal(signal); err != nil {
			i.Fatal(err)
		}
	}
	switch i.IntN(7) {
	case 0:
		i.Kill(id)
		pause(fmt.Sprintf("n%d killed", id))
		i.Restart(id)
	case 1:
		i.Kill(id)
		i.Kill(other)
		pause(fmt.Sprintf("n%d and n%d killed", id, other))
		i.Restart(id)
		time.Sleep(time.Duration(i.IntN(10)) * time.Second)
		i.Restart(other)
	case 2:
		i.Stop(id)
		pause(fmt.Sprintf("n%d stopped", id))
		i.Restart(id)
	case 3:
		signal(id, syscall.SIGSTOP)
		pause(fmt.Sprintf("n%d frozen", id))
		signal(id, syscall.SIGCONT)
	case 4:
		i.record("%s: all nodes restarted one after the other", time.Now().UTC().Format("15:04:05.000"))
		for id := range i.nodes {
			i.Stop(id + 1)
			i.Restart(id + 1)
			time.Sleep(time.Duration(5+i.IntN(10)) * time.Second)
		}
	case 5:
		for id := range i.nodes {
			i.Kill(id + 1)
		}
		pause("all nodes killed")
		for id := range i.nodes {
			i.Restart(id + 1)
		}
	case 6:
		for peer := range i.nodes {
			if peer+1 != id && !i.network.disconnect(id, peer+1) {
				return // needs root on Linux
			}
		}
		pause(fmt.Sprintf("n%d isolated", id))
		for peer := range i.nodes {
			if peer+1 != id {
				i.network.reconnect(id, peer+1)
			}
		}
	}
}

// compare checks the timeline of the server logs against the outages that the clients saw.
func (i *incident) compare() {
	dir := i.TempDir()
	if keep := cmp.Or(os.Getenv("INCIDENTS"), os.Getenv("KEEP")); keep != "" {
		dir = filepath.Join(keep, i.Name())
		if err := os.MkdirAll(dir, 0o750); err != nil {
			i.Fatal(err)
		}
	}
	truth := make(testincident.GroundTruth)
	for partition, answers := range i.responses {
		if failed := time.Since(answers[len(answers)-1]); failed > 5*time.Second {
			i.Errorf("partition %d has not answered for %v, although all was repaired", partition, failed)
		}
		for k := 1; k < len(answers); k++ {
			if answers[k].Sub(answers[k-1]) > testincident.MinRecordedOutage {
				truth[cluster.PartitionID(partition)] = append(truth[cluster.PartitionID(partition)],
					testincident.Outage{From: answers[k-1].UTC(), To: answers[k].UTC()})
			}
		}
	}
	saved, err := json.MarshalIndent(truth, "", "  ")
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "truth.json"), saved, 0o600)
	}
	for id := range i.nodes {
		log := i.Cluster.Log(id + 1)
		content, failure := os.ReadFile(log)
		if failure == nil {
			failure = os.WriteFile(filepath.Join(dir, filepath.Base(log)), content, 0o600)
		}
		err = errors.Join(err, failure)
	}
	if err != nil {
		i.Fatal(err)
	}
	i.T.Logf("without answers: %s", saved)
	mustFind := testincident.MinDetectableOutage(i.server)
	if i.server == "1.6.2" || i.server == "1.7.2" {
		mustFind = testincident.CoarseTolerance
	}
	truth.CheckLeaveOneOut(i.T, testincident.ParseLogs(i.T, dir), mustFind)
}
