package structure

import (
	"os"
	"path"
	"regexp"
	"testing"
)

func TestSupportedNames_Exist(t *testing.T) {
	guide, err := os.ReadFile(root + "/docs/go-api.md")
	if err != nil {
		t.Fatal(err)
	}
	sources := make(map[string]string) // by package
	forEachSourceFile(t, func(name string, source []byte) { sources[path.Dir(name)] += string(source) })

	rows := regexp.MustCompile("(?m)^\\| `"+module+"/(.*?)` \\|(.*)").FindAllStringSubmatch(string(guide), -1)
	if len(rows) == 0 {
		t.Fatal("go-api.md has no table of supported names")
	}
	for _, row := range rows {
		for _, name := range regexp.MustCompile(`[A-Z]\w+`).FindAllString(row[2], -1) {
			declaration := regexp.MustCompile(`(?m)^(func|type|var) ` + name + `\b|^\t` + name + ` +\w+ = `)
			if !declaration.MatchString(sources[row[1]]) {
				t.Errorf("go-api.md lists %s, which package %s does not declare", name, row[1])
			}
		}
	}
}
