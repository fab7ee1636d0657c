package inspect

import (
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// FilterLogs returns the logs for which want is true.
func FilterLogs(logs *snapshots.Logs, want func(*snapshots.Log) bool) (wanted []*snapshots.Log) {
	for log := range logs.All() {
		if want(log) {
			wanted = append(wanted, log)
		}
	}
	return wanted
}

// LogIDs returns the ids of logs, in the same order.
func LogIDs(logs []*snapshots.Log) []cluster.LogID {
	return lists.Map(logs, func(log *snapshots.Log) cluster.LogID { return log.ID })
}
