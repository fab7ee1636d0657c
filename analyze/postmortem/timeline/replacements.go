package timeline

import (
	"cmp"
	"maps"
	"net"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// A server that starts on an empty volume creates a cluster with the old name and a new fingerprint.
// But unrelated clusters can share a name too, above all the default "localcluster". This file
// decides which clusters of the input have replaced each other.

// A succession is how one cluster relates to the other clusters of the input.
type succession struct {
	// replacements are the times at which the cluster replaced another or was replaced, in order.
	replacements []*discontinuity
	// hasNamesake is true if another cluster has the same name, and the input does not show whether
	// one of the two replaced the other.
	hasNamesake bool
	// succeededAt is the latest time at which a cluster of the same name was first seen, or 0.
	succeededAt Time
}

// A presence is when and on which nodes the input shows a cluster.
type presence struct {
	*clusterInputs
	// sightings are the dated captures that identify the cluster, and a sample without a name for
	// the beginning and for the end of each server log.
	sightings []*Sample
	// spans has the time from the first to the last of those captures, and the time of each log.
	spans []Interval
	// servers has the serverKey of each node that the cluster ever had. lastServers has those in its
	// last capture or, without a capture, those that wrote its logs.
	servers     map[string]bool
	lastServers []string
}

// serverKey returns a key that is equal for nodes with the same name and the same address, in
// captures and in server logs.
func serverKey(name, address string) string {
	endpoint, _ := cluster.ParseEndpoint(address)
	return name + "\x00" + net.JoinHostPort(endpoint.Host, endpoint.Port)
}

// serverKeysOf returns the serverKey of each node of s that is not removed.
func serverKeysOf(s *snapshots.Snapshot) []string {
	nodes := s.Nodes.Registered(func(node *snapshots.Node) bool { return node.Name != "" })
	return lists.Map(nodes, func(node *snapshots.Node) string {
		return serverKey(string(node.Name), string(node.Address))
	})
}

// newPresence returns the presence of c. If only server logs show the cluster, it also sets c.Name.
func newPresence(c *clusterInputs) *presence {
	p := &presence{clusterInputs: c, servers: make(map[string]bool)}
	var captured Window
	for _, s := range slices.SortedFunc(slices.Values(c.samples), compareSamples) {
		for _, key := range s.servers {
			p.servers[key], p.lastServers = true, s.servers
		}
		if s.isDated() && s.stamp.Identity != (statediff.Identity{}) {
			p.sightings = append(p.sightings, s)
			captured = captured.including(s.taken.Earliest, s.taken.Latest)
		}
	}
	if captured.isBounded() {
		p.spans = append(p.spans, captured.interval())
	}
	logged := &content{stamp: statediff.Stamp{Identity: c.Identity}}
	for _, log := range c.logs {
		span := Interval{From: log.FirstTime, To: log.LastTime}
		for i, join := range log.Joins() {
			if i == 0 { // earlier lines may be from a process of another cluster
				span.From = join.Time
			}
			c.Name, p.servers[serverKey(join.Name, join.Address)] = cmp.Or(c.Name, join.Cluster), true
		}
		p.spans = append(p.spans, span)
		p.sightings = append(p.sightings,
			&Sample{content: logged, taken: exactly(span.From)}, &Sample{content: logged, taken: exactly(span.To)})
	}
	p.spans = sortAndMerge(p.spans)
	if p.lastServers == nil {
		p.lastServers = slices.Collect(maps.Keys(p.servers))
	}
	return p
}

// startTime returns when the cluster was first seen, or 0 if its input has no time.
func (p *presence) startTime() Time {
	if len(p.spans) == 0 {
		return 0
	}
	return p.spans[0].From
}

// hasServersOf reports whether p has all the last nodes of earlier, with the same names and addresses.
// Some of them are not enough: if one node of three starts on an empty volume and creates a cluster of
// its own, the other two go on serving the old one.
func (p *presence) hasServersOf(earlier *presence) bool {
	return len(earlier.lastServers) > 0 && lists.All(earlier.lastServers, func(key string) bool { return p.servers[key] })
}

// overlaps reports whether p and other are different clusters that may have run at the same time.
func (p *presence) overlaps(other *presence) bool {
	return p != other && slices.ContainsFunc(p.spans, func(span Interval) bool {
		return firstOverlap(other.spans, span) != nil
	})
}

// maxNamesakes limits the clusters of one name that are compared with each other.
const maxNamesakes = 1 << 8

// relateClusters sets the succession of each cluster. One cluster has replaced another if it
// continues a series of captures with dated names. It also has if the two have the same name and
// the same nodes, and never ran at the same time.
func relateClusters(clusters clusterList) {
	if len(clusters) < 2 {
		return
	}
	all := lists.Map(clusters, newPresence)
	owner := make(map[*Sample]*clusterInputs)
	for _, p := range all {
		for _, s := range p.sightings {
			owner[s] = p.clusterInputs
		}
	}
	inDatedSeries := lists.Filter(sightingsOf(all), func(s *Sample) bool { return s.pattern != "" })
	series := lists.GroupBy(inDatedSeries, func(s *Sample) string { return s.pattern })
	identified := lists.Filter(all, func(p *presence) bool { return p.Name != "" && p.Fingerprint != "" })
	slices.SortStableFunc(identified, compareStartTimes)
	byName := lists.GroupBy(identified, func(p *presence) string { return p.Name })
	for _, namesakes := range byName {
		rest := lists.Filter(namesakes, func(p *presence) bool { return p.startTime() != 0 })
		for len(rest) > 1 && len(namesakes) <= maxNamesakes {
			var same []*presence
			same, rest = lists.Split(rest, func(p *presence) bool { return p == rest[0] || p.hasServersOf(rest[0]) })
			if !slices.ContainsFunc(same, func(p *presence) bool { return slices.ContainsFunc(same, p.overlaps) }) {
				series = append(series, sightingsOf(same))
			}
		}
	}
	addReplacements(series, owner)
	for _, namesakes := range byName {
		markNamesakes(namesakes)
	}
}

// sightingsOf returns the sightings of all clusters, in the order of time.
func sightingsOf(clusters []*presence) []*Sample {
	sightings := slices.Concat(lists.Map(clusters, func(p *presence) []*Sample { return p.sightings })...)
	slices.SortStableFunc(sightings, compareSamples)
	return sightings
}

// markNamesakes sets hasNamesake and succeededAt in clusters, which all have the same name, and are
// sorted by their start.
func markNamesakes(clusters []*presence) {
	isUnexplained := len(clusters) > 1 &&
		slices.ContainsFunc(clusters, func(p *presence) bool { return len(p.replacements) == 0 })
	newest := clusters[len(clusters)-1].startTime()
	for _, p := range clusters {
		p.hasNamesake = isUnexplained
		if p.startTime() < newest {
			p.succeededAt = newest
		}
	}
}

// addReplacements adds a replacement to both clusters wherever one of allSeries goes on with another
// cluster. Each series is in the order of time, and owner has the cluster of each sample. If several
// series show the same replacement, the one that dates it most exactly counts.
func addReplacements(allSeries [][]*Sample, owner map[*Sample]*clusterInputs) {
	found := make(map[[2]*clusterInputs][]*discontinuity)
	for _, series := range allSeries {
		inOtherSeries := maps.Clone(found)
		departures := make(map[*clusterInputs]*discontinuity)
		for i := 1; i < len(series); i++ {
			before, after := series[i-1], series[i]
			continuity := statediff.Relate(before.stamp, after.stamp)
			if !continuity.IsOtherCluster() {
				continue
			}
			old, successor := owner[before], owner[after]
			key := [2]*clusterInputs{old, successor}
			when := between(before.taken, after.taken)
			isSame := func(d *discontinuity) bool { return d.when.interval().overlaps(when.interval()) }
			d := lists.FindFirst(inOtherSeries[key], isSame)
			if d == nil {
				d = &discontinuity{Continuity: continuity, capture: after.name, when: when}
				found[key] = append(found[key], d)
				old.replacements = append(old.replacements, d)
				successor.replacements = append(successor.replacements, d)
			} else if when.length() < d.when.length() { // this series dates it more exactly
				d.when = when
			}
			departures[old] = d
			if departure := departures[successor]; departure != nil {
				d.undoes = departure
				clear(departures)
			}
		}
	}
	for pair := range found {
		for _, c := range pair {
			slices.SortStableFunc(c.replacements, func(a, b *discontinuity) int {
				return cmp.Compare(a.when.Latest, b.when.Latest)
			})
		}
	}
}
