package commands

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testpath"
)

func TestRuleSetDigest_DependsOnRules(t *testing.T) {
	digest := ruleSetDigest([]*lint.Rule{{ID: "a", Severity: lint.Error}})
	if want := "1, "; !strings.HasPrefix(digest, want) {
		t.Errorf("ruleSetDigest(one rule) = %q, want the prefix %q", digest, want)
	}
	if ruleSetDigest([]*lint.Rule{{ID: "a", Severity: lint.Note}}) == digest {
		t.Errorf("ruleSetDigest() = %q for both an error and a note, want different digests", digest)
	}
	if ruleSetDigest(nil) == digest {
		t.Errorf("ruleSetDigest() = %q for both one rule and none, want different digests", digest)
	}
}

func TestCheck_NoColorWithoutTerminal(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	env, _, _ := bufferedEnvironment()
	env.Stdout = file
	capture := filepath.FromSlash(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
	if code := Run([]string{"check", capture}, env); code != 1 {
		t.Errorf("check exits with %d, want 1", code)
	}
	text, err := os.ReadFile(file.Name())
	if err != nil {
		t.Fatal(err)
	}
	if len(text) == 0 {
		t.Error("check prints nothing, want a report")
	}
	if bytes.Contains(text, []byte("\x1b")) {
		t.Errorf("check prints %q, want no escape sequence", text)
	}
}
