package checkreport

import (
	"cmp"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
)

// A news is the worst thing that the comparison says about an entry. The damage to its cluster is
// a separate matter: see Entry.Harm.
type news struct {
	// singular and plural are the clause in the headline.
	singular, plural string
	kind             newsKind
	applies          func(*Entry) bool
}

type newsKind int

const (
	neutral newsKind = iota
	symptom          // the cluster is less healthy, which goes without saying in an outage
	fault            // like symptom, but accepting needs a warning
	loss             // accepting needs a warning, and an outage does not imply it
)

func (n news) isHarm() bool { return n.kind == fault || n.kind == loss }

// allNews is ordered from the worst news to the least. The last one applies to every entry.
var allNews = []news{
	{"is of another cluster", "are of other clusters", loss, changed((*golden.Difference).IsOtherCluster)},
	{"has lost logs or segments", "have lost logs or segments", loss, changed(func(d *golden.Difference) bool {
		return !d.IsOlder() && (d.LogsVanished || d.Rewind.IsDeletion)
	})},
	{"went back to an earlier state", "went back to an earlier state", loss, changed(func(d *golden.Difference) bool {
		return d.IsOlder() || !d.Rewind.IsZero()
	})},
	{"has a new error", "have new errors", fault, changed(hasNewError)},
	{"may have lost records", "may have lost records", loss, changed(func(d *golden.Difference) bool {
		return slices.ContainsFunc(d.Findings, func(c statediff.FindingChange) bool { return c.Kind == statediff.FindingSealedEmpty })
	})},
	{"has an error and no golden file", "have errors and no golden file", fault, func(e *Entry) bool {
		return e.State == golden.Missing && e.hasProblem(lint.Error)
	}},
	{"has an error and could not be compared", "have errors and could not be compared", fault, func(e *Entry) bool {
		return e.State != golden.Matching && e.hasProblem(lint.Error)
	}},
	{"may have lost data", "may have lost data", loss, changed(hasPossibleLoss)},
	{"may have lost data and has no golden file", "may have lost data and have no golden file", loss, func(e *Entry) bool {
		return e.State == golden.Missing && e.Changes() != nil && hasPossibleLoss(e.Changes())
	}},
	{"could not be compared", "could not be compared", neutral, inState(golden.Unreadable)},
	{"has changed and could not be checked", "have changed and could not be checked", neutral, func(e *Entry) bool {
		return e.Unchecked != nil
	}},
	{"has a new warning", "have new warnings", symptom, func(e *Entry) bool {
		return e.State == golden.Different && e.hasProblem(lint.Warning)
	}},
	{"is less healthy", "are less healthy", symptom, changed((*golden.Difference).HealthGotWorse)},
	{"differs from its golden file", "differ from their golden files", neutral, inState(golden.Different)},
	{"has no golden file", "have no golden file", neutral, inState(golden.Missing)},
	{"passes", "pass", neutral, inState(golden.Matching)},
	{"no longer exists", "no longer exist", neutral, func(*Entry) bool { return true }},
}

func inState(state golden.ComparisonState) func(*Entry) bool {
	return func(e *Entry) bool { return e.State == state }
}

// changed returns a condition that applies the given one to the Changes from a golden file.
func changed(holds func(*golden.Difference) bool) func(*Entry) bool {
	return func(e *Entry) bool { return e.State == golden.Different && e.Changes() != nil && holds(e.Changes()) }
}

func hasNewError(d *golden.Difference) bool {
	return slices.ContainsFunc(d.Findings, func(c statediff.FindingChange) bool {
		return golden.IsNewError(c) || golden.IsHiddenError(c) ||
			c.Kind == statediff.FindingNewlyVisible && c.Severity == lint.Error && !c.Suppressed
	})
}

func hasPossibleLoss(d *golden.Difference) bool {
	return slices.ContainsFunc(d.Findings, golden.IsNewPossibleLoss)
}

func (e *Entry) hasProblem(severity lint.Severity) bool {
	return slices.ContainsFunc(e.NewProblems(), func(p *analyze.Problem) bool { return p.Severity == severity })
}

// Harm returns the damage to the cluster of the entry: what the verdict on the capture says, and the
// risk of a hidden error, which only the comparison shows.
func (e *Entry) Harm() Harm {
	harm := e.StatedHarm
	if d := e.Changes(); d != nil && !harm.IsDataLost && slices.ContainsFunc(d.Findings, golden.IsHiddenError) {
		harm.IsDataAtRisk = true
	}
	return harm
}

// A story is all that the headline says about an entry.
type story struct {
	harm   Harm
	news   int // the index in allNews
	passes bool
}

func (e *Entry) story() story {
	harm := e.Harm()
	return story{harm, slices.IndexFunc(allNews, func(n news) bool {
		return !(harm.HasOutage && (n.kind == symptom || n.kind == fault)) && n.applies(e)
	}), e.State == golden.Matching}
}

func (s story) isHarm() bool { return !s.harm.IsZero() || allNews[s.news].isHarm() }

// rank returns the key that sorts the worst story first. An outage, lost data and a ban on starts
// lead. A harmful change since the golden file follows, and then any other harm, such as a risk to
// data that was already accepted.
func (s story) rank() []int {
	first := func(holds bool) int { return slices.Index([]bool{true, false}, holds) }
	h := s.harm
	return []int{
		first(h.HasOutage), first(h.IsDataLost), first(h.ForbidsStarts), first(allNews[s.news].isHarm()),
		first(s.isHarm()), s.news, first(h.IsDataAtRisk), first(h.ForbidsStops),
	}
}

// tell returns the clause about count entries without its subject, such as "has a new error, and data
// is at risk".
func (s story) tell(count int) string {
	h, n := s.harm, allNews[s.news]
	clause := wording.Plural(count, n.singular, n.plural)
	outage := wording.If(h.HasOutage, wording.Plural(count, "has an outage", "have an outage"))
	data := wording.If(h.IsDataLost, "data is lost") + wording.If(h.IsDataAtRisk, "data is at risk")
	if s.passes {
		clause = wording.JoinNonEmpty(", but ", clause, wording.JoinNonEmpty(", and ", outage, data))
	} else {
		clause = wording.JoinNonEmpty(", and ", wording.JoinNonEmpty(" and ", outage, clause), data)
	}
	return wording.JoinNonEmpty(": ", clause, cmp.Or(
		wording.If(h.ForbidsStarts, "do not start or restart any node"),
		wording.If(h.ForbidsStops, "do not stop or restart any node")))
}

// byUrgency groups the entries by their story, the worst first.
func byUrgency(entries []*Entry) [][]*Entry {
	groups := lists.GroupBy(entries, (*Entry).story)
	slices.SortFunc(groups, func(a, b []*Entry) int { return slices.Compare(a[0].story().rank(), b[0].story().rank()) })
	return groups
}

// AcceptsHarm reports whether accepting the captures would record the report of a damaged cluster.
func (r *Report) AcceptsHarm() bool {
	outdated := lists.Filter(r.Tolerated(), func(e *Entry) bool { return e.Outdated != "" })
	return slices.ContainsFunc(append(r.Failures(), outdated...), func(e *Entry) bool { return e.story().isHarm() })
}

// newsworthy returns the entries that fail or are damaged.
func (r *Report) newsworthy() []*Entry {
	return lists.Filter(append(r.Failures(), r.Tolerated()...), func(e *Entry) bool {
		return !e.IsRepeat() && (e.State != golden.Matching || e.story().isHarm())
	})
}

// tell returns the stories of the newsworthy entries, the worst first, such as "captures/prod has a
// new error".
func (r *Report) tell() (clauses string) {
	for _, same := range byUrgency(r.newsworthy()) {
		s, subject := same[0].story(), nameOrCount(same)
		if s.isHarm() && len(same) > maxNamesInHeading {
			subject = same[0].Name() + " and " + wording.Count(len(same)-1, "more capture")
		}
		clauses = wording.JoinNonEmpty("; ", clauses, subject+" "+s.tell(len(same)))
	}
	return clauses
}

// News returns the part of the Headline that names the captures that fail or are damaged. It is ""
// if there are none, or if the only capture is not damaged, because the Summary then says all.
func (r *Report) News() string {
	isHarm := func(e *Entry) bool { return e.story().isHarm() }
	if len(r.Captures)+len(r.Vanished) == 1 && !slices.ContainsFunc(r.newsworthy(), isHarm) {
		return ""
	}
	return r.tell()
}

// Headline returns the damage to the clusters and the reasons why the run fails, the worst first. If
// the run passes, it ends with the Summary.
func (r *Report) Headline() string {
	switch {
	case r.WhyStopped != "":
		return r.WhyStopped
	case len(r.ConfigErrors) > 0:
		return wording.JoinNonEmpty("; ", r.News(), report.ConfigMistake)
	case len(r.Failures()) == 0:
		return wording.JoinNonEmpty("; ", r.News(), r.Summary())
	}
	return r.tell()
}
