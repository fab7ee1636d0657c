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
	if got := page.SanitizedCopy(original); got.Title != `\x1b` || got.Capture != original.Capture {
		t.Errorf("got %+v from %+v", got, original)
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
	if clean := (&value{Name: escape, List: []string{"a"}}); !isSanitized(clean) || page.SanitizedCopy(clean).Name != escape {
		t.Error("an untrusted string would be escaped twice")
	}
	for place, hostile := range map[string]*value{
		"field":         {Title: escape},
		"first element": {List: []string{escape, "a"}},
		"last element":  {List: []string{"a", escape}},
		"pointer":       {Next: &value{Title: escape}},
	} {
		if !isSanitized(page.SanitizedCopy(hostile)) {
			t.Errorf("%s: the copy is not sanitized", place)
		}
		if isSanitized(hostile) {
			t.Errorf("%s: the escape was overlooked, or the original was changed", place)
		}
	}
}
