package timeline

import (
	"cmp"
	"maps"
	"net"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// A server that starts on an empty volume creates a cluster with the old name and a new fingerprint.
// But unrelated clusters can share a name too, above all the default "localcluster". This file
// decides which clusters of the input have replaced each other.

// A succession describes whether one cluster replaced other clusters of the input, or was replaced
// by them.
type succession struct {
	// replacements are the times at which the cluster replaced another or was replaced, in order.
	replacements []*discontinuity
	// hasNamesake is true if several clusters have this name, and for at least one of them the input
	// does not show that it replaced another or was replaced.
	hasNamesake bool
	// succeededAt is the time at which the newest cluster of the same name was first seen, or 0 if
	// this cluster is the newest. If this cluster was certainly replaced and did not return, it is
	// endOfTime instead, so that clock skew between the nodes cannot hide the replacement.
	succeededAt Time
}

// A presence records at which times, and on which servers, the input shows one cluster.
type presence struct {
	*clusterInputs
	// stays has one element for all dated captures together, and one for each server log.
	stays []stay
	// servers contains the serverKey of each node that the cluster ever had. lastServers lists the
	// keys of the nodes in its last capture or, without a capture, of the nodes that wrote its logs.
	servers     map[string]bool
	lastServers []string
	// unnamed is the number of further nodes, which the server logs mention only by their ids. It is 0
	// if lastServers comes from a capture.
	unnamed int
	// foundedAt is when the cluster was created, or 0 if the logs do not show that.
	foundedAt Time
}

// A stay is a period during which one source shows that a cluster existed. The source is either all
// dated captures of the cluster, or one server log.
type stay struct {
	// first and last mark the two ends of the period. For a server log, they are placeholder samples
	// without a name, which contain only a time and the identity of the cluster.
	first, last sighting
	// server is the serverKey of the writer of a log. It is "" if that is unknown, and for captures.
	server string
	// dates extends from the earliest possible time of the first capture to the latest possible time
	// of the last. It is set only if the time of one of the two is uncertain by about a minute or
	// more, as with a name without seconds.
	dates Window
	// isRough is true if the period is unreliable. Either the names of the captures lack a time zone,
	// so that the real times may be hours away, or they all state the same minute, hour or day.
	isRough bool
}

// A sighting is evidence that a cluster existed at some time: a capture, or one end of a server
// log.
type sighting struct {
	*Sample
	cluster *clusterInputs
}

func (s stay) interval() Interval {
	return Interval{From: s.first.taken.Earliest, To: s.last.taken.Latest}
}

// conflictsWith reports whether two stays of different clusters overlap in time, so that neither
// cluster can have replaced the other. The logs of two different servers never conflict, because
// their clocks may differ, and because servers move to a new cluster one by one.
func (s stay) conflictsWith(other stay) bool {
	if s.first.cluster == other.first.cluster || s.server != other.server && s.server != "" && other.server != "" {
		return false
	}
	if s.dates.isBounded() && other.dates.isBounded() { // as when both clusters are exported every day
		return s.dates.interval().overlaps(other.dates.interval())
	}
	return s.interval().overlaps(other.interval())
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

// newPresence collects from the captures and server logs of c when, and on which servers, that
// cluster ran. If c.Name is empty, it also sets it to the cluster name in the server logs.
func newPresence(c *clusterInputs) *presence {
	p := &presence{clusterInputs: c, servers: make(map[string]bool)}
	for _, s := range slices.SortedFunc(slices.Values(c.samples), compareSamples) {
		for _, key := range s.servers {
			p.servers[key], p.lastServers = true, s.servers
		}
	}
	p.addCaptures()
	mentioned, joined := make(map[cluster.NodeID]bool), make(map[cluster.NodeID]bool)
	for _, log := range c.logs {
		p.addLog(log)
		for i := range log.Messages {
			m := &log.Messages[i]
			if m.Kind == serverlog.JoinedCluster {
				mentioned[m.Process.Node.ID], joined[m.Process.Node.ID] = true, true
			}
			for _, id := range append([]cluster.NodeID{m.Peer.ID}, m.Nodes...) {
				mentioned[id] = true
			}
		}
	}
	delete(mentioned, 0)
	if p.lastServers == nil {
		p.lastServers = slices.Sorted(maps.Keys(p.servers))
		p.unnamed = max(0, len(mentioned)-max(len(joined), len(p.servers)))
	}
	slices.SortStableFunc(p.stays, func(a, b stay) int { return compareSightings(a.first, b.first) })
	return p
}

// datedCaptures returns the captures that have a time and identify the cluster.
func (c *clusterInputs) datedCaptures() []sighting {
	samples := lists.Filter(c.samples, func(s *Sample) bool { return s.isDated() && s.stamp.Identity != (statediff.Identity{}) })
	return lists.Map(samples, func(s *Sample) sighting { return sighting{s, c} })
}

// addCaptures adds one stay for all dated captures of the cluster, if there are any. The stay
// covers only the time in which the cluster certainly existed. For exports named 2027-01-03 and
// 2027-01-04, that is the midnight between the two days. If there is no such time, the stay covers
// the time at which the first capture may have been taken.
func (p *presence) addCaptures() {
	captures := p.datedCaptures()
	if len(captures) == 0 {
		return
	}
	first := slices.MinFunc(captures, func(a, b sighting) int { return cmp.Compare(a.taken.Latest, b.taken.Latest) })
	last := slices.MaxFunc(captures, compareSightings)
	s := stay{first: first, last: first, isRough: first.mayBeLocal || last.mayBeLocal}
	if first.taken.length() >= minute-second || last.taken.length() >= minute-second {
		s.dates = Window{first.taken.Earliest, last.taken.Latest}
	}
	if from, to := first.taken.Latest, last.taken.Earliest; from <= to {
		s.first.Sample, s.last.Sample = new(*first.Sample), new(*last.Sample)
		s.first.taken, s.last.taken = exactly(from), exactly(to)
	} else if s.dates.isBounded() {
		s.isRough = true
	}
	p.stays = append(p.stays, s)
}

// addLog adds a stay for the given server log. From the messages in which the server joined the
// cluster, it also records the server in p.servers, and sets p.foundedAt and a missing p.Name. If
// the log has no such message, the names and the address come from the server's join of its next
// cluster, if that is known.
func (p *presence) addLog(log *serverlog.Log) {
	from, server, joins := log.FirstTime, "", log.Joins()
	if len(joins) > 0 { // earlier lines may be from a process of another cluster
		from = joins[0].Time
	} else if next := log.Precedes; next != nil && next.Name != "" { // name and address stay the same
		joins = []serverlog.Join{{Cluster: next.Cluster, Name: next.Name, Address: next.Address}}
	}
	for _, join := range joins {
		server = serverKey(join.Name, join.Address)
		p.Name, p.servers[server] = cmp.Or(p.Name, join.Cluster), true
		if join.IsFounding {
			p.foundedAt = join.Time
		}
	}
	logged := &content{stamp: statediff.Stamp{Identity: p.Identity}}
	at := func(t Time) sighting { return sighting{&Sample{content: logged, taken: exactly(t)}, p.clusterInputs} }
	p.stays = append(p.stays, stay{first: at(from), last: at(log.LastTime), server: server})
}

func compareSightings(a, b sighting) int { return compareSamples(a.Sample, b.Sample) }

// startTime returns when the cluster was first seen, or 0 if its input has no time.
func (p *presence) startTime() Time {
	if len(p.stays) == 0 {
		return 0
	}
	return p.stays[0].interval().From
}

// hasServers reports whether each of the given nodes belonged to the cluster at some time. keys are
// results of serverKey.
func (p *presence) hasServers(keys []string) bool {
	return lists.All(keys, func(key string) bool { return p.servers[key] })
}

// hasServersOf reports whether p contains all nodes that an earlier cluster had at its end, with
// the same names and addresses. If some of these nodes are known only by their ids, because their
// logs are missing, p must also have at least as many nodes in total.
//
// Sharing only some nodes is not enough for a replacement: if one node of three starts on an empty
// volume and creates a cluster of its own, the other two keep serving the old one.
func (p *presence) hasServersOf(earlier *presence) bool {
	return len(earlier.lastServers) > 0 && p.hasServers(earlier.lastServers) &&
		len(p.servers)+p.unnamed >= len(earlier.lastServers)+earlier.unnamed
}

// inSuccession takes clusters that have the same nodes, and returns the beginnings and ends of all
// their stays in the order of time. It returns nil if two of the clusters may have run at the same
// time, or if there are more than maxComparedStays stays.
//
// If one server has written a log in each of the clusters, its clock decides the order. The logs of
// the other servers and the roughly dated captures (see stay.isRough) are then left out, because
// they could confuse that order.
func inSuccession(clusters []*presence) (series []sighting) {
	stays := slices.Concat(lists.Map(clusters, func(p *presence) []stay { return p.stays })...)
	if len(stays) > maxComparedStays {
		return nil
	}
	clock := "" // the serverKey of the server that has a log in every cluster
	for _, s := range clusters[0].stays {
		hasLog := func(p *presence) bool {
			return slices.ContainsFunc(p.stays, func(other stay) bool { return other.server == s.server })
		}
		if clock == "" && lists.All(clusters, hasLog) {
			clock = s.server
		}
	}
	stays = lists.Filter(stays, func(s stay) bool { return clock == "" || !s.isRough })
	for _, s := range stays {
		if slices.ContainsFunc(stays, s.conflictsWith) {
			return nil
		}
		if clock == "" || s.server == "" || s.server == clock {
			series = append(series, s.first, s.last)
		}
	}
	slices.SortStableFunc(series, compareSightings)
	return series
}

// These limits bound the search for replacements among clusters of the same name. It is skipped if
// more than maxNamesakes clusters share the name, or if the clusters to compare have more than
// maxComparedStays stays in total.
const (
	maxNamesakes     = 1 << 8
	maxComparedStays = 1 << 12
)

// relateClusters determines which clusters have replaced each other, and sets the succession of
// each. A cluster has replaced another if its captures continue a series of the other's captures,
// whose names differ only in their dates. It has also replaced another if the two have the same
// name and the same nodes, and never ran at the same time.
func relateClusters(clusters clusterList) {
	if len(clusters) < 2 {
		return
	}
	all := lists.Map(clusters, newPresence)
	captures := slices.Concat(lists.Map(clusters, (*clusterInputs).datedCaptures)...)
	captures = lists.Filter(captures, func(s sighting) bool { return s.pattern != "" })
	slices.SortStableFunc(captures, compareSightings)
	series := lists.GroupBy(captures, func(s sighting) string { return s.pattern })
	identified := lists.Filter(all, func(p *presence) bool { return p.Name != "" && p.Fingerprint != "" })
	slices.SortStableFunc(identified, compareStartTimes)
	byName := lists.GroupBy(identified, func(p *presence) string { return p.Name })
	for _, namesakes := range byName {
		rest := lists.Filter(namesakes, func(p *presence) bool { return p.startTime() != 0 })
		for len(rest) > 1 && len(namesakes) <= maxNamesakes {
			same, others := []*presence{rest[0]}, []*presence(nil)
			for _, p := range rest[1:] {
				if p.hasServersOf(same[len(same)-1]) {
					same = append(same, p)
				} else {
					others = append(others, p)
				}
			}
			series, rest = append(series, inSuccession(same)), others
		}
	}
	addReplacements(series)
	for _, namesakes := range byName {
		markNamesakes(namesakes)
	}
}

// markNamesakes sets hasNamesake and succeededAt in the given clusters. They must all have the same
// name, and be sorted by their start. Call it after addReplacements.
func markNamesakes(clusters []*presence) {
	isUnexplained := len(clusters) > 1 &&
		slices.ContainsFunc(clusters, func(p *presence) bool { return len(p.replacements) == 0 })
	newest := clusters[len(clusters)-1].startTime()
	for _, p := range clusters {
		p.hasNamesake = isUnexplained
		if p.startTime() < newest {
			p.succeededAt = newest
		}
		if n := len(p.replacements); n > 0 && p.replacements[n-1].replaced == p.clusterInputs {
			p.succeededAt = endOfTime
		}
	}
}

// addReplacements records a replacement wherever two consecutive sightings in one of the given
// series show different clusters. It adds the replacement to both clusters. Each series must be in
// the order of time. If several series show the same replacement, it is recorded once, with the
// most exact time.
func addReplacements(allSeries [][]sighting) {
	found := make(map[[2]*clusterInputs][]*discontinuity)
	for _, series := range allSeries {
		inOtherSeries := maps.Clone(found)
		isSeen := make(map[[2]*clusterInputs]bool)
		departures := make(map[*clusterInputs]*discontinuity)
		for i := 1; i < len(series); i++ {
			before, after := series[i-1], series[i]
			continuity := statediff.Relate(before.stamp, after.stamp)
			if !continuity.IsOtherCluster() {
				continue
			}
			old, successor := before.cluster, after.cluster
			key := [2]*clusterInputs{old, successor}
			when := between(before.taken, after.taken)
			// Two series can disagree about the time, as when the names of one are in local time. So if
			// the other series show only one such replacement, the first in this series is the same one.
			isOnlyOne := len(inOtherSeries[key]) == 1 && !isSeen[key]
			isSeen[key] = true
			d := lists.FindFirst(inOtherSeries[key], func(d *discontinuity) bool {
				return isOnlyOne || d.when.interval().overlaps(when.interval())
			})
			if d == nil {
				d = &discontinuity{Continuity: continuity, capture: after.name, when: when, replaced: old}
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
