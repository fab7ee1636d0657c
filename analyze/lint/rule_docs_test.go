package lint_test

import (
	"reflect"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testsnapshot"
)

func TestWithDocs_FillsFieldOfEachSection(t *testing.T) {
	const content = "# summary\n\n## What it checks\n\ntwo\nlines\n\n## Why it matters\n\nwhy\n\n" +
		"## When it is harmless\n\nnever\n\n## What to do\n\nfix\n\n## Evidence\n\n- a\n- b\n\n## Other\n\n- c\n"
	rule := lint.WithDocs(testsnapshot.MapFS(map[string]string{"docs/id.md": content}), lint.Rule{ID: "id"})
	want := lint.Doc{Checks: "two lines", Why: "why", WhenHarmless: "never", Fix: "fix", Evidence: []string{"a", "b"}}
	if rule.Summary != "summary" || !reflect.DeepEqual(rule.Doc, want) {
		t.Errorf("got %q and %+v", rule.Summary, rule.Doc)
	}
}

func TestRule_OptionIsFoundByName(t *testing.T) {
	rule := lint.Rule{Options: []lint.Option{{Name: "a"}, {Name: "b"}}}
	for name, want := range map[string]*lint.Option{"a": &rule.Options[0], "b": &rule.Options[1], "c": nil} {
		if got := rule.Option(name); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestFindRetired_NamesSuccessors(t *testing.T) {
	const want = "the rule unknown-node was replaced by nodeset-unknown-node and absent-node-referenced"
	if rule, ok := lint.FindRetired("unknown-node"); !ok || !rule.IsMerged || rule.String() != want {
		t.Errorf("got %#v, %t", rule, ok)
	}
	if _, ok := lint.FindRetired("node-dead"); ok {
		t.Error("a successor is retired")
	}
}

func TestWithDocs_KeepsParagraphsAndLists(t *testing.T) {
	page := "# summary\n\n## What to do\n\nA.\nB:\n\n- C.\n  D.\n- E.\n\nF.\n"
	rule := lint.WithDocs(testsnapshot.MapFS(map[string]string{"docs/r.md": page}), lint.Rule{ID: "r"})
	if want := "A. B:\n\n- C. D.\n- E.\n\nF."; rule.Doc.Fix != want {
		t.Errorf("got %q, want %q", rule.Doc.Fix, want)
	}
}
