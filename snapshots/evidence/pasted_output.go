package evidence

import (
	"slices"

	"restate-lint/snapshots"
)

// HasPastedEvidence reports whether pasted restatectl output gives the rules something to check.
func (c *Capture) HasPastedEvidence() bool {
	return c.hasPastedNodesets() || len(c.Pasted.NodesWithLostData()) > 0
}

// ReportedDown returns one observation for each node that some observation shows as offline or
// dead, and none as running. The result is sorted by node.
func (c *Capture) ReportedDown() (down Observations) {
	for rest := c.Observations; len(rest) > 0; {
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
func (c *Capture) hasPastedNodesets() bool {
	if c.Pasted == nil {
		return false
	}
	return c.Logs != nil || len(c.Pasted.Loglets()) > 0
}

// setPartialMetadata makes the facts in c.Pasted available to the nodeset rules.
func (c *Capture) setPartialMetadata() {
	if c.Pasted == nil {
		return
	}
	c.Partial = &snapshots.PartialMetadata{
		Loglets:       c.Pasted.Loglets(),
		Presence:      c.Pasted.Presence,
		HasAllNodes:   c.Pasted.HasAllNodes(),
		LacksNodesets: c.Pasted.LacksNodesets || c.Pasted.OmitsOlderSegments(),
	}
}
