package report_test

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testresult"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

func TestMain(m *testing.M) { testoutput.Main(m) }

func TestText_OneFinding(t *testing.T) {
	r := testresult.Small(t)
	testresult.AddFindings(r, testresult.Finding(r, 0, 0))
	testoutput.AssertGolden(t, "one-finding.txt", testresult.Text(t, page.Options{}, r))
}

func TestText_TruncatesFindingsWithOneCause(t *testing.T) {
	r := testresult.Small(t)
	var findings []lint.Finding
	for log := range 37 {
		for segment := range 9 {
			findings = append(findings, testresult.Finding(r, log, 2*segment*(1+log%2)))
		}
	}
	testresult.AddFindings(r, findings...)
	grouped := testresult.Text(t, page.Options{}, r)
	testoutput.AssertGolden(t, "grouped.txt", grouped)
	if n := bytes.Count(grouped, []byte("N4 (removed)]")); n != 4 {
		t.Errorf("%d of their nodesets are shown", n)
	}
	all := testresult.Text(t, page.Options{ShowAll: true}, r)
	if n := bytes.Count(all, []byte("= why ")); n != 37*9 {
		t.Errorf("with All, %d of %d are shown in full", n, 37*9)
	}
}

func TestText_TruncatesManyCauses(t *testing.T) {
	r := testresult.Small(t)
	for log := range 40 {
		f := testresult.Finding(r, log, 0)
		f.Expected, f.Why, f.Evidence, f.Steps = "", "", f.Evidence[:1], nil
		testresult.AddFindings(r, f)
	}
	note := testresult.Finding(r, 7, 0)
	note.Rule, note.Severity = "another-rule", lint.Note
	note.Subject = lint.Subject{Document: "nodes_config"}
	note.Pos = testresult.PosOf(r, documents.BifrostConfig, "[0, {")
	testresult.AddFindings(r, note)
	testoutput.AssertGolden(t, "many-causes.txt", testresult.Text(t, page.Options{}, r))
}

func TestText_FindingWithoutPosition(t *testing.T) {
	r := testresult.Small(t)
	f := testresult.Finding(r, 0, 0)
	f.Pos, f.Evidence = text.Position{}, []lint.Evidence{{Message: "nowhere"}}
	testresult.AddFindings(r, f)
	text := string(testresult.Text(t, page.Options{ShowAll: true}, r))
	if strings.Contains(text, "-->") || !strings.Contains(text, "    = evidence  nowhere\n") {
		t.Errorf("got\n%s", text)
	}
}

func TestText_NamesMissingDocuments(t *testing.T) {
	r := testresult.Small(t)
	r.RuleResults = testresult.SampleRuleResults()
	r.Gaps = []analyze.ListedGap{
		{
			Kind:   "bifrost_config",
			Source: "metadata/bifrost_config.json",
			Reason: "unreadable behind log entry 12: unexpected end of the document",
		},
		{Kind: "", Source: "metadata/rubbish.json", Reason: "not a document of Restate's metadata"},
		{
			Kind:   "partition_table",
			Source: "metadata/partition_table.json",
			Reason: "null: the key does not exist in the metadata store",
			Null:   true,
		},
		{Kind: "pp_epoch_N", Reason: "not captured"},
		{Kind: "scheduling_plan", Reason: "not captured"},
		{Kind: "schema_registry", Reason: "not captured"},
	}
	testoutput.AssertGolden(t, "not-checked.txt", testresult.Text(t, page.Options{}, r))
}

// A table for which only some nodes responded is reported as incomplete, not as unreadable.
func TestText_NamesNodesThatDidNotRespond(t *testing.T) {
	r := testresult.Small(t)
	r.Documents = append(r.Documents, analyze.ListedDocument{Kind: "sql/config", Source: "restatectl/sql-config.json"})
	for kind, reason := range map[string]string{
		"sql/config": "no response from N3 (timeout)", "sql/nodes": "restatectl failed: no route",
		"sql/logs": "row 3 (byte 9): not JSON", "status": "the metadata server of N2 did not respond",
		"nodes_config": "the metadata store did not respond",
	} {
		cause := map[string]documents.GapCause{"sql/nodes": documents.FailedRequest, "nodes_config": documents.StoreUnresponsive}[kind]
		r.Gaps = append(r.Gaps, analyze.ListedGap{Kind: kind, Source: "capture.json", Reason: reason, Cause: cause})
	}
	text := string(testresult.Text(t, page.Options{}, r))
	for _, want := range []string{
		"\nNo response from N3 (timeout), so 1 captured table is incomplete (sql/config).\n",
		"\nrestatectl failed: no route. These documents could not be read: sql/nodes\n", "sql/logs (capture.json)",
		"\nThe metadata server of N2 did not respond\n", "\nThe metadata store did not respond. These documents could not be read: nodes_config\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestText_HidesButCountsFindingsBelowMinSeverity(t *testing.T) {
	r := testresult.Small(t)
	severe, mild := testresult.Finding(r, 0, 0), testresult.Finding(r, 1, 0)
	severe.Severity, severe.Rule, severe.Title = lint.Error, "severe-rule", "the severe one"
	mild.Severity = lint.Note
	testresult.AddFindings(r, severe, mild)
	text := string(testresult.Text(t, page.Options{MinSeverity: lint.Warning}, r))
	if !strings.Contains(text, "the severe one") || strings.Contains(text, "  note ") ||
		!strings.Contains(text, "\n1 error, 1 note · details: --all, restate-lint explain RULE\n") {
		t.Errorf("got\n%s", text)
	}
}

func TestText_ShowsSuppressedFindingsOnRequest(t *testing.T) {
	r := testresult.Small(t)
	for log := range 9 {
		testresult.AddFindings(r, testresult.Finding(r, log, 0))
	}
	testresult.SuppressFrom(r, 1)
	text := string(testresult.Text(t, page.Options{}, r))
	if strings.Contains(text, "log 1,") || strings.Contains(text, "affected too") ||
		!strings.Contains(text, "\n1 warning · 8 suppressed findings · ") {
		t.Errorf("got\n%s", text)
	}
	testoutput.AssertGolden(t, "suppressed.txt", testresult.Text(t, page.Options{ShowSuppressed: true}, r))
	testresult.SuppressFrom(r, 0)
	if text := string(testresult.Text(t, page.Options{}, r)); !strings.Contains(text,
		"\n9 suppressed findings\n") {
		t.Errorf("got\n%s", text)
	}
}

func TestText_ColoursAddOnlyEscapeSequences(t *testing.T) {
	r := testresult.Small(t)
	for log := range 5 {
		testresult.AddFindings(r, testresult.Finding(r, log, 0))
	}
	r.RuleResults = append(r.RuleResults, testresult.SampleRuleResults()...)
	plain := string(testresult.Text(t, page.Options{}, r))
	coloured := string(testresult.Text(t, page.Options{Palette: page.Palette{Enabled: true}}, r))
	if strings.Contains(plain, "\x1b") {
		t.Error("the plain text has escape sequences")
	}
	if coloured == plain || regexp.MustCompile("\x1b\\[[0-9;]*m").ReplaceAllString(coloured, "") != plain {
		t.Errorf("without its colours, this is not the plain text:\n%s", coloured)
	}
}

// Excerpts of large sources are read again at print time. The output must stay safe if a source has
// changed or disappeared by then.
func TestText_ToleratesChangedOrDeletedSources(t *testing.T) {
	large := testresult.BifrostConfig + strings.Repeat(" ", 2<<20)
	files := fstest.MapFS{
		"metadata/nodes_config.json":   {Data: []byte(testresult.NodesConfig)},
		"metadata/bifrost_config.json": {Data: []byte(large)},
	}
	s, err := load.ReadFS("small", files, "metadata/nodes_config.json", "metadata/bifrost_config.json")
	if err != nil {
		t.Fatal(err)
	}
	r := invariant.Check(t, s, nil, analyze.Options{})
	testresult.AddFindings(r, testresult.Finding(r, 0, 0))
	files["metadata/bifrost_config.json"].Data = bytes.Repeat([]byte(testoutput.HostileText), 100)
	testoutput.AssertTerminalSafe(t, testresult.Text(t, page.Options{}, r))
	delete(files, "metadata/bifrost_config.json")
	text := testresult.Text(t, page.Options{ShowAll: true}, r)
	testoutput.AssertTerminalSafe(t, text)
	if !strings.Contains(string(text), "--> metadata/bifrost_config.json") || strings.Contains(string(text), " | ") {
		t.Errorf("got\n%s", text)
	}
}

// setManyFindings replaces the findings of r with n findings of one rule, 16 segments for each log.
func setManyFindings(r *diagnosis.Result, n int) {
	template := testresult.Finding(r, 0, 0)
	r.Findings = make([]lint.Finding, n)
	for i := range r.Findings {
		log, segment := cluster.LogID(i/16), cluster.SegmentIndex(i%16)
		r.Findings[i] = template
		r.Findings[i].Subject = lint.Subject{Log: &log, Segment: &segment, Node: new(cluster.NodeID(4))}
		r.Findings[i].Evidence = slices.Clone(template.Evidence)
		r.Findings[i].Evidence[0].Subject = r.Findings[i].Subject
	}
	r.Problems = analyze.GroupProblems(r.Findings)
}

func TestText_StaysShortWithManyFindings(t *testing.T) {
	r := testresult.Small(t)
	setManyFindings(r, 10_000)
	text := testresult.Text(t, page.Options{}, r)
	if len(text) > 5000 || !bytes.Contains(text, []byte("and 9,996 more nodesets, of logs 0-624")) {
		t.Errorf("%d bytes:\n%.6000s", len(text), text)
	}
}
