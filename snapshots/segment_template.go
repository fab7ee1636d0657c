package snapshots

import (
	"bytes"
	"math"
	"strings"

	"restate-lint/snapshots/cluster"
)

// A segmentTemplate is the fast path for parsing segments. restatectl prints consecutive segments
// identically except for a few fields, so matching the text between those fields against an earlier
// segment takes a tenth of the time of JSON parsing. Any other difference falls back to the general
// parser.
type segmentTemplate struct {
	// literals holds the fixed text before each variable field, and after the last.
	literals [len(templateFields) + 1]string
	// spaces is the number of bytes of white space between the JSON tokens of literals.
	spaces int
	// prototype is the last segment that matched, and nodeset the text of its nodeset, which
	// consecutive segments often share.
	prototype Segment
	nodeset   []byte
	store     placementStore
}

// templateFields lists the fields that vary between segments, each with the text that precedes it
// and the byte that ends it.
var templateFields = [...]struct {
	before string
	end    byte
	limit  uint64 // the largest valid number
}{
	{`[`, ',', math.MaxUint64}, // base LSN
	{`"index":`, ',', math.MaxUint32},
	{`{\"loglet_id\":`, ',', math.MaxUint64},
	{`,\"sequencer\":\"N`, ':', math.MaxUint32},
	{`:`, '\\', math.MaxUint32}, // generation of the sequencer
	{`,\"nodeset\":`, '}', 0},   // a list, not a number
}

// learn derives the template from the JSON text of segment, which must have no anomalies. spaces
// is the amount of white space in it. learn keeps the old template unless the new one reproduces
// segment.
func (t *segmentTemplate) learn(text string, spaces int, segment *Segment) {
	learned := segmentTemplate{prototype: *segment, spaces: spaces}
	rest := text
	for i, field := range templateFields {
		_, value, _ := strings.Cut(rest, field.before)
		value = strings.TrimLeft(value, " \n")
		end := strings.IndexByte(value, field.end)
		if end < 0 {
			return
		}
		learned.literals[i] = rest[:len(rest)-len(value)]
		rest = value[end:]
	}
	learned.literals[len(templateFields)] = rest
	if again, _ := learned.match([]byte(text)); again.Placement != nil {
		again.Placement = segment.Placement
		if again == *segment {
			*t = learned
		}
	}
}

// match parses the segment at the start of text and returns it with its length in bytes. The length
// is 0 if text does not match the template.
func (t *segmentTemplate) match(text []byte) (segment Segment, length int) {
	if t.prototype.Placement == nil {
		return segment, 0
	}
	var fields [len(templateFields)][]byte
	for i, word := range t.literals {
		if len(text)-length < len(word) || string(text[length:length+len(word)]) != word {
			return Segment{}, 0
		}
		length += len(word)
		if i < len(fields) {
			end := bytes.IndexByte(text[length:], templateFields[i].end)
			if end < 0 {
				return Segment{}, 0
			}
			fields[i] = text[length : length+end]
			length += end
		}
	}
	var numbers [len(fields) - 1]uint64
	for i := range numbers {
		number, ok := parseJSONUint(fields[i], templateFields[i].limit)
		if !ok {
			return Segment{}, 0
		}
		numbers[i] = number
	}
	if list := fields[len(numbers)]; !bytes.Equal(list, t.nodeset) {
		var buffer [32]cluster.NodeID
		nodeset := parseCompactNodeList(buffer[:0], list)
		if nodeset == nil {
			return Segment{}, 0
		}
		t.prototype.Placement = t.store.add(t.prototype.Placement, nodeset)
		t.nodeset = append(t.nodeset[:0], list...)
	}
	segment = t.prototype
	segment.BaseLSN = cluster.LSN(numbers[0])
	segment.Index = cluster.SegmentIndex(numbers[1])
	segment.Loglet = cluster.LogletID(numbers[2])
	segment.Sequencer = cluster.GenerationalNodeID{ID: cluster.NodeID(numbers[3]), Generation: uint32(numbers[4])}
	return segment, length
}

// parseCompactNodeList parses a list of node ids exactly as restatectl prints it, [1,2,3], and
// appends them to ids. It returns nil for any other format and for very long lists.
func parseCompactNodeList(ids []cluster.NodeID, list []byte) []cluster.NodeID {
	if len(list) < 3 || len(list) > segmentLookahead/2 || list[0] != '[' || list[len(list)-1] != ']' {
		return nil
	}
	id := cluster.NodeID(0)
	for i := 1; i < len(list); i++ {
		char := list[i]
		isDigit := '0' <= char && char <= '9'
		isLeadingZero := char == '0' && id == 0
		endsID := char == ',' || i == len(list)-1
		switch {
		case isDigit && !isLeadingZero && id < 1e8:
			id = id*10 + cluster.NodeID(char-'0')
		case endsID && id > 0:
			ids = append(ids, id)
			id = 0
		default:
			return nil
		}
	}
	return ids
}

// parseJSONUint parses a JSON integer from 0 to limit. It rejects numbers of 20 digits, leaving
// them to the general parser.
func parseJSONUint(text []byte, limit uint64) (n uint64, ok bool) {
	hasLeadingZero := len(text) > 1 && text[0] == '0'
	if len(text) == 0 || len(text) > 19 || hasLeadingZero {
		return 0, false
	}
	for _, char := range text {
		if char < '0' || char > '9' {
			return 0, false
		}
		n = n*10 + uint64(char-'0')
	}
	return n, n <= limit
}
