package planner

import (
	"strings"
	"testing"

	"restate-lint/internal/testing/given"
)

// A peer refuses N5 as shut down.
func TestSuspectReturnedIDs_ObeysRestartBans(t *testing.T) {
	refused := func(m *model) { m.status.Evidence().Node(5).RefusedAsShutDown = true }
	for name, test := range map[string]struct {
		fact        given.Fact
		change      change
		wantRestart bool
	}{
		"refused":                        {nil, refused, true},
		"not refused":                    {nil, nil, false},
		"the log needs its sequencer":    {given.Removed(3), refused, false},
		"the node would not start again": {nil, both(refused, advised(unrepairable(5))), false},
	} {
		t.Run(name, func(t *testing.T) {
			text := modelOf(t, test.fact, test.change).suspectReturnedIDs(nodeList{5}).String()
			if got := strings.Contains(text, "restart N5"); got != test.wantRestart {
				t.Errorf("suspectReturnedIDs(N5) = %q, want a restart: %t", text, test.wantRestart)
			}
		})
	}
}
