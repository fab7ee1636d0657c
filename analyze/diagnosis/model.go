package diagnosis

import (
	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// model is the analyze.Model of an assessed cluster.
type model struct{ *health.Status }

func (m model) Capture() *evidence.Capture { return m.Evidence().Snapshot }

func (m model) Members(segment *snapshots.Segment) []cluster.Member {
	return m.Evidence().Durability.Members(segment)
}

func (m model) Causes(rules []*lint.Rule, findings []*lint.Finding) analyze.CauseMap {
	return analyze.CauseMap(linkCauses(m.Evidence(), rules, findings))
}

func (m model) Plan(list actions.List) []actions.Step {
	return remediation.NewPlan(m.Status, remediation.Goal{Actions: list}).Steps
}

func (m model) AddFacts(factsOf func(analyze.Entity) analyze.Facts) {
	s := m.Evidence().Snapshot
	addStatus(factsOf(analyze.Entity{Kind: "health"}), s, m.Status)
	for _, node := range m.Evidence().EffectiveNodes.Registered(func(n *snapshots.Node) bool { return !n.Unreadable }) {
		factsOf(analyze.NumberedEntity("node", node.ID)).AddIfNotEmpty("liveness", string(NodeLiveness(s, m.Status, node.ID)))
	}
}

// addStatus records availability, data safety and redundancy. Observed availability and
// availability inferred from the configuration are separate facts.
func addStatus(facts analyze.Facts, s *evidence.Capture, c *health.Status) {
	service := "service"
	if c.Basis == health.MetadataOnly && s.NoResponseReason() == "" { // that no server responds is an observation
		service = "service by configuration"
	}
	if c.Service != health.ServiceUnknown {
		facts.Add(service, c.Service)
	}
	if c.IsDataIntact() {
		facts.Add("data", health.Safe)
	} else if c.Data != health.DataUnknown {
		facts.Add("data", c.Data)
	}
	if c.Basis == health.Observed && c.FaultTolerance != health.ToleranceUnknown {
		redundancy := analyze.NoneText
		if c.FaultTolerance == health.ToleratesAnyNode {
			redundancy = "any one node"
		}
		facts.Add("fault tolerance", redundancy)
	}
}
