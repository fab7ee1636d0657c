package format

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/dated"
)

// A fleetRun is one line in the overview table of a report on several captures. It stands for one
// capture, or for consecutive captures of a dated series whose lines would look the same. A dated
// series consists of captures whose names differ only in a date, such as daily exports.
type fleetRun struct {
	first, last *fleetRow
	from, to    dated.Name // the dates of first and last
	count       int
	// isInSeries is set if other captures have the same name apart from its date. isNewest is set
	// if last is the newest of those.
	isInSeries, isNewest bool
	// isOtherCluster is set if the run's first capture comes from a different cluster than the earlier
	// captures of its series, and isOlder if its metadata is older than theirs. In either case, a
	// better result does not prove a repair.
	isOtherCluster, isOlder bool
}

// arrangeRows returns the lines of the overview table, the worst first. The captures of a dated
// series (see fleetRun) stay together, oldest first, and the worst of them determines where the
// series goes. If joinsEqual is set, consecutive captures of a series share one line if their lines
// would look the same.
func arrangeRows(rows []fleetRow, joinsEqual bool) []fleetRun {
	slices.SortFunc(rows, worstFirst)
	var groups [][]fleetRun
	groupOf := make(map[string]int) // by series
	for i := range rows {
		date, isDated := dated.Parse(rows[i].name)
		run := fleetRun{first: &rows[i], last: &rows[i], from: date, to: date, count: 1}
		if group, isKnown := groupOf[date.Series]; isDated && isKnown {
			groups[group] = append(groups[group], run)
			continue
		}
		groupOf[date.Series] = len(groups)
		groups = append(groups, []fleetRun{run})
	}
	for i, group := range groups {
		if len(group) > 1 {
			groups[i] = arrangeSeries(group, joinsEqual)
		}
	}
	return slices.Concat(groups...)
}

// arrangeSeries returns the table lines for the captures of one dated series (see fleetRun), oldest
// first. If joinsEqual is set, consecutive captures share one line if their lines would look the
// same.
func arrangeSeries(captures []fleetRun, joinsEqual bool) (runs []fleetRun) {
	slices.SortFunc(captures, func(a, b fleetRun) int {
		return cmp.Or(a.from.Time.Compare(b.from.Time), cmp.Compare(a.first.name, b.first.name))
	})
	markDiscontinuities(captures)
	for i, next := range captures {
		if !joinsEqual || i == 0 || !next.looksLike(captures[i-1]) {
			next.isInSeries = true
			runs = append(runs, next)
			continue
		}
		run := &runs[len(runs)-1]
		run.last = next.last
		run.to = next.to
		run.count++
	}
	runs[len(runs)-1].isNewest = true
	return runs
}

// markDiscontinuities marks each capture of a series that does not continue the earlier ones. It
// sets isOtherCluster if the capture comes from a different cluster, and isOlder if its metadata is
// older than theirs. The captures must be sorted by time.
func markDiscontinuities(captures []fleetRun) {
	var lineage statediff.Lineage
	for i := range captures {
		continuity := lineage.Add(captures[i].first.stamp)
		captures[i].isOtherCluster = continuity.IsOtherCluster()
		captures[i].isOlder = continuity.Has(statediff.OlderInStore) || continuity.Has(statediff.OlderInCache)
	}
}

// looksLike reports whether run and the previous capture of its series can share one line of the
// table: they come from the same cluster, their columns are equal apart from the name, and the
// metadata has not become older.
func (run fleetRun) looksLike(previous fleetRun) bool {
	return !run.isOlder && run.first.withoutName() == previous.first.withoutName()
}

// withoutName returns a copy of the row without the capture's name, and without the other fields
// that may differ between captures that share a table line. Comparing two such copies tells whether
// the rows describe the same cluster and would look the same.
func (row fleetRow) withoutName() fleetRow {
	row.name = ""
	row.anchor = ""
	row.outcome.Reason, row.outcome.Mistake = "", nil
	row.warnings = 0
	row.stamp = statediff.Stamp{Identity: row.stamp.Identity}
	return row
}

// label returns the first cell, such as "prod-2026-12-01 to 2026-12-25 (25, newest)".
func (run fleetRun) label() string {
	marks := wording.JoinNonEmpty(", ",
		wording.If(run.isNewest, "newest"),
		wording.If(run.isOtherCluster, "another cluster"),
		wording.If(run.isOlder, "older metadata"))
	if run.count == 1 {
		return run.first.name + wording.Parenthesize(marks)
	}
	day := run.to.Time.Format(time.DateOnly)
	end := day
	if run.to.Precision < 24*time.Hour {
		clock := run.to.Time.Format("15:04" + wording.If(run.to.Precision == time.Second, ":05"))
		end = wording.If(day != run.from.Time.Format(time.DateOnly), day+" ") + clock
	}
	remark := wording.JoinNonEmpty(", ", wording.GroupDigits(run.count), marks)
	return run.first.name + " to " + end + wording.Parenthesize(remark)
}

// historyHint returns a sentence that recommends the timeline command if the table contains a dated
// series (see fleetRun). Otherwise it returns "".
func historyHint(runs []fleetRun) string {
	hasSeries := slices.ContainsFunc(runs, func(run fleetRun) bool { return run.isInSeries })
	return wording.If(hasSeries, "For what changed and when, run restate-lint timeline on the same captures.")
}
