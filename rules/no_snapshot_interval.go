package rules

import (
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
)

var _ = register(lint.Rule{
	ID:       "no-snapshot-interval",
	Severity: lint.Warning,
	Category: lint.Partitions,
	Urgency:  lint.Urgency{Priority: -10},
	Explains: []lint.Explanation{lint.Explain(lint.SameCluster, "log-not-trimmed")},
	Run: func(pass *lint.Pass) {
		s := pass.Snapshot
		if s.Release().Has(cluster.DefaultSnapshotInterval) {
			return
		}
		f := lint.Finding{
			Title:    "No snapshots are created automatically, because no snapshot-interval is set",
			Expected: "snapshot-interval or snapshot-interval-num-records",
			Why: "Before Restate " + cluster.DefaultSnapshotInterval.Since().String() + ", a destination alone creates no snapshots. " +
				"Logs that are trimmed only up to a snapshot grow until the disks are full.",
			Actions: advise(actions.EditConfiguration, "Set {} or {} on all workers.", snapshots.SettingSnapshotIntervalTime,
				snapshots.SettingSnapshotIntervalRecords),
		}
		if s.HasOnlySettings() {
			for _, config := range s.Configs {
				if !config.Mounted && settingMatches(config, snapshots.SettingSnapshotDestination, bucketURLPattern) &&
					settingMatches(config, snapshots.SettingSnapshotIntervalTime, unsetPattern) &&
					settingMatches(config, snapshots.SettingSnapshotIntervalRecords, unsetPattern) {
					reportSetting(pass, config, snapshots.SettingSnapshotDestination, f)
				}
			}
			return
		}
		if destinations := destinationsWithoutInterval(pass); len(destinations) > 0 {
			nodes := mapSlice(destinations, func(s *snapshots.Setting) cluster.NodeID { return s.Node })
			f.Subject, f.Pos = lint.DocumentSubject(documents.NodesConfig, "snapshots"), destinations[0].Pos()
			f.Observed = "a destination without an interval on " + formatNodeIDs(nodes)
			pass.Report(f)
		}
	},
})

// destinationsWithoutInterval returns the snapshot destinations of the running workers that have
// neither a time interval nor a record interval. The table config omits an unset time interval, but
// has a row for an unset record interval.
func destinationsWithoutInterval(pass *lint.Pass) []*snapshots.Setting {
	workers := pass.Health.Evidence().Durability.Workers
	return filter(pass.Snapshot.Live.EnabledSettings(snapshots.SettingSnapshotDestination), func(destination *snapshots.Setting) bool {
		_, isWorker := slices.BinarySearch(workers, destination.Node)
		records := liveSetting(pass, destination.Node, snapshots.SettingSnapshotIntervalRecords)
		time := liveSetting(pass, destination.Node, snapshots.SettingSnapshotIntervalTime)
		if !isWorker || records == nil || !records.IsDisabled() {
			return false
		} else if time == nil {
			return pass.Require(!pass.Snapshot.LacksRows(documents.LiveConfig, destination.Node), documents.LiveConfig)
		}
		return time.IsDisabled()
	})
}
