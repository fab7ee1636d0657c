package pasted

import (
	"fmt"
	"testing"

	"restate-lint/snapshots/text"
)

func TestNodesWithoutLogServer_Decisions(t *testing.T) {
	const all = "admin | http-ingress | log-server | metadata-server | worker"
	tests := []struct{ name, first, second, end, want string }{
		{"both have the role", all, "log-server", "\n", "[]"},
		{"a worker", all, "worker", "\n", "[N2]"},
		{"a worker at the end of the file", all, "worker", "", "[N2]"},
		{"an admin", all, "admin", "\n", "[N2]"},
		{"a last line that may be cut", all, "admin", "", "[]"},
		{"a cell that is cut", all, "admin | http-ingress | log-s", "\n", "[]"},
		{"a cell that is cut after a bar", all, "admin |", "\n", "[]"},
		{"all cells are cut", "admin | http-ingress", "admin | http-ingress", "\n", "[]"},
		{"a role of a later release", all, "log-store | worker", "\n", "[]"},
		{"a migration", "admin | metadata-server", "metadata-server", "\n", "[]"},
		{"no log server at all", "admin | metadata-server", "worker", "\n", "[N1 N2]"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			content := "$ restatectl nodes list\nNode Configuration (v21)\n NODE  GEN  NAME  ADDRESS          ROLES\n" +
				" N1    1    n1    http://n1:5122/  " + test.first + "\n N2    1    n2    http://n2:5122/  " + test.second + test.end
			tables, _ := ReadTables(text.FromBytes("pasted", []byte(content)), []byte(content), 0)
			for name, form := range map[string]string{"text": content, "facts": string(tables[0].Facts())} {
				if got := fmt.Sprint(parse(form).NodesWithoutLogServer()); got != test.want {
					t.Errorf("the %s gives %s, want %s:\n%s", name, got, test.want, form)
				}
			}
		})
	}
}
