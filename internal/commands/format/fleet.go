package format

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

const (
	// maxFleetRows is the number of rows after which the table omits captures that passed without
	// an error.
	maxFleetRows = 50
	// maxCommentRows and maxCommentTableBytes limit the table of captures in output that will be
	// posted as a comment, as on a pull request. Unlike maxFleetRows, they can also cut off captures
	// that failed.
	maxCommentRows       = 100
	maxCommentTableBytes = 20_000
	// maxNamesInSummary limits the captures that the last line names.
	maxNamesInSummary = 5
)

// A fleetRow summarizes one capture for the overview table in a report on several captures. Its
// strings are sanitized.
type fleetRow struct {
	name   string
	anchor string // of the report on an HTML page
	// stamp is used to decide whether the capture continues the earlier ones of its dated series. It
	// is not sanitized, and never printed.
	stamp   statediff.Stamp
	outcome outcome.Outcome
	// availability and data are empty if the input describes no cluster.
	availability health.Service
	data         health.Data
	isRead       bool // rules were run on the input
	// showsAvailability is true if the capture justifies an availability column: it queried the
	// running nodes, or its metadata alone proves a fault.
	showsAvailability bool
	// isRiskSuppressed is diagnosis.Result.IsDataRiskSuppressed.
	isRiskSuppressed bool
	severity         lint.Severity // of the verdict
	errors, warnings int           // problems, as the verdict counts them
	cause            string
	// forbidden is the text of the verdict's prohibitions. It is set only if the capture's own report
	// is not printed, so that addFleetProhibitions must print them.
	forbidden string
}

func newFleetRow(options page.Options, result *diagnosis.Result) fleetRow {
	row := fleetRow{
		name:             result.Name.String(),
		outcome:          result.Outcome,
		isRead:           true,
		isRiskSuppressed: result.IsDataRiskSuppressed,
		severity:         result.Verdict.Severity,
		cause:            describeCause(result, result.FilePrefix(options)),
	}
	if result.Snapshot != nil {
		row.stamp = statediff.StampOf(string(result.Name), result.Snapshot)
		row.stamp.Name = strings.Clone(row.stamp.Name) // the row outlives the text of the capture
	}
	if result.Health.Basis != health.ConfigFilesOnly {
		row.availability = result.Health.Availability
		row.data = result.Health.Data
		row.showsAvailability = row.availability != health.ServiceUnknown ||
			result.Health.Basis != health.MetadataOnly ||
			result.Snapshot != nil && result.Snapshot.Origin.HasCaptureRecord
	}
	for _, problem := range result.Problems {
		switch problem.Severity {
		case lint.Error:
			row.errors++
		case lint.Warning:
			row.warnings++
		}
	}
	return row
}

// describeCause returns the text for the table cell that says what is wrong with a capture, or ""
// if nothing is. If the capture failed or was not checked, the text also says so and gives the
// reason, unless the other columns already imply that. dir is the directory of the capture.
func describeCause(result *diagnosis.Result, dir string) string {
	cause := wording.If(result.Verdict.Severity > 0, result.Verdict.Cause)
	switch stated := result.RestartBans.Stated(); {
	case stated.Has(health.StartUnsafe):
		cause += "; do not start or restart any node"
	case stated.Has(health.SequencerNeeded):
		cause += "; do not stop or restart any node"
	case len(stated) > 0:
		cause += "; a restart is forbidden"
	}
	failedOnError := result.Outcome.State == outcome.Failed && result.Verdict.Severity == lint.Error
	switch {
	case result.Outcome.State == outcome.Passed, failedOnError && result.Outcome.IsComplete():
		return cause
	case result.Outcome.IsTruncated && result.Verdict.Severity > lint.Note:
		return result.Outcome.String() + "; " + cause
	case failedOnError && !result.InputOutcome().IsComplete():
		return cause + "; " + result.InputOutcome().In(dir).String()
	case result.Verdict.Severity == lint.Note: // the verdict only says that something is unknown
		return result.Outcome.In(dir).String()
	}
	return wording.JoinNonEmpty("; ", cause, result.Outcome.In(dir).String())
}

// newFailureRow returns the row of an input on which no rule was run.
func newFailureRow(f analyze.CaptureFailure) fleetRow {
	shown := f.Outcome().In(page.Options{}.ReachableDir(f.Location.Dir))
	return fleetRow{name: f.Capture.String(), outcome: f.Outcome(), cause: shown.String()}
}

// An urgency is the first criterion by which captures are sorted.
type urgency int

const (
	urgencyNone urgency = iota
	urgencyNotChecked
	urgencyFailed
	urgencyDataLoss
	urgencyOutage
)

func (row fleetRow) urgency() urgency {
	switch {
	case row.availability == health.Outage:
		return urgencyOutage
	case row.data == health.Lost:
		return urgencyDataLoss
	case row.errors > 0 || row.outcome.State == outcome.Failed:
		return urgencyFailed
	case row.outcome.State == outcome.NotChecked:
		return urgencyNotChecked
	}
	return urgencyNone
}

// harm ranks the state of the cluster. Any danger to data outweighs reduced availability.
func (row fleetRow) harm() (rank int) {
	switch {
	case row.data == health.Lost:
		rank = 4
	case row.isAtRisk():
		rank = 2
	}
	if row.availability == health.Degraded {
		rank++
	}
	return rank
}

func (row fleetRow) isAtRisk() bool { return row.data == health.AtRisk && !row.isRiskSuppressed }

// worstFirst is the order of captures in the text, Markdown and HTML reports.
func worstFirst(a, b fleetRow) int {
	return cmp.Or(
		cmp.Compare(b.urgency(), a.urgency()),
		cmp.Compare(b.severity, a.severity),
		cmp.Compare(b.harm(), a.harm()),
		cmp.Compare(b.errors, a.errors),
		cmp.Compare(b.warnings, a.warnings),
		cmp.Compare(a.name, b.name),
	)
}

var fleetHeader = []string{"CAPTURE", "AVAILABILITY", "DATA", "ERRORS", "CAUSE"}

// shownColumns takes one value for each column of fleetHeader, and returns the values of the
// columns that are printed. It drops the availability column unless hasAvailability is set.
func shownColumns[T any](values []T, hasAvailability bool) []T {
	if hasAvailability {
		return values
	}
	return slices.Concat(values[:1], values[2:])
}

func (run fleetRun) showsAvailability() bool { return run.first.showsAvailability }

// cells returns the values of the columns in fleetHeader.
func (run fleetRun) cells() []string {
	row := run.first
	isSuppressed := row.data == health.AtRisk && row.isRiskSuppressed
	data := diagnosis.DescribeData(row.data) + wording.If(isSuppressed, " (suppressed)")
	errors := wording.If(row.errors > 0 || row.isRead && row.outcome.State != outcome.NotChecked, wording.GroupDigits(row.errors))
	cells := []string{run.label(), string(row.availability), data, errors, row.cause}
	for i := range cells {
		cells[i] = cmp.Or(cells[i], "-")
	}
	return cells
}

// styles returns the style of each cell in the table line, in the order of fleetHeader.
func (run fleetRun) styles() []page.Style {
	availability := map[health.Service]page.Style{health.Outage: page.Red, health.Degraded: page.Amber}
	data := page.Plain
	if run.first.data == health.Lost {
		data = page.Red
	} else if run.first.isAtRisk() {
		data = page.Amber
	}
	return []page.Style{page.Plain, availability[run.first.availability], data, page.Plain, page.Plain}
}

// addFleetTable adds the table of runs, which are the result of arrangeRows.
func addFleetTable(p *page.Page, runs []fleetRun) {
	hasAvailability := slices.ContainsFunc(runs, fleetRun.showsAvailability)
	table := p.AddBlock(page.Block{Kind: page.TableBlock, WrapsLastColumn: true})
	table.Header = shownColumns(fleetHeader, hasAvailability)
	fitsComment := selectForComment(runs)
	omitted := 0
	isRestHarmless := true
	for i, run := range runs {
		isHarmless := run.first.urgency() == urgencyNone
		exceedsScreen := isHarmless && i >= maxFleetRows && !run.isNewest
		exceedsComment := p.IsComment && !fitsComment[i]
		isOmitted := exceedsScreen || exceedsComment
		if isOmitted && !p.ShowAll {
			omitted += run.count
			isRestHarmless = isRestHarmless && isHarmless
			continue
		}
		table.Rows = append(table.Rows, shownColumns(run.cells(), hasAvailability))
		table.CellStyles = append(table.CellStyles, shownColumns(run.styles(), hasAvailability))
	}
	if omitted > 0 {
		p.AddIndented(2, "… and ", wording.GroupDigits(omitted), " more", wording.If(isRestHarmless, " that passed"))
	}
}

// selectForComment reports for each line of the table whether it fits into the size limits of a
// posted comment, as on a pull request. Lines for the older captures of a dated series (see
// fleetRun) have the lowest priority: they get only the room that the other lines leave.
func selectForComment(runs []fleetRun) []bool {
	fits := make([]bool, len(runs))
	var count, size int
	for _, wantsPast := range []bool{false, true} {
		for i, run := range runs {
			if isPast := run.isInSeries && !run.isNewest; isPast == wantsPast {
				count++
				size += len(run.label()) + len(run.first.cause)
				fits[i] = count <= maxCommentRows && size <= maxCommentTableBytes
			}
		}
	}
	return fits
}

// fleetSummary returns a sentence such as "50 captures: 4 outages. 9 failed, 40 passed, 1 not
// checked (c12)." suppressed describes the suppressed findings, and may be empty.
func fleetSummary(rows []fleetRow, suppressed string) page.RichText {
	count := func(matches func(fleetRow) bool) int { return len(lists.Filter(rows, matches)) }
	summary := page.Join(wording.Count(len(rows), "capture"), ": ")
	separator := "" // stays empty until the first call of state
	state := func(statement any) {
		summary = page.Join(summary, separator, statement)
		separator = ", "
	}
	isCheckedCluster := func(row fleetRow) bool {
		return row.availability != "" && row.outcome.State != outcome.NotChecked
	}
	hasAvailability := count(func(row fleetRow) bool { return row.showsAvailability }) > 0
	switch outages := count(func(row fleetRow) bool { return row.availability == health.Outage }); {
	case outages > 0:
		state(page.Red.Span(wording.Count(outages, "outage")))
	case count(isCheckedCluster) == 0:
	case hasAvailability:
		state("no outage found") // "no outage" would be an all-clear, which needs live state
	default:
		state("checked the metadata only")
	}
	add := func(label string, matches func(fleetRow) bool) {
		if n := count(matches); n > 0 {
			state(wording.GroupDigits(n) + " " + label)
		}
	}
	add("degraded", func(row fleetRow) bool { return row.availability == health.Degraded })
	if hasAvailability {
		add("of unknown availability", func(row fleetRow) bool { return row.availability == health.ServiceUnknown })
	}
	add("with records lost", func(row fleetRow) bool { return row.data == health.Lost })
	add("with data at risk", fleetRow.isAtRisk)

	failed := count(func(row fleetRow) bool { return row.outcome.State == outcome.Failed })
	passed := count(func(row fleetRow) bool { return row.outcome.State == outcome.Passed })
	outcomes := wording.JoinNonEmpty(", ",
		wording.If(failed > 0, wording.GroupDigits(failed)+" failed"),
		wording.GroupDigits(passed)+" passed",
		describeUnchecked(rows))
	return page.Join(summary, wording.If(separator != "", ". "), wording.JoinNonEmpty("; ", outcomes, suppressed), ".")
}

// describeUnchecked returns "2 not checked (a, b)", or "" if there is no such row.
func describeUnchecked(rows []fleetRow) string {
	var names []string
	for _, row := range rows {
		if row.outcome.State == outcome.NotChecked {
			names = append(names, row.name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	list := strings.Join(names[:min(len(names), maxNamesInSummary)], ", ")
	if rest := len(names) - maxNamesInSummary; rest > 0 {
		list += " and " + wording.GroupDigits(rest) + " more"
	}
	return wording.GroupDigits(len(names)) + " not checked (" + list + ")"
}

// addFleetProhibitions adds the prohibitions ("Meanwhile:") of the captures whose own reports are
// not printed. Each distinct text appears once, with the names of its captures. In a dated series,
// only the newest capture counts.
func addFleetProhibitions(p *page.Page, runs []fleetRun) {
	captures := make(map[string][]string) // the names of the captures, by prohibition
	for _, run := range runs {
		if row := run.last; row.forbidden != "" && (run.isNewest || !run.isInSeries) {
			captures[row.forbidden] = append(captures[row.forbidden], row.name)
		}
	}
	for forbidden, names := range lists.SortedEntries(captures) {
		report.AddMeanwhileParagraph(p, "("+wording.JoinAnd(names)+") "+forbidden)
	}
}
