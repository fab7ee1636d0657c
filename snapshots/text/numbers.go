package text

import (
	"math"
	"strconv"

	"github.com/tidwall/gjson"
)

// UintUpTo decodes an integer from 0 to limit. For any other value ok is false, and an anomaly is
// recorded unless v is omitted.
func (v Value) UintUpTo(limit uint64) (n uint64, ok bool) {
	if v.IsOmitted() {
		return 0, false
	}
	n, rounded, ok := ParseUint(v.Result)
	isRoundedCell := rounded && v.InRow() // a row has no list of anomalies
	switch {
	case !ok || n > limit || isRoundedCell:
		v.ReportInvalid("an integer from 0 to " + strconv.FormatUint(limit, 10))
		return 0, false
	case rounded:
		v.AddAnomaly(Anomaly{Kind: RoundedNumber, Value: Excerpt(v.Result)})
	}
	return n, ok
}

// Uint decodes an integer in the range of T. For any other value it returns 0, and records an
// anomaly unless v is omitted.
func Uint[T ~uint16 | ~uint32 | ~uint64](v Value) T {
	n, _ := v.UintUpTo(uint64(^T(0)))
	return T(n)
}

// ExactUint parses an integer from 0 to limit, and rejects one in floating-point notation. It
// records no anomaly.
func ExactUint(result gjson.Result, limit uint64) (n uint64, ok bool) {
	n, rounded, ok := ParseUint(result)
	return n, ok && !rounded && n <= limit
}

// ParseUint parses a JSON number as an unsigned integer. A large number in floating-point notation,
// such as 1.8446744073709552e19, is accepted with rounded set; 2^64 saturates to the largest
// uint64.
func ParseUint(result gjson.Result) (n uint64, rounded, ok bool) {
	if result.Type != gjson.Number {
		return 0, false, false
	}
	n, err := strconv.ParseUint(result.Raw, 10, 64)
	if err == nil {
		return n, false, true
	}
	f, err := strconv.ParseFloat(result.Raw, 64)
	switch {
	case err != nil || f < 1<<53 || f > 1<<64 || f != math.Trunc(f):
		return 0, false, false
	case f == 1<<64:
		return math.MaxUint64, true, true
	}
	return uint64(f), true, true
}

// LooksRounded reports whether n may have been rounded by a tool that stores numbers as 64-bit
// floats. That is the case if n exceeds 2^53 and equals such a float, printed in full or in its
// shortest form. About one in 1,000 exact numbers looks rounded by chance, so the result is strong
// evidence only if it holds for all large numbers of a document.
func LooksRounded(n uint64) bool {
	if n <= 1<<53 {
		return false
	}
	f := float64(n)
	isExactFloat := f < 1<<64 && uint64(f) == n
	return isExactFloat || strconv.FormatFloat(f, 'f', -1, 64) == strconv.FormatUint(n, 10)
}

// ReportRounded examines the given numbers that exceed 2^53. If all of them look rounded (see
// LooksRounded), it records a RoundedNumber anomaly for each. Otherwise it records nothing.
func ReportRounded(numbers ...Value) {
	var large []Value
	for _, v := range numbers {
		n, rounded, ok := ParseUint(v.Result)
		if !ok || rounded || n <= 1<<53 {
			continue // UintUpTo reports invalid numbers and floating-point notation
		}
		if !LooksRounded(n) {
			return
		}
		large = append(large, v)
	}
	for _, v := range large {
		v.AddAnomaly(Anomaly{Kind: RoundedNumber, Value: Excerpt(v.Result)})
	}
}
