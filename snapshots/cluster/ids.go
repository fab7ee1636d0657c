// Package cluster holds the words of a Restate cluster and the arithmetic over them: identifiers, times,
// locations, replication properties, node states, releases, and what a nodeset can still do by configuration.
//
// It knows nothing of files, JSON or rules. Values that a capture may hold but Restate would not write are kept as
// they are, so that they can be reported; where a function has to decide on one, its comment says how.
package cluster

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
	"time"
)

// NodeID names a node for as long as the cluster lives, printed "N4". Restate gives each new node the highest id ever
// used plus one, and keeps the id of a removed node as a tombstone. Ids start at 1 since Restate 1.2; clusters that
// 1.0 or 1.1 provisioned may own a legal N0.
type NodeID uint32

// GenerationalNodeID names one process run of a node, printed "N1:2". Generations start at 1 and grow by one with every
// start of the process; 0 is kept if a capture holds it.
type GenerationalNodeID struct {
	ID         NodeID
	Generation uint32
}

// LogID names a log. By default the log of partition p has the id p.
type LogID uint32

// PartitionID names a partition. Restate uses 0 to 65535; larger values are kept so that they can be reported.
type PartitionID uint32

// SegmentIndex counts the segments of one log from 0. Indexes of a chain grow but may skip: a segment that was
// replaced while empty leaves a hole, and a seal marker repeats the index of the segment before it.
type SegmentIndex uint32

// LSN is the position of a record in a log, over all its segments.
type LSN uint64

const (
	// InvalidLSN is the position before every record. Restate never gives it to a record.
	InvalidLSN LSN = 0
	// OldestLSN is the position of the first record of a log.
	OldestLSN LSN = 1
	// MaxLSN stands for an open end.
	MaxLSN LSN = math.MaxUint64
)

// LogletID names one segment's loglet: the log in the upper 32 bits, the segment index in the lower, printed "0_1".
// Loglets of kind local that Restate 1.0 or 1.1 created carry a random id instead.
type LogletID uint64

// Version counts the writes to one metadata document, printed "v22". The first write is 1; 0 is invalid.
type Version uint32

// LeaderEpoch counts the leaders of a partition, printed "e2". The first is 1.
type LeaderEpoch uint64

// NewLogletID composes the id that Restate's logs controller gives to a segment (Restate 1.2 and later).
func NewLogletID(log LogID, index SegmentIndex) LogletID {
	return LogletID(uint64(log)<<32 | uint64(index))
}

// Log returns the log that the id was composed of.
func (id LogletID) Log() LogID { return LogID(id >> 32) }

// Index returns the segment index that the id was composed of.
func (id LogletID) Index() SegmentIndex { return SegmentIndex(id & math.MaxUint32) }

// String returns the id as Restate prints it: "N4".
func (id NodeID) String() string { return "N" + strconv.FormatUint(uint64(id), 10) }

// String returns the id as Restate prints it: "N1:2".
func (id GenerationalNodeID) String() string {
	return id.ID.String() + ":" + strconv.FormatUint(uint64(id.Generation), 10)
}

// MarshalText prints the id in reports: "N1:2".
func (id GenerationalNodeID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads it from a saved report.
func (id *GenerationalNodeID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseGenerationalNodeID(string(text))
	return err
}

// String returns the id as Restate prints it: "0_1".
func (id LogletID) String() string {
	return strconv.FormatUint(uint64(id.Log()), 10) + "_" + strconv.FormatUint(uint64(id.Index()), 10)
}

// MarshalText prints the id in reports: "0_1".
func (id LogletID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText reads it from a saved report.
func (id *LogletID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseLogletID(string(text))
	return err
}

// String returns the version as Restate prints it: "v22".
func (version Version) String() string { return "v" + strconv.FormatUint(uint64(version), 10) }

// String returns the epoch as Restate prints it: "e2".
func (epoch LeaderEpoch) String() string { return "e" + strconv.FormatUint(uint64(epoch), 10) }

// MarshalText prints the id in reports: "N4".
func (id NodeID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalJSON reads "N4" from a saved report, and 4 from metadata.
func (id *NodeID) UnmarshalJSON(text []byte) (err error) {
	*id, err = ParseNodeID(strings.Trim(string(text), `"`))
	return err
}

// An OptionalNodeID is the id of a node, or 0 for none.
type OptionalNodeID NodeID

// MarshalText prints the id in reports: "N4", and nothing for no node.
func (id OptionalNodeID) MarshalText() ([]byte, error) {
	if id == 0 {
		return nil, nil
	}
	return NodeID(id).MarshalText()
}

// UnmarshalText reads it from a saved report.
func (id *OptionalNodeID) UnmarshalText(text []byte) error {
	return (*NodeID)(id).UnmarshalJSON([]byte(cmp.Or(string(text), "0")))
}

// ParseNodeID reads "N4" or "4".
func ParseNodeID(input string) (NodeID, error) {
	id, ok := decimal(strings.TrimPrefix(input, "N"), math.MaxUint32)
	if !ok {
		return 0, fmt.Errorf("invalid node id %q: want N1 or 1", input)
	}
	return NodeID(id), nil
}

// ParseGenerationalNodeID reads "N1:2" or "1:2".
func ParseGenerationalNodeID(input string) (GenerationalNodeID, error) {
	node, run, _ := strings.Cut(input, ":")
	id, err := ParseNodeID(node)
	generation, ok := decimal(run, math.MaxUint32)
	if err != nil || !ok {
		return GenerationalNodeID{}, fmt.Errorf("invalid generational node id %q: want N1:2 or 1:2", input)
	}
	return GenerationalNodeID{ID: id, Generation: uint32(generation)}, nil
}

// ParseLogletID reads the printed form, "3_1", or the plain number, "12884901889".
func ParseLogletID(input string) (LogletID, error) {
	if first, second, ok := strings.Cut(input, "_"); ok {
		log, logOK := decimal(first, math.MaxUint32)
		index, indexOK := decimal(second, math.MaxUint32)
		if logOK && indexOK {
			return NewLogletID(LogID(log), SegmentIndex(index)), nil
		}
	} else if id, ok := decimal(input, math.MaxUint64); ok {
		return LogletID(id), nil
	}
	return 0, fmt.Errorf("invalid loglet id %q: want 3_1 or a decimal number", input)
}

// decimal reads a number of ASCII digits and nothing else. The limit is inclusive.
func decimal(digits string, limit uint64) (value uint64, ok bool) {
	value, err := strconv.ParseUint(digits, 10, 64)
	return value, err == nil && value <= limit
}

// Ranges puts ascending numbers together: "0-3", "7".
func Ranges[ID ~uint16 | ~uint32 | ~uint64](ids []ID) (ranges []string) {
	for start := 0; start < len(ids); {
		end := start + 1
		for end < len(ids) && ids[end] <= ids[end-1]+1 {
			end++
		}
		text := strconv.FormatUint(uint64(ids[start]), 10)
		if last := ids[end-1]; last != ids[start] {
			text += "-" + strconv.FormatUint(uint64(last), 10)
		}
		ranges = append(ranges, text)
		start = end
	}
	return ranges
}

// HLC is a hybrid logical clock timestamp as Restate writes it since 1.6 (modified_at, tail_ts): milliseconds since
// 2022-01-01 UTC in the upper 42 bits and a counter in the lower 22, plus one. 0 means that there is none.
type HLC uint64

const (
	hlcCounterBits = 22
	hlcEpoch       = 1640995200000 // 2022-01-01T00:00:00Z in Unix milliseconds
)

// Time returns the physical part of the timestamp in UTC, exact to the millisecond, and whether there is one.
func (timestamp HLC) Time() (time.Time, bool) {
	if timestamp == 0 {
		return time.Time{}, false
	}
	return time.UnixMilli(int64((timestamp-1)>>hlcCounterBits) + hlcEpoch).UTC(), true
}

// Fingerprint tells clusters of the same name apart. Restate generates one since 1.5, for older clusters when a node
// joins; 0 means that there is none. Metadata holds it as a number, log lines and error messages as text.
type Fingerprint uint64

// String returns the text form: the number with its bytes reversed, as 11 digits in base 62.
func (fingerprint Fingerprint) String() string {
	reversed := bits.ReverseBytes64(uint64(fingerprint))
	return fmt.Sprintf("%011s", new(big.Int).SetUint64(reversed).Text(62))
}
