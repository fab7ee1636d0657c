package durability

import (
	"math"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// LongLogs returns, in ascending order, the logs whose end is known to have reached 2^32, which
// only a release with cluster.TrimsLongLogs can trim. It does not matter where the open segment
// begins, because any change of leader opens a new one.
func (m *Model) LongLogs() (ids []cluster.LogID) {
	for _, p := range m.partitions {
		if p.Tail >= math.MaxUint32 {
			ids = append(ids, p.Log.ID)
		}
	}
	return lists.SortedUnion(ids)
}

// IsAutomaticTrimOff reports whether every worker has reported the mode NoTrimming. Model.Mode
// cannot answer that, because it ignores the workers that have not set a mode.
func (m *Model) IsAutomaticTrimOff() bool {
	return len(m.Workers) > 0 && lists.All(m.Workers, m.HasTrimsOff)
}

// HasTrimsOff reports whether the given worker has reported the mode NoTrimming.
func (m *Model) HasTrimsOff(id cluster.NodeID) bool {
	mode := m.capture.Live.SettingOf(id, evidence.SettingDurabilityMode)
	return mode != nil && mode.HasValue(string(NoTrimming))
}
