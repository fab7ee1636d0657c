package analyze

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// ErrNoNodes says that the nodes configuration was not captured as a whole, which every question about quorums needs.
var ErrNoNodes = errors.New("no answer without the whole nodes_config")

// ReadNodes refuses a nodes configuration with an entry that cannot be read.
func ReadNodes(s *snapshots.Snapshot) error {
	if ids, _ := s.Nodes.Unreadable(); len(ids) > 0 {
		return fmt.Errorf("%w: %s", ErrNoNodes, CannotBeRead(ids))
	}
	return nil
}

// CannotBeRead is "what nodes_config says of N3 cannot be read".
func CannotBeRead(ids []cluster.NodeID) string {
	return "what nodes_config says of " + wording.And(ids) + " cannot be read"
}

// A NodeList is some nodes, ascending.
type NodeList []cluster.NodeID

func (list NodeList) Has(id cluster.NodeID) bool {
	_, ok := slices.BinarySearch(list, id)
	return ok
}

func IdsOf(nodes []*snapshots.Node) (ids NodeList) {
	for _, node := range nodes {
		ids = append(ids, node.ID)
	}
	return ids
}

// ListedNodes are all that the nodes configuration has, also the removed ones.
func ListedNodes(s *snapshots.Snapshot) NodeList { return IdsOf(slices.Collect(s.Nodes.All())) }

// scopes are those by which people name many nodes.
var scopes = []cluster.Scope{cluster.ZoneScope, cluster.RegionScope}

// NodesOf reads the words by which a user names nodes: "N3", a name, "zone:eu.a" or "region:eu".
func NodesOf(s *snapshots.Snapshot, words []string) ([]cluster.NodeID, error) {
	listed := false
	if s.Nodes != nil {
		_, listed = s.Nodes.Unreadable()
	}
	if !listed {
		return nil, fmt.Errorf("%w, which was not captured", ErrNoNodes)
	}
	var ids NodeList
	var problems []string
	there := ""
	for _, word := range words {
		scope, name, many := domainOf(s.Nodes, word)
		if !many {
			id, err := nodeOf(s.Nodes, word)
			if err != nil {
				problems, there = append(problems, err.Error()), "; there are "+wording.And(ListedNodes(s))
			}
			ids = append(ids, id)
			continue
		}
		if err := ReadNodes(s); err != nil {
			return nil, err
		}
		domains := domainsOf(s.Nodes, scope)
		if len(domains) == 0 {
			problems = append(problems, fmt.Sprintf("%s: no node has a %v", word, scope))
		} else if len(domains[name]) == 0 {
			problems = append(problems, fmt.Sprintf("%s: no node is in that %v; there are %s", word, scope, wording.And(slices.Sorted(maps.Keys(domains)))))
		}
		ids = append(ids, domains[name]...)
	}
	if len(problems) > 0 {
		return nil, errors.New(strings.Join(problems, "; ") + there)
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	if strangers := strangers(s, ids); len(strangers) > 0 {
		return nil, fmt.Errorf("%s: neither the nodes configuration nor a nodeset names it; there are %s", wording.And(strangers), wording.And(ListedNodes(s)))
	}
	return ids, nil
}

// domainOf is the zone or region that a word means: "zone:eu.a", or its name alone unless a node is called so.
func domainOf(nodes *snapshots.NodesConfiguration, word string) (scope cluster.Scope, name string, ok bool) {
	_, noNode := nodeOf(nodes, word)
	for _, scope := range scopes {
		if name, said := strings.CutPrefix(word, scope.String()+":"); said || noNode != nil && len(domainsOf(nodes, scope)[name]) > 0 {
			return scope, name, true
		}
	}
	return 0, "", false
}

// nodeOf is the node that a word means: its id, "N3", "3" or "N3:2", or the name that no other registered node has.
func nodeOf(nodes *snapshots.NodesConfiguration, word string) (cluster.NodeID, error) {
	if id, err := cluster.ParseNodeID(word); err == nil {
		return id, nil
	}
	if process, err := cluster.ParseGenerationalNodeID(word); err == nil {
		if node := nodes.Get(process.ID); node != nil && !node.Removed && process.Generation > node.Generation.Generation {
			return 0, fmt.Errorf("%s never ran: the last start of %v is %v", word, process.ID, node.Generation)
		}
		return process.ID, nil
	}
	named := IdsOf(nodes.Registered(func(node *snapshots.Node) bool { return string(node.Name) == word && word != "" }))
	switch len(named) {
	case 0:
		return 0, fmt.Errorf("%q is not a node such as N3, zone:eu.a, region:eu or @FILE, nor the name of one", word)
	case 1:
		return named[0], nil
	}
	return 0, fmt.Errorf("%q is the name of %s: give one of these", word, wording.And(named))
}

// domainsOf has the registered nodes of each zone or region by its name.
func domainsOf(nodes *snapshots.NodesConfiguration, scope cluster.Scope) map[string]NodeList {
	domains := make(map[string]NodeList)
	for node := range nodes.All() {
		if domain, ok := node.Location.Domain(scope); ok {
			domains[domain.String()] = append(domains[domain.String()], node.ID)
		}
	}
	return domains
}

// LivingNodes are the registered nodes that are not silent.
func LivingNodes(s *snapshots.Snapshot, now *remediation.Diagnosis) NodeList {
	return IdsOf(s.EffectiveMetadata().Nodes.Registered(func(node *snapshots.Node) bool { return !now.IsUnresponsive(node.ID) }))
}

// Domains yields the listed nodes of each zone, then of each region: "zone:eu.a".
func (list NodeList) Domains(nodes *snapshots.NodesConfiguration) iter.Seq2[string, NodeList] {
	return func(yield func(string, NodeList) bool) {
		for _, scope := range scopes {
			domains := domainsOf(nodes, scope)
			for _, name := range slices.Sorted(maps.Keys(domains)) {
				in := slices.DeleteFunc(domains[name], func(id cluster.NodeID) bool { return !list.Has(id) })
				if len(in) > 0 && !yield(scope.String()+":"+name, in) {
					return
				}
			}
		}
	}
}

func strangers(s *snapshots.Snapshot, ids NodeList) NodeList {
	unregistered := slices.DeleteFunc(slices.Clone(ids), func(id cluster.NodeID) bool { return s.Nodes.Get(id) != nil })
	if len(unregistered) == 0 {
		return nil
	}
	index := noderefs.To(s, unregistered...)
	return slices.DeleteFunc(unregistered, func(id cluster.NodeID) bool { return index.Of(id).Used() })
}
