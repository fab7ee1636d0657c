package durability

import (
	"slices"
	"strings"

	"restate-lint/analyze/health/integrity"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// A Mode is a value of worker.durability-mode, which determines how far Restate trims a log.
type Mode string

// The durability modes, each with the LSN up to which it trims.
const (
	// Balanced trims up to the archived LSN (the position of a snapshot), once any replica has flushed
	// the records up to that LSN to its disk.
	Balanced Mode = "balanced"
	// SnapshotOnly trims up to the archived LSN.
	SnapshotOnly Mode = "snapshot-only"
	// SnapshotAndReplicaSet trims up to the archived LSN (the position of a snapshot) or the lowest
	// durable LSN of the replicas, whichever is lower.
	SnapshotAndReplicaSet Mode = "snapshot-and-replica-set"
	// ReplicaSetOnly trims up to the lowest durable LSN, regardless of snapshots.
	ReplicaSetOnly Mode = "replica-set-only"
	// NoTrimming never trims.
	NoTrimming Mode = "none"
)

// modes lists the modes by how far they may trim, the farthest first.
var modes = []Mode{ReplicaSetOnly, SnapshotOnly, Balanced, SnapshotAndReplicaSet, NoTrimming}

// Destinations summarizes worker.snapshots.destination over the workers that reported it.
type Destinations int8

// The values of Destinations.
const (
	// UnknownDestinations means that no worker reported its settings.
	UnknownDestinations Destinations = iota
	// NoDestination means that no worker can create or read a snapshot.
	NoDestination
	// SharedDestination means that every worker can read every snapshot.
	SharedDestination
	// DifferentDestinations means that a snapshot serves only some workers. Some of the workers may
	// have no destination.
	DifferentDestinations
	// DifferentEndpoints means that the workers have the same S3 URL, but reach it through
	// different endpoints. These may or may not lead to the same object store.
	DifferentEndpoints
	// PartlyUnknownDestinations means that some workers have no destination, and that the others
	// did not report their settings.
	PartlyUnknownDestinations
)

// unsetDestination is the destination of a worker that has no snapshot repository.
const unsetDestination = ""

// findWorkers returns the registered nodes with the worker role in ascending order, and whether
// each is draining. nodes may be nil.
func findWorkers(nodes *snapshots.NodesConfiguration) (workers []cluster.NodeID, draining map[cluster.NodeID]bool) {
	if nodes == nil {
		return nil, nil
	}
	draining = make(map[cluster.NodeID]bool)
	for _, node := range nodes.Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleWorker) }) {
		workers = append(workers, node.ID)
		draining[node.ID] = node.WorkerState.IsDraining()
	}
	return workers, draining
}

// workerSettings reads the settings that the workers reported.
type workerSettings struct {
	capture *evidence.Capture
	workers []cluster.NodeID // in ascending order
}

// retainOneSnapshot reports whether all workers are known to keep only the newest snapshot.
func (w workerSettings) retainOneSnapshot() bool {
	retained := w.valuesOf(evidence.SettingSnapshotsRetained)
	return len(retained) >= max(1, len(w.workers)) &&
		lists.All(retained, func(s *evidence.Setting) bool { return s.Value == "1" })
}

// repositories records where the workers keep their snapshots.
type repositories struct {
	destinationOf   map[cluster.NodeID]string // by worker; may be unsetDestination
	active          map[string]bool           // the destinations of the workers that can get new replicas
	endpointsDiffer bool                      // see haveDifferentEndpoints
}

// findRepositories returns the snapshot destination of each worker that reported one, and the value
// for Model.Destinations. draining marks the workers that get no new replicas.
func (w workerSettings) findRepositories(draining map[cluster.NodeID]bool) (repositories, Destinations) {
	found := repositories{destinationOf: make(map[cluster.NodeID]string), active: make(map[string]bool)}
	distinct := make(map[string]bool)
	for _, setting := range w.valuesOf(evidence.SettingSnapshotDestination) {
		destination := setting.URLKey()
		found.destinationOf[setting.Node] = destination
		distinct[destination] = true
		if !draining[setting.Node] {
			found.active[destination] = true
		}
	}
	found.endpointsDiffer = w.haveDifferentEndpoints(found.destinationOf)
	switch {
	case len(distinct) == 0:
		return found, UnknownDestinations
	case len(distinct) > 1:
		return found, DifferentDestinations
	case distinct[unsetDestination] && len(found.destinationOf) >= len(w.workers):
		return found, NoDestination
	case distinct[unsetDestination]:
		return found, PartlyUnknownDestinations
	case found.endpointsDiffer:
		return found, DifferentEndpoints
	}
	return found, SharedDestination
}

// WorkersLackingDestination returns, in ascending order, the workers that are not known to have the
// snapshot destination that is most common among the workers. It returns nil if there is no clear
// choice: no worker has a destination, the two most common ones are tied, or the workers use
// different S3 endpoints.
func (m *Model) WorkersLackingDestination() []cluster.NodeID {
	groups := m.workersByDestination()
	isTie := len(groups) > 1 && len(groups[0]) == len(groups[1])
	if len(groups) == 0 || isTie || m.repositories.endpointsDiffer {
		return nil
	}
	common := m.repositories.destinationOf[groups[0][0]]
	return lists.Filter(m.Workers, func(id cluster.NodeID) bool { return m.repositories.destinationOf[id] != common })
}

// HasSeveralRepositories reports whether at least two different snapshot destinations are set on
// the workers. Workers without a destination do not count.
func (m *Model) HasSeveralRepositories() bool { return len(m.workersByDestination()) > 1 }

// ShowsOneDestination reports whether every worker has reported the same snapshot destination.
// Unlike SharedDestination, it assumes nothing about a worker whose settings are unknown.
func (m *Model) ShowsOneDestination() bool {
	return m.Destinations == SharedDestination && len(m.WorkersLackingDestination()) == 0
}

// workersByDestination groups the workers that have a snapshot destination, the largest group
// first.
func (m *Model) workersByDestination() [][]cluster.NodeID {
	hasDestination := func(id cluster.NodeID) bool { return m.repositories.destinationOf[id] != unsetDestination }
	groups := lists.GroupBy(lists.Filter(m.Workers, hasDestination),
		func(id cluster.NodeID) string { return m.repositories.destinationOf[id] })
	slices.SortStableFunc(groups, func(a, b []cluster.NodeID) int { return len(b) - len(a) })
	return groups
}

// haveDifferentEndpoints reports whether the workers with an S3 destination use different S3
// endpoints. The SQL table "config" omits an unset endpoint, which stands for AWS.
func (w workerSettings) haveDifferentEndpoints(destinationOf map[cluster.NodeID]string) bool {
	endpointOf := make(map[cluster.NodeID]string)
	for _, setting := range w.valuesOf(evidence.SettingSnapshotEndpoint) {
		endpointOf[setting.Node] = strings.ToLower(setting.URLKey())
	}
	distinct, hasAllSettings := make(map[string]bool), w.capture.NodesWithAllSettings()
	for node, destination := range destinationOf {
		isKnown := endpointOf[node] != "" || hasAllSettings[node]
		if isKnown && strings.HasPrefix(strings.ToLower(destination), "s3:") {
			distinct[endpointOf[node]] = true
		}
	}
	return len(distinct) > 1
}

// valuesOf returns the values that the workers report for the setting with the given key. If the
// capture does not show which nodes are workers, it returns those of all nodes. It omits the nodes
// that report a wrong cluster name: their configuration file may have been emptied, which resets
// all settings that they report.
func (w workerSettings) valuesOf(key string) []*evidence.Setting {
	edited := lists.Map(integrity.EditedClusterNames(w.capture), func(s *evidence.Setting) cluster.NodeID {
		return s.Node
	})
	return slices.DeleteFunc(w.capture.Live.SettingsOf(key), func(s *evidence.Setting) bool {
		return len(w.workers) > 0 && !lists.HasSorted(w.workers, s.Node) || lists.HasSorted(edited, s.Node)
	})
}

// effectiveMode returns the configured durability mode or, if the workers differ, the one that
// trims farthest. The table config omits an unset mode. The default ignores the snapshot
// repository: it is replica-set-only for one worker with one replica, and otherwise balanced.
func (w workerSettings) effectiveMode() Mode {
	configured := w.valuesOf(evidence.SettingDurabilityMode)
	for _, mode := range modes {
		if slices.ContainsFunc(configured, func(s *evidence.Setting) bool { return s.HasValue(string(mode)) }) {
			return mode
		}
	}
	table := w.capture.EffectiveMetadata().Partitions
	hasOneReplica := table == nil || table.Replication.Copies() <= 1
	if len(w.workers) == 1 && hasOneReplica {
		return ReplicaSetOnly
	}
	return Balanced
}
