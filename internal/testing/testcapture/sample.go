package testcapture

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// Sample returns the captures of the set for which [IsSampled] holds.
func (s Set) Sample(t testing.TB) []load.CaptureRef {
	t.Helper()
	return slices.DeleteFunc(s.Find(t), func(c load.CaptureRef) bool { return !IsSampled(t, c.Name) })
}

// IsSampled reports whether a sweep takes the real capture to which [Set.Find] gives that name. A
// full sweep takes every capture. The sample has the first capture of each kind: of each verdict,
// each step, and each rule at each severity. The kinds come from the recorded facts, so that a test
// does not have to load the other captures. A capture without recorded facts is always taken.
func IsSampled(t testing.TB, name string) bool {
	t.Helper()
	if sweep.IsFull() {
		return true
	}
	repeats.once.Do(func() { repeats.names = findRepeats(readFacts(t)) })
	return !repeats.names[name]
}

// repeats holds the result of findRepeats for the recorded facts.
var repeats struct {
	once  sync.Once
	names map[string]bool
}

// readFacts returns the recorded facts of all real captures.
func readFacts(t testing.TB) string {
	t.Helper()
	var facts strings.Builder
	sheets, _ := filepath.Glob(testpath.Captures("facts/*.txt")) // the pattern is valid
	for _, sheet := range sheets {
		facts.Write(testpath.ReadFile(t, sheet))
	}
	return facts.String()
}

// kindPattern matches the part of a line of facts that gives a capture a kind. The match ends
// before the counts in a verdict, the arguments of a step, and the subject of a finding.
var kindPattern = regexp.MustCompile(`^(verdict [^\d\n]*[A-Z]|(step|error|warning|note) [\w-]+)`)

// findRepeats returns the names of the captures in facts that have only kinds of earlier captures.
func findRepeats(facts string) map[string]bool {
	isRepeat, isSeen := make(map[string]bool), make(map[string]bool)
	var name string
	for line := range strings.Lines(facts) {
		if next, begins := strings.CutPrefix(line, "== "); begins {
			name = strings.TrimSpace(next)
			isRepeat[name] = true
		} else if kind := kindPattern.FindString(line); kind != "" && !isSeen[kind] {
			isSeen[kind] = true
			delete(isRepeat, name)
		}
	}
	return isRepeat
}
