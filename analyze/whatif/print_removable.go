package whatif

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

var removalVerdictStyles = map[RemovalVerdict]page.Style{
	RemovalSafe: page.Green, RemovalBlocked: page.Red, RemovedTooEarly: page.Red,
	RemovalUndecided: page.Bold,
}

// PrintableRemoval formats the verdicts on removing nodes. With brief it prints one table row for each
// node, and otherwise each node's blockers and steps.
func PrintableRemoval(r *RemovalReport, brief bool) page.Answer {
	return page.NewAnswer(r, func(p *page.Page, r *RemovalReport) {
		if brief {
			p.AddLine(summarizeRemovals(r.Nodes))
		} else {
			answer, reason := r.Decide()
			diagnosis.AddGateAnswer(p, answer, reason)
		}
		if diagnosis.StatusRank(r.Status) > 0 {
			p.AddBlankLine()
			diagnosis.AddLabelledVerdict(p, "Current state", diagnosis.StatusVerdict(r.Status))
		}
		if r.Manifest != nil {
			addManifestMatch(p, r.Manifest)
		}
		if brief {
			p.AddBlankLine()
			page.AddTable(p, []string{"NODE", "NAME", "STORAGE", "WORKER", "VERDICT", "RESTATECTL", "BLOCKERS"}, r.Nodes,
				func(n *NodeRemoval) []string {
					outcome, _ := describeRestatectlOutcome(n)
					return page.FormatCells(n.Node, n.Name, n.StorageState, n.WorkerState, string(n.Verdict), outcome,
						summarizeBlockers(n))
				}, page.ShowAllHint)
		} else {
			for i := range r.Nodes {
				addNodeRemoval(p, &r.Nodes[i], r.JointRemoval != nil && slices.Contains(r.JointRemoval.Nodes, r.Nodes[i].Node))
			}
			if r.JointRemoval != nil {
				addJointRemoval(p, r.JointRemoval)
			}
		}
		report.AddUndecidedParts(p, r.Undecided)
		diagnosis.AddGateFooter(p, &r.Header, r.Gaps, lists.Map(r.Nodes, func(n NodeRemoval) cluster.NodeID { return n.Node }))
	}).WithJSON(func() any { return removalJSON(r) })
}

// summarizeRemovals names the registered nodes that can be removed.
func summarizeRemovals(nodes []NodeRemoval) string {
	var safe []cluster.NodeID
	for i := range nodes {
		if nodes[i].Verdict == RemovalSafe && nodes[i].Class == cluster.Registered {
			safe = append(safe, nodes[i].Node)
		}
	}
	if len(safe) == 0 {
		return "No node is known to be removable now."
	}
	return wording.JoinOr(safe) + " can be removed."
}

// addManifestMatch states which registered nodes a manifest no longer starts, and which lose roles.
func addManifestMatch(p *page.Page, m *ManifestMatch) {
	switch name := m.Name.String(); {
	case m.Unknown != "":
		p.AddParagraph("It is unknown which nodes ", name, " no longer starts: ", m.Unknown, ".")
	case len(m.Dropped) > 0:
		p.AddParagraph(name, " no longer starts ", wording.JoinAnd(m.Dropped), ".")
	case len(m.LostRoles) > 0:
		p.AddParagraph(name, " takes roles from ", wording.Count(len(m.LostRoles), "node"), ".")
	default:
		p.AddParagraph(name, " removes no node: it still starts ", wording.JoinAnd(m.Started), ".")
	}
	if len(m.Unrelated) > 0 {
		p.AddLine("Not checked: ", wording.JoinAnd(m.Unrelated),
			", which no StatefulSet of the manifest would start with any number of replicas.")
	}
	if len(m.UnknownRoles) > 0 {
		p.AddLine("Not checked: the roles of ", wording.JoinAnd(m.UnknownRoles), ", which the manifest does not show. Set RESTATE_ROLES in it.")
	}
	for _, loss := range m.LostRoles {
		p.AddSection(loss.Node.String()+" without "+wording.JoinAnd(loss.Roles), ": ",
			removalVerdictStyles[loss.Verdict].Span(string(loss.Verdict)))
		addBlockers(p, "Blockers:", loss.Blockers)
	}
}

// formatRemovalVerdict returns the verdict on removing a node or, if the removal is blocked, the
// number of remaining steps.
func formatRemovalVerdict(n *NodeRemoval) string {
	if n.Verdict == RemovalBlocked && len(n.Steps) > 0 {
		return "blocked: " + wording.Count(len(n.Steps), "step")
	}
	return string(n.Verdict)
}

func summarizeBlockers(n *NodeRemoval) string {
	var list []string
	for _, b := range n.Blockers {
		list = append(list, string(b.Kind)+wording.Parenthesize(wording.NonZero(b.Count)))
	}
	if len(list) == 0 && n.Class != cluster.Registered {
		return "none: " + n.Class.String()
	}
	return strings.Join(list, ", ")
}

// addNodeRemoval adds the verdict on one node. If joint is set, the remaining risk and the steps
// are omitted, because those for several nodes follow.
func addNodeRemoval(p *page.Page, n *NodeRemoval, joint bool) {
	verdict := formatRemovalVerdict(n)
	if joint {
		verdict = string(n.Verdict)
	}
	p.AddSection(n.Node.String(), ": ", removalVerdictStyles[n.Verdict].Span(verdict))
	facts := []string{n.Class.String()}
	if n.Class == cluster.Undetermined {
		facts[0] = "the node's entry in the nodes configuration is unreadable"
	}
	if len(n.Roles) > 0 {
		facts = append(facts, wording.Join(n.Roles, ", "), "storage state "+string(n.StorageState), "worker state "+string(n.WorkerState))
	}
	if p.ShowAll || n.Class != cluster.Registered && n.Verdict != RemovedTooEarly {
		p.AddIndented(2, strings.Join(facts, " · "))
	}
	blockersTitle := "Blockers:"
	if n.Verdict == RemovedTooEarly {
		blockersTitle = "Remaining references:"
	}
	addBlockers(p, blockersTitle, n.Blockers)
	// that restatectl refuses a blocked node too is no news, and an absent node needs no removal
	accepts := n.Restatectl.Accepts
	if p.ShowAll || n.Verdict != RemovedTooEarly && (accepts == nil || *accepts || n.Verdict != RemovalBlocked) {
		p.AddBlankLine()
		_, sentence := describeRestatectlOutcome(n)
		p.AddLabelled(2, page.Code.Span("restatectl nodes remove"), sentence)
	}
	if !joint {
		addRemovalWarning(p, n.RemainingRisk)
		p.AddStepsSection("Remediation", n.Steps)
	}
}

func addBlockers(p *page.Page, title string, blockers []Blocker) {
	if len(blockers) > 0 {
		p.AddBlankLine()
		p.AddIndented(2, title)
	}
	for _, b := range blockers {
		text := b.Message
		if len(b.Loglets) > 0 {
			text += ": " + wording.JoinAnd(b.Loglets)
		} else if len(b.Partitions) > 0 {
			text += ": " + wording.IDRanges(b.Partitions)
		}
		p.AddItem(4, 18, string(b.Kind), text)
	}
}

func addRemovalWarning(p *page.Page, a *RemainingRisk) {
	if a != nil && a.Warning != "" {
		p.AddBlankLine()
		p.AddIndented(2, a.Warning)
	}
}

// addJointRemoval adds the blockers and warnings that arise only when several nodes are removed
// together, and the plan for all of them.
func addJointRemoval(p *page.Page, t *JointRemoval) {
	verdict := page.Join(page.Green.Span("enough nodes remain"))
	if len(t.Blockers) > 0 {
		verdict = page.Join(page.Red.Span(string(RemovalBlocked)), ", in addition to the blockers of each node")
	}
	p.AddSection(wording.JoinAnd(t.Nodes)+" together", ": ", verdict)
	addBlockers(p, "Blockers:", t.Blockers)
	addRemovalWarning(p, t.RemainingRisk)
	p.AddStepsSection("Remediation", t.Steps)
}

// describeRestatectlOutcome returns the predicted outcome of "restatectl nodes remove" as a short
// label and as a sentence with the reason.
func describeRestatectlOutcome(n *NodeRemoval) (word, sentence string) {
	a := &n.Restatectl
	switch {
	case a.Accepts == nil && n.Class == cluster.Undetermined:
		return "unknown", "may accept or refuse: the node's entry is unreadable"
	case a.Accepts == nil:
		return "unknown", "may accept or refuse: some logs were not captured"
	case a.Reason == ReasonNotRegistered:
		return "accepts", "would succeed and change nothing: " + n.Node.String() + " is not registered"
	case a.Reason == ReasonStorageDisabled:
		return "accepts", "would accept: it skips the nodesets of a disabled log server, and never checks partitions"
	case *a.Accepts:
		return "accepts", "would accept" + wording.If(n.Verdict == RemovalBlocked, ": it does not check for these blockers")
	case a.Reason == ReasonRestatectlPanics:
		return "panics", "would panic: a loglet's id does not match its log and segment index"
	case len(a.Refusals) == 1:
		return "refuses", "would refuse: " + a.Refusals[0]
	}
	return "refuses", fmt.Sprintf("would refuse, naming one of %d loglets: %s", len(a.Refusals), a.Refusals[0])
}
