package page_test

import (
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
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
