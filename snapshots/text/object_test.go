package text

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestObject_NamesAndLocatesFields(t *testing.T) {
	var anomalies []Anomaly
	object := mustParse(t, `{"a/~":[1,2],"b":{"c":3},"n":null}`, &anomalies).Object()
	object.NameSuffix = " of N1"
	var present, omitted Position
	list := object.Optional("a/~", "list", &present)
	_, second, _ := list.Pair()
	t.Run("names", func(t *testing.T) {
		for want, value := range map[string]Value{
			"list of N1":  list,
			"count of N1": object.Get("b", "").Object().Get("c", "count"),
			"pair":        list.WithName("pair"),
		} {
			if got := value.Name(); got != want {
				t.Errorf("Name() = %q, want %q", got, want)
			}
		}
	})
	t.Run("pointers", func(t *testing.T) {
		for name, pointer := range map[string]struct{ got, want string }{
			"a field":                {present.Pointer, "/document/a~1~0"},
			"an element of a pair":   {second.Pointer(), "/document/a~1~0/1"},
			"an element of an array": {slices.Collect(list.Elements(2))[1].Pointer(), "/document/a~1~0/1"},
			"a path":                 {object.Find("b.c").Pointer(), "/document/b/c"},
		} {
			if pointer.got != pointer.want {
				t.Errorf("the pointer of %s is %q, want %q", name, pointer.got, pointer.want)
			}
		}
	})
	t.Run("offsets", func(t *testing.T) {
		if present.Offset != 107 {
			t.Errorf("the list is at offset %d, want 107", present.Offset)
		}
		if got := object.Get("x", "").Pos().Offset; got != 100 {
			t.Errorf("a missing field is at offset %d, want 100 like its object", got)
		}
	})
	t.Run("null", func(t *testing.T) {
		if !object.Optional("n", "", &omitted).IsOmitted() {
			t.Error("IsOmitted() = false for an optional field, want true")
		}
		if omitted != (Position{}) {
			t.Errorf("the omitted field is at %+v, want no position", omitted)
		}
		if object.Get("n", "").IsOmitted() {
			t.Error("IsOmitted() = true for a required field, want false")
		}
		if list.Find("2").IsOmitted() {
			t.Error("IsOmitted() = true inside an optional field, want false")
		}
	})
	if got := len(maps.Collect(object.All())); got != 3 {
		t.Errorf("All() yields %d fields, want 3", got)
	}
	if anomalies != nil {
		t.Errorf("recorded the anomalies %+v, want none", anomalies)
	}
}

func TestNewObject_LocatesMissingFieldAtObject(t *testing.T) {
	source := FromBytes("input", nil)
	field := NewObject(source, 7, "/a", "", nil).Get("b", "")
	if got, want := field.Pos(), source.Pos(7, "/a/b"); got != want {
		t.Errorf("Pos() = %+v, want %+v", got, want)
	}
	if field.IsOmitted() {
		t.Error("IsOmitted() = true for a required field, want false")
	}
}

func TestAddAnomaly_DefaultsSubjectAndStopsAtLimit(t *testing.T) {
	anomalies := make([]Anomaly, MaxAnomalies-2)
	value := mustParse(t, "1", &anomalies)
	for _, subject := range []string{"", "own", "first of its family", "excess"} {
		value.AddAnomaly(Anomaly{Subject: subject})
	}
	var got []string
	for _, added := range anomalies[MaxAnomalies-2:] {
		got = append(got, added.Subject)
	}
	if want := []string{"root", "own", "first of its family"}; !slices.Equal(got, want) {
		t.Errorf("the added anomalies have the subjects %q, want %q", got, want)
	}
}

func TestParse_RejectsInvalidJSON(t *testing.T) {
	for _, raw := range []string{"", "nul", "[1,]", "[\x01]", "[\"\x01\",]"} {
		if _, err := Parse([]byte(raw), nil, 0, "", "", new([]Anomaly)); !errors.Is(err, ErrNotJSON) {
			t.Errorf("Parse(%q) error = %v, want %v", raw, err, ErrNotJSON)
		}
	}
}

func TestEmbeddedObject_LimitsDepth(t *testing.T) {
	for depth, want := range map[int]bool{maxDepth: true, maxDepth + 1: false} {
		raw := `"{\"a\":` + strings.Repeat("[", depth-1) + strings.Repeat("]", depth-1) + `}"`
		if got := mustParse(t, raw, nil).EmbeddedObject() != nil; got != want {
			t.Errorf("EmbeddedObject() at depth %d returned an object: %t, want %t", depth, got, want)
		}
	}
}

func TestExcerpt_IsCompactAndSafe(t *testing.T) {
	digits := strings.Repeat("1", 80)
	for raw, want := range map[string]string{
		"[]":                "nothing",
		"[[1,\n 2]]":        "[1,2]",
		`["$a b"]`:          `"\x24a` + NoBreakSpace + `b"`,
		"[" + digits + "]":  digits,
		"[" + digits + "2]": digits + "…",
	} {
		if got := Excerpt(mustParse(t, raw, nil).Get("0")); got != want {
			t.Errorf("Excerpt(first element of %s) = %s, want %s", raw, got, want)
		}
	}
}

func TestParse_ReplacesControlCharactersOnlyInStrings(t *testing.T) {
	var anomalies []Anomaly
	value := mustParse(t, "[\"a \\\\\",\n\"b\x1b\"]", &anomalies)
	if got, want := value.Get("1").Str, "b "; got != want {
		t.Errorf("the second string is %q, want %q", got, want)
	}
	if len(anomalies) != 1 {
		t.Fatalf("recorded the anomalies %+v, want one", anomalies)
	}
	if got := anomalies[0].Pos.Offset; got != 111 {
		t.Errorf("the anomaly is at offset %d, want 111", got)
	}
}

func TestValue_RecordsOneAnomalyPerWrongValue(t *testing.T) {
	var anomalies []Anomaly
	object := mustParse(t, `{"number":1e18,"state":"x"}`, &anomalies).Object()
	number := object.Optional("number", "", nil)
	Enum(object.Get("state", ""), []string{"up", "down"}, "")
	ParseString(number, func(string) (int, error) { return 0, errors.ErrUnsupported }, "")
	ReportRounded(number) // floating-point notation is left to UintUpTo
	if number.Object().Found {
		t.Error("Object().Found = true for a number, want false")
	}
	var got []string
	for _, anomaly := range anomalies {
		got = append(got, anomaly.Expected)
	}
	if want := []string{"one of up, down", "a string", "an object"}; !slices.Equal(got, want) {
		t.Errorf("the anomalies expect %q, want %q", got, want)
	}
}
