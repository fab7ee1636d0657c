//go:build live && unix

package livecluster

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// This file carries out the steps and the checks that give the workers a snapshot repository.

// stepPatience is the minute after which some steps say to stop waiting.
const stepPatience = time.Minute

// destination returns the TOML for the snapshot repository, without a snapshot interval.
func (op *operator) destination() string { return strings.Replace(op.repository, rareSnapshots, "", 1) }

// useDefaultTrimDelay keeps Restate from trimming by itself during a scenario, which would hide a
// printed trim that has no effect. It applies to the nodes that get the repository later.
func (op *operator) useDefaultTrimDelay() {
	op.repository = strings.Replace(op.repository, shortTrimDelay, "", 1)
}

// editFile changes the configuration file of a node, and does not restart it.
func (op *operator) editFile(id int, settings string) {
	n := op.node(id)
	n.settings, n.hasPendingEdit = settings, op.hasProcess(id)
	op.configure(id)
}

// workersWithoutRepository returns the workers that have not been started with the repository.
func (op *operator) workersWithoutRepository() []int {
	return lists.Filter(op.nodeIDs(), func(id int) bool {
		n := op.node(id)
		isConfigured := n.settings == op.destination() || strings.HasPrefix(n.settings, op.repository)
		isInUse := isConfigured && !n.hasPendingEdit
		return n.hasRole("worker") && !isInUse
	})
}

// restartAdvicePattern matches a check that says how to restart the workers that fail it.
var restartAdvicePattern = regexp.MustCompile("ask `restate-lint whatif|Restart those workers as above")

// meetChecks does what the checks before a step ask for.
func (op *operator) meetChecks(step recording.Step) {
	for _, check := range step.Checks {
		switch actions.Check(check) {
		case actions.NodesHaveRejoined:
			op.awaitRejoined(lists.Filter(op.nodeIDs(), op.hasProcess))
		case actions.RoundIsVerified:
			op.verifyRound(step)
		case actions.RepositoryIsShared, actions.RepositoryIsInUse:
			pending := op.workersWithoutRepository()
			saysHow := restartAdvicePattern.MatchString(step.Precondition)
			if op.isLiteral && !saysHow && slices.ContainsFunc(pending, op.hasProcess) {
				productFault("the check fails, and does not say how to restart: %s", step.Precondition)
			}
			op.followRound(pending, step)
		}
	}
}

// roundCheckPattern matches the check after a round, and captures the rule that it names.
var roundCheckPattern = regexp.MustCompile(`new (?:full )?capture does not report ([a-z-]+)\.`)

// verifyRound checks new captures, as the check before step says. While they report its rule, the
// operator corrects the files of the workers that the new report names, which is enough to pass. Those
// workers then restart only if the check says so.
func (op *operator) verifyRound(step recording.Step) {
	match := roundCheckPattern.FindStringSubmatch(step.Precondition)
	if match == nil { // the release does not show its settings, so the operator compares the files
		op.followRound(op.workersWithoutRepository(), step)
		return
	}
	var corrected []int
	for range maxReports {
		op.settle()
		_, answer := op.ask(check, recording.Expectation{})
		i := slices.IndexFunc(answer.Findings, func(f recording.Finding) bool { return f.Rule == match[1] })
		if i < 0 {
			if strings.Contains(step.Precondition, "restart that worker as above") {
				op.restartEach(lists.SortedUnion(corrected), op.destination(), func(id int) { op.awaitPermission(id, permissionReader{}) })
			}
			return
		}
		for _, correction := range answer.Findings[i].Steps {
			if correction.Action != actions.ConfigureSnapshots {
				continue
			}
			workers := correction.Nodes()
			if len(workers) == 0 {
				workers = op.nodeIDs()
			}
			op.logf("      correcting the files of %v", workers)
			for _, id := range workers {
				op.editFile(id, op.destination())
			}
			corrected = append(corrected, workers...)
		}
	}
	productFault("%d reports in a row have %s", maxReports, match[1])
}

// awaitRejoined waits until the nodes are members of all open nodesets and, if they have that role,
// of the metadata store.
func (op *operator) awaitRejoined(ids []int) {
	for _, id := range ids {
		if op.node(id).hasRole("metadata-server") {
			op.within(stepPatience, "see the node vote", func() error {
				return op.expect("restatectl status", showsNode(id, `:.* Member `))
			})
		}
		op.within(stepPatience, "see the node in all nodesets", func() error {
			return op.expect("restatectl logs list", showsCount(fmt.Sprintf(`\bN%d[,\]]`, id), op.numPartitions()))
		})
	}
}

// configureSnapshots gives the destination to the workers of a step that do not use it yet. A step
// without nodes is about all workers.
func (op *operator) configureSnapshots(step recording.Step) {
	isNamed := func(id int) bool { return len(step.Nodes()) == 0 || slices.Contains(step.Nodes(), id) }
	op.followRound(lists.Filter(op.workersWithoutRepository(), isNamed), step)
}

// addSnapshotInterval edits the files of the workers that have only the destination. That needs no
// restart.
func (op *operator) addSnapshotInterval() {
	for _, id := range op.nodeIDs() {
		if op.node(id).settings == op.destination() {
			op.node(id).settings = op.repository
			op.configure(id)
		}
	}
}

// awaitReplicas waits until the replicas on all running nodes are active.
func (op *operator) awaitReplicas() {
	op.Eventually("see all replicas active", func() error { return op.expect("restatectl partitions list", showsAllActive) })
}
