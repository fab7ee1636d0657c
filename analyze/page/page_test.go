package page

import (
	"fmt"
	"strings"
	"testing"
)

func TestPage_NarrowTableLosesNoCell(t *testing.T) {
	for width, wantLines := range map[int]int{0: 3, 40: 3, 39: 4} {
		t.Run(fmt.Sprint("width ", width), func(t *testing.T) {
			got := Options{Width: width}.Render(NewAnswer(new(int), func(p *Page, _ *int) {
				rows := [][]string{{"N1", strings.Repeat("a", 25), "alive"}, {"N2", "b", "-"}}
				p.AddBlock(Block{Kind: TableBlock, Header: []string{"NODE", "ADDRESS", "STATE"}, Rows: rows})
			}))
			if lines := strings.Count(got, "\n"); lines != wantLines {
				t.Errorf("the table has %d lines, want %d:\n%s", lines, wantLines, got)
			}
			if want := "alive"; strings.Count(got, want) != 1 {
				t.Errorf("want the cell %q once in the table:\n%s", want, got)
			}
		})
	}
}
