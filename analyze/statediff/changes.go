package statediff

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/text"
)

// A Difference lists the changes between two states of a cluster.
type Difference struct {
	// IdentityWarning is a sentence that warns that the two states belong to different clusters. It
	// is empty otherwise.
	IdentityWarning string `json:"identity_warning,omitempty"`
	// Unchecked is nil unless a state was not checked, so that the absence of changes proves nothing.
	// Two partial exports are compared as far as they go.
	Unchecked *analyze.Unchecked `json:"unchecked,omitempty"`
	// LogsVanished is true if the later log metadata lacks a log of the earlier state. Restate never
	// deletes a log, so that metadata is damaged, outdated or from another cluster.
	LogsVanished bool            `json:"logs_vanished,omitempty"`
	Events       []Event         `json:"events"`
	Findings     []FindingChange `json:"-"`
	// NoLongerCaptured names the kinds of facts, such as "partition replicas", that only the
	// earlier state has. It is unknown whether they changed.
	NoLongerCaptured []string `json:"no_longer_captured"`
	// Dir is the directory of the later capture, with forward slashes, to which the positions of
	// findings are relative. The caller sets it. It is empty if unknown, and for an archive.
	Dir string `json:"-"`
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
			if from, to := settingChange(e, before, after, nodes); from.Text != "" && to.Text != "" {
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
		// An outage is a change even if the earlier state did not observe the service.
		if service := newFacts[serviceFact]; e == healthEntity && service.Text == "outage" &&
			oldFacts[serviceFact].Text == "" && len(before.Facts) > 0 {
			changed(e, serviceFact, analyze.FactValue{Text: "unknown"}, service)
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
	d.IdentityWarning = identityWarning(before.Facts[analyze.WholeCluster], after.Facts[analyze.WholeCluster])
	d.LogsVanished = slices.ContainsFunc(changes[[2]string{"log", ""}], func(c *FactChange) bool { return c.After.Text == "" })
	d.Unchecked = whyIncomparable(before, after)
	if !d.canShowRepair(after) {
		d.Events = slices.DeleteFunc(d.Events, func(e Event) bool { return e.healthDecline() < 0 })
	}
	if d.IdentityWarning == "" {
		d.addReusedIDs(before, after)
	}
	d.addFindings(before, after)
	d.addExamples(after)
	if d.IdentityWarning == "" {
		d.addLostFeatures(before.storedNodes, after.storedNodes)
	}
	return d
}

// IsDiscontinuous reports whether the later state cannot have evolved from the earlier one: it is
// that of another cluster, or logs have vanished.
func (d *Difference) IsDiscontinuous() bool { return d.IdentityWarning != "" || d.LogsVanished }

// canShowRepair reports whether the later state, after, can be evidence that anything got better.
func (d *Difference) canShowRepair(after *State) bool {
	return (d.Unchecked == nil || after.Unchecked == nil) && !d.IsDiscontinuous()
}

// whyIncomparable returns the value of Difference.Unchecked.
func whyIncomparable(before, after *State) *analyze.Unchecked {
	for _, cause := range []analyze.UncheckedCause{analyze.UnreadableInput, analyze.FailedExport} {
		for _, unchecked := range []*analyze.Unchecked{after.Unchecked, before.Unchecked} {
			if unchecked != nil && unchecked.Cause == cause {
				return unchecked
			}
		}
	}
	switch {
	case !before.hasNodesAndLogs():
		return nil
	case after.snapshot == nil && !after.hasNodesAndLogs(): // a stored report has no Unchecked
		return &analyze.Unchecked{Cause: analyze.PartialExport, Reason: "the report lacks the nodes or the logs"}
	}
	return after.Unchecked // an export that used to be complete may have lost a document
}

func (state *State) hasNodesAndLogs() bool {
	counts := state.Facts[analyze.WholeCluster]
	return counts["nodes"].Text != "" && counts["logs"].Text != ""
}

// addLostFeatures adds a finding if the cluster lost features. No rule can report that, because a
// single capture does not show it. Either argument may be nil.
func (d *Difference) addLostFeatures(before, after *snapshots.NodesConfiguration) {
	if before == nil || after == nil {
		return
	}
	if f := lostFeaturesFinding(before, after); f != nil {
		d.Findings = slices.Insert(d.Findings, 0, newChange(FindingNew, f))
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

// ResolvePositions fills in the line and column of every position in the changed findings. It
// returns the joined errors of reading their sources.
func (d *Difference) ResolvePositions() error {
	var positions []*text.Position
	for _, c := range d.Findings {
		if c.Finding != nil {
			positions = append(positions, analyze.FindingPositions(c.Finding)...)
		}
	}
	_, err := analyze.ResolvePositions(positions)
	return err
}

// FindingsOfKind returns the findings whose change is of the given kind.
func (d *Difference) FindingsOfKind(kind ChangeKind) (findings []Record) {
	for _, c := range d.Findings {
		if c.Kind == kind {
			findings = append(findings, c.Record)
		}
	}
	return findings
}

// IsOutage reports whether the later state is an outage, and the earlier one is not known to be.
func (d *Difference) IsOutage() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.Kind == healthEntity.Kind && e.Fact == serviceFact && e.Entities[0].After.Text == "outage"
	})
}

// HealthGotWorse reports whether the availability of the cluster or the safety of its data
// deteriorated.
func (d *Difference) HealthGotWorse() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool { return e.healthDecline() > 0 })
}

// healthRanks orders the states of availability and of data safety. All others have the best rank, 0.
var healthRanks = map[string]int{
	"degraded": 1, "outage": 2,
	"at-risk": 1, "lost": 2,
}

// healthDecline is positive if the event is a deterioration of availability or data safety,
// negative if it is an improvement, and otherwise 0.
func (e Event) healthDecline() int {
	if e.Kind != healthEntity.Kind {
		return 0
	}
	return healthRanks[e.Entities[0].After.Text] - healthRanks[e.Entities[0].Before.Text]
}

// WithContents returns a state with the given facts and findings and the receiver's capture and
// rule outcomes. The result has no Chains.
func (state *State) WithContents(facts map[analyze.Entity]analyze.Facts, findings []Record) *State {
	return &State{
		Facts: facts, Findings: findings, outcomes: state.outcomes, snapshot: state.snapshot, model: state.model,
		recentRestart: state.recentRestart, Unchecked: state.Unchecked,
	}
}

// isTransientFact reports whether fact is a replica set captured just after a node restarted.
// Replicas move back within about a minute.
func (state *State) isTransientFact(fact string) bool {
	return state.recentRestart && fact == "replicas"
}

// DurableState returns a copy of the state with only the facts of SignificanceDurable, and without
// the settings that have their release's default. Golden files store this subset.
func (state *State) DurableState() *State {
	lasting := state.WithContents(make(map[analyze.Entity]analyze.Facts), state.Findings)
	for e, facts := range state.Facts {
		kept := make(analyze.Facts)
		for fact, value := range facts {
			if isDurableFact(e.Kind, fact) && !state.isTransientFact(fact) && !state.isDefaultSetting(e, fact) {
				// golden files are committed, so drop even the hash of a secret
				value.SecretHash = 0
				kept[fact] = value
			}
		}
		// if the number of these entities is durable, so is the existence of each
		if len(kept) > 0 || e.Kind != "setting" && isDurableFact("cluster", e.Kind+"s") {
			lasting.Facts[e] = kept
		}
	}
	return lasting
}
