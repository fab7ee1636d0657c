package commands_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
)

// A nodeSource is a real capture, with the files in it that list the nodes.
type nodeSource struct {
	name string
	// unpack returns a new copy of the capture.
	unpack func(*testing.T) string
	// lists are the files from which the entry of a node is deleted.
	lists []string
	// inputs are the files and directories that the commands get.
	inputs []string
}

func TestCommands_SurviveTheMissingEntryOfAnyNode(t *testing.T) {
	full := func(t *testing.T) string {
		return filepath.Join(testcapture.Extract(t, testpath.Module("snapshots/examples/healthy.tar.gz")), "capture")
	}
	pasted := func(t *testing.T) string { return testcapture.Unpack(t, "testdata/pasted-healthy.txtar") }
	const export, table, list = "metadata/nodes_config.json", "restatectl/sql-nodes.json", "nodes-list.txt"
	for _, source := range []nodeSource{
		{"export", full, []string{export}, []string{"metadata"}},
		{"export in a full capture", full, []string{export}, []string{"."}},
		{"export and table", full, []string{export, table}, []string{"."}},
		{"all tables", full, []string{table}, []string{"restatectl"}},
		{"two tables", full, []string{table},
			[]string{table, "restatectl/sql-logs.json", "restatectl/metadata-servers.txt"}},
		{"pasted list", pasted, []string{list},
			[]string{list, "logs-describe-0-extra.txt", "metadata-server-list-servers.txt"}},
	} {
		for _, id := range []string{"N1", "N2", "N3"} {
			t.Run(source.name+" without "+id, func(t *testing.T) {
				dir := source.unpack(t)
				for _, file := range source.lists {
					deleteNodeEntry(t, filepath.Join(dir, file), id)
				}
				runReadingCommands(t, lists.Map(source.inputs, func(name string) string { return filepath.Join(dir, name) }))
			})
		}
	}
}

// runReadingCommands fails if a command crashes on the capture that inputs form, or if check passes.
func runReadingCommands(t *testing.T, inputs []string) {
	t.Helper()
	commands := [][]string{
		{"check", "--all"}, {"check", "--format", "html"}, {"check", "--format", "json"},
		{"describe"}, {"describe", "--log", "0"}, {"describe", "--loglet", "0_0"},
		{"whatif"}, {"whatif", "--without", "N1"}, {"removable", "N2"},
		{"upgrade", "--to", "1.8"}, {"timeline"}, {"golden", "check", "--dir", t.TempDir()},
	}
	if len(inputs) == 1 {
		commands = append(commands, []string{"diff", testpath.Module("snapshots/examples/healthy.tar.gz")})
	}
	for _, command := range commands {
		code, stdout, stderr := runCLI(t, nil, slices.Concat(command, inputs)...)
		if code == 4 {
			t.Errorf("%v exits with 4, want no crash:\n%s%s", command, stdout, stderr)
		}
		if code == 0 && command[0] == "check" {
			t.Errorf("%v passes, although nodesets name a node without an entry", command)
		}
	}
}

// deleteNodeEntry deletes the node id from file, which has nodes_config, the table nodes, or the
// output of `restatectl nodes list`.
func deleteNodeEntry(t *testing.T, file, id string) {
	t.Helper()
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	entry := `(?m)^ *` + id + ` .*\n`
	if filepath.Ext(file) == ".json" {
		document := gjson.ParseBytes(content)
		row := document.Get(`#(plain_node_id=="` + id + `")`)
		pair := document.Get(`nodes.#(0==` + id[1:] + `)`)
		entry = fmt.Sprintf(`,\s*%s|%[1]s\s*,`, regexp.QuoteMeta(cmp.Or(row.Raw, pair.Raw, "no entry")))
	}
	place := regexp.MustCompile(entry).FindIndex(content)
	if place == nil {
		t.Fatalf("%s has no entry for %s", file, id)
	}
	if err := os.WriteFile(file, slices.Delete(content, place[0], place[1]), 0o600); err != nil {
		t.Fatal(err)
	}
}
