package planner

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
)

// nameServers adds the names of the servers in snapshot to the parts of a step on which the
// operator acts. Commands keep their ids, and so do the checks and verifications that refer to the
// output of commands.
func nameServers(step *actions.Step, snapshot *snapshots.Snapshot) {
	step.When = message.NewNamer(snapshot).Apply(step.When)
	namer := message.NewNamer(snapshot)
	step.Do = namer.Apply(step.Do)
	step.Warning = namer.Apply(step.Warning)
	step.Round.Title = message.NewNamer(snapshot).Apply(step.Round.Title)
	for i, check := range step.Preconditions {
		if check.Command == nil {
			step.Preconditions[i].Text = message.NewNamer(snapshot).Apply(check.Text)
		}
	}
}
