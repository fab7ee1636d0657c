package page

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

func TestPage_RendersBlocksAsTextAndMarkdown(t *testing.T) {
	steps := func(block Block, numbers ...int) func(*Page) {
		block.Kind = StepsBlock
		for _, number := range numbers {
			block.Steps = append(block.Steps, actions.Step{Number: number, Do: message.New("Go")})
		}
		return func(p *Page) { p.AddBlock(block) }
	}
	line := func(parts ...any) func(*Page) { return func(p *Page) { p.AddLine(parts...) } }
	for name, test := range map[string]struct {
		build          func(*Page)
		text, markdown string
	}{
		"empty sections": {build: func(p *Page) {
			p.AddListSection("Title", nil)
			p.AddStepsSection("Title", nil)
			p.AddScriptSection("Title", nil)
			p.AddPairsSection("Title", nil)
			p.AddField(6, "name", "")
			p.AddOutcome(outcome.Pass())
			p.AddBlock(Block{Kind: EventsBlock, Events: eventRows{}})
		}},
		"field":   {func(p *Page) { p.AddField(3, "a", "b") }, "  a   b\n", "- **a** b\n"},
		"label":   {func(p *Page) { p.AddLabelled(1, "a:", "b") }, " a: b\n", "a: b\n"},
		"failure": {func(p *Page) { p.AddOutcome(outcome.Fail("no")) }, "FAILED: no\n", "**FAILED**: no\n"},
		"spaces": {
			line("a", Bold.Span(" b "), "c", Bold.Span(" "), Faint.Span("d")), "a b c d\n", "a **b** c d\n",
		},
		"raw Markdown": {line(RawMarkdown.Span("**a**"), " **"), "a **\n", "**a** \\*\\*\n"},
		"code":         {line(BoldCode.Span("a"), " ", Code.Span("b|c")), "a b|c\n", "`a` b\\|c\n"},
		"decoration":   {line(Plain.TerminalSpan("a"), Span{Text: "b", MarkupOnly: true}), "a\n", "b\n"},
		"hard space":   {line("a", HardSpace, "b"), "a b\n", "a b\n"},
		"advice":       {steps(Block{}, 0), "Go\n", "- Go\n"},
		"labelled steps": {
			steps(Block{InstructionLabel: "Fix:"}, 0, 0), "Fix:     Go\nThen:    Go\n", "- Fix: Go\n- Then: Go\n",
		},
	} {
		p := new(Page)
		test.build(p)
		if got := string(RenderText(p)); got != test.text {
			t.Errorf("%s: the text is %q, want %q", name, got, test.text)
		}
		if got := string(RenderMarkdown(p)); got != test.markdown {
			t.Errorf("%s: the Markdown is %q, want %q", name, got, test.markdown)
		}
	}
}

func TestAddBlock_NestsUnderOutermostOpenItem(t *testing.T) {
	p := new(Page)
	p.AddBullet(2, "opens an item")
	p.AddBullet(4, "nested")
	p.AddBullet(4, "nested")
	p.AddIndented(2, "closes the item")
	p.AddIndented(4, "follows a paragraph")
	for i, block := range p.Blocks {
		if block.IsNested != (block.Body.String() == "nested") {
			t.Errorf("block %d: IsNested is %t", i, block.IsNested)
		}
	}
}

func TestLabelledBody_SeparatesOnlyALabel(t *testing.T) {
	for label, want := range map[string]string{"": "body", "a:": "a: body"} {
		if got := new(Page).AddLabelled(0, label, "body").LabelledBody().String(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestPage_TruncatesTablesAndListsBeyondLimit(t *testing.T) {
	for _, test := range []struct {
		count   int
		showAll bool
		hidden  int
	}{
		{MaxTableRows, false, 0}, {MaxTableRows + 2, false, 2}, {MaxTableRows + 2, true, 0},
	} {
		p := &Page{Options: Options{ShowAll: test.showAll}}
		items := slices.Repeat([]string{"item"}, test.count)
		AddTable(p, []string{"A"}, items, func(item *string) []string { return []string{*item} }, "")
		for _, got := range []string{string(RenderText(p)), strings.Join(p.TruncateList(items, MaxTableRows), " ")} {
			countsRest := strings.Contains(got, fmt.Sprintf("and %d more", test.hidden))
			if strings.Count(got, "item") != test.count-test.hidden || countsRest != (test.hidden > 0) {
				t.Errorf("%+v: got %q", test, got)
			}
		}
	}
}

func TestAddTable_DropsEmptyColumnsAndMarksEmptyCells(t *testing.T) {
	p := new(Page)
	AddTable(p, []string{"A", "B"}, []string{"", "b"}, func(item *string) []string { return []string{"", *item} }, "")
	if got, want := string(RenderText(p)), "  B\n  -\n  b\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestEscapeMarkdown_DisarmsMarkupLinksAndMentions(t *testing.T) {
	for input, want := range map[string]string{
		"nodes_config":   "nodes_config",
		"_a_ <b> [c]":    `\_a\_ \<b\> \[c\]`,
		"@team":          "`@`team",
		"#0 !9":          "`#`0 `!`9",
		"# a":            `\# a`,
		"## a":           `#\# a`,
		"- a - b":        `\- a - b`,
		"12. a":          `12\. a`,
		"http://a WWW.b": `http\://a WWW\.b`,
	} {
		if got := escapeMarkdown(input); got != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
	}
}

func TestAnswer_SummaryWithoutHeadlineIsWholePage(t *testing.T) {
	if got := (Answer{BuildPage: func(p *Page) { p.AddParagraph("list") }}).Summary(); got != "list" {
		t.Errorf("got %q, want %q", got, "list")
	}
}

func TestAnswer_WithJSONReplacesValue(t *testing.T) {
	var out strings.Builder
	answer := NewAnswer(new(1), nil)
	if err := answer.WithJSON(func() any { return 2 }).WriteJSON(&out); err != nil || out.String() != "2\n" {
		t.Errorf("got %q: %v", out.String(), err)
	}
	answer.Outcome = outcome.Pass()
	if answer.WithJSON(func() any { return make(chan int) }).WriteJSON(&out) == nil {
		t.Error("a value that cannot be encoded is no error")
	}
}

func TestSanitizedCopy_SharesOnlyWhatIsNeverPrinted(t *testing.T) {
	type namesCapture struct {
		Capture *snapshots.Snapshot
		Title   string
	}
	type embedsOther struct{ Span }
	type value struct {
		Source    *text.Source
		Capture   *snapshots.Snapshot
		IDs       []uint32
		LSNs      []uint64
		Empty     *struct{}
		None      []string
		Named     *namesCapture
		Embedding *embedsOther
		private   string
	}
	original := &value{
		Source: new(text.Source), Capture: &snapshots.Snapshot{Gaps: []documents.Gap{{Reason: "\x1b"}}},
		IDs: []uint32{1}, LSNs: []uint64{1}, Empty: new(struct{}), private: "\x1b",
		Named: &namesCapture{Title: "\x1b"}, Embedding: &embedsOther{Span{Text: "\x1b"}},
	}
	got := SanitizedCopy(original)
	for claim, holds := range map[string]bool{
		"the input is shared":          got.Source == original.Source && got.Capture == original.Capture,
		"ids are shared":               &got.IDs[0] == &original.IDs[0] && &got.LSNs[0] == &original.LSNs[0],
		"nil stays nil":                got.None == nil,
		"lists keep their elements":    slices.Equal(*SanitizedCopy(&[]string{"a", "\x1b"}), []string{"a", `\x1b`}),
		"other structs are escaped":    got.Named.Title == `\x1b` && got.Embedding.Text == `\x1b`,
		"the copy counts as sanitized": IsSanitized(reflect.ValueOf(got)),
	} {
		if !holds {
			t.Errorf("want that %s", claim)
		}
	}
}

func TestAnswer_WritesEveryJSONValue(t *testing.T) {
	var out strings.Builder
	one := func() any { return 1 }
	if err := (Answer{JSONValues: []func() any{one, one}}).WriteJSON(&out); err != nil || out.String() != "1\n1\n" {
		t.Errorf("got %q: %v", out.String(), err)
	}
}
