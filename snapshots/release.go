package snapshots

import (
	"slices"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// Release returns the Restate release of the cluster, which is the oldest release that the nodes
// configuration records for a registered node. If it records none, as before Restate 1.6, the
// result is the range of releases that are consistent with the capture.
func (s *Snapshot) Release() cluster.ReleaseRange { return s.release }

// ReleaseOf returns the Restate release of the given node. If the node's entry does not record it,
// the result is the range of releases that are consistent with the capture.
func (s *Snapshot) ReleaseOf(node *Node) cluster.ReleaseRange {
	if node.Release.IsZero() {
		return s.unrecordedRelease
	}
	return cluster.Exactly(node.Release)
}

// NewerRelease detects a cluster that is newer than restate-lint knows. It returns the newest
// release that a node runs if that is newer than cluster.NewestKnownRelease, and otherwise the zero
// Release. If no node records its release, Origin.NewestRelease is used instead.
func (s *Snapshot) NewerRelease() cluster.Release {
	if !s.newestRelease.IsNewerThanKnown() {
		return cluster.Release{}
	}
	return s.newestRelease
}

// findNewestRelease returns the newest release in the stored and the cached nodes configuration,
// or Origin.NewestRelease if neither records one.
func (s *Snapshot) findNewestRelease() cluster.Release {
	recordsRelease := func(node *Node) bool { return !node.Release.IsZero() }
	recording := append(s.Nodes.Registered(recordsRelease), s.Cached.Nodes.Registered(recordsRelease)...)
	if len(recording) == 0 {
		return s.Origin.NewestRelease
	}
	return slices.MaxFunc(recording, func(a, b *Node) int { return a.Release.Compare(b.Release) }).Release
}

// decideRelease computes the results of Release and ReleaseOf. Its argument lists the releases that
// last used the captured data directories. That list matters for nodes whose entries record no
// release. They are assumed to run the oldest listed release that is consistent with the nodes
// configuration.
func (s *Snapshot) decideRelease(marked []cluster.Release) {
	s.unrecordedRelease = s.inferUnrecordedRelease()
	for _, release := range slices.SortedFunc(slices.Values(marked), cluster.Release.Compare) {
		if !release.IsZero() && s.unrecordedRelease.Contains(release) {
			s.unrecordedRelease = cluster.Exactly(release)
			break
		}
	}
	s.release = s.unrecordedRelease
	recording := s.Nodes.Registered(func(node *Node) bool { return !node.Release.IsZero() })
	if len(recording) > 0 {
		oldest := slices.MinFunc(recording, func(a, b *Node) int { return a.Release.Compare(b.Release) })
		s.release = cluster.Exactly(oldest.Release)
	}
}

// inferUnrecordedRelease returns the range of releases that a node may run if its entry records no
// release. It infers the range from values that only a server sets, such as the cluster
// fingerprint. The mere presence of a field proves nothing, because a newer restatectl adds the
// fields that it knows, with their defaults.
func (s *Snapshot) inferUnrecordedRelease() cluster.ReleaseRange {
	var all cluster.ReleaseRange
	if !s.hasExactNodes() {
		return all
	}
	workers := s.Nodes.Registered(func(node *Node) bool { return node.HasRole(cluster.RoleWorker) })
	hasWorkerState := slices.ContainsFunc(workers, func(node *Node) bool { return !node.WorkerState.IsProvisioning() })
	hasFingerprint := s.Nodes.Fingerprint != 0
	hasOldLogs := s.Logs != nil && s.Logs.hasChainState
	switch {
	case hasFingerprint && hasWorkerState && hasOldLogs: // the fingerprint outlasts a rollback
		return all.With(cluster.RecordsWorkerState).Without(cluster.RecordsRelease)
	case hasFingerprint && hasWorkerState:
		return all.With(cluster.CreatesFingerprint).Without(cluster.RecordsRelease)
	case hasFingerprint: // a write by Restate 1.3 keeps the fingerprint, and drops the worker states
		return all.Without(cluster.RecordsRelease)
	case hasWorkerState:
		return all.With(cluster.RecordsWorkerState).Without(cluster.CreatesFingerprint)
	case len(workers) > 0:
		return all.Without(cluster.RecordsWorkerState)
	}
	return all.Without(cluster.CreatesFingerprint)
}

// hasExactNodes reports whether a value that is absent from s.Nodes is certain to be absent from
// the document in the metadata store too. It is false for an SQL query result, which may omit
// columns. It is false for a document that is incomplete or has invalid values, because those are
// read as absent. It is also false for a document without the field cluster_fingerprint, because
// such a document was shortened or is older than Restate 1.3.
func (s *Snapshot) hasExactNodes() bool {
	if s.Nodes == nil || s.Nodes.Len() == 0 || !s.Nodes.hasFingerprintField {
		return false
	}
	document := s.Nodes.Document
	isInvalid := func(a Anomaly) bool { return a.Document == document && a.Kind == text.InvalidValue }
	return document.Complete && !slices.ContainsFunc(s.Anomalies, isInvalid)
}
