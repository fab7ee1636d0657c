package sweep

import (
	"flag"
	"fmt"
	"os"
)

// IsFull reports whether sweeps take every input, and not a sample.
func IsFull() bool {
	update := flag.Lookup("update")
	return extent() != "" || update != nil && update.Value.String() == "true"
}

// IsExhaustive reports whether sweeps also take the inputs that are too costly for .ci/run.
func IsExhaustive() bool { return extent() == "exhaustive" }

// extent returns the value of SWEEP. It panics on an unknown value, because a misspelling would
// otherwise let a sample pass for a full run.
func extent() string {
	value := os.Getenv("SWEEP")
	if value != "" && value != "full" && value != "exhaustive" {
		panic(fmt.Sprintf("SWEEP is %q, want full, exhaustive or nothing", value))
	}
	return value
}

// OnePerKind returns the first input of each kind, in the given order. In a full sweep, it returns
// all inputs without calling kindOf.
func OnePerKind[T any, K comparable](inputs []T, kindOf func(T) K) (sample []T) {
	if IsFull() {
		return inputs
	}
	seen := make(map[K]bool)
	for _, input := range inputs {
		if kind := kindOf(input); !seen[kind] {
			seen[kind] = true
			sample = append(sample, input)
		}
	}
	return sample
}

// Every returns every nth input, beginning with the first, or all inputs in a full sweep. It is
// for inputs that have no kinds, or whose kind costs as much to find as the test itself.
func Every[T any](n int, inputs []T) (sample []T) {
	step := Size(n, 1)
	for i := 0; i < len(inputs); i += step {
		sample = append(sample, inputs[i])
	}
	return sample
}

// Size returns full in a full sweep, and otherwise sample. It is for a number that depends on the
// extent, such as the count of random cases, or the least number of inputs that a test must reach.
func Size(sample, full int) int {
	if IsFull() {
		return full
	}
	return sample
}
