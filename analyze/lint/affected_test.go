package lint

import "testing"

// The finding is a warning for log 1 and a suppressed error for log 2. As a whole, it describes
// only log 1. Part narrows its title, severity and examples to the given logs.
func TestFinding_NarrowsToItsElements(t *testing.T) {
	active := Range{First: 1, Last: 1, Severity: Warning}
	suppressed := Range{First: 2, Last: 2, Severity: Error, Suppressed: &Suppression{}}
	whole := Finding{Title: "Title", Evidence: []Evidence{
		{Subject: Subject{}.WithElement(LogUnit, active), Message: "first"},
		{Subject: Subject{}.WithElement(LogUnit, suppressed), Message: "second"},
		{Message: "general"},
	}}
	whole.SetAffected(NewSet(LogUnit, active, suppressed))

	t.Run("whole finding omits the suppressed log", func(t *testing.T) {
		if got := whole.Elements().String(); got != "log 1" {
			t.Errorf("Elements() = %s, want log 1", got)
		}
		if got := whole.Severity.String(); got != "warning" {
			t.Errorf("Severity = %s, want warning", got)
		}
		if got := whole.Entity(); got != "logs" {
			t.Errorf("Entity() = %s, want logs", got)
		}
	})
	t.Run("part with both logs", func(t *testing.T) {
		if got, want := whole.Part(whole.Affected).Title, "Title"; got != want {
			t.Errorf("Title = %q, want %q", got, want)
		}
	})
	t.Run("part with the suppressed log", func(t *testing.T) {
		part := whole.Part(NewSet(LogUnit, suppressed))
		if want := "Title (here: log 2)"; part.Title != want {
			t.Errorf("Title = %q, want %q", part.Title, want)
		}
		if got := part.Elements().String(); got != "log 2" {
			t.Errorf("Elements() = %s, want log 2", got)
		}
		if got := part.Severity.String(); got != "error" {
			t.Errorf("Severity = %s, want error", got)
		}
		if got, want := part.Examples()[0].Message, "second"; got != want {
			t.Errorf("Examples() begins with %q, want %q", got, want)
		}
		if got, want := part.OtherEvidence()[0].Message, "general"; got != want {
			t.Errorf("OtherEvidence() begins with %q, want %q", got, want)
		}
	})
}
