package commands

import (
	"fmt"

	"restate-lint/analyze/page"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// seriesChanges lets the text of "golden check" show each change of a dated series once, although
// every later capture differs from the golden file too.
type seriesChanges struct {
	// latest has the last comparison so far with each golden file, by Comparison.Golden.
	latest map[string]*golden.Comparison
	// further has, by name, the captures whose predecessors differ from the same golden file. Each is
	// compared as if those had been accepted.
	further map[string]*golden.Comparison
}

// add records stored, the comparison of a dated capture with the store. rebased is the result of
// goldenRun.rebase for it, and is not modified. The caller applies filter to stored.
func (s seriesChanges) add(stored, rebased *golden.Comparison, filter golden.ChangeFilter) {
	if previous := s.latest[stored.Golden]; previous != nil && previous.State == golden.Different {
		d := *rebased.Difference
		d.Difference = new(*d.Difference)
		d.ApplyFilter(filter)
		d.Accepted, d.Current = nil, nil
		s.further[stored.Capture] = &golden.Comparison{Capture: stored.Capture, Difference: &d}
	}
	s.latest[stored.Golden] = stored
}

// format is like formatChanges, without the changes that an earlier one of differing has shown.
func (s seriesChanges) format(style page.Options, differing []*golden.Comparison) string {
	var shown, later []*golden.Comparison
	for _, c := range differing {
		further := s.further[c.Capture]
		if further == nil {
			shown = append(shown, c)
			continue
		}
		later = append(later, c)
		if further.HasChanges() {
			shown = append(shown, further)
		}
	}
	text := formatChanges(style, shown...)
	for _, same := range lists.GroupBy(later, func(c *golden.Comparison) string { return c.Golden }) {
		text += formatParagraph(style, fmt.Sprintf("%s from %s too, up to %s. Each change is shown only once.",
			wording.CountWithVerb(len(same), "later capture", "differs", "differ"),
			displayName(same[0].Golden), displayName(same[len(same)-1].Capture)))
	}
	return text
}
