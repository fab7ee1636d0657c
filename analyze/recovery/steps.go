package recovery

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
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

	put := Action{Kind: FillStore}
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
	actions = append(actions, Action{Kind: StartFirst, Nodes: r.bootstrapNodes()}, put, start)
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
		step = remediation.Step{Do: newMessage("Write the files that the steps need."), Command: newMessage("{}", request.WriteCommand)}
	case ConfirmDisksLost:
		step.Do = r.nodesMessage(a.Nodes, "If the disk of {any} can come back after all, stop here.")
		if len(a.Nodes) == 0 {
			step.Do = newMessage("If the disk of any node can come back after all, stop here.")
		}
		step.Do = step.Do.Append(newMessage("Copy it as well, and ask again."))
	case StopReplacementServers:
		step.Do = dirsMessage(r.dirPaths(DirOtherCluster, DirEmpty),
			"Stop the {server|servers} of {}, and move {its data directory|their data directories} away.")
	case StopSurvivors:
		step = r.stopSurvivorsStep(a)
	case SecureBackups:
		step = remediation.Step{
			Do:      newMessage("Put all copies into a safe place, and keep them."),
			Warning: newMessage("Do not go on without them."),
		}
	case RestoreBackups:
		for _, id := range a.Nodes {
			step.Do = step.Do.Append(newMessage("Copy the folder {} to {}, as its data directory.", r.dirOf(id).Path, s.Nodes.Get(id)))
		}
		if slices.ContainsFunc(r.lostMetadataMembers(), func(id cluster.NodeID) bool { return slices.Contains(a.Nodes, id) }) {
			step.Do = step.Do.Append(newMessage("Leave out {}: it has forgotten what the node voted for.", metadataServerDir))
		}
	case DiscardCorruptPartitionStores:
		step.Do = r.nodesMessage(a.Nodes,
			"Move the folder db out of the data directory of {nodes}, and any such as db-0: it is damaged. The partitions read their logs again.")
	case ChangeSettings, StartFirst, FillStore, StartSurvivors:
		if r.reuseStore {
			step = r.reusedStoreStep(a, request.Dir)
		} else {
			step = r.newStoreStep(a, request.Dir)
		}
		if a.Kind == ChangeSettings && s.Repository == nil {
			step.Do = step.Do.Append(newMessage("Also set worker.snapshots.destination: new nodes begin with snapshots."))
		}
	case CreateSnapshots:
		step = remediation.Step{
			Do: newMessage("Save all partitions: new nodes begin with that."), Command: newMessage("restatectl snapshots create"),
			Verification: newMessage(`It prints "Snapshot created" for each partition, and no ERROR.`),
		}
	case SkipGaps:
		step = remediation.Step{
			Do:      newMessage("Some partitions wait for records that only their snapshots have. Let them go on with these, and repeat that while one is Catching Up."),
			Command: script,
		}
	case TrimLogs:
		step = remediation.Step{
			Do: newMessage("Let the nodes that are behind go on with the new snapshots."), Command: script,
			Warning: newMessage("Not before all partitions are saved: it trims the logs."), Risk: remediation.RiskCommand,
		}
	case StartReplacements:
		step.Do = newMessage("Start the other servers, with empty data directories and the same settings.")
		step.Verification = newMessage("restatectl nodes list --extra shows all of them as Alive and read-write.")
		var names []string
		for _, id := range a.Nodes {
			names = append(names, s.Nodes.Get(id).Name.TOMLString())
		}
		if len(names) > 0 {
			step.Do = newMessage("Start an empty server in the place of each lost node, with the same node-name: {}.",
				wording.JoinAnd(names))
		}
	case AddMetadataMembers:
		step = remediation.Step{
			Do:           r.nodesMessage(a.Nodes, "Let {nodes} keep the metadata again."),
			Command:      remediation.JoinMetadataAfterTrim.Command(message.Nodes(a.Nodes...)),
			Verification: newMessage("restatectl status shows all of them as Member."),
		}
	case RegisterServices:
		step = remediation.Step{
			Do:      newMessage("Register all services again. Nothing here has them, and invocations that were running do not go on."),
			Command: newMessage("restate deployments register URL"),
		}
	case RestoreRules:
		step = remediation.Step{
			Do:           newMessage("Make the rules again."),
			Command:      newMessage("sh {}/rules.sh", request.Dir),
			Verification: newMessage(`It prints "done".`),
		}
	case RestoreReplication:
		step = r.restoreReplicationStep()
	case VerifyRecovery:
		step = remediation.Step{
			Do:      newMessage("See whether all that was promised is there, and what to tell whom."),
			Command: newMessage("restate-lint capture | sh | restate-lint recover --verify {} -", request.Dir),
		}
	}
	if a.RestoresAvailability {
		step.Do = step.Do.Append(newMessage("The cluster answers again then."))
		step.Verification = newMessage("restatectl partitions list shows a leader for each partition.")
	}
	return step
}

// newStoreStep returns the step for ChangeSettings, StartFirst, FillStore or StartSurvivors if the
// recovery creates a new metadata store. dir is the directory of the plan's files.
func (r *Plan) newStoreStep(a Action, dir string) (step remediation.Step) {
	first := "the first server"
	if !r.startsFromScratch() {
		first = r.usedDirs[0].node.String()
	}
	switch {
	case a.Kind == ChangeSettings:
		step.Do = newMessage("Change the restate.toml of all servers as {}/restate.toml says: the metadata gets a new place.", dir)
		if r.startsFromScratch() {
			step.Do = step.Do.Append(newMessage("Keep cluster-name = {} and worker.snapshots.destination.",
				r.capture.ClusterName().TOMLString()))
		}
	case a.Kind == FillStore:
		step = fillStoreStep(dir, first, "Then make the new metadata store, and fill it.")
		step.Warning, step.Risk = newMessage("Type this only on {}. Anywhere else it makes a second, empty cluster.", first), remediation.RiskCommand
		if r.startsFromScratch() {
			step.Do = step.Do.Append(newMessage("If the old cluster was made with a release before 1.7, add --disable-feature controlled-idempotent-sharding."))
		}
	case a.Kind == StartFirst && r.startsFromScratch():
		step.Do = newMessage("Start the first server alone, with an empty data directory and --metadata-migration-mode. It must be N1, a worker and a log server.")
	case a.Kind == StartFirst:
		// a later recovery would mistake the old Raft database for current metadata
		if metadataServers := r.survivorIDs(func(c *DataDir) bool { return c.Index > 0 }); len(metadataServers) > 0 {
			step.Do = r.nodesMessage(metadataServers, "Move {} out of the data directory of {nodes}.", metadataServerDir)
		}
		step.Do = step.Do.Append(newMessage("Move .cluster-marker out of the data directory of {}, and start it with --metadata-migration-mode.", first))
	case r.startsFromScratch():
		step.Do = newMessage("Stop the first server, and start it as always.")
	default:
		step.Do = r.nodesMessage(a.Nodes,
			"Stop {}, unless it has ended by itself. Move the old .cluster-marker back, over the new one. Start {nodes} as always.", first)
	}
	return step
}

// reusedStoreStep is like newStoreStep, for a recovery that reuses the existing metadata store.
func (r *Plan) reusedStoreStep(a Action, dir string) (step remediation.Step) {
	nodes, first := r.capture.Nodes, r.bootstrapNodes()
	switch {
	case a.Kind == ChangeSettings:
		step.Do = newMessage("Set auto-provision = false in the restate.toml of all servers, also of new ones. The metadata stays where it is.")
	case a.Kind == FillStore:
		step = fillStoreStep(dir, nodes.Get(first[0]).String(),
			"Then tell the metadata store what is left. If that store is gone, too, ask again with --new-store.")
	case a.Kind == StartFirst && len(r.usedDirs) == 0:
		step.Do = newMessage("Start an empty server with the node-name {} and --metadata-migration-mode.",
			nodes.Get(a.Nodes[0]).Name.TOMLString())
	case a.Kind == StartFirst:
		step.Do = r.nodesMessage(first, "Start {nodes} with --metadata-migration-mode.")
	case len(r.usedDirs) == 0:
		step.Do = newMessage("Stop that server.")
	default:
		step.Do = r.nodesMessage(first, "Stop {nodes}.").Append(r.nodesMessage(a.Nodes, "Then start {nodes} as always, without that flag."))
	}
	return step
}

// fillStoreStep returns the step that copies dir to the named server and runs put.sh there. purpose
// is appended to the instruction.
func fillStoreStep(dir, server string, purpose message.Template) remediation.Step {
	return remediation.Step{
		Do:      newMessage("Copy the folder {} to {}, and type all commands there. If it does not listen at port 5122, set RESTATECTL_ADDRESS.", dir, server).Append(newMessage(purpose)),
		Command: newMessage("sh {}/put.sh", dir), Verification: newMessage(`It prints "done".`),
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
		Do: newMessage("Keep as many copies as before. Repeat that if it prints an ERROR."),
		Command: all.Format(nil, "restatectl --yes config set --log-replication '{}' --partition-replication '{}' && restatectl logs reconfigure{logs} --provider replicated --replication '{}'",
			logs, partitions, logs),
		Verification: newMessage("restatectl logs list shows {} for each log.", logs),
	}
	if r.capture.Nodes == nil { // the original replication is unknown
		step.Do = newMessage("Keep two copies of everything. Repeat that if it prints an ERROR.")
		step.Warning, step.Risk = newMessage("Leave this out if the cluster has only one node: all logs would stop."), remediation.RiskCommand
	}
	return step
}

// stopSurvivorsStep returns the step that stops the nodes that still have their disks. The plan is
// valid only if these disks have not changed since they were copied.
func (r *Plan) stopSurvivorsStep(a Action) remediation.Step {
	step := remediation.Step{Do: r.nodesMessage(a.Nodes, "If {nodes} still {runs|run}, stop {it|them}.")}
	if slices.ContainsFunc(r.usedDirs, func(c *DataDir) bool { return !c.isBackup && c.node.HasRole(cluster.RoleWorker) }) {
		step.Do = r.nodesMessage(a.Nodes,
			"If {nodes} still {runs|run}, make snapshots, and go on if some fail. Stop {it|them} as always, not with kill -9: all data is on disk then.")
		step.Command = newMessage("restatectl snapshots create")
	}
	step.Do = step.Do.Append(newMessage("If a node ran after its copy was made, copy everything again, and ask again. If its disk is gone, too, add it to --lost."))
	return step
}
