package structure

import (
	"go/ast"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// aboutCaptures are the packages that tell people of captures, and of little else.
var aboutCaptures = []string{".", "analyze", "analyze/config", "analyze/format", "golden", "golden/goldentest", "internal/commands", "snapshots/reading"}

var (
	// asKey is the word in a path, a flag, a key, or the id of a rule. Programs rely on these, so they stay.
	asKey = regexp.MustCompile("(?i)^snapshots?$|[-_/.\"`]snapshots?|snapshots?[-_/`]|snapshot\\.db")
	// ofRestate is what a text has that speaks of the snapshots of partitions, or of etcd.
	ofRestate = regexp.MustCompile(`(?i)partition|repository|bucket|etcd|trim|restatectl|(usable|new|no) snapshot|from (its|their) snapshot`)
)

// What people give the program is a capture. A snapshot is what Restate makes of a partition.
func TestACaptureIsNeverCalledASnapshot(t *testing.T) {
	told := func(where any, text string) {
		for line := range strings.Lines(text) {
			if strings.Contains(strings.ToLower(asKey.ReplaceAllString(line, "")), "snapshot") && !ofRestate.MatchString(line) {
				t.Errorf("%v: say capture: %s", where, line)
			}
		}
	}
	for _, p := range loaded(t) {
		if !slices.Contains(aboutCaptures, path(p)) {
			continue
		}
		for _, file := range p.Syntax {
			for node := range ast.Preorder(file) {
				if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
					text, _ := strconv.Unquote(literal.Value)
					told(p.Fset.Position(node.Pos()), text)
				}
			}
		}
		for name, defined := range p.TypesInfo.Defs {
			if defined == nil || !strings.Contains(strings.ToLower(name.Name), "snapshot") || strings.Contains(name.Name, "MissingSnapshot") {
				continue
			}
			if !strings.HasSuffix(defined.Type().String(), "snapshots.Snapshot") { // what holds that type may be called after it
				t.Errorf("%v: %s is named after snapshots", p.Fset.Position(name.Pos()), name.Name)
			}
		}
	}
	help, _ := filepath.Glob("../commands/help/*.txt")
	for _, file := range help {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for sentence := range strings.SplitSeq(strings.ReplaceAll(string(text), "\n", " "), ". ") {
			told(file, sentence)
		}
	}
	blocks := regexp.MustCompile("(?s)```(yaml|sql).*?```")
	for _, folder := range []string{".", "snapshots", "golden", "analyze/config", "analyze/format"} {
		text, err := os.ReadFile(filepath.Join("../..", folder, "README.md"))
		if err != nil {
			t.Fatal(err)
		}
		told(folder+"/README.md", blocks.ReplaceAllString(strings.ReplaceAll(string(text), "snapshot.go", ""), ""))
	}
}
