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
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Verification is the result of comparing a recovered cluster with its recovery plan.
type Verification struct {
	analyze.Header
	// Complete is set if the capture shows that all partitions are available with the planned data,
	// and no step remains.
	Complete bool            `json:"complete"`
	Headline message.Message `json:"headline"`
	// Unavailable are the partitions that do not serve requests, BehindPlan those whose applied LSN
	// is lower than planned, and Unknown those whose state the capture does not show. Each list is
	// in ascending order.
	Unavailable []cluster.PartitionID `json:"unavailable"`
	BehindPlan  []cluster.PartitionID `json:"behind_plan"`
	Unknown     []cluster.PartitionID `json:"unknown"`
	// UserNotices describe the data loss that the cluster's users need to know about.
	UserNotices []message.Message  `json:"user_notices"`
	Steps       []remediation.Step `json:"steps"`
	Gaps        []analyze.Gap      `json:"gaps"`
}

// ErrPlanMismatch is returned by Verify if the plan is malformed or belongs to another cluster.
var ErrPlanMismatch = errors.New("does not contain a recovery plan for this cluster")

// Verify compares the capture s of a recovered cluster with planJSON, the JSON encoding of its
// Plan. version is the version of restate-lint, for the report header. It returns ErrPlanMismatch
// for a plan of another cluster, an error for a plan of another schema version, and an error that
// wraps analyze.ErrNoNodes if s has no nodes configuration.
func Verify(version string, s *snapshots.Snapshot, planJSON []byte) (*Verification, error) {
	var plan Plan
	err := json.Unmarshal(planJSON, &plan)
	if plan.SchemaVersion != 0 && plan.SchemaVersion != analyze.SchemaVersion {
		return nil, fmt.Errorf("%s: %w", PlanFile,
			analyze.UnsupportedSchemaError(plan.SchemaVersion, "Verify the plan with the restate-lint that wrote it"))
	}
	if err != nil || plan.SchemaVersion == 0 || len(plan.Partitions) == 0 || len(plan.Actions) != len(plan.Steps) {
		return nil, ErrPlanMismatch
	}
	planned := make(map[cluster.PartitionID]bool)
	for _, p := range plan.Partitions {
		if planned[p.Partition] {
			return nil, ErrPlanMismatch
		}
		planned[p.Partition] = true
	}
	if s.Nodes == nil {
		return nil, fmt.Errorf("%w, which was not captured", analyze.ErrNoNodes)
	} else if plan.Fingerprint != s.Fingerprint().String() {
		return nil, ErrPlanMismatch
	}
	none := []cluster.PartitionID{}
	r := &Verification{Header: analyze.NewHeader(version, s), Unavailable: none, BehindPlan: none, Unknown: none, Gaps: analyze.ListGaps(s)}
	status := remediation.Diagnose(s)
	r.Steps = plan.unfinishedSteps(s)
	var truncated []cluster.PartitionID
	for _, p := range plan.Partitions {
		if p.Truncated {
			truncated = append(truncated, p.Partition)
		}
		applied := cluster.InvalidLSN
		for _, processor := range s.Live.ProcessorsOf(p.Partition) {
			applied = max(applied, processor.LastAppliedLSN)
		}
		switch state := status.Partitions.State(p.Partition); {
		case state == health.Unavailable || s.Partitions != nil && s.Partitions.Get(p.Partition) == nil:
			r.Unavailable = append(r.Unavailable, p.Partition)
		case state == health.Unknown || applied == cluster.InvalidLSN:
			r.Unknown = append(r.Unknown, p.Partition)
		case applied < p.RecoveredLSN:
			r.BehindPlan = append(r.BehindPlan, p.Partition)
		}
	}
	for p := range s.Partitions.All() {
		if !planned[p.ID] {
			return nil, ErrPlanMismatch
		}
	}
	r.Headline = r.headline(len(plan.Partitions))
	r.UserNotices, r.Complete = plan.describeDataLoss(), len(r.Unavailable)+len(r.BehindPlan)+len(r.Unknown)+len(r.Steps) == 0
	if len(truncated) > 0 {
		r.UserNotices = append(r.UserNotices, message.Partitions(truncated...).Format(nil,
			"Ask the users of {partition} to check their most recent requests, and to repeat those that were lost."))
	}
	if len(r.Steps) == 0 {
		r.Steps = status.Steps
	} else { // the last step of a plan is to verify again
		r.Steps = append(r.Steps, plan.Steps[len(plan.Steps)-1])
	}
	return r, nil
}

// headline summarizes the progress of the recovery. partitions is the number of partitions in the
// plan.
func (r *Verification) headline(partitions int) message.Message {
	switch {
	case len(r.Unavailable) > 0:
		return message.Partitions(r.Unavailable...).Format(nil, "The recovery is not complete: {partition} {is|are} unavailable.")
	case len(r.BehindPlan) > 0:
		return message.Partitions(r.BehindPlan...).Format(nil,
			"{Partition} {has|have} less data than planned. Keep all copies, and contact Restate's developers.")
	case len(r.Unknown) > 0:
		return message.Partitions(r.Unknown...).Format(nil, "The capture does not show whether {partition} {is|are} available.")
	case len(r.Steps) > 0:
		return newMessage("All partitions are available, but the recovery is not complete: {} left.",
			wording.CountWithVerb(len(r.Steps), "step", "is", "are"))
	}
	return newMessage("The recovery is complete: {} available, with all the data that the plan preserves.",
		wording.CountWithVerb(partitions, "partition", "is", "are"))
}

// unfinishedSteps returns the steps of the plan that the capture s does not show as done.
func (r *Plan) unfinishedSteps(s *snapshots.Snapshot) (steps []remediation.Step) {
	var processors []snapshots.ProcessorStatus
	if s.Live != nil {
		processors = s.Live.Processors
	}
	nodes := sim.NewEvidence(s).NodeStates
	stopped := func(id cluster.NodeID) bool {
		return !slices.ContainsFunc(nodes, func(n sim.Node) bool { return n.ID == id && n.Running == sim.Yes })
	}
	for i, a := range r.Actions {
		pending := false
		switch a.Kind {
		case StartSurvivors, StartReplacements:
			pending = slices.ContainsFunc(a.Nodes, stopped)
		case AddMetadataMembers:
			pending = len(s.Nodes.Registered(func(n *snapshots.Node) bool {
				return slices.Contains(a.Nodes, n.ID) && n.IsMetadataMember()
			})) < len(a.Nodes)
		case FillStore, RegisterServices:
			pending = (a.PreviousVersion > 0 || a.Kind == RegisterServices) && !hasRestoredSchema(s, processors, a.PreviousVersion)
		case RestoreRules:
			pending = slices.ContainsFunc(processors, func(p snapshots.ProcessorStatus) bool {
				return p.RuleBookVersion <= a.PreviousVersion
			})
		case RestoreReplication:
			pending = !hasRestoredReplication(s, a)
		default:
		}
		if pending {
			steps = append(steps, r.Steps[i])
		}
	}
	return steps
}

// hasRestoredSchema reports whether the cluster uses a schema registry newer than previous. It
// returns false if a partition has a newer registry than the metadata store, because services then
// respond with 404.
func hasRestoredSchema(s *snapshots.Snapshot, processors []snapshots.ProcessorStatus, previous cluster.Version) bool {
	var known cluster.Version
	for _, p := range processors {
		known = max(known, p.SchemaVersion)
	}
	if s.Schema == nil { // restatectl cannot print every schema registry
		return !s.HasNoSchema() && known > previous
	}
	return s.Schema.Version > previous && s.Schema.Version >= known
}

// hasRestoredReplication reports whether the configuration, the open log segments and the running
// partition processors all meet the replication factors of action a.
func hasRestoredReplication(s *snapshots.Snapshot, a Action) bool {
	for log := range s.Logs.All() {
		if tail := log.Tail(); tail != nil && tail.Placement != nil && tail.Placement.Replication.Copies() < a.LogReplication {
			return false
		}
	}
	for p := range s.Partitions.All() {
		if len(s.Live.ProcessorsOf(p.ID)) < a.PartitionReplication {
			return false
		}
	}
	return logReplication(s).Copies() >= a.LogReplication && s.Partitions != nil &&
		s.Partitions.Replication.Copies() >= a.PartitionReplication
}
