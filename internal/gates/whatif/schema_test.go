package whatif_test

import (
	"testing"

	"restate-lint/internal/gates/whatif"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

func TestJSON_MatchesSchema(t *testing.T) {
	whatIf := testoutput.LoadSchema(t, "whatif.schema.json")
	survey := testoutput.LoadSchema(t, "survey.schema.json")
	replication := testoutput.LoadSchema(t, "replication.schema.json")

	checkStop := func(t *testing.T, capture *evidence.Capture) {
		testoutput.AssertValidAnswer(t, whatIf, whatif.Printable(must(whatif.NewWhatIf("1", capture, rules.All(), []string{"N1"}))))
	}
	checkAll := func(t *testing.T, capture *evidence.Capture) {
		checkStop(t, capture)
		failures := must(whatif.NewFailureSurvey("1", capture, rules.All(), nil))
		testoutput.AssertValidAnswer(t, survey, whatif.PrintableSurvey(failures))
		change := must(whatif.NewReplicationReport("1", capture, invariant.IdleRules(), cluster.Replication{Node: 2, Zone: 2}, []string{"N1"}))
		testoutput.AssertValidAnswer(t, replication, whatif.PrintableReplication(change))
	}
	testcapture.ForEachExport(t, checkAll)
	for _, capture := range testcapture.Sparse(`"Tombstone"`) {
		checkAll(t, capture)
	}
	for _, capture := range testcapture.Sparse(`{"Witness":{}}`) {
		checkStop(t, capture) // the other answers refuse an unreadable node
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
