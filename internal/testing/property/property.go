package property

import (
	"flag"
	"iter"
	"math/rand/v2"
	"sync"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/internal/testing/sweep"
)

// rapid draws a new seed for each run unless it is given one. This runs after rapid has read the
// environment and before the flags are parsed, so both take precedence.
func init() {
	if seed() == 0 {
		if err := flag.Set("rapid.seed", "1"); err != nil {
			panic(err)
		}
	}
}

func seed() uint64 { return flag.Lookup("rapid.seed").Value.(flag.Getter).Get().(uint64) }

func checks() int { return flag.Lookup("rapid.checks").Value.(flag.Getter).Get().(int) }

// scaleChecks lowers rapid's default number of cases unless the sweep is full. It leaves any other
// number alone, and -short lowers the number by itself. For exactly 100 cases, set SWEEP=full.
var scaleChecks = sync.OnceFunc(func() {
	if checks() != 100 || testing.Short() || sweep.IsFull() {
		return
	}
	if err := flag.Set("rapid.checks", "30"); err != nil {
		panic(err)
	}
})

// Check is rapid.Check with the seed of this package. property must report failures through its
// own argument and not through t, or rapid can neither shrink nor save the counterexample.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	scaleChecks()
	rapid.Check(t, property)
}

// Rand returns a generator for a test that draws its cases without rapid. Different values of
// stream give independent generators.
func Rand(stream uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed(), stream)) //nolint:gosec // tests need repeatable numbers
}

// Cases returns the number of random cases for a test that has n of them in a full sweep. The
// result is at least 1.
func Cases(n int) int {
	scaleChecks()
	percent := checks()
	if testing.Short() {
		percent /= 5
	}
	return max(1, n*percent/100)
}

// Seeds iterates over Cases(n) consecutive seeds, for a test that derives each case from a seed of
// its own. A failure should print that seed, which can then be added to the test as a regression.
func Seeds(n int) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		first := (seed() - 1) << 20
		for i := range uint64(Cases(n)) {
			if !yield(first + i) {
				return
			}
		}
	}
}
