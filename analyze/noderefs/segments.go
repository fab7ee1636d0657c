package noderefs

import (
	"slices"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// An Age says what a segment is still good for. Several can be joined with |.
type Age uint8

// The ages. Nobody needs a trimmed segment: captured log servers show that it lies below the trim point, and the next trim drops it.
const (
	Open Age = 1 << iota
	Sealed
	Trimmed
	Untrimmed = Open | Sealed
)

// A Segment is one of some log, by its place in the chain.
type Segment struct {
	Log   *snapshots.Log
	Place int
	Age   Age
}

// At is the i-th segment of a log that was trimmed up to some point.
func At(log *snapshots.Log, i int, trimmed snapshots.TrimPoint) Segment {
	switch {
	case log.Open(i):
		return Segment{log, i, Open}
	case trimmed.LSN > 0 && i+1 < len(log.Segments) && trimmed.LSN >= log.Segments[i+1].BaseLSN-1:
		return Segment{log, i, Trimmed}
	}
	return Segment{log, i, Sealed}
}

// Get returns what the chain says of the segment.
func (s Segment) Get() *snapshots.Segment { return &s.Log.Segments[s.Place] }

// ID is the loglet id that its place in the chain implies.
func (s Segment) ID() cluster.LogletID { return cluster.NewLogletID(s.Log.ID, s.Get().Index) }

// String is "0_1".
func (s Segment) String() string { return s.ID().String() }

// MemberAt is where its nodeset has a node.
func (s Segment) MemberAt(id cluster.NodeID) text.Position {
	return s.Log.MemberAt(s.Place, slices.Index(s.Get().Placement.Nodeset, id))
}

// Segments are in the order of their logs and chains.
type Segments []Segment

// Only returns those of some ages.
func (list Segments) Only(ages Age) (only Segments) {
	for _, s := range list {
		if s.Age&ages != 0 {
			only = append(only, s)
		}
	}
	return only
}

// IDs are those of their loglets.
func (list Segments) IDs() (ids []cluster.LogletID) {
	for _, s := range list {
		ids = append(ids, s.ID())
	}
	return ids
}

// Logs are their logs, in ascending order.
func (list Segments) Logs() (logs []cluster.LogID) {
	for _, s := range list {
		logs = appendOnce(logs, s.Log.ID)
	}
	slices.Sort(logs)
	return slices.Compact(logs)
}

// appendOnce does not repeat the last element: a damaged list can name a node twice.
func appendOnce[T comparable](list []T, element T) []T {
	if len(list) > 0 && list[len(list)-1] == element {
		return list
	}
	return append(list, element)
}
