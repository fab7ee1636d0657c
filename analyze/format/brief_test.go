package format_test

import (
	"bytes"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/analyze/lint"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// A brief check describes only some findings, and must print the same report as a full one.
func TestPrepareBrief_PrintsTheSameReport(t *testing.T) {
	incomplete := 0
	for _, c := range []testcluster.Cluster{
		{Nodes: 3, RemovedNodes: 1},
		{Nodes: 4, RemovedNodes: 2, AbsentNodes: 2, Logs: 24, Segments: 4, SealedEvery: 7},
		{Nodes: 9, RemovedNodes: 1, AbsentNodes: 3, Zones: 3, NodesetSize: 5, Logs: 16, Segments: 8, UnknownNodeSegments: 5},
	} {
		s, err := load.Read("generated", c.FS(), "metadata/nodes_config.json", "metadata/bifrost_config.json")
		if err != nil {
			t.Fatal(err)
		}
		full, brief := analyze.Check(s, rules.All(), analyze.Options{}), analyze.Check(s, rules.All(), analyze.Options{Brief: true})
		if err := format.Prepare(full); err != nil {
			t.Fatal(err)
		}
		if err := format.PrepareBrief(brief); err != nil {
			t.Fatal(err)
		}
		for f := range brief.Unsuppressed {
			if f.Title == "" {
				incomplete++
			}
		}
		for _, f := range format.Formats() {
			for _, options := range []format.TextOptions{{}, {MinSeverity: lint.Error}, {ShowAll: true}} {
				if !format.IsBrief(options, f) {
					continue
				}
				render := func(r *analyze.Result) string {
					var out bytes.Buffer
					if err := printAll(f.NewPrinter(&out, format.Options{Text: options}), analyze.NewReport("", r)); err != nil {
						t.Fatal(err)
					}
					return out.String()
				}
				if got, want := render(brief), render(full); got != want {
					t.Errorf("%+v as %s: the brief check prints\n%s\nand the full one\n%s", c, f.Name, got, want)
				}
			}
		}
	}
	if incomplete < 50 {
		t.Errorf("only %d findings stayed incomplete", incomplete)
	}
}
