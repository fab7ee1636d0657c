package statediff

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Difference is how one picture of a cluster differs from another.
type Difference struct {
	// Headline says that the second picture is of another cluster; empty otherwise.
	Headline string          `json:"headline,omitempty"`
	Events   []Event         `json:"events"`
	Findings []FindingChange `json:"findings"`
	// Unseen is what only the first picture shows: "partition replicas". Nobody knows whether it changed.
	Unseen []string `json:"no_longer_captured"`
}

// A ChangeKind is what happened to a finding.
type ChangeKind string

// The kinds of changes, in the order in which they are listed.
const (
	New    ChangeKind = "new"
	Graver ChangeKind = "graver" // a higher severity, or not suppressed any more
	Seen   ChangeKind = "seen"   // its rule lacked evidence before: it may be older
	Milder ChangeKind = "milder" // a lower severity, or suppressed now
	Unseen ChangeKind = "unseen" // its rule lacks evidence now: it may still hold
	Gone   ChangeKind = "gone"
)

// ChangeKinds are all kinds.
var ChangeKinds = []ChangeKind{New, Graver, Seen, Milder, Unseen, Gone}

// A FindingChange is a finding that only one picture has, or both with another weight.
type FindingChange struct {
	Kind        ChangeKind    `json:"kind"`
	Fingerprint string        `json:"fingerprint"`
	Severity    lint.Severity `json:"severity"`
	Title       string        `json:"title"`
	// Finding is the newer one, if there are two.
	Finding *lint.Finding `json:"-"`
}

// Compare says what changed from one picture to another. A fact that one of them lacks did not change.
func Compare(before, after *State) *Difference {
	totals, unseen := make(map[string]int), make(map[string]bool)
	changes := make(map[[2]string][]*FactChange) // by kind and fact
	changed := func(e analyze.Entity, fact string, was, is analyze.Value) {
		changes[[2]string{e.Kind, fact}] = append(changes[[2]string{e.Kind, fact}], &FactChange{e.Name, e.ID, was, is})
	}
	entities := slices.AppendSeq(slices.Collect(maps.Keys(before.Facts)), maps.Keys(after.Facts))
	slices.SortFunc(entities, func(a, b analyze.Entity) int { // as people count: N2 before N10
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
	})
	nodes, there := sameRelease(before, after), analyze.Value{Text: "there"}
	for _, e := range slices.Compact(entities) {
		totals[e.Kind]++
		was, is := before.Facts[e], after.Facts[e]
		switch {
		case e.Kind == "setting":
			if from, to := settingChange(was, is, nodes); from.Text != "" && to.Text != "" {
				changed(e, ofAll, from, to)
			} else if from.Text != to.Text {
				changed(e, "", from, to)
			}
			continue
		case was == nil && before.Lacks(e):
			changed(e, "", analyze.Value{}, there)
		case is == nil && after.Lacks(e):
			changed(e, "", there, analyze.Value{})
		case is == nil:
			unseen[e.Kind] = true
		}
		for fact, value := range was {
			if now, known := is[fact]; known && !now.Same(value) {
				changed(e, fact, value, now)
			} else if !known && is != nil && lasts(e.Kind, fact) && fact != byConfiguration && !after.onTheirWay(fact) {
				unseen[e.Kind+" "+fact] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(before.Chains)) {
		edits := [2]string{"log", "nodes of segment"}
		changes[edits] = append(changes[edits], editedSegments(before.Chains[id], after.Chains[id])...)
	}
	d := &Difference{Events: []Event{}, Findings: []FindingChange{}, Unseen: analyze.OrEmpty(slices.Sorted(maps.Keys(unseen)))}
	for _, fact := range facts {
		if before.onTheirWay(fact.name) || after.onTheirWay(fact.name) {
			fact.weight = Usual
		}
		d.Events = append(d.Events, fact.events(changes[[2]string{fact.kind, fact.name}], totals[fact.kind])...)
	}
	slices.SortStableFunc(d.Events, func(a, b Event) int { return slices.Index(weights, a.Weight) - slices.Index(weights, b.Weight) })
	d.addFindings(before, after)
	d.Headline = anotherCluster(before.Facts[analyze.WholeCluster], after.Facts[analyze.WholeCluster])
	return d
}

// editedSegments has a change for each segment of a log that has other nodes afterwards.
func editedSegments(before, after *snapshots.Log) (changes []*FactChange) {
	log := analyze.NumberedEntity("log", before.ID)
	was, is := placements(before), placements(after)
	var last [2]*snapshots.Placement // many segments in a row share theirs
	var change *FactChange
	for _, index := range slices.Sorted(maps.Keys(was)) {
		pair := [2]*snapshots.Placement{was[index], is[index]}
		if pair[1] == nil || slices.Equal(pair[0].Nodeset, pair[1].Nodeset) {
			continue
		}
		if pair != last {
			last, change = pair, &FactChange{log.Name, log.ID, analyze.NodeSet(pair[0].Nodeset), analyze.NodeSet(pair[1].Nodeset)}
		}
		if !change.Before.Same(change.After) {
			changes = append(changes, change)
		}
	}
	return changes
}

// anotherCluster says so if the fingerprint changed, or the name where nothing has the fingerprint: no cluster gets another one. A server that finds an
// empty volume makes a new cluster.
func anotherCluster(before, after analyze.Facts) string {
	was, is := before["fingerprint"].Text, after["fingerprint"].Text
	name, newName := before["name"].Text, after["name"].Text
	switch {
	case (was == "" || is == "") && name != "" && newName != "" && name != newName:
		return "This is another cluster: its name differs."
	case was == "" || is == "" || was == is:
		return ""
	case after["services"].Text == "0" && before["services"].Text != "0":
		return "This is a new, empty cluster. The old data is on the old volume: do not delete it."
	}
	return "This is another cluster: its fingerprint differs."
}

// sameRelease are the nodes that said their settings both times, and ran the same release: another one has other defaults.
func sameRelease(before, after *State) []cluster.NodeID {
	return slices.DeleteFunc(slices.Clone(before.Facts[analyze.WholeCluster]["settings"].Nodes), func(id cluster.NodeID) bool {
		node := analyze.NumberedEntity("node", id)
		return !slices.Contains(after.Facts[analyze.WholeCluster]["settings"].Nodes, id) || !before.Facts[node]["release"].Same(after.Facts[node]["release"])
	})
}

// settingChange says how a setting differs on some nodes: "200" and "50", or "200 on N1" and "50 on N1". Both are empty if it does not.
func settingChange(before, after analyze.Facts, nodes []cluster.NodeID) (was, is analyze.Value) {
	on := func(f analyze.Facts, node cluster.NodeID) analyze.Value {
		if own := f[node.String()]; own.Text != "" {
			return own
		}
		return f[ofAll]
	}
	changed := slices.DeleteFunc(slices.Clone(nodes), func(node cluster.NodeID) bool { return on(before, node).Same(on(after, node)) })
	said := func(f analyze.Facts) (value analyze.Value) {
		for i, node := range changed {
			if this := text.Untrusted(on(f, node).Text).String(); i == 0 {
				value.Text = this
			} else if this != value.Text {
				value.Text = "different"
			}
		}
		if value.Text != "" && len(changed) < len(nodes) {
			value.On = changed
		}
		return value
	}
	return said(before), said(after)
}

// Lacks reports whether the picture shows that an entity does not exist.
func (p *State) Lacks(e analyze.Entity) bool {
	return p.Facts[e] == nil && p.Facts[analyze.WholeCluster][e.Kind+"s"].Text != ""
}

// Any reports whether anything is known to be different that a healthy cluster does not do by itself.
func (d *Difference) Any() bool {
	return len(d.Findings) > 0 || slices.ContainsFunc(d.Events, func(e Event) bool { return e.Weight == Lasting || e.Weight == Change })
}

// Of are the findings that changed in one way.
func (d *Difference) Of(kind ChangeKind) (findings []lint.Finding) {
	for _, c := range d.Findings {
		if c.Kind == kind {
			findings = append(findings, *c.Finding)
		}
	}
	return findings
}

// leavesOpen reports whether the rule of a finding could not decide, about something that still exists.
func (p *State) leavesOpen(f *lint.Finding) bool {
	about := analyze.WholeCluster
	switch s := &f.Subject; {
	case s.Log != nil:
		about = analyze.NumberedEntity("log", *s.Log)
	case s.Partition != nil:
		about = analyze.NumberedEntity("partition", *s.Partition)
	case s.Deployment != "":
		about = analyze.NamedEntity("deployment", s.Deployment)
	case s.Node != nil && s.Document == "":
		about = analyze.NumberedEntity("node", *s.Node)
	}
	return p.outcomes[f.Rule].State == analyze.Undecided && !p.Lacks(about)
}

func (d *Difference) addFindings(before, after *State) {
	was := make(map[string]*lint.Finding)
	for i := range before.Findings {
		was[before.Findings[i].Fingerprint] = &before.Findings[i]
	}
	add := func(kind ChangeKind, f *lint.Finding) {
		d.Findings = append(d.Findings, FindingChange{kind, f.Fingerprint, f.Severity, f.Title, f})
	}
	for i := range after.Findings {
		f := &after.Findings[i]
		old := was[f.Fingerprint]
		delete(was, f.Fingerprint)
		switch more := weight(f) - weight(old); {
		case old == nil && before.leavesOpen(f):
			add(Seen, f)
		case old == nil:
			add(New, f)
		case more > 0:
			add(Graver, f)
		case more < 0:
			add(Milder, f)
		}
	}
	for i := range before.Findings {
		f := &before.Findings[i]
		switch _, ran := after.outcomes[f.Rule]; {
		case was[f.Fingerprint] == nil: // is in both
		case after.leavesOpen(f): // a rule that cannot decide solves nothing
			add(Unseen, f)
		case ran || after.outcomes == nil: // nothing is known of what another set of rules found
			add(Gone, f)
		}
	}
	slices.SortStableFunc(d.Findings, func(a, b FindingChange) int {
		return cmp.Or(slices.Index(ChangeKinds, a.Kind)-slices.Index(ChangeKinds, b.Kind), -cmp.Compare(a.Severity, b.Severity))
	})
}

// With is the picture with other facts and findings, by the same rules.
func (p *State) With(facts map[analyze.Entity]analyze.Facts, findings []lint.Finding) *State {
	return &State{Facts: facts, Findings: findings, outcomes: p.outcomes, restarting: p.restarting}
}

// onTheirWay reports whether a fact is about the copies of partitions while a node restarts: they are back in a minute.
func (p *State) onTheirWay(fact string) bool { return p.restarting && fact == "replicas" }

// Lasting is the picture without what changes by itself.
func (p *State) Lasting() *State {
	lasting := p.With(make(map[analyze.Entity]analyze.Facts), p.Findings)
	for e, facts := range p.Facts {
		kept := make(analyze.Facts)
		for fact, value := range facts {
			if lasts(e.Kind, fact) && !p.onTheirWay(fact) {
				value.Secret = 0 // not even the hash of a secret is committed
				kept[fact] = value
			}
		}
		if len(kept) > 0 || lasts("cluster", e.Kind+"s") { // where they are counted, each is there
			lasting.Facts[e] = kept
		}
	}
	return lasting
}

// weight is how much a finding counts: 0 if it is suppressed or not there.
func weight(f *lint.Finding) int {
	if f == nil || f.Suppressed != nil {
		return 0
	}
	return int(f.Severity)
}

// A Diff says what happened to a cluster between two captures.
type Diff struct {
	analyze.Heading
	// BeforeName is the name of the first capture. Heading is about the second one.
	BeforeName text.Untrusted         `json:"since"`
	Before     *remediation.Diagnosis `json:"before"`
	After      *remediation.Diagnosis `json:"after"`
	// Services are those of the second capture.
	Services []analyze.ServiceDescription `json:"services,omitzero"`
	*Difference
}

// NewDiff compares two results.
func NewDiff(version string, before, after *analyze.Result) *Diff {
	return &Diff{analyze.NewHeading(version, after.Snapshot), before.Name, before.Condition, after.Condition, analyze.DescribeServices(after.Snapshot), Compare(StateOf(before), StateOf(after))}
}
