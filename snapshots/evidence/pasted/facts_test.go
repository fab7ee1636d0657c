package pasted

import (
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"restate-lint/snapshots/text"
)

func TestFacts_GiveTheSameOutput(t *testing.T) {
	describe := func(o *Output) string {
		return fmt.Sprint(summarize(o), o.HasAllNodes(), o.LacksNodesets, o.HasEffectiveNodesets, o.OmitsOlderSegments(),
			o.nodesVersion, len(o.nodes), len(o.NodesWithLostData()), o.absent, o.ineffective)
	}
	err := fs.WalkDir(os.DirFS("testdata"), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, facts := readTestdata(t, name), ""
		tables, _ := ReadTables(text.FromBytes(name, []byte(content)), []byte(content), 0)
		for _, table := range tables {
			facts += string(table.Facts())
		}
		if got, want := describe(parse(facts)), describe(parse(content)); got != want {
			t.Errorf("%s: the facts give %s, want %s:\n%s", name, got, want, facts)
		}
		if strings.Contains(facts, "restate-") || strings.Contains(facts, "http") {
			t.Errorf("%s: the facts have a name or an address:\n%s", name, facts)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
