package whatif

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
)

// A Decision states whether the selected nodes may be stopped or restarted, and why. Both the
// advice in the report and the exit code follow from it.
type Decision struct {
	Answer Answer `json:"answer"`
	// Obstacle is the reason for the answer. It is empty for Yes.
	Obstacle Obstacle `json:"obstacle,omitempty"`
}

// An Answer states whether the cluster can do without the selected nodes.
type Answer string

// The answers. Yes needs the evidence for health.ClaimRestartable and health.ClaimDataSafe, as far
// as the capture requested it. No needs proof, and outranks Unknown. Wait means that the
// cluster is still recovering, and that a later capture may give Yes.
const (
	Yes     Answer = "yes"
	No      Answer = "no"
	Wait    Answer = "wait"
	Unknown Answer = "unknown"
)

// An Obstacle is a reason not to restart the selected nodes.
type Obstacle string

// The obstacles, in order of precedence. Recovering gives the answer Wait, the last two give
// Unknown, and the others No.
const (
	StoreDefect   Obstacle = "store-defect"   // the metadata store cannot start a node
	CurrentOutage Obstacle = "current-outage" // the captured cluster has an outage
	// Recovering means that a node is starting or a replica is catching up: see health.Status.MustWait.
	Recovering Obstacle = "recovering"
	// NoRedundancy means that the failure of the nodes causes an outage although the cluster has no
	// fault, so that waiting cannot help.
	NoRedundancy     Obstacle = "no-redundancy"
	PredictedOutage  Obstacle = "predicted-outage"  // as NoRedundancy, but the cluster has or may have a fault
	DataAtRisk       Obstacle = "data-at-risk"      // data is at risk or lost
	RestartForbidden Obstacle = "restart-forbidden" // a finding or a step forbids the restart
	// UnknownAvailability means that the capture does not show whether the cluster stays available.
	UnknownAvailability Obstacle = "unknown-availability"
	// LostEvidence means that a request of the capture failed, or that analyze.WhyUnchecked objects.
	LostEvidence Obstacle = "lost-evidence"
)

// Decide returns the decision that follows from the status of a cluster before and after nodes
// fail. forbidden is true if a finding or a remediation step forbids their restart.
func Decide(before, after *health.Status, forbidden bool) Decision {
	lacksEvidence := func(st *health.Status) bool {
		return st.LacksEvidence(health.ClaimRestartable) || st.LacksEvidence(health.ClaimDataSafe)
	}
	switch {
	case len(before.StoreDefects) > 0:
		return Decision{No, StoreDefect}
	case before.Service == health.Outage:
		return Decision{No, CurrentOutage}
	case before.MustWait():
		return Decision{Wait, Recovering}
	case after.Service == health.Outage && before.Service == health.ServiceAvailable && !lacksEvidence(before):
		return Decision{No, NoRedundancy}
	case after.Service == health.Outage:
		return Decision{No, PredictedOutage}
	case after.Data == health.AtRisk || after.Data == health.Lost:
		return Decision{No, DataAtRisk}
	case forbidden:
		return Decision{No, RestartForbidden}
	case after.Service == health.ServiceUnknown || before.PartitionsUnobserved && before.Inconclusive, before.Has(health.ExternalStoreAssumed):
		return Decision{Unknown, UnknownAvailability}
	case lacksEvidence(before) || lacksEvidence(after) || analyze.WhyUnchecked(before.Evidence().Snapshot) != nil:
		return Decision{Unknown, LostEvidence}
	}
	return Decision{Answer: Yes}
}

// isRestartForbidden reports whether one of findings, or a step for the captured cluster, forbids
// the restart of a selected node.
func (w *WhatIf) isRestartForbidden(findings []lint.Finding) bool {
	running := slices.DeleteFunc(slices.Clone(w.AssumedDown), w.Before.IsUnresponsive)
	return slices.ContainsFunc(findings, func(f lint.Finding) bool { return forbidsRestart(&f, w.AssumedDown) }) ||
		slices.ContainsFunc(running, func(id cluster.NodeID) bool {
			return slices.ContainsFunc(w.Steps, func(step actions.Step) bool { return remediation.ForbidsRestartOf(step, id) })
		})
}

// forbidsRestart reports whether the finding forbids the restart of one of nodes.
func forbidsRestart(f *lint.Finding, nodes []cluster.NodeID) bool {
	return f.RestartWarning() != nil && (f.Subject.Node == nil || slices.Contains(nodes, *f.Subject.Node))
}
