package whatif

import (
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// addUngatedRestart allows a restart that the plan needs in spite of the refusal, or says what to
// wait for.
func addUngatedRestart(p *page.Page, result *WhatIf) {
	restart := result.Ungated
	node := nameServers(result.Before, result.AssumedDown...)
	p.AddBlankLine()
	if restart.MustWait() {
		p.AddLine("Do not stop ", node, " yet, not even for the repair.")
		addBullets(p, describeWaits(result.Before, restart)...)
		addBullets(p, "Then ask again, on a new capture.")
		return
	}
	if leaving := restart.LeavingNodes; len(leaving) > 0 {
		p.AddLine(nameServers(result.Before, leaving...), wording.Plural(len(leaving), " is", " are"),
			" down, and being removed. If that is only a restart, do not stop ", node,
			": ask again once all nodes are alive. Otherwise:")
	}
	if restart.IsAllowed() {
		p.AddLine(describePermission(restart), describeBranch(restart))
	} else {
		p.AddLine("Do not stop ", node, " yet. These replicas are not ready, and show no progress:")
		addBullets(p, describeStalled(result.Before, restart.Stalled)...)
		p.AddLine("Ask again in a minute, on a new capture. If that answer shows no progress either ",
			"(exactly the same list), and `check` still asks for the restart, go on at the price below.",
			describeBranch(restart))
	}
	if price := describePrice(result); price != "" {
		p.AddLine("Price: ", price)
	}
	if !restart.IsAllowed() {
		p.AddLine("Only after that second answer:")
	}
	if steps := restart.UnverifiableSteps; len(steps) > 0 {
		addBullets(p, "First make sure that you have done "+nameSteps(steps)+" of the plan.")
	}
	addBullets(p, "Stop "+node+" cleanly.")
	if !restart.IsConditional() {
		addBullets(p, fmt.Sprintf("Make the change that step %d asks for.", restart.Step.Number))
	}
	addBullets(p, "Start it on the same disk.", "Wait until it is alive.",
		"Before you stop another node, ask again on a new capture.")
}

func addBullets(p *page.Page, sentences ...string) {
	for _, sentence := range sentences {
		p.AddBullet(2, sentence)
	}
}

func nameSteps(numbers []int) string {
	return wording.NounWithIDs("step", lists.Map(numbers, func(number int) uint32 { return uint32(number) }))
}

// describePermission returns the sentences that allow restart.
func describePermission(restart *diagnosis.UngatedRestart) string {
	text := fmt.Sprintf("Exception: step %d of the plan needs this restart. Only for that step, ", restart.Step.Number)
	if restart.IsConditional() {
		text = fmt.Sprintf("If `check` asks for this node's restart (before step %d), there is an exception: ", restart.Step.Number)
	}
	return text + "restart without this gate. No other node or replica has to recover first."
}

// describeBranch returns a space and the condition under which the step of restart applies, or "" if
// the step is in no branch of the plan.
func describeBranch(restart *diagnosis.UngatedRestart) string {
	if restart.Step.Branch == "" {
		return ""
	}
	condition := wording.Uncapitalize(restart.Step.When.String())
	return fmt.Sprintf(" Step %d applies only %s.", restart.Step.Number, condition)
}

// describeWaits returns an instruction for each thing that has to precede restart. While a node is
// awaited, it omits the rest, which may only follow from that: the steps may even give the node up.
func describeWaits(status *health.Status, restart *diagnosis.UngatedRestart) (waits []string) {
	if nodes := restart.AwaitedNodes; len(nodes) > 0 {
		return []string{"Wait until " + nameServers(status, nodes...) + wording.Plural(len(nodes), " is", " are") +
			" alive. If that takes longer than a start should, follow the report of `check`."}
	}
	if nodes := restart.UnstableNodes; len(nodes) > 0 {
		return []string{nameServers(status, nodes...) + " may be in a crash loop. Wait until " +
			wording.Plural(len(nodes), "it has", "each has") + " run for a minute. " +
			"If it exits again, read its server log."}
	}
	if steps := restart.PendingSteps; len(steps) > 0 {
		branch := wording.If(restart.Step.Branch != "", ", "+wording.Uncapitalize(restart.Step.When.String()))
		waits = append(waits, "First finish "+nameSteps(steps)+" of the plan"+branch+".")
	}
	if len(restart.Advancing) > 0 {
		behind := health.AboutReplicas(health.SparesBehind, restart.Advancing)
		waits = append(waits, "Wait until the replicas of "+wording.NounWithIDs("partition", behind.Partitions)+
			" on "+nameServers(status, behind.Nodes...)+" have caught up."+
			wording.If(behind.Lag > 0, fmt.Sprintf(" The largest lag is %d records. %s", behind.Lag, health.SlowFollowerAdvice)))
	}
	if restart.IsUnchecked {
		waits = append(waits, "Get a capture that can be checked completely. `check` says why this one cannot.")
	} else if restart.LacksEvidence {
		cause := status.DescribeLostEvidence(health.ClaimFaultTolerant)
		waits = append(waits, "Get a full capture that shows the state of all nodes and replicas."+
			wording.If(cause != "", " In this one, "+cause+"."))
	}
	return waits
}

// maxStalledReplicas is the number of replicas that describeStalled lists one by one.
const maxStalledReplicas = 6

// describeStalled returns a line for each replica, which changes if the replica advances.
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

// summarizeStalled returns one line for all replicas, which changes if any of them advances.
func summarizeStalled(status *health.Status, replicas []health.Replica) string {
	var sum cluster.LSN
	for _, replica := range replicas {
		sum += status.ProcessorOf(replica).LastAppliedLSN
	}
	about := health.AboutReplicas(health.SparesBehind, replicas)
	return fmt.Sprintf("%s on %s: the LSNs add up to %d",
		wording.NounWithIDs("partition", about.Partitions), wording.JoinOr(about.Nodes), sum)
}

// describePrice returns the sentences about the downtime that no wait avoids, or "" if there is
// none.
func describePrice(result *WhatIf) string {
	var sentences []string
	if result.Loss.IsCertain() {
		sentences = append(sentences, "The outage named above."+
			wording.If(result.Ungated.IsAllowed() && len(result.Ungated.LeavingNodes) == 0, " Waiting cannot avoid it."))
	} else if result.Loss.LeavesUnknown() {
		sentences = append(sentences, "The possible outage named above.")
	}
	unready := lists.Filter(slices.Concat(result.Ungated.Stalled, result.Ungated.Parked), func(r health.Replica) bool {
		return !slices.Contains(result.Loss.Partitions, r.Partition)
	})
	if about := health.AboutReplicas(health.SparesBehind, unready); len(unready) > 0 {
		sentences = append(sentences, wording.NounWithIDs("Partition", about.Partitions)+
			" can be unavailable until the node is back, because "+wording.JoinAnd(about.Nodes)+" cannot take over.")
	}
	return wording.Join(sentences, " ")
}
