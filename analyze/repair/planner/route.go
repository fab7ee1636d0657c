package planner

import (
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// This file decides, once for a plan, to which nodes its restatectl commands go. Without an address,
// restatectl connects to localhost, where an unrelated server may be running.

const (
	// anyHost is the address that a command gets if the capture shows no suitable node.
	anyHost                = "http://HOST:5122"
	replaceHostInstruction = "Replace HOST with a running node that has the admin role, and that no step stops."
	// anyAdminHost is the address that a query gets if the other commands go to a node without the
	// admin role.
	anyAdminHost = "http://ADMIN-HOST:5122"
	// maxRouteAddresses limits the nodes that a route lists if the capture does not show which run.
	maxRouteAddresses = 3
)

// A route is the way in which the restatectl commands of a plan reach the captured cluster.
type route struct {
	// addresses are the value for RESTATECTL_ADDRESS. The list is never empty.
	addresses []string
	// admin is the address for a command that needs one particular admin node, or anyHost.
	admin string
	// lacksAdmin is true if the first of addresses belongs to a node without the admin role, although
	// some node has it. Most commands find an admin node by themselves, but `restatectl sql` asks only
	// the first address. Measured with Restate 1.8.1: it then fails with "invalid compression flag".
	lacksAdmin bool
	// isMixed is true if the address of some node leads to another cluster. Measured with restatectl
	// 1.7.12: it asks that address too, whichever one it is given, and then acts on the metadata with
	// the highest version. Only --single-address prevents that.
	isMixed bool
}

// newRoute chooses the nodes that receive the commands of the plan for goals. The capture has reached
// them, and no goal stops, replaces or removes them, or takes their admin role.
//
// Admin nodes are preferred, and among them those that have no fault and are not being drained. The
// last choice among them are those whose removal the plan prepares: they run throughout the plan,
// because the command removable never lets the last running admin node go. If no node qualifies, the
// route is the address at which the capture was taken, unless that led to a node which does not stay.
func newRoute(status *health.Status, goals []remedies.Goal) route {
	capture := status.Evidence().Capture
	nodes := capture.EffectiveMetadata().Nodes
	displaced, leaving := displacedNodes(goals)
	stays := func(id cluster.NodeID) bool { return !displaced[id] && !leaving[id] && !status.IsUnresponsive(id) }
	leadsAstray := func(n *snapshots.Node) bool { return capture.Record.LeadsToOtherCluster(n.Address) }
	reachable := nodes.Registered(func(n *snapshots.Node) bool {
		state := status.Evidence().Node(n.ID)
		exitsAtStart := n.StorageState.IsOutOfService() && n.HasRole(cluster.RoleLogServer)
		return !displaced[n.ID] && !status.IsUnresponsive(n.ID) && (state == nil || !state.UnreachableFromClient) &&
			!leadsAstray(n) && !exitsAtStart && safeAddress(nodes, n.ID) != ""
	})
	isInService := func(n *snapshots.Node) bool {
		return stays(n.ID) && !n.StorageState.IsOutOfService() && !n.StorageState.IsDraining()
	}
	usable := lists.Filter(reachable, isInService)
	admins := lists.Filter(reachable, func(n *snapshots.Node) bool {
		return n.HasRole(cluster.RoleAdmin) && lists.IsSubset(status.ImpairmentsOf(n.ID), faultsOfOtherRoles)
	})
	admins = prefer(admins, func(n *snapshots.Node) bool { return stays(n.ID) })
	admins = prefer(admins, func(n *snapshots.Node) bool { return isInService(n) && !status.IsImpaired(n.ID) })
	r := route{addresses: []string{anyHost}, admin: anyHost, isMixed: len(nodes.Registered(leadsAstray)) > 0}
	if len(admins) > 0 {
		usable, r.admin = admins, string(admins[0].Address)
	}
	count := min(len(usable), 1)
	if status.Basis == health.MetadataOnly {
		count = min(len(usable), maxRouteAddresses)
	}
	if count > 0 {
		r.addresses = lists.Map(usable[:count], func(n *snapshots.Node) string { return string(n.Address) })
	} else if recorded := CaptureAddress(capture); recorded != "" &&
		(nodes == nil || capture.Record.Node != 0 && stays(capture.Record.Node) && len(capture.Record.Addresses) == 1) {
		r.addresses = strings.Split(recorded, ",")
		usable = nodes.Registered(func(n *snapshots.Node) bool { return n.ID == capture.Record.Node })
	}
	isAdmin := func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleAdmin) }
	r.lacksAdmin = len(usable) > 0 && !isAdmin(usable[0]) && len(nodes.Registered(isAdmin)) > 0
	return r
}

// displacedNodes returns the nodes on which the commands of the plan for goals must not depend, and
// those whose removal the plan only prepares. A node that gives up a role stays.
func displacedNodes(goals []remedies.Goal) (displaced, leaving map[cluster.NodeID]bool) {
	displaced, leaving = make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool)
	for _, goal := range goals {
		for _, action := range goal.Actions {
			marked := displaced
			switch roles := action.Args.Roles; {
			case len(roles) > 0 && !slices.Contains(roles, cluster.RoleAdmin):
				continue
			case action.Kind == actions.RecheckRemovable:
				marked = leaving
			case !definitionOf(action.Kind).displacesNodes():
				continue
			}
			for _, id := range action.Args.Nodes {
				marked[id] = true
			}
		}
	}
	return displaced, leaving
}

// prefer returns those of nodes for which isBetter returns true, or all if there are none.
func prefer(nodes []*snapshots.Node, isBetter func(*snapshots.Node) bool) []*snapshots.Node {
	if better := lists.Filter(nodes, isBetter); len(better) > 0 {
		return better
	}
	return nodes
}

// Addressed returns a restatectl command with the option that sends it to the cluster of status. A
// report must use it for each command that changes the cluster and is not a step of a plan.
func Addressed(status *health.Status, command string) string {
	r := newRoute(status, nil)
	if r.isMixed {
		return r.send(message.Verbatim(command)).String()
	}
	return command + " --address " + strings.Join(r.addresses, ",")
}

// send adds --single-address to a restatectl command that has no address, if another cluster
// answers at the address of some node. If the route has no admin node, it has the operator name one
// for a query. Otherwise it returns command unchanged.
func (r route) send(command message.Message) message.Message {
	line := command.String()
	if query, isQuery := strings.CutPrefix(line, "restatectl sql "); isQuery && r.lacksAdmin && !r.isMixed {
		return message.New("restatectl --address {} sql {}", anyAdminHost, query)
	}
	if !r.isMixed || !strings.HasPrefix(line, "restatectl ") || strings.Contains(line, "-address ") {
		return command
	}
	return message.New(actions.WithoutAddressVariable+"{} --single-address {}", line, r.admin)
}

// quotedCommandPattern matches a restatectl command in a sentence, with its backticks.
var quotedCommandPattern = text.LazyRegexp("`restatectl [^`]*`")

// apply passes each command of step through send, including the commands that are quoted in its
// verification and its follow-up.
func (r route) apply(step *actions.Step) {
	if !r.isMixed && !r.lacksAdmin {
		return
	}
	for _, sentences := range []*message.Message{&step.Verification, &step.Then} {
		sent := quotedCommandPattern().ReplaceAllStringFunc(sentences.String(), func(quoted string) string {
			return "`" + r.send(message.Verbatim(strings.Trim(quoted, "`"))).String() + "`"
		})
		if sent != sentences.String() { // otherwise their nodes stay typed
			*sentences = message.Verbatim(sent)
		}
	}
	sendAll := func(list actions.Instructions) actions.Instructions {
		return lists.Map(list, func(item actions.Instruction) actions.Instruction {
			item.Command = r.send(item.Command)
			return item
		})
	}
	step.Command = r.send(step.Command)
	step.Preconditions, step.Round.Items = sendAll(step.Preconditions), sendAll(step.Round.Items)
}

// procedureCommands print the sections of the manual in which the operator runs restatectl.
var procedureCommands = []string{unsafeStartGuideCommand, lostDiskGuideCommand, stuckTrimGuideCommand}

// needsSetup reports whether step needs the line that points restatectl at the cluster. That is
// true if the step runs restatectl, or refers to a guide that does. It is also true if the step
// takes a new capture, and the current capture does not record its address. It is always false for
// advice outside a plan (see isIndependent), which only reads.
func (d *definition) needsSetup(model *model, step *actions.Step) bool {
	commands := step.Command.Append(step.Verification).String() + step.Preconditions.CommandLine() +
		step.Round.Items.CommandLine()
	capturesElsewhere := d.readsNewCapture && CaptureAddress(model.capture()) == "" && model.route().addresses[0] != anyHost
	return d.concernsCluster() && (capturesElsewhere || strings.Contains(commands, "restatectl ") ||
		slices.Contains(procedureCommands, step.Command.String()))
}

// setup returns the instruction that makes all later restatectl commands follow the route.
func (r route) setup() actions.Instruction {
	setup := actions.Instruction{
		Text:    message.New("Point restatectl at this cluster, for all steps."),
		Command: message.New("export RESTATECTL_ADDRESS={}", strings.Join(r.addresses, ",")),
		IsSetup: true,
	}
	address := r.addresses[0]
	if r.isMixed {
		address = r.admin
		setup.Text = message.New("Give every restatectl command the option --single-address {}. "+
			"Otherwise it also asks the other cluster, and can damage both.", address)
		setup.Command = message.New("unset RESTATECTL_ADDRESS")
	}
	if endpoint, _ := cluster.ParseEndpoint(text.Untrusted(address)); endpoint.IsHostLocal() {
		setup.Outcome = message.New("That address is right only on the machine of the cluster.")
	} else if address == anyHost {
		setup.Outcome = message.New(replaceHostInstruction)
	}
	if r.lacksAdmin {
		setup.Outcome = setup.Outcome.Append(message.New("In a query, replace ADMIN-HOST with a running admin node."))
	}
	return setup
}

// scriptReachesCluster guards the steps that run a script of the manual, which cannot take
// --single-address. It requires that no address of a node leads to another cluster.
var scriptReachesCluster = &precondition{
	holds: func(model *model, _ message.Args) sim.Tristate { return yesIf(!model.route().isMixed) },
	refusal: says("The segments that name {any} cannot be dropped while another cluster answers at the address of " +
		"a node, because the script could edit the wrong cluster. That server has to give up the address first."),
	mayPass: true,
}
