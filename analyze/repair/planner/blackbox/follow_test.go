package blackbox_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// The states of a log server in a toyCluster.
const (
	working      = "read-write"
	dataLoss     = "data-loss"
	provisioning = "provisioning"
	disabled     = "disabled"
	stopped      = "stopped" // down, with its data
	removed      = "removed"
	unknown      = "unknown"
	takenID      = "taken" // a worker has its id
)

// A toyCluster carries out steps. It counts quorums by itself, and knows which copies are missing even
// if its documents no longer show that. N1 to N4 are log servers in any state. N5 to N7 have all roles,
// and always work.
type toyCluster struct {
	states    [8]string // by node id
	logs      [][]toySegment
	sequencer cluster.NodeID
	// isDiskGone is true, by node id, if a node that does not work cannot return with its records.
	isDiskGone [8]bool
}

type toySegment struct {
	index, copies int
	// lacking are the members of nodeset whose copies cannot be read.
	nodeset, lacking []cluster.NodeID
}

func drawToyCluster(t *rapid.T) *toyCluster {
	c := &toyCluster{states: [8]string{5: working, working, working}, logs: make([][]toySegment, 2)}
	c.sequencer = rapid.SampledFrom([]cluster.NodeID{5, 1}).Draw(t, "sequencer")
	for id := 1; id <= 4; id++ {
		c.states[id] = rapid.SampledFrom([]string{working, removed, working, dataLoss, takenID, stopped, unknown, disabled}).Draw(t, "state")
		c.isDiskGone[id] = rapid.Bool().Draw(t, "gone")
	}
	for log := range c.logs {
		for index := range rapid.IntRange(1, 2).Draw(t, "segments") {
			nodeset := rapid.Permutation([]cluster.NodeID{1, 5, 2, 3, 4}).Draw(t, "nodes")[:4-rapid.IntRange(1, 3).Draw(t, "size")]
			copies := rapid.IntRange(1, len(nodeset)).Draw(t, "copies")
			c.logs[log] = append(c.logs[log], toySegment{index, copies, nodeset, c.with(nodeset, removed, dataLoss, takenID, unknown, disabled)})
		}
	}
	return c
}

// with returns those of ids that are in one of the states.
func (c *toyCluster) with(ids []cluster.NodeID, states ...string) []cluster.NodeID {
	return slices.DeleteFunc(slices.Clone(ids), func(id cluster.NodeID) bool { return !slices.Contains(states, c.states[id]) })
}

// check returns the report on the two documents, with the state of nodes and replicas if isFull is set.
func (c *toyCluster) check(t *testing.T, failures invariant.T, isFull bool) *diagnosis.Result {
	var nodes, names, liveness, logs, replicas []string
	for id := 1; id < len(c.states); id++ {
		roles, storage, vote, live := `"log-server"`, c.states[id], "standby", "dead"
		switch storage {
		case unknown:
			continue
		case removed:
			nodes = append(nodes, fmt.Sprintf(`[%d,"Tombstone"]`, id))
			continue
		case takenID:
			roles, storage, live = `"worker"`, provisioning, "alive"
		case stopped:
			storage = working
		case working:
			live = "alive"
		}
		if id > 4 {
			roles, vote = `"admin","http-ingress","worker","log-server","metadata-server"`, "member"
		}
		names = append(names, fmt.Sprintf(`"n%d":%[1]d`, id))
		nodes = append(nodes, fmt.Sprintf(`[%[1]d,{"Node":{"name":"n%[1]d","current_generation":[%[1]d,1],"address":"http://n%[1]d:5122/",`+
			`"roles":[%s],"log_server_config":{"storage_state":%q},"metadata_server_config":{"metadata_server_state":%q},`+
			`"worker_config":{"worker_state":"active"}}}]`, id, roles, storage, vote))
		liveness = append(liveness, fmt.Sprintf(`{"plain_node_id":"N%d","gen_node_id":"N%[1]d:1","name":"n%[1]d","state":%q}`, id, live))
	}
	for id, segments := range c.logs {
		var chain []string
		for _, s := range segments {
			params := fmt.Sprintf(`{"loglet_id":%d,"sequencer":"%v:1","replication":{"node":%d},"nodeset":%s}`,
				uint64(id)<<32+uint64(s.index), c.sequencer, s.copies, strings.ReplaceAll(fmt.Sprintf("%d", s.nodeset), " ", ","))
			chain = append(chain, fmt.Sprintf(`[%d,{"index":%d,"kind":"replicated","params":%q}]`, 1+10*s.index, s.index, params))
		}
		logs = append(logs, fmt.Sprintf(`[%d,{"chain":[%s]}]`, id, strings.Join(chain, ",")))
		replicas = append(replicas, fmt.Sprintf(`{"partition_id":%d,"plain_node_id":"N5","gen_node_id":"N5:1","target_mode":"leader",`+
			`"effective_mode":"leader","replay_status":"active","applied_log_lsn":99}`, id))
	}
	join := func(items []string) string { return strings.Join(items, ",") }
	files := []txtar.File{
		{Name: "nodes_config.json", Data: fmt.Appendf(nil, `{"version":9,"cluster_name":"test","name_lookup":{%s},"nodes":[%s]}`, join(names), join(nodes))},
		{Name: "bifrost_config.json", Data: fmt.Appendf(nil, `{"version":9,"config":{"default_provider":{"replicated":`+
			`{"replication_property":"{node: 2}","target_nodeset_size":0}}},"logs":[%s]}`, join(logs))},
	}
	if isFull {
		files = append(files, txtar.File{Name: "partition_table.json", Data: c.partitionTable()})
		files = append(files, txtar.File{Name: "sql-nodes.json", Data: []byte("[" + join(liveness) + "]")},
			txtar.File{Name: "sql-partition_state.json", Data: []byte("[" + join(replicas) + "]")})
	}
	return invariant.Check(failures, testcapture.ReadArchive(t, "toy", &txtar.Archive{Files: files}), rules.All(), analyze.Options{})
}

// partitionTable returns a table with one partition for each log.
func (c *toyCluster) partitionTable() []byte {
	var partitions []string
	for id := range c.logs {
		end := uint64(id)
		if id == len(c.logs)-1 {
			end = math.MaxUint64
		}
		partitions = append(partitions, fmt.Sprintf(`[%d,{"key_range":{"start":%[1]d,"end":%d},"log_id":%[1]d}]`, id, end))
	}
	return fmt.Appendf(nil, `{"version":1,"num_partitions":%d,"replication":{"limit":1},"partitions":[%s]}`,
		len(c.logs), strings.Join(partitions, ","))
}

// unusedDisks returns those of ids that do not work, and whose old disks exist.
func (c *toyCluster) unusedDisks(ids []cluster.NodeID) []cluster.NodeID {
	return slices.DeleteFunc(c.with(ids, stopped, removed, unknown, dataLoss, disabled), func(id cluster.NodeID) bool {
		return c.isDiskGone[id]
	})
}

// branchOf returns the steps that apply to the cluster.
func (c *toyCluster) branchOf(steps []actions.Step) []actions.Step {
	skipped := actions.DiskKept
	for _, step := range steps {
		if step.Branch == actions.DiskKept && step.Action == actions.NoKnownRepair {
			return nil
		}
		if step.Branch == actions.DiskKept && len(c.unusedDisks(slices.Concat(step.Args.Nodes, step.Args.OtherNodes))) > 0 {
			skipped = actions.DiskLost
		}
	}
	return slices.DeleteFunc(slices.Clone(steps), func(step actions.Step) bool { return step.Branch == skipped })
}

// take carries out a step, and returns the harm that it does, or "".
func (c *toyCluster) take(step actions.Step) (harm string) {
	switch nodes := slices.Concat(step.Args.Nodes, step.Args.OtherNodes); step.Action {
	case actions.StartNodes, actions.StartAnyNode, actions.StartIfExited:
		c.set(c.with(c.unusedDisks(nodes), stopped), working)
	case actions.StartRemovedNode, actions.RestoreOldDisk, actions.EnableLogServerReads:
		nodes = c.unusedDisks(nodes)
		c.set(nodes, working)
		for _, log := range c.logs {
			for i := range log {
				log[i].lacking = slices.DeleteFunc(log[i].lacking, func(id cluster.NodeID) bool { return slices.Contains(nodes, id) })
			}
		}
	case actions.AllowEmptyDisk, actions.AddLogServerRole, actions.RecreateLostNode:
		return c.admitEmptyServers(step)
	case actions.MarkDataLoss:
		c.set(nodes, dataLoss)
	case actions.StartEmpty:
		c.set(nodes, working)
	}
	for id, log := range c.logs {
		switch open := log[len(log)-1]; {
		case len(step.Args.Logs) > 0 && !slices.Contains(step.Args.Logs, cluster.LogID(id)):
		case strings.Contains(step.Command.String(), "logs reconfigure"):
			if len(c.with(open.nodeset, dataLoss, provisioning, stopped, unknown, takenID)) >= open.copies {
				return fmt.Sprintf("stops log %d, which has no f-majority", id)
			}
			mayHaveLastCopy := len(open.lacking)+len(c.with(open.nodeset, stopped)) >= open.copies
			if mayHaveLastCopy && len(c.unusedDisks(c.with(open.nodeset, removed, unknown))) > 0 {
				return fmt.Sprintf("seals log %d without a disk that may have its last records", id)
			}
			c.logs[id] = append(log, toySegment{open.index + 1, 2, []cluster.NodeID{5, 6, 7}, nil})
		case step.Action == actions.DropLostSegments:
			if harm := c.drop(id, step.Args.Nodes); harm != "" {
				return harm
			}
		case step.Action == actions.TrimLogs:
			for _, s := range log[:len(log)-1] {
				if len(c.with(s.nodeset, working)) < s.copies && len(c.with(s.nodeset, stopped, dataLoss)) > 0 {
					return fmt.Sprintf("cannot trim log %d", id)
				}
			}
			c.logs[id] = log[len(log)-1:]
		}
	}
	return ""
}

// drop is take for the script that shortens a log beyond the last segment that names one of nodes.
func (c *toyCluster) drop(log int, nodes []cluster.NodeID) (harm string) {
	if len(c.unusedDisks(nodes)) > 0 {
		return fmt.Sprint("drops records that are on the disks of ", c.unusedDisks(nodes))
	}
	for slices.ContainsFunc(c.logs[log], func(s toySegment) bool { return haveCommonNode(s.nodeset, nodes) }) {
		if len(c.logs[log]) == 1 {
			return fmt.Sprintf("drops the open segment of log %d", log)
		}
		c.logs[log] = c.logs[log][1:]
	}
	return ""
}

// admitEmptyServers is take for a step after which servers without records count as members.
func (c *toyCluster) admitEmptyServers(step actions.Step) (harm string) {
	for id, log := range c.logs {
		if haveCommonNode(log[len(log)-1].nodeset, step.Args.Nodes) {
			return fmt.Sprintf("empties a member of the open segment of log %d", id)
		}
	}
	for _, s := range slices.Concat(c.logs...) {
		switch {
		case !haveCommonNode(s.nodeset, step.Args.Nodes):
		case step.Risk == "" || step.Warning == nil:
			return "gives up copies without a warning"
		case len(c.unusedDisks(s.nodeset)) > 0:
			return fmt.Sprint("gives up records that may be on the disks of ", c.unusedDisks(s.nodeset))
		}
	}
	if c.set(step.Args.Nodes, working); step.Action == actions.AllowEmptyDisk {
		c.set(step.Args.Nodes, provisioning)
	}
	return ""
}

func (c *toyCluster) set(ids []cluster.NodeID, state string) {
	for _, id := range ids {
		c.states[id] = state
	}
}

// A toyOperator follows the plans for one cluster.
type toyOperator struct {
	cluster  *toyCluster
	isWarned bool                         // a step has said that it hides damage
	reports  map[string]*diagnosis.Result // by state of the cluster, which most steps do not change
}

// report returns the result of toyCluster.check for the current state of the cluster.
func (o *toyOperator) report(t *testing.T, random *rapid.T, isFull bool) *diagnosis.Result {
	state := fmt.Sprint(*o.cluster, isFull)
	if o.reports[state] == nil {
		o.reports[state] = o.cluster.check(t, random, isFull)
	}
	return o.reports[state]
}

// follow carries out one plan, until the operator sees that a check or a start has failed.
func (o *toyOperator) follow(t *testing.T, random *rapid.T, isFull bool) {
	c := o.cluster
	result := o.report(t, random, isFull)
	steps := slices.Concat(result.Steps, result.LaterSteps)
	isError := func(f lint.Finding) bool { return f.Severity == lint.Error }
	for _, step := range c.branchOf(steps) {
		checksNodes := slices.Contains(step.Checks, actions.MembersAreUp) || slices.Contains(step.Checks, actions.NodesAreUp)
		if checksNodes && !isFull && slices.Contains(c.states[:], stopped) {
			return
		}
		harm := c.take(step)
		o.isWarned = o.isWarned || strings.Contains(step.Warning.String(), "a report may look healthy")
		lacksCopies := slices.ContainsFunc(slices.Concat(c.logs...), func(s toySegment) bool { return len(s.lacking) > 0 })
		if lacksCopies && !o.isWarned && !slices.ContainsFunc(o.report(t, random, false).Findings, isError) {
			harm = "hides the missing copies from the two documents"
		}
		if harm != "" {
			random.Fatalf("step %d %s:\n%s", step.Number, harm, strings.Join(actions.FormatSteps(steps, ""), "\n"))
		}
		notStarted := c.with(slices.Concat(step.Args.Nodes, step.Args.OtherNodes), stopped)
		if step.Branch == "" && slices.Contains(startActions, step.Action) && len(notStarted) > 0 {
			return
		}
	}
}

// Each disk may exist or not, and the operator follows three plans in a row. TestPlan_RestoresService
// covers the harm of restarts.
func TestPlan_UsesEveryDiskAndDoesNoHarm(t *testing.T) {
	t.Parallel()
	property.Check(t, func(random *rapid.T) {
		for range 3 { // most clusters have a short plan
			operator := toyOperator{cluster: drawToyCluster(random), reports: make(map[string]*diagnosis.Result)}
			for _, isFull := range []bool{rapid.Bool().Draw(random, "full"), true, true} {
				random.Log("the cluster is", *operator.cluster, isFull)
				operator.follow(t, random, isFull)
			}
		}
	})
}

// The states are those of N1 to N3. Of the procedures and the guide, a plan must have exactly those
// in want.
func TestPlan_ChoosesProcedureForAbsentMember(t *testing.T) {
	type nodes = []cluster.NodeID
	type states = [3]string
	type kinds = []actions.Kind
	const (
		guide   = actions.ReadGuide
		plain   = actions.StartRemovedNode
		standIn = actions.StartStandIn
		drop    = actions.DropSegments
	)
	open := []toySegment{{1, 2, nodes{1, 2, 3}, nil}}
	wide := []toySegment{{1, 2, nodes{1, 2, 3, 4}, nil}}
	sealed := []toySegment{{0, 3, nodes{1, 2, 3}, nil}, {1, 2, nodes{5, 6, 7}, nil}}
	for name, test := range map[string]struct {
		states    states
		log       []toySegment
		sequencer cluster.NodeID
		isFull    bool
		want      kinds
	}{
		"sequencer writes":       {states{working, working, removed}, open, 5, true, nil},
		"sequencer removed":      {states{working, working, removed}, open, 3, true, kinds{guide}},
		"two removed":            {states{working, removed, removed}, open, 3, true, kinds{guide}},
		"two erased, documents":  {states{working, unknown, unknown}, open, 3, false, kinds{guide}},
		"removed and down":       {states{working, stopped, removed}, open, 2, true, kinds{guide}},
		"removed and disabled":   {states{working, disabled, removed}, open, 2, true, kinds{guide}},
		"disabled and down":      {states{working, stopped, disabled}, open, 3, true, kinds{guide}},
		"disabled and emptied":   {states{working, dataLoss, disabled}, open, 2, true, kinds{guide}},
		"only disabled":          {states{working, disabled, disabled}, open, 2, true, kinds{guide}},
		"disabled, log writes":   {states{working, stopped, disabled}, wide, 5, true, nil},
		"down, sequencer writes": {states{working, stopped, removed}, wide, 5, true, nil},
		"sealed":                 {states{working, working, removed}, sealed, 5, true, kinds{plain, standIn}},
		"sealed, open sequencer": {states{working, working, removed}, sealed, 3, true, kinds{plain, standIn}},
		"sealed, erased":         {states{working, working, unknown}, sealed, 5, true, kinds{plain, standIn}},
		"sealed, documents":      {states{working, working, removed}, sealed, 5, false, kinds{plain}},
		"sealed, id taken":       {states{working, working, takenID}, sealed, 5, true, nil},
		"sealed, member down":    {states{working, stopped, removed}, sealed, 5, true, nil}, // ends with its start
		"sealed, no survivor":    {states{removed, unknown, removed}, sealed, 5, true, kinds{plain, drop}},
	} {
		t.Run(name, func(t *testing.T) {
			c := toyCluster{logs: [][]toySegment{test.log}, sequencer: test.sequencer}
			c.states = [8]string{4: working, working, working, working}
			copy(c.states[1:], test.states[:])
			planned := actionsOf(c.check(t, t, test.isFull).Steps)
			isProcedure := func(kind actions.Kind) bool {
				return slices.Contains(kinds{guide, plain, standIn, drop}, kind)
			}
			if got := lists.Filter(planned, isProcedure); !slices.Equal(got, test.want) {
				t.Errorf("the plan %v has the procedures %v, want %v", planned, got, test.want)
			}
		})
	}
}

// Each row asks for one more action while N1 is down, and N2 and N3 are removed.
func TestNewPlan_OnlyPreservesWhileStartIsUnsafe(t *testing.T) {
	c := toyCluster{logs: [][]toySegment{{{1, 2, []cluster.NodeID{1, 2, 3}, nil}}}, sequencer: 3}
	c.states = [8]string{1: stopped, removed, removed, working, working, working, working}
	status := c.check(t, t, true).Health
	for name, test := range map[string]struct {
		action actions.Action
		isKept bool
	}{
		"reads":              {actions.Action{Kind: actions.LocateRecords}, true},
		"saves":              {actions.Action{Kind: actions.SaveNodeState}, true},
		"takes a snapshot":   {actions.CreateMissingSnapshots.For(message.Partitions(0)), true},
		"needs a leader":     {actions.CreateMissingSnapshots.For(message.Partitions(1)), false},
		"forbids restarts":   {actions.Action{Kind: actions.NoKnownRepair, Risk: actions.RiskRestart}, true},
		"gives up":           {actions.Action{Kind: actions.NoKnownRepair}, false},
		"starts":             {actions.Action{Kind: actions.StartNodes}, false},
		"stops":              {actions.Action{Kind: actions.StopNodes}, false},
		"limits damage":      {actions.Action{Kind: actions.StopForeignNodes}, true},
		"restarts":           {actions.Action{Kind: actions.RestartWithChange}, false},
		"reconnects":         {actions.Action{Kind: actions.RestoreNetwork}, false},
		"reconfigures":       {actions.Action{Kind: actions.MoveLogWrites}, false},
		"trims":              {actions.Action{Kind: actions.TrimLogs}, false},
		"forces":             {actions.Action{Kind: actions.AllowEmptyDisk}, false},
		"edits a manifest":   {actions.Action{Kind: actions.EditConfiguration}, false},
		"leads to a removal": {actions.Action{Kind: actions.ContinueRemoval}, false},
	} {
		t.Run(name, func(t *testing.T) {
			planned := actionsOf(stepsFor(status, test.action))
			if got := slices.Contains(planned, test.action.Kind); got != test.isKept {
				t.Errorf("the plan %v has %s: %t, want %t", planned, test.action.Kind, got, test.isKept)
			}
			others := lists.Filter(planned, func(kind actions.Kind) bool { return kind != test.action.Kind })
			if want := []actions.Kind{actions.PreserveCluster, actions.ReadGuide}; !slices.Equal(others, want) {
				t.Errorf("the other steps of the plan are %v, want %v", others, want)
			}
		})
	}
}

// The plan trims log 1, and then moves log 0. A warning asks for the trim of log 1 too.
func TestPlan_KeepsALogTrimmedWhenAnotherMoves(t *testing.T) {
	type nodes = []cluster.NodeID
	c := toyCluster{sequencer: 5, logs: [][]toySegment{
		{{0, 2, nodes{4, 1}, nil}},
		{{0, 2, nodes{2, 4}, nil}, {1, 1, nodes{5}, nil}},
	}}
	c.states = [8]string{1: working, takenID, disabled, working, working, working, working}
	result := c.check(t, t, true)
	planned := actionsOf(slices.Concat(result.Steps, result.LaterSteps))
	trims := lists.Filter(planned, func(kind actions.Kind) bool { return kind == actions.TrimLogs })
	if len(trims) != 1 {
		t.Errorf("the plan is %v, want one trim", planned)
	}
}
