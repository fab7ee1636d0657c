package sim

import (
	"cmp"
	"iter"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// randomExport returns an export with so few nodes that many of its logs share a class.
func randomExport(t *testing.T, random *rand.Rand) *evidence.Capture {
	t.Helper()
	files := testcluster.Cluster{
		Seed: random.Uint64(), Nodes: 4 + random.IntN(4), RemovedNodes: random.IntN(3) / 2, AbsentNodes: random.IntN(3) / 2,
		Zones: random.IntN(3), NodesetSize: 2 + random.IntN(5), Logs: 40, Segments: 1, SealedEvery: 39,
	}.FS()
	capture, err := load.ReadFS("random", files, given.NodesFile, given.LogsFile)
	if err != nil {
		t.Fatal(err)
	}
	return capture
}

// editAtRandom changes a few nodes and most open segments of a loaded capture.
func editAtRandom(capture *evidence.Capture, r randomCluster) {
	without := func(node *snapshots.Node, role cluster.Role) {
		node.Roles = slices.DeleteFunc(slices.Clone(node.Roles), func(other cluster.Role) bool { return other == role })
	}
	ids := []cluster.NodeID{0, 99}
	for node := range capture.Nodes.All() {
		ids = append(ids, node.ID)
		switch r.IntN(16) {
		case 0, 1:
			node.StorageState = pick(r, cluster.StorageStates...)
		case 2:
			node.Location = cluster.Location{Region: pick(r, "eu", "us"), Zone: pick(r, "", "a", "b")}
		case 3:
			without(node, cluster.RoleLogServer)
		case 4, 5:
			without(node, cluster.RoleWorker)
		case 6, 8, 9:
			node.MetadataServerState = cluster.MetadataStandby
		case 7:
			node.Unread |= snapshots.FieldMetadataServerState
			node.MetadataServerState = ""
		}
	}
	if r.IntN(2) == 0 { // N0 differs from N1 only in its id, and both often lack a role
		twin := capture.Nodes.Get(1)
		without(twin, pick(r, cluster.RoleLogServer, cluster.RoleWorker, cluster.RoleAdmin))
		twin = new(*twin)
		twin.ID, twin.Generation.ID = 0, 0
		capture.Nodes = capture.Nodes.WithNodes(twin)
	}
	replications := []cluster.Replication{{Node: 1}, {Node: 2}, {Node: 2}, {Node: 3}, {Zone: 2}, {Node: 3, Zone: 2}, {Region: 2}}
	usual := pick(r, replications...)
	capture.Logs.DefaultProvider.Replication = pick(r, usual, usual, pick(r, replications...))
	capture.Logs.DefaultProvider.TargetNodesetSize = pick[uint16](r, 0, 2, 3)
	for log := range capture.Logs.All() {
		open := log.Tail()
		if open.Placement == nil {
			continue
		}
		open.Placement.Replication = usual
		switch r.IntN(8) {
		case 0:
			open.Placement.Replication = pick(r, replications...)
		case 1, 2:
			open.Sequencer.ID = pick(r, 0, 1, pick(r, ids...))
			if node := capture.Nodes.Get(open.Sequencer.ID); node != nil {
				open.Sequencer.Generation = node.Generation.Generation
			}
		case 3:
			open.Sequencer.Generation = uint32(r.IntN(4))
		case 4:
			open.Placement.Nodeset[0] = pick(r, ids...)
		}
	}
}

// randomVariant returns ss, or one of the copies that the gates and the planner derive from it.
func randomVariant(ss Scenarios, r randomCluster) Scenarios {
	id := pick(r, nodeIDs(ss[0].evidence)...)
	switch r.IntN(8) {
	case 0, 1:
		return ss.Without(id)
	case 2:
		return ss.WithoutVoters(id)
	case 3:
		return ss.WithVoters(id)
	case 4:
		return ss.WithWideNodesets(0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
	case 5:
		return ss.AfterRepair(&lint.Repair{Nodes: []cluster.NodeID{id, 99}})
	case 6:
		return ss.AfterRepair(&lint.Repair{Voters: []cluster.NodeID{id}})
	}
	return ss
}

// randomScenarios yields a few scenarios of one cluster. Its capture is analyzed, edited and analyzed
// again, and each variant is derived from a scenario that has already been queried. So a class that
// survives an edit shows.
func randomScenarios(t *testing.T, seed uint64) iter.Seq[Scenarios] {
	return func(yield func(Scenarios) bool) {
		r := randomCluster{Rand: rand.New(rand.NewPCG(seed, 0))}
		capture := randomExport(t, r.Rand)
		for range 2 {
			editAtRandom(capture, r)
			e := NewEvidence(capture)
			if r.IntN(6) == 0 {
				e.NodeStates[r.IntN(len(e.NodeStates))].AcceptsRecords = false
			}
			if ss := e.Scenarios(); !yield(ss) || !yield(randomVariant(randomVariant(ss, r), r)) {
				return
			}
		}
	}
}

// plainAnswers holds what the simulation says about one log without classes.
type plainAnswers struct {
	tolerated            int
	writable, hasWriters Tristate
	lacksMembers         bool
}

func answerPlainly(s *Scenario, log *logState) plainAnswers {
	plain := *s
	plain.components = slices.Clone(s.components)
	plain.components[0].classResults = &noClasses
	return answer(&plain, log)
}

func answer(s *Scenario, log *logState) plainAnswers {
	return plainAnswers{
		Scenarios{s}.ToleratedFailures(log.ID), s.LogWritable(log.ID), s.HasWriteQuorum(log.tail().Placement), s.LacksMembers(log.ID),
	}
}

func logsOf(s *Scenario) (logs []*logState) {
	for log := range s.evidence.Capture.Logs.All() {
		logs = append(logs, s.evidence.logState(log.ID))
	}
	return logs
}

func TestLogClasses_AgreeWithPlainSimulation(t *testing.T) {
	seeds := slices.Collect(property.Seeds(60))
	for _, omission := range omissions {
		seeds = append(seeds, omission.seed)
	}
	grouped := 0
	for _, seed := range seeds {
		for ss := range randomScenarios(t, seed) {
			for _, log := range logsOf(ss[0]) {
				if got, want := answer(ss[0], log), answerPlainly(ss[0], log); got != want {
					t.Fatalf("seed %d: the answers for log %d are %+v, want %+v", seed, log.ID, got, want)
				}
			}
			grouped += compareWithPlainSimulator(t, seed, ss)
		}
	}
	if grouped == 0 {
		t.Error("no log was ever simulated by its class")
	}
}

// compareWithPlainSimulator lets each node fail, and returns the number of groups. In between, two nodes
// may fail together. That moves logs out of their groups, and must change no other result.
func compareWithPlainSimulator(t *testing.T, seed uint64, ss Scenarios) (groups int) {
	t.Helper()
	simulator, plain := NewSimulator(ss), NewSimulator(ss)
	plain.groups = logGroups{}
	var got, want []Loss
	ids := nodeIDs(ss[0].evidence)
	for i, id := range ids {
		got, want = append(got, simulator.LossWithout(new(Budget), id)), append(want, plain.LossWithout(new(Budget), id))
		groups = max(groups, len(simulator.groups.all))
		if i == 1 && seed%5 < 2 {
			lossOf := []func(*Budget, ...cluster.NodeID) Loss{simulator.LossWithout, simulator.LossWithoutDomain}[seed%5]
			got, want = append(got, lossOf(new(Budget), ids[:2]...)), append(want, plain.LossWithout(new(Budget), ids[:2]...))
		}
	}
	for i := range got {
		if got, want := sortedEffects(got[i]), sortedEffects(want[i]); !slices.Equal(got, want) {
			t.Fatalf("seed %d: failure %d has the effects %v, want %v", seed, i, got, want)
		}
	}
	return groups
}

func sortedEffects(loss Loss) []Effect {
	return slices.SortedFunc(loss.Effects, func(a, b Effect) int {
		return cmp.Or(cmp.Compare(a.Log, b.Log), cmp.Compare(a.Kind, b.Kind))
	})
}

// An omission leaves one field out of the class of a log, or of the description of a node. Some fields
// matter so rarely that it names a seed whose cluster needs the field.
type omission struct {
	seed   uint64
	ofLog  func(*logClass)
	ofNode func(*nodeDescription)
}

var omissions = map[string]omission{
	"nodeset":           {seed: 2, ofLog: func(c *logClass) { c.nodeset = cluster.Composition{} }},
	"sequencerKind":     {seed: 2, ofLog: func(c *logClass) { c.sequencerKind = 0 }},
	"sequencerRuns":     {seed: 2, ofLog: func(c *logClass) { c.sequencerRuns = No }},
	"sequencerIsMember": {seed: 4, ofLog: func(c *logClass) { c.sequencerIsMember = false }},
	"member":            {seed: 2, ofNode: func(d *nodeDescription) { d.member = cluster.Member{} }},
	"state":             {seed: 29, ofNode: func(d *nodeDescription) { d.state = Node{} }},
	"isRunning":         {seed: 2, ofNode: func(d *nodeDescription) { d.isRunning = false }},
	"isVoter":           {seed: 137, ofNode: func(d *nodeDescription) { d.isVoter = false }},
	"votes":             {seed: 839, ofNode: func(d *nodeDescription) { d.votes = false }},
	"mayBeVoter":        {seed: 274, ofNode: func(d *nodeDescription) { d.mayBeVoter = false }},
	"lacksWorkerRole":   {seed: 58, ofNode: func(d *nodeDescription) { d.lacksWorkerRole = false }},
	"mayLead":           {seed: 3603, ofNode: func(d *nodeDescription) { d.mayLead = false }},
}

// Without any one field, a class in the test above would hold logs with different results.
func TestLogClasses_NeedEachField(t *testing.T) {
	if fields := reflect.TypeFor[logClass]().NumField() + reflect.TypeFor[nodeDescription]().NumField(); len(omissions) != fields {
		t.Fatalf("there are %d omissions, want one for each of the %d fields", len(omissions), fields)
	}
	for name, omission := range omissions {
		t.Run(name, func(t *testing.T) {
			for ss := range randomScenarios(t, omission.seed) {
				if omission.confusesLogs(ss[0], resultsOfFailures(ss[0])) {
					return
				}
			}
			t.Errorf("no scenario of seed %d needs the field; choose another seed", omission.seed)
		})
	}
}

// A failure is that of one node, as one log sees it.
type failure struct {
	log  *logState
	node cluster.NodeID
}

// A failureResult has the answers for a log before a failure, and its availability afterwards.
type failureResult struct {
	before plainAnswers
	after  Availability
}

func resultsOfFailures(s *Scenario) map[failure]failureResult {
	results := make(map[failure]failureResult)
	baseline, logs := NewSimulator(Scenarios{s}).baseline, logsOf(s)
	before := lists.Map(logs, func(log *logState) plainAnswers { return answerPlainly(s, log) })
	for _, id := range nodeIDs(s.evidence) {
		after := baseline.Without(id)
		for i, log := range logs {
			results[failure{log, id}] = failureResult{before[i], after.Availability(log.part())}
		}
	}
	return results
}

// confusesLogs reports whether failures with different results look alike after the omission.
func (o omission) confusesLogs(s *Scenario, results map[failure]failureResult) bool {
	classifier := cluster.NewClassifier(func(id cluster.NodeID) nodeDescription {
		description := s.describeNode(id)
		if o.ofNode != nil {
			o.ofNode(&description)
		}
		return description
	})
	type key struct {
		class    logClass
		kind     int
		relation relation
	}
	seen := make(map[key]failureResult)
	classes, doubts := make(map[*logState]logClass), make(map[key][]*logState)
	for failure, result := range results {
		class, ok := classOf(failure.log, classifier)
		if !ok {
			continue
		}
		if o.ofLog != nil {
			o.ofLog(&class)
		}
		key := key{class, classifier.Kind(failure.node), failure.log.relationTo(failure.node)}
		if other, isSeen := seen[key]; isSeen && other != result {
			return true
		}
		seen[key], classes[failure.log] = result, class
		if result.after.Worst != Yes {
			doubts[key] = append(doubts[key], failure.log)
		}
	}
	// Any log may be the sample of its class, so each has to meet every failure that may stop another.
	for key, logs := range doubts {
		for log, class := range classes {
			if class == key.class && !slices.Contains(logs, log) {
				return true
			}
		}
	}
	return false
}

// In these clusters, a single failure may stop many logs. The search must stay within its budget for the
// largest number of logs that Restate allows.
func TestLossWithout_WorkHardlyGrowsWithLogs(t *testing.T) {
	for name, c := range map[string]testcluster.Cluster{
		"members without their role":   {Nodes: 99, Zones: 3, BalancedNodesets: true, NodesWithoutRole: 3, NodesetSize: 9},
		"many nodes, no spare members": {Nodes: 600, NodesetSize: 2},
	} {
		t.Run(name, func(t *testing.T) {
			const logs, mostLogs = 1000, 1 << 16
			if perLog := (workOfSingleFailures(t, c, 2*logs) - workOfSingleFailures(t, c, logs)) / logs; perLog*mostLogs > maxWork/2 {
				t.Errorf("each log adds %d units of work, so %d logs would take more than half the budget", perLog, mostLogs)
			}
		})
	}
}

func workOfSingleFailures(t *testing.T, c testcluster.Cluster, logs int) int {
	t.Helper()
	c.Logs, c.Segments = logs, 1
	capture, err := load.ReadFS("test", c.FS(), given.NodesFile, given.LogsFile)
	if err != nil {
		t.Fatal(err)
	}
	e := NewEvidence(capture)
	simulator, budget := NewSimulator(e.Scenarios()), new(Budget)
	for _, id := range nodeIDs(e) {
		simulator.LossWithout(budget, id)
	}
	return budget.work
}
