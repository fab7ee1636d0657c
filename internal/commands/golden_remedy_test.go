package commands_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testpath"
)

var (
	remedyCommand    = regexp.MustCompile(`(?m)^  ((?:mkdir|mv|cp|restate-lint) .*)$`)
	acceptingCommand = regexp.MustCompile(`restate-lint golden (accept|review)|--prune`)
)

// A lostBaseline is a way in which a capture loses its golden file.
type lostBaseline struct {
	// steps are separated by "; ". "old DIR" and "new DIR" export the cluster before and after it
	// changed, "other DIR" exports another cluster, and "redact" adds a redaction. The other steps
	// are "accept ARGUMENTS", "rm PATH", "cd DIR", and "write FILE TEXT".
	steps string
	// check has the arguments of golden check.
	check string
	// remedy has the suggested commands, separated by "; ", without ".golden.json". TOP is the
	// directory above the checkout.
	remedy string
}

var lostBaselines = map[string]lostBaseline{
	"renamed": {
		"old captures/prod; accept captures/...; rm captures/prod; new captures/eu", "captures/...",
		"mv goldens/captures/prod goldens/captures/eu",
	},
	"renamed, and named alone": {
		"old captures/prod; accept captures/...; rm captures/prod; new captures/eu", "captures/eu",
		"mv goldens/captures/prod goldens/captures/eu",
	},
	"renamed to a name that needs quotes": {
		"old prod; accept prod; rm prod; new $(date)", "", "mv goldens/prod 'goldens/$(date)'",
	},
	"renamed beside a copy with a file": {
		"old a/prod; old b/eu; accept; rm a/prod; new a/eu", "", "mv goldens/a/prod goldens/a/eu",
	},
	"renamed beside a new cluster": {
		"old a/prod; accept; rm a/prod; new a/eu; other a/dev", "", "mv goldens/a/prod goldens/a/eu",
	},
	"two captures need one file": {
		"old a/prod; accept; rm a/prod; new a/eu; new a/us", "",
		"cp goldens/a/prod goldens/a/eu; mv goldens/a/prod goldens/a/us",
	},
	"folder renamed": {
		"old captures/prod; accept captures/...; rm captures; new exports/eu/prod", "exports/...",
		"mkdir -p goldens/exports/eu; mv goldens/captures/prod goldens/exports/eu/prod",
	},
	"root forgotten": {
		"old captures/prod; accept --root captures captures/...; new captures/prod", "captures/...",
		"restate-lint golden check --root captures captures/...",
	},
	"root forgotten, and no argument": {
		"old captures/prod; accept --root captures captures/...; new captures/prod", "",
		"mkdir -p goldens/captures; mv goldens/prod goldens/captures/prod",
	},
	"root fits only one of two captures": {
		"old a/prod; other a/dev; accept --root a a; rm a; new a/prod; other a/test", "a",
		"mkdir -p goldens/a; mv goldens/prod goldens/a/prod; mv goldens/dev goldens/a/test",
	},
	"the earlier capture still exists": {
		"old before/prod; accept before/prod; new after/prod", "after/prod",
		"mkdir -p goldens/after; cp goldens/before/prod goldens/after/prod",
	},
	"temporary directory": {
		"old captures/prod; accept captures/...; new ../run/prod", "../run/prod",
		"restate-lint golden check --dir goldens/captures ../run/prod",
	},
	"temporary directory and another name": {
		"old captures/prod; accept captures/...; new ../run/x7", "../run/x7", "cp goldens/captures/prod goldens/x7",
	},
	"temporary directory and redactions": {
		"old captures/prod; redact; accept captures/...; new ../run/prod", "../run/prod",
		"cp goldens/captures/prod goldens/prod",
	},
	"temporary directory and dates": {
		"old captures/prod-2026-12-01; accept captures/...; new ../run/prod-2026-12-05", "../run/...",
		"restate-lint golden check --dir goldens/captures ../run/...",
	},
	"temporary directory in which another capture has a file": {
		"old captures/prod; accept captures/...; other ../run/dev; accept ../run/dev; new ../run/prod", "../run/...",
		"cp goldens/captures/prod goldens/prod",
	},
	"part of an outside search": {
		"old ../x/eu/prod; accept ../x/...; new ../x/eu/prod", "../x/eu/prod",
		"restate-lint golden check --root TOP/x ../x/eu/prod",
	},
	"series renamed": {
		"old a/prod-2026-12-01; accept a/...; rm a; old b/prod-2026-12-02; new b/prod-2026-12-03", "b/...",
		"mkdir -p goldens/b; mv goldens/a/prod-2026-12-01 goldens/b/prod-2026-12-02",
	},
	"series goes on outside the run": {
		"old a/prod-2026-12-01; accept a/...; rm a; old a/prod-2026-12-02; new a/latest", "a/latest",
		"cp goldens/a/prod-2026-12-01 goldens/a/latest",
	},
	"series has a later file": {
		"old a/prod-2026-12-01; accept a/...; new a/prod-2026-12-09; accept a/...; new b/prod-2026-12-05",
		"b/...", "mkdir -p goldens/b; cp goldens/a/prod-2026-12-01 goldens/b/prod-2026-12-05",
	},
	"capture precedes its series": {
		"old a/prod-2026-12-05; accept a/...; new a/prod-2026-12-01", "a/...",
		"cp goldens/a/prod-2026-12-05 goldens/a/prod-2026-12-01",
	},
}

var emptyStores = map[string]lostBaseline{
	"other directory":     {steps: "cd infra; old captures/prod; accept; new captures/prod; cd ..", check: "infra/captures/..."},
	"--dir forgotten":     {steps: "old captures/prod; accept --dir kept; new captures/prod", check: "captures/..."},
	"store not committed": {steps: "old captures/prod; accept; new captures/prod; rm goldens", check: "captures/..."},
}

// prepare takes the steps in a new sandbox. If hasError is true, the change is a node that was removed
// too early. Otherwise it is the name of a node.
func (l lostBaseline) prepare(t *testing.T, hasError bool) *shellSandbox {
	t.Helper()
	examples, err := filepath.Abs(testpath.Module("snapshots/examples"))
	if err != nil {
		t.Fatal(err)
	}
	w := newShellSandbox(t)
	export := func(example, dir string, edit ...string) {
		for _, file := range []string{"nodes_config.json", "bifrost_config.json"} {
			w.writeFile(filepath.Join(dir, file), strings.NewReplacer(edit...).Replace(readFile(t, examples, example, file)))
		}
	}
	for step := range strings.SplitSeq(l.steps, "; ") {
		verb, argument, _ := strings.Cut(step, " ")
		switch path := filepath.Join(w.dir, argument); {
		case verb == "old":
			export("removed-node/before", path)
		case verb == "new" && hasError:
			export("removed-node/after", path)
		case verb == "new":
			export("removed-node/before", path, `"n3"`, `"n9"`)
		case verb == "other":
			export("removed-and-unknown", path)
		case verb == "redact":
			w.writeFile(filepath.Join(w.dir, "goldens", "redactions.yaml"), "redactions: [{match: n1, placeholder: X, reason: r}]")
		case verb == "accept":
			t.Chdir(w.dir)
			expectRun(t, strings.Fields("golden accept --allow-new-errors "+argument), 0)
		case verb == "write":
			file, content, _ := strings.Cut(argument, " ")
			w.writeFile(filepath.Join(w.dir, file), content)
		case verb == "cd":
			w.dir = path
		case verb == "rm":
			if err := os.RemoveAll(path); err != nil {
				t.Fatal(err)
			}
		default:
			t.Fatalf("unknown step %q", step)
		}
	}
	return w
}

// remedyIn returns the commands of the remedy in output.
func remedyIn(output string) (commands []string) {
	for _, match := range remedyCommand.FindAllStringSubmatch(output, -1) {
		commands = append(commands, match[1])
	}
	return commands
}

func TestGoldenCheck_PastedRemedyShowsTheChange(t *testing.T) {
	for name, lost := range lostBaselines {
		for change, hasError := range map[string]bool{"error": true, "no error": false} {
			t.Run(name+"/"+change, func(t *testing.T) {
				w := lost.prepare(t, hasError)
				check := strings.Fields("golden check " + lost.check)
				output := w.runLinter(check...)
				if acceptingCommand.MatchString(output) {
					t.Errorf("golden check suggests accepting, want only the remedy:\n%s", output)
				}
				commands := remedyIn(output)
				short := strings.NewReplacer(".golden.json", "", filepath.ToSlash(filepath.Dir(w.dir)), "TOP")
				if got := short.Replace(strings.Join(commands, "; ")); got != lost.remedy {
					t.Fatalf("the remedy is %q, want %q:\n%s", got, lost.remedy, output)
				}
				_, compared, _ := w.runShell(strings.Join(commands, " && "))
				if !strings.HasPrefix(lost.remedy, "restate-lint ") {
					compared = w.runLinter(check...)
				}
				if !strings.Contains(compared, "Cluster changes") {
					t.Errorf("after the remedy, golden check does not show the change:\n%s", compared)
				}
				if again := remedyIn(compared); again != nil {
					t.Errorf("after the remedy, golden check suggests %q, want no further remedy", again)
				}
			})
		}
	}
}

func TestGoldenAccept_RefusalHasTheRemedyOfCheck(t *testing.T) {
	for name, lost := range lostBaselines {
		t.Run(name, func(t *testing.T) {
			w := lost.prepare(t, true)
			w.initialFiles = w.readAllFiles()
			want := remedyIn(w.runLinter(strings.Fields("golden check " + lost.check)...))
			output := w.runLinter(strings.Fields("golden accept " + lost.check)...)
			if diff := cmp.Diff(want, remedyIn(output)); diff != "" {
				t.Errorf("remedy mismatch (-check +accept):\n%s", diff)
			}
			if acceptingCommand.MatchString(output) {
				t.Errorf("golden accept suggests accepting, want only the remedy:\n%s", output)
			}
			w.assertFilesUnchanged()
		})
	}
}

func TestGoldenCheck_EmptyStoreHasNoCommandThatAccepts(t *testing.T) {
	for name, lost := range emptyStores {
		for change, hasError := range map[string]bool{"error": true, "no error": false} {
			t.Run(name+"/"+change, func(t *testing.T) {
				output := lost.prepare(t, hasError).runLinter("golden", "check", lost.check)
				if acceptingCommand.MatchString(output) {
					t.Errorf("golden check suggests accepting, want no such command:\n%s", output)
				}
				if want := "goldens has no golden files"; !strings.Contains(output, want) {
					t.Errorf("the output of golden check lacks %q:\n%s", want, output)
				}
			})
		}
	}
}

// assertMentions fails t unless output has each of phrases, and none of those that begin with "!".
func assertMentions(t *testing.T, output string, phrases ...string) {
	t.Helper()
	for _, phrase := range phrases {
		if plain, isForbidden := strings.CutPrefix(phrase, "!"); strings.Contains(output, plain) == isForbidden {
			t.Errorf("the output does not satisfy %q:\n%s", phrase, output)
		}
	}
}

func TestGoldenCheck_ListSaysWhichFileAcceptsErrors(t *testing.T) {
	const both = "old a/prod; new a/incident; accept; "
	for name, lost := range map[string]lostBaseline{
		"both captures exist": {steps: both + "new ../run/x7", check: "../run/x7"},
		"both captures exist, under dated names": {
			steps: "old a/prod; new a/incident-2026-12-01; accept; new ../run/x7", check: "../run/x7",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := lost.prepare(t, true)
			assertMentions(t, w.runLinter("golden", "check", lost.check),
				"has several:", "\ngoldens/a/prod.golden.json\n", ".golden.json (accepts errors)\n", "!  cp ")
		})
	}
}

// In each row, the fixtures "old" and "new" are of one cluster, and only "new" has an error.
func TestGoldenCheck_AdviceForAddedAndRenamedFixtures(t *testing.T) {
	const both = "old a/prod; new a/incident; accept; "
	for name, lost := range map[string]lostBaseline{
		"renamed":                 {both + "rm a/incident; new a/eu", "", "mv goldens/a/incident goldens/a/eu"},
		"renamed and named alone": {both + "rm a/incident; new a/eu", "a/eu", "mv goldens/a/incident goldens/a/eu"},
		"one renamed and one added": {
			both + "rm a/incident; old a/1; new a/2", "", "cp goldens/a/incident goldens/a/1; mv goldens/a/incident goldens/a/2",
		},
		"added": {both + "new a/eu", "", ""},
		"another cluster has taken the old name": {
			"old a/prod; accept; other a/prod; new a/eu", "", "cp goldens/a/prod goldens/a/eu",
		},
	} {
		t.Run(name, func(t *testing.T) {
			output := lost.prepare(t, true).runLinter(strings.Fields("golden check " + lost.check)...)
			got := strings.ReplaceAll(strings.Join(remedyIn(output), "; "), ".golden.json", "")
			if got != lost.remedy {
				t.Errorf("the remedy is %q, want %q:\n%s", got, lost.remedy, output)
			}
			if got, want := acceptingCommand.MatchString(output), lost.remedy == ""; got != want {
				t.Errorf("golden check suggests accepting = %t, want %t:\n%s", got, want, output)
			}
		})
	}
}

func TestGolden_OnlyListsFilesIfSeveralCanBeMeant(t *testing.T) {
	const both = "old a/prod; new a/incident; accept; "
	for name, lost := range map[string]lostBaseline{
		"renamed beside a deletion":                    {steps: both + "rm a; new a/eu"},
		"two renamed":                                  {steps: both + "rm a; new a/1; old a/2"},
		"folder renamed":                               {steps: both + "rm a; old b/prod; new b/incident"},
		"added and named alone":                        {steps: both + "new a/eu", check: "a/eu"},
		"added, and only one other fixture is checked": {steps: both + "new a/eu", check: "a/eu a/prod"},
		"added beside a damaged fixture":               {steps: both + "write a/prod/nodes_config.json {; new a/eu"},
	} {
		t.Run(name, func(t *testing.T) {
			w := lost.prepare(t, true)
			w.initialFiles = w.readAllFiles()
			for _, command := range []string{"golden check ", "golden accept --prune "} {
				assertMentions(t, w.runLinter(strings.Fields(command+lost.check)...),
					"has several:\ngoldens/a/incident.golden.json (accepts errors)\ngoldens/a/prod.golden.json",
					"!  cp ", "!  mv ", "!restate-lint golden", "!--prune")
			}
			w.assertFilesUnchanged()
		})
	}
}

func TestGolden_SaysWhyAmbiguousDateFormsNoSeries(t *testing.T) {
	for _, command := range []string{"check", "accept", "review"} {
		t.Run(command, func(t *testing.T) {
			w := lostBaseline{steps: "old 30-12-2026-10-15; accept; old 31-12-2026-10-15"}.prepare(t, false)
			assertMentions(t, w.runLinter("golden", command), "31-12-2026-10-15 belongs to no series", "date is ambiguous")
			assertMentions(t, w.runLinter("golden", command, "30-12-2026-10-15"), "!ambiguous")
		})
	}
}

func TestGolden_UnreadableFileMayBeTheLostBaseline(t *testing.T) {
	for name, content := range map[string]string{
		"merge conflict": "<<<<<<< ours\n{}\n=======\n{}\n>>>>>>> theirs\n",
		"truncated":      `{"golden_version": `,
		"later layout":   `{"golden_version": 7}`,
	} {
		t.Run(name, func(t *testing.T) {
			w := lostBaseline{steps: "new a/eu; write goldens/a/prod.golden.json " + content}.prepare(t, true)
			for _, command := range []string{"check", "accept"} {
				output := w.runLinter("golden", command)
				assertMentions(t, output, "cannot be read:\ngoldens/a/prod.golden.json: ", "!restate-lint golden", "!--prune")
			}
		})
	}
}

func TestGoldenAccept_NamesAndKeepsUncomparedBaseline(t *testing.T) {
	for _, command := range []string{"golden accept", "golden accept --prune"} {
		t.Run(command, func(t *testing.T) {
			w := lostBaselines["renamed"].prepare(t, false)
			assertMentions(t, w.runLinter(strings.Fields(command)...),
				"has one:\ngoldens/captures/prod.golden.json\n", "wrote goldens/captures/eu.", "!deleted", "!  mv ", "!--prune")
			// The advice leads back to the comparison.
			w.runShell("rm goldens/captures/eu.golden.json")
			w.runShell(strings.Join(remedyIn(w.runLinter("golden", "check")), " && "))
			assertMentions(t, w.runLinter("golden", "check"), "Cluster changes")
		})
	}
}

func TestGolden_KeepsBaselineOfCaptureAcceptedByHand(t *testing.T) {
	w := lostBaselines["renamed"].prepare(t, false)
	w.runLinter("golden", "accept", "--prune")
	for _, command := range []string{"accept", "accept --prune", "check"} {
		assertMentions(t, w.runLinter(strings.Fields("golden "+command)...),
			"baseline of captures/eu.", "by hand", "!deleted", "!--prune")
	}
	w.runShell(strings.Join(remedyIn(w.runLinter("golden", "check")), " && "))
	assertMentions(t, w.runLinter("golden", "check"), "Cluster changes")
}

func TestGoldenAccept_PrunesOnlyFilesThatCannotBeTheBaseline(t *testing.T) {
	w := lostBaseline{steps: "old a/prod; new a/incident; other a/dev; accept; rm a; new a/eu"}.prepare(t, true)
	assertMentions(t, w.runLinter("golden", "accept", "--allow-new-errors", "--prune"),
		"deleted goldens/a/dev.", "!deleted goldens/a/prod.", "!deleted goldens/a/incident.")
}

func TestGoldenCheck_RemedyKeepsHintsForOtherCaptures(t *testing.T) {
	w := lostBaseline{steps: "old a/prod; old b/prod; accept; redact; new a/prod; new a/eu"}.prepare(t, true)
	assertMentions(t, w.runLinter("golden", "check", "a"),
		"has several:", "Repair: restate-lint check --steps a/prod\n", "a/prod: the golden file is out of date", "!golden accept")
}
