package dated

import (
	"slices"

	"restate-lint/snapshots/text"
)

// yearLastPattern matches a day and a month, in either order, and then a year. Its first group is
// the day and the month, up to the year.
var yearLastPattern = text.LazyRegexp(`(?i)(?:^|[^\d])(?:(` +
	dayOrMonth + `(?:-` + dayOrMonth + `-|\.` + dayOrMonth + `\.|_` + dayOrMonth + `_|/` + dayOrMonth + `/| ` + dayOrMonth + ` )|` +
	dayOrMonth + `[-_. ]*` + monthName + `[-_., ]*|` + monthName + `[-_. ]*` + dayOrMonth + `[-_., ]+` +
	`)(?:19|20)\d\d(?:\D|$)|([0-3]\d[0-3]\d)(?:19|20)\d\d)`)

const (
	dayOrMonth = `(?:0?[1-9]|[12]\d|3[01])`
	monthName  = `(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(?:uary|ruary|ch|il|e|y|ust|t|tember|ober|ember)?`
)

// plainDatePattern matches the start of a date with the year first, whose separators tell it from a
// year that is followed by a time: one separator within the date, and another before the hour.
var plainDatePattern = text.LazyRegexp(`^\d{4}(?:-\d\d-\d\d[^-\d]|\.\d\d\.\d\d[^.\d]|_\d\d_\d\d[^_\d]|/\d\d/\d\d[^/\d])`)

// shortYearPattern matches a date whose year has two digits. So must its day and its month, or a
// release such as "1.7.12" would match.
var shortYearPattern = text.LazyRegexp(`(?i)(?:^|\D)[0-3]\d(?:-[0-3]\d-|\.[0-3]\d\.|_[0-3]\d_|/[0-3]\d/|` +
	`[-_. ]?` + monthName + `[-_. ]?)\d\d(?:\D|$)`)

// HasYearLast reports whether name contains a date such as "30.12.2026" or "30-12-26". Parse ignores
// that date, because the order of its parts is a local custom.
func HasYearLast(name string) bool {
	dates, hasYearLast := findDates(name)
	return hasYearLast || len(dates) == 0 && shortYearPattern().MatchString(name)
}

// findDates returns the matches of datePattern in name, without those that may begin at the year of
// a date with the year last: "30.12.2026_1015" is not 15 October.
func findDates(name string) (dates [][]int, hasYearLast bool) {
	dates = datePattern.FindAllStringSubmatchIndex(withoutHashes(name), -1)
	for _, match := range yearLastPattern().FindAllStringSubmatchIndex(name, -1) {
		from, year := max(match[2], match[4]), max(match[3], match[5])
		i := slices.IndexFunc(dates, func(date []int) bool { return date[1] > from })
		if i >= 0 && dates[i][0] <= year {
			if dates[i][0] < year || plainDatePattern().MatchString(name[year:dates[i][1]]) {
				continue // the "year" is a time, or the "day" and the "month" are other numbers
			}
			dates = slices.Delete(dates, i, i+1)
		}
		hasYearLast = true
	}
	return dates, hasYearLast
}
