package format

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/whatif"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

var removalVerdictStyles = map[whatif.RemovalVerdict]textStyle{
	whatif.RemovalSafe: greenStyle, whatif.RemovalBlocked: boldRedStyle, whatif.RemovedTooEarly: boldRedStyle,
	whatif.RemovalUndecided: boldStyle,
}

// Removable formats the verdicts on removing nodes. With brief it prints one table row for each
// node, and otherwise each node's blockers and steps.
func Removable(r *whatif.RemovalReport, brief bool) PrintableAnswer {
	return newAnswer(r, func(p *page, r *whatif.RemovalReport) {
		if brief {
			p.addLine(summarizeRemovals(r.Nodes))
		} else {
			p.addGateAnswer(r.Decide())
		}
		if statusRank(r.Status) > 0 {
			p.addBlankLine()
			p.addLabelledVerdict("Current state", diagnosis.StatusVerdict(r.Status))
		}
		if r.Manifest != nil {
			p.addManifestMatch(r.Manifest)
		}
		if brief {
			p.addBlankLine()
			addTable(p, []string{"NODE", "NAME", "STORAGE", "WORKER", "VERDICT", "RESTATECTL", "BLOCKERS"}, r.Nodes,
				func(n *whatif.NodeRemoval) []string {
					outcome, _ := describeRestatectlOutcome(n)
					return formatCells(n.Node, n.Name, n.StorageState, n.WorkerState, string(n.Verdict), outcome,
						summarizeBlockers(n))
				}, showAllHint)
		} else {
			for i := range r.Nodes {
				p.addNodeRemoval(&r.Nodes[i], r.JointRemoval != nil && slices.Contains(r.JointRemoval.Nodes, r.Nodes[i].Node))
			}
			if r.JointRemoval != nil {
				p.addJointRemoval(r.JointRemoval)
			}
		}
		p.addUndecidedParts(r.Undecided)
		p.addGateFooter(&r.Header, r.Gaps, lists.Map(r.Nodes, func(n whatif.NodeRemoval) cluster.NodeID { return n.Node }))
	}).withJSON(func() any { return removalJSON(r) })
}

// summarizeRemovals names the registered nodes that can be removed.
func summarizeRemovals(nodes []whatif.NodeRemoval) string {
	var safe []cluster.NodeID
	for i := range nodes {
		if nodes[i].Verdict == whatif.RemovalSafe && nodes[i].Class == cluster.Registered {
			safe = append(safe, nodes[i].Node)
		}
	}
	if len(safe) == 0 {
		return "No node is known to be removable now."
	}
	return wording.JoinOr(safe) + " can be removed."
}

// addManifestMatch states which registered nodes a manifest no longer starts, and which lose roles.
func (p *page) addManifestMatch(m *whatif.ManifestMatch) {
	switch name := m.Name.String(); {
	case m.Unknown != "":
		p.addParagraph("It is unknown which nodes ", name, " no longer starts: ", m.Unknown, ".")
	case len(m.Dropped) > 0:
		p.addParagraph(name, " no longer starts ", wording.JoinAnd(m.Dropped), ".")
	case len(m.LostRoles) > 0:
		p.addParagraph(name, " takes roles from ", wording.Count(len(m.LostRoles), "node"), ".")
	default:
		p.addParagraph(name, " removes no node: it still starts ", wording.JoinAnd(m.Started), ".")
	}
	if len(m.Unrelated) > 0 {
		p.addLine("Not checked: ", wording.JoinAnd(m.Unrelated),
			", which no StatefulSet of the manifest would start with any number of replicas.")
	}
	if len(m.UnknownRoles) > 0 {
		p.addLine("Not checked: the roles of ", wording.JoinAnd(m.UnknownRoles), ", which the manifest does not show. Set RESTATE_ROLES in it.")
	}
	for _, loss := range m.LostRoles {
		p.addSection(loss.Node.String()+" without "+wording.JoinAnd(loss.Roles), ": ",
			removalVerdictStyles[loss.Verdict].span(string(loss.Verdict)))
		p.addBlockers("Blockers:", loss.Blockers)
	}
}

// formatRemovalVerdict returns the verdict on removing a node or, if the removal is blocked, the
// number of remaining steps.
func formatRemovalVerdict(n *whatif.NodeRemoval) string {
	if n.Verdict == whatif.RemovalBlocked {
		return "blocked: " + wording.Count(len(n.Steps), "step")
	}
	return string(n.Verdict)
}

func summarizeBlockers(n *whatif.NodeRemoval) string {
	var list []string
	for _, b := range n.Blockers {
		list = append(list, string(b.Kind)+parenthesize(formatNonZero(b.Count)))
	}
	if len(list) == 0 && n.Class != cluster.Registered {
		return "none: " + n.Class.String()
	}
	return strings.Join(list, ", ")
}

// addNodeRemoval adds the verdict on one node. If joint is set, the remaining risk and the steps
// are omitted, because those for several nodes follow.
func (p *page) addNodeRemoval(n *whatif.NodeRemoval, joint bool) {
	verdict := formatRemovalVerdict(n)
	if joint {
		verdict = string(n.Verdict)
	}
	p.addSection(n.Node.String(), ": ", removalVerdictStyles[n.Verdict].span(verdict))
	facts := []string{n.Class.String()}
	if n.Class == cluster.Undetermined {
		facts[0] = "the node's entry in the nodes configuration is unreadable"
	}
	if len(n.Roles) > 0 {
		facts = append(facts, wording.Join(n.Roles, ", "), "storage state "+string(n.StorageState), "worker state "+string(n.WorkerState))
	}
	if p.ShowAll || n.Class != cluster.Registered && n.Verdict != whatif.RemovedTooEarly {
		p.addIndented(2, strings.Join(facts, " · "))
	}
	blockersTitle, stepsTitle := "Blockers:", "Steps to remove the node"
	if n.Verdict == whatif.RemovedTooEarly {
		blockersTitle, stepsTitle = "Remaining references:", "Remediation"
	}
	p.addBlockers(blockersTitle, n.Blockers)
	// that restatectl refuses a blocked node too is no news, and an absent node needs no removal
	accepts := n.Restatectl.Accepts
	if p.ShowAll || n.Verdict != whatif.RemovedTooEarly && (accepts == nil || *accepts || n.Verdict != whatif.RemovalBlocked) {
		p.addBlankLine()
		_, sentence := describeRestatectlOutcome(n)
		p.addLabelled(2, codeStyle.span("restatectl nodes remove"), sentence)
	}
	if !joint {
		p.addRemovalWarning(n.RemainingRisk)
		p.addStepsSection(stepsTitle, n.Steps)
	}
}

func (p *page) addBlockers(title string, blockers []whatif.Blocker) {
	if len(blockers) > 0 {
		p.addBlankLine()
		p.addIndented(2, title)
	}
	for _, b := range blockers {
		text := b.Message
		if len(b.Loglets) > 0 {
			text += ": " + wording.JoinAnd(b.Loglets)
		} else if len(b.Partitions) > 0 {
			text += ": " + wording.IDRanges(b.Partitions)
		}
		p.addItem(4, 18, string(b.Kind), text)
	}
}

func (p *page) addRemovalWarning(a *whatif.RemainingRisk) {
	if a != nil && a.Warning != "" {
		p.addBlankLine()
		p.addIndented(2, a.Warning)
	}
}

// addJointRemoval adds the blockers and warnings that arise only when several nodes are removed
// together, and the plan for all of them.
func (p *page) addJointRemoval(t *whatif.JointRemoval) {
	verdict := joinSpans(greenStyle.span("enough nodes remain"))
	if len(t.Blockers) > 0 {
		verdict = joinSpans(boldRedStyle.span(string(whatif.RemovalBlocked)), ", in addition to the blockers of each node")
	}
	p.addSection(wording.JoinAnd(t.Nodes)+" together", ": ", verdict)
	p.addBlockers("Blockers:", t.Blockers)
	p.addRemovalWarning(t.RemainingRisk)
	p.addStepsSection("Steps to remove the nodes", t.Steps)
}

// describeRestatectlOutcome returns the predicted outcome of "restatectl nodes remove" as a short
// label and as a sentence with the reason.
func describeRestatectlOutcome(n *whatif.NodeRemoval) (word, sentence string) {
	a := &n.Restatectl
	switch {
	case a.Accepts == nil && n.Class == cluster.Undetermined:
		return "unknown", "may accept or refuse: the node's entry is unreadable"
	case a.Accepts == nil:
		return "unknown", "may accept or refuse: some logs were not captured"
	case a.Reason == whatif.ReasonNotRegistered:
		return "accepts", "would succeed and change nothing: " + n.Node.String() + " is not registered"
	case a.Reason == whatif.ReasonStorageDisabled:
		return "accepts", "would accept: it skips the nodesets of a disabled log server, and never checks partitions"
	case *a.Accepts:
		return "accepts", "would accept" + textIf(n.Verdict == whatif.RemovalBlocked, ": it does not check for these blockers")
	case a.Reason == whatif.ReasonRestatectlPanics:
		return "panics", "would panic: a loglet's id does not match its log and segment index"
	case len(a.Refusals) == 1:
		return "refuses", "would refuse: " + a.Refusals[0]
	}
	return "refuses", fmt.Sprintf("would refuse, naming one of %d loglets: %s", len(a.Refusals), a.Refusals[0])
}
