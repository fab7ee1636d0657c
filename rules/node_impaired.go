package rules

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/condition"
)

var _ = register(Rule{
	ID:       "node-impaired",
	Severity: Warning,
	Category: Nodes,
	Needs:    []snapshots.Kind{snapshots.NodesConfig, snapshots.LiveNodes},
	Run: func(pass *Pass) {
		for i := range pass.Condition.Weak {
			weak := &pass.Condition.Weak[i]
			node := pass.Snapshot.Nodes.Get(weak.Node)
			if weak.Fault == condition.NoLogServer || node == nil {
				continue
			}
			f := Finding{
				Subject:  subjectNode(node),
				Says:     weak.Fault.Says(1),
				Together: weak.Fault.Says(2),
				Observed: "fault: " + string(weak.Fault),
				Expected: "a node that does its part",
				Why:      withoutDead(pass),
				At:       node.At,
				Steps:    pass.Condition.Mend(weak),
			}
			if live := pass.Snapshot.Live.Node(node.ID); live != nil {
				f.At = live.At()
			}
			if weak.Fault == condition.Unreached {
				f.Observed = "address " + node.Address.String()
				f.see(node.AddressAt, "its address")
				if pass.Condition.OneLinkCut() {
					f.Says, f.Together = "runs, but not every node reaches it", "run, but not every node reaches them"
				}
			}
			pass.logged(&f, node.ID, nil)
			pass.Report(f)
		}
	},
})
