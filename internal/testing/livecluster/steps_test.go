//go:build live && unix

package livecluster

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/remediation"
)

var (
	nodeIDPattern         = regexp.MustCompile(`\bN(\d+)\b`)
	snapshotFailedPattern = regexp.MustCompile(`Failed to create snapshot for partition \d+`)
	// printsPattern matches the output that a verification expects from the step's own command.
	printsPattern = regexp.MustCompile(`^The command prints "(.*?)"`)
	// showsPattern matches the command of a verification, and what the command must show.
	showsPattern = regexp.MustCompile("^`?(restatectl .+?)`? shows (.*)\\.$")
)

// planOf returns the numbered steps of a report: those for errors, then those for warnings.
func planOf(result *analyze.Result) []remediation.Step {
	return slices.Concat(result.Health.Steps, result.Health.LaterSteps)
}

// stepNodes returns the ids of the nodes that a step applies to.
func stepNodes(step remediation.Step) (ids []int) {
	for _, id := range slices.Concat(step.Args.Nodes, step.Args.OtherNodes) {
		ids = append(ids, int(id))
	}
	return ids
}

// nodesIn returns the ids of the nodes that a text names.
func nodesIn(text string) (ids []int) {
	for _, match := range nodeIDPattern.FindAllStringSubmatch(text, -1) {
		id, _ := strconv.Atoi(match[1])
		ids = append(ids, id)
	}
	return ids
}

// follow executes and verifies steps in order. A step that runs restate-lint is the last one,
// because the steps of the new report replace the rest.
func (op *operator) follow(steps []remediation.Step) {
	op.t.Helper()
	op.branch = ""
	for i, step := range steps {
		if !op.applies(step) {
			continue
		}
		op.execute(step)
		if asksRemovable(step) {
			op.removeNode(step.Command.String())
			return
		}
		if op.afterStep != nil {
			op.afterStep(steps, i+1)
		}
	}
}

// asksRemovable reports whether the command of step prints the steps to remove nodes.
func asksRemovable(step remediation.Step) bool {
	return strings.Contains(step.Command.String(), "restate-lint removable ")
}

// execute carries out a step and waits until its verification holds. The caller runs a command
// that asks for further steps.
func (op *operator) execute(step remediation.Step) {
	op.t.Helper()
	op.t.Logf("%s %s: %s  %s", time.Now().Format(time.TimeOnly), step.Action, step.Do, step.Command)
	nodes, command := stepNodes(step), step.Command.String()
	if strings.Contains(command, "--trim-log") {
		op.trim = command
	}
	op.prepareCommand(step, nodes)
	if !asksRemovable(step) {
		began := time.Now()
		op.Eventually("do this: "+step.Do.String(), func() error {
			output, err := op.runCommand(step)
			if err != nil && op.wiped > 1 && snapshotFailedPattern.MatchString(err.Error()) && time.Since(began) > time.Minute {
				op.t.Skipf("a partition waits for a record that only the lost nodes had: %v", err)
			}
			if err == nil && !op.doManualPart(step, nodes, output) {
				err = fmt.Errorf("not yet:\n%s", output)
			}
			return err
		})
		op.Eventually("see this: "+step.Verification.String(), func() error { return op.verifyStep(step, nodes) })
	}
	op.reached = append(op.reached, step.Action)
}

// prepareCommand carries out the part of a step that precedes its command.
func (op *operator) prepareCommand(step remediation.Step, nodes []int) {
	switch step.Action {
	case remediation.ReplaceLostNode:
		op.addNode()
	case remediation.AbandonSnapshots:
		op.repository = strings.Replace(op.repository, "/snapshots", "/new", 1)
		op.restartTogether(func(id int) { op.node(id).settings = op.repository })
	case remediation.StartStandIn:
		for _, id := range nodes {
			op.startStandIn(id)
		}
	}
}

// startStandIn starts an empty log server with a new name and a new address, under the id of a node
// that is permanently lost.
func (op *operator) startStandIn(id int) {
	if !op.lost[id] {
		op.t.Fatalf("N%d needs no stand-in: it is not lost", id)
	}
	delete(op.lost, id)
	op.Wipe(id)
	n := op.node(id)
	n.isStandIn, n.diskLost, n.roles, n.port = true, false, []string{"log-server"}, freePort(op.t)
	op.reconfigure(id)
}

// addNode starts a node with all roles, and waits until it has joined the cluster.
func (op *operator) addNode() {
	op.Add(op.nodes[0].settings)
	op.Eventually("see the new node", func() error { return op.checkAlive(len(op.nodes)) })
}

// applies reports whether the condition of a conditional step holds in this story.
func (op *operator) applies(step remediation.Step) bool {
	isGone := func(id int) bool { return op.lost[id] || id <= len(op.nodes) && op.node(id).diskLost }
	if step.Branch != "" && op.branch == "" {
		if op.branch = remediation.DiskKept; slices.ContainsFunc(nodesIn(step.When.String()), isGone) {
			op.branch = remediation.DiskLost
		}
	}
	if step.Branch != "" && step.Branch != op.branch {
		return false
	}
	switch nodes := stepNodes(step); step.Action {
	case remediation.DiagnosePartitionStart, remediation.ProbeNodes, remediation.PreserveRemainingData,
		remediation.CopyDataDirs, remediation.StopRequests, remediation.UseWorkingIngresses, remediation.RedirectRequests,
		remediation.ExpectTimeouts:
		return false // no story needs these
	case remediation.ReplaceLostNode:
		return slices.ContainsFunc(nodes, func(id int) bool { return op.lost[id] })
	case remediation.RecreateLostNode:
		return op.lost[nodes[0]]
	case remediation.EnableLogServerReads:
		return !op.lost[nodes[0]]
	}
	return true
}

// runCommand runs the command of a step, if there is one, and returns its output. It returns an
// error if the output lacks the text that the verification quotes.
func (op *operator) runCommand(step remediation.Step) (string, error) {
	// a hung node would fail the query
	if step.Command == nil || step.Action == remediation.KillHungProcess {
		return "", nil
	}
	output, err := op.runChecked(strings.Replace(step.Command.String(), "COUNT", fmt.Sprint(partitions), 1))
	if want := printsPattern.FindStringSubmatch(step.Verification.String()); err == nil && want != nil &&
		!strings.Contains(output, want[1]) {
		err = fmt.Errorf("the command does not print %q:\n%s", want[1], output)
	}
	return output, err
}

// doManualPart carries out the part of a step that its command does not, which includes
// interpreting the command's output. It reports whether the step is complete.
func (op *operator) doManualPart(step remediation.Step, nodes []int, output string) (done bool) {
	switch step.Action {
	case remediation.StartNodes, remediation.StartAnyNode, remediation.StartIfExited, remediation.EnableLogServerReads:
		op.startIfDown(nodes...)
	case remediation.StartOtherNodes:
		for i := range op.nodes {
			op.startIfDown(i + 1)
		}
	case remediation.StartEmpty, remediation.RecreateLostNode:
		for _, id := range nodes[:len(step.Args.Nodes)] { // the other nodes follow after the next capture
			delete(op.lost, id)
			op.Kill(id)
			op.Wipe(id)
			op.node(id).diskLost = false
			op.Restart(id)
		}
	case remediation.StopNodes, remediation.KillHungProcess:
		for _, id := range nodes {
			if id <= len(op.nodes) { // otherwise its server runs under its old id again
				op.Kill(id)
			}
		}
	case remediation.RestoreOldDisk:
		for _, id := range nodes {
			if err := errors.Join(os.RemoveAll(op.Dir(id)), os.Rename(op.detachedDir(id), op.Dir(id))); err != nil {
				op.t.Fatal(err)
			}
			op.Restart(id)
		}
	case remediation.ConfigureSnapshots, remediation.ShareSnapshotRepository:
		op.restartAllGracefully(op.repository)
	case remediation.CheckSnapshotRepository:
		if slices.ContainsFunc(op.running(), func(n *node) bool { return !n.isStandIn && n.settings != op.repository }) {
			op.restartAllGracefully(op.repository)
		}
	case remediation.CaptureAgain, remediation.Recapture: // the caller captures after the last step
	case remediation.FixNodeReachability: // an earlier step has corrected the address, or else the verification fails
	case remediation.NoKnownRepair: // the caller stops
	case remediation.UndoDowngrade:
		if op.previousServer != "" {
			op.server, op.previousServer = op.previousServer, ""
			op.restartAllGracefully(op.repository)
		}
	case remediation.PreservePartitionStores: // no test deletes a partition store afterwards
	case remediation.DiagnoseUnreadyReplicas: // on a busy machine they are only late, or else the verification fails
	case remediation.CheckSnapshotDestination, remediation.ChangeSnapshotDestination:
		op.repository = strings.Replace(op.repository, "/snapshots", "/new", 1)
		for i, n := range op.nodes {
			n.settings = op.repository
			op.reconfigure(i + 1)
		}
	case remediation.RestartNodes:
		op.restartWhileStalled(nodes)
	case remediation.FreeDiskSpace:
		if err := os.Remove(op.filler(nodes[0])); err != nil {
			op.t.Fatal(err)
		}
		op.reconfigure(nodes[0])
	case remediation.RestoreNodeName:
		op.restoreNodeNames()
	case remediation.EnableScheduler, remediation.AddLogServerRole, remediation.FixAddressPlaceholder, remediation.EndMetadataMigration,
		remediation.RenewGeneration, remediation.RestartWithChange:
		op.restartWithDefaults(nodes)
	case remediation.AddNode, remediation.AddLogServer, remediation.AddWorker, remediation.AddMetadataServer:
		op.addNode()
	case remediation.AwaitStartup, remediation.DiagnoseCrashLoop: // the story has just restarted the node, or else the verification fails
		time.Sleep(20 * time.Second) // a node counts as starting for 15 s
	case remediation.VerifyNodesOnline:
		op.diagnoseExits()
		return op.showsNoneOffline(output)
	case remediation.AwaitWritable, remediation.StartStandIn:
		return !slices.ContainsFunc(nodes, func(id int) bool { return !showsNode(id, ` .* read-write .* Alive `)(output) })
	case remediation.AwaitPartitionsMoved:
		return !slices.ContainsFunc(nodes, func(id int) bool { return showsNode(id, `:`)(output) })
	case remediation.VerifyLogsTrimmed:
		if strings.Count(output, "\n1/1 segments") != strings.Count(output, " segments shown") {
			op.Load(10 * partitions)
			_, _ = op.runChecked(op.trim)
			return false
		}
	default:
		if step.Command == nil {
			op.t.Fatalf("the test cannot execute this step (action %q): %s", step.Action, step.Do)
		}
	}
	return true
}

// startIfDown starts those of the nodes that have no process and are not permanently lost.
func (op *operator) startIfDown(nodes ...int) {
	for _, id := range nodes {
		if !op.hasProcess(id) && !op.lost[id] {
			op.Restart(id)
		}
	}
}

// restartAllGracefully gives all nodes the settings, and restarts the running ones one at a time,
// so that they flush their partition stores. Unlike restartAll it does not wait for a healthy
// cluster, because a replica may be unable to start until a later step has created snapshots.
func (op *operator) restartAllGracefully(settings string) {
	for i, n := range op.nodes {
		n.settings = settings
		op.configure(i + 1)
		if op.hasProcess(i + 1) {
			op.Stop(i + 1)
			op.Restart(i + 1)
			op.Eventually("see it back", func() error { return op.expect("restatectl status", op.showsNoneOffline) })
		}
	}
}

// restartWithDefaults restarts nodes one at a time, with the configuration and the flags that they
// had before the story. No nodes means all.
func (op *operator) restartWithDefaults(nodes []int) {
	for i, n := range op.nodes {
		if id := i + 1; len(nodes) == 0 || slices.Contains(nodes, id) {
			n.settings, n.roles, n.advertised = op.repository, nil, ""
			op.Stop(id)
			op.configure(id)
			op.Restart(id)
			op.Eventually("see the node back", func() error { return op.checkAlive(id) })
		}
	}
}

// restartWhileStalled waits up to a minute for new leaders, as the preceding step says. It then
// restarts the nodes one at a time, for as long as a partition is unavailable.
func (op *operator) restartWhileStalled(nodes []int) {
	isStalled := func() bool { return len(op.check().Health.Partitions.Unavailable) > 0 }
	for end := time.Now().Add(time.Minute); time.Now().Before(end) && isStalled(); {
		time.Sleep(time.Second)
	}
	for _, id := range nodes {
		if isStalled() {
			op.Kill(id)
			op.Restart(id)
			op.Eventually("see the node back", func() error { return op.checkAlive(id) })
		}
	}
}

// restoreNodeNames restarts each renamed server under its original name.
func (op *operator) restoreNodeNames() {
	for i, n := range op.nodes {
		if n.renamed != "" {
			n.renamed = ""
			op.reconfigure(i + 1)
			op.Eventually("see the old node", func() error { return op.checkAlive(i + 1) })
		}
	}
}

// diagnoseExits reads the log of each node that has exited. A node with corrupt data counts as
// permanently lost, and a node with a full disk gets space and is started again.
func (op *operator) diagnoseExits() {
	for id := 1; id <= len(op.nodes); id++ {
		log, err := os.ReadFile(op.Log(id))
		switch {
		case err != nil || op.hasProcess(id):
		case bytes.Contains(log, []byte("Corruption")):
			op.lost[id] = true
		case bytes.Contains(log, []byte("No space left")) && os.Remove(op.filler(id)) == nil:
			op.Restart(id)
		}
	}
}

// verifyStep runs the command that the verification of a step quotes, and returns an error until
// the output shows the effect of the step's action.
func (op *operator) verifyStep(step remediation.Step, nodes []int) error {
	verification := step.Verification.String()
	if verification == "" || printsPattern.MatchString(verification) {
		return nil // runCommand has checked the output
	}
	var holds func(output string) bool
	switch step.Action {
	case remediation.StartStandIn:
		return nil // doManualPart has checked the output
	case remediation.RaiseReplication: // one line for each log, and the default
		holds = showsCount(regexp.QuoteMeta(step.Args.Replication.String()), partitions+1)
	case remediation.AwaitActiveReplicas:
		return op.expect(step.Command.String(), showsAllActive)
	case remediation.RepeatRequest:
		return op.expect(step.Command.String(), func(output string) bool { return !strings.Contains(output, "WARNING (partial results)") })
	case remediation.DiagnoseUnreadyReplicas:
		holds = showsAllActive
	case remediation.RestoreNetwork, remediation.FixNodeReachability, remediation.FixAddressPlaceholder, remediation.RenewGeneration:
		holds = op.showsNoneOffline
	case remediation.CheckSnapshotDestination, remediation.ChangeSnapshotDestination, remediation.RestartNodes,
		remediation.KillInvocation, remediation.ConnectLogServers, remediation.RecallDrainedWorker, remediation.SetPartitionCount:
		holds = showsAllLeaders
	case remediation.EnableScheduler:
		if failed := op.Load(2 * partitions); len(failed) > 0 {
			return fmt.Errorf("no response for %v", failed)
		}
		return nil
	case remediation.DiagnoseCrashLoop:
		return op.checkAlive(nodes[0])
	case remediation.AddLogServerRole:
		holds = showsNode(nodes[0], `:.*log-server`)
	case remediation.RejoinMetadataStore:
		holds = showsNode(nodes[0], `:.* Member `)
	case remediation.RecreateLostNode:
		holds = showsNode(nodes[0], ` .* read-write .* Alive `)
	case remediation.FreeDiskSpace:
		holds = showsNode(nodes[0], ` +true\b`)
	case remediation.RestoreNodeName:
		holds = func(output string) bool { return strings.Count(output, " offline ") == 1 }
	}
	quoted := strings.Split(verification, "`")
	if holds == nil || len(quoted) < 3 {
		op.t.Fatalf("the test cannot verify action %q: %s", step.Action, verification)
	}
	return op.expect(quoted[1], holds)
}

// verify is like verifyStep for a step without an action, which only its text identifies. It
// returns nil for a verification that runs no restatectl command.
func (op *operator) verify(verification string) error {
	match := showsPattern.FindStringSubmatch(verification)
	if match == nil {
		return nil
	}
	command, claim := match[1], match[2]
	var holds func(output string) bool
	switch {
	case strings.Contains(claim, "offline"):
		holds = op.showsNoneOffline
	case strings.Contains(claim, "leader"):
		holds = showsAllLeaders
	case strings.Contains(claim, "read-write"):
		holds = showsCount(` read-write .* Alive `, len(op.nodes))
	case strings.Contains(claim, "Member"):
		holds = showsCount(` Member `, len(op.nodes))
	case strings.Contains(claim, "{node: 2}"):
		// and the default
		holds = func(output string) bool { return strings.Count(output, "{node: 2}") > partitions }
	default:
		op.t.Fatalf("the test cannot verify this: %s", verification)
	}
	return op.expect(command, holds)
}

// expect runs command, and returns an error unless holds is true for its output.
func (op *operator) expect(command string, holds func(output string) bool) error {
	output, err := op.runChecked(command)
	if err == nil && !holds(output) {
		err = fmt.Errorf("%s shows:\n%s", command, output)
	}
	return err
}

// showsNoneOffline reports whether the output of restatectl status has no more offline nodes than
// are permanently lost.
func (op *operator) showsNoneOffline(output string) bool {
	return strings.Count(output, " offline ") <= len(op.lost)
}

// showsAllLeaders reports whether the output of restatectl partitions list has a leader for each
// partition.
func showsAllLeaders(output string) bool { return strings.Count(output, " Leader ") == partitions }

// showsAllActive reports whether the output of restatectl partitions list has only active replicas.
func showsAllActive(output string) bool {
	return strings.Contains(output, "Active") && !strings.Contains(output, "Starting") && !strings.Contains(output, "Catching")
}

// showsNode returns a check that the output has the node's id, directly followed by pattern.
func showsNode(id int, pattern string) func(output string) bool {
	return regexp.MustCompile(fmt.Sprintf(`\bN%d%s`, id, pattern)).MatchString
}

// showsCount returns a check that pattern matches the output exactly count times.
func showsCount(pattern string, count int) func(output string) bool {
	return func(output string) bool { return len(regexp.MustCompile(pattern).FindAllString(output, -1)) == count }
}
