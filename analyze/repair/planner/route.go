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
	// maxRouteAddresses limits the nodes that a route lists if the capture does not show which run.
	maxRouteAddresses = 3
)

// A route is the way in which the restatectl commands of a plan reach the captured cluster.
type route struct {
	// addresses are the value for RESTATECTL_ADDRESS. The list is never empty.
	addresses []string
	// admin is the address for a command that needs one particular admin node, or anyHost.
	admin string
	// isMixed is true if the address of some node leads to another cluster. Measured with restatectl
	// 1.7.12: it asks that address too, whichever one it is given, and then acts on the metadata with
	// the highest version. Only --single-address prevents that.
	isMixed bool
}

// newRoute chooses the nodes that receive the commands of the plan for goals. The capture has reached
// them, and no goal stops, replaces or removes them.
//
// Admin nodes without a fault are preferred. If no node qualifies, the route is the address at
// which the capture was taken, unless that led to a node which does not stay.
func newRoute(status *health.Status, goals []remedies.Goal) route {
	capture := status.Evidence().Capture
	nodes := capture.EffectiveMetadata().Nodes
	isDisplaced := make(map[cluster.NodeID]bool)
	for _, goal := range goals {
		for _, action := range goal.Actions {
			if definitionOf(action.Kind).displacesNodes() {
				for _, id := range action.Args.Nodes {
					isDisplaced[id] = true
				}
			}
		}
	}
	stays := func(id cluster.NodeID) bool { return !isDisplaced[id] && !status.IsUnresponsive(id) }
	leadsAstray := func(n *snapshots.Node) bool { return capture.Record.LeadsToOtherCluster(n.Address) }
	usable := nodes.Registered(func(n *snapshots.Node) bool {
		state := status.Evidence().Node(n.ID)
		return stays(n.ID) && (state == nil || !state.UnreachableFromClient) && !leadsAstray(n) &&
			!n.StorageState.IsOutOfService() && !n.StorageState.IsDraining() && safeAddress(nodes, n.ID) != ""
	})
	r := route{addresses: []string{anyHost}, admin: anyHost, isMixed: len(nodes.Registered(leadsAstray)) > 0}
	isWorkingAdmin := func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleAdmin) && !status.IsImpaired(n.ID) }
	if admins := lists.Filter(usable, isWorkingAdmin); len(admins) > 0 {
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
	}
	return r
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
// answers at the address of some node. Otherwise it returns command unchanged.
func (r route) send(command message.Message) message.Message {
	line := command.String()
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
	if !r.isMixed {
		return
	}
	for _, sentences := range []*message.Message{&step.Verification, &step.Then} {
		*sentences = message.Verbatim(quotedCommandPattern().ReplaceAllStringFunc(sentences.String(), func(quoted string) string {
			return "`" + r.send(message.Verbatim(strings.Trim(quoted, "`"))).String() + "`"
		}))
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
