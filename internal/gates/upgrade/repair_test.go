package upgrade

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/compat"
)

// N5 was removed too early, and N3 is down, so check ends after the start of N3.
func TestPrintable_EarlyEndKeepsOwnFix(t *testing.T) {
	frozen := given.Epoch(func(e *snapshots.Epoch) { e.LeadershipFreeze = new(snapshots.Freeze) })
	withRules := Request{RollbackTo: compat.Release(6, 2), UsedFeatures: []string{compat.RuleBookLimit().ID}}
	for name, row := range map[string]struct {
		fact    given.Fact
		request Request
		want    string
	}{
		"a release is skipped":              {given.Release("1.6.2"), Request{To: compat.Release(8, 1)}, "Upgrade to Restate 1.7.14 first"},
		"a leadership is frozen":            {frozen, Request{To: compat.Release(8, 1)}, "Unfreeze leader election"},
		"the logs have rules, in an outage": {given.Down(2, 4), withRules, "has this step: Stop changing concurrency rules"},
		"the logs have rules":               {given.Release("1.7.12"), withRules, "has this step: Stop changing concurrency rules"},
	} {
		t.Run(name, func(t *testing.T) {
			capture := given.Cluster(t, row.fact, given.SealedOn(1, 3, 5), given.Removed(5), given.Down(3))
			for _, row.request.Invocation.ConfiguresCheck = range []bool{false, true} {
				report, err := Evaluate("test", capture, rules.All(), row.request)
				if err != nil {
					t.Fatal(err)
				}
				text := unwrappedText(report)
				if !strings.Contains(text, row.want) {
					t.Errorf("the text lacks the fix %q:\n%s", row.want, text)
				}
				for _, premature := range []string{"force-node-id", "--trim-log", rulesTrimmed} {
					if strings.Contains(text, premature) {
						t.Errorf("the text has %q, want it left to the next report:\n%s", premature, text)
					}
				}
			}
		})
	}
}
