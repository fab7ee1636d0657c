package recovery

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/worlds"
)

// A Outcome compares a cluster with the plan of its recovery.
type Outcome struct {
	analyze.Heading
	// Complete is false if something is missing that the plan promised, or steps are left.
	Complete bool   `json:"complete"`
	Headline string `json:"headline"`
	// Stopped are the partitions that do not answer, Short those that have less than the plan promised, and Unknown those of which the capture does not
	// tell. All are in ascending order.
	Stopped []cluster.PartitionID `json:"stopped"`
	Short   []cluster.PartitionID `json:"short"`
	Unknown []cluster.PartitionID `json:"unknown"`
	// Tell is what the users of partitions have to know, in sentences.
	Tell  []string         `json:"tell"`
	Steps []condition.Step `json:"steps"`
	Gaps  []analyze.Gap    `json:"gaps"`
}

// ErrOtherPlan says that a plan is not one for the cluster, or none at all.
var ErrOtherPlan = errors.New("is no plan for this cluster")

// Verify compares a cluster with a plan, which is the JSON of a Plan.
func Verify(version string, s *snapshots.Snapshot, text []byte) (*Outcome, error) {
	var plan Plan
	if err := json.Unmarshal(text, &plan); err != nil || len(plan.Partitions) == 0 {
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
	r := &Outcome{Heading: analyze.NewHeading(version, s), Stopped: none, Short: none, Unknown: none, Tell: []string{}, Gaps: analyze.GapsOf(s)}
	now := condition.Of(s)
	r.Steps = plan.unfinished(s)
	for _, p := range plan.Partitions {
		applied := cluster.InvalidLSN
		for _, processor := range s.Live.ProcessorsOf(p.Partition) {
			applied = max(applied, processor.Applied)
		}
		switch state := now.Partitions.State(p.Partition); {
		case state == condition.Stopped || s.Partitions != nil && s.Partitions.Get(p.Partition) == nil:
			r.Stopped = append(r.Stopped, p.Partition)
		case state == condition.Undecided || applied == cluster.InvalidLSN:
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
	switch {
	case len(r.Stopped) > 0:
		r.Headline = "Not yet: " + wording.Numbered("partition", r.Stopped) + " " + wording.Agree(len(r.Stopped), "does", "do") + " not answer."
	case len(r.Short) > 0:
		r.Headline = wording.Sentence(wording.Numbered("partition", r.Short)) + " " + wording.Agree(len(r.Short), "has", "have") + " less than the plan promised. Keep all copies, and ask Restate's developers."
	case len(r.Unknown) > 0:
		r.Headline = "The capture does not show whether " + wording.Numbered("partition", r.Unknown) + " " + wording.Agree(len(r.Unknown), "answers", "answer") + "."
	case len(r.Steps) > 0:
		r.Headline = "All partitions answer, but the recovery is not complete: " + wording.Counted(len(r.Steps), "step", "is", "are") + " left."
	default:
		r.Headline = "The recovery is complete: " + wording.Counted(len(plan.Partitions), "partition", "answers", "answer") + ", with everything that the plan promised."
	}
	r.Tell, r.Complete = plan.tell(), len(r.Stopped)+len(r.Short)+len(r.Steps) == 0
	if len(r.Steps) == 0 {
		r.Steps = now.Steps
	} else { // and ask again
		r.Steps = append(r.Steps, plan.Steps[len(plan.Steps)-1])
	}
	return r, nil
}

// unfinished are the steps of a plan that a cluster still needs.
func (r *Plan) unfinished(s *snapshots.Snapshot) (steps []condition.Step) {
	evidence := worlds.Gather(s)
	kept := func(p Promise) bool {
		switch p.Of {
		case PromisedNode:
			return slices.ContainsFunc(evidence.Nodes, func(n worlds.Node) bool { return string(n.Name) == p.Node && n.Runs == worlds.Yes })
		case PromisedServices:
			return s.Schema == nil && !s.HasNoSchema() || s.Schema != nil && s.Schema.Version > p.Behind // or nobody asked
		case PromisedRules:
			return s.Live == nil || !slices.ContainsFunc(s.Live.Processors, func(now snapshots.Processor) bool { return now.Rules <= p.Behind })
		case PromisedCopies:
			return logReplication(s).Copies() >= p.Copies
		}
		return true
	}
	for i, step := range r.Steps {
		if slices.ContainsFunc(r.Promises, func(p Promise) bool { return p.Step == i && !kept(p) }) {
			steps = append(steps, step)
		}
	}
	return steps
}

// tell says to the users of which partitions what is lost.
func (r *Plan) tell() (sentences []string) {
	var complete []cluster.PartitionID
	lost := make(map[string][]cluster.PartitionID)
	for _, p := range r.Partitions {
		what := "what they did last"
		if p.Saved != nil {
			what = "what they did after " + wording.Minute(*p.Saved)
		} else if p.Gone > 0 {
			what += " (" + wording.Count(int(min(p.Gone, math.MaxInt32)), "record") + ")"
		}
		if p.Cut {
			lost[what] = append(lost[what], p.Partition)
		} else {
			complete = append(complete, p.Partition)
		}
	}
	if len(complete) > 0 {
		sentences = append(sentences, "Nothing is known to be lost of "+wording.Numbered("partition", complete)+".")
	}
	var losses []string
	for what, partitions := range lost {
		losses = append(losses, "The users of "+wording.Numbered("partition", partitions)+" lost "+what+". Ask them to look, and to do it again.")
	}
	slices.Sort(losses)
	return append(sentences, losses...)
}
