package statediff

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/schema"
	"restate-lint/snapshots/wording"
)

// A State is what a report says of a cluster, in a form that can be compared. A golden is a picture in a file.
type State struct {
	// Facts has nothing of what was not captured.
	Facts map[analyze.Entity]analyze.Facts
	// Chains have the nodesets of all segments. These never change, unless somebody edits the metadata.
	Chains map[cluster.LogID]*snapshots.Log
	// Findings have every fingerprint once.
	Findings []lint.Finding

	// outcomes says what became of the rules; nil for a picture from a file.
	outcomes map[string]analyze.Outcome
	// restarting is true if a node had just started.
	restarting bool
}

// justStarted is how long copies of partitions are on their way after a restart.
const justStarted = 2 * time.Minute

// StateOf takes the picture of a result.
func StateOf(r *analyze.Result) *State {
	p := &State{Facts: make(map[analyze.Entity]analyze.Facts), Chains: make(map[cluster.LogID]*snapshots.Log), Findings: r.Findings, outcomes: make(map[string]analyze.Outcome)}
	for _, o := range r.Outcomes {
		p.outcomes[o.Rule] = o
	}
	if r.Snapshot == nil {
		return p
	}
	used := r.Snapshot.EffectiveMetadata()
	p.condition(r.Condition)
	p.settings(r.Snapshot, &used)
	if used.Nodes != nil {
		p.nodes(r.Snapshot, used.Nodes, r.Condition)
		p.restarting = len(used.Nodes.Registered(func(n *snapshots.Node) bool {
			uptime := r.Snapshot.Observations.Uptime(n.ID)
			return uptime > 0 && uptime < justStarted
		})) > 0
		p.serverSettings(r.Snapshot.Live)
	}
	p.logs(r.Snapshot, &used)
	p.partitions(r.Snapshot, &used)
	p.services(r.Snapshot.Registry)
	return p
}

func (p *State) of(e analyze.Entity) analyze.Facts {
	if p.Facts[e] == nil {
		p.Facts[e] = make(analyze.Facts)
	}
	return p.Facts[e]
}

// byConfiguration is what the cluster can do if every node lives. Where that was observed, nobody misses it.
const byConfiguration = "service by configuration"

// condition says what the cluster can do. What holds by configuration alone is another fact than what was observed.
func (p *State) condition(c *remediation.Diagnosis) {
	facts, service := p.of(analyze.Entity{Kind: "condition"}), "service"
	if c.Basis == health.Configuration {
		service = byConfiguration
	}
	if c.Service != health.UndecidedService {
		facts.Add(service, c.Service)
	}
	if c.IsDataIntact() {
		facts.Add("data", health.Safe)
	} else if c.Data != health.UndecidedData {
		facts.Add("data", c.Data)
	}
	if c.Basis == health.Observed && c.Service != health.UndecidedService {
		reserve := analyze.None
		if c.ToleratesNodeFailure() {
			reserve = "any one node can be lost"
		}
		facts.Add("reserve", reserve)
	}
}

// settings are what somebody set for the whole cluster, and how many entities of a kind it has, if all were captured.
func (p *State) settings(s *snapshots.Snapshot, used *snapshots.CachedMetadata) {
	facts := p.of(analyze.WholeCluster)
	facts.Known("name", string(s.ClusterName()))
	if s.Nodes != nil && s.Nodes.Fingerprint != 0 {
		facts.Add("fingerprint", s.Nodes.Fingerprint)
	}
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		provider := analyze.DescribeProvider(s.Logs.DefaultProvider)
		facts.Add("log provider", provider.Kind)
		facts.Known("log replication", provider.Replication)
		facts.Add("nodeset size", provider.TargetNodesetSize)
	}
	if s.Partitions != nil && s.Partitions.Replication != (cluster.Replication{}) {
		facts.Add("partition replication", s.Partitions.Replication)
	}
	if used.Nodes != nil && used.Nodes.Document.Complete {
		facts.Add("nodes", len(registered(used.Nodes)))
	}
	if used.Logs != nil && used.Logs.Document.Complete {
		facts.Add("logs", used.Logs.Len())
	}
	if used.Partitions != nil && used.Partitions.Document.Complete {
		facts.Add("partitions", used.Partitions.Len())
	}
	if s.HasNoSchema() {
		facts.Add("deployments", "0")
		facts.Add("services", "0")
		facts.Add("subscriptions", "0")
	}
	if s.Registry != nil && s.Registry.Document.Complete {
		facts.Add("deployments", len(s.Registry.Deployments))
		services := 0
		for _, served := range s.Registry.Serving() {
			services += len(served)
		}
		facts.Add("services", services)
		facts.Add("subscriptions", len(s.Registry.Subscriptions))
	}
}

func registered(nodes *snapshots.NodesConfiguration) []*snapshots.Node {
	return nodes.Registered(func(*snapshots.Node) bool { return true })
}

func (p *State) nodes(s *snapshots.Snapshot, nodes *snapshots.NodesConfiguration, c *remediation.Diagnosis) {
	for _, node := range registered(nodes) {
		facts := p.of(analyze.NumberedEntity("node", node.ID))
		if node.Unreadable {
			continue
		}
		facts.Known("name", string(node.Name))
		facts.Add("roles", wording.Joined(slices.Sorted(slices.Values(node.Roles)), " "))
		facts.Add("location", cmp.Or(node.Location.String(), analyze.None))
		facts.Known("storage", string(node.Storage))
		facts.Known("worker", string(node.Worker))
		facts.Known("metadata", string(node.Metadata))
		facts.Add("release", "unknown") // before 1.6, nodes did not say it
		if !node.Release.IsZero() {
			facts.Add("release", node.Release)
		}
		facts.Known("address", string(node.Address))
		if node.Generation.Generation > 0 {
			facts.Count("run", uint64(node.Generation.Generation))
		}
		facts.Known("liveness", string(analyze.Liveness(s, c, node.ID)))
	}
}

// toldElsewhere are settings that facts about the cluster and its nodes are made of.
var toldElsewhere = []string{"advertised-address", "cluster-name", "location", "node-name", "roles"}

// serverSettings are what the nodes said that they run with: one value if all said the same, or else one for each node.
func (p *State) serverSettings(live *snapshots.Live) {
	if live == nil || len(live.Settings) == 0 {
		return
	}
	var nodes []cluster.NodeID
	for i := range live.Settings {
		setting := &live.Settings[i]
		nodes = append(nodes, setting.Node)
		value := analyze.Value{Text: strings.ToValidUTF8(setting.Value, "\uFFFD")}
		switch {
		case slices.Contains(toldElsewhere, setting.Key):
			continue
		case !setting.Is(setting.Value):
			value.Text, value.Secret = cmp.Or(value.Text, "(secret)"), setting.Hash
		case setting.Key == snapshots.MetadataAddresses: // their order makes no difference
			value.Text = strings.ToValidUTF8(strings.Join(slices.Sorted(slices.Values(setting.Texts())), ", "), "\uFFFD")
		}
		p.of(analyze.NamedEntity("setting", setting.Key))[setting.Node.String()] = value
	}
	said := analyze.NodeSet(nodes)
	p.of(analyze.WholeCluster)["settings"] = said
	for e, facts := range p.Facts {
		if e.Kind == "setting" && len(facts) == len(said.Nodes) {
			if values := slices.CompactFunc(slices.Collect(maps.Values(facts)), analyze.Value.Same); len(values) == 1 {
				p.Facts[e] = analyze.Facts{ofAll: values[0]}
			}
		}
	}
}

// ofAll is the name of a value that a setting has on all nodes.
const ofAll = "value"

func (p *State) logs(s *snapshots.Snapshot, used *snapshots.CachedMetadata) {
	for log := range used.Logs.All() {
		p.Chains[log.ID] = log
		facts, tail := p.of(analyze.NumberedEntity("log", log.ID)), log.Tail()
		if tail == nil {
			continue
		}
		if point := s.Live.TrimPoint(log); point.Worker != nil {
			facts.Count("trimmed", uint64(max(point.LSN+1, log.Head().BaseLSN, 1)-1))
		} else if used.Logs.Document.Complete {
			facts.Count("start", uint64(log.Head().BaseLSN))
		}
		facts.Add("state", analyze.SealedSegment)
		if tail.Kind != snapshots.SealMarker {
			facts.Add("state", analyze.OpenSegment)
			facts.Count("segment", uint64(tail.Index))
		}
		if tail.Placement != nil {
			facts["nodes"] = analyze.NodeSet(tail.Placement.Nodeset)
			facts.Add("replication", tail.Placement.Replication)
		}
	}
}

// placements are those of the segments of a log, by their index. The log may be nil.
func placements(log *snapshots.Log) map[cluster.SegmentIndex]*snapshots.Placement {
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

func (p *State) partitions(s *snapshots.Snapshot, used *snapshots.CachedMetadata) {
	for partition := range used.Partitions.All() {
		p.of(analyze.NumberedEntity("partition", partition.ID)).Add("keys", fmt.Sprintf("%d to %d", partition.Start, partition.End))
	}
	for _, epoch := range s.Epochs {
		facts := p.of(analyze.NumberedEntity("partition", epoch.Partition))
		if epoch.Leader != nil {
			facts.Add("leader", epoch.Leader.Node.ID)
		}
		if epoch.Current != nil {
			facts["replicas"] = analyze.NodeSet(epoch.Current.ReplicaSet)
		}
		if s.Remembered(documents.EpochMetadata) {
			continue // nodes do not say what is in the way of the controller
		}
		var set []string
		if epoch.PlacementFreeze != nil {
			set = append(set, "placement frozen")
		}
		if epoch.LeadershipFreeze != nil {
			set = append(set, "leadership frozen")
		}
		if epoch.Affinity != nil {
			set = append(set, "led by "+epoch.Affinity.String())
		}
		facts.Add("policies", cmp.Or(strings.Join(set, ", "), analyze.None))
	}
	if s.Live == nil {
		return
	}
	for _, processor := range s.Live.Processors {
		facts := p.of(analyze.NumberedEntity("partition", processor.Partition))
		facts.Count("applied", max(facts["applied"].Number, uint64(processor.LastAppliedLSN)))
		facts.Count("snapshot", max(facts["snapshot"].Number, uint64(processor.ArchivedLSN)))
	}
}

// services leaves out what may be a secret: the registry has only the host of an endpoint.
func (p *State) services(registry *schema.Registry) {
	if registry == nil {
		return
	}
	for _, deployment := range registry.Deployments {
		facts := p.of(analyze.NamedEntity("deployment", deployment.ID))
		facts.Known("endpoint", deployment.Endpoint.String())
		var services []string
		for _, service := range deployment.Services {
			services = append(services, service.Name.String())
		}
		facts.Add("services", cmp.Or(strings.Join(services, " "), analyze.None))
	}
	for id, services := range registry.Serving() {
		for _, service := range services {
			p.of(analyze.NamedEntity("service", service.Name)).Add("deployment", fmt.Sprintf("%s, revision %d", id, service.Revision))
		}
	}
	for _, subscription := range registry.Subscriptions {
		facts := p.of(analyze.NamedEntity("subscription", subscription.ID))
		if subscription.Service != "" {
			facts.Add("handler", subscription.Service.String()+"/"+subscription.Handler.String())
		}
	}
}
