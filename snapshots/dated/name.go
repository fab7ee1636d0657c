package dated

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Name is the parsed name of a capture that contains a date.
type Name struct {
	// Series is the name apart from the date and the extensions of archives. It is the same for all
	// captures of one recurring job, even if the older ones have been packed.
	Series string
	Time   time.Time
	// Precision is the smallest unit that the name states: a day, an hour, a minute or a second.
	Precision time.Duration
	// HasZone is true if the name states its time zone, as an offset or as "Z".
	HasZone bool
}

// datePattern matches a date, with an optional time of day and time zone. An offset can follow the
// hour, the minute or the second. Before the second, a minus sign can also be a separator, so only
// the forms that `date` prints count as an offset there.
var datePattern = regexp.MustCompile(
	`(?P<year>(?:19|20)\d\d)[-_./]?(?P<month>0[1-9]|1[0-2])[-_./]?(?P<day>0[1-9]|[12]\d|3[01])` +
		`(?:[-_./T ]?(?P<hour>[01]\d|2[0-3])(?:(?P<zoneHour>[-+][01]\d):(?P<zoneMinute>00|30|45)|` +
		`[-_.:]?(?P<minute>[0-5]\d)(?:(?P<zoneHour>[-+](?:0\d|1[0-4])):?(?P<zoneMinute>00|30|45)|` +
		`[-_.:]?(?P<second>[0-5]\d)(?:\.\d+)?` +
		`(?:(?P<zoneHour>[-+][01]\d):?(?P<zoneMinute>[0-5]\d))?)?)?(?P<utc>Z)?)?`)

// Parse returns the series and the time of a capture name. A time without a zone is in UTC. Of
// several dates, as in "2026-12-01/dump-20261201T120000Z", the last one counts. ok is false if name
// has no date.
func Parse(name string) (parsed Name, ok bool) {
	matches := datePattern.FindAllStringSubmatchIndex(name, -1)
	if matches == nil {
		return parsed, false
	}
	field := func(group string) string {
		for i, bounds := 0, matches[len(matches)-1]; i < len(bounds); i += 2 {
			if bounds[i] >= 0 && datePattern.SubexpNames()[i/2] == group { // several groups can have one name
				return name[bounds[i]:bounds[i+1]]
			}
		}
		return ""
	}
	number := func(group string) int {
		n, _ := strconv.Atoi("0" + strings.TrimLeft(field(group), "+-")) // an absent field is 0
		return n
	}
	offset := number("zoneHour")*3600 + number("zoneMinute")*60
	if strings.HasPrefix(field("zoneHour"), "-") {
		offset = -offset
	}
	precision := 24 * time.Hour
	switch {
	case field("second") != "":
		precision = time.Second
	case field("minute") != "":
		precision = time.Minute
	case field("hour") != "":
		precision = time.Hour
	}
	return Name{
		Series: seriesOf(name, matches),
		Time: time.Date(number("year"), time.Month(number("month")), number("day"),
			number("hour"), number("minute"), number("second"), 0, time.FixedZone("", offset)),
		Precision: precision,
		HasZone:   field("zoneHour") != "" || field("utc") != "",
	}, true
}

// HasDate reports whether Parse succeeds for name.
func HasDate(name string) bool { return datePattern.MatchString(name) }

// packedPattern matches the extensions of an archive or a compressed file in a path.
var packedPattern = regexp.MustCompile(`(?i)(?:\.(?:tar|zip|tgz|tzst|gz|gzip|zst|zstd))+(/|$)`)

// seriesOf returns Name.Series for name. Each element of dates begins with the bounds of a date.
func seriesOf(name string, dates [][]int) string {
	for _, date := range slices.Backward(dates) {
		name = name[:date[0]] + "\x00" + name[date[1]:] // no file name has this character
	}
	return packedPattern.ReplaceAllString(name, "$1")
}
