// Package statediff compares two states of a Restate cluster. StateOf reduces a check result to
// facts about entities (nodes, logs, partitions, settings, services) and findings, and Compare
// turns two such states into events and finding changes. The diff command compares two captures;
// package golden compares a capture with the state stored in a golden file.
package statediff

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/schema"
)

// A State is a comparable summary of a checked cluster: facts about its entities, and its findings.
// A golden file stores the durable part of a State.
type State struct {
	// Facts holds the facts of each entity. Facts that were not captured are absent.
	Facts map[analyze.Entity]analyze.Facts
	// Chains holds each log with the nodesets of all its segments. A segment's nodeset changes only
	// if an operator edits the metadata.
	Chains map[cluster.LogID]*snapshots.Log
	// Findings without a set have unique fingerprints.
	Findings []Record
	// Unchecked is the result of analyze.WhyUnchecked. It is nil for a State from a golden file.
	Unchecked *analyze.Unchecked

	// outcomes maps rule ids to their outcomes. It is nil for a State read from a golden file.
	outcomes map[string]analyze.Outcome
	// snapshot is the capture, or nil for a State from a golden file.
	snapshot *snapshots.Snapshot
	// model is that of the snapshot, and nil without one.
	model analyze.Model
	// storedNodes is the nodes configuration from the metadata store, or nil if it was not captured
	// completely.
	storedNodes *snapshots.NodesConfiguration
	// recentRestart is set if some node had been up for less than restartSettleTime.
	recentRestart bool
}

// restartSettleTime is how long after a node's restart the replica sets of partitions count as
// transient.
const restartSettleTime = 2 * time.Minute

// StateOf extracts the State from a check result. A result without a snapshot yields findings
// but no facts.
func StateOf(r *analyze.Result) *State {
	state := &State{
		Facts:     make(map[analyze.Entity]analyze.Facts),
		Chains:    make(map[cluster.LogID]*snapshots.Log),
		Unchecked: r.Coverage.Unchecked,
		snapshot:  r.Snapshot,
		outcomes:  make(map[string]analyze.Outcome),
	}
	for i := range r.Findings {
		state.Findings = append(state.Findings, RecordOf(&r.Findings[i]))
	}
	for _, o := range r.Outcomes {
		state.outcomes[o.Rule] = o
	}
	if r.Snapshot == nil {
		return state
	}
	metadata := r.Snapshot.EffectiveMetadata()
	capture := evidence.FromMetadata(r.Snapshot)
	if diagnosed, ok := r.Model.(interface{ Capture() *evidence.Capture }); ok {
		capture = diagnosed.Capture()
	}
	if s := r.Snapshot; s.IsFullyCaptured(documents.NodesConfig) && !s.IsFromCache(documents.NodesConfig) {
		state.storedNodes = s.Nodes
	}
	state.model = r.Model
	r.Model.AddFacts(state.factsFor)
	state.addClusterFacts(capture, &metadata)
	if metadata.Nodes != nil {
		state.addNodes(metadata.Nodes)
		state.recentRestart = len(metadata.Nodes.Registered(func(n *snapshots.Node) bool {
			uptime := capture.Observations.Uptime(n.ID)
			return uptime > 0 && uptime < restartSettleTime
		})) > 0
		state.addServerSettings(capture.Live)
	}
	state.addLogs(r.Snapshot, &metadata)
	state.addPartitions(capture, &metadata)
	state.addServices(capture.Registry)
	return state
}

func (state *State) factsFor(e analyze.Entity) analyze.Facts {
	if state.Facts[e] == nil {
		state.Facts[e] = make(analyze.Facts)
	}
	return state.Facts[e]
}

// healthEntity has the facts about availability and data safety.
var healthEntity = analyze.Entity{Kind: "health"}

// serviceFact names the observed availability.
const serviceFact = "service"

// configuredServiceFact names the availability that follows from the configuration if all nodes are
// up. Its absence is not reported, because the observed availability replaces it.
const configuredServiceFact = "service by configuration"

// addClusterFacts records the cluster-wide configuration, and the number of entities of each kind
// that was captured completely.
func (state *State) addClusterFacts(s *evidence.Capture, metadata *snapshots.CachedMetadata) {
	facts := state.factsFor(analyze.WholeCluster)
	facts.AddIfNotEmpty("name", string(s.ClusterName()))
	if s.Nodes != nil && s.Nodes.Fingerprint != 0 {
		facts.Add("fingerprint", s.Nodes.Fingerprint)
	}
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		provider := s.Logs.DefaultProvider
		facts.Add("log provider", provider.Kind)
		if provider.Kind == snapshots.Replicated {
			facts.AddIfNotEmpty("log replication", provider.Replication.String())
		}
		facts.Add("nodeset size", provider.TargetNodesetSize)
	}
	if s.Partitions != nil && s.Partitions.Replication != (cluster.Replication{}) {
		facts.Add("partition replication", s.Partitions.Replication)
	}
	if metadata.Nodes != nil && metadata.Nodes.Document.Complete {
		facts.Add("nodes", len(registeredNodes(metadata.Nodes)))
	}
	if metadata.Logs != nil && metadata.Logs.Document.Complete {
		facts.Add("logs", metadata.Logs.Len())
	}
	if metadata.Partitions != nil && metadata.Partitions.Document.Complete {
		facts.Add("partitions", metadata.Partitions.Len())
	}
	if s.HasNoSchema() {
		facts.Add("deployments", "0")
		facts.Add("services", "0")
		facts.Add("subscriptions", "0")
	}
	if s.Registry != nil && s.Registry.Document.Complete {
		facts.Add("deployments", len(s.Registry.Deployments))
		services := 0
		for _, served := range s.Registry.ServicesByDeployment() {
			services += len(served)
		}
		facts.Add("services", services)
		facts.Add("subscriptions", len(s.Registry.Subscriptions))
	}
}

func registeredNodes(nodes *snapshots.NodesConfiguration) []*snapshots.Node {
	return nodes.Registered(func(*snapshots.Node) bool { return true })
}

func (state *State) addNodes(nodes *snapshots.NodesConfiguration) {
	for _, node := range registeredNodes(nodes) {
		facts := state.factsFor(analyze.NumberedEntity("node", node.ID))
		if node.Unreadable {
			continue
		}
		facts.AddIfNotEmpty("name", string(node.Name))
		facts.Add("roles", wording.Join(slices.Sorted(slices.Values(node.Roles)), " "))
		facts.Add("location", cmp.Or(node.Location.String(), analyze.NoneText))
		facts.AddIfNotEmpty("storage", string(node.StorageState))
		facts.AddIfNotEmpty("worker", string(node.WorkerState))
		facts.AddIfNotEmpty("metadata", string(node.MetadataServerState))
		facts.Add("release", "unknown") // nodes report their release only since Restate 1.6
		if !node.Release.IsZero() {
			facts.Add("release", node.Release)
		}
		facts.AddIfNotEmpty("address", string(node.Address))
		if node.Generation.Generation > 0 {
			facts.AddCounter("generation", uint64(node.Generation.Generation))
		}
	}
}

func (state *State) addLogs(s *snapshots.Snapshot, metadata *snapshots.CachedMetadata) {
	for log := range metadata.Logs.All() {
		state.Chains[log.ID] = log
		facts, tail := state.factsFor(analyze.NumberedEntity("log", log.ID)), log.Tail()
		if tail == nil {
			continue
		}
		if point := log.TrimPoint; point.Report != nil {
			facts.AddCounter("trim point", uint64(max(point.LSN+1, log.Head().BaseLSN, 1)-1))
		} else if metadata.Logs.Document.Complete {
			facts.AddCounter("head lsn", uint64(log.Head().BaseLSN))
		}
		facts.Add("state", "sealed")
		if tail.Kind != snapshots.SealMarker {
			facts.Add("state", "open")
			facts.AddCounter("segment", uint64(tail.Index))
		}
		if tail.Placement != nil {
			facts["nodes"] = analyze.NodeSetValue(tail.Placement.Nodeset)
			facts.Add("replication", tail.Placement.Replication)
		}
	}
}

// segmentPlacements returns the placements of a log's segments by segment index, or nil if log is
// nil.
func segmentPlacements(log *snapshots.Log) map[cluster.SegmentIndex]*snapshots.Placement {
	if log == nil {
		return nil
	}
	placed := make(map[cluster.SegmentIndex]*snapshots.Placement, len(log.Segments))
	for i := range log.Segments {
		if segment := &log.Segments[i]; segment.Placement != nil {
			placed[segment.Index] = segment.Placement
		}
	}
	return placed
}

func (state *State) addPartitions(s *evidence.Capture, metadata *snapshots.CachedMetadata) {
	for partition := range metadata.Partitions.All() {
		state.factsFor(analyze.NumberedEntity("partition", partition.ID)).Add("keys",
			fmt.Sprintf("%d to %d", partition.Start, partition.End))
	}
	for _, epoch := range s.Epochs {
		facts := state.factsFor(analyze.NumberedEntity("partition", epoch.Partition))
		if epoch.Leader != nil {
			facts.Add("leader", epoch.Leader.Node.ID)
		}
		if epoch.Current != nil {
			facts["replicas"] = analyze.NodeSetValue(epoch.Current.ReplicaSet)
		}
		if s.IsFromCache(documents.EpochMetadata) {
			continue // cached epoch metadata does not include the policies
		}
		var set []string
		if epoch.PlacementFreeze != nil {
			set = append(set, "placement frozen")
		}
		if epoch.LeadershipFreeze != nil {
			set = append(set, "leadership frozen")
		}
		if epoch.Affinity != nil {
			set = append(set, "leader pinned to "+epoch.Affinity.String())
		}
		facts.Add("policies", cmp.Or(strings.Join(set, ", "), analyze.NoneText))
	}
	if s.Live == nil {
		return
	}
	for _, processor := range s.Live.Processors {
		facts := state.factsFor(analyze.NumberedEntity("partition", processor.Partition))
		facts.AddCounter("applied lsn", max(facts["applied lsn"].Number, uint64(processor.LastAppliedLSN)))
		facts.AddCounter("snapshot lsn", max(facts["snapshot lsn"].Number, uint64(processor.ArchivedLSN)))
	}
}

// addServices records deployments, services and subscriptions. It records no secrets: the registry
// keeps only the host of each endpoint.
func (state *State) addServices(registry *schema.Registry) {
	if registry == nil {
		return
	}
	for _, deployment := range registry.Deployments {
		facts := state.factsFor(analyze.NamedEntity("deployment", deployment.ID))
		facts.AddIfNotEmpty("endpoint", deployment.Endpoint.String())
		var services []string
		for _, service := range deployment.Services {
			services = append(services, service.Name.String())
		}
		facts.Add("services", cmp.Or(strings.Join(services, " "), analyze.NoneText))
	}
	for id, services := range registry.ServicesByDeployment() {
		for _, service := range services {
			state.factsFor(analyze.NamedEntity("service", service.Name)).Add("deployment",
				fmt.Sprintf("%s, revision %d", id, service.Revision))
		}
	}
	for _, subscription := range registry.Subscriptions {
		facts := state.factsFor(analyze.NamedEntity("subscription", subscription.ID))
		if subscription.Service != "" {
			facts.Add("handler", subscription.Service.String()+"/"+subscription.Handler.String())
		}
	}
}
