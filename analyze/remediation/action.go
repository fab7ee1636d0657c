package remediation

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// An ActionID identifies an entry in the catalog of actions. Its value appears in JSON reports.
type ActionID string

// A phase is a stage of a plan. Steps are ordered by the phases of their actions, and that order
// is what makes a plan safe to follow from top to bottom.
type phase int

// The phases, in the order in which the operator works through them.
const (
	phasePreserve              phase = iota + 1 // save what a restart would destroy
	phaseReachCluster                           // get any server to respond
	phaseInvestigate                            // find out what the capture does not show
	phaseRestoreConnectivity                    // no node may restart before this phase ends
	phaseFixConfiguration                       // correct names, addresses, clocks and disks
	phaseFixReachability                        // repair the connections of individual nodes
	phaseMitigate                               // restore service without starting a node
	phaseStartNodes                             // start the nodes that are down and have their data
	phaseSnapshotBeforeRestart                  // protect partitions that have no usable snapshot
	phaseRepairNodes                            // repair running nodes, which may take a restart
	phaseResumeWrites                           // end the backoff of sequencers
	phaseHandlePermanentLoss                    // deal with nodes that could not be started
	phaseReopenLogs                             // give unavailable logs a new segment
	phaseRecoverPartitions                      // start partitions, which need writable logs
	phasePrepareRemoval                         // add the capacity that replaces departing nodes
	phaseDrain                                  // move work off departing nodes
	phaseRejoinBeforeTrim                       // start wiped log servers that the trim depends on
	phaseMoveWrites                             // open segments on the remaining log servers
	phaseTrim                                   // create snapshots and drop old segments
	phaseRejoinAfterTrim                        // start wiped nodes once their records are obsolete
	phaseRemove                                 // stop and remove departing nodes
	phaseRecapture                              // obtain the evidence that the capture lost
)

// An action is an entry of the catalog: the templates of a step, and its place in a plan.
type action struct {
	id    ActionID
	phase phase
	// do, command, warning and verification are the templates for the parts of the Step.
	do, command, warning, verification message.Template
	risk                               Risk
	// outputFile, if not empty, is the file to which the output of command is redirected.
	outputFile message.Template
	// warnKeepRunning appends the nodes that must keep running to the warning.
	warnKeepRunning bool
	takesDown       downtimeKind
	mayReplacePlan  bool // see ActionID.MayReplacePlan
}

// MayReplacePlan reports whether the action may make all steps of a plan unnecessary, so that the
// operator should try it first. It returns false for an id that is not in the catalog.
func (id ActionID) MayReplacePlan() bool {
	i, listed := catalogIndex[id]
	return listed && catalog[i].mayReplacePlan
}

// A downtimeKind identifies the running nodes that an action takes down, if any.
type downtimeKind int

const (
	restartsNodes downtimeKind = iota + 1 // restarts Args.Nodes
	// restarts all nodes, or those that the operator finds affected
	restartsAnyNode
	stopsNodes // stops Args.Nodes permanently
)

// catalogIndex maps each action to its index in catalog.
var catalogIndex = func() map[ActionID]int {
	index := make(map[ActionID]int, len(catalog))
	for i := range catalog {
		index[catalog[i].id] = i
	}
	return index
}()

// A task is an action together with the nodes, logs or partitions that it applies to.
type task struct {
	id   ActionID
	args message.Args
}

// taskIfAny returns one task, or none if args lists no node, log or partition.
func taskIfAny(id ActionID, args message.Args) []task {
	if len(args.Nodes)+len(args.Logs)+len(args.Partitions) == 0 {
		return nil
	}
	return []task{{id, args}}
}

// buildSteps turns tasks into steps, ordered by phase and then by position in the catalog. If
// several tasks have the same action, the last one supersedes the others. Tasks whose action is not
// in the catalog are ignored. mustKeepRunning are the nodes whose failure would cause an outage
// before the steps are done.
func buildSteps(s *snapshots.Snapshot, tasks []task, mustKeepRunning []cluster.NodeID) (steps []Step) {
	tasks = filter(tasks, func(t task) bool { _, known := catalogIndex[t.id]; return known })
	slices.SortStableFunc(tasks, func(a, b task) int {
		i, j := catalogIndex[a.id], catalogIndex[b.id]
		return cmp.Or(cmp.Compare(catalog[i].phase, catalog[j].phase), cmp.Compare(i, j))
	})
	for i, t := range tasks {
		if superseded := i+1 < len(tasks) && tasks[i+1].id == t.id; superseded {
			continue
		}
		a := catalog[catalogIndex[t.id]]
		if a.id == CreateMissingSnapshots && i > 0 && catalog[catalogIndex[tasks[i-1].id]].takesDown != 0 {
			a.warning = keepHostsAfterRestartsWarning // or it would seem to forbid the previous step
		}
		steps = append(steps, a.instantiate(s, t.args, mustKeepRunning))
	}
	return steps
}

// instantiate binds the templates of the action to args. A few actions vary their text with args
// or with the captured cluster.
func (a action) instantiate(s *snapshots.Snapshot, args message.Args, mustKeepRunning []cluster.NodeID) Step {
	nodes := s.EffectiveMetadata().Nodes
	switch a.id {
	case VerifyNodesOnline:
		if len(args.Nodes) == 0 { // the warning is about these nodes
			a.warning = ""
		}
	case FixNodeReachability:
		if len(args.OtherNodes) > 0 {
			a.do = brokenLinkInstruction
		} else if len(args.Nodes) == 1 && safeAddress(nodes, args.Nodes[0]) != "" {
			args.Text = " (currently " + safeAddress(nodes, args.Nodes[0]) + ")"
		}
	case StartNodes:
		if len(args.OtherNodes) > 0 {
			a.do = startInOrderInstruction
		}
	case startPreviousRelease:
		// a node that exits this early has not registered its new release
		if node := nodes.Get(args.Nodes[0]); len(args.Nodes) == 1 && node != nil && isOtherRelease(node.Release, s.ExitError(node.ID)) {
			a.do, args.Text = startKnownReleaseInstruction, node.Release.String()
		}
	case fixClusterName:
		if nodes != nil && nodes.ClusterName != "" {
			args.Text = ", " + nodes.ClusterName.Quoted()
		}
	case stopUnjoinedServer:
		var names []string
		for _, id := range args.Nodes {
			if node := nodes.Get(id); node != nil && node.Name != "" {
				names = append(names, node.Name.Quoted())
			}
		}
		if args.Text = wording.JoinOr(names); len(names) < len(args.Nodes) {
			args.Text = "the name of one of these nodes"
		}
	case RecreateLostNode:
		if len(args.OtherNodes) > 0 {
			a.do += recreateOthersInstruction
		}
	case ReplaceLostNode:
		if len(args.Nodes) > 1 {
			a.do += onlyLostNodesInstruction
		}
	case MoveLogWrites:
		if len(args.Logs) > 0 {
			a.do = moveNamedLogsInstruction
		}
	case RedirectRequests:
		if len(args.Nodes) == 0 {
			a.do = noRedirectInstruction
		}
	case ProbeNodes, KillHungProcess:
		if args.Text = probeAddresses(nodes, args.Nodes); args.Text == "" {
			a.command = ""
		} else if a.id == KillHungProcess && nodes.Get(args.Nodes[0]).HasLoopbackAddress() { // all nodes are on one machine
			a.do = probeLocalInstruction
		}
	case UnpinLeader, UnfreezeLeadership:
		args.Text = "leadership"
		if !s.Release().MayHave(cluster.LeadershipCommand) {
			args.Text = "leader"
		}
	}
	step := Step{
		Do:           args.Expand(a.do, nodes),
		Command:      args.Expand(a.command, nil),
		Warning:      args.Expand(a.warning, nodes),
		Verification: args.Expand(a.verification, nodes),
		Risk:         a.risk,
		Action:       a.id,
		Args:         args,
	}
	step.Do = step.Do.Append(quoteServerLogs(s, a.id, args))
	if a.outputFile != "" {
		step.Command = step.Command.RedirectTo(args.Expand(a.outputFile, nil).String()).SparingInputs(s)
	}
	if a.warnKeepRunning && len(mustKeepRunning) > 0 {
		step.KeepRunning = mustKeepRunning
		step.Warning = step.Warning.Append(message.Nodes(mustKeepRunning...).Expand(keepRunningWarning, nodes))
	} else if a.id == VerifyNodesOnline {
		step.KeepRunning = args.Nodes
	}
	switch a.takesDown {
	case restartsNodes:
		step.Downtime = Restart(args.Nodes...)
	case restartsAnyNode:
		step.Downtime = Restart()
	case stopsNodes:
		step.Downtime = Downtime{Nodes: args.Nodes, Permanent: true}
	}
	return step
}

// maxProbes is the largest number of nodes that one step has a command to query.
const maxProbes = 8

// probeAddresses returns the value for probeCommand that repeats the command for each of the nodes
// ids. It skips nodes without a safe address, and returns "" if none has one.
func probeAddresses(nodes *snapshots.NodesConfiguration, ids []cluster.NodeID) string {
	var addresses []string
	for _, id := range ids {
		if address := safeAddress(nodes, id); address != "" && len(addresses) < maxProbes && !slices.Contains(addresses, address) {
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

// Command returns only the command of the action, for a step with its own instruction. id must be
// one of the constants of this package.
func (id ActionID) Command(args message.Args) message.Message {
	return ActionSet{id: args}.Steps(new(snapshots.Snapshot))[0].Command
}
