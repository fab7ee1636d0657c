package structure

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// core lists the packages of the main job: loading metadata, checking its nodesets, printing the
// report and comparing it with a golden file.
var core = []string{
	"analyze",
	"analyze/lint",
	"analyze/message",
	"analyze/noderefs",
	"analyze/outcome",
	"analyze/page",
	"analyze/actions",
	"analyze/actions/retire",
	"analyze/report",
	"analyze/statediff",
	"golden",
	"internal/lists",
	"internal/safefile",
	"internal/spelling",
	"internal/wording",
	"rules/internal/advice",
	"rules/internal/explains",
	"rules/internal/phrases",
	"rules/internal/references",
	"rules/nodesets",
	"snapshots",
	"snapshots/cluster",
	"snapshots/dated",
	"snapshots/defaults",
	"snapshots/documents",
	"snapshots/internal/sorted",
	"snapshots/text",
	"snapshots/text/escape",
}

func TestCore_ImportsOnlyCore(t *testing.T) {
	exists := make(map[string]bool)
	forEachSourceFile(t, func(name string, source []byte) {
		if !slices.Contains(core, path.Dir(name)) {
			return
		}
		exists[path.Dir(name)] = true
		for _, dir := range importedDirs(t, name, source) {
			if !slices.Contains(core, dir) {
				t.Errorf("%s is part of the core, but imports %s", name, dir)
			}
		}
	})
	for _, dir := range core {
		if !exists[dir] {
			t.Errorf("the core lists %s, which is not a package", dir)
		}
	}
}

// The compiler does not notice an exported rule that nothing uses.
func TestRules_AreAllListed(t *testing.T) {
	declaration := regexp.MustCompile(`([A-Z]\w*) += (?:&lint\.Rule\{|\w+Rule\()`)
	checked := 0
	forEachSourceFile(t, func(name string, source []byte) {
		if !strings.HasPrefix(name, "rules/") {
			return
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			checked++
			list := path.Dir(name) + "/rules.go"
			if !strings.Contains(readModuleFile(t, list), "\t"+match[1]+",") {
				t.Errorf("%s does not list %s", list, match[1])
			}
		}
	})
	if checked == 0 {
		t.Error("found no declaration of a rule, want at least one")
	}
}

// A rule says what should be done. The planner decides in which order, and whether it is safe.
func TestRules_DoNotImportThePlanner(t *testing.T) {
	const planner = "analyze/diagnosis/planner"
	readModuleFile(t, planner+"/planner.go") // fails if the planner has moved
	forEachSourceFile(t, func(name string, source []byte) {
		if strings.HasPrefix(name, "rules/") && slices.Contains(importedDirs(t, name, source), planner) {
			t.Errorf("%s imports %s, want it to take its actions from package remedies", name, planner)
		}
	})
}
