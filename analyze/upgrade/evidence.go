package upgrade

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// An answer is what a capture says about a question. Without an observation it is no, or unknown if something is missing.
type answer struct {
	observed []string
	at       []text.Position
	missing  string
}

func (a *answer) add(at text.Position, format string, args ...any) {
	a.observed, a.at = append(a.observed, fmt.Sprintf(format, args...)), append(a.at, at)
}

const maxPlaces = 8

func active(s *snapshots.Snapshot) []*snapshots.Node {
	return s.Nodes.Registered(func(*snapshots.Node) bool { return true })
}

// A question asks a capture about something that a release cares for.
type question func(*snapshots.Snapshot) answer

// sets asks whether servers run with a setting. They say it themselves, or their restate.toml does.
func sets(setting string) question {
	return func(s *snapshots.Snapshot) (a answer) {
		named := make(map[text.Untrusted]bool) // nodes with a restate.toml; one that names no node is that of all
		for _, c := range s.Configs {
			named[c.NodeName] = true
			if c.Has(setting) && !c.Off(setting) {
				a.add(c.At(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
		for _, found := range s.Live.Set(setting) {
			a.add(found.At(), "%v runs with %s", found.Node, setting)
		}
		lacking := func(node *snapshots.Node) bool { return !named[node.Name] && !named[""] }
		if !s.Captured(documents.LiveConfig) && (len(named) == 0 || slices.ContainsFunc(active(s), lacking)) {
			a.missing = "sql/config, or restate.toml of every node"
		}
		return a
	}
}

// having are the processors of partitions that have each feature.
func having(s *snapshots.Snapshot) map[string][]*snapshots.ProcessorStatus {
	processors := make(map[string][]*snapshots.ProcessorStatus)
	for i := 0; s.Live != nil && i < len(s.Live.Processors); i++ {
		for _, feature := range s.Live.Processors[i].Features {
			processors[feature] = append(processors[feature], &s.Live.Processors[i])
		}
	}
	return processors
}

// with adds where some processors run.
func (a answer) with(processors []*snapshots.ProcessorStatus) answer {
	for _, p := range processors {
		a.add(p.At(), "partition %d on %v", p.Partition, p.Node.ID)
	}
	return a
}

// migrated asks whether a partition has a feature, or may get it by a setting.
func migrated(feature, setting string) question {
	return func(s *snapshots.Snapshot) answer { return sets(setting)(s).with(having(s)[feature]) }
}

// says asks whether a setting of some restate.toml contains a text.
func says(setting, part string) question {
	return func(s *snapshots.Snapshot) (a answer) {
		for _, c := range s.Configs {
			if slices.ContainsFunc(c.Texts(setting), func(text string) bool { return strings.Contains(text, part) }) {
				a.add(c.At(setting), "%s sets %s", c.Source.Name, setting)
			}
		}
		return a
	}
}

// has asks whether a data directory has an entry.
func has(entry string) question {
	return func(s *snapshots.Snapshot) (a answer) {
		for _, listing := range s.Listings {
			if listing.Has(entry) {
				a.add(listing.At(entry), "%s lists %s", listing.Source.Name, entry)
			}
		}
		return a
	}
}

func clusterFeatures(s *snapshots.Snapshot) (a answer) {
	if s.Nodes == nil || s.Remembered(documents.NodesConfig) {
		a.missing = "nodes_config"
	} else if len(s.Nodes.Features) > 0 {
		a.add(s.Nodes.FeaturesAt, "%s", strings.Join(s.Nodes.Features, ", "))
	}
	return a
}

func databaseForEachPartition(s *snapshots.Snapshot) (a answer) {
	for _, marker := range s.Markers {
		if marker.MultiDB {
			a.add(marker.MultiDBAt, "%s: use_multi_db_layout", marker.Document.Source.Name)
		}
	}
	if len(s.Markers) < len(active(s)) {
		a.missing = ".cluster-marker of every node"
	}
	return a
}

// newPointers are pointers to partition snapshots in the form of Restate 1.6.
func newPointers(s *snapshots.Snapshot) (a answer) {
	if s.Repository == nil {
		return a
	}
	for _, latest := range s.Repository.Latest {
		if latest.Format == "V2" {
			a.add(latest.FormatAt, "%s", latest.FormatAt.Source.Name)
		}
	}
	return a
}

// policies looks for partitions that somebody froze, pinned or placed.
func policies(s *snapshots.Snapshot) (a answer) {
	for _, epoch := range s.Epochs {
		switch {
		case epoch.LeadershipFreeze != nil:
			a.add(epoch.LeadershipFreeze.At, "leadership of partition %d", epoch.Partition)
		case epoch.Affinity != nil:
			a.add(epoch.Affinity.At, "leadership of partition %d", epoch.Partition)
		case epoch.PlacementFreeze != nil:
			a.add(epoch.PlacementFreeze.At, "placement of partition %d", epoch.Partition)
		}
	}
	return a
}

// withoutVqueues are nodes older than Restate 1.8 that lack the setting for vqueues, though partitions have them. Any node can get such a partition.
func withoutVqueues(s *snapshots.Snapshot) map[cluster.NodeID]bool {
	without := make(map[cluster.NodeID]bool)
	if s.Captured(documents.LiveConfig) && len(having(s)["vqueues"]) > 0 {
		for _, node := range active(s) {
			if !node.Release.AtLeast(1, 8, 0) {
				without[node.ID] = true
			}
		}
		for _, on := range s.Live.Set("experimental-enable-vqueues") {
			delete(without, on.Node)
		}
	}
	return without
}

// toMigrate are the partitions that no leader of Restate 1.8 has migrated yet.
func toMigrate(s *snapshots.Snapshot) (a answer) {
	if s.Partitions == nil || s.CompactSchema { // which is written after all nodes ran 1.8
		return a
	}
	migrated := make(map[cluster.PartitionID]bool)
	for _, processor := range having(s)["vqueues"] {
		migrated[processor.Partition] = true
	}
	var left []cluster.PartitionID
	for partition := range s.Partitions.All() {
		if !migrated[partition.ID] {
			left = append(left, partition.ID)
		}
	}
	if len(left) > 0 {
		a.add(s.Partitions.Document.At(s.Partitions.Document.Offset, ""), "%d of %d partitions: %s", len(left), s.Partitions.Len(), wording.Numbers(left))
	}
	return a
}

// oldProtocols are deployments whose invocations may still speak a service protocol that Restate 1.8 dropped.
func oldProtocols(s *snapshots.Snapshot) (a answer) {
	if s.Registry == nil {
		return a
	}
	for _, d := range s.Registry.Deployments {
		if d.ProtocolStart > 0 && d.ProtocolStart <= 3 {
			a.add(d.ProtocolAt, "deployment %s speaks V%d to V%d", d.ID, d.ProtocolStart, d.ProtocolEnd)
		}
	}
	return a
}

// limitsInvocations looks for a limit of concurrent invocations that is not the default of Restate 1.7 or 1.8.
func limitsInvocations(s *snapshots.Snapshot) (a answer) {
	const limit = "worker.invoker.concurrent-invocations-limit"
	if !s.Captured(documents.LiveConfig) {
		return sets(limit)(s)
	}
	for _, setting := range s.Live.Set(limit) {
		if setting.Value != "1000" && setting.Value != "24000" {
			a.add(setting.At(), "%s of %v", setting.Value, setting.Node)
		}
	}
	return a
}

func compactSchema(s *snapshots.Snapshot) (a answer) {
	switch {
	case s.CompactSchema:
		a.add(text.Position{}, "schema_registry is in this encoding")
	case s.Registry == nil && !s.HasNoSchema():
		a.missing = string(documents.SchemaRegistry)
	}
	return a
}

// compactSoon asks whether the next change of the schema registry brings the new encoding. Restate 1.9 writes no other.
func compactSoon(s *snapshots.Snapshot) (a answer) {
	if s.CompactSchema {
		return a
	}
	a = sets("experimental-enable-schema-bilrost-encoding")(s)
	for _, node := range active(s) {
		if node.Release.AtLeast(1, 9, 0) {
			a.add(node.ReleaseAt, "%v runs Restate %v", node.ID, node.Release)
		}
	}
	return a
}

// replicated asks whether partitions have copies on several nodes.
func replicated(s *snapshots.Snapshot) (a answer) {
	if s.Partitions != nil && s.Partitions.Replication.Copies() > 1 {
		a.add(s.Partitions.ReplicationAt, "replication %v", s.Partitions.Replication)
	}
	return a
}
