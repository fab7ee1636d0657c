package planner

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis/health"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// joinSettings says which of the two settings for joining a text asks for.
type joinSettings struct{ autoProvision, addresses bool }

func joinSettingsIn(text string) joinSettings {
	return joinSettings{strings.Contains(text, "auto-provision = false"), strings.Contains(text, "metadata-client.addresses")}
}

func checksOf(step actions.Step) (text string) {
	for _, check := range step.Preconditions {
		text += check.Text.String() + " "
	}
	return text
}

// startsWithoutData matches the words with which an instruction starts a server that has no data.
var startsWithoutData = regexp.MustCompile(`(?i)(empty|new) (disk|volume|nodes?)[ ,.]|empty director|directories aside|` +
	`--storage-state provisioning|\b(add|start) (a replacement|another|a worker|log servers|a stand-in)|replace the node|` +
	`let the supervisor`)

// The expectation follows from what each step says, and not from the field starts.
func TestCatalog_PreparesEveryStartWithoutData(t *testing.T) {
	// These only speak of such a start, or of a new place for a capture or for snapshots.
	exempt := []actions.Kind{
		actions.CaptureSeparately, actions.CaptureOneCluster, actions.InspectVolume,
		actions.AttachOwnDisks, // see TestAttachOwnDisks_Decisions
	}
	// The state provisioning lets a step offer an empty directory to a node that is merely down.
	unused := given.All(given.Storage("provisioning", 5), given.Down(5))
	prepared := 0
	for _, entry := range catalog {
		if isGeneral(entry.kind) || slices.Contains(exempt, entry.kind) {
			continue
		}
		args := message.Args{Nodes: nodeList{5}, OtherNodes: nodeList{3, 4}, Replication: cluster.Replication{Node: 2}}
		step := entry.instantiate(modelOf(t, unused, nil), new(entry.kind.For(args)))
		var want joinSettings
		if startsWithoutData.MatchString(step.Do.String() + " " + step.Command.String()) {
			want = joinSettings{true, true}
			prepared++
		}
		if got := joinSettingsIn(checksOf(step)); got != want {
			t.Errorf("before %s (%q), the checks ask for %+v, want %+v", entry.kind, step.Do, got, want)
		}
	}
	if prepared == 0 {
		t.Error("no step starts a server without data, want some")
	}
}

// reportsSettings makes all nodes report auto-provision, and the addresses of the nodes ids. An id that
// is not registered stands for a load balancer.
func reportsSettings(t *testing.T, autoProvision string, ids ...cluster.NodeID) given.Fact {
	t.Helper()
	var addresses []string
	for _, id := range ids {
		address := "http://balancer.example:5122/"
		if node := given.Cluster(t).Nodes.Get(id); node != nil {
			address = string(node.Address)
		}
		addresses = append(addresses, fmt.Sprintf("%q", address))
	}
	return given.Settings(map[string]string{
		evidence.SettingAutoProvision:     autoProvision,
		evidence.SettingMetadataAddresses: "[" + strings.Join(addresses, ",") + "]",
	})
}

func TestJoinInstruction_Decisions(t *testing.T) {
	right := reportsSettings(t, "false", 1, 5)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change change
		nodes  nodeList
		want   joinSettings
	}{
		{"both are right", right, nil, nodeList{5}, joinSettings{}},
		{"a new node", right, nil, nil, joinSettings{true, true}},
		{"settings not captured", nil, nil, nodeList{5}, joinSettings{true, true}},
		{"auto-provision is on", reportsSettings(t, "true", 1, 5), nil, nodeList{5}, joinSettings{autoProvision: true}},
		{"only its own address", reportsSettings(t, "false", 5), nil, nodeList{5}, joinSettings{addresses: true}},
		{"a load balancer", reportsSettings(t, "false", 9), nil, nodeList{5}, joinSettings{addresses: true}},
		{"the listed server is down", right, func(m *model) { m.status.Unresponsive = nodeList{1} }, nodeList{5},
			joinSettings{addresses: true}},
		{"the listed server starts empty too", right, nil, nodeList{1, 5}, joinSettings{addresses: true}},
		{"the listed server has left the store", right, afterStep(actions.RemoveMetadataMember, 1), nodeList{5},
			joinSettings{addresses: true}},
		{"external store", given.ExternalStore, nil, nodeList{5}, joinSettings{autoProvision: true}},
	} {
		t.Run(row.name, func(t *testing.T) {
			got := joinSettingsIn(modelOf(t, row.fact, row.change).joinInstruction(row.nodes).String())
			if got != row.want {
				t.Errorf("joinInstruction(%v) asks for %+v, want %+v", row.nodes, got, row.want)
			}
		})
	}
}

// Under a supervisor, the command that allows the empty start is that start.
func TestStartEmpty_LeavesSettingsToEarlierStep(t *testing.T) {
	model := modelOf(t, nil, afterStep(actions.AllowEmptyDisk, 5))
	step := definitionOf(actions.StartEmpty).instantiate(model, new(actions.StartEmpty.For(message.Nodes(5))))
	if got := joinSettingsIn(checksOf(step)); got != (joinSettings{}) {
		t.Errorf("the checks ask for %+v, want nothing", got)
	}
}

// N3 waits to be provisioned, and is a member of the open segment.
func TestAttachOwnDisks_Decisions(t *testing.T) {
	for _, row := range []struct {
		name     string
		fact     given.Fact
		change   change
		wantJoin bool
	}{
		{"the others are healthy", nil, nil, true},
		{"the others have no quorum", given.Down(2, 4, 5), nil, false},
		{"a start is unsafe", nil, withCondition(health.StartUnsafe), false},
		{"its disk may have the last copies", nil, withCondition(health.PossiblyWiped, 3), false},
		{"it is provisioning, and in the open segment", given.Storage("provisioning", 3), nil, false},
		{"it is provisioning, and would pass for an intact member of a sealed segment",
			given.All(given.Storage("provisioning", 3), given.Nodesets([]int{1, 2, 3}, []int{1, 2, 4})), nil, false},
		{"it is provisioning, and in no segment",
			given.All(given.Storage("provisioning", 3), given.Nodesets([]int{1, 2, 4})), nil, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			action := actions.AttachOwnDisks.For(message.Nodes(3))
			step := definitionOf(action.Kind).instantiate(modelOf(t, row.fact, row.change), &action)
			if got, want := joinSettingsIn(step.Then.String()), (joinSettings{row.wantJoin, row.wantJoin}); got != want {
				t.Errorf("the step goes on with %q, which asks for %+v, want %+v", step.Then, got, want)
			}
		})
	}
}
