package sim

import (
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
)

// These constants limit how far the clock of a node may be ahead of its peers' clocks. The peers
// consider such a node dead, but can still use its log server. That works reliably up to
// maxHarmlessClockLead, and no longer works beyond maxTolerableClockLead.
//
// Measured with Restate 1.8.1: a clock that was 5 s ahead or 10 minutes behind did no harm. At 8 s
// ahead, some partitions stopped once another node was down. At 40 s ahead, all partitions stopped.
const (
	maxHarmlessClockLead  = 6 * time.Second
	maxTolerableClockLead = 10 * time.Second
)

// detectClockSkew sets Node.ClockSkewed for each node that its peers consider dead although they
// can connect to it, which is the symptom of a wrong clock. It then estimates how far that clock is
// ahead, and adjusts the links between the node and its peers:
//   - Up to maxHarmlessClockLead, the links count as working.
//   - Up to maxTolerableClockLead, or if there is no estimate, they count as Unknown.
//   - Beyond that, the peers still consider the node dead.
func (e *ClusterEvidence) detectClockSkew() {
	for i := range e.links {
		e.NodeStates[i].ClockSkewed = e.showsClockSkew(i)
	}
	for i := range e.links {
		node := &e.NodeStates[i]
		if !node.ClockSkewed {
			continue
		}
		lead, known := e.estimateClockLead(node.ID)
		if known && lead >= time.Second {
			node.ClockLead = lead
		}
		node.ClockOffsetSeen = e.showsClockOffset(node.ID)
		if lead <= maxTolerableClockLead {
			harmless := known && lead <= maxHarmlessClockLead
			e.restoreSkewedLinks(i, harmless)
		}
	}
}

// restoreSkewedLinks undoes the effect of a wrong clock on e.links. skewed is the index of the node
// with that clock. Wherever a connection to or from that node works, it records that the target of
// the connection is considered alive. If harmless is false, the skew may still disturb requests, so
// it also changes the state of the connection to Unknown.
func (e *ClusterEvidence) restoreSkewedLinks(skewed int, harmless bool) {
	for peer := range e.links {
		if peer == skewed {
			continue
		}
		for _, pair := range []nodePair{{peer, skewed}, {skewed, peer}} {
			forward := &e.links[pair.from][pair.to]
			// the peer was not queried; its verdict was copied from others
			inferredFromGossip := pair.to == skewed && *forward == link{canConnect: Unknown, considersAlive: No}
			if forward.canConnect != Yes && !inferredFromGossip {
				continue
			}
			forward.considersAlive = Yes
			if !harmless {
				forward.canConnect = Unknown
				e.uncertainLinks[pair] = linkDoubt{ruleClockSkew, skewed}
			}
		}
	}
}

// showsClockSkew reports whether gossip suggests that the node at index i has a wrong clock. Two
// conditions must hold:
//   - Some peer can connect to the node but considers it dead, and no peer that can connect
//     considers it alive. A peer that has just started may consider it alive, because the view of
//     such a peer is only assumed (see inferUnobservedLinks).
//   - The node can connect to such a peer, or considers that peer alive. This is not required of a
//     node without the admin role, which does not report on its peers.
func (e *ClusterEvidence) showsClockSkew(i int) bool {
	deadForPeer := false
	cannotReportPeers := e.NodeStates[i].LacksRole(cluster.RoleAdmin)
	for peer := range e.links {
		incoming, outgoing := e.links[peer][i], e.links[i][peer]
		isWitness := peer != i && !e.NodeStates[peer].recentlyStarted
		if isWitness && incoming == (link{canConnect: Yes, considersAlive: Yes}) {
			return false
		}
		maySeePeer := outgoing.considersAlive == Yes || outgoing.canConnect == Yes || cannotReportPeers
		if maySeePeer && incoming == (link{canConnect: Yes, considersAlive: No}) {
			deadForPeer = true
		}
	}
	return deadForPeer
}

// mayHaveClockOffset reports whether timestamps or a server log suggest that the clock of the given
// node differs from those of its peers. That suspicion is enough to keep the cluster from being
// reported as healthy, but not to name clock skew as a cause: see showsClockOffset.
func (e *ClusterEvidence) mayHaveClockOffset(id cluster.NodeID) bool {
	lead, _ := e.estimateClockLead(id)
	return lead.Abs() >= time.Second || e.hasLoggedClockOffset(id)
}

// maxStatusDelay is how old the reported status of a partition's replica can be while the replica
// works normally. Measured with Restate 1.7.12 on a busy machine.
const maxStatusDelay = 4 * time.Second

// showsClockOffset reports whether there is firm evidence that the clock of the given node differs
// from those of its peers: either a server log, or timestamps that overload cannot explain.
//
// Measured with Restate 1.8.1: an overloaded node reports its status late, and considers its peers
// dead because it misses their gossip. A node with clock skew still considers them alive.
func (e *ClusterEvidence) showsClockOffset(id cluster.NodeID) bool {
	lead, isKnown := e.estimateClockLead(id)
	if e.hasLoggedClockOffset(id) || lead > maxTolerableClockLead {
		return true
	}
	if !isKnown || e.consideredAllPeersDead(id) {
		return false
	}
	// A status that is merely late makes the clock of its node seem behind, and those of the peers
	// ahead. A real offset affects every timestamp, so a second estimate from all timestamps must
	// agree.
	all := latestTimestamps{node: id}
	all.addStatuses(e.Capture.Live)
	all.addRequests(e.Capture.Live)
	isAhead := min(lead, all.lead()) >= time.Second
	isBehind := max(lead, all.lead()) < -maxStatusDelay
	return isAhead || isBehind
}

// consideredAllPeersDead reports whether the given node considered each of its running peers dead
// at some time during the capture.
func (e *ClusterEvidence) consideredAllPeersDead(id cluster.NodeID) bool {
	isDeadVerdict := func(o evidence.Observation) bool { return o.Observer == id && o.State == evidence.Dead }
	return !slices.ContainsFunc(e.NodeStates, func(peer Node) bool {
		isRunningPeer := peer.ID != id && peer.Running == Yes
		return isRunningPeer && !slices.ContainsFunc(e.Capture.Observations.ForTarget(peer.ID), isDeadVerdict)
	})
}

// estimateClockLead estimates how far the clock of node id is ahead of its peers' clocks. lead is
// negative if the clock is behind.
//
// It compares the newest timestamp from the node with the newest from any peer. It uses the times
// at which replicas reported their status or, if those are missing, the times at which log servers
// received their last requests. known is false if the node or its peers have no timestamp.
func (e *ClusterEvidence) estimateClockLead(id cluster.NodeID) (lead time.Duration, known bool) {
	live := e.Capture.Live
	if live == nil {
		return 0, false
	}
	latest := latestTimestamps{node: id}
	latest.addStatuses(live)
	if !latest.hasBoth() {
		latest.addRequests(live)
	}
	if !latest.hasBoth() {
		return 0, false
	}
	return latest.lead(), true
}

// latestTimestamps collects the two times that are compared to estimate the clock offset of a node:
// the latest timestamp that the node itself reported (own), and the latest from any peer (ofPeers).
type latestTimestamps struct {
	node         cluster.NodeID
	own, ofPeers time.Time
}

func (l *latestTimestamps) add(reporter cluster.NodeID, timestamp time.Time) {
	switch {
	case reporter == l.node && timestamp.After(l.own):
		l.own = timestamp
	case reporter != l.node && timestamp.After(l.ofPeers):
		l.ofPeers = timestamp
	}
}

func (l *latestTimestamps) addStatuses(live *evidence.LiveState) {
	for i := range live.Processors {
		l.add(live.Processors[i].Node.ID, live.Processors[i].ReportTime)
	}
}

func (l *latestTimestamps) addRequests(live *evidence.LiveState) {
	for i := range live.Loglets {
		l.add(live.Loglets[i].Node.ID, live.Loglets[i].LastRequestTime)
	}
}

func (l *latestTimestamps) lead() time.Duration { return l.own.Sub(l.ofPeers) }

func (l *latestTimestamps) hasBoth() bool { return !l.own.IsZero() && !l.ofPeers.IsZero() }

// hasLoggedClockOffset reports whether a captured server log shows that the clock of a node is
// ahead of a peer's, or behind it.
func (e *ClusterEvidence) hasLoggedClockOffset(id cluster.NodeID) bool {
	return slices.ContainsFunc(e.Capture.ServerLogs, func(log *serverlog.Log) bool {
		return slices.ContainsFunc(log.Messages, func(m serverlog.Message) bool {
			if m.Kind != serverlog.PeerClockAhead {
				return false
			}
			return m.Peer.ID == id || m.Process.Node.ID == id
		})
	})
}
