package planner

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

func addressOf(id int) string { return fmt.Sprintf("http://node-%d.example:5122/", id) }

var firstAdminDown = given.All(given.LacksRole("admin", 1), given.Down(2))

// otherClusterAtN1 is an N1 at whose address a server of another cluster responds.
var otherClusterAtN1 = given.Capture(func(c *evidence.Capture) {
	c.Record = &evidence.CaptureRecord{OtherClusters: []text.Untrusted{text.Untrusted(addressOf(1))}}
})

var onlyN2IsAdmin = given.LacksRole("admin", 1, 3, 4, 5)

func TestNewRoute_Decisions(t *testing.T) {
	dropsRole := func(role cluster.Role) actions.Action {
		return actions.DropRoles.For(message.Args{Nodes: nodeList{1}, Roles: []cluster.Role{role}})
	}
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		goal   actions.Action
		want   []int // nil means the placeholder
	}{
		{name: "healthy", want: []int{1}},
		{name: "an export does not show which nodes run", fact: given.OnlyMetadata, want: []int{1, 2, 3}},
		{name: "the first admin node is down", fact: firstAdminDown, want: []int{3}},
		{name: "N1 is impaired", change: withCondition(health.FaultWritesRejected, 1), want: []int{2}},
		{name: "the capture got no connection to N1", change: func(m *model) { m.status.Evidence().Node(1).UnreachableFromClient = true },
			want: []int{2}},
		{name: "N1 is drained", fact: given.Storage("read-only", 1), want: []int{2}},
		{name: "N1 of an export has lost its data", fact: given.All(given.OnlyMetadata, given.Storage("data-loss", 1)),
			want: []int{2, 3, 4}},
		{name: "N1 is no admin node", fact: given.LacksRole("admin", 1), want: []int{2}},
		{name: "the only admin node is down", fact: given.All(firstAdminDown, given.LacksRole("admin", 3, 4, 5)), want: []int{1}},
		{name: "all admin nodes are drained", fact: given.All(onlyN2IsAdmin, given.Storage("read-only", 2)), want: []int{2}},
		{name: "the only admin node lacks its log-server role", fact: onlyN2IsAdmin,
			change: withCondition(health.FaultNoLogServerRole, 2), want: []int{2}},
		{name: "the only admin node has a wrong clock", fact: onlyN2IsAdmin,
			change: withCondition(health.FaultClockSkew, 2), want: []int{1}},
		{name: "the only admin node of an export has lost its data",
			fact: given.All(onlyN2IsAdmin, given.OnlyMetadata, given.Storage("data-loss", 2)), want: []int{1, 3, 4}},
		{name: "the only admin node is drained, and is stopped", fact: given.All(onlyN2IsAdmin, given.Storage("read-only", 2)),
			goal: actions.StopNodes.For(message.Nodes(2)), want: []int{1}},
		{name: "the only admin node is prepared for its removal", fact: onlyN2IsAdmin,
			goal: actions.RecheckRemovable.For(message.Nodes(2)), want: []int{2}},
		{name: "N1 drops the log-server role", goal: dropsRole(cluster.RoleLogServer), want: []int{1}},
		{name: "N1 drops the admin role", goal: dropsRole(cluster.RoleAdmin), want: []int{2}},
		{name: "N1 only restarts", goal: actions.RestartWithChange.For(message.Nodes(1)), want: []int{1}},
		{name: "N1 is stopped", goal: actions.KeepStopped.For(message.Nodes(1)), want: []int{2}},
		{name: "N1 is prepared for its removal", goal: actions.RecheckRemovable.For(message.Nodes(1)), want: []int{2}},
		{name: "N1 starts empty", goal: actions.StartEmpty.For(message.Nodes(1)), want: []int{2}},
		{name: "all nodes are removed", goal: actions.RemoveNodes.For(message.Nodes(1, 2, 3, 4, 5))},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := newRoute(modelOf(t, row.fact, row.change).status, []remedies.Goal{{Actions: actions.List{row.goal}}})
			want := strings.Join(lists.Map(row.want, addressOf), ",")
			if row.want == nil {
				want = anyHost
			}
			if got := strings.Join(r.addresses, ","); got != want {
				t.Errorf("the route is %s, want %s", got, want)
			}
		})
	}
}

// forEachCommand calls check for each restatectl command in the step for each action of the catalog.
func forEachCommand(t *testing.T, fact given.Fact, check func(t *testing.T, step actions.Step, command string)) {
	m := modelOf(t, fact, nil)
	for _, entry := range catalog {
		action := entry.kind.For(message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{4}, Text: "text"})
		step := entry.instantiate(m, &action)
		commands := []string{step.Command.String()}
		for _, item := range append(step.Preconditions, step.Round.Items...) {
			commands = append(commands, item.Command.String())
		}
		for _, quoted := range regexp.MustCompile("`([^`]*)`").FindAllStringSubmatch(step.Verification.Append(step.Then).String(), -1) {
			commands = append(commands, quoted[1])
		}
		for _, command := range lists.Filter(commands, func(c string) bool { return strings.Contains(c, "restatectl ") }) {
			t.Run(string(entry.kind), func(t *testing.T) { check(t, step, command) })
		}
	}
}

func TestRoute_SetsUpEveryCommand(t *testing.T) {
	forEachCommand(t, firstAdminDown, func(t *testing.T, step actions.Step, command string) {
		want := "export RESTATECTL_ADDRESS=" + addressOf(3)
		if got := step.Preconditions.CommandLine(); !strings.HasPrefix(got, want) {
			t.Errorf("%q follows %q, want %q first", command, got, want)
		}
	})
}

// The procedures of the manual run restatectl too, whichever page they are on.
func TestRoute_SetsUpEveryProcedureOfTheManual(t *testing.T) {
	m := modelOf(t, firstAdminDown, nil)
	procedures := 0
	for _, entry := range catalog {
		action := entry.kind.For(message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{4}, Text: "text"})
		step := entry.instantiate(m, &action)
		if !strings.HasPrefix(step.Command.String(), "restate-lint explain ") {
			continue
		}
		procedures++
		want := "export RESTATECTL_ADDRESS=" + addressOf(3)
		if got := step.Preconditions.CommandLine(); !strings.HasPrefix(got, want) {
			t.Errorf("%q follows %q, want %q first", step.Command.String(), got, want)
		}
	}
	if procedures == 0 {
		t.Error("no step refers to the manual, want at least one")
	}
}

func TestRoute_AvoidsOtherClusterInEveryCommand(t *testing.T) {
	forEachCommand(t, otherClusterAtN1, func(t *testing.T, _ actions.Step, command string) {
		asksOneNode := strings.HasPrefix(command, "restatectl --address ") || strings.Contains(command, "restatectl --single-address ")
		if want := " --single-address " + addressOf(2); !asksOneNode && !strings.HasSuffix(command, want) {
			t.Errorf("the command is %q, want it to end with %q", command, want)
		}
	})
}

// The other commands go to N1, which cannot answer a query.
func TestRoute_AsksForAdminNodeInEveryQuery(t *testing.T) {
	queries := 0
	forEachCommand(t, given.All(onlyN2IsAdmin, given.Down(2)), func(t *testing.T, _ actions.Step, command string) {
		if strings.Contains(command, "restatectl sql ") {
			t.Errorf("the command is %q, want it to have an address", command)
		}
		if strings.Contains(command, anyAdminHost+" sql ") {
			queries++
		}
	})
	if queries == 0 {
		t.Error("no step has a query, want at least one")
	}
}

func TestRoute_SaysWhereALocalAddressWorks(t *testing.T) {
	for address, want := range map[string]string{
		addressOf(1):             "",
		"http://127.0.0.1:5122/": "That address is right only on the machine of the cluster.",
		anyHost:                  replaceHostInstruction,
	} {
		if got := (route{addresses: []string{address}}).setup().Outcome.String(); got != want {
			t.Errorf("the setup for %s ends with %q, want %q", address, got, want)
		}
	}
}

func TestAddressed_NamesOneNode(t *testing.T) {
	for name, test := range map[string]struct {
		fact given.Fact
		want string
	}{
		"a node is down":                 {firstAdminDown, "restatectl status --address " + addressOf(3)},
		"another cluster has an address": {otherClusterAtN1, actions.WithoutAddressVariable + "restatectl status --single-address " + addressOf(2)},
	} {
		t.Run(name, func(t *testing.T) {
			if got := Addressed(modelOf(t, test.fact, nil).status, statusCommand); got != test.want {
				t.Errorf("Addressed() = %q, want %q", got, test.want)
			}
		})
	}
}

func TestScriptReachesCluster_Decisions(t *testing.T) {
	checkPrecondition(t, scriptReachesCluster, message.Nodes(1), "", []preconditionRow{
		{"a node is down", firstAdminDown, nil, sim.Yes},
		{"another cluster has an address", otherClusterAtN1, nil, sim.No},
	})
}

// The capture script also connects to localhost by default.
func TestRoute_SetsUpNewCaptureUnlessAddressIsRecorded(t *testing.T) {
	recorded := given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{Addresses: []text.Untrusted{text.Untrusted(addressOf(1))}}
	})
	for name, test := range map[string]struct {
		fact given.Fact
		want bool
	}{"an export": {given.OnlyMetadata, true}, "a full capture": {recorded, false}} {
		t.Run(name, func(t *testing.T) {
			step := FirstStep(modelOf(t, test.fact, nil).status, actions.Action{Kind: actions.CheckAgain})
			if got := strings.Contains(step.Preconditions.CommandLine(), addressOf(1)); got != test.want {
				t.Errorf("the step has the checks %q; they set the address: %t, want %t", step.Preconditions.Prose(), got, test.want)
			}
		})
	}
}
