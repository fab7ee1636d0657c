package sim

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// captureDir holds the captures of real clusters, which the tests share with package health.
var captureDir = testpath.Captures("health/")

// loadedCaptures caches the results of readCapture. The tests do not run in parallel.
var loadedCaptures = make(map[string]*evidence.Capture)

// loadedObservations has a copy of the observations of each cached capture, from before any use.
var loadedObservations = make(map[string]evidence.Observations)

// readCapture returns the capture with a name such as "network/renamed". Callers must not modify
// it.
func readCapture(t *testing.T, name string) *evidence.Capture {
	t.Helper()
	if loadedCaptures[name] == nil {
		loadedCaptures[name] = testcapture.ReadFile(t, captureDir+name+".txtar")
		loadedObservations[name] = slices.Clone(loadedCaptures[name].Observations)
	}
	return loadedCaptures[name]
}

// forEachCapture calls check with the evidence of every capture that has a nodes configuration, or
// of a sample of them.
func forEachCapture(t *testing.T, check func(name string, e *ClusterEvidence)) {
	t.Helper()
	paths, err := filepath.Glob(captureDir + "*/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatalf("found no captures in %s", captureDir)
	}
	for _, path := range paths {
		name := strings.TrimSuffix(strings.TrimPrefix(filepath.ToSlash(path), captureDir), ".txtar")
		if e := NewEvidence(readCapture(t, name)); len(e.NodeStates) > 0 {
			check(name, e)
		}
	}
}

// A question is a query with a name for test failures.
type question struct {
	name  string
	query func(*Scenario) Tristate
}

// questionsAbout returns the queries for the metadata quorum, and for the first eight partitions
// and their logs.
func questionsAbout(e *ClusterEvidence) []question {
	questions := []question{{"metadata", (*Scenario).HasMetadataQuorum}}
	for _, p := range e.EffectivePartitions[:min(len(e.EffectivePartitions), 8)] {
		questions = append(questions,
			question{fmt.Sprint("log ", p.Log), func(s *Scenario) Tristate { return s.LogWritable(p.Log) }},
			question{fmt.Sprint("partition ", p.ID), func(s *Scenario) Tristate { return s.PartitionAvailable(p.ID) }})
	}
	return questions
}

// failureSets returns every set of the nodes of e. Bit i of a set's index is whether it contains
// node i.
func failureSets(e *ClusterEvidence) [][]cluster.NodeID {
	sets := [][]cluster.NodeID{nil}
	for i := range e.NodeStates {
		for _, set := range sets {
			sets = append(sets, append(slices.Clone(set), e.NodeStates[i].ID))
		}
	}
	return sets
}

// A randomCluster draws the configuration and the state of a cluster. Its nodes are of a few kinds
// and mostly healthy, so that results depend on further failures.
type randomCluster struct {
	*rand.Rand
	nodes  int
	kindOf []int // by node index
}

// randomEvidence returns the evidence of a cluster of 8 to 10 nodes that is determined by seed.
func randomEvidence(t *testing.T, seed uint64) *ClusterEvidence {
	t.Helper()
	r := randomCluster{Rand: rand.New(rand.NewPCG(seed, 0))}
	r.nodes = 8 + r.IntN(3)
	for kinds := 1 + r.IntN(4); len(r.kindOf) < r.nodes; {
		r.kindOf = append(r.kindOf, min(r.IntN(kinds), r.IntN(kinds+2)))
	}
	generated := testcluster.Cluster{
		Seed: seed, Nodes: r.nodes, RemovedNodes: r.IntN(2), Logs: 2, Segments: 1 + r.IntN(2), NodesetSize: 2 + r.IntN(3),
		SealedEvery: pick(r, 0, 0, 2),
	}
	s, err := load.ReadFS("random", generated.FS(), generated.MetadataFiles()...)
	if err != nil {
		t.Fatal(err)
	}
	r.configure(s)
	e := inferEvidence(s, append(slices.Clone(inferences), inference{apply: r.impairNodes}, inference{apply: r.breakLinks}))
	for _, partition := range e.EffectivePartitions {
		state := e.PartitionState(partition.ID)
		state.Leader, state.Replicas = r.node(), []cluster.NodeID{r.node(), r.node()}[:1+r.IntN(2)]
		r.perturb(state, 12)
		r.perturb(e.logState(partition.Log), 12)
	}
	return e
}

func pick[T any](r randomCluster, choices ...T) T { return choices[r.IntN(len(choices))] }

func (r randomCluster) node() cluster.NodeID { return cluster.NodeID(1 + r.IntN(r.nodes)) }

// forKind returns a generator that draws the same values for all nodes of a kind.
func (r randomCluster) forKind(seed uint64, kind int) randomCluster {
	r.Rand = rand.New(rand.NewPCG(seed, uint64(kind)))
	return r
}

// changeConfiguration changes at most one property of node.
func (r randomCluster) changeConfiguration(node *snapshots.Node) {
	switch r.IntN(8) {
	case 0, 1, 2:
		role := pick(r, cluster.RoleAdmin, cluster.RoleHTTPIngress, cluster.RoleWorker, cluster.RoleLogServer)
		if roles := slices.Clone(node.Roles); node.HasRole(role) {
			node.Roles = slices.DeleteFunc(roles, func(other cluster.Role) bool { return other == role })
		} else {
			node.Roles = slices.Concat(roles, []cluster.Role{role})
		}
	case 3:
		node.StorageState = pick(r, cluster.StorageReadOnly, cluster.StorageDisabled, cluster.StorageProvisioning)
	case 4:
		node.WorkerState = cluster.WorkerDraining
	case 5:
		node.MetadataServerState = cluster.MetadataStandby
	}
}

// configure changes the nodes configuration and the default replication. The kinds differ little,
// so that a trait which the classes overlook is often the only difference.
func (r randomCluster) configure(s *evidence.Capture) {
	seed, zones := r.Uint64(), pick(r, 0, 0, 2, 3)
	for i, kind := range r.kindOf {
		node := s.Nodes.Get(cluster.NodeID(i + 1))
		r.forKind(seed, kind).changeConfiguration(node)
		if zones > 0 {
			node.Location = cluster.Location{Region: "region", Zone: []string{"a", "b", "c"}[max(r.IntN(zones), r.IntN(zones))]}
		}
	}
	for _, replication := range []*cluster.Replication{&s.Logs.DefaultProvider.Replication, &s.Partitions.Replication} {
		*replication = cluster.Replication{Node: pick[uint8](r, 2, 2, 3, 4, 6, 7), Zone: uint8(min(zones, pick(r, 0, 2)))}
	}
}

// impairNodes changes the inferred state of some kinds of nodes.
func (r randomCluster) impairNodes(e *ClusterEvidence) {
	seed := r.Uint64()
	for i, kind := range r.kindOf {
		if r := r.forKind(seed, kind); kind > 0 {
			e.NodeStates[i].AcceptsRecords = e.NodeStates[i].AcceptsRecords && r.IntN(4) != 0
			r.perturb(&e.NodeStates[i], 16)
		}
		e.hasDisabledScheduler = e.hasDisabledScheduler || e.NodeStates[i].SchedulerDisabled
	}
}

// breakLinks puts some links in doubt or breaks them: single ones, or all between two kinds.
func (r randomCluster) breakLinks(e *ClusterEvidence) {
	for range r.IntN(4) {
		from, to, wholeKinds := r.IntN(r.nodes), r.IntN(r.nodes), r.IntN(3) == 0
		connects, considersAlive := pick(r, No, No, Unknown, Yes), pick(r, No, Unknown, Yes)
		for i := range e.links {
			for j := range e.links {
				if i != j && (i == from && j == to || wholeKinds && r.kindOf[i] == r.kindOf[from] && r.kindOf[j] == r.kindOf[to]) {
					e.connectivity[i][j], e.links[i][j] = connects, link{connects, considersAlive}
				}
			}
		}
	}
}

// perturb changes each flag, Tristate and list of nodes in the struct that pointer points to, with
// a probability of 1 in n. It uses reflection to include the fields that are added later.
func (r randomCluster) perturb(pointer any, n int) {
	for _, field := range fieldsOf(pointer) {
		if r.IntN(n) != 0 {
			continue
		}
		switch field := field.(type) {
		case *bool:
			*field = !*field
		case *Tristate:
			*field = pick(r, No, Unknown, Yes)
		case *[]cluster.NodeID:
			*field = append(*field, r.node())
		}
	}
}

// fieldsOf returns pointers to all fields, exported or not, of the struct that pointer points to.
func fieldsOf(pointer any) (fields []any) {
	value := reflect.ValueOf(pointer).Elem()
	for i := range value.NumField() {
		fields = append(fields, reflect.NewAt(value.Field(i).Type(), unsafe.Pointer(value.Field(i).UnsafeAddr())).Interface())
	}
	return fields
}
