package analyze

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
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
				i, shared = len(shared), append(shared, sharedExplanation{Explanation: declared})
			}
			shared[i].causes = append(shared[i].causes, rule.ID)
		}
	}
	return shared
}

// findRule returns the rule with the given id, or nil.
func findRule(rules []*lint.Rule, id string) *lint.Rule {
	if i := slices.IndexFunc(rules, func(rule *lint.Rule) bool { return rule.ID == id }); i >= 0 {
		return rules[i]
	}
	return nil
}

// linkCauses fills in CausedBy of every finding, from the explanations that rules declare. Each
// finding must come from one of the rules, and must already have its fingerprint.
func linkCauses(e *sim.Evidence, rules []*lint.Rule, findings []lint.Finding) {
	if e.Snapshot.Nodes == nil || len(findings) < 2 {
		return
	}
	now := e.Scenarios()
	byRule := make(map[string][]*lint.Finding)
	for i := range findings {
		byRule[findings[i].Rule] = append(byRule[findings[i].Rule], &findings[i])
	}
	of := func(ids []string) (found []*lint.Finding) {
		for _, id := range ids {
			found = append(found, byRule[id]...)
		}
		return found
	}
	for _, c := range collectExplanations(rules) {
		found, effects := of(c.causes), of(c.Effects)
		if len(found) == 0 || len(effects) == 0 {
			continue
		}
		if c.Link == lint.FixedByRepair {
			repair(now, rules, found[:min(len(found), maxCauses)], effects)
			continue
		}
		about := make(map[any][]string)
		for _, f := range found {
			for _, it := range things(now, f, c.Link) {
				if len(about[it]) < maxCauses {
					about[it] = append(about[it], f.Fingerprint)
				}
			}
		}
		for _, f := range effects {
			for _, it := range things(now, f, c.Link) {
				f.CausedBy = append(f.CausedBy, about[it]...)
			}
		}
	}
	for i := range findings {
		slices.Sort(findings[i].CausedBy)
		findings[i].CausedBy = slices.Compact(findings[i].CausedBy)
	}
}

// things are those of one kind that a finding is about.
func things(now sim.Scenarios, f *lint.Finding, what lint.Link) (list []any) {
	s, subject := now[0].Evidence().Snapshot, &f.Subject
	log := subject.Log
	if subject.Partition != nil && s.Partitions.Get(*subject.Partition) != nil {
		log = &s.Partitions.Get(*subject.Partition).Log
	}
	switch {
	case what == lint.SameCluster:
		return []any{lint.SameCluster}
	case what == lint.SamePosition:
		for _, related := range slices.Concat(f.Related, []lint.Related{{At: f.At}}) {
			list = append(list, text.Position{File: related.At.File, Pointer: related.At.Pointer})
		}
	case what == lint.SameNode && subject.Node != nil:
		return []any{*subject.Node}
	case what == lint.SameAddress && subject.Node != nil && s.Nodes.Get(*subject.Node) != nil:
		return []any{s.Nodes.Get(*subject.Node).Address}
	case what == lint.SameNode && subject.Segment != nil:
		for _, id := range nodeset(s.Logs.Get(*log), *subject.Segment) {
			list = append(list, id)
		}
	case what == lint.SameDocument && subject.Document != "":
		return []any{documents.Kind(subject.Document)}
	case what == lint.SameDocument && subject.Log != nil:
		return []any{documents.BifrostConfig}
	case what == lint.SameDocument && subject.Partition != nil:
		return []any{documents.PartitionTable}
	case what == lint.SameDocument && subject.Node != nil:
		return []any{documents.NodesConfig}
	case log != nil && (what == lint.SameLog || what == lint.SameUnwritableLog && !writes(now, *log) || what == lint.SameWritableLog && writes(now, *log)):
		return []any{*log}
	}
	return list
}

// nodeset is that of a segment; nil where it is not known.
func nodeset(log *snapshots.Log, index cluster.SegmentIndex) []cluster.NodeID {
	if log == nil {
		return nil
	}
	i := slices.IndexFunc(log.Segments, func(s snapshots.Segment) bool { return s.Index == index })
	if i < 0 || log.Segments[i].Placement == nil {
		return nil
	}
	return log.Segments[i].Placement.Nodeset
}

// repair finds the causes without which the effects are gone. A cause counts if its repair is enough, or if the others are not enough without it.
// Where neither holds for any of them, all count: of four dead servers, two have to return.
func repair(now sim.Scenarios, rules []*lint.Rule, found, effects []*lint.Finding) {
	all := now.After(combinedRepair(rules, found...))
	var alone, without []sim.Scenarios
	for i := range found {
		alone = append(alone, now.After(combinedRepair(rules, found[i])))
		without = append(without, now.After(combinedRepair(rules, slices.Concat(found[:i], found[i+1:])...)))
	}
	for _, effect := range effects {
		if works(now, effect) || !works(all, effect) {
			continue
		}
		var some, every []string
		for i, f := range found {
			every = append(every, f.Fingerprint)
			if works(alone[i], effect) || !works(without[i], effect) {
				some = append(some, f.Fingerprint)
			}
		}
		if len(some) == 0 {
			some = every
		}
		effect.CausedBy = append(effect.CausedBy, some...)
	}
}

// combinedRepair returns the change to the simulated cluster that resolves all the given findings.
func combinedRepair(rules []*lint.Rule, findings ...*lint.Finding) *sim.Repair {
	repair := new(sim.Repair)
	for _, f := range findings {
		if f.Subject.Node != nil {
			repair.Nodes = append(repair.Nodes, *f.Subject.Node)
		}
		if f.Subject.Partition != nil {
			repair.Unfrozen = append(repair.Unfrozen, *f.Subject.Partition)
		}
		if simulate := findRule(rules, f.Rule).SimulateRepair; simulate != nil {
			simulate(f, repair)
		}
	}
	return repair
}

// works reports whether what a finding is about works in some world.
func works(in sim.Scenarios, f *lint.Finding) bool {
	return in.Unanimous(func(w *sim.Scenario) sim.Tristate {
		switch s := &f.Subject; {
		case s.Log != nil:
			return w.LogWritable(*s.Log)
		case s.Partition != nil:
			return w.PartitionAvailable(*s.Partition)
		case s.Document == string(documents.BifrostConfig):
			return w.CanPlaceSegment()
		case s.Document == string(documents.PartitionTable):
			return w.CanPlaceReplicas()
		}
		return w.HasMetadataQuorum()
	}) != sim.No
}

func writes(now sim.Scenarios, id cluster.LogID) bool {
	return now.Unanimous(func(w *sim.Scenario) sim.Tristate { return w.LogWritable(id) }) != sim.No
}

// A Problem is a cause with everything that it explains.
type Problem struct {
	// Causes are the findings of one rule that no other finding explains. There is at least one. Notes that cause nothing are a problem of their own,
	// and so are settings that need different changes.
	Causes []*lint.Finding
	// Effects are the findings that they explain. Other problems may explain them as well.
	Effects  []*lint.Finding
	Severity lint.Severity
	// Outage is true when one of them says that something stopped.
	Outage bool
}

// Rule is the id of the rule that found the cause.
func (p *Problem) Rule() string { return p.Causes[0].Rule }

// Findings are the causes, then the effects.
func (p *Problem) Findings() []*lint.Finding { return slices.Concat(p.Causes, p.Effects) }

// Problems puts each finding that counts below its causes, as far as these are not suppressed, the most urgent problem first.
func (r *Result) Problems() (problems []*Problem) {
	effects := make(effectsOf)
	for i := range r.Findings {
		for _, cause := range r.Findings[i].CausedBy {
			effects[cause] = append(effects[cause], &r.Findings[i])
		}
	}
	type group struct {
		rule string
		idle bool   // notes that cause nothing: nobody has to read them
		todo string // what to do about a setting
	}
	place := make(map[*lint.Finding]int)
	counting, groups := slices.Collect(r.Unsuppressed), make(map[group][]*lint.Finding)
	explained := effects.follow(counting)
	for i, f := range counting {
		place[f] = i
		of := group{rule: f.Rule, idle: f.Severity == lint.Note && len(effects[f.Fingerprint]) == 0}
		if f.Subject.Document == "restate.toml" && len(f.Steps) > 0 {
			of.todo = f.Steps[0].Do.Key()
		}
		if !explained[f] {
			groups[of] = append(groups[of], f)
		}
	}
	for _, causes := range groups {
		explained := slices.SortedFunc(maps.Keys(effects.follow(causes)), func(a, b *lint.Finding) int { return place[a] - place[b] })
		p := &Problem{Causes: causes, Effects: slices.DeleteFunc(explained, func(f *lint.Finding) bool { return f.Suppressed != nil })}
		for _, f := range p.Findings() {
			p.Severity = max(p.Severity, f.Severity)
			p.Outage = p.Outage || f.Severity == lint.Error && f.Urgency.Outage
		}
		problems = append(problems, p)
	}
	slices.SortFunc(problems, func(a, b *Problem) int {
		return cmp.Or(truth(b.Outage)-truth(a.Outage), -cmp.Compare(a.Severity, b.Severity),
			-cmp.Compare(a.Causes[0].Urgency.Priority, b.Causes[0].Urgency.Priority), cmp.Compare(a.Rule(), b.Rule()),
			cmp.Compare(a.Causes[0].Fingerprint, b.Causes[0].Fingerprint))
	})
	return problems
}

// effectsOf has the findings that each fingerprint explains.
type effectsOf map[string][]*lint.Finding

// follow marks what some findings explain, and what that explains in turn.
func (effects effectsOf) follow(from []*lint.Finding) map[*lint.Finding]bool {
	marks := make(map[*lint.Finding]bool)
	for next := slices.Clone(from); len(next) > 0; next = next[1:] {
		for _, f := range effects[next[0].Fingerprint] {
			if !marks[f] {
				marks[f], next = true, append(next, f)
			}
		}
	}
	return marks
}
