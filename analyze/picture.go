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
	// Facts are about entities, by names such as "node N4" and "partition 3". What was not captured is not there.
	Facts map[string]Facts
	// Findings have every fingerprint once.
	Findings []rules.Finding

	// outcomes says what became of the rules; nil for a picture from a file.
	outcomes map[string]Outcome
	// restarting is true if a node had just started.
	restarting bool
}

// justStarted is how long copies of partitions are on their way after a restart.
const justStarted = 2 * time.Minute

const none = "none"

func (f Facts) add(name, value string) { f[name] = strings.ToValidUTF8(value, "\uFFFD") }

// known adds a fact unless its value is empty: that says nothing of the cluster.
func (f Facts) known(name, value string) {
	if value != "" {
		f.add(name, value)
	}
}

// PictureOf takes the picture of a result.
func PictureOf(r *Result) *Picture {
	p := &Picture{Facts: make(map[string]Facts), Findings: r.Findings, outcomes: make(map[string]Outcome)}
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

func (p *Picture) of(kind string, id any) Facts {
	name := strings.ToValidUTF8(strings.TrimSpace(kind+" "+fmt.Sprint(id)), "\uFFFD")
	if p.Facts[name] == nil {
		p.Facts[name] = make(Facts)
	}
	return p.Facts[name]
}

// byConfiguration is what the cluster can do if every node lives. Where that was observed, nobody misses it.
const byConfiguration = "service by configuration"

// condition says what the cluster can do. What holds by configuration alone is another fact than what was observed.
func (p *Picture) condition(c *condition.Condition) {
	facts, service := p.of("condition", ""), "service"
	if c.Basis == condition.Configuration {
		service = byConfiguration
	}
	if c.Service != condition.UndecidedService {
		facts.add(service, string(c.Service))
	}
	if c.Sound() {
		facts.add("data", string(condition.Safe))
	} else if c.Data != condition.UndecidedData {
		facts.add("data", string(c.Data))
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
	facts := p.of("cluster", "")
	facts.known("name", string(s.ClusterName()))
	if s.Nodes != nil && s.Nodes.Fingerprint != 0 {
		facts.add("fingerprint", s.Nodes.Fingerprint.String())
	}
	if s.Logs != nil && s.Logs.DefaultProvider != nil {
		provider := describeProvider(s.Logs.DefaultProvider)
		facts.add("log provider", provider.Kind.String())
		facts.known("log replication", provider.Replication)
		facts.add("nodeset size", fmt.Sprint(provider.TargetNodesetSize))
	}
	if s.Partitions != nil && s.Partitions.Replication != (cluster.Replication{}) {
		facts.add("partition replication", s.Partitions.Replication.String())
	}
	if used.Nodes != nil && used.Nodes.Document.Complete {
		registered := 0
		for node := range used.Nodes.All() {
			registered += truth(!node.Removed)
		}
		facts.add("nodes", fmt.Sprint(registered))
	}
	if used.Logs != nil && used.Logs.Document.Complete {
		facts.add("logs", fmt.Sprint(used.Logs.Len()))
	}
	if used.Partitions != nil && used.Partitions.Document.Complete {
		facts.add("partitions", fmt.Sprint(used.Partitions.Len()))
	}
	if s.HasNoSchema() {
		facts.add("deployments", "0")
		facts.add("services", "0")
		facts.add("subscriptions", "0")
	}
	if s.Registry != nil && s.Registry.Document.Complete {
		facts.add("deployments", fmt.Sprint(len(s.Registry.Deployments)))
		services := 0
		for _, served := range s.Registry.Serving() {
			services += len(served)
		}
		facts.add("services", fmt.Sprint(services))
		facts.add("subscriptions", fmt.Sprint(len(s.Registry.Subscriptions)))
	}
}

func (p *Picture) nodes(s *snapshots.Snapshot, nodes *snapshots.Nodes, c *condition.Condition) {
	for node := range nodes.All() {
		if node.Removed {
			continue
		}
		facts := p.of("node", node.ID)
		if node.Unreadable {
			continue
		}
		described := describeNode(node, cluster.Active)
		facts.known("name", string(described.Name))
		facts.add("roles", wording.Joined(described.Roles, " "))
		facts.add("location", orNone(described.Location))
		facts.known("storage", string(described.StorageState))
		facts.known("worker", string(described.WorkerState))
		facts.known("metadata", string(described.MetadataState))
		facts.add("release", "unknown") // before 1.6, nodes did not say it
		if !node.Release.IsZero() {
			facts.add("release", node.Release.String())
		}
		facts.known("address", string(described.Address))
		if described.Generation > 0 {
			facts.add("run", fmt.Sprint(described.Generation))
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
	said := make(map[string]Facts)
	var nodes []cluster.NodeID
	for i := range live.Settings {
		setting := &live.Settings[i]
		nodes = append(nodes, setting.Node)
		if slices.Contains(toldElsewhere, setting.Key) {
			continue
		}
		value := setting.Value
		if setting.Key == snapshots.MetadataAddresses && setting.Is(value) { // their order makes no difference
			value = strings.Join(slices.Sorted(slices.Values(setting.Texts())), ", ")
		} else if !setting.Is(value) {
			value += fmt.Sprint(hidden, setting.Hash)
		}
		said[setting.Key] = p.of("setting", setting.Key)
		said[setting.Key].add(setting.Node.String(), value)
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	p.of("cluster", "").add("settings", nodeSet(nodes))
	for _, facts := range said {
		if values := slices.Compact(slices.Sorted(maps.Values(facts))); len(values) == 1 && len(facts) == len(nodes) {
			clear(facts)
			facts.add(ofAll, values[0])
		}
	}
}

// ofAll is the name of a value that a setting has on all nodes.
const ofAll = "value"

// hidden begins what only tells values apart that may have secrets.
const hidden = "\x00"

func orNone(text string) string { return cmp.Or(text, none) }

func (p *Picture) logs(s *snapshots.Snapshot, used *snapshots.Memory) {
	placed := make(map[*snapshots.Placement]string)
	nodes := func(placement *snapshots.Placement) string {
		if placed[placement] == "" {
			placed[placement] = nodeSet(placement.Nodeset)
		}
		return placed[placement]
	}
	for log := range used.Logs.All() {
		facts, tail := p.of("log", log.ID), log.Tail()
		if tail == nil {
			continue
		}
		if point := s.Live.TrimPoint(log); point.Worker != nil {
			facts.add("trimmed", fmt.Sprint(max(point.LSN+1, log.Head().BaseLSN, 1)-1))
		} else if used.Logs.Document.Complete {
			facts.add("start", fmt.Sprint(log.Head().BaseLSN))
		}
		facts.add("state", "open")
		if tail.Kind == snapshots.SealMarker {
			facts.add("state", "sealed")
		}
		for i := range log.Segments {
			if segment := &log.Segments[i]; segment.Placement != nil {
				facts[nodesOfSegment+fmt.Sprint(segment.Index)] = nodes(segment.Placement)
			}
		}
		if tail.Kind != snapshots.SealMarker {
			facts.add("segment", fmt.Sprint(tail.Index))
		}
		if tail.Placement != nil {
			facts.add("nodes", nodes(tail.Placement))
			facts.add("replication", tail.Placement.Replication.String())
		}
	}
}

// nodesOfSegment begins the names of facts that never change, unless somebody edits the metadata.
const nodesOfSegment = "nodes of segment "

func nodeSet(ids []cluster.NodeID) string {
	return orNone(wording.Joined(slices.Compact(slices.Sorted(slices.Values(ids))), " "))
}

func (p *Picture) partitions(s *snapshots.Snapshot, used *snapshots.Memory) {
	for partition := range used.Partitions.All() {
		p.of("partition", partition.ID).add("keys", fmt.Sprintf("%d to %d", partition.Start, partition.End))
	}
	for _, epoch := range s.Epochs {
		facts := p.of("partition", epoch.Partition)
		if epoch.Leader != nil {
			facts.add("leader", epoch.Leader.Node.ID.String())
		}
		if epoch.Current != nil {
			facts.add("replicas", nodeSet(epoch.Current.ReplicaSet))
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
		facts.add("policies", orNone(strings.Join(set, ", ")))
	}
	if s.Live == nil {
		return
	}
	applied, archived := make(map[cluster.PartitionID]cluster.LSN), make(map[cluster.PartitionID]cluster.LSN)
	for _, processor := range s.Live.Processors {
		id := processor.Partition
		applied[id], archived[id] = max(applied[id], processor.Applied), max(archived[id], processor.Archived)
	}
	for id, lsn := range applied {
		p.of("partition", id).add("applied", fmt.Sprint(lsn))
		p.of("partition", id).add("snapshot", fmt.Sprint(archived[id]))
	}
}

// services leaves out what may be a secret: the registry has only the host of an endpoint.
func (p *Picture) services(registry *schema.Registry) {
	if registry == nil {
		return
	}
	for _, deployment := range registry.Deployments {
		facts := p.of("deployment", deployment.ID)
		facts.known("endpoint", deployment.Endpoint.String())
		var services []string
		for _, service := range deployment.Services {
			services = append(services, service.Name.String())
		}
		facts.add("services", orNone(strings.Join(services, " ")))
	}
	for id, services := range registry.Serving() {
		for _, service := range services {
			p.of("service", service.Name).add("deployment", fmt.Sprintf("%s, revision %d", id, service.Revision))
		}
	}
	for _, subscription := range registry.Subscriptions {
		facts := p.of("subscription", subscription.ID)
		if subscription.Service != "" {
			facts.add("handler", subscription.Service.String()+"/"+subscription.Handler.String())
		}
	}
}
