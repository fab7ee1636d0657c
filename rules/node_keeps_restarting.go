package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "node-keeps-restarting",
	Severity: lint.Warning,
	Category: lint.Nodes,
	Requires: []documents.Kind{documents.NodesConfig},
	Options: []lint.Option{
		{Name: "min-starts", Default: 20, Min: 2, Max: 1_000_000, Doc: "The number of starts below which a node is not reported."},
		{
			Name:    "times-others",
			Default: 10,
			Min:     2,
			Max:     10_000,
			Doc:     "The multiple of the median number of starts at which a node is reported.",
		},
	},
	Run: func(pass *lint.Pass) {
		churnStarts, churnFactor := pass.Option("min-starts"), pass.Option("times-others")
		// 0 means unknown
		nodes := pass.Snapshot.Nodes.Registered(func(node *snapshots.Node) bool { return node.Generation.Generation > 0 })
		if len(nodes) < 2 {
			return
		}
		sorted := mapSlice(nodes, func(node *snapshots.Node) uint32 { return node.Generation.Generation })
		slices.Sort(sorted)
		median := sorted[(len(nodes)-1)/2]
		for i, node := range nodes {
			starts := node.Generation.Generation
			if int64(starts) < churnStarts || int64(starts) < churnFactor*int64(max(median, 1)) {
				continue
			}
			f := lint.Finding{
				Subject:  nodeSubject(node),
				Title:    node.String() + fmt.Sprintf(" was started %d times, the other nodes about %s", starts, wording.Count(int(median), "time")),
				Observed: fmt.Sprintf("registered as %v", node.Generation),
				Expected: "about as many starts as the other nodes",
				Why:      "The node may be crashing repeatedly.",
				Pos:      node.GenerationPos,
				Needs:    lint.Needs{readLog(node, nil)},
			}
			if i < len(nodes)-1 {
				f.Severity = lint.Note
				f.Why += " It may also just be older than the other nodes."
			}
			addLogEvidence(pass, &f, node.ID, nil)
			pass.Report(f)
		}
	},
})
