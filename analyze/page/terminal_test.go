package page

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
)

type eventRows []EventRow

func (eventRows) Day() string        { return "day" }
func (e eventRows) Rows() []EventRow { return e }

func TestRenderText_WrapsByKindOfBlock(t *testing.T) {
	long := strings.Repeat("abcd ", 29) + "abcd" // n words take 5n-1 columns
	paragraph := func(p *Page) { p.AddLine(long) }
	pairs := func(p *Page) { p.AddPairsSection("Title", [][2]string{{"a", long}}) }
	table := func(block Block) func(*Page) {
		block.Kind = TableBlock
		block.Header = []string{"A", "B"}
		block.Rows = [][]string{{"a", long}}
		return func(p *Page) { p.AddBlock(block) }
	}
	command := []actions.Step{{Command: message.Verbatim(long)}}
	for name, test := range map[string]struct {
		build               func(*Page)
		width, wordsPerLine int
	}{
		"file":                  {paragraph, 0, 22},
		"wide terminal":         {paragraph, 200, 22},
		"tiny terminal":         {paragraph, 10, 8},
		"heading":               {func(p *Page) { p.AddHeading(1, long) }, 50, 10},
		"heading in a file":     {func(p *Page) { p.AddHeading(1, long) }, 0, 30},
		"script":                {func(p *Page) { p.AddScriptSection("Title", []string{long}) }, 50, 30},
		"command":               {func(p *Page) { p.AddStepsSection("Title", command) }, 50, 30},
		"pairs in a file":       {pairs, 0, 30},
		"pairs on a terminal":   {pairs, 50, 9},
		"table in a file":       {table(Block{WrapsLastColumn: true}), 0, 30},
		"prose table in a file": {table(Block{IsProse: true}), 0, 21},
	} {
		t.Run(name, func(t *testing.T) {
			p := &Page{Options: Options{Width: test.width}}
			test.build(p)
			got := 0
			for line := range bytes.Lines(RenderText(p)) {
				got = max(got, bytes.Count(line, []byte("abcd")))
			}
			if got != test.wordsPerLine {
				t.Errorf("the text has up to %d words per line, want %d:\n%s", got, test.wordsPerLine, RenderText(p))
			}
		})
	}
}

func TestRenderText_WrapsLastColumnOnlyIfItHasRoom(t *testing.T) {
	const wrapped = "  A  B\n  a  one two three four five\n     six\n"
	const below = "  A\n  a\n      b: one two three four five six\n"
	const narrowest = len("  a  ") + minWrappedColumnWidth
	for width, want := range map[int]string{narrowest: wrapped, narrowest - 1: below, 1: below} {
		t.Run(fmt.Sprint("width ", width), func(t *testing.T) {
			p := &Page{Options: Options{Width: width}}
			rows := [][]string{{"a", "one two three four five six"}}
			p.AddBlock(Block{Kind: TableBlock, Header: []string{"A", "B"}, Rows: rows, WrapsLastColumn: true})
			if got := string(RenderText(p)); got != want {
				t.Errorf("RenderText() = %q, want %q", got, want)
			}
		})
	}
}

func TestRenderText_AlignsEventsAndColoursOutages(t *testing.T) {
	p := &Page{Options: Options{Palette: Palette{Enabled: true}}}
	p.AddLine("plain")
	p.AddBlock(Block{Kind: EventsBlock, Events: eventRows{
		{Time: "9:00", Names: []string{"n10"}, Description: "exited", Effect: "down", CausedOutage: true},
		{Time: "10:00", Names: []string{"n1"}, Description: "ran", Effect: "up"},
		{Time: "11:00", Names: []string{"n1"}, Description: "hung", CausedOutage: true},
	}})
	const want = "plain\n" +
		"  9:00   n10  exited  \x1b[1;31mdown\x1b[0m\n" +
		"  10:00  n1   ran     up\n" +
		"  11:00  n1   hung\n"
	if got := string(RenderText(p)); got != want {
		t.Errorf("RenderText() = %q, want %q", got, want)
	}
}

func TestReplaceHardSpaces_KeepsSpacesUnlessQuoteOverflows(t *testing.T) {
	for line, want := range map[string]string{`"a b"`: `"a b"`, "abc def": "abc def", `"a bc"`: `"a·bc"`} {
		if got := replaceHardSpaces(strings.ReplaceAll(line, " ", HardSpace), 5); got != want {
			t.Errorf("replaceHardSpaces(%q, 5) = %q, want %q", line, got, want)
		}
	}
}

func TestRenderText_AtEdgeOfNarrowTerminal(t *testing.T) {
	word := strings.Repeat("a", 29)
	events := func(description, effect string) Block {
		rows := eventRows{{Time: "t", Names: []string{"n"}, Description: description, Effect: effect}}
		return Block{Kind: EventsBlock, Events: rows}
	}
	twoNodes := eventRows{{Time: "t", Names: []string{"restate-0", "restate-1"}, Description: "hung"}}
	for _, test := range []struct {
		name  string
		block Block
		want  string
	}{
		{"label", Block{Label: Join("Label:"), Body: Join(word, " more")}, "Label: " + word + "\n       more\n"},
		{"empty label", Block{Label: Join(""), Body: Join("body")}, "body\n"},
		{"command", Block{Kind: StepsBlock, Steps: []actions.Step{{Command: message.New("ls")}}}, "Run:     ls\n"},
		{"event of exactly 40 columns", events(word, "e"), "  t  n  " + word + "  e\n"},
		{"event of two nodes", Block{Kind: EventsBlock, Events: twoNodes},
			"  t  2 nodes  hung: restate-0 and\n              restate-1\n"},
		{"long event", events(word+" more", ""), "  t  n  " + word + "\n        more\n"},
		{"empty table", Block{Kind: TableBlock, Header: []string{"A", "B"}, WrapsLastColumn: true}, "  A  B\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := &Page{Options: Options{Width: 40}, Blocks: []*Block{&test.block}}
			if got := string(RenderText(p)); got != test.want {
				t.Errorf("RenderText() = %q, want %q", got, test.want)
			}
		})
	}
}
