package upgrade

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/planner"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/gates/whatif"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/documents"
)

// Restarts divides the nodes that take part in a change into those that still have to restart, and
// those that do not. If an upgrade needs an intermediate release, Restarts covers only the upgrade
// to that release.
type Restarts struct {
	// Done are the nodes that need no restart. Remaining are the others, in the order of their
	// restarts.
	Done      []Node `json:"done"`
	Remaining []Node `json:"remaining"`
}

// isComplete reports whether the capture shows that no node has to restart.
func (r Restarts) isComplete() bool { return len(r.Remaining) == 0 && len(r.Done) > 0 }

// planRestarts divides the nodes into those that are done and those that must restart to reach
// target. An upgrade leaves nodes alone that are already past target.
//
// Nodes on the newest release restart last, because older nodes may be unable to take over their
// work. Among the nodes of one release, those with the lastRole of the change are upgraded last and
// rolled back first.
func (e *evaluator) planRestarts(target cluster.Release) Restarts {
	isUpgrade := !e.request.To.IsZero()
	mustRestart := func(node Node) bool {
		if isUpgrade {
			return node.Release.Compare(target) < 0
		}
		return node.Release.Compare(target) > 0 || e.missingVqueues[node.ID]
	}
	remaining, done := lists.Split(e.members, mustRestart)
	restarts := Restarts{Done: analyze.OrEmpty(done), Remaining: analyze.OrEmpty(remaining)}
	role := restarts.lastRole(target)
	slices.SortStableFunc(restarts.Remaining, func(a, b Node) int {
		if !compat.IsSameMinor(a.Release, b.Release) {
			return a.Release.Compare(b.Release)
		}
		order := cmp.Compare(upgradeRank(a, role), upgradeRank(b, role))
		if isUpgrade {
			return order
		}
		return -order
	})
	return restarts
}

// upgradeRank returns the sort key for the restarts of nodes that run the same release. Nodes
// without the given role come first, then workers that have the role, and then the other nodes that
// have it. So the role is upgraded after the workers, as far as possible.
func upgradeRank(n Node, lastRole cluster.Role) int {
	switch {
	case !n.node.HasRole(lastRole):
		return 0
	case n.node.HasRole(cluster.RoleWorker):
		return 1
	}
	return 2
}

// lastRole returns the role whose nodes should be upgraded last on the way to target, or "" if
// there is none. A node with that role triggers a known fault if it runs a newer release than the
// workers.
func (r Restarts) lastRole(target cluster.Release) cluster.Role {
	for _, fault := range knownfaults.OfMixedReleases() {
		if fault.BesideRole != cluster.RoleWorker && len(r.exposedWorkers(fault, target)) > 0 {
			return fault.BesideRole
		}
	}
	return ""
}

// exposedWorkers returns the workers that the given fault of mixed releases can affect during the
// change to target. In the result, Node.Release is the release with which the worker is affected.
//
// Each node is considered with the release that it runs now. A node that still has to restart is
// also considered with target, unless target is zero. A worker is exposed only if a different node
// can trigger the fault, by having the role fault.BesideRole and running fault.Beside or newer.
func (r Restarts) exposedWorkers(fault *knownfaults.Fault, target cluster.Release) []Node {
	var older, newer []Node
	for position, n := range slices.Concat(r.Done, r.Remaining) {
		releases := []cluster.Release{n.Release}
		if mustRestart := position >= len(r.Done); mustRestart && !target.IsZero() {
			releases = append(releases, target)
		}
		newest := slices.MaxFunc(releases, cluster.Release.Compare)
		if newest.Final().Compare(fault.Beside) >= 0 && n.node.HasRole(fault.BesideRole) {
			newer = append(newer, n)
		}
		if i := slices.IndexFunc(releases, fault.Affects); i >= 0 && n.node.HasRole(cluster.RoleWorker) {
			n.Release = releases[i]
			older = append(older, n)
		}
	}
	return slices.DeleteFunc(older, func(n Node) bool {
		isOnlyNewerNode := len(newer) == 1 && newer[0].ID == n.ID
		return len(newer) == 0 || isOnlyNewerNode
	})
}

// checkKnownFaults adds warnings for the known faults that the change would expose the cluster to:
// faults of the target release, and faults that occur while the nodes run different releases. It
// returns the faults that affect the cluster, or may affect it. It does nothing if no node has to
// restart.
func (e *evaluator) checkKnownFaults(target cluster.Release, restarts Restarts) []*knownfaults.Fault {
	if restarts.isComplete() {
		return nil
	}
	return slices.Concat(e.checkFaultsOfRelease(target), e.checkFaultsOfMixedReleases(target, restarts))
}

// checkFaultsOfRelease adds a warning for each known fault of the target release to which the
// cluster is exposed. If the capture does not show whether the cluster is exposed to some faults,
// it lists those faults in one undecided finding. It returns the faults of both groups.
func (e *evaluator) checkFaultsOfRelease(target cluster.Release) (faults []*knownfaults.Fault) {
	var missing []documents.Kind
	var undecided []string
	for _, fault := range knownfaults.OfReleases() {
		if !fault.Affects(target) {
			continue
		}
		observed, lacking := e.exposure(fault)
		if observed != "" {
			e.warnOfFault(fault, target, observed, waysToAvoid(fault, target))
			faults = append(faults, fault)
		} else if len(lacking) > 0 {
			missing = append(missing, lacking...)
			undecided = append(undecided, "#"+fault.Issue)
			faults = append(faults, fault)
		}
	}
	if len(undecided) > 0 {
		title := fmt.Sprintf("Whether these known faults of Restate %v affect the cluster: %s.",
			target, wording.JoinAnd(undecided))
		item := newFinding(upgradeBlockedID, "known-faults", title)
		e.report.addUndecided(item, wording.Join(lists.SortedUnion(missing), ", "))
	}
	return faults
}

// waysToAvoid returns the actions that avoid a known fault of the target release. If a patch of the
// same minor release has a fix, the first action is to choose that patch. The fault's workaround
// follows.
//
// A workaround that has to be planned, such as a restart or a trim, is replaced by a reference to
// the check command, which will know the state of the cluster when the workaround is needed.
func waysToAvoid(fault *knownfaults.Fault, target cluster.Release) (ways actions.List) {
	if compat.IsSameMinor(fault.Fixed, target) {
		ways = append(ways, actions.ChooseRelease.Described("Choose {} or newer, which has a fix.", fault.Fixed))
	}
	if len(fault.Workaround) > 0 && !planner.AreIndependent(fault.Workaround) {
		return append(ways, actions.Inspect.Described(
			"If that happens, get the workaround from `restate-lint check --all` on a new capture."))
	}
	return append(ways, fault.Workaround...)
}

// checkFaultsOfMixedReleases adds a warning for each known fault that can affect workers while the
// nodes run different releases during the change to target. It returns those faults.
func (e *evaluator) checkFaultsOfMixedReleases(
	target cluster.Release, restarts Restarts,
) (faults []*knownfaults.Fault) {
	for _, fault := range knownfaults.OfMixedReleases() {
		workers := restarts.exposedWorkers(fault, target)
		if exposure, _ := e.exposure(fault); len(workers) > 0 && exposure != "" {
			observed := "workers that can be affected: " + wording.JoinAnd(slices.Sorted(slices.Values(idsOf(workers))))
			e.warnOfFault(fault, workers[0].Release, observed, nil)
			faults = append(faults, fault)
		}
	}
	return faults
}

// warnOfFault adds a warning that the given release has a known fault, unless the report already
// warns of a fault with the same id. observed describes what exposes the cluster to the fault.
// workaround may be empty.
func (e *evaluator) warnOfFault(
	fault *knownfaults.Fault, affected cluster.Release, observed string, workaround actions.List,
) {
	isSameFault := func(f Finding) bool { return f.fault != nil && f.fault.ID() == fault.ID() }
	if slices.ContainsFunc(e.report.Findings, isSameFault) {
		return
	}
	item := newFinding(lint.RuleReleaseWithKnownFault, fault.ID(), fault.Title(affected)+".")
	item.Observed = observed
	item.Actions = workaround
	item.Source = fault.Source()
	item.fault = fault
	item.isPrecaution = fault.Precaution != nil
	item.isOptional = true
	item.Why = fault.Why
	e.report.add(Warning, item)
}

// exposure describes the property of the cluster that exposes it to the given known fault, or
// returns "" if the capture shows no such property. The second result lists the missing documents
// that might show one.
func (e *evaluator) exposure(fault *knownfaults.Fault) (observed string, missing []documents.Kind) {
	if fault.Exposure == nil {
		return "every cluster is exposed", nil
	}
	rule := lint.Rule{WithModel: diagnosis.Checks{Run: func(pass *diagnosis.Pass) { observed = fault.Exposure(pass) }}}
	output := rule.Check(e.Snapshot, e.report.checked.Model, lint.Request{})
	if output.Crash != "" {
		e.report.CrashedRules = append(e.report.CrashedRules, lint.RuleReleaseWithKnownFault+": "+output.Crash)
	}
	return observed, output.MissingDocuments
}

// recallFollowUps sets Report.Reminders to the steps that follow an upgrade to the minor release of
// target, for a cluster that already runs target. They are only reminders, because the capture
// shows neither whether the upgrade was recent, nor whether the operator has taken the steps.
func (e *evaluator) recallFollowUps(target cluster.Release) {
	for i := range upgradeHazards {
		g := &upgradeHazards[i]
		if !g.isFollowUp || !compat.IsSameMinor(g.since, target) {
			continue
		}
		// The hazard behind a precaution exists only during the change, so its detector finds nothing
		// afterwards. Always remind the operator of its steps.
		if g.isPrecaution || len(g.detect(e.Capture).observed) > 0 {
			for _, action := range g.plannedActions {
				e.report.Reminders = append(e.report.Reminders, action.Do.String())
			}
		}
	}
}

// goalOfStage returns the heading for the steps of the given stage, such as "Before" or "Upgrade".
// It returns "" for the stage of repairs.
func (e *evaluator) goalOfStage(stage remedies.Stage) string {
	if stage == remedies.Change && e.request.To.IsZero() {
		return "Rollback"
	}
	return map[remedies.Stage]string{
		remedies.Prepare: "Before", remedies.Change: "Upgrade", remedies.FollowUp: "Afterwards",
	}[stage]
}

// A SaferRoute recommends another release, as the target or as an intermediate step, if the
// requested change would expose the cluster to a known fault that loses writes. It is zero if there
// is no such recommendation.
type SaferRoute struct {
	// SaferRelease is the advice, in whole sentences.
	SaferRelease string `json:"safer_release,omitempty"`

	targetLosesWrites bool   // the fault is in the target release, not only in the transition
	saferQuestion     string // the subcommand and flags that check the recommended release
}

// adviseSaferRoute looks among the given faults for one that loses writes, and that the operator
// can avoid by choosing another target, or by upgrading to a fixed patch first. If there are
// several, it returns the advice for the last. Upgrading to a fixed patch first is no longer
// possible once a node runs the next minor release.
func (e *evaluator) adviseSaferRoute(faults []*knownfaults.Fault, target cluster.Release) (route SaferRoute) {
	for _, fault := range faults {
		if !fault.LosesWrites || fault.Fixed.IsZero() {
			continue
		}
		latest := compat.Lookup(fault.Fixed).LatestPatch
		reason := fmt.Sprintf("because %v fixed a loss of acknowledged writes (Restate issue #%s).",
			fault.Fixed, fault.Issue)
		switch {
		case fault.Affects(target):
			route.targetLosesWrites = true
			route.SaferRelease = fmt.Sprintf("Choose %v instead, %s This report is for %v.", latest, reason, target)
		case compat.IsSameMinor(e.newest, fault.Fixed) && e.CanReadSchema(cluster.Exactly(latest)):
			route.SaferRelease = fmt.Sprintf("Go through %v, %s The steps below go directly to %v.",
				latest, reason, target)
		default:
			continue
		}
		route.saferQuestion = e.request.question(latest, cluster.Release{})
		if latest.Compare(e.newest) < 0 {
			route.saferQuestion = e.request.question(cluster.Release{}, latest)
		}
	}
	return route
}

func idsOf(nodes []Node) (ids []cluster.NodeID) {
	for _, n := range nodes {
		ids = append(ids, n.ID)
	}
	return ids
}

// addRestartStep adds the step that restarts the nodes in restarts.Remaining with the target
// release. If no node is a single point of failure, it also sets Report.RestartLoop. It is called
// only if nothing prevents a "go".
func (e *evaluator) addRestartStep(target cluster.Release, restarts Restarts) {
	ids := idsOf(restarts.Remaining)
	hasRedundancy := len(e.status.CriticalNodes()) == 0
	gate := message.Verbatim(e.report.checked.OnNewCapture("whatif --without NODE" + e.request.sharedFlags()))
	precaution := "run this " + e.report.checked.CapturePlace() + ", "
	if hasRedundancy {
		precaution += "and wait for a YES."
	} else { // the answer may never be yes
		precaution += "check the downtime, and let the replicas catch up. " + planner.CatchUpInstruction
	}
	var nodeList any = ids // the planner adds the names
	ordering := ", one at a time and in this order. Before each, " + precaution
	switch len(ids) {
	case 0:
		nodeList = "all nodes"
	case 1:
		ordering, gate = ".", nil
	}
	role := restarts.lastRole(target)
	hasRole := func(n Node) bool { return n.node.HasRole(role) }
	if slices.ContainsFunc(restarts.Remaining, hasRole) && !lists.All(restarts.Remaining, hasRole) {
		ordering += fmt.Sprintf(
			" The order keeps the role %s from running a newer release than the workers, as far as possible.", role)
	}
	do := message.New("Restart {} with Restate {}{}", nodeList, target, ordering)
	restart := actions.Action{Kind: actions.RestartWithChange, Args: message.Nodes(ids...), Do: do, Command: gate}
	e.addChange(remedies.Change, restart)
	if hasRedundancy {
		e.report.RestartLoop = whatif.RestartLoop(e.Nodes, ids, e.report.checked.CaptureCommand(),
			e.request.sharedFlags())
	}
}
