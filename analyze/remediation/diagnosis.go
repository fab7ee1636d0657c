// Package remediation plans the steps that an operator takes to repair a cluster.
//
// Plan is a function from a health.Status to a list of steps. Each step instantiates an action
// from a catalog, and each action belongs to a phase that determines its position in the list:
// connectivity is restored before any node restarts, and logs are trimmed before a node is removed.
// Rules and commands that recommend their own steps select them from the same catalog, through an
// ActionSet.
//
// A step that stops or restarts nodes declares them as its Downtime, and is simulated before it is
// printed. It then warns of what becomes unavailable, and a plan postpones it if that helps.
package remediation

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Diagnosis is the status of a cluster together with its remediation plan. The status is
// embedded because reports encode both as one JSON object.
type Diagnosis struct {
	health.Status
	// Steps is the result of Plan for the status.
	Steps []Step `json:"steps"`

	simulator *simulator // nil in a decoded diagnosis until Simulate is called
}

// Diagnose assesses a capture as health.Assess does, with the nodes assumedDown treated as failed,
// and plans the remediation.
func Diagnose(s *snapshots.Snapshot, assumedDown ...cluster.NodeID) *Diagnosis {
	return DiagnoseEvidence(sim.NewEvidence(s), assumedDown...)
}

// DiagnoseEvidence is like Diagnose, but reuses the evidence that was already derived from a
// capture.
func DiagnoseEvidence(e *sim.Evidence, assumedDown ...cluster.NodeID) *Diagnosis {
	d := &Diagnosis{Status: *health.AssessEvidence(e, assumedDown...)}
	d.simulator = newSimulator(&d.Status)
	d.Steps = planWith(d.simulator)
	return d
}

// With returns a copy of the diagnosis whose status has the reported conditions too, as described
// at health.Status.With. The plan stays the same.
func (d *Diagnosis) With(reported ...health.Condition) *Diagnosis {
	degraded := *d
	degraded.Status = *d.Status.With(reported...)
	return &degraded
}

// StepsFor returns the steps that repair one impaired node of the diagnosed cluster.
func (d *Diagnosis) StepsFor(impaired *health.Impairment) []Step {
	tasks := []task{faultTask(&d.Status, impaired.Fault, impaired.Node)}
	logged, _ := exitErrorTasks(d.Evidence().Snapshot, []cluster.NodeID{impaired.Node})
	if impaired.Fault == health.FaultCrashLoop && len(logged) > 0 {
		tasks = logged
	}
	return buildSteps(d.Evidence().Snapshot, tasks, d.Details().MustKeepRunning)
}

// ConnectivitySteps returns the steps of the plan that restore the network and the metadata store.
// Few other changes can succeed before these are done.
func (d *Diagnosis) ConnectivitySteps() []Step {
	return filter(d.Steps, func(step Step) bool {
		return slices.Contains([]ActionID{RestoreNetwork, ConnectLogServers, RestoreMetadataStore}, step.Action)
	})
}

// StepsBeforeRemoval returns the steps of the plan that must be done before the leaving nodes are
// removed, which may require restarts of other nodes: ruling out a network partition, and repairing
// the nodes that stay.
//
// A metadata server on standby is repaired even if it is the one leaving. The others cannot restart
// without its vote, and it would join again after being taken out of the store.
func (d *Diagnosis) StepsBeforeRemoval(leaving ...cluster.NodeID) []Step {
	return filter(d.Steps, func(step Step) bool {
		always := slices.Contains([]ActionID{ProbeNodes, RestoreNetwork, RestoreMetadataStore, RejoinMetadataStore}, step.Action)
		staying := filter(step.Args.Nodes, func(id cluster.NodeID) bool { return !slices.Contains(leaving, id) })
		return always || (repairsFault(step.Action) || remediesExit(step.Action)) && len(staying) > 0
	})
}

// filter returns the items for which keep is true, in a new slice.
func filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// split returns the items for which match is true, and the others, in new slices.
func split[T any](items []T, match func(T) bool) (matching, others []T) {
	return filter(items, match), slices.DeleteFunc(slices.Clone(items), match)
}

// sortedUnique returns ids in ascending order without duplicates, in a new slice.
func sortedUnique[ID ~uint32](ids []ID) []ID {
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}
