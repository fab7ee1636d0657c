package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/smallcluster"
	"restate-lint/snapshots/cluster"
)

// A supply is what Restate gets from a nodeset member.
type supply int

const (
	suppliesCopies supply = iota
	suppliesDoubt         // the metadata gives a reason for doubt, but the member may serve
	suppliesLater         // nothing, until it has the log-server role again
	suppliesNever         // nothing: it is not asked, or has no disk
)

// A nodesetEntry is one way in which the nodes configuration can describe a nodeset member.
type nodesetEntry struct {
	storage   string // or "removed", or "unknown" for a missing entry
	lacksRole bool
	supply    supply
}

func (s nodesetEntry) String() string {
	if s.lacksRole {
		return s.storage + " without the role"
	}
	return s.storage
}

// nodesetEntries lists all states. The supplies were measured with Restate 1.8.1, or follow from its
// nodeset checker and its log server.
var nodesetEntries = []nodesetEntry{
	{"read-write", false, suppliesCopies},
	{"read-only", false, suppliesCopies},
	{"provisioning", false, suppliesDoubt},
	{"gone", false, suppliesDoubt},
	{"data-loss", false, suppliesDoubt},
	{"disabled", false, suppliesNever},
	{"read-write", true, suppliesLater},
	{"read-only", true, suppliesLater},
	{"provisioning", true, suppliesNever}, // it has only taken the id of a log server
	{"gone", true, suppliesNever},
	{"data-loss", true, suppliesNever},
	{"disabled", true, suppliesNever},
	{"removed", false, suppliesNever},
	{"unknown", false, suppliesNever},
}

// A memberRow is a cluster whose segment 0_0 has the first size of the members N4, N5 and N6. The first
// of them have the given states, and the others are healthy. N1 to N3 and N7 are healthy too.
type memberRow struct {
	states       []nodesetEntry
	size, copies int
	isOpen       bool
}

func memberRows() (rows []memberRow) {
	for _, isOpen := range []bool{false, true} {
		for _, state := range nodesetEntries {
			one, two := []nodesetEntry{state}, []nodesetEntry{state, state}
			rows = append(rows, memberRow{one, 3, 2, isOpen}, memberRow{one, 2, 2, isOpen},
				memberRow{two, 3, 2, isOpen}, memberRow{two, 2, 2, isOpen})
			if !isOpen { // an open segment with one copy is an error in itself
				rows = append(rows, memberRow{one, 1, 1, isOpen})
			}
		}
		for _, other := range []nodesetEntry{{"removed", false, suppliesNever}, {"gone", true, suppliesNever}} {
			rows = append(rows, memberRow{[]nodesetEntry{{"read-only", true, suppliesLater}, other}, 3, 2, isOpen})
		}
	}
	return rows
}

// write writes the export of the row to dir, with the given version of the nodes configuration.
func (row memberRow) write(t *testing.T, dir string, version int) {
	t.Helper()
	c := smallcluster.New()
	for id := uint32(4); id <= 7; id++ {
		state := nodesetEntry{storage: "read-write"}
		if i := int(id) - 4; i < len(row.states) {
			state = row.states[i]
		}
		node := smallcluster.Node{
			ID: id, Removed: state.storage == "removed",
			Storage: state.storage, Worker: "provisioning", Metadata: "provisioning",
		}
		if !state.lacksRole {
			node.Roles = []string{"log-server"}
		}
		if state.storage != "unknown" {
			c.Nodes = append(c.Nodes, node)
		}
	}
	for i := range c.Nodes {
		c.Nodes[i].Location = ""
		c.Nodes[i].Roles = append(c.Nodes[i].Roles, "admin")
	}
	first := smallcluster.Segment{
		Replication: cluster.Replication{Node: uint8(row.copies)}, Nodeset: []uint32{4, 5, 6}[:row.size],
	}
	if row.size == 0 {
		first.Nodeset = []uint32{1, 2, 3}
	}
	c.Logs[0] = []smallcluster.Segment{first}
	if !row.isOpen {
		c.Logs[0] = append(c.Logs[0], smallcluster.Segment{Replication: cluster.Replication{Node: 2}, Nodeset: []uint32{1, 2, 3}})
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, node := range c.Nodes {
		if !node.Removed {
			names = append(names, fmt.Sprintf(`"n%d":%[1]d`, node.ID))
		}
	}
	complete := strings.NewReplacer(`"version":1,"cluster_name"`, fmt.Sprintf(`"version":%d,"cluster_name"`, version),
		`"name_lookup":{}`, `"name_lookup":{`+strings.Join(names, ",")+`}`)
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		data := complete.Replace(string(c.Files()[name].Data))
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// A memberAnswer is the exit code and the JSON output of one command.
type memberAnswer struct {
	code int
	gjson.Result
}

// ask accepts the row as it was while its members were healthy, and returns a function that runs a
// command on the row itself.
func (row memberRow) ask(t *testing.T) func(command string) memberAnswer {
	t.Helper()
	root := t.TempDir()
	export := filepath.Join(root, "prod")
	run := func(command string, more ...string) (int, string) {
		arguments := strings.Fields(command)
		if arguments[0] == "golden" {
			more = append(more, "--root", root, "--dir", filepath.Join(root, "goldens"))
		}
		code, out, _ := runBuffered(slices.Concat(arguments, more, []string{export}))
		return code, out
	}
	healthy := row
	healthy.states = nil
	for _, state := range row.states {
		if state.storage != "read-only" {
			state.storage = "read-write"
		}
		healthy.states = append(healthy.states, nodesetEntry{storage: state.storage})
	}
	healthy.write(t, export, 20)
	if code, out := run("golden accept"); code != 0 {
		t.Fatalf("golden accept on the healthy cluster exits with %d:\n%s", code, out)
	}
	row.write(t, export, 21)
	return func(command string) memberAnswer {
		code, out := run(command, "--format", "json")
		if !gjson.Valid(out) {
			t.Fatalf("%s exits with %d, and prints no JSON:\n%s", command, code, out)
		}
		return memberAnswer{code, gjson.Parse(out)}
	}
}

// indexOf returns the position of the first step of the given kind in the plan of check or removable,
// or -1.
func (a memberAnswer) indexOf(kind actions.Kind) int {
	steps := slices.Concat(a.Get("captures.0.plan.#.action").Array(), a.Get("nodes.0.steps.#.action").Array())
	return slices.IndexFunc(steps, func(action gjson.Result) bool { return action.String() == string(kind) })
}

func TestMemberStates_GiveTheAnswersOfRestate(t *testing.T) {
	t.Parallel()
	for _, row := range memberRows() {
		name := fmt.Sprintf("%v of %d, replication %d, open %t", row.states, row.size, row.copies, row.isOpen)
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ask := row.ask(t)
			if row.states[0].supply == suppliesCopies {
				row.checkServingMembers(t, ask)
				return
			}
			check := ask("check")
			if findings := check.Get(`captures.0.findings.#(severity!="note")#.fingerprint`).Raw; !strings.Contains(findings, "/N4") {
				t.Errorf("check has the errors and warnings %s, want one about N4", findings)
			}
			if code := ask("golden check --only new").code; code != 1 {
				t.Errorf("golden check --only new exits with %d, want 1", code)
			}
			if row.states[0].supply != suppliesDoubt {
				row.checkSilentMembers(t, ask, check)
			}
		})
	}
}

func (row memberRow) checkServingMembers(t *testing.T, ask func(string) memberAnswer) {
	t.Helper()
	passing := []string{"check", "golden check --only new"}
	if row.copies > 1 { // a single copy is a reason of its own to refuse
		passing = append(passing, "whatif --assume-healthy --without N7", "upgrade --assume-healthy --to 1.8 --uses no-delayed-calls")
	}
	for _, command := range passing {
		if code := ask(command).code; code != 0 {
			t.Errorf("%s exits with %d, want 0", command, code)
		}
	}
}

func (row memberRow) checkSilentMembers(t *testing.T, ask func(string) memberAnswer, check memberAnswer) {
	t.Helper()
	loglet := ask("describe 0_0").Get("loglet")
	for _, key := range []string{"accepts_writes", "may_respond"} {
		if loglet.Get("nodeset.0." + key).Bool() {
			t.Errorf("describe says that N4 has %s", key)
		}
	}
	lacksWriteQuorum := row.size-len(row.states) < row.copies
	if got := loglet.Get("quorums.write_quorum").Bool(); got == lacksWriteQuorum {
		t.Errorf("describe has write_quorum = %t, want %t", got, !got)
	}
	mayBeUnreadable := len(row.states) >= row.copies
	if mayBeUnreadable {
		for _, command := range []string{"check", "whatif --assume-healthy --without N7", "upgrade --assume-healthy --to 1.8 --uses no-delayed-calls"} {
			if code := ask(command).code; code != 1 {
				t.Errorf("%s exits with %d, want 1, because records may be unreadable", command, code)
			}
		}
	}
	if row.states[0].supply != suppliesLater {
		return
	}
	if isHarmless := !mayBeUnreadable && !(row.isOpen && lacksWriteQuorum); isHarmless && check.code != 0 {
		t.Errorf("check exits with %d, want 0, because other members have each record", check.code)
	}
	removable := ask("removable --assume-healthy N4")
	if removable.code != 1 {
		t.Errorf("removable exits with %d, want 1", removable.code)
	}
	if row.isOpen && row.states[len(row.states)-1].storage == "removed" {
		return // a start is unsafe, so the plan only preserves
	}
	if check.indexOf(actions.AddLogServerRole) < 0 {
		t.Errorf("check has no step that gives the role back")
	}
	for command, answer := range map[string]memberAnswer{"check": check, "removable": removable} {
		trim, role := answer.indexOf(actions.TrimLogs), answer.indexOf(actions.AddLogServerRole)
		if lacksWriteQuorum && trim >= 0 && (role < 0 || role > trim) {
			t.Errorf("%s trims before it gives the role back, although the trim needs N4", command)
		}
	}
}

func TestMemberStates_NodeInNoNodesetMayLackTheRole(t *testing.T) {
	t.Parallel()
	for _, storage := range []string{"read-only", "provisioning", "disabled"} {
		row := memberRow{states: []nodesetEntry{{storage: storage, lacksRole: true}}, copies: 2}
		if answer := row.ask(t)("check --fail-on warning"); answer.code != 0 {
			t.Errorf("check with a %s node exits with %d, want 0: %s", storage, answer.code, answer.Get("captures.0.findings"))
		}
	}
}

func TestMemberStates_TakenIDDoesNotHoldUpFormerLogServer(t *testing.T) {
	t.Parallel()
	states := []nodesetEntry{{"provisioning", true, suppliesNever}, {"read-only", true, suppliesLater}}
	for _, isOpen := range []bool{false, true} {
		check := memberRow{states, 3, 2, isOpen}.ask(t)("check")
		first := check.Get(fmt.Sprint("captures.0.plan.", check.indexOf(actions.AddLogServerRole)))
		if nodes := first.Get("args.nodes|@ugly").Raw; nodes != `["N5"]` || check.indexOf(actions.NoKnownRepair) >= 0 {
			t.Errorf("open %t: the role first goes to %s, want N5 and a whole plan: %s", isOpen, nodes, check.Get("captures.0.plan.#.action"))
		}
	}
}

func TestMemberStates_HeadlineNamesRoleAndNotDrain(t *testing.T) {
	t.Parallel()
	for _, isOpen := range []bool{false, true} {
		dir := t.TempDir()
		memberRow{[]nodesetEntry{{"read-only", true, suppliesLater}}, 3, 2, isOpen}.write(t, dir, 20)
		_, out, _ := runBuffered([]string{"check", dir})
		if headline, _, _ := strings.Cut(out, "Findings"); !strings.Contains(headline, "N4 lacks") || strings.Contains(headline, "drain") {
			t.Errorf("open %t: want the role, and no drain, in:\n%s", isOpen, headline)
		}
	}
}

// writeEdited writes the documents of c to a new directory, and returns its path. It gives the only
// partition all keys and each node the admin role, and replaces each old string by the new one.
func writeEdited(t *testing.T, c *smallcluster.Cluster, oldnew ...string) string {
	t.Helper()
	var names []string
	for i, node := range c.Nodes {
		c.Nodes[i].Roles = append(slices.Clip(node.Roles), "admin")
		names = append(names, fmt.Sprintf(`"n%d":%[1]d`, node.ID))
	}
	edits := strings.NewReplacer(slices.Concat(oldnew, []string{
		`"end":0`, `"end":18446744073709551615`, `"name_lookup":{}`, `"name_lookup":{` + strings.Join(names, ",") + `}`,
	})...)
	dir := t.TempDir()
	for name, file := range c.Files() {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(edits.Replace(string(file.Data))), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func askJSON(command, dir string) memberAnswer {
	code, out, _ := runBuffered(append(strings.Fields(command), "--format", "json", dir))
	return memberAnswer{code, gjson.Parse(out)}
}

// N4 was the last leader of the partition. The answers follow from the scheduler of Restate 1.8.1.
func TestMemberStates_FreezeKeepsPartitionDown(t *testing.T) {
	t.Parallel()
	states := []struct {
		name       string
		generation string
		roles      []string
	}{
		{"worker", "1", []string{"worker"}},
		{"restarted worker", "2", []string{"worker"}},
		{"restarted without the role", "2", nil},
	}
	for _, place := range []struct {
		name, policy, current, next string
		isDown                      [3]bool // for each of the states
	}{
		{"leader", "no", "[4,1]", "null", [3]bool{}},
		{"frozen leader", "leadership", "[4,1]", "null", [3]bool{false, true, true}},
		{"frozen leader without a replica", "leadership", "[1,2]", "null", [3]bool{true, true, true}},
		{"only replica of a frozen placement", "placement", "[4]", "null", [3]bool{false, false, true}},
		{"one replica of a frozen placement", "placement", "[4,1]", "null", [3]bool{}},
		{"leaving a frozen placement", "placement", "[4]",
			`{"version":2,"replication":"{node: 2}","replica_set":[1,2]}`, [3]bool{}},
	} {
		for i, state := range states {
			t.Run(place.name+", "+state.name, func(t *testing.T) {
				t.Parallel()
				c := smallcluster.New()
				c.Nodes = append(c.Nodes, smallcluster.Node{
					ID: 4, Roles: state.roles, Storage: "provisioning", Worker: "active", Metadata: "provisioning",
				})
				c.Logs[0][0].Nodeset, c.Replicas = []uint32{1, 2, 3}, [][]uint32{{4}}
				policy := `"` + place.policy + `_policy":{"freeze":{"reason":"test"}},`
				if place.policy == "no" {
					policy = ""
				}
				dir := writeEdited(t, c, `"current_generation":[4,1]`, `"current_generation":[4,`+state.generation+`]`,
					`"replica_set":[4]`, `"replica_set":`+place.current, `"next":null`, policy+`"next":`+place.next)
				check, isDown := askJSON("check", dir), place.isDown[i]
				if got := check.Get("captures.0.health.partitions.unavailable.#").Int() == 1; got != isDown {
					t.Errorf("check reports an outage: %t, want %t", got, isDown)
				}
				if got := check.code == 1; got != isDown {
					t.Errorf("check exits with %d, want 1: %t", check.code, isDown)
				}
				if got := check.indexOf(actions.Kind("unfreeze-"+place.policy)) == 0; isDown && !got {
					t.Errorf("the plan is %s, want the unfreeze first", check.Get("captures.0.plan.#.action"))
				}
				if code := askJSON("whatif --assume-healthy --without N3", dir).code; isDown && code != 1 {
					t.Errorf("whatif exits with %d, want 1", code)
				}
			})
		}
	}
}

// N1 to N3 are the members of a sealed segment. N4 is in a region of its own.
func TestMemberStates_TooFewLocationsBlockTrim(t *testing.T) {
	t.Parallel()
	zones, regions := cluster.Replication{Zone: 2}, cluster.Replication{Region: 2}
	for _, row := range []struct {
		replication cluster.Replication
		locations   []string
		isBlocked   bool
	}{
		{zones, []string{"r.a", "r.a", "r.b"}, false},
		{zones, []string{"r.a", "r.a", "r.a"}, true},
		{zones, []string{"r.a", "r", "r"}, true},
		{regions, []string{"r.a", "r.b", "s.a"}, false},
		{regions, []string{"r.a", "r.b", "r.c"}, true},
	} {
		t.Run(fmt.Sprint(row.replication, row.locations), func(t *testing.T) {
			t.Parallel()
			c := smallcluster.New()
			c.Nodes = append(c.Nodes, c.Nodes[0])
			c.Nodes[3].ID, c.Nodes[3].Location = 4, "t.a"
			for i, location := range row.locations {
				c.Nodes[i].Location = location
			}
			c.LogReplication = row.replication.String()
			c.Logs[0] = []smallcluster.Segment{
				{Replication: row.replication, Nodeset: []uint32{1, 2, 3}},
				{Replication: row.replication, Nodeset: []uint32{1, 3, 4}},
			}
			check := askJSON("check", writeEdited(t, c))
			if got := check.Get(`captures.0.findings.#(rule=="log-trim-blocked")`).Exists(); got != row.isBlocked {
				t.Errorf("check reports a blocked trim: %t, want %t", got, row.isBlocked)
			}
			if check.indexOf(actions.TrimLogs) >= 0 {
				t.Errorf("the plan is %s, want no trim", check.Get("captures.0.plan.#.action"))
			}
		})
	}
}
