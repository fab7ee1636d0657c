package clusters_test

import (
	"flag"
	"os"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/golden/goldentest"
	"restate-lint/snapshots/documents"
)

func TestCustomRule(t *testing.T) {
	rule := &lint.Rule{ID: "custom-always", Severity: lint.Warning, Run: func(pass *lint.Pass) {
		pass.Report(lint.Finding{Title: "A custom finding"})
	}}
	goldentest.Options{Rules: []*lint.Rule{rule}}.Run(t, "captures/...")
}

func TestInvalidRuleID(t *testing.T) {
	goldentest.Options{Rules: []*lint.Rule{{ID: "node-dead", Severity: lint.Note}}}.Run(t, "captures/...")
}

func TestNoPaths(t *testing.T) {
	goldentest.Run(t)
}

func TestMissingSeverity(t *testing.T) {
	goldentest.Options{Rules: []*lint.Rule{{ID: "custom-a"}}}.Run(t, "captures/...")
}

func TestDuplicateRuleID(t *testing.T) {
	rule := &lint.Rule{ID: "custom-a", Severity: lint.Note, Run: func(*lint.Pass) {}}
	goldentest.Options{Rules: []*lint.Rule{rule, rule}}.Run(t, "captures/...")
}

func TestCrashingRule(t *testing.T) {
	rule := &lint.Rule{ID: "custom-crash", Severity: lint.Note, Run: func(*lint.Pass) { panic("a bug") }}
	goldentest.Options{Rules: []*lint.Rule{rule}}.Run(t, "captures/...")
}

func TestFailOnAddedFacts(t *testing.T) {
	goldentest.Options{FailOnAddedFacts: true}.Run(t, "captures/...")
}

func TestOneCapture(t *testing.T) {
	goldentest.Run(t, "captures/prod")
}

func TestUndecidedRule(t *testing.T) {
	rule := &lint.Rule{
		ID: "custom-table", Severity: lint.Error, Requires: []documents.Kind{documents.PartitionTable}, Run: func(*lint.Pass) {},
	}
	goldentest.Options{Rules: []*lint.Rule{rule}}.Run(t, "captures/...")
}

func TestPaths(t *testing.T) {
	goldentest.Run(t, flag.Args()...)
}

func exportToTempDir(t *testing.T) string {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../exports")); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestTempDir(t *testing.T) {
	goldentest.Run(t, exportToTempDir(t))
}

func TestRoot(t *testing.T) {
	dir := exportToTempDir(t)
	goldentest.Options{Root: dir}.Run(t, dir)
}
