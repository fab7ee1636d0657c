package whatif

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// A RestatectlReason is why `restatectl nodes remove` refuses a node, or why it accepts one without looking further.
type RestatectlReason string

// The grounds, in the order in which restatectl looks (Restate 1.2.2 to 1.7).
const (
	GroundUnregistered RestatectlReason = "not registered"   // accepts: removing nothing
	GroundReadWrite    RestatectlReason = "read-write"       // refuses
	GroundDisabled     RestatectlReason = "disabled"         // does not look at logs, and accepts unless it is a metadata member
	GroundProvider     RestatectlReason = "default provider" // refuses
	GroundLoglet       RestatectlReason = "loglet"           // refuses: a nodeset, or a segment of kind local
	GroundPanic        RestatectlReason = "panic"            // fails: the id of a loglet is not the one that it expects
	GroundMetadata     RestatectlReason = "metadata member"  // refuses
	GroundNothing      RestatectlReason = ""                 // accepts: nothing that it looks at is in the way
)

// A RestatectlAnswer is what `restatectl nodes remove` would do. It does not look at partitions, sequencers, the state of
// the worker, or at what would be left.
type RestatectlAnswer struct {
	// Accepts is nil if it depends on logs that were not captured.
	Accepts *bool            `json:"accepts"`
	Ground  RestatectlReason `json:"ground,omitempty"`
	// Refusals are the messages that it may print, one of them: it names one loglet only, another one each time.
	Refusals []string `json:"refusals"`
}

// restatectl is what `restatectl nodes remove` would do, in the order in which it looks. The messages are those of Restate
// 1.7.12 (tools/restatectl/src/commands/node/disable_node_checker.rs).
func (r *remover) restatectl(node *snapshots.Node, named *noderefs.Node) RestatectlAnswer {
	answer := func(accepts bool, ground RestatectlReason, refusals ...string) RestatectlAnswer {
		return RestatectlAnswer{Accepts: &accepts, Ground: ground, Refusals: analyze.OrEmpty(refusals)}
	}
	accepts := answer(true, GroundNothing)
	switch {
	case node == nil || node.Removed:
		return answer(true, GroundUnregistered)
	case node.Unreadable:
		return RestatectlAnswer{Refusals: []string{}}
	case node.Storage == cluster.StorageReadWrite:
		return answer(false, GroundReadWrite, "log server cannot be disabled because it is in read-write state")
	case node.Storage == cluster.StorageDisabled:
		accepts.Ground = GroundDisabled
	case r.makesLocalSegments():
		return answer(false, GroundProvider, fmt.Sprintf("current default loglet provider '%v', does not support disabling nodes", r.snapshot.Logs.DefaultProvider.Kind))
	case len(named.Nodesets)+len(r.references.Local) > 0:
		return answer(false, GroundLoglet, r.logletRefusals(named)...)
	case r.references.Unaddressable:
		return answer(false, GroundPanic, "to be present")
	case !r.snapshot.Captured(documents.BifrostConfig) || r.references.Undecodable > 0:
		accepts.Accepts = nil
	}
	if isMetadataServer(node) {
		return answer(false, GroundMetadata, "metadata server is an active member")
	}
	return accepts
}

// logletRefusals are the messages about loglets. restatectl stops at the first segment of a log that is local or lists the node.
func (r *remover) logletRefusals(named *noderefs.Node) (messages []string) {
	all := slices.Concat(named.Nodesets, r.references.Local)
	slices.SortFunc(all, func(a, b noderefs.Segment) int { return cmp.Or(cmp.Compare(a.Log.ID, b.Log.ID), a.Place-b.Place) })
	for _, first := range slices.CompactFunc(all, func(a, b noderefs.Segment) bool { return a.Log.ID == b.Log.ID }) {
		if first.Get().Kind == snapshots.Replicated {
			messages = append(messages, fmt.Sprintf("log server is part of a node set of loglet %v. You need to trim this loglet before disabling the log server", first))
		} else {
			messages = append(messages, fmt.Sprintf("loglet %v of kind %v requires node %v. You need to trim this loglet before disabling the node", first, first.Get().Kind, named.ID))
		}
	}
	return messages
}
