package nodes

import (
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/explains"
	"restate-lint/rules/internal/inspect"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/documents"
)

// These rules report the running nodes that the health assessment considers impaired. Each cause
// has its own rule, so that suppressing one cause does not hide the others. role-state-mismatch
// covers health.FaultNoLogServerRole.
var (
	NodeClockSkew = impairmentRule("node-clock-skew", "a clock that agrees with those of the other nodes",
		health.FaultClockSkew)
	NodeDiskFull = impairmentRule("node-disk-full", "a log server that accepts writes",
		health.FaultWritesRejected, health.FaultReadOnlyOption)
	NodeFlaky = impairmentRule("node-flaky", "a node that responds to every request",
		health.FaultFlaky)
	NodeHanging = impairmentRule("node-hanging", "a node that responds in time",
		health.FaultHanging, health.FaultStalled, health.IngressHangs)
	NodeMetadataStandby = impairmentRule("node-metadata-standby", "a metadata server that votes",
		health.FaultMetadataStandby, health.FaultUnprovisioned)
	NodeMetadataUnreachable = impairmentRule("node-metadata-unreachable", "a node that reaches the metadata store",
		health.FaultStoreUnreachable, health.FaultAwaitingStore)
	NodeNetworkPartition = impairmentRule(lint.RuleNodeNetworkPartition, "a node that reaches all other nodes",
		health.FaultPartitioned, health.SequencersIsolated)
	NodeQueryFailed = impairmentRule(lint.RuleNodeQueryFailed, "a node that responds to restatectl",
		health.FaultUnreachableFromClient, health.FaultUnexplained)
	NodeUnreachable = impairmentRule(lint.RuleNodeUnreachable, "a node that all other nodes can connect to",
		health.FaultUnreachable, health.FaultGenerationReused, health.FaultConsideredDead,
		health.CertificatesExpired)
)

// impairmentRule returns the rule with the given id, which reports each node that has a fault of
// one of the kinds. expected describes a healthy node, for Finding.Expected.
func impairmentRule(id, expected string, kinds ...health.Kind) *lint.Rule {
	onFault := make(diagnosis.Faults)
	for _, kind := range kinds {
		onFault[kind] = func(pass *diagnosis.Pass, fault *health.Condition) {
			for _, id := range fault.Nodes {
				reportImpairment(pass, fault, inspect.NodeEntry(pass, id), expected)
			}
		}
	}
	requireEvidence := func(pass *diagnosis.Pass) {
		requireNodeProbes(pass)
		if slices.Contains(kinds, health.FaultWritesRejected) {
			pass.RequireDocuments(documents.LiveLoglets)
		}
	}
	return &lint.Rule{
		ID:        id,
		Severity:  lint.Warning,
		Category:  lint.Nodes,
		Requires:  []documents.Kind{documents.NodesConfig, documents.LiveNodes},
		Urgency:   lint.Urgency{Topic: lint.TopicFault, Priority: 10},
		Explains:  []lint.Explanation{explains.NodeLossCausesOutage, explains.NodeLossAffectsNodesets},
		WithModel: diagnosis.Checks{OnFault: onFault, Run: requireEvidence},

		SimulateRepair: func(finding *lint.Finding, repair *lint.Repair) {
			switch id := finding.Subject.Node; {
			case id == nil:
			case health.Kind(finding.Fault.Kind) == health.FaultMetadataStandby: // its other roles work
				repair.Voters = append(repair.Voters, *id)
			default:
				repair.Nodes = append(repair.Nodes, *id)
			}
		},
	}
}

// requireNodeProbes marks the rule as undecided if a probe of the nodes was lost or not understood.
func requireNodeProbes(pass *diagnosis.Pass) {
	pass.RequireEvidence(health.ClaimFaultTolerant) // this claim needs every probe of the nodes
	pass.RequireUnderstood(documents.StatusOutput, documents.IngressReads)
}

func reportImpairment(pass *diagnosis.Pass, fault *health.Condition, node *snapshots.Node, expected string) {
	says := lint.Predicate{One: fault.Kind.Describe(1), Many: fault.Kind.Describe(2)}
	finding := lint.Finding{
		Subject:  lint.NodeSubject(node),
		Observed: "fault: " + fault.Kind.Label(),
		Expected: expected,
		Why:      nodeLossImpact(pass),
		Pos:      livenessPos(pass, node),
	}
	switch fault.Kind {
	case health.IngressHangs:
		says.One = "is running, but requests through its ingress time out"
		says.Many = "are running, but requests through their ingresses time out"
		// The nodes of this fault are taken from Ingresses, so there is a match.
		i := slices.IndexFunc(pass.Health.Ingresses, func(ingress health.Ingress) bool {
			return ingress.Node == node.ID
		})
		finding.Observed = "no response from " + wording.NounWithIDs("partition", pass.Health.Ingresses[i].TimedOut)
		finding.Why = "Client requests take the same route as the test requests of the capture."
	case health.CertificatesExpired:
		says = lint.Predicate{One: "has an expired TLS certificate", Many: "have expired TLS certificates"}
		finding.Observed = "an expired certificate at " + node.Address.String()
		finding.Why = "Peers cannot open new connections to the node, and it cannot rejoin after a restart."
	case health.SequencersIsolated:
		says = lint.Predicate{One: "may be unable to reach enough log servers"}
		finding.Observed = "sequencers that back off although their log servers are healthy"
		finding.Why = pass.Health.Describe(*fault).String()
	case health.FaultUnreachable:
		finding.Observed = "address " + node.Address.String()
		finding.AddEvidence(node.AddressPos, "the advertised address of %v", node.ID)
		if ends := fault.BrokenLink(); len(ends) > 0 {
			peer := ends[0]
			if peer == node.ID {
				peer = ends[1]
			}
			says.One = "is running, but unreachable from " + peer.String()
			says.Many = "are running, but cannot connect to each other"
		}
	}
	inspect.AddLogEvidence(pass, &finding, node.ID, nil)
	pass.ReportAs(says, finding)
}
