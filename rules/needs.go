package rules

import (
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// advise returns one need of a general action, which consists of a sentence and has no command.
func advise(action actions.ID, sentence message.Template, values ...any) actions.Needs {
	return actions.Needs{action.Described(sentence, values...)}
}

// listPartitions is the need to look at the state of all partition replicas.
var listPartitions = actions.Need{
	Action:  actions.Inspect,
	Do:      message.New("Check which nodes run each partition now, and in which state."),
	Command: remediation.CommandOf(actions.VerifyPartitionsActive, message.Args{}),
}

// createSnapshot returns the need for a new snapshot of the partition.
func createSnapshot(id cluster.PartitionID) actions.Need {
	return actions.CreateMissingSnapshots.For(message.Partitions(id))
}

// describeLogCommand returns the restatectl command that lists the segments of the log.
func describeLogCommand(id cluster.LogID) message.Message {
	return remediation.CommandOf(actions.VerifyLogsTrimmed, message.Logs(id))
}

// recaptureNodes is for findings that can result from documents being captured at different times.
var recaptureNodes = actions.Need{Action: actions.RecaptureNodes}

// unrepairable returns the need for a defect that no tested step repairs. The sentence states what
// remains.
func unrepairable(sentence message.Template) actions.Need {
	return actions.NoKnownRepair.Described(sentence)
}

// forbidRestarts returns need with a warning against restarting node, or any node if it is nil.
func forbidRestarts(need actions.Need, node *snapshots.Node) actions.Need {
	need.Warning, need.Risk = message.New("Do not restart any node until the metadata is repaired."), actions.RiskRestart
	if node != nil {
		need.Warning, need.Args = message.New("Do not start or restart {} until the metadata is repaired.", node), message.Nodes(node.ID)
	}
	return need
}

// restart returns the need to restart the given nodes, or any node if none are given. The planner
// adds a warning if something becomes unavailable.
func restart(sentence message.Message, nodes ...*snapshots.Node) actions.Need {
	return actions.Need{Action: actions.RestartWithChange, Do: sentence, Args: message.Nodes(nodeIDs(nodes)...)}
}

// adviseRestart is like advise, for a restart of the given nodes, or of any node if nodes is empty.
func adviseRestart(nodes []*snapshots.Node, sentence message.Template, values ...any) actions.Needs {
	return actions.Needs{restart(message.New(sentence, values...), nodes...)}
}

// recaptureCommand returns the restatectl command that captures the document d again.
func recaptureCommand(d *documents.Document) message.Message {
	if table, ok := d.Kind.Table(); ok {
		return message.New("restatectl sql --json 'SELECT * FROM {}'", table).RedirectTo("sql-" + table + ".json")
	}
	return metadataGetCommand(d.Key())
}

// metadataGetCommand returns the restatectl command that saves a key of the metadata store to a
// file.
func metadataGetCommand[Key ~string](key Key) message.Message {
	return message.New("restatectl metadata get -k {}", key).RedirectTo(string(key) + ".json")
}
