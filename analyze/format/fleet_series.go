package format

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/dated"
)

// A fleetRun is one line of the table: a capture, or equal neighbours in a dated series.
type fleetRun struct {
	first, last *fleetRow
	from, to    dated.Name // the dates of first and last
	count       int
	// isInSeries is set if other captures have the same name apart from its date. isNewest is set
	// if last is the newest of those.
	isInSeries, isNewest bool
	// isOtherCluster and isOlder are set if the captures do not continue the series, so that they
	// are no evidence of a repair.
	isOtherCluster, isOlder bool
}

// arrangeRows returns the lines of the table, the worst first. A dated series stays together in the
// order of time, at the place of its worst capture. joinsEqual gives equal neighbours one line.
func arrangeRows(rows []fleetRow, joinsEqual bool) []fleetRun {
	slices.SortFunc(rows, worstFirst)
	var groups [][]fleetRun
	groupOf := make(map[string]int) // by series
	for i := range rows {
		date, isDated := dated.Parse(archives.TrimExtensions(rows[i].name)) // older captures are often packed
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

// arrangeSeries is arrangeRows for the captures of one series.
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

// markDiscontinuities sets isOtherCluster and isOlder in captures, which are in the order of time.
// The series belongs to the first cluster that it names.
func markDiscontinuities(captures []fleetRun) {
	var own fleetRow
	var highest statediff.Versions
	for i := range captures {
		row := captures[i].first
		if row.isOtherClusterThan(own) {
			captures[i].isOtherCluster = true
			continue
		}
		captures[i].isOlder = row.versions.IsBehind(highest)
		own.clusterName = cmp.Or(own.clusterName, row.clusterName)
		own.fingerprint = cmp.Or(own.fingerprint, row.fingerprint)
		highest.Nodes = max(highest.Nodes, row.versions.Nodes)
		highest.Logs = max(highest.Logs, row.versions.Logs)
	}
}

// isOtherClusterThan reports whether the fingerprints differ or, without both, the names do.
func (row fleetRow) isOtherClusterThan(other fleetRow) bool {
	if row.fingerprint != 0 && other.fingerprint != 0 {
		return float64(row.fingerprint) != float64(other.fingerprint) // jq and yq may round them
	}
	return row.clusterName != "" && other.clusterName != "" && row.clusterName != other.clusterName
}

// looksLike reports whether two captures can share a line.
func (run fleetRun) looksLike(other fleetRun) bool {
	return run.isOlder == other.isOlder && run.first.withoutName() == other.first.withoutName()
}

// withoutName returns what must be equal in rows that are joined: the cluster, and what the other
// columns show.
func (row fleetRow) withoutName() fleetRow {
	row.name = ""
	row.anchor = ""
	row.outcome.Reason = ""
	row.warnings = 0
	row.versions = statediff.Versions{}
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

// historyHint returns a sentence that points to timeline if runs has a dated series, or else "".
func historyHint(runs []fleetRun) string {
	hasSeries := slices.ContainsFunc(runs, func(run fleetRun) bool { return run.isInSeries })
	return wording.If(hasSeries, "For what changed and when, run restate-lint timeline on the same captures.")
}
