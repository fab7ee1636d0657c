package analyze

import (
	"cmp"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
)

// A Coverage says what was read from loose files, and what the nodeset check lacks.
type Coverage struct {
	// Inputs lists the loose files with their contents. It is nil for other captures.
	Inputs []snapshots.Input `json:"inputs,omitempty"`
	// Nodesets says which nodesets were checked without the documents in Missing. It is "" if
	// Missing is empty.
	Nodesets NodesetCoverage `json:"nodesets,omitempty"`
	// Missing lists the documents to export next. It is empty for a capture that was taken by the
	// script or copied from a store, because its gaps explain why a document is missing.
	Missing []MissingExport `json:"missing,omitempty"`
	// Inconclusive is set if the absence of findings means nothing: no nodeset was checked, a pasted
	// table is incomplete, or nodes are down and the effect is unknown.
	Inconclusive bool `json:"inconclusive,omitempty"`
	// NextCaptureFile is set if an input has the default name of a capture. See Result.CaptureFile.
	NextCaptureFile string `json:"next_capture_file,omitempty"`
}

const defaultCaptureFile = "capture.tar"

// CaptureFile returns a name under which a new capture can be saved without overwriting an input.
func (r *Result) CaptureFile() string { return cmp.Or(r.Coverage.NextCaptureFile, defaultCaptureFile) }

// A NodesetCoverage says which nodesets were compared with the nodes.
type NodesetCoverage string

// The coverages of a capture that lacks the nodes configuration or the log metadata.
const (
	NoNodesets NodesetCoverage = "none"
	// PastedNodesets means that pasted tables stood in for the missing documents.
	PastedNodesets NodesetCoverage = "pasted"
)

// A MissingExport is a document that the nodeset check needs.
type MissingExport struct {
	Kind documents.Kind `json:"kind"`
	// File is a name under which the document can be saved without overwriting an input.
	File string `json:"file"`
}

// IsPartialExport reports whether the capture consists of exported documents or pasted output, and
// lacks the nodes configuration or the log metadata.
func (r *Result) IsPartialExport() bool { return len(r.Coverage.Missing) > 0 }

func newCoverage(s *snapshots.Snapshot) Coverage {
	c := Coverage{Inputs: s.Inputs}
	if name := s.OutputFileName(defaultCaptureFile); name != defaultCaptureFile {
		c.NextCaptureFile = name
	}
	if !isManualExport(s) || s.Nodes != nil && s.Logs != nil {
		return c
	}
	loglets, verified, unverified := s.PastedLoglets(), false, false
	for _, loglet := range loglets {
		for _, id := range loglet.Nodeset {
			isKnown := s.Presence(id) != pasted.Unverified
			verified, unverified = verified || isKnown, unverified || !isKnown
		}
	}
	c.Nodesets = NoNodesets
	if verified {
		c.Nodesets = PastedNodesets
	}
	c.Inconclusive = !verified || unverified || s.Logs == nil && s.Pasted.LacksNodesets || len(s.ReportedDown()) > 0
	addMissing := func(kind documents.Kind) {
		c.Missing = append(c.Missing, MissingExport{kind, s.OutputFileName(string(kind) + ".json")})
	}
	// If nothing was checked, name only the document for which no table stands in.
	if s.Logs == nil && (verified || len(loglets) == 0) {
		addMissing(documents.BifrostConfig)
	}
	if s.Nodes == nil && (verified || !s.Pasted.HasAllNodes()) || len(c.Missing) == 0 {
		addMissing(documents.NodesConfig)
	}
	return c
}

// isManualExport reports whether s describes a cluster, and consists of loose files or of a
// directory with documents or pasted output.
func isManualExport(s *snapshots.Snapshot) bool {
	switch {
	case s.Manifest != nil || len(s.Stores) > 0 || s.HasOnlySettings() || s.NoResponseReason() != "":
		return false
	case len(s.Inputs) > 0:
		return true
	}
	hasDocument := slices.ContainsFunc(s.Documents, func(d *documents.Document) bool { return d.Kind.IsStored() })
	return s.Live == nil && (s.Pasted != nil || hasDocument)
}

// verdict returns the verdict on a partial export that shows no problem. It is never an all-clear.
func (c Coverage) verdict() Verdict {
	v := newVerdict(NotCheckedLabel, "nodesets need both nodes_config and bifrost_config")
	if c.Nodesets == PastedNodesets && c.Inconclusive {
		v = newVerdict(NotCheckedLabel, "the pasted output is incomplete, or shows nodes that are down")
	} else if c.Nodesets == PastedNodesets {
		v = newVerdict("PARTLY CHECKED", "the nodesets that were read reference only registered nodes")
	}
	v.Severity = lint.Note
	return v
}
