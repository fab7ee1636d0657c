//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/tidwall/gjson"
)

// frequentSnapshots is the TOML for a snapshot interval that a test reaches.
const frequentSnapshots = "worker.snapshots.snapshot-interval = \"10s\"\n"

// A leader with a snapshot interval trims its log without waiting for the other workers to get the
// repository. The next restart then moves a replica to a worker that cannot fetch the snapshot. For
// this reason, plans add the interval only after all workers have restarted with the destination.
// The trim delay is 1 s instead of 10 minutes, which stands for a round that takes longer than
// that.
func TestFirstRepository_IntervalNeedsDestinationOnAllWorkers(t *testing.T) {
	for _, test := range []struct {
		name, release      string
		allHaveDestination bool
		wantTrimGap        bool
	}{
		{"one-round", "1.8.1", false, true},
		{"second-round", "1.8.1", true, false},
		{"one-round-old-release", "1.7.12", false, true},
		{"second-round-old-release", "1.7.12", true, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			destination := newBucket(t, "127.0.0.1").settings()
			op := newOperator(Start(t, test.release, 3, ""), destination+frequentSnapshots)
			if test.allHaveDestination {
				op.restartAllGracefully(destination)
				op.WaitHealthy()
			}
			leader, follower, third := op.workersOfFirstPartition()
			op.mustRun(fmt.Sprint("partitions leadership pin 0 --node ", leader))
			op.ledger.watch(func() {
				op.restartWithRepository(leader)
				op.awaitRow("partition_state WHERE partition_id = 0 AND archived_log_lsn > 0")
				op.awaitRow("loglet_workers WHERE log_id = 0 AND trim_point > 0")
				if op.meetsTrimGap(follower) {
					t.Errorf("the trim broke the follower on N%d, which had caught up", follower)
				}

				op.Stop(follower)
				if got := op.meetsTrimGap(third); got != test.wantTrimGap {
					t.Errorf("the new replica on N%d stops at a trim gap: %t, want %t", third, got, test.wantTrimGap)
				}

				op.restartWithRepository(follower)
				op.awaitReplicas()
				op.restartWithRepository(third)
				op.WaitHealthy()
			})
			op.Eventually("read after the restarts", op.ledger.verify)
		})
	}
}

// A worker that has started with a destination takes the snapshot interval from its edited
// configuration file. Plans therefore ask for no second round of restarts.
func TestFirstRepository_IntervalInFileNeedsNoRestart(t *testing.T) {
	const trimmedLogs = "SELECT count(DISTINCT log_id) AS logs FROM loglet_workers WHERE trim_point > 0"
	for _, release := range []string{"1.8.1", "1.7.12"} {
		t.Run(release, func(t *testing.T) {
			destination := newBucket(t, "127.0.0.1").settings()
			op := newOperator(Start(t, release, 3, destination), destination+frequentSnapshots)
			op.ledger.watch(func() {
				time.Sleep(20 * time.Second) // two intervals
				op.await("no trim without an interval", showsCount(`"logs":0\b`, 1), "sql", "--json", trimmedLogs)
				edited := time.Now()
				for _, id := range op.nodeIDs() {
					op.editFile(id, op.repository)
				}
				showsAll := showsCount(fmt.Sprintf(`"logs":%d\b`, partitions), 1)
				op.await("an automatic trim of each log", showsAll, "sql", "--json", trimmedLogs)
				op.logf("all logs were trimmed %v after the edit", time.Since(edited).Round(time.Second))
			})
			op.verifyRebuild()
		})
	}
}

// workersOfFirstPartition returns the two replicas of partition 0, and the remaining one of three
// nodes.
func (c *Cluster) workersOfFirstPartition() (first, second, other int) {
	replicas := gjson.Get(c.mustRun("metadata get --key pp_epoch_0"), "current.replica_set").Array()
	if len(replicas) != 2 {
		c.t.Fatalf("partition 0 has the replicas %v, want two", replicas)
	}
	first, second = int(replicas[0].Int()), int(replicas[1].Int())
	return first, second, 1 + 2 + 3 - first - second
}

// restartWithRepository stops a node cleanly, edits its configuration file, and starts it.
func (op *operator) restartWithRepository(id int) {
	generation := op.generationOf(id)
	op.Stop(id)
	op.node(id).settings = op.repository
	op.reconfigure(id)
	op.awaitGeneration(id, generation)
}

// trimGapPattern matches the error of a replica that needs a snapshot, and has no repository.
var trimGapPattern = regexp.MustCompile(`due to a log gap .* no snapshot repository`)

// meetsTrimGap waits until the replica of partition 0 on a node is active, or the node has logged a
// trim gap that it cannot cross. It reports whether the latter happened.
func (c *Cluster) meetsTrimGap(id int) (hasGap bool) {
	query := fmt.Sprintf("SELECT replay_status FROM partition_state WHERE partition_id = 0 AND plain_node_id = 'N%d'", id)
	c.Eventually("see the replica start or fail", func() error {
		rows, _ := c.try("sql", "--json", query)
		if gjson.Get(rows, "0.replay_status").String() == "active" {
			return nil
		}
		log, err := os.ReadFile(c.Log(id))
		if hasGap = trimGapPattern.Match(log); !hasGap {
			return errors.Join(err, fmt.Errorf("its rows are %s", rows))
		}
		return nil
	})
	return hasGap
}
