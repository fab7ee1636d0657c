package evidence

import (
	"fmt"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// HasPastedEvidence reports whether pasted restatectl output gives the rules something to check.
func (c *Capture) HasPastedEvidence() bool {
	return c.hasPastedNodesets() || len(c.Pasted.NodesWithLostData()) > 0
}

// ReportedDown returns one observation for each node that some observation shows as offline or
// dead, and none as running. The result keeps the order of the observations, which are not yet
// sorted when Reader.Identify asks.
func (c *Capture) ReportedDown() (down Observations) {
	for _, own := range lists.GroupBy(c.Observations, func(o Observation) cluster.NodeID { return o.Target.ID }) {
		i := slices.IndexFunc(own, func(o Observation) bool { return o.State == Offline || o.State == Dead })
		if i >= 0 && own[i].Target.ID != 0 && !slices.ContainsFunc(own, showsRunning) {
			down = append(down, own[i])
		}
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

// ReadNearbyNodeList reads source, a NodeListFile in a folder below the capture. It may be a note
// of any age, so it adds nothing to the capture, and only shows whether the capture is outdated.
func (r *Reader) ReadNearbyNodeList(source *text.Source) {
	separate := NewReader("")
	separate.ReadFile(source, false)
	if tables := separate.capture.Pasted; tables != nil {
		r.nearbyTables = append(r.nearbyTables, tables)
	}
}

// recordNewerNodeTables calls recordNewerNodeTable for the tables in and near the capture. The
// capture script records a change during its run itself.
func (r *Reader) recordNewerNodeTables() {
	c := r.capture
	if c.Nodes == nil {
		return
	}
	if c.Pasted != nil && c.Record == nil {
		c.recordNewerNodeTable(c.Pasted)
	}
	for _, tables := range r.nearbyTables {
		c.recordNewerNodeTable(tables)
	}
}

// recordNewerNodeTable adds a gap if tables are newer than the nodes configuration, and show that
// one of its nodes has since been removed or disabled. The document takes precedence over the
// tables, so a check would otherwise pass the cluster as it was before.
func (c *Capture) recordNewerNodeTable(tables *pasted.Output) {
	version, source := tables.NodesVersion()
	if version <= uint64(c.Nodes.Document.Version) {
		return
	}
	gone := c.Nodes.Registered(func(node *snapshots.Node) bool {
		return tables.Presence(node.ID).IsAbsent() && !c.Presence(node.ID).IsAbsent()
	})
	if len(gone) == 0 {
		return
	}
	gap := documents.SkippedInput(source.Name, fmt.Sprintf(
		"it is newer than %v (v%d, not v%d), and shows that %v is absent: export both documents again",
		c.Nodes.Document.Source.Name, version, c.Nodes.Document.Version, gone[0]))
	gap.MayBeCapture = true
	c.Gaps = append(c.Gaps, gap)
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
