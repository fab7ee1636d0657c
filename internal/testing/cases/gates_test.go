package cases_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/snapshots/cluster"
)

// consentPattern matches the beginning of an answer that lets the operator go ahead.
var consentPattern = regexp.MustCompile(`^(YES:|GO:|DONE:|replication .*: possible)`)

// A gate begins with its consent exactly if it exits with 0.
func checkGatesSayWhatTheyExitWith(t *testing.T, r *checkedCapture) bool {
	if !r.Health.IsAssessed() {
		return false
	}
	node := "N1"
	if up := diagnosis.ResponsiveNodes(r.Capture, r.Health); len(up) > 0 {
		node = slices.Max(up).String()
	}
	change := "upgrade --to 1.8 --uses no-delayed-calls"
	if r.Capture.Release().Oldest().Compare(cluster.Release{Major: 1, Minor: 8}) >= 0 {
		change = "upgrade --rollback-to 1.7"
	}
	commands := []string{"removable " + node}
	for _, command := range []string{"whatif --without " + node, "whatif --replication 2", change} {
		commands = append(commands, command, command+" --require-complete")
	}
	for _, command := range commands {
		got := run(append(strings.Fields(command), r.path)...)
		if consentPattern.MatchString(got.text) != (got.exit == 0) {
			t.Errorf("%s exits with %d, want 0 exactly if it begins with its consent:\n%s", command, got.exit, got.text)
		}
	}
	return true
}
