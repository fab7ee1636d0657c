package wording

import (
	"fmt"
	"math"
	"strings"
	"time"
)

// Length is a duration in nanoseconds as people say it: "1.5 s", "62 s", "9 min", "3 h". It is exact to half a second below 3 s.
func Length[D ~int64](d D) string { return Between(d, d) }

// Between is the range of two durations: "9 to 13 min", "62 s".
func Between[D ~int64](least, most D) string {
	from, unit := measure(time.Duration(least))
	to, toUnit := measure(time.Duration(most))
	if unit != toUnit {
		from += " " + unit
	} else if from == to {
		return to + " " + unit
	}
	return from + " to " + to + " " + toUnit
}

func measure(d time.Duration) (number, unit string) {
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
