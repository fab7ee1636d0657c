package golden

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/wording"
)

// A Difference is what happened since a report was accepted.
type Difference struct {
	Accepted *Golden `json:"-"` // nil if there is none
	Current  *Golden `json:"-"`
	*statediff.Difference
	// Added are facts of which the accepted report says nothing, by entity and name, sorted: less was captured then, or an older program made it.
	Added []string `json:"added,omitempty"`

	part Part
}

// Cluster is the key of all that happened to the cluster. Findings have their fingerprints as keys.
const Cluster = "cluster"

// Compare says how the current report differs from the accepted one, which may be nil: then all findings are new.
func Compare(accepted, current *Golden) *Difference {
	before := &statediff.State{}
	if accepted != nil {
		before = accepted.State
	}
	d := &Difference{Accepted: accepted, Current: current, Difference: statediff.Compare(before, current.State)}
	for name, facts := range current.Facts {
		for fact, value := range facts { // no golden has empty ones
			if _, known := before.Facts[name][fact]; !known && value.Text != "" && accepted != nil && !before.Lacks(name) { // an entity that came since is an event
				d.Added = append(d.Added, name.String()+": "+fact)
			}
		}
	}
	slices.SortFunc(d.Added, natural)
	return d
}

// Any reports whether the current report is not as accepted. Less that was captured is a difference as well.
func (d *Difference) Any() bool {
	return d.Accepted == nil || d.Headline != "" || len(d.Events)+len(d.Findings)+len(d.Unseen) > 0
}

// Summary says in a line what is different.
func (d *Difference) Summary() string {
	if d.Accepted == nil {
		var s analyze.Summary
		s.Add(&analyze.Result{Findings: d.Current.Findings})
		text := "new report: " + wording.Count(s.Error, "error") + ", " + wording.Count(s.Warning, "warning") + ", " + wording.Count(s.Note, "note")
		if s.Suppressed > 0 {
			text += fmt.Sprintf(" (%d suppressed)", s.Suppressed)
		}
		return text
	}
	text := "the cluster is as accepted"
	if d.Headline != "" {
		text = "another cluster"
	} else if len(d.Events) > 0 {
		text = "the cluster changed"
	} else if len(d.Unseen) > 0 {
		text = "less was captured"
	}
	for _, kind := range statediff.ChangeKinds {
		if n := len(d.Of(kind)); n > 0 {
			text += fmt.Sprintf(", %d %s", n, kind)
		}
	}
	return text
}

// A Part is a part of a difference that can be looked at or accepted by itself.
type Part string

// The parts of a difference. The zero value stands for all of it.
const (
	OnlyNew  Part = "new"  // findings that are new or graver, and what happened to a cluster that got worse
	OnlyGone Part = "gone" // findings that are gone or milder
)

var partsOf = map[Part][]statediff.ChangeKind{OnlyNew: {statediff.New, statediff.Graver}, OnlyGone: {statediff.Gone, statediff.Milder}}

// Only drops all changes but those of one part.
func (d *Difference) Only(part Part) {
	if kinds := partsOf[part]; kinds != nil {
		d.part = part
		if part == OnlyGone || !d.worse() {
			d.Headline = ""
			d.Events = []statediff.Event{}
			d.Unseen = []string{}
		}
		d.Findings = slices.DeleteFunc(d.Findings, func(c statediff.FindingChange) bool { return !slices.Contains(kinds, c.Kind) })
	}
}

// worse reports whether the cluster got worse. Another cluster counts as worse, and so does one of which less was captured: it may be.
func (d *Difference) worse() bool {
	badness := map[string]int{
		string(health.Degraded): 1, string(health.Outage): 2,
		string(health.AtRisk): 1, string(health.Lost): 2,
	}
	return d.Headline != "" || len(d.Unseen) > 0 || slices.ContainsFunc(d.Events, func(e statediff.Event) bool {
		return e.Kind == "condition" && badness[e.Entities[0].After.Text] > badness[e.Entities[0].Before.Text]
	})
}

// IsNewError reports whether a change is an error that the accepted report does not have. Who accepts it should have seen it.
func (d *Difference) IsNewError(c statediff.FindingChange) bool {
	return d.Accepted != nil && (c.Kind == statediff.New || c.Kind == statediff.Graver) && c.Severity == lint.Error && c.Finding.Suppressed == nil
}

// Next is the accepted report with those changes that are taken over, by their keys. Without an accepted report, it is the current one.
func (d *Difference) Next(take func(key string) bool) *Golden {
	if d.Accepted == nil {
		return d.Current
	}
	next := &Golden{d.Current.Capture, &statediff.State{Facts: d.Accepted.Facts}}
	if happened := len(d.Events)+len(d.Unseen) > 0; happened && take(Cluster) || !happened && d.part == "" {
		next.Facts = d.Current.Facts
	}
	findings := make(map[string]lint.Finding)
	for _, f := range d.Accepted.Findings {
		findings[f.Fingerprint] = f
	}
	for _, f := range d.Current.Findings {
		if accepted, ok := findings[f.Fingerprint]; ok { // the wording may be another one
			accepted.Title = f.Title
			findings[f.Fingerprint] = accepted
		}
	}
	for _, c := range d.Findings {
		switch {
		case !take(c.Fingerprint):
		case c.Kind == statediff.Gone || c.Kind == statediff.Unseen:
			delete(findings, c.Fingerprint)
		default:
			findings[c.Fingerprint] = *c.Finding
		}
	}
	next.Findings = slices.Collect(maps.Values(findings))
	return next
}

// A State says how a capture stands to its golden.
type State string

// The states of a verdict.
const (
	Accepted   State = "accepted"   // the report is the accepted one
	Different  State = "different"  // it is another one
	Missing    State = "missing"    // there is no golden
	Unreadable State = "unreadable" // the capture or its golden cannot be read
)

// A Verdict is the result of comparing the report of one capture with its golden.
type Verdict struct {
	Capture string `json:"snapshot"`
	// Golden is the path of the golden in its store, with forward slashes.
	Golden string `json:"golden"`
	State  State  `json:"state"`
	// Problem says why the state is Missing or Unreadable.
	Problem string `json:"problem,omitempty"`
	// Difference is nil if there is nothing to compare, and nothing to accept.
	*Difference
	// Err is why the golden could not be read.
	Err error `json:"-"`
}

// Unjudged is the verdict on a capture that has no report to compare.
func Unjudged(name, problem string) *Verdict {
	return &Verdict{Capture: name, Golden: File(name), State: Unreadable, Problem: problem}
}

// Judge compares a part of a report with its Baseline. It writes nothing.
func (s Store) Judge(current *Golden, part Part) *Verdict {
	accepted, err := s.Baseline(current)
	v := &Verdict{Capture: current.Capture, Golden: File(current.Capture), State: Accepted, Err: err}
	switch {
	case err == nil:
		v.Golden, v.Difference = File(accepted.Capture), Compare(accepted, current)
		v.Only(part)
		if v.Any() {
			v.State = Different
		}
		return v
	case errors.Is(err, fs.ErrNotExist):
		v.State, v.Problem = Missing, "no golden"
	default:
		v.State, v.Problem = Unreadable, "the golden cannot be read: "+errors.Unwrap(err).Error() // without the place of the store
	}
	if (v.State == Missing || errors.Is(err, ErrConflict)) && part != OnlyGone {
		v.Difference = Compare(nil, current)
	}
	return v
}

// A Summary counts verdicts by state.
type Summary map[State]int

// Summarize counts verdicts.
func Summarize(verdicts []*Verdict) Summary {
	s := Summary{Accepted: 0, Different: 0, Missing: 0, Unreadable: 0}
	for _, v := range verdicts {
		s[v.State]++
	}
	return s
}

// String is the counts in one line: "3 captures: 1 as accepted, 2 different".
func (s Summary) String() string {
	var parts []string
	total := 0
	for _, part := range []struct {
		state State
		what  string
	}{{Accepted, "as accepted"}, {Different, "different"}, {Missing, "without a golden"}, {Unreadable, "not compared"}} {
		if n := s[part.state]; n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, part.what))
			total += n
		}
	}
	if total == 0 {
		return "nothing to compare"
	}
	return wording.Count(total, "capture") + ": " + strings.Join(parts, ", ")
}

// JSON writes verdicts for machines, with orphaned goldens and remarks on the configuration.
func JSON(w io.Writer, verdicts []*Verdict, orphaned []string, remarks []analyze.Remark) error {
	return format.EncodeJSON(w, struct {
		SchemaVersion int              `json:"schema_version"`
		Captures      []*Verdict       `json:"snapshots"`
		Orphaned      []string         `json:"orphaned"`
		Remarks       []analyze.Remark `json:"remarks,omitempty"`
		Summary       Summary          `json:"summary"`
	}{analyze.SchemaVersion, append([]*Verdict{}, verdicts...), append([]string{}, orphaned...), remarks, Summarize(verdicts)})
}
