package checkreport

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// A news is the worst thing to say about an entry that fails. It decides the headline, the order of
// the entries, and the warning before the command that accepts them.
type news struct {
	// singular and plural are the clause in the headline.
	singular, plural string
	// isHarm is true if the cluster is damaged, and not only changed.
	isHarm  bool
	applies func(*Entry) bool
}

// allNews is ordered from the worst news to the least. The last one applies to every entry.
var allNews = []news{
	{"has an outage", "have an outage", true, changed((*golden.Difference).IsOutage)},
	{"has an outage, and no golden file", "have outages, and no golden file", true, func(e *Entry) bool {
		return e.Danger == golden.Outage && e.State == golden.Missing
	}},
	{"has an outage, and could not be compared", "have outages, and could not be compared", true, uncompared(golden.Outage)},
	{"has lost data, and could not be compared", "have lost data, and could not be compared", true, uncompared(golden.DataLost)},
	{"has lost data", "have lost data", true, changed(dataBecame(statediff.DataLost))},
	{"is of another cluster", "are of other clusters", true, changed((*golden.Difference).IsOtherCluster)},
	{"has lost logs or segments", "have lost logs or segments", true, changed(func(d *golden.Difference) bool {
		return !d.IsOlder() && (d.LogsVanished || d.Rewind.IsDeletion)
	})},
	{"went back to an earlier state", "went back to an earlier state", true, changed(func(d *golden.Difference) bool {
		return d.IsOlder() || !d.Rewind.IsZero()
	})},
	{"has a new error, and data is at risk", "have new errors, and data is at risk", true, func(e *Entry) bool {
		return changed(func(d *golden.Difference) bool {
			isAtRisk := e.Danger == golden.DataAtRisk || dataBecame(statediff.DataAtRisk)(d)
			return hasNewError(d) && isAtRisk || slices.ContainsFunc(d.Findings, golden.IsHiddenError)
		})(e)
	}},
	{"has a new error", "have new errors", true, changed(hasNewError)},
	{"may have lost records", "may have lost records", true, changed(func(d *golden.Difference) bool {
		return slices.ContainsFunc(d.Findings, func(c statediff.FindingChange) bool { return c.Kind == statediff.FindingSealedEmpty })
	})},
	{"has an error, and no golden file", "have errors, and no golden file", true, func(e *Entry) bool {
		return e.State == golden.Missing && e.hasProblem(lint.Error)
	}},
	{"has an error, and could not be compared", "have errors, and could not be compared", true, func(e *Entry) bool {
		return e.hasProblem(lint.Error)
	}},
	{"has data at risk", "have data at risk", true, changed(dataBecame(statediff.DataAtRisk))},
	{"may have lost data", "may have lost data", true, changed(hasPossibleLoss)},
	{"may have lost data, and has no golden file", "may have lost data, and have no golden file", true, func(e *Entry) bool {
		return e.State == golden.Missing && e.Changes() != nil && hasPossibleLoss(e.Changes())
	}},
	{"has changed while data is at risk", "have changed while data is at risk", true, func(e *Entry) bool {
		return e.Danger == golden.DataAtRisk && changed(removesNode)(e)
	}},
	{"could not be compared", "could not be compared", false, inState(golden.Unreadable)},
	{"has changed, and could not be checked", "have changed, and could not be checked", false, func(e *Entry) bool {
		return e.Unchecked != nil
	}},
	{"has a new warning", "have new warnings", false, func(e *Entry) bool {
		return e.State == golden.Different && e.hasProblem(lint.Warning)
	}},
	{"is less healthy", "are less healthy", false, changed((*golden.Difference).HealthGotWorse)},
	{"differs from its golden file", "differ from their golden files", false, inState(golden.Different)},
	{"has no golden file", "have no golden file", false, inState(golden.Missing)},
	{"no longer exists", "no longer exist", false, func(*Entry) bool { return true }},
}

func inState(state golden.ComparisonState) func(*Entry) bool {
	return func(e *Entry) bool { return e.State == state }
}

// uncompared returns a condition for a cluster in the given danger that has no usable golden file.
func uncompared(danger golden.Danger) func(*Entry) bool {
	return func(e *Entry) bool { return e.Danger == danger && e.State != golden.Different }
}

func removesNode(d *golden.Difference) bool {
	return slices.ContainsFunc(d.Events, func(e statediff.Event) bool {
		return e.Kind == analyze.NodeEntity && e.Fact == "" && e.Entities[0].After.Text == ""
	})
}

// changed returns a condition that applies the given one to the Changes from a golden file.
func changed(holds func(*golden.Difference) bool) func(*Entry) bool {
	return func(e *Entry) bool { return e.State == golden.Different && e.Changes() != nil && holds(e.Changes()) }
}

func dataBecame(value statediff.HealthValue) func(*golden.Difference) bool {
	return func(d *golden.Difference) bool {
		return slices.ContainsFunc(d.Events, func(e statediff.Event) bool {
			return e.IsAboutHealth() && e.Fact == statediff.DataFact && e.Entities[0].After.Text == string(value) &&
				e.Entities[0].Before.Text != string(statediff.DataLost)
		})
	}
}

func hasNewError(d *golden.Difference) bool {
	return slices.ContainsFunc(d.Findings, func(c statediff.FindingChange) bool {
		return golden.IsNewError(c) || c.Kind == statediff.FindingNewlyVisible && c.Severity == lint.Error && !c.Suppressed
	})
}

func hasPossibleLoss(d *golden.Difference) bool {
	return slices.ContainsFunc(d.Findings, golden.IsNewPossibleLoss)
}

func (e *Entry) hasProblem(severity lint.Severity) bool {
	return slices.ContainsFunc(e.NewProblems(), func(p *analyze.Problem) bool { return p.Severity == severity })
}

// urgency returns the index in allNews of an entry that fails.
func (e *Entry) urgency() int {
	return slices.IndexFunc(allNews, func(n news) bool { return n.applies(e) })
}

// byUrgency groups the entries by their news, the worst first.
func byUrgency(entries []*Entry) [][]*Entry {
	groups := lists.GroupBy(entries, (*Entry).urgency)
	slices.SortFunc(groups, func(a, b []*Entry) int { return a[0].urgency() - b[0].urgency() })
	return groups
}

// ShowsHarm reports whether some capture fails because its cluster is damaged.
func (r *Report) ShowsHarm() bool {
	failures := r.Failures()
	return len(failures) > 0 && allNews[failures[0].urgency()].isHarm
}

// Harm returns a clause such as "has an outage" if the entry fails because its cluster is damaged,
// and otherwise "".
func (e *Entry) Harm() string {
	n := allNews[e.urgency()]
	return wording.If(n.isHarm && e.State != golden.Matching, n.singular)
}

// HarmLine returns the headline, as a line for the end of a log, if r.ShowsHarm, and otherwise "".
func (r *Report) HarmLine() string {
	if !r.ShowsHarm() {
		return ""
	}
	return "Failed: " + r.headline() + "\n"
}

// headline returns why the run fails, the worst news first, such as "captures/prod has a new
// error". If the run passes, it returns the Summary.
func (r *Report) headline() (clauses string) {
	for _, same := range byUrgency(lists.Filter(r.Failures(), func(e *Entry) bool { return !e.IsRepeat() })) {
		n, subject := allNews[same[0].urgency()], nameOrCount(same)
		if n.isHarm && len(same) > maxNamesInHeading {
			subject = same[0].Name() + " and " + wording.Count(len(same)-1, "more capture")
		}
		clauses = wording.JoinNonEmpty("; ", clauses, subject+" "+wording.Plural(len(same), n.singular, n.plural))
	}
	if len(r.ConfigErrors) > 0 {
		return wording.JoinNonEmpty("; ", wording.If(r.ShowsHarm(), clauses), report.ConfigMistake)
	}
	return cmp.Or(clauses, r.Summary())
}
