package rules

import (
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/documents"
)

// These rules report the running nodes that the health assessment considers impaired. Each cause
// has its own rule, so that suppressing one cause does not hide the others. role-state-mismatch
// covers health.FaultNoLogServerRole.
var _ = []*lint.Rule{
	registerImpairment("node-clock-skew", "a clock that agrees with those of the other nodes", health.FaultClockSkew),
	registerImpairment("node-crash-loop", "a process that keeps running", health.FaultCrashLoop),
	registerImpairment("node-disk-full", "a log server that accepts writes", health.FaultWritesRejected),
	registerImpairment("node-flaky", "a node that responds to every request", health.FaultFlaky),
	registerImpairment("node-hanging", "a node that responds in time", health.FaultHanging),
	registerImpairment("node-metadata-standby", "a metadata server that votes", health.FaultMetadataStandby),
	registerImpairment("node-metadata-unreachable", "a node that reaches the metadata store", health.FaultStoreUnreachable),
	registerImpairment("node-network-partition", "a node that reaches all other nodes", health.FaultPartitioned),
	registerImpairment("node-query-failed", "a node that responds to restatectl",
		health.FaultUnreachableFromClient, health.FaultUnexplained),
	registerImpairment("node-unreachable", "a node that all other nodes can connect to", health.FaultUnreachable,
		health.FaultGenerationReused, health.FaultConsideredDead),
}

// relatedConditions maps a fault to the condition that the same rule reports, because it has the
// same kind of cause and is only seen in another way.
var relatedConditions = map[health.Fault]health.Kind{
	health.FaultHanging:     health.IngressHangs,
	health.FaultPartitioned: health.SequencersIsolated,
}

// registerImpairment registers the rule with the given id, which reports each node that has one of
// nodeFaults. expected describes a healthy node, for Finding.Expected.
func registerImpairment(id, expected string, nodeFaults ...health.Fault) *lint.Rule {
	reports := make(faults)
	for _, fault := range nodeFaults {
		reports[health.Kind(fault)] = lint.Warning
		if kind, related := relatedConditions[fault]; related {
			reports[kind] = lint.Warning
		}
	}
	return register(lint.Rule{
		ID:       id,
		Severity: lint.Warning,
		Category: lint.Nodes,
		Requires: []documents.Kind{documents.NodesConfig, documents.LiveNodes},
		Urgency:  lint.Urgency{Topic: health.TopicFault, Priority: 10},
		Reports:  reports,
		Explains: []lint.Explanation{nodeLossCausesOutage, nodeLossAffectsNodesets, explainsDeadNode},
		Run: func(pass *lint.Pass) {
			for i := range pass.Health.Impaired {
				if impairment := &pass.Health.Impaired[i]; slices.Contains(nodeFaults, impairment.Fault) {
					reportImpairment(pass, impairment, expected)
				}
			}
			if slices.Contains(nodeFaults, health.FaultHanging) {
				reportHangingIngresses(pass, expected)
			}
		},
	})
}

// reportHangingIngresses reports the nodes through which reads timed out, unless the fault of an
// impaired node explains that.
func reportHangingIngresses(pass *lint.Pass, expected string) {
	for _, ingress := range pass.Health.Ingresses {
		node := pass.Snapshot.Nodes.Get(ingress.Node)
		if node == nil || len(ingress.TimedOut) == 0 || len(pass.Health.Impaired) > 0 {
			continue
		}
		says := lint.Predicate{
			One:  "is running, but requests through its ingress time out",
			Many: "are running, but requests through their ingresses time out",
		}
		pass.ReportAs(says, lint.Finding{
			Subject:  nodeSubject(node),
			Observed: "no response from " + wording.NounWithIDs("partition", ingress.TimedOut),
			Expected: expected,
			Why:      "Client requests take the same route as the test requests of the capture.",
			Pos:      node.Pos,
			Actions:  actions.List{actions.ConnectIngresses.For(message.Nodes(node.ID))},
		})
	}
}

func reportImpairment(pass *lint.Pass, impairment *health.Impairment, expected string) {
	node := pass.Snapshot.Nodes.Get(impairment.Node)
	if node == nil {
		return
	}
	says := lint.Predicate{One: impairment.Fault.Describe(1), Many: impairment.Fault.Describe(2)}
	f := lint.Finding{
		Subject:  nodeSubject(node),
		Observed: "fault: " + impairment.Fault.Label(),
		Expected: expected,
		Why:      nodeLossImpact(pass),
		Pos:      node.Pos,
	}
	if live := pass.Snapshot.Live.Node(node.ID); live != nil {
		f.Pos = live.Pos()
	}
	if impairment.Fault == health.FaultUnreachable {
		f.Observed = "address " + node.Address.String()
		f.AddEvidence(node.AddressPos, "the advertised address of %v", node.ID)
		if ends := pass.Health.Details().BrokenLink; len(ends) > 0 {
			peer := ends[0]
			if peer == node.ID {
				peer = ends[1]
			}
			says.One = "is running, but unreachable from " + peer.String()
			says.Many = "are running, but cannot connect to each other"
		}
	}
	addLogEvidence(pass, &f, node.ID, nil)
	pass.ReportAs(says, f)
}
