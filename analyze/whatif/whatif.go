package whatif

import (
	"iter"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A WhatIf compares a cluster as it was captured with the same cluster while some more nodes are silent.
type WhatIf struct {
	analyze.Heading
	// Without are the nodes that the question names, ascending.
	Without []cluster.NodeID `json:"without"`
	// Before has the steps without which these nodes may not start again, besides those that the condition asks for.
	Before *remediation.Diagnosis `json:"before"`
	After  *remediation.Diagnosis `json:"after"`
	// Pauses are the partitions that have all their copies on several of these nodes: they wait until one is back, or a new copy is ready.
	Pauses []cluster.PartitionID `json:"pauses,omitempty"`
	// FreshStarts say whether every partition could be rebuilt if only the partition stores of the workers were lost.
	FreshStarts []health.Bootstrap `json:"fresh_starts"`
	Gaps        []analyze.Gap      `json:"gaps"`
}

// NewWhatIf says what a cluster can do without some nodes. The words name them: "N3", "zone:eu.a" or "region:eu".
// The error says that the nodes configuration is missing (ErrNoNodes), or which words name nothing.
func NewWhatIf(version string, s *snapshots.Snapshot, checks []*lint.Rule, words []string) (*WhatIf, error) {
	silent, err := analyze.NodesOf(s, words)
	if err != nil {
		return nil, err
	}
	evidence := sim.NewEvidence(s)
	w := &WhatIf{
		Heading: analyze.NewHeading(version, s), Without: analyze.OrEmpty(silent),
		Before: remediation.DiagnoseEvidence(evidence), After: remediation.DiagnoseEvidence(evidence, silent...), FreshStarts: health.Bootstraps(evidence), Gaps: analyze.GapsOf(s),
	}
	for _, epoch := range s.EffectiveMetadata().Epochs {
		if len(silent) > 1 && epoch.Current != nil && len(epoch.Current.ReplicaSet) > 1 && contains(silent, epoch.Current.ReplicaSet) {
			w.Pauses = append(w.Pauses, epoch.Partition)
		}
	}
	if len(silent) > 0 {
		w.Before.Steps = append(w.Before.Steps, beforeRestarts(s, checks, w)...)
	}
	return w, nil
}

// Stops reports whether some part of the cluster stops without the nodes, or may stop where it is known to need them.
func (w *WhatIf) Stops() bool {
	needed := w.Before.Service == health.Outage || slices.ContainsFunc(w.Without, w.Before.IsCritical)
	return w.After.Service == health.Outage || w.After.Service == health.UndecidedService && needed
}

// beforeRestarts are steps of findings that forbid to restart the nodes of the question.
func beforeRestarts(s *snapshots.Snapshot, checks []*lint.Rule, w *WhatIf) (steps []remediation.Step) {
	var told []message.Message
	for _, f := range analyze.Check(s, checks, analyze.Options{}).Findings {
		danger := f.NoRestart()
		another := f.Subject.Node != nil && !slices.Contains(w.Without, *f.Subject.Node)
		if danger == nil || slices.ContainsFunc(told, danger.Equal) || another ||
			slices.ContainsFunc(w.Before.Steps, func(step remediation.Step) bool { return step.Command.Equal(f.Steps[0].Command) }) {
			continue
		}
		told = append(told, danger)
		first := f.Steps[0]
		first.Do = slices.Concat(message.New("{}.", f.Title), first.Do)
		steps = append(append(steps, first), f.Steps[1:]...)
	}
	return steps
}

// LeavesOpen reports whether a capture does not show what some part of the cluster can do.
func LeavesOpen(c *remediation.Diagnosis) bool {
	return c.Service == health.UndecidedService || c.Metadata.State == health.Undecided ||
		c.Logs.Total == 0 || len(c.Logs.Undecided) > 0 || c.Partitions.Total == 0 || len(c.Partitions.Undecided) > 0
}

// A Survey says which losses a cluster survives, from the state in which it was captured.
type Survey struct {
	analyze.Heading
	// Without are the nodes that the question takes as silent already.
	Without []cluster.NodeID       `json:"without"`
	Before  *remediation.Diagnosis `json:"before"`
	// Losses are the living nodes, sets of two and three, zones and regions. A set is left out if a part of it is an outage already.
	Losses []Loss `json:"losses"`
	// Tried is the size of the largest sets that were all tried: 3, but less in small and in very large clusters.
	Tried int `json:"largest_sets_tried"`
	// FreshStarts are those of WhatIf.
	FreshStarts []health.Bootstrap `json:"fresh_starts"`
	Gaps        []analyze.Gap      `json:"gaps"`
}

// A Loss is the condition of a cluster without some of its living nodes.
type Loss struct {
	// Domain is "zone:eu.a" or "region:eu" where all of it is lost.
	Domain    string                 `json:"domain,omitempty"`
	Nodes     []cluster.NodeID       `json:"nodes"`
	Condition *remediation.Diagnosis `json:"condition"`
}

// mostWork bounds the number of losses times the size of the cluster: about two seconds.
const mostWork = 1_500_000

// NewSurvey surveys a cluster. The words name nodes that are taken as silent already, as for NewWhatIf.
func NewSurvey(version string, s *snapshots.Snapshot, checks []*lint.Rule, words []string) (*Survey, error) {
	base, err := NewWhatIf(version, s, checks, words)
	if err != nil {
		return nil, err
	}
	if err := analyze.ReadNodes(s); err != nil {
		return nil, err
	}
	v := &Survey{Heading: base.Heading, Without: base.Without, Before: base.After, Losses: []Loss{}, FreshStarts: base.FreshStarts, Gaps: base.Gaps}
	living := analyze.LivingNodes(s, v.Before)
	work := 1 + len(living) + v.Before.Logs.Total + v.Before.Partitions.Total
	for log := range s.EffectiveMetadata().Logs.All() {
		if tail := log.Tail(); tail != nil && tail.Placement != nil {
			work += len(tail.Placement.Nodeset)
		}
	}
	left := mostWork / work
	var fatal []analyze.NodeList
	try := func(domain string, nodes analyze.NodeList) {
		after := remediation.DiagnoseEvidence(v.Before.Evidence(), slices.Concat(v.Without, nodes)...)
		v.Losses = append(v.Losses, Loss{Domain: domain, Nodes: nodes, Condition: after})
		if after.Service == health.Outage && domain == "" {
			fatal = append(fatal, nodes)
		}
	}
	for sets := 1; v.Tried < min(mostSilent, len(living)); v.Tried++ {
		sets = sets * (len(living) - v.Tried) / (v.Tried + 1)
		left -= sets
		if left < 0 {
			break
		}
		for set := range subsets(living, v.Tried+1) {
			if !slices.ContainsFunc(fatal, func(smaller analyze.NodeList) bool { return contains(set, smaller) }) {
				try("", set)
			}
		}
	}
	for domain, nodes := range living.Domains(s.Nodes) {
		left--
		if left >= 0 {
			try(domain, nodes)
		}
	}
	return v, nil
}

func contains(set, smaller analyze.NodeList) bool {
	return !slices.ContainsFunc(smaller, func(id cluster.NodeID) bool { return !set.Has(id) })
}

// mostSilent is the size of the largest sets of nodes whose loss is tried.
const mostSilent = 3

// subsets yields every subset of a size, in the order of the list.
func subsets[T any](list []T, size int) iter.Seq[[]T] {
	return func(yield func([]T) bool) {
		if size == 0 {
			yield(nil)
			return
		}
		for i, first := range list {
			for rest := range subsets(list[i+1:], size-1) {
				if !yield(append([]T{first}, rest...)) {
					return
				}
			}
		}
	}
}
