package text

import (
	"testing"
)

func TestUnquoted_ResolvesPositionsInOriginal(t *testing.T) {
	const quoted = `"a\nb\"c"`
	content := []byte("\n" + quoted)
	original := FromBytes("input", content)
	inner := original.Masked(content).Unquoted(quoted, 1)
	if inner.Original() != original {
		t.Error("the original source was lost")
	}
	lines, err := inner.Lines([]Position{inner.Pos(4, ""), inner.Pos(0, ""), inner.Pos(2, "")})
	if err != nil {
		t.Fatal(err)
	}
	for i, column := range []int64{8, 2, 5} {
		if got := lines[i].Pos; got.Line != 2 || got.Column != column {
			t.Errorf("got %d:%d, want 2:%d", got.Line, got.Column, column)
		}
	}
}
