package golden

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// A golden file records where the entries of each chain begin, so that statediff.FindRewind can
// compare it with a capture as it compares two captures:
//
//	"base_lsns": {"0_0": 1, "0_8": 3, "0_8 sealed": 12}

const (
	// maxBaseLSNs limits the entries that a file records.
	maxBaseLSNs = 4096
	// markerSuffix ends the key of a seal marker, which has the id of the segment that it seals.
	markerSuffix = " sealed"
)

// encodeBaseLSNs returns the top-level JSON field "base_lsns", or nil if no base LSN is known. Like
// selectSegments, it prefers the newest entries of each log.
func encodeBaseLSNs(members statediff.Members) (fields []string) {
	byLog, count := make(map[cluster.LogID][]string), 0
	ids := lists.Filter(slices.Sorted(maps.Keys(members.Logs)), func(id cluster.LogID) bool {
		return statediff.IsInOrder(members.Logs[id])
	})
	for age := 1; len(ids) > 0 && count < maxBaseLSNs; age++ {
		ids = slices.DeleteFunc(ids, func(id cluster.LogID) bool { return len(members.Logs[id].Segments) < age })
		for _, id := range ids {
			chain := members.Logs[id].Segments
			if s := chain[len(chain)-age]; s.Kind != snapshots.UnknownKind && s.BaseLSN != 0 && count < maxBaseLSNs {
				key := cluster.NewLogletID(id, s.Index).String()
				if s.Kind == snapshots.SealMarker {
					key += markerSuffix
				}
				byLog[id] = append(byLog[id], fmt.Sprintf(`"%s": %d`, key, s.BaseLSN))
				count++
			}
		}
	}
	var entries []string
	for _, newestFirst := range lists.SortedEntries(byLog) {
		slices.Reverse(newestFirst)
		entries = append(entries, newestFirst...)
	}
	if count == 0 {
		return nil
	}
	return []string{`"base_lsns": {` + strings.Join(entries, ", ") + "}"}
}

// decodeChains joins the nodesets and the field "base_lsns" of a golden file into chains.
func decodeChains(
	nodesets map[cluster.LogletID][]cluster.NodeID, baseLSNs map[string]cluster.LSN,
) (map[cluster.LogID]*snapshots.Log, error) {
	type entry struct {
		id   cluster.LogletID
		kind snapshots.LogletKind
	}
	starts := make(map[entry]cluster.LSN)
	for id := range nodesets {
		starts[entry{id, snapshots.Replicated}] = 0
	}
	for key, lsn := range lists.SortedEntries(baseLSNs) {
		e := entry{kind: snapshots.Replicated}
		id, isMarker := strings.CutSuffix(key, markerSuffix)
		if isMarker {
			e.kind = snapshots.SealMarker
		}
		if err := e.id.UnmarshalText([]byte(id)); err != nil || lsn == 0 || starts[e] != 0 {
			return nil, fmt.Errorf(`base_lsns: %.40q: want each segment once, such as "0_8": 3`, key)
		}
		starts[e] = lsn
	}
	logs := make(map[cluster.LogID]*snapshots.Log)
	inOrder := func(a, b entry) int { return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.kind, b.kind)) }
	for _, e := range slices.SortedFunc(maps.Keys(starts), inOrder) {
		segment := snapshots.Segment{Kind: e.kind, Index: e.id.Index(), BaseLSN: starts[e]}
		if nodeset := nodesets[e.id]; nodeset != nil && e.kind == snapshots.Replicated {
			segment.Placement = &snapshots.Placement{Nodeset: nodeset}
		}
		log := cmp.Or(logs[e.id.Log()], &snapshots.Log{ID: e.id.Log()})
		log.Segments, logs[log.ID] = append(log.Segments, segment), log
	}
	for id, log := range lists.SortedEntries(logs) {
		if !statediff.IsInOrder(log) { // FindRewind would skip this log
			return nil, fmt.Errorf("base_lsns: those of log %d do not rise", id)
		}
	}
	return logs, nil
}
