package format_test

import (
	"bytes"
	"io"
	"regexp"
	"testing"
	"testing/fstest"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"restate-lint/analyze"
	"restate-lint/analyze/capturediff"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// A jsonAnswerCase pairs a command's JSON output with its schema file. write returns an error if
// the capture lacks the documents that the command needs.
type jsonAnswerCase struct {
	name   string
	schema string
	write  func(io.Writer, *evidence.Capture) error
}

var jsonAnswerCases = []jsonAnswerCase{
	{"whatif", "whatif.schema.json", func(w io.Writer, s *evidence.Capture) error {
		a, err := whatif.NewWhatIf("1.2.3", s, rules.All(), []string{"N1"})
		if err != nil {
			return err
		}
		return writeAnswerJSON(w, whatif.Printable(a))
	}},
	{"survey", "survey.schema.json", func(w io.Writer, s *evidence.Capture) error {
		a, err := whatif.NewFailureSurvey("1.2.3", s, rules.All(), nil)
		if err != nil {
			return err
		}
		return writeAnswerJSON(w, whatif.PrintableSurvey(a))
	}},
	{"replication", "replication.schema.json", func(w io.Writer, s *evidence.Capture) error {
		a, err := whatif.NewReplicationReport("1.2.3", s, cluster.Replication{Node: 2, Zone: 2}, []string{"N1"})
		if err != nil {
			return err
		}
		return writeAnswerJSON(w, whatif.PrintableReplication(a))
	}},
	{"diff", "diff.schema.json", func(w io.Writer, s *evidence.Capture) error {
		before, err := load.Open(testpath.Captures("exports/removed-node-1.7.12/0-before"))
		if err != nil {
			return err
		}
		check := func(s *evidence.Capture) *diagnosis.Result {
			return diagnosis.Check(s, rules.All(), analyze.Options{})
		}
		return writeAnswerJSON(w, capturediff.Printable(capturediff.NewDiff("1.2.3", check(before), check(s))))
	}},
	{"removable", "removable.schema.json", func(w io.Writer, s *evidence.Capture) error {
		a, err := whatif.NewRemovalReport("1.2.3", s, nil)
		if err != nil {
			return err
		}
		return writeAnswerJSON(w, whatif.PrintableRemoval(a, true))
	}},
	{"removable nodes", "removable.schema.json", func(w io.Writer, s *evidence.Capture) error {
		words := []string{"N1"}
		if s.Nodes.Get(2) != nil {
			words = append(words, "N2")
		}
		a, err := whatif.NewRemovalReport("1.2.3", s, words)
		if err != nil {
			return err
		}
		return writeAnswerJSON(w, whatif.PrintableRemoval(a, false))
	}},
}

func (a jsonAnswerCase) assertMatchesSchema(t *testing.T, schema *jsonschema.Schema, s *evidence.Capture) {
	t.Helper()
	var out bytes.Buffer
	if err := a.write(&out, s); err != nil {
		t.Fatalf("%s: %v", a.name, err)
	}
	assertValidJSON(t, schema, out.Bytes())
}

func TestAnswerJSON_MatchesSchemaForEveryCapture(t *testing.T) {
	for _, a := range jsonAnswerCases {
		schema := loadSchema(t, a.schema)
		forEachCapture(t, func(t *testing.T, s *evidence.Capture) { a.assertMatchesSchema(t, schema, s) })
	}
}

// The output must match its schema when documents are missing or an entry of the nodes
// configuration is unreadable.
func TestAnswerJSON_MatchesSchemaWithMissingEvidence(t *testing.T) {
	const nodes = `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[[1,{"Node":{"name":"n1","current_generation":[1,1],"address":"http://n1/","roles":["log-server","worker","metadata-server"],"log_server_config":{"storage_state":"read-write"}}}],[2,"Tombstone"],[3,ENTRY]]}`
	const logs = `{"version":1,"logs":[[0,{"chain":[[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,\"sequencer\":\"N1:1\",\"replication\":{\"node\":2},\"nodeset\":[1,2,3,7]}"}]]}]]}`
	readable := regexp.MustCompile("ENTRY").ReplaceAllString(nodes, `"Tombstone"`)
	unreadable := regexp.MustCompile("ENTRY").ReplaceAllString(nodes, `{"Witness":{}}`)
	for _, a := range jsonAnswerCases {
		schema := loadSchema(t, a.schema)
		for _, texts := range [][]string{{readable}, {readable, logs}, {unreadable}, {unreadable, logs}} {
			if texts[0] == unreadable && (a.name == "survey" || a.name == "replication") {
				continue // these commands return an error for an unreadable node entry
			}
			files := fstest.MapFS{"nodes_config.json": {Data: []byte(texts[0])}}
			names := []string{"nodes_config.json"}
			if len(texts) > 1 {
				files["bifrost_config.json"] = &fstest.MapFile{Data: []byte(texts[1])}
				names = append(names, "bifrost_config.json")
			}
			s, _ := load.ReadFS("case", files, names...)
			a.assertMatchesSchema(t, schema, s)
		}
	}
}
