//go:build live && unix

package livecluster

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
)

// The metadata is in a bucket that stops responding, while N3 is down.
func TestDoubleFault_DeadNodeDoesNotHideSilentStore(t *testing.T) {
	for name, dropsPackets := range map[string]bool{"killed": false, "machine-lost": true} {
		t.Run(name, func(t *testing.T) {
			network := newNetwork(t, rand.Uint64())
			if network == nil {
				skipMissing(t, "network namespaces cannot be created")
			}
			c := newCluster(network, t, "1.8.1", 0)
			c.metadataBucket = newBucket(t, network.host(gateway))
			roles := []string{"admin", "http-ingress", "log-server", "worker"}
			c.startNodes(nodesWithRoles("", [][]string{roles, roles, roles}),
				"--log-replication", "2", "--partition-replication", "2")
			c.settle()
			c.Kill(3)
			for _, peer := range []int{1, 2, gateway} {
				if dropsPackets && !network.drop(allPackets, peer, 3) {
					skipMissing(t, "packets cannot be dropped")
				}
			}
			c.settle()
			c.metadataBucket.lock.Lock() // each request waits for this lock
			defer c.metadataBucket.lock.Unlock()

			report := checkCapture(c)
			if got := health.State(report.Get("health.metadata.state").Str); got != health.Unavailable {
				t.Errorf("the metadata store is %s, want %s", got, health.Unavailable)
			}
			if !report.Get("verdict.prohibition").Exists() {
				t.Error("the verdict has no prohibition, want one against restarts")
			}
			if got := report.Get("verdict.text").Str; !strings.Contains(got, "N3") {
				t.Errorf("the verdict is %q, want it to name N3", got)
			}
		})
	}
}

// A capture that begins as the Raft leader is killed may meet the election. It may call the store
// unavailable only if another client could not read it either.
func TestDoubleFault_ElectionIsOutageOnlyIfReadsFail(t *testing.T) {
	c := Start(t, "1.8.1", 3, "")
	leaderPattern := regexp.MustCompile(`Member +v\d+ +N(\d+)`)
	for range 5 {
		var leader int
		c.await("a Raft leader", func(output string) bool {
			match := leaderPattern.FindStringSubmatch(output)
			if match != nil {
				leader, _ = strconv.Atoi(match[1])
			}
			return match != nil
		}, "metadata-server", "list-servers")
		c.Kill(leader)
		failedReads := make(chan int, 1)
		go func() { failedReads <- c.countFailedStoreReads() }()
		state := health.State(checkCapture(c).Get("health.metadata.state").Str)
		if failed := <-failedReads; state == health.Unavailable && failed == 0 {
			t.Errorf("without N%d, the metadata store is called unavailable, but it responded at once", leader)
		}
		c.Restart(leader)
		c.WaitHealthy()
	}
}

// countFailedStoreReads reads from the metadata store until it responds within a second, for at most
// a minute, and returns the number of reads before that.
func (c *Cluster) countFailedStoreReads() (failed int) {
	for began := time.Now(); time.Since(began) < time.Minute; failed++ {
		if _, err := c.tryWithin(time.Second, "metadata", "get", "--key", "nodes_config"); err == nil {
			c.t.Logf("the store responded after %v and %d failed reads", time.Since(began).Round(time.Millisecond), failed)
			break
		}
	}
	return failed
}

// checkCapture captures the cluster through all its addresses, and returns its JSON report.
func checkCapture(c *Cluster) gjson.Result {
	c.t.Helper()
	answer, err := recording.Ask(c.Capture("sh"), "check")
	if err != nil {
		c.t.Fatal(err)
	}
	report := gjson.GetBytes(answer.JSON, "captures.0")
	c.t.Logf("metadata %s; %s", report.Get("health.metadata.state"), report.Get("verdict.text"))
	return report
}
