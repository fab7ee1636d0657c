package analyze

import (
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/text"
)

func TestResolvePositions_CoversFindingsAndEvidence(t *testing.T) {
	source := text.FromBytes("input", []byte("a\nb\nc"))
	atA, atC := source.Pos(0, ""), source.Pos(4, "")
	result := Result{Findings: []lint.Finding{{Pos: atC, Evidence: []lint.Evidence{{}, {Pos: atA}}}}}
	if err := result.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	finding := result.Findings[0]
	if got := finding.Pos.Line; got != 3 {
		t.Errorf("the finding is on line %d, want 3", got)
	}
	if got := finding.Evidence[0].Pos.Line; got != 0 {
		t.Errorf("the evidence without a position is on line %d, want 0", got)
	}
	if got := finding.Evidence[1].Pos.Line; got != 1 {
		t.Errorf("the evidence with a position is on line %d, want 1", got)
	}
}
