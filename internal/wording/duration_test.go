package wording

import (
	"testing"
	"time"
)

func TestDuration_ChangesUnitAtBoundaries(t *testing.T) {
	for _, test := range []struct{ got, want string }{
		{Duration(time.Millisecond), "0.5 s"},
		{Duration(time.Second), "1 s"},
		{Duration(2749 * time.Millisecond), "2.5 s"},
		{Duration(3400 * time.Millisecond), "3 s"},
		{Duration(99499 * time.Millisecond), "99 s"},
		{Duration(99500 * time.Millisecond), "2 min"},
		{Duration(99 * time.Minute), "99 min"},
		{Duration(100 * time.Minute), "2 h"},
		{Duration(47 * time.Hour), "47 h"},
		{Duration(48 * time.Hour), "2 days"},
		{DurationRange(9*time.Minute, 13*time.Minute), "9 to 13 min"},
		{DurationRange(5*time.Second, 5*time.Minute), "5 s to 5 min"},
	} {
		if test.got != test.want {
			t.Errorf("got %q, want %q", test.got, test.want)
		}
	}
}
