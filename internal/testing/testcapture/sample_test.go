package testcapture

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestFindRepeats_KeepsFirstCaptureOfEachKind(t *testing.T) {
	const facts = `== first
verdict AVAILABLE, 1 ERROR
step trim-logs, logs 0
error nodeset-removed-node@node/N4

== other numbers
verdict AVAILABLE, 2 ERRORS
step trim-logs, logs 1 2
error nodeset-removed-node@node/N2

== new verdict
verdict AVAILABLE, DATA AT RISK, 1 ERROR

== new step
step start-nodes, nodes N2

== new severity
warning nodeset-removed-node@node/N4

== new rule
error node-dead@node/N4
`
	got := slices.Sorted(maps.Keys(findRepeats(facts)))
	if want := []string{"other numbers"}; !slices.Equal(got, want) {
		t.Errorf("findRepeats() = %q, want %q", got, want)
	}
}

// If the layout of the facts changed unnoticed, the sample would have all captures or none.
func TestFindRepeats_UnderstandsRecordedFacts(t *testing.T) {
	facts := readFacts(t)
	all := strings.Count("\n"+facts, "\n== ")
	if sampled := all - len(findRepeats(facts)); sampled < 100 || sampled > all/3 {
		t.Errorf("the sample has %d of %d captures, want from 100 to a third", sampled, all)
	}
}
