package removable

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// listsAddresses makes all nodes report the addresses of the nodes ids as their metadata addresses.
// An id that is not registered stands for a load balancer.
func listsAddresses(t *testing.T, ids ...cluster.NodeID) given.Fact {
	t.Helper()
	nodes := given.Cluster(t).Nodes
	addresses := lists.Map(ids, func(id cluster.NodeID) string {
		if node := nodes.Get(id); node != nil {
			return fmt.Sprintf("%q", node.Address)
		}
		return `"http://balancer.example:5122/"`
	})
	return given.Setting(evidence.SettingMetadataAddresses, "["+strings.Join(addresses, ",")+"]")
}

var clientN3 = given.All(given.LacksRole("metadata-server", 3), given.Metadata("standby", 3))

// N3 is the only node without a metadata server.
func TestAddressBlocker_Decisions(t *testing.T) {
	onlyN5 := listsAddresses(t, 5)
	unreported := given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	})
	for _, row := range []struct {
		name    string
		fact    given.Fact
		leaving string
		want    bool
	}{
		{"only address", onlyN5, "N5", true},
		{"only address, down", given.All(onlyN5, given.Down(5)), "N5", true},
		{"beside the address of the client", listsAddresses(t, 3, 5), "N5", true},
		{"another server", listsAddresses(t, 1), "N5", false},
		{"one of two servers", listsAddresses(t, 4, 5), "N5", false},
		{"both of two servers", listsAddresses(t, 4, 5), "N4 N5", true},
		{"beside a load balancer", listsAddresses(t, 5, 9), "N5", false},
		{"beside a removed server", given.All(listsAddresses(t, 4, 5), given.Removed(4)), "N5", true},
		{"beside a removed server and a load balancer", given.All(listsAddresses(t, 4, 5, 9), given.Removed(4)), "N5", false},
		{"a load balancer, after a removal", given.All(listsAddresses(t, 9), given.Removed(4)), "N5", false},
		{"no server is left in the list", given.All(listsAddresses(t, 3, 4), given.Removed(4)), "N5", true},
		{"the leaving node is no server", given.All(listsAddresses(t, 3), given.LacksRole("metadata-server", 5)), "N5", false},
		{"the client leaves too", onlyN5, "N3 N5", false},
		{"the client did not report", given.All(onlyN5, unreported), "N5", false},
		{"settings not captured", nil, "N5", false},
		{"external store", given.All(onlyN5, given.ExternalStore), "N5", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			nodes := reportOnRemoving(t, given.All(clientN3, row.fact), strings.Fields(row.leaving)...).Nodes
			blockers := kindsOf(nodes[len(nodes)-1].Blockers)
			if got := slices.Contains(blockers, BlockedByMetadataAddress); got != row.want {
				t.Errorf("N5 has the blockers %v, want %s: %t", blockers, BlockedByMetadataAddress, row.want)
			}
		})
	}
}

// N5 leaves, and N3 is the only node without a metadata server. All nodes list the same addresses.
func TestAddressCheck_Decisions(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want string // the nodes that the check names
	}{
		{"two servers that stay", listsAddresses(t, 1, 2, 5), ""},
		{"a server lists only itself", listsAddresses(t, 1, 5), "N1"},
		{"a load balancer", listsAddresses(t, 9), "N1, N2, N3 and N4"},
		{"a load balancer and two servers that stay", listsAddresses(t, 1, 2, 9), ""},
		{"settings not captured", nil, "N1, N2, N3 and N4"},
		{"settings not captured, and the server is down", given.Down(5), "N1, N2, N3 and N4"},
		{"settings not captured, and one server stays", given.All(
			given.LacksRole("metadata-server", 2, 4), given.Metadata("standby", 2, 4)), "N2, N3 and N4"},
		{"the leaving node is no server", given.LacksRole("metadata-server", 5), ""},
		{"external store", given.All(given.ExternalStore, listsAddresses(t, 9)), ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			removal := reportOnRemoving(t, given.All(clientN3, row.fact), "N5").Nodes[0]
			if removal.Verdict != RemovalSafe {
				t.Fatalf("the verdict is %s, want %s", removal.Verdict, RemovalSafe)
			}
			var got string
			first := slices.IndexFunc(removal.Steps, func(step actions.Step) bool {
				return step.Action == actions.StopNodes || step.Action == actions.RemoveNodes
			})
			for _, check := range removal.Steps[first].Preconditions {
				if match := addressCheckPattern.FindStringSubmatch(check.Text.String()); match != nil {
					got = match[1]
				}
			}
			if got != row.want {
				t.Errorf("the check names %q, want %q", got, row.want)
			}
		})
	}
}

var addressCheckPattern = regexp.MustCompile(`metadata-client\.addresses of (.*) leads`)

// ownList makes the node id report other metadata addresses than the rest. It must follow listsAddresses.
func ownList(t *testing.T, id cluster.NodeID, listed ...cluster.NodeID) given.Fact {
	t.Helper()
	own := given.Cluster(t, listsAddresses(t, listed...)).Live.SettingOf(id, evidence.SettingMetadataAddresses)
	return given.Capture(func(c *evidence.Capture) { *c.Live.SettingOf(id, evidence.SettingMetadataAddresses) = *own })
}

// addressOutcome is what a report on roles says about metadata-client.addresses.
type addressOutcome struct {
	answer health.Answer
	// replaced and checked are the nodes whose lists a step replaces, or asks the operator to check.
	// restarted are those that a step restarts only to give them the list of a manifest.
	replaced, checked, restarted string
}

func addressOutcomeOf(report *RemovalReport) (outcome addressOutcome) {
	outcome.answer, _ = report.Decide()
	if report.RoleChange == nil {
		return outcome
	}
	for _, step := range report.RoleChange.Steps {
		if step.Action == actions.RestartWithChange && outcome.answer == health.Yes {
			outcome.restarted += wording.JoinAnd(step.Args.Nodes)
		} else if step.Action == actions.RestartWithChange || step.Action == actions.EditConfiguration {
			outcome.replaced += wording.JoinAnd(step.Args.Nodes)
		}
		for _, check := range step.Preconditions {
			if match := addressCheckPattern.FindStringSubmatch(check.Text.String()); match != nil && step.Action == actions.DropRoles {
				outcome.checked += match[1]
			}
		}
	}
	return outcome
}

const allNodes = "N1, N2, N3, N4 and N5"

// N5 has left the metadata store, and drops that role. The outcomes follow from starts of Restate 1.8.1.
func TestAddressBlocker_DroppedRole_Decisions(t *testing.T) {
	good := listsAddresses(t, 1, 2)
	yes := addressOutcome{answer: health.Yes}
	replaces := func(nodes string) addressOutcome { return addressOutcome{answer: health.No, replaced: nodes} }
	checks := func(nodes string) addressOutcome { return addressOutcome{answer: health.Yes, checked: nodes} }
	doubts := func(nodes string) addressOutcome { return addressOutcome{answer: health.Undecided, replaced: nodes} }
	listing := func(list string) given.Fact { return given.Setting(evidence.SettingMetadataAddresses, list) }
	pods := given.Capture(func(c *evidence.Capture) {
		for node := range c.Nodes.All() {
			node.Address = text.Untrusted(fmt.Sprintf("http://pod-%d.%s:5122/", node.ID, wording.If(node.ID < 4, "meta-")+"pods"))
		}
	})
	n3IsDown := given.All(given.Down(3), given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	}))
	for _, row := range []struct {
		name string
		fact given.Fact
		want addressOutcome
	}{
		{"all list servers that stay", good, yes},
		{"all also list the node", listsAddresses(t, 1, 2, 5), replaces(allNodes)},
		{"one voter lists the node", given.All(good, ownList(t, 2, 1, 5)), replaces("N2")},
		{"only the node lists itself", given.All(good, ownList(t, 5, 1, 5)), replaces("N5")},
		{"the node is listed, and down", given.All(listsAddresses(t, 1, 2, 5), given.Down(5)), replaces(allNodes)},
		{"the node is listed, and already lacks the role", given.All(listsAddresses(t, 1, 5), given.LacksRole("metadata-server", 5)),
			replaces(allNodes)},
		{"its own list is empty", given.All(good, ownList(t, 5)), replaces("N5")},
		{"its own list has only a removed server", given.All(good, given.Removed(4), ownList(t, 5, 3, 4), clientN3), replaces("N5")},
		{"the list of a voter is empty", given.All(good, ownList(t, 1)), yes},
		{"another listed node runs without the role", given.All(listsAddresses(t, 1, 2, 3), clientN3), replaces(allNodes)},
		{"another listed node lacks the role, but is down", given.All(listsAddresses(t, 1, 2, 3), clientN3, n3IsDown), checks("N3")},
		{"a load balancer", listsAddresses(t, 9), doubts(allNodes)},
		{"a load balancer in one list", given.All(good, ownList(t, 2, 1, 9)), doubts("N2")},
		{"a load balancer, and the node already lacks the role", given.All(listsAddresses(t, 9), given.LacksRole("metadata-server", 5)), yes},
		{"the old address of a removed node", given.All(listsAddresses(t, 1, 2, 4), given.Removed(4)), doubts("N1, N2, N3 and N5")},
		{"a Unix socket", listing(`["unix:/run/restate.sock"]`), checks(allNodes)},
		{"the Service of the node", given.All(pods, listing(`["pods"]`)), replaces(allNodes)},
		{"the Service of other servers", given.All(pods, listing(`["meta-pods"]`)), yes},
		{"a load balancer beside the node", listsAddresses(t, 5, 9), replaces(allNodes)},
		{"a list was withheld", given.Setting(evidence.SettingMetadataAddresses, ""), checks(allNodes)},
		{"settings not captured", nil, checks(allNodes)},
		{"external store", given.All(listsAddresses(t, 5), given.ExternalStore), yes},
	} {
		t.Run(row.name, func(t *testing.T) {
			report, err := NewRoleReport("", given.Cluster(t, drained(5), row.fact), invariant.IdleRules(),
				[]cluster.Role{cluster.RoleMetadataServer}, []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if got := addressOutcomeOf(report); got != row.want {
				t.Errorf("the outcome is %+v, want %+v", got, row.want)
			}
		})
	}
}

// N5 drops a role other than metadata-server, which takes a restart. N3 lacks that role.
func TestAddressBlocker_OtherRoles_Decisions(t *testing.T) {
	for _, row := range []struct {
		name string
		fact given.Fact
		want addressOutcome
	}{
		{"all list only servers", listsAddresses(t, 1, 5), addressOutcome{answer: health.Yes}},
		{"all list N3", listsAddresses(t, 1, 3), addressOutcome{answer: health.No, replaced: "N5"}},
		{"only N2 lists N3", given.All(listsAddresses(t, 1, 5), ownList(t, 2, 1, 3)), addressOutcome{answer: health.Yes}},
		{"a load balancer", listsAddresses(t, 9), addressOutcome{answer: health.Yes}},
		{"a client lists only N5", listsAddresses(t, 5), addressOutcome{answer: health.Yes}},
		{"settings not captured", nil, addressOutcome{answer: health.Yes}},
	} {
		for _, role := range lists.Without(cluster.Roles, []cluster.Role{cluster.RoleMetadataServer}) {
			t.Run(row.name+"/"+string(role), func(t *testing.T) {
				capture := given.Cluster(t, drained(5), clientN3, row.fact)
				report, err := NewRoleReport("", capture, invariant.IdleRules(), []cluster.Role{role}, []string{"N5"})
				if err != nil {
					t.Fatal(err)
				}
				if got := addressOutcomeOf(report); got != row.want {
					t.Errorf("the outcome is %+v, want %+v", got, row.want)
				}
			})
		}
	}
}

// A compose file takes the metadata-server role from N5, and sets the lists of some nodes. The other
// nodes have an env_file, which the input lacks.
func TestAddressBlocker_Manifest_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	all := ids{1, 2, 3, 4, 5}
	listOf := func(listed ...cluster.NodeID) string {
		return given.Cluster(t, listsAddresses(t, listed...)).Live.SettingOf(1, evidence.SettingMetadataAddresses).Value
	}
	firstOf := func(id cluster.NodeID) string { return string(given.Cluster(t).Nodes.Get(id).Address) }
	yes := func(checked, restarted string) addressOutcome {
		return addressOutcome{answer: health.Yes, checked: checked, restarted: restarted}
	}
	replaces := func(nodes string) addressOutcome { return addressOutcome{answer: health.No, replaced: nodes} }
	const others = "N1, N2, N3 and N4"
	for _, row := range []struct {
		name     string
		captured ids
		value    string
		setOn    ids
		want     addressOutcome
	}{
		{"it keeps good lists", ids{1, 2}, listOf(1, 2), all, yes("", "")},
		{"it corrects all lists", ids{1, 5}, listOf(1, 2), all, yes("", others)},
		{"it corrects some lists", ids{1, 5}, listOf(1, 2), ids{1, 2, 5}, replaces("N3 and N4")},
		{"it shows no list", ids{1, 5}, "", nil, replaces(allNodes)},
		{"it adds the node to a list", ids{1, 2}, listOf(1, 5), ids{3}, replaces("N3")},
		{"it empties the list of the node", ids{1, 2}, listOf(), ids{5}, replaces("N5")},
		{"it has no list for the node", ids{1, 2}, "", ids{5}, replaces("N5")},
		{"it has no list for a server", ids{1, 2}, "", ids{1}, yes("N2, N3, N4 and N5", "")},
		{"the older key has a server", ids{1, 5}, firstOf(1), all, yes("", others)},
		{"the older key has the node", ids{1, 2}, firstOf(5), all, replaces(allNodes)},
		{"it sets a load balancer", ids{1, 5}, listOf(9), all, addressOutcome{answer: health.Undecided, replaced: allNodes}},
		{"a variable replaces good lists", ids{1, 2}, "${ADDRESSES}", ids{2, 3}, yes(allNodes, "")},
		{"a variable replaces harmful lists", ids{1, 5}, "${ADDRESSES}", all, replaces(allNodes)},
		{"a list is malformed", ids{1, 5}, strings.TrimSuffix(listOf(1, 2), "]"), all, addressOutcome{answer: health.Undecided}},
		{"another value is invalid", ids{1, 2}, listOf(1, 2) + "', RESTATE_FORCE_NODE_ID: 'N1", all, addressOutcome{answer: health.Undecided}},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, drained(5), listsAddresses(t, row.captured...))
			compose := "services:\n"
			for _, id := range all {
				variables := fmt.Sprintf("RESTATE_NODE_NAME: %q", capture.Nodes.Get(id).Name)
				variables += `, RESTATE_ROLES: '["admin","http-ingress","log-server","worker"` +
					wording.If(id != 5, `,"metadata-server"`) + "]'"
				envFile := ""
				switch {
				case !slices.Contains(row.setOn, id):
					envFile = "env_file: /etc/restate.env, "
				case strings.HasPrefix(row.value, "http"):
					variables += ", RESTATE_METADATA_CLIENT__ADDRESS: '" + row.value + "'"
				case row.value != "":
					variables += ", RESTATE_METADATA_CLIENT__ADDRESSES: '" + row.value + "'"
				}
				compose += fmt.Sprintf("  %v: {image: restatedev/restate, %senvironment: {%s}}\n", id, envFile, variables)
			}
			manifest, err := load.ReadFS("compose", fstest.MapFS{"compose.yaml": {Data: []byte(compose)}}, "compose.yaml")
			if err != nil {
				t.Fatal(err)
			}
			report, err := NewScaleDownReport("", capture, manifest, invariant.IdleRules())
			if err != nil {
				t.Fatal(err)
			}
			got := addressOutcomeOf(report)
			if got != row.want {
				t.Errorf("the outcome is %+v, want %+v", got, row.want)
			}
			if got.answer == health.No && strings.HasPrefix(row.value, "[") {
				last := report.RoleChange.Steps[len(report.RoleChange.Steps)-1]
				if text := last.Command.String(); !strings.Contains(text, "removable MANIFEST") {
					t.Errorf("the plan ends with %s, want a question about the manifest", text)
				}
			}
		})
	}
}

// N5 drops the metadata-server role.
func TestStandbyCheck_Decisions(t *testing.T) {
	standbyN4 := given.Metadata("standby", 4)
	for _, row := range []struct {
		name    string
		fact    given.Fact
		demoted []cluster.NodeID
		want    bool
	}{
		{"N4 stays on standby", standbyN4, []cluster.NodeID{5}, true},
		{"N4 is a member", nil, []cluster.NodeID{5}, false},
		{"N4 drops the role too", standbyN4, []cluster.NodeID{4, 5}, false},
		{"N4 lacks the role", given.All(standbyN4, given.LacksRole("metadata-server", 4)), []cluster.NodeID{5}, false},
		{"N5 lacks the role already", given.All(standbyN4, given.LacksRole("metadata-server", 5)), []cluster.NodeID{5}, false},
		{"external store", given.All(standbyN4, given.ExternalStore), []cluster.NodeID{5}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			checker := newRemovalChecker(given.Cluster(t, drained(5), row.fact), invariant.IdleRules(), row.demoted, nil)
			checker.demoted = row.demoted
			if got := checker.standbyCheck(); (got != nil) != row.want {
				t.Errorf("standbyCheck() = %q, want a check: %t", got, row.want)
			}
		})
	}
}

// N5 drops the log-server and metadata-server roles.
func TestCauseOfBlock_Decisions(t *testing.T) {
	type ids = []cluster.NodeID
	logs, metadata := cluster.RoleLogServer, cluster.RoleMetadataServer
	activeLogServer := given.All(drained(5), given.Storage("read-write", 5))
	for _, row := range []struct {
		name string
		fact given.Fact
		want blockCause
	}{
		{"both roles are in use", nil, blockCause{stillNeeded, ids{5}, []cluster.Role{logs, metadata}}},
		{"one role is in use", activeLogServer, blockCause{stillNeeded, ids{5}, []cluster.Role{logs}}},
		{"one is in use, and the other was dropped too early", given.LacksRole(metadata, 5),
			blockCause{stillNeeded, ids{5}, []cluster.Role{logs}}},
		{"one was dropped too early", given.All(activeLogServer, given.LacksRole(logs, 5)),
			blockCause{droppedTooEarly, ids{5}, []cluster.Role{logs}}},
		{"only a list is in the way", given.All(drained(5), listsAddresses(t, 1, 2), ownList(t, 2, 1, 5)),
			blockCause{harmfulLists, ids{2}, nil}},
	} {
		t.Run(row.name, func(t *testing.T) {
			report, err := NewRoleReport("", given.Cluster(t, row.fact), invariant.IdleRules(), []cluster.Role{logs, metadata}, []string{"N5"})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(row.want, report.causeOfBlock(), cmp.AllowUnexported(blockCause{}), cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("causeOfBlock() differs (-want +got):\n%s", diff)
			}
		})
	}
}
