package statediff

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

func descriptions(d *Difference) []string {
	return lists.Map(d.Events, func(e Event) string { return e.Description })
}

func TestCompare_ReportsHealthOnlyWithEvidence(t *testing.T) {
	service := func(value HealthValue) edit { return fact("health", ServiceFact, string(value)) }
	available, outage, unknown := service(Available), service(Outage), service(Unknown)
	noFacts := func(state *State) { state.Facts = nil }
	renamed := fact("node N1", "name", "other")
	runComparisons(t, descriptions, []comparisonTest{
		{"recovery", edits{outage}, edits{available}, "service: outage → available"},
		{"recovery in older export", edits{outage}, edits{available, olderLogs}, ""},
		{"unknown in older export", edits{outage}, edits{unknown, olderLogs}, "service: outage → unknown"},
		{"no conclusion", edits{available}, nil, "service: available → unknown"},
		{"smaller capture", edits{available, fact("node N1", "liveness", "alive")}, nil, ""},
		{"larger capture", edits{fact("health", ConfiguredServiceFact, "available")}, edits{available}, ""},
		{"unchecked later", edits{available}, edits{unknown, unchecked}, ""},
		{"unchecked earlier", edits{unknown, unchecked}, edits{service(Degraded)}, ""},
		{"unchecked decline", edits{available}, edits{service(Degraded), unchecked}, "service: available → degraded"},
		{"unchecked outage", edits{unknown}, edits{outage, unchecked}, "service: unknown → outage"},
		{"first observed outage", nil, edits{outage}, "service: unknown → outage"},
		{"no earlier state", edits{noFacts}, edits{outage}, ""},
		{"replaced server", edits{outage, fact("health", ToleranceFact, "none")},
			edits{available, fact("health", ToleranceFact, "any one node"), renamed},
			"service: outage → available, name: first → other"},
		{"reused id", edits{fact("health", DataFact, "lost"), finding(removedRule, lint.Error, 2, 0)},
			edits{fact("health", DataFact, "safe"), fact("node N2", "name", "b")}, "joined the cluster"},
	})
}

func TestCompare_ReportsWhatSetsNewNodesApart(t *testing.T) {
	release := func(node, value string) edit { return fact("node "+node, "release", value) }
	location := func(node, value string) edit { return fact("node "+node, "location", value) }
	old, zoneA := release("N1", "1.7.12"), location("N1", "eu.a")
	const joined = "joined the cluster"
	runComparisons(t, descriptions, []comparisonTest{
		{"same release", edits{old}, edits{old, release("N2", "1.7.12")}, joined},
		{"other release", edits{old}, edits{old, release("N2", "1.8.1")},
			joined + ", joined with Restate 1.8.1 (earlier nodes: 1.7.12)"},
		{"during an upgrade", edits{old, release("N2", "1.8.1")},
			edits{old, release("N2", "1.8.1"), release("N3", "1.8.1")},
			joined + ", joined with Restate 1.8.1 (earlier nodes: 1.7.12, 1.8.1)"},
		{"no release reported", edits{old}, edits{old, release("N2", "unknown")}, joined},
		{"earlier releases not recorded", nil, edits{old, release("N2", "1.8.1")}, joined},
		{"no node joined", edits{old, release("N2", "1.8.1")}, edits{old, release("N2", "1.8.1")}, ""},
		{"node left", edits{old, release("N2", "1.8.1")}, edits{old}, "removed from the cluster"},
		{"same location", edits{zoneA}, edits{zoneA, location("N2", "eu.a")}, joined},
		{"other location", edits{zoneA}, edits{zoneA, location("N2", "eu.b")},
			joined + ", joined with location eu.b (earlier nodes: eu.a)"},
		{"location forgotten", edits{zoneA}, edits{zoneA, location("N2", analyze.NoneText)},
			joined + ", joined with location " + analyze.NoneText + " (earlier nodes: eu.a)"},
	})
}

func TestCompare_OmitsEventsOfOlderDocument(t *testing.T) {
	before := edits{fact("node N1", "liveness", "alive")}
	changed := func(more edit) edits {
		return edits{
			fact("node N1", "liveness", "dead"), fact("node N2", "name", "b"), hasLog(0), more,
		}
	}
	runComparisons(t, descriptions, []comparisonTest{
		{"nodes", before, changed(olderNodes), "went down, created"},
		{"logs", before, changed(olderLogs), "joined the cluster, went down"},
	})
}

func TestCompare_TellsClustersAndServersApart(t *testing.T) {
	name := func(value string) edit { return fact("cluster", "name", value) }
	fingerprint := func(value cluster.Fingerprint) edit { return fact("cluster", "fingerprint", fmt.Sprint(value)) }
	noServices := fact("cluster", "services", "all")
	generation := func(state *State) { state.nodeFacts(1).AddCounter("generation", 3) }
	for label, test := range map[string]struct {
		before, after edits
		warning       string
	}{
		"renamed":       {edits{name("a"), fingerprint(1)}, edits{name("b"), fingerprint(1)}, ""},
		"rounded":       {edits{fingerprint(1<<60 + 1)}, edits{fingerprint(1 << 60)}, ""},
		"first named":   {nil, edits{name("a"), fingerprint(1)}, ""},
		"identity lost": {edits{name("a"), fingerprint(1), generation}, nil, ""},
		"name":          {edits{name("a")}, edits{name("b"), fingerprint(1), olderLogs}, "name differs."},
		"both empty":    {edits{fingerprint(1), noServices}, edits{fingerprint(2), noServices}, "fingerprint differs."},
		"emptied":       {edits{fingerprint(1)}, edits{fingerprint(2), noServices}, "data of the old cluster."},
		"never stored":  {edits{fact("node N1", "storage", "provisioning")}, edits{fact("node N1", "name", "b")}, ""},
	} {
		t.Run(label, func(t *testing.T) {
			got := strings.Join(Compare(stateAfter(test.before...), stateAfter(test.after...)).warnings(), " ")
			if test.warning == "" && got != "" {
				t.Errorf("warnings() = %q, want none", got)
			}
			if !strings.HasSuffix(got, test.warning) {
				t.Errorf("warnings() = %q, want the suffix %q", got, test.warning)
			}
		})
	}
}

func TestCompare_ReportsChangedFingerprintUnlessRounded(t *testing.T) {
	fingerprint := func(value cluster.Fingerprint) edit { return fact("cluster", "fingerprint", fmt.Sprint(value)) }
	runComparisons(t, descriptions, []comparisonTest{
		{"redacted", edits{fact("cluster", "fingerprint", "[a]")}, edits{fact("cluster", "fingerprint", "[b]")},
			"fingerprint: [a] → [b]"},
		{"rounded", edits{fingerprint(1<<60 + 1)}, edits{fingerprint(1 << 60)}, ""},
	})
}

func TestCompare_ListsDurableFactsThatAreNoLongerCaptured(t *testing.T) {
	before := stateAfter(fact("node N1", "liveness", "alive"), fact("node N1", "address", "a"),
		fact("node N1", "release", "1.8.1"), fact("partition 0", "keys", "a"), fact("partition 1", "keys", "b"))
	want := []string{"node liveness", "node release", "partition"}
	if got := Compare(before, stateAfter()).NoLongerCaptured; !slices.Equal(got, want) {
		t.Errorf("NoLongerCaptured = %q, want %q", got, want)
	}
}

func TestCompare_TransientValueIsRoutine(t *testing.T) {
	transient := stateAfter()
	transient.nodeFacts(1)["storage"] = analyze.FactValue{Text: "read-only", Transient: true}
	for name, test := range map[string]struct {
		before, after *State
		wantEvents    int
	}{
		"appears":                       {stateAfter(), transient, 1},
		"vanishes":                      {transient, stateAfter(), 1},
		"appears in a durable state":    {stateAfter(), transient.DurableState(), 0},
		"vanishes from a durable state": {transient.DurableState(), stateAfter(), 0},
	} {
		t.Run(name, func(t *testing.T) {
			d := Compare(test.before, test.after)
			if len(d.Events) != test.wantEvents {
				t.Errorf("Events = %+v, want %d events", d.Events, test.wantEvents)
			}
			if d.HasChanges() {
				t.Error("HasChanges() = true, want false")
			}
		})
	}
}

func TestHasChanges_IgnoresOnlyRoutineAndGrowth(t *testing.T) {
	event := func(significance Significance) Difference {
		return Difference{Events: []Event{{Significance: significance}}}
	}
	for name, test := range map[string]struct {
		difference Difference
		want       bool
	}{
		"growth":  {event(SignificanceGrowth), false},
		"routine": {event(SignificanceRoutine), false},
		"manual":  {event(SignificanceManual), true},
		"durable": {event(SignificanceDurable), true},
		"finding": {Difference{Findings: []FindingChange{{}}}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := test.difference.HasChanges(); got != test.want {
				t.Errorf("HasChanges() = %t, want %t", got, test.want)
			}
		})
	}
}

func TestCompare_CoarsensLeaderMovesBeyondLimit(t *testing.T) {
	for _, test := range []struct {
		partitions     int
		from, to, want string
	}{ // "#" stands for the id of the partition
		{maxEventsPerFact, "N1", "N2#", "leader moved from N1 to N20"},
		{maxEventsPerFact + 1, "N1", "N2#", "leader moved from N1 to another node"},
		{maxEventsPerFact + 1, "N1#", "N2", "leader moved to N2"},
		{maxEventsPerFact + 1, "N1#", "N2#", "leader moved to another node"},
	} {
		t.Run(test.want, func(t *testing.T) {
			ledBy := func(pattern string) *State {
				state := stateAfter()
				for id := range test.partitions {
					fact(fmt.Sprint("partition ", id), "leader", strings.ReplaceAll(pattern, "#", fmt.Sprint(id)))(state)
				}
				return state
			}
			if got := descriptions(Compare(ledBy(test.from), ledBy(test.to))); got[0] != test.want {
				t.Errorf("the events are %q, want %q first", got, test.want)
			}
		})
	}
}

// secret gives N1 a secret value for the setting "a".
func secret(state *State) {
	state.Facts.Of(analyze.NamedEntity("setting", "a"))["N1"] = analyze.FactValue{Text: "x", SecretHash: 1}
}

func TestCompare_DescribesChangedFact(t *testing.T) {
	reporting, set := fact("cluster", ReportingNodesFact, "N1 N2"), fact("setting a", "N1", "x")
	replicas := func(nodes string) edits { return edits{fact("partition 0", "replicas", nodes)} }
	runComparisons(t, descriptions, []comparisonTest{
		{"setting added", edits{reporting}, edits{reporting, set}, "now set"},
		{"setting removed", edits{reporting, set}, edits{reporting}, "no longer set"},
		{"secret", edits{reporting, set}, edits{reporting, secret}, "changed on N1"},
		{"replica added", replicas("N1"), replicas("N1 N2"), "now also on N2"},
		{"data", edits{fact("health", DataFact, "safe")}, edits{fact("health", DataFact, "at-risk")},
			"data: no loss detected → at risk"},
	})
}

func TestDurableState_DropsHashOfSecret(t *testing.T) {
	durable := stateAfter(fact("cluster", ReportingNodesFact, "N1 N2"), secret).DurableState()
	want := analyze.FactValue{Text: "x"}
	if got := durable.Facts[analyze.NamedEntity("setting", "a")]["N1"]; !got.Equal(want) {
		t.Errorf("DurableState() has the value %#v, want %#v", got, want)
	}
}

func TestCompare_OrdersEventsBySignificance(t *testing.T) {
	counter := func(kind analyze.EntityKind, name string, value uint64) edit {
		return func(state *State) {
			state.Facts.Of(analyze.NumberedEntity(kind, cluster.NodeID(1))).AddCounter(name, value)
		}
	}
	trimmedTo := func(lsn cluster.LSN) edit {
		point := snapshots.TrimPoint{LSN: lsn, Report: new(snapshots.TrimReport)}
		log := &snapshots.Log{ID: 1, Segments: make([]snapshots.Segment, 1), TrimPoint: point}
		return func(state *State) { state.Chains = map[cluster.LogID]*snapshots.Log{1: log} }
	}
	low := edits{counter("node", "generation", 1), hasLog(1), trimmedTo(1)}
	high := edits{counter("node", "generation", 2), hasLog(1), trimmedTo(2)}
	runComparisons(t, descriptions, []comparisonTest{
		{"rise", low, append(high, hasLog(0)), "created, restarted, trimmed"},
		{"fall", high, low, "generation went backwards"}, // a node may forget a trim point
	})
}

func TestCompare_HealthEventsAreOnlyThoseOfHealth(t *testing.T) {
	for _, name := range []HealthValue{Outage, Unknown} {
		t.Run("node renamed to "+string(name), func(t *testing.T) {
			d := Compare(stateAfter(fact("health", ServiceFact, "outage")),
				stateAfter(fact("health", ServiceFact, "degraded"), fact("node N1", "name", string(name))))
			if d.IsOutage() {
				t.Errorf("IsOutage() = true for %q, want false", descriptions(d))
			}
			if d.HealthGotWorse() {
				t.Errorf("HealthGotWorse() = true for %q, want false", descriptions(d))
			}
			if d.HealthBecameUnknown() {
				t.Errorf("HealthBecameUnknown() = true for %q, want false", descriptions(d))
			}
		})
	}
}

func TestDifference_IsOutageOnlyIfObserved(t *testing.T) {
	configured := func(value string) *State { return stateAfter(fact("health", ConfiguredServiceFact, value)) }
	if Compare(configured("available"), configured("outage")).IsOutage() {
		t.Error("IsOutage() = true for an outage that was not observed, want false")
	}
}

func TestSegmentEdits_IgnoreOrderAndSealMarkers(t *testing.T) {
	shared := segmentOn(0, 1, 1, 2).Placement
	before := &snapshots.Log{Segments: []snapshots.Segment{
		{Index: 0, Placement: shared}, {Index: 1, Placement: shared}, {Index: 1, Kind: snapshots.SealMarker},
	}}
	after := &snapshots.Log{Segments: []snapshots.Segment{segmentOn(0, 1, 2, 1), segmentOn(1, 9, 1, 3)}}
	var got []string
	changes := make(factChanges)
	changes.addSegmentEdits(before, after)
	for _, change := range changes[factKey{analyze.LogEntity, editedNodesetFact}] {
		got = append(got, change.After.Text)
	}
	if want := []string{"N1 N3"}; !slices.Equal(got, want) {
		t.Errorf("addSegmentEdits() added the new nodesets %q, want %q", got, want)
	}
}

func TestSegmentEdits_Decisions(t *testing.T) {
	const replication, sequencer = editedReplicationFact, editedSequencerFact
	type segment = snapshots.Segment
	moved := func(s *segment) { s.Sequencer.ID, s.Placement.Replication.Node = 2, 2 }
	for name, test := range map[string]struct {
		edit func(was, now *segment)
		want []string
	}{
		"unchanged":                      {func(_, _ *segment) {}, nil},
		"another replication":            {func(_, now *segment) { now.Placement.Replication.Node = 2 }, []string{replication}},
		"copies in zones":                {func(_, now *segment) { now.Placement.Replication.Zone = 1 }, []string{replication}},
		"another sequencer":              {func(_, now *segment) { now.Sequencer.ID = 2 }, []string{sequencer}},
		"another generation":             {func(_, now *segment) { now.Sequencer.Generation = 2 }, []string{sequencer}},
		"both":                           {func(_, now *segment) { moved(now) }, []string{replication, sequencer}},
		"an empty segment was replaced":  {func(_, now *segment) { moved(now); now.Index++ }, nil},
		"another segment took the index": {func(_, now *segment) { moved(now); now.BaseLSN++ }, nil},
		"unknown before":                 {func(was, _ *segment) { *was = withoutParameters(*was) }, nil},
		"unknown afterwards":             {func(_, now *segment) { *now = withoutParameters(*now) }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			was, now := segmentOn(0, 1, 1, 2), segmentOn(0, 1, 1, 2)
			was.Sequencer = cluster.GenerationalNodeID{ID: 1, Generation: 1}
			now.Sequencer = was.Sequencer
			test.edit(&was, &now)
			changes := make(factChanges)
			changes.addSegmentEdits(&snapshots.Log{Segments: []segment{was}}, &snapshots.Log{Segments: []segment{now}})
			d := &Difference{Events: changes.events(nil)}
			if got := lists.Map(d.Events, func(e Event) string { return e.Fact }); !slices.Equal(got, test.want) {
				t.Errorf("the events have the facts %q, want %q", got, test.want)
			}
			if got, want := d.AltersHistory(), test.want != nil; got != want {
				t.Errorf("AltersHistory() = %t, want %t", got, want)
			}
		})
	}
}

// withoutParameters returns s as a golden file records it.
func withoutParameters(s snapshots.Segment) snapshots.Segment {
	s.Placement, s.Sequencer = &snapshots.Placement{Nodeset: s.Nodeset()}, cluster.GenerationalNodeID{}
	return s
}

func TestDurableState_DropsRoutineFactsAndEntities(t *testing.T) {
	state := stateAfter(fact("node N1", "address", "a"), fact("deployment dp", "services", "a"),
		fact("cluster", ReportingNodesFact, "N1 N2"), fact("node N1", "release", "1.8.1"),
		fact("setting shutdown-timeout", "N1", "1m")) // the default
	state.Chains = map[cluster.LogID]*snapshots.Log{0: {}}
	want := stateAfter(fact("cluster", ReportingNodesFact, "N1 N2"), fact("node N1", "release", "1.8.1"))
	// FactValue.Equal ignores some fields, so the values are compared as a type without methods.
	type plainValue analyze.FactValue
	allFields := cmp.Transformer("plain", func(v analyze.FactValue) plainValue { return plainValue(v) })
	unexported := cmp.Exporter(func(reflect.Type) bool { return true })
	if diff := cmp.Diff(want, state.DurableState(), allFields, unexported); diff != "" {
		t.Errorf("DurableState() mismatch (-want +got):\n%s", diff)
	}
}
