package capturediff_test

import (
	"slices"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/internal/postmortem/capturediff"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
)

func TestJSON_MatchesSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "diff.schema.json")
	before := diagnosis.Check(testcapture.Open(t, "exports/removed-node-1.7.12/0-before"), rules.All(), analyze.Options{})
	check := func(t *testing.T, capture *evidence.Capture) {
		after := diagnosis.Check(capture, rules.All(), analyze.Options{})
		testoutput.AssertValidAnswer(t, schema, capturediff.Printable(capturediff.NewDiff("1", before, after)))
	}
	testcapture.ForEachExport(t, check)
	for _, capture := range slices.Concat(testcapture.Sparse(`"Tombstone"`), testcapture.Sparse(`{"Witness":{}}`)) {
		check(t, capture)
	}
}
