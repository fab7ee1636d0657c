package lint_test

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/documents"
)

func TestDisplayName_NamesTheDocumentOfAPart(t *testing.T) {
	subject := lint.DocumentSubject(documents.NodesConfig, "features")
	if got, want := subject.DisplayName(), "document/nodes_config/part/features"; got != want {
		t.Errorf("DisplayName() = %q, want %q", got, want)
	}
}
