package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/text"
)

// A detection is the evidence in a capture that a gate applies. If observed is empty, the gate does
// not apply, or is undecided if missing names uncaptured documents.
type detection struct {
	observed  []string
	positions []text.Position
	missing   string
	// isLive is set if a running node reports the setting that was detected.
	isLive bool
}

func (a *detection) add(at text.Position, format string, args ...any) {
	a.observed, a.positions = append(a.observed, fmt.Sprintf(format, args...)), append(a.positions, at)
}

// merge appends the observations of other.
func (a *detection) merge(other detection) {
	a.observed, a.positions = append(a.observed, other.observed...), append(a.positions, other.positions...)
}

const maxLocations = 8

func registeredNodes(s *evidence.Capture) []*snapshots.Node {
	return s.Nodes.Registered(func(*snapshots.Node) bool { return true })
}

// A detector searches a capture for evidence that a gate applies.
type detector func(*evidence.Capture) detection

// settingEnabled returns a detector for a server setting that is enabled in a restate.toml or in
// the configuration that running nodes report.
func settingEnabled(setting string) detector {
	return func(s *evidence.Capture) (a detection) {
		for _, c := range s.Configs {
			if c.Has(setting) && !c.IsDisabled(setting) {
				a.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
		for _, found := range s.Live.EnabledSettings(setting) {
			a.add(found.Pos(), "%v runs with %s", found.Node, setting)
		}
		a.missing = missingSettings(s)
		return a
	}
}

// nodesWithoutLiveSettings returns the registered nodes that satisfy include and have no row in the
// table config.
func nodesWithoutLiveSettings(s *evidence.Capture, include func(*snapshots.Node) bool) []*snapshots.Node {
	reported := make(map[cluster.NodeID]bool)
	for i := 0; s.Live != nil && i < len(s.Live.Settings); i++ {
		reported[s.Live.Settings[i].Node] = true
	}
	return s.Nodes.Registered(func(node *snapshots.Node) bool { return !reported[node.ID] && include(node) })
}

// missingSettings names the documents that would show the settings of all nodes, or returns "" if
// the capture has them.
func missingSettings(s *evidence.Capture) string {
	// nodes with a restate.toml; a file without a node name applies to all nodes
	named := make(map[text.Untrusted]bool)
	for _, c := range s.Configs {
		named[c.NodeName] = true
	}
	overridden := slices.ContainsFunc(s.EnvOverrides, isExperimental)
	lacking := nodesWithoutLiveSettings(s, func(node *snapshots.Node) bool { return overridden || !named[node.Name] && !named[""] })
	if len(lacking) > 0 || len(named) == 0 && !s.IsFullyCaptured(documents.LiveConfig) {
		return "sql/config, or restate.toml of every node"
	}
	return ""
}

// processorsBy groups the partition processors by each of the names that namesOf returns.
func processorsBy(s *evidence.Capture, namesOf func(*evidence.ProcessorStatus) []string) map[string][]*evidence.ProcessorStatus {
	processors := make(map[string][]*evidence.ProcessorStatus)
	for i := 0; s.Live != nil && i < len(s.Live.Processors); i++ {
		for _, name := range namesOf(&s.Live.Processors[i]) {
			processors[name] = append(processors[name], &s.Live.Processors[i])
		}
	}
	return processors
}

// processorsByFeature returns the partition processors that have each feature enabled, keyed by
// feature name.
func processorsByFeature(s *evidence.Capture) map[string][]*evidence.ProcessorStatus {
	return processorsBy(s, func(p *evidence.ProcessorStatus) []string { return p.Features })
}

// reportsFeatures reports whether the capture has the columns of partition_state that Restate 1.7
// added. A query through a node on 1.6 lacks them even for newer nodes.
func reportsFeatures(s *evidence.Capture) bool {
	return s.Live != nil && slices.ContainsFunc(s.Live.Processors, func(p evidence.ProcessorStatus) bool { return p.ReportsFeatures })
}

// withDeclaration returns the detection with the observation that --uses names id.
func (a detection) withDeclaration(id string) detection {
	a.add(text.Position{}, "--uses declares that %s is in use", id)
	return a
}

// withProcessors returns the detection with an observation added for each partition processor.
func (a detection) withProcessors(processors []*evidence.ProcessorStatus) detection {
	for _, p := range processors {
		a.add(p.Pos(), "partition %d on %v", p.Partition, p.Node.ID)
	}
	return a
}

// settingContains returns a detector for a setting whose value in some restate.toml contains part.
func settingContains(setting, part string) detector {
	return func(s *evidence.Capture) (a detection) {
		for _, c := range s.Configs {
			if slices.ContainsFunc(c.Strings(setting), func(text string) bool { return strings.Contains(text, part) }) {
				a.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
		a.missing = missingSettings(s)
		return a
	}
}

// dataDirContains returns a detector for a file or directory in the listing of a data directory.
func dataDirContains(entry string) detector {
	return func(s *evidence.Capture) (a detection) {
		for _, listing := range s.Listings {
			if listing.Has(entry) {
				a.add(listing.Pos(entry), "%s lists %s", listing.Source.Name, entry)
			}
		}
		if len(s.Listings) == 0 {
			a.missing = "a listing of each data directory"
		}
		return a
	}
}

func detectMultiDBLayout(s *evidence.Capture) (a detection) {
	for _, marker := range s.Markers {
		if marker.MultiDB {
			a.add(marker.MultiDBPos, "%s: use_multi_db_layout", marker.Document.Source.Name)
		}
	}
	if len(s.Markers) < len(registeredNodes(s)) {
		a.missing = ".cluster-marker of every node"
	}
	return a
}

// detectV2SnapshotPointers finds latest.json snapshot pointers in the V2 format of Restate 1.6.
func detectV2SnapshotPointers(s *evidence.Capture) (a detection) {
	if s.Repository == nil {
		a.missing = string(documents.SnapshotRepository)
		return a
	}
	for _, latest := range s.Repository.Latest {
		if latest.Format == "V2" {
			a.add(latest.FormatPos, "%s", latest.FormatPos.Source.Name)
		}
	}
	return a
}

// detectPartitionPolicies finds partitions with frozen or pinned leadership, or frozen placement.
func detectPartitionPolicies(s *evidence.Capture) (a detection) {
	if !s.IsFullyCaptured(documents.EpochMetadata) {
		a.missing = string(documents.EpochMetadata)
	}
	for _, epoch := range s.Epochs {
		switch {
		case epoch.LeadershipFreeze != nil:
			a.add(epoch.LeadershipFreeze.Pos, "leadership of partition %d", epoch.Partition)
		case epoch.Affinity != nil:
			a.add(epoch.Affinity.Pos, "leadership of partition %d", epoch.Partition)
		case epoch.PlacementFreeze != nil:
			a.add(epoch.PlacementFreeze.Pos, "placement of partition %d", epoch.Partition)
		}
	}
	return a
}

// nodesMissingVqueuesSetting returns the nodes older than Restate 1.8 that lack
// experimental-enable-vqueues although some partition uses vqueues. Such a partition can be
// assigned to any node.
func nodesMissingVqueuesSetting(s *evidence.Capture) map[cluster.NodeID]bool {
	missing := make(map[cluster.NodeID]bool)
	if s.IsFullyCaptured(documents.LiveConfig) && len(processorsByFeature(s)["vqueues"]) > 0 {
		for _, node := range registeredNodes(s) {
			if !node.Release.Has(cluster.VqueuesByDefault) && !s.LacksRows(documents.LiveConfig, node.ID) {
				missing[node.ID] = true
			}
		}
		for _, on := range s.Live.EnabledSettings("experimental-enable-vqueues") {
			delete(missing, on.Node)
		}
	}
	return missing
}

// detectPendingMigration finds the partitions that may not have been migrated to vqueues, which
// their first leader on Restate 1.8 does.
func detectPendingMigration(s *evidence.Capture) (a detection) {
	// the compact schema is written only after all nodes ran 1.8
	if s.CompactSchema {
		return a
	}
	if s.Partitions == nil || !reportsFeatures(s) {
		a.add(text.Position{}, "the capture does not show whether the partitions have migrated")
		return a
	}
	migrated := make(map[cluster.PartitionID]bool)
	for _, processor := range processorsByFeature(s)["vqueues"] {
		migrated[processor.Partition] = true
	}
	var left []cluster.PartitionID
	for partition := range s.Partitions.All() {
		if !migrated[partition.ID] {
			left = append(left, partition.ID)
		}
	}
	if len(left) > 0 {
		a.add(s.Partitions.Document.Pos(s.Partitions.Document.Offset, ""), "%d of %d partitions: %s", len(left),
			s.Partitions.Len(), wording.IDRanges(left))
	}
	return a
}

// detectPossibleServices applies to every cluster that is not known to have no services.
func detectPossibleServices(s *evidence.Capture) (a detection) {
	if !s.HasNoSchema() {
		a.add(text.Position{}, "the capture does not show whether a service depends on that")
	}
	return a
}

// detectRetentionDefaults finds the default retention times that a restate.toml sets, unless the
// cluster is known to have no services.
func detectRetentionDefaults(s *evidence.Capture) (a detection) {
	for _, c := range s.Configs {
		for _, setting := range []string{"default-idempotency-retention", "default-workflow-completion-retention"} {
			if c.Has(setting) && !s.HasNoSchema() {
				a.add(c.Pos(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
	}
	return a
}

// detectRegisteredKafkaClusters finds Kafka clusters in the schema registry.
func detectRegisteredKafkaClusters(s *evidence.Capture) (a detection) {
	if s.Registry == nil {
		if !s.HasNoSchema() {
			a.missing = string(documents.SchemaRegistry)
		}
		return a
	}
	for _, kafka := range s.Registry.KafkaClusters {
		a.add(kafka.Pos, "Kafka cluster %s", kafka.Name)
	}
	return a
}

// mayUseProtocol7 reports whether a deployment supports service protocol 7, or the deployments are
// unknown.
func mayUseProtocol7(s *evidence.Capture) bool {
	if s.Registry == nil {
		return !s.HasNoSchema()
	}
	return slices.ContainsFunc(s.Registry.Deployments, func(d schema.Deployment) bool { return d.MaxProtocol == 0 || d.MaxProtocol >= 7 })
}

// detectOldProtocols finds deployments that support service protocol 3 or older, which Restate 1.8
// dropped.
func detectOldProtocols(s *evidence.Capture) (a detection) {
	if s.Registry == nil {
		if !s.HasNoSchema() {
			a.missing = string(documents.SchemaRegistry)
		}
		return a
	}
	for _, d := range s.Registry.Deployments {
		if d.MinProtocol > 0 && d.MinProtocol <= 3 {
			a.add(d.ProtocolPos, "deployment %s supports service protocol V%d to V%d", d.ID, d.MinProtocol, d.MaxProtocol)
		}
	}
	return a
}

// detectCustomInvocationLimit finds a limit of concurrent invocations that the operator has set.
// Running nodes also report the defaults of Restate 1.7 and 1.8, so those values count only if a
// restate.toml or the environment sets them.
func detectCustomInvocationLimit(s *evidence.Capture) (a detection) {
	const limit = "worker.invoker.concurrent-invocations-limit"
	if !s.IsFullyCaptured(documents.LiveConfig) {
		return settingEnabled(limit)(s)
	}
	for _, setting := range s.Live.EnabledSettings(limit) {
		isInFile := func(c *serverconfig.Server) bool { return c.FormatValue(limit) == setting.Value }
		isDefault := setting.Value == "1000" || setting.Value == "24000"
		if !isDefault || slices.ContainsFunc(s.Configs, isInFile) || slices.Contains(s.EnvOverrides, limit) {
			a.add(setting.Pos(), "%s on %v", setting.Value, setting.Node)
		}
	}
	return a
}

func detectCompactSchema(s *evidence.Capture) (a detection) {
	if s.CompactSchema {
		a.add(text.Position{}, "schema_registry uses this encoding")
	}
	return a
}

// detectPendingCompactSchema finds evidence that the next change of the schema registry will use
// the compact encoding: the experimental setting, or a node on Restate 1.9, which writes no other
// encoding.
func detectPendingCompactSchema(s *evidence.Capture) (a detection) {
	if s.CompactSchema {
		return a
	}
	a = settingEnabled(compactSchemaOption)(s)
	for _, node := range registeredNodes(s) {
		if node.Release.Has(cluster.WritesCompactSchema) {
			a.add(node.ReleasePos, "%v runs Restate %v", node.ID, node.Release)
		}
	}
	return a
}

// detectReplicatedPartitions finds a partition replication of more than one replica.
func detectReplicatedPartitions(s *evidence.Capture) (a detection) {
	if s.Partitions != nil && s.Partitions.Replication.Copies() > 1 {
		a.add(s.Partitions.ReplicationPos, "replication %v", s.Partitions.Replication)
	}
	return a
}
