package sweep

import (
	"flag"
	"slices"
	"testing"
)

var update = flag.Bool("update", false, "stands for the flag of the tests that write expectations")

func TestSweep_TakesSampleOnlyByDefault(t *testing.T) {
	all := []string{"a1", "a2", "b1", "b2", "c1"}
	tests := []struct {
		name, variable string
		update         bool
		perKind, third []string
		isExhaustive   bool
	}{
		{name: "default", perKind: []string{"a1", "b1", "c1"}, third: []string{"a1", "b2"}},
		{name: "update", update: true, perKind: all, third: all},
		{name: "full", variable: "full", perKind: all, third: all},
		{name: "exhaustive", variable: "exhaustive", perKind: all, third: all, isExhaustive: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("SWEEP", test.variable)
			*update = test.update
			if got := OnePerKind(all, func(s string) byte { return s[0] }); !slices.Equal(got, test.perKind) {
				t.Errorf("OnePerKind() = %v, want %v", got, test.perKind)
			}
			if got := Every(3, all); !slices.Equal(got, test.third) {
				t.Errorf("Every(3) = %v, want %v", got, test.third)
			}
			if got := IsExhaustive(); got != test.isExhaustive {
				t.Errorf("IsExhaustive() = %t, want %t", got, test.isExhaustive)
			}
		})
	}
}

func TestIsFull_RefusesUnknownExtent(t *testing.T) {
	t.Setenv("SWEEP", "ful")
	defer func() {
		if recover() == nil {
			t.Error("IsFull() returned for SWEEP=ful, want a panic")
		}
	}()
	IsFull()
}
