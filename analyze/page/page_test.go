package page

import (
	"strings"
	"testing"
)

func TestPage_NarrowTableLosesNoCell(t *testing.T) {
	for width, wantLines := range map[int]int{0: 3, 40: 3, 39: 4} {
		got := Options{Width: width}.Render(NewAnswer(new(int), func(p *Page, _ *int) {
			rows := [][]string{{"N1", strings.Repeat("a", 25), "alive"}, {"N2", "b", "-"}}
			p.AddBlock(Block{Kind: TableBlock, Header: []string{"NODE", "ADDRESS", "STATE"}, Rows: rows})
		}))
		if strings.Count(got, "\n") != wantLines || strings.Count(got, "alive") != 1 {
			t.Errorf("width %d:\n%s", width, got)
		}
	}
}
