package commands

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/outcome"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/load"
)

// An uncheckedInput is the content of a directory that must not pass.
type uncheckedInput struct {
	files twoDocuments
	// argument is what the commands get: the directory prod, or a file.
	argument string
	// cause and reason are what check reports. reason is a part of the text.
	cause  outcome.Cause
	reason string
}

// uncheckedInputs returns an input for each reason why nodesets are not checked. None shows a fault
// of the cluster.
func uncheckedInputs(healthy twoDocuments) map[string]uncheckedInput {
	nodes, logs := healthy[nodesFile], healthy[logsFile]
	withLogs := func(content string) twoDocuments { return twoDocuments{nodesFile: nodes, logsFile: content} }
	edited := func(file, old, replacement string) twoDocuments {
		files := maps.Clone(healthy)
		files[file] = strings.Replace(files[file], old, replacement, 1)
		return files
	}
	directory := func(files twoDocuments, cause outcome.Cause, reason string) uncheckedInput {
		return uncheckedInput{files, "prod", cause, reason}
	}
	file := func(name, content string, cause outcome.Cause, reason string) uncheckedInput {
		return uncheckedInput{twoDocuments{name: content}, "prod/" + name, cause, reason}
	}
	m := moment{members: make([]memberState, 3), logs: [][][]int{{{1, 2, 3}, {1, 2, 3}}, {{1, 2, 3}, {1, 2, 3}}}}
	const unreadable, failed, partial = outcome.Unreadable, outcome.FailedExport, outcome.PartialExport
	const record = `{"captured_at": "2026-12-01T00:00:00Z", "restatectl_version": "restatectl 1.7.12", "asked": []}`
	const status = " NODE-ID  NAME  UPTIME\n N1:1     n1    5m\n N2:1     n2    5m\n N3       n3    offline\n"
	return map[string]uncheckedInput{
		"no such path":  {nil, "absent.tar", unreadable, "no such file"},
		"empty archive": file("c.tar", "", unreadable, ""),
		"empty folder":  directory(nil, unreadable, "no Restate metadata"),
		"failed export beside settings": directory(
			twoDocuments{"nodes.json": "", "logs.json": "null", "restate.toml": "cluster-name = \"a\"\n"},
			unreadable, "failed export"),
		"Helm values": file("values.yaml", "nameOverride: restate\n", unreadable, "helm template"),
		"no server":   file("secret.yaml", "apiVersion: v1\nkind: Secret\n", outcome.NoServer, "no Restate server"),

		"truncated": directory(withLogs(logs[:len(logs)/2]), unreadable, logsFile),
		"unknown kind of segment": directory(edited(logsFile, `"kind": "replicated"`, `"kind": "new"`),
			unreadable, "expected one of replicated"),
		"two versions": directory(withLogs(logs+strings.Replace(logs, `"version": `, `"version": 1`, 1)),
			unreadable, "more than once"),
		"node twice": directory(edited(nodesFile, `"nodes": [`, `"nodes": [[1, "Tombstone"],`),
			unreadable, "registered twice"),
		"key twice in a document": directory(edited(nodesFile, `"name":`, `"name": "a", "name":`),
			unreadable, "nodes_config.json:34:24: duplicate key"),
		"key twice in a segment": directory(edited(logsFile, `nodeset\"`, `nodeset\":[1,2,3],\"nodeset\"`),
			unreadable, "duplicate key"),
		"empty chain": directory(edited(logsFile, `"chain"`, `"chain": [], "old"`), unreadable, "has no segment"),

		"null": directory(withLogs("null"), failed, "returned no document"),
		"null partition table": directory(
			twoDocuments{nodesFile: nodes, logsFile: logs, "partition_table.json": "null"},
			failed, "mistyped"),
		"placeholder": directory(withLogs(`{"version": 0, "logs": []}`), failed, "placeholder"),
		"no log":      directory(edited(logsFile, `"logs"`, `"logs": [], "old"`), failed, "lists no log"),
		"scripted capture without logs": directory(twoDocuments{nodesFile: nodes, "capture.json": record},
			failed, "returned no document"),
		"only tail segments": file("t.json", m.nodeRows()+m.segmentRows(1), failed, "all log segments"),
		"hole in the log ids": file("t.json",
			m.nodeRows()+strings.NewReplacer(`"log_id":1`, `"log_id":2`, `"1_`, `"2_`).Replace(m.segmentRows(2)),
			failed, "all log segments"),
		"filtered nodes": file("t.txt",
			"$ restatectl sql --json 'SELECT * FROM nodes LIMIT 3'\n"+m.nodeRows()+m.segmentRows(2), failed, "all nodes"),

		"only nodes":     directory(twoDocuments{nodesFile: nodes}, partial, "need both"),
		"only logs":      directory(twoDocuments{logsFile: logs}, partial, "need both"),
		"same key twice": directory(withLogs(nodes), partial, "need both"),
		"pasted without a node": file("t.txt", strings.Replace(m.nodesList(), " N3 ", " ...", 1)+m.logsDescribe(2),
			partial, "all nodes"),
		"pasted without a segment": file("t.txt", m.nodesList()+m.logsDescribe(1), partial, "omits some"),
		"pasted with a node down":  file("t.txt", status+m.logsDescribe(2), partial, "are down"),
	}
}

// notCheckedPatterns holds, for each format, what it prints for an input that was not checked.
var notCheckedPatterns = map[string]string{
	"text":       `(?i)not\s+checked[:,]|CHECK INCOMPLETE:|The\s+check\s+is\s+incomplete:`,
	"markdown":   `(?i)not (be )?checked|CHECK INCOMPLETE|The check is incomplete:`,
	"html":       `<p><span class="red">Not checked<|<h1><span[^>]*>(Not checked|Check incomplete)|>not checked: |The check is incomplete:`,
	"json":       `"outcome": \{\s+"state": "not-checked",\s+"cause": "[a-z-]+",\s+"reason": "[^"]`,
	"ndjson":     `"outcome":"not-checked"`,
	"line":       `: error: .*\[not-checked\]`,
	"sarif":      `"executionSuccessful": false`,
	"junit":      `<error type="not checked"`,
	"github":     `(?m)^::error .*not checked:`,
	"gitlab":     `"check_name": "not-checked"`,
	"prometheus": `(?ms)^restate_lint_outcome\S*"not-checked"\} 1$.*^restate_lint_complete\S* 0$`,
}

// failedPatterns is like notCheckedPatterns, for an input that fails on the part that was checked.
// It has the formats whose readers would otherwise take absent findings for resolved.
var failedPatterns = map[string]string{
	"json":       `"state": "failed",\s+"cause"`,
	"sarif":      notCheckedPatterns["sarif"],
	"junit":      notCheckedPatterns["junit"],
	"gitlab":     notCheckedPatterns["gitlab"],
	"prometheus": `(?m)^restate_lint_complete\S* 0$`,
}

// runInFormats runs a command line once, and returns its exit code and its output in each of formats.
func runInFormats(t *testing.T, commandLine string, formats []string) (code int, outputs map[string]string) {
	t.Helper()
	dir := t.TempDir()
	arguments := strings.Fields(commandLine)
	for _, name := range formats {
		arguments = append(arguments, "--format", name+"="+filepath.Join(dir, name))
	}
	code, _, errOut := runBuffered(arguments)
	outputs = make(map[string]string)
	for _, name := range formats {
		content, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatalf("%s exits with %d and writes no %s report: %v\n%s", commandLine, code, name, err, errOut)
		}
		if load.IsEvidence(filepath.Join(dir, name)) {
			t.Errorf("%s: the next run would refuse to replace the %s report", commandLine, name)
		}
		outputs[name] = string(content)
	}
	return code, outputs
}

// requireUnchecked runs a command line, and checks that the exit code and each of formats show an
// input that was not checked.
func requireUnchecked(t *testing.T, commandLine string, formats []string) {
	t.Helper()
	code, outputs := runInFormats(t, commandLine, formats)
	patterns, isExpected := map[int]map[string]string{1: failedPatterns, 3: notCheckedPatterns}[code]
	if !isExpected {
		t.Errorf("%s exits with %d, want 1 or 3", commandLine, code)
	}
	for name, output := range outputs {
		if notCheckedPatterns[name] == "" {
			t.Errorf("notCheckedPatterns lacks the format %s", name)
		}
		if want := patterns[name]; !regexp.MustCompile(want).MatchString(output) {
			t.Errorf("%s exits with %d and prints %.400q as %s, want a match of %s", commandLine, code, output, name, want)
		}
	}
}

func TestRun_EveryCommandAndFormatShowsUncheckedInput(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	healthy, _, _ := readExports(t)
	all, answers := formatNames(format.Formats()), formatNames(format.AnswerFormats())
	writesGolden := func(f format.Format) bool { return f.WriteGolden != nil }
	goldens := append(formatNames(lists.Filter(format.Formats(), writesGolden)), "text", "json")
	inputs := uncheckedInputs(healthy)
	causeOf := func(name string) string { return string(inputs[name].cause) }
	for _, name := range sweep.OnePerKind(slices.Sorted(maps.Keys(inputs)), causeOf) {
		input := inputs[name]
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			healthy.writeTo(t, "whole/prod")
			input.files.writeTo(t, "prod")
			code, outputs := runInFormats(t, "check --fail-on never "+input.argument, []string{"json"})
			if code != 3 {
				t.Errorf("check exits with %d, want 3", code)
			}
			got := gjson.Get(outputs["json"], "[failures.0.outcome,captures.0.outcome].0")
			if cause := got.Get("cause").Str; cause != string(input.cause) {
				t.Errorf("check reports the cause %q, want %q", cause, input.cause)
			}
			if reason := got.Get("reason").Str; !strings.Contains(reason, input.reason) {
				t.Errorf("check reports the reason %q, want it to contain %q", reason, input.reason)
			}
			if gjson.Get(outputs["json"], "captures.0.health.data").Str == "safe" {
				t.Error("check calls the data safe, want no such claim")
			}
			mustExit(t, "golden accept "+input.argument, 3)
			if pathExists("goldens") {
				t.Error("golden accept created the directory goldens, want nothing written")
			}
			mustExit(t, "golden accept --root whole whole/prod", 0)
			for commandLine, formats := range map[string][]string{
				"check --fail-on never %s":            all,
				"check --fail-on never whole/prod %s": all,
				"upgrade --from 1.7.12 --to 1.8 %s":   all,
				"golden check %s":                     goldens,
				"golden check --only new %s":          goldens,
				"whatif %s":                           answers,
				"whatif --without N1 %s":              answers,
				"whatif --replication 2 %s":           answers,
				"removable --survey %s":               answers,
				"diff whole/prod %s":                  answers,
				"diff %s whole/prod":                  answers,
				"diff %s %[1]s":                       answers,
			} {
				requireUnchecked(t, fmt.Sprintf(commandLine, input.argument), formats)
			}
		})
	}
}

// These inputs pass check, but cannot answer the question that the command line asks.
func TestRun_EveryFormatShowsUnansweredQuestion(t *testing.T) {
	healthy, _, _ := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "prod")
	m := moment{members: make([]memberState, 3), logs: [][][]int{{{1, 2, 3}}}}
	twoDocuments{"restate.toml": "cluster-name = \"a\"\n", "t.txt": m.nodesList() + m.logsDescribe(1)}.writeTo(t, "other")
	all := formatNames(format.Formats())
	for _, argument := range []string{"prod", "other/restate.toml", "other/t.txt"} {
		code, outputs := runInFormats(t, "check "+argument, all)
		if code != 0 {
			t.Errorf("check %s exits with %d, want 0", argument, code)
		}
		delete(outputs, "text") // these two also list the evidence that was not checked
		delete(outputs, "markdown")
		for name, output := range outputs {
			if pattern := notCheckedPatterns[name]; regexp.MustCompile(pattern).MatchString(output) {
				t.Errorf("check %s prints %.400q as %s, want no match of %s", argument, output, name, pattern)
			}
		}
	}
	requireUnchecked(t, "check --require-complete prod", all)
	requireUnchecked(t, "check --require-fault-tolerance other/restate.toml", all)
	requireUnchecked(t, "upgrade --from 1.7.12 --to 1.8 other/restate.toml", all)
	requireUnchecked(t, "upgrade --from 1.7.12 --to 1.8 other/t.txt", all)
	requireUnchecked(t, "timeline prod", formatNames(format.AnswerFormats()))
	requireUnchecked(t, "describe absent.tar", []string{"text", "json"})
}

func TestCheck_FormatsShowFailureWithoutFinding(t *testing.T) {
	t.Chdir(testpath.Captures("exports"))
	patterns := map[string]string{
		"text": "FAILED: the cluster", "json": `"state": "failed"`, "junit": "<failure", "github": "::error",
		"sarif": `"executionSuccessful": true`,
	}
	const commandLine = "check --fail-on never --require-fault-tolerance --rule nodeset-* faults-1.8.1/9-n3-n5-dead"
	code, outputs := runInFormats(t, commandLine, slices.Collect(maps.Keys(patterns)))
	if code != 1 {
		t.Errorf("check exits with %d, want 1", code)
	}
	for name, output := range outputs {
		if !strings.Contains(output, patterns[name]) {
			t.Errorf("check prints %.400q as %s, want it to contain %q", output, name, patterns[name])
		}
	}
}

func TestRun_ReportDoesNotReplaceUnreadableInput(t *testing.T) {
	t.Chdir(t.TempDir())
	const damaged = "\x1f\x8b damaged"
	twoDocuments{"c.tar.gz": damaged}.writeTo(t, "prod")
	mustExit(t, "whatif prod/c.tar.gz -o prod/c.tar.gz", 2, 3)
	content, err := os.ReadFile("prod/c.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	if string(content) != damaged {
		t.Errorf("whatif changed its input to %q, want %q", content, damaged)
	}
}

func TestGoldenCheck_FolderInSeriesIsAnInput(t *testing.T) {
	healthy, _, _ := readExports(t)
	for _, days := range [][2]string{
		{"eu/prod", "eu/prod"},
		{"prod-2026-12-01", "prod-2026-12-02"},
		{"eu/prod-2026-12-01", "eu/prod-20261202"},
		{"2026-12-01/prod", "2026-12-02/prod"},
		{"2026-12-01/prod", "2026-12-02"},
	} {
		for _, content := range []twoDocuments{
			{}, {"nodes.json": "", "logs.json": ""}, {"out.txt": "timeout"}, {nodesFile: healthy[nodesFile]},
		} {
			t.Chdir(t.TempDir())
			healthy.writeTo(t, "captures/"+days[0])
			healthy.writeTo(t, "captures/staging")
			twoDocuments{}.writeTo(t, "captures/notes-2026-12-02")
			mustExit(t, "golden accept captures/...", 0)
			mustExit(t, "golden check captures/...", 0)
			content.writeTo(t, "captures/"+days[1])
			mustExit(t, "golden accept --prune captures/...", 3)
			requireUnchecked(t, "golden check captures/...", []string{"text", "json", "junit"})
		}
	}
}

func TestGoldenCheck_OtherClusterDoesNotHideFailedExport(t *testing.T) {
	healthy, _, _ := readExports(t)
	for name, c := range map[string]struct{ arguments, exported, failed string }{
		"nested cluster":        {arguments: "us/...", exported: "us/west/2026-12-02", failed: "us/2026-12-02"},
		"same day":              {arguments: "eu/... us/...", exported: "eu/2026-12-02", failed: "us/2026-12-02"},
		"earlier day":           {arguments: "eu/... us/...", exported: "eu/2026-12-01", failed: "us/2026-12-02"},
		"overlapping arguments": {arguments: "./... us/...", exported: "eu/2026-12-02", failed: "us/2026-12-02"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, cluster := range []string{"eu", "us", "us/west"} {
				healthy.writeTo(t, cluster+"/2026-12-01")
			}
			mustExit(t, "golden accept "+c.arguments, 0)
			mustExit(t, "golden check "+c.arguments, 0)
			healthy.writeTo(t, c.exported)
			twoDocuments{}.writeTo(t, c.failed)
			out := mustExit(t, "golden check "+c.arguments, 3)
			if want := "1 not compared"; !strings.Contains(out, want) {
				t.Errorf("the output of golden check %s lacks %q:\n%s", c.arguments, want, out)
			}
		})
	}
}

func TestGoldenCheck_DamagedExportIsNoDifference(t *testing.T) {
	healthy, _, _ := readExports(t)
	t.Chdir(t.TempDir())
	healthy.writeTo(t, "prod")
	mustExit(t, "golden accept prod", 0)
	twoDocuments{nodesFile: "", logsFile: healthy[logsFile]}.writeTo(t, "prod")
	out := mustExit(t, "golden check prod", 3)
	if strings.Contains(out, "different") {
		t.Errorf("golden check reports a difference, want none:\n%s", out)
	}
	if got := strings.Count(out, "not checked"); got != 1 {
		t.Errorf("golden check prints \"not checked\" %d times, want once:\n%s", got, out)
	}
}
