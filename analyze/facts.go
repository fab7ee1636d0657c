package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// An Entity identifies a part of a cluster, such as a node or a log. It is the key under which a
// FactTable stores the properties of that part (see Facts).
type Entity struct {
	Kind EntityKind
	Name string // such as "N4" or "3"; empty for the cluster and its health
	ID   uint32 // the numeric id of a node, log or partition
}

// An EntityKind is the kind of an Entity. Golden files store these values, and a golden file may
// contain kinds that are not declared below.
type EntityKind string

// The kinds of entities.
const (
	ClusterEntity      EntityKind = "cluster"
	HealthEntity       EntityKind = "health"
	NodeEntity         EntityKind = "node"
	LogEntity          EntityKind = "log"
	PartitionEntity    EntityKind = "partition"
	SettingEntity      EntityKind = "setting"
	ServiceEntity      EntityKind = "service"
	DeploymentEntity   EntityKind = "deployment"
	SubscriptionEntity EntityKind = "subscription"
)

// Plural returns the noun for several entities of the kind, such as "nodes".
func (k EntityKind) Plural() string { return string(k) + "s" }

// WholeCluster is the entity for facts about the cluster as a whole.
var WholeCluster = Entity{Kind: ClusterEntity}

// NamedEntity returns the entity with the given kind and name. The name is formatted as by
// fmt.Sprint, trimmed of white space, and converted to valid UTF-8.
func NamedEntity(kind EntityKind, name any) Entity {
	return Entity{Kind: kind, Name: strings.ToValidUTF8(strings.TrimSpace(fmt.Sprint(name)), "\uFFFD")}
}

// NumberedEntity returns the entity of the given kind for a node, log or partition id.
func NumberedEntity[ID ~uint32](kind EntityKind, id ID) Entity {
	return Entity{kind, fmt.Sprint(id), uint32(id)}
}

// String returns the kind and the name, as in "node N4".
func (e Entity) String() string { return strings.TrimSpace(string(e.Kind) + " " + e.Name) }

// MarshalText encodes the entity in the form of String, for use as a JSON key.
func (e Entity) MarshalText() ([]byte, error) { return []byte(e.String()), nil }

// Facts maps the names of an entity's properties to their values. Each entry, such as the storage
// state of a node, is called a fact. Comparing the facts of two captures yields the changes between
// them.
type Facts map[string]FactValue

// A FactTable holds the facts of each entity of a cluster.
type FactTable map[Entity]Facts

// Of returns the facts of e. It first adds e to the table, if necessary.
func (t FactTable) Of(e Entity) Facts {
	if t[e] == nil {
		t[e] = make(Facts)
	}
	return t[e]
}

// CompletenessFact returns the name of the fact which records that a FactTable lists every entity
// of the given kind. That name is the plural of the kind, such as "nodes". MarkComplete stores this
// fact under the entity WholeCluster.
func CompletenessFact(kind EntityKind) string { return kind.Plural() }

// MarkComplete records that the table lists every entity of the given kind.
func (t FactTable) MarkComplete(kind EntityKind) {
	t.Of(WholeCluster).Add(CompletenessFact(kind), "all")
}

// IsComplete reports whether the table lists every entity of the given kind.
func (t FactTable) IsComplete(kind EntityKind) bool {
	return t[WholeCluster][CompletenessFact(kind)].Text != ""
}

// A FactValue is the value of one property of an entity.
type FactValue struct {
	// Text is the form that is displayed and stored in golden files. It is NoneText if the property
	// is known to be empty.
	Text string
	// Nodes holds the node ids if the value is a set of nodes. Number holds the count if the value is
	// an increasing counter.
	Nodes  []cluster.NodeID
	Number uint64
	// ChangedOn lists the nodes on which a setting changed. It is empty if the setting changed on
	// all nodes.
	ChangedOn []cluster.NodeID
	// SecretHash distinguishes values whose Text is partly or fully redacted.
	SecretHash uint64
	// Withheld is true if the whole value is secret, so that Text is only a placeholder.
	Withheld bool
	// Transient is true if the value is about to change by itself, as it does after a restart. Golden
	// files omit such a value.
	Transient bool
	// Suppressed is true if the value describes an unhealthy state, and all findings that cause that
	// state are suppressed.
	Suppressed bool
}

// NoneText is the text of a fact that is known to be empty.
const NoneText = "none"

// Equal reports whether the two values have the same text and the same secret hash.
func (v FactValue) Equal(other FactValue) bool {
	return v.Text == other.Text && v.SecretHash == other.SecretHash
}

// String returns the text and any nodes in ChangedOn, as in "200" or "200 on N1".
func (v FactValue) String() string {
	if len(v.ChangedOn) == 0 {
		return v.Text
	}
	return v.Text + " on " + wording.Join(v.ChangedOn, ", ")
}

// MarshalText encodes the value in the form of String.
func (v FactValue) MarshalText() ([]byte, error) { return []byte(v.String()), nil }

// NodeSetValue returns the value for a set of nodes, sorted and without duplicates.
func NodeSetValue(ids []cluster.NodeID) FactValue {
	ids = slices.Clone(ids)
	slices.Sort(ids)
	ids = slices.Compact(ids)
	// avoid fmt: large clusters have several hundred thousand sets
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return FactValue{Text: cmp.Or(strings.Join(names, " "), NoneText), Nodes: ids}
}

// Add sets the fact with the given name to value, formatted as by fmt.Sprint.
func (f Facts) Add(name string, value any) {
	f[name] = FactValue{Text: strings.ToValidUTF8(fmt.Sprint(value), "\uFFFD")}
}

// AddIfNotEmpty sets the fact with the given name, unless value is "", which means unknown.
func (f Facts) AddIfNotEmpty(name, value string) {
	if value != "" {
		f.Add(name, value)
	}
}

// AddCounter sets the fact with the given name to n, the current value of an increasing counter.
func (f Facts) AddCounter(name string, n uint64) { f[name] = FactValue{Text: fmt.Sprint(n), Number: n} }

// UnmarshalText parses an entity such as "node N4" from a golden file.
func (e *Entity) UnmarshalText(content []byte) error {
	kind, name, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	*e = NamedEntity(EntityKind(kind), name)
	isNumbered := e.Kind == NodeEntity || e.Kind == LogEntity || e.Kind == PartitionEntity
	if id, err := cluster.ParseNodeID(e.Name); err == nil && isNumbered {
		e.ID = uint32(id)
	}
	return nil
}

// UnmarshalText parses a value from a golden file. It recovers Nodes from the node ids in the
// text, and leaves Number zero.
func (v *FactValue) UnmarshalText(content []byte) error {
	*v = FactValue{Text: string(content)}
	for word := range strings.FieldsSeq(v.Text) {
		if id, err := cluster.ParseNodeID(word); err == nil && word == id.String() {
			v.Nodes = append(v.Nodes, id)
		}
	}
	return nil
}
