package cluster

import (
	"cmp"
	"maps"
	"slices"

	"restate-lint/snapshots/base/lists"
)

// Class is the result of looking up a node id, such as a nodeset member, in the nodes
// configuration.
type Class uint8

const (
	// Undetermined is the class of a node whose entry in the nodes configuration was not captured
	// or cannot be read.
	Undetermined Class = iota
	// Registered is the class of a registered node, whether or not its process is running.
	Registered
	// Removed is the class of a node that left the cluster and is kept as a tombstone. Restate
	// treats it as a disabled node: it silently drops out of every nodeset.
	Removed
	// Unknown is the class of an id that has no entry in the nodes configuration, because the node
	// joined after the capture or was erased. Restate treats it as a provisioning node without a
	// location: it stays in the nodeset, but accepts no writes and never responds.
	Unknown
	// Unlisted is the class of an id that is missing from a list of only the registered nodes, such as
	// the SQL table "nodes". Such a list omits tombstones (Restate 1.3 to 1.8), so the node could be
	// either Removed or Unknown.
	Unlisted
)

// MayBeRemoved reports whether the class is Removed or Unlisted.
func (class Class) MayBeRemoved() bool { return class == Removed || class == Unlisted }

// IsAbsent reports whether the node is known not to be registered.
func (class Class) IsAbsent() bool { return class != Registered && class != Undetermined }

var classNames = []string{"not captured", "registered", "removed", "unknown", "removed or unknown"}

// String returns the class as reports print it.
func (class Class) String() string { return classNames[class] }

// MarshalText implements encoding.TextMarshaler with the spelling of String.
func (class Class) MarshalText() ([]byte, error) { return []byte(class.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. Unrecognized text yields Undetermined.
func (class *Class) UnmarshalText(text []byte) error {
	*class = Class(max(slices.Index(classNames, string(text)), 0))
	return nil
}

// StorageState is the state of a node's log server, such as "read-write".
//
// An unrecognized value, presumably from a newer Restate, is preserved. It is treated as a fully
// working log server, so that no finding is based on a guess, but it keeps the capture from being
// reported as healthy: see snapshots.UnknownValue. The empty string is unrecognized too. If the
// field is missing, the parser must substitute StorageProvisioning, as Restate does.
type StorageState string

// The storage states of Restate 1.1 and later.
const (
	StorageProvisioning StorageState = "provisioning"
	StorageReadWrite    StorageState = "read-write"
	StorageReadOnly     StorageState = "read-only"
	StorageGone         StorageState = "gone" // since Restate 1.3
	StorageDataLoss     StorageState = "data-loss"
	StorageDisabled     StorageState = "disabled"
)

// A stage is the place of a log server or a worker in its life cycle. The zero value is for a state
// that this package does not know.
type stage uint8

const (
	stageProvisioning stage = iota + 1 // has never started, or may start with an empty disk
	stageActive                        // is given new work
	stageDraining                      // keeps its work, but is given no more
	stageBlocked                       // refuses to start until the operator intervenes
	stageRetired                       // is not expected to start again
)

// storageTraits describes how a log server behaves in one storage state.
type storageTraits struct {
	state StorageState
	stage stage
	// writes is true if the node accepts new records for a nodeset that it already belongs to. If
	// writesSince is set, that is true only in the releases with that feature.
	writes      bool
	writesSince Feature
	// lostData is true if the node had records and no longer has them.
	lostData bool
}

// storageTable defines the storage states, in the order of a node's life. All other code asks the
// methods of StorageState, so a new state needs only a row here. Source: Restate's nodeset checker
// and log server, 1.2 to 1.8.
var storageTable = []storageTraits{
	{state: StorageProvisioning, stage: stageProvisioning},
	{state: StorageReadWrite, stage: stageActive, writes: true},
	{state: StorageReadOnly, stage: stageDraining, writes: true, writesSince: ReadOnlyAcceptsWrites},
	{state: StorageGone, stage: stageRetired, lostData: true},
	{state: StorageDataLoss, stage: stageBlocked, lostData: true},
	{state: StorageDisabled, stage: stageRetired},
}

// StorageStates are the known storage states, in the order of a node's life.
var StorageStates = lists.Map(storageTable, func(row storageTraits) StorageState { return row.state })

// unknownStorageState holds the traits of any state that is not in storageTable.
var unknownStorageState = storageTraits{writes: true}

func (state StorageState) traits() *storageTraits {
	for i := range storageTable {
		if storageTable[i].state == state {
			return &storageTable[i]
		}
	}
	return &unknownStorageState
}

// Known reports whether the state is one of StorageStates.
func (state StorageState) Known() bool { return state.traits().stage != 0 }

// IsProvisioning reports whether the log server has never started, or may start with an empty disk.
// It is also true for a node that has never had the log-server role.
func (state StorageState) IsProvisioning() bool { return state.traits().stage == stageProvisioning }

// IsActive reports whether Restate may select the log server for new nodesets, as in the state
// read-write. It returns false for an unrecognized state.
func (state StorageState) IsActive() bool { return state.traits().stage == stageActive }

// IsDraining reports whether the log server still serves its records, but is no longer selected for
// new nodesets, as in the state read-only.
func (state StorageState) IsDraining() bool { return state.traits().stage == stageDraining }

// AwaitsRepair reports whether the log server lost its data, and refuses to start until the
// operator restores its disk or allows an empty one.
func (state StorageState) AwaitsRepair() bool { return state.traits().stage == stageBlocked }

// IsRetired reports whether the log server is not expected to start again.
func (state StorageState) IsRetired() bool { return state.traits().stage == stageRetired }

// IsOutOfService reports whether the log server does not start until the operator intervenes: it
// awaits repair, or is retired.
func (state StorageState) IsOutOfService() bool { return state.AwaitsRepair() || state.IsRetired() }

// HasLostData reports whether the log server had records and no longer has them.
func (state StorageState) HasLostData() bool { return state.traits().lostData }

// HoldsNoData reports whether the log server was retired without having lost data, which is the
// case in the state disabled. Restate assumes that such a node stores no records, and leaves it out
// of quorums.
func (state StorageState) HoldsNoData() bool { return state.IsRetired() && !state.HasLostData() }

// isAuthoritative reports whether a node in this state is trusted when it lacks a record, so that
// the record is taken never to have been written there. It is false only in the state data-loss. As
// in Restate's own checker, it is true for the retired states, gone and disabled.
func (state StorageState) isAuthoritative() bool { return !state.AwaitsRepair() }

// AcceptsWrites reports whether a log server in this state accepts new records for a nodeset that
// it already belongs to. For a read-only server, the answer depends on the Restate release, and is
// true if any release in the given range accepts such writes.
func (state StorageState) AcceptsWrites(release ReleaseRange) bool {
	traits := state.traits()
	releaseAllows := traits.writesSince == 0 || release.MayHave(traits.writesSince)
	return traits.writes && releaseAllows
}

// canRespond reports whether a log server in this state can respond to the requests that seal a
// segment or find its tail. It cannot in the states disabled and data-loss, in which it refuses to
// start (Restate 1.7), or in the state gone, which means that the node will not return.
func (state StorageState) canRespond() bool {
	stage := state.traits().stage
	return stage != stageBlocked && stage != stageRetired
}

// WorkerState is the state of a node's worker role. Unrecognized values are preserved.
type WorkerState string

// The worker states of Restate 1.4 and later. If a node's entry has no worker state, Restate
// assumes WorkerProvisioning.
const (
	WorkerProvisioning WorkerState = "provisioning"
	WorkerActive       WorkerState = "active"
	WorkerDraining     WorkerState = "draining"
	WorkerDisabled     WorkerState = "disabled"
)

// workerTable defines the worker states. All other code asks the methods of WorkerState.
var workerTable = map[WorkerState]stage{
	WorkerProvisioning: stageProvisioning,
	WorkerActive:       stageActive,
	WorkerDraining:     stageDraining,
	WorkerDisabled:     stageRetired,
}

// WorkerStates are the known worker states, in the order of a node's life.
var WorkerStates = statesByStage(workerTable)

func statesByStage[State ~string](table map[State]stage) []State {
	return slices.SortedFunc(maps.Keys(table), func(a, b State) int {
		return cmp.Or(cmp.Compare(table[a], table[b]), cmp.Compare(a, b))
	})
}

// Known reports whether the state is one of WorkerStates.
func (state WorkerState) Known() bool { return workerTable[state] != 0 }

// IsProvisioning reports whether the worker has never started. It is also true for a node that has
// never had the worker role, and for every node up to Restate 1.3.
func (state WorkerState) IsProvisioning() bool { return workerTable[state] == stageProvisioning }

// IsActive reports whether Restate may assign new replicas to the worker. It returns false for an
// unrecognized state.
func (state WorkerState) IsActive() bool { return workerTable[state] == stageActive }

// IsDraining reports whether the worker keeps its replicas only until others have taken them over.
func (state WorkerState) IsDraining() bool { return workerTable[state] == stageDraining }

// IsLeaving reports whether the worker is draining or retired.
func (state WorkerState) IsLeaving() bool { return workerTable[state] >= stageDraining }

// MetadataServerState is the state of a node's metadata server. Unrecognized values are preserved.
type MetadataServerState string

// The metadata server states of Restate 1.2 and later. If a node's entry has no such state, Restate
// 1.2 to 1.4 assume MetadataMember, and later releases assume MetadataProvisioning.
const (
	MetadataProvisioning MetadataServerState = "provisioning" // since Restate 1.4
	MetadataStandby      MetadataServerState = "standby"
	MetadataMember       MetadataServerState = "member"
)

// metadataServerTable defines the metadata server states.
var metadataServerTable = map[MetadataServerState]stage{
	MetadataProvisioning: stageProvisioning,
	MetadataStandby:      stageProvisioning,
	MetadataMember:       stageActive,
}

// MetadataServerStates are the known metadata server states, in the order of a node's life.
var MetadataServerStates = statesByStage(metadataServerTable)

// IsVoter reports whether the metadata server counts toward the metadata quorum.
func (state MetadataServerState) IsVoter() bool { return metadataServerTable[state] == stageActive }

// IsProvisioning reports whether the metadata server still has the state of a new registration.
func (state MetadataServerState) IsProvisioning() bool { return state == MetadataProvisioning }

// ProcessorMode is the role of a partition processor (the task that runs one replica of a
// partition), in lower case. Restate 1.7.3 and later have modes besides Leader and Follower, which
// are preserved.
type ProcessorMode string

// The processor modes that all releases have.
const (
	Leader   ProcessorMode = "leader"
	Follower ProcessorMode = "follower"
)

// Candidate is the mode of a processor that was elected and has not taken over yet. It was observed
// with Restate 1.8.1.
const Candidate ProcessorMode = "candidate"

// IsBecomingLeader reports whether the processor has won its election, and is preparing its
// partition store (the partition's local database) before it leads. Restate 1.7 spells the mode
// without an underscore.
func (mode ProcessorMode) IsBecomingLeader() bool {
	return mode == "becoming_leader" || mode == "becomingleader"
}

// ReplayStatus is a partition processor's progress in replaying its log, or "" if the processor is
// not running. Unrecognized values are preserved.
type ReplayStatus string

// The replay statuses, in the order in which a processor passes through them.
const (
	ReplayStarting   ReplayStatus = "starting"
	ReplayCatchingUp ReplayStatus = "catching_up"
	ReplayActive     ReplayStatus = "active"
)

// Role is a service that a node runs. Unrecognized values are preserved.
type Role string

// The roles of Restate 1.0 and later.
const (
	RoleHTTPIngress    Role = "http-ingress" // since Restate 1.2
	RoleAdmin          Role = "admin"
	RoleWorker         Role = "worker"
	RoleLogServer      Role = "log-server" // since Restate 1.1
	RoleMetadataServer Role = "metadata-server"
)

// roleMetadataStore is what Restate 1.0 to 1.2 write for RoleMetadataServer. Later releases still
// read it.
const roleMetadataStore Role = "metadata-store"

// Roles are the known roles.
var Roles = []Role{RoleHTTPIngress, RoleAdmin, RoleWorker, RoleLogServer, RoleMetadataServer}

// NeededRoles returns the roles that a cluster needs on at least one node in order to serve
// requests. It lists a role only if every release in the given range needs it. For example,
// http-ingress is not needed up to Restate 1.4, where workers also run the ingress. The list omits
// metadata-server, because the metadata store may be external.
func NeededRoles(release ReleaseRange, hasReplicatedLogs bool) []Role {
	var roles []Role
	if hasReplicatedLogs {
		roles = append(roles, RoleLogServer)
	}
	roles = append(roles, RoleWorker, RoleAdmin)
	if release.Has(IngressNeedsRole) {
		roles = append(roles, RoleHTTPIngress)
	}
	return roles
}

// Canonical returns the role as Restate 1.3 and later spell it. It converts the older name
// "metadata-store" to RoleMetadataServer, and returns any other role unchanged.
func (role Role) Canonical() Role {
	if role == roleMetadataStore {
		return RoleMetadataServer
	}
	return role
}

// Known reports whether the role is one of Roles, in either spelling.
func (role Role) Known() bool { return slices.Contains(Roles, role.Canonical()) }
