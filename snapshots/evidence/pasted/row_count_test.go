package pasted_test

import (
	"testing"

	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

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
