package recovery

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// An Outcome compares a cluster with the plan of its recovery.
type Outcome struct {
	analyze.Heading
	// Complete is false if something is missing that the plan promised, steps are left, or the capture does not tell.
	Complete bool            `json:"complete"`
	Headline message.Message `json:"headline"`
	// Stopped are the partitions that do not answer, Short those that have less than the plan promised, and Unknown those of which the capture does not
	// tell. All are in ascending order.
	Stopped []cluster.PartitionID `json:"stopped"`
	Short   []cluster.PartitionID `json:"short"`
	Unknown []cluster.PartitionID `json:"unknown"`
	// Tell is what the users of partitions have to know, in sentences.
	Tell  []message.Message  `json:"tell"`
	Steps []remediation.Step `json:"steps"`
	Gaps  []analyze.Gap      `json:"gaps"`
}

// ErrOtherPlan says that a plan is not one for the cluster, or none at all.
var ErrOtherPlan = errors.New("is no plan for this cluster")

// Verify compares a cluster with a plan, which is the JSON of a Plan.
func Verify(version string, s *snapshots.Snapshot, text []byte) (*Outcome, error) {
	var plan Plan
	if err := json.Unmarshal(text, &plan); err != nil || len(plan.Partitions) == 0 || len(plan.Actions) != len(plan.Steps) {
		return nil, ErrOtherPlan
	}
	planned := make(map[cluster.PartitionID]bool)
	for _, p := range plan.Partitions {
		if planned[p.Partition] {
			return nil, ErrOtherPlan
		}
		planned[p.Partition] = true
	}
	if s.Nodes == nil {
		return nil, fmt.Errorf("%w, which was not captured", analyze.ErrNoNodes)
	} else if plan.Fingerprint != s.Fingerprint().String() {
		return nil, ErrOtherPlan
	}
	none := []cluster.PartitionID{}
	r := &Outcome{Heading: analyze.NewHeading(version, s), Stopped: none, Short: none, Unknown: none, Gaps: analyze.GapsOf(s)}
	now := remediation.Diagnose(s)
	r.Steps = plan.unfinished(s)
	var cut []cluster.PartitionID
	for _, p := range plan.Partitions {
		if p.Cut {
			cut = append(cut, p.Partition)
		}
		applied := cluster.InvalidLSN
		for _, processor := range s.Live.ProcessorsOf(p.Partition) {
			applied = max(applied, processor.LastAppliedLSN)
		}
		switch state := now.Partitions.State(p.Partition); {
		case state == health.Stopped || s.Partitions != nil && s.Partitions.Get(p.Partition) == nil:
			r.Stopped = append(r.Stopped, p.Partition)
		case state == health.Undecided || applied == cluster.InvalidLSN:
			r.Unknown = append(r.Unknown, p.Partition)
		case applied < p.Until:
			r.Short = append(r.Short, p.Partition)
		}
	}
	for p := range s.Partitions.All() {
		if !planned[p.ID] {
			return nil, ErrOtherPlan
		}
	}
	r.Headline = r.headline(len(plan.Partitions))
	r.Tell, r.Complete = plan.losses(), len(r.Stopped)+len(r.Short)+len(r.Unknown)+len(r.Steps) == 0
	if len(cut) > 0 {
		r.Tell = append(r.Tell, message.Partitions(cut...).Format(nil, "Ask the users of {partition} to look at what they did last, and to do it again."))
	}
	if len(r.Steps) == 0 {
		r.Steps = now.Steps
	} else { // and ask again
		r.Steps = append(r.Steps, plan.Steps[len(plan.Steps)-1])
	}
	return r, nil
}

// headline says how far the recovery of so many partitions is.
func (r *Outcome) headline(partitions int) message.Message {
	switch {
	case len(r.Stopped) > 0:
		return message.Partitions(r.Stopped...).Format(nil, "Not yet: {partition} {does|do} not answer.")
	case len(r.Short) > 0:
		return message.Partitions(r.Short...).Format(nil, "{Partition} {has|have} less than the plan promised. Keep all copies, and ask Restate's developers.")
	case len(r.Unknown) > 0:
		return message.Partitions(r.Unknown...).Format(nil, "The capture does not show whether {partition} {answers|answer}.")
	case len(r.Steps) > 0:
		return say("All partitions answer, but the recovery is not complete: {} left.", wording.Counted(len(r.Steps), "step", "is", "are"))
	}
	return say("The recovery is complete: {}, with everything that the plan promised.", wording.Counted(partitions, "partition", "answers", "answer"))
}

// unfinished are the steps of a plan that a cluster still needs, or of which its capture does not show that they are done.
func (r *Plan) unfinished(s *snapshots.Snapshot) (steps []remediation.Step) {
	var processors []snapshots.ProcessorStatus
	if s.Live != nil {
		processors = s.Live.Processors
	}
	nodes := sim.NewEvidence(s).NodeStates
	stopped := func(id cluster.NodeID) bool {
		return !slices.ContainsFunc(nodes, func(n sim.Node) bool { return n.ID == id && n.Runs == sim.Yes })
	}
	for i, a := range r.Actions {
		left := false
		switch a.Kind {
		case StartSurvivors, StartEmpty:
			left = slices.ContainsFunc(a.Nodes, stopped)
		case AddMembers:
			left = len(s.Nodes.Registered(func(n *snapshots.Node) bool { return slices.Contains(a.Nodes, n.ID) && n.IsMetadataMember() })) < len(a.Nodes)
		case FillStore, Register:
			left = (a.Behind > 0 || a.Kind == Register) && !hasServices(s, processors, a.Behind)
		case MakeRules:
			left = slices.ContainsFunc(processors, func(p snapshots.ProcessorStatus) bool { return p.Rules <= a.Behind })
		case Replicate:
			left = !hasCopies(s, a)
		default:
		}
		if left {
			steps = append(steps, r.Steps[i])
		}
	}
	return steps
}

// hasServices reports whether a registry counts that is newer than a version. If a partition knows a newer one than the store, services answer 404.
func hasServices(s *snapshots.Snapshot, processors []snapshots.ProcessorStatus, behind cluster.Version) bool {
	var known cluster.Version
	for _, p := range processors {
		known = max(known, p.Services)
	}
	if s.Schema == nil { // restatectl cannot print each one
		return !s.HasNoSchema() && known > behind
	}
	return s.Schema.Version > behind && s.Schema.Version >= known
}

// hasCopies reports whether the settings, the open segments and the partitions have as many copies as an action gives them.
func hasCopies(s *snapshots.Snapshot, a Action) bool {
	for log := range s.Logs.All() {
		if tail := log.Tail(); tail != nil && tail.Placement != nil && tail.Placement.Replication.Copies() < a.Logs {
			return false
		}
	}
	for p := range s.Partitions.All() {
		if len(s.Live.ProcessorsOf(p.ID)) < a.Partitions {
			return false
		}
	}
	return logReplication(s).Copies() >= a.Logs && s.Partitions != nil && s.Partitions.Replication.Copies() >= a.Partitions
}
