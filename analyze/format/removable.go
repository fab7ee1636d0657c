package format

import (
	"fmt"
	"strings"

	"restate-lint/analyze/whatif"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/wording"
)

var verdictStyles = map[whatif.Verdict]style{
	whatif.Safe: green, whatif.Blocked: boldRed, whatif.RemovedTooEarly: boldRed, whatif.NotKnown: bold,
}

// Removable says which nodes may be removed: a line for each, or everything about each.
func Removable(r *whatif.Removable, brief bool) Answer {
	return answer(r, func(p *page, r *whatif.Removable) {
		p.inventory(r.ClusterName, &r.Inventory)
		if badness(r.Condition) > 0 {
			p.blank()
			p.verdict("Now", r.Condition)
		}
		if brief {
			p.blank()
			table(p, []string{"NODE", "NAME", "STORAGE", "WORKER", "VERDICT", "RESTATECTL", "IN-THE-WAY"}, r.Nodes, func(n *whatif.NodeRemoval) []string {
				does, _ := restatectl(n)
				return cells(n.Node, n.Name, n.StorageState, n.WorkerState, verdictWords(n), does, inTheWay(n))
			}, allShows)
		} else {
			for i := range r.Nodes {
				p.removal(&r.Nodes[i])
			}
			if r.Together != nil {
				p.together(r.Together)
			}
		}
		p.undecidedParts(r.Undecided)
		p.gaps(r.Gaps)
	})
}

// verdictWords say how far it is to the removal of a node.
func verdictWords(n *whatif.NodeRemoval) string {
	if n.Verdict == whatif.Blocked {
		return "not yet: " + wording.Count(len(n.Steps), "step")
	}
	return string(n.Verdict)
}

func inTheWay(n *whatif.NodeRemoval) string {
	var list []string
	for _, b := range n.Blockers {
		list = append(list, string(b.Kind)+bracketed(positive(b.Count)))
	}
	if len(list) == 0 && n.Class != cluster.Active {
		return "nothing: " + n.Class.String()
	}
	return strings.Join(list, ", ")
}

func (p *page) removal(n *whatif.NodeRemoval) {
	p.title(wording.Node(n.Node, n.Name), ": ", verdictStyles[n.Verdict].of(verdictWords(n))).Main = true
	facts := []string{n.Class.String()}
	if n.Class == cluster.Undetermined {
		facts[0] = "its entry in nodes_config cannot be read"
	}
	if len(n.Roles) > 0 {
		facts = append(facts, wording.Joined(n.Roles, ", "), "storage "+string(n.StorageState), "worker "+string(n.WorkerState))
	}
	p.below(2, strings.Join(facts, " · "))
	before, todo := "in the way:", "To remove it"
	if n.Verdict == whatif.RemovedTooEarly {
		before, todo = "still there:", "To repair it"
	}
	p.blockers(before, n.Blockers)
	p.blank()
	_, sentence := restatectl(n)
	p.labelled(2, code.of("restatectl nodes remove"), sentence)
	p.afterwards(n.Afterwards)
	p.steps(todo, n.Steps)
}

func (p *page) blockers(title string, blockers []whatif.Blocker) {
	if len(blockers) > 0 {
		p.blank()
		p.below(2, title)
	}
	for _, b := range blockers {
		text := b.Message
		if len(b.Loglets) > 0 {
			text += ": " + wording.And(b.Loglets)
		} else if len(b.Partitions) > 0 {
			text += ": " + wording.Numbers(b.Partitions)
		}
		p.item(4, 18, string(b.Kind), text)
	}
}

func (p *page) afterwards(a *whatif.Afterwards) {
	if a != nil && a.Warning != "" {
		p.blank()
		p.below(2, a.Warning)
	}
}

// together prints what several removals mean that does not follow from each.
func (p *page) together(t *whatif.Together) {
	verdict := phrase(green.of("enough nodes remain"), ". First clear what is in the way of each.")
	if len(t.Blockers) > 0 {
		verdict = phrase(boldRed.of(string(whatif.Blocked)), ", besides what is in the way of each alone")
	}
	p.title(wording.And(t.Nodes)+" together", ": ", verdict).Main = true
	p.blockers("in the way:", t.Blockers)
	p.afterwards(t.Afterwards)
}

// restatectl says in a word what restatectl would do, and in a sentence why.
func restatectl(n *whatif.NodeRemoval) (word, sentence string) {
	a := &n.Restatectl
	switch {
	case a.Accepts == nil && n.Class == cluster.Undetermined:
		return "not known", "may accept or refuse it: its entry cannot be read"
	case a.Accepts == nil:
		return "not known", "may accept or refuse it: some logs were not captured"
	case a.Ground == whatif.GroundUnregistered:
		return "accepts", "would succeed and change nothing: " + n.Node.String() + " is not registered"
	case a.Ground == whatif.GroundDisabled:
		return "accepts", "would accept: it does not look at the nodesets of a disabled log server, and never at partitions"
	case *a.Accepts:
		return "accepts", "would accept" + when(n.Verdict == whatif.Blocked, ": it does not look at what is in the way")
	case a.Ground == whatif.GroundPanic:
		return "panics", "would panic: a loglet has another id than its log and segment index imply"
	case len(a.Refusals) == 1:
		return "refuses", "would refuse: " + a.Refusals[0]
	}
	return "refuses", fmt.Sprintf("would refuse, with one of %d loglets: %s", len(a.Refusals), a.Refusals[0])
}
