package testpath

import (
	"os"
	"strings"
)

// CapturesDir is the folder of the real captures, relative to the root of the module.
const CapturesDir = "internal/testing/testdata"

// Captures returns the path of name in CapturesDir. name is slash-separated, and may be a pattern.
func Captures(name string) string { return Module(CapturesDir + "/" + name) }

// Module returns the path of name, which is relative to the root of the module.
func Module(name string) string { return root + name }

var root = findRoot()

// findRoot returns the way up to the directory with go.mod, such as "../../". It returns "" outside
// the module, where script tests start the test binary as a helper program.
func findRoot() string {
	const maxDepth = 10
	for depth := range maxDepth {
		up := strings.Repeat("../", depth)
		if _, err := os.Stat(up + "go.mod"); err == nil {
			return up
		}
	}
	return ""
}
