package structure

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

// The reading order must present the code that users run, and no second path beside it.
func TestReadingOrder_NamesOnlyFunctionsThatTheProgramCalls(t *testing.T) {
	var commandLine strings.Builder // the commands, and the linter through which they check
	forEachSourceFile(t, func(name string, source []byte) {
		if dir := path.Dir(name); dir == "internal/commands" || dir == "golden/linter" {
			commandLine.Write(source)
		}
	})
	for file, row := range readingOrder(t, "Reading order") {
		for _, function := range quotedName.FindAllStringSubmatch(row, -1) {
			call := path.Base(path.Dir(file)) + "." + function[1] + "("
			if receiver, method, isMethod := strings.Cut(function[1], "."); isMethod {
				call = "." + method + "("
				if !strings.Contains(readModuleFile(t, file), "*"+receiver+") "+method+"(") {
					t.Errorf("the reading order names %s, which %s does not declare", function[1], file)
				}
			}
			if !strings.Contains(commandLine.String(), call) {
				t.Errorf("the reading order names %s), which no command calls", call)
			}
		}
	}
}

func TestReadingOrder_FromAFaultNamesWhatItsFilesHave(t *testing.T) {
	for file, row := range readingOrder(t, "From a fault to its repair") {
		source := readModuleFile(t, file)
		for _, name := range quotedName.FindAllStringSubmatch(row, -1) {
			declaration := regexp.MustCompile(`(?m)(^(func|type|var)( \(.*?\))? |kind: actions\.)` + name[1] + `\b`)
			if !declaration.MatchString(source) {
				t.Errorf("the reading order names %s, which %s does not declare", name[1], file)
			}
		}
	}
}

var quotedName = regexp.MustCompile("`(.*?)`")

// readingOrder returns the rows of the table under a heading of architecture.md, by their files. It
// checks that there are at most ten, and that each links to the file of the program that it names.
func readingOrder(t *testing.T, heading string) map[string]string {
	t.Helper()
	_, section, _ := strings.Cut(readModuleFile(t, "docs/architecture.md"), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := make(map[string]string)
	for _, match := range regexp.MustCompile(`(?m)^\| \d+ \| \[(.*?)\]\((.*?)\).*`).FindAllStringSubmatch(section, -1) {
		row, file, link := match[0], match[1], match[2]
		if link != "../"+file {
			t.Errorf("the row of %s links to %s", file, link)
		}
		if strings.HasSuffix(file, "_test.go") {
			t.Errorf("%s is no part of the program", file)
		}
		rows[file] = row
	}
	if len(rows) == 0 || len(rows) > 10 {
		t.Fatalf("%q has %d files, want 1 to 10", heading, len(rows))
	}
	return rows
}
