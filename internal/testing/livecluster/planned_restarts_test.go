//go:build live && unix

package livecluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/recording"
)

const (
	// minRandomCaptures is the number of captures below which a run proves too little.
	minRandomCaptures = 50
	// failoverPause is the time between two acknowledgements above which a write has waited for a
	// failover. A retry through another ingress takes less.
	failoverPause = time.Second
)

// networkFaults are the conditions that blame the network, or the identity of a node.
var networkFaults = []health.Kind{
	health.FaultPartitioned, health.FaultUnreachable, health.FaultFlaky, health.FaultClockSkew,
	health.FaultGenerationReused, health.FaultStoreUnreachable,
}

// A randomCapture is an archive, with the period in which it was made.
type randomCapture struct {
	archive      []byte
	began, ended time.Time
}

// Under load, each node restarts five times, one is replaced, and docs/rolling-restart.sh restarts
// the rest. No capture made meanwhile may raise a false alarm.
func TestPlannedRestarts_RaiseNoFalseAlarm(t *testing.T) {
	_, err := scenario{nodes: 3, run: func(op *operator) {
		op.judgeRandomCaptures(op.captureAtRandom(func() {
			op.ledger.watch(op.restartEachFiveTimes)
			op.ledger.watch(op.replaceN1)
			op.ledger.watch(func() { op.restartByScript("n2 n3 n4") })
		}))
	}}.play(t)
	if errors.Is(err, errNotRun) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
}

// restartEachFiveTimes restarts one node after the other. The last restart of each is a kill, as
// when a pod exceeds its grace period.
func (op *operator) restartEachFiveTimes() {
	for _, id := range op.nodeIDs() {
		for _, stop := range []func(int){op.Stop, op.Stop, op.Stop, op.Stop, op.Kill} {
			stop(id)
			time.Sleep(2 * time.Second) // for the new pod
			op.Restart(id)
			op.WaitHealthy()
		}
		op.settle()
	}
}

// replaceN1 adds N4, and then drains and removes N1.
func (op *operator) replaceN1() {
	op.addNode()
	op.settle()
	op.mustRun("metadata-server remove-node N1")
	op.mustRun("nodes set-storage-state --nodes N1 --storage-state read-only")
	op.mustRun("nodes set-worker-state --nodes N1 --worker-state draining")
	op.settle()
	op.Eventually("trim N1 out of all nodesets", func() error {
		op.runChange(fmt.Sprint("restatectl logs reconfigure --log-id 0-", partitions-1))
		time.Sleep(2 * time.Second) // a trim needs records in the new segments
		op.runChange("restatectl snapshots create --trim-log")
		time.Sleep(3 * time.Second)
		if left := op.segmentsOn(1); len(left) > 0 {
			return fmt.Errorf("%d segments are left", len(left))
		}
		return nil
	})
	op.Stop(1)
	op.forceRemoval(1)
}

// restartByScript runs docs/rolling-restart.sh on the nodes with the space-separated names.
func (op *operator) restartByScript(names string) {
	const kubectl = `kubectl() { case $1 in exec) sh | tee gate.tar ;; delete) echo "restart $3"; read -r _ ;; esac; }`
	script := extract(op.t, "docs/rolling-restart.sh", "(?s)(.*)")
	script = strings.Replace(script, "restate-0 restate-1 restate-2", names, 1)
	restarted, err := op.runRestartLoop(kubectl + "\n" + script)
	if err != nil {
		productFault("the script failed after it restarted %v: %v", restarted, err)
	}
	if len(restarted) != len(strings.Fields(names)) {
		productFault("the script restarted %v, want one restart for each of %s", restarted, names)
	}
}

// captureAtRandom returns the captures that two observers made, with random pauses, while operate
// ran.
func (op *operator) captureAtRandom(operate func()) []randomCapture {
	var (
		script     = op.captureScript()
		observers  sync.WaitGroup
		byObserver [2][]randomCapture
	)
	ctx, cancel := context.WithCancel(op.t.Context())
	stop := func() {
		cancel()
		observers.Wait()
	}
	defer stop() // if operate ends the attempt
	for i := range byObserver {
		random := rand.New(rand.NewPCG(1, uint64(i)))
		observers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Duration(random.Int64N(int64(5 * time.Second)))) {
				began := time.Now()
				archive, _ := op.runScript("sh", os.Getenv("PATH"), script) // the archive records failures
				byObserver[i] = append(byObserver[i], randomCapture{archive, began, time.Now()})
			}
		})
	}
	operate()
	stop()
	return slices.Concat(byObserver[:]...)
}

// judgeRandomCaptures makes it a product fault if any of the captures raises a false alarm.
func (op *operator) judgeRandomCaptures(captures []randomCapture) {
	var alarms []error
	services := make(map[health.Service]int)
	for i, capture := range captures {
		name := fmt.Sprintf("random-%02d.tar", i)
		if err := os.WriteFile(filepath.Join(op.dir, name), capture.archive, 0o600); err != nil {
			op.t.Fatal(err)
		}
		answer, err := recording.Ask(capture.archive, check...)
		if err != nil {
			productFault("%s: %w", name, err)
		}
		services[answer.Health.Service]++
		pause := op.ledger.longestPause(capture.began, capture.ended)
		op.logf("%s: longest pause %v; %v", name, pause.Round(time.Millisecond), answer)
		if isFalseAlarm(answer, pause) {
			alarms = append(alarms, fmt.Errorf("%s: %v", name, answer))
		}
	}
	op.logf("%d captures: %v", len(captures), services)
	if len(alarms) > 0 {
		productFault("false alarms:\n%w", errors.Join(alarms...))
	}
	if len(captures) < minRandomCaptures {
		op.t.Fatalf("%d captures were made, want at least %d", len(captures), minRandomCaptures)
	}
}

// isFalseAlarm reports whether answer states a crash loop, a network fault, or an outage that the
// client did not notice. pause is the client's longest wait during the capture.
func isFalseAlarm(answer *recording.Answer, pause time.Duration) bool {
	isNetworkFault := func(c health.Condition) bool { return slices.Contains(networkFaults, c.Kind) }
	isFalseOutage := answer.Health.Service == health.Outage && pause < failoverPause
	return isFalseOutage || slices.ContainsFunc(answer.Health.Conditions, isNetworkFault) ||
		slices.Contains(answer.Rules("error", "warning"), "node-crash-loop")
}
