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
	checkFacts(t, facts{
		"name":                    {list.Name(), "list of N1"},
		"nested name":             {object.Get("b", "").Object().Get("c", "count").Name(), "count of N1"},
		"replaced name":           {list.WithName("pair").Name(), "pair"},
		"offset":                  {present.Offset, int64(107)},
		"pointer":                 {present.Pointer, "/root/a~1~0"},
		"pointer in pair":         {second.Pointer(), "/root/a~1~0/1"},
		"pointer in array":        {slices.Collect(list.Elements(2))[1].Pointer(), "/root/a~1~0/1"},
		"pointer of path":         {object.Find("b.c").Pointer(), "/root/b/c"},
		"offset of missing field": {object.Get("x", "").Pos().Offset, int64(100)},
		"optional null":           {object.Optional("n", "", &omitted).IsOmitted(), true},
		"required null":           {object.Get("n", "").IsOmitted(), false},
		"null in optional value":  {list.Find("2").IsOmitted(), false},
		"number of fields":        {len(maps.Collect(object.All())), 3},
	})
	if omitted != (Position{}) || anomalies != nil {
		t.Errorf("position of the omitted field %v, anomalies %v", omitted, anomalies)
	}
}

func TestNewObject_LocatesMissingFieldAtObject(t *testing.T) {
	source := FromBytes("input", nil)
	field := NewObject(source, 7, "/a", "", nil).Get("b", "")
	if field.Pos() != source.Pos(7, "/a/b") || field.IsOmitted() {
		t.Errorf("got %+v", field)
	}
}

func TestAddAnomaly_DefaultsSubjectAndStopsAtLimit(t *testing.T) {
	anomalies := make([]Anomaly, MaxAnomalies-2)
	value := mustParse(t, "1", &anomalies)
	for _, subject := range []string{"", "own", "excess"} {
		value.AddAnomaly(Anomaly{Subject: subject})
	}
	added := anomalies[MaxAnomalies-2:]
	if len(added) != 2 || added[0].Subject != "root" || added[1].Subject != "own" {
		t.Errorf("got %+v", added)
	}
}

func TestParse_RejectsInvalidJSON(t *testing.T) {
	for _, raw := range []string{"", "nul", "[1,]", "[\x01]", "[\"\x01\",]"} {
		if _, err := Parse([]byte(raw), nil, 0, "", "", new([]Anomaly)); !errors.Is(err, ErrNotJSON) {
			t.Errorf("%q: got %v", raw, err)
		}
	}
}

func TestEmbeddedObject_LimitsDepth(t *testing.T) {
	for depth, want := range map[int]error{maxDepth: nil, maxDepth + 1: errTooDeep} {
		raw := `"{\"a\":` + strings.Repeat("[", depth-1) + strings.Repeat("]", depth-1) + `}"`
		if _, err := mustParse(t, raw, nil).EmbeddedObject(); !errors.Is(err, want) {
			t.Errorf("depth %d: got %v", depth, err)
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
			t.Errorf("first element of %s: got %s, want %s", raw, got, want)
		}
	}
}

func TestParse_ReplacesControlCharactersOnlyInStrings(t *testing.T) {
	var anomalies []Anomaly
	value := mustParse(t, "[\"a \\\\\",\n\"b\x1b\"]", &anomalies)
	if got := value.Get("1").Str; got != "b " || len(anomalies) != 1 || anomalies[0].Pos.Offset != 111 {
		t.Errorf("got %q, %+v", got, anomalies)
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
		t.Error("a number counts as an object")
	}
	want := []string{"one of up, down", "a string", "an object"}
	if !slices.EqualFunc(anomalies, want, func(a Anomaly, expected string) bool { return a.Expected == expected }) {
		t.Errorf("got %+v", anomalies)
	}
}
