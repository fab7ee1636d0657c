package statediff

import (
	"fmt"
	"testing"

	"restate-lint/analyze"
)

func TestDifference_ClassifiesChangesOfHealth(t *testing.T) {
	for _, test := range []struct {
		before, after                  HealthValue
		suppressed, isWorse, isUnknown bool
	}{
		{before: Available, after: Degraded, isWorse: true},
		{before: Degraded, after: Outage, isWorse: true},
		{before: Unknown, after: DataAtRisk, isWorse: true},
		{before: DataAtRisk, after: DataLost, isWorse: true},
		{before: ToleratesAnyNode, after: ToleratesNone, isWorse: true},
		{before: DataSafe, after: DataLost, suppressed: true},
		{before: Outage, after: Degraded},
		{before: Unknown, after: Available},
		{before: Available, after: Unknown, isUnknown: true},
	} {
		t.Run(fmt.Sprintf("%s to %s", test.before, test.after), func(t *testing.T) {
			change := &FactChange{
				Before: analyze.FactValue{Text: string(test.before)},
				After:  analyze.FactValue{Text: string(test.after), Suppressed: test.suppressed},
			}
			d := Difference{Events: []Event{{Kind: Health.Kind, Entities: []*FactChange{change}}}}
			if got := d.HealthGotWorse(); got != test.isWorse {
				t.Errorf("HealthGotWorse() = %t, want %t", got, test.isWorse)
			}
			if got := d.HealthBecameUnknown(); got != test.isUnknown {
				t.Errorf("HealthBecameUnknown() = %t, want %t", got, test.isUnknown)
			}
		})
	}
}
