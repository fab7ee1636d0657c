package condition

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"restate-lint/internal/wording"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/worlds"
)

// remembered are the metadata documents that servers keep in memory, with the tables that show them.
var remembered = []struct {
	kind        snapshots.Kind
	name, table string
}{
	{snapshots.NodesConfig, "list of nodes", "nodes"}, {snapshots.BifrostConfig, "log metadata", "logs"}, {snapshots.PartitionTable, "partition table", "partitions"},
}

// headline says what does not work, what is wrong with nodes, what the next failure would do, and what is wrong with the data.
func (j *judge) headline() string {
	var sentences []string
	if len(j.now.expected) > 0 {
		sentences = append(sentences, j.Nodes[0].String()+" made a cluster of its own: no other node joined it.")
	}
	sentences, unreadable := append(sentences, j.trouble()), false
	for _, d := range remembered {
		if j.Unreadable(d.kind) {
			sentences, unreadable = append(sentences, "No server can read the "+d.name+" in the metadata store. All use the older one in their memory."), true
		}
	}
	sentences = append(sentences, j.aboutSilent()...)
	if nodes, partitions := j.unready(); len(nodes) > 0 {
		sentences = append(sentences, wording.Sentence(wording.Numbered("partition", partitions))+wording.Agree(len(partitions), " has", " have")+" no copy on "+wording.And(j.names(nodes))+" yet.")
	}
	sentences = append(sentences, j.aboutWeak()...)
	if cut := j.Cluster.Names(j.cutSequencers()); len(cut) > 0 {
		sentences = append(sentences, wording.Say(cut, "does", "do")+" not reach enough log servers.")
	}
	if j.now.Service == Degraded || j.now.Service == Working && !j.onDisk() {
		reserve := j.aboutReserve(unreadable)
		if len(reserve) == 1 && strings.Join(sentences, "") == "" {
			j.now.Topic = j.topic()
		}
		sentences = append(sentences, reserve...)
	}
	switch {
	case j.now.Data == Lost:
		sentences = append(sentences, "Records are lost.")
	case len(j.losses.nodes) > 0:
		sentences = append(sentences, "Some records have fewer copies than configured: "+wording.Say(j.names(j.losses.nodes), "has none.", "have none."))
	case len(j.losses.gaps) > 0:
		sentences = append(sentences, wording.Sentence(wording.Numbered("partition", j.losses.gaps))+wording.Agree(len(j.losses.gaps), " has", " have")+" no usable snapshot.")
	}
	return cmp.Or(strings.TrimSpace(strings.Join(sentences, " ")), "Every log and partition works.")
}

// topic is that of a headline about the reserve alone.
func (j *judge) topic() Topic {
	switch {
	case j.now.spare:
		return AnyNode
	case len(j.Cluster.Registered(every)) == 1 && len(j.now.critical) > 0 && len(j.now.Weak) == 0:
		return SingleNode
	}
	return ""
}

// aboutSilent says which nodes do not answer, and what is known of them.
func (j *judge) aboutSilent() (sentences []string) {
	dead := make(nodeSet)
	silent := make(nodeSet)
	emptied := make(nodeSet)
	quiet := make(nodeSet)
	away := make(nodeSet)
	for id := range j.missed() {
		switch node := j.Node(id); {
		case j.now.IsWeak(id): // said below
		case node.Storage == cluster.StorageDataLoss:
			emptied[id] = true
		case node.Runs == worlds.Yes: // somebody asks what happens without it
			silent[id] = true
		case node.Runs == worlds.Unknown:
			away[id] = true
		case j.unanswered(node):
			quiet[id] = true
		default:
			dead[id] = true
		}
	}
	for _, state := range []struct {
		nodes     nodeSet
		one, many string
	}{
		{dead, "is dead.", "are dead."}, {silent, "is silent.", "are silent."}, {emptied, "is without its log data.", "are without their log data."}, {quiet, "does not answer.", "do not answer."},
		{away, "does not answer: it is down, or the network to it is cut.", "do not answer: they are down, or the network to them is cut."},
	} {
		if zone := j.zoneOf(state.nodes); zone != "" {
			sentences = append(sentences, "All nodes of zone "+zone+" "+state.many)
		} else if len(state.nodes) > 0 {
			sentences = append(sentences, wording.Say(j.names(state.nodes), state.one, state.many))
		}
	}
	return sentences
}

// aboutWeak says what is wrong with nodes that run.
func (j *judge) aboutWeak() (sentences []string) {
	for _, known := range faults {
		nodes := j.weakWith(known.fault)
		if len(nodes) == 0 {
			continue
		}
		if known.fault == CutOff {
			sentences = append(sentences, j.cut(), "All of them run.")
			continue
		}
		if node := j.Node(first(nodes)); known.fault == Clock && len(nodes) == 1 && node.Ahead > 0 {
			sentences = append(sentences, fmt.Sprintf("The clock of %v is at least %d s ahead: the others take it for dead.", node.Node, node.Ahead/time.Second))
			continue
		}
		says := wording.Agree(len(nodes), known.one, known.many)
		if known.fault == Unreached {
			ends := j.misses(first(nodes))
			if len(ends) == 0 && j.Node(first(nodes)).Shaky && j.Manifest != nil && j.Manifest.Node != 0 { // only restatectl missed it, beside that node
				ends = []cluster.NodeID{j.Manifest.Node}
			}
			switch {
			case len(ends) != 1:
			case len(nodes) == 2 && nodes[ends[0]]:
				says = "cannot connect to each other"
			case len(nodes) == 1 && !nodes[ends[0]]:
				says = "runs, but " + j.Cluster.Names(ends)[0] + " does not reach it"
			}
		}
		sentences = append(sentences, wording.And(j.names(nodes))+" "+says+".")
	}
	return sentences
}

// cut says where the network is cut, if some nodes run on each side.
func (j *judge) cut() string {
	var groups []string
	for _, group := range j.groups() {
		groups = append(groups, wording.And(j.Cluster.Names(group)))
	}
	if len(groups) == 2 {
		return groups[1] + wording.Agree(len(j.groups()[1]), " is", " are") + " cut off from " + groups[0] + "."
	}
	return "These groups are cut off from each other: " + strings.Join(groups, "; ") + "."
}

// aboutReserve says what the next failure would do.
func (j *judge) aboutReserve(unreadable bool) (sentences []string) {
	reserve, whole := "Any one node can be lost.", "Every living node is needed."
	if j.now.Basis == Configuration {
		reserve, whole = "Any one node can be lost while all others live.", "Every node is needed."
	}
	if j.mayMissStore() {
		reserve = "Any one node can be lost while all others reach the metadata store."
	}
	all := j.Cluster.Registered(every)
	if len(all) == 1 {
		whole = "It is a single node."
	} else if members := j.Cluster.Registered((*snapshots.Node).IsMetadataMember); len(members) == 1 && j.now.critical[members[0].ID] {
		sentences = append(sentences, members[0].String()+" is the only metadata server.")
	}
	ingress := j.living(func(n *snapshots.Node) bool { return n.Has(cluster.RoleHTTPIngress) })
	if len(all) > 1 && len(ingress) == 1 && j.now.critical[ingress[0].Node] {
		sentences = append(sentences, "Only "+j.Cluster.Get(ingress[0].Node).String()+" accepts requests.")
	}
	switch len(j.now.critical) {
	case 0:
		switch zone := j.neededZone(); {
		case j.now.Data != Safe && j.now.Data != UndecidedData || unreadable || j.no((*worlds.World).Places):
		case j.now.unplaced, j.now.Basis == Observed && (j.Live == nil || len(j.Live.Processors) == 0):
			sentences = append(sentences, "The capture does not show how the partitions are.")
		case len(j.losses.away) > 0:
			away := j.Cluster.Names(slices.Sorted(maps.Keys(j.losses.away)))
			sentences = append(sentences, wording.Say(away, "may have lost records.", "may have lost records."))
		default:
			j.now.spare = true
			if zone != "" {
				reserve = strings.TrimSuffix(reserve, ".") + ", but not the whole zone " + zone + "."
			}
			sentences = append(sentences, reserve)
		}
	case len(j.living(every)):
		if len(j.now.Weak) > 0 {
			whole = wording.And(j.names(j.now.critical)) + " must keep running."
		}
		sentences = append(sentences, whole)
	default:
		sentences = append(sentences, "If "+wording.Or(j.names(j.now.critical))+" stops, a part of the cluster stops.")
	}
	return sentences
}

// mayMissStore reports whether the metadata is kept outside the cluster, and nobody asked each living node whether it gets there. One that does not takes over
// nothing.
func (j *judge) mayMissStore() bool {
	return j.now.Metadata.Members == 0 && slices.ContainsFunc(j.living(every), func(m cluster.Member) bool { return !j.Manifest.AskedStore(m.Node) })
}

// neededZone is a zone whose loss stops a part of the cluster, though the cluster has others; empty where there is none.
func (j *judge) neededZone() string {
	zones := make(map[cluster.Location][]cluster.NodeID)
	for _, member := range j.living(every) {
		if zone, located := member.Location.Domain(cluster.ZoneScope); located {
			zones[zone] = append(zones[zone], member.Node)
		}
	}
	if len(zones) < 2 || len(zones) > mostZones || j.named {
		return ""
	}
	for _, zone := range slices.SortedFunc(maps.Keys(zones), cluster.Location.Compare) {
		if j.fails(j.worlds.Without(zones[zone]...)) {
			return zone.String()
		}
	}
	return ""
}

// mostZones bounds the zones that are tried.
const mostZones = 16

// trouble says what does not work: logs before partitions, unless more of those stop.
func (j *judge) trouble() string {
	logs, partitions := j.now.Logs, j.now.Partitions
	switch {
	case j.now.Basis == OneWitness:
		return j.troubleHere()
	case len(logs.Stopped) > 0 && len(logs.Stopped) >= len(partitions.Stopped):
		return j.silentLogs()
	case len(partitions.Stopped) > 0 && !j.ReadsSchema(j.Release()):
		return fmt.Sprintf("%d of %d partitions cannot answer: Restate %v cannot read the service registry.", len(partitions.Stopped), partitions.Total, j.Release())
	case len(partitions.Stopped) > 0 && j.no((*worlds.World).Serves) && len(j.living(every)) > 0:
		return "No request comes in: no node that accepts them is up."
	case len(partitions.Stopped) > 0:
		return fmt.Sprintf("%d of %d partitions cannot answer%s.", len(partitions.Stopped), partitions.Total, j.because(partitions.Stopped))
	case j.now.Metadata.State == Stopped && j.Manifest.StoreSilent() && j.now.Metadata.Members == 0:
		if store := j.store(); store != "" {
			return "All partitions answer. But the metadata store (" + store + ") does not: no node can restart, and nothing can be changed."
		}
		return "The metadata store did not answer: nothing in the cluster can be changed. Nodes may be down that the others still take for alive."
	case j.now.Metadata.State == Stopped:
		return "The metadata store has no majority: nothing in the cluster can be changed."
	case j.now.Metadata.State == Undecided:
		return "The capture does not show whether the metadata store has a majority."
	case len(j.absent()) > 0:
		return "The log data of " + wording.And(j.names(j.absent())) + " is missing here. Nobody can tell whether it is intact."
	case j.now.Service == UndecidedService && j.now.Unseen && len(j.now.Logs.Undecided)+len(j.now.Partitions.Undecided) == 0:
		return "The capture does not show how the partitions are."
	case j.now.Service == UndecidedService:
		return "The capture does not show whether every log and partition works."
	case j.no((*worlds.World).Places):
		return "There are too few log servers for the log replication. Logs can stop at any time."
	case len(j.sealed()) > 0:
		return fmt.Sprintf("%d of %d logs are sealed. The next write reopens them.", len(j.sealed()), logs.Total)
	case j.onDisk():
		j.now.Topic = OnlyDisks
		return "These are data directories. If the cluster is down, start all its nodes."
	case j.now.Basis == Configuration:
		return "This capture cannot tell which nodes are up."
	}
	return ""
}

// because is what keeps all these partitions from answering, behind a colon; empty where that is no single thing but their nodes.
func (j *judge) because(stopped []cluster.PartitionID) string {
	switch {
	case !slices.ContainsFunc(stopped, func(id cluster.PartitionID) bool { return !j.frozen(id) }):
		return ": leader election is frozen"
	case j.foreignSnapshots() && !slices.ContainsFunc(stopped, func(id cluster.PartitionID) bool { return !j.Place(id).Stuck }):
		return ": the snapshots belong to another cluster"
	}
	return ""
}

// troubleHere says what the nodes that answer cannot do. Others may do it, behind a cut.
func (j *judge) troubleHere() string {
	logs, partitions := j.stops(j.worlds[:1])
	switch {
	case len(partitions) > 0:
		return fmt.Sprintf("%d of %d partitions cannot answer here.", len(partitions), j.now.Partitions.Total)
	case len(logs) > 0:
		return fmt.Sprintf("%d of %d logs cannot be written from here.", len(logs), j.now.Logs.Total)
	}
	return "The metadata store has no majority here."
}

// silentLogs says how many logs cannot be written, and why if no node is missing.
func (j *judge) silentLogs() string {
	text := fmt.Sprintf("%d of %d logs cannot be written.", len(j.now.Logs.Stopped), j.now.Logs.Total)
	if len(j.now.Logs.Stopped) == j.now.Logs.Total && j.now.Logs.Total > 1 {
		text = "No log can be written."
	}
	if j.no((*worlds.World).Places) && len(j.missed()) == 0 {
		copies, servers := j.Snapshot.Logs.DefaultProvider.Replication.Copies(), len(j.living((*snapshots.Node).MayTakeSegments))
		if copies > servers {
			text += fmt.Sprintf(" Replication needs %d nodes, there %s %d.", copies, wording.Agree(servers, "is", "are"), servers)
		}
	}
	return text
}

// sorted are nodes in ascending order.
func sorted(nodes nodeSet) []cluster.NodeID { return slices.Sorted(maps.Keys(nodes)) }

// names are how a sentence names nodes.
func (j *judge) names(nodes nodeSet) []string {
	return j.Cluster.Names(sorted(nodes))
}
