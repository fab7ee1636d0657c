package golden

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
)

func TestDecode_IsInverseOfEncode(t *testing.T) {
	const file = `{
  "golden_version": 6,
  "linter_version": "0.2.0",
  "name": "prod",
  "source": "captures",
  "min_versions": {"nodes_config": 5, "bifrost_config": 7},
  "documents": ["nodes_config", "sql/config"],
  "partial_tables": ["sql/config"],
  "open_segments": {"0_1": 10, "2_3": 20},
  "lists_all": ["logs", "nodes"],
  "facts": {
    "cluster": {"name": "c", "cluster fingerprint": "7"},
    "health": {"data": "at-risk (suppressed)"},
    "logs 0-2 7": {"exists": "yes"},
    "log 65536": {"exists": "yes"},
    "node N1": {},
    "node N1 settings": {"own": "1"},
    "partition 0": {"policies": "none"},
    "setting shared": {"value": "2"}
  },
  "findings": []
}
`
	g, err := Decode([]byte(file))
	if err != nil {
		t.Fatal(err)
	}
	if got := string(g.Encode()); got != file {
		t.Errorf("got\n%s", got)
	}
	for entity, want := range map[analyze.Entity]string{
		analyze.WholeCluster:            "map[fingerprint:7 logs:all name:c nodes:all settings:N1]",
		statediff.Health:                "map[data:at-risk]",
		{Kind: "log", Name: "7", ID: 7}: "map[]",
		{Kind: "setting", Name: "own"}:  "map[N1:1]",
	} {
		if got, exists := g.Facts[entity]; !exists || fmt.Sprint(got) != want {
			t.Errorf("%v: got %v, want %s", entity, got, want)
		}
	}
}

func TestParseOutermostEntity(t *testing.T) {
	for path, want := range map[string]string{
		"log/3/segment/0": "log/3", "partition/2#2": "partition/2", "node/N4/part/a": "node/N4",
		"deployment/dp_1/part/a": "deployment/dp_1", "node/[redacted]": "cluster", "part/7": "cluster",
	} {
		if got := parseOutermostEntity(path).Key(); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}

func TestParseSet_RejectsInvalidNumbersAndSeverities(t *testing.T) {
	for _, line := range []string{
		"fatal: log 1", "error: log 4294967296, segment 1", "error: logs x-1", "error: logs 0-x",
	} {
		if set, err := parseSet([]string{line}); err == nil {
			t.Errorf("%q is read as %q", line, set.Lines())
		}
	}
}

func TestReplaceRetiredRules_MovesFindingsOfMergedRules(t *testing.T) {
	for _, test := range []struct {
		rules string
		unit  lint.Unit
		want  string
	}{
		{"ghost-node", "", ""},
		{"unknown-node", lint.SegmentUnit, "nodeset-unknown-node@node/N4"},
		{"unknown-node", "", "absent-node-referenced@node/N4"},
		{"unknown-node unknown-node", "", "absent-node-referenced@node/N4"},
		{"unknown-node nodeset-unknown-node", "", "nodeset-unknown-node@node/N4"},
	} {
		g := reportAfter()
		for rule := range strings.FieldsSeq(test.rules) {
			record := statediff.Record{Rule: rule, Fingerprint: rule + "@node/N4", Affected: lint.Set{Unit: test.unit}}
			g.Findings = append(g.Findings, record)
		}
		g.replaceRetiredRules()
		got := lists.Map(g.Findings, statediff.Record.Identity)
		if strings.Join(got, " ") != test.want || len(g.retired) != 1 {
			t.Errorf("%+v: got %q, and the retired rules %v", test, got, g.retired)
		}
	}
}

func TestDecode_ReadsVersion5WithByteOrderMark(t *testing.T) {
	g, err := Decode([]byte("\uFEFF" + `{"golden_version": 5, "facts": {"cluster": {"nodes": "3"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	if !g.hasOldLayout || g.Facts[analyze.WholeCluster]["nodes"].Text != "all" {
		t.Errorf("got %+v with %v", g, g.Facts)
	}
}

func TestDecode_RejectsValuesJustOutOfBounds(t *testing.T) {
	for _, file := range []string{
		`{"schema_version": 5, "captures": [{"facts": {}}]}`,
		`{"golden_version": 6, "facts": {"logs 65536": {}}}`,
		`{"golden_version": 6, "facts": {"logs x": {}}}`,
		`{"golden_version": 6, "facts": {}, "findings": [{"fingerprint": "rule", "severity": "note"}]}`,
	} {
		if _, err := Decode([]byte(file)); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: got %v", file, err)
		}
	}
}

func TestQuoteJSON_EscapesEachUnsafeCharacterAlone(t *testing.T) {
	for input, want := range map[string]string{`"`: `"\""`, `\`: `"\\"`, "\u202e": `"\u202e"`} {
		if got := quoteJSON(input); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestUniteRecords_DropsNumberOfFingerprint(t *testing.T) {
	record := statediff.Record{Fingerprint: "a@logs#2", Affected: lint.NewSet(lint.LogUnit, lint.Range{})}
	if got := uniteRecords([]statediff.Record{record})[0].Fingerprint; got != "a@logs" {
		t.Errorf("got %s, want %q", got, "a@logs")
	}
}
