package diagnosis

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/noderefs"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/spelling"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// ErrNoNodes is returned when the nodes configuration, which every quorum calculation needs, is
// missing or incomplete.
var ErrNoNodes = errors.New("this command needs the complete nodes_config")

// CheckNodesReadable returns an error that wraps ErrNoNodes if any entry of the nodes configuration
// is unreadable.
func CheckNodesReadable(capture *evidence.Capture) error {
	if ids, _ := capture.Nodes.UnreadableIDs(); len(ids) > 0 {
		return fmt.Errorf("%w: %s", ErrNoNodes, UnreadableNodesMessage(ids))
	}
	return nil
}

// UnreadableNodesMessage returns the message that reports the nodes_config entries of ids as
// unreadable.
func UnreadableNodesMessage(ids []cluster.NodeID) string {
	entries := wording.Plural(len(ids), "entry", "entries")
	return "the nodes_config " + entries + " of " + wording.JoinAnd(ids) + " cannot be read"
}

// A NodeList is a list of node ids in ascending order.
type NodeList []cluster.NodeID

// Has reports whether the list contains id.
func (list NodeList) Has(id cluster.NodeID) bool { return lists.HasSorted(list, id) }

// NodeIDs returns the ids of nodes, which must be sorted by id.
func NodeIDs(nodes []*snapshots.Node) NodeList { return snapshots.NodeIDs(nodes) }

// ConfiguredNodes returns the ids of all entries in the nodes configuration, including removed
// nodes.
func ConfiguredNodes(capture *evidence.Capture) NodeList {
	return NodeIDs(slices.Collect(capture.Nodes.All()))
}

// selectorScopes are the location scopes that a node selector can name.
var selectorScopes = []cluster.Scope{cluster.ZoneScope, cluster.RegionScope}

// ResolveNodeSelectors returns the sorted ids of the selected nodes. Each selector is a node id
// ("N3"), a node name, "zone:eu.a" or "region:eu".
//
// The error wraps ErrNoNodes if the nodes configuration is missing, or if a zone or region is
// selected and an entry is unreadable. Any other error lists the selectors that match no node.
func ResolveNodeSelectors(capture *evidence.Capture, selectors []string) ([]cluster.NodeID, error) {
	if !listsAllNodes(capture.Nodes) {
		if slices.ContainsFunc(capture.Mistakes(), documents.Gap.HasLine) {
			return nil, ErrNoNodes // the command lists the mistakes
		}
		if i := slices.IndexFunc(capture.Gaps, func(gap documents.Gap) bool { return gap.HasHint }); i >= 0 {
			return nil, fmt.Errorf("%w: %v", ErrNoNodes, capture.Gaps[i])
		}
		return nil, fmt.Errorf("%w, which was not captured", ErrNoNodes)
	}
	var ids NodeList
	var problems []string
	knownNodesHint := ""
	for _, selector := range selectors {
		scope, name, isDomain := parseDomainSelector(capture.Nodes, selector)
		if !isDomain {
			id, err := resolveNode(capture.Nodes, selector)
			if err != nil {
				problems = append(problems, err.Error())
				knownNodesHint = "; known nodes: " + listRegisteredNodes(capture) +
					spelling.DidYouMeanName(selector, namedSelectors(capture.Nodes))
			}
			ids = append(ids, id)
			continue
		}
		if err := CheckNodesReadable(capture); err != nil {
			return nil, err
		}
		members, err := resolveDomain(capture.Nodes, scope, name)
		if err != nil {
			problems = append(problems, selector+": "+err.Error())
		}
		ids = append(ids, members...)
	}
	if len(problems) > 0 {
		return nil, errors.New(strings.Join(problems, "; ") + knownNodesHint)
	}
	ids = lists.SortedUnion(ids)
	if unknown := unreferencedUnknownNodes(capture, ids); len(unknown) > 0 {
		return nil, fmt.Errorf("%s: not in the nodes configuration or in any nodeset; known nodes: %s",
			wording.JoinAnd(unknown), listRegisteredNodes(capture))
	}
	return ids, nil
}

// listsAllNodes reports whether nodes, which may be nil, shows at least the id of every node.
func listsAllNodes(nodes *snapshots.NodesConfiguration) bool {
	if nodes == nil {
		return false
	}
	_, allListed := nodes.UnreadableIDs()
	return allListed
}

// listRegisteredNodes returns the names and ids that select a registered node. Unlike a report, it
// also has the name "n3" of N3, because the user may have mistyped just that.
func listRegisteredNodes(capture *evidence.Capture) string {
	var entries []string
	for node := range capture.Nodes.All() {
		switch {
		case node.Removed:
		case node.Name == "":
			entries = append(entries, node.ID.String())
		default:
			entries = append(entries, fmt.Sprintf("%v (%v)", node.Name, node.ID))
		}
	}
	return wording.JoinAnd(entries)
}

// parseDomainSelector returns the zone or region that selector names, either with a prefix, as in
// "zone:eu.a", or as a bare name that matches no node. ok is false for any other selector.
func parseDomainSelector(
	nodes *snapshots.NodesConfiguration, selector string,
) (scope cluster.Scope, name string, ok bool) {
	_, nodeErr := resolveNode(nodes, selector)
	for _, scope := range selectorScopes {
		name, hasPrefix := strings.CutPrefix(selector, scope.String()+":")
		isBareName := !hasPrefix && nodeErr != nil && len(nodesByDomain(nodes, scope)[name]) > 0
		if hasPrefix || isBareName {
			return scope, name, true
		}
	}
	return 0, "", false
}

// resolveNode returns the one node that selector names. See cluster.SelectTypedNode.
func resolveNode(nodes *snapshots.NodesConfiguration, selector string) (cluster.NodeID, error) {
	names := make(map[cluster.NodeID][]string)
	for node := range nodes.All() {
		if !node.Removed {
			names[node.ID] = []string{string(node.Name)}
		}
	}
	ids := cluster.SelectTypedNode(selector, names)
	if len(ids) == 0 {
		return 0, fmt.Errorf("%q is not a node name or a selector such as N3, zone:eu.a, region:eu or @FILE", selector)
	} else if len(ids) > 1 {
		return 0, fmt.Errorf("%q is the name of %s: use a node id instead", selector, wording.JoinAnd(ids))
	}
	process, _ := cluster.ParseTypedNode(selector)
	if node := nodes.Get(ids[0]); node != nil && !node.Removed && process.Generation > node.Generation.Generation {
		return 0, fmt.Errorf("%s does not exist: the latest generation of %v is %v", selector, node.ID, node.Generation)
	}
	return ids[0], nil
}

// namedSelectors returns the selectors other than ids that match a node.
func namedSelectors(nodes *snapshots.NodesConfiguration) (selectors []string) {
	for _, node := range nodes.Registered(func(node *snapshots.Node) bool { return node.Name != "" }) {
		selectors = append(selectors, node.Name.String())
	}
	for _, scope := range selectorScopes {
		for name := range lists.SortedEntries(nodesByDomain(nodes, scope)) {
			selectors = append(selectors, scope.String()+":"+name, name)
		}
	}
	return selectors
}

// resolveDomain returns the nodes in the named zone or region, or an error if there are none.
func resolveDomain(nodes *snapshots.NodesConfiguration, scope cluster.Scope, name string) (NodeList, error) {
	domains := nodesByDomain(nodes, scope)
	switch {
	case len(domains) == 0:
		return nil, fmt.Errorf("no node has a %v", scope)
	case len(domains[name]) == 0:
		known := slices.Sorted(maps.Keys(domains))
		return nil, fmt.Errorf("no node is in that %v; known %vs: %s%s",
			scope, scope, wording.JoinAnd(known), spelling.DidYouMeanName(name, known))
	}
	return domains[name], nil
}

// nodesByDomain groups the nodes by the name of their zone or region, depending on scope. Nodes
// without a location at that scope are omitted.
func nodesByDomain(nodes *snapshots.NodesConfiguration, scope cluster.Scope) map[string]NodeList {
	domains := make(map[string]NodeList)
	for node := range nodes.All() {
		if domain, ok := node.Location.Domain(scope); ok {
			domains[domain.String()] = append(domains[domain.String()], node.ID)
		}
	}
	return domains
}

// ResponsiveNodes returns the registered nodes that status does not consider unresponsive.
func ResponsiveNodes(capture *evidence.Capture, status *health.Status) NodeList {
	isResponsive := func(node *snapshots.Node) bool { return !status.IsUnresponsive(node.ID) }
	return NodeIDs(capture.EffectiveMetadata().Nodes.Registered(isResponsive))
}

// Domains yields the nodes of the list by zone and then by region, with keys such as "zone:eu.a".
// It skips domains that contain none of the nodes.
func (list NodeList) Domains(nodes *snapshots.NodesConfiguration) iter.Seq2[string, NodeList] {
	return func(yield func(string, NodeList) bool) {
		for _, scope := range selectorScopes {
			for name, all := range lists.SortedEntries(nodesByDomain(nodes, scope)) {
				members := lists.Filter(all, list.Has)
				if len(members) > 0 && !yield(scope.String()+":"+name, members) {
					return
				}
			}
		}
	}
}

// unreferencedUnknownNodes returns those of ids that have no entry in the nodes configuration and
// that no other metadata uses.
func unreferencedUnknownNodes(capture *evidence.Capture, ids NodeList) NodeList {
	unregistered := lists.Filter(ids, func(id cluster.NodeID) bool { return capture.Nodes.Get(id) == nil })
	if len(unregistered) == 0 {
		return nil
	}
	index := noderefs.ForNodes(capture.Snapshot, unregistered...)
	return slices.DeleteFunc(unregistered, func(id cluster.NodeID) bool {
		return index.Lookup(id).IsInUse() || lists.HasSorted(capture.Later.NewMembers, id)
	})
}
