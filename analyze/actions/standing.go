package actions

import (
	"cmp"
	"slices"

	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// A Prohibition is a standing prohibition: something that the operator must not do while a step is
// pending, even without having read the step. A warning about the step's own command is not one.
type Prohibition struct {
	Kind ProhibitionKind
	// Nodes are the nodes that the prohibition protects, in ascending order, for the kinds that
	// name some.
	Nodes []cluster.NodeID
	// Text is the wording, for the kinds KeepSequencers and AsWorded. It is nil for the others.
	Text message.Message
}

// A ProhibitionKind identifies what a Prohibition forbids.
type ProhibitionKind int

// The kinds of prohibition, in the order in which they are stated.
const (
	KeepSequencers     ProhibitionKind = iota + 1 // no node stops before exposed logs have a new segment
	KeepNodesRunning                              // Nodes do not stop
	KeepOldDisks                                  // any old disk of Nodes is kept
	KeepCurrentDisks                              // the disks on which the plan starts Nodes are kept
	KeepLogServers                                // no log server is removed
	NoEmptyStart                                  // Nodes do not start with an empty disk or from a backup
	NoProvisioning                                // the storage state of Nodes is not set to provisioning
	NoStartOfDownNodes                            // no node that is down is started
	NoSnapshotInterval                            // no worker gets a snapshot interval
	AsWorded                                      // whatever Text forbids
)

// prohibitionSentences has the wording of each kind without Text.
var prohibitionSentences = map[ProhibitionKind]message.Template{
	KeepNodesRunning:   "Keep {nodes} running.",
	KeepOldDisks:       "Keep any old disk of {nodes}.",
	KeepCurrentDisks:   "Keep the {disk|disks} of {nodes}.",
	KeepLogServers:     "Do not remove any log server.",
	NoEmptyStart:       "Do not start {any} with an empty disk or from a backup.",
	NoProvisioning:     "Do not set the storage state of {any} to provisioning.",
	NoStartOfDownNodes: "Do not start a node that is down: that can lose acknowledged writes.",
	NoSnapshotInterval: "Do not set a snapshot interval yet.",
}

// For returns the prohibition of this kind for nodes, which a kind that names no nodes ignores. The
// list is empty if the kind names nodes, and there are none.
func (kind ProhibitionKind) For(nodes ...cluster.NodeID) Prohibitions {
	switch kind {
	case KeepNodesRunning, KeepOldDisks, KeepCurrentDisks, NoEmptyStart, NoProvisioning:
		if len(nodes) == 0 {
			return nil
		}
		return Prohibitions{{Kind: kind, Nodes: lists.SortedUnion(nodes)}}
	}
	return Prohibitions{{Kind: kind}}
}

// Worded returns the prohibition of this kind that text states. The list is empty if text is nil.
func (kind ProhibitionKind) Worded(text message.Message) Prohibitions {
	if text == nil {
		return nil
	}
	return Prohibitions{{Kind: kind, Text: text}}
}

// Message returns the sentences that state p.
func (p Prohibition) Message() message.Message {
	if p.Text != nil {
		return p.Text
	}
	return message.Nodes(p.Nodes...).Expand(prohibitionSentences[p.Kind])
}

// Prohibitions is a list of standing prohibitions.
type Prohibitions []Prohibition

// StandingProhibitions returns the merged prohibitions of steps, which must be in the order of
// their plan. They hold until the steps are done, whichever branch applies.
func StandingProhibitions(steps ...Step) Prohibitions {
	var all Prohibitions
	for i := range steps {
		all = append(all, steps[i].Prohibitions...)
	}
	return all.Merged()
}

// Merged returns a list in the order of the kinds, with one entry for each kind that has the nodes
// of all its entries, and one for each distinct text of the kind AsWorded. Of the kind
// KeepSequencers it keeps the first text, because later steps have fewer exposed logs.
func (list Prohibitions) Merged() (merged Prohibitions) {
	for _, p := range list {
		i := slices.IndexFunc(merged, func(other Prohibition) bool {
			return other.Kind == p.Kind && (p.Kind != AsWorded || other.Text.String() == p.Text.String())
		})
		if i < 0 {
			merged = append(merged, p)
		} else {
			merged[i].Nodes = lists.SortedUnion(merged[i].Nodes, p.Nodes)
		}
	}
	slices.SortStableFunc(merged, func(a, b Prohibition) int { return cmp.Compare(a.Kind, b.Kind) })
	return merged
}

// Message returns the sentences that state all of list, or nil if list is empty.
func (list Prohibitions) Message() (all message.Message) {
	for _, p := range list {
		all = all.Append(p.Message())
	}
	return all
}
