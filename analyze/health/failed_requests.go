package health

import (
	"slices"

	"restate-lint/analyze/health/sim"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// findFailedRequests decides Status.FailedRequests.
func (st *Status) findFailedRequests() []LostEvidence {
	capture := st.evidence.Capture
	if capture.NoResponseReason() != "" {
		return nil // the headline names the one cause of all failed requests
	}
	list := slices.Clone(st.LostEvidence)
	add := func(failed *evidence.FailedRequest) {
		node := st.evidence.Node(failed.Through)
		showsFault := node != nil && (node.UnreachableFromClient || st.IsImpaired(node.ID))
		isSame := func(other LostEvidence) bool { return other.kind == failed.Kind && other.ShowsFault == showsFault }
		if !slices.ContainsFunc(list, isSame) && !st.hasLostNothing(failed) {
			list = append(list, newLostEvidence(st.evidence, failed))
			list[len(list)-1].ShowsFault = showsFault
		}
	}
	for i := range capture.FailedRequests() {
		add(&capture.FailedRequests()[i])
	}
	for _, kind := range documents.ExpectedKinds {
		// A document that does not exist has no final version either.
		if capture.Record.IsFinalVersionLost(string(kind)) && capture.Document(kind) != nil {
			add(&evidence.FailedRequest{Kind: evidence.FinalVersionRequest, Key: string(kind)})
		}
	}
	return list
}

// hasLostNothing reports whether the capture lacks nothing because of a failed request. Either the
// request could not succeed, for example because its node is down, or another attempt succeeded.
func (st *Status) hasLostNothing(failed *evidence.FailedRequest) bool {
	facts := st.evidence
	switch node := facts.Node(failed.Through); {
	case len(failed.MissingNodes) > 0: // a probe is sent to find such nodes
		return !failed.Kind.IsLive() || !slices.ContainsFunc(failed.MissingNodes, facts.IsKnownToRun)
	case failed.Kind.IsStored():
		return facts.Capture.DocumentByKey(failed.Key) != nil // another attempt succeeded
	case failed.Through == 0:
		return false
	case node == nil || node.Running != sim.Yes:
		return true
	case failed.Kind == evidence.StoreProbe:
		return facts.Capture.Record.MetadataStoreUnresponsive()
	default:
		return !node.HasRole(cluster.RoleAdmin) // no other node serves queries
	}
}
