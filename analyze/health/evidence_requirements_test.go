package health

import (
	"slices"
	"testing"

	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// Decide relies on this, and asks only for the evidence of ClaimRestartable.
func TestRequirements_RestartNeedsAllEvidenceOnData(t *testing.T) {
	for _, requirement := range Requirements {
		if slices.Contains(requirement.NeededBy, ClaimDataSafe) &&
			!slices.Contains(requirement.NeededBy, ClaimRestartable) {
			t.Errorf("a restart does not need %s", requirement.Evidence)
		}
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
		{"logs, from another source", whole(documents.LiveLogs), nil, nil, predictions},
		{"ingress reads", whole(documents.IngressReads), nil, nil, allButData},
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

		{"liveness", whole(documents.LiveNodes), nil, nil, predictions},
		{"liveness, no other source", whole(documents.LiveNodes), given.OnlyMetadata, nil, allButData},
		{"liveness, node down", whole(documents.LiveNodes), given.Down(4), nil, predictions},
		{"liveness, node never seen running", whole(documents.LiveNodes), given.Down(4), mayBeDown, predictions},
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

		{"listing", whole(documents.SnapshotRepository), nil, nil, nil},
		{"listing, log trimmed", whole(documents.SnapshotRepository), given.TrimPoint(1), nil, dataAndOperations},
		{"listing succeeded, but is missing", evidence.FailedRequest{Kind: documents.SnapshotRepository, OutputLost: true},
			nil, nil, allButAvailability},

		{"status", status, oneVoterSeen, nil, nil},
		{"status, snapshot may predate a restore", status, oneVoterSeen,
			func(st *Status) { st.evidence.Durability.Partition(0).IsSnapshotInDoubt = true }, allButAvailability},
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
