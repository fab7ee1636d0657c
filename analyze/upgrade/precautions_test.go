package upgrade

import (
	"strings"
	"testing"

	"restate-lint/analyze/upgrade/compat"
	"restate-lint/analyze/upgrade/knownfaults"
)

func TestLiftAction_KeepsRestrictionIfTargetHasTheFault(t *testing.T) {
	for _, fault := range append(knownfaults.OfReleases(), knownfaults.OfMixedReleases()...) {
		if fault.Precaution == nil {
			continue
		}
		if fault.Precaution.Activity == "" || fault.Precaution.Until == "" {
			t.Errorf("%s does not say when its precaution ends", fault.ID())
		}
		findings := []Finding{{fault: fault, precaution: fault.Precaution}}
		affected, fixed := liftAction(findings, fault.Since).Do.String(), liftAction(findings, compat.Release(8, 1)).Do.String()
		if !strings.HasPrefix(affected, "Do not") || !strings.HasPrefix(fixed, "You may") {
			t.Errorf("%s: got %q for an affected target, and %q for another", fault.ID(), affected, fixed)
		}
	}
}
