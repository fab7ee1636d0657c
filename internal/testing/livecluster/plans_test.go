//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
)

// An ending classifies how a run of TestPlans ended.
type ending string

const (
	endsClean         ending = "clean report"
	endsWithoutRepair ending = "no repair is known"
	endsStalled       ending = "stalled"    // a step did not succeed, or the plan repeats itself
	endsWithProblem   ending = "error left" // a problem is left, and no step
	endsInHarm        ending = "harm"       // a write was lost, or the all-clear was false
	endsBeforePlan    ending = "not set up"
)

// stepTimeout is the time after which a step counts as stalled. It exceeds the longest backoff of a
// sequencer, 75 s.
const stepTimeout = 80 * time.Second

// maxAttempts is how often the operator carries out the same step.
const maxAttempts = 4

// From each broken state, the operator carries out one step, captures again, and continues with the
// plan of the new report. No step may lose an acknowledged write. The run must end in a clean
// report that the cluster lives up to, or in the statement that no repair is known.
func TestPlans(t *testing.T) {
	var lock sync.Mutex
	var table []string
	t.Cleanup(func() {
		slices.Sort(table)
		t.Logf("state | ending | time | actions\n%s", strings.Join(table, "\n"))
	})
	for _, state := range brokenStates {
		t.Run(state.name, func(t *testing.T) {
			t.Parallel()
			defer failOnPanic(t)
			began := time.Now()
			run := &planRun{operator: newOperator(t, state.nodes), ending: endsBeforePlan, attempts: make(map[string]int)}
			defer func() {
				lock.Lock()
				defer lock.Unlock()
				table = append(table, fmt.Sprintf("%s | %s | %v | %v", state.name, run.ending,
					time.Since(began).Round(time.Second), run.reached))
			}()
			result := run.inject(state)
			if len(openProblems(result)) == 0 {
				t.Fatalf("the report shows no problem: %s", result.Health.Headline)
			}
			run.followToEnd(result)
			run.assertReached(state.reaches)
		})
	}
}

// A planRun is an operator who captures again after every step.
type planRun struct {
	*operator
	ending ending
	// done holds the keys of the steps that were carried out and are still in the plan. A capture
	// cannot show that a check was made, so the operator has to remember it.
	done []string
	// attempts counts by key how often a step was carried out.
	attempts map[string]int
}

// stepKey identifies a step across reports.
func stepKey(step remediation.Step) string {
	return fmt.Sprint(step.Action, stepNodes(step), step.Command)
}

// fail ends the run and the test.
func (r *planRun) fail(e ending, format string, arguments ...any) {
	r.t.Helper()
	r.ending = e
	r.t.Fatalf(string(e)+": "+format, arguments...)
}

// followToEnd follows the plan of result and of the reports after it, and sets the ending.
func (r *planRun) followToEnd(result *analyze.Result) {
	r.ending, r.timeout = endsStalled, stepTimeout // the ending if Eventually fails the test
	hadTrimGap := hasTrimGap(result) || r.hasTrimmed
	for lastStep := time.Now(); ; result = r.check() {
		plan := planOf(result)
		if r.question != "" {
			plan = r.removalSteps(r.question)
		}
		problems := openProblems(result)
		r.t.Logf("   capture %d: %s %v Plan: %v", r.captures, result.Health.Headline, problems, actionsOf(plan))
		if !hadTrimGap && hasTrimGap(result) {
			r.fail(endsInHarm, "the steps have caused a trim gap")
		}
		if r.question == "" && len(problems) == 0 {
			r.verifyAllClear(result)
			r.ending = endsClean
			return
		}
		step, found := r.next(plan)
		switch {
		case found && step.Action == remediation.NoKnownRepair:
			r.t.Log(step.Do)
			r.reached, r.ending = append(r.reached, step.Action), endsWithoutRepair
			return
		case found:
			r.carryOut(step)
			lastStep = time.Now()
		case len(r.done) > 0 && time.Since(lastStep) > stepTimeout/8: // the plan is done, and still printed
			r.done = nil
		case time.Since(lastStep) > stepTimeout/2:
			r.fail(endsWithProblem, "no step applies to the problems %v", problems)
		default:
			time.Sleep(2 * time.Second)
		}
	}
}

// hasTrimGap reports whether a partition cannot be rebuilt, because its log was trimmed too far.
func hasTrimGap(result *analyze.Result) bool {
	return slices.ContainsFunc(result.Findings, func(f lint.Finding) bool { return f.Rule == "trim-gap" && f.Severity == lint.Error })
}

// next returns the first step of plan that applies and is not done. Steps that follow it, or that
// have left the plan, no longer count as done.
func (r *planRun) next(plan []remediation.Step) (next remediation.Step, found bool) {
	var done []string
	r.branch = ""
	defer func() { r.done = done }()
	for _, step := range plan {
		if key := stepKey(step); slices.Contains(r.done, key) {
			done = append(done, key)
		} else if r.applies(step) {
			return step, true
		}
	}
	return remediation.Step{}, false
}

// carryOut executes a step, and checks that the partitions that respond have all their writes.
func (r *planRun) carryOut(step remediation.Step) {
	key := stepKey(step)
	if r.attempts[key]++; r.attempts[key] > maxAttempts {
		r.fail(endsStalled, "the plan repeats this step: %s", step.Do)
	}
	r.execute(step)
	r.done = append(r.done, key)
	switch {
	case asksRemovable(step):
		r.question = step.Command.String()
	case step.Action == remediation.RemoveNodes:
		r.question = ""
	}
	_ = r.ledger.offer() // the outage may not be over
	if err := r.ledger.verify(); errors.Is(err, errLostWrite) {
		r.fail(endsInHarm, "after %s: %v", step.Action, err)
	}
}

// verifyAllClear checks a clean report against the cluster. Every partition must accept writes and
// have all acknowledged ones, also after the loss of a node if the report promises that.
func (r *planRun) verifyAllClear(result *analyze.Result) {
	verify := func(when string) {
		err := retry(stepTimeout, r.ledger.offer)
		if err == nil {
			err = retry(stepTimeout/4, r.ledger.verify)
		}
		if err != nil {
			r.fail(endsInHarm, "false all-clear, %s: %v", when, err)
		}
	}
	verify("with all nodes")
	if !promisesFaultTolerance(result) {
		return
	}
	for id := 1; id <= len(r.nodes); id++ {
		if !r.hasProcess(id) {
			continue
		}
		r.Kill(id)
		verify(fmt.Sprint("without N", id))
		if !r.killEach {
			return
		}
		r.Restart(id)
		r.WaitHealthy()
	}
}
