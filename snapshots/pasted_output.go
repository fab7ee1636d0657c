package snapshots

import (
	"bytes"
	"cmp"
	"path"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
)

// readPasted adds the facts in content, the text of f, to Snapshot.Pasted. It reports whether f has
// any and needs no further reading, which it does if a JSON document was pasted along with them.
func (r *Reader) readPasted(f *inputFile, content []byte) (done bool) {
	if s := r.snapshot; s.Nodes != nil && s.Logs != nil && path.Base(path.Dir(string(f.Name))) == "restatectl" && pasted.Resembles(content) {
		return !bytes.Contains(content, []byte("\n{")) // the documents have all of its facts
	}
	output := cmp.Or(r.snapshot.Pasted, new(pasted.Output))
	wasTruncated := output.Truncated
	if !output.Read(f.Source, content) {
		return false
	}
	r.snapshot.Pasted = output
	if output.Truncated && !wasTruncated {
		r.addFileGap(f, "too many loglets or nodes for pasted text: export the metadata as JSON")
	}
	return !bytes.Contains(content, []byte("\n{"))
}

// HasPastedNodesets reports whether nodesets can be checked or described with the help of pasted
// restatectl output.
func (s *Snapshot) HasPastedNodesets() bool {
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
