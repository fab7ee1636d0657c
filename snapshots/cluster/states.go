package cluster

import "slices"

// Class is the status of a node id in the nodes configuration, for ids that other documents refer
// to.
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
	// joined after the capture or never existed. Restate treats it as a provisioning node without a
	// location: it stays in the nodeset, but accepts no writes and never responds.
	Unknown
)

var classNames = []string{"not captured", "registered", "removed", "unknown"}

// String returns the class as reports print it.
func (class Class) String() string { return classNames[class] }

// MarshalText implements encoding.TextMarshaler with the spelling of String.
func (class Class) MarshalText() ([]byte, error) { return []byte(class.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler. Unrecognized text yields Undetermined.
func (class *Class) UnmarshalText(text []byte) error {
	*class = Class(max(slices.Index(classNames, string(text)), 0))
	return nil
}

// StorageState is the state of a node's log server. An unrecognized value, presumably from a newer
// Restate, is preserved and treated as fully capable, so that no finding rests on a guess. The
// caller may report the value. "" is also unrecognized: for a missing field, the parser must
// substitute StorageProvisioning, as Restate does.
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

// StorageStates are the known storage states, in the order of a node's life.
var StorageStates = []StorageState{
	StorageProvisioning, StorageReadWrite, StorageReadOnly, StorageGone, StorageDataLoss, StorageDisabled,
}

// Known reports whether the state is one of StorageStates.
func (state StorageState) Known() bool { return slices.Contains(StorageStates, state) }

// HoldsNoData reports whether a node in this state stores no records, and so is excluded from the
// effective nodeset.
func (state StorageState) HoldsNoData() bool { return state == StorageDisabled }

// Authoritative reports whether the absence of a record from a node in this state proves that it
// was never written there. That holds for all states but data-loss; Restate's own checker also
// treats gone and disabled as authoritative.
func (state StorageState) Authoritative() bool { return state != StorageDataLoss }

// AcceptsWrites reports whether a node in this state takes records of a nodeset that already names
// it. Read-only does since Restate 1.4.3, and counts as doing so where the release is not known.
func (state StorageState) AcceptsWrites(release Release) bool {
	switch state {
	case StorageReadOnly:
		return release.IsZero() || release.AtLeast(1, 4, 3)
	case StorageProvisioning, StorageGone, StorageDataLoss, StorageDisabled:
		return false
	}
	return true
}

// CanRespond reports whether a running node in this state takes part in sealing and in finding the
// tail. A log server refuses to start in the states disabled and data-loss (Restate 1.7), and gone
// means that the node will not return.
func (state StorageState) CanRespond() bool {
	switch state {
	case StorageGone, StorageDataLoss, StorageDisabled:
		return false
	}
	return true
}

// WorkerState is the state of a node's worker role. Unrecognized values are preserved.
type WorkerState string

// The worker states of Restate 1.4 and later. Where the field is missing, Restate reads
// WorkerProvisioning.
const (
	WorkerProvisioning WorkerState = "provisioning"
	WorkerActive       WorkerState = "active"
	WorkerDraining     WorkerState = "draining"
	WorkerDisabled     WorkerState = "disabled"
)

// WorkerStates are the known worker states, in the order of a node's life.
var WorkerStates = []WorkerState{WorkerProvisioning, WorkerActive, WorkerDraining, WorkerDisabled}

// Known reports whether the state is one of WorkerStates.
func (state WorkerState) Known() bool { return slices.Contains(WorkerStates, state) }

// MetadataServerState is the state of a node's metadata server. Unrecognized values are preserved.
type MetadataServerState string

// The metadata server states of Restate 1.2 and later. Where the field is missing, Restate 1.2 to
// 1.4 reads MetadataMember, 1.5 and later MetadataProvisioning.
const (
	MetadataProvisioning MetadataServerState = "provisioning" // since Restate 1.4
	MetadataStandby      MetadataServerState = "standby"
	MetadataMember       MetadataServerState = "member"
)

// MetadataServerStates are the known metadata server states, in the order of a node's life.
var MetadataServerStates = []MetadataServerState{MetadataProvisioning, MetadataStandby, MetadataMember}

// ProcessorMode is the role of a partition processor, in lower case. Restate 1.7.3 and later have
// modes besides Leader and Follower, which are preserved.
type ProcessorMode string

// The processor modes that all releases have.
const (
	Leader   ProcessorMode = "leader"
	Follower ProcessorMode = "follower"
)

// Candidate is the mode of a processor that was elected and has not taken over yet. It was observed
// with Restate 1.8.1.
const Candidate ProcessorMode = "candidate"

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

// Canonical returns the role as Restate 1.3 and later spell it: "metadata-store", from before,
// becomes RoleMetadataServer.
func (role Role) Canonical() Role {
	if role == roleMetadataStore {
		return RoleMetadataServer
	}
	return role
}

// Known reports whether the role is one of Roles, in either spelling.
func (role Role) Known() bool { return slices.Contains(Roles, role.Canonical()) }
