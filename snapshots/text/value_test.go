package text

import (
	"slices"
	"testing"
	"time"
)

func TestValue_DecodesOrRecordsAnomaly(t *testing.T) {
	boolean := func(v Value) any { return v.CheckedBool() }
	word := func(v Value) any { return v.LowerWord() }
	enum := func(v Value) any { return Enum(v, []string{"up", "down"}, "up") }
	count := func(v Value) any { return len(slices.Collect(v.Elements(2))) }
	required := func(v Value) any { return int(Uint[uint16](v.Object().Get("a", "a"))) }
	optional := func(v Value) any { return enum(v.Object().Optional("a", "a", nil)) }
	duration := func(v Value) any { return ParseString(v, time.ParseDuration, "a duration") }
	pair := func(v Value) any {
		first, second, ok := v.Pair()
		return ok && first.Raw == "1" && second.Raw == "2"
	}
	embedded := func(v Value) any {
		_, err := v.EmbeddedObject()
		return err == nil
	}
	rounded := func(v Value) any {
		ReportRounded(slices.Collect(v.Elements(2))...)
		return nil
	}
	for _, test := range []struct {
		raw     string
		decode  func(Value) any
		want    any
		anomaly AnomalyKind
		offset  int64
	}{
		{`true`, boolean, true, 0, 0},
		{`null`, boolean, false, InvalidValue, 0},
		{`"UP"`, word, "up", 0, 0},
		{`"down"`, enum, "down", 0, 0},
		{`"other"`, enum, "other", UnknownValue, 0},
		{`1`, enum, "", InvalidValue, 0},
		{`{}`, optional, "up", 0, 0},
		{`[1,2]`, count, 2, 0, 0},
		{`[1,2,3]`, count, 2, InvalidValue, 0},
		{`{}`, count, 0, InvalidValue, 0},
		{"[\"é\xff\"]", count, 1, InvalidUTF8, 4},
		{"[\n\"\\\"\x1b\x1b\"]", count, 1, ControlCharacter, 5},
		{`{"a":65535}`, required, 65535, 0, 0},
		{`{"a":65536}`, required, 0, InvalidValue, 5},
		{`{"a":1,"a":2}`, required, 1, DuplicateKey, 7},
		{`{}`, required, 0, InvalidValue, 0},
		{`[]`, required, 0, InvalidValue, 0},
		{`"1s"`, duration, time.Second, 0, 0},
		{`"soon"`, duration, time.Duration(0), InvalidValue, 0},
		{`[1,2]`, pair, true, 0, 0},
		{`[1]`, pair, false, InvalidValue, 0},
		{`[1,2,1]`, pair, false, InvalidValue, 0},
		{`{"a":1,"b":2}`, pair, false, InvalidValue, 0},
		{`"[]"`, embedded, false, 0, 0},
		{`"{"`, embedded, false, 0, 0},
		{`"{\"a\":1,\"a\":2}"`, embedded, true, DuplicateKey, 10},
		{`[9007199254740994,9007199254740992]`, rounded, nil, RoundedNumber, 1},
		{`[9007199254740994,9007199254740993]`, rounded, nil, 0, 0},
	} {
		var anomalies []Anomaly
		raw := []byte(test.raw)
		value, err := Parse(raw, FromBytes("input", raw), 0, "", "value", &anomalies)
		if err != nil {
			t.Fatalf("%q: %v", raw, err)
		}
		if got := test.decode(value); got != test.want {
			t.Errorf("%q: got %v, want %v", raw, got, test.want)
		}
		var first Anomaly
		if len(anomalies) > 0 {
			first = anomalies[0]
		}
		if len(anomalies) > 1 || first.Kind != test.anomaly || first.Pos.Offset != test.offset {
			t.Errorf("%q: got %+v, want kind %d at %d", raw, anomalies, test.anomaly, test.offset)
		}
	}
}
