package snapshots

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
)

// HasPastedEvidence reports whether pasted restatectl output gives the rules something to check.
func (s *Snapshot) HasPastedEvidence() bool {
	return s.hasPastedNodesets() || len(s.Pasted.NodesWithLostData()) > 0
}

// ReportedDown returns one observation for each node that some observation shows as offline or
// dead, and none as running. The result is sorted by node.
func (s *Snapshot) ReportedDown() (down Observations) {
	for rest := s.Observations; len(rest) > 0; {
		own := rest.ForTarget(rest[0].Target.ID)
		i := slices.IndexFunc(own, func(o Observation) bool { return o.State == Offline || o.State == Dead })
		if i >= 0 && own[i].Target.ID != 0 && !slices.ContainsFunc(own, func(o Observation) bool { return o.State.IsRunning() }) {
			down = append(down, own[i])
		}
		rest = rest[len(own):]
	}
	return down
}

// hasPastedNodesets reports whether nodesets can be checked or described with the help of pasted
// restatectl output.
func (s *Snapshot) hasPastedNodesets() bool {
	return s.Pasted != nil && (s.Logs != nil || len(s.Pasted.Loglets()) > 0)
}

// PastedLoglets returns the loglets to check against Presence. They come from the log metadata if
// that was captured, and otherwise from the pasted output. The result is nil if s.Pasted is nil.
func (s *Snapshot) PastedLoglets() (loglets []*pasted.Loglet) {
	if s.Pasted == nil {
		return nil
	} else if s.Logs == nil {
		return s.Pasted.Loglets()
	}
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			if placement := segment.Placement; placement != nil {
				loglets = append(loglets, &pasted.Loglet{
					ID: cluster.NewLogletID(log.ID, segment.Index), Sealed: !log.IsOpen(i), Sequencer: segment.Sequencer,
					Replication: placement.Replication, Nodeset: placement.Nodeset, Pos: log.MemberPos(i, 0),
				})
			}
		}
	}
	return loglets
}

// Presence returns the relation of the node id to the nodes configuration. It uses the pasted
// output only if the captured nodes configuration does not decide the question.
func (s *Snapshot) Presence(id cluster.NodeID) pasted.Presence {
	switch class := s.Nodes.Class(id); {
	case class == cluster.Registered:
		return pasted.Registered
	case s.IsFromCache(documents.NodesConfig) && s.IsFullyCaptured(documents.NodesConfig):
		return pasted.RemovedOrUnknown // the table nodes omits tombstones
	case class == cluster.Removed:
		return pasted.Removed
	case class == cluster.Unknown && s.IsFullyCaptured(documents.NodesConfig):
		return pasted.Unknown
	case s.Pasted != nil:
		return s.Pasted.Presence(id)
	}
	return pasted.Unverified
}
