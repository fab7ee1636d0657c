package safefile

import (
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/parser"
	"github.com/google/go-cmp/cmp"
)

func TestNumbersAsStrings_KeepsSpellingAtAnyDepth(t *testing.T) {
	file, err := parser.ParseBytes([]byte("{a: 1_0, b: [1.50, true]}"), 0)
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	if err := yaml.NodeToValue(NumbersAsStrings(file.Docs[0].Body), &got); err != nil {
		t.Fatalf("the result of NumbersAsStrings() cannot be decoded: %v", err)
	}
	want := map[string]any{"a": "1_0", "b": []any{"1.50", true}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("NumbersAsStrings() mismatch (-want +got):\n%s", diff)
	}
}
