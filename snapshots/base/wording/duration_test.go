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

func TestBounds_AreNeverRoundedInwards(t *testing.T) {
	for _, test := range []struct{ name, got, want string }{
		{"at least 0.38 s", LowerBound(380 * time.Millisecond), "0.3 s"},
		{"at least 2.9 s", LowerBound(2900 * time.Millisecond), "2.5 s"},
		{"at least 73.9 s", LowerBound(73900 * time.Millisecond), "73 s"},
		{"at least 119 s", LowerBound(119 * time.Second), "119 s"},
		{"at least 160 s", LowerBound(160 * time.Second), "2 min"},
		{"at least 110 min", LowerBound(110 * time.Minute), "110 min"},
		{"at least 170 min", LowerBound(170 * time.Minute), "2 h"},
		{"at least 71 h", LowerBound(71 * time.Hour), "2 days"},
		{"at most 120 s", UpperBound(120 * time.Second), "2 min"},
		{"at most 142 s", UpperBound(142 * time.Second), "3 min"},
		{"160 to 250 s", Bounds(160*time.Second, 250*time.Second), "2 to 5 min"},
		{"7.1 to 7.2 s", Bounds(7100*time.Millisecond, 7200*time.Millisecond), "7 s"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if test.got != test.want {
				t.Errorf("got %q, want %q", test.got, test.want)
			}
		})
	}
}
