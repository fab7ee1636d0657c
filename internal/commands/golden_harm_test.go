package commands_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcapture"
)

// goldenFormats runs "golden check", and returns its report in each format, and its standard error.
func (r repository) goldenFormats(flags ...string) (reports map[string]string, stderr string) {
	reports = map[string]string{"text": "", "markdown": "", "github": "", "junit": "", "json": ""}
	arguments := append([]string{"golden", "check"}, flags...)
	for name := range reports {
		arguments = append(arguments, "--format", name+"="+name+".out")
	}
	_, _, stderr = runCLI(r.T, nil, append(arguments, "captures/...")...)
	for name := range reports {
		reports[name] = readFile(r.T, name+".out")
	}
	return reports, stderr
}

// The damage to a cluster leads every format, whatever its golden file and the configuration say.
func TestGoldenCheck_NamesHarmInEveryState(t *testing.T) {
	const file = "goldens/captures/prod.golden.json"
	harms := map[string]struct {
		cause                  func(repository)
		rules, label, key, end string
	}{
		"risk": {repository.remove, "nodeset-removed-node: off", "DATA AT RISK", "data_at_risk", "data is at risk"},
		"outage": {
			func(r repository) {
				r.must(os.RemoveAll("captures/prod"))
				unpacked := testcapture.Extract(r.T, filepath.Join(r.module, "snapshots/examples/unsafe-start.tar.gz"))
				r.must(os.CopyFS("captures/prod", os.DirFS(filepath.Join(unpacked, "capture"))))
			},
			"nodeset-removed-node: off, node-dead: off", "OUTAGE, DATA AT RISK", "forbids_starts",
			"data is at risk: do not start or restart any node",
		},
	}
	goldenFiles := map[string]func(repository){
		"different":  func(repository) {},
		"matching":   repository.accept,
		"missing":    func(r repository) { r.must(os.Remove(file)) },
		"unreadable": func(r repository) { addFile(r.T, file, []byte("{")) },
	}
	for harmName, harm := range harms {
		configs := map[string]string{
			"default": "", "off": "rules: {" + harm.rules + "}",
			"suppressed": `suppressions: [{rule: "*", entity: N4, capture: prod, reason: known}]`,
		}
		for state, prepare := range goldenFiles {
			for configName, config := range configs {
				t.Run(harmName+"/"+state+"/"+configName, func(t *testing.T) {
					r := newRepository(t)
					harm.cause(r)
					addFile(t, ".restate-lint.yaml", []byte("version: 1\n"+config+"\n"))
					prepare(r)
					r.dropRole()
					for _, only := range []string{"all", "new"} {
						reports, stderr := r.goldenFormats("--only", only)
						headline := gjson.Get(reports["json"], "headline").Str
						worst, _, _ := strings.Cut(headline, ";")
						if !strings.HasPrefix(worst, "captures/prod ") || !strings.HasSuffix(worst, harm.end) ||
							strings.Contains(worst, "outage") != (harmName == "outage") {
							t.Fatalf("--only %s: the headline is %q, want prod first, with %q\n%s", only, headline, harm.end, stderr)
						}
						lastLines := func(report string) string {
							lines := strings.Split(report, "\n")
							return strings.Join(strings.Fields(strings.Join(lines[max(0, len(lines)-5):], " ")), " ")
						}
						firstLine, _, _ := strings.Cut(reports["markdown"], "\n")
						for name, isShown := range map[string]bool{
							"markdown": strings.Contains(firstLine, worst),
							"text":     strings.Contains(lastLines(reports["text"]), worst),
							"github":   strings.Contains(lastLines(reports["github"]), worst),
							"junit":    strings.Contains(reports["junit"], harm.label),
							"json":     gjson.Get(reports["json"], `captures.#(capture=="captures/prod").harm.`+harm.key).Bool(),
						} {
							if !isShown {
								t.Errorf("--only %s: %s does not lead with %q:\n%s", only, name, worst, reports[name])
							}
						}
						advice := reports["markdown"]
						offersRepair := strings.Contains(advice, "Accepting does not repair the cluster") && strings.Contains(advice, "check --steps")
						if state != "matching" && strings.Contains(advice, "restate-lint golden accept") && !offersRepair {
							t.Errorf("--only %s: accepting is offered without the repair:\n%s", only, advice)
						}
						if configName == "off" && harmName == "risk" && !strings.Contains(advice, "turns off nodeset-removed-node") {
							t.Errorf("--only %s: the report does not name the rule that is off:\n%s", only, advice)
						}
					}
				})
			}
		}
	}
}

func TestGoldenCheck_NamesNewerReleaseInEveryFormat(t *testing.T) {
	r := newRepository(t)
	r.edit("prod/nodes_config.json", `1\.7\.12`, "9.1.0")
	reports, _ := r.goldenFormats()
	for name, report := range reports {
		if !strings.Contains(report, "Restate 9.1.0 is newer") && !strings.Contains(report, `"newer_release": "9.1.0"`) {
			t.Errorf("%s does not say that the release is newer:\n%s", name, report)
		}
	}
}

func TestCheck_MarkdownHeadlineNamesRiskOfDisabledRule(t *testing.T) {
	r := newRepository(t)
	r.remove()
	addFile(t, ".restate-lint.yaml", []byte("version: 1\nrules: {nodeset-removed-node: off}\n"))
	expectRun(t, strings.Fields("check --format markdown captures/prod"), 0, "^# restate-lint passed: data is at risk")
}

func TestGolden_LabelsHarmInEveryCommand(t *testing.T) {
	for _, command := range []string{"check", "accept", "accept --allow-new-errors", "review"} {
		t.Run(command, func(t *testing.T) {
			newRepository(t).remove()
			_, stdout, _ := runCLI(t, nil, strings.Fields("golden "+command+" captures/prod")...)
			if title, _, _ := strings.Cut(strings.TrimSpace(stdout), "\n"); !strings.HasSuffix(title, "; DATA AT RISK") {
				t.Errorf("the title lacks the label:\n%s", stdout)
			}
		})
	}
}

func TestGoldenCheck_ListsNoCaptureAfterUsageError(t *testing.T) {
	newRepository(t)
	addFile(t, "out.json", []byte("{}"))
	runCLI(t, nil, strings.Fields("golden check --root goldens --format json=out.json")...)
	report := readFile(t, "out.json")
	if gjson.Get(report, "[captures,passed]").Raw != "[[],false]" || !strings.Contains(gjson.Get(report, "headline").Str, "--root") {
		t.Errorf("want no capture, a failure and its reason:\n%s", report)
	}
}

func TestCheck_TellsReportFromMisnamedConfiguration(t *testing.T) {
	newRepository(t)
	for range 2 {
		if code, _, stderr := runCLI(t, nil, strings.Fields("check -o .restate-lint.txt captures/prod")...); code != 0 {
			t.Fatalf("check exits with %d:\n%s", code, stderr)
		}
	}
	addFile(t, ".restate-lint.txt", []byte("# ours\nversion: 1\n"))
	if code, _, stderr := runCLI(t, nil, "check", "captures/prod"); code != 2 || !strings.Contains(stderr, "must be named") {
		t.Errorf("check exits with %d, and ignores the configuration:\n%s", code, stderr)
	}
}
