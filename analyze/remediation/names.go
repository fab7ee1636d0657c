package remediation

import (
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
)

// nameServers adds the names of the servers in snapshot to the parts of a step on which the
// operator acts. Commands keep their ids, and so do checks and verifications, which refer to the
// output of commands.
func nameServers(step *actions.Step, snapshot *snapshots.Snapshot) {
	step.When = message.NewNamer(snapshot).Apply(step.When)
	namer := message.NewNamer(snapshot)
	step.Do = namer.Apply(step.Do)
	step.Warning = namer.Apply(step.Warning)
}
