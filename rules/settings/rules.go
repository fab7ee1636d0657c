package settings

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	DataNotKept,
	MemoryAboveLimit,
	MetadataAddressSingle,
	NoSnapshotInterval,
	NoSnapshotRepository,
	NodeFindsNoCluster,
	PlannedClusterBroken,
	PodIPAdvertised,
	SchedulerDisabled,
	SettingIgnored,
	SettingNotApplied,
	SettingUnusable,
	SettingsContradictory,
	SettingsDiffer,
}
