package commands_test

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

var tracingSettings = []string{"tracing-endpoint", "tracing-runtime-endpoint", "tracing-services-endpoint"}

// tracingEndpoints maps values of these settings to what may remain of them.
var tracingEndpoints = map[string]string{
	"https://c.example/otlp/hidden/v1/traces":    "https://c.example",
	"otlp+http://me:hidden@c:4318/hidden?hidden": "otlp+http://c:4318",
	"HTTP://[::1]:4317#hidden":                   "HTTP://[::1]:4317",
	"http://c:4317":                              "http://c:4317",
	"http://c:4317/":                             "http://c:4317/",
	"c:4317/hidden":                              "c:4317",
	"c/hidden://hidden":                          "c",
}

// In ambiguousEndpoints, either side of the @ may be a secret.
var ambiguousEndpoints = []string{"https://c/a@hidden", "https://c?a=b@hidden", "https://me:hidden/1@c/hidden"}

func TestWithoutTracingPath_KeepsSchemeAndHost(t *testing.T) {
	for _, setting := range tracingSettings {
		for value, want := range tracingEndpoints {
			if got := documents.WithoutTracingPath(setting, evidence.StripURLCredentials(value)); got != want {
				t.Errorf("WithoutTracingPath(%q, %q) = %q, want %q", setting, value, got, want)
			}
		}
	}
	const bucket = "s3://bucket/prefix"
	if got := documents.WithoutTracingPath(evidence.SettingSnapshotDestination, bucket); got != bucket {
		t.Errorf("WithoutTracingPath changes the snapshot destination to %q", got)
	}
}

func TestCaptureScript_DropsTracingPathFromConfigurationWithEveryAwk(t *testing.T) {
	t.Parallel()
	var config, want strings.Builder
	for _, setting := range tracingSettings {
		for value, kept := range tracingEndpoints {
			fmt.Fprintf(&config, "%s = %q\n", setting, value)
			fmt.Fprintf(&want, "%s = %q\n", setting, kept)
		}
		for _, value := range ambiguousEndpoints {
			fmt.Fprintf(&config, "%s = %q\n", setting, value)
			fmt.Fprintf(&want, "%s = \"<REDACTED>\"\n", setting)
		}
		fmt.Fprintf(&config, "%s = '''http://c/hidden'''\n", setting)
		fmt.Fprintf(&want, "%s = \"http://c\"\n", setting)
	}
	for _, awk := range []string{"awk", "mawk", "gawk", "original-awk", "busybox awk"} {
		if _, err := exec.LookPath(strings.Fields(awk)[0]); err != nil {
			continue
		}
		call := `export settings user_keyed_tables; ` + awk + ` "$(print_toml_redactor)"`
		if got, problem, _ := callScript(t, "", call, config.String()); got != want.String() {
			t.Errorf("%s prints:\n%s%s\nwant:\n%s", awk, got, problem, &want)
		}
	}
}

// The server evaluates the query with Rust's regex crate, whose syntax and matches are those of Go.
func TestCaptureScript_DropsTracingPathInQuery(t *testing.T) {
	t.Parallel()
	query, _, _ := callScript(t, `record() { printf %s "$5"; }`, "record_running_settings", "")
	branch := regexp.MustCompile(`WHEN key ~ '(.*)'\s+THEN regexp_replace\(regexp_replace\(value, '(.*)', '\\1', 'g'\), '(.*)', '\\1'\)`).
		FindStringSubmatch(query)
	if branch == nil {
		t.Fatalf("the query has no branch for tracing endpoints:\n%s", query)
	}
	for _, setting := range tracingSettings {
		if !regexp.MustCompile(branch[1]).MatchString(setting) {
			t.Errorf("%s does not match %s", branch[1], setting)
		}
	}
	masked := regexp.MustCompile(`endpoint\$' AND value ~ '(.*)' THEN '<REDACTED>'`).FindStringSubmatch(query)
	for _, value := range ambiguousEndpoints {
		if masked == nil || !regexp.MustCompile(masked[1]).MatchString(value) {
			t.Fatalf("the query does not mask %q:\n%s", value, query)
		}
	}
	for value, want := range tracingEndpoints {
		if regexp.MustCompile(masked[1]).MatchString(value) {
			t.Errorf("the query masks all of %q", value)
		}
		got := regexp.MustCompile(branch[2]).ReplaceAllString(value, "$1")
		if got = regexp.MustCompile(branch[3]).ReplaceAllString(got, "$1"); got != want {
			t.Errorf("the query turns %q into %q, want %q", value, got, want)
		}
	}
}

// captureWithTracing writes a capture to root/prod in which N1 reports the given tracing endpoint.
func captureWithTracing(t *testing.T, root, endpoint string) (dir string) {
	t.Helper()
	dir = filepath.Join(root, "prod")
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		addFile(t, filepath.Join(dir, name), []byte(readFile(t, testpath.Module("snapshots/examples/removed-node/before"), name)))
	}
	addFile(t, filepath.Join(dir, "sql-config.json"), fmt.Appendf(nil,
		`[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"tracing-endpoint","value":%q}]`, endpoint))
	return dir
}

func TestTracingPath_OfOlderCaptureIsInNoReport(t *testing.T) {
	t.Parallel()
	older := captureWithTracing(t, t.TempDir(), "otlp+http://c.example/hidden/v1")
	moved := captureWithTracing(t, t.TempDir(), "otlp+http://d.example/hidden/v1")
	for _, args := range [][]string{{"diff", older, moved}, {"timeline", older, moved}, {"describe", older}} {
		for _, format := range []string{"text", "json"} {
			_, report, _ := runCLI(t, nil, append(args, "--all", "--format", format)...)
			if strings.Contains(report, "hidden") {
				t.Errorf("%s prints the path:\n%s", args[0], report)
			}
			if args[0] != "describe" && !strings.Contains(report, "otlp+http://c.example") {
				t.Errorf("%s does not print the scheme and the host:\n%s", args[0], report)
			}
		}
	}
	for _, value := range ambiguousEndpoints {
		_, report, _ := runCLI(t, nil, "diff", "--all", older, captureWithTracing(t, t.TempDir(), value))
		if strings.Contains(report, "hidden") {
			t.Errorf("diff prints a part of %s:\n%s", value, report)
		}
	}
	newer := captureWithTracing(t, t.TempDir(), "otlp+http://c.example")
	if _, report, _ := runCLI(t, nil, "diff", older, newer); !strings.Contains(report, "No difference") {
		t.Errorf("diff finds a difference to the capture of the current script:\n%s", report)
	}
}

func TestTracingPath_IsNotQuotedFromConfiguration(t *testing.T) {
	t.Parallel()
	config := filepath.Join(t.TempDir(), "restate.toml")
	addFile(t, config, []byte(`tracing-endpoint="c/hidden"`))
	for _, format := range []string{"text", "html"} {
		_, report, _ := runCLI(t, nil, "check", "--all", "--format", format, config)
		if !strings.Contains(report, "is not a URL") {
			t.Errorf("the %s report lacks the finding", format)
		}
		if strings.Contains(report, "c/hid") {
			t.Errorf("the %s report quotes the path", format)
		}
	}
}

func TestTracingPath_InOlderGoldenFile(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ stored, redactions, want string }{
		"token": {stored: "https://c.example/hidden/v1", want: "https://c.example"},
		"redacted token": {
			stored: "https://c.example/[hidden]/v1", want: "https://c.example",
			redactions: `redactions: [{match: "Zq8[a-z]+", placeholder: "[hidden]", reason: token}]`,
		},
		"placeholder with a slash": {
			stored: "https://[n/a]/hidden", want: "https://[n",
			redactions: `redactions: [{match: "c[.]example", placeholder: "[n/a]", reason: host}]`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			root, goldens := t.TempDir(), t.TempDir()
			flags := []string{"--dir", goldens, "--root", root, captureWithTracing(t, root, "https://c.example/Zq8token/v1")}
			run := func(command ...string) string {
				code, stdout, stderr := runCLI(t, nil, append(append([]string{"golden"}, command...), flags...)...)
				if code != 0 || strings.Contains(stdout+stderr, "hidden") {
					t.Errorf("golden %s exits with %d, want 0 and no path:\n%s%s", command, code, stdout, stderr)
				}
				return stdout + stderr
			}
			run("accept")
			file := filepath.Join(goldens, "prod.golden.json")
			addFile(t, file, []byte(strings.Replace(readFile(t, file), `"https://c.example"`, `"`+test.stored+`"`, 1)))
			if test.redactions != "" {
				addFile(t, filepath.Join(goldens, "redactions.yaml"), []byte(test.redactions))
			}
			if got := run("check", "--all"); !strings.Contains(got, "out of date") {
				t.Errorf("golden check does not ask to accept the file again:\n%s", got)
			}
			run("accept")
			if got := readFile(t, file); !strings.Contains(got, `"`+test.want+`"`) {
				t.Errorf("after golden accept, the file lacks the value %q:\n%s", test.want, got)
			}
		})
	}
}
