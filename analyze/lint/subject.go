package lint

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Subject identifies the part of the cluster that a finding is about. Fields that do not apply
// are nil or empty.
type Subject struct {
	Log     *cluster.LogID
	Segment *cluster.SegmentIndex
	Node    *cluster.NodeID
	// NodeName is the name of Node, such as "restate-3". It is not part of the fingerprint.
	NodeName   text.Untrusted
	Partition  *cluster.PartitionID
	Deployment string
	Document   string // such as "nodes_config"
	// Part distinguishes several findings about one entity, for example by the affected field.
	Part string
}

// Element returns the segment, log or partition that the subject is about, as a range of length 1.
// The unit is empty for any other subject.
func (s *Subject) Element() (Unit, Range) {
	switch {
	case s.Log != nil && s.Segment != nil:
		return SegmentUnit, Range{Log: *s.Log, First: uint32(*s.Segment), Last: uint32(*s.Segment)}
	case s.Log != nil:
		return LogUnit, Range{First: uint32(*s.Log), Last: uint32(*s.Log)}
	case s.Partition != nil:
		return PartitionUnit, Range{First: uint32(*s.Partition), Last: uint32(*s.Partition)}
	}
	return "", Range{}
}

// WithElement returns a copy of s in which the ids of the first element of r are filled in. The
// argument unit tells whether that element is a segment, a log or a partition.
func (s Subject) WithElement(unit Unit, r Range) Subject {
	switch unit {
	case SegmentUnit:
		s.Log, s.Segment = new(r.Log), new(cluster.SegmentIndex(r.First))
	case LogUnit:
		s.Log = new(cluster.LogID(r.First))
	case PartitionUnit:
		s.Partition = new(cluster.PartitionID(r.First))
	}
	return s
}

// WithoutElement returns the subject without its segment, log and partition.
func (s Subject) WithoutElement() Subject {
	s.Log, s.Segment, s.Partition = nil, nil, nil
	return s
}

// CompareSubjects orders subjects by their ids numerically, so segment 2 precedes segment 10.
func CompareSubjects(a, b *Subject) int {
	return cmp.Or(
		comparePointers(a.Log, b.Log),
		comparePointers(a.Segment, b.Segment),
		comparePointers(a.Partition, b.Partition),
		cmp.Compare(a.Deployment, b.Deployment),
		cmp.Compare(a.Document, b.Document),
		comparePointers(a.Node, b.Node),
		cmp.Compare(a.Part, b.Part),
	)
}

// comparePointers compares the values that a and b point to. A nil pointer sorts first.
func comparePointers[T cmp.Ordered](a, b *T) int {
	switch {
	case a == b:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return cmp.Compare(*a, *b)
}

// DisplayName returns the subject as it appears in a sentence: "log 0, segment 2", "partition 3" or
// "N4".
func (s *Subject) DisplayName() string {
	switch {
	case s.Segment != nil && s.Log != nil:
		return fmt.Sprintf("log %d, segment %d", *s.Log, *s.Segment)
	case s.Log != nil:
		return fmt.Sprint("log ", *s.Log)
	case s.Partition != nil:
		return fmt.Sprint("partition ", *s.Partition)
	case s.Node != nil:
		return s.Node.String()
	case s.IsSetting() && s.Part != "":
		return s.Part // the name of a setting or a server
	}
	return s.Key()
}

// A PathElement is one element of a subject's path, such as a log or a segment within it.
type PathElement struct{ Kind, Name string }

// Path returns the parts that make up the subject, from the outermost to the innermost: for example
// a log, a segment of that log, and a node in its nodeset. It is empty for the cluster as a whole.
func (s Subject) Path() []PathElement { return s.appendPath(nil) }

func (s *Subject) appendPath(path []PathElement) []PathElement {
	add := func(kind, name string) {
		if name != "" {
			path = append(path, PathElement{kind, name})
		}
	}
	if s.Log != nil {
		add("log", strconv.FormatUint(uint64(*s.Log), 10))
	}
	if s.Segment != nil {
		add("segment", strconv.FormatUint(uint64(*s.Segment), 10))
	}
	if s.Partition != nil {
		add("partition", strconv.FormatUint(uint64(*s.Partition), 10))
	}
	add("deployment", s.Deployment)
	add("document", s.Document)
	if s.Node != nil {
		add("node", s.Node.String())
	}
	add("part", s.Part)
	return path
}

// Key returns s.Path as text, such as "log/0/segment/0/node/N4", or "cluster" for an empty path.
// The fingerprint of a finding is built from this key, and so does not depend on positions in
// files.
func (s Subject) Key() string {
	words := make([]string, 0, 8)
	for _, entity := range s.appendPath(make([]PathElement, 0, 4)) {
		words = append(words, entity.Kind, entity.Name)
	}
	return cmp.Or(strings.Join(words, "/"), "cluster")
}

// DocumentPos returns the position of the start of d, for a finding that concerns no single value.
func DocumentPos(d *documents.Document) text.Position { return d.Pos(d.Offset, "") }

// DocumentSubject returns the subject for a finding about a document. The argument part identifies
// a section or an aspect of the document, and may be empty.
func DocumentSubject(kind documents.Kind, part string) Subject {
	return Subject{Document: string(kind), Part: part}
}

// SettingSubject returns the subject for a finding about the configuration of the servers. The
// given name is that of a setting, or that of a server which is known only from its configuration.
func SettingSubject(name string) Subject { return Subject{Document: settingsDocument, Part: name} }

// IsSetting reports whether the subject is in the configuration of the servers.
func (s *Subject) IsSetting() bool { return s.Document == settingsDocument }

const settingsDocument = "restate.toml"

// NodeSubject returns the subject for a node that has an entry in the nodes configuration.
func NodeSubject(node *snapshots.Node) Subject {
	return Subject{Node: new(node.ID), NodeName: node.Name}
}

// Clone returns s with ids of its own. A rule may have pointed them into the parsed metadata, all of
// which s then keeps in memory.
func (s *Subject) Clone() Subject {
	c := *s
	c.Log, c.Segment, c.Node, c.Partition = cloneID(s.Log), cloneID(s.Segment), cloneID(s.Node), cloneID(s.Partition)
	return c
}

func cloneID[ID any](id *ID) *ID {
	if id == nil {
		return nil
	}
	return new(*id)
}
