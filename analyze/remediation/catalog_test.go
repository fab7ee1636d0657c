package remediation

import "testing"

// Every action has a unique id and a phase, and the catalog lists the actions in the order in which
// they appear in a plan.
func TestCatalog_IsOrderedByPhase(t *testing.T) {
	previous := phasePreserve
	for i, a := range catalog {
		if a.phase < previous {
			t.Errorf("action %s has phase %d, but follows an action of phase %d", a.id, a.phase, previous)
		}
		if catalogIndex[a.id] != i {
			t.Errorf("action %s is listed twice", a.id)
		}
		previous = a.phase
	}
	for fault, id := range actionByFault {
		if _, listed := catalogIndex[id]; !listed {
			t.Errorf("action %s for fault %s is not in the catalog", id, fault)
		}
	}
}
