package page

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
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
		"code":         {line(BoldCode.Span("a"), " ", Code.Span("b|c")), "a b|c\n", "`a` `b|c`\n"},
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
		if want := block.Body.String() == "nested"; block.IsNested != want {
			t.Errorf("Blocks[%d].IsNested = %t, want %t", i, block.IsNested, want)
		}
	}
}

func TestLabelledBody_SeparatesOnlyALabel(t *testing.T) {
	for label, want := range map[string]string{"": "body", "a:": "a: body"} {
		if got := new(Page).AddLabelled(0, label, "body").LabelledBody().String(); got != want {
			t.Errorf("with the label %q, LabelledBody() = %q, want %q", label, got, want)
		}
	}
}

func TestPage_TruncatesTablesAndListsBeyondLimit(t *testing.T) {
	for _, test := range []struct {
		name    string
		count   int
		showAll bool
		hidden  int
	}{
		{name: "at the limit", count: MaxTableRows},
		{name: "one beyond the limit", count: MaxTableRows + 1},
		{name: "beyond the limit", count: MaxTableRows + 2, hidden: 2},
		{name: "all shown", count: MaxTableRows + 2, showAll: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := &Page{Options: Options{ShowAll: test.showAll}}
			items := slices.Repeat([]string{"item"}, test.count)
			AddTable(p, []string{"A"}, items, func(item *string) []string { return []string{*item} }, "")
			for kind, got := range map[string]string{
				"table": string(RenderText(p)),
				"list":  strings.Join(p.TruncateList(items, MaxTableRows), " "),
			} {
				if shown, want := strings.Count(got, "item"), test.count-test.hidden; shown != want {
					t.Errorf("the %s shows %d items, want %d", kind, shown, want)
				}
				rest := fmt.Sprintf("and %d more", test.hidden)
				if want := test.hidden > 0; strings.Contains(got, rest) != want {
					t.Errorf("the %s is %q, want %q in it: %t", kind, got, rest, want)
				}
			}
		})
	}
}

func TestAddTable_DropsEmptyColumnsAndMarksEmptyCells(t *testing.T) {
	p := new(Page)
	AddTable(p, []string{"A", "B"}, []string{"", "b"}, func(item *string) []string { return []string{"", *item} }, "")
	if got, want := string(RenderText(p)), "  B\n  -\n  b\n"; got != want {
		t.Errorf("RenderText() = %q, want %q", got, want)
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
		t.Run(input, func(t *testing.T) {
			if got := escapeMarkdown(input); got != want {
				t.Errorf("escapeMarkdown(%q) = %q, want %q", input, got, want)
			}
		})
	}
}

func TestAnswer_SummaryWithoutHeadlineIsWholePage(t *testing.T) {
	if got := (Answer{BuildPage: func(p *Page) { p.AddParagraph("list") }}).Summary(); got != "list" {
		t.Errorf("Summary() = %q, want %q", got, "list")
	}
}

func TestAnswer_WithJSONReplacesValue(t *testing.T) {
	var out strings.Builder
	answer := NewAnswer(new(1), nil)
	if err := answer.WithJSON(func() any { return 2 }).WriteJSON(&out); err != nil {
		t.Fatal(err)
	}
	if got, want := out.String(), "2\n"; got != want {
		t.Errorf("WriteJSON() wrote %q, want %q", got, want)
	}
}

func TestAnswer_WriteJSONReturnsEncodingError(t *testing.T) {
	var out strings.Builder
	answer := NewAnswer(new(1), nil)
	answer.Outcome = outcome.Pass()
	if answer.WithJSON(func() any { return make(chan int) }).WriteJSON(&out) == nil {
		t.Error("WriteJSON() succeeded for a channel, want an error")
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
	if got.Source != original.Source {
		t.Error("Source was copied, want it shared")
	}
	if got.Capture != original.Capture {
		t.Error("Capture was copied, want it shared")
	}
	if &got.IDs[0] != &original.IDs[0] {
		t.Error("IDs were copied, want them shared")
	}
	if &got.LSNs[0] != &original.LSNs[0] {
		t.Error("LSNs were copied, want them shared")
	}
	if got.None != nil {
		t.Errorf("None = %#v, want nil", got.None)
	}
	const escaped = `\x1b`
	if got.Named.Title != escaped {
		t.Errorf("Named.Title = %q, want %q", got.Named.Title, escaped)
	}
	if got.Embedding.Text != escaped {
		t.Errorf("Embedding.Text = %q, want %q", got.Embedding.Text, escaped)
	}
	if !IsSanitized(reflect.ValueOf(got)) {
		t.Error("IsSanitized(copy) = false, want true")
	}
}

func TestSanitizedCopy_KeepsElementsOfList(t *testing.T) {
	if got, want := *SanitizedCopy(&[]string{"a", "\x1b"}), []string{"a", `\x1b`}; !slices.Equal(got, want) {
		t.Errorf("SanitizedCopy() = %q, want %q", got, want)
	}
}

func TestAnswer_WritesEveryJSONValue(t *testing.T) {
	var out strings.Builder
	one := func() any { return 1 }
	if err := (Answer{JSONValues: []func() any{one, one}}).WriteJSON(&out); err != nil {
		t.Fatal(err)
	}
	if got, want := out.String(), "1\n1\n"; got != want {
		t.Errorf("WriteJSON() wrote %q, want %q", got, want)
	}
}
