package commands_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
)

// maskedRegistries has a row for each layout of the schema registry. Each «A|B» is A in the output
// of restatectl, and B in the capture. Every secret contains the word "hidden".
var maskedRegistries = map[string]string{
	"nothing secret": `{"version": 1, "deployments_v2": [{"id": "dp_1", "delivery_options": {"additional_headers": {}},
		"ty": {"Lambda": {"arn": "arn:aws:lambda:f"}}, "services": [{"name": "1e3", "documentation": "\"{[\\"}]}]}`,
	"no registry": `null`,
	"up to Restate 1.4": `{"version": 1, "services": {"A": {"location": {"latest_deployment": "dp_1"}}},
		"deployments": [["dp_1", {"metadata": {"ty": {"Http": {"address": "http://«me:hidden|REDACTED»@a:1/"}},
		"delivery_options": {"additional_headers": {"id": "«hidden|<REDACTED>»"}}}, "services": [{"name": "A"}]}]]}`,
	"headers": `{"version": 1, "deployments_v2": [{"id": "dp_1", "sdk_version": "go/1", "delivery_options":
		{"additional_headers": {"x/services": "«\"}]: hidden\\|<REDACTED>»", "name": "«hidden\\\"\"é|<REDACTED>»"}}}]}`,
	"addresses": `{"version": 1, "deployments_v2": [
		{"ty": {"Http": {"address": "https://«hidden:hid@den|REDACTED»@[::1]:9/«a?key=hidden#hidden|REDACTED»"}}},
		{"ty": {"Http": {"address": "http://a/«?hidden|REDACTED»", "http_version": "HTTP/2.0"}}},
		{"ty": {"Http": {"address": "http://a:1«#hidden|/REDACTED»"}}},
		{"ty": {"Http": {"address": "http://a_b.example:9080"}}},
		{"ty": {"Http": {"address": "http://a/«hook/hidden/|REDACTED»"}}},
		{"ty": {"Http": {"address": "http://a/«;token=hidden|REDACTED»"}}},
		{"ty": {"Http": {"address": "«http://a;token=hidden|<REDACTED>»"}}},
		{"ty": {"Http": {"address": "«https://me:1234/hidden@a/|<REDACTED>»"}}},
		{"ty": {"Http": {"address": "«https://me:1234?hidden@a/|<REDACTED>»"}}},
		{"ty": {"Http": {"address": "«https://me:x@hidden/hidden@a/|<REDACTED>»"}}},
		{"ty": {"Http": {"address": "«http://a?key=x@hidden|<REDACTED>»"}}},
		{"ty": {"Http": {"address": "«http://me:hidden/hidden@a/|<REDACTED>»"}}}]}`,
	"Kafka": `{"version": 1, "kafka_clusters": [{"name": "events", "properties": {"name": "«hidden|<REDACTED>»"}}],
		"subscriptions": [["sub_1", {"id": "sub_1", "metadata": {"sink": "«0012|<REDACTED>»"},
		"sink": {"Service": {"name": "A"}}, "source": {"Kafka": {"cluster": "events", "topic": "t"}}}]]}`,
	"metadata of services": `{"version": 1, "deployments_v2": [{"services": [{"name": "A", "metadata": {"key": "«hidden|<REDACTED>»"},
		"handlers": [{"name": "run", "metadata": {"name": "«hidden|<REDACTED>»"}}]}]}]}`,
	"fields of a later release": `{"version": 1, "keys": ["«hidden|<REDACTED>»", -1.5e3, true],
		"deployments_v2": [{"ty": {"Http": {"auth": {"Basic": "«hidden|<REDACTED>»"}}}}]}`,
}

// expandMasks returns a row of maskedRegistries as restatectl prints it, and as it must be captured.
func expandMasks(row string) (printed, captured string) {
	parts := strings.Split(row, "«")
	printed, captured = parts[0], parts[0]
	for _, part := range parts[1:] {
		secret, rest, _ := strings.Cut(part, "|")
		mask, rest, _ := strings.Cut(rest, "»")
		printed, captured = printed+secret+rest, captured+mask+rest
	}
	if len(parts) > 1 {
		size := evidence.CompactJSONSize(strings.NewReader(printed))
		captured = fmt.Sprintf("%s,\n  \"size_before_masking\": %d}", strings.TrimSuffix(captured, "}"), size)
	}
	return printed + "\n", captured + "\n"
}

// callScript calls a function of the capture script, after defining further functions.
func callScript(t *testing.T, definitions, call, input string) (stdout, stderr string, code int) {
	t.Helper()
	_, script, _ := runCLI(t, nil, "capture")
	script = strings.TrimSuffix(script, "main\n") + "export LC_ALL=C\n" + definitions + "\n" + call
	var output, errors strings.Builder
	command := exec.Command(testpath.RequireTool(t, "sh"), "-c", script)
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(input), &output, &errors
	if err := command.Run(); command.ProcessState == nil {
		t.Fatal(err)
	}
	return output.String(), errors.String(), command.ProcessState.ExitCode()
}

func TestCaptureScript_MasksRegistryWithEveryAwk(t *testing.T) {
	t.Parallel()
	// original-awk is Debian's name for the awk of the BSDs and of macOS.
	for _, awk := range []string{"awk", "mawk", "gawk", "original-awk", "busybox awk"} {
		if _, err := exec.LookPath(strings.Fields(awk)[0]); err != nil {
			continue
		}
		useAwk := `awk() { command ` + awk + ` "$@"; }`
		for name, row := range maskedRegistries {
			t.Run(awk+"/"+name, func(t *testing.T) {
				printed, want := expandMasks(row)
				got, problem, code := callScript(t, useAwk, "mask_registry", printed)
				if code != 0 {
					t.Fatalf("mask_registry exits with %d: %s", code, problem)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("masked registry mismatch (-want +got):\n%s", diff)
				}
			})
		}
		for name, input := range map[string]string{
			"plain text":       "password: hidden\n",
			"cut in a string":  `{"kafka_clusters": [{"properties": {"a": "hidden`,
			"cut after a key":  `{"kafka_clusters": [{"properties": {"a": `,
			"a missing quote":  `{"kafka_clusters": [{"properties": {"a: "hidden", "b": "hidden"}}]}`,
			"text before JSON": `warning "hidden": {"version": 1}`,
			"text after JSON":  `{"version": 1} "hidden"`,
		} {
			t.Run(awk+"/"+name, func(t *testing.T) {
				got, problem, code := callScript(t, useAwk, "mask_registry", input)
				if code == 0 {
					t.Error("mask_registry succeeds, want a failure")
				}
				if strings.Contains(got+problem, "hidden") {
					t.Errorf("mask_registry prints %q and %q, want no secret", got, problem)
				}
			})
		}
	}
}

func TestCaptureScript_MasksFailedRequestsAndLogs(t *testing.T) {
	t.Parallel()
	const registry = "run_masked restatectl metadata get --key schema_registry"
	const logOfOneLine, maskLog = "within() { echo Starting; }; ", "run_masked tail -c 9 log"
	for name, test := range map[string]struct {
		definitions, call, want string
		code                    int
	}{
		"restatectl quotes a value": {
			`within() { echo 'Error: invalid type: string "hidden", expected a map' >&2; return 7; }`,
			registry, "Error: invalid type: string <REDACTED>\n", 7,
		},
		"restatectl times out": {
			`within() { printf '{"a": "hidden'; return 124; }`,
			registry, `{"a": the schema registry is not valid JSON` + "\n", 124,
		},
		"awk fails":                       {`within() { echo '{"a": "hidden"}'; }; awk() { cat >/dev/null; return 2; }`, registry, "", 1},
		"the first stage fails on a log":  {logOfOneLine + `spell_out_messages() { cat >/dev/null; return 2; }`, maskLog, "", 1},
		"the second stage fails on a log": {logOfOneLine + `label_rejected_toml() { cat >/dev/null; return 2; }`, maskLog, "", 1},
		"the third stage fails on a log":  {logOfOneLine + `sed() { cat >/dev/null; [ "$1" != -E ]; }`, maskLog, "", 1},
		"a log has an address": {
			`within() { echo 'calling http://me:hidden@a/ failed'; }`,
			"run_masked tail -c 9 log", "calling http://REDACTED@a/ failed\n", 0,
		},
		"an address has a query": {
			`within() { printf '%s\n' '"GET \"https://a/x?sig=hidden&b=hidden\" failed. Why?"'; }`,
			"run_masked tail -c 9 log", `"GET \"https://a/x?REDACTED\" failed. Why?"` + "\n", 0,
		},
		"a password has a slash": {
			`within() { echo 'http://me:12/hid@den/hidden@a/ "http://b:1/","me@c"'; }`,
			"run_masked tail -c 9 log", `http://REDACTED@a/ "http://b:1/","me@c"` + "\n", 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			stdout, stderr, code := callScript(t, test.definitions, test.call, "")
			if got := stdout + stderr; got != test.want {
				t.Errorf("the output is %q, want %q", got, test.want)
			}
			if code != test.code {
				t.Errorf("the exit code is %d, want %d", code, test.code)
			}
		})
	}
}

// The messages are those of Restate 1.8.1. Each «A|B» is A in the log, and B in the capture.
func TestCaptureScript_MasksRejectedValuesWithEverySed(t *testing.T) {
	t.Parallel()
	const (
		at       = "2027-01-05T17:37:02.186993Z"
		rejected = "Consumer task for subscription sub_1 unexpectedly returned error: Client config error: "
		text     = rejected + `«No such configuration property: "pasword" pasword hidden "hid)den\ {"a": "hidden"}|<REDACTED>»`
		json     = `{"timestamp":"` + at + `","level":"WARN","fields":{"message":"` + rejected +
			`«No such configuration property: \"pasword\" pasword \"hidden\\\nhidden\\|<REDACTED>»"},"target":"k"}` + "\n"
		compact = at + "  WARN k: " + text + "\n"
		pretty  = "\x1b[2m" + at + "\x1b[0m \x1b[33mWARN\x1b[0m k\n  " + text + "\n"
		next    = at + "  INFO restate: Starting\nwith a second line\n"

		loading   = "configuration loading error: "
		reloading = "Error updating configuration, config was not updated: " + loading
		wrongType = `«invalid type: found string "authorization=hidden", expected header map|<REDACTED>»` + "\n"
		position  = "«TOML parse error at line 2, column 25|<REDACTED>»"
		source    = `2 | «headers = {"a": "hidden"}|rejected TOML: <REDACTED>»`
		wrongTOML = position + "\n  |\n" + source + "\n  |     ^\ninvalid string\n"
	)
	far := strings.Repeat(next, 30)
	for _, sed := range []string{"sed", "busybox sed"} {
		if _, err := exec.LookPath(strings.Fields(sed)[0]); err != nil {
			continue
		}
		for name, row := range map[string]string{
			"compact":          "banner\n" + compact + compact + next,
			"pretty":           pretty + "«on rs:worker-4|»\n" + pretty + next,
			"json":             json + json + `{"level":"INFO","fields":{"message":"Starting"}}` + "\n",
			"value with lines": compact + "«hiddenINFO+hidden|»\n«  password=\"hidden\";|»\n" + next,
			"panic afterwards": compact + "thread 'main' panicked at a.rs:1:\n",
			"from Docker": `{"log":"` + rejected + `«pasword hidden\n|<REDACTED>»"}` + "\n" +
				`{"log":"\u001b[32m INFO\u001b[0m Starting\n"}` + "\n",
			"wrong setting at each start": strings.Repeat("[RT0002] "+loading+wrongType, 2) + next,
			"wrong TOML at the start":     "[RT0002] " + loading + wrongTOML + next,
			"wrong TOML in a reload":      at + "  WARN c: " + reloading + wrongTOML + next,
			"wrong setting in a reload, in JSON": `{"level":"WARN","fields":{"message":"` + reloading +
				`«invalid type: found string \"authorization=hidden\", expected header map|<REDACTED>»"},"target":"c"}` + "\n",
			"wrong tracing endpoint": "thread 'main' panicked at a.rs:1:\nfailed to configure logging and tracing: InvalidTracingEndpoint(" +
				`«EndpointError("localhost:4317/hidden: URI: invalid format"))|<REDACTED>»` + "\n" + next,
			"wrong TOML with a level on each line": `{"level":"info","message":"` + loading + position + `"}` + "\n" +
				`{"level":"info","message":"2 | «key = \"hidden|rejected TOML: <REDACTED>»"}` + "\n",
			"wrong TOML beside another node": "a | " + loading + position + "\nb | " + at + " INFO restate\na | " + source + "\nb |   Starting\n",
			"wrong TOML after a tab":         at + "\t" + loading + position + "\n" + at + "\t" + source + "\n",
			"prefix like a line of TOML": "restate-2 | " + next + "restate-2 | " + loading + position + "\nrestate-2 | " + source +
				"\nrestate-2 | " + next,
			"such a prefix far from the error": "node 2 | " + next + far + loading + wrongTOML + far + "node 2 | " + next,
			"name that ends in the number":     "n2 | " + next + loading + wrongTOML + "n2 | " + next,
			"wrong TOML after a colour":        loading + position + "\nn1 |\x1b[0m" + source + "\n" + `n1\t` + source + "\n",
			"such a prefix for another line":   "node 3 | " + next + loading + wrongTOML + "node 3 | " + next,
			"wrong TOML on two nodes at once": "a | " + loading + position + "\nb | " + loading + position +
				"\nc | " + loading + strings.ReplaceAll(position, "2,", "12,") + "\na | " + source + "\na |   |  ^\nc |   |\nb | " + source +
				"\nc | 1" + source + "\n" + next,
			"wrong TOML, newest line first": "invalid string\n  |  ^\n" + next + source + "\n  |\n" + loading + position + "\n",
			"wrong TOML without its error":  source + "\n  |  ^\n" + far + "  |  ^\n" + source + "\n",
			"colours in any spelling": strings.Join(lists.Map([]string{"#033", "^[", "", `\x1b`, `\\u001b`, "␛", "<0x1b>"},
				func(escape string) string {
					return compact + "«hiddenINFO[hidden]m|»\n" + strings.ReplaceAll("\x1b[32mINFO\x1b[0m k\n  kept\n", "\x1b", escape)
				}), ""),
			"no level":             compact + "«" + at + " restate_1 hidden|»\n" + at + " restate_node::init: Starting\n",
			"level in a table":     compact + "«hidden|»\nn1,INFO,Starting\n",
			"value with 500 lines": compact + strings.Repeat("«hidden|»\n", 500) + next,
			"cut in a crash loop":  "«den|»\n" + strings.Repeat("[RT0002] "+loading+wrongTOML, 2),
			"last line":            next + compact,
			"cut in a value":       "«den hidden|»\n«hidden|»\n" + compact + next,
		} {
			t.Run(sed+"/"+name, func(t *testing.T) {
				masks := regexp.MustCompile(`«([^»]*)\|([^»]*)»`)
				log, want := masks.ReplaceAllString(row, "$1"), masks.ReplaceAllString(row, "$2")
				if strings.HasPrefix(name, "cut in") {
					filler := strings.Repeat(next, 2_000_000/len(next))[:2_000_000-len(log)]
					log, want = compact+log+filler, want+filler
				}
				work := t.TempDir()
				addFile(t, filepath.Join(work, "server.log"), []byte(log))
				definitions := `sed() { command ` + sed + ` "$@"; }; within() { shift; "$@"; }; work=.`
				_, problem, _ := callScript(t, definitions, "cd '"+work+"' && server_log server.log", "")
				got := readFile(t, work, "capture/logs/server.log")
				if diff := cmp.Diff(strings.TrimRight(want, "\n"), strings.TrimRight(got, "\n")); diff != "" {
					t.Errorf("captured log mismatch (-want +got):\n%s%s", diff, problem)
				}
			})
		}
	}
}

// `journalctl -o json` prints a message with colours as an array of bytes.
func TestCaptureScript_MasksJournalWithEveryAwk(t *testing.T) {
	t.Parallel()
	const rest = "\x1b[33mWARN\x1b[0m \"größe\" 100%s\t\\ "
	var journal string
	var want []string
	for _, row := range [][2]string{
		{"Starting", "Starting"},
		{"http://user:hidden@host/", "http://REDACTED@host/"},
		{`configuration loading error: found string "hidden"`, "configuration loading error: <REDACTED>"},
		{"TOML parse error at line 12", "TOML parse error at line 12"},
		{"12 | key = hidden", "12 | rejected TOML: <REDACTED>"},
		{"   |   ^", "   |   ^"},
		{"invalid string", "invalid string"},
		{"2 | kept", "2 | kept"},
		{"Client config error: pasword hidden", "Client config error: <REDACTED>"},
		{"Starting again", "Starting again"},
	} {
		numbers := strings.ReplaceAll(fmt.Sprint([]byte(rest+row[0])), " ", ",")
		journal += `{"PRIORITY":"6","MESSAGE":` + numbers + `,"_HOSTNAME":"h"}` + "\n"
		want = append(want, rest+row[1])
	}
	for _, awk := range []string{"awk", "mawk", "gawk", "original-awk", "busybox awk"} {
		if _, err := exec.LookPath(strings.Fields(awk)[0]); err != nil {
			continue
		}
		t.Run(awk, func(t *testing.T) {
			masked, problem, _ := callScript(t, `awk() { command `+awk+` "$@"; }; is_cut=yes`, "mask_log", "100,101]}\n"+journal)
			var got []string
			for line := range strings.Lines(strings.TrimPrefix(masked, "\n")) {
				if !gjson.Valid(line) || gjson.Get(line, "_HOSTNAME").Str != "h" {
					t.Errorf("the entry is damaged: %s", line)
				}
				got = append(got, gjson.Get(line, "MESSAGE").Str)
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("messages mismatch (-want +got):\n%s%s", diff, problem)
			}
		})
	}
}

// captureWithPasswords extracts a real capture whose registry has a header and a Kafka password,
// both of which begin with EXAMPLE. It returns its folder and the path of the registry.
func captureWithPasswords(t *testing.T) (dir, registry string) {
	t.Helper()
	dir = t.TempDir()
	archive := testpath.Captures("deployed/password.tar.gz")
	if output, err := exec.Command(testpath.RequireTool(t, "tar"), "-xzf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("tar failed: %v\n%s", err, output)
	}
	return filepath.Join(dir, "capture"), filepath.Join(dir, "capture", "metadata", "schema_registry.json")
}

// maskFile replaces a schema registry with what the capture script makes of it.
func maskFile(t *testing.T, registry string) {
	t.Helper()
	masked, problem, code := callScript(t, "", "mask_registry", readFile(t, registry))
	if code != 0 {
		t.Fatalf("mask_registry exits with %d: %s", code, problem)
	}
	addFile(t, registry, []byte(masked))
}

func TestCaptureScript_WritesNoSecretOfRegistry(t *testing.T) {
	t.Parallel()
	original, _ := captureWithPasswords(t)
	host, temporary := t.TempDir(), t.TempDir()
	writeProgram(t, filepath.Join(host, "restatectl"), `#!/bin/sh
case "$*" in
*--version) echo restatectl 1.7.12 ;;
*'metadata get'*) for key; do :; done; cat "$CAPTURE/metadata/$key.json" ;;
*) exit 1 ;;
esac`)
	// This rm keeps the temporary files for the test.
	writeProgram(t, filepath.Join(host, "rm"), "#!/bin/sh\nfind \"$TMPDIR\" -type f -exec cat {} + >>written 2>/dev/null\n"+
		"PATH=${PATH#*:} exec rm \"$@\"")
	_, script, _ := runCLI(t, nil, "capture", "--no-ingress-reads")
	command := exec.Command(testpath.RequireTool(t, "sh"), "-s")
	command.Env = append(os.Environ(), "CAPTURE="+original, "TMPDIR="+temporary, "PATH="+host+":"+os.Getenv("PATH"))
	command.Dir, command.Stdin = host, strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{"archive": string(archive), "temporary files": readFile(t, host, "written")} {
		if strings.Contains(content, "EXAMPLE") {
			t.Errorf("a secret is in the %s", name)
		}
		if !strings.Contains(content, `"sasl.password": "<REDACTED>"`) {
			t.Errorf("the masked registry is not in the %s", name)
		}
	}
	if want := `"schema_registry": 2}`; !bytes.Contains(archive, []byte(want)) {
		t.Errorf("the manifest lacks the final version %s", want)
	}
}

// reportedRules returns the rules of the findings of check.
func reportedRules(t *testing.T, capture string) string {
	t.Helper()
	_, report, _ := runCLI(t, nil, "check", "--format", "json", capture)
	return gjson.Get(report, "captures.0.findings.#.rule").Raw
}

func TestMaskedRegistry_ChangesOnlyTheFindingsOnSecrets(t *testing.T) {
	t.Parallel()
	dir, registry := captureWithPasswords(t)
	t.Run("an older capture is reported", func(t *testing.T) {
		if got := reportedRules(t, dir); strings.Count(got, "secrets-in-snapshot") != 2 {
			t.Errorf("the findings are %s, want two secrets", got)
		}
	})
	goldens := t.TempDir()
	runCLI(t, nil, "golden", "accept", "--dir", goldens, "--root", filepath.Dir(dir), dir)
	maskFile(t, registry)
	t.Run("the golden file loses two warnings", func(t *testing.T) {
		_, got, _ := runCLI(t, nil, "golden", "check", "--dir", goldens, "--root", filepath.Dir(dir), dir)
		if want := "capture: findings changed: 2 resolved\n"; !strings.HasPrefix(got, want) {
			t.Errorf("golden check prints:\n%s\nwant the beginning %q", got, want)
		}
	})
	redacted := filepath.Join(t.TempDir(), "redacted.tar")
	if code, _, problem := runCLI(t, nil, "redact", "--output", redacted, dir); code != 0 {
		t.Fatalf("redact exits with %d: %s", code, problem)
	}
	for name, capture := range map[string]string{"capture": dir, "redacted copy": redacted} {
		t.Run(name, func(t *testing.T) {
			if got := reportedRules(t, capture); strings.Contains(got, "secrets-in-snapshot") {
				t.Errorf("the findings are %s, want no secret", got)
			}
			_, _, got := runCLI(t, nil, "export", "-o", t.TempDir(), capture)
			if want := "must not be put back"; !strings.Contains(strings.Join(strings.Fields(got), " "), want) {
				t.Errorf("export warns %q, want %q", got, want)
			}
		})
	}
}

// No report uses the path of an address, so that its mask changes no golden file.
func TestMaskedRegistry_PathChangesNoReport(t *testing.T) {
	t.Parallel()
	dir, registry := captureWithPasswords(t)
	addFile(t, registry, []byte(`{"version": 2, "deployments_v2": [
		{"id": "dp_1", "ty": {"Http": {"address": "http://localhost:9080/hook/hidden/"}}},
		{"id": "dp_2", "ty": {"Http": {"address": "http://localhost:9080/other"}}}]}`))
	golden := []string{"--dir", t.TempDir(), "--root", filepath.Dir(dir), dir}
	runCLI(t, nil, append([]string{"golden", "accept"}, golden...)...)
	maskFile(t, registry)
	if got := readFile(t, registry); !strings.Contains(got, `"http://localhost:9080/REDACTED"`) {
		t.Errorf("the path is not masked:\n%s", got)
	}
	if code, report, _ := runCLI(t, nil, append([]string{"golden", "check"}, golden...)...); code != 0 {
		t.Errorf("golden check exits with %d, want 0:\n%s", code, report)
	}
}

func TestSecretsInSnapshot_FindsPasswordUntilMasked(t *testing.T) {
	t.Parallel()
	for address, want := range map[string]bool{
		"https://me:hidden@a/":        true,
		"https://me:1234/hidden@a/":   true,
		"https://me:hidden/hidden@a/": true,
		"https://me:hidden?hidden@a/": true,
		"https://a/greeter@v1":        false,
		"https://a:1/@scope/greeter":  false,
		"https://a:1/?owner=me@b":     false,
	} {
		t.Run(address, func(t *testing.T) {
			t.Parallel()
			dir, registry := captureWithPasswords(t)
			addFile(t, registry, fmt.Appendf(nil,
				`{"version": 2, "deployments_v2": [{"id": "dp_1", "ty": {"Http": {"address": %q}}}]}`, address))
			isReported := func() bool { return strings.Contains(reportedRules(t, dir), "secrets-in-snapshot") }
			if got := isReported(); got != want {
				t.Errorf("a secret is reported: %t, want %t", got, want)
			}
			if maskFile(t, registry); isReported() {
				t.Error("a secret is reported after masking")
			}
		})
	}
}

func TestMaskedRegistry_KeepsItsSize(t *testing.T) {
	t.Parallel()
	dir, registry := captureWithPasswords(t)
	addFile(t, registry, []byte(strings.Replace(readFile(t, registry), "EXAMPLE", strings.Repeat("x", 1<<20), 1)))
	size := func() int64 {
		capture := testcapture.FindAll(t, dir)[0]
		size, _ := capture.StoredSize(capture.Schema, 0)
		return size
	}
	want := size()
	maskFile(t, registry)
	if got := size(); got != want {
		t.Errorf("StoredSize() = %d after masking, want %d", got, want)
	}
}

// A copy of the store beside a full capture has the same registry without masks.
func TestMaskedRegistry_YieldsToAnUnmaskedCopy(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"a-copy.json", "z-copy.json"} {
		t.Run(name, func(t *testing.T) {
			dir, registry := captureWithPasswords(t)
			want, original := reportedRules(t, dir), readFile(t, registry)
			addFile(t, filepath.Join(dir, "metadata", name), []byte(original))
			maskFile(t, registry)
			if got := reportedRules(t, dir); got != want {
				t.Errorf("the findings are %s, want %s", got, want)
			}
			exported := t.TempDir()
			runCLI(t, nil, "export", "-o", exported, dir)
			if diff := cmp.Diff(original, readFile(t, exported, "schema_registry.json")); diff != "" {
				t.Errorf("exported registry mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestMaskedRegistry_IsNotOfferedAsBackup(t *testing.T) {
	t.Parallel()
	dir, registry := captureWithPasswords(t)
	maskFile(t, registry)
	addFile(t, filepath.Join(dir, "metadata", "partition_table.json"), []byte("null\n")) // the store has lost it
	_, report, _ := runCLI(t, nil, "check", "--format", "json", dir)
	got := gjson.Get(report, `captures.0.plan.#(action=="save-node-state").do`).Str
	if want := "must not be put back"; !strings.Contains(got, want) {
		t.Errorf("the step that keeps the capture is %q, want it to contain %q", got, want)
	}
}

// The script must fetch the snapshot that latest.json names before any other, and must not spend its
// time limit on thousands of others.
func TestCaptureScript_DownloadsNamedSnapshotsFirst(t *testing.T) {
	t.Parallel()
	const named, others = "*/lsn_9-snap_9/metadata.json\n", "*metadata.json\n"
	for listed, want := range map[int]string{1: named, 2: named + others, 5000: named} {
		t.Run(fmt.Sprint(listed, " snapshots"), func(t *testing.T) {
			work := t.TempDir()
			addFile(t, filepath.Join(work, "bucket/0/latest.json"), []byte(`{"path": "lsn_9-snap_9", "version": "V1"}`))
			addFile(t, filepath.Join(work, "capture/list.txt"), bytes.Repeat([]byte("0/lsn/metadata.json\n"), listed))
			definitions := fmt.Sprintf(`work='%s' destination=list; download() { echo "$3"; }`, work)
			if got, _, _ := callScript(t, definitions, "download_snapshot_metadata s3://bucket/", ""); got != want {
				t.Errorf("the script downloads %q, want %q", got, want)
			}
		})
	}
}
