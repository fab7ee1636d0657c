package evidence

import (
	"bytes"
	"cmp"
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/evidence/stores/valuejson"
	"restate-lint/snapshots/text"
)

// Capture sorts and cross-references everything that was read, and returns the result. Call it
// once, after the last read.
func (r *Reader) Capture() *Capture {
	capture := r.capture
	capture.Progress = r.live.progress.finalize()
	capture.IngressReadsFailed = r.live.hasIngressReads && len(capture.Progress.Reads()) == 0
	capture.finalizeEvidence()

	capture.Origin.HasOnlySettings = capture.HasOnlySettings()
	capture.Origin.NoNodeResponded = capture.NoResponseReason() != ""
	if capture.Record != nil {
		gotSegments := func(request Request) bool { return request.Kind == documents.LiveLogs && !request.Failed }
		capture.Origin.QueriedAllSegments = slices.ContainsFunc(capture.Record.Requests, gotSegments)
	}
	supplement := capture.supplement()
	capture.Origin.NewestRelease = capture.findNewestRelease()
	r.metadata.Finish(supplement)
	capture.findUnknownValues()

	if capture.Nodes != nil && capture.Logs != nil {
		capture.Pasted = nil
	}
	capture.setPartialMetadata()
	capture.describeOrigin()
	capture.setTrimPoints()
	if capture.Origin.ExpectsMetadata() {
		capture.setMetadataStore()
	}
	return capture
}

// supplement returns the evidence that package snapshots needs to finish the metadata.
func (s *Capture) supplement() snapshots.Supplement {
	supplement := snapshots.Supplement{CompleteStore: s.completeStoreName(), NodesAtEnd: s.nodesAfterChange()}
	if s.Live != nil {
		supplement.Tables = s.Live.mirroringTables()
	}
	for _, marker := range s.Markers {
		supplement.MarkedReleases = append(supplement.MarkedReleases, marker.CurrentRelease)
	}
	return supplement
}

// finalizeEvidence sorts and merges the evidence from all files, and decides which gaps remain.
func (s *Capture) finalizeEvidence() {
	slices.SortFunc(s.Markers, func(a, b *disks.Marker) int {
		return cmp.Or(
			cmp.Compare(a.Document.Source.Name, b.Document.Source.Name),
			cmp.Compare(a.Document.Offset, b.Document.Offset),
		)
	})
	s.Configs = serverconfig.MergeMountedFiles(s.Configs)
	s.ServerLogs = serverlog.Merge(s.ServerLogs)
	s.UnresolvedErrors = serverlog.UnresolvedErrors(s.ServerLogs)
	var queriedNode cluster.NodeID
	if s.Record != nil {
		queriedNode = s.Record.Node
	}
	if s.Live != nil {
		s.Observations = append(s.Observations, s.Live.collectObservations()...)
		s.Live.finalize()
	}
	s.excuseOlderReleases()
	s.dropTransientFailures()
	s.Observations.finalize(queriedNode)
	if s.Record != nil && s.Record.NoSnapshots {
		s.ensureRepository() // creates an empty repository
	}
	if s.Repository != nil {
		s.Repository.Finalize(s.findClusterName())
	}
	s.pruneGaps()
	s.collectFailedRequests()
}

// completeStoreName returns the name of the first store that was read completely, or "".
func (s *Capture) completeStoreName() text.Untrusted {
	for _, store := range s.Stores {
		if store.IsComplete() {
			return s.StoreName(store)
		}
	}
	return ""
}

// describeOrigin summarizes the evidence in s.Origin, for the packages that know only the metadata.
func (s *Capture) describeOrigin() {
	origin := &s.Origin
	origin.ClusterName = s.findClusterName()
	origin.HasStore = len(s.Stores) > 0
	origin.HasServerLogs = len(s.ServerLogs) > 0
	origin.HasLiveState = s.Live != nil
	origin.ShowsNodesDown = len(s.ReportedDown()) > 0
	if reported := s.Live.ReportedVersion(documents.NodesConfig); reported != nil {
		origin.NodesVersionInUse = reported.Version
	}
	if len(s.Configs) > 0 {
		origin.OtherKinds = append(origin.OtherKinds, documents.ServerConfigs)
	}
	if s.Record == nil {
		return
	}
	origin.HasCaptureRecord = true
	origin.CapturedAt = s.Record.CapturedAt
	if s.Record.NoSnapshots {
		origin.OtherKinds = append(origin.OtherKinds, documents.SnapshotRepository)
	}
}

// setTrimPoints gives each log the trim point that the log servers report.
func (s *Capture) setTrimPoints() {
	for _, logs := range []*snapshots.Logs{s.Logs, s.Cached.Logs} {
		for log := range logs.All() {
			log.TrimPoint = s.Live.trimPoint(log)
		}
	}
}

// findClusterName returns the name of the cluster, or "" if unknown. The name comes from the nodes
// configuration or the nodes' settings. For a capture of only server configurations it is the name
// that all of them agree on, and for a capture of only a snapshot repository the name in
// latest.json.
func (s *Capture) findClusterName() (name text.Untrusted) {
	if s.HasOnlyRepository() && len(s.Repository.Latest) > 0 {
		return s.Repository.Latest[0].ClusterName
	}
	if s.Nodes == nil {
		if len(s.Configs) == 0 || !s.HasOnlySettings() {
			return ""
		}
		name = s.Configs[0].ClusterName
		if !lists.All(s.Configs, func(config *serverconfig.Server) bool { return config.ClusterName == name }) {
			return ""
		}
		return name
	}
	// cached metadata lacks the cluster name
	if settings := s.Live.SettingsOf("cluster-name"); s.Nodes.ClusterName == "" && len(settings) > 0 {
		return text.Untrusted(settings[0].Value)
	}
	return s.Nodes.ClusterName
}

// pruneGaps removes the gaps that are consequences of another gap, and sets CompactSchema.
func (s *Capture) pruneGaps() {
	s.CompactSchema = slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.CompactEncoding })
	if s.CompactSchema { // report the encoding once, and only if no store provided the document
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
			isRedundant := gap.Empty || s.Schema != nil
			return gap.Kind == documents.SchemaRegistry && isRedundant
		})
	}
	s.CompactSchema = s.CompactSchema || slices.ContainsFunc(s.Stores, hasCompactSchema)
	s.excuseEmptyFiles()
	s.excuseUnsupportedFiles()
	if s.NoResponseReason() != "" { // one cause explains all missing documents
		s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind != "" })
	}
}

func hasCompactSchema(store *stores.Store) bool {
	return slices.ContainsFunc(store.Values, func(value stores.Value) bool {
		// only the schema registry uses this codec
		return bytes.HasPrefix(value.Payload, []byte{valuejson.CodecCompactSchema})
	})
}

// excuseEmptyFiles keeps files that are empty because a command had no output from counting as
// damaged. In a manual capture, an unresponsive metadata store leaves empty files, and so does
// listing an empty bucket.
func (s *Capture) excuseEmptyFiles() {
	empty := func(kind documents.Kind) bool {
		return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Empty })
	}
	unresponsive := empty(documents.NodesConfig) && empty(documents.BifrostConfig) && empty(documents.PartitionTable)
	manual := s.Record == nil || len(s.Record.Requests) == 0
	s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool {
		textKind := documents.TextFileKind(string(gap.Source))
		if !gap.Empty || textKind == "" {
			return false
		}
		if manual {
			return textKind == documents.SnapshotRepository
		}
		return s.Record.hasEmptyOutput
	})
	for i := range s.Gaps {
		gap := &s.Gaps[i]
		if unresponsive && gap.Kind.IsStored() && gap.Empty {
			gap.Damaged = false
		}
	}
}

// excuseUnsupportedFiles removes the gaps that report damage in a file that was cut off by a limit
// of restate-lint, such as the extraction limit of its archive.
func (s *Capture) excuseUnsupportedFiles() {
	unsupported := make(map[text.Untrusted]bool)
	for _, gap := range s.Gaps {
		if gap.Cause == documents.Unsupported {
			unsupported[gap.Source] = true
		}
	}
	s.Gaps = slices.DeleteFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Damaged && unsupported[gap.Source] })
}
