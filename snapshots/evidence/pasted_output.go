package evidence

import (
	"slices"

	"restate-lint/snapshots"
)

// HasPastedEvidence reports whether pasted restatectl output gives the rules something to check.
func (s *Capture) HasPastedEvidence() bool {
	return s.hasPastedNodesets() || len(s.Pasted.NodesWithLostData()) > 0
}

// ReportedDown returns one observation for each node that some observation shows as offline or
// dead, and none as running. The result is sorted by node.
func (s *Capture) ReportedDown() (down Observations) {
	for rest := s.Observations; len(rest) > 0; {
		own := rest.ForTarget(rest[0].Target.ID)
		i := slices.IndexFunc(own, func(o Observation) bool { return o.State == Offline || o.State == Dead })
		if i >= 0 && own[i].Target.ID != 0 && !slices.ContainsFunc(own, showsRunning) {
			down = append(down, own[i])
		}
		rest = rest[len(own):]
	}
	return down
}

// hasPastedNodesets reports whether nodesets can be checked or described with the help of pasted
// restatectl output.
func (s *Capture) hasPastedNodesets() bool {
	if s.Pasted == nil {
		return false
	}
	return s.Logs != nil || len(s.Pasted.Loglets()) > 0
}

// setPartialMetadata makes the facts in s.Pasted available to the nodeset rules.
func (s *Capture) setPartialMetadata() {
	if s.Pasted == nil {
		return
	}
	s.Partial = &snapshots.PartialMetadata{
		Loglets:       s.Pasted.Loglets(),
		Presence:      s.Pasted.Presence,
		HasAllNodes:   s.Pasted.HasAllNodes(),
		LacksNodesets: s.Pasted.LacksNodesets || s.Pasted.OmitsOlderSegments(),
	}
}
