package golden

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/wording"
)

// A Difference describes how the current report of a capture differs from its golden.
type Difference struct {
	Accepted *Golden `json:"-"` // nil if the capture has no golden
	Current  *Golden `json:"-"`
	*statediff.Difference
	// AddedFacts lists the facts that the current report has and the golden lacks, as sorted
	// "entity: name" strings. The golden came from a less complete capture or an older version of
	// restate-lint. Added facts do not count as changes.
	AddedFacts []string `json:"added_facts,omitempty"`
	// Outdated is the Summary of all changes if ApplyFilter has removed them all, and otherwise "".
	// While the golden lists a finding that was resolved, that finding can return unnoticed.
	Outdated string `json:"outdated,omitempty"`

	filter ChangeFilter
}

// ClusterKey is the key by which Difference.Accept refers to all changes to the cluster's state.
// For the key of a changed finding, see statediff.FindingChange.Key.
const ClusterKey = "cluster"

// Compare returns the differences between the accepted golden and the current report. If accepted
// is nil, all findings are new.
func Compare(accepted, current *Golden) *Difference {
	before := &statediff.State{}
	if accepted != nil {
		before = accepted.State
	}
	d := &Difference{Accepted: accepted, Current: current, Difference: statediff.Compare(before, current.State)}
	for name, facts := range current.Facts {
		if name.Kind == "setting" { // a setting that the golden lacks had its default, and is compared
			continue
		}
		for fact, value := range facts { // goldens omit facts with empty values
			// a newly created entity is reported as an event instead
			if _, known := before.Facts[name][fact]; !known && value.Text != "" && accepted != nil && !before.IsKnownAbsent(name) {
				d.AddedFacts = append(d.AddedFacts, name.String()+": "+fact)
			}
		}
	}
	slices.SortFunc(d.AddedFacts, compareNatural)
	return d
}

// HasChanges reports whether the current report differs from the golden, or there is no golden.
// Data that is missing from the current capture counts as a change.
func (d *Difference) HasChanges() bool {
	return d.Accepted == nil || d.IsDiscontinuous() || len(d.Events)+len(d.Findings)+len(d.NoLongerCaptured) > 0
}

// Summary returns a one-line description of the difference.
func (d *Difference) Summary() string {
	if d.Accepted == nil {
		// counted as in the report of check: a cause with its effects is one problem
		var problems [lint.Error + 1]int
		findings, _ := statediff.SplitRecords(d.Current.Findings)
		for _, problem := range analyze.GroupProblems(findings) {
			problems[problem.Severity]++
		}
		suppressed := 0
		for _, r := range d.Current.Findings {
			if r.Suppressed {
				suppressed++
			} else if r.Finding == nil { // a pending report does not store causes
				problems[r.Severity]++
			}
		}
		text := "new report: " + wording.Count(problems[lint.Error], "error") + ", " +
			wording.Count(problems[lint.Warning], "warning") + ", " + wording.Count(problems[lint.Note], "note")
		if suppressed > 0 {
			text += " · " + wording.Count(suppressed, "suppressed finding")
		}
		return text
	}
	// A golden does not record everything, such as nodesets, so it cannot show that a cluster is
	// unchanged.
	text := ""
	if d.IdentityWarning != "" {
		text = "a different cluster"
	} else if d.LogsVanished {
		text = "logs have vanished"
	} else if d.IsOutage() {
		text = "OUTAGE"
	} else if len(d.Events) > 0 {
		text = "the cluster changed"
	} else if len(d.NoLongerCaptured) > 0 {
		text = "the capture is less complete"
	}
	var counts []string
	for _, kind := range statediff.ChangeKinds {
		if n := len(d.FindingsOfKind(kind)); n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", n, kind.Label()))
		}
	}
	switch {
	case len(counts) == 0:
		return cmp.Or(text, "no difference")
	case text == "":
		return "findings changed: " + strings.Join(counts, ", ")
	}
	return text + "; findings: " + strings.Join(counts, ", ")
}

// A ChangeFilter restricts a Difference to regressions or to improvements, so that they can be
// checked or accepted separately.
type ChangeFilter string

// Change filters. The zero value keeps all changes.
const (
	// unsuppressed errors and warnings that are new or more severe, and cluster events if health got
	// worse
	OnlyNew  ChangeFilter = "new"
	OnlyGone ChangeFilter = "gone" // resolved or less severe findings
)

var changeSelectors = map[ChangeFilter]func(statediff.FindingChange) bool{
	OnlyNew: func(c statediff.FindingChange) bool { return c.IsRegression() && c.Severity > lint.Note },
	OnlyGone: func(c statediff.FindingChange) bool {
		return c.Kind == statediff.FindingResolved || c.Kind == statediff.FindingDowngraded
	},
}

// ApplyFilter removes the changes that filter does not select. An empty or unknown filter removes
// nothing. No filter hides that the report is of another cluster, or that logs have vanished.
func (d *Difference) ApplyFilter(filter ChangeFilter) {
	if selects := changeSelectors[filter]; selects != nil {
		hadChanges, summary := d.HasChanges(), d.Summary()
		d.filter = filter
		if filter == OnlyGone || !d.clusterGotWorse() {
			d.Events = []statediff.Event{}
			d.NoLongerCaptured = []string{}
		}
		d.Findings = slices.DeleteFunc(d.Findings, func(c statediff.FindingChange) bool {
			return !selects(c) || filter == OnlyGone && d.IsDiscontinuous()
		})
		if hadChanges && !d.HasChanges() {
			d.Outdated = summary
		}
	}
}

// clusterGotWorse reports whether availability or data safety deteriorated. A different cluster,
// vanished logs or a less complete capture also count, because deterioration cannot be ruled out.
func (d *Difference) clusterGotWorse() bool {
	return d.IsDiscontinuous() || len(d.NoLongerCaptured) > 0 || d.HealthGotWorse()
}

// IsNewError reports whether c is an unsuppressed error finding that is new or was less severe in
// the golden. The commands require such a change to be accepted explicitly. It returns false if
// there is no golden.
func (d *Difference) IsNewError(c statediff.FindingChange) bool {
	return d.Accepted != nil && c.IsRegression() && c.Severity == lint.Error
}

// Accept returns a new golden: the accepted one with the changes applied for which isAccepted
// returns true. The key is ClusterKey or that of a changed finding. If there is no accepted golden,
// Accept returns the current report.
func (d *Difference) Accept(isAccepted func(key string) bool) *Golden {
	if d.Accepted == nil {
		return d.Current
	}
	if d.filter == OnlyGone && d.IsDiscontinuous() {
		return d.Unchanged()
	}
	next := &Golden{Capture: d.Current.Capture, Source: d.Current.Source, State: &statediff.State{Facts: d.Accepted.Facts}}
	if clusterChanged := len(d.Events)+len(d.NoLongerCaptured) > 0; clusterChanged && isAccepted(ClusterKey) ||
		!clusterChanged && d.filter == "" {
		next.Facts = d.Current.Facts
	}
	accepted := slices.DeleteFunc(slices.Clone(d.Findings), func(c statediff.FindingChange) bool { return !isAccepted(c.Key()) })
	if d.IsDiscontinuous() && isAccepted(ClusterKey) {
		// The findings of the old cluster go with it, or the new one would later resolve them.
		accepted = append(accepted, slices.DeleteFunc(Compare(d.Accepted, d.Current).Findings, func(c statediff.FindingChange) bool {
			return !c.Kind.IsDisappearance()
		})...)
	}
	next.Findings = append(d.acceptSingleFindings(accepted), d.acceptSets(accepted)...)
	return next
}

// Unchanged returns the accepted golden, which must exist, under the name of the current capture.
func (d *Difference) Unchanged() *Golden {
	return &Golden{Capture: d.Current.Capture, Source: d.Current.Source, State: d.Accepted.State}
}

// acceptSingleFindings returns the golden's findings without a set, after the changes.
func (d *Difference) acceptSingleFindings(changes []statediff.FindingChange) []statediff.Record {
	findings := make(map[string]statediff.Record)
	for _, f := range d.Accepted.Findings {
		if f.Affected.IsZero() {
			findings[f.Fingerprint] = f
		}
	}
	for _, c := range changes {
		switch {
		case !c.Affected.IsZero():
		case c.Kind.IsDisappearance():
			delete(findings, c.Fingerprint)
		default:
			findings[c.Fingerprint] = c.Record
		}
	}
	return slices.Collect(maps.Values(findings))
}

// acceptSets returns the golden's findings with a set, after the changes.
func (d *Difference) acceptSets(changes []statediff.FindingChange) (findings []statediff.Record) {
	sets := d.Accepted.AffectedSets()
	for _, c := range changes {
		identity := c.Identity()
		if sets[identity] = sets[identity].Without(c.Affected); !c.Kind.IsDisappearance() {
			sets[identity] = lint.Union(sets[identity], c.Affected)
		}
	}
	for _, f := range slices.Concat(d.Current.Findings, d.Accepted.Findings) {
		if part := sets[f.Identity()].Intersect(f.Affected); !part.IsZero() {
			part.Unit, f.Finding = f.Affected.Unit, nil
			findings, sets[f.Identity()] = append(findings, f.WithAffected(part)), sets[f.Identity()].Without(part)
		}
	}
	return findings
}

// A ComparisonState is the outcome of comparing a capture's report with its golden.
type ComparisonState string

// Values of ComparisonState.
const (
	Matching   ComparisonState = "matching"   // the report matches the golden
	Different  ComparisonState = "different"  // the report differs from the golden
	Missing    ComparisonState = "missing"    // the capture has no golden
	Unreadable ComparisonState = "unreadable" // the capture was not checked, or its golden cannot be read
)

// A Comparison is the result of comparing the report of one capture with its golden.
type Comparison struct {
	Capture string `json:"capture"`
	// Golden is the path of the golden relative to its store, with forward slashes.
	Golden string          `json:"golden"`
	State  ComparisonState `json:"state"`
	// Problem explains the states Missing and Unreadable.
	Problem string `json:"problem,omitempty"`
	// Difference is nil if no comparison was possible.
	*Difference
	// Unchecked is that of the comparison. If it is not nil, State is Different or Unreadable, and
	// the report must not replace the golden.
	Unchecked *analyze.Unchecked `json:"unchecked,omitempty"`
	// ReadErr is the error from reading the golden, or nil.
	ReadErr error `json:"-"`

	source string // Source of the golden that the report was compared with
}

// CanAccept reports whether the report may replace the golden.
func (v *Comparison) CanAccept() bool { return v.Difference != nil && v.Unchecked == nil }

// UnreadableComparison returns the result for a capture whose report could not be produced. problem
// is the reason.
func UnreadableComparison(name, problem string) *Comparison {
	return &Comparison{Capture: name, Golden: RelativePath(name), State: Unreadable, Problem: problem}
}

// CompareWithBaseline compares current with the golden that BaselineName selects, keeping the changes
// that filter selects. It does not modify the store. If the golden is missing or has merge conflict
// markers, the verdict's Difference treats the whole report as new, unless filter is OnlyGone. A
// failed export can differ from its golden, but never matches it.
func (s Store) CompareWithBaseline(current *Golden, filter ChangeFilter) *Comparison {
	baseline := s.BaselineName(current.Capture)
	accepted, err := s.Read(baseline)
	d := Compare(accepted, current)
	v := &Comparison{Capture: current.Capture, Golden: RelativePath(baseline), Unchecked: d.Unchecked}
	if err == nil {
		v.Difference, v.source = d, accepted.Source
		v.ApplyFilter(filter)
	}
	switch {
	case err == nil && v.HasChanges():
		v.State = Different
	case v.Unchecked != nil:
		v.State, v.Problem, v.Difference = Unreadable, "not checked: "+v.Unchecked.Reason, nil
		return v
	case err == nil:
		v.State = Matching
	case errors.Is(err, fs.ErrNotExist):
		v.State, v.Problem = Missing, "no golden file"
	default:
		// unwrap to omit the store's path
		v.State, v.Problem = Unreadable, "the golden file cannot be read: "+errors.Unwrap(err).Error()
	}
	v.ReadErr = err
	if (v.State == Missing || errors.Is(err, ErrConflict)) && filter != OnlyGone {
		v.Difference = d
	}
	return v
}

// ComparisonCounts holds the number of comparisons in each state.
type ComparisonCounts map[ComparisonState]int

// CountComparisons counts comparisons by state. The result has an entry for every state.
func CountComparisons(comparisons []*Comparison) ComparisonCounts {
	s := ComparisonCounts{Matching: 0, Different: 0, Missing: 0, Unreadable: 0}
	for _, v := range comparisons {
		s[v.State]++
	}
	return s
}

// String formats the counts in one line, such as "3 captures: 1 matching, 2 different".
func (s ComparisonCounts) String() string {
	var parts []string
	total := 0
	for _, part := range []struct {
		state ComparisonState
		what  string
	}{{Matching, "matching"}, {Different, "different"}, {Missing, "without a golden file"}, {Unreadable, "not compared"}} {
		if n := s[part.state]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, part.what))
			total += n
		}
	}
	if total == 0 {
		return "nothing to compare"
	} else if total == s[Matching] {
		return wording.CountWithVerb(total, "capture", "matches its golden file", "match their golden files")
	}
	return wording.Count(total, "capture") + ": " + strings.Join(parts, ", ")
}

// CompareRedacted applies the store's redactions r to current and calls CompareWithBaseline.
func (s Store) CompareRedacted(current *Golden, r Redactions, filter ChangeFilter) *Comparison {
	verdict := s.CompareWithBaseline(r.Apply(current), filter)
	if verdict.Difference == nil {
		return verdict
	}
	for i, c := range verdict.Findings {
		if c.Finding != nil { // titles are not stored, but they are in the output, which CI may publish
			shown := *c.Finding
			shown.Fingerprint, shown.Title = c.Fingerprint, r.replace(shown.Title)
			verdict.Findings[i].Finding = &shown
		}
	}
	if verdict.Accepted != nil {
		// marks the redactions whose placeholders the golden contains as used
		r.Apply(verdict.Accepted)
	}
	return verdict
}
