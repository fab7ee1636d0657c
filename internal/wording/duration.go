package wording

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Duration formats a duration in nanoseconds for prose: "1.5 s", "62 s", "9 min", "3 h". Below 3 s
// it rounds to half seconds.
func Duration[D ~int64](d D) string { return DurationRange(d, d) }

// DurationRange formats the range from low to high like Duration: "9 to 13 min", or "62 s" if both
// round to the same value.
func DurationRange[D ~int64](low, high D) string {
	from, unit := roundDuration(time.Duration(low))
	to, toUnit := roundDuration(time.Duration(high))
	if unit != toUnit {
		from += " " + unit
	} else if from == to {
		return to + " " + unit
	}
	return from + " to " + to + " " + toUnit
}

func roundDuration(d time.Duration) (number, unit string) {
	switch seconds := d.Seconds(); {
	case seconds < 2.75:
		return strings.TrimSuffix(fmt.Sprintf("%.1f", max(math.Round(2*seconds)/2, 0.5)), ".0"), "s"
	case seconds < 99.5:
		return fmt.Sprintf("%.0f", seconds), "s"
	case d < 100*time.Minute:
		return fmt.Sprintf("%.0f", d.Minutes()), "min"
	case d < 48*time.Hour:
		return fmt.Sprintf("%.0f", d.Hours()), "h"
	}
	return fmt.Sprintf("%.0f", d.Hours()/24), "days"
}
