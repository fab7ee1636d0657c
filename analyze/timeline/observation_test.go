package timeline

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// observed returns a full capture with the given health, and version 5 of the logs.
func observed(service, data statediff.HealthValue) *observation {
	logs := &documents.Document{Kind: documents.BifrostConfig, Version: 5}
	health := analyze.Facts{statediff.ServiceFact: {Text: string(service)}, statediff.DataFact: {Text: string(data)}}
	return &observation{
		Result: &analyze.Result{Snapshot: &snapshots.Snapshot{Documents: []*documents.Document{logs}}},
		state:  &statediff.State{Facts: analyze.FactTable{statediff.Health: health}},
	}
}

// exported is like observed for an export.
func exported(service, data statediff.HealthValue) *observation {
	o := observed(service, data)
	health := o.state.Facts[statediff.Health]
	health[statediff.ConfiguredServiceFact] = health[statediff.ServiceFact]
	delete(health, statediff.ServiceFact)
	return o
}

func (o *observation) withLogsVersion(version cluster.Version) *observation {
	o.Snapshot.Documents[0].Version = version
	return o
}

func (o *observation) older(cause statediff.OlderCause) *observation {
	o.continuity.OlderDocuments = []statediff.OlderDocument{{Cause: cause}}
	return o
}

func TestFollowIncident_EndsOnlyOnEvidence(t *testing.T) {
	const up, down, unknown = statediff.Available, statediff.Outage, statediff.Unknown
	const safe, atRisk = statediff.DataSafe, statediff.DataAtRisk
	full, export := observed(down, atRisk), exported(down, atRisk)
	for _, test := range []struct {
		name          string
		first, second *observation
		error         Ending // of its only error, or "" without one
		outage, risk  Ending
	}{
		{"repaired", full, observed(up, safe), "", Resolved, Resolved},
		{"unchanged", full, observed(down, atRisk), Resolved, Ongoing, Ongoing},
		{"data lost", full, observed(statediff.Degraded, statediff.DataLost), "", Resolved, Ongoing},
		{"unknown", full, observed(unknown, unknown), "", Undecided, Undecided},
		{"unknown, error ended", full, observed(unknown, unknown), Resolved, Undecided, Resolved},
		{"error undecided", full, observed(up, safe), Undecided, Resolved, Undecided},
		{"error now harmless", full, observed(up, safe), Ongoing, Resolved, Resolved},
		{"older metadata", full, observed(up, safe).older(statediff.OlderInStore), "", Ongoing, Ongoing},
		{"export", full, exported(up, safe), "", Ongoing, Ongoing},
		{"export ends the error", full, exported(up, safe), Resolved, Resolved, Resolved},
		{"two exports", export, exported(statediff.Degraded, safe), "", Resolved, Resolved},
		{"two exports, unknown", export, exported(unknown, unknown), "", Undecided, Undecided},
	} {
		for impact, want := range map[Impact]Ending{ImpactOutage: test.outage, ImpactData: test.risk} {
			h := &historian{builder: &builder{Timeline: &Timeline{}}, lastIncidents: make(map[Impact]*Incident)}
			period := &ErrorPeriod{Period: Period{Impact: impact, Ending: test.error}, last: test.first}
			if test.error != "" {
				h.open = map[string]*ErrorPeriod{"a": period}
			}
			h.followIncident(impact, test.first)
			if test.error == Ongoing {
				period.last = test.second
			}
			h.followIncident(impact, test.second)
			isLost := test.name == "data lost" && impact == ImpactData
			if got := h.Incidents[0]; got.Ending != want || got.RecordsLost != isLost || len(h.Incidents) > 1 {
				t.Errorf("%s: got %+v, want it %s", test.name, got.Period, want)
			}
		}
	}
}

// The chain of log 0 starts with segment 5.
func TestHasTrimmed(t *testing.T) {
	now := exported("", "")
	now.state.Chains = map[cluster.LogID]*snapshots.Log{0: {Segments: []snapshots.Segment{{Index: 5}}}}
	for name, test := range map[string]struct {
		segments lint.Range
		want     bool
	}{
		"all precede the chain":     {lint.Range{First: 3, Last: 4}, true},
		"the last starts the chain": {lint.Range{First: 3, Last: 5}, false},
		"the log was not captured":  {lint.Range{Log: 1, First: 3, Last: 4}, false},
	} {
		if got := now.hasTrimmed(lint.NewSet(lint.SegmentUnit, test.segments)); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestCanReopen(t *testing.T) {
	for _, test := range []struct {
		name        string
		now         *observation
		data, other bool
	}{
		{"full capture", observed("", ""), true, true},
		{"restored", observed("", "").older(statediff.OlderInStore), true, true},
		{"stale cache", observed("", "").older(statediff.OlderInCache), false, true},
		{"newer export", exported("", "").withLogsVersion(6), true, true},
		{"export of the same version", exported("", ""), false, false},
		{"overlapping export", exported("", "").withLogsVersion(4).older(statediff.OlderByOverlap), false, false},
	} {
		h := &historian{witnesses: []*observation{observed("", ""), exported("", "").withLogsVersion(6)}}
		data, other := h.canReopen(test.now, true), h.canReopen(test.now, false)
		if data != test.data || other != test.other {
			t.Errorf("%s: got %t for data, and %t for other errors", test.name, data, other)
		}
	}
}

func TestWindowOf_TakesTheLoggedTimeOfOneVersion(t *testing.T) {
	for _, test := range []struct {
		name             string
		fact             string
		captured, logged cluster.Version
		reason           serverlog.Reason
		want             Window
	}{
		{"next version", "segment", 6, 6, "", inSeconds(15, 15)},
		{"two versions", "segment", 7, 7, "", inSeconds(10, 20)},
		{"another version logged", "segment", 6, 5, "", inSeconds(10, 20)},
		{"message with a reason", "segment", 6, 6, "sealed", inSeconds(10, 20)},
		{"not in the document", "trim point", 6, 6, "", inSeconds(10, 20)},
	} {
		before, after := exported("", ""), exported("", "").withLogsVersion(test.captured)
		before.taken, after.taken = inSeconds(10, 12), inSeconds(18, 20)
		logged := &serverlog.Message{}
		logged.Time, logged.Number, logged.Reason = 15*second, uint64(test.logged), test.reason
		h := &historian{builder: &builder{byKind: messagesByKind{serverlog.LogReconfigured: {{logged}}}}}
		if got := h.windowOf(newStep(before, after), &statediff.Event{Kind: "log", Fact: test.fact}); got != test.want {
			t.Errorf("%s: got %v", test.name, got)
		}
	}
}

func TestIsInStoreHistory(t *testing.T) {
	h := &historian{storedVersions: map[string]versionRange{string(documents.BifrostConfig): {5, 8}}}
	for captured, want := range map[versionRange]bool{{5, 8}: true, {4, 8}: false, {5, 9}: false, {6, 6}: false} {
		diff := newStep(exported("", "").withLogsVersion(captured.first),
			exported("", "").withLogsVersion(captured.last))
		if got := h.isInStoreHistory(diff, &statediff.Event{Kind: "log"}); got != want {
			t.Errorf("%v: got %t", captured, got)
		}
	}
}

func TestBetween(t *testing.T) {
	for name, test := range map[string]struct{ before, after, want Window }{
		"in order":        {inSeconds(10, 12), inSeconds(18, 20), inSeconds(10, 20)},
		"second undated":  {inSeconds(10, 12), Window{}, inSeconds(10, 0)},
		"same second":     {inSeconds(10, 10), inSeconds(10, 10), inSeconds(0, 10)},
		"clocks disagree": {inSeconds(30, 30), inSeconds(18, 20), inSeconds(0, 20)},
	} {
		if got := between(test.before, test.after); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestGroupByCluster(t *testing.T) {
	of := func(series, name string, fingerprint cluster.Fingerprint) *Sample {
		stamp := statediff.Stamp{Identity: statediff.NewIdentity(name, fingerprint)}
		return (&content{stamp: stamp}).sample(series + "-2026-01-01")
	}
	for name, test := range map[string]struct {
		added *Sample
		want  []int // the number of captures of each cluster
	}{
		"same fingerprint":    {of("x", "renamed", 2), []int{1, 2, 1}},
		"other fingerprint":   {of("a", "eu", 9), []int{1, 1, 1, 1}},
		"only a unique name":  {of("x", "eu", 0), []int{2, 1, 1}},
		"only a shared name":  {of("x", "us", 0), []int{1, 1, 1, 1}},
		"only another name":   {of("a", "asia", 0), []int{1, 1, 1, 1}},
		"only a known series": {of("c", "", 0), []int{1, 1, 2}},
		"nothing":             {of("x", "", 0), []int{2, 2, 2}},
	} {
		clusters := groupByCluster(nil, []*Sample{of("a", "eu", 1), of("b", "us", 2), of("c", "us", 3), test.added})
		got := lists.Map(clusters, func(c *clusterInputs) int { return len(c.samples) })
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
