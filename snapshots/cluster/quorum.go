package cluster

import (
	"fmt"
	"slices"

	"restate-lint/snapshots/base/wording"
)

// FMajority is the result of checking whether a set of responding nodes is an f-majority of a
// nodeset. A set is an f-majority if the remaining members cannot form a write quorum, so that
// every acknowledged record has reached some node in the set. Restate needs an f-majority to seal a
// loglet, find its tail or read past a gap. The constants are ordered from weakest to strongest.
type FMajority uint8

const (
	// NoFMajority means that the set has too few members.
	NoFMajority FMajority = iota
	// BestEffort means that the set is not an f-majority, although it contains every authoritative
	// member, that is, every member that is not in the storage state data-loss.
	BestEffort
	// SuccessWithRisk means that the set is an f-majority only if members that lost data are
	// counted.
	SuccessWithRisk
	// Success means that the set is an f-majority.
	Success
)

// Passed reports whether the set is an f-majority, with or without risk.
func (majority FMajority) Passed() bool { return majority >= SuccessWithRisk }

// String returns the result as reports print it.
func (majority FMajority) String() string {
	return [...]string{"none", "best-effort", "success-with-risk", "success"}[majority]
}

// MarshalText implements encoding.TextMarshaler with the spelling of String.
func (majority FMajority) MarshalText() ([]byte, error) { return []byte(majority.String()), nil }

// Majority returns the quorum size of a metadata cluster with the given number of voters.
func Majority(voters int) int { return voters/2 + 1 }

// Checker decides whether a set of nodes is a write quorum or an f-majority of one nodeset, under
// one replication property. It gives the same answers as Restate's nodeset checker since 1.2, and
// the tests compare both on 3,000 clusters. A Checker is immutable, and safe for concurrent use.
//
// Source: NodeSetChecker in crates/types/src/replication/checker.rs of Restate 1.6.0-dev.
// WriteQuorum follows its method check_write_quorum, and FMajority follows check_fmajority.
type Checker struct {
	replication Replication
	effective   []Member
	// domains groups effective by failure domain, for each scope that replication constrains.
	domains [len(scopes)][][]Member
}

// NewChecker returns a checker for the given nodeset. Quorums are computed over the effective
// nodeset, which consists of the members that are neither Removed nor disabled.
//
// An Unknown member counts as a provisioning node without a location, regardless of its other
// fields. An Undetermined member is used as given. An Unlisted member, which may be either Removed
// or Unknown, is left out as if it were Removed. That makes no difference for write quorums, and is
// the optimistic assumption for f-majorities. If a node is listed twice, its first entry counts.
func NewChecker(members []Member, replication Replication) *Checker {
	checker := &Checker{replication: replication, effective: Distinct(members)}
	checker.effective = slices.DeleteFunc(checker.effective, Member.isDropped)
	for i, member := range checker.effective {
		if member.Class == Unknown {
			checker.effective[i] = Member{Node: member.Node, Class: Unknown, State: StorageProvisioning}
		}
	}
	for _, scope := range scopes {
		if _, constrained := replication.Factor(scope); constrained {
			checker.domains[scope] = DomainsAt(scope, checker.effective)
		}
	}
	return checker
}

// Distinct returns the first occurrence of each node in members, because Restate treats a nodeset
// as a set.
func Distinct(members []Member) []Member { return RemoveDuplicates(slices.Clone(members)) }

// RemoveDuplicates is like Distinct, but modifies members instead of copying it.
func RemoveDuplicates(members []Member) []Member {
	const maxSearched = 32 // up to this many members, searching is faster than a map
	var seen map[NodeID]bool
	if len(members) > maxSearched {
		seen = make(map[NodeID]bool, len(members))
	}
	kept := members[:0]
	ids := make([]NodeID, 0, maxSearched)
	for _, member := range members {
		switch {
		case seen[member.Node] || slices.Contains(ids, member.Node):
			continue
		case seen != nil:
			seen[member.Node] = true
		default:
			ids = append(ids, member.Node)
		}
		kept = append(kept, member)
	}
	return kept
}

// IDs returns the node ids of members, in order.
func IDs(members []Member) []NodeID {
	ids := make([]NodeID, len(members))
	for i, member := range members {
		ids[i] = member.Node
	}
	return ids
}

// DomainsAt groups the members by their failure domain at the given scope: by node, by zone or by
// region. Members whose location lacks a label for that scope are left out.
func DomainsAt(scope Scope, members []Member) (domains [][]Member) {
	if scope == NodeScope {
		return slices.AppendSeq(make([][]Member, 0, len(members)), slices.Chunk(members, 1))
	}
	indexes := make(map[Location]int)
	for _, member := range members {
		domain, labelled := member.Location.Domain(scope)
		index, known := indexes[domain]
		switch {
		case known:
			domains[index] = append(domains[index], member)
		case labelled:
			indexes[domain] = len(domains)
			domains = append(domains, append(make([]Member, 0, 4), member))
		}
	}
	return domains
}

// Effective returns the members that count in quorums (see NewChecker), in their original order.
// The caller must not modify the result.
func (checker *Checker) Effective() []Member { return checker.effective }

// WriteQuorum reports whether a set of members is a write quorum: whether it spans as many nodes,
// zones and regions as the replication property requires. The set consists of the members for which
// the predicate "in" returns true, among those that count in quorums (see NewChecker).
//
// WriteQuorum ignores storage states, so the predicate must select only members that were or could
// be written to. The result is false for an empty replication property.
func (checker *Checker) WriteQuorum(in func(Member) bool) bool {
	for _, scope := range scopes {
		factor, _ := checker.replication.Factor(scope)
		for _, domain := range checker.domains[scope] {
			if factor == 0 {
				break
			}
			if slices.ContainsFunc(domain, in) {
				factor--
			}
		}
		if factor > 0 {
			return false
		}
	}
	return checker.replication != Replication{}
}

// FMajority checks whether a set of members is an f-majority. The set consists of the effective
// members for which the predicate "in" returns true. It is an f-majority if, at some scope that the
// replication property constrains, it contains so many complete failure domains (nodes, zones or
// regions with all their members) that the remaining domains cannot satisfy the property. For
// example, with three members and {node: 2}, any two members are an f-majority.
//
// As in Restate, there are two cases in which a set is not an f-majority although the other members
// cannot form a write quorum. First, a set without any complete domain is rejected, even if the
// whole effective nodeset is not a write quorum. Second, a zone or region never counts as complete
// if some, but not all, of its members lost data. If the replication property is empty, no set is
// an f-majority.
func (checker *Checker) FMajority(in func(Member) bool) FMajority {
	if checker.replication == (Replication{}) {
		return NoFMajority
	}
	out := func(member Member) bool { return !in(member) }
	authoritative := func(member Member) bool { return member.State.isAuthoritative() }
	lossy := func(member Member) bool { return !member.State.isAuthoritative() }
	for _, scope := range scopes {
		factor, constrained := checker.replication.Factor(scope)
		if !constrained {
			continue
		}
		needed := max(len(checker.domains[scope])-factor, 0) + 1
		// Count the domains whose members are all in the set. Such a domain is intact if none of its
		// members lost data, and lossy if all of them did.
		intactDomains, lossyDomains := 0, 0
		for _, domain := range checker.domains[scope] {
			if slices.ContainsFunc(domain, out) {
				continue
			}
			switch {
			case !slices.ContainsFunc(domain, lossy):
				intactDomains++
			case !slices.ContainsFunc(domain, authoritative):
				lossyDomains++
			}
		}
		switch {
		case intactDomains >= needed:
			return Success
		case intactDomains+lossyDomains >= needed:
			return SuccessWithRisk
		}
	}
	isMissed := func(member Member) bool { return authoritative(member) && out(member) }
	if slices.ContainsFunc(checker.effective, isMissed) {
		return NoFMajority
	}
	return BestEffort
}

// MemberCounts counts the distinct members of a nodeset by their class and storage state.
type MemberCounts struct {
	Distinct int
	// Undetermined, Unknown, Removed and Unlisted count the members of those classes, and Disabled
	// the Registered members whose storage is disabled. If Undetermined is not 0, the evidence is too
	// incomplete to decide quorums.
	Undetermined, Unknown, Removed, Unlisted, Disabled int
	// Lost counts the members that have no usable copy of the records.
	Lost int
	// AwaitingRole counts the members that have their copies, but lack the log-server role.
	AwaitingRole int
}

// Add increments the counters that match the class and the state of the given member. It does not
// increment Distinct.
func (c *MemberCounts) Add(member Member) {
	if member.IsLost() {
		c.Lost++
	} else if member.AwaitsRole() {
		c.AwaitingRole++
	}
	switch {
	case member.Class == Unknown:
		c.Unknown++
	case member.Class == Removed:
		c.Removed++
	case member.Class == Unlisted:
		c.Unlisted++
	case member.Class != Registered:
		c.Undetermined++
	case member.State.HoldsNoData():
		c.Disabled++
	}
}

// Effective returns the size of the effective nodeset, over which Restate computes quorums. It
// excludes the removed, unlisted and disabled members.
func (c *MemberCounts) Effective() int { return c.Distinct - c.Removed - c.Unlisted - c.Disabled }

// Shortfall describes a scope at which a set of nodes spans fewer failure domains than a
// replication property requires.
type Shortfall struct {
	Scope Scope
	// Have is the number of domains of the effective nodeset, Want the factor of the replication
	// property.
	Have, Want int
}

// Shortfalls returns the scopes at which the effective nodeset cannot satisfy the replication
// property, smallest scope first.
func (checker *Checker) Shortfalls() []Shortfall {
	return shortfalls(checker.effective, checker.replication)
}

// shortfalls returns the scopes at which the given members span too few failure domains for the
// replication property, smallest scope first. The list of members must not contain duplicates.
func shortfalls(members []Member, replication Replication) (missing []Shortfall) {
	for _, scope := range scopes {
		want, constrained := replication.Factor(scope)
		if !constrained {
			continue
		}
		if have := countDomains(scope, members, want); have < want {
			missing = append(missing, Shortfall{Scope: scope, Have: have, Want: want})
		}
	}
	return missing
}

// countDomains returns the number of nodes, zones or regions, depending on scope, that the given
// members span. It stops counting at limit. The list of members must not contain duplicates.
func countDomains(scope Scope, members []Member, limit int) int {
	if scope == NodeScope {
		return min(len(members), limit)
	}
	return countLocations(scope, members, func(member Member) Location { return member.Location }, limit)
}

// countLocations returns the number of zones or regions, depending on scope, that the given nodes
// span. It stops counting at limit.
func countLocations[Node any](scope Scope, nodes []Node, locationOf func(Node) Location, limit int) int {
	seen := make([]Location, 0, 8)
	for i := 0; i < len(nodes) && len(seen) < limit; i++ {
		if domain, labelled := locationOf(nodes[i]).Domain(scope); labelled && !slices.Contains(seen, domain) {
			seen = append(seen, domain)
		}
	}
	return len(seen)
}

// SpansLocations reports whether the members of nodeset are in as many zones and regions as the
// replication property requires. It is cheap enough to call for every segment.
func SpansLocations(nodeset []NodeID, locationOf func(NodeID) Location, replication Replication) bool {
	zones, regions := int(replication.Zone), int(replication.Region)
	return countLocations(ZoneScope, nodeset, locationOf, zones) == zones &&
		countLocations(RegionScope, nodeset, locationOf, regions) == regions
}

// FormatShortfalls formats each shortfall as a phrase such as "1 of 2 zones".
func FormatShortfalls(shortfalls []Shortfall) []string {
	phrases := make([]string, len(shortfalls))
	for i, shortfall := range shortfalls {
		phrases[i] = fmt.Sprintf("%d of %s", shortfall.Have, wording.Count(shortfall.Want, shortfall.Scope.String()))
	}
	return phrases
}
