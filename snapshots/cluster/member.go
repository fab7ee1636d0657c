package cluster

import "strconv"

// Member is one entry of a nodeset, together with what the capture reveals about that node. State,
// Role, Location and Defect are meaningful only if Class is Registered.
//
// Its methods answer three separate questions, so that callers need not read roles and states:
//   - Does the member have its copies of the records? See Holding.
//   - Does it answer now, provided that its process runs? See CanRespond, AcceptsWrites and
//     ServesCopies.
//   - May it answer a later seal? See MayRespondLater and MayRespondWithLostDisk.
//
// For example, a log server that was restarted without its role still has its copies, does not
// answer now, and answers again once it gets the role back.
type Member struct {
	Node     NodeID
	Class    Class
	Role     RolePresence
	Defect   Defect
	State    StorageState
	Location Location
}

// UsualNodesetSize is a capacity for a list of members that few nodesets exceed. A list with a
// constant capacity can stay on the stack.
const UsualNodesetSize = 9

// A RolePresence states whether a node runs with the log-server role. Restate never looks at the
// roles of a member: it counts the member in quorums and sends it requests, and a member without the
// role does not respond (measured with Restate 1.8.1).
type RolePresence uint8

// The values of RolePresence.
const (
	// HasRole means that the node has the role, or that the capture does not show its roles.
	HasRole RolePresence = iota
	// MayLackRole means that the node lists an unknown role, which may be a new name for log-server.
	MayLackRole
	// LacksRole means that the node runs without the role.
	LacksRole
)

// A Defect is a reason, apart from the storage state, why a registered member may not have its
// copies of the records. StateNotShown is read from the nodes configuration. Package durability
// derives the other values for each segment, from the SQL tables and the data directories of the log
// servers.
type Defect uint8

// The values of Defect. The zero value means that the input shows none.
const (
	// StateNotShown means that the SQL table "nodes" shows no storage state for the node. The node may
	// have dropped the log-server role, or may never have had it.
	StateNotShown Defect = iota + 1
	// EmptiedDisk means that the log store was emptied.
	EmptiedDisk
	// ForeignDisk means that the database in which the log server keeps its records was written by
	// another cluster, or by this cluster in a history that differs from the captured one.
	ForeignDisk
	// NoRecords means that the node stores none of the records of the older segments. It lost its
	// disk, is another server under the same id, or was down while the records were written.
	NoRecords
	// ShortTail means that the node lacks the last records of a segment. In addition, too few of the
	// other members are known to have those records.
	ShortTail
)

// A Holding classifies whether a nodeset member still holds its copies of a segment's records.
type Holding uint8

// The values of Holding.
const (
	// HoldsCopies means that nothing in the input indicates otherwise.
	HoldsCopies Holding = iota
	// MayHoldCopies means that the input is not enough to decide.
	MayHoldCopies
	// HasNoCopies means that the member has no copies, but may never have received any.
	HasNoCopies
	// LostCopies means that the copies that the member received are gone, or are no longer read.
	LostCopies
)

// Holding returns whether the member still holds its copies of the records. mark is the short
// reason that reports print after the member's id, such as "removed" or "lost its disk". It is
// empty for a read-write log server without a defect.
//
// The disk of a former log server is assumed to be intact, like that of a node that is down. But a
// provisioning node without the log-server role counts as having lost its copies, because it cannot
// be the original member. Restate chooses only log servers for a nodeset, and a node that loses the
// role keeps its storage state (Restate 1.2 to 1.8). The node must have taken over the id of a log
// server that was erased from the nodes configuration.
func (member Member) Holding() (_ Holding, mark string) {
	if member.Class == Undetermined {
		return MayHoldCopies, member.Class.String()
	}
	if member.Class != Registered {
		return LostCopies, member.Class.String()
	}
	state := member.State
	switch {
	case member.Defect == 0 && member.Role == HasRole && state.IsActive(): // nearly all members, so it comes first
		return HoldsCopies, ""
	case state.HasLostData(), state.HoldsNoData():
		return LostCopies, string(state)
	case member.WasNeverLogServer():
		return LostCopies, "id taken by another node"
	case member.Defect == ForeignDisk:
		return LostCopies, "foreign disk"
	case member.Defect == EmptiedDisk:
		return LostCopies, "lost its disk"
	case member.Defect == ShortTail:
		return LostCopies, "lacks records"
	case member.Defect == NoRecords:
		return HasNoCopies, "no records"
	case member.Defect == StateNotShown:
		return MayHoldCopies, "no storage state"
	case member.Role != HasRole && state.Known():
		return HoldsCopies, "no log-server role"
	case state.IsProvisioning(): // it may start with an empty disk
		return MayHoldCopies, string(state)
	case state.Known():
		return HoldsCopies, string(state)
	}
	return MayHoldCopies, strconv.Quote(string(state)) // it may contain any text
}

// HasUnknownState reports whether the member is a registered node whose storage state is either
// missing from the capture, or not one of StorageStates.
func (member Member) HasUnknownState() bool {
	isKnown := member.State.Known() && member.Defect != StateNotShown
	return member.Class == Registered && !isKnown
}

// WasNeverLogServer reports whether the member is a registered node that has never run a log server
// and is not about to start one: it lacks the role, and its storage state is still provisioning.
func (member Member) WasNeverLogServer() bool {
	return member.Class == Registered && member.Role != HasRole && member.State.IsProvisioning() &&
		member.Defect != StateNotShown
}

// IsLost reports whether the member has lost its copies, that is, whether Holding returns
// LostCopies.
func (member Member) IsLost() bool {
	holding, _ := member.Holding()
	return holding == LostCopies
}

// MayHaveCopies reports whether the member may still hold its copies, that is, whether Holding
// returns HoldsCopies or MayHoldCopies.
func (member Member) MayHaveCopies() bool {
	holding, _ := member.Holding()
	return holding <= MayHoldCopies
}

// AwaitsRole reports whether the member has its copies, but cannot serve them until it gets the
// log-server role back. It is false if the storage state is unknown, because the node may only have
// taken the id of a log server.
func (member Member) AwaitsRole() bool {
	if member.Role != LacksRole {
		return false
	}
	holding, _ := member.Holding()
	return holding == HoldsCopies
}

// ServesCopies reports whether Restate may get the member's copies while the node is running. It is
// false if the member may lack the role, because no caller may rely on such a copy.
func (member Member) ServesCopies() bool { return member.Role == HasRole && member.MayHaveCopies() }

// ServesAllCopies reports whether the member serves its copies, and nothing in the input suggests
// that some of them are missing.
func (member Member) ServesAllCopies() bool {
	holding, _ := member.Holding()
	return member.Role == HasRole && holding == HoldsCopies
}

// AcceptsWrites reports whether the member stores new records while it is running. For a read-only
// member, the answer depends on the Restate release: see StorageState.AcceptsWrites. Pass the zero
// ReleaseRange if the release is unknown.
func (member Member) AcceptsWrites(release ReleaseRange) bool {
	return member.mayRunLogServer() && member.State.AcceptsWrites(release)
}

// CanRespond reports whether the member, while it is running, responds to the requests that seal a
// segment or find its tail (the end of its records).
func (member Member) CanRespond() bool { return member.mayRunLogServer() && member.State.canRespond() }

func (member Member) mayRunLogServer() bool {
	return member.Class == Registered && member.Role != LacksRole
}

// MayRespondLater reports whether the member may take part in a future seal without a change of its
// storage state. Unlike CanRespond, it is true for a former log server, which needs only a restart
// with its role.
func (member Member) MayRespondLater() bool {
	return member.Class == Registered && member.State.canRespond() && !member.WasNeverLogServer()
}

// MayRespondWithLostDisk reports whether the member's disk counts as lost, but Restate would still
// start its log server on an empty disk, and believe it when it denies having a record. That is so
// in the storage state gone. Measured with Restate 1.8.1: such a member helped to seal a segment
// that then lacked 25 of 30 acknowledged writes. The result is also true if the capture does not
// show the state. A provisioning member is believed too, but its disk does not count as lost: see
// WasNeverLogServer, and the planner's proof for an empty start.
func (member Member) MayRespondWithLostDisk() bool {
	isGone := member.State.HasLostData() && member.State.isAuthoritative()
	return member.Class == Registered && (isGone || member.Defect == StateNotShown)
}

// Label returns a short description of the member for display. It is the second result of Holding,
// such as "lost its disk", or "registered" if that result is empty.
func (member Member) Label() string {
	if _, mark := member.Holding(); mark != "" {
		return mark
	}
	return member.Class.String()
}

// MayBeWriteQuorum reports whether the given members alone could have satisfied the replication
// property. If so, some record may be stored on these members and nowhere else. The list must not
// contain duplicates. A member without a location, such as a removed one, is assumed to have been
// in a zone and a region of its own.
func MayBeWriteQuorum(members []Member, replication Replication) bool {
	for _, scope := range scopes {
		factor, _ := replication.Factor(scope)
		domains := countDomains(scope, members, factor)
		for _, member := range members {
			if _, located := member.Location.Domain(scope); scope != NodeScope && !located {
				domains++
			}
		}
		if domains < factor {
			return false
		}
	}
	return len(members) >= replication.Copies()
}
