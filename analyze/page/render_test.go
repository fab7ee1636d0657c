package page_test

import (
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/testoutput"
)

func TestMain(m *testing.M) { testoutput.Main(m) }

type events []page.EventRow

func (events) Day() string             { return "2026-01-31" }
func (e events) Rows() []page.EventRow { return e }

// everyBlock returns a page with each kind of block.
func everyBlock(options page.Options) *page.Page {
	p := &page.Page{Options: options}
	p.AddHeading(1, "A ", page.Code.Span("heading"))
	p.AddParagraph(page.Red.Span("OUTAGE"), ": a sentence with *markup*, an @mention and #12, which a narrow terminal wraps.")
	p.AddBlock(page.Block{Kind: page.StatusBlock, StatusRows: []page.StatusRow{
		{Name: "metadata", State: "no quorum", Detail: "1 of 3 is up", Alert: page.AlertUnavailable},
		{Name: "logs", State: "writable"},
	}})
	p.AddListSection("List", p.TruncateList([]string{"one", "two", "three", "four"}, 2))
	p.AddIndented(4, "nested below the last item")
	p.AddPairsSection("Pairs", [][2]string{{"N1", "joined"}, {"N10", "left"}})
	row := func(id *int) []string { return page.FormatCells(id, nil, *id == 1, strings.Repeat("a|b ", 11)+"end") }
	page.AddTable(p, []string{"LOG", "EMPTY", "OPEN", "CAUSE"}, []int{1, 20}, row, page.ShowAllHint)
	p.AddStepsSection("Remediation", []actions.Step{{
		Number: 1, Do: message.New("Trim the logs."),
		Preconditions: actions.Instructions{
			{Text: message.New("Check the nodes."), Command: message.New("restatectl status"), Outcome: message.New("If not, stop.")},
			{Text: message.New("Check the disk.")},
		},
		Then:    message.New("Repeat it."),
		Warning: message.New("Keep the disk."), Command: message.New("restatectl snapshots create --trim-log"),
		Verification: message.New("The segments are gone."),
	}, {
		Number: 2, Do: message.New("Start N4."), Branch: actions.DiskKept, When: message.New("If the disk exists"),
		Round: actions.Round{Title: message.New("To restart N4:"), Items: actions.Instructions{
			{Text: message.New("Start it.")}, {Text: message.New("Wait."), Command: message.New("restatectl status")},
		}},
	}})
	p.AddScriptSection("Script", []string{"for node in n1 n2; do", "  restart $node", "done"})
	p.AddBlock(page.Block{Kind: page.EventsBlock, Events: events{
		{Time: "03:04:16", Title: "n1 exited", Names: []string{"n1"}, Description: "exited", Effect: "partitions 0-3 were unavailable"},
	}})
	p.AddOutcome(outcome.Unchecked(outcome.Unreadable, "a file is truncated"))
	return p
}

func TestRender_EveryKindOfBlock(t *testing.T) {
	testoutput.AssertGolden(t, "blocks.txt", page.RenderText(everyBlock(page.Options{})))
	testoutput.AssertGolden(t, "blocks-narrow.txt", page.RenderText(everyBlock(page.Options{Width: 50})))
	testoutput.AssertGolden(t, "blocks.md", page.RenderMarkdown(everyBlock(page.Options{})))
}
