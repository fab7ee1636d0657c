package lint

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"restate-lint/snapshots/cluster"
)

// setJSON is the form of a Set in a JSON report.
type setJSON struct {
	Unit   Unit        `json:"unit"`
	Count  int         `json:"count"`
	Ranges []rangeJSON `json:"ranges"`
}

type rangeJSON struct {
	Log        *cluster.LogID `json:"log,omitempty"`
	First      uint32         `json:"first"`
	Last       uint32         `json:"last"`
	Severity   Severity       `json:"severity"`
	Suppressed *Suppression   `json:"suppressed,omitempty"`
}

// MarshalJSON encodes the set as an object with its unit, its number of elements and all ranges.
func (s Set) MarshalJSON() ([]byte, error) {
	ranges := make([]rangeJSON, len(s.Ranges))
	for i, r := range s.Ranges {
		ranges[i] = rangeJSON{nil, r.First, r.Last, r.Severity, r.Suppressed}
		if s.Unit == SegmentUnit {
			ranges[i].Log = &s.Ranges[i].Log
		}
	}
	return json.Marshal(setJSON{s.Unit, s.Len(), ranges})
}

// UnmarshalJSON decodes the object that MarshalJSON writes. The ranges may be in any order.
func (s *Set) UnmarshalJSON(content []byte) error {
	var saved setJSON
	err := json.Unmarshal(content, &saved)
	if err != nil || len(saved.Ranges) == 0 {
		return err
	} else if !slices.Contains([]Unit{SegmentUnit, LogUnit, PartitionUnit}, saved.Unit) {
		return fmt.Errorf("%q is not a unit: use segment, log or partition", saved.Unit)
	}
	ranges := make([]Range, len(saved.Ranges))
	for i, r := range saved.Ranges {
		switch {
		case r.First > r.Last:
			return fmt.Errorf("the range %d-%d ends before it starts", r.First, r.Last)
		case r.Severity == 0:
			return errors.New("a range has no severity")
		case (r.Log != nil) != (saved.Unit == SegmentUnit):
			return errors.New("a range must name a log exactly if it is a range of segments")
		}
		ranges[i] = Range{*cmp.Or(r.Log, new(cluster.LogID)), r.First, r.Last, r.Severity, r.Suppressed}
	}
	*s = NewSet(saved.Unit, ranges...)
	return nil
}

// suppressedMark follows the severity in a line of suppressed ranges.
const suppressedMark = " suppressed"

// unexplainedSuppression stands for the suppression of a range in a line, which has no reason.
var unexplainedSuppression = &Suppression{By: ByConfiguration, Reason: "see the configuration file for the reason"}

// Lines returns the set as text, with one line for each log and severity. The lines omit the
// reasons of suppressions.
//
//	log 3 error: 0-4 7
//	log 3 note suppressed: 5
//	partitions warning: 0-2
func (s Set) Lines() (lines []string) {
	ranges := s.Map(func(r *Range) {
		if r.Suppressed != nil {
			r.Suppressed = unexplainedSuppression
		}
	}).Ranges
	compareLines := func(a, b Range) int { return cmp.Or(cmp.Compare(a.Log, b.Log), compareWeight(b, a)) }
	slices.SortStableFunc(ranges, compareLines)
	var line []byte
	for i, r := range ranges {
		if len(line) == 0 {
			if s.Unit == SegmentUnit {
				line = strconv.AppendUint(append(line, "log "...), uint64(r.Log), 10)
			} else {
				line = append(line, s.Unit.plural()...)
			}
			if line = append(append(line, ' '), r.Severity.String()...); r.Suppressed != nil {
				line = append(line, suppressedMark...)
			}
			line = append(line, ':')
		}
		if line = r.appendIDs(append(line, ' ')); i == len(ranges)-1 || compareLines(r, ranges[i+1]) != 0 {
			lines, line = append(lines, string(line)), line[:0]
		}
	}
	return lines
}

// appendIDs appends "7" or "0-4" to text.
func (r Range) appendIDs(text []byte) []byte {
	if text = strconv.AppendUint(text, uint64(r.First), 10); r.Last != r.First {
		text = strconv.AppendUint(append(text, '-'), uint64(r.Last), 10)
	}
	return text
}
