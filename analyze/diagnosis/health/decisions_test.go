package health

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/diagnosis/integrity"
	"restate-lint/analyze/diagnosis/sim"
	"restate-lint/internal/lists"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
)

// Each row of these tables changes one fact of a healthy cluster, or of the row that its name
// begins with.

type ids = []cluster.NodeID

func TestDecide_Decisions(t *testing.T) {
	type question struct {
		*Status
		Objections
		loss sim.Loss
	}
	type change = func(*question)
	both := func(first, second change) change { return func(q *question) { first(q); second(q) } }
	has := func(kind Kind) change {
		return func(q *question) { q.Conditions = append(q.Conditions, Condition{Kind: kind, Nodes: ids{2}}) }
	}
	defective := func(q *question) { q.StoreDefects = []integrity.StoreDefect{{}} }
	atRisk := func(q *question) { q.Data = AtRisk }
	critical := func(q *question) { q.loss.Metadata = true }
	requestLost := func(q *question) { q.LostEvidence = []LostEvidence{{Unknown: []Claim{ClaimRestartable}}} }
	forbidden := func(q *question) { q.Objections.Prohibitions = Prohibitions{{Obstacle: RestartForbidden}} }
	precaution := func(q *question) {
		q.Objections.Prohibitions = Prohibitions{{Obstacle: RestartForbidden, IsPrecaution: true}}
	}
	needsSequencer := func(q *question) { q.add(Condition{Kind: SequencerNeeded, Logs: []cluster.LogID{0}}) }
	suspected := func(q *question) {
		q.Conditions = append(q.Conditions, Condition{Kind: CrashLoop, Nodes: ids{2}, IsSuspected: true})
	}
	starting := has(NodesStarting)
	unstartable := func(q *question) { q.IsUnstartable = true }
	for _, row := range []struct {
		name     string
		change   change
		answer   Answer
		obstacle Obstacle
	}{
		{"healthy", func(*question) {}, Yes, ""},
		{"node down", has(NodesDown), Yes, ""},
		{"node absent", func(q *question) { q.Objections.IsAbsent = true }, Undecided, AbsentNode},
		{"store defective", defective, No, StoreDefect},
		{"outage", has(PartitionsUnavailable), No, CurrentOutage},
		{"start unsafe", has(StartUnsafe), No, UnsafeStart},
		{"data at risk", atRisk, No, DataAtRisk},
		{"data lost", func(q *question) { q.Data = Lost }, No, DataAtRisk},
		{"restart forbidden", forbidden, No, RestartForbidden},
		{"restart forbidden, request lost", both(forbidden, requestLost), No, RestartForbidden},

		{"restart forbidden, data at risk", both(forbidden, atRisk), No, RestartForbidden},
		{"precaution", precaution, No, RestartForbidden},
		{"precaution, node starting", both(precaution, starting), Wait, Recovering},
		{"sequencer needed", needsSequencer, No, UnsafeStart},
		{"sequencer needed, node starting", both(needsSequencer, starting), No, UnsafeStart},
		{"start unsafe, outage", both(has(StartUnsafe), has(PartitionsUnavailable)), No, UnsafeStart},
		{"change that the nodes have not adopted", has(NodesChangePending), Undecided, UnknownAvailability},
		{"node dead at the end", has(NodesDeadAtEnd), Wait, Recovering},
		{"dead node is needed", func(q *question) { q.NeededDeadNodes = ids{2} }, Undecided, UnknownAvailability},

		{"node is critical, sequencer needed", both(critical, needsSequencer), No, UnsafeStart},
		{"node is critical, restart forbidden", both(critical, forbidden), No, RestartForbidden},
		{"node is critical, data at risk", both(critical, atRisk), No, DataAtRisk},
		{"node is critical", critical, No, TooLittleRedundancy},
		{"node is critical, another is down", both(critical, has(NodesDown)), No, PredictedOutage},
		{"node is critical, request lost", both(critical, requestLost), No, PredictedOutage},

		{"node cannot start", unstartable, No, CannotRestart},
		{"node cannot start, and is critical", both(unstartable, critical), No, TooLittleRedundancy},
		{"node cannot start, another is starting", both(unstartable, starting), Wait, Recovering},
		{"node cannot start, request lost", both(unstartable, requestLost), Undecided, MissingEvidence},

		{"crash loop suspected", suspected, Wait, Recovering},
		{"crash loop suspected, node down", both(suspected, func(q *question) { q.Unresponsive = ids{2} }), Yes, ""},
		{"node restarted", has(NodesRestarted), Wait, Recovering},
		{"replica catching up", has(ReplicasCatchingUp), Wait, Recovering},
		{"node starting", starting, Wait, Recovering},
		{"node starting, another is critical", both(starting, critical), Wait, Recovering},
		{"node starting, data at risk", both(starting, atRisk), No, DataAtRisk},
		{"node starting, start unsafe", both(starting, has(StartUnsafe)), No, UnsafeStart},
		{"node starting, store defective", both(starting, defective), No, StoreDefect},
		{"node starting, availability unknown", both(starting, has(AvailabilityUnknown)), Undecided,
			UnknownAvailability},

		{"availability unknown", has(AvailabilityUnknown), Undecided, UnknownAvailability},
		{"simulation incomplete", func(q *question) { q.loss.Incomplete = true }, Undecided, UnknownAvailability},
		{"replicas not seen", func(q *question) { q.PartitionsUnobserved = true }, Undecided, UnknownAvailability},
		{"ingress hangs", func(q *question) { q.Ingresses = []Ingress{{Node: 2, TimedOut: []cluster.PartitionID{0}}} },
			Undecided, UnknownAvailability},
		{"metadata store not seen", func(q *question) { q.evidence.Capture.MetadataStore.IsAssumed = true },
			Undecided, UnknownAvailability},
		{"value not understood", func(q *question) { q.evidence.Capture.UnknownValues = []snapshots.UnknownValue{{}} },
			Undecided, UnknownAvailability},
		{"sequencer disputed", has(SequencerDisputed), Undecided, UnknownAvailability},
		{"request lost", requestLost, Undecided, MissingEvidence},
		{"nodesets unchecked", func(q *question) { q.IsUnchecked = true }, Undecided, MissingEvidence},
	} {
		t.Run(row.name, func(t *testing.T) {
			q := &question{Status: Assess(given.Cluster(t))}
			row.change(q)
			got := q.Decide(q.loss, q.Objections)
			if got.Answer != row.answer {
				t.Errorf("Decide().Answer = %s, want %s", got.Answer, row.answer)
			}
			if got.Obstacle != row.obstacle {
				t.Errorf("Decide().Obstacle = %q, want %q", got.Obstacle, row.obstacle)
			}
			if got, want := q.MustWait(), row.answer == Wait; got != want {
				t.Errorf("MustWait() = %t, want %t", got, want)
			}
		})
	}
}

// Decide relies on this, and asks only for the evidence of ClaimRestartable.
func TestRequirements_RestartNeedsAllEvidenceOnData(t *testing.T) {
	for _, requirement := range Requirements {
		if slices.Contains(requirement.NeededBy, ClaimDataSafe) &&
			!slices.Contains(requirement.NeededBy, ClaimRestartable) {
			t.Errorf("a restart does not need %s", requirement.Evidence)
		}
	}
}

func TestLossWithout_IsUncertainUnlessAssessed(t *testing.T) {
	status := Assess(given.Cluster(t, given.Without(given.NodesFile)))
	if loss := status.LossWithout(new(sim.Budget), 1); !loss.Uncertain {
		t.Errorf("LossWithout(N1) = %+v, want an uncertain loss", loss)
	}
}

func partial(kind documents.Kind) given.Fact {
	return given.Capture(func(c *evidence.Capture) { c.Document(kind).Complete = false })
}

func observed(id cluster.NodeID, edit func(*evidence.Observation)) given.Fact {
	return given.Capture(func(c *evidence.Capture) { edit(&c.Observations.ForTarget(id)[0]) })
}

func storeResponds(succeeded bool) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		c.Record = &evidence.CaptureRecord{StoreResponses: []evidence.StoreResponse{{Node: 1, Succeeded: succeeded}}}
	})
}

var (
	logletsFailed = given.FailedQueries("SELECT * FROM loglet_workers")
	noRows        = given.Capture(func(c *evidence.Capture) { c.Live.Processors = nil })
)

func TestData_Decisions(t *testing.T) {
	type kinds = []Kind
	gap := given.All(given.TrimPoint(100), given.NoRepository)
	noTable := given.Without(given.TableFile, given.EpochFile)
	corrupt := given.FatalError(5, serverlog.ReasonCorruptFiles)
	bothGone := given.All(given.SealedOn(4, 5), given.Removed(4, 5))
	noStores := given.All(given.LacksRole("worker", 3, 4, 5), given.ReplicasBehind)
	disputed := given.All(given.SealedOn(1, 2, 3), given.Records(100, 1, 2, 3),
		given.Capture(func(c *evidence.Capture) {
			for i := range c.Live.Loglets {
				c.Live.Loglets[i].Sequencer = cluster.GenerationalNodeID{ID: 2, Generation: 1}
			}
		}))
	for _, row := range []struct {
		name  string
		fact  given.Fact
		want  Data
		kinds kinds
		keep  ids
	}{
		{"healthy", nil, Safe, nil, nil},
		{"member down", given.Down(3), Safe, nil, nil},
		{"only metadata", given.OnlyMetadata, Safe, nil, nil},
		{"only metadata, with duplicate ids",
			given.All(given.OnlyMetadata, given.Capture(func(c *evidence.Capture) { c.Nodes.HasDuplicateIDs = true })),
			DataUnknown, nil, nil},
		{"only metadata, from one data directory",
			given.All(given.OnlyMetadata, given.Capture(func(c *evidence.Capture) { c.Markers = []*disks.Marker{{}} })),
			DataUnknown, nil, nil},
		{"some nodes not captured", partial(documents.NodesConfig), DataUnknown, nil, nil},
		{"some logs not captured", partial(documents.BifrostConfig), DataUnknown, nil, nil},
		{"segment undecodable", given.All(given.SealedOn(1, 2),
			given.Capture(func(c *evidence.Capture) { c.Logs.Get(0).Head().Placement = nil })), DataUnknown, nil, nil},
		{"value not understood",
			given.Capture(func(c *evidence.Capture) { c.UnknownValues = []snapshots.UnknownValue{{}} }),
			DataUnknown, nil, nil},
		{"replicas not queried", given.Without(given.ReplicasFile), Safe, nil, nil},
		{"replicas returned no rows", noRows, DataUnknown, nil, nil},
		{"query of the log servers failed", logletsFailed, DataUnknown, nil, nil},
		{"standby is unprovisioned", given.All(given.Metadata("standby", 5),
			observed(5, func(o *evidence.Observation) { o.IsUnprovisioned = true })), Safe, nil, nil},
		{"member lacks its role", given.LacksRole("log-server", 3), Safe, nil, nil},
		{"member is provisioning", given.Storage("provisioning", 3), DataUnknown, nil, nil},
		{"members dispute the sequencer", disputed, DataUnknown, nil, nil},
		{"voter is unprovisioned", observed(5, func(o *evidence.Observation) { o.IsUnprovisioned = true }),
			DataUnknown, nil, nil},
		{"node exited on corrupt files", given.All(corrupt, given.Down(5)), DataUnknown, nil, nil},
		{"node exited for another reason",
			given.All(given.FatalError(5, serverlog.ReasonOtherNodesStore), given.Down(5)), Safe, nil, nil},

		{"member removed", given.Removed(3), AtRisk, kinds{UnderReplicated}, nil},
		{"two of three members removed", given.All(bothGone, given.SealedOn(1, 4, 5)), AtRisk,
			kinds{UnderReplicated, LastCopiesMissing}, nil},
		{"two of three members removed, a snapshot has the segment",
			given.All(bothGone, given.SealedOn(1, 4, 5), given.Snapshot(100)), AtRisk, kinds{UnderReplicated}, nil},
		{"two of three members removed, a snapshot has its start",
			given.All(bothGone, given.SealedOn(1, 4, 5), given.Snapshot(99)), AtRisk,
			kinds{UnderReplicated, LastCopiesMissing}, nil},
		{"all members removed", bothGone, AtRisk, kinds{UnderReplicated, RecordsLost}, ids{1, 2, 4, 5}},
		{"all members removed, no partition table", given.All(bothGone, noTable), AtRisk,
			kinds{UnderReplicated, RecordsLost}, ids{1, 2, 4, 5}},
		{"replica parked", given.FollowerAheadOfLog, AtRisk, kinds{ReplicasParked}, ids{2}},
		{"replica parked, member removed", given.All(given.FollowerAheadOfLog, given.Removed(3)), AtRisk,
			kinds{UnderReplicated, ReplicasParked}, ids{2, 3}},
		{"replica parked, no partition table", given.All(given.FollowerAheadOfLog, noTable), AtRisk,
			kinds{ReplicasParked}, ids{2}},
		{"snapshot ahead", given.Snapshot(9000), AtRisk, kinds{SnapshotsAhead}, nil},
		{"snapshot ahead, no partition table", given.All(given.Snapshot(9000), noTable), AtRisk, kinds{SnapshotsAhead},
			nil},
		{"local log left",
			given.All(given.LocalSegment, given.Epoch(func(e *snapshots.Epoch) { e.Leader.Node.ID = 2 })),
			AtRisk, kinds{LocalLogsLeft}, ids{1, 2, 3, 4, 5}},
		{"local log, no partition table", given.All(given.LocalSegment, noTable, given.OnlyMetadata), DataUnknown, nil,
			nil},

		{"trimmed up to a snapshot", given.All(given.TrimPoint(100), given.Snapshot(100)), Safe, nil, nil},
		{"trimmed up to a snapshot, replica parked",
			given.All(given.TrimPoint(100), given.Snapshot(100), given.FollowerAheadOfLog),
			AtRisk, kinds{ReplicasParked}, ids{2}},
		{"lost records are in a snapshot, replica parked",
			given.All(bothGone, given.Snapshot(100), given.FollowerAheadOfLog),
			AtRisk, kinds{UnderReplicated, ReplicasParked}, ids{2, 4, 5}},
		{"trimmed, snapshot not seen", given.TrimPoint(100), DataUnknown, nil, nil},
		{"trim gap", gap, AtRisk, kinds{CannotRebuild}, ids{1, 2}},
		{"trim gap, replica parked", given.All(gap, given.FollowerAheadOfLog), AtRisk,
			kinds{ReplicasParked, CannotRebuild}, ids{1, 2}},
		{"trim gap, no store has the records", given.All(gap, noStores), Lost, kinds{CannotRebuild}, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			got := lists.Filter(kinds{
				UnderReplicated, LastCopiesMissing, RecordsLost, ReplicasParked,
				ReplicasAhead, LocalLogsLeft, SnapshotsAhead, CannotRebuild,
			}, status.Has)
			if !slices.Equal(got, row.kinds) {
				t.Errorf("the conditions on data are %v, want %v", got, row.kinds)
			}
			if status.Data != row.want {
				t.Errorf("data is %s, want %s", status.Data, row.want)
			}
			if got := status.NodesWith(DisksNeeded); !slices.Equal(got, row.keep) {
				t.Errorf("the disks to keep are %v, want %v", got, row.keep)
			}
			if got := status.Find(CannotRebuild).Partitions; len(got) > 1 {
				t.Errorf("CannotRebuild lists the partitions %v, want the only partition at most once", got)
			}
			for _, risk := range status.DataRisks {
				if risk.Data != row.want {
					t.Errorf("the risk %s rates the data as %s, want %s", risk.Cause, risk.Data, row.want)
				}
			}
		})
	}
}

// A server on an empty disk responds too, but cannot finish its start without a quorum.
func TestHasMetadataDisk_Decisions(t *testing.T) {
	isMember := observed(5, func(o *evidence.Observation) { o.IsMetadataMember = true })
	for name, row := range map[string]struct {
		fact             given.Fact
		isStarting, want bool
	}{
		"starting with a quorum":    {fact: storeResponds(true), isStarting: true, want: true},
		"running without a quorum":  {fact: storeResponds(false), isStarting: false, want: true},
		"starting without a quorum": {fact: storeResponds(false), isStarting: true, want: false},
		"starting as a member":      {fact: given.All(storeResponds(false), isMember), isStarting: true, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			a := &assessor{capture: given.Cluster(t, row.fact)}
			voter := &sim.Node{Node: a.capture.Nodes.Get(5), Starting: row.isStarting}
			if got := a.hasMetadataDisk(voter); got != row.want {
				t.Errorf("hasMetadataDisk(N5) = %t, want %t", got, row.want)
			}
		})
	}
}

// A failed request leaves a claim unknown only if its result could have refuted the claim.
func TestRequirements_Decisions(t *testing.T) {
	whole := func(kind documents.Kind) evidence.FailedRequest { return evidence.FailedRequest{Kind: kind} }
	rowsOf := func(kind documents.Kind, id cluster.NodeID) evidence.FailedRequest {
		return evidence.FailedRequest{Kind: kind, MissingNodes: ids{id}}
	}
	viaN5 := func(kind documents.Kind) evidence.FailedRequest {
		return evidence.FailedRequest{Kind: kind, Through: 5}
	}
	n5 := func(edit func(*sim.Node)) func(*Status) { return func(st *Status) { edit(st.evidence.Node(5)) } }
	disputed := func(kind Kind) func(*Status) {
		return func(st *Status) { st.Conditions = append(st.Conditions, Condition{Kind: kind, Nodes: ids{4}}) }
	}
	mayBeDown := func(st *Status) { st.Unresponsive, st.evidence.Node(4).Running = ids{4}, sim.Unknown }
	const replicas, loglets, settings = documents.LiveProcessors, documents.LiveLoglets, documents.LiveConfig
	status, probe := whole(evidence.StatusRequest), viaN5(evidence.LinkProbe)
	progress := given.Follower(func(p *evidence.ProcessorStatus) { p.IdleDuration = 1 })
	noLeaderRow := given.Capture(func(c *evidence.Capture) { c.Live.Processors = c.Live.Processors[1:] })
	waiting := given.Follower(func(p *evidence.ProcessorStatus) { p.ReplayStatus = cluster.ReplayStarting })
	oneVoterSeen := given.All(given.Metadata("standby", 2, 3, 4, 5),
		observed(1, func(o *evidence.Observation) { o.IsMetadataMember = true }))
	linkProbeFailed := func(node string) given.Fact {
		return given.FailedQueries(
			"SELECT '" + node + "' AS reached_by, count(*) FROM config WHERE key = 'cluster-name'")
	}
	external := given.All(storeResponds(true), given.ExternalStore)
	for _, row := range []struct {
		name   string
		failed evidence.FailedRequest
		fact   given.Fact
		change func(*Status)
		want   []Claim
	}{
		{"nodes, from another source", whole(documents.NodesConfig), nil, nil, nil},
		{"nodes", whole(documents.NodesConfig), partial(documents.NodesConfig), nil, Claims},
		{"logs", whole(documents.LiveLogs), given.Without(given.LogsFile), nil, Claims},
		{"partitions", whole(documents.LivePartitions), given.Without(given.TableFile), nil, Claims},
		{"replica sets", whole(documents.EpochMetadata), given.Without(given.EpochFile), nil, predictions},
		{"schema", whole(documents.SchemaRegistry), nil, nil, predictions},
		{"schema, store is down", whole(documents.SchemaRegistry), storeResponds(false), nil, nil},
		{"second read", whole(evidence.FinalVersionRequest), nil, nil, predictions},
		{"sample", whole(documents.ProgressSample), nil, nil, nil},
		{"sample, records to store", whole(documents.ProgressSample), nil, n5(func(n *sim.Node) { n.Syncing = true }), predictions},
		{"probes not sent", evidence.FailedRequest{Kind: evidence.LinkProbe, Reason: evidence.NotSent}, nil, nil, predictions},
		{"snapshots", whole(documents.SnapshotRepository), nil, nil, nil},
		{"snapshots of a trimmed log", whole(documents.SnapshotRepository), given.TrimPoint(1), nil, dataAndOperations},

		{"liveness", whole(documents.LiveNodes), nil, nil, nil},
		{"liveness, no other source", whole(documents.LiveNodes), given.OnlyMetadata, nil, allButData},
		{"liveness, node down", whole(documents.LiveNodes), given.Down(4), nil, nil},
		{"liveness, node never seen running", whole(documents.LiveNodes), given.Down(4), mayBeDown, nil},
		{"liveness, node seen running and dead", whole(documents.LiveNodes), nil, mayBeDown, allButData},
		{"liveness, node flaky", whole(documents.LiveNodes), nil, disputed(FaultFlaky), allButData},
		{"liveness, clock skew", whole(documents.LiveNodes), nil, disputed(FaultClockSkew), allButData},
		{"liveness, node unreachable", whole(documents.LiveNodes), nil, disputed(FaultUnreachable), allButData},
		{"liveness, failure unexplained", whole(documents.LiveNodes), nil, disputed(FaultUnexplained), allButData},

		{"probe", probe, nil, nil, predictions},
		{"probe, another node down", probe, given.Down(4), nil, allButData},
		{"probe, another node flaky", probe, nil, disputed(FaultFlaky), allButData},
		{"probe, the node answers no probe", viaN5(evidence.LivenessProbe), linkProbeFailed("N5"), nil, nil},
		{"probe, that of another node failed too", viaN5(evidence.LivenessProbe), linkProbeFailed("N4"), nil,
			predictions},
		{"probe that the capture recorded", probe, linkProbeFailed("N5"), nil, predictions},
		{"probe of a dead node", probe, given.Down(5), nil, nil},
		{"probe of a node that is no admin", probe, given.LacksRole("admin", 5), nil, nil},
		{"probe that shows a dead peer",
			evidence.FailedRequest{Kind: evidence.LinkProbe, Through: 5,
				MissingNodes: ids{4}}, given.Down(4), nil, nil},
		{"probe of a single node", evidence.FailedRequest{Kind: evidence.LinkProbe, Through: 1},
			given.Removed(2, 3, 4, 5), nil, nil},

		{"store probe", viaN5(evidence.StoreProbe), nil, nil, predictions},
		{"store probe, another succeeded", viaN5(evidence.StoreProbe), storeResponds(true), nil, nil},
		{"external store", viaN5(evidence.StoreProbe), external, nil, predictions},
		{"external store, node down", viaN5(evidence.StoreProbe), given.All(external, given.Down(5)), nil, nil},
		{"external store, known to be cut off", viaN5(evidence.StoreProbe), external,
			n5(func(n *sim.Node) { n.MetadataStoreUnreachable = true }), nil},

		{"replicas of a worker", rowsOf(replicas, 5), nil, nil, allButAvailability},
		{"replicas of a dead worker", rowsOf(replicas, 5), given.All(given.Down(5), noLeaderRow), nil, nil},
		{"replicas of a starting worker", rowsOf(replicas, 5), nil, n5(func(n *sim.Node) { n.Starting = true }), nil},
		{"replicas of a node that is no worker", rowsOf(replicas, 5), given.LacksRole("worker", 5), nil, nil},
		{"replicas of the leader", rowsOf(replicas, 1), noLeaderRow, nil, Claims},
		{"replicas of the leader, with progress", rowsOf(replicas, 1), given.All(progress, noLeaderRow), nil,
			allButAvailability},

		{"loglets of a bystander", rowsOf(loglets, 5), nil, nil, allButAvailability},
		{"loglets of a node that is no log server", rowsOf(loglets, 5), given.LacksRole("log-server", 5), nil, nil},
		{"loglets of the sequencer", rowsOf(loglets, 5), given.Sequencer(5), nil, Claims},
		{"loglets of the leader", rowsOf(loglets, 1), given.All(given.Nodesets([]int{2, 3}), given.Sequencer(2)), nil,
			Claims},
		{"loglets, nodeset unknown", rowsOf(loglets, 5), given.LocalSegment, nil, Claims},
		{"loglets of all nodes", whole(loglets), logletsFailed, nil, Claims},
		{"loglets of a member", rowsOf(loglets, 3), nil, nil, Claims},
		{"loglets of a member, with progress", rowsOf(loglets, 3), progress, nil, allButAvailability},
		{"loglets on Restate 1.6", rowsOf(loglets, 3), given.Release("1.6.2"), nil, nil},

		{"settings", whole(settings), nil, nil, allButData},
		{"settings, log trimmed", whole(settings), given.TrimPoint(1), nil, Claims},
		{"settings on Restate 1.6", whole(settings), given.All(given.TrimPoint(1), given.Release("1.6.2")), nil, nil},

		{"status", status, oneVoterSeen, nil, nil},
		{"status, voter not seen", status, given.All(oneVoterSeen, given.Metadata("member", 5)), nil, predictions},
		{"status, voter down", status, given.All(oneVoterSeen, given.Metadata("member", 5), given.Down(5)), nil, nil},
		{"status, node restarted often", status, oneVoterSeen, n5(func(n *sim.Node) { n.Generation.Generation = 50 }),
			allButData},
		{"status, replica starting", status, given.All(oneVoterSeen, waiting), nil, predictions},
		{"status, replica starting, uptime known", status,
			given.All(oneVoterSeen, waiting, observed(2, func(o *evidence.Observation) { o.Uptime = 1 })), nil, nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			st := Assess(given.Cluster(t, row.fact))
			if row.change != nil {
				row.change(st)
			}
			var lost LostEvidence
			for _, requirement := range Requirements {
				if slices.Contains(requirement.Sources, row.failed.Kind) && requirement.isLost(st, &row.failed) {
					lost.addRequirement(requirement)
				}
			}
			if !slices.Equal(lost.Unknown, row.want) {
				t.Errorf("the unknown claims are %v, want %v", lost.Unknown, row.want)
			}
		})
	}
}

func TestIsInconclusive_Decisions(t *testing.T) {
	unknown := func(st *Status) { st.Service = ServiceUnknown }
	lost := []LostEvidence{{Unknown: []Claim{ClaimAvailable}}}
	notQueried := given.Without(given.ReplicasFile)
	for _, row := range []struct {
		name   string
		fact   given.Fact
		change func(*Status)
		want   bool
	}{
		{"healthy", nil, func(*Status) {}, false},
		{"request lost", nil, func(st *Status) { st.LostEvidence = lost }, false},
		{"data unknown", nil, func(st *Status) { st.Data = DataUnknown }, false},
		{"data unknown, request lost", nil, func(st *Status) { st.Data, st.LostEvidence = DataUnknown, lost }, true},
		{"service unknown", nil, unknown, true},
		{"service unknown, release too old", nil,
			func(st *Status) { unknown(st); st.Conditions[0].Cause = causeReleaseTooOld }, false},
		{"service unknown, logs not exported", given.Without(given.LogsFile), unknown, false},
		{"service unknown, liveness not exported", nil, func(st *Status) { unknown(st); st.Basis = MetadataOnly },
			false},
		{"service unknown, query of the logs failed", given.All(given.Without(given.LogsFile), logletsFailed),
			func(st *Status) { unknown(st); st.LostEvidence = nil }, true},
		{"service unknown, replicas not queried", notQueried, unknown, false},
		{"service unknown, query lost", notQueried, func(st *Status) { unknown(st); st.LostEvidence = lost }, true},
		{"no node responded", nil, func(st *Status) {
			unknown(st)
			st.evidence.Capture = evidence.FromMetadata(new(snapshots.Snapshot))
			st.evidence.Capture.Observations = evidence.Observations{{Reason: evidence.ConnectionRefused}}
		}, true},
	} {
		t.Run(row.name, func(t *testing.T) {
			st := Assess(given.Cluster(t, row.fact))
			row.change(st)
			if got := st.isInconclusive(); got != row.want {
				t.Errorf("isInconclusive() = %t, want %t", got, row.want)
			}
		})
	}
}

// Rows that a known fault withheld do not put the availability in doubt.
func TestIsExplainedByFault_Decisions(t *testing.T) {
	type facts = sim.ClusterEvidence
	refuses := func(f *facts) { f.Node(5).FailureReason = evidence.ConnectionRefused }
	hasReads := func(f *facts) { f.Capture.Progress = new(evidence.Progress) }
	adminDown := func(f *facts) { f.Node(1).Running = sim.No }
	onlyReads := func(f *facts) { hasReads(f); adminDown(f) }
	for _, row := range []struct {
		name    string
		table   documents.Kind
		missing ids
		change  func(*facts)
		want    bool
	}{
		{"settings of a healthy node", documents.LiveConfig, ids{5}, func(*facts) {}, false},
		{"settings, connection refused", documents.LiveConfig, ids{5}, refuses, true},
		{"settings, one of two refused", documents.LiveConfig, ids{4, 5}, refuses, false},
		{"loglets, connection refused", documents.LiveLoglets, ids{5}, refuses, false},
		{"loglets, clock skew", documents.LiveLoglets, ids{5}, func(f *facts) { f.Node(2).ClockSkewed = true }, true},
		{"all loglets, only reads are served", documents.LiveLoglets, nil, onlyReads, true},
		{"all settings, only reads are served", documents.LiveConfig, nil, onlyReads, true},
		{"all replicas, only reads are served", documents.LiveProcessors, nil, onlyReads, false},
		{"all loglets, an admin runs", documents.LiveLoglets, nil, hasReads, false},
		{"all loglets, no reads", documents.LiveLoglets, nil, adminDown, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := sim.NewEvidence(given.Cluster(t, given.LacksRole("admin", 2, 3, 4, 5)))
			row.change(f)
			lost := newLostEvidence(f, &evidence.FailedRequest{Kind: row.table, MissingNodes: row.missing})
			lost.addRequirement(Requirement{NeededBy: Claims})
			if got := lost.IsExplainedByFault(); got != row.want {
				t.Errorf("IsExplainedByFault() = %t, want %t", got, row.want)
			}
			wantUnknown := Claims
			if row.want {
				wantUnknown = allButAvailability
			}
			if !slices.Equal(lost.Unknown, wantUnknown) {
				t.Errorf("the unknown claims are %v, want %v", lost.Unknown, wantUnknown)
			}
		})
	}
}

func TestLacksRowsOf_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		lost LostEvidence
		want bool
	}{
		"whole table":          {LostEvidence{kind: documents.LiveLoglets}, true},
		"rows of the node":     {LostEvidence{kind: documents.LiveLoglets, MissingNodes: ids{5}}, true},
		"rows of another node": {LostEvidence{kind: documents.LiveLoglets, MissingNodes: ids{4}}, false},
		"another table":        {LostEvidence{kind: documents.LiveConfig}, false},
	} {
		t.Run(name, func(t *testing.T) {
			status := &Status{LostEvidence: []LostEvidence{row.lost}}
			if got := status.LacksRowsOf(documents.LiveLoglets, 5); got != row.want {
				t.Errorf("LacksRowsOf(loglets, N5) = %t, want %t", got, row.want)
			}
		})
	}
}

// Without the rows of the replicas, a snapshot that is ahead of its log would go unnoticed.
func TestHasAllDataResponses_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		fact given.Fact
		want bool
	}{
		"healthy":                {nil, true},
		"no rows":                {noRows, false},
		"no rows, no repository": {given.All(noRows, given.NoRepository), true},
	} {
		t.Run(name, func(t *testing.T) {
			status := Assess(given.Cluster(t, row.fact))
			status.LostEvidence = nil
			if got := newAssessor(status).hasAllDataResponses(); got != row.want {
				t.Errorf("hasAllDataResponses() = %t, want %t", got, row.want)
			}
		})
	}
}

func TestExitedWithCorruptFiles_NotIfNodeRunsAgain(t *testing.T) {
	facts := sim.NewEvidence(given.Cluster(t, given.FatalError(5, serverlog.ReasonCorruptFiles)))
	facts.Node(5).Running = sim.Yes
	if newAssessor(newStatus(facts)).exitedWithCorruptFiles(5) {
		t.Error("the disk of a running node counts as lost")
	}
}

// A prediction about a failure needs more evidence than a statement about the present.
func TestLostAvailabilityEvidence_Decisions(t *testing.T) {
	for name, row := range map[string]struct {
		assumedDown ids
		lost        LostEvidence
		want        int
	}{
		"present":                               {nil, LostEvidence{Unknown: predictions}, 0},
		"present, request on availability":      {nil, LostEvidence{Unknown: Claims}, 1},
		"prediction":                            {ids{5}, LostEvidence{Unknown: predictions}, 1},
		"prediction, a fault withheld the rows": {ids{5}, LostEvidence{Unknown: predictions, explained: true}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAssessor(Assess(given.Cluster(t), row.assumedDown...))
			a.status.LostEvidence = []LostEvidence{row.lost}
			if got := a.lostAvailabilityEvidence(); len(got) != row.want {
				t.Errorf("lostAvailabilityEvidence() = %+v, want %d entries", got, row.want)
			}
		})
	}
}

func TestFindLostEvidence_UnitesTheRequirementsOfOneRequest(t *testing.T) {
	capture := given.Cluster(t, given.Without(given.ReplicasFile), given.FailedQueries("SELECT * FROM partition_state"))
	lost := Assess(capture).LostEvidence
	if len(lost) != 1 {
		t.Fatalf("the lost evidence is %+v, want one entry", lost)
	}
	if !slices.Equal(lost[0].Unknown, Claims) {
		t.Errorf("the unknown claims are %v, want %v", lost[0].Unknown, Claims)
	}
	if !lost[0].mayRefuteOutage {
		t.Error("mayRefuteOutage = false, want true")
	}
}

func TestFirstLoss_AssumesLossBeyondTheLimitOfWork(t *testing.T) {
	harmless := Requirement{isLost: func(*Status, *evidence.FailedRequest) bool { return false }}
	for count, want := range map[int]bool{maxFailuresPerKind: false, maxFailuresPerKind + 1: true} {
		if got := new(Status).firstLoss(make([]evidence.FailedRequest, count), "", harmless) != nil; got != want {
			t.Errorf("firstLoss(%d harmless failures) reports a loss: %t, want %t", count, got, want)
		}
	}
}

func TestNewLostEvidence_OmitsDeadNodesAndHostileAddresses(t *testing.T) {
	facts := sim.NewEvidence(given.Cluster(t, given.Down(4)))
	facts.Node(5).Address = "$(reboot)"
	failed := &evidence.FailedRequest{Kind: evidence.LinkProbe, Through: 5, MissingNodes: ids{3, 4}}
	lost := newLostEvidence(facts, failed)
	if !slices.Equal(lost.MissingNodes, ids{3}) {
		t.Errorf("the missing nodes are %v, want only N3", lost.MissingNodes)
	}
	if strings.Contains(lost.Command, "reboot") {
		t.Errorf("the command is %q, want it without the address of N5", lost.Command)
	}
}

func TestHangingIngresses_OmitsRestartedNode(t *testing.T) {
	for restarted, want := range map[cluster.NodeID][]cluster.NodeID{2: nil, 3: {2}} {
		status := Assess(given.Cluster(t))
		status.Ingresses = []Ingress{{Node: 2, TimedOut: []cluster.PartitionID{0}}}
		status.add(Condition{Kind: NodesRestarted, Nodes: []cluster.NodeID{restarted}})
		if got := status.HangingIngresses(); !slices.Equal(got, want) {
			t.Errorf("after a restart of %v, HangingIngresses() = %v, want %v", restarted, got, want)
		}
		got := groundsOf(slices.Collect(status.obstacles(sim.Loss{}, Objections{})))
		if !slices.Contains(got, GroundIngressTimeouts) {
			t.Errorf("after a restart of %v, Obstacles() = %v, want %s among them", restarted, got, GroundIngressTimeouts)
		}
	}
}
