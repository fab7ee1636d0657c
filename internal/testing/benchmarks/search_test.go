//go:build bench && unix

package benchmarks

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// writeProject writes one export and 3,000 other files, and returns the argument that searches them.
// pattern formats the path of a file from the numbers of its package and of the file.
func writeProject(b *testing.B, pattern string) string {
	b.Helper()
	code := []byte(strings.Repeat("\tresult = append(result, lookup(\"key\", values[i]))\n", 200))
	files := make(fstest.MapFS)
	for i := range 3000 {
		files[fmt.Sprintf(pattern, i/20, i)] = &fstest.MapFile{Data: code}
	}
	dir := writeCapture(b, files)
	if err := os.CopyFS(filepath.Join(dir, "captures", "prod"), twoDocuments(1)); err != nil {
		b.Fatal(err)
	}
	return dir + "/..."
}

// BenchmarkSearch shows that a search does not read source code or node_modules. The reference has
// the same files under names that give no reason to skip them, so a regression has a ratio near 1.
func BenchmarkSearch(b *testing.B) {
	reference := restateLint(b, "check", writeProject(b, "data/p%d/f%d"))
	for name, pattern := range map[string]string{
		"node_modules": "node_modules/p%d/f%d",
		"vendored Go":  "vendor/p%d/f%d.go",
	} {
		b.Run(name, func(b *testing.B) {
			subject := command{reference[0], "check", writeProject(b, pattern)}
			comparison{subject: subject, reference: reference}.run(b)
		})
	}
}
