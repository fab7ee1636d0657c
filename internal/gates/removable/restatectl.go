package removable

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A RestatectlReason is why `restatectl nodes remove` refuses to remove a node, or accepts without
// further checks.
type RestatectlReason string

// The reasons, in the order of restatectl's checks (Restate 1.2.2 to 1.7).
const (
	ReasonNotRegistered    RestatectlReason = "not registered" // accepts and changes nothing
	ReasonStorageReadWrite RestatectlReason = "read-write"     // refuses
	// skips the log checks; accepts unless the node is a metadata member
	ReasonStorageDisabled RestatectlReason = "disabled"
	ReasonDefaultProvider RestatectlReason = "default provider" // refuses
	// refuses because of a nodeset or a local segment
	ReasonUsedByLoglet RestatectlReason = "loglet"
	// panics on a loglet with an unexpected id
	ReasonRestatectlPanics RestatectlReason = "panic"
	ReasonMetadataMember   RestatectlReason = "metadata member" // refuses
	ReasonNone             RestatectlReason = ""                // accepts: all of its checks pass
)

// A RestatectlPrediction is the expected outcome of `restatectl nodes remove`. That command does
// not check partitions, sequencers, the worker state, or the capacity of the remaining nodes.
type RestatectlPrediction struct {
	// Accepts is nil if the outcome depends on metadata that was not captured or is unreadable.
	Accepts *bool            `json:"accepts"`
	Reason  RestatectlReason `json:"reason,omitempty"`
	// Refusals are the error messages that restatectl may print. It prints only one, and the loglet
	// that it names varies between runs.
	Refusals []string `json:"refusals"`
}

// predictRestatectl mirrors the checks of `restatectl nodes remove` in their order. The messages
// are those of Restate 1.7.12 (tools/restatectl/src/commands/node/disable_node_checker.rs).
func (r *removalChecker) predictRestatectl(node *snapshots.Node, refs *noderefs.NodeRefs) RestatectlPrediction {
	prediction := acceptance(ReasonNone)
	switch {
	case node == nil || node.Removed:
		return acceptance(ReasonNotRegistered)
	case node.Unreadable:
		return RestatectlPrediction{Refusals: []string{}}
	case node.StorageState.IsActive():
		return refusal(ReasonStorageReadWrite, "log server cannot be disabled because it is in read-write state")
	case node.StorageState.HoldsNoData():
		prediction.Reason = ReasonStorageDisabled
	case r.hasSingleNodeProvider():
		return refusal(ReasonDefaultProvider,
			fmt.Sprintf("current default loglet provider '%v', does not support disabling nodes",
				r.capture.Logs.DefaultProvider.Kind))
	case len(refs.Nodesets)+len(r.references.LocalSegments) > 0:
		return refusal(ReasonUsedByLoglet, r.logletRefusals(refs)...)
	case r.references.HasNonstandardLogletID:
		return refusal(ReasonRestatectlPanics, "to be present")
	case !r.references.IsComplete():
		prediction.Accepts = nil
	}
	if isRefusedAsMember(node) {
		return refusal(ReasonMetadataMember, "metadata server is an active member")
	}
	return prediction
}

func acceptance(reason RestatectlReason) RestatectlPrediction {
	return RestatectlPrediction{Accepts: new(true), Reason: reason, Refusals: []string{}}
}

func refusal(reason RestatectlReason, messages ...string) RestatectlPrediction {
	return RestatectlPrediction{Accepts: new(false), Reason: reason, Refusals: analyze.OrEmpty(messages)}
}

// isRefusedAsMember reports whether restatectl refuses to remove node because it regards the node
// as an active metadata server. restatectl does not check which metadata store the cluster uses. It
// also ignores the state of a node without the metadata-server role, so such a node stays a voter
// after its removal.
func isRefusedAsMember(node *snapshots.Node) bool {
	return node.HasMemberState() && node.HasRole(cluster.RoleMetadataServer)
}

// logletRefusals returns restatectl's error message for each log that blocks the removal.
// restatectl reports the first segment of a log that is local or has the node in its nodeset.
func (r *removalChecker) logletRefusals(refs *noderefs.NodeRefs) (messages []string) {
	all := slices.Concat(refs.Nodesets, r.references.LocalSegments)
	slices.SortFunc(all, func(a, b noderefs.Segment) int {
		return cmp.Or(cmp.Compare(a.Log.ID, b.Log.ID), cmp.Compare(a.ChainIndex, b.ChainIndex))
	})
	for _, first := range slices.CompactFunc(all, func(a, b noderefs.Segment) bool { return a.Log.ID == b.Log.ID }) {
		if first.Metadata().Kind == snapshots.Replicated {
			messages = append(messages,
				fmt.Sprintf("log server is part of a node set of loglet %v. "+
					"You need to trim this loglet before disabling the log server", first))
		} else {
			messages = append(messages,
				fmt.Sprintf("loglet %v of kind %v requires node %v. "+
					"You need to trim this loglet before disabling the node", first, first.Metadata().Kind, refs.ID))
		}
	}
	return messages
}
