package timeline

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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

func TestFollowHealth_EndsOnlyOnEvidence(t *testing.T) {
	const up, down, unknown = statediff.Available, statediff.Outage, statediff.Unknown
	const safe, atRisk = statediff.DataSafe, statediff.DataAtRisk
	full, export := observed(down, atRisk), exported(down, atRisk)
	for _, test := range []struct {
		name                               string
		first, second                      *observation
		endsOutage, endsRisk, losesRecords bool
	}{
		{name: "repaired", first: full, second: observed(up, safe), endsOutage: true, endsRisk: true},
		{name: "unchanged", first: full, second: observed(down, atRisk)},
		{name: "data lost", first: full, second: observed(statediff.Degraded, statediff.DataLost),
			endsOutage: true, losesRecords: true},
		{name: "unknown", first: full, second: observed(unknown, unknown)},
		{name: "older metadata", first: full, second: observed(up, safe).older(statediff.OlderInStore)},
		{name: "export", first: full, second: exported(up, safe)},
		{name: "two exports", first: export, second: exported(statediff.Degraded, safe),
			endsOutage: true, endsRisk: true},
		{name: "two exports, unknown", first: export, second: exported(unknown, unknown)},
	} {
		t.Run(test.name, func(t *testing.T) {
			h := new(historian)
			for _, now := range []*observation{test.first, test.second} {
				h.followOutage(now, currentErrors{})
				h.followRisks(now, currentErrors{})
			}
			outage, risk := h.captured.outages[0], h.captured.risks[0]
			if got := outage.HasEnded(); got != test.endsOutage {
				t.Errorf("outage.HasEnded() = %t, want %t", got, test.endsOutage)
			}
			if got := risk.HasEnded(); got != test.endsRisk {
				t.Errorf("risk.HasEnded() = %t, want %t", got, test.endsRisk)
			}
			if risk.RecordsLost != test.losesRecords {
				t.Errorf("risk.RecordsLost = %t, want %t", risk.RecordsLost, test.losesRecords)
			}
		})
	}
}

func TestHasSameEvidenceAs_Decisions(t *testing.T) {
	capture := func(service statediff.HealthValue, rule analyze.RuleResult, kinds ...documents.Kind) *observation {
		o := observed(service, statediff.DataSafe)
		o.state.Documents, o.RuleResults = kinds, []analyze.RuleResult{rule}
		return o
	}
	passed, undecided := analyze.RuleResult{State: analyze.Passed}, analyze.RuleResult{State: analyze.Undecided}
	for name, test := range map[string]struct {
		other *observation
		want  bool
	}{
		"a node is down":     {capture(statediff.Degraded, passed), true},
		"another document":   {capture(statediff.Available, passed, documents.PartitionTable), false},
		"outage":             {capture(statediff.Outage, passed), false},
		"a rule cannot tell": {capture(statediff.Available, undecided), false},
	} {
		if got := capture(statediff.Available, passed).hasSameEvidenceAs(test.other); got != test.want {
			t.Errorf("%s: hasSameEvidenceAs() = %t, want %t", name, got, test.want)
		}
	}
}

// An export at 100 s has version 5 of both documents, and the one named 110 s has version 7.
func TestLateRead_Decisions(t *testing.T) {
	export := func(at, modified Time, nodes, logs cluster.Version) *Sample {
		stamp := statediff.Stamp{Versions: statediff.Versions{Nodes: nodes, Logs: logs}}
		return &Sample{content: &content{stamp: stamp, nodesModified: modified * second}, taken: inSeconds(at, at)}
	}
	full := func(at, modified Time, nodes, logs cluster.Version) *Sample {
		s := export(at, modified, nodes, logs)
		s.recorded = s.taken
		return s
	}
	for _, test := range []struct {
		name     string
		modified Time
		later    []*Sample
		want     Time // the earliest time of the read
	}{
		{"on time", 105, []*Sample{full(120, 105, 7, 7)}, 110},
		{"modified after its name", 130, nil, 130},
		{"modified after the last retry", 180, nil, 110},
		{"modified by a clock that is ahead", 130, []*Sample{export(120, 130, 7, 7)}, 110},
		{"overtaken by a full capture", 105, []*Sample{full(120, 105, 7, 6), export(140, 105, 7, 7)}, 120},
		{"overtaken after a failed capture", 105, []*Sample{full(115, 0, 0, 0), full(120, 105, 7, 6)}, 120},
		{"older after the last retry", 105, []*Sample{full(180, 105, 7, 6)}, 110},
		{"next export is older too", 105, []*Sample{full(120, 105, 7, 6), export(140, 105, 7, 6)}, 110},
		{"older than the export before", 105, []*Sample{full(120, 105, 7, 4)}, 110},
		{"nodes are newer", 105, []*Sample{full(120, 105, 8, 6)}, 110},
		{"lower version was written later", 105, []*Sample{full(120, 118, 6, 6)}, 110},
	} {
		samples := append([]*Sample{export(100, 90, 5, 5), export(110, test.modified, 7, 7)}, test.later...)
		redateRetries(samples)
		if got := samples[1].taken.Earliest / second; got != test.want {
			t.Errorf("%s: read from %d s, want %d s", test.name, got, test.want)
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
		t.Run(name, func(t *testing.T) {
			if got := now.hasTrimmed(lint.NewSet(lint.SegmentUnit, test.segments)); got != test.want {
				t.Errorf("hasTrimmed(%+v) = %t, want %t", test.segments, got, test.want)
			}
		})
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
		t.Run(test.name, func(t *testing.T) {
			h := &historian{witnesses: []*observation{observed("", ""), exported("", "").withLogsVersion(6)}}
			if got := h.canReopen(test.now, true); got != test.data {
				t.Errorf("canReopen() for an error about data = %t, want %t", got, test.data)
			}
			if got := h.canReopen(test.now, false); got != test.other {
				t.Errorf("canReopen() for another error = %t, want %t", got, test.other)
			}
		})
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
		t.Run(test.name, func(t *testing.T) {
			before, after := exported("", ""), exported("", "").withLogsVersion(test.captured)
			before.taken, after.taken = inSeconds(10, 12), inSeconds(18, 20)
			logged := &serverlog.Message{}
			logged.Time, logged.Number, logged.Reason = 15*second, uint64(test.logged), test.reason
			h := &historian{logs: &logIndex{byKind: messagesByKind{serverlog.LogReconfigured: {{logged}}}}}
			if got := h.windowOf(newStep(before, after), &statediff.Event{Kind: "log", Fact: test.fact}); got != test.want {
				t.Errorf("windowOf() = %v, want %v", got, test.want)
			}
		})
	}
}

func TestIsInStoreHistory(t *testing.T) {
	h := &historian{storedVersions: map[string]versionRange{string(documents.BifrostConfig): {5, 8}}}
	for captured, want := range map[versionRange]bool{{5, 8}: true, {4, 8}: false, {5, 9}: false, {6, 6}: false} {
		t.Run(fmt.Sprintf("versions %d to %d", captured.first, captured.last), func(t *testing.T) {
			diff := newStep(exported("", "").withLogsVersion(captured.first),
				exported("", "").withLogsVersion(captured.last))
			if got := h.isInStoreHistory(diff, &statediff.Event{Kind: "log"}); got != want {
				t.Errorf("isInStoreHistory() = %t, want %t", got, want)
			}
		})
	}
}

func TestBetween(t *testing.T) {
	for name, test := range map[string]struct{ before, after, want Window }{
		"in order":        {inSeconds(10, 12), inSeconds(18, 20), inSeconds(10, 20)},
		"second undated":  {inSeconds(10, 12), Window{}, inSeconds(10, 0)},
		"same second":     {inSeconds(10, 10), inSeconds(10, 10), inSeconds(0, 10)},
		"clocks disagree": {inSeconds(30, 30), inSeconds(18, 20), inSeconds(0, 20)},
	} {
		t.Run(name, func(t *testing.T) {
			if got := between(test.before, test.after); got != test.want {
				t.Errorf("between(%v, %v) = %v, want %v", test.before, test.after, got, test.want)
			}
		})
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
		t.Run(name, func(t *testing.T) {
			clusters := groupByCluster(nil, []*Sample{of("a", "eu", 1), of("b", "us", 2), of("c", "us", 3), test.added})
			got := lists.Map(clusters, func(c *clusterInputs) int { return len(c.samples) })
			if !slices.Equal(got, test.want) {
				t.Errorf("groupByCluster() returned groups of %v captures, want %v", got, test.want)
			}
		})
	}
}

func TestDescribeTrim_SpeaksOfTheMetadataOnlyBetweenTwoCaptures(t *testing.T) {
	captures := pair{exported("", ""), exported("", "")}
	captures.before.taken = exactly(2 * hour)
	captures.after.state.Chains = map[cluster.LogID]*snapshots.Log{0: {Segments: []snapshots.Segment{{Index: 5}}}}
	for earliest, want := range map[Time]string{
		2 * hour: " left the metadata (its trim may be earlier)",
		hour:     " was trimmed (or earlier: exports show a trim late)",
	} {
		period := &ErrorPeriod{lastSegments: lint.NewSet(lint.SegmentUnit, lint.Range{First: 3, Last: 4})}
		period.Ended = Window{earliest, 3 * hour}
		if got := period.describeTrim(captures); got != want {
			t.Errorf("describeTrim() = %q for an end after %v, want %q", got, earliest, want)
		}
	}
}
