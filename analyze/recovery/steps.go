package recovery

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Request holds the operator's input to NewPlan, other than the copied data.
type Request struct {
	// Lost selects the nodes whose disks are permanently lost, in the syntax of
	// analyze.ResolveNodeSelectors.
	Lost []string
	// NewStore declares that the metadata store is lost too. A copy of etcd or of a bucket cannot
	// show this.
	NewStore bool
	// Dir is the directory of the plan's files, quoted for the shell. WriteCommand is the command
	// that writes these files; empty if the current invocation writes them.
	Dir, WriteCommand string
}

// planActions returns the recovery procedure, as it works with Restate 1.8.1. Nothing is modified
// until all servers are stopped and the copies are safe, and no empty server stores records until
// the metadata marks it as empty.
func (r *Plan) planActions(request Request) (actions []Action) {
	add := func(needed bool, a Action) {
		if needed {
			actions = append(actions, a)
		}
	}
	addFor := func(kind ActionKind, nodes []cluster.NodeID) { add(len(nodes) > 0, Action{Kind: kind, Nodes: nodes}) }
	replaced := r.nodeIDs(r.needsReplacement)
	add(request.WriteCommand != "", Action{Kind: WriteFiles})
	add(len(replaced) > 0 || r.startsFromScratch(), Action{Kind: ConfirmDisksLost, Nodes: replaced})
	add(len(r.dirPaths(DirOtherCluster, DirEmpty)) > 0, Action{Kind: StopReplacementServers})
	addFor(StopSurvivors, r.nodeIDs(func(n *snapshots.Node) bool { return !r.isLost(n) }))
	add(true, Action{Kind: SecureBackups})
	addFor(RestoreBackups, r.survivorIDs(func(c *DataDir) bool { return c.isBackup }))
	addFor(DiscardCorruptPartitionStores, r.survivorIDs((*DataDir).hasCorruptPartitions))
	add(true, Action{Kind: ChangeSettings})

	put := Action{Kind: FillStore, Writes: r.storeWrites}
	if r.schemaRegistry != nil && !r.reuseStore {
		put.PreviousVersion = r.schemaRegistry.Version
	}
	start, empty := Action{Kind: StartSurvivors}, Action{Kind: StartReplacements}
	if !r.startsFromScratch() {
		start.Nodes, empty.Nodes = r.nodeIDs(func(n *snapshots.Node) bool { return !r.needsReplacement(n) }), replaced
		// the cluster is unavailable until the replacements start
		empty.RestoresAvailability = slices.Contains(replaced, r.logServers.Nodes[0]) || slices.Contains(replaced, r.workers.Nodes[0])
	}
	availableWithoutReplacements, skips := !empty.RestoresAvailability, len(r.trims[SkipGaps]) > 0
	start.RestoresAvailability = availableWithoutReplacements && !skips
	actions = append(actions, Action{Kind: StartBootstrapNodes, Nodes: r.bootstrapNodes()}, put, start)
	add(skips, Action{Kind: SkipGaps, RestoresAvailability: availableWithoutReplacements})
	add(empty.RestoresAvailability, empty)
	add(r.schemaRegistry == nil && !r.capture.HasNoSchema() && !r.reuseStore, Action{Kind: RegisterServices})
	if r.ruleBook != nil && !r.reuseStore {
		add(true, Action{Kind: RestoreRules, PreviousVersion: r.ruleBook.Version})
	}
	add(availableWithoutReplacements && !r.startsFromScratch(), Action{Kind: CreateSnapshots})
	add(availableWithoutReplacements && len(r.trims[TrimLogs]) > 0, Action{Kind: TrimLogs})
	add(availableWithoutReplacements && (len(replaced) > 0 || r.startsFromScratch()), empty)
	addFor(AddMetadataMembers, r.lostMetadataMembers())
	logs, partitions := r.originalReplication()
	add(r.replicationReduced, Action{Kind: RestoreReplication, LogReplication: logs.Copies(), PartitionReplication: partitions.Copies()})
	return append(actions, Action{Kind: VerifyRecovery})
}

// bootstrapNodes returns the nodes that run while the metadata store is filled: the surviving
// metadata servers of a reused store, or else one node through which restatectl reaches the store.
func (r *Plan) bootstrapNodes() []cluster.NodeID {
	members := r.nodeIDs(func(n *snapshots.Node) bool { return r.reuseStore && n.IsMetadataMember() && !r.isLost(n) })
	if len(members) > 0 || r.startsFromScratch() {
		return members
	}
	return slices.Concat(r.Survivors, r.logServers.Nodes)[:1]
}

// originalReplication returns the log and partition replication before the disaster. An unknown log
// replication defaults to two nodes, and an unknown partition replication to the log replication.
func (r *Plan) originalReplication() (logs, partitions cluster.Replication) {
	s := r.capture
	logs = logReplication(s)
	if logs.Copies() == 0 {
		logs = cluster.Replication{Node: 2}
	}
	if s.Partitions == nil || s.Partitions.Replication.Copies() == 0 {
		return logs, logs
	}
	return logs, s.Partitions.Replication
}

// newMessage formats a message template with its values.
var newMessage = message.New

// nodesMessage formats a message template whose placeholders refer to the given nodes.
func (r *Plan) nodesMessage(nodes []cluster.NodeID, template message.Template, values ...any) message.Message {
	return message.Nodes(nodes...).Format(r.capture.Nodes, template, values...)
}

// dirsMessage formats a message template with the list of directory paths as its value, in singular
// or plural as appropriate.
func dirsMessage(folders []string, template message.Template) message.Message {
	return message.Args{Count: len(folders)}.Format(nil, template, wording.JoinAnd(folders))
}

// describeAction returns the operator's instructions for an action.
func (r *Plan) describeAction(a Action, request Request) (step remediation.Step) {
	s := r.capture
	script := newMessage("sh {}/{}", request.Dir, a.Kind.scriptName())
	switch a.Kind {
	case WriteFiles:
		step = remediation.Step{
			Do:      newMessage("Write the files that the following steps need."),
			Command: newMessage("{}", request.WriteCommand),
		}
	case ConfirmDisksLost:
		step.Do = r.nodesMessage(a.Nodes, "If the disk of {any} can still be recovered, do not continue with this plan.")
		if len(a.Nodes) == 0 {
			step.Do = newMessage("If the disk of any node can still be recovered, do not continue with this plan.")
		}
		step.Do = step.Do.Append(newMessage("Instead, copy that disk too, and run restate-lint recover again."))
	case StopReplacementServers:
		step.Do = dirsMessage(r.dirPaths(DirOtherCluster, DirEmpty),
			"Stop the {server that uses|servers that use} {}, and move {its data directory|their data directories} aside.")
	case StopSurvivors:
		step = r.stopSurvivorsStep(a)
	case SecureBackups:
		step = remediation.Step{
			Do:      newMessage("Back up all copied data to a safe place, and keep the backup."),
			Warning: newMessage("Do not continue without this backup."),
		}
	case RestoreBackups:
		for _, id := range a.Nodes {
			step.Do = step.Do.Append(newMessage("Restore the backup {} as the data directory of {}.", r.dirOf(id).Path, s.Nodes.Get(id)))
			if walDir := r.dirOf(id).walDir; walDir != "" {
				step.Do = step.Do.Append(newMessage("Restore {} as its log-server.rocksdb-wal-dir.", walDir))
			}
		}
		if slices.ContainsFunc(r.lostMetadataMembers(), func(id cluster.NodeID) bool { return slices.Contains(a.Nodes, id) }) {
			step.Do = step.Do.Append(newMessage("Do not restore the {} subdirectory: it lacks the node's "+
				"latest Raft votes.", metadataServerDir))
		}
	case DiscardCorruptPartitionStores:
		step.Do = r.nodesMessage(a.Nodes,
			"Move the corrupt db directory, and any db-0, db-1 and so on, out of the data directory of {nodes}. "+
				"The partitions will replay their logs.")
	case ChangeSettings, StartBootstrapNodes, FillStore, StartSurvivors:
		if r.reuseStore {
			step = r.reusedStoreStep(a, request.Dir)
		} else {
			step = r.newStoreStep(a, request.Dir)
		}
		if a.Kind == ChangeSettings && s.Repository == nil {
			step.Do = step.Do.Append(newMessage("Also set worker.snapshots.destination: new nodes start from snapshots."))
		}
	case CreateSnapshots:
		step = remediation.Step{
			Do:           newMessage("Create a snapshot of every partition, for new nodes to start from."),
			Command:      newMessage("restatectl snapshots create"),
			Verification: newMessage(`The command prints "Snapshot created" for each partition, and no ERROR.`),
		}
	case SkipGaps:
		step = remediation.Step{
			Do: newMessage("Trim the logs, so that partitions that wait for lost records load their snapshots instead. " +
				"Repeat the command while any partition is Catching Up."),
			Command: script,
		}
	case TrimLogs:
		step = remediation.Step{
			Do: newMessage("Trim the logs, so that lagging nodes load the new snapshots."), Command: script,
			Warning: newMessage("Do not run this script until every partition has a new snapshot: it deletes " +
				"log records."), Risk: remediation.RiskCommand,
		}
	case StartReplacements:
		step.Do = newMessage("Start the other servers with empty data directories and the same settings.")
		step.Verification = newMessage("restatectl nodes list --extra shows all nodes as Alive and read-write.")
		var names []string
		for _, id := range a.Nodes {
			names = append(names, s.Nodes.Get(id).Name.TOMLString())
		}
		if len(names) > 0 {
			step.Do = newMessage("Replace each lost node: start a server with an empty data directory and the same node-name ({}).",
				wording.JoinAnd(names))
		}
	case AddMetadataMembers:
		step = remediation.Step{
			Do:           r.nodesMessage(a.Nodes, "Add {nodes} back to the metadata cluster."),
			Command:      remediation.JoinMetadataStore.Command(message.Nodes(a.Nodes...)),
			Verification: newMessage("restatectl status shows all nodes as Member."),
		}
	case RegisterServices:
		step = remediation.Step{
			Do: newMessage("Register all deployments again: the copies contain no schema registry. " +
				"Invocations that were running will not resume."),
			Command: newMessage("restate deployments register URL"),
		}
	case RestoreRules:
		step = remediation.Step{
			Do:           newMessage("Restore the rules in Restate's rule book."),
			Command:      newMessage("sh {}/rules.sh", request.Dir),
			Verification: newMessage(`The command prints "done".`),
		}
	case RestoreReplication:
		step = r.restoreReplicationStep()
	case VerifyRecovery:
		step = remediation.Step{
			Do:      newMessage("Compare the recovered cluster with this plan. The report also lists the data loss to announce to users."),
			Command: newMessage("restate-lint capture | sh | restate-lint recover --verify {} -", request.Dir),
		}
	}
	if a.RestoresAvailability {
		step.Do = step.Do.Append(newMessage("After this step, the cluster is available again."))
		step.Verification = newMessage("restatectl partitions list shows a leader for each partition.")
	}
	return step
}

// newStoreStep returns the step for ChangeSettings, StartBootstrapNodes, FillStore or
// StartSurvivors if the recovery creates a new metadata store. dir is the directory of the plan's
// files.
func (r *Plan) newStoreStep(a Action, dir string) (step remediation.Step) {
	first := "the first server"
	if !r.startsFromScratch() {
		first = r.usedDirs[0].node.String()
	}
	switch {
	case a.Kind == ChangeSettings:
		step.Do = newMessage("Edit restate.toml on all servers as described in {}/restate.toml. "+
			"This moves the metadata to a new store.", dir)
		if r.startsFromScratch() {
			step.Do = step.Do.Append(newMessage("Keep cluster-name = {} and worker.snapshots.destination.",
				r.capture.ClusterName().TOMLString()))
		}
	case a.Kind == FillStore:
		step = fillStoreStep(a, dir, first, "Then create and fill the new metadata store.")
		step.Warning, step.Risk = newMessage("Run this command only on {}. On any other server, it creates a second, "+
			"empty cluster.", first), remediation.RiskCommand
		if r.startsFromScratch() {
			step.Do = step.Do.Append(newMessage("If the old cluster was provisioned by a release before 1.7, append --disable-feature " +
				"controlled-idempotent-sharding to the command."))
		}
	case a.Kind == StartBootstrapNodes && r.startsFromScratch():
		step.Do = newMessage("Start only the first server, with an empty data directory and --metadata-migration-mode. " +
			"This server must be N1 and have the worker and log-server roles.")
	case a.Kind == StartBootstrapNodes:
		// a later recovery would mistake the old Raft database for current metadata
		if metadataServers := r.survivorIDs(func(c *DataDir) bool { return c.Index > 0 }); len(metadataServers) > 0 {
			step.Do = r.nodesMessage(metadataServers, "Move {} out of the data directory of {nodes}.", metadataServerDir)
		}
		step.Do = step.Do.Append(newMessage("Move .cluster-marker out of the data directory of {}, and keep the file. "+
			"Start that node with --metadata-migration-mode.", first))
	case r.startsFromScratch():
		step.Do = newMessage("Stop the first server, and start it again without --metadata-migration-mode.")
	default:
		step.Do = r.nodesMessage(a.Nodes,
			"Stop {}, unless it has already exited. Move its old .cluster-marker back, replacing the new file. "+
				"Then start {nodes} without --metadata-migration-mode.", first)
	}
	return step
}

// reusedStoreStep is like newStoreStep, for a recovery that reuses the existing metadata store.
func (r *Plan) reusedStoreStep(a Action, dir string) (step remediation.Step) {
	nodes, first := r.capture.Nodes, r.bootstrapNodes()
	switch {
	case a.Kind == ChangeSettings:
		step.Do = newMessage("Set auto-provision = false in restate.toml on all servers, including new ones. " +
			"The existing metadata store is kept.")
	case a.Kind == FillStore:
		step = fillStoreStep(a, dir, nodes.Get(first[0]).String(),
			"Then write the recovered metadata to the metadata store. "+
				"If that store is also lost, run restate-lint recover again with --new-store instead.")
	case a.Kind == StartBootstrapNodes && len(r.usedDirs) == 0:
		step.Do = newMessage("Start a server with an empty data directory, the node-name {} and --metadata-migration-mode.",
			nodes.Get(a.Nodes[0]).Name.TOMLString())
	case a.Kind == StartBootstrapNodes:
		step.Do = r.nodesMessage(first, "Start {nodes} with --metadata-migration-mode.")
	case len(r.usedDirs) == 0:
		step.Do = newMessage("Stop the server that runs with --metadata-migration-mode.")
	default:
		step.Do = r.nodesMessage(first, "Stop {nodes}.").Append(r.nodesMessage(a.Nodes, "Then start {nodes} without "+
			"--metadata-migration-mode."))
	}
	return step
}

// fillStoreStep returns the step that copies dir to the named server and runs put.sh there. purpose
// is appended to the instruction.
func fillStoreStep(a Action, dir, server string, purpose message.Template) remediation.Step {
	effort := newMessage("The script makes about {}.", wording.Count(int(a.Writes), "write"))
	if minutes := a.Writes / writesPerSecond / 60; minutes > 0 {
		effort = effort.Append(newMessage("That takes {} or more.", wording.Count(int(minutes), "minute")))
	}
	return remediation.Step{
		Do: newMessage("Copy the plan's directory ({}) to {}, and run all remaining commands there. "+
			"If that server does not listen on port 5122, set RESTATECTL_ADDRESS.", dir, server).Append(newMessage(purpose), effort),
		Command: newMessage("sh {}/put.sh", dir), Verification: newMessage(`The command prints "done".`),
	}
}

// restoreReplicationStep returns the step that restores the original replication. A configuration
// change reaches a log only when the partition's leader applies it, which once took more than four
// minutes. "logs reconfigure" takes effect at once, but keeps the old replication unless it is
// given both a provider and a replication.
func (r *Plan) restoreReplicationStep() remediation.Step {
	logs, partitions := r.originalReplication()
	var all message.Args
	for i := range r.Partitions {
		all.Logs = append(all.Logs, r.Partitions[i].initial.Log)
	}
	slices.Sort(all.Logs)
	step := remediation.Step{
		Do: newMessage("Restore the original replication. Repeat the command if it prints an ERROR."),
		Command: all.Format(nil, "restatectl --yes config set --log-replication '{}' --partition-replication '{}' && "+
			"restatectl logs reconfigure{logs} --provider replicated --replication '{}'",
			logs, partitions, logs),
		Verification: newMessage("restatectl logs list shows {} for each log.", logs),
	}
	if r.capture.Nodes == nil { // the original replication is unknown
		step.Do = newMessage("Set the log and partition replication to two nodes. Repeat the command if it prints an ERROR.")
		step.Warning, step.Risk = newMessage("Skip this step if the cluster has only one node: no log would "+
			"be writable."), remediation.RiskCommand
	}
	return step
}

// stopSurvivorsStep returns the step that stops the nodes that still have their disks. The plan is
// valid only if these disks have not changed since they were copied.
func (r *Plan) stopSurvivorsStep(a Action) remediation.Step {
	step := remediation.Step{Do: r.nodesMessage(a.Nodes, "If {nodes} {is|are} still running, stop {it|them}.")}
	if slices.ContainsFunc(r.usedDirs, func(c *DataDir) bool { return !c.isBackup && c.node.HasRole(cluster.RoleWorker) }) {
		step.Do = r.nodesMessage(a.Nodes,
			"If {nodes} {is|are} still running, create snapshots, and continue even if some fail. "+
				"Then stop {it|them} gracefully, not with kill -9, so that all data is written to disk.")
		step.Command = newMessage("restatectl snapshots create")
	}
	step.Do = step.Do.Append(newMessage("If a node ran after it was copied, copy all data again and rerun restate-lint recover. " +
		"If a node's disk is also lost, add the node to --lost."))
	return step
}
