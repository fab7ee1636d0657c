package blackbox_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

const localChain = `{"chain":[[1,{"kind":"local","params":"0"}]]}`

// logsEndingWith returns log metadata in which ending follows the list of logs. The ending "}"
// completes the document.
func logsEndingWith(version int, ending string) string {
	const logs = `[[0,` + localChain + `],[1,` + localChain + `],[2,` + localChain + `],[3,` + localChain + `]]`
	return fmt.Sprintf(`{"version":%d,"config":null,"logs":%s%s`, version, logs, ending)
}

// The fields that follow the list of logs in bifrost_config are validated too. Invalid JSON is a
// gap, whose column counts from the start of the one-line document. A repeated key is only an
// anomaly.
func TestRead_ValidatesFieldsAfterLogs(t *testing.T) {
	for name, test := range map[string]struct {
		ending            string
		wantGaps          []string // a part of the text of each
		wantDuplicateKeys int
	}{
		"no field":            {ending: `}`},
		"valid fields":        {ending: `,"modified_at":7,"new":[{"a":"b"}]}`},
		"invalid known field": {ending: `,"modified_at":nul}`, wantGaps: []string{"b.json:1:253: not valid JSON"}},
		"invalid new field":   {ending: `,"new":nul}`, wantGaps: []string{"b.json:1:245: not valid JSON"}},
		"invalid object":      {ending: `,"new":{"a" 1}}`, wantGaps: []string{"b.json:1:248: not valid JSON"}},
		"version twice":       {ending: `,"version":2}`, wantDuplicateKeys: 1},
		"logs twice":          {ending: `,"logs":[]}`, wantDuplicateKeys: 1},
		"new field twice":     {ending: `,"new":1,"new":2}`, wantDuplicateKeys: 1},
		"number as a key":     {ending: `,7:8}`, wantGaps: []string{"expected a field name"}},
		"key without a value": {ending: `,"new"}`, wantGaps: []string{"expected ':'"}},
		"ends after a field":  {ending: `,"new":1`, wantGaps: []string{"truncated in the middle"}},
		"ends after the logs": {ending: ``, wantGaps: []string{"truncated in the middle"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustRead(t, map[string]string{"b.json": logsEndingWith(1, test.ending)})
			if gaps := sourceGaps(s); !slices.EqualFunc(gaps, test.wantGaps, strings.Contains) {
				t.Errorf("the file has the gaps %q, want gaps with %q", gaps, test.wantGaps)
			}
			duplicates := lists.Filter(s.Anomalies, func(a snapshots.Anomaly) bool { return a.Kind == text.DuplicateKey })
			if len(duplicates) != test.wantDuplicateKeys {
				t.Errorf("the file has %d duplicate keys, want %d", len(duplicates), test.wantDuplicateKeys)
			}
		})
	}
}

// A truncated document loses to a complete copy, even one with a lower version, in either file
// order.
func TestRead_PrefersCompleteOverTruncatedDocument(t *testing.T) {
	v2, v3 := logsEndingWith(2, `}`), logsEndingWith(3, `}`)
	for damage, damagedV9 := range map[string]string{
		"ends after the logs": logsEndingWith(9, ``),
		"ends after a key":    logsEndingWith(9, `,"x":`),
		"invalid last field":  logsEndingWith(9, `,"modified_at":nul}`),
	} {
		for order, files := range map[string]map[string]string{
			"read first":  {"a.json": damagedV9, "b.json": v3, "c.json": v2},
			"read second": {"a.json": v3, "b.json": damagedV9, "c.json": v2},
		} {
			t.Run(damage+"/"+order, func(t *testing.T) {
				s := mustRead(t, files)
				if got := s.Logs.Document.Version; got != 3 {
					t.Errorf("the version in use is %v, want v3", got)
				}
				if got := s.Document(documents.BifrostConfig); got != s.Logs.Document {
					t.Errorf("Document(BifrostConfig) = %+v, want the document in use", got)
				}
				if !s.IsFullyCaptured(documents.BifrostConfig) {
					t.Error("IsFullyCaptured(BifrostConfig) = false, want true")
				}
				if got := len(s.Duplicates); got != 2 {
					t.Errorf("the snapshot has %d duplicates, want 2", got)
				}
				if gaps := sourceGaps(s); len(gaps) != 1 {
					t.Errorf("the files have the gaps %q, want only that of the damaged file", gaps)
				}
			})
		}
	}
}

func TestRead_KeepsHighestVersionIfAllCopiesAreTruncated(t *testing.T) {
	truncatedV2, truncatedV3 := logsEndingWith(2, `,"x":`), logsEndingWith(3, `,"x":`)
	for name, files := range map[string]map[string]string{
		"one copy":   {"a.json": truncatedV3},
		"two copies": {"a.json": truncatedV3, "b.json": truncatedV2},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustRead(t, files)
			if got := s.Logs.Document.Version; got != 3 {
				t.Errorf("the version in use is %v, want v3", got)
			}
			if s.IsFullyCaptured(documents.BifrostConfig) {
				t.Error("IsFullyCaptured(BifrostConfig) = true, want false")
			}
			if gaps := sourceGaps(s); len(gaps) != len(files) {
				t.Errorf("the files have the gaps %q, want one for each file", gaps)
			}
		})
	}
}

// A field that the model ignores must still be valid JSON. Otherwise the document is incomplete,
// and has a gap. A raw control character in a string is tolerated.
func TestRead_ValidatesUnknownFields(t *testing.T) {
	const withUnknownField = `{"version":1,"cluster_name":"c","nodes":[],"x":%s}`
	for name, test := range map[string]struct {
		value        string
		wantAccepted bool
	}{
		"number":             {`1`, true},
		"string":             {`"a"`, true},
		"object":             {`{"a":[null]}`, true},
		"control character":  {"\"a\x01b\"", true},
		"string of 1 MB":     {`"` + strings.Repeat("a", 1<<20) + `"`, true},
		"misspelled null":    {`nul`, false},
		"nested misspelling": {`{"a":nul}`, false},
		"missing element":    {`[1,,2]`, false},
		"trailing comma":     {`{"a":1,}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := mustRead(t, map[string]string{"n.json": fmt.Sprintf(withUnknownField, test.value)})
			if got := s.IsFullyCaptured(documents.NodesConfig); got != test.wantAccepted {
				t.Errorf("IsFullyCaptured(NodesConfig) = %t, want %t", got, test.wantAccepted)
			}
			gaps := sourceGaps(s)
			if accepted := len(gaps) == 0; accepted != test.wantAccepted {
				t.Errorf("the file has the gaps %q, want a gap: %t", gaps, !test.wantAccepted)
			}
		})
	}
}
