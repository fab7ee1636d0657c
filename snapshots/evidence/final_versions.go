package evidence

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// FinalVersion returns the version of a document that the store held after all SQL queries had
// ended, or 0 if it lacked the key. reread is false if the capture did not read the version again.
// The receiver may be nil.
func (m *CaptureRecord) FinalVersion(key string) (version cluster.Version, reread bool) {
	if m != nil {
		version, reread = m.finalVersions[key]
	}
	return version, reread
}

// IsFinalVersionLost reports whether the capture tried to read the version of the document key
// again at its end, and got none. The receiver may be nil.
func (m *CaptureRecord) IsFinalVersionLost(key string) bool {
	return m != nil && slices.Contains(m.failedRereads, key)
}

// ChangedDuringCapture reports whether the store held a newer version of a document at the end of
// the capture than the captured one. A difference between that document and the other evidence is
// then no fault of the cluster.
func (s *Capture) ChangedDuringCapture(kind documents.Kind) bool {
	d := s.Document(kind)
	final, reread := s.Record.FinalVersion(string(kind))
	return reread && d != nil && final > d.Version
}

// nodesAfterChange returns the nodes in the queried node's copy of the nodes configuration, if that
// document changed during the capture.
func (s *Capture) nodesAfterChange() (ids []cluster.NodeID) {
	if s.Live == nil || !s.ChangedDuringCapture(documents.NodesConfig) {
		return nil
	}
	for i := range s.Live.Nodes {
		ids = append(ids, s.Live.Nodes[i].ID)
	}
	return ids
}
