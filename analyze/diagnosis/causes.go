package diagnosis

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"restate-lint/analyze"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// maxCauses is the largest number of causes that one explanation records for a finding.
const maxCauses = 16

// A sharedExplanation is an explanation with the ids of all rules that declare it.
type sharedExplanation struct {
	lint.Explanation
	causes []string
	// onlyByMembers are the causes that declare it with lint.Explanation.OnlyByMembers.
	onlyByMembers []string
}

// collectExplanations merges the equal explanations of rules. The causes of each are in descending
// order of priority, then of id. That order decides which findings are recorded when there are more
// than maxCauses.
func collectExplanations(rules []*lint.Rule) (shared []sharedExplanation) {
	rules = slices.SortedFunc(slices.Values(rules), func(a, b *lint.Rule) int {
		return cmp.Or(cmp.Compare(b.Urgency.Priority, a.Urgency.Priority), cmp.Compare(b.ID, a.ID))
	})
	for _, rule := range rules {
		for _, declared := range rule.Explains {
			i := slices.IndexFunc(shared, func(e sharedExplanation) bool {
				return e.Link == declared.Link && slices.Equal(e.Effects, declared.Effects)
			})
			if i < 0 {
				i = len(shared)
				shared = append(shared, sharedExplanation{Explanation: declared})
			}
			shared[i].causes = append(shared[i].causes, rule.ID)
			if declared.OnlyByMembers {
				shared[i].onlyByMembers = append(shared[i].onlyByMembers, rule.ID)
			}
		}
	}
	return shared
}

// Causes maps each of the given findings to the findings that cause it, according to the
// explanations that the rules declare in lint.Rule.Explains. Each finding must come from one of the
// given rules.
func (m model) Causes(rules []*lint.Rule, findings []*lint.Finding) analyze.CauseMap {
	linked := make(analyze.CauseMap)
	if m.Evidence().Capture.Nodes == nil || len(findings) < 2 {
		return linked
	}
	scenarios := m.Evidence().Scenarios()
	byRule := make(map[string][]*lint.Finding)
	for _, f := range findings {
		byRule[f.Rule] = append(byRule[f.Rule], f)
	}
	findingsOf := func(ids []string) (causes []*lint.Finding) {
		for _, id := range ids {
			causes = append(causes, byRule[id]...)
		}
		return causes
	}
	withFindings := lists.Filter(rules, func(rule *lint.Rule) bool { return byRule[rule.ID] != nil })
	for _, explanation := range collectExplanations(withFindings) {
		causes := slices.DeleteFunc(findingsOf(explanation.causes), func(f *lint.Finding) bool {
			return explainsNothing(f) || !f.IsAboutMember() && slices.Contains(explanation.onlyByMembers, f.Rule)
		})
		effects := findingsOf(explanation.Effects)
		if len(causes) == 0 || len(effects) == 0 {
			continue
		}
		if explanation.Link == lint.FixedByRepair {
			linkByRepair(linked, scenarios, rules, causes[:min(len(causes), maxCauses)], effects)
		} else {
			linkByKey(linked, scenarios, explanation.Link, causes, effects)
		}
	}
	return linked
}

// linkByKey adds to each effect the causes with which it shares one of its linkKeys.
func linkByKey(m analyze.CauseMap, scenarios sim.Scenarios, link lint.Link, causes, effects []*lint.Finding) {
	causesByKey := make(map[any][]*lint.Finding)
	for _, cause := range causes {
		for _, key := range linkKeys(scenarios, cause, link) {
			if len(causesByKey[key]) < maxCauses {
				causesByKey[key] = append(causesByKey[key], cause)
			}
		}
	}
	for _, effect := range effects {
		for _, key := range linkKeys(scenarios, effect, link) {
			m[effect] = append(m[effect], causesByKey[key]...)
		}
	}
}

// explainsNothing reports whether f must not be treated as the cause of other findings. That is so
// if f is only suspected, because it would take on the severity of its effects. It is also so if f
// is about a member whose segments are all below the trim point, because no node reads those
// segments.
func explainsNothing(f *lint.Finding) bool {
	return f.Fault.IsSuspected || f.AwaitsTrim()
}

// linkKeys returns the comparable values, such as node ids or log ids, by which link matches the
// finding. A cause explains an effect if the two share a key.
func linkKeys(scenarios sim.Scenarios, finding *lint.Finding, link lint.Link) []any {
	capture := scenarios[0].Evidence().Capture
	switch link {
	case lint.SameCluster:
		return []any{lint.SameCluster}
	case lint.SamePosition:
		return positionKeys(finding)
	case lint.SameNode:
		return nodeKeys(capture.Logs, finding)
	case lint.SameAddress:
		if id := finding.Subject.Node; id != nil && capture.Nodes.Get(*id) != nil {
			return []any{capture.Nodes.Get(*id).Address}
		}
	case lint.SameDocument:
		if kind := documentOf(finding); kind != "" {
			return []any{kind}
		}
	case lint.RejectedWrite:
		log := logOf(capture.Snapshot, &finding.Subject)
		isRejected := log != nil && capture.RejectedWrite(*log) != nil
		isRefusal := finding.Subject.Document == string(documents.NodesConfig) && capture.RefusedWrite() != nil
		if isRejected || isRefusal || finding.Subject.Document == string(documents.BifrostConfig) {
			return []any{lint.RejectedWrite}
		}
	case lint.SameLog:
		return logKeys(capture.Snapshot, finding)
	case lint.SameWritableLog:
		if log := logOf(capture.Snapshot, &finding.Subject); log != nil && mayBeWritable(scenarios, *log) {
			return []any{*log}
		}
	case lint.SameUnwritableLog:
		if log := logOf(capture.Snapshot, &finding.Subject); log != nil && !mayBeWritable(scenarios, *log) {
			return []any{*log}
		}
	}
	return nil
}

// positionKeys returns the positions of finding and of its evidence, reduced to file and pointer.
func positionKeys(finding *lint.Finding) (keys []any) {
	for _, related := range finding.Evidence {
		keys = append(keys, text.Position{File: related.Pos.File, Pointer: related.Pos.Pointer})
	}
	return append(keys, text.Position{File: finding.Pos.File, Pointer: finding.Pos.Pointer})
}

// nodeKeys returns the node ids by which lint.SameNode matches finding. If the subject of the
// finding is a node, that is the only key. Otherwise the keys are its MissingNodes and the members
// of the segments that it affects.
func nodeKeys(logs *snapshots.Logs, finding *lint.Finding) (keys []any) {
	if id := finding.Subject.Node; id != nil {
		return []any{*id}
	}
	for _, id := range finding.MissingNodes {
		keys = append(keys, id)
	}
	if finding.Affected.Unit == lint.SegmentUnit {
		for _, id := range nodesetMembers(logs, finding.Affected) {
			keys = append(keys, id)
		}
	}
	return keys
}

// logKeys returns the logs of the segments that finding affects, or else the log of its subject.
func logKeys(snapshot *snapshots.Snapshot, finding *lint.Finding) (keys []any) {
	if finding.Affected.Unit == lint.SegmentUnit {
		for log := range finding.Affected.Logs().Elements {
			keys = append(keys, cluster.LogID(log.First))
		}
		return keys
	}
	if log := logOf(snapshot, &finding.Subject); log != nil {
		return []any{*log}
	}
	return nil
}

// logOf returns the id of the log that the subject's partition reads. If the subject has no
// partition that is in the partition table, it returns subject.Log, which may be nil.
func logOf(snapshot *snapshots.Snapshot, subject *lint.Subject) *cluster.LogID {
	if subject.Partition != nil {
		if partition := snapshot.Partitions.Get(*subject.Partition); partition != nil {
			return &partition.Log
		}
	}
	return subject.Log
}

// documentOf returns the document that defines the subject of finding, or "" if there is none.
func documentOf(finding *lint.Finding) documents.Kind {
	switch subject := &finding.Subject; {
	case subject.Document != "":
		return documents.Kind(subject.Document)
	case subject.Log != nil, finding.Affected.Unit == lint.SegmentUnit:
		return documents.BifrostConfig
	case subject.Partition != nil:
		return documents.PartitionTable
	case subject.Node != nil:
		return documents.NodesConfig
	}
	return ""
}

// nodesetMembers returns the distinct members of the nodesets of a set of segments, in ascending
// order.
func nodesetMembers(logs *snapshots.Logs, segments lint.Set) []cluster.NodeID {
	members := make(map[cluster.NodeID]bool)
	for log := range logs.All() {
		for i := range log.Segments {
			segment := &log.Segments[i]
			if segment.Placement != nil && segments.Find(&lint.Subject{Log: &log.ID, Segment: &segment.Index}) != nil {
				for _, id := range segment.Placement.Nodeset {
					members[id] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(members))
}

// linkByRepair records in m, for each effect, the causes whose simulated repair resolves that
// effect. A cause is recorded if its repair alone is sufficient, or if the repair of all other
// causes is insufficient.
//
// If no cause meets either test, for example when any two of four dead servers must return, all
// causes are recorded. In that case, the findings about absent nodeset members are left out if
// repairing the other causes is enough.
func linkByRepair(m analyze.CauseMap, scenarios sim.Scenarios, rules []*lint.Rule, causes, effects []*lint.Finding) {
	allRepaired := scenarios.AfterRepair(combinedRepair(rules, causes...))
	var onlyRepaired, othersRepaired []sim.Scenarios
	for i := range causes {
		onlyRepaired = append(onlyRepaired, scenarios.AfterRepair(combinedRepair(rules, causes[i])))
		others := slices.Concat(causes[:i], causes[i+1:])
		othersRepaired = append(othersRepaired, scenarios.AfterRepair(combinedRepair(rules, others...)))
	}
	present := lists.Filter(causes, func(f *lint.Finding) bool { return !f.IsAboutMember() })
	presentRepaired := sync.OnceValue(func() sim.Scenarios {
		return scenarios.AfterRepair(combinedRepair(rules, present...))
	})
	for _, effect := range effects {
		if mayBeAvailable(scenarios, effect) || !mayBeAvailable(allRepaired, effect) {
			continue
		}
		var decisive []*lint.Finding
		for i, f := range causes {
			if mayBeAvailable(onlyRepaired[i], effect) || !mayBeAvailable(othersRepaired[i], effect) {
				decisive = append(decisive, f)
			}
		}
		switch {
		case len(decisive) > 0:
		case mayBeAvailable(presentRepaired(), effect):
			decisive = present
		default:
			decisive = causes
		}
		m[effect] = append(m[effect], decisive...)
	}
}

// combinedRepair returns the change to the simulated cluster that resolves all the given findings.
func combinedRepair(rules []*lint.Rule, findings ...*lint.Finding) *lint.Repair {
	repair := new(lint.Repair)
	for _, f := range findings {
		if simulate := analyze.FindRule(rules, f.Rule).SimulateRepair; simulate != nil {
			simulate(f, repair)
		} else if f.Subject.Node != nil {
			repair.Nodes = append(repair.Nodes, *f.Subject.Node)
		}
	}
	return repair
}

// mayBeAvailable reports whether the part of the cluster that the finding f is about may work in at
// least one of the scenarios. An unknown result counts as true. What has to work depends on the
// subject of f:
//   - A log must be writable.
//   - A partition must serve requests.
//   - A replica must be able to read its next record (see sim.StrandedReplica).
//   - For the log metadata, it must be possible to place a new segment.
//   - For the partition table, it must be possible to place new replicas.
//   - For any other subject, the metadata store must have a quorum.
func mayBeAvailable(scenarios sim.Scenarios, f *lint.Finding) bool {
	return scenarios.Unanimous(func(scenario *sim.Scenario) sim.Tristate {
		switch subject := &f.Subject; {
		case subject.Log != nil:
			return scenario.LogWritable(*subject.Log)
		case subject.Partition != nil && subject.Node != nil: // a replica
			if scenario.Evidence().PartitionState(*subject.Partition).StrandedOn(*subject.Node) != nil {
				return sim.No
			}
			return sim.Unknown
		case subject.Partition != nil:
			return scenario.PartitionAvailable(*subject.Partition)
		case subject.Document == string(documents.BifrostConfig):
			return scenario.CanPlaceSegment()
		case subject.Document == string(documents.PartitionTable):
			return scenario.CanPlaceReplicas()
		}
		return scenario.HasMetadataQuorum()
	}) != sim.No
}

func mayBeWritable(scenarios sim.Scenarios, id cluster.LogID) bool {
	return scenarios.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(id) }) != sim.No
}
