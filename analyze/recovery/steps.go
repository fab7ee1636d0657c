package recovery

import (
	"fmt"
	"slices"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
)

// A Request is what somebody says besides the copies.
type Request struct {
	// Lost names the nodes that are gone for good, as for analyze.NodesOf.
	Lost []string
	// Dir is where the files of the plan are, as a word of the shell. Write is the command that writes them; empty if they are written now.
	Dir, Write string
}

// actions are the recovery, as it works with Restate 1.8.1. Nothing is changed before all servers are stopped and the copies are safe, and no empty
// server starts before the new metadata says that it has nothing.
func (r *Plan) actions(request Request) (actions []Action) {
	add := func(needed bool, a Action) {
		if needed {
			actions = append(actions, a)
		}
	}
	addFor := func(kind Kind, nodes []cluster.NodeID) { add(len(nodes) > 0, Action{Kind: kind, Nodes: nodes}) }
	replaced := r.nodes(r.replaced)
	add(request.Write != "", Action{Kind: WriteFiles})
	add(len(replaced) > 0 || len(r.left) == 0, Action{Kind: LookForDisks, Nodes: replaced})
	add(len(r.folders(OtherCluster, EmptyCopy)) > 0, Action{Kind: StopStrangers})
	addFor(StopSurvivors, r.nodes(func(n *snapshots.Node) bool { return !r.isLost(n) }))
	add(true, Action{Kind: KeepCopies})
	addFor(RestoreBackups, r.survivors(func(c *Copy) bool { return c.backup }))
	addFor(MovePartitions, r.survivors((*Copy).torn))
	add(true, Action{Kind: ChangeSettings})

	first := Action{Kind: StartFirst}
	start := Action{Kind: StartSurvivors, Answers: true}
	fill := Action{Kind: FillStore}
	empty := Action{Kind: StartEmpty}
	if len(r.left) > 0 {
		first.Nodes, empty.Nodes = r.Left[:1], replaced
		start.Nodes = r.nodes(func(n *snapshots.Node) bool { return !r.replaced(n) })
		empty.Answers = slices.Contains(replaced, r.servers.Nodes[0]) || slices.Contains(replaced, r.workers.Nodes[0]) // it waits for them
		start.Answers = !empty.Answers
	}
	if r.services != nil {
		fill.Behind = r.services.Version
	}
	answers, skips := start.Answers, len(r.trims[SkipGaps]) > 0
	start.Answers = answers && !skips
	actions = append(actions, first, fill, start)
	add(skips, Action{Kind: SkipGaps, Answers: answers})
	add(empty.Answers, empty)
	add(r.services == nil && !r.captured.HasNoSchema(), Action{Kind: Register})
	if r.rules != nil {
		add(true, Action{Kind: MakeRules, Behind: r.rules.Version})
	}
	add(answers && len(r.left) > 0, Action{Kind: SavePartitions})
	add(answers && len(r.trims[TrimLogs]) > 0, Action{Kind: TrimLogs})
	add(answers && (len(replaced) > 0 || len(r.left) == 0), empty)
	logs, partitions := r.replication()
	add(r.reduced, Action{Kind: Replicate, Logs: logs.Copies(), Partitions: partitions.Copies()})
	return append(actions, Action{Kind: Compare})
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

// step says an action in words.
func (r *Plan) step(a Action, request Request) (step condition.Step) {
	s := r.captured
	nodes := s.Nodes.Names(a.Nodes)
	first := "the first server"
	if len(r.left) > 0 {
		first = r.left[0].node.String()
	}
	script := "sh " + request.Dir + "/" + a.Kind.script()
	switch a.Kind {
	case WriteFiles:
		step = condition.Step{Do: "Write the files that the steps need.", Command: request.Write}
	case LookForDisks:
		if len(nodes) == 0 {
			nodes = []string{"any node"}
		}
		step.Do = "If the disk of " + wording.Or(nodes) + " can come back after all, stop here. Copy it as well, and ask again."
	case StopStrangers:
		others := r.folders(OtherCluster, EmptyCopy)
		step.Do = "Stop the " + wording.Agree(len(others), "server", "servers") + " of " + wording.And(others) + ", and move " +
			wording.Agree(len(others), "its data directory", "their data directories") + " away."
	case StopSurvivors:
		step = r.stop(a)
	case KeepCopies:
		step = condition.Step{Do: "Put the copies of all disks and snapshots into a safe place, and keep them.", Danger: "Do not go on without them."}
	case RestoreBackups:
		var places []string
		for _, id := range a.Nodes {
			places = append(places, "the folder "+r.copyOf(id).Folder+" to "+s.Nodes.Get(id).String())
		}
		step.Do = "Copy " + wording.And(places) + ", as its data directory."
	case MovePartitions:
		step.Do = "Move the folder db out of the data directory of " + wording.And(nodes) + ", and any such as db-0: it is damaged. The partitions read their logs again."
	case ChangeSettings:
		step.Do = "Change the restate.toml of all servers as " + request.Dir + "/restate.toml says: the metadata gets a new place."
		if len(r.left) == 0 {
			step.Do += " Keep cluster-name = " + s.ClusterName().Literal() + " and worker.snapshots.destination."
		} else if s.Repository == nil {
			step.Do += " Also set worker.snapshots.destination: new nodes begin with snapshots."
		}
	case StartFirst:
		step.Do = "Start the first server alone, with an empty data directory and --metadata-migration-mode. It must be N1, a worker and a log server."
		if len(r.left) > 0 {
			old := ".cluster-marker"
			if r.left[0].Index > 0 {
				old = metadataFolder + " and " + old
			}
			step.Do = "Move " + old + " out of the data directory of " + first + ", and start it with --metadata-migration-mode."
		}
	case FillStore:
		step = condition.Step{
			Do: "Copy the folder " + request.Dir + " to " + first + ", and type all commands there. If it does not listen at port 5122, set RESTATECTL_ADDRESS. " +
				"Then make the new metadata store, and fill it.",
			Command: "sh " + request.Dir + "/put.sh", Proof: `It prints "done".`,
			Danger: "Type this only on " + first + ". Anywhere else it makes a second, empty cluster.", Risk: condition.OfCommand,
		}
		if len(r.left) == 0 {
			step.Do += " If the old cluster was made with a release before 1.7, add --disable-feature controlled-idempotent-sharding."
		}
	case StartSurvivors:
		step.Do = "Stop the first server, and start it as always."
		if len(r.left) > 0 {
			step.Do = "Stop " + first + ", unless it has ended by itself, and move .cluster-marker back. Start " + wording.And(nodes) + " as always."
		}
	case SavePartitions:
		step = condition.Step{Do: "Save all partitions: new nodes begin with that.", Command: "restatectl snapshots create", Proof: `It prints "Snapshot created" for each partition, and no ERROR.`}
	case SkipGaps:
		step = condition.Step{Do: "Some partitions wait for records that only their snapshots have. Let them go on with these, and repeat that while one is Catching Up.", Command: script}
	case TrimLogs:
		step = condition.Step{
			Do: "Let the nodes that are behind go on with the new snapshots.", Command: script,
			Danger: "Not before all partitions are saved: it trims the logs.", Risk: condition.OfCommand,
		}
	case StartEmpty:
		step = condition.Step{Do: "Start the other servers, with empty data directories and the same settings.", Proof: "restatectl nodes list --extra shows all of them as Alive and read-write."}
		var names []string
		for _, id := range a.Nodes {
			names = append(names, s.Nodes.Get(id).Name.Literal())
		}
		if len(names) > 0 {
			step.Do = "Start an empty server in the place of each lost node, with the same node-name: " + wording.And(names) + "."
		}
	case Register:
		step = condition.Step{Do: "Register all services again. Nothing here has them, and invocations that were running do not go on.", Command: "restate deployments register URL"}
	case MakeRules:
		step = condition.Step{Do: "Make the rules again.", Command: "sh " + request.Dir + "/rules.sh", Proof: `It prints "done".`}
	case Replicate:
		logs, partitions := r.replication()
		step = condition.Step{
			Do: "Keep as many copies as before.", Command: fmt.Sprintf("restatectl --yes config set --log-replication '%v' --partition-replication '%v'", logs, partitions),
			Proof: "restatectl logs list shows " + logs.String() + " for each log, after a while.",
		}
	case Compare:
		step = condition.Step{Do: "See whether all that was promised is there, and what to tell whom.", Command: "restate-lint capture | sh | restate-lint recover --verify " + request.Dir + " -"}
	}
	if a.Answers {
		step.Do += " The cluster answers again then."
		step.Proof = "restatectl partitions list shows a leader for each partition."
	}
	return step
}

// stop is the step for the nodes that still have their disks. The plan is for these disks as they were copied.
func (r *Plan) stop(a Action) condition.Step {
	nodes := r.captured.Nodes.Names(a.Nodes)
	them := wording.Agree(len(nodes), "it", "them")
	step := condition.Step{Do: "If " + wording.Say(nodes, "still runs", "still run") + ", stop " + them + "."}
	if slices.ContainsFunc(r.left, func(c *Copy) bool { return !c.backup && c.node.Has(cluster.RoleWorker) }) {
		step.Do = "If " + wording.Say(nodes, "still runs", "still run") + ", make snapshots, and go on if some fail. Stop " + them + " as always, not with kill -9: all data is on disk then."
		step.Command = "restatectl snapshots create"
	}
	step.Do += " If a node ran after its copy was made, copy it again, and ask again. If its disk is gone, too, add it to --lost."
	return step
}
