package analyze

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/condition"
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
	Kind        ChangeKind     `json:"kind"`
	Fingerprint string         `json:"fingerprint"`
	Severity    rules.Severity `json:"severity"`
	Title       string         `json:"title"`
	// Finding is the newer one, if there are two.
	Finding *rules.Finding `json:"-"`
}

// Compare says what changed from one picture to another. A fact that one of them lacks did not change.
func Compare(before, after *Picture) *Difference {
	d := &Difference{Events: []Event{}, Findings: []FindingChange{}, Unseen: []string{}}
	totals, unseen := make(map[string]int), make(map[string]bool)
	changes := make(map[factKey][]FactChange)
	names := slices.Collect(maps.Keys(before.Facts))
	for name := range after.Facts {
		if before.Facts[name] == nil {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, inOrder)
	nodes := sameRelease(before, after)
	for _, name := range names {
		kind, id, _ := strings.Cut(name, " ")
		totals[kind]++
		was, is := before.Facts[name], after.Facts[name]
		if kind == "setting" {
			key := factKey{kind, ofAll}
			from, to := settingChange(was, is, nodes)
			if from == "" || to == "" {
				key.name = ""
			}
			if from+to != "" {
				changes[key] = append(changes[key], FactChange{id, from, to})
			}
			continue
		}
		switch {
		case was == nil && before.Lacks(name):
			changes[factKey{kind, ""}] = append(changes[factKey{kind, ""}], FactChange{id, "", "there"})
		case is == nil && after.Lacks(name):
			changes[factKey{kind, ""}] = append(changes[factKey{kind, ""}], FactChange{id, "there", ""})
		case is == nil:
			unseen[kind] = true
		}
		for _, fact := range slices.SortedFunc(maps.Keys(was), inOrder) {
			key, value := keyOf(kind, fact), was[fact]
			if now, known := is[fact]; known && now != value {
				changes[key] = append(changes[key], FactChange{id, value, now})
			} else if !known && is != nil && lasts(kind, fact) && fact != byConfiguration && !after.onTheirWay(fact) {
				unseen[kind+" "+fact] = true
			}
		}
	}
	for _, fact := range facts {
		if before.onTheirWay(fact.name) || after.onTheirWay(fact.name) {
			fact.weight = Usual
		}
		d.Events = append(d.Events, fact.events(changes[factKey{fact.kind, fact.name}], totals[fact.kind])...)
	}
	slices.SortStableFunc(d.Events, func(a, b Event) int { return slices.Index(weights, a.Weight) - slices.Index(weights, b.Weight) })
	d.Unseen = slices.AppendSeq(d.Unseen, maps.Keys(unseen))
	slices.Sort(d.Unseen)
	d.addFindings(before, after)
	d.Headline = anotherCluster(before.Facts["cluster"], after.Facts["cluster"])
	return d
}

// anotherCluster says so if the fingerprint changed, or the name where nothing has the fingerprint: no cluster gets another one. A server that finds an
// empty volume makes a new cluster.
func anotherCluster(before, after Facts) string {
	was, is := before["fingerprint"], after["fingerprint"]
	name, newName := before["name"], after["name"]
	switch {
	case (was == "" || is == "") && name != "" && newName != "" && name != newName:
		return "This is another cluster: its name differs."
	case was == "" || is == "" || was == is:
		return ""
	case after["services"] == "0" && before["services"] != "0":
		return "This is a new, empty cluster. The old data is on the old volume: do not delete it."
	}
	return "This is another cluster: its fingerprint differs."
}

// sameRelease are the nodes that said their settings both times, and ran the same release: another one has other defaults.
func sameRelease(before, after *Picture) (nodes []string) {
	now := strings.Fields(after.Facts["cluster"]["settings"])
	for _, id := range strings.Fields(before.Facts["cluster"]["settings"]) {
		if slices.Contains(now, id) && before.Facts["node "+id]["release"] == after.Facts["node "+id]["release"] {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// settingChange says how a setting differs on some nodes: "200" and "50", or "200 on N1" and "50 on N1". Both are empty if it does not.
func settingChange(before, after Facts, nodes []string) (was, is string) {
	on := func(f Facts, node string) string { return cmp.Or(f[node], f[ofAll]) }
	changed := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return on(before, node) == on(after, node) })
	said := func(f Facts) (value string) {
		for i, node := range changed {
			if this := snapshots.Untrusted(shown(on(f, node))).String(); i == 0 {
				value = this
			} else if this != value {
				value = "different"
			}
		}
		if value != "" && len(changed) < len(nodes) {
			value += " on " + strings.Join(changed, ", ")
		}
		return value
	}
	return said(before), said(after)
}

// shown is a value as people may see it.
func shown(value string) string {
	text, _, secret := strings.Cut(value, hidden)
	if secret && text == "" {
		return "(secret)"
	}
	return text
}

// Lacks reports whether the picture shows that an entity does not exist.
func (p *Picture) Lacks(name string) bool {
	kind, _, _ := strings.Cut(name, " ")
	return p.Facts[name] == nil && p.Facts["cluster"][kind+"s"] != ""
}

// Any reports whether anything is known to be different that a healthy cluster does not do by itself.
func (d *Difference) Any() bool {
	return len(d.Findings) > 0 || slices.ContainsFunc(d.Events, func(e Event) bool { return e.Counts() })
}

// Of are the findings that changed in one way.
func (d *Difference) Of(kind ChangeKind) (findings []rules.Finding) {
	for _, c := range d.Findings {
		if c.Kind == kind {
			findings = append(findings, *c.Finding)
		}
	}
	return findings
}

// leavesOpen reports whether the rule of a finding could not decide, about something that still exists.
func (p *Picture) leavesOpen(f *rules.Finding) bool {
	path := f.Subject.Path()
	return p.outcomes[f.Rule].State == Undecided && (len(path) == 0 || !p.Lacks(path[0].Kind+" "+path[0].Name))
}

func (d *Difference) addFindings(before, after *Picture) {
	was := make(map[string]*rules.Finding)
	for i := range before.Findings {
		was[before.Findings[i].Fingerprint] = &before.Findings[i]
	}
	add := func(kind ChangeKind, f *rules.Finding) {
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

// inOrder has numbered names as people count: "node N2" before "node N10".
func inOrder(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }

// With is the picture with other facts and findings, by the same rules.
func (p *Picture) With(facts map[string]Facts, findings []rules.Finding) *Picture {
	return &Picture{facts, findings, p.outcomes, p.restarting}
}

// onTheirWay reports whether a fact is about the copies of partitions while a node restarts: they are back in a minute.
func (p *Picture) onTheirWay(fact string) bool { return p.restarting && fact == "replicas" }

// Lasting is the picture without what changes by itself.
func (p *Picture) Lasting() *Picture {
	lasting := p.With(make(map[string]Facts), p.Findings)
	for name, facts := range p.Facts {
		kind, _, _ := strings.Cut(name, " ")
		kept := make(Facts)
		for fact, value := range facts {
			if lasts(kind, fact) && !p.onTheirWay(fact) {
				kept[fact] = shown(value) // not even the hash of a secret is committed
			}
		}
		if len(kept) > 0 || lasts("cluster", kind+"s") { // where they are counted, each is there
			lasting.Facts[name] = kept
		}
	}
	return lasting
}

// weight is how much a finding counts: 0 if it is suppressed or not there.
func weight(f *rules.Finding) int {
	if f == nil || f.Suppressed != nil {
		return 0
	}
	return int(f.Severity)
}

// A Diff says what happened to a cluster between two captures.
type Diff struct {
	Heading
	// Since is the name of the first capture. Heading is about the second one.
	Since  snapshots.Untrusted  `json:"since"`
	Before *condition.Condition `json:"before"`
	After  *condition.Condition `json:"after"`
	// Services are those of the second capture.
	Services []ServiceDescription `json:"services,omitzero"`
	*Difference
}

// NewDiff compares two results.
func NewDiff(version string, before, after *Result) *Diff {
	return &Diff{NewHeading(version, after.Snapshot), before.Name, before.Condition, after.Condition, describeServices(after.Snapshot), Compare(PictureOf(before), PictureOf(after))}
}
