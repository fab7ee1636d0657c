package snapshots

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

// FinalVersion returns the version of a document that the store held after all SQL queries had
// ended, or 0 if it lacked the key. reread is false if the capture did not read the version again.
// The receiver may be nil.
func (m *Manifest) FinalVersion(key string) (version cluster.Version, reread bool) {
	if m != nil {
		version, reread = m.finalVersions[key]
	}
	return version, reread
}

// IsFinalVersionLost reports whether the capture tried to read the version of the document key
// again at its end, and got none. The receiver may be nil.
func (m *Manifest) IsFinalVersionLost(key string) bool {
	return m != nil && slices.Contains(m.failedRereads, key)
}

// ChangedDuringCapture reports whether the store held a newer version of a document at the end of
// the capture than the captured one. A difference between that document and the other evidence is
// then no fault of the cluster.
func (s *Snapshot) ChangedDuringCapture(kind documents.Kind) bool {
	d := s.Document(kind)
	final, reread := s.Manifest.FinalVersion(string(kind))
	return reread && d != nil && final > d.Version
}

// maxJoinedNodes is how many nodes are assumed to register during one capture.
const maxJoinedNodes = 10

// findJoinedNodes records the nodes that registered during the capture: the nodes configuration
// changed, and a node's cached copy lists them.
func (s *Snapshot) findJoinedNodes() {
	if s.Nodes == nil || s.Live == nil || !s.ChangedDuringCapture(documents.NodesConfig) {
		return
	}
	for i := range s.Live.Nodes {
		if id := s.Live.Nodes[i].ID; s.Nodes.Get(id) == nil && len(s.Nodes.joinedSince) < maxJoinedNodes {
			s.Nodes.joinedSince = append(s.Nodes.joinedSince, id)
		}
	}
}
