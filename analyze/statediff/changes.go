package statediff

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/upgrade"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Difference lists the changes between two states of a cluster.
type Difference struct {
	// IdentityWarning is a sentence that warns that the two states belong to different clusters. It
	// is empty otherwise.
	IdentityWarning string          `json:"identity_warning,omitempty"`
	Events          []Event         `json:"events"`
	Findings        []FindingChange `json:"findings"`
	// NoLongerCaptured names the kinds of facts, such as "partition replicas", that only the
	// earlier state has. It is unknown whether they changed.
	NoLongerCaptured []string `json:"no_longer_captured"`
}

// A ChangeKind classifies how a finding differs between two states.
type ChangeKind string

// The kinds of finding changes, in display order.
const (
	FindingNew       ChangeKind = "new"
	FindingEscalated ChangeKind = "escalated" // more severe than before, or no longer suppressed
	// found now; the rule was undecided before, so the problem may be older
	FindingNewlyVisible ChangeKind = "newly-visible"
	FindingDowngraded   ChangeKind = "downgraded" // less severe than before, or newly suppressed
	// no longer found, but the rule is undecided now, so the problem may persist
	FindingUndecided ChangeKind = "undecided"
	// no longer found, but the cluster got worse, so a more severe problem may have replaced it
	FindingSuperseded ChangeKind = "superseded"
	FindingResolved   ChangeKind = "resolved"
)

// ChangeKinds lists every ChangeKind in display order.
var ChangeKinds = []ChangeKind{
	FindingNew, FindingEscalated, FindingNewlyVisible, FindingDowngraded, FindingUndecided, FindingSuperseded, FindingResolved,
}

var changeKindLabels = map[ChangeKind]string{
	FindingNew:          "new",
	FindingEscalated:    "more severe",
	FindingNewlyVisible: "newly visible",
	FindingDowngraded:   "less severe",
	FindingUndecided:    "undecided",
	FindingSuperseded:   "superseded",
	FindingResolved:     "resolved",
}

// Label returns the kind as it appears in text output, such as "more severe".
func (k ChangeKind) Label() string { return changeKindLabels[k] }

// IsDisappearance reports whether the kind describes a finding that only the earlier state has.
func (k ChangeKind) IsDisappearance() bool {
	return k == FindingUndecided || k == FindingSuperseded || k == FindingResolved
}

// A FindingChange is a finding that occurs in only one of two states, or in both with different
// severity or suppression.
type FindingChange struct {
	Kind        ChangeKind    `json:"kind"`
	Fingerprint string        `json:"fingerprint"`
	Severity    lint.Severity `json:"severity"`
	Title       string        `json:"title"`
	// Finding is the finding from the later state, or from the earlier state if the later one lacks
	// it.
	Finding *lint.Finding `json:"-"`
}

// IsRegression reports whether the finding is unsuppressed, and is new or more severe than before.
func (c FindingChange) IsRegression() bool {
	return (c.Kind == FindingNew || c.Kind == FindingEscalated) && c.Finding.Suppressed == nil
}

// Compare returns the changes from before to after, the most significant events first. A fact that
// is missing from either state does not count as changed.
func Compare(before, after *State) *Difference {
	totals, unseen := make(map[string]int), make(map[string]bool)
	changes := make(map[[2]string][]*FactChange) // keyed by entity kind and fact name
	changed := func(e analyze.Entity, fact string, oldFacts, newFacts analyze.FactValue) {
		changes[[2]string{e.Kind, fact}] = append(changes[[2]string{e.Kind, fact}], &FactChange{e.Name, e.ID, oldFacts, newFacts})
	}
	entities := slices.AppendSeq(slices.Collect(maps.Keys(before.Facts)), maps.Keys(after.Facts))
	slices.SortFunc(entities, func(a, b analyze.Entity) int { // numeric order: N2 before N10
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), len(a.Name)-len(b.Name), cmp.Compare(a.Name, b.Name))
	})
	nodes, present := comparableNodes(before, after), analyze.FactValue{Text: "there"}
	for _, e := range slices.Compact(entities) {
		totals[e.Kind]++
		oldFacts, newFacts := before.Facts[e], after.Facts[e]
		switch {
		case e.Kind == "setting":
			if from, to := settingChange(oldFacts, newFacts, nodes); from.Text != "" && to.Text != "" {
				changed(e, uniformValueFact, from, to)
			} else if from.Text != to.Text {
				changed(e, "", from, to)
			}
			continue
		case oldFacts == nil && before.IsKnownAbsent(e):
			changed(e, "", analyze.FactValue{}, present)
		case newFacts == nil && after.IsKnownAbsent(e):
			changed(e, "", present, analyze.FactValue{})
		case newFacts == nil:
			unseen[e.Kind] = true
		}
		for fact, value := range oldFacts {
			if now, known := newFacts[fact]; known && !now.Equal(value) {
				changed(e, fact, value, now)
			} else if !known && newFacts != nil && isDurableFact(e.Kind, fact) && fact != configuredServiceFact &&
				!after.isTransientFact(fact) {
				unseen[e.Kind+" "+fact] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(before.Chains)) {
		edits := [2]string{"log", "nodes of segment"}
		changes[edits] = append(changes[edits], editedSegments(before.Chains[id], after.Chains[id])...)
	}
	d := &Difference{Events: []Event{}, Findings: []FindingChange{}, NoLongerCaptured: analyze.OrEmpty(slices.Sorted(maps.Keys(unseen)))}
	for _, fact := range factSpecs {
		if before.isTransientFact(fact.name) || after.isTransientFact(fact.name) {
			fact.significance = SignificanceRoutine
		}
		d.Events = append(d.Events, fact.groupIntoEvents(changes[[2]string{fact.kind, fact.name}], totals[fact.kind])...)
	}
	slices.SortStableFunc(d.Events, func(a, b Event) int {
		return slices.Index(significanceOrder, a.Significance) - slices.Index(significanceOrder, b.Significance)
	})
	d.addFindings(before, after)
	d.IdentityWarning = identityWarning(before.Facts[analyze.WholeCluster], after.Facts[analyze.WholeCluster])
	if d.IdentityWarning == "" {
		d.addLostFeatures(before.storedNodes, after.storedNodes)
	}
	return d
}

// addLostFeatures adds a finding if the cluster lost features. No rule can report that, because a
// single capture does not show it. Either argument may be nil.
func (d *Difference) addLostFeatures(before, after *snapshots.NodesConfiguration) {
	if before == nil || after == nil {
		return
	}
	if f := upgrade.LostFeaturesFinding(before, after); f != nil {
		d.Findings = slices.Insert(d.Findings, 0, FindingChange{FindingNew, f.Fingerprint, f.Severity, f.Title, f})
	}
}

// editedSegments returns a change for each segment whose nodeset differs between two versions of a
// log. after may be nil.
func editedSegments(before, after *snapshots.Log) (changes []*FactChange) {
	log := analyze.NumberedEntity("log", before.ID)
	oldPlacements, newPlacements := segmentPlacements(before), segmentPlacements(after)
	var last [2]*snapshots.Placement // consecutive segments often share a placement
	var change *FactChange
	for _, index := range slices.Sorted(maps.Keys(oldPlacements)) {
		pair := [2]*snapshots.Placement{oldPlacements[index], newPlacements[index]}
		if pair[1] == nil || slices.Equal(pair[0].Nodeset, pair[1].Nodeset) {
			continue
		}
		if pair != last {
			last, change = pair, &FactChange{log.Name, log.ID, analyze.NodeSetValue(pair[0].Nodeset), analyze.NodeSetValue(pair[1].Nodeset)}
		}
		if !change.Before.Equal(change.After) {
			changes = append(changes, change)
		}
	}
	return changes
}

// identityWarning returns a warning if the cluster fingerprints differ or, without both
// fingerprints, the names do. A cluster never changes its fingerprint, but a server that starts on
// an empty volume creates a new cluster. It returns "" if nothing indicates a different cluster.
func identityWarning(before, after analyze.Facts) string {
	oldFingerprint, newFingerprint := before["fingerprint"].Text, after["fingerprint"].Text
	name, newName := before["name"].Text, after["name"].Text
	switch {
	case (oldFingerprint == "" || newFingerprint == "") && name != "" && newName != "" && name != newName:
		return "This is a different cluster: the cluster name differs."
	case oldFingerprint == "" || newFingerprint == "" || oldFingerprint == newFingerprint:
		return ""
	case after["services"].Text == "0" && before["services"].Text != "0":
		return "This is a new, empty cluster. Do not delete the old volume: it holds the data of the old cluster."
	}
	return "This is a different cluster: the cluster fingerprint differs."
}

// comparableNodes returns the nodes that reported their settings in both states and ran the same
// release. Settings are not compared across releases, because the defaults differ.
func comparableNodes(before, after *State) []cluster.NodeID {
	return slices.DeleteFunc(slices.Clone(before.Facts[analyze.WholeCluster]["settings"].Nodes), func(id cluster.NodeID) bool {
		node := analyze.NumberedEntity("node", id)
		return !slices.Contains(after.Facts[analyze.WholeCluster]["settings"].Nodes, id) ||
			!before.Facts[node]["release"].Equal(after.Facts[node]["release"])
	})
}

// settingChange returns the old and new value of a setting on the nodes where it changed: "200" and
// "50", or "200 on N1" and "50 on N1" if only some of nodes changed. Both values are empty if none
// did.
func settingChange(before, after analyze.Facts, nodes []cluster.NodeID) (oldValue, newValue analyze.FactValue) {
	valueOn := func(f analyze.Facts, node cluster.NodeID) analyze.FactValue {
		if own := f[node.String()]; own.Text != "" {
			return own
		}
		return f[uniformValueFact]
	}
	changed := slices.DeleteFunc(slices.Clone(nodes), func(node cluster.NodeID) bool {
		return valueOn(before, node).Equal(valueOn(after, node))
	})
	summarize := func(f analyze.Facts) (value analyze.FactValue) {
		for i, node := range changed {
			if this := text.Untrusted(valueOn(f, node).Text).String(); i == 0 {
				value.Text = this
			} else if this != value.Text {
				value.Text = "different"
			}
		}
		if value.Text != "" && len(changed) < len(nodes) {
			value.ChangedOn = changed
		}
		return value
	}
	return summarize(before), summarize(after)
}

// IsKnownAbsent reports whether the state proves that e does not exist: all entities of its kind
// were captured, and e is not among them.
func (state *State) IsKnownAbsent(e analyze.Entity) bool {
	return state.Facts[e] == nil && state.Facts[analyze.WholeCluster][e.Kind+"s"].Text != ""
}

// HasChanges reports whether any finding changed or any event occurred beyond the routine activity
// of a healthy cluster.
func (d *Difference) HasChanges() bool {
	return len(d.Findings) > 0 || slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.Significance == SignificanceDurable || e.Significance == SignificanceManual
	})
}

// FindingsOfKind returns the findings whose change is of the given kind.
func (d *Difference) FindingsOfKind(kind ChangeKind) (findings []lint.Finding) {
	for _, c := range d.Findings {
		if c.Kind == kind {
			findings = append(findings, *c.Finding)
		}
	}
	return findings
}

// isUndecidedFor reports whether the rule of f is undecided in this state while the subject of f
// may still exist.
func (state *State) isUndecidedFor(f *lint.Finding) bool {
	return state.outcomes[f.Rule].State == analyze.Undecided && !state.IsKnownAbsent(outermostEntity(f))
}

// outermostEntity returns the log, partition, deployment or node that f is about, or else the whole
// cluster.
func outermostEntity(f *lint.Finding) analyze.Entity {
	switch s := &f.Subject; {
	case s.Log != nil:
		return analyze.NumberedEntity("log", *s.Log)
	case s.Partition != nil:
		return analyze.NumberedEntity("partition", *s.Partition)
	case s.Deployment != "":
		return analyze.NamedEntity("deployment", s.Deployment)
	case s.Node != nil && s.Document == "":
		return analyze.NumberedEntity("node", *s.Node)
	}
	return analyze.WholeCluster
}

func (d *Difference) addFindings(before, after *State) {
	unmatched := make(map[string]*lint.Finding)
	for i := range before.Findings {
		unmatched[before.Findings[i].Fingerprint] = &before.Findings[i]
	}
	add := func(kind ChangeKind, f *lint.Finding) {
		d.Findings = append(d.Findings, FindingChange{kind, f.Fingerprint, f.Severity, f.Title, f})
	}
	for i := range after.Findings {
		f := &after.Findings[i]
		old := unmatched[f.Fingerprint]
		delete(unmatched, f.Fingerprint)
		switch delta := effectiveSeverity(f) - effectiveSeverity(old); {
		case old == nil && before.isUndecidedFor(f):
			add(FindingNewlyVisible, f)
		case old == nil:
			add(FindingNew, f)
		case delta > 0:
			add(FindingEscalated, f)
		case delta < 0:
			add(FindingDowngraded, f)
		}
	}
	isSuperseded := d.supersededTest()
	for i := range before.Findings {
		f := &before.Findings[i]
		switch _, ran := after.outcomes[f.Rule]; {
		case unmatched[f.Fingerprint] == nil: // the finding is in both states
		// an undecided rule does not prove that the problem is resolved
		case after.isUndecidedFor(f):
			add(FindingUndecided, f)
		case !ran && after.outcomes != nil: // a rule that did not run resolves nothing
		case isSuperseded(f):
			add(FindingSuperseded, f)
		default:
			add(FindingResolved, f)
		}
	}
	slices.SortStableFunc(d.Findings, func(a, b FindingChange) int {
		return cmp.Or(slices.Index(ChangeKinds, a.Kind)-slices.Index(ChangeKinds, b.Kind), -cmp.Compare(a.Severity, b.Severity))
	})
}

// supersededTest returns a function that reports whether a finding may have disappeared only
// because of the regressions in d. Many rules report nothing once a worse fault is present: a node
// that lost its log data is no longer reported after it was removed too early. Worse health or a
// new error can hide any finding. Another regression can replace only a finding that is not more
// severe, about the same node, log, partition or deployment.
func (d *Difference) supersededTest() func(*lint.Finding) bool {
	hidesAny, worstByEntity := d.HealthGotWorse(), make(map[analyze.Entity]lint.Severity)
	for _, c := range d.Findings {
		if c.IsRegression() {
			entity := outermostEntity(c.Finding)
			worstByEntity[entity] = max(worstByEntity[entity], c.Severity)
			hidesAny = hidesAny || c.Severity == lint.Error
		}
	}
	delete(worstByEntity, analyze.WholeCluster)
	return func(f *lint.Finding) bool { return hidesAny || worstByEntity[outermostEntity(f)] >= f.Severity }
}

// HealthGotWorse reports whether the availability of the cluster or the safety of its data
// deteriorated.
func (d *Difference) HealthGotWorse() bool {
	badness := map[string]int{
		string(health.Degraded): 1, string(health.Outage): 2,
		string(health.AtRisk): 1, string(health.Lost): 2,
	}
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.Kind == "health" && badness[e.Entities[0].After.Text] > badness[e.Entities[0].Before.Text]
	})
}

// WithContents returns a state with the given facts and findings and the receiver's rule outcomes.
// The result has no Chains.
func (state *State) WithContents(facts map[analyze.Entity]analyze.Facts, findings []lint.Finding) *State {
	return &State{Facts: facts, Findings: findings, outcomes: state.outcomes, recentRestart: state.recentRestart}
}

// isTransientFact reports whether fact is a replica set captured just after a node restarted.
// Replicas move back within about a minute.
func (state *State) isTransientFact(fact string) bool {
	return state.recentRestart && fact == "replicas"
}

// DurableState returns a copy of the state with only the facts of SignificanceDurable. Golden files
// store this subset.
func (state *State) DurableState() *State {
	lasting := state.WithContents(make(map[analyze.Entity]analyze.Facts), state.Findings)
	for e, facts := range state.Facts {
		kept := make(analyze.Facts)
		for fact, value := range facts {
			if isDurableFact(e.Kind, fact) && !state.isTransientFact(fact) {
				// golden files are committed, so drop even the hash of a secret
				value.SecretHash = 0
				kept[fact] = value
			}
		}
		// if the number of these entities is durable, so is the existence of each
		if len(kept) > 0 || isDurableFact("cluster", e.Kind+"s") {
			lasting.Facts[e] = kept
		}
	}
	return lasting
}

// effectiveSeverity returns the severity of f as an integer, or 0 if f is nil or suppressed.
func effectiveSeverity(f *lint.Finding) int {
	if f == nil || f.Suppressed != nil {
		return 0
	}
	return int(f.Severity)
}

// A Diff is the result of the diff command: the status of a cluster in two captures and the changes
// between them.
type Diff struct {
	analyze.Header
	// BeforeName is the name of the earlier capture. The embedded header describes the later one.
	BeforeName text.Untrusted         `json:"before_name"`
	Before     *remediation.Diagnosis `json:"before"`
	After      *remediation.Diagnosis `json:"after"`
	// BeforeVerdict and AfterVerdict are the verdicts of the two checks, for human-readable output.
	BeforeVerdict analyze.Verdict `json:"-"`
	AfterVerdict  analyze.Verdict `json:"-"`
	// Services are the services registered in the later capture.
	Services []analyze.ServiceDescription `json:"services,omitzero"`
	*Difference
}

// NewDiff compares the check results of two captures. version is the version of restate-lint, for
// the report header.
func NewDiff(version string, before, after *analyze.Result) *Diff {
	return &Diff{analyze.NewHeader(version, after.Snapshot), before.Name, before.Health, after.Health, before.Verdict, after.Verdict,
		analyze.DescribeServices(after.Snapshot), Compare(StateOf(before), StateOf(after))}
}
