package whatif

import (
	"regexp"
	"slices"
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/evidence"
)

// A sealed segment lists the removed N5, and the trim needs a restart of each worker. With N3 down,
// the restart of N2 would also end the metadata quorum.
func TestUngatedRestart_OutageComesFirst(t *testing.T) {
	capture := given.Cluster(t, given.Removed(5), given.SealedOn(1, 2, 5), given.Down(3), given.NoRepository,
		given.Capture(func(c *evidence.Capture) { c.Live.Settings = slices.Delete(c.Live.Settings, 2, 3) }))
	result, err := NewWhatIf("", capture, invariant.IdleRules(), []string{"N2"})
	if err != nil {
		t.Fatal(err)
	}
	if result.Obstacle != health.PredictedOutage {
		t.Errorf("Obstacle = %q, want %q", result.Obstacle, health.PredictedOutage)
	}
	if result.UngatedStep < 2 {
		t.Fatalf("UngatedStep = %d, want a step after the start of N3 in %v", result.UngatedStep, result.Steps)
	}
	want := regexp.MustCompile(`N3 is still down, a restart causes an outage.*whatif`)
	if got := result.Steps[result.UngatedStep-1].Warning.String(); !want.MatchString(got) {
		t.Errorf("the step warns %q, want a match for %q", got, want)
	}
}
