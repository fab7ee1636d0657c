package format_test

import (
	"bytes"
	"fmt"
	"html"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark/v2/ast"
	"github.com/yuin/goldmark/v2/extension"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/postmortem/capturediff"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testresult"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// An answerCase is a command's result for a real capture. answer formats the current content of
// value, which tests may modify.
type answerCase struct {
	name   string
	value  any
	answer func() page.Answer
}

func newAnswerCase[T any](name string, value *T, answer func(*T) page.Answer) answerCase {
	return answerCase{name, value, func() page.Answer { return answer(value) }}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// answerCases returns a case for each of the whatif, removable, upgrade, diff and timeline outputs.
func answerCases() []answerCase {
	before, after := must(load.Open(capturesDir+"removed-node-1.7.12/0-before")), must(load.Open(capturesDir+
		"removed-node-1.7.12/3-disabled"))
	check := func(s *evidence.Capture) *diagnosis.Result {
		return diagnosis.Check(s, fixedRuleSet(), analyze.Options{})
	}
	printRemoval := func(brief bool) func(*removable.RemovalReport) page.Answer {
		return func(r *removable.RemovalReport) page.Answer { return removable.Printable(r, brief) }
	}
	logs, _, _ := load.Loader{}.Collect(testpath.Captures("server-logs/incidents/orders/logs.tar.gz"))
	return []answerCase{
		newAnswerCase("whatif", must(whatif.NewWhatIf("1", before, rules.All(), []string{"N1", "N2"})), whatif.Printable),
		newAnswerCase("survey", must(whatif.NewFailureSurvey("1", before, rules.All(), nil)), whatif.PrintableSurvey),
		newAnswerCase("replication", must(whatif.NewReplicationReport("1", before, invariant.IdleRules(), cluster.Replication{Node: 3}, nil)), whatif.PrintableReplication),
		newAnswerCase("removable", must(removable.NewRemovalReport("1", after, rules.All(), []string{"N3", "N4"})), printRemoval(false)),
		newAnswerCase("removable-all", must(removable.NewRemovalReport("1", after, rules.All(), nil)), printRemoval(true)),
		newAnswerCase("upgrade", must(upgrade.Evaluate("1", after, rules.All(),
			upgrade.Request{RollbackTo: cluster.Release{Major: 1, Minor: 5}})), upgrade.Printable),
		newAnswerCase("diff", capturediff.NewDiff("1", check(before),
			check(must(load.Open(capturesDir+"removed-node-1.7.12/4-tombstone")))), capturediff.Printable),
		newAnswerCase("timeline", timeline.New(logs), func(h *timeline.Timeline) page.Answer {
			return timeline.Printable("1", []*timeline.Timeline{h})
		}),
	}
}

// renderInAllFormats returns the output of a in every format that supports answers, keyed by format
// name.
func renderInAllFormats(t *testing.T, a page.Answer) map[string][]byte {
	t.Helper()
	all := make(map[string][]byte)
	for _, f := range format.AnswerFormats() {
		var out bytes.Buffer
		if err := f.WriteAnswer(&out, format.Options{Tool: analyze.Tool{Version: "1.2.3"}}, a); err != nil {
			t.Fatal(err)
		}
		all[f.Name] = out.Bytes()
	}
	return all
}

// Together, the whatif and removable-all answers use every block kind except events.
func TestAnswer_MarkdownAndHTMLGoldens(t *testing.T) {
	for _, q := range answerCases() {
		if q.name == "whatif" || q.name == "removable-all" {
			out := renderInAllFormats(t, q.answer())
			testoutput.AssertGolden(t, q.name+".md", out["markdown"])
			testoutput.AssertGolden(t, q.name+".html",
				cspHashPattern.ReplaceAll(withoutUnreviewedContent(out["html"]), nil))
		}
	}
}

// Every word of the terminal output must also appear in the Markdown and HTML output. A web page
// has a plan where a terminal points to one, so its text is built with IsWebPage.
func TestAnswer_MarkdownAndHTMLContainEveryWordOfText(t *testing.T) {
	// browsers generate the step numbers
	word, number := regexp.MustCompile(`[a-z0-9]+`), regexp.MustCompile(`(?m)^ +\d+\. `)
	for _, q := range answerCases() {
		t.Run(q.name, func(t *testing.T) {
			out := renderInAllFormats(t, q.answer())
			texts := map[string]string{"markdown": string(out["text"]), "html": page.Options{IsWebPage: true}.Render(q.answer())}
			withoutTags := tagPattern.ReplaceAllString(string(withoutUnreviewedContent(out["html"])), " ")
			for name, shown := range map[string]string{
				"markdown": string(out["markdown"]),
				"html":     html.UnescapeString(withoutTags),
			} {
				wanted := word.FindAllString(strings.ToLower(number.ReplaceAllString(texts[name], "")), -1)
				if len(wanted) < 40 {
					t.Errorf("the text has %d words, want at least 40:\n%s", len(wanted), texts[name])
				}
				have := word.FindAllString(strings.ToLower(shown), -1)
				for _, w := range wanted {
					if i := slices.Index(have, w); i >= 0 {
						have = slices.Delete(have, i, i+1)
					} else {
						t.Errorf("the %s output lacks one %q of the text", name, w)
					}
				}
			}
		})
	}
}

// overwriteStrings replaces every non-empty string in v that can come from a capture with content.
func overwriteStrings(v reflect.Value, content string) {
	switch v.Interface().(type) {
	case *text.Source, *evidence.Capture:
		return
	case string, text.Untrusted:
		if v.Len() > 0 {
			v.SetString(content)
		}
	}
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				overwriteStrings(v.Field(i), content)
			}
		}
	case reflect.Slice:
		// copy the slice, which may be shared with a package-level table
		own := reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v)
		for i := range own.Len() {
			overwriteStrings(own.Index(i), content)
		}
		v.Set(own)
	case reflect.Pointer:
		if !v.IsNil() {
			overwriteStrings(v.Elem(), content)
		}
	}
}

// markupStructure returns the sequence of Markdown node kinds and HTML tags in out, without text.
// It skips code spans, which the Markdown format uses to disarm mentions.
func markupStructure(t *testing.T, out map[string][]byte) (kinds []string) {
	_ = ast.Walk(markdownParser.Parse(out["markdown"]), func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		switch node := node.(type) {
		case *ast.CodeSpan:
			return ast.WalkSkipChildren, nil
		case *ast.Text:
			if shown := node.Value.Bytes(out["markdown"]); mentionPattern.Match(shown) {
				t.Errorf("the Markdown text %q has a mention, want it disarmed", shown)
			}
		default:
			kinds = append(kinds, fmt.Sprint(node.Kind(), entering, extension.IsTask(node)))
		}
		return ast.WalkContinue, nil
	})
	for _, found := range tagPattern.FindAllString(string(withoutUnreviewedContent(out["html"])), -1) {
		kinds = append(kinds, attributeValuePattern.ReplaceAllString(found, ""))
	}
	return kinds
}

var (
	mentionPattern        = regexp.MustCompile(`@|#[0-9]`)
	attributeValuePattern = regexp.MustCompile(`="[^"]*"`)
)

// Hostile text must produce the same Markdown and HTML structure as a plain word.
func TestAnswer_HostileTextAddsNoMarkup(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	for _, q := range answerCases() {
		overwriteStrings(reflect.ValueOf(q.value), "word")
		want := markupStructure(t, renderInAllFormats(t, q.answer()))
		for _, hostile := range testoutput.HostileTexts {
			if strings.Trim(hostile, " ") == "" || len(hostile) > 1000 {
				continue // blank text is omitted from the output, and long text makes the test slow
			}
			overwriteStrings(reflect.ValueOf(q.value), hostile)
			out := renderInAllFormats(t, q.answer())
			for _, page := range out {
				testoutput.AssertTerminalSafe(t, page)
				assertNoWorkflowCommand(t, page)
			}
			if !slices.Equal(markupStructure(t, out), want) {
				t.Fatalf("%s has other markup with %q:\n%s", q.name, hostile, out["markdown"])
			}
		}
	}
}

// GitHub limits a comment to 65,536 characters.
func TestMarkdown_FleetReportFitsInGitHubComment(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	failing := testresult.Small(t)
	var findings []lint.Finding
	for k := range 40 {
		f := testresult.Finding(failing, k, 0)
		f.Rule, f.Fingerprint, f.Severity = fmt.Sprint("rule-", k), fmt.Sprint("rule-", k, "@log/0"), lint.Error
		findings = append(findings, f)
	}
	testresult.AddFindings(failing, findings...)
	var fleet []*diagnosis.Result
	for i := range 150 {
		renamed := *failing
		renamed.Name = text.Untrusted(fmt.Sprint("cluster-", i))
		fleet = append(fleet, &renamed)
	}
	formats := format.Formats()
	markdown := formats[slices.IndexFunc(formats, func(f format.Format) bool { return f.Name == "markdown" })]
	var out bytes.Buffer
	if err := printAll(markdown.NewPrinter(&out, format.Options{Text: page.Options{MultipleCaptures: true}}),
		newReport("1", fleet...)); err != nil {
		t.Fatal(err)
	}
	if out.Len() > 65_536 {
		t.Errorf("the report has %d bytes, want at most 65,536", out.Len())
	}
	// The state of the cluster is a 41st problem.
	for _, want := range []string{
		"\n… and 50 more\n", "\n- … and 11 more problems\n", " more captures omitted for length",
	} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q", want)
		}
	}
}
