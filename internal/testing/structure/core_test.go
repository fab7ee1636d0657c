package structure

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// aboveCore names the folders that are no part of the core: the upper layers of analyze, and the
// readers of anything but metadata.
var aboveCore = []string{"diagnosis", "repair", "health", "evidence", "load", "archives", "linter"}

// isIn reports whether one of the folders in the path dir has one of names.
func isIn(dir string, names ...string) bool {
	return slices.ContainsFunc(strings.Split(dir, "/"), func(folder string) bool { return slices.Contains(names, folder) })
}

// dependencies returns, for each package of the module, those that it imports directly or through
// others.
func dependencies(t *testing.T) map[string][]string {
	imports := make(map[string][]string)
	forEachSourceFile(t, func(name string, source []byte) {
		imports[path.Dir(name)] = append(imports[path.Dir(name)], importedDirs(t, name, source)...)
	})
	all := make(map[string][]string)
	for dir := range imports {
		reached := []string{dir}
		for i := 0; i < len(reached); i++ { // reached grows meanwhile
			for _, next := range imports[reached[i]] {
				if !slices.Contains(reached, next) {
					reached = append(reached, next)
				}
			}
		}
		all[dir] = reached[1:]
	}
	return all
}

// The core is the main job: the engine, the nodeset rules and golden files, with all that they import.
func TestCore_DependsOnNothingAboveIt(t *testing.T) {
	all := dependencies(t)
	roots := []string{"rules/nodesets", "golden"}
	for dir := range all {
		if top, _, _ := strings.Cut(dir, "/"); top == "analyze" && !isIn(dir, aboveCore...) {
			roots = append(roots, dir)
		}
	}
	for _, dir := range roots {
		if _, exists := all[dir]; !exists {
			t.Errorf("%s is not a package", dir)
		}
		for _, needed := range all[dir] {
			if isIn(needed, aboveCore...) {
				t.Errorf("%s is part of the core, but depends on %s", dir, needed)
			}
		}
	}
}

func TestRules_DependOnNoPostMortem(t *testing.T) {
	needed := dependencies(t)["rules"]
	if !slices.Contains(needed, "rules/nodesets") {
		t.Fatalf("rules depends on %q, want rules/nodesets among them", needed)
	}
	for _, dir := range needed {
		if isIn(dir, "postmortem") {
			t.Errorf("the rules depend on %s", dir)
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
	const planner = "analyze/repair/planner"
	readModuleFile(t, planner+"/plan.go") // fails if the planner has moved
	forEachSourceFile(t, func(name string, source []byte) {
		if strings.HasPrefix(name, "rules/") && slices.Contains(importedDirs(t, name, source), planner) {
			t.Errorf("%s imports %s, want it to take its actions from package remedies", name, planner)
		}
	})
}

// No suppression may open a gate, or hide from redact that a report has changed.
func TestGatesAndRedact_CannotReadSuppressions(t *testing.T) {
	all := dependencies(t)
	for _, dir := range []string{"internal/gates/whatif", "internal/gates/removable", "internal/gates/upgrade", "internal/redact"} {
		if !slices.Contains(all[dir], "analyze/diagnosis") {
			t.Errorf("%s does not depend on analyze/diagnosis, want it to run rules", dir)
		}
		if slices.Contains(all[dir], "rules/config") {
			t.Errorf("%s depends on rules/config", dir)
		}
	}
}
