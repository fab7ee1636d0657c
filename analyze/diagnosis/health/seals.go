package health

import (
	"slices"

	"restate-lint/internal/lists"
	"restate-lint/snapshots/cluster"
)

// AreSealsTransient reports whether the next write is known to end each seal marker of the
// condition LogsSealed. Such a marker is an ordinary step of a change of leader.
func (st *Status) AreSealsTransient() bool {
	return lists.All(st.Find(LogsSealed).Logs, func(id cluster.LogID) bool { return st.Logs.State(id) != Unknown })
}

// IsDegradedUntilNextWrite reports whether only transient seal markers make the service Degraded.
func (st *Status) IsDegradedUntilNextWrite() bool {
	isOtherCause := func(c Condition) bool { return c.Kind.Degrades() && c.Kind != LogsSealed }
	return st.Service == Degraded && st.AreSealsTransient() && !slices.ContainsFunc(st.Conditions, isOtherCause)
}
