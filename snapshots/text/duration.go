package text

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A unit of time has names, of which Restate writes the first.
type unit struct {
	length time.Duration
	names  []string
}

var (
	durationPart = LazyRegexp(`^(\d{1,9})(?:[.,](\d{1,9}))? ?([a-zµ]+),? *`)
	units        = []unit{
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

// CutDuration reads the duration that a text starts with, as Restate writes it in logs and reads it in settings: "4s 706ms", "4.33s" or
// "2 minutes". It returns what follows, which is all of a text without one. A part that would make it 146 years or more is left unread.
func CutDuration(written string) (sum time.Duration, rest string) {
	for written != "" {
		part := durationPart().FindStringSubmatch(written)
		i := slices.IndexFunc(units, func(u unit) bool { return part != nil && slices.Contains(u.names, part[3]) })
		if i < 0 {
			break
		}
		count, _ := strconv.ParseFloat(part[1]+"."+part[2]+"0", 64)
		length := count * float64(units[i].length)
		if float64(sum)+length >= 1<<62 {
			break
		}
		sum, written = sum+time.Duration(length), written[len(part[0]):]
	}
	return sum, written
}

// FormatDuration writes a duration as Restate does: 1m 30s.
func FormatDuration(duration time.Duration) string {
	var parts []string
	for _, u := range units {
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
