package whatif

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/page"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// addUngatedRestart adds the advice for result.Ungated, a restart that the repair needs even though
// the answer refuses it. The advice either allows the restart and explains how to do it, or says
// what to wait for. It never refers to a step by its number, because the operator is following the
// plan of an earlier capture, whose numbers may differ.
func addUngatedRestart(p *page.Page, result *WhatIf) {
	restart := result.Ungated
	node := nameServers(result.Before, result.AssumedDown...)
	p.AddBlankLine()
	if restart.MustWait() {
		waits := append(describeWaits(result.Before, restart), "Then ask again, on a new capture.")
		task := wording.Capitalize(strings.TrimPrefix(waits[0], "First "))
		p.AddLine("Do not stop ", node, " yet, not even for the repair.").Task = task
		addBullets(p, waits...)
		return
	}
	first := len(p.Blocks)
	if leaving := restart.LeavingNodes; len(leaving) > 0 {
		p.AddLine(nameServers(result.Before, leaving...), wording.Plural(len(leaving), " is", " are"),
			" down, and being removed. If that is only a restart, do not stop ", node,
			": ask again once all nodes are alive. Otherwise:")
	}
	price := describePrice(restart)
	if restart.IsAllowed() {
		p.AddLine(describePermission(restart), describeBranch(restart))
	} else {
		p.AddLine("Do not stop ", node, " yet. These replicas are not ready, and show no progress:")
		addBullets(p, describeStalled(result.Before, restart.Stalled)...)
		p.AddLine("Ask again in a minute, on a new capture. If that answer shows no progress either ",
			"(exactly the same list), and `check` still asks for the restart, go on",
			wording.If(price != "", " at the price below"), ".", describeBranch(restart))
	}
	if price != "" {
		p.AddLine("Price: ", price)
	}
	if !restart.IsAllowed() {
		p.AddLine("Only after that second answer:")
	}
	if steps := restart.UnverifiableSteps; len(steps) > 0 {
		addBullets(p, "First make sure that you have done what `check` lists before the restart: "+nameSteps(steps)+".")
	}
	addBullets(p, describeRestart(node, restart)...)
	addBullets(p, "Wait until it is alive. Before you stop another node, ask again on a new capture.")
	p.Blocks[first].Task = "Ask again in a minute, on a new capture."
	if restart.IsAllowed() {
		p.Blocks[first].Task = "Read the conditions of the exception for this restart."
	}
}

func addBullets(p *page.Page, sentences ...string) {
	for _, sentence := range sentences {
		p.AddBullet(2, sentence)
	}
}

// nameSteps returns the titles of the given steps for use within a sentence: each begins with a
// lowercase letter, and they are separated by semicolons.
func nameSteps(steps []actions.Step) string {
	titles := lists.Map(steps, func(step actions.Step) string {
		isPartOfRound := step.Action == actions.ConfigureSnapshots && len(step.Args.Nodes) > 0
		return wording.Uncapitalize(planner.TitleOf(step)) +
			wording.If(isPartOfRound, " on "+wording.JoinAnd(step.Args.Nodes))
	})
	return wording.Join(slices.Compact(titles), "; ")
}

// describePermission returns the sentences that tell the operator that the given restart is allowed
// as an exception.
func describePermission(restart *diagnosis.UngatedRestart) string {
	text := "Exception: the repair needs this restart. Only for the change below, "
	if restart.IsConditional() {
		text = "If `check` asks for this node's restart, so that it uses its snapshot destination, " +
			"there is an exception: "
	}
	return text + "restart without this gate. No other node or replica has to recover first."
}

// describeRestart returns the instructions for stopping the node, making the change that the
// restart is for, if any, and starting the node again. node is the name to print.
func describeRestart(node string, restart *diagnosis.UngatedRestart) []string {
	stop, start := "Stop "+node+" cleanly", "start it on the same disk."
	switch {
	case restart.IsConditional():
		return []string{stop + ", and " + start}
	case restart.Step.Action == actions.ConfigureSnapshots:
		return []string{stop + ", give it the destination and the other worker.snapshots settings " +
			"that all workers are to share, and " + start}
	}
	return []string{"The change: " + restart.Step.Do.String(), stop + ", make that change, and " + start}
}

// describeBranch returns a sentence, with a leading space, that states the condition under which
// restart.Step applies. It returns "" unless the step belongs to one of the plan's alternative
// branches, such as the branch for a lost disk.
func describeBranch(restart *diagnosis.UngatedRestart) string {
	if restart.Step.Branch == "" {
		return ""
	}
	return " This applies only " + wording.Uncapitalize(restart.Step.When.String()) + "."
}

// describeWaits returns an instruction for each thing that the operator must do or wait for before
// the given restart. If a node is not alive or may be in a crash loop, it returns only the
// instruction to wait for that node. The other obstacles may be mere consequences of the node's
// absence, and the pending steps may even give the node up.
func describeWaits(status *health.Status, restart *diagnosis.UngatedRestart) (waits []string) {
	for _, ground := range []health.Ground{health.GroundNodesNotAlive, health.Ground(health.CrashLoop)} {
		if i := slices.IndexFunc(restart.Obstacles, func(r health.Reason) bool { return r.Ground == ground }); i >= 0 {
			return []string{describeObstacle(status, restart.Obstacles[i])}
		}
	}
	if steps := restart.PendingSteps; len(steps) > 0 {
		branch := wording.If(restart.Step.Branch != "", ", "+wording.Uncapitalize(restart.Step.When.String()))
		waits = append(waits, "First finish what `check` lists before the restart"+branch+": "+nameSteps(steps)+".")
	}
	var advancing []health.Replica
	for _, reason := range restart.Obstacles {
		if len(reason.Replicas) > 0 {
			advancing = append(advancing, reason.Replicas...)
		} else if wait := describeObstacle(status, reason); !slices.Contains(waits, wait) {
			waits = append(waits, wait)
		}
	}
	if behind := health.AboutReplicas(health.SparesBehind, advancing); len(advancing) > 0 {
		waits = append(waits, "Wait until the replicas of "+wording.NounWithIDs("partition", behind.Partitions)+
			" on "+nameServers(status, behind.Nodes...)+" have caught up."+wording.If(behind.Lag > 0,
			fmt.Sprintf(" The largest lag is %d records. %s", behind.Lag, status.AdviseOnFollowers(behind))))
	}
	return waits
}

// describeObstacle tells the operator what to do about the given reason for refusing a restart. If
// it has no advice for that kind of reason, it returns the text of the reason's first cause, or
// else a general sentence.
func describeObstacle(status *health.Status, reason health.Reason) string {
	nodes, count := nameServers(status, reason.Nodes...), len(reason.Nodes)
	switch reason.Ground {
	case health.GroundNodesNotAlive:
		return "Wait until " + nodes + wording.Plural(count, " is", " are") +
			" alive. If that takes longer than a start should, follow the report of `check`."
	case health.Ground(health.CrashLoop):
		return nodes + " may be in a crash loop. Wait until " + wording.Plural(count, "it has", "each has") +
			" run for a minute. If it exits again, read its server log."
	case health.GroundCannotRestart:
		return "The node would not come back intact. Correct its configuration file first, as `check` says. " +
			"If only a restart can apply that fix, and nothing else is listed here, restart it by hand with the fix."
	case health.GroundUnchecked:
		return "Get a capture that can be checked completely. `check` says why this one cannot."
	case health.GroundNoLiveState, health.GroundUnobservedReplicas, health.GroundLostEvidence:
		cause := status.DescribeLostEvidence(health.ClaimRestartable)
		return "Get a full capture that shows the state of all nodes and replicas." +
			wording.If(cause != "", " In this one, "+cause+".")
	case health.GroundFullStore, health.GroundTrimPanic:
		return status.Describe(reason.Causes[0]).String()
	case health.GroundIngressTimeouts:
		return "Requests through an ingress timed out during the capture. If that lasts, follow the report of `check`."
	case health.GroundUnknownValues:
		return "The capture has values that this version of restate-lint does not understand. `check` lists them."
	}
	if len(reason.Causes) > 0 && reason.Causes[0].Text != nil {
		return reason.Causes[0].Text.String()
	}
	return "The gate has another obstacle (" + string(reason.Obstacle) + "). Follow the report of `check`."
}

// maxStalledReplicas is the number of replicas that describeStalled lists one by one.
const maxStalledReplicas = 6

// describeStalled returns a line with the last applied LSN of each replica. The operator compares
// these lines between two captures to see whether a replica advances. Replicas beyond the first
// maxStalledReplicas share one line.
func describeStalled(status *health.Status, replicas []health.Replica) (lines []string) {
	for i, replica := range replicas {
		if i == maxStalledReplicas {
			return append(lines, summarizeStalled(status, replicas[i:]))
		}
		position := "has not started"
		if applied := status.ProcessorOf(replica).LastAppliedLSN; applied != cluster.InvalidLSN {
			position = fmt.Sprintf("is at LSN %d", applied)
		}
		node := nameServers(status, replica.Node)
		lines = append(lines, fmt.Sprintf("partition %d on %s %s", replica.Partition, node, position))
	}
	return lines
}

// summarizeStalled returns one line for all the given replicas. The line contains the sum of their
// last applied LSNs, so it changes if any replica advances.
func summarizeStalled(status *health.Status, replicas []health.Replica) string {
	var sum cluster.LSN
	for _, replica := range replicas {
		sum += status.ProcessorOf(replica).LastAppliedLSN
	}
	about := health.AboutReplicas(health.SparesBehind, replicas)
	return fmt.Sprintf("%s on %s: the LSNs add up to %d",
		wording.NounWithIDs("partition", about.Partitions), wording.JoinOr(about.Nodes), sum)
}

// describePrice returns the sentences that describe the downtime which the restart would or may
// cause, and which waiting cannot avoid. It returns "" if there is no such downtime.
func describePrice(restart *diagnosis.UngatedRestart) string {
	var sentences []string
	switch restart.Price.Outage {
	case sim.Yes:
		sentences = append(sentences, "The outage named above."+
			wording.If(restart.IsAllowed() && len(restart.LeavingNodes) == 0, " Waiting cannot avoid it."))
	case sim.Unknown:
		sentences = append(sentences, "The possible outage named above.")
	}
	if about := health.AboutReplicas(health.SparesBehind, restart.Price.UnreadySpares); len(about.Nodes) > 0 {
		sentences = append(sentences, wording.NounWithIDs("Partition", about.Partitions)+
			" can be unavailable until the node is back, because "+wording.JoinAnd(about.Nodes)+" cannot take over.")
	}
	return wording.Join(sentences, " ")
}
