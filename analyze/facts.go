package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// An Entity is a part of a cluster, of which facts are known.
type Entity struct {
	Kind string // "node", "log", "partition", …
	Name string // "N4", "3"; empty for the cluster and its condition
	ID   uint32 // of a node, a log or a partition
}

// WholeCluster has the facts that are about no single part.
var WholeCluster = Entity{Kind: "cluster"}

func NamedEntity(kind string, name any) Entity {
	return Entity{Kind: kind, Name: strings.ToValidUTF8(strings.TrimSpace(fmt.Sprint(name)), "\uFFFD")}
}

func NumberedEntity[ID ~uint32](kind string, id ID) Entity {
	return Entity{kind, fmt.Sprint(id), uint32(id)}
}

// String is "node N4".
func (e Entity) String() string { return strings.TrimSpace(e.Kind + " " + e.Name) }

// MarshalText prints the entity in saved reports.
func (e Entity) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// Facts are what is true of an entity, by name.
type Facts map[string]Value

// A Value is what a fact says. Two values are the same if their texts and secrets are.
type Value struct {
	// Text is how people and goldens get it. A fact that is known to be nothing is "none".
	Text string
	// Nodes are the members of a set of nodes, and Number is what counts upwards.
	Nodes  []cluster.NodeID
	Number uint64
	// On are the nodes on which a setting changed, unless it did on all.
	On []cluster.NodeID
	// Secret tells values apart of which the text shows a part, or nothing.
	Secret uint64
}

const None = "none"

func (v Value) Same(other Value) bool { return v.Text == other.Text && v.Secret == other.Secret }

// String is "200", or "200 on N1".
func (v Value) String() string {
	if len(v.On) == 0 {
		return v.Text
	}
	return v.Text + " on " + wording.Joined(v.On, ", ")
}

// MarshalText prints the value in answers.
func (v Value) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

func NodeSet(ids []cluster.NodeID) Value {
	ids = slices.Clone(ids)
	slices.Sort(ids)
	ids = slices.Compact(ids)
	names := make([]string, len(ids)) // without fmt: large clusters have some hundred thousand sets
	for i, id := range ids {
		names[i] = id.String()
	}
	return Value{Text: cmp.Or(strings.Join(names, " "), None), Nodes: ids}
}

// Add adds a fact as it prints itself.
func (f Facts) Add(name string, value any) {
	f[name] = Value{Text: strings.ToValidUTF8(fmt.Sprint(value), "\uFFFD")}
}

// Known adds a fact unless its value is empty: that says nothing of the cluster.
func (f Facts) Known(name, value string) {
	if value != "" {
		f.Add(name, value)
	}
}

func (f Facts) Count(name string, n uint64) { f[name] = Value{Text: fmt.Sprint(n), Number: n} }
