package evidence

import (
	"bytes"
	"cmp"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/repository"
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
	r.recordCutTables()
	capture.finalizeEvidence()

	capture.Origin.HasOnlySettings = capture.HasOnlySettings()
	capture.Origin.HasSeveralClusters = capture.Record.FoundSeveralClusters()
	capture.Origin.NoNodeResponded = capture.NoResponseReason() != ""
	if capture.Record != nil {
		gotSegments := func(request Request) bool { return request.Kind == documents.LiveLogs && !request.Failed }
		capture.Origin.QueriedAllSegments = slices.ContainsFunc(capture.Record.Requests, gotSegments)
	}
	supplement := capture.supplement()
	capture.Origin.NewestRelease = capture.findNewestRelease()
	r.metadata.Finish(supplement)
	capture.recordUnknownValues()
	r.recordNewerNodeTables()

	pasted := capture.pastedMetadata()
	if capture.Nodes != nil && capture.Logs != nil {
		capture.Pasted = nil
	} else {
		capture.Partial = pasted
	}
	capture.describeOrigin()
	capture.setTrimPoints()
	capture.FindLaterReferences(pasted)
	if capture.Origin.ExpectsMetadata() {
		capture.setMetadataStore()
	}
	return capture
}

// supplement returns the evidence that package snapshots needs to finish the metadata.
func (c *Capture) supplement() snapshots.Supplement {
	supplement := snapshots.Supplement{CompleteStore: c.completeStoreName(), NodesAtEnd: c.nodesAfterChange()}
	if c.Live != nil {
		supplement.Tables = c.Live.mirroringTables()
	}
	for _, marker := range c.Markers {
		supplement.MarkedReleases = append(supplement.MarkedReleases, marker.CurrentRelease)
	}
	return supplement
}

// finalizeEvidence sorts and merges the evidence from all files, and decides which gaps remain.
func (c *Capture) finalizeEvidence() {
	slices.SortFunc(c.Markers, func(a, b *disks.Marker) int {
		return cmp.Or(
			cmp.Compare(a.Document.Source.Name, b.Document.Source.Name),
			cmp.Compare(a.Document.Offset, b.Document.Offset),
		)
	})
	c.InvalidConfigs, c.Configs = lists.Split(serverconfig.MergeMountedFiles(c.Configs), isInvalidFile)
	c.ServerLogs = serverlog.Merge(c.ServerLogs)
	c.UnresolvedErrors = serverlog.UnresolvedErrors(c.ServerLogs)
	c.discardOtherMoments()
	var queriedNode cluster.NodeID
	if c.Record != nil {
		queriedNode = c.Record.Node
		c.Gaps = append(c.Gaps, c.Record.uncopiedConfigs...)
		c.InvalidConfigs = append(c.InvalidConfigs, c.Record.invalidConfigs...)
	}
	if c.Live != nil {
		c.Observations = append(c.Observations, c.Live.collectObservations()...)
		c.Live.finalize()
	}
	c.excuseOlderReleases()
	c.dropTransientFailures()
	c.Observations.finalize(queriedNode)
	if c.Record != nil && c.Record.NoSnapshots {
		c.ensureRepository() // creates an empty repository
	}
	if c.Repository != nil {
		c.finalizeRepository()
	}
	c.pruneGaps()
	c.doubtLooseNulls()
	c.collectFailedRequests()
	c.recordUnaskedServers()
}

func isInvalidFile(config *serverconfig.Server) bool {
	return config.SyntaxError != nil && config.Container == nil && !config.Mounted
}

// finalizeRepository reduces the snapshot repository to the files under the path prefix that the
// workers use. If that prefix cannot be determined, it discards all files, and records a failed
// request and a gap.
func (c *Capture) finalizeRepository() {
	if c.Repository.Finalize(c.findClusterName(), c.snapshotDestination()) {
		c.judgeScriptListings()
		return
	}
	const kind = documents.SnapshotRepository
	c.Repository = repository.New()
	c.addFailedRequest(FailedRequest{Kind: kind, Reason: UnknownPrefix})
	c.Gaps = append(c.Gaps, documents.Gap{
		Key: string(kind), Kind: kind, Cause: documents.FailedRequest,
		Reason: "none of its prefixes is known to be the one that the workers use",
	})
}

// snapshotDestination returns the URL to which the workers upload snapshots, according to the
// settings that they reported. It returns the zero value if they reported none, or disagree.
func (c *Capture) snapshotDestination() repository.Destination {
	ofWorkers := lists.Filter(c.Live.SettingsOf(SettingSnapshotDestination), func(s *Setting) bool {
		node := c.Nodes.Get(s.Node)
		return strings.Contains(s.Value, "://") && (node == nil || node.HasRole(cluster.RoleWorker))
	})
	urls := lists.SortedUnion(lists.Map(ofWorkers, (*Setting).URLKey))
	if len(urls) != 1 {
		return repository.Destination{}
	}
	return repository.Destination{URL: urls[0], IsListedByKey: c.Record != nil && c.Record.hasBucketListing}
}

// scriptListingPattern matches the paths, relative to the capture record, at which the capture
// script saves the listings of snapshot repositories.
var scriptListingPattern = text.LazyRegexp(`^snapshots/[^/]+\.txt$`)

// scriptListings returns the listings of snapshot repositories that the capture script has saved.
// c.Record must not be nil.
func (c *Capture) scriptListings() []*documents.Document {
	dir, _ := path.Split(string(c.Record.Source.Name))
	return lists.Filter(c.Documents, func(d *documents.Document) bool {
		relative, isInCapture := strings.CutPrefix(string(d.Source.Name), dir)
		return d.Kind == documents.SnapshotRepository && isInCapture && scriptListingPattern().MatchString(relative)
	})
}

// judgeScriptListings marks the capture script's listings of the snapshot repository as complete or
// as partial. Only a complete listing proves that an unlisted file does not exist.
//
// The listings are partial if a listing command failed. They are complete if every listing command
// asked for all files and ended without an error, and its output is undamaged in the input.
// Otherwise they are left unmarked, because they may have been filtered.
func (c *Capture) judgeScriptListings() {
	if c.Record == nil {
		return
	}
	saved := c.scriptListings()
	isUndamaged := func(d *documents.Document) bool { return d.Complete }
	switch {
	case len(saved) == 0:
	case c.Record.hasFailedListing:
		c.Repository.MarkListingPartial()
	case len(saved) == c.Record.listings && !c.Record.hasDoubtfulListing && lists.All(saved, isUndamaged):
		c.Repository.MarkListingComplete()
	}
}

// doubtLooseNulls sets Gap.MayBeMistyped for each export of nodes_config, bifrost_config or
// partition_table that contains only null. restatectl prints null for a mistyped key as well as for
// a missing document.
//
// The flag is not set if the capture record lists the request for the document, or if the gap comes
// from a copy of the metadata store that was read completely.
func (c *Capture) doubtLooseNulls() {
	required := []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable}
	store := c.completeStoreName()
	for i := range c.Gaps {
		gap := &c.Gaps[i]
		isRequiredButNull := gap.KeyNotFound && slices.Contains(required, gap.Kind)
		if isRequiredButNull && gap.Source != store && !c.Record.hasRequest(gap.Kind) {
			gap.MayBeMistyped = true
			gap.Reason = "null: either the key was mistyped, or it does not exist in the metadata store"
		}
	}
}

// completeStoreName returns the name of the first store (a copied database or bucket) that was read
// completely, or "" if there is none.
func (c *Capture) completeStoreName() text.Untrusted {
	if store := lists.FindFirst(c.Stores, (*stores.Store).IsComplete); store != nil {
		return c.StoreName(store)
	}
	return ""
}

// describeOrigin fills in c.Origin, the summary of the evidence for packages that use only the
// Snapshot.
func (c *Capture) describeOrigin() {
	origin := &c.Origin
	origin.ClusterName = c.findClusterName()
	origin.HasStore = len(c.Stores) > 0
	origin.HasServerLogs = len(c.ServerLogs) > 0
	origin.HasLiveState = c.Live != nil
	origin.HasUndecodableNodes = c.IsUndecodable(documents.NodesConfig)
	origin.HasStatusConflict = len(c.StatusConflicts) > 0
	origin.ShowsNodesDown = len(c.ReportedDown()) > 0
	if reported := c.Live.ReportedVersion(documents.NodesConfig); reported != nil {
		origin.NodesVersionInUse = reported.Version
	}
	origin.IsSchemaInUse = c.Live != nil &&
		slices.ContainsFunc(c.Live.Processors, func(p ProcessorStatus) bool { return p.SchemaVersion > 0 })
	origin.BucketLacksPartitionTable = !c.WasRequested(documents.PartitionTable) &&
		slices.ContainsFunc(c.Stores, isBucketWithEpochs)
	if c.Live != nil {
		origin.Progress = progressOf(c.Live.Processors)
	}
	if len(c.Configs) > 0 {
		origin.OtherKinds = append(origin.OtherKinds, documents.ServerConfigs)
	}
	if c.Record == nil {
		return
	}
	origin.HasCaptureRecord = true
	origin.CapturedAt = c.Record.CapturedAt
	origin.FinishedAt = c.Record.FinishedAt
	origin.FinalLogsVersion, _ = c.Record.FinalVersion(string(documents.BifrostConfig))
	if c.Record.NoSnapshots {
		origin.OtherKinds = append(origin.OtherKinds, documents.SnapshotRepository)
	}
}

// progressOf returns the highest applied LSN and leader epochs of each partition, by which a later
// capture can show a restore.
func progressOf(replicas []ProcessorStatus) map[cluster.PartitionID]snapshots.Progress {
	all := make(map[cluster.PartitionID]snapshots.Progress)
	for _, replica := range replicas {
		p := all[replica.Partition]
		if replica.LastAppliedLSN > p.Applied {
			p.Applied, p.ReportTime = replica.LastAppliedLSN, replica.ReportTime
		}
		p.ObservedEpoch = max(p.ObservedEpoch, replica.LeaderEpoch)
		if replica.EffectiveMode == cluster.Leader {
			p.LedEpoch = max(p.LedEpoch, replica.LeaderEpoch)
		}
		all[replica.Partition] = p
	}
	return all
}

// isBucketWithEpochs reports whether store is a copy of a bucket that contains epoch metadata. Such
// a copy should also contain the partition table. The epoch metadata proves both that the cluster
// has had a partition table, and that more was copied than the nodes configuration and the log
// metadata.
func isBucketWithEpochs(store *stores.Store) bool {
	return store.Kind == stores.ObjectStore && slices.ContainsFunc(store.Values, func(value stores.Value) bool {
		return documents.KindOf(value.Key) == documents.EpochMetadata
	})
}

// setTrimPoints sets the field TrimPoint of each log, in the stored and in the cached log metadata,
// to the highest trim point that the log servers report.
func (c *Capture) setTrimPoints() {
	for _, logs := range []*snapshots.Logs{c.Logs, c.Cached.Logs} {
		for log := range logs.All() {
			log.TrimPoint = c.Live.trimPoint(log)
		}
	}
}

// findClusterName returns the name of the cluster, or "" if unknown. The name comes from the nodes
// configuration, the nodes' settings or the capture record. For a capture of only server
// configurations it is the name that all of them agree on, and for a capture of only a snapshot
// repository the name in latest.json.
func (c *Capture) findClusterName() text.Untrusted {
	isNamedLikeFirst := func(config *serverconfig.Server) bool { return config.ClusterName == c.Configs[0].ClusterName }
	switch settings := c.Live.SettingsOf("cluster-name"); {
	case c.HasOnlyRepository() && len(c.Repository.Latest) > 0:
		return c.Repository.Latest[0].ClusterName
	case c.Nodes != nil && c.Nodes.ClusterName != "": // cached metadata lacks the name
		return c.Nodes.ClusterName
	case len(settings) > 0:
		return text.Untrusted(settings[0].Value)
	case len(c.Configs) > 0 && c.HasOnlySettings() && lists.All(c.Configs, isNamedLikeFirst):
		return c.Configs[0].ClusterName
	case c.Record != nil:
		return c.Record.clusterName
	}
	return ""
}

// pruneGaps removes the gaps that are consequences of another gap, and sets CompactSchema.
func (c *Capture) pruneGaps() {
	c.CompactSchema = slices.ContainsFunc(c.Gaps, func(gap documents.Gap) bool { return gap.CompactEncoding })
	if c.CompactSchema { // report the encoding once, and only if no store provided the document
		c.Gaps = slices.DeleteFunc(c.Gaps, func(gap documents.Gap) bool {
			isRedundant := gap.Empty || c.Schema != nil
			return gap.Kind == documents.SchemaRegistry && isRedundant
		})
	}
	c.CompactSchema = c.CompactSchema || slices.ContainsFunc(c.Stores, hasCompactSchema)
	c.excuseEmptyFiles()
	c.excuseUnsupportedFiles()
	if c.NoResponseReason() != "" { // one cause explains all missing documents
		c.Gaps = slices.DeleteFunc(c.Gaps, func(gap documents.Gap) bool { return gap.Kind != "" })
	}
}

func hasCompactSchema(store *stores.Store) bool {
	return slices.ContainsFunc(store.Values, func(value stores.Value) bool {
		// only the schema registry uses this codec
		return bytes.HasPrefix(value.Payload, []byte{valuejson.CodecCompactSchema})
	})
}

// excuseEmptyFiles adjusts c.Gaps so that a file does not count as damaged if it is empty only
// because its command printed nothing. In a capture taken by hand, that happens when the metadata
// store does not respond, and when an empty bucket is listed.
func (c *Capture) excuseEmptyFiles() {
	empty := func(kind documents.Kind) bool {
		return slices.ContainsFunc(c.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Empty })
	}
	unresponsive := empty(documents.NodesConfig) && empty(documents.BifrostConfig) && empty(documents.PartitionTable)
	manual := c.Record == nil || len(c.Record.Requests) == 0
	c.Gaps = slices.DeleteFunc(c.Gaps, func(gap documents.Gap) bool {
		textKind := documents.TextFileKind(string(gap.Source))
		if !gap.Empty || textKind == "" {
			return false
		}
		if manual {
			return textKind == documents.SnapshotRepository
		}
		return c.Record.hasEmptyOutput
	})
	for i := range c.Gaps {
		gap := &c.Gaps[i]
		if unresponsive && gap.Kind.IsStored() && gap.Empty {
			gap.Damaged = false
		}
	}
}

// excuseUnsupportedFiles keeps a file from counting as damaged if restate-lint itself cut it off,
// for example at the size limit for extracting an archive. It removes the gaps that report such
// damage.
func (c *Capture) excuseUnsupportedFiles() {
	unsupported := make(map[text.Untrusted]bool)
	for _, gap := range c.Gaps {
		if gap.Cause == documents.Unsupported {
			unsupported[gap.Source] = true
		}
	}
	c.Gaps = slices.DeleteFunc(c.Gaps, func(gap documents.Gap) bool { return gap.Damaged && unsupported[gap.Source] })
}

// The words that the live state of Restate 1.3 to 1.8 can contain. Sources: captures, server logs,
// and Restate's sources.
var (
	knownNodeStates     = []NodeState{Alive, Dead, FailingOver, "suspect"}
	knownReplayStatuses = []cluster.ReplayStatus{cluster.ReplayStarting, cluster.ReplayCatchingUp, cluster.ReplayActive}
	knownBrokenReasons  = []string{"ahead_of_log"}
	// Restate 1.7 spells the modes without underscores.
	knownProcessorModes = []cluster.ProcessorMode{
		cluster.Leader, cluster.Follower, cluster.Candidate, "becoming_leader", "becomingleader",
	}
	knownMetadataStatuses = []string{
		"member", "standby", "local", "starting", "startingup", "provisioning", "awaitingprovisioning",
		"unknown", "n/a", "-", "err!", // restatectl got no status
	}
	// knownChoices maps the settings on which the diagnosis depends to their known values.
	knownChoices = map[string][]string{
		SettingMetadataClientType: {"replicated", "embedded", string(Etcd), string(ObjectStore), string(DynamoDB)},
		SettingDurabilityMode: {
			"none", "snapshot-and-replica-set", "balanced", "replica-set-only", "snapshot-only",
		},
	}
	// knownReadResults are those that the capture script writes.
	knownReadResults = []ReadResult{ReadResponded, ReadTimedOut, ReadSkipped, "not-connected", "out-of-time", "failed"}
)

// recordUnknownValues adds to c.UnknownValues the states, modes and setting values in the live
// state that restate-lint does not know.
func (c *Capture) recordUnknownValues() {
	for _, o := range c.Observations {
		switch {
		case o.document.Kind == documents.LiveNodes:
			snapshots.RecordIfUnknown(c.Snapshot, documents.LiveNodes, "state", o.Target.ID, o.State, knownNodeStates)
		case o.State.IsRunning():
			snapshots.RecordIfUnknown(c.Snapshot, documents.StatusOutput, "metadata server status",
				o.Target.ID, o.metadataStatus, knownMetadataStatuses)
		}
	}
	if c.Live == nil {
		return
	}
	for _, p := range c.Live.Processors {
		const kind = documents.LiveProcessors
		snapshots.RecordIfUnknown(c.Snapshot, kind, "replay status", p.Node.ID, p.ReplayStatus, knownReplayStatuses)
		snapshots.RecordIfUnknown(c.Snapshot, kind, "processor mode", p.Node.ID, p.EffectiveMode, knownProcessorModes)
		snapshots.RecordIfUnknown(c.Snapshot, kind, "broken_reason", p.Node.ID, p.BrokenReason, knownBrokenReasons)
	}
	read := c.Live.unknownRead
	snapshots.RecordIfUnknown(c.Snapshot, documents.IngressReads, "ingress_read", read.Node, read.Result, nil)
	for key, choices := range lists.SortedEntries(knownChoices) {
		for _, setting := range c.Live.EnabledSettings(key) {
			snapshots.RecordIfUnknown(c.Snapshot, documents.LiveConfig, key, setting.Node, setting.Value, choices)
		}
	}
}

// findNewestRelease returns the newest Restate release found in the server configurations, the
// cluster markers and the server logs, or the zero Release.
func (c *Capture) findNewestRelease() cluster.Release {
	releases := []cluster.Release{{}}
	for _, config := range c.Configs {
		releases = append(releases, config.Release())
	}
	for _, marker := range c.Markers {
		releases = append(releases, marker.CurrentRelease)
	}
	for _, log := range c.ServerLogs {
		for _, process := range log.Processes {
			releases = append(releases, process.Release)
		}
	}
	return slices.MaxFunc(releases, cluster.Release.Compare)
}
