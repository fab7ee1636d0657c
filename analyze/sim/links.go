package sim

import (
	"net"
	"net/url"
	"slices"
	"time"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// settles is how long after its start what others say of a node is out of date.
const settles = 15 * time.Second

// An nodeSignals is what the capture says of one node.
type nodeSignals struct {
	spoke   bool  // it answered something itself
	asked   bool  // it was asked whom it reaches
	missed  bool  // some node takes it for dead, or could not connect
	outside bool  // restatectl could not connect to it
	met     bool  // some node reached it, and nothing says which one
	vain    bool  // some node could not, and nothing says which one
	dropped []int // the nodes whose connections to it ended before the answer
}

// inferLiveness finds out who runs, and who reaches whom.
func (e *Evidence) inferLiveness() {
	accounts := make([]nodeSignals, len(e.NodeStates))
	for _, id := range e.speakers() {
		if i := e.at(id); i >= 0 {
			accounts[i].spoke = true
		}
	}
	if len(e.NodeStates) <= mostPaired {
		e.links = make(links, len(e.NodeStates))
		for i := range e.links {
			e.links[i] = slices.Repeat([]link{{Unknown, Unknown}}, len(e.NodeStates))
		}
	}
	replaced := e.replaced()
	for _, id := range e.Snapshot.Manifest.Relayed() {
		if i := e.at(id); i >= 0 && !replaced[id] {
			accounts[i].spoke = true
		}
	}
	recent := make(map[[2]int]bool) // ways that failed while the capture was made
	for i := range e.Snapshot.Observations {
		sight := &e.Snapshot.Observations[i]
		of := e.at(sight.Target.ID)
		if of < 0 || replaced[sight.Observer] || sight.State.Lives() && replaced[sight.Target.ID] {
			continue
		}
		e.Observed = e.Observed || sight.State.Lives()
		old := sight.Target.Generation != 0 && sight.Target.Generation < e.NodeStates[of].Generation.Generation
		e.account(&accounts[of], of, sight, old)
		by := e.at(sight.Observer)
		if by >= 0 && by != of && e.links != nil && !old {
			e.links[by][of].learn(sight)
			if sight.Reason == snapshots.OtherReason {
				e.doubted[[2]int{by, of}] = true
			}
			if sight.Reason == snapshots.Closed && !slices.Contains(accounts[of].dropped, by) {
				accounts[of].dropped = append(accounts[of].dropped, by)
			}
			if sight.State == snapshots.Offline && sight.Direct && sight.Reason != snapshots.Throttled && sight.Reason != snapshots.TimedOut {
				recent[[2]int{by, of}] = true
			}
		}
	}
	local := !slices.ContainsFunc(e.NodeStates, func(n Node) bool { return !loopback(string(n.Address)) })
	for i := range e.NodeStates {
		e.conclude(&e.NodeStates[i], &accounts[i], local || replaced[e.NodeStates[i].ID])
	}
	e.markLossyNodes(accounts)
	e.complete(accounts, recent)
	e.propagateGossip()
	e.compareClocks()
	e.discountIsolatedViews()
	e.connect()
}

// replaced are the dead nodes at whose address another one runs: a server got another name. What the address answers is of the new node.
func (e *Evidence) replaced() map[cluster.NodeID]bool {
	var dead []*snapshots.Node
	living := make(map[text.Untrusted]bool)
	for i := range e.NodeStates {
		node := e.NodeStates[i].Node
		switch now := e.Snapshot.Live.Node(node.ID); {
		case now == nil || node.Address == "":
		case now.State.Lives():
			living[node.Address] = true
		case now.State == snapshots.Dead:
			dead = append(dead, node)
		}
	}
	ids := make(map[cluster.NodeID]bool)
	for _, node := range dead {
		if living[node.Address] {
			ids[node.ID] = true
		}
	}
	return ids
}

// speakers are the nodes that wrote rows of tables that nobody else writes.
func (e *Evidence) speakers() (ids []cluster.NodeID) {
	if e.Snapshot.Live == nil {
		return nil
	}
	for i := range e.Snapshot.Live.Processors {
		ids = append(ids, e.Snapshot.Live.Processors[i].Node.ID)
	}
	for i := range e.Snapshot.Live.Loglets {
		ids = append(ids, e.Snapshot.Live.Loglets[i].Node.ID)
	}
	for i := range e.Snapshot.Live.Settings {
		ids = append(ids, e.Snapshot.Live.Settings[i].Node)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// account adds what one look says of the node that was looked at.
func (e *Evidence) account(a *nodeSignals, of int, sight *snapshots.Observation, old bool) {
	node := &e.NodeStates[of]
	named := e.at(sight.Observer) >= 0
	self := named && sight.Observer == sight.Target.ID
	node.Starting = node.Starting || sight.Reason == snapshots.NotReady
	node.UnexplainedFailure = node.UnexplainedFailure || sight.Reason == snapshots.OtherReason
	node.recentlyStarted = node.recentlyStarted || node.Starting || sight.Uptime > 0 && sight.Uptime < settles
	switch {
	case sight.FromClient && sight.State == snapshots.Offline:
		a.outside = true
	case sight.FromClient && sight.State.Lives(), self && sight.State.Lives():
		a.spoke = true
		a.asked = a.asked || self && sight.Direct
	case sight.Direct && sight.State.Lives():
		a.spoke, a.met = true, a.met || !named
	case old:
	case sight.State == snapshots.Dead:
		a.missed = true
	case sight.State == snapshots.Offline && !named:
		a.missed, a.vain = true, true
	}
	if (sight.FromClient || !old) && clearness(sight.Reason) > clearness(node.FailureReason) {
		node.FailureReason = sight.Reason
	}
}

// clearness says how much a reason tells of why a node did not answer. Whoever asks several times may hear several.
func clearness(reason snapshots.FailureReason) int {
	switch reason {
	case "":
		return 0
	case snapshots.Throttled:
		return 1
	case snapshots.Refused, snapshots.ShutDown: // its process has ended
		return 3
	}
	return 2
}

// learn adds what one node found when it looked at the other.
func (l *link) learn(sight *snapshots.Observation) {
	switch {
	case sight.Reason == snapshots.TimedOut, sight.Reason == snapshots.Closed: // it connected, and got no answer: others see that as well
	case sight.State == snapshots.Offline:
		l.connects = No
	case sight.Direct:
		if sight.State.Lives() && l.connects == Unknown {
			l.connects = Yes
		}
	case sight.State == snapshots.Dead:
		l.seen = No
	case sight.State.Lives() && l.seen == Unknown:
		l.seen = Yes
	}
}

// conclude says whether a node runs. One that does not answer may be dead, or behind a cut: only a refused connection, an orderly end, and a process that
// takes connections without answering them tell. On a single machine no network can be cut.
func (e *Evidence) conclude(node *Node, a *nodeSignals, local bool) {
	unreached := slices.ContainsFunc(e.links, func(ways []link) bool { return ways[e.at(node.ID)].connects == No })
	if unreached {
		a.outside, a.vain = a.outside && !a.spoke, false // restatectl asked, or ran beside, a node that does not reach it
	}
	lost := node.Storage == cluster.StorageDataLoss || node.Storage == cluster.StorageGone
	dead := a.missed || lost
	live := e.Snapshot.Live.Node(node.ID)
	if e.Observed && live != nil && live.State != "" && (live.Generation == 0 || live.Generation >= node.Generation.Generation) {
		dead = live.State == snapshots.Dead // others still hear from it, though nobody can connect to it
	}
	ended := node.FailureReason == snapshots.Refused || node.FailureReason == snapshots.ShutDown || node.FailureReason == snapshots.TimedOut
	switch {
	case node.recentlyStarted:
		node.UnexplainedFailure = node.UnexplainedFailure && node.Starting
	case a.spoke:
		node.Flaky, node.UnreachableFromClient = a.vain && a.met || a.outside && e.Snapshot.Manifest.SlowStore(), a.outside
		e.flaky = e.flaky || a.vain && a.met
	case dead && (lost || local || ended):
		node.Runs = No
	case dead:
		node.Runs = Unknown
	case !unreached && (a.outside || a.vain):
		node.Flaky, node.UnreachableFromClient = a.vain || e.Snapshot.Manifest.SlowStore(), a.outside
	}
}

// markLossyNodes finds the nodes that run, and to which most connections end before the answer. Measured with Restate 1.8.1: that is all a node shows whose network
// loses large packets, and it is no reserve.
func (e *Evidence) markLossyNodes(accounts []nodeSignals) {
	most := 1
	for i := range e.NodeStates {
		if e.NodeStates[i].Runs == Yes && !e.NodeStates[i].recentlyStarted {
			most = max(most, len(accounts[i].dropped))
		}
	}
	for i := range e.NodeStates {
		node := &e.NodeStates[i]
		node.Flaky = node.Flaky || node.Runs == Yes && !node.recentlyStarted && len(accounts[i].dropped) == most
	}
}

// complete fills in what follows for the ways that nobody spoke of.
func (e *Evidence) complete(accounts []nodeSignals, recent map[[2]int]bool) {
	for i := range e.links {
		for j := range e.links {
			way := &e.links[i][j]
			switch {
			case i == j:
				*way = link{Yes, Yes}
			case (e.NodeStates[i].recentlyStarted || e.NodeStates[j].recentlyStarted) && !recent[[2]int{i, j}] && !recent[[2]int{j, i}]:
				*way = link{Yes, Yes} // what was seen was before the start
			case e.doubted[[2]int{i, j}]:
				way.connects = min(way.connects, Unknown)
			case accounts[i].asked && way.connects != No: // it was asked for those that it does not reach
				way.connects = Yes
			case way.connects == Unknown && accounts[j].vain && !accounts[j].met && e.NodeStates[j].Runs == Yes && accounts[i].met && !e.NodeStates[i].Flaky && way.seen != Yes:
				way.connects = No // whoever printed the status is among those that it reached
			}
		}
	}
}

// propagateGossip takes over for nodes that nobody asked what those say that were: nodes that take each other for alive tell each other who else is. Of two nodes that
// see nobody alive, neither is a witness against the other: both may be slow.
func (e *Evidence) propagateGossip() {
	blind := make([]bool, len(e.links))
	for by, ways := range e.links {
		blind[by] = !slices.ContainsFunc(slices.Delete(slices.Clone(ways), by, by+1), func(way link) bool { return way.seen == Yes })
	}
	var dead [][2]int // who takes whom for dead
	for by, ways := range e.links {
		for of := range ways {
			if ways[of].seen == No && blind[by] && blind[of] {
				ways[of].seen = Unknown
			} else if ways[of].seen == No {
				dead = append(dead, [2]int{by, of})
			}
		}
	}
	for _, told := range dead {
		for friend, way := range e.links[told[0]] {
			other := &e.links[friend][told[1]]
			if friend != told[1] && way.seen == Yes && *other == (link{Unknown, Unknown}) {
				other.seen = No
			}
		}
	}
}

// Others call a node dead whose clock is ahead, and its log server serves them all the same: up to safelyAhead for sure, and beyond mostAhead not. Measured with
// Restate 1.8.1: 5 s ahead and 10 minutes behind did no harm, 8 s ahead stopped some partitions once another node was gone, and 40 s all.
const (
	safelyAhead = 6 * time.Second
	mostAhead   = 10 * time.Second
)

// compareClocks finds nodes that others reach and take for dead. It forgives those whose clocks are not far ahead, and doubts those of which nothing
// tells how far.
func (e *Evidence) compareClocks() {
	for i := range e.links {
		e.NodeStates[i].ClockSkewed = e.misjudged(i)
	}
	for i := range e.links {
		if !e.NodeStates[i].ClockSkewed {
			continue
		}
		ahead, known := e.ahead(e.NodeStates[i].ID)
		if known && ahead >= time.Second {
			e.NodeStates[i].Ahead = ahead
		}
		if ahead > mostAhead {
			continue
		}
		for j := range e.links {
			for _, pair := range [][2]int{{j, i}, {i, j}} {
				way := &e.links[pair[0]][pair[1]]
				told := pair[1] == i && *way == link{Unknown, No} // nobody asked j: it is dead for those that were
				if way.connects != Yes && !told || i == j {
					continue
				}
				way.seen = Yes
				if !known || ahead > safelyAhead {
					way.connects, e.doubted[pair] = Unknown, true
				}
			}
		}
	}
}

// discountIsolatedViews finds the nodes that take others for dead or are taken for it, so that nobody is left, while connections work both ways and no clock explains it.
// Such a node may have stood still for a moment: that proves no cut.
func (e *Evidence) discountIsolatedViews() {
	for i := range e.links {
		var connected []int
		alone := !e.NodeStates[i].ClockSkewed
		for j := range e.links {
			way, back := e.links[i][j], e.links[j][i]
			alone = alone && (i == j || e.NodeStates[j].Runs != Yes || way.seen == No || back.seen == No)
			if i != j && way.connects == Yes && back.connects == Yes && !e.NodeStates[j].ClockSkewed {
				connected = append(connected, j)
			}
		}
		if !alone {
			continue
		}
		for _, j := range connected {
			for _, pair := range [][2]int{{i, j}, {j, i}} {
				e.links[pair[0]][pair[1]], e.doubted[pair] = link{Unknown, Yes}, true
			}
		}
	}
}

// misjudged reports whether others reach a node, and all of them take it for dead, while it takes some of them for alive, or reaches them as well.
// A node without the role admin says neither.
func (e *Evidence) misjudged(i int) bool {
	dead, mute := false, len(e.NodeStates[i].Roles) > 0 && !e.NodeStates[i].Has(cluster.RoleAdmin)
	for j := range e.links {
		way, back := e.links[j][i], e.links[i][j]
		if j != i && way == (link{Yes, Yes}) {
			return false
		}
		dead = dead || way == link{connects: Yes, seen: No} && (back.seen == Yes || back.connects == Yes || mute)
	}
	return dead
}

// ahead is how far the clock of a node is ahead of the others: by the times at which they told of their partitions, or else by its last request.
func (e *Evidence) ahead(id cluster.NodeID) (by time.Duration, known bool) {
	if e.Snapshot.Live == nil {
		return 0, false
	}
	var own, others time.Time
	see := func(node cluster.NodeID, at time.Time) {
		latest := &others
		if node == id {
			latest = &own
		}
		if at.After(*latest) {
			*latest = at
		}
	}
	for i := range e.Snapshot.Live.Processors {
		see(e.Snapshot.Live.Processors[i].Node.ID, e.Snapshot.Live.Processors[i].Reported)
	}
	if own.IsZero() || others.IsZero() {
		for i := range e.Snapshot.Live.Loglets {
			see(e.Snapshot.Live.Loglets[i].Node.ID, e.Snapshot.Live.Loglets[i].LastRequest)
		}
	}
	if own.IsZero() || others.IsZero() {
		return 0, false
	}
	return own.Sub(others), true
}

// loopback reports whether an address leads to the machine that it is read on.
func loopback(address string) bool {
	u, err := url.Parse(address)
	return err == nil && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}

// connect finds out which node can connect to which.
func (e *Evidence) connect() {
	e.connectivity, e.heardOnly = make([][]Tristate, len(e.links)), make([]bool, len(e.links))
	cut := false
	for to := range e.links {
		cut = cut || slices.ContainsFunc(e.links, func(ways []link) bool { return ways[to].connects == No })
		e.heardOnly[to] = slices.ContainsFunc(e.links, func(ways []link) bool { return ways[to].connects == No && ways[to].seen != No })
	}
	for from := range e.links {
		e.connectivity[from] = make([]Tristate, len(e.links))
		for to := range e.links {
			e.connectivity[from][to] = e.connects(from, to)
			if !cut && from != to && e.NodeStates[to].UnexplainedFailure { // nothing explains why a request to it failed
				e.connectivity[from][to] = min(e.connectivity[from][to], Unknown)
			}
		}
	}
}

// connects says whether one node can connect to another. Most cuts go both ways.
func (e *Evidence) connects(from, to int) Tristate {
	way, back := e.links[from][to], e.links[to][from]
	switch {
	case from == to:
		return Yes
	case way == link{Unknown, No} && back.seen == Yes && back.connects != No: // only one of them misses the other, and no connection failed
		return Unknown
	case way.connects == No, way.connects == Unknown && (back.connects == No || way.seen == No), way == link{Unknown, Unknown} && back == link{Unknown, No}:
		return No
	case (e.NodeStates[from].Runs == Unknown) != (e.NodeStates[to].Runs == Unknown): // if a silent node runs, it is behind a cut: others would have reached it
		return No
	case e.NodeStates[from].Flaky, e.NodeStates[to].Flaky, way.connects == Unknown && (e.heardOnly[to] || e.doubted[[2]int{from, to}]):
		return Unknown
	}
	return Yes
}

// misses reports whether a node takes another one for dead.
func (e *Evidence) misses(by, of cluster.NodeID) bool {
	i, j := e.at(by), e.at(of)
	return e.links != nil && i >= 0 && j >= 0 && e.links[i][j].seen == No
}
