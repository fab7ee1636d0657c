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

// causes says which findings explain which: those of the rules on the left cause those on the right if both are about the same thing. No rule
// explains itself, not even through others, but for a log and its partition: see theStoppedLog.
var causes = []struct {
	rules   []string
	same    causeLink
	effects []string
}{
	{lostNodes, whatIsRepaired, []string{"metadata-quorum", "replication-unsatisfiable", "log-not-writable", "partition-not-working", "policy-frozen"}},
	{[]string{"metadata-quorum", "replication-unsatisfiable"}, whatIsRepaired, []string{"log-not-writable", "partition-not-working"}},
	{[]string{"policy-frozen"}, whatIsRepaired, []string{"partition-not-working"}},
	{[]string{"log-server-data-loss", "removed-too-early", "node-name-conflict", "ghost-node", "advertised-address-unreachable", "node-impaired"}, theNode, []string{"node-dead"}},
	{[]string{"advertised-address-unreachable"}, theNode, []string{"node-impaired"}},
	{[]string{"node-dead"}, theCluster, []string{"log-trim-blocked"}},
	{[]string{"duplicate-address"}, theAddress, []string{"node-dead", "ghost-node"}},
	{[]string{"role-missing"}, theCluster, []string{"single-point-of-failure"}},
	{lostNodes, theNode, []string{"nodeset-removed-node", "nodeset-unknown-node", "segment-under-replicated", "role-state-mismatch"}},
	{[]string{"log-not-writable"}, theStoppedLog, []string{"partition-not-working"}},
	{[]string{"partition-not-working"}, theClosedLog, []string{"log-not-writable"}},
	{[]string{"schema-unreadable"}, theCluster, []string{"partition-not-working", "log-not-writable", "replica-not-ready"}},
	{[]string{"partition-without-log"}, theLog, []string{"partition-not-working"}},
	{[]string{"policy-frozen"}, thePlace, []string{"replication-drift"}},
	{[]string{"snapshot-unusable"}, theLog, []string{"trim-gap"}},
	{[]string{"trim-gap", "snapshot-unusable", "log-not-trimmed"}, theLog, []string{"replica-not-ready"}},
	{[]string{"key-ranges-broken"}, theLog, []string{"snapshot-unusable"}},
	{[]string{"metadata-corrupt", "key-ranges-broken"}, theDocument, []string{"metadata-views-differ"}},
	{[]string{"replication-unsatisfiable"}, theDocument, []string{"replication-drift"}},
	{[]string{"segment-under-replicated"}, theLog, []string{"log-not-trimmed"}},
	{[]string{"no-snapshot-repository"}, theCluster, []string{"log-not-trimmed"}},
}

// lostNodes are the rules about nodes that do not do their part.
var lostNodes = []string{"node-dead", "log-server-data-loss", "removed-too-early", "unknown-node", "drain-incomplete", "node-impaired"}

// A causeLink is what a cause and its effect are both about.
type causeLink int

const (
	theCluster causeLink = iota
	theNode              // or a segment that lists it
	theAddress           // of the node
	theLog               // or its partition
	theDocument
	thePlace // in a document; the effect may name it as related
	// A partition stops without its log. The leader of the partition opens a log that is merely closed.
	theStoppedLog
	theClosedLog
	// The effect is gone when the causes are repaired.
	whatIsRepaired
)

// mostCauses bounds the causes that are named for one finding.
const mostCauses = 16

func explain(e *sim.Evidence, findings []lint.Finding) {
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
	for _, c := range causes {
		found, effects := of(c.rules), of(c.effects)
		if len(found) == 0 || len(effects) == 0 {
			continue
		}
		if c.same == whatIsRepaired {
			repair(now, found[:min(len(found), mostCauses)], effects)
			continue
		}
		about := make(map[any][]string)
		for _, f := range found {
			for _, it := range things(now, f, c.same) {
				if len(about[it]) < mostCauses {
					about[it] = append(about[it], f.Fingerprint)
				}
			}
		}
		for _, f := range effects {
			for _, it := range things(now, f, c.same) {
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
func things(now sim.Scenarios, f *lint.Finding, what causeLink) (list []any) {
	s, subject := now[0].Evidence().Snapshot, &f.Subject
	log := subject.Log
	if subject.Partition != nil && s.Partitions.Get(*subject.Partition) != nil {
		log = &s.Partitions.Get(*subject.Partition).Log
	}
	switch {
	case what == theCluster:
		return []any{theCluster}
	case what == thePlace:
		for _, related := range slices.Concat(f.Related, []lint.Related{{At: f.At}}) {
			list = append(list, text.Position{File: related.At.File, Pointer: related.At.Pointer})
		}
	case what == theNode && subject.Node != nil:
		return []any{*subject.Node}
	case what == theAddress && subject.Node != nil && s.Nodes.Get(*subject.Node) != nil:
		return []any{s.Nodes.Get(*subject.Node).Address}
	case what == theNode && subject.Segment != nil:
		for _, id := range nodeset(s.Logs.Get(*log), *subject.Segment) {
			list = append(list, id)
		}
	case what == theDocument && subject.Document != "":
		return []any{documents.Kind(subject.Document)}
	case what == theDocument && subject.Log != nil:
		return []any{documents.BifrostConfig}
	case what == theDocument && subject.Partition != nil:
		return []any{documents.PartitionTable}
	case what == theDocument && subject.Node != nil:
		return []any{documents.NodesConfig}
	case log != nil && (what == theLog || what == theStoppedLog && !writes(now, *log) || what == theClosedLog && writes(now, *log)):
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
func repair(now sim.Scenarios, found, effects []*lint.Finding) {
	all := now.After(repairOf(found...))
	var alone, without []sim.Scenarios
	for i := range found {
		alone = append(alone, now.After(repairOf(found[i])))
		without = append(without, now.After(repairOf(slices.Concat(found[:i], found[i+1:])...)))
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

func repairOf(findings ...*lint.Finding) *sim.Repair {
	repair := new(sim.Repair)
	for _, f := range findings {
		if f.Subject.Node != nil {
			repair.Nodes = append(repair.Nodes, *f.Subject.Node)
		}
		switch {
		case f.Rule == "metadata-quorum":
			repair.Majority = true
		case f.Subject.Partition != nil:
			repair.Unfrozen = append(repair.Unfrozen, *f.Subject.Partition)
		case f.Rule != "replication-unsatisfiable":
		case f.Subject.Document == string(documents.BifrostConfig):
			repair.LogReplication = true
		default:
			repair.PartitionReplication = true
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

// outages are the rules about what does not work.
var outages = []string{"metadata-quorum", "log-not-writable", "partition-not-working"}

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
			p.Outage = p.Outage || f.Severity == lint.Error && slices.Contains(outages, f.Rule)
		}
		problems = append(problems, p)
	}
	slices.SortFunc(problems, func(a, b *Problem) int {
		return cmp.Or(truth(b.Outage)-truth(a.Outage), -cmp.Compare(a.Severity, b.Severity), cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Rule(), b.Rule()),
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

// rank puts what happened to nodes before what is configured.
func rank(p *Problem) int {
	if i := slices.Index(lostNodes, p.Rule()); i >= 0 {
		return i
	}
	return len(lostNodes)
}
