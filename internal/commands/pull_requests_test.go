package commands_test

import (
	"encoding/xml"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/tidwall/gjson"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
)

// This file runs the shipped CI recipes on sample pull requests, and checks what a reviewer sees
// without opening the log of the job.

// A repository is the working directory of a test. It begins with the healthy clusters eu, prod and
// staging, and their golden files.
type repository struct {
	*testing.T
	module string // the absolute path of the restate-lint checkout
}

func newRepository(t *testing.T) repository {
	t.Helper()
	module, err := filepath.Abs(testpath.Module("."))
	r := repository{t, module}
	r.must(err)
	t.Chdir(t.TempDir())
	r.must(os.Mkdir(".git", 0o700))
	for _, name := range []string{"eu", "prod", "staging"} {
		r.export(name, healthyExport)
	}
	r.accept()
	return r
}

func (r repository) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// These are the times of three real exports. N4 is removed too early, and then the logs are
// trimmed.
const healthyExport, removedExport, repairedExport = "101504", "101620", "101631"

// export writes the real export of the given time as the named capture. Each name, apart from a
// date, gets a cluster of its own.
func (r repository) export(name, time string) {
	for _, file := range []string{"nodes_config.json", "bifrost_config.json"} {
		content := readFile(r.T, r.module, "snapshots/examples/history/prod-20261230T"+time+"Z", file)
		addFile(r.T, filepath.Join("captures", name, file), []byte(content))
	}
	cluster, _, _ := strings.Cut(name, "-")
	r.edit(name+"/nodes_config.json", `"cluster_name": "\w+"`, fmt.Sprintf(`"cluster_name": %q`, cluster))
	r.edit(name+"/nodes_config.json", `"cluster_fingerprint": \d+`, fmt.Sprintf(`"cluster_fingerprint": %d%d`, cluster[0], cluster[1]))
}

// edit replaces the first match of pattern in a file below captures.
func (r repository) edit(file, pattern, replacement string) {
	r.Helper()
	content := readFile(r.T, "captures", file)
	at := regexp.MustCompile(pattern).FindStringIndex(content)
	if at == nil {
		r.Fatalf("%s does not match %s", file, pattern)
	}
	addFile(r.T, "captures/"+file, []byte(content[:at[0]]+replacement+content[at[1]:]))
}

func (r repository) accept() {
	expectRun(r.T, strings.Fields("golden accept --allow-new-errors captures/..."), 0)
}

func (r repository) suppress(reasonKey string) {
	addFile(r.T, ".restate-lint.yaml", []byte("version: 1\nsuppressions:\n  - rule: nodeset-removed-node\n    entity: N4\n"+
		"    capture: prod\n    "+reasonKey+": we keep the disk until the trim\n"))
}

func (r repository) remove()  { r.export("prod", removedExport) }
func (r repository) rename()  { r.must(os.Rename("captures/eu", "captures/europe")) }
func (r repository) mistype() { r.edit("staging/nodes_config.json", `"location":`, `"location"`) }

// dropRole changes the cluster staging in a way that is not a finding.
func (r repository) dropRole() {
	r.edit("staging/nodes_config.json", `"http-ingress",`, "")
}

// prohibitions returns what check forbids in the named capture.
func (r repository) prohibitions(name string) string {
	r.Helper()
	_, report, _ := runCLI(r.T, nil, "check", "--no-config", "--format", "json", "captures/"+name)
	forbidden := gjson.Get(report, "captures.0.verdict.prohibition").Str
	if forbidden == "" {
		r.Fatalf("check forbids nothing in %s", name)
	}
	return forbidden
}

// A pullRequest is a change to a repository, and what its reviewer must learn.
type pullRequest struct {
	change func(repository)
	// passes is the result of the recipes that use golden files, and checkPasses that of check.
	passes, checkPasses bool
	// reasons are patterns that the first 12 lines of the summary must match.
	reasons []string
	// annotations has a pattern for each error annotation of the workflow, in order.
	annotations []string
	// way is the beginning of a line of the summary. If isCure is set, that line is a command that
	// makes the job pass.
	way    string
	isCure bool
	// repeats counts the further annotations of check, which reports a problem in each dated capture.
	repeats int
	// endangered is the capture whose prohibitions must be visible, or "".
	endangered string
}

func pullRequests() map[string]pullRequest {
	const (
		removed       = `N4 was removed`
		atSegment     = `^file=captures/prod/bifrost_config.json,line=56,.*` + removed
		atTypo        = `^file=captures/staging/nodes_config.json,line=\d+,.*not checked: .*not valid JSON`
		accept        = "restate-lint golden accept"
		steps         = "restate-lint check --steps captures/"
		acceptsErrors = accept + " --allow-new-errors"
	)
	return map[string]pullRequest{
		"nothing changes": {change: func(repository) {}, passes: true, checkPasses: true},
		"a node loses a role": {
			change: repository.dropRole, checkPasses: true, reasons: []string{"staging", "http-ingress"},
			annotations: []string{"staging: the cluster changed"}, way: accept, isCure: true,
		},
		"a node is removed": {
			change: repository.remove, reasons: []string{"prod", removed}, annotations: []string{atSegment},
			way: acceptsErrors, isCure: true, endangered: "prod",
		},
		"the removal is accepted": {
			change: func(r repository) { r.remove(); r.accept() }, passes: true,
			reasons: []string{"prod: 1 accepted error", removed}, way: steps + "prod", endangered: "prod",
		},
		"the removal is suppressed": {
			change: func(r repository) { r.remove(); r.suppress("reason") }, checkPasses: true,
			reasons: []string{removed, "suppressed"}, annotations: []string{"prod: the cluster changed"},
			way: accept, isCure: true, endangered: "prod",
		},
		"the removal is suppressed and accepted": {
			change: func(r repository) { r.remove(); r.suppress("reason"); r.accept() }, passes: true, checkPasses: true,
			reasons: []string{"prod: 1 suppressed error", removed}, endangered: "prod",
		},
		"a new capture has a suppressed error": {
			change: func(r repository) {
				r.remove()
				r.suppress("reason")
				r.must(os.Remove("goldens/captures/prod.golden.json"))
			},
			checkPasses: true, reasons: []string{"no golden file"}, annotations: []string{"prod: no golden file"},
			way: accept, isCure: true, endangered: "prod",
		},
		"the removal is accepted beside another change": {
			change:  func(r repository) { r.remove(); r.accept(); r.dropRole() },
			reasons: []string{"staging", removed}, annotations: []string{"staging: the cluster changed"},
			way: accept, isCure: true, endangered: "prod",
		},
		"the removal is repaired": {
			change: func(r repository) { r.remove(); r.accept(); r.export("prod", repairedExport) }, checkPasses: true,
			reasons: []string{"prod", "Resolved"}, annotations: []string{"prod: .*1 resolved"}, way: accept, isCure: true,
		},
		"a cluster is added": {
			change: func(r repository) { r.export("us", healthyExport) }, checkPasses: true,
			reasons: []string{"us: no golden file"}, annotations: []string{"us: no golden file"}, way: accept, isCure: true,
		},
		"a capture is renamed": {
			change: repository.rename, checkPasses: true, reasons: []string{"europe.* no golden file"},
			annotations: []string{"europe: no golden file.*renamed"}, way: "mv goldens/", isCure: true,
		},
		"a capture is deleted": {
			change: func(r repository) { r.must(os.RemoveAll("captures/staging")) }, checkPasses: true,
			reasons: []string{"staging.* no longer exists"}, annotations: []string{"staging: .*no longer exists"},
			way: accept + " --prune", isCure: true,
		},
		"an export has a typo": {
			change: repository.mistype, reasons: []string{`staging/nodes_config.json:\d+:\d+`}, annotations: []string{atTypo},
			way: steps + "staging", endangered: "staging",
		},
		"an export is empty": {
			change:  func(r repository) { addFile(r.T, "captures/prod/nodes_config.json", nil) },
			reasons: []string{`nodes_config.json\)?: empty`}, way: "Correct the files, or export them again",
			annotations: []string{`^file=captures/prod/nodes_config.json,.*not checked: nodes_config.json: empty`},
		},
		"a file is missing": {
			change:  func(r repository) { r.must(os.Remove("captures/prod/bifrost_config.json")) },
			reasons: []string{"need both"}, way: "Correct the files, or export them again",
			annotations: []string{"prod: .*need both"},
		},
		"the export of the removal has a repeated mistake": {
			change: func(r repository) {
				r.remove()
				for range 3 {
					r.edit("prod/nodes_config.json", `"worker",`, `"wroker",`)
				}
				r.edit("prod/nodes_config.json", `"location": "",`, `"location": "", "location": "",`)
			},
			reasons: []string{removed, "wroker", "duplicate key"}, way: steps + "prod", endangered: "prod",
			annotations: []string{atSegment, "not checked: .*duplicate key", "not checked: .*wroker.*also at"},
		},
		"the export of the removal has an unknown value": {
			change:  func(r repository) { r.remove(); r.edit("prod/nodes_config.json", `"worker",`, `"wroker",`) },
			reasons: []string{removed, "wroker"}, way: steps + "prod", endangered: "prod",
			annotations: []string{atSegment, "^file=captures/prod/nodes_config.json,.*wroker"},
		},
		"the worst of three changes is the removal": {
			change:  func(r repository) { r.export("asia", healthyExport); r.mistype(); r.remove() },
			reasons: []string{removed}, annotations: []string{atSegment, atTypo, "asia: no golden file"},
			way: steps + "prod", endangered: "prod",
		},
		"three daily exports follow the removal": {
			change: func(r repository) {
				r.export("daily-2026-12-01", healthyExport)
				r.accept()
				for _, day := range []string{"02", "03", "04"} {
					r.export("daily-2026-12-"+day, removedExport)
				}
			},
			reasons: []string{removed}, annotations: []string{`^file=captures/daily-2026-12-02/.*` + removed},
			way: acceptsErrors, isCure: true, endangered: "daily-2026-12-04", repeats: 2,
		},
		"a node is removed from eight clusters": {
			change: func(r repository) {
				for _, time := range []string{healthyExport, removedExport} {
					r.accept()
					for i := range 8 {
						r.export(fmt.Sprint("c", i), time)
					}
				}
			},
			reasons: []string{"c0", removed}, annotations: slices.Repeat([]string{removed + ".*Meanwhile"}, 8),
			way: acceptsErrors, isCure: true, endangered: "c7",
		},
		"the configuration has a typo": {
			change: func(r repository) { r.suppress("raeson") }, reasons: []string{`\.restate-lint\.yaml:6:5: .*raeson`},
			annotations: []string{`^file=.restate-lint.yaml,line=3,.*reason`, `^file=.restate-lint.yaml,line=6,.*raeson`},
		},
		"a suppression applies to several clusters": {
			change: func(r repository) {
				r.remove()
				r.accept()
				r.suppress("reason")
				r.edit("../.restate-lint.yaml", "    capture: prod\n", "")
			},
			reasons: []string{"applies to several clusters"}, endangered: "prod",
			annotations: []string{`^file=.restate-lint.yaml,line=3,.*several clusters`, "prod: "},
		},
	}
}

// An annotation is a workflow command. Its text has the properties, "::" and the message.
type annotation struct{ level, text, message string }

func parseAnnotations(t *testing.T, log string) (all []annotation) {
	t.Helper()
	for _, match := range regexp.MustCompile(`(?m)^::(\w+) (.*?)::(.*)$`).FindAllStringSubmatch(log, -1) {
		message, err := url.PathUnescape(match[3])
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, annotation{match[1], match[2] + "::" + strings.ReplaceAll(message, "\n", " "), message})
	}
	return all
}

func isErrorAnnotation(a annotation) bool { return a.level == "error" }

// A job is what a reviewer sees of one run of a recipe.
type job struct {
	passes      bool
	summary     string
	annotations []annotation
}

// lines returns the lines of text in the summary, without the marks of Markdown.
func (j job) lines() (lines []string) {
	for line := range strings.Lines(strings.NewReplacer(`\`, "", "**", "", "```sh", "", "`", "").Replace(j.summary)) {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

// A workflowStep is a step of docs/github-workflow.yml.
type workflowStep struct {
	Uses, Run, If string
	With          map[string]string
}

// workflowSteps returns the steps of a job of the shipped workflow.
func (r repository) workflowSteps(job string) []workflowStep {
	var workflow struct {
		Jobs map[string]struct{ Steps []workflowStep }
	}
	r.must(yaml.Unmarshal([]byte(readFile(r.T, r.module, "docs/github-workflow.yml")), &workflow))
	return workflow.Jobs[job].Steps
}

// runAction runs the GitHub action with the given inputs.
func (r repository) runAction(with map[string]string) job {
	workspace, err := os.Getwd()
	r.must(err)
	code, log, summary := runAction(r.T, r.module, workspace, with)
	return job{code == "0", summary, parseAnnotations(r.T, log)}
}

// runWorkflow runs the one step of the shipped workflow that decides.
func (r repository) runWorkflow() job {
	steps := lists.Filter(r.workflowSteps("check"), func(s workflowStep) bool { return !strings.HasPrefix(s.Uses, "actions/") })
	if len(steps) != 1 {
		r.Fatalf("the workflow has %d steps after the set-up, want 1", len(steps))
	}
	return r.runAction(steps[0].With)
}

// runGitLab runs the shipped job for GitLab. The summary is the text of the failed tests.
func (r repository) runGitLab() (j job) {
	var pipeline struct{ Golden struct{ Script []string } }
	r.must(yaml.Unmarshal([]byte(readFile(r.T, r.module, "docs/gitlab-ci.yml")), &pipeline))
	script := pipeline.Golden.Script
	code, _, stderr := runCLI(r.T, nil, strings.Fields(script[len(script)-1])[1:]...)
	content, err := os.ReadFile("golden.xml")
	if err != nil { // without a test report, the reader opens the log
		return job{passes: code == 0, summary: stderr}
	}
	var report struct {
		Failures []string `xml:"testsuite>testcase>failure"`
		Errors   []string `xml:"testsuite>testcase>error"`
	}
	r.must(xml.Unmarshal(content, &report))
	return job{passes: code == 0, summary: strings.Join(slices.Concat(report.Errors, report.Failures), "\n")}
}

// runHook runs the pre-commit hook restate-lint-golden. The summary is its output.
func (r repository) runHook() job {
	var hooks []preCommitHook
	r.must(yaml.Unmarshal([]byte(readFile(r.T, r.module, ".pre-commit-hooks.yaml")), &hooks))
	hook := hooks[slices.IndexFunc(hooks, func(h preCommitHook) bool { return h.ID == "restate-lint-golden" })]
	code, stdout, stderr := runCLI(r.T, nil, append(strings.Fields(hook.Entry)[1:], hook.Args...)...)
	return job{passes: code == 0, summary: stdout + stderr}
}

func assertForbids(t *testing.T, name, output, prohibitions string) {
	t.Helper()
	bare := strings.NewReplacer(" ", "", "\n", "", "%0A", "", "`", "", `\`, "")
	if !strings.Contains(bare.Replace(output), bare.Replace(prohibitions)) {
		t.Errorf("%s lacks %q:\n%s", name, prohibitions, output)
	}
}

// assertAgreesWithResult checks the headline and the annotations of a job on GitHub.
func assertAgreesWithResult(t *testing.T, j job, passes bool) {
	t.Helper()
	if j.passes != passes {
		t.Errorf("the job passes: %t, want %t:\n%s", j.passes, passes, j.summary)
	}
	if want := wantedHeadline(passes); !strings.HasPrefix(j.summary, want) && (j.summary != "" || !passes) {
		t.Errorf("the summary does not begin with %q:\n%s", want, j.summary)
	}
	if got := slices.ContainsFunc(j.annotations, isErrorAnnotation); got == passes {
		t.Errorf("the job has an error annotation: %t, want %t: %q", got, !passes, j.annotations)
	}
	for _, a := range j.annotations {
		if len(a.message) > 600 {
			t.Errorf("an annotation has %d bytes, want at most 600: %s", len(a.message), a.message)
		}
	}
}

func TestWorkflow_ExplainsPullRequest(t *testing.T) {
	testpath.RequireTool(t, "bash")
	for name, p := range pullRequests() {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			p.change(r)
			j := r.runWorkflow()
			assertAgreesWithResult(t, j, p.passes)
			if len(j.annotations) != len(p.annotations) {
				t.Fatalf("the job has the annotations %q, want matches of %q", j.annotations, p.annotations)
			}
			for i, pattern := range p.annotations {
				if got := j.annotations[i].text; !regexp.MustCompile(pattern).MatchString(got) {
					t.Errorf("annotation %d is %q, want a match of %s", i, got, pattern)
				}
			}
			lines := j.lines()
			if limit := min(30, 30*len(p.reasons)); len(lines) > limit {
				t.Errorf("the summary has %d lines, want at most %d:\n%s", len(lines), limit, j.summary)
			}
			for _, pattern := range p.reasons {
				if start := strings.Join(lines[:min(len(lines), 12)], "\n"); !regexp.MustCompile(pattern).MatchString(start) {
					t.Errorf("the start of the summary does not match %s:\n%s", pattern, j.summary)
				}
			}
			if p.endangered != "" {
				assertForbids(t, "the summary", strings.Join(lines, ""), r.prohibitions(p.endangered))
			}
			if p.way != "" {
				r.follow(p, lines)
			}
		})
	}
}

// follow finds the next step in the lines of a summary. If that is a cure, it checks that the
// command makes the job pass.
func (r repository) follow(p pullRequest, lines []string) {
	i := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, p.way) })
	if i < 0 {
		r.Fatalf("no line begins with %q: %q", p.way, lines)
	}
	switch words := strings.Fields(lines[i]); {
	case !p.isCure:
		return
	case words[0] == "mv":
		if all := strings.Join(lines, "\n"); strings.Contains(all, "golden accept") {
			r.Errorf("the summary offers to accept a renamed capture:\n%s", all)
		}
		r.must(os.Rename(words[1], words[2]))
	default:
		expectRun(r.T, words[1:], 0)
	}
	expectRun(r.T, []string{"golden", "check", "captures/..."}, 0)
}

func TestAction_CheckAgreesWithResult(t *testing.T) {
	testpath.RequireTool(t, "bash")
	for name, p := range pullRequests() {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			p.change(r)
			j := r.runAction(map[string]string{"captures": "captures/..."})
			assertAgreesWithResult(t, j, p.checkPasses)
			if p.checkPasses && p.endangered == "" && len(j.annotations) > 0 {
				t.Errorf("the job has the annotations %q, want none", j.annotations)
			}
			if limit := max(len(p.annotations), 1) + p.repeats; len(j.annotations) > limit {
				t.Errorf("the job has the annotations %q, want at most %d", j.annotations, limit)
			}
			for _, pattern := range p.annotations {
				// Only the annotations at a position are the same as in the workflow.
				if !strings.HasPrefix(pattern, "^file=captures/") {
					continue
				}
				matching := lists.Filter(j.annotations, func(a annotation) bool { return regexp.MustCompile(pattern).MatchString(a.text) })
				if len(matching) != 1 {
					t.Errorf("%d annotations match %s, want 1: %q", len(matching), pattern, j.annotations)
				}
			}
			if p.endangered != "" {
				assertForbids(t, "the summary", strings.Join(j.lines(), ""), r.prohibitions(p.endangered))
				assertForbids(t, "the annotations", fmt.Sprint(j.annotations), r.prohibitions(p.endangered))
			}
		})
	}
}

func TestAction_ArgumentsDecideResult(t *testing.T) {
	testpath.RequireTool(t, "bash")
	for name, test := range map[string]struct {
		change    func(repository)
		arguments string
		passes    bool
		headline  string
	}{
		"an error is allowed":      {repository.remove, "--fail-on=never", true, "1 error"},
		"evidence is required":     {func(repository) {}, "--require-complete", false, "3 captures not checked"},
		"tolerance is required":    {func(repository) {}, "--require-fault-tolerance", false, "not checked"},
		"a flag does not apply":    {func(repository) {}, "--target-version=1.8.1", false, "has a mistake"},
		"a flag does not exist":    {func(repository) {}, "--no-such-flag", false, "nothing could be checked"},
		"a typo beside the errors": {func(r repository) { r.remove(); r.mistype() }, "", false, "1 error; 1 capture not checked"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			test.change(r)
			j := r.runAction(map[string]string{"captures": "captures/prod\ncaptures/eu\ncaptures/staging", "arguments": test.arguments})
			assertAgreesWithResult(t, j, test.passes)
			if headline, _, _ := strings.Cut(j.summary, "\n"); !strings.HasSuffix(headline, test.headline) {
				t.Errorf("the headline is %q, want the suffix %q", headline, test.headline)
			}
		})
	}
}

// GitLab and pre-commit show a report only if the job fails.
func TestRecipes_ExplainFailure(t *testing.T) {
	for name, p := range pullRequests() {
		for recipe, run := range map[string]func(repository) job{"GitLab": repository.runGitLab, "hook": repository.runHook} {
			t.Run(name+"/"+recipe, func(t *testing.T) {
				r := newRepository(t)
				p.change(r)
				j := run(r)
				if j.passes != p.passes {
					t.Fatalf("the job passes: %t, want %t:\n%s", j.passes, p.passes, j.summary)
				}
				if p.passes {
					return
				}
				for _, pattern := range append(p.reasons, regexp.QuoteMeta(p.way)) {
					if !matchesWrapped(pattern, j.summary) {
						t.Errorf("the report does not match %s:\n%s", pattern, j.summary)
					}
				}
				if p.endangered != "" {
					assertForbids(t, "the report", j.summary, r.prohibitions(p.endangered))
				}
			})
		}
	}
}

func TestGoldenCheck_EveryFormatStatesProhibitions(t *testing.T) {
	formats := lists.Filter(format.Formats(), func(f format.Format) bool {
		return f.WriteGolden != nil || f.Name == "text" || f.Name == "json"
	})
	for name, p := range pullRequests() {
		if p.endangered == "" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			r := newRepository(t)
			p.change(r)
			for _, f := range formats {
				_, stdout, _ := runCLI(t, nil, "golden", "check", "--format", f.Name, "captures/...")
				assertForbids(t, f.Name, stdout, r.prohibitions(p.endangered))
			}
		})
	}
}

func TestWorkflow_ReportsFailedExport(t *testing.T) {
	testpath.RequireTool(t, "bash")
	r := newRepository(t)
	steps := r.workflowSteps("export")
	last := steps[len(steps)-1]
	if last.If != "failure()" {
		t.Fatalf("the last step of the export runs if %q, want failure()", last.If)
	}
	command := exec.Command("bash", "-ec", last.Run) //nolint:gosec // the script comes from this repository
	command.Env = append(os.Environ(), "GITHUB_STEP_SUMMARY=summary")
	log, err := command.CombinedOutput()
	r.must(err)
	j := job{summary: readFile(t, "summary"), annotations: parseAnnotations(t, string(log))}
	assertAgreesWithResult(t, j, false)
	if export := steps[1].Run; !slices.Contains(j.lines(), export) {
		t.Errorf("the summary lacks the command %q:\n%s", export, j.summary)
	}
}

func TestUpgrade_CIFormatsStateDecision(t *testing.T) {
	r := newRepository(t)
	r.remove()
	for capture, phrases := range map[string][]string{
		"captures/eu":   {"GO: cluster eu can be upgraded", "Do not edit state", "Do not start using scopes", "Back up all"},
		"captures/prod": {"NO-GO: cluster prod cannot be upgraded", r.prohibitions("prod")},
		filepath.Join(r.module, "snapshots/examples/healthy.tar.gz"): {"GO: cluster prod can", "Do not edit state", "Back up all"},
	} {
		for _, f := range format.Formats() {
			if f.WriteAnswer != nil || f.Name == "prometheus" { // that format has only numbers
				continue
			}
			code, output, _ := runCLI(t, nil, "upgrade", "--assume-healthy", "--to", "1.8", "--uses", "no-delayed-calls", "--format", f.Name, capture)
			if f.Name == "github" {
				annotations := parseAnnotations(t, output)
				assertAgreesWithResult(t, job{code == 0, wantedHeadline(code == 0), annotations}, capture != "captures/prod")
				output = fmt.Sprint(annotations)
			}
			for _, phrase := range phrases {
				assertForbids(t, f.Name+" on "+capture, output, phrase)
			}
		}
	}
}

func wantedHeadline(passes bool) string {
	return map[bool]string{true: "# restate-lint passed: ", false: "# restate-lint failed: "}[passes]
}
