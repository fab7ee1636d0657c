package commands_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
)

// checkTexts runs check on loose files with the given contents, which it writes to dir. It returns
// the exit code and the JSON report.
func checkTexts(t *testing.T, dir string, contents ...string) (code int, report gjson.Result) {
	t.Helper()
	arguments := []string{"check", "--no-config", "--format=json"}
	for i, content := range contents {
		file := filepath.Join(dir, fmt.Sprint("input-", i))
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		arguments = append(arguments, file)
	}
	code, stdout, _ := runCLI(t, nil, arguments...)
	return code, gjson.Parse(stdout)
}

// findingValues returns the value at path of each finding whose rule id starts with rulePrefix.
func findingValues(report gjson.Result, rulePrefix, path string) (values []string) {
	for _, finding := range report.Get("captures.0.findings").Array() {
		if strings.HasPrefix(finding.Get("rule").Str, rulePrefix) {
			values = append(values, finding.Get(path).String())
		}
	}
	return values
}

// otherLines are lines that surround documents in terminals and logs.
var otherLines = []string{
	"", "$ restatectl metadata get -k nodes_config", "ops@node-1:~$ ctl meta get -k bifrost_config", "[root@n1 ~]# cat 'a.json",
	"\x1b[01;32mops@n1\x1b[00m:~$ jq '{\"a\": .b' x", "```json", "```", "---", "services:", "kind: Pod", "cluster-name = \"orders\"",
	"$ export RESTATE_CLUSTER_NAME=orders", "AUTHORIZED USERS ONLY", "Defaulted container \"restate\" out of: restate, init",
	"[2026-01-02 03:04:05] connecting", `{"level":"info","message":"connected","log_id":3}`, `{"level": oops`, `{"nodes": [1, 2]}`,
	"2026-01-02T03:04:05.678901Z  INFO restate_core::network: Connected", "5 rows. Query took 6.2ms", "null", `"a quote`, "{ set -x; }",
	"try RESTATE_NODE_NAME=n1 next time",
}

// transports are the ways in which a whole text reaches a file.
var transports = []struct {
	name  string
	apply func(string) string
}{
	{"unchanged", func(text string) string { return text }},
	{"CRLF", func(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }},
	{"quoted mail", func(text string) string { return "> " + strings.ReplaceAll(text, "\n", "\n> ") }},
	{"indented", prefixLines("    ")},
	{"timestamps", prefixLines("2026-01-02T03:04:05.678Z ")},
	{"syslog", prefixLines("Jan  2 03:04:05 n1 sh[7]: ")},
	{"Docker Compose", prefixLines("restate-1  | ")},
	{"long banner", func(text string) string { return strings.Repeat("a long banner\n", 5000) + text }},
	{"JSON string", quoteJSON},
	{"AWS Systems Manager", func(text string) string {
		return `{"Status": "Success", "StandardOutputContent": ` + quoteJSON(text) + "}\n"
	}},
	{"Ansible", func(text string) string {
		return "n1 | CHANGED => {\n  \"results\": [{\"stdout\": " + quoteJSON(text) + "}]\n}\n"
	}},
}

// prefixLines returns a transport that writes an empty line, and then each line after prefix.
func prefixLines(prefix string) func(string) string {
	return func(text string) string { return strings.ReplaceAll("\n"+text, "\n", "\n"+prefix) }
}

func quoteJSON(text string) string {
	quoted, _ := json.Marshal(text) // cannot fail for a string
	return string(quoted)
}

func TestCheck_TextAroundDocumentsChangesNothing(t *testing.T) {
	var exports [][]string
	for _, s := range testcapture.FindAll(t, testpath.Module("snapshots/examples"), testpath.Captures("exports")) {
		var texts []string
		for _, d := range s.Documents {
			if content, err := d.Text(); err == nil && (d.Kind == documents.NodesConfig || d.Kind == documents.BifrostConfig ||
				d.Kind == documents.PartitionTable || d.Kind == documents.LiveNodes) {
				texts = append(texts, string(content)+"\n")
			}
		}
		exports = append(exports, texts)
	}
	dir, withFindings := t.TempDir(), 0
	property.Check(t, func(r *rapid.T) {
		export := exports[rapid.IntRange(0, len(exports)-1).Draw(r, "capture")]
		wantCode, want := checkTexts(t, dir, export...)
		other := func() string {
			return strings.Join(append(rapid.SliceOfN(rapid.SampledFrom(otherLines), 0, 4).Draw(r, "lines"), ""), "\n")
		}
		var files []string
		for i, document := range export {
			if i == 0 || rapid.Bool().Draw(r, "new file") {
				files = append(files, other())
			}
			files[len(files)-1] += document + other()
		}
		for i := range files {
			files[i] = transports[rapid.IntRange(0, len(transports)-1).Draw(r, "transport")].apply(files[i])
		}
		code, got := checkTexts(t, dir, files...)
		if code != wantCode {
			r.Fatalf("check exits with %d, want %d\n%s%s", code, wantCode, got.Get("captures.0.gaps"), got.Get("failures"))
		}
		wantFindings := findingValues(want, "nodeset-", "fingerprint")
		if findings := findingValues(got, "nodeset-", "fingerprint"); !slices.Equal(findings, wantFindings) {
			r.Fatalf("check reports %q, want %q\n%s", findings, wantFindings, got.Get("captures.0.gaps"))
		}
		withFindings += min(len(wantFindings), 1)
	})
	if withFindings == 0 && !testing.Short() {
		t.Error("no capture had a nodeset finding")
	}
}

// A broken line is not a damaged table row just because a later line has the id column of a table.
func TestCheck_BrokenLineDoesNotTakeFieldsOfLaterLines(t *testing.T) {
	metadata := testpath.Captures("exports/removed-node-1.7.12/0-before/metadata/")
	content := `{"level": oops` + "\n"
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		document, err := os.ReadFile(metadata + name)
		if err != nil {
			t.Fatal(err)
		}
		content += string(document) + "\n" + `{"level":"info","log_id":3}` + "\n"
	}
	for _, transport := range transports {
		t.Run(transport.name, func(t *testing.T) {
			if code, report := checkTexts(t, t.TempDir(), transport.apply(content)); code != 0 {
				t.Errorf("check exits with %d, want 0; the gaps are %s", code, report.Get("captures.0.gaps"))
			}
		})
	}
}

func TestCheck_UnclosedLastLineIsDamageOnlyIfItIsTruncatedJSON(t *testing.T) {
	var export string
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		document, err := os.ReadFile(testpath.Captures("exports/removed-node-1.7.12/0-before/metadata/" + name))
		if err != nil {
			t.Fatal(err)
		}
		export += string(document) + "\n"
	}
	for end, want := range map[string]int{`{"level": oops`: 0, `{"version": 3, "num_par`: 3, `{"version": 3, "num_par` + "\r\n$ exit": 3} {
		if code, report := checkTexts(t, t.TempDir(), export+end+"\n"); code != want {
			t.Errorf("%q: exit code %d, want %d; the gaps are %s", end, code, want, report.Get("captures.0.gaps"))
		}
	}
}

func TestCheck_PositionsReferToOriginalFile(t *testing.T) {
	terminal, err := os.ReadFile(testpath.Module("snapshots/evidence/pasted/testdata/terminals/terminal.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for _, transport := range transports {
		t.Run(transport.name, func(t *testing.T) {
			content := transport.apply(string(terminal))
			_, stdout, _ := runCLI(t, strings.NewReader(content),
				"check", "--rule=nodeset-removed-node", "--format=line", "-")
			positions := regexp.MustCompile(`(?m)^stdin:(\d+):(\d+):`).FindAllStringSubmatch(stdout, -1)
			if len(positions) != 8 {
				t.Errorf("check prints %d references to N4, want 8:\n%s", len(positions), stdout)
			}
			for _, position := range positions {
				line, column := gjson.Parse(position[1]).Int(), gjson.Parse(position[2]).Int()
				at := strings.Split(content, "\n")[line-1][column-2:][:3]
				if !regexp.MustCompile(`[\[,]4[,\]]`).MatchString(at) {
					t.Errorf("%s points at the middle of %q, want the member 4 of a nodeset", position[0], at)
				}
			}
		})
	}
}

func TestCheck_TablesSurviveEveryTransport(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"wrapped-n4.txt", "borders.txt", "nodes-and-describe.txt"} {
		content := readFile(t, testpath.Module("snapshots/evidence/pasted/testdata/terminals"), name)
		_, original := checkTexts(t, dir, content)
		want := findingValues(original, "", "fingerprint")
		for _, transport := range transports {
			t.Run(name+"/"+transport.name, func(t *testing.T) {
				code, report := checkTexts(t, dir, transport.apply(content))
				if code != 1 {
					t.Errorf("check exits with %d, want 1", code)
				}
				if got := findingValues(report, "", "fingerprint"); !slices.Equal(got, want) {
					t.Errorf("check reports %q, want %q", got, want)
				}
			})
		}
	}
}

// arbitraryValue generates JSON values from the field names of documents and manifests.
// The only manifest that these names can form is a compose file.
func arbitraryValue(depth int) *rapid.Generator[any] {
	names := rapid.SampledFrom([]string{
		"version", "nodes", "logs", "config", "cluster_name", "partitions", "num_partitions", "services", "kind", "volumes", "current",
		"log_id", "base_lsn", "plain_node_id", "state", "snapshot_id", "min_applied_lsn", "captured_at", "stdout", "restate", "name",
	})
	generators := []*rapid.Generator[any]{rapid.Just[any](1), rapid.Just[any](nil), rapid.Just[any]("N1"), names.AsAny()}
	if depth > 0 {
		inner := arbitraryValue(depth - 1)
		generators = slices.Insert(generators, 0, rapid.MapOfN(names, inner, 1, 5).AsAny(), rapid.SliceOfN(inner, 0, 2).AsAny())
	}
	return rapid.OneOf(generators...)
}

func TestCheck_ArbitraryInputNeverPasses(t *testing.T) {
	dir := t.TempDir()
	// One setting alone is a server configuration.
	lines := slices.DeleteFunc(slices.Clone(otherLines), func(line string) bool {
		return strings.HasPrefix(line, "cluster-name")
	})
	property.Check(t, func(r *rapid.T) {
		value := arbitraryValue(3).Draw(r, "value")
		asJSON, _ := json.MarshalIndent(value, "", "  ") // both can encode every generated value
		asYAML, _ := yaml.Marshal(value)
		text := strings.Join(rapid.SliceOf(rapid.OneOf(rapid.SampledFrom(lines), rapid.String())).Draw(r, "text"), "\n")
		for _, content := range []string{string(asJSON), string(asYAML), text, text + "\n" + string(asJSON)} {
			code, report := checkTexts(t, dir, content)
			if code != 1 && code != 3 {
				r.Fatalf("check exits with %d, want 1 or 3 for\n%s", code, content)
			}
			if verdict := report.Get("captures.0.verdict"); verdict.Exists() && !verdict.Get("severity").Exists() {
				r.Fatalf("check has the verdict %s, want none or one with a severity for\n%s", verdict, content)
			}
		}
	})
}

// Each table of the real restatectl, at every width, is checked with the document that it lacks.
func TestCheck_TablesProveTheSameAtEveryWidth(t *testing.T) {
	dir := testcapture.Extract(t, testpath.Module("snapshots/evidence/pasted/testdata/widths.tar.zst"))
	const absent, removed = "nodeset-unknown-node N4", "nodeset-removed-node N4"
	const lost, down = "log-server-data-loss N13", "node-dead N13"
	for command, test := range map[string]struct {
		document    documents.Kind
		healthyCode int
		broken      []string
	}{
		"status":              {documents.BifrostConfig, 0, []string{down, absent}},
		"status-extra":        {documents.BifrostConfig, 0, []string{lost, down, absent}},
		"nodes-list":          {documents.BifrostConfig, 0, []string{absent}},
		"nodes-list-extra":    {documents.BifrostConfig, 0, []string{lost, down, absent}},
		"sql-nodes":           {documents.BifrostConfig, 0, []string{lost, down, absent}},
		"list-servers":        {documents.BifrostConfig, 0, []string{lost}},
		"metadata-servers":    {documents.BifrostConfig, 3, []string{down}},
		"logs-list":           {documents.NodesConfig, 3, []string{lost}}, // it omits the sealed segments
		"logs-describe":       {documents.NodesConfig, 3, []string{lost}},
		"logs-describe-extra": {documents.NodesConfig, 0, []string{lost, removed}},
		"loglet-info":         {documents.NodesConfig, 0, []string{lost, removed}},
		"sql-logs":            {documents.NodesConfig, 0, []string{lost, removed}},
	} {
		for _, form := range []string{"compact.80", "compact.120", "compact.200", "borders.80", "borders.120", "borders.200"} {
			t.Run(command+"."+form, func(t *testing.T) {
				check := func(state string) (code int, found []string) {
					code, stdout, _ := runCLI(t, nil, "check", "--no-config", "--format=json",
						filepath.Join(dir, state, command+"."+form+".txt"),
						filepath.Join(dir, state, string(test.document)+".json"))
					for _, finding := range gjson.Get(stdout, `captures.0.findings.#(severity!="note")#`).Array() {
						found = append(found, finding.Get("rule").Str+" "+finding.Get("subject.node").String())
					}
					slices.Sort(found)
					return code, slices.Compact(found)
				}
				code, found := check("healthy")
				if code != test.healthyCode {
					t.Errorf("check of the healthy cluster exits with %d, want %d", code, test.healthyCode)
				}
				if len(found) > 0 {
					t.Errorf("check of the healthy cluster reports %q, want nothing", found)
				}
				code, found = check("broken")
				if code == 0 {
					t.Error("check of the broken cluster exits with 0, want a failure")
				}
				if !slices.Equal(found, test.broken) {
					t.Errorf("check of the broken cluster reports %q, want %q", found, test.broken)
				}
			})
		}
	}
}

func TestCheck_ReportsPastedMembersWithoutRole(t *testing.T) {
	t.Parallel()
	const nodes = `$ restatectl nodes list
Node Configuration (v21)
 NODE  GEN  NAME  ADDRESS          ROLES
 N1    1    n1    http://n1:5122/  admin | log-server | metadata-server | worker
 N2    1    n2    http://n2:5122/  log-server
 N4    1    n4    http://n4:5122/  worker
 N5    1    n5    http://n5:5122/  worker
`
	for nodeset, want := range map[string]string{"N1, N2": "[]", "N1, N4": "[warning]", "N4, N5": "[error error]", "N3, N4": "[error]"} {
		logs := "$ restatectl logs list\n L-ID  FROM-LSN  KIND        LOGLET-ID  REPLICATION  SEQUENCER  NODESET\n" +
			" 0     1         Replicated  0_0        {node: 2}    N1:1       [" + nodeset + "]\n"
		_, report := checkTexts(t, t.TempDir(), nodes, logs)
		if got := fmt.Sprint(findingValues(report, "role-state-mismatch", "severity")); got != want {
			t.Errorf("[%s] gives findings of the severities %s, want %s", nodeset, got, want)
		}
	}
}
