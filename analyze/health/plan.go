package health

import (
	"slices"
	"strings"

	"restate-lint/analyze/sim"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/serverconfig"
	"restate-lint/snapshots/serverlog"
)

// Remediation is what it takes to mend the fault of one weak node.
func (c *Status) Remediation(weak *WeakNode) []Step {
	return ActionSet{weak.Fault.row().mend: c.toMend(weak.Fault, weak.Node), Needed: Nodes(c.needed...)}.Steps(c.evidence.Snapshot)
}

// toMend is what the step is about that mends a fault of some nodes.
func (c *Status) toMend(fault Fault, nodes ...cluster.NodeID) Args {
	switch fault {
	case CutOff:
		return c.parted
	case Unreached:
		return Args{Nodes: nodes, Then: c.link}
	default:
		return Nodes(nodes...)
	}
}

// A planner finds the steps that heal a cluster. Those that tell its worlds apart come first, and nothing is restarted that may run.
type planner struct {
	*assessor
	needs ActionSet
	// missed are the nodes that the cluster counts on, that do not answer, and that no other step takes care of.
	missed []cluster.NodeID
	// restart are nodes that run, and have to restart.
	restart []cluster.NodeID
}

// steps are what to do, the most urgent first.
func (j *assessor) steps() []Step {
	if others := j.now.expected; len(others) > 0 { // anything else would bring the stray cluster to life
		return ActionSet{AskOthers: {Nodes: j.now.Unresponsive, Text: others[0]}, KeepOne: {}}.Steps(j.snapshot)
	}
	p := &planner{assessor: j, needs: ActionSet{Needed: Nodes(j.now.needed...)}, missed: j.missed()}
	saved := p.save()
	lost := p.take(func(n *snapshots.Node) bool { return n.Storage == cluster.StorageDataLoss })
	p.needs.Add(FindDisks, Nodes(p.absent()...))
	p.mend()
	if p.now.Metadata.State == Stopped && p.now.Metadata.Members > 0 && len(p.missed) > 0 {
		p.needs[NeverProvision] = Args{}
	}
	all := slices.Clone(p.missed)
	p.takeOut()
	if len(p.restart) > 0 {
		p.needs[Restarting] = p.whileDown()
	}
	if cut := p.cutSequencers(); len(cut) > 0 {
		p.needs[ReachServers] = Nodes(cut...)
	} else {
		p.needs.Add(EndWait, Logs(p.waiting()...))
	}
	p.start()
	if p.now.Metadata.State != Stopped || len(p.missed) == 0 { // nothing can be changed before
		p.replace(lost)
	}
	if starting := p.starting(); len(starting) > 0 {
		p.needs[AwaitStart] = Nodes(starting...)
	} else if _, elsewhere := p.needs[StoreBack]; len(saved)+len(p.missed)+len(lost)+len(p.now.Impaired) == 0 && p.now.Metadata.State == Stopped && !elsewhere {
		p.needs[SeeNodes] = Args{}
	}
	if p.now.Unseen && p.now.Service == UndecidedService {
		p.needs[SeePartitions] = Args{}
	}
	if p.now.Service == Degraded {
		p.needs.Add(Reopen, Logs(p.sealed()...))
	}
	if len(p.now.Logs.Stopped)+len(p.now.Partitions.Stopped) > 0 || p.no((*sim.Scenario).CanPlaceSegment) {
		p.more(all, len(saved)+len(lost) > 0)
	}
	if nodes, _ := p.unready(); len(nodes) > 0 && len(p.now.SnapshotCoverage.Missing) == 0 {
		p.needs[ReadyCopies] = Nodes(nodes...)
	}
	if away := sorted(p.losses.away); len(away) > 0 && p.now.Service != Outage {
		p.needs[SeeRecords] = Args{Nodes: away[:1], Text: p.losses.away[away[0]][0].String()}
		var logs []cluster.LogID
		for _, id := range away {
			for _, segment := range p.losses.away[id] {
				logs = append(logs, segment.Log())
			}
		}
		p.needs.AddTrim(Trim, p.snapshot, distinct(logs)...)
	}
	p.needs.Add(SnapshotGap, Partitions(p.now.SnapshotCoverage.Missing...))
	steps := slices.Concat(saved, p.needs.Steps(p.snapshot))
	if len(steps) == 0 && p.now.Basis == Observed && len(p.now.Partitions.Undecided) > 0 { // their leaders may be changing just now
		return ActionSet{SeeLeaders: {}}.Steps(p.snapshot)
	}
	return steps
}

// split tells the wanted nodes from the others.
func split(ids []cluster.NodeID, want func(cluster.NodeID) bool) (wanted, others []cluster.NodeID) {
	return those(ids, want), slices.DeleteFunc(slices.Clone(ids), want)
}

// take removes those of the missed nodes that need something else.
func (p *planner) take(want func(*snapshots.Node) bool) (taken []cluster.NodeID) {
	taken, p.missed = split(p.missed, func(id cluster.NodeID) bool { return want(p.evidence.EffectiveNodes.Get(id)) })
	return taken
}

// mend is for nodes that run and do not do their part.
func (p *planner) mend() {
	p.missed = slices.DeleteFunc(p.missed, p.now.IsWeak)
	p.now.parted, p.now.link = Args{Nodes: p.weakWith(CutOff), Groups: p.groups}, p.cutLink()
	for _, weak := range p.now.Impaired {
		p.needs[weak.Fault.row().mend] = p.now.toMend(weak.Fault, p.weakWith(weak.Fault)...)
		if found := serverconfig.Placeholder.FindString(string(p.evidence.EffectiveNodes.Get(weak.Node).Address)); found != "" && weak.Fault == Unreached {
			p.needs[FillIn] = Args{Nodes: []cluster.NodeID{weak.Node}, Text: serverconfig.ShownPlaceholder(found)}
			delete(p.needs, Reach)
		}
		if weak.Fault == Closed || weak.Fault == NoLogServer {
			p.restart = append(p.restart, weak.Node)
		}
	}
	if standby := p.weakWith(NoVote); len(standby) > 0 && p.now.Metadata.State != Stopped && len(standby) <= p.now.Metadata.Members-p.now.Metadata.Needed {
		p.needs[Rejoin] = Nodes(standby[0]) // one after the other
	} else {
		delete(p.needs, Rejoin)
	}
	p.redirect()
	if store := p.store(); store != "" && p.now.Metadata.State == Stopped && p.snapshot.Manifest.MetadataStoreUnresponsive() {
		p.needs[StoreBack] = Args{Text: store}
	}
}

// redirect says which requests hang while nodes cannot connect to each other, and where they do not. Restate sends a request straight to the leader of its
// partition, and takes no way over a third node.
func (p *planner) redirect() {
	accepts := p.living(func(n *snapshots.Node) bool { return n.Has(cluster.RoleHTTPIngress) && !p.now.IsWeak(n.ID) })
	if off := p.weakWith(CutOff); len(off) > 0 && len(accepts) > 0 && !p.fails(p.worlds.Without(off...)) { // the others lead everything
		p.needs[SendNone] = Nodes(off...)
	}
	parted := slices.DeleteFunc(p.weakWith(Unreached), func(id cluster.NodeID) bool { return p.evidence.Node(id).Flaky })
	if len(accepts) == 0 || len(parted) == 0 {
		return
	}
	ends := p.misses(parted[0])
	if len(ends) == 0 {
		p.needs[SendNone] = Nodes(parted[0])
		return
	}
	_, third := split(accepts, func(id cluster.NodeID) bool { return slices.Contains(ends, id) })
	p.needs[SendElsewhere] = Args{Nodes: third[:min(1, len(third))], Then: []cluster.NodeID{parted[0], ends[0]}}
}

// takeOut finds the missed nodes that cannot come back as they are.
func (p *planner) takeOut() {
	out := p.take(func(n *snapshots.Node) bool { return n.Storage == cluster.StorageDisabled })
	switch {
	case len(out) == 0:
	case p.now.Service == Outage:
		p.needs[ReadAgain], p.needs[ComeBackEmpty] = Nodes(out...), Nodes(out[0])
	default:
		p.needs[TakeOut] = Nodes(out...)
	}
	renamed := p.take(func(n *snapshots.Node) bool { runs := p.renamed(n); return runs != nil && runs.ID > n.ID })
	if len(renamed) > 0 {
		before := p.evidence.EffectiveNodes.Get(renamed[0])
		p.needs[Rename] = OldName(before, p.renamed(before))
		p.restart = append(p.restart, p.renamed(before).ID)
	}
	p.needs.Add(Leftover, Nodes(p.take(func(n *snapshots.Node) bool { return p.renamed(n) != nil })...))
}

// done is the cluster after the steps that bring back its nodes and let its logs go on. Nobody can tell whether they succeed: then the next capture has
// other steps.
func (p *planner) done(missed []cluster.NodeID) sim.Scenarios {
	weak := p.nodes(func(n *sim.Node) bool { return p.now.IsWeak(n.ID) })
	return p.worlds.After(&sim.Repair{Nodes: slices.Concat(missed, weak), Logs: p.now.Logs.Stopped})
}

// more is what the steps so far do not mend: too few log servers for the replication, logs that nobody can reopen, partitions that do not start.
func (p *planner) more(missed []cluster.NodeID, later bool) {
	done := p.done(missed)
	logs, partitions := p.stops(done)
	closed := those(p.now.Logs.Stopped, func(id cluster.LogID) bool { return slices.Contains(logs, id) })
	switch {
	case later: // other steps come first
	case done.Unanimous((*sim.Scenario).CanPlaceSegment) == sim.No:
		if lower, ok := cluster.LowerForLogs(p.snapshot.Logs.DefaultProvider.Replication, p.after(missed)); ok {
			p.needs[LowerReplication] = Args{Text: lower.String()}
		}
	case len(closed) > 0 && done.Unanimous((*sim.Scenario).HasMetadataQuorum) != sim.No:
		p.needs[NoMembers] = Logs(closed...)
	}
	p.needs.Add(UnfreezePlacement, Partitions(slices.DeleteFunc(slices.Clone(p.now.Partitions.Stopped), p.movable)...))
	// These do not answer for another reason than their logs.
	stopped := slices.DeleteFunc(slices.Clone(p.now.Partitions.Stopped), func(id cluster.PartitionID) bool {
		log := p.snapshot.EffectiveMetadata().Partitions.Get(id).Log
		return slices.Contains(logs, log) || !p.evidence.Place(id).Frozen && !slices.Contains(partitions, id)
	})
	stopped = p.blamed(stopped)
	p.stuck(stopped)
	p.lead(stopped)
}

// blamed is for partitions that an invocation ends again and again, as a server log says. It returns the others.
func (p *planner) blamed(stopped []cluster.PartitionID) (others []cluster.PartitionID) {
	var ended []cluster.PartitionID
	var invocations []string
	for _, id := range stopped {
		i := slices.IndexFunc(p.snapshot.UnresolvedErrors, func(t serverlog.Message) bool {
			return t.Kind == serverlog.ProcessorFailed && t.ID == uint32(id) && t.About != ""
		})
		if i < 0 {
			others = append(others, id)
			continue
		}
		ended, invocations = append(ended, id), append(invocations, p.snapshot.UnresolvedErrors[i].About)
	}
	p.needs.Add(EndInvocation, Args{Partitions: ended, Text: strings.Join(invocations, " && "+killInvocation)})
	return others
}

// after are the log servers once missed nodes are back.
func (p *planner) after(missed []cluster.NodeID) []cluster.Member {
	return p.evidence.EffectiveNodes.Candidates(func(n *snapshots.Node) bool {
		return n.IsNodesetCandidate() && (p.up(n.ID) || slices.Contains(missed, n.ID) || p.now.IsWeak(n.ID))
	})
}

// stuck is for partitions that no node can start.
func (p *planner) stuck(stopped []cluster.PartitionID) {
	stuck := those(stopped, func(id cluster.PartitionID) bool { return p.evidence.Place(id).CannotStart })
	if len(stuck) == 0 {
		return
	}
	if !p.snapshot.ReadsSchema(p.evidence.Release()) {
		p.needs[NewerRelease], p.needs[SeePartitions] = Args{}, Args{}
		return
	}
	if p.foreignSnapshots() {
		p.needs[TheirSnapshots] = Args{}
		return
	}
	id := stuck[0]
	p.needs[ReadServerLog] = Partitions(stuck...)
	never := p.snapshot.EffectiveMetadata().Logs.Len() == 0 && p.snapshot.Captured(documents.BifrostConfig)
	if p.snapshot.Repository.Holds(id) && p.evidence.TrimPoint(p.snapshot.EffectiveMetadata().Partitions.Get(id).Log) == 0 || never {
		p.needs[OwnSnapshots] = Args{} // it needs no snapshot, and one is in its way
	}
	if !never && !slices.ContainsFunc(p.snapshot.Live.ProcessorsOf(id), func(p snapshots.ProcessorStatus) bool { return p.Broken != "" }) {
		p.needs[OlderRelease] = Args{}
	}
}

// movable is false for a partition that may run on dead nodes only.
func (p *planner) movable(id cluster.PartitionID) bool {
	at := p.evidence.Place(id)
	return !at.PlacementFrozen || slices.ContainsFunc(at.Replicas, p.up)
}

// lead brings back the leaders of partitions that hang.
func (p *planner) lead(stopped []cluster.PartitionID) {
	var hanging []cluster.NodeID
	var frozen []cluster.PartitionID
	for _, id := range stopped {
		switch at := p.evidence.Place(id); {
		case p.frozen(id):
			frozen = append(frozen, id)
		case !at.Stalled, at.Leader != sim.NoNode && !p.up(at.Leader):
		case at.Leader != sim.NoNode:
			hanging = append(hanging, at.Leader)
		default:
			hanging = append(hanging, at.Replicas...)
		}
	}
	p.needs.Add(UnfreezeLeadership, Partitions(frozen...)) // a command can name so many, and no others
	if len(hanging) > 0 {
		p.needs[SeeLeaders], p.needs[RestartNodes] = Args{}, Nodes(distinct(hanging)...)
	}
}

// mostTried bounds how many silent nodes are tried, each as the only one that returns.
const mostTried = 6

// start brings back the silent nodes that still have their data. One that may run is asked first.
func (p *planner) start() {
	if len(p.missed) == 0 {
		return
	}
	_, ended := split(p.missed, p.now.mayRun)
	p.needs.AddStart(p.now, p.missed...)
	p.needs[SeeBack] = Args{}
	if first, then := p.inTurn(ended); len(first) > 0 && len(then) > 0 {
		p.needs[Start] = Args{Nodes: first, Then: then}
		p.needs[MoreAddresses] = p.needs[Start]
	}
	if p.now.Service != Outage {
		p.needs[SeeBack] = Nodes(p.now.critical()...)
		p.needs[Replace] = Nodes(p.missed...)
		return
	}
	enough := slices.DeleteFunc(ended, func(id cluster.NodeID) bool {
		return len(p.missed) == 1 || len(p.missed) > mostTried || p.worlds.HasNetworkPartition() || p.fails(p.worlds.After(&sim.Repair{Nodes: []cluster.NodeID{id}}))
	})
	if p.now.Metadata.State == Stopped || p.now.Metadata.State == Undecided || len(p.now.Logs.Stopped) > 0 {
		p.needs[CopyDisks] = Args{}
	}
	if len(enough) > 0 {
		delete(p.needs, Start)
		p.needs[StartOne], p.needs[StartOthers] = Nodes(enough...), Args{}
	} else {
		enough = p.missed
	}
	p.goneForGood(enough)
}

// mayRun reports whether a node did not answer, and nothing shows that it ended.
func (c *Status) mayRun(id cluster.NodeID) bool {
	node := c.evidence.Node(id)
	return node != nil && node.Runs == sim.Unknown
}

// AddStart adds what it takes to start nodes that do not answer, which are in ascending order. One that may run behind a cut is asked first, and one that
// hangs is ended.
func (n ActionSet) AddStart(c *Status, ids ...cluster.NodeID) {
	away, ended := split(ids, c.mayRun)
	hanging := those(ended, func(id cluster.NodeID) bool {
		node := c.evidence.Node(id)
		return node != nil && node.Runs == sim.No && slices.Contains([]snapshots.FailureReason{snapshots.TimedOut, snapshots.GivenUp, snapshots.Throttled}, node.FailureReason)
	})
	n.Add(EndHanging, Nodes(hanging...))
	n.Add(Start, Nodes(ended...))
	n.Add(AskThem, Nodes(away...))
	n.Add(StartEnded, Nodes(away...))
}

// First are the steps that mend the network, and bring back the metadata store. Little can be changed before.
func (c *Status) First() []Step {
	return those(c.Steps, func(step Step) bool {
		return slices.Contains([]ActionID{MendNetwork, ReachServers, StoreBack}, step.Need)
	})
}

// Before are the steps to do before a node may leave, and others restart for that: they find out whether the network is cut, and mend the nodes that stay.
// A lost vote is mended even if its node leaves: the others cannot restart without it, and a server that is taken out then joins again.
func (c *Status) Before(leaving cluster.NodeID) []Step {
	return those(c.Steps, func(step Step) bool {
		settles := step.Need == AskThem || step.Need == MendNetwork || step.Need == StoreBack || step.Need == Rejoin
		mends := slices.ContainsFunc(faults, func(f faultRow) bool { return f.mend == step.Need }) && !slices.Equal(step.About.Nodes, []cluster.NodeID{leaving})
		return settles || mends
	})
}

// goneForGood gets the logs going again if nodes are gone for good. Nothing can be changed without a metadata majority.
func (p *planner) goneForGood(first []cluster.NodeID) {
	for _, log := range p.now.Logs.Stopped {
		placement := p.evidence.Tail(log).Placement
		if p.now.Metadata.State == Stopped || p.evidence.Checker(placement) == nil {
			continue
		}
		if !p.no(func(w *sim.Scenario) sim.Tristate { return w.CanSeal(placement) }) { // a new node is enough for a new segment
			p.needs[Replace] = Nodes(p.missed...)
			continue
		}
		if i := slices.IndexFunc(first, func(id cluster.NodeID) bool { return slices.Contains(placement.Nodeset, id) }); i >= 0 {
			p.needs[ComeBackEmpty] = Nodes(first[i])
			return
		}
	}
}

// whileDown are the nodes and partitions of which some stop while nodes restart one by one, once those that are missed are back.
func (p *planner) whileDown() Args {
	after := p.worlds.After(&sim.Repair{Nodes: p.missed})
	var stopped Args
	_, before := p.stops(after)
	for _, id := range p.restart {
		_, meanwhile := p.stops(after.Without(id))
		if more := those(meanwhile, func(partition cluster.PartitionID) bool { return !slices.Contains(before, partition) }); len(more) > 0 {
			stopped.Nodes, stopped.Partitions = append(stopped.Nodes, id), append(stopped.Partitions, more...)
		}
	}
	return Args{Nodes: distinct(stopped.Nodes), Partitions: distinct(stopped.Partitions)}
}

// OldName says which name a server had, for the need Rename.
func OldName(before, now *snapshots.Node) Args {
	return Args{Nodes: []cluster.NodeID{now.ID}, Text: before.Name.Literal()}
}

// inTurn tells apart the nodes that must start first: the metadata servers, if the others may know only one of them.
func (p *planner) inTurn(ended []cluster.NodeID) (first, then []cluster.NodeID) {
	if !slices.ContainsFunc(p.snapshot.Live.SettingsOf(snapshots.MetadataAddresses), func(s *snapshots.Setting) bool { return len(s.Texts()) == 1 }) {
		return nil, nil
	}
	return split(ended, func(id cluster.NodeID) bool { return p.evidence.EffectiveNodes.Get(id).IsMetadataMember() })
}

// replace makes new copies of records where nodes have lost theirs or left, and lets nodes come back without their data.
func (p *planner) replace(lost []cluster.NodeID) {
	p.needs.Add(WriteElsewhere, Logs(p.losses.open...))
	if len(p.losses.nodes) > 0 {
		p.needs.AddTrim(NewCopies, p.snapshot)
	} else if p.losses.strange {
		p.needs.AddTrim(Trim, p.snapshot)
	}
	p.needs.Add(OlderCopy, Nodes(those(sorted(p.losses.nodes), p.snapshot.Restored)...))
	if _, missing := p.needs[SetRepository]; missing {
		p.needs[SetRepository] = Nodes(p.now.critical()...)
	}
	if len(lost) == 0 {
		return
	}
	for _, id := range lost {
		p.needs.AddEmptyDisk(p.now, p.evidence.EffectiveNodes.Get(id))
		if p.losses.nodes[id] {
			p.needs[OldDisk] = Nodes(lost...)
		}
	}
	logs := p.logs(func(cluster.LogID) bool { return true })
	if p.now.blocked {
		delete(p.needs, WriteElsewhere)
		p.needs[UseFirst] = Logs(logs...)
	} else {
		p.needs[UseAgain] = Logs(logs...)
	}
}

// save keeps what only the memory of the servers has: the metadata store holds something that none of them can read.
func (p *planner) save() (steps []Step) {
	for _, kind := range p.unreadable() {
		steps = append(steps, Repair(p.snapshot, kind)...)
	}
	return steps
}

// Repair are the steps for a document that somebody edited. What is right may be nowhere but in the memory of the nodes.
func Repair(s *snapshots.Snapshot, kind documents.Kind) []Step {
	return ActionSet{SaveMemory: {Document: kind}, RepairDocument: {Document: kind}}.Steps(s)
}

// AddEmptyDisk adds what it takes to let a node that lost its data start without it: after the logs were trimmed, if they can be.
func (n ActionSet) AddEmptyDisk(c *Status, node *snapshots.Node) {
	needs := []ActionID{EmptyDisk, StartEmpty, SeeStarted, LeaveMetadata, JoinMetadata}
	if c.blocked {
		needs = []ActionID{EmptyFirst, StartFirst, SeeFirst, LeaveMetadata, JoinFirst}
	}
	for i, need := range needs {
		if i < 3 || node.IsMetadataMember() {
			n[need] = Nodes(append(n[need].Nodes, node.ID)...)
		}
	}
}
