package format_test

import (
	"log"
	"os"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules/nodesets"
	"restate-lint/snapshots/load"
)

// This example checks a capture with the nodeset rules and prints the report as text.
func Example() {
	snapshot, err := load.Open(testpath.Captures("exports/zone-aware-1.7.12/0-healthy/metadata"))
	if err != nil {
		log.Fatal(err)
	}
	result := diagnosis.Check(snapshot, nodesets.Rules, analyze.Options{})

	textFormat := format.Formats()[0]
	if err := format.Prepare(result, textFormat); err != nil {
		log.Fatal(err)
	}
	printer := textFormat.NewPrinter(os.Stdout, format.Options{})
	if err := printer.Result(result); err != nil {
		log.Fatal(err)
	}
	var total report.Tally
	total.Add(&result.Result)
	if err := printer.End(&total); err != nil {
		log.Fatal(err)
	}
	// Output:
	// cap-zone-aware-1-7-12 · Restate 1.7.12 · 6 nodes, 3 logs, 3 partitions
	// NO PROBLEMS FOUND in the metadata.
	// Checked the metadata only (6 nodesets). For live state, run on a node: restate-lint capture | sh | restate-lint check -
}
