package format

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/analyze/whatif"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

// WhatIf says what would become of a cluster without some nodes, what stops then, and what to do.
func WhatIf(r *whatif.WhatIf) Answer {
	return answer(r, func(p *page, r *whatif.WhatIf) {
		p.inventory(r.ClusterName, &r.Inventory)
		p.blank()
		p.verdict("Without "+wording.And(r.Without), r.After).Main = true
		if badness(r.Before) > 0 {
			p.verdict("Already now", r.Before)
		}
		p.facts(factsOf(r.Before, r.After))
		p.steps("What to do now", r.Before.Steps)
		p.mayRestart(r)
		if r.After.Service == health.Outage && r.Before.Service != health.Outage {
			p.steps("What to do if it happens", r.After.Steps)
		}
		p.freshStarts(r.FreshStarts, r.Before)
		p.gaps(r.Gaps)
	})
}

// mayRestart answers what most people want to know who ask about a node that runs.
func (p *page) mayRestart(r *whatif.WhatIf) {
	nodes := wording.And(r.Without)
	ails := func(node cluster.NodeID) bool {
		return slices.Contains(r.Before.Unresponsive, node) || slices.ContainsFunc(r.Before.Impaired, func(weak health.Impairment) bool { return weak.Node == node })
	}
	if slices.ContainsFunc(r.Without, ails) || r.Before.Basis != health.Observed || r.Before.Service == health.Outage || whatif.LeavesOpen(r.After) {
		return
	}
	p.blank()
	switch {
	case len(r.Before.Steps) > 0:
		p.say("Before you restart " + nodes + ", do the steps above.")
	case r.After.Service == health.Outage:
		p.say("A part of the cluster stops while " + nodes + wording.Agree(len(r.Without), " restarts.", " restart."))
	case len(r.Pauses) > 0:
		p.say("Restart " + nodes + " one after the other: " + wording.Numbered("partition", r.Pauses) + wording.Agree(len(r.Pauses), " has", " have") + " no other copies, and would pause.")
	case r.Before.IsStoreAccessUnverified():
		p.say(nodes + " may be restarted if all other nodes reach the metadata store. The capture does not show that.")
	default:
		p.say(nodes + " may be restarted" + wording.Agree(len(r.Without), ".", " at the same time."))
		if others := r.After.NonObservers(); others != nil {
			p.say("That holds if " + wording.And(others) + " reach each other. Only nodes with the role admin tell whom they reach.")
		}
	}
}

// freshStarts answers whether every partition could be rebuilt without the copies of the workers: from where, or what is in the way.
func (p *page) freshStarts(list []health.Bootstrap, now *remediation.Diagnosis) {
	var from []string
	var no, unknown [][2]string
	for _, start := range list {
		partitions := wording.Numbered("partition", start.Partitions)
		switch start.Source {
		case health.FromSnapshot:
			from = append(from, partitions+wording.Agree(len(start.Partitions), " from its snapshot", " from their snapshots"))
		case health.FromLog:
			from = append(from, partitions+wording.Agree(len(start.Partitions), " from its log (no snapshot yet)", " from their logs (no snapshots yet)"))
		case health.FromNothing:
			no = append(no, [2]string{partitions, start.Reason.String()})
		default:
			unknown = append(unknown, [2]string{partitions, start.Reason.String()})
		}
	}
	if len(no)+len(unknown) == 0 && len(from) > 0 {
		later := when(now.Service == health.Outage, " once the cluster works again")
		p.paragraph("If only the partition stores of the workers were lost, every partition could be rebuilt" + later + ": " + wording.And(from) + ".")
	}
	p.pairs("Partitions that could not be rebuilt without the partition stores", no)
	p.pairs("Not known: could partitions be rebuilt without the partition stores?", unknown)
}

// Survey says which losses a cluster survives.
func Survey(v *whatif.Survey) Answer {
	return answer(v, func(p *page, v *whatif.Survey) {
		p.inventory(v.ClusterName, &v.Inventory)
		p.blank()
		label := cmp.Or(when(len(v.Without) > 0, "Without "+wording.And(v.Without)), "Now")
		p.verdict(label, v.Before).Main = v.Before.Service == health.Outage
		p.steps("What to do first", v.Before.Steps)
		p.freshStarts(v.FreshStarts, v.Before)
		var shown []whatif.Loss
		least, open := 0, 0 // the fewest nodes whose loss causes an outage, and may cause one
		for _, loss := range v.Losses {
			outage := loss.Condition.Service == health.Outage
			if outage && loss.Domain == "" && least == 0 {
				least = len(loss.Nodes)
			}
			if loss.Condition.Service == health.UndecidedService && loss.Domain == "" && least+open == 0 {
				open = len(loss.Nodes)
			}
			if outage || len(loss.Nodes) == 1 || loss.Domain != "" {
				shown = append(shown, loss)
			}
		}
		p.blank()
		switch {
		case v.Before.Service == health.Outage:
		case open > 0 && open != least && v.Before.Service != health.UndecidedService:
			p.say("Losing ", wording.Count(open, "node"), " may cause an outage: the capture does not tell.", when(least > 0, fmt.Sprint(" Losing ", least, " can cause one."))).Main = true
		case least > 0:
			p.say("Losing ", wording.Count(least, "node"), " can cause an outage.").Main = true
		case v.Tried == 0:
			p.say("The cluster is too large to try the loss of every node: ask with --without.").Main = true
		case v.Before.Service == health.UndecidedService:
			p.say("No loss that was tried is known to cause an outage.").Main = true
		default:
			p.say("Losing up to ", wording.Count(v.Tried, "node"), " causes no outage.").Main = true
		}
		table(p, []string{"LOST", "CLUSTER", "METADATA", "LOGS-STOPPED", "PARTITIONS-STOPPED"}, shown, func(loss *whatif.Loss) []string {
			name, c := cmp.Or(loss.Domain, wording.Joined(loss.Nodes, "+")), loss.Condition
			metadata := string(c.Metadata.State) + when(c.Metadata.Members > 0, fmt.Sprintf(" (%d of %d)", c.Metadata.Alive, c.Metadata.Members))
			return []string{name, string(c.Service), metadata, wording.Numbers(c.Logs.Stopped), wording.Numbers(c.Partitions.Stopped)}
		}, allShows)
		p.gaps(v.Gaps)
	})
}

// Replication says whether a replication property could be fulfilled.
func Replication(r *whatif.ReplicationAnswer) Answer {
	return answer(r, func(p *page, r *whatif.ReplicationAnswer) {
		without := when(len(r.Without) > 0, ", without "+wording.And(r.Without))
		p.selection(&logWords, r.Replication, without, &r.Logs)
		if r.Partitions != nil {
			p.blank()
			p.selection(&partitionWords, r.Replication, without, r.Partitions)
		}
		p.undecidedParts(r.Undecided)
		p.gaps(r.Gaps)
	})
}

type selectionWords struct{ flag, use, candidate, chosen, impossible, unlocated string }

var (
	logWords = selectionWords{
		flag:       "log-replication",
		use:        "new segments",
		candidate:  "read-write log server",
		chosen:     "nodesets",
		impossible: "no new segment could be made: each log stops when its open segment is sealed, as with the next leader",
		unlocated:  "no location that it asks for, and a single such log server stops every choice of a nodeset",
	}
	partitionWords = selectionWords{
		flag:       "partition-replication",
		use:        "partitions",
		candidate:  "active worker",
		chosen:     "replica sets",
		impossible: "no replica set could be chosen: partitions would keep those they have, whatever happens to the nodes",
		unlocated:  "no location that it asks for: passed over",
	}
)

func (p *page) selection(words *selectionWords, replication, without string, a *whatif.SelectionAnswer) {
	fact := func(name, text string) { p.fact(12, name, text) }
	verdict := green.of("possible")
	switch effect := fragility(a); {
	case !a.Possible:
		verdict = boldRed.of("NOT possible")
	case effect != "":
		verdict = plain.of("possible, but the loss of one node can " + effect)
	}
	p.heading(3, bold.of("replication "+replication+" for "+words.use), without, ": ", verdict).Main = true
	if len(a.Missing) > 0 {
		fact("missing", "there are only "+wording.And(a.Missing))
	}
	if len(a.Unlocated) > 0 {
		fact("unlocated", wording.And(a.Unlocated)+": "+words.unlocated)
	}
	if !a.Possible {
		fact("means", words.impossible)
	}
	fact("candidates", wording.Count(len(a.Candidates), words.candidate)+when(len(a.Candidates) > 0, ": "+wording.And(a.Candidates)))
	if a.Possible {
		fact(words.chosen, chosenWords(a))
		survival(fact, a)
	}
	fact("now", a.Now+when(a.Weaker, ", which promises more"))
	if a.Possible && a.Now != "" && a.Now != replication {
		p.item(2, 12, "to set it", code.of("restatectl config set --"+words.flag+" '"+replication+"'"))
	}
}

func chosenWords(a *whatif.SelectionAnswer) string {
	text := "of " + wording.Count(a.Size, "node")
	if a.Survives == nil {
		return text
	}
	size := "automatic size"
	if a.Target > 0 {
		size = fmt.Sprintf("target size %d", a.Target)
	}
	return text + " (" + size + "), such as " + wording.And(a.Example)
}

// fragility says what the loss of one node can do to a chosen set, if it is the wrong one; empty where it can do nothing.
func fragility(a *whatif.SelectionAnswer) string {
	switch s := a.Survives; {
	case s == nil && a.Size == 1:
		return "leave partitions without a leader"
	case s == nil:
	case s.Nodes.Writes == 0 && s.Nodes.Sealing == 0:
		return "stop writes and make segments unsealable"
	case s.Nodes.Writes == 0:
		return "stop writes"
	case s.Nodes.Sealing == 0:
		return "make segments unsealable"
	}
	return ""
}

func survival(fact func(name, text string), a *whatif.SelectionAnswer) {
	switch s := a.Survives; {
	case s != nil:
		fact("writes", survivalWords("survive", s, func(l *whatif.FaultTolerance) int { return l.Writes }))
		fact("sealing", survivalWords("survives", s, func(l *whatif.FaultTolerance) int { return l.Sealing }))
	case a.Size == 1:
		fact("leadership", "stops with the loss of the node that has the only replica")
	default:
		fact("leadership", "survives the loss of any "+wording.Count(a.Size-1, "node")+": one replica is enough to lead")
	}
}

// survivalWords say which losses something survives, at every scope.
func survivalWords(survive string, s *whatif.Survival, most func(*whatif.FaultTolerance) int) string {
	if most(&s.Nodes) == 0 {
		return "can stop with the loss of one node"
	}
	survived := []string{"any " + wording.Count(most(&s.Nodes), "node")}
	var not []string
	for _, scope := range []struct {
		losable *whatif.FaultTolerance
		noun    string
	}{{s.Zones, "zone"}, {s.Regions, "region"}} {
		switch {
		case scope.losable == nil:
		case most(scope.losable) == 0:
			not = append(not, "not of every "+scope.noun)
		default:
			survived = append(survived, "any "+wording.Count(most(scope.losable), scope.noun))
		}
	}
	return survive + " the loss of " + wording.Or(survived) + when(len(not) > 0, ", but "+wording.And(not))
}
