package cluster

import (
	"slices"
	"strconv"
	"strings"
)

// Member is one entry of a nodeset together with what the nodes configuration says of it. Only an Active member has a
// State and a Location that mean something.
type Member struct {
	Node     NodeID
	Class    Class
	State    StorageState
	Location Location
}

// FMajority says whether a set of nodes that answered is enough to rule out a write quorum among the others: whether they
// can seal a loglet, find its tail or read past a gap. The constants are in the order of their strength.
type FMajority uint8

const (
	// None says that too few members are in the set.
	None FMajority = iota
	// BestEffort says that every authoritative member is in the set, and yet it does not rule a write quorum out.
	BestEffort
	// SuccessWithRisk says that the set is an f-majority, but only if members that lost data are counted.
	SuccessWithRisk
	// Success says that the set is an f-majority.
	Success
)

// Passed reports whether the set is an f-majority, with or without risk.
func (majority FMajority) Passed() bool { return majority >= SuccessWithRisk }

// String returns the result as reports print it.
func (majority FMajority) String() string {
	return [...]string{"none", "best-effort", "success-with-risk", "success"}[majority]
}

// MarshalText prints the result in reports.
func (majority FMajority) MarshalText() ([]byte, error) { return []byte(majority.String()), nil }

// Majority is how many of the voters of the metadata store must agree.
func Majority(voters int) int { return voters/2 + 1 }

// Checker answers which sets of nodes are quorums of one nodeset under one replication property, as Restate's own checker
// does since 1.2; that checker's answers for 3,000 clusters are among the tests. A Checker does not change once made, so
// goroutines may share it.
type Checker struct {
	replication Replication
	effective   []Member
	domains     map[Scope][][]Member
}

// NewChecker returns the checker for the effective nodeset: the members that are neither Removed nor in an empty state.
// Unknown members count as provisioning nodes without a location, whatever their other fields say; Undetermined ones
// by the fields they have. The first of several members with the same node counts.
func NewChecker(members []Member, replication Replication) *Checker {
	checker := &Checker{replication: replication, effective: Distinct(members), domains: make(map[Scope][][]Member)}
	checker.effective = slices.DeleteFunc(checker.effective, func(member Member) bool {
		return member.Class == Removed || member.Class != Unknown && member.State.Empty()
	})
	for i, member := range checker.effective {
		if member.Class == Unknown {
			checker.effective[i] = Member{Node: member.Node, Class: Unknown, State: StorageProvisioning}
		}
	}
	for _, scope := range scopes {
		checker.domains[scope] = DomainsAt(scope, checker.effective)
	}
	return checker
}

// Distinct returns the members, each node once, at its first place: Restate reads a nodeset as a set.
func Distinct(members []Member) []Member {
	seen := make(map[NodeID]bool, len(members))
	kept := make([]Member, 0, len(members))
	for _, member := range members {
		if !seen[member.Node] {
			seen[member.Node] = true
			kept = append(kept, member)
		}
	}
	return kept
}

// IDs are the nodes of some members.
func IDs(members []Member) []NodeID {
	ids := make([]NodeID, len(members))
	for i, member := range members {
		ids[i] = member.Node
	}
	return ids
}

// DomainsAt returns the members of each domain. Those without a label at the scope belong to none.
func DomainsAt(scope Scope, members []Member) (domains [][]Member) {
	if scope == NodeScope {
		return slices.AppendSeq(make([][]Member, 0, len(members)), slices.Chunk(members, 1))
	}
	places := make(map[Location]int)
	for _, member := range members {
		domain, labelled := member.Location.Domain(scope)
		place, known := places[domain]
		switch {
		case known:
			domains[place] = append(domains[place], member)
		case labelled:
			places[domain] = len(domains)
			domains = append(domains, append(make([]Member, 0, 4), member))
		}
	}
	return domains
}

// Effective returns the effective nodeset in the order of the nodeset. The caller must not change it.
func (checker *Checker) Effective() []Member { return checker.effective }

// Domains returns the number of distinct domains of the effective nodeset at a scope, constrained or not. Members without
// a label at the scope belong to none.
func (checker *Checker) Domains(scope Scope) int { return len(checker.domains[scope]) }

// WriteQuorum reports whether the effective members for which in reports true can hold all copies of a record: whether
// they touch as many domains as the replication property asks for, at every scope it constrains. States play no part:
// the caller counts in only members that were or could be written. No set is a write quorum if no scope is given.
func (checker *Checker) WriteQuorum(in func(Member) bool) bool {
	for _, scope := range scopes {
		factor, _ := checker.replication.Factor(scope)
		for _, domain := range checker.domains[scope] {
			if factor > 0 && slices.ContainsFunc(domain, in) {
				factor--
			}
		}
		if factor > 0 {
			return false
		}
	}
	return checker.replication != Replication{}
}

// FMajority reports whether the effective members for which in reports true are an f-majority: whether, at some constrained
// scope, so many domains are completely among them that the others are fewer than the replication property asks for.
//
// As in Restate, two kinds of sets do not pass although no write quorum exists among the other members: where the
// effective nodeset has no write quorum at all, at least one domain must still be complete; and a zone or region in
// which some members lost data and others did not is never complete. No set passes if no scope is given.
func (checker *Checker) FMajority(in func(Member) bool) FMajority {
	if checker.replication == (Replication{}) {
		return None
	}
	out := func(member Member) bool { return !in(member) }
	authoritative := func(member Member) bool { return member.State.Authoritative() }
	lossy := func(member Member) bool { return !member.State.Authoritative() }
	for _, scope := range scopes {
		factor, constrained := checker.replication.Factor(scope)
		if !constrained {
			continue
		}
		needed := max(checker.Domains(scope)-factor, 0) + 1
		sound, others := 0, 0 // complete domains of which no member lost data, and of which all did
		for _, domain := range checker.domains[scope] {
			switch {
			case slices.ContainsFunc(domain, out):
			case !slices.ContainsFunc(domain, lossy):
				sound++
			case !slices.ContainsFunc(domain, authoritative):
				others++
			}
		}
		switch {
		case sound >= needed:
			return Success
		case sound+others >= needed:
			return SuccessWithRisk
		}
	}
	if slices.ContainsFunc(checker.effective, func(member Member) bool { return authoritative(member) && out(member) }) {
		return None
	}
	return BestEffort
}

// Count counts the members of a nodeset by what the nodes configuration says of them. A node that is named twice counts once.
type Count struct {
	Distinct int
	// Undetermined, Unknown and Removed count the members of these classes; Disabled counts the Active members in an
	// empty state. If Undetermined is not 0, the evidence is incomplete: what the nodeset can do is undecided.
	Undetermined, Unknown, Removed, Disabled int
	// Lost counts the members that have no usable copy of the records.
	Lost int
}

// Add counts one more of the distinct members.
func (c *Count) Add(member Member) {
	if member.Lost() {
		c.Lost++
	}
	switch {
	case member.Class == Unknown:
		c.Unknown++
	case member.Class == Removed:
		c.Removed++
	case member.Class != Active:
		c.Undetermined++
	case member.State.Empty():
		c.Disabled++
	}
}

// Effective counts the members that Restate computes quorums over.
func (c *Count) Effective() int { return c.Distinct - c.Removed - c.Disabled }

// Shortfall is a scope at which a nodeset has too few domains.
type Shortfall struct {
	Scope Scope
	// Have is the number of domains of the effective nodeset, Want the factor of the replication property.
	Have, Want int
}

// Missing returns every constrained scope at which the effective nodeset has fewer domains than the replication property asks for, from
// small to big.
func (checker *Checker) Missing() []Shortfall {
	return shortfalls(checker.effective, checker.replication)
}

// AcceptsWrites reports whether the member takes records when its process runs. The release decides what a read-only node does; the zero release
// stands for one that is not known.
func (member Member) AcceptsWrites(release Release) bool {
	return member.Class == Active && member.State.AcceptsWrites(release)
}

// MayAnswer reports whether the member takes part in sealing and in finding a tail when its process runs.
func (member Member) MayAnswer() bool { return member.Class == Active && member.State.MayAnswer() }

// Lost is true for a member of a nodeset that has no usable copy of its records.
func (member Member) Lost() bool {
	lost := member.State == StorageDataLoss || member.State == StorageGone || member.State.Empty()
	return member.Class == Removed || member.Class == Unknown || member.Class == Active && lost
}

// Label returns the one word that matters most about the member: its class, or, for an Active member in another state
// than read-write, that state. A state that is not known is quoted, as it may hold any text.
func (member Member) Label() string {
	switch {
	case member.Class != Active || member.State == StorageReadWrite:
		return member.Class.String()
	case member.State.Known():
		return string(member.State)
	}
	return strconv.Quote(string(member.State))
}

// Describe returns the members with their labels, "[N1, N3 (data-loss), N4 (removed)]". One that takes writes has none.
func Describe(members []Member) string {
	printed := make([]string, len(members))
	for i, member := range members {
		printed[i] = member.Node.String()
		if label := member.Label(); label != Active.String() {
			printed[i] += " (" + label + ")"
		}
	}
	return "[" + strings.Join(printed, ", ") + "]"
}

// shortfalls compares the domains of distinct members with what a property asks for, from small scopes to big ones.
func shortfalls(members []Member, replication Replication) (missing []Shortfall) {
	for _, scope := range scopes {
		want, constrained := replication.Factor(scope)
		if !constrained {
			continue
		}
		if have := len(DomainsAt(scope, members)); have < want {
			missing = append(missing, Shortfall{Scope: scope, Have: have, Want: want})
		}
	}
	return missing
}
