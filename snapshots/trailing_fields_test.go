package snapshots_test

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

const logsHead, logsList = `{"version":%d,"config":null,`, `"logs":[[0,{"chain":[]}],[1,{"chain":[]}],[2,{"chain":[]}],[3,{"chain":[]}]]`

func logsDocument(version int, suffix string) string {
	return fmt.Sprintf(logsHead, version) + logsList + suffix
}

// The fields that follow the list of logs in bifrost_config are validated too.
func TestRead_ValidatesFieldsAfterLogs(t *testing.T) {
	for suffix, want := range map[string]string{
		`}`:                                   "",
		`,"modified_at":7,"new":[{"a":"b"}]}`: "",
		`,"modified_at":nul}`:                 "column 121: not valid JSON",
		`,"new":nul}`:                         "column 113: not valid JSON",
		`,"new":{"a" 1}}`:                     "column 116: not valid JSON",
		`,"version":2}`:                       "twice",
		`,"logs":[]}`:                         "twice",
		`,"new":1,"new":2}`:                   "twice",
		`,7:8}`:                               "not a field name",
		`,"new"}`:                             "expected ':'",
		`,"new":1`:                            "truncated in the middle",
		``:                                    "truncated in the middle",
	} {
		s, err := testsnapshot.ReadFiles(map[string]string{"b.json": logsDocument(1, suffix)})
		if err != nil {
			t.Fatal(err)
		}
		gaps := sourceGaps(s)
		for _, oddity := range s.Anomalies {
			if oddity.Kind == text.DuplicateKey {
				gaps = append(gaps, "twice")
			}
		}
		if want == "" && len(gaps) > 0 || want != "" && (len(gaps) != 1 || !strings.Contains(gaps[0], want)) {
			t.Errorf("%s: got %q, want %q", suffix, gaps, want)
		}
	}
}

// A truncated document loses to a complete copy, even one with a lower version, in either file
// order.
func TestRead_PrefersCompleteOverTruncatedDocument(t *testing.T) {
	for _, cut := range []string{``, `,"x":`, `,"modified_at":nul}`} {
		for _, names := range [][2]string{{"a.json", "b.json"}, {"b.json", "a.json"}} {
			s, err := testsnapshot.ReadFiles(map[string]string{
				names[0]: logsDocument(9, cut),
				names[1]: logsDocument(3, `}`),
				"c.json": logsDocument(2, `}`),
			})
			if err != nil || len(s.Duplicates) != 2 {
				t.Fatal(err, s.Duplicates)
			}
			if s.Logs.Document.Version != 3 || !s.IsFullyCaptured(documents.BifrostConfig) ||
				s.Document(documents.BifrostConfig) != s.Logs.Document {
				t.Errorf("%q in %s: kept %v, complete %t", cut, names[0], s.Logs.Document.Version, s.Logs.Document.Complete)
			}
			if gaps := sourceGaps(s); len(gaps) != 1 {
				t.Errorf("%q in %s: gaps %q", cut, names[0], gaps)
			}
		}
	}
	s, _ := testsnapshot.ReadFiles(map[string]string{"a.json": logsDocument(3, `,"x":`)})
	if gaps := sourceGaps(s); len(gaps) != 1 {
		t.Errorf("gaps %q", gaps)
	}
	s, _ = testsnapshot.ReadFiles(map[string]string{"a.json": logsDocument(3, `,"x":`), "b.json": logsDocument(2, `,"x":`)})
	if gaps := sourceGaps(s); len(gaps) != 2 || s.Logs.Document.Version != 3 || s.IsFullyCaptured(documents.BifrostConfig) {
		t.Errorf("both cut: kept %v, gaps %q", s.Logs.Document.Version, gaps)
	}
}

// A field that the model ignores must still be valid JSON.
func TestRead_ValidatesUnknownFields(t *testing.T) {
	const head = `{"version":1,"cluster_name":"c","nodes":[],"x":`
	for value, sound := range map[string]bool{
		`1`: true, `"a"`: true, `{"a":[null]}`: true, "\"a\x01b\"": true, `nul`: false, `{"a":nul}`: false,
		`[1,,2]`: false, `{"a":1,}`: false,
		`"` + strings.Repeat("a", 1<<20) + `"`: true,
	} {
		s, err := testsnapshot.ReadFiles(map[string]string{"n.json": head + value + `}`})
		if gaps := sourceGaps(s); err != nil || s.IsFullyCaptured(documents.NodesConfig) != sound || (len(gaps) == 0) != sound {
			t.Errorf("%.40s: %v, gaps %q", value, err, gaps)
		}
	}
}
