package serverlog

import (
	"bytes"
	"encoding/json"
	"time"
)

// A Time is a moment, as nanoseconds since 1970 in UTC, or the distance between two. A moment is 0 where it is not known, or has not come.
type Time int64

// Distances in time.
const (
	Millisecond = Time(time.Millisecond)
	Second      = Time(time.Second)
	Minute      = Time(time.Minute)
	Hour        = Time(time.Hour)
)

// UTC returns the moment as one of the standard library.
func (t Time) UTC() time.Time { return time.Unix(0, int64(t)).UTC() }

// Abs is a distance without its sign.
func (t Time) Abs() Time { return max(t, -t) }

// MarshalJSON writes the moment as RFC 3339 has it, in milliseconds, and 0 as null.
func (t Time) MarshalJSON() ([]byte, error) {
	if t == 0 {
		return []byte("null"), nil
	}
	return json.Marshal(t.UTC().Format("2006-01-02T15:04:05.000Z"))
}

// UnmarshalJSON reads what MarshalJSON writes.
func (t *Time) UnmarshalJSON(text []byte) error {
	var at *time.Time
	if err := json.Unmarshal(text, &at); err != nil || at == nil {
		return err
	}
	*t = Time(at.UnixNano())
	return nil
}

// timeLength is how long the time is that a text starts with, such as 2026-12-22T07:19:37.307692Z; 0 if there is none.
func timeLength(text []byte) int {
	if len(text) < 20 || text[4] != '-' || text[7] != '-' || text[10] != 'T' && text[10] != ' ' || text[13] != ':' || text[16] != ':' {
		return 0
	}
	return 19 + ofTime.span(text[19:])
}

// A clock reads times. Most lines are of the same minute as the one before.
type clock struct {
	minute, zone string
	begins       Time
}

// read reads the time that a text starts with; 0 if there is none. A time without a zone is in UTC.
func (c *clock) read(text []byte) Time {
	text = text[:timeLength(text)]
	if len(text) == 0 {
		return 0
	}
	end := 17 + ofNumber.span(text[17:])
	if string(text[:16]) != c.minute || string(text[end:]) != c.zone {
		*c = clock{minute: string(text[:16]), zone: string(text[end:])}
		zone := bytes.ReplaceAll(text[end:], []byte(":"), nil)
		if len(zone) != len("+0100") {
			zone = []byte("Z")
		}
		at, err := time.Parse("2006-01-02 15:04Z0700", c.minute[:10]+" "+c.minute[11:]+string(zone))
		if err == nil && at.Year() > 1970 && at.Year() < 2100 {
			c.begins = Time(at.UnixNano())
		}
	}
	if c.begins == 0 {
		return 0
	}
	at, unit := c.begins, 10*Second
	for _, digit := range text[17:end] {
		if isDigit(digit) {
			at, unit = at+Time(digit-'0')*unit, unit/10
		}
	}
	return at
}
