package analyze

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/condition"
	"restate-lint/snapshots/schema"
)

// A Picture is what a report says of a cluster, in a form that can be compared. A golden is a picture in a file.
type Picture struct {
	// Facts has nothing of what was not captured.
	Facts map[Entity]Facts
	// Chains have the nodesets of all segments. These never change, unless somebody edits the metadata.
	Chains map[cluster.LogID]*snapshots.Log
	// Findings have every fingerprint once.
	Findings []rules.Finding

	// outcomes says what became of the rules; nil for a picture from a file.
	outcomes map[string]Outcome
	// restarting is true if a node had just started.
	restarting bool
}

// justStarted is how long copies of partitions are on their way after a restart.
const justStarted = 2 * time.Minute

// PictureOf takes the picture of a result.
func PictureOf(r *Result) *Picture {
	p := &Picture{Facts: make(map[Entity]Facts), Chains: make(map[cluster.LogID]*snapshots.Log), Findings: r.Findings, outcomes: make(map[string]Outcome)}
	for _, o := range r.Outcomes {
		p.outcomes[o.Rule] = o
	}
	if r.Snapshot == nil {
		return p
	}
	used := r.Snapshot.InUse()
	p.condition(r.Condition)
	p.settings(r.Snapshot, &used)
	if used.Nodes != nil {
		p.nodes(r.Snapshot, used.Nodes, r.Condition)
		p.restarting = len(used.Nodes.Registered(func(n *snapshots.Node) bool {
			uptime := r.Snapshot.Sights.Uptime(n.ID)
			return uptime > 0 && uptime < justStarted
		})) > 0
		p.serverSettings(r.Snapshot.Live)
	}
	p.logs(r.Snapshot, &used)
	p.partitions(r.Snapshot, &used)
	p.services(r.Snapshot.Registry)
	return p
}

func (p *Picture) of(e Entity) Facts {
	if p.Facts[e] == nil {
		p.Facts[e] = make(Facts)
	}
	return p.Facts[e]
}

// byConfiguration is what the cluster can do if every node lives. Where that was observed, nobody misses it.
const byConfiguration = "service by configuration"

// condition says what the cluster can do. What holds by configuration alone is another fact than what was observed.
func (p *Picture) condition(c *condition.Condition) {
	facts, service := p.of(Entity{Kind: "condition"}), "service"
	if c.Basis == condition.Configuration {
		service = byConfiguration
	}
	if c.Service != condition.UndecidedService {
		facts.add(service, c.Service)
	}
	if c.Sound() {
		facts.add("data", condition.Safe)
	} else if c.Data != condition.UndecidedData {
		facts.add("data", c.Data)
	}
	if c.Basis == condition.Observed && c.Service != condition.UndecidedService {
		reserve := none
		if c.HasReserve() {
			reserve = "any one node can be lost"
		}
		facts.add("reserve", reserve)
	}
}

// settings are what somebody set for the whole cluster, and how many entities of a kind it has, if all were captured.
func (p *Picture) settings(s *snapshots.Snapshot, used *snapshots.Memory) {
	facts := p.of(WholeCluster)
	facts.known("name", string(s.ClusterName()))
	if s.Nodes != nil && s.Nodes.Fingerprint != 0 {
		facts.add("fingerprint", s.Nodes.Fingerprint)
	}
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		provider := describeProvider(s.Logs.DefaultProvider)
		facts.add("log provider", provider.Kind)
		facts.known("log replication", provider.Replication)
		facts.add("nodeset size", provider.TargetNodesetSize)
	}
	if s.Partitions != nil && s.Partitions.Replication != (cluster.Replication{}) {
		facts.add("partition replication", s.Partitions.Replication)
	}
	if used.Nodes != nil && used.Nodes.Document.Complete {
		facts.add("nodes", len(registered(used.Nodes)))
	}
	if used.Logs != nil && used.Logs.Document.Complete {
		facts.add("logs", used.Logs.Len())
	}
	if used.Partitions != nil && used.Partitions.Document.Complete {
		facts.add("partitions", used.Partitions.Len())
	}
	if s.HasNoSchema() {
		facts.add("deployments", "0")
		facts.add("services", "0")
		facts.add("subscriptions", "0")
	}
	if s.Registry != nil && s.Registry.Document.Complete {
		facts.add("deployments", len(s.Registry.Deployments))
		services := 0
		for _, served := range s.Registry.Serving() {
			services += len(served)
		}
		facts.add("services", services)
		facts.add("subscriptions", len(s.Registry.Subscriptions))
	}
}

func registered(nodes *snapshots.Nodes) []*snapshots.Node {
	return nodes.Registered(func(*snapshots.Node) bool { return true })
}

func (p *Picture) nodes(s *snapshots.Snapshot, nodes *snapshots.Nodes, c *condition.Condition) {
	for _, node := range registered(nodes) {
		facts := p.of(numberedEntity("node", node.ID))
		if node.Unreadable {
			continue
		}
		facts.known("name", string(node.Name))
		facts.add("roles", wording.Joined(slices.Sorted(slices.Values(node.Roles)), " "))
		facts.add("location", cmp.Or(node.Location.String(), none))
		facts.known("storage", string(node.Storage))
		facts.known("worker", string(node.Worker))
		facts.known("metadata", string(node.Metadata))
		facts.add("release", "unknown") // before 1.6, nodes did not say it
		if !node.Release.IsZero() {
			facts.add("release", node.Release)
		}
		facts.known("address", string(node.Address))
		if node.Generation.Generation > 0 {
			facts.count("run", uint64(node.Generation.Generation))
		}
		facts.known("liveness", string(liveness(s, c, node.ID)))
	}
}

// toldElsewhere are settings that facts about the cluster and its nodes are made of.
var toldElsewhere = []string{"advertised-address", "cluster-name", "location", "node-name", "roles"}

// serverSettings are what the nodes said that they run with: one value if all said the same, or else one for each node.
func (p *Picture) serverSettings(live *snapshots.Live) {
	if live == nil || len(live.Settings) == 0 {
		return
	}
	var nodes []cluster.NodeID
	for i := range live.Settings {
		setting := &live.Settings[i]
		nodes = append(nodes, setting.Node)
		value := Value{Text: strings.ToValidUTF8(setting.Value, "\uFFFD")}
		switch {
		case slices.Contains(toldElsewhere, setting.Key):
			continue
		case !setting.Is(setting.Value):
			value.Text, value.secret = cmp.Or(value.Text, "(secret)"), setting.Hash
		case setting.Key == snapshots.MetadataAddresses: // their order makes no difference
			value.Text = strings.ToValidUTF8(strings.Join(slices.Sorted(slices.Values(setting.Texts())), ", "), "\uFFFD")
		}
		p.of(namedEntity("setting", setting.Key))[setting.Node.String()] = value
	}
	said := nodeSet(nodes)
	p.of(WholeCluster)["settings"] = said
	for e, facts := range p.Facts {
		if e.Kind == "setting" && len(facts) == len(said.Nodes) {
			if values := slices.CompactFunc(slices.Collect(maps.Values(facts)), Value.same); len(values) == 1 {
				p.Facts[e] = Facts{ofAll: values[0]}
			}
		}
	}
}

// ofAll is the name of a value that a setting has on all nodes.
const ofAll = "value"

func (p *Picture) logs(s *snapshots.Snapshot, used *snapshots.Memory) {
	for log := range used.Logs.All() {
		p.Chains[log.ID] = log
		facts, tail := p.of(numberedEntity("log", log.ID)), log.Tail()
		if tail == nil {
			continue
		}
		if point := s.Live.TrimPoint(log); point.Worker != nil {
			facts.count("trimmed", uint64(max(point.LSN+1, log.Head().BaseLSN, 1)-1))
		} else if used.Logs.Document.Complete {
			facts.count("start", uint64(log.Head().BaseLSN))
		}
		facts.add("state", SealedSegment)
		if tail.Kind != snapshots.SealMarker {
			facts.add("state", OpenSegment)
			facts.count("segment", uint64(tail.Index))
		}
		if tail.Placement != nil {
			facts["nodes"] = nodeSet(tail.Placement.Nodeset)
			facts.add("replication", tail.Placement.Replication)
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

func (p *Picture) partitions(s *snapshots.Snapshot, used *snapshots.Memory) {
	for partition := range used.Partitions.All() {
		p.of(numberedEntity("partition", partition.ID)).add("keys", fmt.Sprintf("%d to %d", partition.Start, partition.End))
	}
	for _, epoch := range s.Epochs {
		facts := p.of(numberedEntity("partition", epoch.Partition))
		if epoch.Leader != nil {
			facts.add("leader", epoch.Leader.Node.ID)
		}
		if epoch.Current != nil {
			facts["replicas"] = nodeSet(epoch.Current.ReplicaSet)
		}
		if s.Remembered(snapshots.EpochMetadata) {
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
		facts.add("policies", cmp.Or(strings.Join(set, ", "), none))
	}
	if s.Live == nil {
		return
	}
	for _, processor := range s.Live.Processors {
		facts := p.of(numberedEntity("partition", processor.Partition))
		facts.count("applied", max(facts["applied"].Number, uint64(processor.Applied)))
		facts.count("snapshot", max(facts["snapshot"].Number, uint64(processor.Archived)))
	}
}

// services leaves out what may be a secret: the registry has only the host of an endpoint.
func (p *Picture) services(registry *schema.Registry) {
	if registry == nil {
		return
	}
	for _, deployment := range registry.Deployments {
		facts := p.of(namedEntity("deployment", deployment.ID))
		facts.known("endpoint", deployment.Endpoint.String())
		var services []string
		for _, service := range deployment.Services {
			services = append(services, service.Name.String())
		}
		facts.add("services", cmp.Or(strings.Join(services, " "), none))
	}
	for id, services := range registry.Serving() {
		for _, service := range services {
			p.of(namedEntity("service", service.Name)).add("deployment", fmt.Sprintf("%s, revision %d", id, service.Revision))
		}
	}
	for _, subscription := range registry.Subscriptions {
		facts := p.of(namedEntity("subscription", subscription.ID))
		if subscription.Service != "" {
			facts.add("handler", subscription.Service.String()+"/"+subscription.Handler.String())
		}
	}
}
