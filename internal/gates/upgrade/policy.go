package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/actions/retire"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// This file decides which faults of the cluster prevent an upgrade. It builds on
// diagnosis.Result.MayStop, which decides whether one node may restart, and holds all the
// differences between the two decisions.
//
// An upgrade is more permissive in two cases. First, a cluster without a fault may be upgraded even
// if it has, or may have, too little redundancy, because it could otherwise never be upgraded. The
// rule single-point-of-failure and the restart step then state the downtime. Second, an upgrade may
// go ahead during an outage if the upgrade ends that outage.
//
// An upgrade is otherwise stricter, because every node restarts, and because a rollback may become
// impossible. All needed nodes must be up, no node may be impaired, and no partition's leadership
// may be frozen.

// healthID identifies, in Finding.Gate, the finding about the health of the cluster.
const healthID = "health"

// waitID replaces healthID if the cluster only needs time to recover.
const waitID = "wait"

// restartBanID is the Finding.Gate that is used instead of healthID if the only obstacle is that a
// restart is forbidden.
const restartBanID = "restart-forbidden"

// onlyNodeID identifies, in Finding.Gate, the warning that a cluster of one node has downtime.
const onlyNodeID = "only-node"

// onlyCopiesID identifies, in Finding.Gate, the warning that a node has the only copy of old
// records.
const onlyCopiesID = "only-copies"

// unwritableLogsID is the Gate of the finding about the logs that an export shows as not writable.
const unwritableLogsID = "logs-not-writable"

// liveState lists the documents that show which nodes and replicas are up. It is the value of
// Finding.Missing for checks that need them.
const liveState = string(documents.LiveNodes + ", " + documents.LiveProcessors)

// restartObstacles returns the obstacles to stopping each node on its own.
func (e *evaluator) restartObstacles() map[health.Obstacle]bool {
	var budget sim.Budget
	obstacles := map[health.Obstacle]bool{e.report.checked.MayStop(&budget).Obstacle: true}
	for _, node := range e.nodes {
		obstacles[e.report.checked.MayStop(&budget, node.ID).Obstacle] = true
	}
	return obstacles
}

// awaitedSpares returns the replicas that must catch up before some node may restart. MayStop
// considers the same replicas. So whenever MayStop returns the obstacle health.Recovering,
// Status.Awaited returns at least one condition for these replicas.
func (e *evaluator) awaitedSpares() (spares []health.Replica) {
	for _, node := range e.nodes {
		spares = append(spares, e.status.AwaitedSpares(health.Stop, node.ID)...)
	}
	return spares
}

// checkClusterStatus adds the findings about the health of the cluster, following the policy at the
// top of this file.
func (e *evaluator) checkClusterStatus() {
	e.warnOfUnneededNodes()
	item := e.newHealthFinding()
	obstacles := e.restartObstacles()
	// Of these two checks and reportMissingRedundancy, only the first that applies adds item.
	isReported := e.reportUnhealthyCluster(item, obstacles) || e.reportUnknownHealth(item)
	if len(e.nodes) == 1 { // in a larger cluster, a lint rule reports single points of failure
		e.warnOfOnlyNode(item)
	} else if !isReported {
		e.reportMissingRedundancy(item, obstacles)
	}
	e.warnOfOnlyCopies()
	e.checkFrozenLeaders()
	e.checkExportedLogs()
}

// checkExportedLogs asks for a full capture if the capture has only metadata, and some of its logs
// are not writable. The metadata cannot show whether that is an outage: a healthy cluster also
// seals a log for a moment, whereas an outage leaves the log sealed.
func (e *evaluator) checkExportedLogs() {
	logs := lists.SortedUnion(e.status.SealedLogs, e.status.Logs.Unavailable)
	if e.status.Basis != health.MetadataOnly || e.status.Has(health.OnlyDataDirs) || len(logs) == 0 {
		return
	}
	title := wording.NounWithIDs("Log", logs) + wording.Plural(len(logs), " is", " are") +
		" not writable in this export" + wording.If(e.status.Service != health.Outage, ", which may be an outage") +
		". Before you restart a node, check a full capture from `restate-lint capture`."
	e.report.addUndecided(newFinding(upgradeBlockedID, unwritableLogsID, title), liveState)
}

// warnOfOnlyNode warns that a cluster of one node is unavailable while that node restarts. It uses
// item as the template for the warning, and needs no live state. It adds nothing if the upgrade
// ends an outage, or if the report already has a blocker.
func (e *evaluator) warnOfOnlyNode(item Finding) {
	if e.upgradeEndsOutage || e.report.has(Blocker) {
		return
	}
	item.Gate = onlyNodeID
	item.Title = fmt.Sprintf("%v is the only node. The cluster is unavailable while it restarts.", e.nodes[0].ID)
	item.downtime = item.Title
	e.report.add(Warning, item)
}

// warnOfOnlyCopies warns if a running node is the only member of a sealed segment that a new
// replica would have to read. While that node restarts, no running log server has those records.
// Measured with Restate 1.7.12: if the other workers crashed during that time, partitions were
// unavailable until the node was back.
func (e *evaluator) warnOfOnlyCopies() {
	holders := lists.Filter(e.status.Evidence().Durability.OnlyMembers(), e.status.IsUp)
	if len(holders) == 0 || len(e.nodes) == 1 {
		return
	}
	title := message.Nodes(holders...).Expand("{nodes} {has|have} the only copy of some log records, so keep " +
		"{its disk|their disks}. While {any} is stopped, a crash of a worker can stop partitions. " +
		"Create snapshots first: `restate-lint check --steps` has the steps, also those to set up a repository.")
	e.report.add(Warning, newFinding(upgradeBlockedID, onlyCopiesID, title.String()))
}

func (e *evaluator) warnOfUnneededNodes() {
	if len(e.unneeded) == 0 {
		return
	}
	title := message.Nodes(e.unneeded...).Expand("{nodes} {is|are} down, but the restarts do not need {it|them}. " +
		"Remove {it|them} from the cluster, or start {it|them} only with the release of the other nodes.")
	e.report.add(Warning, newFinding(upgradeBlockedID, unneededNodesID, title.String()))
}

// restartBans returns the reasons not to restart nodes that the verdict of the check command
// mentions.
func (e *evaluator) restartBans() health.RestartBans { return e.report.checked.RestartBans.Stated() }

// newHealthFinding returns a finding whose title is the verdict on the cluster's status, and whose
// goals are the repairs of the cluster. The title leaves out the prohibitions, because every output
// format prints them separately.
func (e *evaluator) newHealthFinding() Finding {
	item := newFinding(upgradeBlockedID, healthID, diagnosis.StatusVerdict(e.status).WithoutProhibition().Text())
	item.isKnownToCheck = true
	item.goals = append(planner.Goals(e.status), remedies.Goal{Actions: e.restartBans().Repairs()})
	item.Source = "Restate documentation, upgrading: a rolling upgrade needs the other nodes"
	return item
}

// reportUnhealthyCluster adds the given finding to the report if the cluster needs a repair, or
// time to recover. It reports whether it added the finding.
func (e *evaluator) reportUnhealthyCluster(item Finding, obstacles map[health.Obstacle]bool) bool {
	status := e.status
	verdict := diagnosis.StatusVerdict(status)
	isNeededNodeDown := len(status.Unresponsive) > len(e.unneeded)
	isForbidden := len(e.restartBans()) > 0 || obstacles[health.RestartForbidden]
	needsRepair := status.IsDataAtRisk() || isNeededNodeDown || len(status.Impaired) > 0
	migrating := migrationAwaitedBy(e.report.checked.Steps)
	switch {
	case e.upgradeEndsOutage && !isForbidden:
		item.goals = nil // they are the change itself
		item.downtime = "The cluster has an outage now, which this upgrade ends. " + verdict.Explanation
		e.report.add(Warning, item)
	case status.Service == health.Outage && len(migrating) > 0 && !needsRepair && !isForbidden:
		e.reportWait(item, verdict.Explanation+" "+
			message.Partitions(migrating...).
				Format("{Partition} {appears|appear} to be migrating to vqueues.").String())
	case status.Service == health.Outage, needsRepair:
		item.Observed = verdict.Caveats
		e.report.add(Blocker, item)
	case isForbidden:
		item.Gate, item.Title = restartBanID, e.report.checked.Verdict.Text()
		item.briefTitle = e.report.checked.Verdict.WithoutProhibition().Text()
		e.report.add(Blocker, item)
	case obstacles[health.Recovering]:
		awaited := status.Awaited(e.awaitedSpares()...)[0]
		item.advisesRestart = status.MayNeedFollowerRestart(awaited)
		e.reportWait(item, status.DescribeWait(awaited))
	default:
		return false
	}
	return true
}

// reportWait adds item as a blocker that needs no repair: the operator only has to wait, and
// capture again. reason says why, in whole sentences.
func (e *evaluator) reportWait(item Finding, reason string) {
	item.Gate, item.Title, item.briefTitle = waitID, "Wait, and capture again. "+reason, reason
	e.report.add(Blocker, item)
}

// waitingActions are the actions that only ask the operator to wait, or to check a new capture.
var waitingActions = []actions.Kind{
	actions.AwaitMigration, actions.AwaitStartup, actions.AwaitNewLeaders, actions.AwaitActiveReplicas,
	actions.CheckAgain,
}

// migrationAwaitedBy returns the partitions that are still migrating to vqueues, according to the
// given repair steps. It returns nil if any step asks for more than waiting. An outage that is due
// only to this migration is expected: the report on every upgrade to Restate 1.8 announces it.
func migrationAwaitedBy(steps []actions.Step) (partitions []cluster.PartitionID) {
	for _, step := range steps {
		if !slices.Contains(waitingActions, step.Action) {
			return nil
		}
		if step.Action == actions.AwaitMigration {
			partitions = lists.SortedUnion(partitions, step.Args.Partitions)
		}
	}
	return partitions
}

// reportUnknownHealth adds the given finding to the report if the capture does not show that the
// cluster is healthy. It reports whether it added the finding. If liveness data was never captured,
// the finding is only undecided, and does not prevent a "go".
func (e *evaluator) reportUnknownHealth(item Finding) bool {
	status := e.status
	hasLivenessData := len(e.Observations) > 0 || e.Document(documents.LiveNodes) != nil
	switch {
	case status.LacksEvidence(health.ClaimRestartable):
		e.report.add(Unknown, item) // its steps repeat the failed requests
	case status.Has(health.ExternalStoreAssumed):
		item.Title = status.Describe(health.Condition{Kind: health.ExternalStoreAssumed}).String()
		item.Source = ""
		item.goals = nil
		item.Actions = actions.List{actions.CaptureAgain.Described(
			"Take a full capture with `restate-lint capture`, which shows the metadata store, " +
				"and rerun restate-lint upgrade.")}
		e.report.add(Unknown, item)
	case status.Has(health.NodesChangePending):
		item.Title, item.goals = status.Describe(status.Find(health.NodesChangePending)).String(), nil
		item.Actions = captureAgain
		e.report.add(Unknown, item)
	case status.MayHaveFullStore():
		item.Title, item.goals = status.Describe(health.Condition{Kind: health.StoreMayBeFull}).String(), nil
		item.Actions = actions.List{retire.TrimAction(e.Snapshot)}
		e.report.add(Unknown, item)
	case status.Service == health.ServiceUnknown && hasLivenessData:
		item.Actions = captureAgain
		e.report.add(Unknown, item)
	case slices.ContainsFunc(e.report.Remaining, func(n Node) bool { return status.MayHoldLastCopies(n.ID) }):
		item.Title = status.Describe(status.Find(health.PossiblyWiped)).String() +
			" A restart of another log server may take the last copy offline."
		e.report.add(Unknown, item) // its steps trim the logs
	case status.Service == health.ServiceUnknown, status.Basis == health.MetadataOnly:
		item.Title = "Whether all nodes are up, and all partitions are available."
		e.report.addUndecided(item, liveState)
	default:
		return false
	}
	return true
}

// reportMissingRedundancy adds the given finding to the report if a restart may cause downtime, and
// the cluster has a fault other than stopped nodes, or the capture got no connection to a running
// node. The finding then prevents a "go". Otherwise it is added only if the cluster is too large to
// simulate every restart, and only as a warning.
func (e *evaluator) reportMissingRedundancy(item Finding, obstacles map[health.Obstacle]bool) {
	status := e.status
	hasOtherFault := slices.ContainsFunc(status.Conditions, func(c health.Condition) bool {
		return c.Kind.Degrades() && c.Kind != health.NodesDown
	})
	switch {
	case hasOtherFault && obstacles[health.PredictedOutage], hasOtherFault && len(status.CriticalNodes()) > 0:
		e.report.add(Blocker, item)
	case hasOtherFault && obstacles[health.UnknownAvailability], status.Has(health.NodesUnconnected):
		e.report.add(Unknown, item)
	case status.RedundancyIncomplete:
		item.Title = "The cluster is too large to simulate the restart of every node."
		e.report.add(Warning, item)
	}
}

// mergeDataRisk avoids two blockers for one fault. It applies if the cluster's health blocks the
// change only because data is at risk. If a lint rule's blocker reports the cause of that risk, the
// blocker about the health is deleted.
func (e *evaluator) mergeDataRisk() {
	findings := e.report.Findings
	status := slices.IndexFunc(findings, func(f Finding) bool { return f.Class == Blocker && f.Gate == healthID })
	if status < 0 || e.status.Service != health.ServiceAvailable || e.status.Data != health.AtRisk {
		return
	}
	cause := slices.IndexFunc(findings, func(f Finding) bool {
		if f.Class != Blocker || f.Gate != "" {
			return false
		}
		return f.IsAboutMember() || e.report.checked.UrgencyOf(&f.Finding).Topic == lint.TopicData
	})
	verdict := diagnosis.StatusVerdict(e.status)
	risk := "Data is at risk. " + wording.Capitalize(verdict.Explanation)
	if cause < 0 {
		findings[status].Title = risk
		return
	}
	// For a finding about a nodeset member, use the wording of the check command, as the list of
	// nodesets below the finding does.
	if findings[cause].IsAboutMember() {
		verdict = e.report.checked.Verdict
		risk = "Data is at risk. " + wording.Capitalize(verdict.Explanation)
	}
	findings[cause].caveats = wording.JoinNonEmpty(" ", risk, verdict.Caveats)
	e.report.Findings = slices.Delete(findings, status, status+1) // the cause has the same goals
}

// mergeRestartBan avoids two blockers for one fault, as mergeDataRisk does. If the report has both
// the blocker for a forbidden restart and a blocker from a lint rule, it deletes the former, and
// adds its goals to the latter.
func (e *evaluator) mergeRestartBan() {
	findings := e.report.Findings
	own := slices.IndexFunc(findings, func(f Finding) bool { return f.Gate == restartBanID })
	cause := slices.IndexFunc(findings, func(f Finding) bool { return f.Class == Blocker && f.Gate == "" })
	if own < 0 || cause < 0 || len(e.restartBans()) == 0 {
		return
	}
	findings[cause].goals = slices.Concat(findings[cause].goals, findings[own].goals)
	e.report.Findings = slices.Delete(findings, own, own+1)
}

// checkFrozenLeaders blocks the restarts while the leadership of a partition is frozen.
func (e *evaluator) checkFrozenLeaders() {
	var frozen detection
	var partitions []cluster.PartitionID
	for _, epoch := range e.Epochs {
		if epoch.LeadershipFreeze != nil {
			frozen.add(epoch.LeadershipFreeze.Pos, "partition %d", epoch.Partition)
			partitions = append(partitions, epoch.Partition)
		}
	}
	e.reportHazard(&hazard{
		id: "leadership-frozen", isBlocker: true,
		message: "A partition's leadership is frozen. When its leader restarts, no other node takes over.",
		plannedActions: actions.List{actions.UnfreezeLeadership.For(message.Partitions(partitions...)), {
			Kind:    actions.Inspect,
			Do:      message.New("Wait until every partition has a leader."),
			Command: message.New("restatectl partitions list"),
		}},
		evidence: "Restate release notes 1.7.0; restatedev/restate #4576",
	}, upgradeBlockedID, frozen)
}
