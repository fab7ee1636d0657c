// Package recovery plans disaster recovery for a cluster that has permanently lost too many disks
// to repair itself, and verifies the recovered cluster against that plan. It implements
// `restate-lint recover`, and never executes a step itself.
//
// NewPlan works in phases. It classifies the supplied data directories (datadirs.go), decides
// whether a recovery is needed (triage.go), computes how much of each partition survives
// (partitions.go and records.go, which ask package durability), lists the operator's steps
// (steps.go), and generates the metadata and scripts that they use (files.go).
package recovery

import (
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/message"
	"restate-lint/analyze/recovery/internal/seed"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A Plan is a disaster recovery procedure for one cluster, with the data that it preserves.
type Plan struct {
	analyze.Header
	// Fingerprint is the cluster's fingerprint, which the recovery preserves.
	Fingerprint string `json:"cluster_fingerprint"`
	// Headline states whether a recovery is needed, and summarizes the data loss.
	Headline message.Message `json:"headline"`
	// Lost are the nodes whose disks are permanently lost. Survivors are the nodes with a usable
	// data directory, most recent metadata first; if no recovery is needed, they are all nodes that
	// are not lost.
	Lost      []cluster.NodeID `json:"lost"`
	Survivors []cluster.NodeID `json:"survivors"`
	// DataDirs are the data directories that were read.
	DataDirs []DataDir `json:"data_dirs"`
	// Partitions describes how much of each partition is preserved. It is empty if no recovery is
	// needed or inputs are missing.
	Partitions []RecoverablePartition `json:"partitions"`
	// Steps are the instructions for the operator; none has been executed. Actions has the
	// machine-readable form of each step, and is empty if the steps are not a recovery.
	Steps   []remediation.Step `json:"steps"`
	Actions []Action           `json:"actions"`
	Gaps    []analyze.Gap      `json:"gaps"`

	// Files are the contents of the documents and scripts that the steps need, by file name.
	Files map[string][]byte `json:"-"`

	capture  *snapshots.Snapshot
	usedDirs []*DataDir // most recent metadata first; the first node starts first
	// reuseStore is set if the existing metadata store survives and receives the new documents.
	// Otherwise the recovery creates a new store.
	reuseStore bool
	// schemaRegistry and ruleBook are the newest versions found in any input; nil if none.
	schemaRegistry, ruleBook *seed.Document
	// storeWrites is the number of writes of the FillStore action.
	storeWrites uint64
	// trims holds the log trims of the SkipGaps and TrimLogs actions.
	trims map[ActionKind][]logTrim
	// logServers and workers are the nodes that the recovered cluster starts with.
	// replicationReduced is set if their replication is lower than the original.
	logServers, workers seed.Placement
	replicationReduced  bool
}

// An Action is the machine-readable form of one recovery step.
type Action struct {
	Kind ActionKind `json:"kind"`
	// Nodes are the nodes that the action applies to. It is empty if only snapshots survive,
	// because the nodes then have no ids yet.
	Nodes []cluster.NodeID `json:"nodes,omitempty"`
	// RestoresAvailability is set on the action after which the cluster serves requests again.
	RestoresAvailability bool `json:"restores_availability,omitempty"`
	// PreviousVersion is the version of the schema registry or rule book before the disaster, which
	// the restored one must exceed; 0 if there was none.
	PreviousVersion cluster.Version `json:"previous_version,omitempty"`
	// Writes is about how many writes to the metadata store a FillStore action makes. A store
	// accepts only the next version of a document, so a new store needs one write for each earlier
	// version.
	Writes uint64 `json:"writes,omitempty"`
	// LogReplication and PartitionReplication are the replication factors after a
	// RestoreReplication action.
	LogReplication       int `json:"log_replication,omitempty"`
	PartitionReplication int `json:"partition_replication,omitempty"`
}

// An ActionKind identifies what an Action does.
type ActionKind string

// The kinds of actions, in their usual order.
const (
	// WriteFiles writes the plan's documents and scripts to disk.
	WriteFiles ActionKind = "write-files"
	// ConfirmDisksLost asks the operator to confirm that no lost disk can be recovered.
	ConfirmDisksLost ActionKind = "confirm-disks-lost"
	// StopReplacementServers stops the empty or newly provisioned servers in place of lost nodes.
	StopReplacementServers ActionKind = "stop-replacement-servers"
	// StopSurvivors stops the nodes that still have their disks.
	StopSurvivors ActionKind = "stop-survivors"
	// SecureBackups stores the copied data in a safe place before anything is modified.
	SecureBackups ActionKind = "secure-backups"
	// RestoreBackups installs backups as the data directories of lost nodes.
	RestoreBackups ActionKind = "restore-backups"
	// DiscardCorruptPartitionStores moves corrupt partition databases out of the data directories.
	DiscardCorruptPartitionStores ActionKind = "discard-corrupt-partition-stores"
	// ChangeSettings updates restate.toml on all servers.
	ChangeSettings ActionKind = "change-settings"
	// StartBootstrapNodes starts the bootstrap nodes in metadata migration mode.
	StartBootstrapNodes ActionKind = "start-first"
	// FillStore writes the plan's documents to the metadata store.
	FillStore ActionKind = "fill-store"
	// StartSurvivors restarts the surviving nodes in normal mode.
	StartSurvivors ActionKind = "start-survivors"
	// SkipGaps trims logs up to existing snapshots, so that workers load these instead of waiting
	// for lost records.
	SkipGaps ActionKind = "skip-gaps"
	// CreateSnapshots snapshots all partitions, for new nodes to start from.
	CreateSnapshots ActionKind = "create-snapshots"
	// TrimLogs trims logs so that lagging workers load the new snapshots.
	TrimLogs ActionKind = "trim-logs"
	// StartReplacements starts an empty server in place of each lost node.
	StartReplacements ActionKind = "start-replacements"
	// AddMetadataMembers adds the lost metadata servers back to the Raft group.
	AddMetadataMembers ActionKind = "add-metadata-members"
	// RegisterServices registers the deployments again, because no schema registry could be
	// recovered.
	RegisterServices ActionKind = "register-services"
	// RestoreRules recreates the rule book through the admin API.
	RestoreRules ActionKind = "restore-rules"
	// RestoreReplication restores the original log and partition replication.
	RestoreReplication ActionKind = "restore-replication"
	// VerifyRecovery compares the recovered cluster with the plan.
	VerifyRecovery ActionKind = "verify-recovery"
)

// scriptName returns the file name of the log trimming script for an action of this kind.
func (k ActionKind) scriptName() string { return string(k) + ".sh" }

// A logTrim removes the records of a log up to and including trimPoint. A snapshot must cover these
// records.
type logTrim struct {
	log       cluster.LogID
	trimPoint cluster.LSN
}

// nodeIDs returns the ids of the registered nodes that match, in ascending order. It returns none
// if only snapshots survive.
func (r *Plan) nodeIDs(match func(*snapshots.Node) bool) []cluster.NodeID {
	ids := []cluster.NodeID{}
	for _, node := range r.capture.Nodes.Registered(match) {
		ids = append(ids, node.ID)
	}
	return ids
}

// survivorIDs returns the ids of the nodes whose used data directory matches, most recent metadata
// first.
func (r *Plan) survivorIDs(match func(*DataDir) bool) []cluster.NodeID {
	ids := []cluster.NodeID{}
	for _, c := range r.usedDirs {
		if match(c) {
			ids = append(ids, c.node.ID)
		}
	}
	return ids
}

func matchAll[T any](T) bool { return true }

// dirOf returns the data directory that the plan uses for a node, or nil if there is none.
func (r *Plan) dirOf(id cluster.NodeID) *DataDir {
	if at := slices.IndexFunc(r.usedDirs, func(c *DataDir) bool { return c.node.ID == id }); at >= 0 {
		return r.usedDirs[at]
	}
	return nil
}

func (r *Plan) isLost(n *snapshots.Node) bool { return slices.Contains(r.Lost, n.ID) }

// needsReplacement reports whether n is lost and has no backup, so that an empty server must take
// its place.
func (r *Plan) needsReplacement(n *snapshots.Node) bool { return r.isLost(n) && r.dirOf(n.ID) == nil }

// startsFromScratch reports whether neither a data directory nor the metadata store survives. The
// node ids are then lost, and N1 starts a cluster alone.
func (r *Plan) startsFromScratch() bool { return len(r.usedDirs) == 0 && !r.reuseStore }

// lostMetadataMembers returns the lost metadata servers that must be removed from a reused store
// and added back with empty disks.
func (r *Plan) lostMetadataMembers() []cluster.NodeID {
	return r.nodeIDs(func(n *snapshots.Node) bool { return r.reuseStore && n.IsMetadataMember() && r.isLost(n) })
}

// hasWipedLogStore reports whether n is a log server that has lost its records: its storage state
// is data-loss, or its log store is blank.
func (r *Plan) hasWipedLogStore(n *snapshots.Node) bool {
	c := r.dirOf(n.ID)
	if !n.HasRole(cluster.RoleLogServer) || c != nil && c.RecordCount > 0 {
		return false
	}
	return n.StorageState.AwaitsRepair() || c != nil && c.blankLogStore
}

// dirPaths returns the paths of the data directories that have one of the given uses.
func (r *Plan) dirPaths(uses ...DataDirUse) (folders []string) {
	for _, c := range r.DataDirs {
		if slices.Contains(uses, c.Use) {
			folders = append(folders, c.Path)
		}
	}
	return folders
}

// logReplication returns the configured replication for new log segments or, if there is none, that
// of the last replicated segment.
func logReplication(s *snapshots.Snapshot) (newest cluster.Replication) {
	if s.Logs != nil && s.Logs.DefaultProvider != nil && s.Logs.DefaultProvider.Replication.Copies() > 0 {
		return s.Logs.DefaultProvider.Replication
	}
	for log := range s.Logs.All() {
		for _, segment := range log.Segments {
			if segment.Placement != nil {
				newest = segment.Placement.Replication
			}
		}
	}
	return newest
}
