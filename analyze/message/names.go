package message

import (
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A Namer adds the names of servers to their ids in one passage of text: "restate-1 (N2)". Operators
// stop and start servers by name, and the number in a name is often not that of the id. Only the
// first mention of a node has its name.
type Namer struct {
	nodes     *snapshots.NodesConfiguration // nil if the capture has none
	mentioned map[cluster.NodeID]bool
}

// NewNamer returns a Namer for the nodes of s, which has mentioned none of them.
func NewNamer(s *snapshots.Snapshot) *Namer {
	return &Namer{nodes: s.EffectiveMetadata().Nodes, mentioned: make(map[cluster.NodeID]bool)}
}

// List returns "restate-1 (N2) and restate-2 (N3)". A node without a distinct name has only its id.
func (n *Namer) List(ids ...cluster.NodeID) string { return wording.JoinAnd(n.mention(ids)) }

// needsName reports whether the next mention of a node has its name.
func (n *Namer) needsName(id cluster.NodeID) bool {
	if n.nodes == nil || n.mentioned[id] {
		return false
	}
	node := n.nodes.Get(id)
	return node != nil && node.HasDistinctName()
}

func (n *Namer) mention(ids []cluster.NodeID) []string {
	words := make([]string, len(ids))
	for i, id := range ids {
		words[i] = id.String()
		if n.needsName(id) {
			words[i] = n.nodes.Get(id).Name.String() + " (" + id.String() + ")"
			n.mentioned[id] = true
		}
	}
	return words
}

// Apply returns a copy of m with names for the nodes of {nodes}, {any}, {other nodes} and the
// positional values. Commands between backticks keep their ids.
func (n *Namer) Apply(m Message) Message {
	m = slices.Clone(m)
	for i := range m {
		m[i] = n.applyToStatement(m[i])
	}
	return m
}

// applyToStatement turns each list with a name into a positional value, because names come from the
// capture and must never be read as a template.
func (n *Namer) applyToStatement(s statement) statement {
	named := statement{args: s.args}
	nextValue := 0
	parts := strings.Split(string(s.template), "`")
	for i, part := range parts {
		isProse := i%2 == 0
		parts[i] = Template(part).replacePlaceholders(func(placeholder string) string {
			var ids []cluster.NodeID
			join := wording.JoinAnd[string]
			switch placeholder {
			case "{}":
				ids = s.valueNodes[nextValue]
				nextValue++
			case "{nodes}":
				ids = s.args.Nodes
			case "{any}":
				ids = s.args.Nodes
				join = wording.JoinOr[string]
			case "{other nodes}":
				ids = s.args.OtherNodes
			}
			if isProse && slices.ContainsFunc(ids, n.needsName) {
				named.Values = append(named.Values, join(n.mention(ids)))
				return "{}"
			}
			if placeholder == "{}" {
				named.Values = append(named.Values, s.Values[nextValue-1])
			}
			return placeholder
		})
	}
	named.template = Template(strings.Join(parts, "`"))
	return named
}

// nodesIn returns the nodes that a positional value stands for, or nil for any other value.
func nodesIn(value any) []cluster.NodeID {
	switch value := value.(type) {
	case cluster.NodeID:
		return []cluster.NodeID{value}
	case []cluster.NodeID:
		return value
	case *snapshots.Node:
		if value != nil {
			return []cluster.NodeID{value.ID}
		}
	case []*snapshots.Node:
		return snapshots.NodeIDs(value)
	}
	return nil
}
