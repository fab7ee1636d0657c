package advice

import (
	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// New returns one action of a general kind, which consists of a sentence and has no command.
func New(kind actions.Kind, sentence message.Template, values ...any) actions.List {
	return actions.List{kind.Described(sentence, values...)}
}

// CreateSnapshot returns the action for a new snapshot of the partition.
func CreateSnapshot(id cluster.PartitionID) actions.Action {
	return actions.CreateMissingSnapshots.For(message.Partitions(id))
}

// Unrepairable returns the action for a defect that no tested step repairs. The sentence states
// what remains.
func Unrepairable(sentence message.Template) actions.Action {
	return actions.NoKnownRepair.Described(sentence)
}

// ForbidRestarts returns action with a warning against restarting node, or any node if it is nil.
func ForbidRestarts(action actions.Action, node *snapshots.Node) actions.Action {
	action.Warning = message.New("Do not restart any node until the metadata is repaired.")
	action.Risk = actions.RiskRestart
	if node != nil {
		action.Warning = message.New("Do not start or restart {} until the metadata is repaired.", node)
		action.Args = message.Nodes(node.ID)
	}
	return action
}

// KeepIdentity is the warning that accompanies a fix that can change a name or a directory of a
// server. Measured with Restate 1.8.1: correcting cluster-name disconnected a running server within
// 10 seconds, and a log server that restarted with a corrected base-dir was in the state data-loss.
const KeepIdentity = "If a server has already run, keep the names and directories that it has been using, " +
	"even if they are defaults. A server reloads its file, and with other values it no longer finds " +
	"its cluster or its data."

// Restart returns the action to restart the given nodes, or any node if none are given. The planner
// adds a warning if something becomes unavailable.
func Restart(sentence message.Message, nodes ...*snapshots.Node) actions.Action {
	return actions.Action{
		Kind: actions.RestartWithChange,
		Do:   sentence,
		Args: message.Nodes(snapshots.NodeIDs(nodes)...),
	}
}

// NewRestart is like New, for a restart of the given nodes, or of any node if nodes is empty.
func NewRestart(nodes []*snapshots.Node, sentence message.Template, values ...any) actions.List {
	return actions.List{Restart(message.New(sentence, values...), nodes...)}
}

// ExportAgain returns the action that repeats the export of a document that may be damaged.
func ExportAgain(document *documents.Document) actions.Action {
	sentence := message.Template("Export {} again, to rule out a damaged export. " + snapshots.AddressHint)
	if !document.IsStoreValue { // the files of a store must stay where they are
		sentence += " " + snapshots.ReplacementHint
	}
	action := actions.Recapture.Described(sentence, document.Key())
	action.Command = RecaptureCommand(document)
	return action
}

// Refresh returns the action that repeats the export of a stored document that may be stale.
func Refresh(kind documents.Kind) actions.Action {
	action := actions.Recapture.Described("Export {} again, to rule out a stale export. "+
		snapshots.AddressHint+" "+snapshots.ReplacementHint, kind)
	action.Command = MetadataGetCommand(kind)
	return action
}

// Inspect returns the action that runs a read-only command. The sentence says what to look for.
func Inspect(sentence, command message.Template) actions.List {
	return actions.List{{Kind: actions.Inspect, Do: message.New(sentence), Command: message.New(command)}}
}

// RecaptureCommand returns the restatectl command that captures the document d again.
func RecaptureCommand(d *documents.Document) message.Message {
	if table, ok := d.Kind.Table(); ok {
		return message.New("restatectl sql --json 'SELECT * FROM {}'", table).RedirectTo("sql-" + table + ".new")
	}
	return MetadataGetCommand(d.Key())
}

// MetadataGetCommand returns the restatectl command that saves a key of the metadata store to a
// file. Its name does not match *.json, where a second export would conflict with the first.
func MetadataGetCommand[Key ~string](key Key) message.Message {
	return message.New("restatectl metadata get -k {}", key).RedirectTo(string(key) + ".new")
}

// ExportMetadata returns the actions that export the documents that the capture contains only as
// pasted restatectl output. The nodes configuration is exported last, so that it includes every
// node that the log metadata references. The actions omit snapshots.AddressHint, because the report
// for such a capture prints that hint at its end.
func ExportMetadata(snapshot *snapshots.Snapshot) actions.List {
	const reason = "Pasted output is not enough to find all affected segments and a safe remediation."
	if snapshot.Logs != nil {
		return actions.List{{
			Kind:    actions.Recapture,
			Do:      message.New("Export the nodes configuration, and check it with the log metadata. " + reason),
			Command: MetadataGetCommand(documents.NodesConfig),
		}}
	}
	return actions.List{{
		Kind:    actions.Recapture,
		Do:      message.New("Export the log metadata. " + reason),
		Command: MetadataGetCommand(documents.BifrostConfig),
	}, {
		Kind:    actions.Recapture,
		Do:      message.New("Export the nodes configuration, and run `restate-lint check` on both files."),
		Command: MetadataGetCommand(documents.NodesConfig),
	}}
}

// AddNodes returns one action whose instruction asks the operator to add nodes to an existing
// cluster, whether now or later. The arguments are formatted as in New. The plan's step for this
// action also explains how the new nodes join the cluster.
func AddNodes(instruction message.Template, values ...any) actions.List {
	list := New(actions.EditConfiguration, instruction, values...)
	list[0].AddsNodes = true
	return list
}
