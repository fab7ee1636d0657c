package planner

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
)

// An Objection is a reason why the planner would not take an action in the cluster as it is.
type Objection struct {
	// Obstacle classifies the objection, and is one of objectionsByRank. health.MissingEvidence means
	// that the capture does not show whether the action is safe.
	Obstacle health.Obstacle
	// Text contains the sentences that a plan would print in place of the step.
	Text message.Message
}

// objectionsByRank lists the obstacles of an Objection, the worst first.
var objectionsByRank = []health.Obstacle{
	health.UnsafeStart, health.StoreDefect, health.FailedPrecondition, health.MissingEvidence,
}

// ObjectionTo returns the most severe reason why one of the given actions must not be taken in the
// cluster of status, or nil if each of them could be the first step of a plan. The reason is a
// failed precondition, an unsafe start, or a node that runs with the wrong cluster-name. A command
// that prints a change of the cluster outside a plan must call this function first.
func ObjectionTo(status *health.Status, list ...actions.Action) *Objection {
	captured := capturedModel(status)
	var all []Objection
	if len(integrity.EditedClusterNames(captured.capture())) > 0 {
		all = append(all, Objection{health.FailedPrecondition, message.New("A node runs with the wrong cluster-name.")})
	}
	for _, action := range list {
		if captured.isStartUnsafe() && len(captured.preservingPart(action)) == 0 {
			return &Objection{health.UnsafeStart,
				message.New("A seal or a new replica can lose acknowledged writes in this state of the cluster.")}
		}
		for _, required := range definitionOf(action.Kind).preconditions() {
			if required.holds(&captured, action.Args) == sim.No {
				all = append(all, required.objection(&captured, action.Args))
			}
		}
	}
	if len(all) == 0 {
		return nil
	}
	return new(slices.MinFunc(all, func(a, b Objection) int {
		return cmp.Compare(slices.Index(objectionsByRank, a.Obstacle), slices.Index(objectionsByRank, b.Obstacle))
	}))
}

// FirstStep returns the step for action as it would be worded at the beginning of a plan. A command
// that prints the change outside a plan must also print the Preconditions and the Warning of that
// step.
func FirstStep(status *health.Status, action actions.Action) actions.Step {
	captured := capturedModel(status)
	return definitionOf(action.Kind).instantiate(&captured, &action)
}

// objection returns the Objection for a step with the given arguments, for which p has failed.
func (p *precondition) objection(model *model, args message.Args) Objection {
	objection := Objection{Obstacle: cmp.Or(p.harm, health.FailedPrecondition)}
	if p.instead != nil {
		action := p.instead(model, args)
		objection.Text = definitionOf(action.Kind).instantiate(model, &action).Do
		if action.Kind != actions.NoKnownRepair { // unless p.harm is set, the action asks for another capture
			objection.Obstacle = cmp.Or(p.harm, health.MissingEvidence)
		}
		return objection
	}
	objection.Text = p.refusal(model, args)
	if p.failsOnDoubt != nil && p.failsOnDoubt(model) {
		objection.Obstacle = health.MissingEvidence
	}
	return objection
}
