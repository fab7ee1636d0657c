package text

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A durationUnit is a unit of time with its accepted spellings. Restate prints the first spelling.
type durationUnit struct {
	length time.Duration
	names  []string
}

var (
	durationPartPattern = LazyRegexp(`^(\d{1,9})(?:[.,](\d{1,9}))? ?([a-zµ]+),? *`)
	durationUnits       = []durationUnit{
		{24 * time.Hour, strings.Fields("d day days")},
		{time.Hour, strings.Fields("h hr hrs hour hours")},
		{time.Minute, strings.Fields("m min mins minute minutes")},
		{time.Second, strings.Fields("s sec secs second seconds")},
		{time.Millisecond, strings.Fields("ms msec millis milli millisecond milliseconds")},
		{time.Microsecond, strings.Fields("µs us usec micros micro microsecond microseconds")},
		{time.Nanosecond, strings.Fields("ns nsec nanos nano nanosecond nanoseconds")},
		{7 * 24 * time.Hour, strings.Fields("w wk wks week weeks")},
	}
)

// CutDuration parses the duration at the start of input, in the formats of Restate's logs and
// settings: "4s 706ms", "4.33s" or "2 minutes". It returns the duration and the rest of input,
// which is all of input if it starts with no duration. Parsing stops before a component that would
// bring the total to 146 years or more.
func CutDuration(input string) (sum time.Duration, rest string) {
	for input != "" {
		part := durationPartPattern().FindStringSubmatch(input)
		if part == nil {
			break
		}
		i := slices.IndexFunc(durationUnits, func(u durationUnit) bool { return slices.Contains(u.names, part[3]) })
		if i < 0 {
			break
		}
		count, _ := strconv.ParseFloat(part[1]+"."+part[2]+"0", 64)
		length := count * float64(durationUnits[i].length)
		if float64(sum)+length >= 1<<62 {
			break
		}
		sum += time.Duration(length)
		input = input[len(part[0]):]
	}
	return sum, input
}

// FormatDuration formats a duration as Restate does: "1m 30s".
func FormatDuration(duration time.Duration) string {
	var parts []string
	for _, u := range durationUnits {
		if n := duration / u.length; n > 0 {
			parts = append(parts, fmt.Sprintf("%d%s", n, u.names[0]))
			duration %= u.length
		}
	}
	if len(parts) == 0 {
		return "0s"
	}
	return strings.Join(parts, " ")
}
