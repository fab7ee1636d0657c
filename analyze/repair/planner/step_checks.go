package planner

import (
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// This file produces the text of the checks that precede a step.

// A checkTemplate contains the templates for one check, from which expand builds an
// actions.Instruction. Only text is required.
type checkTemplate struct {
	text, command, outcome message.Template
	// isAboutLiveness is true if the check asks which nodes are up.
	isAboutLiveness bool
}

func (c checkTemplate) expand(args message.Args) actions.Instruction {
	return actions.Instruction{
		Text: args.Expand(c.text), Command: args.Expand(c.command), Outcome: args.Expand(c.outcome),
	}
}

func isAboutLiveness(check checkTemplate) bool { return check.isAboutLiveness }

// addOwnCheck adds a check to a copy of a catalog entry.
func (d *definition) addOwnCheck(check checkTemplate) {
	d.ownChecks = append(slices.Clip(d.ownChecks), check)
}

// addChecks appends the text of each check to step.Preconditions: first the checks in step.Checks,
// then the entry's ownChecks. If several ask which nodes are up, it keeps only the strictest or
// most specific one.
func (d *definition) addChecks(model *model, step *actions.Step, args *message.Args) {
	asks := func(check actions.Check) bool { return slices.Contains(step.Checks, check) }
	add := func(checks ...actions.Instruction) { step.Preconditions = append(step.Preconditions, checks...) }
	own := slices.Clone(d.ownChecks)
	switch {
	case asks(actions.NoRestarts):
		add(model.describeRestartCheck())
		own = slices.DeleteFunc(own, isAboutLiveness)
	case slices.ContainsFunc(own, isAboutLiveness):
	case asks(actions.MembersAreUp), asks(actions.NodesAreUp):
		add(model.describeLivenessCheck(asks(actions.MembersAreUp)))
	}
	for _, check := range step.Checks {
		switch check {
		case actions.RepositoryIsShared, actions.RepositoryIsInUse:
			item := model.describeRepositoryCheck(check)
			item.Outcome, step.MayNeedUngatedRestarts = model.adviseRepositoryRestarts(check)
			add(item)
		case actions.RoundIsVerified:
			add(model.describeRoundCheck())
		case actions.NodesHaveRejoined:
			add(model.describeRejoinChecks()...)
		}
	}
	for _, check := range own {
		add(check.expand(*args))
	}
}

// addStartCheck adds a precondition to step: the operator must confirm that model.neededStarts,
// which earlier steps have started or repaired, work. It does nothing if that list is empty, or if
// step already asks whether all nodes are up.
//
// The check is repeated in every step that needs these nodes, because a step may be printed far
// below the one that starts them, and be taken much later. Measured with Restate 1.8.1: while a log
// server was still down, a command that seals the logs stopped 3 of 4 partitions, in each of three
// runs.
func (d *definition) addStartCheck(model *model, step *actions.Step) {
	asksForAllNodes := lists.Overlap(step.Checks,
		[]actions.Check{actions.NodesAreUp, actions.MembersAreUp, actions.NoRestarts})
	if len(model.neededStarts) == 0 || asksForAllNodes {
		return
	}
	check := checkTemplate{
		text:    "Check that {nodes} {is|are} up, because this step needs {it|them}.",
		command: statusCommand,
		outcome: "If not, skip this step",
	}
	if slices.ContainsFunc(model.neededStarts, model.status.IsImpaired) { // such a node was up all along
		check = checkTemplate{
			text:    "Check a new capture.",
			outcome: "If its report still shows a fault of {any}, skip this step",
		}
	}
	if d.beginsSeal() && !model.canSealNow() {
		check.outcome += ": it would begin a seal that cannot finish, which stops the log"
	}
	check.outcome += "."
	step.Checks = append(step.Checks, actions.StartsSucceeded)
	step.Preconditions = append(step.Preconditions, check.expand(message.Nodes(model.neededStarts...)))
}

// askWhetherNodesAreUp returns the sentence that states which nodes the operator must find running.
func (m *model) askWhetherNodesAreUp() message.Message {
	if expected := m.nodesExpectedUp(); len(expected) > 0 {
		return message.Nodes(expected...).Format("Check that {nodes} {is|are} up.")
	}
	return message.New("Check that all nodes are up.")
}

// describeLivenessCheck returns the check that no node is down. isSeal is true if the step seals
// logs.
func (m *model) describeLivenessCheck(isSeal bool) actions.Instruction {
	outcome := message.New("If not, stop here and check a full capture.")
	if isSeal {
		outcome = outcome.Append(message.New("With a node down, this step can stop a log."))
	}
	return actions.Instruction{Text: m.askWhetherNodesAreUp(), Command: message.New(statusCommand), Outcome: outcome}
}

// describeRestartCheck returns the check actions.NoRestarts, with which the operator confirms that
// all nodes are up, and that none has restarted since the export.
func (m *model) describeRestartCheck() actions.Instruction {
	return actions.Instruction{
		Text:    m.askWhetherNodesAreUp().Append(message.New("The uptimes must show no restart since the export.")),
		Command: message.New(statusCommand),
		Outcome: message.New("If a node is down or has restarted, stop here and check a full capture. " +
			"Do not start that node: both its start and these steps can lose acknowledged writes."),
	}
}

// checkNoNodesetHas returns the check that none of Args.Nodes is still in the nodeset of an open
// segment. It is needed because `logs reconfigure` exits with 0 even if it fails. danger is the
// subject of the warning "... could lose acknowledged writes", for example "a restart".
func checkNoNodesetHas(danger message.Template) checkTemplate {
	return checkTemplate{
		text:    "Check that no nodeset has {any}.",
		command: listLogsCommand,
		outcome: "If one does, stop here and check a new capture: " + danger + " could lose acknowledged writes.",
	}
}

// newCapture is the name of the file that each step reads which checks the cluster again. The
// command that creates the file is never the command of a step, because a capture does not record
// whether it was taken through `kubectl exec` or `ssh`.
const newCapture = actions.NewCapture

// CaptureAddress returns the addresses through which capture was taken, separated by commas. It
// omits those that would need quoting in a shell, and returns "" if the capture records none.
func CaptureAddress(capture *evidence.Capture) string {
	record := capture.Record
	if record == nil {
		return ""
	}
	addresses := lists.Map(record.Addresses, func(address text.Untrusted) string { return string(address) })
	return wording.Join(lists.Filter(addresses, message.IsShellSafeAddress), ",")
}

// describeNewCapture returns the instruction for taking the capture newCapture. It refers to the
// address used before, so that the operator does not capture another server by mistake, such as a
// development server on the local machine.
func (m *model) describeNewCapture() message.Message {
	if address := CaptureAddress(m.capture()); address != "" {
		return message.New("Take "+newCapture+" in the same way as before (through {}, on the same machine or pod).",
			address)
	}
	return message.New("Capture again where you ran restatectl, adding any --address that you used: " +
		"`restate-lint capture | sh > " + newCapture + "`. For a pod, replace `sh` with `kubectl exec -i POD -- sh`.")
}
