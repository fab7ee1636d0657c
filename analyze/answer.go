package analyze

import (
	"cmp"
	"slices"

	"restate-lint/analyze/timeline"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

const toolName = "restate-lint"

// A Heading says what an answer is about.
type Heading struct {
	SchemaVersion int            `json:"schema_version"`
	Tool          Tool           `json:"tool"`
	Name          text.Untrusted `json:"name"`
	ClusterName   text.Untrusted `json:"cluster_name"`

	// Inventory is for people.
	Inventory Inventory `json:"-"`
}

// NewHeading is that of an answer about a capture.
func NewHeading(version string, s *snapshots.Snapshot) Heading {
	return Heading{
		SchemaVersion: SchemaVersion,
		Tool:          Tool{Name: toolName, Version: version},
		Name:          s.Name,
		ClusterName:   s.ClusterName(),
		Inventory:     inventory(s),
	}
}

// An UndecidedPart is a part of an answer that lacks evidence. That is not the same as nothing being wrong there.
type UndecidedPart struct {
	// Part is the field that is null or incomplete: "segments", "partitions", "metadata", …
	Part string `json:"part"`
	// Missing are the documents that were not captured as a whole.
	Missing []documents.Kind `json:"missing"`
	Reason  string           `json:"reason"`
}

type UndecidedParts []UndecidedPart

func (parts *UndecidedParts) Add(part, reason string, missing ...documents.Kind) {
	*parts = append(*parts, UndecidedPart{Part: part, Missing: OrEmpty(missing), Reason: reason})
}

// GapsOf lists what a capture lacks.
func GapsOf(s *snapshots.Snapshot) []Gap {
	gaps := make([]Gap, len(s.Gaps))
	for i, gap := range s.Gaps {
		gaps[i] = Gap{Kind: gap.Key, Source: gap.Source, Reason: gap.Reason, Null: gap.Null, Damaged: gap.Damaged, Cause: gap.Cause}
	}
	slices.SortStableFunc(gaps, func(a, b Gap) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Source, b.Source)) })
	return gaps
}

func documentsOf(s *snapshots.Snapshot) []Document {
	documents := make([]Document, len(s.Documents))
	for i, d := range s.Documents {
		documents[i] = Document{Kind: d.Key(), Source: d.Source.Name, Bytes: d.Source.Size, Version: uint32(d.Version)}
	}
	return documents
}

func inventory(s *snapshots.Snapshot) Inventory {
	counts := Inventory{Nodes: -1, Logs: -1, Partitions: -1}
	if s.Nodes != nil {
		counts.Nodes = s.Nodes.Len()
		for node := range s.Nodes.All() {
			switch {
			case node.Removed:
				counts.Removed++
			case node.Unreadable:
			case node.Release.IsZero():
				counts.ReleasesUnknown = true
			default:
				counts.Releases = append(counts.Releases, node.Release)
			}
		}
		slices.SortFunc(counts.Releases, cluster.Release.Compare)
		counts.Releases = slices.Compact(counts.Releases)
	}
	if s.Logs != nil {
		counts.Logs = s.Logs.Len()
	}
	if s.Partitions != nil {
		counts.Partitions = cmp.Or(s.Partitions.Len(), int(min(s.Partitions.Count, 1<<16)))
	}
	return counts
}

func truth(b bool) int {
	if b {
		return 1
	}
	return 0
}

func OrEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// TimelineReport is a timeline as programs get it.
type TimelineReport struct {
	SchemaVersion int  `json:"schema_version"`
	Tool          Tool `json:"tool"`
	*timeline.Timeline
}

// NewHappened says who made a timeline.
func NewHappened(version string, t *timeline.Timeline) *TimelineReport {
	return &TimelineReport{SchemaVersion, Tool{Name: toolName, Version: version}, t}
}
