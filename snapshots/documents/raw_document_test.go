package documents

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"restate-lint/snapshots/text"
)

// readRaw reads the object in content, and its array "list" element by element.
func readRaw(content string) *RawDocument {
	var scanner text.Scanner
	scanner.ResetToBytes([]byte(content), strings.Index(content, "{"))
	d := new(RawDocument)
	d.Read(&scanner, text.FromBytes("input", []byte(content)), func(s *text.Scanner, name string) (bool, error) {
		if name != "list" {
			return false, nil
		}
		return true, d.ReadList(s, name, "entry")
	})
	return d
}

func TestRawDocumentRead_KeepsReadableParts(t *testing.T) {
	type parts struct {
		fields, elements, gaps, anomalies    int
		hasList, isListComplete, isTruncated bool
	}
	for content, want := range map[string]parts{
		`{"a":[1],"list":[1,2]}`: {fields: 1, elements: 2, hasList: true, isListComplete: true},
		`{"list":[]}`:            {hasList: true, isListComplete: true},
		`{"list":7}`:             {fields: 1},
		`{"list":[1,x,3],"a":1}`: {fields: 1, elements: 2, gaps: 1, hasList: true},
		`{"list":[1,2`:           {elements: 2, gaps: 1, hasList: true, isTruncated: true},
		`{"a":x,"b":1}`:          {fields: 1, gaps: 1},
		`{"a":1,"b":"`:           {fields: 1, gaps: 1, isTruncated: true},
		`{"a":1,"a":2,"b":3}`:    {fields: 2, anomalies: 1},
	} {
		d := readRaw(content)
		got := parts{
			fields:         len(maps.Collect(d.Fields.All())),
			elements:       len(d.Lists["list"]),
			gaps:           len(d.Gaps),
			anomalies:      len(d.Anomalies),
			hasList:        d.HasList("list"),
			isListComplete: d.ListComplete["list"],
			isTruncated:    errors.Is(d.ReadErr, text.ErrTruncated),
		}
		if got != want || d.Complete != (want.gaps == 0) || (d.Size == 0) != want.isTruncated {
			t.Errorf("%s: got %+v in %+v, want %+v", content, got, d.Document, want)
		}
	}
}

func TestRawDocumentRead_LocatesDocumentInSource(t *testing.T) {
	const object = `{ "list": [1, 2] }`
	d := readRaw("log " + object + " {}")
	if d.Offset != 4 || int(d.Size) != len(object) || int(d.CompactSize) != len(`{"list":[1,2]}`) {
		t.Errorf("got %+v", d.Document)
	}
	if got, err := d.Text(); err != nil || string(got) != object {
		t.Errorf("the text is %s, %v", got, err)
	}
	if got := d.Lists["list"][1].Pos(); got != d.Pos(18, "/list/1") {
		t.Errorf("the second element is at %+v", got)
	}
	if !d.HasAnyField("other", "list") || d.HasAnyField("other") {
		t.Errorf("the fields are %v", d.SeenFields)
	}
}

func TestRawDocument_TruncationExplainsMissingParts(t *testing.T) {
	for content, anomalies := range map[string]int{`{}`: 1, `{`: 0} {
		d := readRaw(content)
		d.Required("name", "name").Text()
		d.ReportMissing("list")
		if len(d.Anomalies) != anomalies || len(d.Gaps) != 1 {
			t.Errorf("%s: anomalies %v, gaps %q", content, d.Anomalies, d.Gaps)
		}
	}
}

func TestDecodeList_CountsFailuresAndLimitsGaps(t *testing.T) {
	for failures, gaps := range map[int]int{0: 0, 2: 2, MaxGaps + 1: MaxGaps} {
		d := readRaw(`{"list":[` + strings.Repeat("false,", failures) + `true]}`)
		if got := d.DecodeList("list", text.Value.CheckedBool); got != failures || len(d.Gaps) != gaps {
			t.Errorf("%d failures: got %d, and %d gaps", failures, got, len(d.Gaps))
		}
	}
}

func TestDecode_AcceptsPrintedFormsOnlyInTables(t *testing.T) {
	epoch := func(v text.Value) string { return DecodeLeaderEpoch(v).String() }
	node := func(v text.Value) string {
		if id, ok := DecodeGenerationalNodeID(v); ok {
			return id.String()
		}
		return ""
	}
	for _, test := range []struct {
		raw                 string
		decode              func(text.Value) string
		inDocument, inTable string
		anomalies           int
	}{
		{`2`, epoch, "e2", "e2", 0},
		{`"e2"`, epoch, "e0", "e2", 1},
		{`[1,2]`, node, "N1:2", "", 0},
		{`"N1:2"`, node, "", "N1:2", 1},
		{`[1,2,3]`, node, "", "", 1},
		{`[4294967296,2]`, node, "", "", 1},
		{`[1,4294967296]`, node, "", "", 1},
	} {
		content := `{"a":` + test.raw + `}`
		d := readRaw(content)
		if got := test.decode(d.Required("a", "")); got != test.inDocument || len(d.Anomalies) != test.anomalies {
			t.Errorf("%s in a document: got %q, %v", test.raw, got, d.Anomalies)
		}
		var scanner text.Scanner
		scanner.ResetToBytes([]byte(content), 0)
		var row text.Row
		if _, err := row.Read(&scanner, d.Source, 0); err != nil {
			t.Fatal(err)
		}
		if got := test.decode(row.Cell("a")); got != test.inTable {
			t.Errorf("%s in a table: got %q, want %q", test.raw, got, test.inTable)
		}
	}
}
