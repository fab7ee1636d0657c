//go:build live && unix

package livecluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
)

// A partition with three replicas is under traffic. Its leader has to wait while the follower that
// is next lags, but not while the other one does. Restate then elects the follower that was next.
func TestElection_GateWaitsOnlyForNextLeader(t *testing.T) {
	c := launch(t, "1.8.1", 3, []string{"", "", ""},
		"--num-partitions", fmt.Sprint(partitions), "--log-replication", "2", "--partition-replication", "3")
	c.await("all replicas", showsCount(fmt.Sprintf(`"late":0,"replicas":%d`, 3*partitions), 1),
		"sql", "--json", stateQuery)
	op := newOperator(c, "")
	op.settle()
	set := gjson.Get(op.must("metadata", "get", "--key", "pp_epoch_0"), "current.replica_set").Array()
	if len(set) != 3 {
		t.Fatalf("partition 0 has the replicas %v, want three", set)
	}
	other, next, leader := int(set[0].Int()), int(set[1].Int()), int(set[2].Int())
	if got := op.awaitLeaderOtherThan(0); got != leader {
		t.Fatalf("N%d leads, want the last of the replicas %v", got, set)
	}
	op.withHotPartition(0, func() {
		release := op.holdBack(next, 0)
		op.awaitLag(0)
		op.requireGateAnswer(leader, health.Wait)
		release()
		op.awaitFollowers()

		op.holdBack(other, 0)
		op.awaitLag(0)
		op.requireGateAnswer(leader, health.Yes)
		began := time.Now()
		op.Stop(leader)
		if got := op.awaitLeaderOtherThan(leader); got != next {
			t.Errorf("Restate elected N%d of the replicas %v, want N%d", got, set, next)
		}
		t.Logf("the replicas %v had a new leader within %v of the stop", set, time.Since(began))
	})
	op.Eventually("find all acknowledged writes", op.ledger.verify)
}

// requireGateAnswer takes a capture, on which the stop of node id must get the answer want.
func (op *operator) requireGateAnswer(id int, want health.Answer) {
	op.t.Helper()
	answer, err := recording.Ask(op.capture(), "whatif", "--without", fmt.Sprint("N", id))
	if err != nil {
		op.t.Fatal(err)
	}
	if got := health.Answer(gjson.GetBytes(answer.JSON, "answer").Str); got != want {
		op.t.Fatalf("the stop of N%d got the answer %s, want %s:\n%s", id, got, want, answer.JSON)
	}
	op.logf("the stop of N%d got %s: %s", id, want, gjson.GetBytes(answer.JSON, "before.conditions|@ugly"))
}

// awaitLeaderOtherThan returns the leader of partition 0, once that is not the node former.
func (c *Cluster) awaitLeaderOtherThan(former int) (leader int) {
	c.t.Helper()
	c.Eventually("see a leader of partition 0", func() error {
		statuses := c.replicaStatuses()
		for _, r := range statuses {
			if r.Partition == 0 && r.IsLeader && r.Node != former {
				leader = r.Node
				return nil
			}
		}
		return fmt.Errorf("the replicas are %+v", statuses)
	})
	return leader
}

// A new leader needs a new segment, so the gate closes while the log metadata is at its size limit.
// A higher limit in the configuration files opens it, and a restart is then harmless.
func TestElection_NeedsRoomInLogMetadata(t *testing.T) {
	limit := func(size string) string { return fmt.Sprintf("networking.message-size-limit = %q\n", size) }
	op := newOperator(Start(t, "1.8.1", 3, limit("8 KiB")), "")
	op.settle()
	op.withHotPartition(0, func() {
		op.Eventually("fill the log metadata", func() error {
			logs := gjson.Get(op.must("metadata", "get", "--key", "bifrost_config"), "@ugly").Raw
			if len(logs)*7/8 > 8<<10*96/100 {
				return nil
			}
			op.must("logs", "reconfigure", "--log-id", "0")
			return fmt.Errorf("it has %d bytes of JSON", len(logs))
		})
	})
	op.requireGateAnswer(1, health.No)
	for _, id := range op.nodeIDs() {
		op.editFile(id, limit("1 MiB"))
	}
	op.await("the new limit", showsCount("1.0 MiB", 3),
		"sql", "--json", "SELECT value FROM config WHERE key = 'networking.message-size-limit'")
	op.requireGateAnswer(1, health.Yes)
	op.Stop(1)
	op.Restart(1)
	op.WaitHealthy()
	op.Eventually("find all acknowledged writes", op.ledger.verify)
}
