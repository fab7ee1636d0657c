package page_test

import (
	"reflect"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// A capture can have gigabytes, and its strings escape themselves.
func TestSanitizedCopy_SharesTheCapture(t *testing.T) {
	type result struct {
		Title   string
		Capture *evidence.Capture
	}
	original := &result{Title: "\x1b", Capture: evidence.FromMetadata(new(snapshots.Snapshot))}
	got := page.SanitizedCopy(original)
	if want := `\x1b`; got.Title != want {
		t.Errorf("Title = %q, want %q", got.Title, want)
	}
	if got.Capture != original.Capture {
		t.Error("Capture was copied, want it shared")
	}
}

func TestIsSanitized_FindsWhatSanitizedCopyChanges(t *testing.T) {
	type value struct {
		Name  text.Untrusted // escapes itself
		List  []string
		Next  *value
		Title string
	}
	const escape = "\x1b"
	isSanitized := func(v *value) bool { return page.IsSanitized(reflect.ValueOf(v)) }
	t.Run("untrusted string is not escaped twice", func(t *testing.T) {
		clean := &value{Name: escape, List: []string{"a"}}
		if !isSanitized(clean) {
			t.Error("IsSanitized() = false, want true")
		}
		if got := page.SanitizedCopy(clean).Name; got != escape {
			t.Errorf("SanitizedCopy().Name = %q, want %q", string(got), escape)
		}
	})
	for place, hostile := range map[string]*value{
		"field":         {Title: escape},
		"first element": {List: []string{escape, "a"}},
		"last element":  {List: []string{"a", escape}},
		"pointer":       {Next: &value{Title: escape}},
	} {
		t.Run(place, func(t *testing.T) {
			if !isSanitized(page.SanitizedCopy(hostile)) {
				t.Error("IsSanitized(copy) = false, want true")
			}
			if isSanitized(hostile) {
				t.Error("after copying, IsSanitized(original) = true, want false")
			}
		})
	}
}
