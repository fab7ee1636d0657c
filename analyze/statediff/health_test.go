package statediff

import (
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
		change := &FactChange{
			Before: analyze.FactValue{Text: string(test.before)},
			After:  analyze.FactValue{Text: string(test.after), Suppressed: test.suppressed},
		}
		d := Difference{Events: []Event{{Kind: Health.Kind, Entities: []*FactChange{change}}}}
		if d.HealthGotWorse() != test.isWorse || d.HealthBecameUnknown() != test.isUnknown {
			t.Errorf("%+v: got worse %v, unknown %v", test, d.HealthGotWorse(), d.HealthBecameUnknown())
		}
	}
}
