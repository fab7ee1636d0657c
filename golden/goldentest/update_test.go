package goldentest_test

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/analyze/lint"
	"restate-lint/golden/goldentest"
	"restate-lint/internal/testing/testpath"
)

// pathVariable is the environment variable that has the path for TestRun_AsChildProcess.
const pathVariable = "GOLDENTEST_PATH"

// changeVariable makes TestRun_AsChildProcess get another report from the second check of a capture.
const changeVariable = "GOLDENTEST_CHANGE"

// The other tests run this one in a child process, where it can fail and has its own flags.
func TestRun_AsChildProcess(t *testing.T) {
	if os.Getenv(pathVariable) == "" {
		t.Skip("runs only as a child process")
	}
	var options goldentest.Options
	if checks := 0; os.Getenv(changeVariable) != "" {
		options.Rules = []*lint.Rule{{ID: "custom-changed", Severity: lint.Note, Run: func(pass *lint.Pass) {
			if checks++; checks > 2 { // both captures of the checkout have had their first check
				pass.Report(lint.Finding{Title: "changed"})
			}
		}}}
	}
	options.Run(t, os.Getenv(pathVariable))
}

// A checkout is a temporary directory with the captures prod and staging, of two clusters, and
// their golden files. The test of the user runs in its subdirectory pkg.
type checkout struct {
	t        *testing.T
	dir      string
	captures string   // the path from pkg to the directory of the captures
	env      []string // further environment variables
}

func newCheckout(t *testing.T, captures string) *checkout {
	t.Helper()
	c := &checkout{t: t, dir: t.TempDir(), captures: captures}
	c.must(os.Mkdir(c.path("."), 0o700))
	c.export("healthy-3node-1.7.12", "prod")
	c.export("removed-node-1.7.12/0-before", "staging")
	if output, passed := c.goTest("-update"); !passed {
		t.Fatalf("the first update fails:\n%s", output)
	}
	return c
}

func (c *checkout) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *checkout) path(name string) string    { return filepath.Join(c.dir, "pkg", name) }
func (c *checkout) capture(name string) string { return c.path(c.captures + "/" + name) }

func (c *checkout) write(path, content string) {
	c.t.Helper()
	c.must(os.MkdirAll(filepath.Dir(path), 0o700))
	c.must(os.WriteFile(path, []byte(content), 0o600))
}

// export makes the capture name a copy of the nodes and the logs of a real export.
func (c *checkout) export(source, name string) {
	c.t.Helper()
	for _, file := range []string{"nodes_config.json", "bifrost_config.json"} {
		content, err := os.ReadFile(testpath.Captures("exports/" + source + "/metadata/" + file))
		c.must(err)
		c.write(c.capture(name+"/"+file), string(content))
	}
}

// goTest runs goldentest.Run on the captures, with the given flags of the test binary.
func (c *checkout) goTest(flags ...string) (output string, passed bool) {
	c.t.Helper()
	self, err := os.Executable()
	c.must(err)
	child := exec.CommandContext(c.t.Context(), self, append(flags, "-test.run=^TestRun_AsChildProcess$")...) //nolint:gosec // this test binary
	child.Dir = c.path(".")
	child.Env = append(append(child.Environ(), "CI=0", pathVariable+"="+c.captures), c.env...)
	combined, err := child.CombinedOutput()
	return string(combined), err == nil
}

// unwrap joins the lines of output, so that a phrase is found wherever it was wrapped.
func unwrap(output string) string { return strings.Join(strings.Fields(output), " ") }

// files returns the content of all files, by path.
func (c *checkout) files() map[string]string {
	c.t.Helper()
	contents, root := make(map[string]string), os.DirFS(c.dir)
	c.must(fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(root, path)
		contents[path] = string(content)
		return err
	}))
	return contents
}

func TestRun_UpdateKeepsFileWithAnotherOrderOfKeys(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, "captures")
	path := c.path("goldens/captures/prod.golden.json")
	c.write(path, gjson.GetBytes(testpath.ReadFile(t, path), `@pretty:{"sortKeys":true}`).Raw)
	before := c.files()
	for _, flags := range [][]string{nil, {"-update"}} {
		if output, passed := c.goTest(flags...); !passed {
			t.Errorf("go test %v fails:\n%s", flags, output)
		}
		if diff := cmp.Diff(before, c.files()); diff != "" {
			t.Errorf("go test %v changed files (-before +after):\n%s", flags, diff)
		}
	}
}

// In each row, staging has also gained an error, which an update would accept.
func TestRun_RefusedUpdateChangesNoFile(t *testing.T) {
	const inside, outside = "captures", "../captures"
	for _, test := range []struct {
		name, captures string
		change         func(*checkout)
		wantReason     string
	}{
		{"in CI", inside, func(c *checkout) { c.env = []string{"CI=true"} }, "does not write golden files in CI"},
		{"a report changes during the run", inside, func(c *checkout) { c.env = []string{changeVariable + "=1"} }, "changed during this run"},
		{"a capture was renamed", inside, func(c *checkout) {
			c.must(os.Rename(c.capture("prod"), c.capture("eu")))
		}, "mv goldens"},
		{"a capture may have been renamed onto another", inside, func(c *checkout) {
			content, err := os.ReadFile(c.path("goldens/captures/prod.golden.json"))
			c.must(err)
			c.write(c.path("goldens/captures/old.golden.json"), string(content))
		}, "rm goldens"},
		{"a new capture may have an unreadable baseline", inside, func(c *checkout) {
			c.export("healthy-3node-1.7.12", "new")
			c.write(c.path("goldens/captures/old.golden.json"), "<<<<<<<")
		}, "may be its baseline cannot be read"},
		{"a file without a capture is unreadable", inside, func(c *checkout) {
			c.write(c.path("goldens/captures/old.golden.json"), "<<<<<<<")
		}, "is never pruned"},
		{"a capture may have moved to testdata", inside, func(c *checkout) {
			c.must(os.Rename(c.capture("prod"), c.capture("testdata")))
		}, "may have moved to"},
		{"a golden file is unreadable", inside, func(c *checkout) {
			c.write(c.path("goldens/captures/prod.golden.json"), "<<<<<<<")
		}, "the golden file cannot be read"},
		{"a capture is damaged", inside, func(c *checkout) {
			c.write(c.capture("prod/nodes_config.json"), `{"version":`)
		}, "captures/prod: not checked"},
		{"an export has left an empty folder", inside, func(c *checkout) {
			c.must(os.RemoveAll(c.capture("prod")))
			c.must(os.Mkdir(c.capture("prod"), 0o700))
		}, "a golden file expects a capture here"},
		{"the configuration is invalid", inside, func(c *checkout) {
			c.write(c.path(".restate-lint.yaml"), "version: 1\nno-such-key: 1\n")
		}, "no-such-key"},
		{"a suppression applies to both clusters", inside, func(c *checkout) {
			c.write(c.path(".restate-lint.yaml"),
				"version: 1\nsuppressions: [{rule: nodeset-removed-node, entity: N4, reason: known}]\n")
		}, "applies to several clusters"},
		{"a redaction matches nothing", inside, func(c *checkout) {
			c.write(c.path("goldens/redactions.yaml"),
				"redactions: [{match: no-such-name, placeholder: '[name]', reason: internal}]\n")
		}, "no-such-name"},
		{"another cluster under an implied root", outside, func(c *checkout) {
			c.export("removed-node-1.7.12/0-before", "prod")
		}, "is of another cluster"},
		{"a capture is gone under an implied root", outside, func(c *checkout) {
			c.must(os.RemoveAll(c.capture("prod")))
		}, "rm goldens"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, test.captures)
			c.export("removed-node-1.7.12/4-tombstone", "staging")
			test.change(c)
			before := c.files()
			for _, flags := range [][]string{{"-update"}, {"-update", "-clean"}} {
				output, passed := c.goTest(flags...)
				if passed {
					t.Errorf("go test %v passes, want a failure", flags)
				}
				if !strings.Contains(unwrap(output), test.wantReason) {
					t.Errorf("the output of go test %v lacks %q:\n%s", flags, test.wantReason, output)
				}
				if diff := cmp.Diff(before, c.files()); diff != "" {
					t.Fatalf("go test %v has changed files (-before +after):\n%s", flags, diff)
				}
			}
		})
	}
}

func TestRun_UpdateNamesEachDeletedFileWithoutVerbose(t *testing.T) {
	t.Parallel()
	c := newCheckout(t, "captures")
	c.export("removed-node-1.7.12/4-tombstone", "staging")
	if output, passed := c.goTest("-update"); !passed || strings.Contains(output, "deleted") {
		t.Fatalf("the update that accepts the error fails, or deletes a file:\n%s", output)
	}
	c.must(os.RemoveAll(c.capture("staging")))
	output, _ := c.goTest("-update")
	if want := "deleted goldens/captures/staging.golden.json\nPASS\n"; !strings.HasPrefix(output, want) {
		t.Errorf("go test -update prints %q, want %q", output, want)
	}
	if _, isKept := c.files()["pkg/goldens/captures/staging.golden.json"]; isKept {
		t.Error("the golden file of staging still exists")
	}
}

func TestRun_UpdateIgnoresClean(t *testing.T) {
	c := newCheckout(t, "captures")
	c.write(c.path("goldens/captures/README.md"), "Ask before you update these files.")
	want := c.files()
	c.export("removed-node-1.7.12/4-tombstone", "staging")
	if output, passed := c.goTest("-update", "-clean"); !passed {
		t.Fatalf("the update fails:\n%s", output)
	}
	if output, passed := c.goTest(); !passed {
		t.Errorf("the test fails after the update:\n%s", output)
	}
	for _, name := range []string{"pkg/goldens/captures/README.md", "pkg/goldens/captures/prod.golden.json"} {
		if got := c.files()[name]; got != want[name] {
			t.Errorf("after the update, %s has %q, want %q", name, got, want[name])
		}
	}
}

func TestRun_FailureHasWhatTheCommandHas(t *testing.T) {
	gainError := func(c *checkout) { c.export("removed-node-1.7.12/4-tombstone", "staging") }
	addFixture := func(c *checkout) { c.export("removed-node-1.7.12/4-tombstone", "new") }
	for _, test := range []struct {
		name   string
		change func(*checkout)
		want   []string
	}{
		{"a new error", gainError, []string{
			" captures/staging/bifrost_config.json:", "what not to do:",
			" restate-lint check --steps captures/staging\n", " go test restate-lint/golden/goldentest -update -v\n",
		}},
		{"a new error beside a renamed capture", func(c *checkout) {
			gainError(c)
			c.must(os.Rename(c.capture("prod"), c.capture("eu")))
			c.env = []string{"GOLDIE_UPDATE=true"}
		}, []string{" captures/staging/bifrost_config.json:", "No golden file was written or deleted"}},
		{"a new fixture of a known cluster", addFixture, []string{
			" captures/new/bifrost_config.json:", " -update -v\nFAIL\n",
		}},
		{"a package below the root of its module", func(c *checkout) {
			gainError(c)
			c.write(c.path("../go.mod"), "module example.com/clusters\n")
			c.must(os.Rename(c.capture("prod"), c.capture("eu")))
		}, []string{
			" pkg/captures/staging/bifrost_config.json:", " restate-lint check --steps pkg/captures/staging\n",
			" mv pkg/goldens/captures/prod.golden.json ",
		}},
		{"a deleted fixture of a known cluster", func(c *checkout) {
			content, err := os.ReadFile(c.path("goldens/captures/prod.golden.json"))
			c.must(err)
			c.write(c.path("goldens/captures/old.golden.json"), string(content))
		}, []string{"old.golden.json: the capture of this golden file", " rm goldens"}},
		{"an edited nodeset", func(c *checkout) {
			content, err := os.ReadFile(c.capture("staging/bifrost_config.json"))
			c.must(err)
			c.write(c.capture("staging/bifrost_config.json"), strings.Replace(string(content), ",4", "", 1))
		}, []string{"N4 was edited out", "(sealed)"}},
		{"a configuration file inside a capture", func(c *checkout) {
			gainError(c)
			c.write(c.capture("prod/.restate-lint.yaml"), "version: 1\n")
		}, []string{".restate-lint.yaml: is part of the capture captures/prod and can hide its findings"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, "captures")
			test.change(c)
			output, passed := c.goTest()
			if passed {
				t.Error("go test passes, want a failure")
			}
			for line := range strings.SplitSeq(output, "\n") {
				if utf8.RuneCountInString(line) > 80 {
					t.Errorf("the line %q is wider than 80 columns", line)
				}
			}
			if strings.Contains(output, "Meanwhile") {
				t.Errorf("the output has the prohibitions, want only a pointer to them:\n%s", output)
			}
			for _, want := range test.want {
				if !strings.Contains(output, want) && !strings.Contains(unwrap(output), want) {
					t.Errorf("the output lacks %q:\n%s", want, output)
				}
			}
		})
	}
}

// A test that fails for many captures would repeat their prohibitions, so it names a command
// instead.
func TestRun_NamesCommandForProhibitions(t *testing.T) {
	for name, change := range map[string]func(*checkout){
		"a node is removed": func(*checkout) {},
		"the error is accepted": func(c *checkout) {
			if output, passed := c.goTest("-update"); !passed {
				c.t.Fatalf("the update fails:\n%s", output)
			}
		},
		"the export is damaged": func(c *checkout) {
			content, err := os.ReadFile(c.capture("staging/nodes_config.json"))
			c.must(err)
			c.write(c.capture("staging/nodes_config.json"), strings.Replace(string(content), `"location":`, `"location"`, 1))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckout(t, "captures")
			c.export("removed-node-1.7.12/4-tombstone", "staging")
			change(c)
			output, _ := c.goTest("-test.v")
			if want := "what not to do: restate-lint check --steps captures/staging"; !strings.Contains(unwrap(output), want) {
				t.Errorf("the output lacks %q:\n%s", want, output)
			}
			if strings.Contains(output, "Meanwhile") {
				t.Errorf("the output has the prohibitions, want only the command:\n%s", output)
			}
		})
	}
}
