package evidence

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// FinalVersion returns the version of a document that the store held after all SQL queries had
// ended, or 0 if it lacked the key. reread is false if the capture did not read the version again.
// The receiver may be nil.
func (rec *CaptureRecord) FinalVersion(key string) (version cluster.Version, reread bool) {
	if rec != nil {
		version, reread = rec.finalVersions[key]
	}
	return version, reread
}

// IsFinalVersionLost reports whether the capture tried to read the version of the document key
// again at its end, and got none. The receiver may be nil.
func (rec *CaptureRecord) IsFinalVersionLost(key string) bool {
	return rec != nil && slices.Contains(rec.failedRereads, key)
}

// ChangedDuringCapture reports whether the store held a newer version of a document at the end of
// the capture than the captured one. A difference between that document and the other evidence is
// then no fault of the cluster.
func (c *Capture) ChangedDuringCapture(kind documents.Kind) bool {
	d := c.Document(kind)
	final, reread := c.Record.FinalVersion(string(kind))
	return reread && d != nil && final > d.Version
}

// nodesAfterChange returns the nodes in the queried node's copy of the nodes configuration, if that
// document changed during the capture.
func (c *Capture) nodesAfterChange() (ids []cluster.NodeID) {
	if c.Live == nil || !c.ChangedDuringCapture(documents.NodesConfig) {
		return nil
	}
	for i := range c.Live.Nodes {
		ids = append(ids, c.Live.Nodes[i].ID)
	}
	return ids
}
