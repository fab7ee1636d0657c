package timeline

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/base/lists"
)

// seenIn returns an incident that the captures at the minutes first to last show. The capture at
// the minute before rules it out, and the one at the minute after shows its end, unless that is 0.
func seenIn(title string, impact Impact, before, first, last, after Time) *Incident {
	i := &Incident{Period: Period{
		Title: title, Impact: impact, Ending: Ongoing, Began: Window{before * minute, first * minute},
		LastSeen: last * minute, seen: Window{first * minute, last * minute},
	}}
	if after != 0 {
		i.Ending, i.Ended = Resolved, Window{last * minute, after * minute}
	}
	return i
}

func summaryOf(incidents ...*Incident) Summary {
	t := &Timeline{Incidents: slices.SortedStableFunc(slices.Values(incidents), worstFirst)}
	return t.summarizeWorst(t.Incidents[0])
}

func TestSummarizeWorst_TellsTheWholeIncidentInOrder(t *testing.T) {
	risk := func(title string, before, first, last, after Time) *Incident {
		return seenIn(title, ImpactData, before, first, last, after)
	}
	first := risk("A", 1, 2, 10, 11)
	for _, row := range []struct {
		name     string
		others   []*Incident
		wantLead string
		want     []string // the verb and the subject of each stage
	}{
		{"one risk", nil, " for 8 to 10 min.", []string{"began A", "ended "}},
		{"the capture of its end shows the next", []*Incident{risk("B", 10, 11, 15, 16)},
			" for 13 to 15 min.", []string{"began A", "then B", "ended "}},
		{"the next is longer", []*Incident{risk("B", 10, 11, 30, 31)},
			" for 28 to 30 min.", []string{"began A", "then B", "ended "}},
		{"the next has not ended", []*Incident{risk("B", 10, 11, 15, 0)},
			", ongoing for at least 13 min.", []string{"began A", "then B"}},
		{"a capture between them shows neither", []*Incident{risk("B", 11, 12, 15, 16)},
			" for 8 to 10 min.", []string{"began A", "ended "}},
		{"only a fuller capture soon after shows the next", []*Incident{risk("B", 5, 12, 15, 16)},
			" for 11 to 15 min.", []string{"began A", "then B", "ended "}},
		{"only a fuller capture long after shows the next", []*Incident{risk("B", 5, 40, 41, 42)},
			" for 8 to 10 min.", []string{"began A", "ended "}},
		{"the same capture first shows both", []*Incident{risk("B", 1, 2, 5, 6)},
			" for 8 to 10 min.", []string{"began A", "also B", "ended "}},
		{"no capture rules the next out", []*Incident{risk("B", 0, 4, 5, 6)},
			" for at least 8 min.", []string{"began A", "also B", "ended "}},
		{"three in a row", []*Incident{risk("C", 15, 16, 20, 21), risk("B", 10, 11, 15, 16)},
			" for 18 to 20 min.", []string{"began A", "then B", "then C", "ended "}},
		{"an outage during it", []*Incident{seenIn("X", ImpactOutage, 3, 4, 5, 6)},
			" for 8 to 10 min.", []string{"began A", "outage X", "ended "}},
		{"an outage after it", []*Incident{seenIn("X", ImpactOutage, 13, 14, 15, 16)},
			" for 8 to 10 min.", []string{"began A", "ended "}},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := summaryOf(append(row.others, first)...)
			if s.Lead != row.wantLead {
				t.Errorf("Lead = %q, want %q", s.Lead, row.wantLead)
			}
			got := lists.Map(s.Stages, func(stage Stage) string { return stage.Verb + " " + stage.What })
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("Stages mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSummarizeWorst_HeadlineHasBothRiskAndOutage(t *testing.T) {
	for _, row := range []struct {
		name         string
		risk, outage *Incident
		want         string
	}{
		{"the risk is longer", seenIn("A", ImpactData, 1, 2, 10, 11), seenIn("X", ImpactOutage, 3, 4, 5, 6),
			"A. The cluster also had an outage of 60 s to 3 min."},
		{"the outage came after the risk", seenIn("A", ImpactData, 1, 2, 10, 11), seenIn("X", ImpactOutage, 13, 14, 15, 16),
			"A. The cluster also had an outage of 60 s to 3 min."},
		{"an error lasts", seenIn("A", ImpactOther, 1, 2, 20, 0), seenIn("X", ImpactOutage, 13, 14, 15, 16),
			"A. The cluster also had an outage of 60 s to 3 min."},
		{"the outage is longer", seenIn("A", ImpactData, 3, 4, 5, 6), seenIn("X", ImpactOutage, 1, 2, 10, 11),
			"X. Data was also at risk: A."},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := summaryOf(row.risk, row.outage)
			if got := s.headline(); !strings.HasSuffix(got, row.want) {
				t.Errorf("headline() = %q, want it to end in %q", got, row.want)
			}
		})
	}
}

func TestSummarizeWorst_EarlierStartKeepsItsOwnTitle(t *testing.T) {
	s := summaryOf(seenIn("A", ImpactData, 1, 2, 10, 11), seenIn("B", ImpactData, 10, 11, 15, 0))
	if got, want := s.headline(), "DATA AT RISK since about 00:01: A. Another risk followed: B."; got != want {
		t.Errorf("headline() = %q, want %q", got, want)
	}
}

func TestSummarizeWorst_ShortestLengthEndsWithTheEarliestTrim(t *testing.T) {
	for _, row := range []struct {
		first, second Time // by how much the trim may precede the end of each risk
		want          string
	}{
		{0, 2 * minute, " for 11 to 15 min."},
		{3 * minute, 0, " for 9 to 15 min."},
		{hour, hour, " for at most 15 min."},
	} {
		a, b := seenIn("A", ImpactData, 1, 2, 10, 11), seenIn("B", ImpactData, 10, 11, 15, 16)
		a.unproven, b.unproven = row.first, row.second
		if got := summaryOf(a, b).Lead; got != row.want {
			t.Errorf("Lead = %q, want %q", got, row.want)
		}
	}
}

func TestDescribeLongest_CoversEveryOutage(t *testing.T) {
	proven := seenIn("A", ImpactOutage, 1, 2, 5, 6)
	for want, other := range map[string]*Incident{
		"3 to 5 min":     seenIn("brief", ImpactOutage, 10, 11, 11, 12),
		"3 to 30 min":    seenIn("seen once in a long gap", ImpactOutage, 10, 11, 11, 40),
		"at least 3 min": seenIn("without an end", ImpactOutage, 10, 11, 12, 0),
	} {
		if got := describeLongest([]*Incident{proven, other}); got != want {
			t.Errorf("describeLongest() with the outage %q = %q, want %q", other.Title, got, want)
		}
	}
}

func TestSummary_FitOmitsTheLeastImportantFirst(t *testing.T) {
	for _, row := range []struct {
		room int
		want string
	}{
		{9, "long cause here|began worst lesser|first second"},
		{8, "long cause here|began worst|first second"},
		{6, "cause|began worst|first second"},
		{5, "cause|began|first second"},
		{4, "cause|began|first"},
		{0, "cause|began|"},
	} {
		s := Summary{Verdict: "OUTAGE", Why: "long cause here", briefWhy: "cause",
			Stages: []Stage{{Verb: "began"}, {Verb: "worst", outageRank: 1}, {Verb: "lesser", outageRank: 2}}}
		s.fit(row.room, "first", "second")
		verbs := strings.Join(lists.Map(s.Stages, func(stage Stage) string { return stage.Verb }), " ")
		if got := s.Why + "|" + verbs + "|" + s.Remarks; got != row.want {
			t.Errorf("fit(%d) leaves %q, want %q", row.room, got, row.want)
		}
	}
}
