package sim

import "restate-lint/snapshots/evidence"

// isOutOfClientsReach reports whether the failed connections of restatectl to a running node are a
// matter of the capturing machine, which has no route to it. Otherwise they show a fault of the
// node or of its address.
func (e *ClusterEvidence) isOutOfClientsReach(node *Node, signals nodeSignals) bool {
	record := e.Capture.Record
	isRefused := node.FailureReason == evidence.ConnectionRefused
	switch {
	case node.Flaky, node.HasWrongAddress, e.Capture.RespondedAtOwnAddress(node.ID):
		return false
	case len(e.NodeStates) == 1: // no peer vouches for the address
		// A loopback address can also be a forwarded port, from which the host is out of reach.
		isRefusedOnOwnHost := record.UsesLoopback() && isRefused
		return !record.UsesSocket() && !isRefusedOnOwnHost
	case signals.responded:
		return true
	}
	// Only gossip shows the node, and that lags behind a process that has exited or hangs.
	return node.FailureReason.IsConnectFailure() && !isRefused
}
