package structure

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// "go test -run" succeeds if its pattern matches nothing. After a test was renamed or moved,
// "go generate ./rules" would therefore skip its files without an error.
func TestGenerate_NamesExistingTests(t *testing.T) {
	directives := regexp.MustCompile(`(?m)^//go:generate .*`).FindAllString(readModuleFile(t, "rules/generate.go"), -1)
	if len(directives) == 0 {
		t.Fatal("rules/generate.go has no directive")
	}
	packageArgument, testName := regexp.MustCompile(` \./(\S+)`), regexp.MustCompile(`Test\w+`)
	for _, directive := range directives {
		var tests strings.Builder
		for _, match := range packageArgument.FindAllStringSubmatch(directive, -1) {
			files, _ := fs.Glob(os.DirFS(root), path.Join(match[1], "*_test.go")) // the pattern is valid
			for _, file := range files {
				tests.WriteString(readModuleFile(t, file))
			}
		}
		for _, name := range testName.FindAllString(directive, -1) {
			if !strings.Contains(tests.String(), "\nfunc "+name+"(") {
				t.Errorf("%s is not in the packages of %q", name, directive)
			}
		}
	}
}
