package remedies

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/integrity"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence"
)

func TestMakeRoomActions_Decisions(t *testing.T) {
	type kinds = []actions.Kind
	const makeRoom, raisable = actions.MakeRoomForLogMetadata, integrity.EtcdRequestLimitFlag
	shared := given.Setting(evidence.SettingSnapshotDestination, "s3://bucket")
	for _, row := range []struct {
		name    string
		fact    given.Fact
		setting string
		want    kinds
	}{
		{"one repository", shared, raisable, kinds{makeRoom, actions.TrimLogs}},
		{"no repository", given.NoRepository, raisable, kinds{makeRoom}},
		{"no leader", given.All(shared, given.Down(2, 3)), raisable, kinds{makeRoom}},
		{"fixed limit", shared, "", kinds{makeRoom, actions.TrimLogs}},
		{"fixed limit, no repository", given.NoRepository, "", kinds{makeRoom, actions.NoKnownRepair}},
	} {
		t.Run(row.name, func(t *testing.T) {
			status := health.Assess(given.Cluster(t, row.fact))
			status.StoreDefects = []integrity.StoreDefect{
				{Kind: integrity.StoreRejectsWrite, Limit: integrity.SizeLimit{Setting: row.setting}},
			}
			got := lists.Map(MakeRoomActions(status), func(action actions.Action) actions.Kind { return action.Kind })
			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("MakeRoomActions() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}
