//go:build live && unix

package livecluster

import (
	"slices"
	"testing"

	"restate-lint/analyze/remediation"
)

// Each action that changes a cluster must be expected by a story, which fails unless it reaches the
// action, or else its steps must say that it is untested. This test needs no server.
func TestActions_AreExpectedOrUntested(t *testing.T) {
	expected := actions{remediation.StartNewerRelease} // by TestRollbackWithUnreadableSchema
	for _, s := range slices.Concat(stories, brokenStates) {
		for _, action := range s.reaches {
			if !slices.Contains(remediation.ActionIDs(), action) {
				t.Errorf("the story %q expects %s, which is not in the catalog", s.name, action)
			}
		}
		expected = append(expected, s.reaches...)
	}
	for _, action := range remediation.ActionIDs() {
		if action.Changes() && !action.IsUntested() && !slices.Contains(expected, action) {
			t.Errorf("no story expects %s, and the catalog does not mark it as untested", action)
		}
	}
}
