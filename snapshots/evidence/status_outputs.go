package evidence

import (
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// A StatusOutput is what one run of a restatectl command, such as `status`, shows of the liveness
// of the nodes.
type StatusOutput struct {
	Command pasted.Command
	// Rows has at least one observation, in the order of the text.
	Rows []Observation

	rowByNode    map[cluster.NodeID]int // index of the first row of each node
	nodesVersion uint64                 // 0 if unknown
}

// Pos returns the position of the first row.
func (o *StatusOutput) Pos() text.Position { return o.Rows[0].Pos() }

// Source returns the text that contains the output.
func (o *StatusOutput) Source() *text.Source { return o.Rows[0].document.Source }

// A StatusConflict is a set of outputs of one command that cannot be from the same moment. The
// observations in Discarded are not among those of the capture.
type StatusConflict struct {
	Kept      *StatusOutput
	Discarded []*StatusOutput
}

// statusCommands are the commands that contact every node, or every metadata server.
var statusCommands = []pasted.Command{pasted.Status, pasted.NodesList, pasted.MetadataServers}

// addStatusRows assigns rows, the observations in table, to the output that they belong to.
func (c *Capture) addStatusRows(table *pasted.Table, rows []Observation) {
	if len(rows) == 0 || !slices.Contains(statusCommands, table.Command) {
		return
	}
	if n := len(c.statusOutputs); n == 0 || !c.statusOutputs[n-1].continuesWith(table, rows) {
		c.statusOutputs = append(c.statusOutputs, &StatusOutput{
			Command: table.Command, nodesVersion: table.NodesVersion, rowByNode: make(map[cluster.NodeID]int),
		})
	}
	output := c.statusOutputs[len(c.statusOutputs)-1]
	for _, row := range rows {
		if !output.hasNodeOf(row) {
			output.rowByNode[row.Target.ID] = len(output.Rows)
		}
		output.Rows = append(output.Rows, row)
	}
}

// continuesWith reports whether table, which follows o and has the given rows, is a part of o. One
// output lists each node once, and may then give the reasons why some did not respond.
func (o *StatusOutput) continuesWith(table *pasted.Table, rows []Observation) bool {
	if table.Source != o.Source() {
		return false
	}
	if slices.Contains(table.Columns, reasonColumn) {
		return o.Command != pasted.Status
	}
	return table.Command == o.Command && !slices.ContainsFunc(rows, o.hasNodeOf)
}

func (o *StatusOutput) hasNodeOf(row Observation) bool { return o.rowOf(row.Target.ID) != nil }

// rowOf returns the first row of node id, or nil.
func (o *StatusOutput) rowOf(id cluster.NodeID) *Observation {
	if i, ok := o.rowByNode[id]; ok {
		return &o.Rows[i]
	}
	return nil
}

// discardOtherMoments chooses one output of each command, and moves those that contradict it from
// the observations to StatusConflicts. Together they would show a node that stopped in between as
// responding intermittently.
func (c *Capture) discardOtherMoments() {
	isDiscarded := make(map[rowRef]bool)
	for _, outputs := range lists.GroupBy(c.statusOutputs, func(o *StatusOutput) pasted.Command { return o.Command }) {
		kept := slices.MaxFunc(outputs, c.compareStatusOutputs)
		discarded := lists.Filter(outputs, func(o *StatusOutput) bool { return o != kept && o.contradicts(kept) })
		if len(discarded) > 0 {
			c.StatusConflicts = append(c.StatusConflicts, StatusConflict{Kept: kept, Discarded: discarded})
		}
		for _, output := range discarded {
			for _, row := range output.Rows {
				isDiscarded[row.rowRef] = true
			}
		}
	}
	c.statusOutputs = nil
	c.Observations = slices.DeleteFunc(c.Observations, func(o Observation) bool { return isDiscarded[o.rowRef] })
}

// contradicts reports whether a node stopped, started or restarted between o and other.
func (o *StatusOutput) contradicts(other *StatusOutput) bool {
	for id := range o.rowByNode {
		own, others := o.rowOf(id), other.rowOf(id)
		if others == nil {
			continue
		}
		hasRestarted := compareKnown(own.Target.Generation, others.Target.Generation) != 0
		if hasRestarted || (own.State == Offline) != (others.State == Offline) {
			return true
		}
	}
	return false
}

// compareStatusOutputs returns a positive number if a is preferred to b. The output that the capture
// script saved is from the moment of the other evidence. Otherwise the later one is preferred, and
// if the order is unknown, the one that shows a node as down.
func (c *Capture) compareStatusOutputs(a, b *StatusOutput) int {
	var byGeneration, byUptime, byOffset, byFailures int
	for _, row := range a.Rows {
		if other := b.rowOf(row.Target.ID); other != nil {
			byGeneration += compareKnown(row.Target.Generation, other.Target.Generation)
			byUptime += compareKnown(row.Uptime, other.Uptime)
			byFailures += boolToInt(row.State == Offline) - boolToInt(other.State == Offline)
		}
	}
	if a.Source() == b.Source() {
		byOffset = cmp.Compare(a.Rows[0].offset, b.Rows[0].offset)
	}
	byOrigin := boolToInt(c.isFromScript(a)) - boolToInt(c.isFromScript(b))
	return cmp.Or(byOrigin, compareKnown(a.nodesVersion, b.nodesVersion), byGeneration, byUptime, byOffset, byFailures)
}

func (c *Capture) isFromScript(output *StatusOutput) bool {
	return c.Record != nil && documents.TextFileKind(string(output.Source().Name)) == documents.StatusOutput
}

// compareKnown is like cmp.Compare, but returns 0 if a or b is zero, which stands for unknown.
func compareKnown[T ~uint32 | ~uint64 | ~int64](a, b T) int {
	if a == 0 || b == 0 {
		return 0
	}
	return cmp.Compare(a, b)
}
