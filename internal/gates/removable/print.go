package removable

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

var removalVerdictStyles = map[RemovalVerdict]page.Style{
	RemovalSafe: page.Green, RemovalBlocked: page.Red, RemovedTooEarly: page.Red,
	RemovalUndecided: page.Bold,
}

// Printable formats the verdicts on removing nodes. With brief it prints one table row for
// each node, and otherwise each node's blockers and steps.
func Printable(result *RemovalReport, brief bool) page.Answer {
	return page.NewAnswer(result, func(p *page.Page, result *RemovalReport) {
		undecided := result.Undecided
		if brief {
			p.AddLine(summarizeRemovals(result.Nodes))
		} else {
			answer, reason := result.Decide()
			diagnosis.AddGateAnswer(p, answer, reason)
			if answer == health.Undecided && result.lacksOnlyLiveState {
				diagnosis.AddLiveStateRequest(p, result.Status)
				undecided = nil // that line says the same
			} else if answer == health.Undecided && result.areAllRemoved() {
				p.AddLine("To find out, ask again on a new, full capture from ", page.Code.Span("restate-lint capture"), ".")
			}
		}
		needsRepair := diagnosis.StatusSeverity(result.Status) > 0 || result.Current.Prohibition() != ""
		if needsRepair {
			p.AddBlankLine()
			diagnosis.AddLabelledVerdict(p, "Current state", result.Current)
		}
		if result.Manifest != nil {
			addManifestMatch(p, result.Manifest)
		}
		if result.RoleChange != nil {
			addRoleChange(p, result.RoleChange, result.Status.Evidence().Capture)
		}
		if brief {
			p.AddBlankLine()
			header := []string{"NODE", "NAME", "STORAGE", "WORKER", "VERDICT", "RESTATECTL", "BLOCKERS"}
			page.AddTable(p, header, result.Nodes, removalRow, page.ShowAllHint)
			if needsRepair && p.IsWebPage {
				p.AddParagraph(report.PlanPointer(p)).Task = report.PlanPointerTask
			}
		} else {
			addRemovalDetails(p, result)
		}
		report.AddUndecidedParts(p, undecided)
		ids := lists.Map(result.Nodes, func(n NodeRemoval) cluster.NodeID { return n.Node })
		diagnosis.AddGateFooter(p, &result.Header, result.Gaps, ids)
	}).WithJSON(func() any { return removalJSON(result) })
}

func removalRow(removal *NodeRemoval) []string {
	outcome, _ := describeRestatectlOutcome(removal)
	return page.FormatCells(removal.Node, removal.Name, removal.StorageState, removal.WorkerState,
		string(removal.Verdict), outcome, summarizeBlockers(removal))
}

func addRemovalDetails(p *page.Page, result *RemovalReport) {
	for i := range result.Nodes {
		addNodeRemoval(p, &result.Nodes[i], result.JointRemoval.includes(result.Nodes[i].Node))
	}
	if result.JointRemoval != nil {
		addJointRemoval(p, result.JointRemoval)
	}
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
func addManifestMatch(p *page.Page, match *ManifestMatch) {
	switch name := match.Name.String(); {
	case match.Unknown != "":
		p.AddParagraph("It is unknown which nodes ", name, " no longer starts: ", match.Unknown, ".")
	case len(match.Dropped) > 0:
		p.AddParagraph(name, " no longer starts ", wording.JoinAnd(match.Dropped), ".")
	case len(match.LostRoles) > 0:
		p.AddParagraph(name, " takes roles from ", wording.Count(len(match.LostRoles), "node"), ".")
	default:
		p.AddParagraph(name, " removes no node: it still starts ", wording.JoinAnd(match.Started), ".")
	}
	if len(match.Dropped) > 0 && len(match.LostRoles) > 0 {
		p.AddLine("It also takes roles away. Remove the nodes first, with a manifest that keeps these roles, " +
			"and then ask about this one again.")
	}
	if len(match.Unrelated) > 0 {
		p.AddLine("Not checked: ", wording.JoinAnd(match.Unrelated),
			", which no StatefulSet of the manifest would start with any number of replicas.")
	}
	if len(match.UnknownRoles) > 0 {
		p.AddLine("Not checked: the roles of ", wording.JoinAnd(match.UnknownRoles),
			", which the manifest does not show. Set RESTATE_ROLES in it.")
	}
}

// addRoleChange adds the verdict on each node that gives up roles, and the plan for all of them.
func addRoleChange(p *page.Page, change *RoleChange, capture *evidence.Capture) {
	isCheckInSteps := slices.ContainsFunc(change.Steps, func(step actions.Step) bool { return step.Action == actions.DropRoles })
	if change.AddressCheck != "" && !isCheckInSteps {
		p.AddParagraph(change.AddressCheck)
	}
	hasRole := func(loss RoleLoss) bool { return slices.ContainsFunc(loss.Roles, capture.Nodes.Get(loss.Node).HasRole) }
	// Nodes share a section if it would be the same for each.
	content := func(loss RoleLoss) string { return fmt.Sprint(loss.Roles, loss.Verdict, loss.Blockers, hasRole(loss)) }
	for _, alike := range lists.GroupBy(change.Nodes, content) {
		loss, ids := alike[0], nodesLosing(alike, cluster.Roles...)
		verdict := removalVerdictStyles[loss.Verdict].Span(string(loss.Verdict))
		if loss.Verdict == RemovalSafe && change.restarts.Answer != "" {
			verdict = page.Bold.Span("no blocker, apart from the restart")
		}
		p.AddSection(wording.JoinAnd(ids)+" without "+wording.JoinAnd(loss.Roles), ": ", verdict,
			wording.If(!hasRole(loss), " ("+wording.Plural(len(ids), "it does", "they do")+" not have "+
				wording.Plural(len(loss.Roles), "that role", "those roles")+" now)"))
		addBlockers(p, wording.Plural(len(ids), "Blockers:", "Blockers of each node:"), loss.Blockers)
	}
	addRemovalWarning(p, change.RemainingRisk)
	p.AddStepsSection("Remediation", change.Steps)
}

// formatRemovalVerdict returns the verdict on removing a node or, if the removal is blocked, the
// number of remaining steps.
func formatRemovalVerdict(removal *NodeRemoval) string {
	if removal.Verdict == RemovalBlocked && len(removal.Steps) > 0 {
		return "blocked: " + wording.Count(len(removal.Steps), "step")
	}
	return string(removal.Verdict)
}

func summarizeBlockers(removal *NodeRemoval) string {
	var list []string
	for _, b := range removal.Blockers {
		list = append(list, string(b.Kind)+wording.Parenthesize(wording.NonZero(b.Count)))
	}
	if len(list) == 0 && removal.Class != cluster.Registered {
		return "none: " + removal.Class.String()
	}
	return strings.Join(list, ", ")
}

// addNodeRemoval adds the verdict on one node. joint is true if the node is removed together with
// others. The remaining risk and the steps are then omitted, because addJointRemoval prints them
// for all these nodes.
func addNodeRemoval(p *page.Page, removal *NodeRemoval, joint bool) {
	verdict := formatRemovalVerdict(removal)
	if joint {
		verdict = string(removal.Verdict)
	}
	p.AddSection(removal.Node.String(), ": ", removalVerdictStyles[removal.Verdict].Span(verdict))
	needsClass := removal.Class != cluster.Registered && removal.Verdict != RemovedTooEarly
	if p.ShowAll || needsClass {
		p.AddIndented(2, describeNodeEntry(removal))
	}
	blockersTitle := "Blockers:"
	if removal.Verdict == RemovedTooEarly {
		blockersTitle = "Remaining references:"
	}
	addBlockers(p, blockersTitle, removal.Blockers)
	if p.ShowAll || isRestatectlOutcomeNews(removal) {
		p.AddBlankLine()
		_, sentence := describeRestatectlOutcome(removal)
		p.AddLabelled(2, page.Code.Span("restatectl nodes remove"), sentence)
	}
	if !joint {
		addRemovalWarning(p, removal.RemainingRisk)
		p.AddStepsSection("Remediation", removal.Steps)
	}
}

// describeNodeEntry returns the class, the roles and the states of a node on one line.
func describeNodeEntry(removal *NodeRemoval) string {
	class := removal.Class.String()
	if removal.Class == cluster.Undetermined {
		class = "the node's entry in the nodes configuration is unreadable"
	}
	facts := []string{class}
	if len(removal.Roles) > 0 {
		facts = append(facts, wording.Join(removal.Roles, ", "),
			"storage state "+string(removal.StorageState), "worker state "+string(removal.WorkerState))
	}
	return strings.Join(facts, " · ")
}

// isRestatectlOutcomeNews reports whether it is worth printing what `restatectl nodes remove` would
// do. It is not if the removal is blocked and restatectl would refuse it too, or if the node was
// removed too early. Beside an unknown verdict, "would accept" would read like a permission.
func isRestatectlOutcomeNews(removal *NodeRemoval) bool {
	accepts := removal.Restatectl.Accepts
	refusesToo := removal.Verdict == RemovalBlocked && accepts != nil && !*accepts
	invites := removal.Verdict == RemovalUndecided && accepts != nil && *accepts && removal.Class == cluster.Registered
	return removal.Verdict != RemovedTooEarly && !refusesToo && !invites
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

func addRemovalWarning(p *page.Page, risk *RemainingRisk) {
	if risk != nil && risk.Warning != "" {
		p.AddBlankLine()
		p.AddIndented(2, risk.Warning)
	}
}

// addJointRemoval adds the blockers and warnings that arise only when several nodes are removed
// together, and the plan for all of them.
func addJointRemoval(p *page.Page, joint *JointRemoval) {
	verdict := page.Join(page.Green.Span("enough nodes remain"))
	if len(joint.Blockers) > 0 {
		verdict = page.Join(page.Red.Span(string(RemovalBlocked)), ", in addition to the blockers of each node")
	}
	p.AddSection(wording.JoinAnd(joint.Nodes)+" together", ": ", verdict)
	addBlockers(p, "Blockers:", joint.Blockers)
	addRemovalWarning(p, joint.RemainingRisk)
	p.AddStepsSection("Remediation", joint.Steps)
}

// describeRestatectlOutcome returns the predicted outcome of "restatectl nodes remove" as a short
// label and as a sentence with the reason.
func describeRestatectlOutcome(removal *NodeRemoval) (word, sentence string) {
	prediction := &removal.Restatectl
	switch {
	case prediction.Accepts == nil && removal.Class == cluster.Undetermined:
		return "unknown", "may accept or refuse: the node's entry is unreadable"
	case prediction.Accepts == nil:
		return "unknown", "may accept or refuse: some logs were not captured"
	case prediction.Reason == ReasonNotRegistered:
		return "accepts", "would succeed and change nothing: " + removal.Node.String() + " is not registered"
	case prediction.Reason == ReasonStorageDisabled:
		return "accepts", "would accept: it skips the nodesets of a disabled log server, and never checks partitions"
	case *prediction.Accepts:
		caveat := wording.If(removal.Verdict == RemovalBlocked, ": it does not check for these blockers")
		return "accepts", "would accept" + caveat
	case prediction.Reason == ReasonRestatectlPanics:
		return "panics", "would panic: a loglet's id does not match its log and segment index"
	case len(prediction.Refusals) == 1:
		return "refuses", "would refuse: " + prediction.Refusals[0]
	}
	return "refuses", fmt.Sprintf("would refuse, naming one of %d loglets: %s",
		len(prediction.Refusals), prediction.Refusals[0])
}
