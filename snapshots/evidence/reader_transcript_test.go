package evidence_test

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
	piped, _ := filepath.Glob(testcapture.Extract(t, "pasted/testdata/widths.tar.zst") + "/*/*.compact.0.txt")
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
