package lint

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// HasFaultIn reports whether the headline of status states a fault that the rule is responsible
// for. The rule then has a finding, whichever documents the capture lacks.
func (r *Rule) HasFaultIn(status *health.Status) bool {
	return slices.ContainsFunc(status.Conditions, func(c health.Condition) bool { return r.isResponsibleFor(&c) })
}

func (r *Rule) isResponsibleFor(c *health.Condition) bool {
	return r.Reports[c.Kind] != 0 && c.IsInHeadline()
}

// ConditionOf returns the kind of the condition in status that f, a finding of the rule, gives the
// details of. It prefers a condition that the headline states, and returns "" if there is none.
func (r *Rule) ConditionOf(f *Finding, status *health.Status) (kind health.Kind) {
	for i := range status.Conditions {
		c := &status.Conditions[i]
		isOwn := r.Reports[c.Kind] != 0 || f.Severity >= Warning && slices.Contains(r.Details, c.Kind)
		if !isOwn || !f.isAbout(c) {
			continue
		} else if c.IsInHeadline() {
			return c.Kind
		}
		kind = cmp.Or(kind, c.Kind)
	}
	return kind
}

// isAbout reports whether the finding and the condition can concern the same thing: wherever both
// name partitions, logs or nodes, they have one in common.
func (f *Finding) isAbout(c *health.Condition) bool {
	return mayBeAmong(f.Subject.Partition, c.Partitions) && mayBeAmong(f.Subject.Log, c.Logs) && mayBeAmong(f.Subject.Node, c.Nodes)
}

func mayBeAmong[ID ~uint32](id *ID, sorted []ID) bool {
	if id == nil || len(sorted) == 0 {
		return true
	}
	_, found := slices.BinarySearch(sorted, *id)
	return found
}

// reportRemainingFaults reports the faults in Rule.Reports of which the pass has no finding yet: for
// each node, partition or log that has the fault, or else once.
func (p *Pass) reportRemainingFaults() {
	for _, c := range p.Health.Conditions {
		if !p.rule.isResponsibleFor(&c) {
			continue
		}
		switch {
		case c.Kind.IsAboutNodes():
			for _, id := range unreported(p, c.Nodes, func(s *Subject) *cluster.NodeID { return s.Node }) {
				p.reportFault(c.Kind, Finding{Subject: Subject{Node: &id}, Title: p.titleOf(c.ForNode(id))})
			}
		case c.Kind.Phrase(1) != "":
			for _, id := range unreported(p, c.Partitions, func(s *Subject) *cluster.PartitionID { return s.Partition }) {
				p.reportFault(c.Kind, Finding{Subject: Subject{Partition: &id}})
			}
			for _, id := range unreported(p, c.Logs, func(s *Subject) *cluster.LogID { return s.Log }) {
				p.reportFault(c.Kind, Finding{Subject: Subject{Log: &id}})
			}
		case !slices.ContainsFunc(p.Findings, func(f Finding) bool { return f.isAbout(&c) }):
			p.reportFault(c.Kind, Finding{Subject: Subject{Part: string(c.Kind)}, Title: p.titleOf(c)})
		}
	}
}

// unreported returns those of ids that are not the subject of a finding of the pass. idOf selects
// the part of a subject to compare.
func unreported[ID ~uint32](p *Pass, ids []ID, idOf func(*Subject) *ID) []ID {
	reported := make(map[ID]bool)
	for i := range p.Findings {
		if id := idOf(&p.Findings[i].Subject); id != nil {
			reported[*id] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(ids), func(id ID) bool { return reported[id] })
}

func (p *Pass) titleOf(c health.Condition) string {
	return strings.TrimSuffix(p.Health.Describe(c).String(), ".")
}

// reportFault completes and reports f, which is about a condition of the given kind and has no
// details.
func (p *Pass) reportFault(kind health.Kind, f Finding) {
	f.Severity = p.rule.Reports[kind]
	f.Actions = actions.List{{Kind: actions.Inspect, Command: message.New("restate-lint explain {}", p.rule.ID)}}
	f.Observed, f.Expected = "condition: "+string(kind), "no such condition"
	nodes := p.Snapshot.EffectiveMetadata().Nodes
	switch {
	case f.Subject.Node != nil && nodes.Get(*f.Subject.Node) != nil:
		node := nodes.Get(*f.Subject.Node)
		f.Pos, f.Subject.NodeName = node.Pos, node.Name
	case len(p.Snapshot.Documents) > 0:
		f.Pos = DocumentPos(cmp.Or(p.Snapshot.Document(documents.NodesConfig), p.Snapshot.Documents[0]))
	case len(p.Snapshot.Gaps) > 0:
		f.Pos = text.Position{File: p.Snapshot.Gaps[0].Source}
	case p.Snapshot.Manifest != nil && p.Snapshot.Manifest.Source != nil:
		f.Pos = p.Snapshot.Manifest.Source.Pos(0, "")
	}
	p.ReportAs(Predicate{kind.Phrase(1), kind.Phrase(2)}, f)
}
