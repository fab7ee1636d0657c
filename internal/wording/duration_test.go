package wording

import (
	"testing"
	"time"
)

func TestDuration_ChangesUnitAtBoundaries(t *testing.T) {
	for duration, want := range map[time.Duration]string{
		time.Millisecond:         "0.5 s",
		time.Second:              "1 s",
		2749 * time.Millisecond:  "2.5 s",
		3400 * time.Millisecond:  "3 s",
		99499 * time.Millisecond: "99 s",
		99500 * time.Millisecond: "2 min",
		99 * time.Minute:         "99 min",
		100 * time.Minute:        "2 h",
		47 * time.Hour:           "47 h",
		48 * time.Hour:           "2 days",
	} {
		t.Run(duration.String(), func(t *testing.T) {
			if got := Duration(duration); got != want {
				t.Errorf("Duration(%v) = %q, want %q", duration, got, want)
			}
		})
	}
}

func TestDurationRange_NamesEachUnitOnce(t *testing.T) {
	if got, want := DurationRange(9*time.Minute, 13*time.Minute), "9 to 13 min"; got != want {
		t.Errorf("DurationRange(9m, 13m) = %q, want %q", got, want)
	}
	if got, want := DurationRange(5*time.Second, 5*time.Minute), "5 s to 5 min"; got != want {
		t.Errorf("DurationRange(5s, 5m) = %q, want %q", got, want)
	}
}
