package cases_test

import (
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// pageCommands have each command that judges a capture and writes a page, with each flag that changes
// its outcome. HEALTHY stands for a second capture, which passes.
var pageCommands = []string{
	"check", "check --fail-on note", "check --fail-on warning", "check --fail-on never", "check --require-complete",
	"check --require-fault-tolerance", "check --fail-on never --require-fault-tolerance", "check --rule nodeset-*",
	"check --skip nodeset-*", "check --fail-on note HEALTHY", "check --require-complete HEALTHY",
	"whatif --without N1", "whatif --without N1 --require-complete", "whatif --without N1 --assume-healthy",
	"whatif --survey", "whatif --survey --require-complete", "whatif --replication 2",
	"whatif --replication 2 --require-complete", "removable N1", "removable N4 --assume-healthy", "removable --survey",
	"upgrade --to 1.8", "upgrade --to 1.8 --require-complete", "upgrade --to 1.8 --assume-healthy --uses no-delayed-calls",
	"upgrade --rollback-to 1.7", "diff HEALTHY", "timeline",
}

var (
	headingPattern = regexp.MustCompile(`<h1>(.*)</h1>\n<p class="lead">.*\n?(<p><span class="red">Not checked)?`)
	// failurePattern matches a heading that reads as a failure, and doubtPattern one that reads as no answer.
	failurePattern = regexp.MustCompile(`class="red">|class="amber">WAIT`)
	doubtPattern   = regexp.MustCompile(`(?i)class="(red|amber)">[^<]*(not checked|unknown|incomplete)|The check is incomplete`)
	outcomePattern = regexp.MustCompile(`class="red">(Failed|Not checked)<`)
)

// checkHeading compares the first heading of the page that command writes with its exit code.
func checkHeading(t *testing.T, command, path string) {
	t.Helper()
	args := strings.Fields(command)
	if args[len(args)-1] == "HEALTHY" {
		args[len(args)-1] = testpath.Module("snapshots/examples/healthy.tar.gz")
	}
	got := run(append(args, "--format=html", path)...)
	if got.exit == 2 && !strings.Contains(got.text, "<html") { // as for a node that the cluster lacks
		return
	}
	heading := headingPattern.FindString(got.text)
	isTrue := !outcomePattern.MatchString(heading)
	switch {
	case got.exit == 1:
		isTrue = failurePattern.MatchString(heading)
	case got.exit != 0:
		isTrue = doubtPattern.MatchString(heading)
	}
	if heading == "" || !isTrue || got.exit != 0 && strings.Contains(heading, `class="green"`) {
		t.Errorf("%s exits with %d, but its page begins with %q", command, got.exit, heading)
	}
}

// To save time, each capture gets every ninth command. The length of its name decides which.
func checkHeadingFollowsExitCode(t *testing.T, r *checkedCapture) bool {
	const stride = 9
	for i := len(r.Name) % stride; i < len(pageCommands); i += stride {
		checkHeading(t, pageCommands[i], r.path)
	}
	return true
}

func TestPage_HeadingOfEachExampleFollowsExitCode(t *testing.T) {
	t.Parallel()
	for _, example := range []string{
		"healthy.tar.gz", "outage.tar.gz", "unsafe-start.tar.gz", "removed-node/before", "removed-node/after",
		"history/prod-20261230T101536Z", "minimal/nodes_config.json", "pasted", "compose", "restate-lint.yaml",
	} {
		t.Run(example, func(t *testing.T) {
			for _, command := range pageCommands {
				checkHeading(t, command, testpath.Module("snapshots/examples/"+example))
			}
		})
	}
}
