package recovery

import (
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// A Request is what somebody says besides the copies.
type Request struct {
	// Lost names the nodes that are gone for good, as for analyze.NodesOf.
	Lost []string
	// NewStore says that the metadata store is gone, too. Nothing in a copy of etcd or of a bucket shows that.
	NewStore bool
	// Dir is where the files of the plan are, as a word of the shell. Write is the command that writes them; empty if they are written now.
	Dir, Write string
}

// actions are the recovery, as it works with Restate 1.8.1. Nothing is changed before all servers are stopped and the copies are safe, and no empty
// server keeps records before the metadata says that it has none.
func (r *Plan) actions(request Request) (actions []Action) {
	add := func(needed bool, a Action) {
		if needed {
			actions = append(actions, a)
		}
	}
	addFor := func(kind Kind, nodes []cluster.NodeID) { add(len(nodes) > 0, Action{Kind: kind, Nodes: nodes}) }
	replaced := r.nodes(r.replaced)
	add(request.Write != "", Action{Kind: WriteFiles})
	add(len(replaced) > 0 || r.anew(), Action{Kind: LookForDisks, Nodes: replaced})
	add(len(r.folders(OtherCluster, EmptyCopy)) > 0, Action{Kind: StopStrangers})
	addFor(StopSurvivors, r.nodes(func(n *snapshots.Node) bool { return !r.isLost(n) }))
	add(true, Action{Kind: KeepCopies})
	addFor(RestoreBackups, r.survivors(func(c *DataDir) bool { return c.backup }))
	addFor(MovePartitions, r.survivors((*DataDir).torn))
	add(true, Action{Kind: ChangeSettings})

	put := Action{Kind: FillStore}
	if r.services != nil && !r.kept {
		put.Behind = r.services.Version
	}
	start, empty := Action{Kind: StartSurvivors}, Action{Kind: StartEmpty}
	if !r.anew() {
		start.Nodes, empty.Nodes = r.nodes(func(n *snapshots.Node) bool { return !r.replaced(n) }), replaced
		empty.Answers = slices.Contains(replaced, r.servers.Nodes[0]) || slices.Contains(replaced, r.workers.Nodes[0]) // it waits for them
	}
	answers, skips := !empty.Answers, len(r.trims[SkipGaps]) > 0
	start.Answers = answers && !skips
	actions = append(actions, Action{Kind: StartFirst, Nodes: r.first()}, put, start)
	add(skips, Action{Kind: SkipGaps, Answers: answers})
	add(empty.Answers, empty)
	add(r.services == nil && !r.captured.HasNoSchema() && !r.kept, Action{Kind: Register})
	if r.rules != nil && !r.kept {
		add(true, Action{Kind: MakeRules, Behind: r.rules.Version})
	}
	add(answers && !r.anew(), Action{Kind: SavePartitions})
	add(answers && len(r.trims[TrimLogs]) > 0, Action{Kind: TrimLogs})
	add(answers && (len(replaced) > 0 || r.anew()), empty)
	addFor(AddMembers, r.lostMembers())
	logs, partitions := r.replication()
	add(r.reduced, Action{Kind: Replicate, Logs: logs.Copies(), Partitions: partitions.Copies()})
	return append(actions, Action{Kind: Compare})
}

// first are the nodes that run while the store is filled: its servers if it has any, or else one that leads restatectl to it.
func (r *Plan) first() []cluster.NodeID {
	members := r.nodes(func(n *snapshots.Node) bool { return r.kept && n.IsMetadataMember() && !r.isLost(n) })
	if len(members) > 0 || r.anew() {
		return members
	}
	return slices.Concat(r.Left, r.servers.Nodes)[:1]
}

// replication is what the cluster had; two copies where nothing tells.
func (r *Plan) replication() (logs, partitions cluster.Replication) {
	s := r.captured
	logs = logReplication(s)
	if logs.Copies() == 0 {
		logs = cluster.Replication{Node: 2}
	}
	if s.Partitions == nil || s.Partitions.Replication.Copies() == 0 {
		return logs, logs
	}
	return logs, s.Partitions.Replication
}

// say is a row with its values.
var say = message.New

// of is a row about some nodes.
func (r *Plan) of(nodes []cluster.NodeID, row message.Template, values ...any) message.Message {
	return message.Nodes(nodes...).Format(r.captured.Nodes, row, values...)
}

// ofFolders is a row about some copies. Their folders are its value.
func ofFolders(folders []string, row message.Template) message.Message {
	return message.Args{Count: len(folders)}.Format(nil, row, wording.And(folders))
}

// step is what people have to do for an action.
func (r *Plan) step(a Action, request Request) (step remediation.Step) {
	s := r.captured
	script := say("sh {}/{}", request.Dir, a.Kind.script())
	switch a.Kind {
	case WriteFiles:
		step = remediation.Step{Do: say("Write the files that the steps need."), Command: say("{}", request.Write)}
	case LookForDisks:
		step.Do = r.of(a.Nodes, "If the disk of {any} can come back after all, stop here.")
		if len(a.Nodes) == 0 {
			step.Do = say("If the disk of any node can come back after all, stop here.")
		}
		step.Do = step.Do.Append(say("Copy it as well, and ask again."))
	case StopStrangers:
		step.Do = ofFolders(r.folders(OtherCluster, EmptyCopy), "Stop the {server|servers} of {}, and move {its data directory|their data directories} away.")
	case StopSurvivors:
		step = r.stop(a)
	case KeepCopies:
		step = remediation.Step{Do: say("Put all copies into a safe place, and keep them."), Warning: say("Do not go on without them.")}
	case RestoreBackups:
		for _, id := range a.Nodes {
			step.Do = step.Do.Append(say("Copy the folder {} to {}, as its data directory.", r.copyOf(id).Folder, s.Nodes.Get(id)))
		}
		if slices.ContainsFunc(r.lostMembers(), func(id cluster.NodeID) bool { return slices.Contains(a.Nodes, id) }) {
			step.Do = step.Do.Append(say("Leave out {}: it has forgotten what the node voted for.", metadataFolder))
		}
	case MovePartitions:
		step.Do = r.of(a.Nodes, "Move the folder db out of the data directory of {nodes}, and any such as db-0: it is damaged. The partitions read their logs again.")
	case ChangeSettings, StartFirst, FillStore, StartSurvivors:
		if r.kept {
			step = r.keptStore(a, request.Dir)
		} else {
			step = r.newStore(a, request.Dir)
		}
		if a.Kind == ChangeSettings && s.Repository == nil {
			step.Do = step.Do.Append(say("Also set worker.snapshots.destination: new nodes begin with snapshots."))
		}
	case SavePartitions:
		step = remediation.Step{
			Do: say("Save all partitions: new nodes begin with that."), Command: say("restatectl snapshots create"),
			Verification: say(`It prints "Snapshot created" for each partition, and no ERROR.`),
		}
	case SkipGaps:
		step = remediation.Step{Do: say("Some partitions wait for records that only their snapshots have. Let them go on with these, and repeat that while one is Catching Up."), Command: script}
	case TrimLogs:
		step = remediation.Step{
			Do: say("Let the nodes that are behind go on with the new snapshots."), Command: script,
			Warning: say("Not before all partitions are saved: it trims the logs."), Risk: remediation.RiskCommand,
		}
	case StartEmpty:
		step.Do = say("Start the other servers, with empty data directories and the same settings.")
		step.Verification = say("restatectl nodes list --extra shows all of them as Alive and read-write.")
		var names []string
		for _, id := range a.Nodes {
			names = append(names, s.Nodes.Get(id).Name.Literal())
		}
		if len(names) > 0 {
			step.Do = say("Start an empty server in the place of each lost node, with the same node-name: {}.", wording.And(names))
		}
	case AddMembers:
		step = remediation.Step{
			Do: r.of(a.Nodes, "Let {nodes} keep the metadata again."), Command: remediation.JoinMetadataAfterTrim.Command(message.Nodes(a.Nodes...)),
			Verification: say("restatectl status shows all of them as Member."),
		}
	case Register:
		step = remediation.Step{Do: say("Register all services again. Nothing here has them, and invocations that were running do not go on."), Command: say("restate deployments register URL")}
	case MakeRules:
		step = remediation.Step{Do: say("Make the rules again."), Command: say("sh {}/rules.sh", request.Dir), Verification: say(`It prints "done".`)}
	case Replicate:
		step = r.replicate()
	case Compare:
		step = remediation.Step{
			Do:      say("See whether all that was promised is there, and what to tell whom."),
			Command: say("restate-lint capture | sh | restate-lint recover --verify {} -", request.Dir),
		}
	}
	if a.Answers {
		step.Do = step.Do.Append(say("The cluster answers again then."))
		step.Verification = say("restatectl partitions list shows a leader for each partition.")
	}
	return step
}

// newStore has the steps of the four actions that make a metadata store.
func (r *Plan) newStore(a Action, dir string) (step remediation.Step) {
	first := "the first server"
	if !r.anew() {
		first = r.left[0].node.String()
	}
	switch {
	case a.Kind == ChangeSettings:
		step.Do = say("Change the restate.toml of all servers as {}/restate.toml says: the metadata gets a new place.", dir)
		if r.anew() {
			step.Do = step.Do.Append(say("Keep cluster-name = {} and worker.snapshots.destination.", r.captured.ClusterName().Literal()))
		}
	case a.Kind == FillStore:
		step = fill(dir, first, "Then make the new metadata store, and fill it.")
		step.Warning, step.Risk = say("Type this only on {}. Anywhere else it makes a second, empty cluster.", first), remediation.RiskCommand
		if r.anew() {
			step.Do = step.Do.Append(say("If the old cluster was made with a release before 1.7, add --disable-feature controlled-idempotent-sharding."))
		}
	case a.Kind == StartFirst && r.anew():
		step.Do = say("Start the first server alone, with an empty data directory and --metadata-migration-mode. It must be N1, a worker and a log server.")
	case a.Kind == StartFirst:
		if keepers := r.survivors(func(c *DataDir) bool { return c.Index > 0 }); len(keepers) > 0 { // the next recovery would take it for the metadata
			step.Do = r.of(keepers, "Move {} out of the data directory of {nodes}.", metadataFolder)
		}
		step.Do = step.Do.Append(say("Move .cluster-marker out of the data directory of {}, and start it with --metadata-migration-mode.", first))
	case r.anew():
		step.Do = say("Stop the first server, and start it as always.")
	default:
		step.Do = r.of(a.Nodes, "Stop {}, unless it has ended by itself. Move the old .cluster-marker back, over the new one. Start {nodes} as always.", first)
	}
	return step
}

// keptStore is like newStore, for a store that lives.
func (r *Plan) keptStore(a Action, dir string) (step remediation.Step) {
	nodes, first := r.captured.Nodes, r.first()
	switch {
	case a.Kind == ChangeSettings:
		step.Do = say("Set auto-provision = false in the restate.toml of all servers, also of new ones. The metadata stays where it is.")
	case a.Kind == FillStore:
		step = fill(dir, nodes.Get(first[0]).String(), "Then tell the metadata store what is left. If that store is gone, too, ask again with --new-store.")
	case a.Kind == StartFirst && len(r.left) == 0:
		step.Do = say("Start an empty server with the node-name {} and --metadata-migration-mode.", nodes.Get(a.Nodes[0]).Name.Literal())
	case a.Kind == StartFirst:
		step.Do = r.of(first, "Start {nodes} with --metadata-migration-mode.")
	case len(r.left) == 0:
		step.Do = say("Stop that server.")
	default:
		step.Do = r.of(first, "Stop {nodes}.").Append(r.of(a.Nodes, "Then start {nodes} as always, without that flag."))
	}
	return step
}

// fill is the step that runs put.sh on a server.
func fill(dir, server string, then message.Template) remediation.Step {
	return remediation.Step{
		Do:      say("Copy the folder {} to {}, and type all commands there. If it does not listen at port 5122, set RESTATECTL_ADDRESS.", dir, server).Append(say(then)),
		Command: say("sh {}/put.sh", dir), Verification: say(`It prints "done".`),
	}
}

// replicate is the step to more copies. A setting changes a log only when the leader of its partition gets round to it, which once took more than four
// minutes. "logs reconfigure" does it at once, but keeps the old replication unless it gets a provider and a new one.
func (r *Plan) replicate() remediation.Step {
	logs, partitions := r.replication()
	var all message.Args
	for i := range r.Partitions {
		all.Logs = append(all.Logs, r.Partitions[i].begin.Log)
	}
	slices.Sort(all.Logs)
	step := remediation.Step{
		Do: say("Keep as many copies as before. Repeat that if it prints an ERROR."),
		Command: all.Format(nil, "restatectl --yes config set --log-replication '{}' --partition-replication '{}' && restatectl logs reconfigure{logs} --provider replicated --replication '{}'",
			logs, partitions, logs),
		Verification: say("restatectl logs list shows {} for each log.", logs),
	}
	if r.captured.Nodes == nil { // nothing tells what it had
		step.Do = say("Keep two copies of everything. Repeat that if it prints an ERROR.")
		step.Warning, step.Risk = say("Leave this out if the cluster has only one node: all logs would stop."), remediation.RiskCommand
	}
	return step
}

// stop is the step for the nodes that still have their disks. The plan is for these disks as they were copied.
func (r *Plan) stop(a Action) remediation.Step {
	step := remediation.Step{Do: r.of(a.Nodes, "If {nodes} still {runs|run}, stop {it|them}.")}
	if slices.ContainsFunc(r.left, func(c *DataDir) bool { return !c.backup && c.node.Has(cluster.RoleWorker) }) {
		step.Do = r.of(a.Nodes, "If {nodes} still {runs|run}, make snapshots, and go on if some fail. Stop {it|them} as always, not with kill -9: all data is on disk then.")
		step.Command = say("restatectl snapshots create")
	}
	step.Do = step.Do.Append(say("If a node ran after its copy was made, copy everything again, and ask again. If its disk is gone, too, add it to --lost."))
	return step
}
