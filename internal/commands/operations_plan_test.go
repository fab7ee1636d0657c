package commands_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
)

// planPattern matches the section of a text report that has the steps.
var planPattern = regexp.MustCompile(`(?m)^(Remediation|Steps to remove the nodes)\n( .*\n)+`)

// The captures were taken at the start of a procedure, or halfway. want lists the commands of the
// plan in order, without the program name.
func TestOperations_PlansStartFromCurrentState(t *testing.T) {
	root := testcapture.Extract(t, "../testing/testdata/maintenance/captures.tar.zst", "scaled-down", "replaced", "typed", "read-only", "single")
	for _, c := range []struct{ capture, command, want string }{
		{"scaled-down/1-two-stopped", "removable N4,N5", `
			metadata-server remove-node N4,N5
			nodes set-storage-state --nodes N4,N5 --storage-state read-only
			logs reconfigure --log-id 0-3
			snapshots create 0-3 --trim-log
			snapshots create 0-3 --trim-log
			logs describe 0-3`},
		{"scaled-down/3-trimmed", "removable N4,N5", "nodes remove --nodes N4,N5"},
		{"scaled-down/3-trimmed", "check", ""},
		{"replaced/2-halfway", "check", `
			nodes set-storage-state --nodes N3 --storage-state provisioning --force
			nodes list --extra
			metadata-server add-node N3
			logs reconfigure --log-id 0-3`},
		{"typed/6-two-members-left", "check", "metadata-server add-node N3"},
		{"read-only/2-one-dead", "check", `
			nodes set-storage-state --nodes N3 --storage-state read-write
			logs reconfigure --log-id 1-3
			status
			nodes set-storage-state --nodes N2 --storage-state provisioning --force`},
		{"single/too-many-read-only", "check", "nodes set-storage-state --nodes N2,N4 --storage-state read-write"},
	} {
		_, output, _ := runCLI(t, nil, append(strings.Fields(c.command), filepath.Join(root, c.capture))...)
		plan := planPattern.FindString(output)
		var commands []string
		for line := range strings.Lines(plan) {
			if command, ok := strings.CutPrefix(strings.Join(strings.Fields(line), " "), "Run: restatectl "); ok {
				commands = append(commands, command)
			}
		}
		if got, want := strings.Join(commands, "\n"), strings.ReplaceAll(strings.TrimSpace(c.want), "\t", ""); got != want {
			t.Errorf("%s of %s runs\n%s\nwant\n%s", c.command, c.capture, got, want)
		}
	}
}
