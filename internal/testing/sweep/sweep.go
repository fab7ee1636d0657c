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
	for i, input := range inputs {
		if Takes(i, n) {
			sample = append(sample, input)
		}
	}
	return sample
}

// Takes reports whether [Every] takes the input with the index i, of every n. In nested loops, pass
// the sum of the indexes: the sample then has all values of each loop, but not all combinations.
func Takes(i, n int) bool { return i%n == 0 || IsFull() }

// Size returns full in a full sweep, and otherwise sample. It is for a number that depends on the
// extent, such as the count of random cases, or the least number of inputs that a test must reach.
func Size(sample, full int) int {
	if IsFull() {
		return full
	}
	return sample
}
