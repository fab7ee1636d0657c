package rules

import (
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/rules/internal/kit"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// advise returns one action of a general kind, which consists of a sentence and has no command.
func advise(kind actions.Kind, sentence message.Template, values ...any) actions.List {
	return actions.List{kind.Described(sentence, values...)}
}

// createSnapshot returns the action for a new snapshot of the partition.
func createSnapshot(id cluster.PartitionID) actions.Action {
	return actions.CreateMissingSnapshots.For(message.Partitions(id))
}

// unrepairable returns the action for a defect that no tested step repairs. The sentence states what
// remains.
func unrepairable(sentence message.Template) actions.Action {
	return actions.NoKnownRepair.Described(sentence)
}

// forbidRestarts returns action with a warning against restarting node, or any node if it is nil.
func forbidRestarts(action actions.Action, node *snapshots.Node) actions.Action {
	action.Warning, action.Risk = message.New("Do not restart any node until the metadata is repaired."), actions.RiskRestart
	if node != nil {
		action.Warning, action.Args = message.New("Do not start or restart {} until the metadata is repaired.", node), message.Nodes(node.ID)
	}
	return action
}

// restart returns the action to restart the given nodes, or any node if none are given. The planner
// adds a warning if something becomes unavailable.
func restart(sentence message.Message, nodes ...*snapshots.Node) actions.Action {
	return actions.Action{Kind: actions.RestartWithChange, Do: sentence, Args: message.Nodes(kit.NodeIDs(nodes)...)}
}

// adviseRestart is like advise, for a restart of the given nodes, or of any node if nodes is empty.
func adviseRestart(nodes []*snapshots.Node, sentence message.Template, values ...any) actions.List {
	return actions.List{restart(message.New(sentence, values...), nodes...)}
}

// recaptureCommand returns the restatectl command that captures the document d again.
func recaptureCommand(d *documents.Document) message.Message {
	if table, ok := d.Kind.Table(); ok {
		return message.New("restatectl sql --json 'SELECT * FROM {}'", table).RedirectTo("sql-" + table + ".new")
	}
	return metadataGetCommand(d.Key())
}

// metadataGetCommand returns the restatectl command that saves a key of the metadata store to a
// file. Its name does not match *.json, where a second export would conflict with the first.
func metadataGetCommand[Key ~string](key Key) message.Message {
	return message.New("restatectl metadata get -k {}", key).RedirectTo(string(key) + ".new")
}
