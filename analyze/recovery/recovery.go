// Package recovery plans how a cluster works again that lost too many of its disks for good, and compares the cluster with that plan afterwards.
//
// NewPlan asks one thing after the other: whose are the copies (copies.go), is a recovery needed (needed.go), what does each partition keep (keep.go,
// records.go), what does the metadata store get (files.go), and what has to be done (steps.go).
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

// A Plan is how to make a cluster work again that lost too many of its disks for good, and what that saves.
type Plan struct {
	analyze.Heading
	// Fingerprint is that of the cluster, which it keeps.
	Fingerprint string `json:"cluster_fingerprint"`
	// Headline says whether there is nothing for it but a recovery.
	Headline message.Message `json:"headline"`
	// Lost are the nodes whose disks are gone, and Left those that have something: the newest first.
	Lost []cluster.NodeID `json:"lost"`
	Left []cluster.NodeID `json:"left"`
	// Copies are the data directories that were read.
	Copies []DataDir `json:"copies"`
	// Partitions are what each one keeps; empty if the copies do not tell.
	Partitions []RecoverablePartition `json:"partitions"`
	// Steps are what to do. Nothing of it was done. Actions are the same as data, one for each step; empty if the steps are no recovery.
	Steps   []remediation.Step `json:"steps"`
	Actions []Action           `json:"actions"`
	Gaps    []analyze.Gap      `json:"gaps"`

	// Files are what the steps need, by their names.
	Files map[string][]byte `json:"-"`

	captured *snapshots.Snapshot
	left     []*DataDir // the first one begins
	// kept says that the metadata store lives, and gets the new documents. Otherwise a new one is made.
	kept bool
	// services and rules are the newest ones.
	services, rules *seed.Document
	// trims are those of SkipGaps and of TrimLogs.
	trims map[Kind][]trim
	// servers and workers begin with what there is. Reduced says that they hold fewer copies than before.
	servers, workers seed.Group
	reduced          bool
}

// An Action is a step of a recovery.
type Action struct {
	Kind Kind `json:"kind"`
	// Nodes are those that it is done to. A cluster of which no disk is left has no ids yet.
	Nodes []cluster.NodeID `json:"nodes,omitempty"`
	// Answers says that the cluster answers again after it.
	Answers bool `json:"answers,omitempty"`
	// Behind is the version that services or rules had before: a newer one counts. It is 0 if there were none.
	Behind cluster.Version `json:"behind,omitempty"`
	// Logs and Partitions are how many copies there are afterwards.
	Logs       int `json:"log_copies,omitempty"`
	Partitions int `json:"partition_copies,omitempty"`
}

// A Kind says what an action does.
type Kind string

// The kinds of actions, in their usual order.
const (
	WriteFiles     Kind = "write-files"
	LookForDisks   Kind = "look-for-disks"
	StopStrangers  Kind = "stop-strangers"
	StopSurvivors  Kind = "stop-survivors"
	KeepCopies     Kind = "keep-copies"
	RestoreBackups Kind = "restore-backups"
	MovePartitions Kind = "move-partitions"
	ChangeSettings Kind = "change-settings"
	StartFirst     Kind = "start-first"
	FillStore      Kind = "fill-store"
	StartSurvivors Kind = "start-survivors"
	SkipGaps       Kind = "skip-gaps"
	SavePartitions Kind = "save-partitions"
	TrimLogs       Kind = "trim-logs"
	StartEmpty     Kind = "start-empty"
	AddMembers     Kind = "add-members"
	Register       Kind = "register-services"
	MakeRules      Kind = "make-rules"
	Replicate      Kind = "replicate"
	Compare        Kind = "compare"
)

// script is the name of the file that trims logs for an action.
func (k Kind) script() string { return string(k) + ".sh" }

// A trim takes the records up to an LSN out of a log. A snapshot has them.
type trim struct {
	log   cluster.LogID
	until cluster.LSN
}

// nodes are the registered nodes that are wanted, in ascending order; none if only snapshots are left.
func (r *Plan) nodes(want func(*snapshots.Node) bool) []cluster.NodeID {
	ids := []cluster.NodeID{}
	for _, node := range r.captured.Nodes.Registered(want) {
		ids = append(ids, node.ID)
	}
	return ids
}

// survivors are the nodes whose copies count and are wanted, the newest first.
func (r *Plan) survivors(want func(*DataDir) bool) []cluster.NodeID {
	ids := []cluster.NodeID{}
	for _, c := range r.left {
		if want(c) {
			ids = append(ids, c.node.ID)
		}
	}
	return ids
}

func every[T any](T) bool { return true }

// copyOf is the copy of a node that counts, or nil.
func (r *Plan) copyOf(id cluster.NodeID) *DataDir {
	if at := slices.IndexFunc(r.left, func(c *DataDir) bool { return c.node.ID == id }); at >= 0 {
		return r.left[at]
	}
	return nil
}

func (r *Plan) isLost(n *snapshots.Node) bool { return slices.Contains(r.Lost, n.ID) }

// replaced reports whether an empty server takes the place of a node.
func (r *Plan) replaced(n *snapshots.Node) bool { return r.isLost(n) && r.copyOf(n.ID) == nil }

// anew reports whether nothing is left of the nodes, not even their ids: N1 begins a cluster alone.
func (r *Plan) anew() bool { return len(r.left) == 0 && !r.kept }

// lostMembers are the metadata servers that the store has to do without, and gets back empty.
func (r *Plan) lostMembers() []cluster.NodeID {
	return r.nodes(func(n *snapshots.Node) bool { return r.kept && n.IsMetadataMember() && r.isLost(n) })
}

// emptied reports whether a node is there, but its log server began anew.
func (r *Plan) emptied(n *snapshots.Node) bool {
	c := r.copyOf(n.ID)
	if !n.Has(cluster.RoleLogServer) || c != nil && c.Records > 0 {
		return false
	}
	return n.Storage == cluster.StorageDataLoss || c != nil && c.blank
}

// folders are those of the copies that have one of some uses.
func (r *Plan) folders(uses ...CopyUse) (folders []string) {
	for _, c := range r.Copies {
		if slices.Contains(uses, c.Use) {
			folders = append(folders, c.Folder)
		}
	}
	return folders
}

// logReplication is that of new segments, or else that of the newest one.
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
