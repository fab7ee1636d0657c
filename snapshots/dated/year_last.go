package dated

import "restate-lint/snapshots/text"

const (
	monthName = `(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?:uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?`
	// dayAndMonth matches the part of a date that precedes its year, such as "30.12.", "1/2/" or
	// "December 30, ". If neither number has just one digit, its two groups are the separators.
	dayAndMonth = `(?i:(?:(?:^|\D)` + day + `|(?:^|[^a-z])` + monthName + `)([-_./ ]?)` +
		`(?:` + day + `|` + monthName + `)([-_./ ]?)` +
		`|(?:^|\D)\d\d?(?:[-_./ ]\d\d?[-_./ ]|[-_. ]*` + monthName + `[-_., ]*)` +
		`|(?:^|[^a-z])` + monthName + `[-_. ]*\d\d?[-_., ]+)`
	// withShortYear matches a date whose year has two digits. So must its day and its month, or a
	// release such as "1.7.12" would match.
	withShortYear = `(?i:(?:^|\D)` + day + `(?:[-_./]` + day + `[-_./]|[-_. ]?` + monthName + `[-_. ]?)\d\d(?:\D|$))`
)

var (
	beforeYearPattern = text.LazyRegexp(dayAndMonth + `$`)
	yearLastPattern   = text.LazyRegexp(dayAndMonth + year + `|` + withShortYear)
)

// HasYearLast reports whether name is undated although it seems to contain a date, such as
// "30.12.2026" or "30-12-26". Parse ignores that date, because the order of its parts is a local
// custom. The result is only good for a hint.
func HasYearLast(name string) bool { return yearLastPattern().MatchString(name) && !HasDate(name) }

// isYearLast reports whether a match of datePattern may also be the end of a date with the year
// last, followed by a time. before is the text that precedes the match, and afterYear and afterMonth
// are the separators in the match.
//
// That is the case after a two-digit day and month with one separator, as in "30-12-2026-10-15". If
// the match has two different separators, any day and month will do, as in "1.2.2026_1015".
func isYearLast(before, afterYear, afterMonth string) bool {
	at := beforeYearPattern().FindStringSubmatchIndex(before)
	if at == nil {
		return false
	}
	hasTwoDigits := at[2] >= 0 && before[at[2]:at[3]] == before[at[4]:at[5]]
	if afterYear == "" { // "01-02-20261230" is a date after two numbers, unlike "010220261230"
		return hasTwoDigits && at[4] == at[5]
	}
	return hasTwoDigits || afterYear != afterMonth
}
