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

// LowerBound formats a duration as Duration does, but rounds down, so that the result can follow
// "at least".
func LowerBound[D ~int64](d D) string { return formatRange(d, d, math.Floor, math.Floor) }

// UpperBound formats a duration as Duration does, but rounds up, so that the result can follow "at
// most".
func UpperBound[D ~int64](d D) string { return formatRange(d, d, math.Ceil, math.Ceil) }

// Bounds formats a duration that is only known to lie between low and high. If Duration returns the
// same text for both, that is the result. Otherwise the result is a range, rounded outwards so that
// it includes both.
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

// roundDuration chooses a unit for d, and returns d in that unit, rounded by the given function. It
// never returns 1 min or 1 h, because rounding to those could hide half of d.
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
