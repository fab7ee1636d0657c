package golden

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// For each segment under the key "members", a golden file also records the replication and the
// sequencer. Each value is followed by its segments. A range stands for all recorded segments from
// its first to its last, even across logs, so a value that never changed takes only one range:
//
//	"replications": {"{node: 2}": "0_0-3_6"},
//	"sequencers": {"N1:1": "0_0 2_3-3_0", "N3:1": "0_8-2_2"}

// A parameter is a value of a segment, other than its nodeset, that Restate never changes.
type parameter struct {
	key string // in the file
	// format returns the value of a segment, or "" if the value is unknown or invalid. parse is its
	// inverse, and returns a function that gives a segment that value.
	format func(*snapshots.Segment) string
	parse  func(string) (set func(*snapshots.Segment), err error)
}

var (
	replicationParameter = parameter{
		key: "replications",
		format: func(s *snapshots.Segment) string {
			if s.Placement == nil || s.Placement.Replication.Validate() != nil {
				return ""
			}
			return s.Placement.Replication.String()
		},
		parse: func(value string) (func(*snapshots.Segment), error) {
			replication, err := cluster.ParseReplication(value)
			return func(s *snapshots.Segment) { s.Placement.Replication = replication }, err
		},
	}
	sequencerParameter = parameter{
		key:    "sequencers",
		format: func(s *snapshots.Segment) string { return wording.If(s.Sequencer.ID != 0, s.Sequencer.String()) },
		parse: func(value string) (func(*snapshots.Segment), error) {
			sequencer, err := cluster.ParseGenerationalNodeID(value)
			return func(s *snapshots.Segment) { s.Sequencer = sequencer }, err
		},
	}
)

// encodeParameters returns the top-level JSON fields "replications" and "sequencers". It omits a field
// if no segment has a known value.
func encodeParameters(members statediff.Members) []string {
	segments, _ := selectSegments(members)
	return append(replicationParameter.encode(segments), sequencerParameter.encode(segments)...)
}

func (p parameter) encode(segments []recordedSegment) (fields []string) {
	ranges := make(map[string][]string) // by value
	values := lists.Map(segments, func(s recordedSegment) string { return p.format(s.Segment) })
	for _, run := range lists.Runs(values, func(a, b string) bool { return a == b }) {
		word := segments[0].id.String() + wording.If(len(run) > 1, "-"+segments[len(run)-1].id.String())
		ranges[run[0]], segments = append(ranges[run[0]], word), segments[len(run):]
	}
	delete(ranges, "")
	var entries []string
	for value, words := range lists.SortedEntries(ranges) {
		entries = append(entries, fmt.Sprintf(`"%s": "%s"`, value, strings.Join(words, " ")))
	}
	if len(entries) == 0 {
		return nil
	}
	return []string{fmt.Sprintf(`"%s": {%s}`, p.key, strings.Join(entries, ", "))}
}

// decode is the inverse of encode. It sets the parameter in the given segments, which are those
// under the key "members" in ascending order. It returns an error if a range does not begin and end
// with one of them, or if two ranges overlap.
func (p parameter) decode(field map[string]string, segments []recordedSegment) error {
	find := func(text string) int {
		id, err := cluster.ParseLogletID(text)
		if i, isFound := slices.BinarySearchFunc(segments, recordedSegment{id: id}, compareIDs); isFound && err == nil {
			return i
		}
		return -1
	}
	isSet := make([]bool, len(segments))
	for value, words := range lists.SortedEntries(field) {
		set, err := p.parse(value)
		if err != nil {
			return fmt.Errorf("%s: %.40q is not a valid value", p.key, value)
		}
		for word := range strings.SplitSeq(words, " ") {
			ends := strings.SplitN(word, "-", 2)
			first, last := find(ends[0]), find(ends[len(ends)-1])
			if first < 0 || last < first || slices.Contains(isSet[first:last+1], true) {
				return fmt.Errorf(`%s: %.40q: want the segments of "members", each once, such as "0_8-2_3"`, p.key, word)
			}
			for i := first; i <= last; i++ {
				isSet[i] = true
				set(segments[i].Segment)
			}
		}
	}
	return nil
}
