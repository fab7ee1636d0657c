package text

import "testing"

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
	for i, want := range []lineColumn{{2, 8}, {2, 2}, {2, 5}} {
		if got := (lineColumn{lines[i].Pos.Line, lines[i].Pos.Column}); got != want {
			t.Errorf("Lines()[%d] is at %+v, want %+v", i, got, want)
		}
	}
}
