package sim

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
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
