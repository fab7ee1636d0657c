package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
)

// This file holds the rule that all gates share: a change is allowed only on live state, or if the
// user assumes that the cluster is healthy.

// MissingLiveState names the live state that the capture lacks, as the object of "the capture does
// not show". It returns "" if the capture shows both which nodes are up and the state of the
// partitions.
func (st *Status) MissingLiveState() string {
	capture := st.evidence.Capture
	// A pasted table may omit nodes. The capture script asks for all of them, and a request that
	// failed is LostEvidence.
	isOmitted := func(n sim.Node) bool { return capture.Record == nil && len(capture.Observations.ForTarget(n.ID)) == 0 }
	switch {
	case st.Basis == MetadataOnly, st.Basis == ConfigFilesOnly, slices.ContainsFunc(st.evidence.NodeStates, isOmitted):
		return "whether all nodes are up"
	// An ingress read shows only that a leader works, and not whether a follower could take over.
	case capture.Live == nil, len(capture.Live.Processors) == 0, len(st.evidence.EffectivePartitions) == 0:
		return "the state of the partitions"
	// Only the script takes samples, and only its manifest tells which requests failed or lost their files.
	case capture.Progress != nil && capture.Record == nil:
		return "whether it is complete, because it lacks capture.json"
	}
	return ""
}

// NeedsLiveState reports whether a gate must answer "unknown" in place of a yes that would allow a
// change. It has no bearing on any other answer, so evidence.Capture.AssumeHealthy cannot overrule
// anything that the capture shows.
func (st *Status) NeedsLiveState() bool {
	return !st.evidence.Capture.AssumeHealthy && st.MissingLiveState() != ""
}
