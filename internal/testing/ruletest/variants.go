package ruletest

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// FindCase returns the test case "rule/name", from any package of rules.
func FindCase(t *testing.T, name string) Case {
	t.Helper()
	paths, _ := filepath.Glob(testpath.Module("rules/*/testdata/" + name + ".txtar"))
	if len(paths) == 0 {
		t.Fatalf("there is no case %s", name)
	}
	return readCase(t, paths[0])
}

// FindingsWithText returns the findings of the test case "rule/name", after replacing each old text
// in its files with the new one.
func FindingsWithText(t *testing.T, rule *lint.Rule, name string, oldNew ...string) []lint.Finding {
	t.Helper()
	c := FindCase(t, name)
	files := maps.Clone(c.Files)
	changed := len(oldNew) == 0
	for file, content := range files {
		replaced := strings.NewReplacer(oldNew...).Replace(string(content.Data))
		files[file] = &fstest.MapFile{Data: []byte(replaced)}
		changed = changed || replaced != string(content.Data)
	}
	if !changed {
		t.Fatalf("%s has none of %q", name, oldNew)
	}
	result, _ := Check(t, rule, files, c.Target, c.Options)
	return result.Findings
}

// FindingsWithChange returns the findings of a rule for the capture of the test case "rule/name",
// after change has edited the capture.
func FindingsWithChange(t *testing.T, rule *lint.Rule, name string, change func(*evidence.Capture)) []lint.Finding {
	t.Helper()
	files := FindCase(t, name).Files
	s, err := load.ReadFS("case", files, FileNames(files)...)
	if err != nil {
		t.Fatal(err)
	}
	change(s)
	return invariant.Check(t, s, []*lint.Rule{rule}, analyze.Options{}).Findings
}

// FindingsWithFiles is like FindingsWithText, but adds or replaces whole files.
func FindingsWithFiles(t *testing.T, rule *lint.Rule, name string, contents map[string]string) []lint.Finding {
	t.Helper()
	files := maps.Clone(FindCase(t, name).Files)
	for file, content := range contents {
		files[file] = &fstest.MapFile{Data: []byte(content)}
	}
	result, _ := Check(t, rule, files, cluster.Release{}, nil)
	return result.Findings
}

// HasText reports whether the title or the details of any of the findings contain text.
func HasText(findings []lint.Finding, text string) bool {
	return slices.ContainsFunc(findings, func(f lint.Finding) bool {
		return strings.Contains(f.Title+"\n"+f.Observed+"\n"+f.Why, text)
	})
}

// HasAction reports whether f asks for an action of the given kind.
func HasAction(f lint.Finding, kind actions.Kind) bool {
	return slices.ContainsFunc(f.Actions, func(action actions.Action) bool { return action.Kind == kind })
}

// OnlyAction returns the single action of the single finding, and fails the test if there are others.
func OnlyAction(t *testing.T, findings []lint.Finding) actions.Action {
	t.Helper()
	if len(findings) != 1 {
		t.Fatalf("the rule reports %d findings, want 1: %+v", len(findings), findings)
	}
	if got := findings[0].Actions; len(got) != 1 {
		t.Fatalf("%s has %d actions, want 1: %+v", findings[0].Fingerprint, len(got), got)
	}
	return findings[0].Actions[0]
}
