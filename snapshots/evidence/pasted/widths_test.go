package pasted_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// changingColumns differ between two runs of a command.
var changingColumns = []string{"UPTIME", "UPDATED", "LAST-SEEN", "REASON", "APPLIED", "COMMITTED", "DURABLE", "LSN-LAG", "LOG-LENGTH"}

// readRows returns a line for each row of the tables in file, sorted and without spaces.
func readRows(t *testing.T, file string) (rows []string) {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	tables, _ := pasted.ReadTables(text.FromBytes("", content), content, 0)
	for _, table := range tables {
		for _, row := range table.Rows {
			line := fmt.Sprintf("%s partial=%t", table.Command, table.Partial)
			for _, column := range table.Columns {
				cell := row.Cell(column)
				if cell != "" && content[row.Offset(column)] != cell[0] {
					t.Errorf("%s: the cell %q is not at byte %d", file, cell, row.Offset(column))
				}
				if column != "" && !slices.Contains(changingColumns, column) {
					line += " " + column + "=" + strings.ReplaceAll(cell, " ", "")
				}
			}
			rows = append(rows, line)
		}
	}
	slices.Sort(rows)
	return rows
}

// restatectl 1.7.12 wraps cells and column names inside words, down to one character per line.
func TestReadTables_SameRowsAtEveryWidthAndStyle(t *testing.T) {
	piped, _ := filepath.Glob(testcapture.Extract(t, "testdata/widths.tar.zst") + "/*/*.compact.0.txt")
	if len(piped) == 0 {
		t.Fatal("widths.tar.zst has no piped output")
	}
	for _, file := range piped {
		want := readRows(t, file)
		if len(want) == 0 {
			t.Errorf("ReadTables(%s) found no rows, want some", file)
		}
		for _, form := range []string{"compact.80", "compact.120", "compact.200", "borders.0", "borders.80", "borders.120", "borders.200"} {
			other := strings.Replace(file, "compact.0", form, 1)
			if got := readRows(t, other); !slices.Equal(got, want) {
				t.Errorf("rows of %s mismatch (-piped +got):\n%s", other, cmp.Diff(want, got))
			}
		}
	}
}

func TestReadTables_RowCountDecidesInEveryStyle(t *testing.T) {
	const plain = "  IDX  LOGLET-ID  EFF-NODESET  PARAMS\n  0    0_0        [N1]         {}\n"
	const bordered = `╭─────┬───────────┬─────────────┬────────╮
│ IDX ┆ LOGLET-ID ┆ EFF-NODESET ┆ PARAMS │
╞═════╪═══════════╪═════════════╪════════╡
│ 0   ┆ 0_0       ┆ [N1]        ┆ {}     │
╰─────┴───────────┴─────────────┴────────╯
`
	for style, table := range map[string]string{"plain": plain, "bordered": bordered} {
		for name, test := range map[string]struct {
			footer  string
			partial bool
		}{
			"all rows shown":           {"---\n1/1 segments shown.\n", false},
			"some rows shown":          {"---\n1/40 segments shown.\n", true},
			"row deleted":              {"---\n2/2 segments shown.\n", true},
			"no count":                 {"", true},
			"count of another command": {"$ restatectl logs describe 1\n1/1 segments shown.\n", true},
		} {
			t.Run(style+"/"+name, func(t *testing.T) {
				content := []byte(table + test.footer)
				tables, _ := pasted.ReadTables(text.FromBytes("", content), content, 0)
				if len(tables) != 1 {
					t.Fatalf("ReadTables() returned %d tables, want 1", len(tables))
				}
				if got := tables[0].Partial; got != test.partial {
					t.Errorf("Partial = %t, want %t", got, test.partial)
				}
			})
		}
	}
}
