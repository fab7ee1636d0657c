package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

// This file gives each step its standing prohibitions, which a report states even where it does not
// print the step.

// forbids returns the value of definition.forbids.
func forbids(kinds ...actions.ProhibitionKind) []actions.ProhibitionKind { return kinds }

// addProhibitions adds standing prohibitions to a copy of a catalog entry.
func (d *definition) addProhibitions(list actions.Prohibitions) {
	d.prohibitions = slices.Concat(d.prohibitions, list)
}

// standingProhibitions returns the prohibitions that hold while step, which carries out action, is
// pending. args are the arguments as the variant has adapted them. The checks of step must be
// complete.
func (d *definition) standingProhibitions(
	model *model, action *actions.Action, args *message.Args, step *actions.Step,
) actions.Prohibitions {
	list := slices.Concat(action.Prohibitions, d.prohibitions, actions.KeepNodesRunning.For(step.KeepRunning...))
	list = append(list, d.declaredProhibitions(action, args)...)
	if d.starts == onOldDisks && (d.phase == phaseUseOldDisks || len(model.disksInQuestion) > 0) {
		owners := diskOwners(actions.List{*action})
		list = slices.Concat(list,
			actions.KeepOldDisks.For(owners...), actions.KeepLogServers.For(), actions.NoEmptyStart.For(owners...))
	}
	if model.restsOnSequencers(d) {
		list = append(list, actions.KeepSequencers.Worded(model.warnOfSequencers())...)
	}
	if model.forbidsStartOfDownNodes(step) {
		list = append(list, actions.NoStartOfDownNodes.For()...)
	}
	return list.Merged()
}

// declaredProhibitions returns those standing prohibitions of action that need no model of the
// cluster. args are the arguments for its warning.
func (d *definition) declaredProhibitions(action *actions.Action, args *message.Args) (list actions.Prohibitions) {
	for _, kind := range d.forbids {
		list = append(list, kind.For(action.Args.Nodes...)...)
	}
	if _, forbidsRestart := ProhibitionOf(*action); forbidsRestart || d.isWarningStanding {
		list = append(list, actions.AsWorded.Worded(ownOrDefault(action.Warning, d.warning, args))...)
	}
	return list
}
