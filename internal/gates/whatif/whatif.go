package whatif

import (
	"iter"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A WhatIf compares the status of a captured cluster with its status after additional nodes fail.
type WhatIf struct {
	analyze.Header
	// AssumedDown are the selected nodes, in ascending order.
	AssumedDown []cluster.NodeID `json:"assumed_down"`
	// Before is the status as captured.
	Before *health.Status `json:"-"`
	After  *health.Status `json:"-"`
	// Steps and LaterSteps are the plan of check, which includes the repairs that must precede a
	// restart.
	Steps, LaterSteps []actions.Step `json:"-"`
	// Current is the verdict of check on the capture, for human-readable output.
	Current diagnosis.Verdict `json:"-"`
	health.Decision
	// Start has the findings that would or could keep a selected node from starting again after a stop.
	// They are listed whatever the answer is.
	Start diagnosis.Start `json:"-"`
	// RestartBans are the reasons why the check command forbids restarts. They include the
	// bans that concern only nodes which are not selected.
	RestartBans health.RestartBans `json:"-"`
	// Ungated describes a restart of the selected node that the repair plan may need, even though the
	// answer refuses it. It is set only if exactly one node is selected, and the plan may need that
	// node's restart.
	Ungated *diagnosis.UngatedRestart `json:"-"`
	// Exception is the repair action for which the operator may restart the node now, even though the
	// answer refuses the restart. It is set only if that permission has no conditions and costs no
	// downtime, so that a script can act on it. See diagnosis.UngatedRestart.IsClearCut.
	Exception actions.Kind `json:"exception,omitempty"`
	// PausedPartitions have several replicas, all on selected nodes. They are unavailable until one
	// of those nodes returns or a new replica is ready.
	PausedPartitions []cluster.PartitionID `json:"paused_partitions,omitempty"`
	// Unreadable are the segments that a new replica needs and cannot read while the selected
	// nodes, and those that are already unresponsive, are down.
	Unreadable health.UnreadableSegments `json:"unreadable_segments,omitzero"`
	// Bootstraps state how each partition could be rebuilt meanwhile, if all partition stores were
	// lost.
	Bootstraps []health.Bootstrap `json:"bootstraps"`
	Gaps       []documents.Gap    `json:"gaps"`
}

// NewWhatIf simulates the failure of the selected nodes. Each selector is a node id ("N3"), a node
// name, "zone:eu.a" or "region:eu". checks are the rules that are run to find obstacles to a
// restart. version is the version of restate-lint, for the report header.
//
// It returns diagnosis.ErrNoNodes if the nodes configuration is missing or incomplete, and an error
// that lists the selectors that match no node.
func NewWhatIf(version string, capture *evidence.Capture, checks []*lint.Rule, selectors []string) (*WhatIf, error) {
	down, err := diagnosis.ResolveNodeSelectors(capture, selectors)
	if err != nil {
		return nil, err
	}
	result := diagnosis.Check(capture, checks, analyze.Options{DeferPositions: true})
	whatIf := &WhatIf{
		Header: analyze.NewHeader(version, capture.Snapshot), AssumedDown: analyze.OrEmpty(down),
		Before: result.Health, After: result.Health, Gaps: result.Gaps,
	}
	if len(down) > 0 {
		whatIf.After = health.AssessEvidence(result.Health.Evidence(), down...)
	}
	whatIf.Unreadable = whatIf.After.UnreadableSegments()
	whatIf.Bootstraps = whatIf.After.Bootstraps()
	whatIf.PausedPartitions = result.PausedWithout(down...)
	whatIf.Current = result.Verdict
	whatIf.Steps = result.Steps
	whatIf.LaterSteps = result.LaterSteps
	whatIf.Decision = result.MayStop(new(sim.Budget), down...)
	whatIf.Start = result.JudgeStart(down...)
	whatIf.RestartBans = result.RestartBans
	if len(down) == 1 && whatIf.Answer != health.Yes {
		whatIf.Ungated = result.UngatedRestartOf(down[0])
	}
	if whatIf.Ungated != nil && whatIf.Ungated.IsClearCut() {
		whatIf.Exception = whatIf.Ungated.Step.Action
	}
	return whatIf, nil
}

// canSpareNodes reports whether the cluster would stay available without the selected nodes,
// according to the answer. That is so if the answer is yes, or if the only obstacle is that live
// state is missing, or that a node could not start again.
func (w *WhatIf) canSpareNodes() bool {
	return w.Answer == health.Yes || w.Obstacle == health.NoLiveState ||
		w.Obstacle == health.CannotRestart && !w.Before.Has(health.NodesUnconnected)
}

// RequireComplete implements the flag --require-complete. If the answer is that the cluster would
// stay available without the selected nodes, but HasUndecidedParts is true for w.After, it changes
// the answer to health.Undecided.
func (w *WhatIf) RequireComplete() {
	if w.canSpareNodes() && HasUndecidedParts(w.After) {
		w.Answer, w.Obstacle = health.Undecided, health.IncompleteCheck
	}
}

// HasUndecidedParts reports whether the capture leaves the availability of the metadata store, or
// of any log or partition, undecided.
func HasUndecidedParts(status *health.Status) bool {
	return status.Service == health.ServiceUnknown || status.Metadata.State == health.Unknown ||
		status.Logs.Total == 0 || len(status.Logs.Unknown) > 0 ||
		status.Partitions.Total == 0 || len(status.Partitions.Unknown) > 0
}

// A FailureSurvey lists which further node, zone and region failures a captured cluster survives.
type FailureSurvey struct {
	analyze.Header
	// AssumedDown are the nodes that are assumed to have failed before each simulated failure.
	AssumedDown []cluster.NodeID `json:"assumed_down"`
	Before      *health.Status   `json:"-"`
	// Current is the verdict on Before, for human-readable output. It includes the findings unless
	// nodes are assumed to be down.
	Current diagnosis.Verdict `json:"-"`
	// RestartBans are the reasons not to restart nodes that the verdict in Current mentions.
	RestartBans health.RestartBans `json:"-"`
	// Steps is the plan of check. It is nil if nodes are assumed to be down.
	Steps []actions.Step `json:"-"`
	// Failures has a case for each live node, each set of two and three, each zone and each region.
	// A set is skipped if one of its subsets already causes an outage.
	Failures []FailureCase `json:"failures"`
	// MaxSetSizeTried is the largest size for which all sets of nodes were tried: 3, or less in
	// small and in very large clusters.
	MaxSetSizeTried int `json:"max_set_size_tried"`
	// Incomplete is true if the cluster is too large to try all sets of three nodes, or all zones
	// and regions.
	Incomplete bool `json:"incomplete,omitempty"`
	// Bootstraps has the same meaning as WhatIf.Bootstraps.
	Bootstraps []health.Bootstrap `json:"bootstraps"`
	Gaps       []documents.Gap    `json:"gaps"`
}

// A FailureCase is what a cluster loses when some of its live nodes fail.
type FailureCase struct {
	// Domain is "zone:eu.a" or "region:eu" if a whole failure domain fails, and empty otherwise.
	Domain string           `json:"domain,omitempty"`
	Nodes  []cluster.NodeID `json:"nodes"`
	// Service is the availability of the cluster meanwhile.
	Service health.Service `json:"service"`
	// Loss omits what FailureSurvey.Before shows as unavailable.
	Loss sim.Loss `json:"loss"`
	// Unreadable is as in WhatIf. It is set for a single node or a domain, unless Service is Outage.
	Unreadable health.UnreadableSegments `json:"unreadable_segments,omitzero"`
}

// NewFailureSurvey simulates node, zone and region failures on top of the failure of the selected
// nodes. The parameters are those of NewWhatIf. It also returns diagnosis.ErrNoNodes if an entry of
// the nodes configuration is unreadable.
func NewFailureSurvey(
	version string, capture *evidence.Capture, checks []*lint.Rule, selectors []string,
) (*FailureSurvey, error) {
	base, err := NewWhatIf(version, capture, checks, selectors)
	if err != nil {
		return nil, err
	}
	if err := diagnosis.CheckNodesReadable(capture); err != nil {
		return nil, err
	}
	survey := &FailureSurvey{
		Header:      base.Header,
		AssumedDown: base.AssumedDown,
		Before:      base.After,
		Failures:    []FailureCase{},
		Current:     base.Current,
		RestartBans: base.RestartBans.Stated(),
		Steps:       base.Steps,
		Bootstraps:  base.Bootstraps,
		Gaps:        base.Gaps,
	}
	if len(survey.AssumedDown) > 0 {
		survey.RestartBans = slices.Concat(survey.Before.RestartBans(), survey.RestartBans)
		survey.Current = diagnosis.StatusVerdict(survey.Before).WithProhibitions(survey.Before, survey.RestartBans)
		survey.Steps = nil
	}
	survey.simulate(diagnosis.ResponsiveNodes(capture, survey.Before))
	return survey, nil
}

// simulate adds to the survey the failures of sets of the given nodes, in order of increasing size,
// and then those of their zones and regions. It tries the sets of one size only if all of them are
// likely to fit into the budget for simulations.
func (s *FailureSurvey) simulate(living diagnosis.NodeList) {
	var budget, estimate sim.Budget
	var fatal []diagnosis.NodeList
	evidence := s.Before.Evidence()
	sets := 1 // how many sets of the current size exist
	for size := 1; size <= min(maxFailureSetSize, len(living)); size++ {
		sets = sets * (len(living) - size + 1) / size
		if !estimate.Reserve(evidence, sets) {
			s.Incomplete = true
			break
		}
		for set := range subsets(living, size) {
			if slices.ContainsFunc(fatal, func(smaller diagnosis.NodeList) bool { return lists.IsSubset(smaller, set) }) {
				continue
			}
			service := s.addFailure(&budget, "", set)
			if service == health.Outage {
				fatal = append(fatal, set)
			}
		}
		s.MaxSetSizeTried = size
	}
	for domain, nodes := range living.Domains(evidence.Capture.Nodes) {
		s.addFailure(&budget, domain, nodes)
	}
}

// addFailure simulates the failure of nodes, adds it to the survey, and returns the resulting
// availability. domain is the value of FailureCase.Domain.
func (s *FailureSurvey) addFailure(budget *sim.Budget, domain string, nodes diagnosis.NodeList) health.Service {
	loss := s.Before.LossWithout(budget, nodes...)
	service := serviceAfter(s.Before, budget, nodes, loss)
	failure := FailureCase{Domain: domain, Nodes: nodes, Service: service, Loss: loss}
	if service != health.Outage && (len(nodes) == 1 || domain != "") {
		failure.Unreadable = s.Before.UnreadableSegments(nodes...)
	}
	s.Failures = append(s.Failures, failure)
	s.Incomplete = s.Incomplete || loss.Incomplete
	return service
}

// serviceAfter returns the availability of a cluster after the given nodes have failed. The other
// arguments are the status before that failure, and the loss that the failure causes.
func serviceAfter(before *health.Status, budget *sim.Budget, nodes []cluster.NodeID, loss sim.Loss) health.Service {
	switch {
	case before.Service == health.Outage, loss.IsCertain():
		return health.Outage
	case before.LeavesServiceUnknown(budget, loss, nodes...):
		return health.ServiceUnknown
	case slices.ContainsFunc(nodes, before.IsInService):
		return health.Degraded
	}
	return before.Service
}

// maxFailureSetSize is the largest number of simultaneous failures that is simulated.
const maxFailureSetSize = 3

// subsets yields every subset of list with the given size, preserving the order of the elements.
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
