package safefile

import (
	"reflect"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/parser"
)

func TestNumbersAsStrings_KeepsSpellingAtAnyDepth(t *testing.T) {
	file, err := parser.ParseBytes([]byte("{a: 1_0, b: [1.50, true]}"), 0)
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	err = yaml.NodeToValue(NumbersAsStrings(file.Docs[0].Body), &got)
	if want := (map[string]any{"a": "1_0", "b": []any{"1.50", true}}); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %#v, %v", got, err)
	}
}
