package structure

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// The reading order must present the code that users run, and no second path beside it.
func TestReadingOrder_NamesOnlyFunctionsThatTheProgramCalls(t *testing.T) {
	var commandLine strings.Builder // the commands, and the configuration through which they check
	forEachSourceFile(t, func(name string, source []byte) {
		if dir := path.Dir(name); dir == "internal/commands" || dir == "rules/config" {
			commandLine.Write(source)
		}
	})
	row := regexp.MustCompile(`(?m)^\| \d+ \| \[(.*?)\].*`)
	rows := row.FindAllStringSubmatch(readModuleFile(t, "docs/architecture.md"), -1)
	if len(rows) == 0 {
		t.Fatal("architecture.md has no reading order")
	}
	for _, match := range rows {
		file := match[1]
		if strings.HasSuffix(file, "_test.go") {
			t.Errorf("%s is no part of the program", file)
		}
		for _, function := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(match[0], -1) {
			call := path.Base(path.Dir(file)) + "." + function[1] + "("
			if !strings.Contains(commandLine.String(), call) {
				t.Errorf("the reading order names %s), which no command calls", call)
			}
		}
	}
}
