package commands_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/testpath"
)

// kubectlWithOnePod imitates "kubectl exec POD -c CONTAINER -- COMMAND". As in a real pod, the command
// sees none of the caller's variables. This pod has an address of its own.
const kubectlWithOnePod = `#!/bin/sh
pod=$2
shift 5
exec env -i PATH="$POD_PATH" POD="$pod" RESTATECTL_ADDRESS=http://own/ "$@"`

// reportingTool prints where and how it was called.
const reportingTool = `#!/bin/sh
printf '%s|' "$POD" "${RESTATECTL_ADDRESS-unset}" "${0##*/}" "$@"`

func TestKubernetesGuide_PrintedCommandsReachThePod(t *testing.T) {
	blocks := readmeCodeBlocks(t)
	i := slices.IndexFunc(blocks, func(b codeBlock) bool {
		return strings.Contains(strings.Join(b.lines, "\n"), "mkdir -p pod-tools")
	})
	if i < 0 {
		t.Fatal("the manual has no block that creates pod-tools")
	}
	const plan = "export RESTATECTL_ADDRESS=http://a/; "
	for _, shell := range []string{"sh", "bash", "zsh"} {
		for name, test := range map[string]struct{ command, want string }{
			"before a plan": {"restatectl sql 'SELECT *'", "p0|unset|restatectl|--yes|sql|SELECT *|"},
			"after a plan":  {plan + "restatectl status", "p0|http://a/|restatectl|--yes|status|"},
			"single address": {
				plan + actions.WithoutAddressVariable + "restatectl --single-address http://b/",
				"p0|unset|restatectl|--yes|--single-address|http://b/|",
			},
			"script elsewhere": {plan + "cd / && sh -c 'restatectl status'", "p0|http://a/|restatectl|--yes|status|"},
			"another peer":     {"PEER=p1; restate deployments list", "p1|unset|restate|--yes|deployments|list|"},
		} {
			t.Run(shell+"/"+name, func(t *testing.T) {
				testpath.RequireTool(t, shell)
				local, pod := t.TempDir(), t.TempDir()
				for path, script := range map[string]string{
					filepath.Join(local, "kubectl"):  kubectlWithOnePod,
					filepath.Join(pod, "restatectl"): reportingTool,
					filepath.Join(pod, "restate"):    reportingTool,
				} {
					if err := os.WriteFile(path, []byte(script), 0o700); err != nil { //nolint:gosec // scripts are executable
						t.Fatal(err)
					}
				}
				script := "PEER=p0\n" + strings.Join(blocks[i].lines, "\n") + "\n" + test.command
				command := exec.Command(shell, "-ec", script) //nolint:gosec // the command comes from this repository
				command.Dir = t.TempDir()
				command.Env = []string{"PATH=" + local + ":" + os.Getenv("PATH"), "POD_PATH=" + pod + ":" + os.Getenv("PATH")}
				output, err := command.CombinedOutput()
				if err != nil {
					t.Fatalf("%s fails with %v:\n%s", test.command, err, output)
				}
				if string(output) != test.want {
					t.Errorf("%s prints %q, want %q", test.command, output, test.want)
				}
			})
		}
	}
}

// A plan leaves RESTATECTL_ADDRESS set, and restatectl then refuses --single-address.
func TestReadme_SingleAddressWorksAfterAPlan(t *testing.T) {
	pattern := regexp.MustCompile(`restatectl .*--single-address`)
	for _, b := range readmeCodeBlocks(t) {
		for _, line := range b.lines {
			if pattern.MatchString(line) && !strings.Contains(line, actions.WithoutAddressVariable+"restatectl ") {
				t.Errorf("%s: %q lacks the prefix %q", b.pos, line, actions.WithoutAddressVariable)
			}
		}
	}
}
