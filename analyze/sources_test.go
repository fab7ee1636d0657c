package analyze

import (
	"slices"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
)

func TestResolvePositions_CoversFindingsAndEvidence(t *testing.T) {
	source := text.FromBytes("input", []byte("a\nb\nc"))
	result := Result{Findings: []lint.Finding{{
		Pos:      source.Pos(4, ""),
		Evidence: []lint.Evidence{{}, {Pos: source.Pos(0, "")}},
	}}}
	if err := result.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	finding := result.Findings[0]
	got := []int64{finding.Pos.Line, finding.Evidence[0].Pos.Line, finding.Evidence[1].Pos.Line}
	if want := []int64{3, 0, 1}; !slices.Equal(got, want) {
		t.Errorf("got lines %v, want %v", got, want)
	}
}
