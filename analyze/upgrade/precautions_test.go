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
		t.Run(fault.ID(), func(t *testing.T) {
			if fault.Precaution.Activity == "" {
				t.Error("Precaution.Activity is empty, want the restricted activity")
			}
			if fault.Precaution.Until == "" {
				t.Error("Precaution.Until is empty, want the end of the precaution")
			}
			findings := []Finding{{fault: fault, precaution: fault.Precaution}}
			if got, want := liftAction(findings, fault.Since).Do.String(), "Do not"; !strings.HasPrefix(got, want) {
				t.Errorf("liftAction(affected release) = %q, want it to begin with %q", got, want)
			}
			fixed := compat.Release(8, 1)
			if got, want := liftAction(findings, fixed).Do.String(), "You may"; !strings.HasPrefix(got, want) {
				t.Errorf("liftAction(fixed release) = %q, want it to begin with %q", got, want)
			}
		})
	}
}
