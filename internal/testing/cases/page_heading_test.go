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
	"upgrade --to 1.8.2 --uses no-delayed-calls", "upgrade --rollback-to 1.7", "diff HEALTHY", "timeline",
}

var (
	headingPattern = regexp.MustCompile(`<h1>(.*)</h1>\n<p class="lead">.*\n?(<p><span class="red">Not checked)?`)
	// failurePattern matches a heading that reads as a failure, and doubtPattern one that reads as no answer.
	failurePattern = regexp.MustCompile(`class="red">|class="amber">WAIT`)
	doubtPattern   = regexp.MustCompile(`(?i)class="(red|amber)">[^<]*(not checked|unknown|incomplete)|The check is incomplete`)
	outcomePattern = regexp.MustCompile(`class="red">(Failed|Not checked)<`)

	firstLinkPattern = regexp.MustCompile(`<p class="first">.*?href="#([^"]*)">(.*?)</a>( <span)?`)
	// firstStepPattern matches the first step of a plan, with its number, if it has one.
	firstStepPattern = regexp.MustCompile(`(?s)<ol class="steps">(?:<li><p><b>Before.*?</ul></li>)?<li(?: value="(\d+)")?>(.*?)</li>`)
	vaguePattern     = regexp.MustCompile(`^(Check the result|Wait for the next report|No repair is|Find out more|Correct the configuration\.|Prevent further|If the old disk)`)
)

// checkHeading compares the first heading and the colours of the page that command writes with its exit
// code, and follows the link to the first thing to do.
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
	if heading == "" || !isTrue {
		t.Errorf("%s exits with %d, but its page begins with %q", command, got.exit, heading)
	}
	if _, green, isGreen := strings.Cut(got.text, `class="green">`); isGreen && got.exit != 0 {
		t.Errorf("%s exits with %d, but its page has %.30q in green", command, got.exit, green)
	}
	checkFirstTask(t, command, got.text)
}

// checkFirstTask compares the first thing to do on the page of command with the step that it links to.
func checkFirstTask(t *testing.T, command, page string) {
	t.Helper()
	link := firstLinkPattern.FindStringSubmatch(page)
	if link == nil {
		return
	}
	anchor, line, isStep := link[1], link[2], link[3] != ""
	skipped, target, exists := strings.Cut(page[strings.Index(page, link[0]):], ` id="`+anchor+`"`)
	if !exists || vaguePattern.MatchString(line) {
		t.Errorf("the page of %s begins with %q and a link to #%s, want an instruction and its place", command, line, anchor)
	}
	if !isStep {
		return
	}
	if anchor == "first" && strings.Contains(skipped, "stop another node, ask again") || strings.Contains(page, "not even for the repair") {
		t.Errorf("the page of %s begins with %q, which skips the conditions of the gate", command, line)
	}
	step := firstStepPattern.FindStringSubmatch(target)
	if step == nil || step[1] != "1" && anchor == "first" && strings.Contains(target, `<li value="1">`) {
		t.Errorf("the page of %s begins with %q, which links to %.200q, want step 1", command, line, step)
	} else if strings.Contains(step[2], "step causes downtime") && !strings.Contains(line, "downtime") && !strings.HasPrefix(line, "Find out whether") {
		t.Errorf("the page of %s begins with %q, although step 1 causes downtime", command, line)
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

func TestPage_HeadingFollowsExitCodeWithManyPartitions(t *testing.T) {
	t.Parallel()
	for name, path := range map[string]string{
		"24 partitions": "traffic/overloaded-machine.tar.gz", "128 partitions": "absent-members/every-fourth-log.tar.gz",
	} {
		t.Run(name, func(t *testing.T) {
			for _, command := range []string{
				"check", "check HEALTHY", "diff HEALTHY", "whatif --without N1", "removable N1", "upgrade --to 1.8", "timeline",
			} {
				checkHeading(t, command, testpath.Captures(path))
			}
		})
	}
}

// The line summarizes a step, and has none of the instructions that need its checks and warnings.
func TestPage_BeginsWithFirstThingToDo(t *testing.T) {
	t.Parallel()
	const data = "internal/testing/testdata/"
	const roles = data + "absent-members/roles-dropped-after-a-drain/after.tar.gz"
	const examples = "snapshots/examples/"
	linePattern := regexp.MustCompile(`<p class="first"><b>(.*?)</b> <a [^>]*>(.*?)</a>`)
	for _, test := range []struct{ name, command, paths, want string }{
		{"members without their role", "check", roles, "First: Give the log-server role back to N1 and N2. This causes downtime."},
		{"restart that has to wait", "whatif --without N1", roles,
			"First: Get a full capture that shows the state of all nodes and replicas."},
		{"blocker with a later step", "upgrade --to 1.8.2 --uses no-delayed-calls", examples + "unsafe-start.tar.gz",
			"First: Leave the running nodes as they are, and do not let another node start."},
		{"step with a vague title", "upgrade --to 1.8.2", data + "data-directories/wal-dir-not-copied.tar.gz",
			"First: Capture the cluster again, and rerun restate-lint upgrade."},
		{"survey", "removable --survey", examples + "outage.tar.gz",
			"First: Get the steps of the repair."},
		{"lost evidence", "whatif --replication 3", data + "lost-evidence/loglet_workers-timed-out.tar.gz",
			"First: Ask again on a full capture."},
		{"healthy", "check", examples + "healthy.tar.gz", ""},
		{"outage that passes", "check --fail-on never", examples + "outage.tar.gz", "First: Bring N2 and N3 back."},
		{"plan that forks", "check", data + "absent-members/two-of-three-removed.tar.gz",
			"First: Find out whether the old disk of N3 or N4 still exists."},
		{"fix of a finding", "check", data + "double-faults/invalid-file-of-a-running-node/no-scheme.tar.gz",
			"First: Use the URL of a bucket, such as s3://bucket/path."},
		{"missing export", "check", examples + "minimal/nodes_config.json", "First: Export the missing metadata."},
		{"fleet", "check", examples + "healthy.tar.gz " + examples + "outage.tar.gz",
			"First, for outage.tar.gz: Bring N2 and N3 back."},
		{"series that ends repaired", "check", examples + "history/...", ""},
		{"gate during an outage", "whatif --without N1", examples + "outage.tar.gz", "First: Bring N2 and N3 back."},
		{"failure that has not happened", "whatif --all --without N1,N2", examples + "healthy.tar.gz", ""},
		{"blocked removal", "removable N4", examples + "removed-node/before", "First: Keep new log segments off N4."},
		{"blocked upgrade", "upgrade --to 1.8.2", examples + "removed-node/after", "First: Create snapshots and trim the logs."},
		{"diff", "diff", examples + "removed-node/before " + examples + "removed-node/after",
			"First: Get the steps of the repair."},
	} {
		t.Run(test.name, func(t *testing.T) {
			args := append(strings.Fields(test.command), "--format=html")
			for path := range strings.FieldsSeq(test.paths) {
				args = append(args, testpath.Module(path))
			}
			top, _, isPage := strings.Cut(run(args...).text, "<footer>")
			if !isPage {
				t.Fatalf("%s writes %q, want a page", test.command, top)
			}
			checkFirstTask(t, test.command, top)
			top, _, _ = strings.Cut(top, "</nav>")
			got := ""
			if line := linePattern.FindStringSubmatch(top); line != nil {
				got = line[1] + " " + line[2]
			}
			if got != test.want {
				t.Errorf("the page of %s begins with %q, want %q", test.command, got, test.want)
			}
		})
	}
}

func TestPage_KeepsBanWithItsConditions(t *testing.T) {
	t.Parallel()
	got := run("whatif", "--without=N1", "--format=html", testpath.Captures("absent-members/roles-dropped-after-a-drain/after.tar.gz"))
	if want := "not even for the repair.</p>\n<p class=\"item\">Get a full capture"; !strings.Contains(got.text, want) {
		t.Errorf("the page lacks %q", want)
	}
}

func TestTerminal_FailingAnswerHasNoGreen(t *testing.T) {
	t.Parallel()
	got := run("whatif", "--replication=2", "--color=always", testpath.Module("snapshots/examples/outage.tar.gz"))
	if got.exit != 1 || strings.Contains(got.text, "\x1b[32m") {
		t.Errorf("the command exits with %d, want 1 and nothing in green:\n%s", got.exit, got.text)
	}
}
