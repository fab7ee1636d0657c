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

	"github.com/yuin/goldmark/ast"
	mdtext "github.com/yuin/goldmark/text"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/analyze/timeline"
	"restate-lint/analyze/upgrade"
	"restate-lint/analyze/whatif"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// A question has a value about real captures, and makes an answer of such a value.
type question struct {
	name   string
	value  any
	answer func() format.Answer
}

func asked[T any](name string, value *T, answer func(*T) format.Answer) question {
	return question{name, value, func() format.Answer { return answer(value) }}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// questions has one of every kind.
func questions() []question {
	before, after := must(load.Open(captures+"removed-node-1.7.12/0-before")), must(load.Open(captures+"removed-node-1.7.12/3-disabled"))
	check := func(s *snapshots.Snapshot) *analyze.Result { return analyze.Check(s, chosenRules(), analyze.Options{}) }
	removable := func(brief bool) func(*whatif.Removable) format.Answer {
		return func(r *whatif.Removable) format.Answer { return format.Removable(r, brief) }
	}
	logs, _, _ := load.ReadAll(nil, "../../snapshots/testdata/incidents/orders/logs.tar.gz")
	return []question{
		asked("whatif", must(whatif.NewWhatIf("1", before, rules.All(), []string{"N1", "N2"})), format.WhatIf),
		asked("survey", must(whatif.NewSurvey("1", before, rules.All(), nil)), format.Survey),
		asked("replication", must(whatif.NewReplicationAnswer("1", before, cluster.Replication{Node: 3}, nil)), format.Replication),
		asked("removable", must(whatif.NewRemovable("1", after, []string{"N3", "N4"})), removable(false)),
		asked("removable-all", must(whatif.NewRemovable("1", after, nil)), removable(true)),
		asked("upgrade", must(upgrade.Evaluate("1", after, rules.All(), upgrade.Request{RollbackTo: cluster.Release{Major: 1, Minor: 5}})), format.Upgrade),
		asked("diff", statediff.NewDiff("1", check(before), check(must(load.Open(captures+"removed-node-1.7.12/4-tombstone")))), format.Diff),
		asked("timeline", timeline.New(logs), func(h *timeline.Timeline) format.Answer { return format.Timelines("1", []*timeline.Timeline{h}) }),
	}
}

// written is an answer in each of its formats, by name.
func written(t *testing.T, a format.Answer) map[string][]byte {
	t.Helper()
	all := make(map[string][]byte)
	for _, f := range format.AnswerFormats() {
		var out bytes.Buffer
		if err := f.Answer(&out, format.Options{Tool: analyze.Tool{Version: "1.2.3"}}, a); err != nil {
			t.Fatal(err)
		}
		all[f.Name] = out.Bytes()
	}
	return all
}

// These two have every kind of block between them, but events.
func TestAnswersAsMarkdownAndHTML(t *testing.T) {
	for _, q := range questions() {
		if q.name == "whatif" || q.name == "removable-all" {
			out := written(t, q.answer())
			assertGolden(t, q.name+".md", out["markdown"])
			assertGolden(t, q.name+".html", hashes.ReplaceAll(unread.ReplaceAll(out["html"], []byte("$1$2")), nil))
		}
	}
}

// Whoever reads Markdown or HTML misses no word that a terminal shows.
func TestEveryWriterHasEveryWord(t *testing.T) {
	word, number := regexp.MustCompile(`[a-z0-9]+`), regexp.MustCompile(`(?m)^ +\d+\. `) // a browser numbers steps by itself
	for _, q := range questions() {
		out := written(t, q.answer())
		wanted := word.FindAllString(strings.ToLower(number.ReplaceAllString(string(out["text"]), "")), -1)
		if len(wanted) < 40 {
			t.Errorf("%s says too little: %s", q.name, out["text"])
		}
		for name, shown := range map[string]string{
			"markdown": string(out["markdown"]),
			"html":     html.UnescapeString(tag.ReplaceAllString(unread.ReplaceAllString(string(out["html"]), " "), " ")),
		} {
			have := word.FindAllString(strings.ToLower(shown), -1)
			for _, w := range wanted {
				if i := slices.Index(have, w); i >= 0 {
					have = slices.Delete(have, i, i+1)
				} else {
					t.Errorf("%s as %s lacks a %q", q.name, name, w)
				}
			}
		}
	}
}

// fill puts a text wherever a value has one that may come from a capture.
func fill(v reflect.Value, content string) {
	switch v.Interface().(type) {
	case *text.Source, *snapshots.Snapshot:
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
				fill(v.Field(i), content)
			}
		}
	case reflect.Slice:
		own := reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v) // the program's tables stay as they are
		for i := range own.Len() {
			fill(own.Index(i), content)
		}
		v.Set(own)
	case reflect.Pointer:
		if !v.IsNil() {
			fill(v.Elem(), content)
		}
	}
}

// markup is what a page consists of besides its texts. Code within a line is how Markdown keeps a text from being a mention.
func markup(t *testing.T, out map[string][]byte) (kinds []string) {
	_ = ast.Walk(parser.Parse(mdtext.NewReader(out["markdown"])), func(node ast.Node, entering bool) (ast.WalkStatus, error) {
		switch node := node.(type) {
		case *ast.CodeSpan:
			return ast.WalkSkipChildren, nil
		case *ast.Text:
			if shown := node.Segment.Value(out["markdown"]); mention.Match(shown) {
				t.Errorf("a mention in %q", shown)
			}
		default:
			kinds = append(kinds, fmt.Sprint(node.Kind(), entering))
		}
		return ast.WalkContinue, nil
	})
	for _, found := range tag.FindAllString(unread.ReplaceAllString(string(out["html"]), "$1$2"), -1) {
		kinds = append(kinds, attributeValue.ReplaceAllString(found, ""))
	}
	return kinds
}

var (
	mention        = regexp.MustCompile(`@|#[0-9]`)
	attributeValue = regexp.MustCompile(`="[^"]*"`)
)

// A text from a capture is only ever text: with any of them, a page has the same markup as with a plain word.
func TestNoAnswerTakesATextForMarkup(t *testing.T) {
	for _, q := range questions() {
		fill(reflect.ValueOf(q.value), "word")
		want := markup(t, written(t, q.answer()))
		for _, hostile := range hostileTexts {
			if strings.Trim(hostile, " ") == "" || len(hostile) > 1000 {
				continue // a blank is left out, and a long text takes long
			}
			fill(reflect.ValueOf(q.value), hostile)
			out := written(t, q.answer())
			for _, page := range out {
				harmless(t, page)
				givesNoCommand(t, page)
			}
			if !slices.Equal(markup(t, out), want) {
				t.Fatalf("%s has other markup with %q:\n%s", q.name, hostile, out["markdown"])
			}
		}
	}
}

// GitHub takes comments of 65,536 characters.
func TestMarkdownOfAFleetFitsIntoAComment(t *testing.T) {
	var fleet []*analyze.Result
	for i := range 150 {
		r := smallResult(t)
		r.Name = text.Untrusted(fmt.Sprint("cluster-", i))
		for k := range 40 {
			f := smallFinding(r, k, 0)
			f.Rule, f.Fingerprint, f.Severity = fmt.Sprint("rule-", k), fmt.Sprint("rule-", k, "@log/0"), lint.Error
			add(r, f)
		}
		fleet = append(fleet, r)
	}
	formats := format.Formats()
	markdown := formats[slices.IndexFunc(formats, func(f format.Format) bool { return f.Name == "markdown" })]
	var out bytes.Buffer
	if err := printAll(markdown.New(&out, format.Options{Text: format.Text{Named: true}}), analyze.NewReport("1", fleet...)); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"\n- … and 50 more\n", "\n- … and 10 problems more\n", "This page has no room for "} {
		if !strings.Contains(out.String(), want) || out.Len() > 65_536 {
			t.Errorf("no %q in %d bytes", want, out.Len())
		}
	}
}
