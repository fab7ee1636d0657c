package health

import (
	"slices"
	"testing"

	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/disks"
	"restate-lint/snapshots/evidence/serverlog"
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
