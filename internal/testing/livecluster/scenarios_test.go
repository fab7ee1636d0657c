//go:build live && unix

package livecluster

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"restate-lint/analyze/actions"
	"restate-lint/internal/testing/recording"
	"restate-lint/internal/testing/testpath"
)

// recordingsDir holds the recordings that package recording replays.
var recordingsDir = testpath.Captures("recordings")

// A scenario brings a healthy cluster into some state, from which the operator has to reach a true
// all-clear. It never prescribes the steps, because Restate repairs some things by itself.
// A supervisor restarts each node that exits, unless the set-up or a step has stopped it. Such an exit
// fails the scenario, unless the set-up has awaited one of that node, or the node is among exits.
type scenario struct {
	name     string
	nodes    int
	release  string // empty means 1.8.1
	settings string // additional TOML of all nodes
	// start replaces nodes and release, for a cluster whose nodes differ.
	start func(t testing.TB, settings string) *Cluster
	// hosts replaces nodes, for a cluster whose links can be broken. It has the roles of each node.
	hosts [][]string
	// startOnHosts is like start, for a cluster whose hosts can be switched off or isolated.
	startOnHosts func(network *network, t testing.TB, settings string) *Cluster
	// exits are the nodes whose servers the fault can make exit.
	exits []int
	// setUp causes the fault, if there is one. It never asks restate-lint.
	setUp func(*operator)
	run   func(*operator)
}

// TestScenarios runs one cluster at a time. A product fault fails its subtest, and a scenario that
// was not run skips it. With -update, each scenario that passes replaces its recording.
func TestScenarios(t *testing.T) {
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			recorded, err := s.play(t)
			if err == nil && flag.Lookup("update").Value.String() == "true" {
				err = recorded.Write(filepath.Join(recordingsDir, s.name))
			}
			if errors.Is(err, errNotRun) {
				t.Skip(err)
			} else if err != nil {
				t.Fatal(err)
			}
		})
	}
}

func TestRecordings_HaveScenarios(t *testing.T) {
	files, err := os.ReadDir(recordingsDir)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		name, isRecording := strings.CutSuffix(file.Name(), ".ndjson")
		if isRecording && !slices.ContainsFunc(scenarios, func(s scenario) bool { return s.name == name }) {
			t.Errorf("no scenario can record %s again", name)
		}
	}
}

// play runs the scenario, and returns its outcome. If it passed, play also returns its recording.
func (s scenario) play(t *testing.T) (recorded recording.Recording, err error) {
	err = outcomeOf(t, func(t testing.TB) {
		var network *network
		if s.hosts != nil || s.startOnHosts != nil {
			if network = newNetwork(t, rand.Uint64()); network == nil {
				skipMissing(t, "network namespaces need root on Linux")
			}
		}
		bucket := newBucket(t, network.host(gateway))
		repository := bucket.settings() + rareSnapshots + s.settings
		var cluster *Cluster
		switch release := cmp.Or(s.release, "1.8.1"); {
		case s.start != nil:
			cluster = s.start(t, repository)
		case s.startOnHosts != nil:
			cluster = s.startOnHosts(network, t, repository)
		case s.hosts != nil:
			cluster = newCluster(network, t, release, 0)
			cluster.startNodes(nodesWithRoles(repository, s.hosts), "--log-replication", "2", "--partition-replication", "2")
		default:
			cluster = Start(t, release, s.nodes, repository)
		}
		cluster.Supervise()
		op := newOperator(cluster, repository)
		op.bucket = bucket
		if s.setUp != nil {
			s.setUp(op)
		}
		op.isSetUp = true
		s.run(op)
		op.expectExits(s.exits...)
		op.verifyNoHiddenExit()
		recorded = op.recording
	})
	return recorded, err
}

// repairs returns a run whose first report must be no all-clear, and must have a finding of rule,
// unless that is empty.
func repairs(rule string) func(*operator) {
	return func(op *operator) {
		op.repair(check, recording.Expectation{Verdict: recording.NotClear, Finding: rule})
	}
}

// repairsDirectly is like repairs, but allows no futile round, and ends with a rebuild of all partitions.
func repairsDirectly(rule string) func(*operator) {
	return func(op *operator) {
		op.mustProgress = true
		repairs(rule)(op)
	}
}

// doesNoHarm is like repairsDirectly, for a state in which no repair may be known.
func doesNoHarm(rule string) func(*operator) {
	return func(op *operator) {
		op.mustProgress = true
		op.follow(check, recording.Expectation{Verdict: recording.NotClear, Finding: rule})
	}
}

// repairsCrashLoop is the run for a log server that has lost its data. The supervisor restarts it
// after each step, and one plan must be enough.
func repairsCrashLoop(op *operator) {
	op.isSlow, op.mustRepairAtOnce = true, true
	repairsDirectly("log-server-data-loss")(op)
}

// trimsOutEmptiedNode is the run for an emptied N4, none of whose old segments may outlast the all-clear.
func trimsOutEmptiedNode(op *operator) {
	old := op.sealedSegmentsOn(4)
	repairsDirectly("log-server-data-loss")(op)
	for _, loglet := range op.sealedSegmentsOn(4) {
		if slices.Contains(old, loglet) {
			productFault("loglet %d still relies on the empty N4", loglet)
		}
	}
}

// repairsFromDocuments is the run for a removed node that begins with the two documents.
func repairsFromDocuments(op *operator) {
	op.hasDocumentsOnly, op.mustProgress = true, true
	repairs("nodeset-removed-node")(op)
}

// resolves returns a run that must get rid of a finding of rule, even if that is only a note.
func resolves(rule string) func(*operator) {
	return func(op *operator) {
		op.note = rule
		op.repair(check, recording.Expectation{Finding: rule})
	}
}

// advises returns a run whose only report must have an action, which the operator does not take.
func advises(kind actions.Kind) func(*operator) {
	return func(op *operator) {
		op.settle()
		op.ask(check, recording.Expectation{Action: kind})
	}
}

// repairsWith returns a run whose first report must have an action. The scenario counts as not run
// if that step left the operator nothing to do, because its recording would not prove the action.
func repairsWith(kind actions.Kind) func(*operator) {
	return func(op *operator) {
		op.repair(check, recording.Expectation{Action: kind})
		isProof := func(step recording.Step) bool { return step.Action == kind && !step.WasNeedless }
		if !slices.ContainsFunc(op.recording[0].Taken, isProof) {
			op.t.Fatalf("the cluster recovered without %s", kind)
		}
	}
}

// removes returns a run that takes nodes, such as "N4,N5", out of the cluster.
func removes(nodes string) func(*operator) {
	return func(op *operator) {
		op.repair([]string{"removable", nodes}, recording.Expectation{Verdict: recording.NotClear})
		op.await("the tombstones", showsCount(`"Tombstone"`, strings.Count(nodes, "N")), "metadata", "get", "--key", "nodes_config")
	}
}

// staysHealthy is the run of a cluster that no report may find an error in.
func staysHealthy(op *operator) { op.repair(check, recording.Expectation{Verdict: recording.NoError}) }

// runs returns a set-up that consists of restatectl commands.
func runs(commands ...string) func(*operator) {
	return func(op *operator) {
		for _, command := range commands {
			op.mustRun(command)
		}
	}
}

var scenarios = []scenario{
	// .ci/nightly runs these.
	{name: "one-node", nodes: 1, run: func(op *operator) { op.repair(check, recording.Expectation{Verdict: recording.Clear}) }},
	{name: "two-killed", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) {
		op.Kill(2)
		op.Kill(3)
	}},
	{name: "removed-too-early", nodes: 4, run: repairs("nodeset-removed-node"), setUp: (*operator).removeTooEarly},
	{name: "starts-beside-sealed", nodes: 4, run: startsBesideSealedSegments, setUp: (*operator).removeFromSealedSegments},
	{name: "removed-with-defaults", start: startWithDefaults, run: correctsMistypedPrefix, setUp: (*operator).removeAfterRestarts},
	{name: "unknown-node", nodes: 3, run: repairs("nodeset-unknown-node"), setUp: (*operator).patchInUnknownNode},
	{name: "wiped-disk", nodes: 3, run: repairsCrashLoop, setUp: func(op *operator) { op.restartWiped(3) }},
	{name: "scale-down", nodes: 4, run: func(op *operator) { op.withoutFailedWrite(func() { removes("N4")(op) }) }},
	{name: "rolling-restart", start: startThreeWithDefaults, run: (*operator).restartUnderTraffic},
	{name: "upgrade-and-back", nodes: 3, release: "1.7.12", run: (*operator).upgradeAndRollBack, setUp: (*operator).trimLogs},
	{name: "upgrade-with-delayed-calls", nodes: 3, release: "1.7.12", run: (*operator).upgradeWithDelayedCalls},

	// Absent nodes.
	{name: "erased-without-tombstone", nodes: 4, run: repairs("nodeset-unknown-node"), setUp: (*operator).eraseNode},
	{name: "removed-without-repository", nodes: 4, run: repairs("nodeset-removed-node"), setUp: func(op *operator) {
		op.dropRepository()
		op.removeTooEarly()
	}},
	{name: "removed-with-edited-files", start: startWithDefaults, run: repairsWithEditedFiles, setUp: (*operator).removeAfterRestarts},
	{name: "removed-beside-outage", nodes: 4, run: endsOutageBeforeRound, setUp: (*operator).removeAndStallPartitions},
	{name: "removed-beside-lost-node", nodes: 4, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
		op.removeTooEarly()
		op.mustRun("logs reconfigure --log-id 0-3")
		op.WaitHealthy()
		op.loseNode(3) // the plan of check ends with its start, so removable has to lead on
	}},
	{name: "removed-with-separate-repositories", nodes: 4, run: repairs("nodeset-removed-node"), setUp: func(op *operator) {
		op.restartWith(func(id int) string { return strings.Replace(op.repository, "/snapshots", fmt.Sprint("/own-", id), 1) })
		op.removeTooEarly()
	}},
	{
		name: "removed-from-write-quorum", nodes: 3,
		run: repairsDirectly("nodeset-removed-node"), setUp: (*operator).removeFromWriteQuorum,
	},
	{
		name: "removed-from-write-quorum-old-release", nodes: 3, release: "1.7.12",
		run: repairsDirectly("nodeset-removed-node"), setUp: (*operator).removeFromWriteQuorum,
	},
	{
		name: "removed-two-of-five", nodes: 5,
		run: repairsDirectly("nodeset-removed-node"), setUp: (*operator).removeTwoOfFive,
	},
	{
		name: "removed-two-of-five-old-release", nodes: 5, release: "1.7.12",
		run: repairsDirectly("nodeset-removed-node"), setUp: (*operator).removeTwoOfFive,
	},
	{name: "removed-disk-kept-other-lost", nodes: 4, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
		op.strandRecords()
		op.loseNode(3)
	}},
	{name: "removed-disk-kept-other-wiped", nodes: 4, run: repairsDirectly("log-server-data-loss"), setUp: func(op *operator) {
		op.strandRecords()
		op.restartWiped(3)
	}},
	{name: "retained-volume", nodes: 4, run: repairsDirectly(""), setUp: func(op *operator) {
		op.isSlow = true // a start that fails can still make the node a voter
		op.writeTo(4)
		op.scaleDownAndUp(4)
	}},
	{name: "retained-volumes", nodes: 5, run: repairsDirectly(""), setUp: func(op *operator) {
		op.writeToLastThree()
		op.scaleDownAndUp(5, 4)
	}},
	{name: "returned-empty", nodes: 4, run: trimsOutEmptiedNode, setUp: (*operator).returnEmpty},
	{name: "removed-one-of-two-workers", nodes: 3, run: repairs("nodeset-removed-node"), setUp: (*operator).removeOneOfTwoWorkers},
	{name: "removed-node-returns", nodes: 4, run: repairs(""), setUp: func(op *operator) {
		op.Stop(4) // its peers record the shutdown
		op.forceOut(4)
		delete(op.lost, 4)
		op.Restart(4)
		op.awaitRow("nodes WHERE name = 'n4'")
	}},
	{name: "restarted-node-returns", nodes: 4, run: repairs(""), setUp: func(op *operator) {
		op.retire(4, true)
		op.Restart(4)
		op.awaitRow("nodes WHERE name = 'n4'")
	}},

	// Absent nodes that need a fixed procedure.
	{
		name:  "stale-node-starts-before-removed-disk",
		start: startsWithRoles("1.7.12", allRoles, allRoles, allRoles, logServerRoles, logServerRoles, logServerRoles),
		setUp: (*operator).leaveStaleMember, run: repairsDirectly("nodeset-removed-node"),
	},
	{
		name:  "placeholder-beside-restarted-survivor",
		start: startsWithRoles("1.8.1", controlRoles, dataRoles, dataRoles, dataRoles),
		setUp: (*operator).loseMemberBesideStaleOne, run: repairsDirectly("nodeset-removed-node"),
	},
	{
		name:  "returning-id-is-the-sequencer",
		start: startsWithRoles("1.8.1", controlRoles, dataRoles, dataRoles),
		setUp: (*operator).removeSequencers, run: repairsDirectly("nodeset-removed-node"),
	},
	{
		name:  "removed-beside-disabled-member",
		start: startsWithRoles("1.8.1", controlRoles, dataRoles, dataRoles),
		setUp: (*operator).removeBesideDisabledMember, run: repairsDirectly("nodeset-removed-node"),
	},
	{
		name: "unknown-node-has-the-only-copy", nodes: 4, release: "1.7.12",
		setUp: (*operator).eraseOnlyCopy, run: repairsDirectly("nodeset-unknown-node"),
	},
	{
		name: "removed-from-long-chains", nodes: 3,
		setUp: (*operator).removeFromLongChains, run: repairsDirectly("nodeset-removed-node"),
	},

	// Removed nodes, beginning with the two documents.
	{name: "documents-two-copies", nodes: 4, run: repairsFromDocuments, setUp: func(op *operator) { op.retire(4, false) }},
	{name: "documents-one-copy-disk-kept", nodes: 3, run: repairsFromDocuments, setUp: func(op *operator) {
		op.mustRun("config set --partition-replication 1")
		op.setLogReplication(1)
		op.retire(1, true)
	}},
	{name: "documents-grown-disk-kept", start: startFirstNode, run: repairsFromDocuments, setUp: func(op *operator) {
		op.grow(4)
		op.retire(1, true)
	}},
	{name: "documents-grown-disk-lost", start: startFirstNode, run: repairsFromDocuments, setUp: func(op *operator) {
		op.grow(4)
		op.retire(1, false)
	}},
	{name: "documents-three-copies-no-repository", nodes: 3, run: repairsFromDocuments, setUp: func(op *operator) {
		op.dropRepository()
		op.setLogReplication(3)
		op.retire(3, false)
	}},
	{name: "documents-only-node-of-zone", nodes: 3, run: doesNoHarm("nodeset-removed-node"), setUp: func(op *operator) {
		op.hasDocumentsOnly = true
		for i, zone := range []string{"a", "a", "b"} {
			op.nodes[i].fixedSettings = fmt.Sprintf("location = \"region.%s\"\n", zone)
		}
		op.restartWith(func(int) string { return op.repository })
		op.must("config", "set", "--log-replication", "{zone: 2}")
		op.await("the new segments", showsCount(`zone: 2`, partitions+1), "logs", "list")
		op.retire(3, false)
	}},

	// Failed nodes and disks.
	{name: "two-hung", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) {
		op.Freeze(2)
		op.Freeze(3)
	}},
	{name: "one-killed", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) { op.Kill(3) }},
	{name: "first-node-alone", nodes: 3, run: repairs(""), setUp: func(op *operator) {
		op.Kill(2)
		op.Kill(3)
		op.reconfigure(1)
	}},
	{name: "first-node-alone-with-log", nodes: 3, run: repairsWith(actions.StartPossiblePeers), setUp: func(op *operator) {
		op.stopTogether()
		op.Restart(1)
		op.captureFlags = []string{"--server-log", op.Log(1)}
	}},
	{name: "only-node-killed", nodes: 1, run: repairs(""), setUp: func(op *operator) { op.Kill(1) }},
	{name: "only-node-hung", nodes: 1, run: repairs(""), setUp: func(op *operator) { op.Freeze(1) }},
	{name: "wrong-cluster-name", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) {
		op.exitWith("--cluster-name", "other")
	}},
	{name: "edited-cluster-name", nodes: 3, run: repairs("settings-differ"), setUp: func(op *operator) {
		op.editClusterName(3, "other")
	}},
	{name: "wrong-node-id", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) {
		op.exitWith("--force-node-id", "7")
	}},
	{name: "wrong-clock", nodes: 3, run: repairs(""), setUp: func(op *operator) {
		op.skewClock(3, 10*time.Second)
		op.awaitRow("nodes WHERE state = 'dead'")
	}},
	{name: "wrong-address", nodes: 3, run: repairs(""), setUp: func(op *operator) {
		op.node(3).advertised = deadAddress
		op.reconfigure(3)
		op.await("the new address", showsCount(":9/", 1), "metadata", "get", "--key", "nodes_config")
	}},
	{name: "all-addresses-changed", nodes: 3, run: repairs("cluster-not-formed"), setUp: func(op *operator) {
		op.formerPort = op.node(1).port
		stopped := op.stopTogether()
		for _, id := range stopped {
			op.node(id).port = freePort(op.t)
		}
		for _, id := range stopped {
			op.node(id).metadataAddresses = addressList(op.nodes)
			op.reconfigure(id)
		}
	}},
	{name: "lost-node", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) { op.loseNode(3) }},
	{name: "lost-node-in-write-quorum", nodes: 3, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
		op.setLogReplication(3)
		op.loseNode(3)
	}},
	{name: "lost-node-in-old-write-quorum", nodes: 3, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
		op.setLogReplication(3)
		op.setLogReplication(2)
		op.loseNode(3)
	}},
	{name: "two-members-lost", nodes: 5, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
		op.loseNode(4)
		op.forceOut(2)
	}},
	{name: "deleted-log-store", nodes: 3, run: repairsCrashLoop, setUp: (*operator).restartWithoutLogStore},
	{name: "corrupt-log-store", nodes: 3, run: repairs(""), setUp: (*operator).corruptLogStore},
	{name: "corrupt-log-store-with-log", nodes: 3, run: repairsWith(actions.SetAsideCorruptData), setUp: func(op *operator) {
		op.corruptLogStore()
		op.captureFlags = []string{"--server-log", op.Log(3)}
	}},
	{name: "wiped-disk-in-write-quorum", nodes: 3, run: doesNoHarm("log-server-data-loss"), setUp: func(op *operator) {
		op.setLogReplication(3)
		op.restartWiped(3)
	}},
	{name: "detached-disk", nodes: 3, run: repairs("log-server-data-loss"), setUp: func(op *operator) {
		op.detachDisk(3)
		op.Restart(3)
		op.WaitExited(3)
	}},
	{name: "full-disk", nodes: 3, run: repairs(""), setUp: func(op *operator) { op.exhaustDisk(3) }},
	{name: "restored-log-store", nodes: 3, run: repairsWith(actions.ReplaceRestoredNode), setUp: (*operator).restoreLogStore},
	{name: "lost-vote", nodes: 3, run: repairs(""), setUp: (*operator).loseVote},
	{name: "renamed-node", nodes: 3, run: repairs("duplicate-address"), setUp: (*operator).rename},
	{name: "replacement-under-old-name", nodes: 3, run: repairsWith(actions.StopUnjoinedServer), setUp: (*operator).revertNewName},
	{name: "taken-address", nodes: 3, run: repairs("duplicate-address"), setUp: (*operator).swapAddresses},
	{name: "replaced-under-new-name", nodes: 3, run: repairs("duplicate-address"), setUp: func(op *operator) {
		op.loseNode(3)
		op.rename()
	}},

	// Network faults.
	{
		name: "network-partition", hosts: slices.Repeat([][]string{allRoles}, 5),
		run:   repairsWith(actions.RestoreNetwork),
		setUp: func(op *operator) { op.separate(allPackets, []int{1, 2, 3}, []int{4, 5}) },
	},
	{
		name: "killed-and-unreachable", hosts: slices.Repeat([][]string{allRoles}, 3),
		run: repairsWith(actions.StartIfExited),
		setUp: func(op *operator) {
			op.Kill(3)
			for _, from := range []int{1, 2, gateway} {
				op.drop(allPackets, from, 3)
			}
		},
	},
	{
		name:  "workers-cannot-reach-log-servers",
		hosts: [][]string{controlRoles, logServerRoles, logServerRoles, logServerRoles, {"worker"}, {"worker"}},
		run:   repairsWith(actions.ConnectLogServers),
		setUp: func(op *operator) {
			op.separate(allPackets, []int{2, 3}, []int{5, 6})
			op.awaitOutage()
		},
	},

	// New clusters, and servers that do not find their cluster.
	{
		name: "never-provisioned", nodes: 1, settings: fmt.Sprintln("default-num-partitions =", partitions),
		run: repairsWith(actions.ProvisionCluster),
		setUp: func(op *operator) {
			op.discardCluster()
			op.isUnprovisioned = true
		},
	},
	{name: "no-log-server", nodes: 1, run: repairsWith(actions.AddLogServer), setUp: func(op *operator) {
		op.dropRole(1, "log-server")
		// With two copies, it is not enough to give the role back to N1.
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions), "--log-replication", "2")
	}},
	{name: "unjoined-server", nodes: 3, run: repairsWith(actions.ConfigurePeerAddresses), setUp: (*operator).addUnjoinedServer},
	{name: "unjoined-server-with-log", nodes: 3, run: repairsWith(actions.ConfigurePeerAddresses), setUp: func(op *operator) {
		op.addUnjoinedServer()
		op.captureFlags = []string{"--server-log", op.Log(4)}
	}},
	{
		name: "wrong-metadata-address", start: startsWithRoles("1.8.1", allRoles, allRoles, allRoles, dataRoles),
		run: repairsWith(actions.FixMetadataAddresses),
		setUp: func(op *operator) {
			op.Stop(4)
			op.node(4).metadataAddresses = []string{deadAddress}
			op.reconfigure(4)
		},
	},

	// Snapshots and trims.
	{name: "trimmed-beyond-snapshot", nodes: 3, run: repairs("trim-gap"), setUp: (*operator).trimBeyondSnapshot},
	{name: "backup-older-than-snapshots", nodes: 3, run: repairs("snapshot-ahead-of-log"), setUp: (*operator).restoreOldBackup},
	{name: "logs-outgrow-snapshots", nodes: 3, setUp: outgrowsSnapshots(0, 1, 2, 3), run: endsOldSnapshots(actions.ReplaceSnapshots)},
	{name: "some-logs-outgrow-snapshots", nodes: 3, setUp: outgrowsSnapshots(0, 1), run: endsOldSnapshots(actions.AbandonSnapshots)},
	{name: "long-chains", nodes: 3, run: repairs("log-not-trimmed"), setUp: (*operator).growChains},
	{name: "foreign-snapshots", nodes: 1, run: repairs(""), setUp: func(op *operator) {
		op.mustRun("snapshots create")
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions))
		op.captureFlags = []string{"--server-log", op.Log(1)}
	}},
	{name: "foreign-snapshots-without-log", nodes: 1, run: repairsWith(actions.CheckSnapshotDestination), setUp: func(op *operator) {
		op.mustRun("snapshots create")
		op.replaceCluster("--num-partitions", fmt.Sprint(partitions))
	}},
	// Admin nodes cache the status of processors, so replicas can seem to be behind the trim point.
	{name: "right-after-trim", nodes: 3, run: func(op *operator) {
		for range 4 {
			op.Load(2 * partitions)
			op.mustRun("snapshots create --trim-log")
			op.judge(&recording.Entry{Question: check, Capture: op.capture(), Expected: recording.Expectation{Verdict: recording.NoError}})
		}
		staysHealthy(op)
	}},

	// Wrong states and settings.
	{name: "log-replication-too-high", nodes: 3, run: repairs("replication-unsatisfiable"), setUp: func(op *operator) {
		op.mustRun("config set --log-replication 5")
		op.awaitOutage()
	}},
	{
		name: "partition-replication-too-high", nodes: 3, run: repairs("replication-unsatisfiable"),
		setUp: runs("config set --partition-replication 5"),
	},
	{name: "sealed-idle-log", nodes: 1, run: repairsWith(actions.ReopenLogs), setUp: func(op *operator) {
		op.hasDocumentsOnly = true // the client writes during a full capture, which would reopen the log
		op.mustRun("logs seal 0")
	}},
	{name: "one-replica", nodes: 3, run: resolves("single-point-of-failure"), setUp: runs("config set --partition-replication 1")},
	{name: "two-read-only", nodes: 3, run: repairs(""), setUp: runs("nodes set-storage-state --nodes N2,N3 --storage-state read-only --force")},
	{name: "two-drained", nodes: 3, run: repairs(""), setUp: runs("nodes set-worker-state --nodes N2,N3 --worker-state draining --force")},
	{name: "killed-beside-read-only", nodes: 3, run: repairs("node-dead"), setUp: func(op *operator) {
		op.mustRun("nodes set-storage-state --nodes N3 --storage-state read-only")
		op.mustRun("logs reconfigure --log-id 0-3")
		op.Kill(2)
	}},
	{name: "lost-beside-read-only", nodes: 3, run: doesNoHarm("node-dead"), setUp: func(op *operator) {
		op.mustRun("nodes set-storage-state --nodes N3 --storage-state read-only")
		op.mustRun("logs reconfigure --log-id 0-3")
		op.writeRounds(4)
		op.loseNode(2)
	}},
	{name: "disabled-log-server", nodes: 4, run: repairs(""), setUp: func(op *operator) {
		op.writeTo(4)
		op.Stop(4)
		op.mustRun("nodes set-storage-state --nodes N4 --storage-state disabled --force")
	}},
	{name: "frozen-elections", nodes: 3, run: repairs("policy-frozen"), setUp: func(op *operator) {
		for partition := range partitions {
			op.must("partitions", "leadership", "freeze", fmt.Sprint(partition), "--reason", "maintenance")
		}
		for id := range op.nodes {
			op.Kill(id + 1)
			op.Restart(id + 1)
			op.awaitAlive(id + 1)
		}
	}},
	{name: "scheduler-disabled", nodes: 3, run: repairs("scheduler-disabled"), setUp: func(op *operator) {
		op.restartTogether(func(id int) { op.node(id).settings += schedulerDisabled })
	}},
	{name: "settings-differ", nodes: 3, run: resolves("settings-differ"), setUp: func(op *operator) {
		op.node(3).settings += "networking.message-size-limit = \"20MiB\"\n"
		op.reconfigure(3)
		op.WaitHealthy()
	}},
	{name: "no-partitions", nodes: 1, run: repairs("no-partitions"), setUp: func(op *operator) { op.replaceCluster("--num-partitions", "0") }},
	{name: "migration-not-ended", nodes: 1, run: repairs(""), setUp: func(op *operator) {
		op.Stop(1)
		op.Restart(1, "--metadata-migration-mode")
	}},
	{name: "log-server-without-role", nodes: 3, run: repairs(""), setUp: func(op *operator) { op.dropRole(3, "log-server") }},
	{name: "voter-without-role", nodes: 3, exits: []int{3}, run: repairs("role-state-mismatch"), setUp: func(op *operator) {
		op.dropRole(3, "metadata-server")
	}},
	{name: "log-server-without-zone", nodes: 4, run: repairs(""), setUp: func(op *operator) {
		for i, n := range op.nodes[:3] {
			n.fixedSettings = fmt.Sprintf("location = \"region.zone%d\"\n", i+1)
		}
		op.restartWith(func(int) string { return op.repository })
		op.must("config", "set", "--log-replication", "{zone: 2}")
		_, _ = op.try("logs", "reconfigure", "--log-id", "0-3") // seals the logs, and then fails
		op.awaitOutage()
	}},
	{name: "address-with-placeholder", nodes: 3, run: repairs(""), setUp: func(op *operator) {
		op.node(3).advertised = fmt.Sprintf("http://$(POD_IP):%d/", op.node(3).port)
		op.reconfigure(3)
		op.await("the new address", showsCount("POD_IP", 1), "metadata", "get", "--key", "nodes_config")
	}},

	// Changes of membership.
	{name: "grown-from-one-node", nodes: 1, run: repairs(""), setUp: func(op *operator) {
		op.addNode()
		op.addNode()
	}},
	{name: "scale-down-by-two", nodes: 5, run: removes("N4,N5"), setUp: (*operator).dropRepository},
	{name: "scale-down-old-release", nodes: 4, release: "1.6.2", run: removes("N4")},
	{name: "scale-down-three-snapshots", nodes: 4, settings: "worker.snapshots.num-retained = 3\n", run: removes("N4")},
	{name: "scale-down-with-standby", nodes: 4, run: removes("N3"), setUp: runs("metadata-server remove-node N4")},
	{name: "scale-down-without-role", nodes: 4, run: removes("N4"), setUp: func(op *operator) { op.dropRole(4, "log-server") }},
	{
		name: "scale-down-pinned", nodes: 4, run: removes("N4"),
		setUp: runs("partitions placement set 0 --replicas N4,N1 --freeze maintenance", "partitions leadership pin 0 --node 4"),
	},
	{name: "logs-moved", nodes: 3, setUp: (*operator).addDedicatedLogServers, run: (*operator).moveLogsToDedicatedServers},
	{name: "only-node-replaced", nodes: 1, run: removes("N1")},

	// Clusters whose first node has Restate's defaults, and whose other nodes list only that node.
	{name: "grown-first-node-lost", start: startFirstNode, run: repairsDirectly("node-dead"), setUp: func(op *operator) {
		op.grow(3)
		op.trimLogs()
		op.loseNode(1)
	}},
	{name: "grown-first-node-recreated", start: startFirstTwoNodes, run: recreatesFirstNode, setUp: func(op *operator) {
		op.addThirdMember()
		op.loseNode(1)
	}},
	{name: "grown-first-node-retired", start: startFirstNode, run: losesDiskAfterRetirement, setUp: func(op *operator) { op.grow(4) }},
	{name: "grown-last-address-retired", start: startFirstNode, run: losesDiskWithStaleAddress, setUp: func(op *operator) { op.grow(4) }},
	{name: "grown-own-cluster", start: startFirstTwoNodes, run: recreatesFirstNode, setUp: func(op *operator) {
		op.addThirdMember()
		op.Wipe(1)
		op.startOwnCluster(1)
	}},
	{name: "grown-own-cluster-disk-kept", start: startFirstNode, run: repairsWith(actions.StartOnOriginalDisk), setUp: func(op *operator) {
		op.grow(3)
		op.detachDisk(1)
		op.startOwnCluster(1)
	}},
	{name: "grown-crash-after-snapshot", start: startFirstNode, run: survivesCrash(actions.SnapshotReplicas), setUp: func(op *operator) {
		op.growUntrimmed()
		op.Kill(1)
	}},
	{name: "grown-crash-after-flush", start: startFirstNode, run: survivesCrash(actions.FlushReplicas), setUp: func(op *operator) {
		op.dropRepository()
		op.growUntrimmed()
		op.Kill(1)
	}},
	{name: "grown-only-member-replaced", start: startFirstNode, run: dropsFirstSegments("node-dead"), setUp: func(op *operator) {
		op.growUntrimmed()
		op.loseNode(1)
	}},
	{
		name: "grown-only-member-returns-empty", start: startFirstNode,
		run: dropsFirstSegments("log-server-data-loss"), setUp: (*operator).returnFirstNodeEmpty,
	},
	{
		name: "grown-only-member-runs-empty", start: startFirstNode,
		run: dropsFirstSegments("log-server-data-loss"), setUp: (*operator).runFirstNodeEmpty,
	},
	{name: "grown-only-member-disabled", start: startFirstNode, run: dropsFirstSegments(""), setUp: (*operator).disableFirstNode},
	{
		name: "new-voter-with-wrong-address", start: startFirstNode,
		run: repairsWith(actions.ListenAtRegisteredAddress), setUp: (*operator).addMisaddressedVoter,
	},
	{name: "only-metadata-server-replaced", start: startFirstControlNode, run: restartsWorkerAfterReplacement},

	// Changes of replication.
	{name: "raised-beside-dead-node", nodes: 4, run: (*operator).raiseBesideDeadNode, setUp: func(op *operator) { op.Kill(4) }},
	{name: "lone-member-of-zone", start: startInTwoZones, run: (*operator).spareLoneMember},
	{name: "local-logs", start: startWithLocalLogs, run: repairs("log-single-copy"), setUp: (*operator).addLogServers},

	// Changes of release.
	{name: "dies-on-new-release", nodes: 3, release: "1.7.12", run: (*operator).rollBackPastDeadNode, setUp: (*operator).trimLogs},
	{name: "began-on-1.3", start: startOnOldRelease, setUp: (*operator).removeLogServer, run: (*operator).carryForward},
	{name: "rollback-after-crash", nodes: 4, release: "1.7.12", run: (*operator).rollBackAfterCrash, setUp: (*operator).trimLogs},
	{name: "rollback-after-rule", nodes: 3, release: "1.6.2", run: (*operator).rollBackAfterRule, setUp: (*operator).trimLogs},
	{
		name: "skipped-release", nodes: 3, release: "1.6.2",
		run: repairsWith(actions.StartPreviousRelease), setUp: (*operator).skipRelease,
	},
	{name: "downgraded-too-far", nodes: 1, release: "1.7.12", run: repairs(""), setUp: func(op *operator) {
		op.SetRule()
		op.downgrade("1.6.2")
	}},
	{
		name: "unreadable-schema", nodes: 1,
		settings: "experimental-enable-schema-bilrost-encoding = true\n" + vqueuesOption + " = true\n",
		run: func(op *operator) {
			op.askUpgrade(recording.NotClear, "--rollback-to", "1.7.12")
			op.downgrade("1.7.12")
			repairs("")(op)
		},
	},
}
