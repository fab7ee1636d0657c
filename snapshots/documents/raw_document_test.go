package documents

import (
	"errors"
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/text"
)

// readRaw reads the object in content, and its array "list" element by element.
func readRaw(content string) *RawDocument {
	var scanner text.Scanner
	scanner.ResetToBytes([]byte(content), strings.Index(content, "{"))
	d := new(RawDocument)
	d.Read(&scanner, text.FromBytes("input", []byte(content)), "", func(s *text.Scanner, name string) (bool, error) {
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
		t.Run(content, func(t *testing.T) {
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
			if diff := cmp.Diff(want, got, cmp.AllowUnexported(parts{})); diff != "" {
				t.Errorf("Read() mismatch (-want +got):\n%s", diff)
			}
			if wantComplete := want.gaps == 0; d.Complete != wantComplete {
				t.Errorf("Complete = %t, want %t", d.Complete, wantComplete)
			}
			if (d.Size == 0) != want.isTruncated {
				t.Errorf("Size = %d, want 0 if and only if the document is truncated", d.Size)
			}
		})
	}
}

func TestRawDocumentRead_LocatesDocumentInSource(t *testing.T) {
	const object = `{ "list": [1, 2] }`
	d := readRaw("log " + object + " {}")
	if d.Offset != 4 {
		t.Errorf("Offset = %d, want 4", d.Offset)
	}
	if int(d.Size) != len(object) {
		t.Errorf("Size = %d, want %d", d.Size, len(object))
	}
	if want := len(`{"list":[1,2]}`); int(d.CompactSize) != want {
		t.Errorf("CompactSize = %d, want %d", d.CompactSize, want)
	}
	got, err := d.Text()
	if err != nil {
		t.Fatalf("Text() failed: %v", err)
	}
	if string(got) != object {
		t.Errorf("Text() = %s, want %s", got, object)
	}
	if got, want := d.Lists["list"][1].Pos(), d.Pos(18, "/list/1"); got != want {
		t.Errorf("the second element is at %+v, want %+v", got, want)
	}
}

func TestHasAnyField_IncludesLists(t *testing.T) {
	d := readRaw(`log { "list": [1, 2] } {}`)
	if !d.HasAnyField("other", "list") {
		t.Error("HasAnyField(other, list) = false, want true")
	}
	if d.HasAnyField("other") {
		t.Error("HasAnyField(other) = true, want false")
	}
}

func TestRawDocument_TruncationExplainsMissingParts(t *testing.T) {
	for content, anomalies := range map[string]int{`{}`: 1, `{`: 0} {
		d := readRaw(content)
		d.Required("name", "name").Text()
		d.ReportMissing("list")
		if len(d.Anomalies) != anomalies {
			t.Errorf("%q has the anomalies %v, want %d", content, d.Anomalies, anomalies)
		}
		if len(d.Gaps) != 1 {
			t.Errorf("%q has the gaps %q, want one", content, d.Gaps)
		}
	}
}

func TestDecodeList_LimitsGaps(t *testing.T) {
	for failures, gaps := range map[int]int{0: 0, 2: 2, 2 * MaxGaps: MaxGaps + 1} {
		d := readRaw(`{"list":[` + strings.Repeat("false,", failures) + `true]}`)
		d.DecodeList("list", text.Value.CheckedBool)
		if len(d.Gaps) != gaps {
			t.Errorf("%d failures caused %d gaps, want %d", failures, len(d.Gaps), gaps)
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
		{raw: `2`, decode: epoch, inDocument: "e2", inTable: "e2"},
		{raw: `"e2"`, decode: epoch, inDocument: "e0", inTable: "e2", anomalies: 1},
		{raw: `[1,2]`, decode: node, inDocument: "N1:2"},
		{raw: `"N1:2"`, decode: node, inTable: "N1:2", anomalies: 1},
		{raw: `[1,2,3]`, decode: node, anomalies: 1},
		{raw: `[4294967296,2]`, decode: node, anomalies: 1},
		{raw: `[1,4294967296]`, decode: node, anomalies: 1},
	} {
		t.Run(test.raw, func(t *testing.T) {
			content := `{"a":` + test.raw + `}`
			d := readRaw(content)
			if got := test.decode(d.Required("a", "")); got != test.inDocument {
				t.Errorf("in a document, the value decodes to %q, want %q", got, test.inDocument)
			}
			if len(d.Anomalies) != test.anomalies {
				t.Errorf("the document has the anomalies %v, want %d", d.Anomalies, test.anomalies)
			}
			var scanner text.Scanner
			scanner.ResetToBytes([]byte(content), 0)
			var row text.Row
			if _, err := row.Read(&scanner, d.Source, 0); err != nil {
				t.Fatal(err)
			}
			if got := test.decode(row.Cell("a")); got != test.inTable {
				t.Errorf("in a table, the value decodes to %q, want %q", got, test.inTable)
			}
		})
	}
}
