//go:build live && unix

package livecluster

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/snapshots/base/lists"
)

// errRefused means that a printed command that changes the cluster has failed.
var errRefused = errors.New("the command was refused")

// commandPatience is how long the operator repeats a command that changes the cluster. It can lose
// a race with the cluster controller, or reach a node whose metadata is a few seconds old.
const commandPatience = 15 * time.Second

// withHost replaces the placeholder HOST in command with a running node, if there is one.
func (op *operator) withHost(command string) string {
	if running := op.running(); len(running) > 0 {
		return strings.ReplaceAll(command, "http://HOST:5122", running[0].address())
	}
	return command
}

// execute carries out a step, and waits until restatectl shows its effect.
func (op *operator) execute(step recording.Step) {
	op.meetChecks(step)
	op.prepareToJoin(step.Precondition)
	op.checkMetadataAddresses(step.Precondition)
	if step.HasChangingCommand() { // only the step says where its command goes
		step.Command = step.CommandWithSetup()
	}
	step.Command = op.withHost(step.Command)
	switch {
	case step.Action == actions.TrimLogs && op.isLiteral:
		op.trimOnce(step)
		return
	case step.Action == actions.TrimLogs && op.mayTrimFail:
		op.trimAgain(step)
		op.trimAgain(step)
		return
	case step.Action == actions.DropSegments, step.Action == actions.DropLostSegments:
		op.dropSegmentsOn(step.Nodes())
		time.Sleep(15 * time.Second) // as the guide says, until the nodes have loaded the new chains
		return
	case step.Action == actions.FlushReplicas:
		op.flushReplicas(step)
		return
	case step.Action == actions.AttachOwnDisks && op.node(step.Nodes()[0]).diskLost:
		op.joinWithoutDisks(step)
		return
	case step.Action == actions.RestartWithChange && replaceAddressesPattern.MatchString(step.Do):
		op.replaceMetadataAddresses(step)
		return
	case step.Action == actions.EditConfiguration && undoEditPattern.MatchString(step.Do):
		op.undoEdit(step)
		return
	case step.Action == actions.RestoreOldDisk && strings.Contains(step.Do, migrationModeFlag):
		op.clearMarkInMigrationMode(step)
		return
	case refersToGuide(step):
		op.followGuide(step)
		return
	}
	isKnown := op.workBeforeCommand(step)
	if step.HasChangingCommand() {
		withDisks := slices.DeleteFunc(step.Nodes(), func(id int) bool { return id > len(op.nodes) || !op.hasUnusedDisk(id) })
		op.runChange(strings.Replace(step.Command, "NODES", nodeList(withDisks), 1))
	}
	isKnown = op.workAfterCommand(step) || isKnown
	if !isKnown && step.IsManual() {
		op.t.Fatalf("the harness cannot carry out the action %s", step.Action)
	}
	op.awaitEffect(step)
}

// findsGainedVote makes a step's check that its nodes have no vote in the metadata store, and reports
// whether one of them has a vote. It returns false for a step without that check.
func (op *operator) findsGainedVote(step recording.Step) bool {
	if !strings.Contains(step.Precondition, "can gain a vote") {
		return false
	}
	return slices.ContainsFunc(step.Nodes(), func(id int) bool {
		hasVote := op.expect("restatectl metadata-server list-servers", showsNode(id, `[,\]]`)) == nil
		if hasVote {
			op.logf("      N%d has gained a vote since the capture", id)
		}
		return hasVote
	})
}

// checkNodesets is the precondition of an empty start. It is a product fault if the steps before it
// have left one of the nodes in the nodeset of an open segment.
func (op *operator) checkNodesets(nodes []int) {
	hasNodesets := regexp.MustCompile(`\bN\d+[,\]]`).MatchString
	for _, id := range nodes {
		isMember := showsNode(id, `[,\]]`) // a sequencer is followed by its generation
		err := retry(commandPatience, func() error {
			return op.expect("restatectl logs list", func(output string) bool {
				return hasNodesets(output) && !isMember(output)
			})
		})
		if err != nil {
			productFault("an open segment still names N%d: %w", id, err)
		}
	}
}

// runChange runs a command that changes the cluster.
func (op *operator) runChange(command string) {
	patience := commandPatience
	if strings.Contains(command, "snapshots create") { // its steps say to retry
		patience = waitTimeout
	}
	op.within(patience, "change the cluster", func() error {
		if _, err := op.runChecked(strings.Replace(command, "COUNT", fmt.Sprint(partitions), 1)); err != nil {
			op.logf("      %.300q", err)
			time.Sleep(2 * time.Second)
			return fmt.Errorf("%w: %w", errRefused, err)
		}
		return nil
	})
}

// workBeforeCommand does the manual work that precedes the command of a step, and reports whether
// the action has any.
func (op *operator) workBeforeCommand(step recording.Step) bool {
	switch step.Action {
	case actions.AddNode, actions.AddLogServer, actions.AddWorker, actions.ReplaceRestoredNode:
		op.addNode(op.newRoles...)
	case actions.AddMetadataServer:
		op.addMetadataServers(step)
	case actions.ReplaceLostNode:
		if strings.Contains(step.Do, "new node") { // otherwise the steps of removable come first
			op.addNode()
		}
	case actions.AbandonSnapshots, actions.CheckSnapshotDestination, actions.ChangeSnapshotDestination:
		op.repository = strings.Replace(op.repository, "/snapshots", "/new", 1)
		op.restartTogether(func(id int) { op.node(id).settings = op.repository })
	case actions.ReplaceSnapshots:
		op.bucket.download(op.t)
	case actions.RestoreOldDisk, actions.AttachOwnDisks, actions.StartOnOriginalDisk:
		for _, id := range step.Nodes() {
			if !op.node(id).diskLost {
				op.attachDisk(id)
			}
		}
	case actions.AllowEmptyDisk, actions.RecreateLostNode:
		op.checkNodesets(step.Nodes())
		if op.hasBucketAtHand && strings.Contains(step.Precondition, "destination") {
			for _, id := range step.Nodes() {
				op.editFile(id, op.destination())
			}
		}
	case actions.StartRemovedNode:
		for _, id := range step.Nodes() {
			if id <= len(op.nodes) && op.hasUnusedDisk(id) {
				op.node(id).renamed = ""
				op.reconfigure(id)
				op.restartUntilAlive(id)
			}
		}
	default:
		return false
	}
	return true
}

// workAfterCommand is like workBeforeCommand, for the work that follows the command.
func (op *operator) workAfterCommand(step recording.Step) bool {
	switch nodes := step.Nodes(); step.Action {
	case actions.StartNodes, actions.StartIfExited, actions.StartAtFreeAddress, actions.EnableLogServerReads,
		actions.RestoreOldDisk, actions.AttachOwnDisks, actions.StartOnOriginalDisk:
		op.startIfDown(nodes...)
	case actions.StartAnyNode:
		if op.misnamed != 0 && !op.hasProcess(op.misnamed) { // its node id is not that of the server
			op.Restart(op.misnamed)
		}
		op.startIfDown(nodes[0])
		op.startIfDown(nodes[len(step.Args.Nodes):]...)
	case actions.StartAllServers, actions.StartPossiblePeers:
		op.startIfDown(op.nodeIDs()...)
	case actions.KillHungServer:
		for _, id := range op.nodeIDs() {
			if op.node(id).frozen {
				op.reconfigure(id)
			}
		}
	case actions.ReplaceRetainedVolume:
		for _, id := range op.serversOf(nodes) {
			op.moveDataAside(id)
			op.Restart(id)
		}
	case actions.InspectVolume:
		for _, id := range slices.DeleteFunc(nodes, op.hasNewVolume) {
			op.Kill(id)
		}
	case actions.MoveDataAside:
		for _, id := range slices.DeleteFunc(nodes, op.hasNewVolume) {
			op.moveDataAside(id)
		}
	case actions.StartEmpty, actions.RecreateLostNode:
		for _, id := range nodes {
			delete(op.lost, id)
			op.node(id).diskLost, op.node(id).isVolumeNew = false, false
			if !op.node(id).server.isSupervised() {
				op.Restart(id)
			}
		}
	case actions.KeepStopped:
		for _, id := range op.serversOf(nodes) {
			op.Kill(id)
		}
	case actions.SetAsideCorruptData: // the next step replaces the nodes
		for _, id := range nodes {
			op.Kill(id)
			if err := os.CopyFS(op.t.TempDir(), os.DirFS(op.Dir(id))); err != nil {
				op.t.Fatal(err)
			}
		}
	case actions.SetAsideOtherCluster:
		for _, id := range nodes {
			op.setOwnClusterAside(id)
		}
	case actions.StopUnjoinedServer:
		op.stopMisnamedServer()
	case actions.StartPreviousRelease:
		for _, id := range nodes {
			op.Restart(id) // with the release of the cluster
			op.awaitAlive(id)
		}
	case actions.StopNodes, actions.KillHungProcess:
		for _, id := range nodes {
			if op.hasServer(id) && (step.Action == actions.StopNodes || op.node(id).frozen) {
				op.Kill(id)
			}
		}
	case actions.ConfigureSnapshots:
		op.configureSnapshots(step)
	case actions.UndoDowngrade, actions.StartNewerRelease:
		if op.previousServer != "" {
			op.server, op.previousServer = op.previousServer, ""
			op.restartTogether(func(int) {})
		}
	case actions.RestartNodes:
		op.restartWhileStalled(nodes)
	case actions.FreeDiskSpace:
		if err := os.Remove(op.filler(nodes[0])); err != nil {
			op.t.Fatal(err)
		}
		op.reconfigure(nodes[0])
	case actions.RenewGeneration:
		op.restartUntilAlive(nodes[0])
	case actions.RestoreNodeName:
		op.restoreNodeNames()
	case actions.RestoreClusterName:
		for _, id := range nodes {
			op.editClusterName(id, "")
		}
	case actions.EnableScheduler:
		op.enableScheduler(nodes)
	case actions.DropRoles:
		op.dropRoles(step)
	case actions.AddLogServerRole:
		op.addLogServerRole(nodes, step)
	case actions.FixAddressPlaceholder, actions.EndMetadataMigration,
		actions.RestoreMetadataRole, actions.RestartWithChange, actions.FixLoggedError:
		op.restartWithDefaults(nodes)
	case actions.RestoreNetwork, actions.FixNodeReachability, actions.DiagnoseFlakyNode, actions.ProbeNodes,
		actions.ConnectLogServers, actions.ConnectMetadataStore, actions.ConnectIngresses:
		op.restoreConnectivity()
	case actions.FixClock, actions.DiagnoseDeadVerdict:
		op.synchronizeClocks()
	case actions.RestoreMemberAddresses:
		op.restoreFirstAddress()
	case actions.ListenAtRegisteredAddress:
		op.listenAtAdvertisedPorts(nodes)
	case actions.ConfigurePeerAddresses:
		op.listAllMetadataServers(op.nodeIDs())
	case actions.FixMetadataAddresses:
		op.listAllMetadataServers(nodes)
	case actions.AddMetadataAddresses:
		op.listAllMetadataServers(nodes[len(step.Args.Nodes):])
	case actions.ProvisionCluster:
		op.isUnprovisioned = false
	default:
		return false
	}
	return true
}

// awaitEffect waits for what a step tells the operator to wait for or to verify. The next report
// shows the effect of any other step.
func (op *operator) awaitEffect(step recording.Step) {
	await := func(command string, holds func(output string) bool) {
		op.Eventually("see the effect of "+string(step.Action), func() error { return op.expect(command, holds) })
	}
	switch nodes := step.Nodes(); step.Action {
	case actions.StartNodes, actions.StartAnyNode, actions.StartIfExited, actions.StartAtFreeAddress:
		await("restatectl status", func(output string) bool {
			op.restartOnFullDisks()
			return op.showsNoneOffline(output)
		})
	case actions.StartOnOriginalDisk:
		for _, id := range lists.Filter(nodes, op.hasProcess) {
			await(op.peerQuery(id), showsNode(id, ` +alive`))
		}
	case actions.StartEmpty, actions.RecreateLostNode, actions.ReplaceRetainedVolume:
		for _, id := range nodes {
			await(op.peerQuery(id), showsNode(id, ` +alive`))
		}
	case actions.AwaitPartitionsMoved:
		for _, id := range nodes {
			await(step.Command, func(output string) bool { return !showsNode(id, `:`)(output) })
		}
	case actions.ConnectLogServers:
		if op.ledger != nil {
			_ = retry(waitTimeout, op.ledger.offer) // the sequencers back off, and another fault may remain
		}
	case actions.AwaitActiveReplicas:
		op.awaitFollowers()
	case actions.RaiseNodesetSize:
		await("restatectl logs list", showsCount(fmt.Sprintf(`\[(N\d+(, )?){%d}\]`, len(op.nodes)), partitions))
	case actions.RaiseReplication, actions.ReplicateLogs: // one line for each log, and the default
		await("restatectl logs list", showsCount(regexp.QuoteMeta(step.Args.Replication), op.numPartitions()+1))
	case actions.RejoinMetadataStore:
		await("restatectl status", showsNode(nodes[0], `:.* Member `))
	case actions.TrimLogs:
		op.Eventually("trim the logs", func() error {
			if op.isTrimmed(step) {
				return nil
			}
			op.trimAgain(step)
			return errors.New("old segments are left")
		})
	}
}

// isTrimmed reports whether the logs of a step that trims have only one segment each.
func (op *operator) isTrimmed(step recording.Step) bool {
	_, arguments, _ := strings.Cut(step.Command, "restatectl snapshots create")
	logs, _, _ := strings.Cut(arguments, " --trim-log")
	return nil == op.expect("restatectl logs describe --all"+logs, func(output string) bool {
		count := strings.Count(output, " segments shown")
		return count > 0 && strings.Count(output, "\n1/1 segments") == count
	})
}

// trimAgain sends some traffic, and runs the command of a step that trims. isTrimmed shows the result.
func (op *operator) trimAgain(step recording.Step) {
	op.Load(10 * partitions)
	_, _ = op.runChecked(step.Command)
	time.Sleep(2 * time.Second) // the chain is shortened in the background
}

// peerQuery returns the command with which a step asks a node other than id which nodes are alive.
func (op *operator) peerQuery(id int) string { return op.peerQueries(id)[0] }

// peerQueries returns such a command for each running admin node other than id.
func (op *operator) peerQueries(id int) (queries []string) {
	for _, n := range op.running() {
		if isItself := op.hasServer(id) && n == op.node(id); !isItself && n.hasRole("admin") {
			queries = append(queries, fmt.Sprintf("restatectl --address %s sql 'SELECT plain_node_id, state FROM nodes'", n.address()))
		}
	}
	return queries
}

// nodeIDs returns the ids under which the servers were first started.
func (c *Cluster) nodeIDs() (ids []int) {
	for i := range c.nodes {
		ids = append(ids, i+1)
	}
	return ids
}

// hasServer reports whether id belongs to a server. A renamed server runs under another id.
func (c *Cluster) hasServer(id int) bool { return id <= len(c.nodes) && c.node(id).renamed == "" }

// serversOf returns the servers that are registered as nodes, by the ids under which they first started.
func (c *Cluster) serversOf(nodes []int) []int {
	ids := gjson.Get(c.mustRun("metadata get --key nodes_config"), "name_lookup")
	return slices.DeleteFunc(c.nodeIDs(), func(id int) bool {
		if name := c.node(id).renamed; name != "" {
			id = int(ids.Get(name).Int())
		}
		return !slices.Contains(nodes, id)
	})
}

func (c *Cluster) hasNewVolume(id int) bool { return c.node(id).isVolumeNew }

// moveDataAside empties the volume of a server, which an earlier step must have stopped.
func (op *operator) moveDataAside(id int) {
	if op.node(id).server.isSupervised() {
		productFault("no step keeps n%d stopped while its data directory is moved", id)
	}
	op.Wipe(id)
}

// attachDisk stops a node, and gives it the data back that detachDisk has moved.
func (op *operator) attachDisk(id int) {
	op.Kill(id)
	if err := errors.Join(os.RemoveAll(op.Dir(id)), os.Rename(op.detachedDir(id), op.Dir(id))); err != nil {
		op.t.Fatal(err)
	}
}

// restartWhileStalled waits up to a minute for new leaders, as the step says. It then
// restarts the nodes one at a time, for as long as a partition is unavailable.
func (op *operator) restartWhileStalled(nodes []int) {
	patience := time.Minute
	for _, id := range nodes {
		if op.ledger != nil && retry(patience, op.ledger.offer) == nil {
			return
		}
		op.reconfigure(id)
		op.awaitAlive(id)
		patience = clientPatience
	}
}

// restartOnFullDisks frees space for the nodes that have exited on a full disk, and starts them.
func (op *operator) restartOnFullDisks() {
	for _, id := range op.nodeIDs() {
		if !op.hasProcess(id) && os.Remove(op.filler(id)) == nil {
			op.Restart(id)
		}
	}
}

// restoreConnectivity removes all packet filters, and corrects all advertised addresses.
func (op *operator) restoreConnectivity() {
	if op.network != nil {
		for link := range op.network.filters {
			op.drop(noPackets, link[0], link[1])
		}
	}
	for i, n := range op.nodes {
		n.isIsolated = false
		if n.advertised != "" {
			n.advertised = ""
			op.reconfigure(i + 1)
		}
	}
}

// restoreFirstAddress moves N1, and no other node, back to its former port if it has one.
func (op *operator) restoreFirstAddress() {
	if op.formerPort == 0 {
		return
	}
	op.Stop(1)
	op.node(1).port, op.formerPort = op.formerPort, 0
	op.reconfigure(1)
	for _, id := range op.nodeIDs() {
		op.awaitAlive(id)
	}
}

// synchronizeClocks ends the clock skew of all nodes.
func (op *operator) synchronizeClocks() {
	for i, n := range op.nodes {
		if n.clockSkew != 0 && op.hasProcess(i+1) {
			op.skewClock(i+1, 0)
		}
	}
}

// restartUntilAlive restarts a server with a returning id until all peers that answer queries accept it.
func (op *operator) restartUntilAlive(id int) {
	op.Eventually("see the returning id alive", func() error {
		err := retry(commandPatience, func() error {
			var refusals []error
			for _, query := range op.peerQueries(id) {
				refusals = append(refusals, op.expect(query, showsNode(id, ` +alive`)))
			}
			return errors.Join(refusals...)
		})
		if err != nil {
			op.logf("      restarting N%d", id)
			op.Stop(id)
			op.Restart(id)
		}
		return err
	})
}

// addNode starts a node with the given roles, or else with all, and waits until it has joined the
// cluster. Its settings are a copy of those of N1, apart from what a step has prepared.
func (op *operator) addNode(roles ...string) {
	first := op.node(1)
	op.addNodes([]*node{{roles: roles, settings: first.settings, joining: *cmp.Or(op.nextJoining, &first.joining)}})
	op.nextJoining = nil
	op.awaitAlive(len(op.nodes))
}

// startIfDown starts those of the nodes that have no process and are not permanently lost.
func (op *operator) startIfDown(nodes ...int) {
	for _, id := range nodes {
		if op.hasServer(id) && !op.hasProcess(id) && !op.lost[id] {
			op.Restart(id)
		}
	}
}

// restartAllGracefully gives all nodes the settings, and restarts the running ones one at a time,
// so that they flush their partition stores. It does not wait for a healthy cluster,
// because a replica may be unable to start until a later step has created snapshots.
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
// had before the fault. No nodes means all.
func (op *operator) restartWithDefaults(nodes []int) {
	for i, n := range op.nodes {
		if id := i + 1; len(nodes) == 0 || slices.Contains(nodes, id) {
			n.settings, n.roles, n.advertised = op.repository, nil, ""
			op.Stop(id)
			op.configure(id)
			op.Restart(id)
			op.awaitAlive(id)
		}
	}
}

// schedulerDisabled is the TOML with which no worker runs a partition.
const schedulerDisabled = "worker.disable-scheduler = true\n"

// enableScheduler restarts nodes one at a time without schedulerDisabled, and keeps their other settings.
func (op *operator) enableScheduler(nodes []int) {
	for _, id := range nodes {
		op.Stop(id)
		op.editFile(id, strings.Replace(op.node(id).settings, schedulerDisabled, "", 1))
		op.Restart(id)
		op.awaitAlive(id)
	}
}

// restoreNodeNames restarts each renamed server under its original name.
func (op *operator) restoreNodeNames() {
	for i, n := range op.nodes {
		if n.renamed != "" {
			n.renamed = ""
			op.reconfigure(i + 1)
			op.awaitAlive(i + 1)
		}
	}
}

// stopMisnamedServer stops the server of revertNewName, and gives it the name of its data directory.
func (op *operator) stopMisnamedServer() {
	if op.misnamed == 0 {
		op.t.Fatal("the harness knows of no server that runs under a wrong name")
	}
	op.Kill(op.misnamed)
	op.node(op.misnamed).renamed = newNodeName
	op.configure(op.misnamed)
}

// listAllMetadataServers corrects metadata-client.addresses on those of the nodes that do not list
// all running metadata servers, and restarts these nodes.
func (op *operator) listAllMetadataServers(nodes []int) {
	for _, id := range nodes {
		if n, servers := op.node(id), op.metadataServerAddresses(); !containsAll(n.metadataAddresses, servers) {
			n.metadataAddresses = servers
			op.reconfigure(id)
			op.awaitAlive(id)
		}
	}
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
