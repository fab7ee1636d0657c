//go:build live && unix

package livecluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/recording"
)

// beyondClockMargin exceeds the difference between clocks that the rule snapshot-ahead-of-log allows.
const beyondClockMargin = 70 * time.Second

// outgrowsSnapshots returns a set-up that restores a backup from before the newest snapshots, and then
// writes to the given partitions until their logs have grown past those snapshots.
func outgrowsSnapshots(ids ...int) func(*operator) {
	return func(op *operator) {
		op.restoreOldBackupAfter(beyondClockMargin)
		for _, id := range ids {
			latest, err := os.ReadFile(filepath.Join(op.bucket.download(op.t), fmt.Sprint(id), "latest.json"))
			var snapshot struct {
				LSN uint64 `json:"min_applied_lsn"`
			}
			if err = errors.Join(err, json.Unmarshal(latest, &snapshot)); err != nil {
				op.t.Fatal(err)
			}
			hasOutgrown := func(r replicaStatus) bool { return r.Partition == id && r.Applied > snapshot.LSN }
			for !slices.ContainsFunc(op.replicaStatuses(), hasOutgrown) {
				for range 50 {
					op.Eventually("write", func() error { return op.ledger.write(id, op.ingresses(), clientPatience) })
				}
			}
		}
	}
}

// endsOldSnapshots returns the run for snapshots from before a restore. The gate must refuse, and the
// plan must have the given action. After the all-clear, every write since the restore must survive a
// rebuild of all replicas, and the loss of each node.
func endsOldSnapshots(kind actions.Kind) func(*operator) {
	return func(op *operator) {
		op.mustProgress, op.invariant = true, op.captureRepository
		op.settle()
		op.captureRepository()
		op.judge(&recording.Entry{
			Question: []string{"whatif", "--without", "N2"}, Capture: op.capture(),
			Expected: recording.Expectation{Verdict: recording.NotClear},
		})
		op.repair(check, recording.Expectation{Verdict: recording.NotClear, Finding: lint.RuleSnapshotAheadOfLog, Action: kind})
	}
}

// captureRepository makes the next captures include the repository in use, as it is now.
func (op *operator) captureRepository() {
	dir := op.bucket.download(op.t)
	if strings.Contains(op.repository, "bucket/new") {
		dir = filepath.Join(filepath.Dir(dir), "new")
	}
	op.captureFlags = []string{"--snapshots", dir}
}

// Like a restore, these events leave a snapshot beside a young sequencer, or beside replicas that have
// not created it. The test makes no recording, because it takes many captures and no step.
func TestSnapshotAheadOfLog_IsNotReportedWithoutRestore(t *testing.T) {
	_, err := scenario{nodes: 3, run: func(op *operator) {
		judge := func(state string) {
			archive := op.capture()
			answer, err := recording.Ask(archive, check...)
			if err != nil {
				productFault("%s: %w", state, err)
			}
			op.logf("%s: %v", state, answer)
			if slices.Contains(answer.Rules("error", "warning", "note"), lint.RuleSnapshotAheadOfLog) {
				productFault("%s: the report finds a restore", state)
			}
		}
		judgeTwice := func(state string) {
			op.captureRepository()
			judge(state + " with the repository")
			op.captureFlags = nil
			judge(state)
		}
		snapshot := func() {
			op.writeRounds(2)
			op.mustRun("snapshots create")
			op.writeRounds(2)
		}
		op.ledger.watch(func() {
			for _, id := range op.nodeIDs() {
				snapshot()
				op.Stop(id) // its replicas move
				op.settle()
				judgeTwice(fmt.Sprintf("N%d stopped after a snapshot", id))
				op.Restart(id)
				op.WaitHealthy()
				judgeTwice(fmt.Sprintf("N%d restarted", id))
			}
		})
		// With frozen placements, the replica sets become older than the sequencers.
		op.settle()
		op.mustRun("partitions placement freeze 0-3 --reason test")
		snapshot()
		op.Freeze(2)
		time.Sleep(beyondClockMargin)
		op.Thaw(2)
		op.WaitHealthy()
		judgeTwice("N2 was paused")
		op.restartTogether(func(int) {})
		op.WaitHealthy()
		op.writeRounds(2)
		judgeTwice("all restarted")
		op.ledger.watch(func() {
			ctx, stop := context.WithCancel(op.t.Context())
			var creating sync.WaitGroup
			defer creating.Wait()
			defer stop()
			creating.Go(func() {
				for ; ctx.Err() == nil; time.Sleep(time.Second) {
					_, _ = op.try("snapshots", "create")
				}
			})
			for range 3 {
				judge("snapshots during the capture")
			}
		})
		op.restartTogether(func(int) {})
		op.WaitHealthy()
		for _, skew := range []time.Duration{time.Minute, -time.Minute} {
			snapshot()
			op.skewClock(1, skew)
			judgeTwice(fmt.Sprint("a clock went off by ", skew))
			_, _ = op.tryWithin(20*time.Second, "snapshots", "create")
			op.skewClock(1, 0)
			op.WaitHealthy()
			judgeTwice(fmt.Sprint("a clock was off by ", skew))
		}
	}}.play(t)
	if errors.Is(err, errNotRun) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
}
