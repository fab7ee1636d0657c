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

// NodeID identifies a node for the lifetime of the cluster, and is printed as "N4". Restate assigns
// each new node the highest id ever used plus one, and keeps the id of a removed node as a
// tombstone. Ids start at 1 since Restate 1.2; clusters provisioned by 1.0 or 1.1 may have a valid
// N0.
type NodeID uint32

// GenerationalNodeID identifies one run of a node's process, and is printed as "N1:2". Generations
// start at 1 and increase with every start. A generation of 0 in a capture is preserved.
type GenerationalNodeID struct {
	ID         NodeID
	Generation uint32
}

// LogID identifies a log. By default, the log of partition p has the id p.
type LogID uint32

// PartitionID identifies a partition. Restate uses the ids 0 to 65535. Larger values in a capture
// are preserved, so that they can be reported.
type PartitionID uint32

// SegmentIndex numbers the segments of one log, starting at 0. Indexes increase along the log's
// chain of segments, but need not be consecutive: a segment that was replaced while it was empty
// leaves a gap. A seal marker, which is the entry that closes a chain, repeats the index of the
// segment before it.
type SegmentIndex uint32

// LSN is a log sequence number: the position of a record in a log, counted across all its segments.
type LSN uint64

const (
	// InvalidLSN precedes every record, and is never assigned to one.
	InvalidLSN LSN = 0
	// OldestLSN is the position of the first record of a log.
	OldestLSN LSN = 1
	// MaxLSN represents an unbounded end of a range.
	MaxLSN LSN = math.MaxUint64
)

// LogletID identifies the loglet that stores one segment. The upper 32 bits are the log id, and the
// lower 32 bits the segment index. It is printed as "0_1" for segment 1 of log 0. Loglets of the
// kind "local" that Restate 1.0 or 1.1 created have a random id instead.
type LogletID uint64

// Version is the version of a metadata document, and is printed as "v22". The first write creates
// version 1, and each further write increments it. 0 is invalid.
type Version uint32

// LeaderEpoch numbers the successive leaders of a partition, starting at 1. It is printed as "e2".
type LeaderEpoch uint64

// NewLogletID composes the id that Restate's logs controller gives to a segment (Restate 1.2 and
// later).
func NewLogletID(log LogID, index SegmentIndex) LogletID {
	return LogletID(uint64(log)<<32 | uint64(index))
}

// Log returns the log id in the upper 32 bits.
func (id LogletID) Log() LogID { return LogID(id >> 32) }

// Index returns the segment index in the lower 32 bits.
func (id LogletID) Index() SegmentIndex { return SegmentIndex(id & math.MaxUint32) }

// String returns the id as Restate prints it: "N4".
func (id NodeID) String() string { return "N" + strconv.FormatUint(uint64(id), 10) }

// String returns the id as Restate prints it: "N1:2".
func (id GenerationalNodeID) String() string {
	return id.ID.String() + ":" + strconv.FormatUint(uint64(id.Generation), 10)
}

// MarshalText implements encoding.TextMarshaler with the format "N1:2".
func (id GenerationalNodeID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler with ParseGenerationalNodeID.
func (id *GenerationalNodeID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseGenerationalNodeID(string(text))
	return err
}

// String returns the id as Restate prints it: "0_1".
func (id LogletID) String() string {
	return strconv.FormatUint(uint64(id.Log()), 10) + "_" + strconv.FormatUint(uint64(id.Index()), 10)
}

// MarshalText implements encoding.TextMarshaler with the format "0_1".
func (id LogletID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler with ParseLogletID.
func (id *LogletID) UnmarshalText(text []byte) (err error) {
	*id, err = ParseLogletID(string(text))
	return err
}

// String returns the version as Restate prints it: "v22".
func (version Version) String() string { return "v" + strconv.FormatUint(uint64(version), 10) }

// String returns the epoch as Restate prints it: "e2".
func (epoch LeaderEpoch) String() string { return "e" + strconv.FormatUint(uint64(epoch), 10) }

// MarshalText implements encoding.TextMarshaler with the format "N4".
func (id NodeID) MarshalText() ([]byte, error) { return []byte(id.String()), nil }

// UnmarshalJSON accepts both "N4", as in reports, and 4, as in metadata.
func (id *NodeID) UnmarshalJSON(text []byte) (err error) {
	*id, err = ParseNodeID(strings.Trim(string(text), `"`))
	return err
}

// An OptionalNodeID is the id of a node, or 0 for none.
type OptionalNodeID NodeID

// MarshalText implements encoding.TextMarshaler with the format "N4", or empty text for 0.
func (id OptionalNodeID) MarshalText() ([]byte, error) {
	if id == 0 {
		return nil, nil
	}
	return NodeID(id).MarshalText()
}

// UnmarshalText implements encoding.TextUnmarshaler. Empty text yields 0.
func (id *OptionalNodeID) UnmarshalText(text []byte) error {
	return (*NodeID)(id).UnmarshalJSON([]byte(cmp.Or(string(text), "0")))
}

// ParseNodeID parses "N4" or "4".
func ParseNodeID(input string) (NodeID, error) {
	id, ok := parseDecimal(strings.TrimPrefix(input, "N"), math.MaxUint32)
	if !ok {
		return 0, fmt.Errorf("invalid node id %q: want N1 or 1", input)
	}
	return NodeID(id), nil
}

// ParseGenerationalNodeID parses "N1:2" or "1:2".
func ParseGenerationalNodeID(input string) (GenerationalNodeID, error) {
	node, run, _ := strings.Cut(input, ":")
	id, err := ParseNodeID(node)
	generation, ok := parseDecimal(run, math.MaxUint32)
	if err != nil || !ok {
		return GenerationalNodeID{}, fmt.Errorf("invalid generational node id %q: want N1:2 or 1:2", input)
	}
	return GenerationalNodeID{ID: id, Generation: uint32(generation)}, nil
}

// ParseLogletID parses the printed form, "3_1", or the plain number, "12884901889".
func ParseLogletID(input string) (LogletID, error) {
	if first, second, ok := strings.Cut(input, "_"); ok {
		log, logOK := parseDecimal(first, math.MaxUint32)
		index, indexOK := parseDecimal(second, math.MaxUint32)
		if logOK && indexOK {
			return NewLogletID(LogID(log), SegmentIndex(index)), nil
		}
	} else if id, ok := parseDecimal(input, math.MaxUint64); ok {
		return LogletID(id), nil
	}
	return 0, fmt.Errorf("invalid loglet id %q: want 3_1 or a decimal number", input)
}

// parseDecimal parses a string of ASCII digits as a number from 0 to limit, inclusive.
func parseDecimal(digits string, limit uint64) (value uint64, ok bool) {
	value, err := strconv.ParseUint(digits, 10, 64)
	return value, err == nil && value <= limit
}

// HLC is a hybrid logical clock timestamp, as Restate 1.6 and later write it in the fields
// modified_at and tail_ts. The value 0 means that there is no timestamp. For any other value,
// subtracting 1 yields the milliseconds since 2022-01-01 UTC in the upper 42 bits, and a counter in
// the lower 22.
//
// Source: UniqueTimestamp in crates/clock/src/unique_timestamp.rs of Restate 1.6.0-dev.
type HLC uint64

const (
	hlcCounterBits = 22
	hlcEpoch       = 1640995200000 // 2022-01-01T00:00:00Z in Unix milliseconds
)

// Time returns the wall-clock time of the timestamp in UTC, to the millisecond. The second result
// is false if the timestamp is 0.
func (timestamp HLC) Time() (time.Time, bool) {
	if timestamp == 0 {
		return time.Time{}, false
	}
	return time.UnixMilli(int64((timestamp-1)>>hlcCounterBits) + hlcEpoch).UTC(), true
}

// Fingerprint is a number that distinguishes clusters of the same name. 0 means that the cluster
// has none. Restate 1.5 and later generate a fingerprint. A cluster that was created earlier gets
// one when a node joins. The metadata stores it as a number, while server logs and error messages
// print it as text (see String).
type Fingerprint uint64

// String returns the text form: the number with its bytes reversed, as 11 digits in base 62.
func (fingerprint Fingerprint) String() string {
	reversed := bits.ReverseBytes64(uint64(fingerprint))
	return fmt.Sprintf("%011s", new(big.Int).SetUint64(reversed).Text(62))
}

// ParseFingerprint is the inverse of Fingerprint.String. ok is false for any other text.
func ParseFingerprint(text string) (fingerprint Fingerprint, ok bool) {
	if len(text) != 11 {
		return 0, false
	}
	reversed, ok := new(big.Int).SetString(text, 62)
	if !ok || !reversed.IsUint64() {
		return 0, false
	}
	return Fingerprint(bits.ReverseBytes64(reversed.Uint64())), true
}
