package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This file words the step that trims logs.

// WithoutAddressVariable begins a command with --single-address. restatectl 1.7.12 refuses that
// option while the variable is set.
const WithoutAddressVariable = "env -u RESTATECTL_ADDRESS "

// varyTrim names the logs unless all are trimmed, says when to stop, and warns of missing copies.
func varyTrim(entry *definition, model *model, args *message.Args) message.Message {
	if len(args.Logs) > 0 && len(args.Logs) < model.capture().Logs.Len() {
		entry.do = "Create snapshots and trim {log names}, while clients send requests."
	}
	warnOfNodesLeftDown(entry, model)
	if slices.ContainsFunc(model.status.NodesWith(health.UnderReplicated), model.status.IsAbsent) {
		entry.reason = "Only a trim deletes the segments that name an absent node."
	} else if len(model.mayStartEmpty) > 0 || model.status.Has(health.UnderReplicated) {
		entry.reason = "Restate does not replace missing copies. After the trim, nothing needs those records."
	}
	if len(model.returningFirst) > 0 {
		entry.do += " Do this even if a report looks healthy by now."
	}
	entry.followUp = adviseRepeatingTrim(model, args.Logs)
	if !model.hasDone(actions.ConfigureSnapshots, actions.TrimLogs) {
		entry.followUp = entry.followUp.Append(message.New(seeSnapshotGuide))
	}
	return selectTrimmingNode(entry, model, args)
}

// selectTrimmingNode makes every run of the command of entry go through the same admin node. It
// returns a sentence if the operator has to fill in the address, and otherwise nil.
//
// A node trims a segment only up to the tail that it has in memory, and its first attempt starts
// the search for that tail. Measured with Restate 1.7.12 and 1.8.1: one trim sufficed on 1 of 8
// clusters, and two trims through one node on 7 of 7.
func selectTrimmingNode(entry *definition, model *model, args *message.Args) message.Message {
	admins := model.nodes().Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleAdmin) })
	if len(admins) == 1 || !model.capture().Release().MayHave(cluster.SingleAddressOption) {
		return nil
	}
	entry.command = WithoutAddressVariable + entry.command + " --single-address {}"
	if entry.address = model.addressForCommand(); entry.address != "" {
		args.Text = entry.address
		return nil
	}
	args.Text = "http://HOST:5122"
	return message.New("Replace HOST with a running node that has the admin role.")
}

// adviseRepeatingTrim says how often to run the trim of logs. An empty list means all logs.
func adviseRepeatingTrim(model *model, logs []cluster.LogID) message.Message {
	const repeatUntil = "Repeat the same command until "
	switch {
	case len(model.blockedSegments(logs)) > 0:
		return message.New("Run the same command once more. The trim may fail, " +
			"because some segments have no write quorum.")
	// A snapshot ends the finding about outdated segments, even if the trim deletes nothing.
	case model.mayTrimLackFinding(), slices.Contains(model.endedRules, lint.RuleSegmentReplicationOutdated):
		return message.New(repeatUntil + "`" + describeLogsCommand +
			"` lists only the last segment of each trimmed log.")
	case len(model.endedRules) > 0:
		return message.New(repeatUntil+"{} gone from a new report.",
			wording.ListWithVerb(model.endedRules, "is", "are"))
	}
	return message.New(repeatUntil + "a new report no longer has this step.")
}

// mayTrimLackFinding reports whether a later report may have no finding for segments that still
// need their trim. A report does not show all segments that an emptied server lacks, and a drain
// has no finding.
func (m *model) mayTrimLackFinding() bool {
	stores := &m.status.Evidence().Durability.LogStores
	return len(m.mayStartEmpty)+len(m.drained)+len(stores.Damaged)+len(stores.PossiblyEmptied) > 0
}
