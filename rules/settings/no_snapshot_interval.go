package settings

import (
	"cmp"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/rules/internal/advice"
	"restate-lint/rules/internal/phrases"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

// NoSnapshotInterval reports that a snapshot destination has no interval, so no snapshots are
// created automatically.
var NoSnapshotInterval = &lint.Rule{
	ID:        lint.RuleNoSnapshotInterval,
	Severity:  lint.Warning,
	Category:  lint.Partitions,
	Urgency:   lint.Urgency{Priority: -10},
	Explains:  []lint.Explanation{lint.Explain(lint.SameCluster, lint.RuleLogNotTrimmed)},
	WithModel: diagnosis.Checks{Run: checkNoSnapshotInterval},
}

func checkNoSnapshotInterval(pass *diagnosis.Pass) {
	capture := pass.Capture
	if capture.Release().Has(cluster.DefaultSnapshotInterval) {
		return
	}
	finding := lint.Finding{
		Title:    "No snapshots are created automatically, because no snapshot-interval is set",
		Expected: "snapshot-interval or snapshot-interval-num-records",
		Why: "Before Restate " + cluster.DefaultSnapshotInterval.Since().String() +
			", a destination alone creates no snapshots. " +
			"Logs that are trimmed only up to a snapshot grow until the disks are full.",
	}
	if capture.HasOnlySettings() {
		for _, config := range capture.Configs {
			if configLacksInterval(pass, config) {
				finding.Actions = adviseConfiguredInterval(pass.Capture.Configs, config)
				reportSetting(pass, config, evidence.SettingSnapshotDestination, finding)
			}
		}
		return
	}
	if capture.Release().MayHave(cluster.NodeTables) { // no capture of an older release has the table
		pass.RequireDocuments(documents.LiveConfig)
	}
	if destinations := destinationsWithoutInterval(pass); len(destinations) > 0 {
		nodes := lists.Map(destinations, func(s *evidence.Setting) cluster.NodeID { return s.Node })
		finding.Subject = lint.DocumentSubject(documents.NodesConfig, "snapshots")
		finding.Pos = destinations[0].Pos()
		finding.Observed = "a destination without an interval on " + phrases.NodeIDs(nodes)
		finding.Actions = adviseInterval(pass)
		pass.Report(finding)
	}
}

const noIntervalYet = "Do not set an interval until a capture shows the same snapshot destination " +
	"and endpoint on all workers."

// adviseConfiguredInterval returns the advice to set a snapshot interval in a server configuration.
// The first argument lists all server configurations in the input, including this one. The advice
// is cautious, because configuration files show neither whether the cluster is running, nor with
// which snapshot destination its workers were started.
func adviseConfiguredInterval(all []*serverconfig.Server, config *serverconfig.Server) actions.List {
	if HasPeerWithOtherRepository(all, config) {
		return advice.New(actions.EditConfiguration, noIntervalYet)
	}
	return advice.New(actions.EditConfiguration,
		"If the cluster is already running, first check that a capture shows the same snapshot destination "+
			"on all workers. Only then set {} or {} on all of them.",
		evidence.SettingSnapshotIntervalTime, evidence.SettingSnapshotIntervalRecords)
}

// HasPeerWithOtherRepository reports whether one of the configurations in the given list is that of
// a worker in the same cluster as config, with another snapshot repository or none.
func HasPeerWithOtherRepository(all []*serverconfig.Server, config *serverconfig.Server) bool {
	differsIn := func(other *serverconfig.Server, setting string) bool {
		return !other.Hides(setting) &&
			evidence.URLKey(other.FormatValue(setting)) != evidence.URLKey(config.FormatValue(setting))
	}
	hasOtherRepository := func(other *serverconfig.Server) bool {
		isPeer := !other.Mounted && !lacksRole(other, "worker") &&
			other.FormatValue("cluster-name") == config.FormatValue("cluster-name")
		return isPeer &&
			(differsIn(other, evidence.SettingSnapshotDestination) ||
				differsIn(other, evidence.SettingSnapshotEndpoint))
	}
	return slices.ContainsFunc(all, hasOtherRepository)
}

// adviseInterval returns the advice to set a snapshot interval in a running cluster. An interval
// starts automatic trims, which happen even if a worker uses another snapshot repository, or if a
// trim is not safe yet. In those two cases, the advice is not to set an interval yet.
func adviseInterval(pass *diagnosis.Pass) actions.List {
	switch {
	case diagnosis.MayTrimAutomatically(pass.Health):
		return advice.New(actions.EditConfiguration,
			"Set {} or {} on all workers, but only once each of them has been started with the destination.",
			evidence.SettingSnapshotIntervalTime, evidence.SettingSnapshotIntervalRecords)
	case pass.Health.Evidence().Durability.ShowsOneDestination():
		return advice.New(actions.EditConfiguration,
			"Do not set an interval until the other problems are resolved: it starts automatic trims.")
	}
	return advice.New(actions.EditConfiguration, noIntervalYet)
}

// configLacksInterval reports whether config is known to have a snapshot destination and no
// interval. If the input does not show that, it marks the rule as undecided.
func configLacksInterval(pass *diagnosis.Pass, config *serverconfig.Server) bool {
	hasInterval := config.Has(evidence.SettingSnapshotIntervalTime) ||
		config.Has(evidence.SettingSnapshotIntervalRecords)
	if hasInterval || cmp.Or(pass.Target(), config.Release()).Has(cluster.DefaultSnapshotInterval) {
		return false
	}
	requireSettings(pass, config, evidence.SettingSnapshotDestination, evidence.SettingSnapshotIntervalTime)
	return !config.Mounted && settingMatches(config, evidence.SettingSnapshotDestination, bucketURLPattern) &&
		settingMatches(config, evidence.SettingSnapshotIntervalTime, unsetPattern) &&
		settingMatches(config, evidence.SettingSnapshotIntervalRecords, unsetPattern)
}

// destinationsWithoutInterval returns the snapshot destinations of the running workers that have
// neither a time interval nor a record interval. The table config omits an unset time interval, but
// has a row for an unset record interval.
func destinationsWithoutInterval(pass *diagnosis.Pass) []*evidence.Setting {
	workers := pass.Health.Evidence().Durability.Workers
	destinations := pass.Capture.Live.EnabledSettings(evidence.SettingSnapshotDestination)
	hasAllSettings := pass.Capture.NodesWithAllSettings()
	return lists.Filter(destinations, func(destination *evidence.Setting) bool {
		_, isWorker := slices.BinarySearch(workers, destination.Node)
		records := pass.Capture.Live.SettingOf(destination.Node, evidence.SettingSnapshotIntervalRecords)
		time := pass.Capture.Live.SettingOf(destination.Node, evidence.SettingSnapshotIntervalTime)
		if !isWorker || !pass.Require(records != nil, documents.LiveConfig) || !records.IsDisabled() {
			return false
		}
		if time == nil {
			return pass.Require(hasAllSettings[destination.Node], documents.LiveConfig)
		}
		return time.IsDisabled()
	})
}
