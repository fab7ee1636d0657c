package remediation

import (
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/analyze/sim"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// This file keeps the steps of a plan from leading to a seal that drops acknowledged records. No
// step may expose a log (see health.Status.ExposedLogs), or take down the sequencer that covers an
// exposed one. If the captured cluster has an exposed log without a sequencer, unsafe_start.go
// limits the whole plan instead.

// nodesetsAreKnown requires that the capture shows every segment that may need the disks of
// Args.Nodes.
var nodesetsAreKnown = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate { return yesIf(model.status.ShowsAllNodesets()) },
	instead: func(_ *model, args message.Args) actions.Action {
		return actions.CaptureNodesets.For(message.Nodes(args.Nodes...))
	},
}

// proofIsPossible requires all nodesets once one of them is known to have an absent or disabled
// member. The unread ones probably have it too, and may be exposed, or name it as their sequencer.
var proofIsPossible = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate {
		return yesIf(model.status.ShowsAllNodesets() || len(model.status.ExcludedMembers()) == 0)
	},
	instead: func(model *model, _ message.Args) actions.Action {
		action := actions.CaptureNodesets.For(message.Nodes(model.status.ExcludedMembers()...))
		action.Warning = message.New("Until then, do not start or restart any node, " +
			"and do not reconfigure or trim a log: that can lose acknowledged writes.")
		return action
	},
}

// mayLeadToSeal reports whether the action changes the running cluster, other than to limit damage.
// Almost any such change can move a leader, which then seals its log.
func (d *definition) mayLeadToSeal() bool {
	return !d.isPassive && !d.onlyPreserves && !d.isIndependent && d.kind != actions.CreateMissingSnapshots
}

// exposedLogs is health.Status.ExposedLogs with a cache, because a plan asks before many steps.
func (s *simulator) exposedLogs(changes health.MemberChanges) []cluster.LogID {
	key := fmt.Sprint(changes)
	if _, isKnown := s.exposed[key]; !isKnown {
		s.exposed[key] = s.status.ExposedLogs(changes)
	}
	return s.exposed[key]
}

// varyCaptureNodesets does not ask for a full capture if the input is one.
func varyCaptureNodesets(_ *definition, model *model, _ *message.Args) message.Message {
	if isFullCapture(model.status) {
		return message.New("Find out why the metadata could not be read completely, and check a new capture.")
	}
	return message.New("Check complete exports of nodes_config and bifrost_config together, or a full capture.")
}

// emptyStartIsSafe requires that no log is exposed by the empty disks of Args.Nodes.
var emptyStartIsSafe = sealProof(
	"Do not start {any} with an empty disk, and do not set {its|their} storage state to provisioning.",
	func(changes *health.MemberChanges, ids []cluster.NodeID) {
		changes.Emptied = lists.SortedUnion(changes.Emptied, ids)
	})

// removalIsSafe requires that no log is exposed by the removal of Args.Nodes.
var removalIsSafe = sealProof("Do not remove {any}.",
	func(changes *health.MemberChanges, ids []cluster.NodeID) { changes.Removed = ids })

// sealProof returns the precondition that no open segment on Args.Nodes can be sealed short once
// change has been applied to these nodes. A running sequencer is not accepted as the proof, because
// the logs can move first. If they cannot, the plan states prohibition in place of the step.
func sealProof(prohibition message.Template, change func(*health.MemberChanges, []cluster.NodeID)) *precondition {
	exposed := func(model *model, args message.Args) []cluster.LogID {
		changes := health.MemberChanges{Emptied: model.mayStartEmpty, LostDisks: model.lostDisks}
		change(&changes, args.Nodes)
		return lists.Filter(model.exposedLogs(changes), func(id cluster.LogID) bool {
			return !model.sealed.includes(id) && intersect(model.status.LatestSegment(id).Placement.Nodeset, args.Nodes)
		})
	}
	return &precondition{
		holds:     func(model *model, args message.Args) sim.Tristate { return yesIf(len(exposed(model, args)) == 0) },
		establish: func(model *model, args message.Args) actions.List { return model.moveNow(exposed(model, args)) },
		instead: func(model *model, args message.Args) actions.Action {
			return actions.Action{
				Kind: actions.NoKnownRepair,
				Do:   message.Nodes(args.Nodes...).Format(prohibition),
				Warning: message.Logs(exposed(model, args)...).Format("Restate could then seal {log names} too early, " +
					"and lose acknowledged writes, even those that other nodes still have. " +
					"Keep the other nodes running, and do not remove or disable any member."),
				Risk:    actions.RiskCommand,
				Command: message.New(lostDiskGuideCommand),
			}
		},
	}
}

// checkLogsHaveMoved is the variant that has the operator confirm the new segments on which the proof
// for the empty disks of Args.Nodes rests. `logs reconfigure` exits with 0 even if it fails.
func checkLogsHaveMoved(entry *definition, model *model, args *message.Args) message.Message {
	changes := health.MemberChanges{Emptied: args.Nodes, LostDisks: model.lostDisks}
	args.Logs = lists.Filter(model.exposedLogs(changes), func(id cluster.LogID) bool {
		return model.sealed.includes(id)
	})
	if hasLogs(args) {
		entry.check = "Check that `restatectl logs list` shows a newer segment than this capture for {log names}. " +
			"If not, stop here: the empty disk could lose acknowledged writes."
	}
	return nil
}

// moveNow returns the action that gives logs a new segment, or nil if that would need other steps
// first.
func (m *model) moveNow(logs []cluster.LogID) actions.List {
	if definitionOf(actions.MoveLogWrites).firstFailed(m, message.Logs(logs...)) != nil {
		return nil
	}
	return actions.MoveLogWrites.UnlessEmpty(message.Logs(logs...))
}

// sequencersAreSpared requires that none of Args.Nodes covers a log. An empty list means any node.
var sequencersAreSpared = &precondition{
	holds: func(model *model, args message.Args) sim.Tristate {
		return yesIf(len(model.logsCoveredBy(args.Nodes...)) == 0)
	},
	establish: func(model *model, args message.Args) actions.List {
		return actions.MoveLogWrites.UnlessEmpty(message.Logs(model.logsCoveredBy(args.Nodes...)...))
	},
	obstacle: func(model *model, _ message.Args) message.Message { return model.warnOfSequencers() },
}

// logsCoveredBy returns, in ascending order, the exposed logs that no step has moved, and whose
// sequencer is one of nodes. No nodes means any node.
func (m *model) logsCoveredBy(nodes ...cluster.NodeID) []cluster.LogID {
	return lists.Filter(m.status.CoveredLogs(), func(id cluster.LogID) bool {
		isSelected := len(nodes) == 0 || slices.Contains(nodes, m.status.LatestSegment(id).Sequencer.ID)
		return isSelected && !m.sealed.includes(id)
	})
}

// restsOnSequencers reports whether a step for entry is safe only while some sequencers keep
// running.
func (m *model) restsOnSequencers(entry *definition) bool {
	return entry.mayLeadToSeal() && len(m.logsCoveredBy()) > 0
}

// isFirstToRestOnSequencers reports whether a step for entry is the first one for which
// restsOnSequencers is true.
func (m *model) isFirstToRestOnSequencers(entry *definition) bool {
	restedOnThem := func(kind actions.Kind) bool { return m.restsOnSequencers(definitionOf(kind)) }
	return m.restsOnSequencers(entry) && !slices.ContainsFunc(m.actions, restedOnThem)
}

// warnOfSequencers returns the sentence that names the sequencers which must keep running.
func (m *model) warnOfSequencers() message.Message {
	return m.status.WarnOfSequencers(m.logsCoveredBy())
}
