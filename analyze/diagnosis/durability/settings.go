package durability

import (
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// A Mode is a value of worker.durability-mode, which determines how far Restate trims a log.
type Mode string

// The durability modes, each with the LSN up to which it trims.
const (
	// Balanced trims up to the archived LSN, once any replica has flushed it.
	Balanced Mode = "balanced"
	// SnapshotOnly trims up to the archived LSN.
	SnapshotOnly Mode = "snapshot-only"
	// SnapshotAndReplicaSet trims up to the lower of the archived LSN and the lowest durable LSN.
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

// readSettings sets the fields of the model that describe the workers and their settings.
func (m *Model) readSettings() {
	m.draining = make(map[cluster.NodeID]bool)
	if nodes := m.capture.EffectiveMetadata().Nodes; nodes != nil {
		for _, node := range nodes.Registered(func(n *snapshots.Node) bool { return n.HasRole(cluster.RoleWorker) }) {
			m.Workers = append(m.Workers, node.ID)
			m.draining[node.ID] = node.WorkerState.IsDraining()
		}
	}
	m.Mode = m.effectiveMode()
	retained := m.workerSettings(evidence.SettingSnapshotsRetained)
	m.retainsOneSnapshot = len(retained) >= max(1, len(m.Workers)) &&
		lists.All(retained, func(s *evidence.Setting) bool { return s.Value == "1" })
	m.readDestinations()
}

// readDestinations sets the fields that describe the snapshot destinations. It requires Workers.
func (m *Model) readDestinations() {
	m.destinationOf = make(map[cluster.NodeID]string)
	m.activeDestinations = make(map[string]bool)
	distinct := make(map[string]bool)
	for _, setting := range m.workerSettings(evidence.SettingSnapshotDestination) {
		destination := setting.URLKey()
		m.destinationOf[setting.Node] = destination
		distinct[destination] = true
		if !m.draining[setting.Node] {
			m.activeDestinations[destination] = true
		}
	}
	switch {
	case len(distinct) > 1:
		m.Destinations = DifferentDestinations
	case distinct[unsetDestination] && len(m.destinationOf) >= len(m.Workers):
		m.Destinations = NoDestination
	case distinct[unsetDestination]:
		m.Destinations = PartlyUnknownDestinations
	case len(distinct) == 1 && m.haveDifferentEndpoints():
		m.Destinations = DifferentEndpoints
	case len(distinct) == 1:
		m.Destinations = SharedDestination
	}
}

// WorkersLackingDestination returns, in ascending order, the workers that are not known to have the
// most common snapshot destination. It returns nil if no destination is to be preferred: no worker
// has one, two are equally common, or the workers differ in its endpoint.
func (m *Model) WorkersLackingDestination() []cluster.NodeID {
	groups := m.workersByDestination()
	isTie := len(groups) > 1 && len(groups[0]) == len(groups[1])
	if len(groups) == 0 || isTie || m.haveDifferentEndpoints() {
		return nil
	}
	common := m.destinationOf[groups[0][0]]
	return lists.Filter(m.Workers, func(id cluster.NodeID) bool { return m.destinationOf[id] != common })
}

// HasSeveralRepositories reports whether two workers have a snapshot destination, and not the same.
func (m *Model) HasSeveralRepositories() bool { return len(m.workersByDestination()) > 1 }

// ShowsOneDestination reports whether every worker has reported the same snapshot destination.
// Unlike SharedDestination, it assumes nothing about a worker whose settings are unknown.
func (m *Model) ShowsOneDestination() bool {
	return m.Destinations == SharedDestination && len(m.WorkersLackingDestination()) == 0
}

// workersByDestination groups the workers that have a snapshot destination, the largest group
// first.
func (m *Model) workersByDestination() [][]cluster.NodeID {
	hasDestination := func(id cluster.NodeID) bool { return m.destinationOf[id] != unsetDestination }
	groups := lists.GroupBy(lists.Filter(m.Workers, hasDestination),
		func(id cluster.NodeID) string { return m.destinationOf[id] })
	slices.SortStableFunc(groups, func(a, b []cluster.NodeID) int { return len(b) - len(a) })
	return groups
}

// haveDifferentEndpoints reports whether the workers with an S3 destination differ in its endpoint.
// The table config omits an unset endpoint, which stands for AWS.
func (m *Model) haveDifferentEndpoints() bool {
	endpointOf := make(map[cluster.NodeID]string)
	for _, setting := range m.workerSettings(evidence.SettingSnapshotEndpoint) {
		endpointOf[setting.Node] = strings.ToLower(setting.URLKey())
	}
	distinct := make(map[string]bool)
	for node, destination := range m.destinationOf {
		isKnown := endpointOf[node] != "" || !m.capture.LacksRows(documents.LiveConfig, node)
		if isKnown && strings.HasPrefix(strings.ToLower(destination), "s3:") {
			distinct[endpointOf[node]] = true
		}
	}
	return len(distinct) > 1
}

// workerSettings returns the values of a setting on the workers, or on all nodes if the capture
// does not show which nodes are workers. It omits nodes with an edited cluster name, because an emptied
// file also resets the settings that such a node reports.
func (m *Model) workerSettings(key string) []*evidence.Setting {
	edited := lists.Map(integrity.EditedClusterNames(m.capture), func(s *evidence.Setting) cluster.NodeID {
		return s.Node
	})
	return slices.DeleteFunc(m.capture.Live.SettingsOf(key), func(s *evidence.Setting) bool {
		return len(m.Workers) > 0 && !lists.HasSorted(m.Workers, s.Node) || lists.HasSorted(edited, s.Node)
	})
}

// effectiveMode returns the configured durability mode or, if the workers differ, the one that
// trims farthest. The table config omits an unset mode. The default ignores the snapshot
// repository: it is replica-set-only for one worker with one replica, and otherwise balanced.
func (m *Model) effectiveMode() Mode {
	configured := m.workerSettings(evidence.SettingDurabilityMode)
	for _, mode := range modes {
		if slices.ContainsFunc(configured, func(s *evidence.Setting) bool { return s.HasValue(string(mode)) }) {
			return mode
		}
	}
	table := m.capture.EffectiveMetadata().Partitions
	hasOneReplica := table == nil || table.Replication.Copies() <= 1
	if len(m.Workers) == 1 && hasOneReplica {
		return ReplicaSetOnly
	}
	return Balanced
}
