package page

import (
	"bytes"
	"strings"
	"testing"

	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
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
		"heading":               {func(p *Page) { p.AddHeading(1, long) }, 50, 30},
		"script":                {func(p *Page) { p.AddScriptSection("Title", []string{long}) }, 50, 30},
		"command":               {func(p *Page) { p.AddStepsSection("Title", command) }, 50, 30},
		"pairs in a file":       {pairs, 0, 30},
		"pairs on a terminal":   {pairs, 50, 9},
		"table in a file":       {table(Block{WrapsLastColumn: true}), 0, 30},
		"prose table in a file": {table(Block{IsProse: true}), 0, 21},
	} {
		p := &Page{Options: Options{Width: test.width}}
		test.build(p)
		got := 0
		for line := range bytes.Lines(RenderText(p)) {
			got = max(got, bytes.Count(line, []byte("abcd")))
		}
		if got != test.wordsPerLine {
			t.Errorf("%s: want %d words per line, got\n%s", name, test.wordsPerLine, RenderText(p))
		}
	}
}

func TestRenderText_WrapsLastColumnOnlyIfItHasRoom(t *testing.T) {
	const wrapped = "  A  B\n  a  one two three four five\n     six\n"
	const below = "  A\n  a\n      b: one two three four five six\n"
	const narrowest = len("  a  ") + minWrappedColumnWidth
	for width, want := range map[int]string{narrowest: wrapped, narrowest - 1: below, 1: below} {
		p := &Page{Options: Options{Width: width}}
		rows := [][]string{{"a", "one two three four five six"}}
		p.AddBlock(Block{Kind: TableBlock, Header: []string{"A", "B"}, Rows: rows, WrapsLastColumn: true})
		if got := string(RenderText(p)); got != want {
			t.Errorf("width %d: got %q, want %q", width, got, want)
		}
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
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestReplaceHardSpaces_KeepsSpacesUnlessQuoteOverflows(t *testing.T) {
	for line, want := range map[string]string{`"a b"`: `"a b"`, "abc def": "abc def", `"a bc"`: `"a·bc"`} {
		if got := replaceHardSpaces(strings.ReplaceAll(line, " ", HardSpace), 5); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRenderText_AtEdgeOfNarrowTerminal(t *testing.T) {
	word := strings.Repeat("a", 29)
	events := func(description, effect string) Block {
		rows := eventRows{{Time: "t", Names: []string{"n"}, Description: description, Effect: effect}}
		return Block{Kind: EventsBlock, Events: rows}
	}
	for _, test := range []struct {
		block Block
		want  string
	}{
		{Block{Label: Join("Label:"), Body: Join(word, " more")}, "Label: " + word + "\n       more\n"},
		{Block{Label: Join(""), Body: Join("body")}, "body\n"},
		{Block{Kind: StepsBlock, Steps: []actions.Step{{Command: message.New("ls")}}}, "Run:     ls\n"},
		{events(word, "e"), "  t  n  " + word + "  e\n"}, // exactly 40 columns
		{Block{Kind: EventsBlock, Events: eventRows{{Time: "t", Names: []string{"restate-0", "restate-1"}, Description: "hung"}}},
			"  t  2 nodes  hung: restate-0 and\n              restate-1\n"},
		{events(word+" more", ""), "  t  n  " + word + "\n        more\n"},
		{Block{Kind: TableBlock, Header: []string{"A", "B"}, WrapsLastColumn: true}, "  A  B\n"},
	} {
		p := &Page{Options: Options{Width: 40}, Blocks: []*Block{&test.block}}
		if got := string(RenderText(p)); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
