package rules

import (
	"fmt"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// This is the founding case: a nodeset names a node that was never registered.
var _ = register(Rule{
	ID:       "nodeset-unknown-node",
	Severity: Warning,
	Category: Logs,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.BifrostConfig},
	Run: func(pass *Pass) {
		for log, i := range segments(pass) {
			placement := log.Segments[i].Placement
			if unknown := placement.Count.Unknown; unknown == 0 || pass.Enough(log, unknown) {
				continue
			}
			members := pass.Snapshot.Nodes.Members(placement.Nodeset)
			answering := len(those(members, cluster.Member.MayAnswer))
			for _, member := range members {
				if member.Class != cluster.Unknown {
					continue
				}
				f := memberFinding(pass, log, i, member)
				f.Says = fmt.Sprintf("lists %v, which never existed", member.Node)
				f.Observed = fmt.Sprintf("%d of %s can answer, replication %v", answering, wording.Count(placement.Count.Effective(), "member"), placement.Replication)
				f.Expected = "a nodeset of registered nodes"
				f.Why = "One node fewer can fail before the segment is stuck."
				f.Steps = append([]Step{recapture}, segmentSteps(pass, log, i)...)
				pass.Report(f)
			}
		}
	},
})
