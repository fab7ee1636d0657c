package dated

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// A Name is the parsed name of a capture that contains a date.
type Name struct {
	// Series identifies the recurring job that took the capture. It is the name with each date
	// replaced by a placeholder, and without archive extensions such as ".tar.gz". It is therefore the
	// same for all captures of the job, even if the older ones have been archived.
	Series string
	Time   time.Time
	// Precision is the smallest unit that the name states: a day, an hour, a minute or a second.
	Precision time.Duration
	// HasZone is true if the name states its time zone, as an offset or as "Z".
	HasZone bool
}

// layouts has the layout of a date for each Name.Precision.
var layouts = map[time.Duration]string{
	24 * time.Hour: "20060102", time.Hour: "20060102T15", time.Minute: "20060102T1504", time.Second: "20060102T150405",
}

// Date returns a text such as "20261230T101504Z", from which Parse reads the time, the precision
// and HasZone of n.
func (n Name) Date() string {
	at := n.Time
	if at.Truncate(n.Precision).Equal(at) { // otherwise UTC has no such hour, as for "10+05:30"
		at = at.UTC()
	}
	return at.Format(layouts[n.Precision] + wording.If(n.HasZone, "Z07:00"))
}

// The parts of a date.
const (
	year  = `(?:19|20)\d\d`
	month = `(?:0[1-9]|1[0-2])`
	day   = `(?:0[1-9]|[12]\d|3[01])`
)

// datePattern matches a date, with an optional time of day and time zone. The time may have units,
// as in "10h16m20s", or follow the word "at". A UTC offset can follow the hour, the minute or the
// second. An offset that directly follows the hour must contain a colon, as in "+02:00".
var datePattern = regexp.MustCompile(
	`(?P<year>` + year + `)(?P<afterYear>[-_./]?)(?P<month>` + month + `)(?P<afterMonth>[-_./]?)(?P<day>` + day + `)` +
		`(?:(?:(?:[./T]|[-_, ]{0,3})(?P<hour>[01]\d|2[0-3])|[-_ ]at[-_ ](?P<hour>2[0-3]|[01]?\d))(?:` +
		`[hH][-_]?(?P<minute>[0-5]\d)(?:[mM](?:[-_]?(?P<second>[0-5]\d)[sS]?)?)?(?:` + afterTime + `)?|` +
		offsetWithColon + `|[-_.:]?(?P<minute>[0-5]\d)(?:` + afterTime + `|` +
		`[-_.:]?(?P<second>[0-5]\d)(?:[.,]\d+)?(?:` + afterTime + `)?)?)?(?P<utc>Z)?)?`)

const (
	offsetWithColon = `(?P<zone>[-+][01]\d:(?:00|30|45))`
	// offsetWithoutColon matches a UTC offset such as "+0200". It must not match a commit hash or a
	// build number, as in "-0341e7c" and "-1207". So no letter or digit may follow the offset, and a
	// negative offset must be that of an inhabited time zone. The group "rest" captures the character
	// after the offset, which is not a part of the date.
	offsetWithoutColon = `(?P<zone>\+(?:0\d|1[0-4])(?:00|30|45)|-(?:0\d|1[01])00|-0[239]30)(?P<rest>[^[:alnum:]]|$)`
	// halfOfDay matches the end of a time on a 12-hour clock. macOS puts a narrow space before it.
	halfOfDay = `[-_ \x{202F}]?(?P<half>[AaPp])[Mm](?P<rest>[^[:alnum:]]|$)`
	afterTime = offsetWithColon + `|` + offsetWithoutColon + `|` + halfOfDay
)

// Parse splits the name of a capture into its time and its series, which identifies the recurring
// job that took the capture (see Name.Series). A time without a zone is in UTC. If the name
// contains several dates, as "2026-12-01/dump-20261201T120000Z" does, the last one counts. ok is
// false if the name contains no date with the year first; see also HasYearLast.
func Parse(name string) (parsed Name, ok bool) {
	matches := findDates(name)
	if len(matches) == 0 {
		return parsed, false
	}
	field := func(group string) string { return matches[len(matches)-1].field(name, group) }
	number := func(group string) int {
		n, _ := strconv.Atoi(strings.Replace(field(group), ":", "", 1)) // an absent field is 0
		return n
	}
	zone := number("zone") // such as -330 for "-03:30"
	offset := zone/100*3600 + zone%100*60
	hour := number("hour")
	if half := strings.ToLower(field("half")); half == "p" && hour < 12 {
		hour += 12
	} else if half == "a" && hour == 12 {
		hour = 0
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
			hour, number("minute"), number("second"), 0, time.FixedZone("", offset)),
		Precision: precision,
		HasZone:   field("zone") != "" || field("utc") != "",
	}, true
}

// A match holds the offsets of one match of datePattern and of its groups.
type match []int

// field returns the part of name that the given group has matched, or "".
func (m match) field(name, group string) string {
	for i, groupName := range datePattern.SubexpNames() {
		if m[2*i] >= 0 && groupName == group { // several groups can have one name
			return name[m[2*i]:m[2*i+1]]
		}
	}
	return ""
}

// wholeDatePattern matches a separator, and then a date that is not a part of a longer number.
var wholeDatePattern = text.LazyRegexp(
	`[-_./ ](` + year + `(?:` + month + day + `|[-_./]` + month + `[-_./]` + day + `)(?:\b|[T_]))`)

// findDates returns the dates with the year first in name.
func findDates(name string) (dates []match) {
	// No match can cross a "|", so the "20" in "prod-2025-10-2026-12-30" is not taken for a day.
	separated := wholeDatePattern().ReplaceAllString(withoutHashes(name), "|$1")
	end := 0
	for _, bounds := range datePattern.FindAllStringSubmatchIndex(separated, -1) {
		date := match(bounds)
		date[1] -= len(date.field(separated, "rest"))
		if !isYearLast(name[end:date[0]], date.field(name, "afterYear"), date.field(name, "afterMonth")) {
			dates, end = append(dates, date), date[1]
		}
	}
	return dates
}

// longWordPattern matches a separator and a word that is long enough to be a commit hash.
var longWordPattern = regexp.MustCompile(`[-_.][[:alnum:]]{7,}`)

// withoutHashes replaces each commit hash after the first date in name by as many spaces. Otherwise,
// "20261230-0341e7c" would be read as 03:41. A word that has only digits does not count as a hash.
func withoutHashes(name string) string {
	date := datePattern.FindStringSubmatchIndex(name)
	if date == nil {
		return name
	}
	endOfDay := date[2*datePattern.SubexpIndex("day")+1]
	return name[:endOfDay] + longWordPattern.ReplaceAllStringFunc(name[endOfDay:], func(word string) string {
		if strings.Trim(word[1:], "0123456789abcdef") != "" || !strings.ContainsAny(word, "abcdef") {
			return word
		}
		return strings.Repeat(" ", len(word))
	})
}

// HasDate reports whether Parse succeeds for name.
func HasDate(name string) bool { return len(findDates(name)) > 0 }

// packedPattern matches the extensions of an archive or a compressed file in a path.
var packedPattern = regexp.MustCompile(`(?i)(?:\.(?:tar|zip|tgz|tzst|gz|gzip|zst|zstd))+(/|$)`)

// seriesOf returns Name.Series for the given name. dates is the result of findDates for it.
func seriesOf(name string, dates []match) string {
	for _, date := range slices.Backward(dates) {
		name = name[:date[0]] + "\x00" + name[date[1]:] // no file name has this character
	}
	return packedPattern.ReplaceAllString(name, "$1")
}
