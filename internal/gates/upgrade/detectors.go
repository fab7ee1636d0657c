package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A detection is the result of searching a capture for a hazard. observed describes each piece of
// evidence that the hazard applies, and positions says where each was found. If observed is empty,
// the hazard does not apply, unless missing is set. missing then describes the documents that the
// capture would need to decide.
type detection struct {
	observed  []string
	positions []text.Position
	missing   string
	// isLive is set if a running node reports the setting that was detected.
	isLive bool
}

func (d *detection) add(at text.Position, format string, args ...any) {
	d.observed = append(d.observed, fmt.Sprintf(format, args...))
	d.positions = append(d.positions, at)
}

// observation returns a detection with one observation, which has no position.
func observation(format string, args ...any) (found detection) {
	found.add(text.Position{}, format, args...)
	return found
}

// merge appends the observations of other.
func (d *detection) merge(other detection) {
	d.observed = append(d.observed, other.observed...)
	d.positions = append(d.positions, other.positions...)
}

const maxLocations = 8

func registeredNodes(capture *evidence.Capture) []*snapshots.Node {
	return capture.Nodes.Registered(func(*snapshots.Node) bool { return true })
}

// A detector searches a capture for evidence that a hazard applies.
type detector func(*evidence.Capture) detection

// settingEnabled returns a detector for a server setting that is enabled in a restate.toml or in
// the configuration that running nodes report.
func settingEnabled(setting string) detector {
	return func(capture *evidence.Capture) (found detection) {
		for _, c := range capture.Configs {
			if c.Has(setting) && !c.IsDisabled(setting) {
				found.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
		for _, live := range capture.Live.EnabledSettings(setting) {
			found.add(live.Pos(), "%v runs with %s", live.Node, setting)
		}
		found.missing = missingSettings(capture)
		return found
	}
}

// nodesWithoutLiveSettings returns the registered nodes that satisfy include and lack some or all of
// their rows in the table config.
func nodesWithoutLiveSettings(capture *evidence.Capture, include func(*snapshots.Node) bool) []*snapshots.Node {
	reported := capture.NodesWithAllSettings()
	return capture.Nodes.Registered(func(node *snapshots.Node) bool { return !reported[node.ID] && include(node) })
}

// missingSettings returns "" if the capture shows the settings of all nodes. Otherwise it returns a
// description of the documents that would show them, for detection.missing.
func missingSettings(capture *evidence.Capture) string {
	// nodes with a restate.toml; a file without a node name applies to all nodes
	named := make(map[text.Untrusted]bool)
	for _, c := range capture.Configs {
		named[c.NodeName] = true
	}
	overridden := slices.ContainsFunc(capture.EnvOverrides, isExperimental)
	lacking := nodesWithoutLiveSettings(capture, func(node *snapshots.Node) bool {
		hasFile := named[node.Name] || named[""]
		return overridden || !hasFile
	})
	hasSource := len(named) > 0 || capture.IsFullyCaptured(documents.LiveConfig)
	if len(lacking) > 0 || !hasSource {
		return "sql/config, or restate.toml of every node"
	}
	return ""
}

// processorGroups maps a name, such as that of a feature, to the partition processors that have it.
type processorGroups map[string][]*evidence.ProcessorStatus

// processorsBy groups the partition processors by each of the names that namesOf returns.
func processorsBy(capture *evidence.Capture, namesOf func(*evidence.ProcessorStatus) []string) processorGroups {
	if capture.Live == nil {
		return nil
	}
	groups := make(processorGroups)
	for i := range capture.Live.Processors {
		processor := &capture.Live.Processors[i]
		for _, name := range namesOf(processor) {
			groups[name] = append(groups[name], processor)
		}
	}
	return groups
}

// processorsByFeature returns the partition processors that have each feature enabled, keyed by
// feature name.
func processorsByFeature(capture *evidence.Capture) processorGroups {
	return processorsBy(capture, func(p *evidence.ProcessorStatus) []string { return p.Features })
}

// reportsFeatures reports whether the capture has the columns of partition_state that Restate 1.7
// added. A query through a node on 1.6 lacks them even for newer nodes.
func reportsFeatures(capture *evidence.Capture) bool {
	reports := func(p evidence.ProcessorStatus) bool { return p.ReportsFeatures }
	return capture.Live != nil && slices.ContainsFunc(capture.Live.Processors, reports)
}

// withDeclaration returns the detection with the observation that --uses names id.
func (d detection) withDeclaration(id string) detection {
	d.add(text.Position{}, "--uses declares that %s is in use", id)
	return d
}

// observeProcessors returns a detection with an observation for each partition processor.
func observeProcessors(processors []*evidence.ProcessorStatus) (found detection) {
	for _, p := range processors {
		found.add(p.Pos(), "partition %d on %v", p.Partition, p.Node.ID)
	}
	return found
}

// detectSnapshotsInFiles finds a snapshot destination with file:// in a restate.toml.
func detectSnapshotsInFiles(capture *evidence.Capture) (found detection) {
	const setting = "worker.snapshots.destination"
	for _, c := range capture.Configs {
		if slices.ContainsFunc(c.Strings(setting), func(url string) bool { return strings.Contains(url, "file://") }) {
			found.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
		}
	}
	found.missing = missingSettings(capture)
	return found
}

// detectLocalMetadataStore finds the old local metadata store in the listing of a data directory.
func detectLocalMetadataStore(capture *evidence.Capture) (found detection) {
	const entry = "local-metadata-store"
	for _, listing := range capture.Listings {
		if listing.Has(entry) {
			found.add(listing.Pos(entry), "%s lists %s", listing.Source.Name, entry)
		}
	}
	if len(capture.Listings) == 0 {
		found.missing = "a listing of each data directory"
	}
	return found
}

func detectMultiDBLayout(capture *evidence.Capture) (found detection) {
	for _, marker := range capture.Markers {
		if marker.MultiDB {
			found.add(marker.MultiDBPos, "%s: use_multi_db_layout", marker.Document.Source.Name)
		}
	}
	if len(capture.Markers) < len(registeredNodes(capture)) {
		found.missing = ".cluster-marker of every node"
	}
	return found
}

// detectV2SnapshotPointers finds latest.json snapshot pointers in the V2 format of Restate 1.6.
func detectV2SnapshotPointers(capture *evidence.Capture) (found detection) {
	if !capture.IsFullyCaptured(documents.SnapshotRepository) {
		found.missing = string(documents.SnapshotRepository)
	}
	if capture.Repository == nil {
		return found
	}
	for _, latest := range capture.Repository.Latest {
		if latest.Format == "V2" {
			found.add(latest.FormatPos, "%s", latest.FormatPos.Source.Name)
		}
	}
	return found
}

// detectPartitionPolicies finds partitions with frozen or pinned leadership, or frozen placement.
func detectPartitionPolicies(capture *evidence.Capture) (found detection) {
	if !capture.IsFullyCaptured(documents.EpochMetadata) {
		found.missing = string(documents.EpochMetadata)
	}
	for _, epoch := range capture.Epochs {
		switch {
		case epoch.LeadershipFreeze != nil:
			found.add(epoch.LeadershipFreeze.Pos, "leadership of partition %d", epoch.Partition)
		case epoch.Affinity != nil:
			found.add(epoch.Affinity.Pos, "leadership of partition %d", epoch.Partition)
		case epoch.PlacementFreeze != nil:
			found.add(epoch.PlacementFreeze.Pos, "placement of partition %d", epoch.Partition)
		}
	}
	return found
}

// nodesMissingVqueuesSetting returns the nodes older than Restate 1.8 that lack
// experimental-enable-vqueues although some partition uses vqueues. Such a partition can be
// assigned to any node.
func nodesMissingVqueuesSetting(capture *evidence.Capture) map[cluster.NodeID]bool {
	missing := make(map[cluster.NodeID]bool)
	if capture.IsFullyCaptured(documents.LiveConfig) && len(processorsByFeature(capture)[evidence.VqueuesFeature]) > 0 {
		for _, node := range registeredNodes(capture) {
			if !node.Release.Has(cluster.VqueuesByDefault) && !capture.LacksRows(documents.LiveConfig, node.ID) {
				missing[node.ID] = true
			}
		}
		for _, on := range capture.Live.EnabledSettings("experimental-enable-vqueues") {
			delete(missing, on.Node)
		}
	}
	return missing
}

// detectPendingMigration finds the partitions that may not have been migrated to vqueues, which
// their first leader on Restate 1.8 does.
func detectPendingMigration(capture *evidence.Capture) (found detection) {
	// the compact schema is written only after all nodes ran 1.8
	if capture.CompactSchema {
		return found
	}
	if capture.Partitions == nil || !reportsFeatures(capture) {
		return observation("the capture does not show whether the partitions have migrated")
	}
	migrated := make(map[cluster.PartitionID]bool)
	for _, processor := range processorsByFeature(capture)[evidence.VqueuesFeature] {
		migrated[processor.Partition] = true
	}
	var left []cluster.PartitionID
	for partition := range capture.Partitions.All() {
		if !migrated[partition.ID] {
			left = append(left, partition.ID)
		}
	}
	if len(left) > 0 {
		table := capture.Partitions.Document
		found.add(table.Pos(table.Offset, ""), "%d of %d partitions: %s",
			len(left), capture.Partitions.Len(), wording.IDRanges(left))
	}
	return found
}

// detectPossibleServices is the detector for hazards that may affect any service. It reports the
// hazard unless the cluster is known to have no services.
func detectPossibleServices(capture *evidence.Capture) (found detection) {
	if !capture.HasNoSchema() {
		found.add(text.Position{}, "the capture does not show whether a service depends on that")
	}
	return found
}

// detectRetentionDefaults finds the default retention times that a restate.toml sets, unless the
// cluster is known to have no services.
func detectRetentionDefaults(capture *evidence.Capture) (found detection) {
	for _, c := range capture.Configs {
		for _, setting := range []string{"default-idempotency-retention", "default-workflow-completion-retention"} {
			if c.Has(setting) && !capture.HasNoSchema() {
				found.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
	}
	return found
}

// withoutRegistry returns the result of a detector that needs the schema registry, for a capture
// that does not contain it. The registry counts as missing evidence, unless the cluster is known
// not to have one.
func withoutRegistry(capture *evidence.Capture) detection {
	return detection{missing: wording.If(!capture.HasNoSchema(), string(documents.SchemaRegistry))}
}

// detectRegisteredKafkaClusters finds Kafka clusters in the schema registry.
func detectRegisteredKafkaClusters(capture *evidence.Capture) (found detection) {
	if capture.Registry == nil {
		return withoutRegistry(capture)
	}
	for _, kafka := range capture.Registry.KafkaClusters {
		found.add(kafka.Pos, "Kafka cluster %s", kafka.Name)
	}
	return found
}

// mayUseProtocol7 reports whether a deployment supports service protocol 7, or the deployments are
// unknown.
func mayUseProtocol7(capture *evidence.Capture) bool {
	if capture.Registry == nil {
		return !capture.HasNoSchema()
	}
	return slices.ContainsFunc(capture.Registry.Deployments, func(d schema.Deployment) bool {
		return d.MaxProtocol == 0 || d.MaxProtocol >= 7
	})
}

// detectOldProtocols finds deployments that support service protocol 3 or older, which Restate 1.8
// dropped.
func detectOldProtocols(capture *evidence.Capture) (found detection) {
	if capture.Registry == nil {
		return withoutRegistry(capture)
	}
	for _, d := range capture.Registry.Deployments {
		if d.MinProtocol > 0 && d.MinProtocol <= 3 {
			found.add(d.ProtocolPos, "deployment %s supports service protocol V%d to V%d",
				d.ID, d.MinProtocol, d.MaxProtocol)
		}
	}
	return found
}

// detectCustomInvocationLimit finds a limit of concurrent invocations that the operator has set.
// Running nodes also report the defaults of Restate 1.7 and 1.8, so those values count only if a
// restate.toml or the environment sets them.
func detectCustomInvocationLimit(capture *evidence.Capture) (found detection) {
	const limit = "worker.invoker.concurrent-invocations-limit"
	if !capture.IsFullyCaptured(documents.LiveConfig) {
		return settingEnabled(limit)(capture)
	}
	for _, setting := range capture.Live.EnabledSettings(limit) {
		isInFile := func(c *serverconfig.Server) bool { return c.FormatValue(limit) == setting.Value }
		isDefault := setting.Value == "1000" || setting.Value == "24000"
		if !isDefault || slices.ContainsFunc(capture.Configs, isInFile) ||
			slices.Contains(capture.EnvOverrides, limit) {
			found.add(setting.Pos(), "%s on %v", setting.Value, setting.Node)
		}
	}
	return found
}

func detectCompactSchema(capture *evidence.Capture) (found detection) {
	if capture.CompactSchema {
		found.add(text.Position{}, "schema_registry uses this encoding")
	}
	return found
}

// detectPendingCompactSchema finds evidence that the next change of the schema registry will use
// the compact encoding: the experimental setting, or a node on Restate 1.9, which writes no other
// encoding.
func detectPendingCompactSchema(capture *evidence.Capture) (found detection) {
	if capture.CompactSchema {
		return found
	}
	found = settingEnabled(compactSchemaOption)(capture)
	for _, node := range registeredNodes(capture) {
		if node.Release.Has(cluster.WritesCompactSchema) {
			found.add(node.ReleasePos, "%v runs Restate %v", node.ID, node.Release)
		}
	}
	return found
}

// detectReplicatedPartitions finds a partition replication of more than one replica.
func detectReplicatedPartitions(capture *evidence.Capture) (found detection) {
	if capture.Partitions != nil && capture.Partitions.Replication.Copies() > 1 {
		found.add(capture.Partitions.ReplicationPos, "replication %v", capture.Partitions.Replication)
	}
	return found
}
