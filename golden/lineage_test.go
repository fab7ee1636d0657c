package golden

import (
	"fmt"
	"slices"
	"testing"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/cluster"
)

// daily returns the reports of consecutive days with the given versions of the logs. It skips the
// days with the version 0.
func daily(logs ...cluster.Version) (reports []*Golden) {
	for i, version := range logs {
		if version > 0 {
			reports = append(reports, reportWith(named(fmt.Sprint("prod-2026-01-0", i+1)), versions(1, version)))
		}
	}
	return reports
}

// compareSeries returns the comparisons of the reports, and the indexes of those that fail.
func compareSeries(store Store, reports []*Golden) (comparisons []*Comparison, failing []int) {
	var lineages Lineages
	for i, report := range reports {
		c := store.Compare(report, nil)
		lineages.Add(c)
		c.ApplyFilter(OnlyNew)
		comparisons = append(comparisons, c)
		if c.State != Matching {
			failing = append(failing, i)
		}
	}
	return comparisons, failing
}

// Versions only rise in a cluster, so a capture fails if its versions are below those of the
// capture before it. The arguments of daily are the version of the logs on each day, or 0 for no
// report.
func TestLineages_FallFailsUntilAccepted(t *testing.T) {
	edited := func(reports []*Golden, i int, change edit) []*Golden {
		change(reports[i])
		return reports
	}
	for _, test := range []struct {
		name              string
		accepted, current []*Golden
		failing           []int // indexes into current
	}{
		{"versions rise", daily(5), daily(5, 7, 7), nil},
		{"logs fall", daily(5), daily(5, 7, 6, 6), []int{2}},
		{"nodes fall", daily(5), edited(daily(5, 5, 5), 1, versions(2, 5)), []int{2}},
		{"fall accepted", daily(5, 0, 6), daily(5, 7, 6), nil},
		{"accepted capture deleted", daily(5, 0, 6), daily(5, 7, 0, 6), nil},
		{"second fall", daily(5, 0, 6), daily(5, 7, 6, 8, 7), []int{4}},
		{"no golden files", nil, daily(5, 7, 6), []int{0, 1, 2}},
		{"out of order", daily(5), slices.Concat(daily(0, 0, 7), daily(0, 6)), nil},
		{"two series", edited(daily(5, 7), 1, named("eu-2026-01-02")),
			edited(daily(5, 7, 6), 1, named("eu-2026-01-02")), nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			store := storeOf(t, test.accepted...)
			comparisons, failing := compareSeries(store, test.current)
			if !slices.Equal(failing, test.failing) {
				t.Errorf("the captures %v fail, want %v", failing, test.failing)
			}

			var updates []Update
			for _, c := range comparisons {
				updates = append(updates, c.Update(c.Accept(everyKey)))
			}
			if _, err := store.Apply(updates); err != nil {
				t.Fatal(err)
			}
			if _, failing := compareSeries(store, test.current); failing != nil {
				t.Errorf("the captures %v fail after they were accepted, want none", failing)
			}
		})
	}
}

// The first day's warning is gone on the third day, but the version of the logs fell from 7 to 6.
func TestLineages_FallResolvesNothing(t *testing.T) {
	reports := daily(5, 7, 6)
	warning(reports[0])
	comparisons, _ := compareSeries(storeOf(t, reports[0]), reports)
	fallen := comparisons[2]
	onlyFindings := func(key string) bool { return key != ClusterKey }
	rest := fallen.Remaining(fallen.Accept(onlyFindings))
	if !rest.IsOlder() {
		t.Errorf("Remaining() = %q, want an older export", rest.Summary())
	}
	if len(rest.FindingsOfKind(statediff.FindingUndecided)) != 1 {
		t.Errorf("Remaining() = %q, want 1 undecided finding", rest.Summary())
	}
}
