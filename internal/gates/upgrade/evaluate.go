package upgrade

import (
	"fmt"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

// An evaluator holds the state of the evaluation of one request, and fills in its report.
type evaluator struct {
	*evidence.Capture
	checker *diagnosis.Checker
	status  *health.Status
	request Request
	report  *Report
	// nodes are the registered nodes that take part in the change: all but the unneeded ones.
	nodes           []*snapshots.Node
	unneeded        []cluster.NodeID // the result of findUnneededNodes
	clusterReleases                  // the releases of the nodes that take part
	features        []usage          // the result of featureUsages
	// missingVqueues is the result of nodesMissingVqueuesSetting.
	missingVqueues map[cluster.NodeID]bool
	// upgradeEndsOutage is set if the cluster is down because its releases cannot read the schema
	// registry, and the target release can.
	upgradeEndsOutage bool
	// changes are the goals of the upgrade or rollback itself, as opposed to those of its findings.
	changes []remedies.Goal
}

// Evaluate decides whether the cluster in capture can be upgraded or rolled back as requested.
// checks are the rules to run against the target release. version is the version of restate-lint,
// for the report header.
//
// It returns ErrUnknownRelease if the running release cannot be determined and nothing blocks the
// change regardless, and another error if the request is neither an upgrade nor a rollback of this
// cluster.
func Evaluate(version string, capture *evidence.Capture, checks []*lint.Rule, request Request) (*Report, error) {
	checker := diagnosis.NewChecker(capture, checks, analyze.Options{Settings: request.Settings, DeferPositions: true})
	checked := checker.DiagnoseAndDecide(cluster.Release{}, diagnosis.Criteria{})
	eval := newEvaluator(version, checker, checked, request)
	if err := eval.checkRange(); err != nil {
		return eval.evaluateWithoutRelease(err)
	}
	if err := eval.validateRequest(); err != nil {
		return nil, err
	}
	eval.evaluate()
	steps := eval.report.Steps
	if !compat.IsSameMinor(eval.oldest, eval.newest) {
		// Evaluate the opposite direction too. That evaluation may leave out a different set of stopped
		// nodes, so its request may turn out to be invalid. There is then no alternative.
		reverse := newEvaluator(version, checker, checked, eval.reverseRequest())
		if reverse.checkRange() == nil && reverse.validateRequest() == nil {
			reverse.evaluate()
			eval.report.Alternative = reverse.report
			steps = slices.Concat(steps, reverse.report.Steps)
		}
	}
	eval.report.forbidden = checked.VerdictBeside(steps).Prohibition()
	return eval.report, nil
}

// newEvaluator returns an evaluator for the request, after determining which nodes take part in the
// change and which releases they run. checked is the result of running checker for those releases.
func newEvaluator(version string, checker *diagnosis.Checker, checked *diagnosis.Result, request Request) *evaluator {
	capture := checked.Capture
	eval := &evaluator{
		Capture:        capture,
		checker:        checker,
		status:         checker.Health,
		missingVqueues: nodesMissingVqueuesSetting(capture),
		request:        request,
	}
	eval.unneeded = eval.findUnneededNodes()
	eval.nodes = capture.Nodes.Registered(func(n *snapshots.Node) bool { return !slices.Contains(eval.unneeded, n.ID) })
	eval.clusterReleases = findReleases(capture, eval.nodes, request.From)
	eval.request.isFromIgnored = eval.ignoresDeclared
	eval.report = newReport(version, checked, eval.request, &eval.clusterReleases)
	eval.features = eval.featureUsages()
	return eval
}

// newReport returns a report that describes the capture, the running releases and the request. It
// has no findings, steps or verdict yet.
func newReport(version string, checked *diagnosis.Result, request Request, releases *clusterReleases) *Report {
	capture := checked.Capture
	return &Report{
		Header: Header{
			SchemaVersion: analyze.SchemaVersion,
			Tool:          analyze.Tool{Name: "restate-lint", Version: version},
			Capture:       capture.Name,
			ClusterName:   capture.ClusterName(),
			NodeNames:     analyze.ListNodeNames(capture.Snapshot),
			NewerRelease:  capture.NewerRelease(),
			CapturedAt:    checked.CapturedAt,
		},
		From:       releases.oldest,
		Running:    analyze.OrEmpty(releases.groups),
		To:         request.To,
		RollbackTo: request.RollbackTo,
		Restarts:   Restarts{Done: []Node{}, Remaining: []Node{}},
		Steps:      []actions.Step{},
		request:    request,
		checked:    checked,
	}
}

// evaluate runs all checks for e.request, and gives e.report its findings, steps and verdict.
func (e *evaluator) evaluate() {
	to, rollbackTo := e.request.To, e.request.RollbackTo
	makesSchemaReadable := !to.IsZero() && !e.CanReadSchema(cluster.Exactly(e.oldest)) &&
		e.CanReadSchema(cluster.Exactly(to))
	e.upgradeEndsOutage = makesSchemaReadable && e.status.Service == health.Outage && len(e.status.Unresponsive) == 0
	target := rollbackTo // the release with which the nodes restart next
	if !to.IsZero() {
		target = compat.NextRelease(e.oldest, to)
	}
	restarts := e.planRestarts(target)
	e.report.Restarts = restarts

	e.checkDeclaredRelease()
	e.checkAssumedPatch()
	e.checkNewerPatches()
	e.checkClusterStatus()
	e.checkEvidence()
	e.checkOptionVariables()
	e.listUncapturedUsages()
	if to.IsZero() {
		e.checkRules(target)
		e.checkRollback()
	} else {
		e.checkUpgrade(target)
		e.checkStragglers(target, restarts.Remaining)
	}
	faults := e.checkKnownFaults(target, restarts)
	if !to.IsZero() && !rollbackTo.IsZero() {
		e.checkRollback()
	}
	e.checkCompleteness(e.report.CrashedRules, e.report.ofClass(Undecided))

	e.report.SaferRoute = e.adviseSaferRoute(faults, target)
	if to.IsZero() {
		e.scheduleRollback(target, restarts)
	} else {
		e.report.RollbackAdvice = e.adviseRollback(restarts)
		e.scheduleUpgrade(target, restarts)
	}
	e.conclude()
}

// evaluateWithoutRelease handles a capture that does not show which release the cluster runs.
// unknownRelease is the error from checkRange. If something blocks the change whatever the release
// is, evaluateWithoutRelease returns a report with those blockers. Otherwise, and also if the
// upgrade may be what ends an outage, it returns unknownRelease, extended by what the check command
// forbids.
func (e *evaluator) evaluateWithoutRelease(unknownRelease error) (*Report, error) {
	forbidden := e.report.checked.Verdict.Prohibition()
	refusal := fmt.Errorf("%w%s", unknownRelease, wording.If(forbidden != "", ". "+forbidden))
	upgradeMayEndOutage := e.CompactSchema && e.status.Service == health.Outage
	if upgradeMayEndOutage {
		return nil, refusal
	}
	e.checkClusterStatus()
	e.checkRules(cluster.Release{})
	if !e.report.has(Blocker) {
		return nil, refusal
	}
	if e.from == (cluster.ReleaseRange{}) {
		e.report.Running = []ReleaseGroup{}
	}
	e.checkEvidence()
	title := wording.Capitalize(unknownRelease.Error()) + "."
	e.report.add(Unknown, newFinding(upgradeBlockedID, unknownReleaseID, title))
	e.schedule(remedies.Repair, (*Finding).preventsGo)
	e.conclude()
	e.report.forbidden = e.report.checked.VerdictBeside(e.report.Steps).Prohibition()
	return e.report, nil
}

// conclude derives the steps and the verdict from the findings.
func (e *evaluator) conclude() {
	e.mergeDataRisk()
	e.mergeRestartBan()
	e.explainDeadlock()
	analyze.AssignFingerprints(e.report.lintFindings()...)
	e.plan()
	switch {
	case e.report.has(Blocker):
		e.report.Verdict = VerdictNoGo
	case e.report.has(Unknown):
		e.report.Verdict = VerdictUnknown
	default:
		e.report.Verdict = VerdictGo
	}
	e.report.Precautions = e.precautions(e.report.Verdict)
	e.withholdGo()
}

// checkCompleteness adds a finding of the class Unknown, which prevents a "go", if a rule has
// crashed. It adds another if there are undecided findings and Request.RequireComplete is set.
func (e *evaluator) checkCompleteness(crashedRules []string, undecided []Finding) {
	if len(crashedRules) > 0 {
		e.report.add(Unknown, newFinding(upgradeBlockedID, "crashed", "A rule crashed, which may hide a blocker."))
	}
	if e.request.RequireComplete && len(undecided) > 0 {
		e.report.add(Unknown, newFinding(upgradeBlockedID, "incomplete",
			"--require-complete is set, and some checks lack evidence."))
	}
}
