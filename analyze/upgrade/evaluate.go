package upgrade

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// ErrUnknownRelease is returned by Evaluate if neither the capture nor the request shows which
// release the cluster runs.
var ErrUnknownRelease = errors.New("the capture does not show which release the cluster runs. " +
	"Add nodes_config or a .cluster-marker to the capture, or use --from")

// An evaluator holds the state of one call of Evaluate and fills in its report.
type evaluator struct {
	*snapshots.Snapshot
	status  *remediation.Diagnosis
	request Request
	report  *Report
	nodes   []*snapshots.Node
	// oldest and newest are the range of releases that the nodes run now. newestEver also includes
	// releases that ran earlier, according to the cluster markers.
	oldest, newest, newestEver cluster.Release
	// missingVqueues is the result of nodesMissingVqueuesSetting.
	missingVqueues map[cluster.NodeID]bool
	// upgradeEndsOutage is set if the cluster is down because its releases cannot read the schema
	// registry, and the target release can.
	upgradeEndsOutage bool
}

// Evaluate decides whether the cluster in s can be upgraded or rolled back as requested. checks are
// the rules to run against the target release. version is the version of restate-lint, for the
// report header.
//
// It returns ErrUnknownRelease if the running release cannot be determined, and another error if
// the request is neither an upgrade nor a rollback of this cluster.
func Evaluate(version string, s *snapshots.Snapshot, checks []*lint.Rule, request Request) (*Report, error) {
	request.rules = checks
	e := &evaluator{Snapshot: s, status: remediation.Diagnose(s), missingVqueues: nodesMissingVqueuesSetting(s),
		request: request, nodes: registeredNodes(s), report: &Report{
			SchemaVersion: analyze.SchemaVersion, Tool: analyze.Tool{Name: "restate-lint", Version: version}, Capture: s.Name,
			ClusterName: s.ClusterName(),
			Running:     []ReleaseGroup{}, Blockers: []Reason{}, Warnings: []Reason{}, Undecided: []Reason{}, Steps: []remediation.Step{},
		}}
	e.determineReleases()
	if e.oldest.IsZero() {
		return nil, ErrUnknownRelease
	}
	if err := e.validateRequest(); err != nil {
		return nil, err
	}
	report, other := e.report, *e.report
	e.evaluate()
	// mixed minor releases: also evaluate the opposite direction
	if !isSameMinor(e.oldest, e.newest) {
		e.request.To, e.request.RollbackTo = cluster.Release{}, e.oldest
		if request.To.IsZero() {
			e.request.To, e.request.RollbackTo = e.newest, cluster.Release{}
		}
		report.Alternative, e.report = &other, &other
		e.evaluate()
	}
	return report, nil
}

// determineReleases determines the release of each node. Nodes report it since Restate 1.6. For
// older nodes it uses the oldest of Request.From and the cluster markers, or infers it from the
// cluster fingerprint.
func (e *evaluator) determineReleases() {
	fallback := e.request.From
	for _, marker := range e.Markers {
		if fallback.IsZero() || marker.CurrentRelease.Compare(fallback) < 0 {
			fallback = marker.CurrentRelease
		}
		e.newestEver = maxRelease(e.newestEver, marker.MaxRelease)
	}
	assumed := fallback.IsZero()
	if assumed && len(e.nodes) > 0 {
		fallback = release1x(5, 0) // the first release that creates a cluster fingerprint
		if e.Nodes.Fingerprint == 0 {
			fallback = release1x(4, 0)
		}
	}
	runs := make(map[cluster.Release]ReleaseGroup)
	for _, node := range e.nodes {
		release := node.Release
		if release.IsZero() {
			release = fallback
		}
		runs[release] = ReleaseGroup{release, append(runs[release].Nodes, node.ID), assumed && node.Release.IsZero()}
	}
	e.oldest, e.newest = fallback, fallback
	if len(runs) > 0 {
		all := slices.SortedFunc(maps.Values(runs), func(a, b ReleaseGroup) int { return a.Release.Compare(b.Release) })
		e.oldest, e.newest = all[0].Release, all[len(all)-1].Release
		e.report.Running = all
	}
	e.newestEver = maxRelease(e.newestEver, e.newest)
	e.report.From = e.oldest
}

// runningReleases returns a detection that lists the running releases and their nodes.
func (e *evaluator) runningReleases() (a detection) {
	for _, run := range e.report.Running {
		a.add(text.Position{}, "%v", run)
	}
	return a
}

func maxRelease(a, b cluster.Release) cluster.Release {
	if a.Compare(b) < 0 {
		return b
	}
	return a
}

// validateRequest returns an error if the request names no release, upgrades to an older release,
// or rolls back to a newer one.
func (e *evaluator) validateRequest() error {
	to, rollbackTo := e.request.To, e.request.RollbackTo
	switch {
	case to.IsZero() && rollbackTo.IsZero():
		return errors.New("specify a release to upgrade to or to roll back to")
	case !to.IsZero() && to.Compare(rollbackTo) < 0:
		return fmt.Errorf("cannot roll back to %v: it is newer than %v", rollbackTo, to)
	case !to.IsZero() && to.Compare(e.newest) < 0:
		return fmt.Errorf("the cluster already runs %v: use --rollback-to to check a rollback to %v", e.newest, to)
	case to.IsZero() && rollbackTo.Compare(e.newest) > 0:
		return fmt.Errorf("%v is newer than %v, which the cluster runs: use --to to check an upgrade", rollbackTo, e.newest)
	}
	return nil
}

func (e *evaluator) evaluate() {
	to, rollbackTo := e.request.To, e.request.RollbackTo
	e.report.To, e.report.RollbackTo = to, rollbackTo
	e.upgradeEndsOutage = !to.IsZero() && !e.CanReadSchema(e.oldest) && e.CanReadSchema(to) &&
		e.status.Service == health.Outage && len(e.status.Unresponsive) == 0
	e.checkClusterStatus()
	if to.IsZero() {
		e.checkRules(rollbackTo)
		e.evaluateRollback()
	} else {
		e.evaluateUpgrade()
	}
	e.report.Verdict = VerdictGo
	if len(e.report.Blockers) > 0 || e.request.RequireComplete && len(e.report.Undecided) > 0 {
		e.report.Verdict = VerdictNoGo
	}
}

// checkClusterStatus blocks a rolling restart while nodes are down or impaired, data is at risk, or
// a partition's leadership is frozen.
func (e *evaluator) checkClusterStatus() {
	now := e.status
	item := Reason{
		Check:    upgradeBlockedID,
		GateID:   "health",
		Message:  now.Headline.String(),
		Steps:    now.Steps,
		Evidence: "Restate documentation, upgrading: a rolling upgrade needs the other nodes",
	}
	switch {
	case e.upgradeEndsOutage:
	case now.Service == health.Outage, len(now.Unresponsive)+len(now.Impaired) > 0, now.Data == health.AtRisk, now.Data == health.Lost:
		appendReason(&e.report.Blockers, item)
	case now.Service == health.UndecidedService, now.Basis == health.Configuration:
		item.Missing = "sql/nodes, sql/partition_state"
		appendReason(&e.report.Undecided, item)
	case len(e.nodes) == 1: // a rule reports other single points of failure
		item.Message = fmt.Sprintf("%v is the only node. The cluster is unavailable while it restarts.", e.nodes[0].ID)
		appendReason(&e.report.Warnings, item)
	case now.Service == health.Degraded && slices.ContainsFunc(e.nodes, func(n *snapshots.Node) bool { return now.IsCritical(n.ID) }):
		// a cluster designed without redundancy is not degraded; a rule warns about its restarts
		appendReason(&e.report.Blockers, item)
	}
	var frozen detection
	var partitions []cluster.PartitionID
	for _, epoch := range e.Epochs {
		if epoch.LeadershipFreeze != nil {
			frozen.add(epoch.LeadershipFreeze.Pos, "partition %d", epoch.Partition)
			partitions = append(partitions, epoch.Partition)
		}
	}
	if len(partitions) > 0 {
		e.reportGate(&gate{
			id: "leadership-frozen", isBlocker: true,
			message: "A partition's leadership is frozen. When its leader restarts, no other node takes over.",
			steps: []remediation.Step{
				remediation.ActionSet{remediation.UnfreezeLeadership: message.Partitions(partitions...)}.Steps(e.Snapshot)[0],
				{Do: message.New("Wait until every partition has a leader."), Command: message.New("restatectl partitions list")},
			},
			evidence: "Restate release notes 1.7.0; restatedev/restate #4576",
		}, upgradeBlockedID, frozen)
	}
}

// appendReason appends item to items. It drops locations without a file and makes the item's slices
// non-nil, so that they encode as JSON arrays.
func appendReason(items *[]Reason, item Reason) {
	item.Locations = slices.DeleteFunc(append([]text.Position{}, item.Locations...), func(p text.Position) bool { return p.File == "" })
	item.Steps = append([]remediation.Step{}, item.Steps...)
	*items = append(*items, item)
}

// reportGate reports a gate as a blocker or warning if the detection has observations, and as
// undecided if a blocking gate lacks evidence.
func (e *evaluator) reportGate(g *gate, check string, a detection) {
	item := Reason{Check: check, GateID: g.id, Message: g.message, Steps: g.steps, Evidence: g.evidence, oldestAllowed: g.oldestAllowed}
	switch {
	case len(a.observed) > 0:
		files := slices.CompactFunc(a.positions, func(a, b text.Position) bool { return a.File == b.File })
		item.Observed, item.Locations = wording.JoinAnd(a.observed), files[:min(len(files), maxLocations)]
		if g.isBlocker {
			appendReason(&e.report.Blockers, item)
		} else {
			appendReason(&e.report.Warnings, item)
		}
	case a.missing != "" && g.isBlocker:
		item.Missing, item.Steps = a.missing, nil
		appendReason(&e.report.Undecided, item)
	}
}

// checkRules runs the lint rules for the target release. Errors become blockers. Warnings are
// reported only if the target release introduces or aggravates them.
func (e *evaluator) checkRules(target cluster.Release) {
	current := analyze.Check(e.Snapshot, e.request.rules, analyze.Options{Settings: e.request.Settings})
	atTarget := analyze.Check(e.Snapshot, e.request.rules, analyze.Options{Settings: e.request.Settings, Target: target})
	before := make(map[string]lint.Severity)
	for _, p := range current.Problems() {
		for _, f := range p.Effects {
			before[f.Fingerprint] = max(before[f.Fingerprint], f.Severity)
		}
		before[p.Causes[0].Fingerprint] = p.Severity
	}
	for _, p := range atTarget.Problems() {
		f := p.Causes[0]
		worse := p.Severity > before[f.Fingerprint]
		item := Reason{Check: f.Rule, Message: f.Title, Observed: f.Observed, Locations: []text.Position{f.Pos}, Steps: f.Steps}
		if more := len(p.Causes) - 1; more > 0 {
			item.Message += fmt.Sprintf(" (restate-lint check lists %d more)", more)
		}
		switch {
		// resolved by the restarts, or reported by a gate
		case f.Rule == "version-skew" || f.Rule == "schema-unreadable" && (e.CanReadSchema(target) || e.request.To.IsZero()):
		case p.Outage && len(e.report.Blockers) > 0: // already reported by checkClusterStatus
		case p.Severity == lint.Error && (worse || !e.upgradeEndsOutage):
			appendReason(&e.report.Blockers, item)
		case p.Severity == lint.Warning && worse:
			appendReason(&e.report.Warnings, item)
		}
	}
	unchecked := make(map[string][]string) // rule ids, keyed by the documents that they lack
	for _, o := range atTarget.Outcomes {
		if o.State == analyze.Crashed {
			e.report.CrashedRules = append(e.report.CrashedRules, o.Rule+": "+o.Crash)
		}
		// less severe rules could not produce a blocker
		if len(o.Missing) > 0 && o.Severity == lint.Error {
			lacking := wording.Join(o.Missing, ", ")
			unchecked[lacking] = append(unchecked[lacking], o.Rule)
		}
	}
	for _, missing := range slices.Sorted(maps.Keys(unchecked)) {
		appendReason(&e.report.Undecided, Reason{
			Check:   upgradeBlockedID,
			GateID:  "rules",
			Message: wording.JoinAnd(unchecked[missing]),
			Missing: missing,
		})
	}
}

// evaluateUpgrade evaluates the next upgrade on the path to the target. If intermediate releases
// are required, the last step is to capture and evaluate again.
func (e *evaluator) evaluateUpgrade() {
	to, next := lookupRelease(e.request.To), e.request.To
	if to.latestPatch.IsZero() {
		e.reportUnknownRelease(upgradeBlockedID, next)
	}
	if e.oldest.Compare(to.minUpgradeFrom) < 0 {
		// find the newest release that can start on the current data
		for _, r := range knownReleases {
			if r.minUpgradeFrom.Compare(e.oldest) <= 0 {
				next = r.latestPatch
			}
		}
		g := gate{
			id: "skips-release", isBlocker: true,
			evidence: "Restate documentation, upgrading: one minor release at a time; cluster_marker.rs",
			message: fmt.Sprintf("Restate %v cannot start on data from %v. All nodes must run %v or newer first.",
				e.request.To, e.oldest, to.minUpgradeFrom),
		}
		e.reportGate(&g, upgradeBlockedID, e.runningReleases())
	}
	e.checkRules(next)
	e.checkPartitionFeatures(upgradeBlockedID, next)
	for i := range upgradeGates {
		if g := &upgradeGates[i]; e.oldest.Compare(g.since) < 0 && g.since.Compare(next) <= 0 {
			e.reportGate(g, upgradeBlockedID, g.detect(e.Snapshot))
		}
	}
	if !e.request.RollbackTo.IsZero() {
		e.evaluateRollback()
	}
	e.report.RollbackOutlook = e.rollbackOutlook(to)
	e.addRemediationSteps(e.report.Blockers)
	nodes := e.nodesToRestart(next)
	switch {
	case len(nodes) == 0 && len(e.nodes) > 0:
		e.report.Warnings = []Reason{} // no node restarts, so the warnings do not apply
		return
	case e.upgradeEndsOutage:
		e.report.Steps = append(e.report.Steps, e.status.Steps...)
	case !e.CanReadSchema(next): // no partition would start on that release
		return
	default:
		if !isSameMinor(e.oldest, next) {
			e.report.Steps = append(e.report.Steps, lookupRelease(next).preparationSteps...)
		}
		e.addRemediationSteps(slices.DeleteFunc(slices.Clone(e.report.Warnings), func(i Reason) bool { return i.Check == noRollbackID }))
		e.addRestartStep(nodes, next)
	}
	if next != e.request.To {
		e.report.Steps = append(e.report.Steps, remediation.Step{
			Do:      message.New("Capture the cluster again, and check the next upgrade."),
			Command: message.New("restate-lint upgrade --to {} CAPTURE", e.request.To),
		})
	}
}

// nodesToRestart returns the nodes that must restart to reach target. Nodes on the newest release
// come last, because older nodes may be unable to take over their work.
func (e *evaluator) nodesToRestart(target cluster.Release) (ids []cluster.NodeID) {
	upgrade := !e.request.To.IsZero()
	for _, run := range e.report.Running {
		for _, id := range run.Nodes {
			if run.Release.Compare(target) > 0 || upgrade && run.Release != target || !upgrade && e.missingVqueues[id] {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

func (e *evaluator) addRestartStep(nodes []cluster.NodeID, target cluster.Release) {
	nodeList, ordering := wording.JoinAnd(nodes), ", one at a time and in this order. Wait until each node is up before you "+
		"restart the next."
	switch len(nodes) {
	case 0:
		nodeList = "all nodes"
	case 1:
		ordering = "."
	}
	do := message.New("Restart {} with Restate {}{}", nodeList, target, ordering)
	e.report.Steps = append(e.report.Steps, remediation.Step{Do: do, Command: message.New("restatectl status")})
}

// addRemediationSteps appends the steps of items to the report, without duplicates. If any rollback
// gate only restricts the target release, the strictest such gate replaces all rollback gates.
func (e *evaluator) addRemediationSteps(items []Reason) {
	var strictest Reason
	for _, b := range items {
		if b.Check == noRollbackID && b.oldestAllowed.Compare(strictest.oldestAllowed) > 0 {
			strictest = b
		}
	}
	for _, b := range items {
		if b.Check == noRollbackID && !strictest.oldestAllowed.IsZero() {
			b = strictest
		}
		for _, step := range b.Steps {
			if !slices.ContainsFunc(e.report.Steps, func(s remediation.Step) bool {
				return s.Do != nil && s.Do.Equal(step.Do) || s.Command != nil && s.Command.Equal(step.Command)
			}) {
				e.report.Steps = append(e.report.Steps, step)
			}
		}
	}
}

// evaluateRollback decides whether the cluster can return to Request.RollbackTo after running its
// newest release, or Request.To.
func (e *evaluator) evaluateRollback() {
	target, newest := e.request.RollbackTo, maxRelease(e.newestEver, e.request.To)
	oldest := e.oldestCompatibleRelease(newest)
	g := gate{
		id:        "too-far-back",
		isBlocker: true,
		evidence:  "cluster_marker.rs: min_forward_compatible_version, by the newest release that ever ran",
	}
	switch {
	case lookupRelease(newest).latestPatch.IsZero():
		e.reportUnknownRelease(noRollbackID, newest)
	case target.Compare(oldest) < 0:
		g.message = fmt.Sprintf("Restate %v is too old for a rollback. "+
			"The oldest release that can start on the data is %v.", target, oldest)
		g.steps, g.oldestAllowed = []remediation.Step{{Do: message.New("Choose {} as the rollback target.",
			lookupRelease(oldest).latestPatch)}}, oldest
		e.reportGate(&g, noRollbackID, e.runningReleases())
	}
	for _, g := range rollbackGates {
		if target.Compare(g.since) >= 0 || g.since.Compare(newest) > 0 {
			continue
		}
		if g.steps == nil {
			stay := fmt.Sprintf("%d.%d", g.since.Major, g.since.Minor)
			if g.since.Patch > 0 {
				stay = g.since.String()
			}
			g.steps, g.oldestAllowed = []remediation.Step{{Do: message.New("Stay on {} or newer.", stay)}}, g.since
		}
		e.reportGate(&g, noRollbackID, e.detectOrDeclared(&g))
	}
	e.checkPartitionFeatures(noRollbackID, target)
	if !e.request.To.IsZero() {
		return
	}
	e.addRemediationSteps(e.report.Blockers)
	if nodes := e.nodesToRestart(target); len(e.report.Blockers) == 0 && (len(nodes) > 0 || len(e.nodes) == 0) {
		e.addRemediationSteps(e.report.Warnings)
		if isSameMinor(target, release1x(7, 0)) && (newest.Compare(release1x(8, 0)) >= 0 || len(e.missingVqueues) > 0) {
			e.report.Steps = append(e.report.Steps, enableVqueuesStep)
		}
		e.addRestartStep(nodes, target)
	}
}

// checkPartitionFeatures adds a blocker for each enabled partition feature that target does not
// support, or that is unknown to restate-lint.
func (e *evaluator) checkPartitionFeatures(check string, target cluster.Release) {
	processors := processorsByFeature(e.Snapshot)
	for _, name := range slices.Sorted(maps.Keys(processors)) {
		feature, known := partitionFeatures[name]
		reported := feature.gateID != "" &&
			slices.ContainsFunc(e.report.Blockers, func(i Reason) bool { return i.GateID == feature.gateID })
		if reported || known && target.Compare(feature.since) >= 0 {
			continue
		}
		g := gate{
			id: "partition-feature", isBlocker: true, evidence: "enabled_features in sql/partition_state",
			message: fmt.Sprintf("Partitions use the feature %s, which Restate %v does not support. It was added in %v.", name,
				target, feature.since),
			steps: []remediation.Step{{Do: message.New("Use Restate {} or newer.", feature.since)}}, oldestAllowed: feature.since,
		}
		if !known {
			g.message = fmt.Sprintf("Partitions use the feature %s. This version of restate-lint does not know which "+
				"releases support it.", name)
			g.steps = []remediation.Step{{Do: message.New("Look up {} in Restate's release notes, or use a newer restate-lint.", name)}}
		}
		e.reportGate(&g, check, detection{}.withProcessors(processors[name]))
	}
}

// reportUnknownRelease reports as undecided that restate-lint does not know the requirements of
// release.
func (e *evaluator) reportUnknownRelease(check string, release cluster.Release) {
	g := gate{
		id:        "unknown-release",
		isBlocker: true,
		message:   fmt.Sprintf("This version of restate-lint does not know Restate %v.", release),
	}
	e.reportGate(&g, check, detection{missing: "a newer restate-lint"})
}

// detectOrDeclared runs the gate's detector and merges in what the operator declared in
// Request.UsedFeatures.
func (e *evaluator) detectOrDeclared(g *gate) detection {
	a := g.detect(e.Snapshot)
	if slices.Contains(e.request.UsedFeatures, g.id) {
		a.add(text.Position{}, "--uses declares that %s is in use", g.id)
	} else if slices.Contains(e.request.UsedFeatures, NoFeature) {
		a.missing = ""
	}
	return a
}

// oldestCompatibleRelease returns the oldest release that can start on data that newest has
// written.
func (e *evaluator) oldestCompatibleRelease(newest cluster.Release) (oldest cluster.Release) {
	oldest = lookupRelease(newest).minRollbackTo
	for _, marker := range e.Markers {
		if !isSameMinor(marker.MinCompatibleRelease, oldest) {
			oldest = maxRelease(oldest, marker.MinCompatibleRelease)
		}
	}
	return oldest
}

// rollbackOutlook describes whether the cluster could return to the previous minor release after
// upgrading. It returns "" if there is no such release, or if a partition feature already blocks
// the upgrade.
func (e *evaluator) rollbackOutlook(to minorRelease) string {
	target := lookupRelease(to.minRollbackTo).latestPatch
	if target.IsZero() || slices.ContainsFunc(e.report.Blockers, func(i Reason) bool { return i.GateID == "partition-feature" }) {
		return ""
	}
	trial := *e
	trial.request.RollbackTo, trial.report = target, &Report{Running: e.report.Running}
	trial.evaluateRollback()
	if len(trial.report.Blockers) > 0 {
		return fmt.Sprintf("not possible to %d.%d. %s", target.Major, target.Minor, trial.report.Blockers[0].Message)
	}
	return fmt.Sprintf("possible to %v%s", target, to.rollbackCondition)
}
