package format_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

const nodesFile, logsFile = "nodes_config.json", "bifrost_config.json"

// A slip replaces the first occurrence of a text in a file of an export.
type slip struct{ file, old, with string }

var (
	missingComma     = slip{nodesFile, `"name": "n1", `, `"name": "n1" `}
	misspelledRole   = slip{nodesFile, `"http-ingress", "log-server"`, `"http-ingress", "logserver"`}
	wrongGeneration  = slip{nodesFile, "[2, 1]", "[1, 1]"}
	numberOfCopies   = slip{logsFile, `{\"node\":2}`, "2"}
	plainSequencer   = slip{logsFile, "N1:1", "N1"}
	unknownMember    = slip{logsFile, "[1,2]}", "[1,2,7]}"}
	missingLastBrace = slip{nodesFile, "]]}", "]]"}
)

// checkWithSlips checks the smallest example, which references the removed node N3, after the slips.
// The result describes a capture in the directory shop.
func checkWithSlips(t *testing.T, slips ...slip) *diagnosis.Result {
	t.Helper()
	files := make(map[string]string)
	for _, name := range []string{nodesFile, logsFile} {
		content, err := os.ReadFile(testpath.Module("snapshots/examples/minimal/" + name))
		if err != nil {
			t.Fatal(err)
		}
		files[name] = string(content)
	}
	for _, s := range slips {
		if !strings.Contains(files[s.file], s.old) {
			t.Fatalf("%s does not contain %s", s.file, s.old)
		}
		files[s.file] = strings.Replace(files[s.file], s.old, s.with, 1)
	}
	capture, err := testcapture.ReadFiles(files)
	if err != nil {
		t.Fatal(err)
	}
	result := checkWithAllRules(t, capture)
	result.Dir, result.Path, result.LocalPath = "shop", "shop", "shop"
	return result
}

var onTerminal = page.Options{
	Width: 80, MinSeverity: lint.Warning, IsReadLocally: true, StepsCommand: "restate-lint check --steps shop",
}

func printResult(t *testing.T, name string, options page.Options, result *diagnosis.Result) string {
	t.Helper()
	var out strings.Builder
	for _, f := range format.Formats() {
		if f.Name == name {
			if err := printAll(f.NewPrinter(&out, format.Options{Text: options}), newReport("1.0.0", result)); err != nil {
				t.Fatal(err)
			}
		}
	}
	return out.String()
}

// The report on one mistake fits 24 rows, and each further mistake may add 3.
func TestText_ReportOnMistakeFitsTerminal(t *testing.T) {
	for name, slips := range map[string][]slip{
		"missing comma":         {missingComma},
		"missing last brace":    {missingLastBrace},
		"misspelled role":       {misspelledRole},
		"misspelled state":      {{nodesFile, "read-write", "readwrite"}},
		"misspelled kind":       {{logsFile, "replicated", "Replicated"}},
		"misspelled scope":      {{logsFile, `\"node\"`, `\"nodes\"`}},
		"misspelled list":       {{logsFile, `"logs"`, `"log"`}},
		"duplicate key":         {{nodesFile, `"name": "n1",`, `"name": "n1", "name": "n9",`}},
		"mistake on line 1":     {{nodesFile, `"version": 1`, `"version": "1"`}},
		"replication is number": {numberOfCopies},
		"four mistakes":         {misspelledRole, wrongGeneration, numberOfCopies, plainSequencer},
	} {
		t.Run(name, func(t *testing.T) {
			out := printResult(t, "text", onTerminal, checkWithSlips(t, slips...))
			if got, limit := strings.Count(out, "\n"), 21+3*len(slips); got > limit {
				t.Errorf("the report has %d rows, want at most %d:\n%s", got, limit, out)
			}
			if got := len(regexp.MustCompile(`(?m)^  shop/\w+\.json:\d+:\d+: `).FindAllString(out, -1)); got != len(slips) {
				t.Errorf("the report lists %d mistakes, want %d:\n%s", got, len(slips), out)
			}
		})
	}
}

func TestText_AdviceOnMistake_Decisions(t *testing.T) {
	const export, save, plan = "restatectl metadata get", "SELECT * FROM logs", "Remediation"
	piped, withSteps := onTerminal, onTerminal
	piped.Width = 0
	paged := onTerminal
	paged.IsPiped = true
	withSteps.ShowSteps, withSteps.StepsCommand = true, ""
	emptyOpenNodeset := slip{logsFile, "[1,2]}", "[]}"}
	for name, test := range map[string]struct {
		options page.Options
		slips   []slip
		text    string
		want    bool
	}{
		"a terminal omits the export":          {onTerminal, []slip{missingComma}, export, false},
		"piped output keeps the export":        {piped, []slip{missingComma}, export, true},
		"a pager keeps the export":             {paged, []slip{missingComma}, export, true},
		"--steps keeps the export":             {withSteps, []slip{missingComma}, export, true},
		"a truncated file keeps the export":    {onTerminal, []slip{missingLastBrace}, export, true},
		"a wrong value in the logs is saved":   {onTerminal, []slip{numberOfCopies}, save, true},
		"a syntax error is not saved":          {onTerminal, []slip{missingComma}, save, false},
		"a terminal omits a request for input": {onTerminal, []slip{numberOfCopies, unknownMember}, plan, false},
		"--steps keeps that request":           {withSteps, []slip{numberOfCopies, unknownMember}, plan, true},
		"the prohibitions stay":                {onTerminal, []slip{misspelledRole}, "do not start, stop or restart any node", true},
		"an unknown value may be new":          {onTerminal, []slip{misspelledRole}, "newer Restate release", true},
		"--steps suggests a newer linter":      {withSteps, []slip{misspelledRole}, "newer restate-lint", true},
		"an outage is repeated at the end":     {onTerminal, []slip{emptyOpenNodeset}, `See "Meanwhile" above`, true},
	} {
		t.Run(name, func(t *testing.T) {
			out := printResult(t, "text", test.options, checkWithSlips(t, test.slips...))
			if got := strings.Contains(strings.Join(strings.Fields(out), " "), test.text); got != test.want {
				t.Errorf("the report contains %q: %t, want %t:\n%s", test.text, got, test.want, out)
			}
		})
	}
}

// The text report omits the findings that repeat a mistake, so --steps has to print their advice.
func TestText_StepsKeepAdviceOfOmittedFindings(t *testing.T) {
	const noRestart, liveState = "Do not restart any node until the metadata is repaired", "For live state, run"
	duplicateKey := slip{nodesFile, `"name": "n1",`, `"name": "n1", "name": "n9",`}
	for name, test := range map[string]struct {
		slips []slip
		text  string
		want  bool
	}{
		"wrong nodes forbid a restart":         {[]slip{wrongGeneration, misspelledRole}, noRestart, true},
		"wrong logs forbid a restart":          {[]slip{numberOfCopies, misspelledRole}, noRestart, true},
		"the saved logs go to the developers":  {[]slip{numberOfCopies, misspelledRole}, "the saved file", true},
		"a wrong value alone has one ban":      {[]slip{wrongGeneration}, noRestart, false},
		"a syntax error needs no repair":       {[]slip{missingComma, {logsFile, "replicated", "tiered"}}, noRestart, false},
		"an unknown value suggests live state": {[]slip{misspelledRole}, liveState, true},
		"a duplicate key suggests live state":  {[]slip{duplicateKey}, liveState, true},
		"a wrong value suggests no live state": {[]slip{wrongGeneration, misspelledRole}, liveState, false},
	} {
		t.Run(name, func(t *testing.T) {
			out := printResult(t, "text", page.Options{ShowSteps: true}, checkWithSlips(t, test.slips...))
			if got := strings.Contains(strings.Join(strings.Fields(out), " "), test.text); got != test.want {
				t.Errorf("the report contains %q: %t, want %t:\n%s", test.text, got, test.want, out)
			}
		})
	}
}

func TestLine_LocatesMissingQuoteAfterByteOrderMark(t *testing.T) {
	result := checkWithSlips(t, slip{nodesFile, "{", "\ufeff{"}, slip{nodesFile, `"name": "n2"`, `"name": "n2`})
	if out, want := printResult(t, "line", page.Options{}, result), nodesFile+":6:31: "; !strings.Contains(out, want) {
		t.Errorf("the output lacks %q:\n%s", want, out)
	}
}

func TestText_FrequentMistakeTakesOneLine(t *testing.T) {
	duplicates := slip{nodesFile, `"name": "n1",`, strings.Repeat(`"name": "n1",`, 6)}
	out := printResult(t, "text", page.Options{}, checkWithSlips(t, duplicates))
	if got := strings.Count(out, "duplicate key"); got != 1 {
		t.Errorf("the report states the mistake %d times, want once:\n%s", got, out)
	}
	const want = "(also at shop/nodes_config.json:3:43, shop/nodes_config.json:3:56 and in 2 more places)"
	if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
		t.Errorf("the report lacks %q:\n%s", want, out)
	}
}

func TestFormats_AttachEachMistakeToItsPosition(t *testing.T) {
	result := checkWithSlips(t, missingComma, misspelledRole, plainSequencer, numberOfCopies)
	mistakes := []struct{ file, line, column, words string }{
		{nodesFile, "3", "30", "not valid JSON"}, {nodesFile, "7", "61", "the role of N2"},
		{logsFile, "3", "37", "sequencer"}, {logsFile, "3", "60", "replication"},
	}
	// The patterns match the output without white space, except for line breaks between entries.
	for name, pattern := range map[string]string{
		"line":   `shop/FILE:LINE:COLUMN:error:[^\n]*WORDS`,
		"github": `::errorfile=shop/FILE,line=LINE,col=COLUMN,title=unreadable::[^\n]*WORDS`,
		"gitlab": `WORDS.*\n"check_name":"unreadable",(\n.*){3}\n"path":"shop/FILE",\n.*\n"begin":LINE\n`,
		"sarif":  `"uri":"shop/FILE"\n.*\n.*\n"startColumn":COLUMN,\n"startLine":LINE(\n.*){6}WORDS`,
		"junit":  `CDATA\[FILE:LINE:COLUMN:[^\n]*WORDS`,
		"ndjson": `"kind":"unreadable".*WORDS.*"file":"FILE","line":LINE,`,
	} {
		t.Run(name, func(t *testing.T) {
			out := strings.ReplaceAll(printResult(t, name, page.Options{}, result), " ", "")
			for _, m := range mistakes {
				want := strings.NewReplacer(
					"FILE", m.file, "LINE", m.line, "COLUMN", m.column, "WORDS", strings.ReplaceAll(m.words, " ", ""),
				).Replace(pattern)
				if !regexp.MustCompile(want).MatchString(out) {
					t.Errorf("the output does not match %s", want)
				}
			}
		})
	}
}

func TestLine_StatesMistakeOnce(t *testing.T) {
	out := printResult(t, "line", page.Options{}, checkWithSlips(t, wrongGeneration))
	if got := strings.Count(out, "the generation of N2"); got != 1 {
		t.Errorf("the output states the mistake %d times, want once:\n%s", got, out)
	}
}

func TestLine_BlamesOnlyFileWithMistake(t *testing.T) {
	for line := range strings.Lines(printResult(t, "line", page.Options{}, checkWithSlips(t, missingComma))) {
		if strings.HasPrefix(line, "shop/"+logsFile) && !strings.Contains(line, "[nodeset-removed-node]") {
			t.Errorf("the intact file has the line %q", line)
		}
	}
}

func TestLine_TextAroundDocumentDoesNotTurnTypoIntoTruncation(t *testing.T) {
	const prompt = "$ restatectl metadata get -k nodes_config\n"
	for name, around := range map[string]struct{ before, after string }{
		"a comment":             {"// N3 was removed.\n", ""},
		"a comment with braces": {"# uses {node: 2}\n", ""},
		"a block comment":       {"/* N3 was removed. */\n", ""},
		"a prompt":              {prompt, ""},
		"two prompts":           {prompt, "\n$ "},
	} {
		for typo, edit := range map[string]slip{
			"a stray comma":   {nodesFile, `"http-ingress", "log-server"`, `"http-ingress", "log-server",`},
			"a missing quote": {nodesFile, `"http://n2:5122/"`, `"http://n2:5122/`},
		} {
			t.Run(name+" and "+typo, func(t *testing.T) {
				result := checkWithSlips(t, slip{nodesFile, "{", around.before + "{"}, slip{nodesFile, "]]}", "]]}" + around.after}, edit)
				out := printResult(t, "line", page.Options{}, result)
				if !regexp.MustCompile(nodesFile + `:8:\d+: error: not valid JSON`).MatchString(out) {
					t.Errorf("the output has no syntax error on line 8:\n%s", out)
				}
				if strings.Contains(out, "truncated") {
					t.Errorf("the output calls the file truncated:\n%s", out)
				}
			})
		}
	}
}

func TestLine_TruncatedFileAfterCommentStaysTruncated(t *testing.T) {
	result := checkWithSlips(t, slip{nodesFile, "{", "// N3 was removed.\n{"}, missingLastBrace)
	if out := printResult(t, "line", page.Options{}, result); !strings.Contains(out, "truncated") {
		t.Errorf("the output does not call the file truncated:\n%s", out)
	}
}

func TestLine_KeepsALineForEachRepetition(t *testing.T) {
	duplicates := slip{nodesFile, `"name": "n1",`, strings.Repeat(`"name": "n1",`, 301)}
	out := printResult(t, "line", page.Options{}, checkWithSlips(t, duplicates))
	if got := strings.Count(out, "duplicate key"); got != 300 {
		t.Errorf("the output has %d lines with the mistake, want 300", got)
	}
}

func TestText_BaseLSNZeroStatesWhatIsExpected(t *testing.T) {
	out := printResult(t, "line", page.Options{}, checkWithSlips(t, slip{logsFile, "[1, {", "[0, {"}))
	if want := "base LSN is 0, expected 1 or more"; !strings.Contains(out, want) {
		t.Errorf("the output lacks %q:\n%s", want, out)
	}
}

// GitLab shows only one of the entries that share a fingerprint.
func TestGitLab_EachMistakeHasItsOwnFingerprint(t *testing.T) {
	out := printResult(t, "gitlab", page.Options{}, checkWithSlips(t, plainSequencer, numberOfCopies, plainSequencer))
	var entries []struct {
		Fingerprint string `json:"fingerprint"`
		Check       string `json:"check_name"`
	}
	if err := json.Unmarshal([]byte(out), &entries); err != nil {
		t.Fatal(err)
	}
	fingerprints := make(map[string]bool)
	for _, entry := range entries {
		if entry.Check == "unreadable" {
			fingerprints[entry.Fingerprint] = true
		}
	}
	if got := len(fingerprints); got != 3 {
		t.Errorf("the three mistakes have %d fingerprints, want 3:\n%s", got, out)
	}
}
