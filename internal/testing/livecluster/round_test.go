//go:build live && unix

package livecluster

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"restate-lint/internal/testing/recording"
)

// This file follows a round of restarts by its printed text.

// followRound gives the nodes the snapshot destination, as step or its check says.
func (op *operator) followRound(ids []int, step recording.Step) {
	if !strings.Contains(step.Do, "Ask whatif") && !restartAdvicePattern.MatchString(step.Precondition) {
		op.restartInTurn(ids, op.destination()) // as during an outage
		return
	}
	reader := permissionReader{acceptsDowntime: strings.Contains(step.Do, "the downtime above")}
	op.restartEach(ids, op.destination(), func(id int) { op.awaitPermission(id, reader) })
}

// restartInTurn is restartEach for an operator who watches the replicas, and does not ask whatif.
func (op *operator) restartInTurn(ids []int, settings string) {
	for _, id := range ids {
		op.restartEach([]int{id}, settings, func(int) { op.awaitFollowers() })
		if op.hasProcess(id) {
			op.awaitReplicas()
		}
	}
}

// restartEach restarts the nodes cleanly and one at a time, each after awaitTurn, while the client
// writes. Each gets the settings only at its own restart. A node that is down gets them without a
// start.
func (op *operator) restartEach(ids []int, settings string, awaitTurn func(id int)) {
	running := len(op.running())
	for i, id := range ids {
		if !op.hasProcess(id) {
			op.editFile(id, settings)
			continue
		}
		awaitTurn(id)
		if len(op.running()) < running {
			productFault("N%d may stop, although a restarted node is still down", id)
		}
		began, generation := time.Now(), op.generationOf(id)
		op.ledger.watch(func() {
			op.Stop(id)
			op.checkInvariant()
			op.editFile(id, op.asTyped(id, settings))
			op.delayStart(id, ids[(i+1)%len(ids)])
			op.Restart(id)
			op.awaitRow(fmt.Sprintf("nodes WHERE state = 'alive' AND gen_node_id = 'N%d:%d'", id, op.awaitGeneration(id, generation)))
		})
		op.restarted = append(op.restarted, id)
		op.logf("      restarted N%d; the longest pause was %v", id, op.ledger.longestPause(began, time.Now()).Round(time.Second))
	}
}

// asTyped returns settings as the operator enters them for the node id.
func (op *operator) asTyped(id int, settings string) string {
	if id != op.mistyping {
		return settings
	}
	op.mistyping = 0
	return strings.Replace(settings, "/snapshots", "/snapshost", 1)
}

// delayStart lets the start delay of the stopped node id pass. Meanwhile an impatient operator asks
// whether the node next may stop, which no answer may allow.
func (op *operator) delayStart(id, next int) {
	var reader permissionReader
	for end := time.Now().Add(op.startDelays[id]); time.Now().Before(end); op.refusalsDuringStart++ {
		if answer := op.askWhatIf(next); reader.allows(answer) || reader.stalled != "" {
			productFault("N%d is down, and whatif offers the restart of N%d: %s", id, next, answer)
		}
	}
	delete(op.startDelays, id)
}

// awaitPermission asks whatif on new captures, until its text allows the restart of a node.
func (op *operator) awaitPermission(id int, reader permissionReader) {
	op.within(2*waitTimeout, fmt.Sprint("get the permission to restart N", id), func() error {
		var answer string
		op.ledger.watch(func() { answer = op.askWhatIf(id) })
		if !reader.allows(answer) {
			return errors.New(answer)
		}
		if op.mustNotStall && reader.stalled != "" {
			productFault("replicas are stuck before the restart of N%d: %s", id, answer)
		}
		return nil
	})
}

// askWhatIf returns the text of whatif for a node, on a new capture.
func (op *operator) askWhatIf(id int) string {
	if err := os.WriteFile(filepath.Join(op.dir, "gate.tar"), op.capture(), 0o600); err != nil {
		op.t.Fatal(err)
	}
	output, _, _ := op.run(fmt.Sprintf("restate-lint whatif --without N%d --format text gate.tar", id))
	op.logf("      %.330s", strings.Join(strings.Fields(string(output)), " "))
	return string(output)
}

// A permissionReader reads the successive answers of whatif about one restart that a step asks for.
type permissionReader struct {
	// acceptsDowntime makes it go on if data is safe, and the only objection is an outage.
	acceptsDowntime bool
	// stalled is the list of replicas without progress in the last answer, first seen at stalledSince.
	stalled      string
	stalledSince time.Time
}

var (
	permissionPattern = regexp.MustCompile(`^YES|restart without this gate`)
	downtimePattern   = regexp.MustCompile(`^(NO|UNKNOWN): stopping `)
	objectionPattern  = regexp.MustCompile(`DATA AT RISK|DATA LOST|Do not |catching up|behind`)
	stalledPattern    = regexp.MustCompile(`show no progress.* asks for the restart, go on`)
)

// allows reports whether answer lets the operator stop the node now.
func (r *permissionReader) allows(answer string) bool {
	answer = strings.Join(strings.Fields(answer), " ")
	// This phrase describes every host that is off. It does not mean that a replica is behind.
	answer = strings.ReplaceAll(answer, "either down or behind a network partition", "")
	if stalled := stalledPattern.FindString(answer); stalled != r.stalled {
		r.stalled, r.stalledSince = stalled, time.Now()
	}
	isStalledForGood := r.stalled != "" && time.Since(r.stalledSince) >= stepPatience
	isOnlyDowntime := r.acceptsDowntime && downtimePattern.MatchString(answer) && !objectionPattern.MatchString(answer)
	return permissionPattern.MatchString(answer) || isStalledForGood || isOnlyDowntime
}
