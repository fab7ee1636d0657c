package planner

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// varyReachability names the broken link, or else the address of the node.
func varyReachability(entry *definition, model *model, args *message.Args) message.Message {
	if len(args.OtherNodes) > 0 {
		entry.do = "Check the network link between {other nodes}, and the advertised-address of both."
	} else if len(args.Nodes) == 1 && safeAddress(model.nodes(), args.Nodes[0]) != "" {
		args.Text = " (currently " + safeAddress(model.nodes(), args.Nodes[0]) + ")"
	}
	return model.suspectReturnedIDs(lists.SortedUnion(args.Nodes, args.OtherNodes))
}

// suspectReturnedIDs returns an alternative explanation for unreachable nodes: the network is
// intact, but the id was once removed and has returned. It applies to those of the given nodes that
// run, and that a peer refuses as shut down. The result is nil if there are none. Measured with
// Restate 1.8.1: two peers refused a returned id and a third accepted it, until the node restarted
// once more.
func (m *model) suspectReturnedIDs(ids []cluster.NodeID) message.Message {
	refused := lists.Filter(ids, func(id cluster.NodeID) bool {
		return m.status.IsUp(id) && m.status.Evidence().Node(id).RefusedAsShutDown
	})
	if len(refused) == 0 {
		return nil
	}
	const reading = "The network may also be intact: a peer refuses {nodes} as shut down or removed, " +
		"as it does with a removed id that has returned. "
	if len(m.bans().Against(refused...).Stated()) > 0 {
		return message.Nodes(refused...).Expand(reading + "That needs a restart, which is not safe yet.")
	}
	return message.Nodes(refused...).Expand(reading + "In that case, restart {nodes} until all peers accept {it|them}.")
}

// varyPreviousRelease names the release of a node that exited before it registered its new one.
func varyPreviousRelease(entry *definition, model *model, args *message.Args) message.Message {
	node := model.nodes().Get(first(args.Nodes))
	if len(args.Nodes) == 1 && node != nil && isOtherRelease(node.Release, model.capture().ExitError(node.ID)) {
		entry.do = "Start {nodes} with Restate {} again. Then upgrade one minor release at a time."
		args.Text = node.Release.String()
	}
	return quoteExitErrors(entry, model, args)
}

// varyClusterName names the cluster.
func varyClusterName(entry *definition, model *model, args *message.Args) message.Message {
	if nodes := model.nodes(); nodes != nil && nodes.ClusterName != "" {
		args.Text = ", " + nodes.ClusterName.Quoted()
	}
	return quoteExitErrors(entry, model, args)
}

// varyUnjoinedServer lists the names of the nodes.
func varyUnjoinedServer(_ *definition, model *model, args *message.Args) message.Message {
	var names []string
	for _, id := range args.Nodes {
		if node := model.nodes().Get(id); node != nil && node.Name != "" {
			names = append(names, node.Name.Quoted())
		}
	}
	args.Text = wording.JoinOr(names)
	if len(names) < len(args.Nodes) {
		args.Text = "the name of one of these nodes"
	}
	return nil
}

// varyNodeName fills in the name of the original node.
func varyNodeName(_ *definition, model *model, args *message.Args) message.Message {
	if original := model.nodes().Get(first(args.OtherNodes)); original != nil {
		args.Text = original.Name.TOMLString()
	}
	return nil
}

// varyProbe repeats the command for each node, or drops it if none has a usable address.
func varyProbe(entry *definition, model *model, args *message.Args) message.Message {
	args.Text = probeAddresses(model.nodes(), args.Nodes)
	if args.Text == "" {
		entry.command = ""
	}
	return nil
}

// varyHungProcess fills in the command as varyProbe does. If the first of Args.Nodes has a loopback
// address, all nodes share one machine, so the instruction does not ask the operator to use another
// machine.
func varyHungProcess(entry *definition, model *model, args *message.Args) message.Message {
	varyProbe(entry, model, args)
	if entry.command != "" && model.nodes().Get(first(args.Nodes)).HasLoopbackAddress() {
		entry.do = "Check whether {any} is hung: it looks hung to the other nodes. " + killHungInstruction
	}
	return nil
}

// maxProbes is the largest number of nodes that one step has a command to query.
const maxProbes = 8

// probeAddresses returns the value for probeCommand that repeats the command for each of the nodes
// ids. It skips nodes without a safe address, and returns "" if none has one.
func probeAddresses(nodes *snapshots.NodesConfiguration, ids []cluster.NodeID) string {
	var addresses []string
	for _, id := range ids {
		address := safeAddress(nodes, id)
		if address != "" && len(addresses) < maxProbes && !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	before, after, _ := strings.Cut(probeCommand, "{}")
	return strings.Join(addresses, after+"; "+before)
}

// safeAddress returns the advertised address of a node, or "" if the node is not in nodes or its
// address would need quoting in a shell.
func safeAddress(nodes *snapshots.NodesConfiguration, id cluster.NodeID) string {
	if node := nodes.Get(id); node != nil && message.IsShellSafeAddress(string(node.Address)) {
		return string(node.Address)
	}
	return ""
}

// first returns the first of ids, or 0 if a custom rule has left the list empty.
func first[ID ~uint32](ids []ID) ID {
	if len(ids) == 0 {
		return 0
	}
	return ids[0]
}

// isOtherRelease reports whether registered is known, and differs from the known release of the
// process that logged exit, which may be nil.
func isOtherRelease(registered cluster.Release, exit *serverlog.Message) bool {
	return exit != nil && !registered.IsZero() && !exit.Process.Release.IsZero() && registered != exit.Process.Release
}

// varyDownloadHint adds that the delay may be harmless, if a replica on Args.Nodes or of
// Args.Partitions may be downloading a snapshot.
func varyDownloadHint(_ *definition, model *model, args *message.Args) message.Message {
	if !model.isAssessed() || model.capture().Live == nil {
		return nil
	}
	mayBeDownloading := func(p evidence.ProcessorStatus) bool {
		isConcerned := lists.HasSorted(args.Nodes, p.Node.ID) || lists.HasSorted(args.Partitions, p.Partition)
		return isConcerned && model.status.Evidence().DelayOf(&p) == sim.MayBeDownloading
	}
	if !slices.ContainsFunc(model.capture().Live.Processors, mayBeDownloading) {
		return nil
	}
	return message.New(remedies.DownloadAdvice)
}

// varyUnreadyReplicas replaces the search for an error by a short wait, if each of Args.Nodes has
// overdue replicas, and all of these wait in segments that have just left the log metadata. Their
// server logs then contain no error. Otherwise it calls varyDownloadHint.
func varyUnreadyReplicas(entry *definition, model *model, args *message.Args) message.Message {
	if !model.isAssessed() || model.capture().Live == nil {
		return nil
	}
	facts := model.status.Evidence()
	overdue := lists.Filter(model.capture().Live.Processors, func(p evidence.ProcessorStatus) bool {
		return lists.HasSorted(args.Nodes, p.Node.ID) &&
			lists.HasSorted(facts.PartitionState(p.Partition).OverdueReplicas, p.Node.ID)
	})
	awaitsNewChain := func(p evidence.ProcessorStatus) bool { return facts.AwaitsNewChain(&p) }
	nodes := lists.Map(overdue, func(p evidence.ProcessorStatus) cluster.NodeID { return p.Node.ID })
	if len(overdue) == 0 || !lists.IsSubset(args.Nodes, lists.SortedUnion(nodes)) ||
		!lists.All(overdue, awaitsNewChain) {
		return varyDownloadHint(entry, model, args)
	}
	entry.do = "Wait 15 seconds. The replicas on {nodes} wait in segments that have just left the log metadata, " +
		"and then load a snapshot instead. If they do not, check a new capture."
	return nil
}

// maxQuotes limits the server log lines that one step quotes.
const maxQuotes = 3

// quoteExitErrors is the variant that quotes the errors with which Args.Nodes exited.
func quoteExitErrors(_ *definition, model *model, args *message.Args) message.Message {
	return quoteServerLogs(model.capture(), lists.Map(args.Nodes, model.capture().ExitError))
}

// varyLoggedError quotes the errors with which Args.Nodes exited, and adapts the instruction to two
// errors about the cluster name. If all nodes were refused by a metadata server on standby, they
// only need another start. After a mismatch of the name, the nodes need their own data directories.
func varyLoggedError(entry *definition, model *model, args *message.Args) message.Message {
	exits := lists.Filter(lists.Map(args.Nodes, model.capture().ExitError),
		func(exit *serverlog.Message) bool { return exit != nil })
	needsNoChange := func(exit *serverlog.Message) bool { return exit.Reason == serverlog.ReasonRefusedByStandby }
	quotes := quoteServerLogs(model.capture(), exits)
	switch {
	case len(exits) > 0 && lists.All(exits, needsNoChange):
		entry.do = "Start {nodes} again, with the same configuration and data {directory|directories}."
	case slices.ContainsFunc(exits, (*serverlog.Message).IsNameMismatch): // the present directory may be foreign
		entry.do = "Fix the error with which {nodes} exited, " +
			"then start {it with its|them with their} own data {directory|directories}."
		if nodes := model.nodes(); nodes != nil && nodes.ClusterName != "" {
			return quotes.Append(message.New("Both the setting cluster-name and the data directory must be those "+
				"of this cluster, {}.", nodes.ClusterName.Quoted()))
		}
	}
	return quotes
}

// quoteUnhandledExits quotes the fatal errors with which the captured server logs end, for the
// first step of a plan that starts servers. kind is the action of the step being built. The result
// is nil for any other step. It is also nil if the capture shows which nodes are down, because each
// error then has a step of its own.
func (m *model) quoteUnhandledExits(kind actions.Kind) message.Message {
	starts := func(kind actions.Kind) bool { return definitionOf(kind).starts != noServer }
	if m.isAssessed() && !m.status.Has(health.OnlyDataDirs) || !starts(kind) || slices.ContainsFunc(m.actions, starts) {
		return nil
	}
	var exits []*serverlog.Message
	for _, logged := range slices.Backward(m.capture().UnresolvedErrors) {
		if logged.Kind == serverlog.FatalError && logged.Quote != "" {
			exits = append(exits, &logged)
		}
	}
	if len(exits) == 0 {
		return nil
	}
	advice := message.New("A server last exited with an error, so deal with that first.").
		Append(quoteServerLogs(m.capture(), exits))
	hasLostData := func(exit *serverlog.Message) bool { return exit.Reason == serverlog.ReasonDataLost }
	if !m.isAssessed() && slices.ContainsFunc(exits, hasLostData) {
		advice = advice.Append(message.New("If no other node can run, " +
			"see `restate-lint explain ending-an-outage/if-the-only-node-is-marked-as-data-loss`."))
	}
	return advice
}

// repositoryHint ends the advice for a replica that does not start, with or without a logged error.
// Restate 1.8.1 logs the same words for a misspelt destination as for a missing snapshot.
const repositoryHint = "the snapshot repository (worker.snapshots.destination). " +
	"A corrected destination takes effect only at a restart."

// quoteReplicaErrors is the variant that quotes why replicas of Args.Partitions do not start, and
// adds repositoryHint. It prefers the errors on Args.Nodes.
func quoteReplicaErrors(_ *definition, model *model, args *message.Args) message.Message {
	var errs []*serverlog.Message
	for _, partition := range args.Partitions {
		onNode := model.capture().ProcessorError(partition, cmp.Or(args.Nodes...))
		onAnyNode := model.capture().ProcessorError(partition, 0)
		errs = append(errs, cmp.Or(onNode, onAnyNode))
	}
	return quoteServerLogs(model.capture(), errs).Append(message.New("Also check that the workers can read " + repositoryHint))
}

// quoteServerLogs returns sentences that quote the first distinct errors of errs, which may be nil.
func quoteServerLogs(capture *evidence.Capture, errs []*serverlog.Message) (quotes message.Message) {
	var quoted []string
	for _, logged := range errs {
		if logged != nil && logged.Quote != "" && !slices.Contains(quoted, logged.Quote) && len(quoted) < maxQuotes {
			quoted = append(quoted, logged.Quote)
			quotes = quotes.Append(remedies.QuoteServerLog(capture, logged))
		}
	}
	return quotes
}
