// Package mutant has the functions that mutated code calls. Each takes the number of a mutation,
// and returns the mutated value if that mutation is selected, or else the original value.
//
// The selection is an entry in $PATH, because no other variable reaches every subprocess of a test.
package mutant

import (
	"cmp"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// DirPrefix begins the name of the directory in $PATH that selects a mutation. The number of the
// mutation follows. If None follows, the process creates empty files in the directory instead,
// each named Reached or Differs and the number of a mutation.
const DirPrefix = "selected-mutation="

// None selects the original code.
const None = -1

// The events that a run of the original code records.
const (
	Reached = "reached-" // the expression was evaluated
	Differs = "differs-" // the mutation would have changed its value
)

type event struct {
	kind     string
	mutation int
}

var (
	dir, selected = selection()
	recorded      sync.Map // of event
)

func selection() (string, int) {
	for _, dir := range filepath.SplitList(os.Getenv("PATH")) {
		if number, ok := strings.CutPrefix(filepath.Base(dir), DirPrefix); ok {
			if mutation, err := strconv.Atoi(number); err == nil {
				return dir, mutation
			}
		}
	}
	return "", None
}

func record(e event) {
	if _, done := recorded.LoadOrStore(e, true); !done {
		if err := os.WriteFile(filepath.Join(dir, e.kind+strconv.Itoa(e.mutation)), nil, 0o600); err != nil {
			panic(err)
		}
	}
}

// Replace returns mutated if mutation is selected, and otherwise original.
func Replace[B ~bool](mutation int, mutated, original B) B {
	if mutation == selected {
		return mutated
	}
	if selected == None && dir != "" {
		record(event{Reached, mutation})
		if mutated != original {
			record(event{Differs, mutation})
		}
	}
	return original
}

// Flip returns value, negated if mutation is selected.
func Flip[B ~bool](mutation int, value B) B { return Replace(mutation, !value, value) }

// Boundary returns "a operator b" for one of <, <=, > and >=. If mutation is selected, the result
// for equal operands is the opposite.
func Boundary[T cmp.Ordered](mutation int, a T, operator string, b T) bool {
	original := a < b && operator[0] == '<' || a > b && operator[0] == '>' || a == b && len(operator) == 2
	return Replace(mutation, original != (a == b), original)
}
