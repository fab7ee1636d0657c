package evidence

import "restate-lint/snapshots/cluster"

// HasAdvanced reports whether the progress samples of any observer show that the replica of
// partition id on node has applied a record, or has started, between two samples.
func (c *Capture) HasAdvanced(id cluster.PartitionID, node cluster.NodeID) bool {
	if c.Progress == nil {
		return false
	}
	replica := replicaID{id, node}
	for _, samples := range c.Progress.series {
		earlier, last := lastPair(samples)
		if earlier != nil && earlier.replicas != nil && last.replicas[replica].applied > earlier.replicas[replica].applied {
			return true
		}
	}
	return false
}
