package wording

import (
	"fmt"
	"math"
	"time"
)

// Duration formats a duration in nanoseconds for prose: "1.5 s", "62 s", "9 min", "3 h". Below 3 s
// it rounds to half seconds.
func Duration[D ~int64](d D) string { return DurationRange(d, d) }

// DurationRange formats the range from low to high like Duration: "9 to 13 min", or "62 s" if both
// round to the same value.
func DurationRange[D ~int64](low, high D) string {
	shortest := D(time.Second / 2)
	return formatRange(max(low, shortest), max(high, shortest), math.Round, math.Round)
}

// LowerBound is like Duration, but rounds down, so that "at least" stays true.
func LowerBound[D ~int64](d D) string { return formatRange(d, d, math.Floor, math.Floor) }

// UpperBound is like Duration, but rounds up, so that "at most" stays true.
func UpperBound[D ~int64](d D) string { return formatRange(d, d, math.Ceil, math.Ceil) }

// Bounds formats one duration that lies between low and high. The result is that of Duration if
// this is the same for both, and otherwise a range that includes both.
func Bounds[D ~int64](low, high D) string {
	if Duration(low) == Duration(high) {
		return Duration(low)
	}
	return formatRange(low, high, math.Floor, math.Ceil)
}

func formatRange[D ~int64](low, high D, roundLow, roundHigh func(float64) float64) string {
	from, unit := roundDuration(time.Duration(low), roundLow)
	to, toUnit := roundDuration(time.Duration(high), roundHigh)
	switch {
	case unit != toUnit:
		return fmt.Sprintf("%g %s to %g %s", from, unit, to, toUnit)
	case from != to:
		return fmt.Sprintf("%g to %g %s", from, to, unit)
	}
	return fmt.Sprintf("%g %s", to, unit)
}

// roundDuration expresses d in a unit that suits it. It never returns "1 min" or "1 h", which could
// hide half of d.
func roundDuration(d time.Duration, round func(float64) float64) (number float64, unit string) {
	switch seconds := d.Seconds(); {
	case seconds < 0.5:
		return round(10*seconds) / 10, "s"
	case seconds < 3:
		return round(2*seconds) / 2, "s"
	case seconds < 99.5, round(d.Minutes()) < 2:
		return round(seconds), "s"
	case d < 100*time.Minute, round(d.Hours()) < 2:
		return round(d.Minutes()), "min"
	case d < 48*time.Hour:
		return round(d.Hours()), "h"
	}
	return round(d.Hours() / 24), "days"
}
