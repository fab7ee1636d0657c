package whatif

import (
	"testing"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/given"
	"restate-lint/internal/testing/invariant"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text"
)

// No rule runs here, so the answers hold whatever is suppressed or switched off.
func TestWhatIf_SharedAddress_Decisions(t *testing.T) {
	addresses := func(ofN4, ofN5 text.Untrusted) given.Fact {
		return given.All(given.OnlyMetadata, given.Capture(func(c *evidence.Capture) {
			c.Nodes.Get(4).Address, c.Nodes.Get(5).Address = ofN4, ofN5
		}))
	}
	for name, row := range map[string]struct {
		fact given.Fact
		want health.Answer
	}{
		"two ports of one host":          {addresses("http://a:1/", "http://a:2/"), health.Yes},
		"one address":                    {addresses("http://a:1/", "http://a:1/"), health.Undecided},
		"one address in two spellings":   {addresses("http://a:1/", "https://A:1"), health.Undecided},
		"one path of a Unix socket":      {addresses("unix:/a.sock", "unix:/a.sock"), health.Yes},
		"the old node was removed":       {given.All(given.SameAddress(4, 5), given.Removed(5), given.OnlyMetadata), health.Yes},
		"live state shows which is down": {given.All(drained(5), given.SameAddress(4, 5), given.Down(5)), health.Yes},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := NewWhatIf("", given.Cluster(t, given.AssumedHealthy, row.fact), invariant.IdleRules(), []string{"N3"})
			if err != nil {
				t.Fatal(err)
			}
			if got.Answer != row.want {
				t.Errorf("the answer is %s (%s), want %s", got.Answer, got.Obstacle, row.want)
			}
		})
	}
}
