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
	embedded := func(v Value) any { return v.EmbeddedObject() != nil }
	rounded := func(v Value) any {
		ReportRounded(slices.Collect(v.Elements(2))...)
		return nil
	}
	for name, test := range map[string]struct {
		raw     string
		decode  func(Value) any
		want    any
		anomaly AnomalyKind
		offset  int64
	}{
		"boolean":            {raw: `true`, decode: boolean, want: true},
		"null as boolean":    {raw: `null`, decode: boolean, want: false, anomaly: InvalidValue},
		"upper-case word":    {raw: `"UP"`, decode: word, want: "up"},
		"known enum":         {raw: `"down"`, decode: enum, want: "down"},
		"unknown enum":       {raw: `"other"`, decode: enum, want: "other", anomaly: UnknownValue},
		"number as enum":     {raw: `1`, decode: enum, want: "", anomaly: InvalidValue},
		"omitted enum":       {raw: `{}`, decode: optional, want: "up"},
		"longest array":      {raw: `[1,2]`, decode: count, want: 2},
		"too long array":     {raw: `[1,2,3]`, decode: count, want: 2, anomaly: InvalidValue},
		"object as array":    {raw: `{}`, decode: count, want: 0, anomaly: InvalidValue},
		"invalid UTF-8":      {raw: "[\"é\xff\"]", decode: count, want: 1, anomaly: InvalidUTF8, offset: 4},
		"control character":  {raw: "[\n\"\\\"\x1b\x1b\"]", decode: count, want: 1, anomaly: ControlCharacter, offset: 5},
		"largest number":     {raw: `{"a":65535}`, decode: required, want: 65535},
		"too large number":   {raw: `{"a":65536}`, decode: required, want: 0, anomaly: InvalidValue, offset: 5},
		"duplicate key":      {raw: `{"a":1,"a":2}`, decode: required, want: 1, anomaly: DuplicateKey, offset: 7},
		"missing field":      {raw: `{}`, decode: required, want: 0, anomaly: InvalidValue},
		"array as object":    {raw: `[]`, decode: required, want: 0, anomaly: InvalidValue},
		"duration":           {raw: `"1s"`, decode: duration, want: time.Second},
		"invalid duration":   {raw: `"soon"`, decode: duration, want: time.Duration(0), anomaly: InvalidValue},
		"pair":               {raw: `[1,2]`, decode: pair, want: true},
		"too short pair":     {raw: `[1]`, decode: pair, want: false, anomaly: InvalidValue},
		"too long pair":      {raw: `[1,2,1]`, decode: pair, want: false, anomaly: InvalidValue},
		"object as pair":     {raw: `{"a":1,"b":2}`, decode: pair, want: false, anomaly: InvalidValue},
		"embedded array":     {raw: `"[]"`, decode: embedded, want: false},
		"embedded fragment":  {raw: `"{"`, decode: embedded, want: false},
		"embedded duplicate": {raw: `"{\"a\":1,\"a\":2}"`, decode: embedded, want: true, anomaly: DuplicateKey, offset: 10},
		"rounded numbers":    {raw: `[9007199254740994,9007199254740992]`, decode: rounded, anomaly: RoundedNumber, offset: 1},
		"one exact number":   {raw: `[9007199254740994,9007199254740993]`, decode: rounded},
	} {
		t.Run(name, func(t *testing.T) {
			var anomalies []Anomaly
			raw := []byte(test.raw)
			value, err := Parse(raw, FromBytes("input", raw), 0, "", "value", &anomalies)
			if err != nil {
				t.Fatalf("Parse(%q) failed: %v", raw, err)
			}
			if got := test.decode(value); got != test.want {
				t.Errorf("%q decodes to %v, want %v", raw, got, test.want)
			}
			if len(anomalies) > 1 {
				t.Errorf("recorded the anomalies %+v, want at most one", anomalies)
			}
			var first Anomaly
			if len(anomalies) > 0 {
				first = anomalies[0]
			}
			if first.Kind != test.anomaly {
				t.Errorf("the anomaly is of kind %d, want %d", first.Kind, test.anomaly)
			}
			if first.Pos.Offset != test.offset {
				t.Errorf("the anomaly is at offset %d, want %d", first.Pos.Offset, test.offset)
			}
		})
	}
}
