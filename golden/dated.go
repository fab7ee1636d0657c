package golden

import (
	"cmp"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"sync"
	"time"
)

// A datedName is the name of a capture that contains a date.
type datedName struct {
	name string
	// series is the name apart from the date. It is the same for all captures of one recurring job.
	series string
	time   time.Time
}

// datePattern matches a date, with an optional time of day and time zone.
var datePattern = regexp.MustCompile(
	`(?P<year>(?:19|20)\d\d)[-_./]?(?P<month>0[1-9]|1[0-2])[-_./]?(?P<day>0[1-9]|[12]\d|3[01])` +
		`(?:[-_./T ]?(?P<hour>[01]\d|2[0-3])(?:[-_.:]?(?P<minute>[0-5]\d)(?:[-_.:]?(?P<second>[0-5]\d)(?:\.\d+)?` +
		`(?:(?P<zoneHour>[-+][01]\d):?(?P<zoneMinute>[0-5]\d))?)?)?Z?)?`)

// parseDatedName returns the series and the time of a capture name. A time without a zone is in
// UTC. Of several dates, as in "2026-12-01/dump-20261201T120000Z", the last one counts. ok is false
// if name has no date.
func parseDatedName(name string) (d datedName, ok bool) {
	matches := datePattern.FindAllStringSubmatch(name, -1)
	if matches == nil {
		return d, false
	}
	field := func(group string) string { return matches[len(matches)-1][datePattern.SubexpIndex(group)] }
	number := func(group string) int {
		n, _ := strconv.Atoi(strings.TrimLeft(field(group), "+-")) // an absent field is 0
		return n
	}
	offset := number("zoneHour")*3600 + number("zoneMinute")*60
	if strings.HasPrefix(field("zoneHour"), "-") {
		offset = -offset
	}
	return datedName{
		name:   name,
		series: datePattern.ReplaceAllString(name, "\x00"), // no file name has this character
		time: time.Date(number("year"), time.Month(number("month")), number("day"),
			number("hour"), number("minute"), number("second"), 0, time.FixedZone("", offset)),
	}, true
}

// BaselineName returns the name of the golden with which the named capture is compared. That is
// the capture's own name, unless it contains a date and has no golden. Then it is the newest golden
// that has the same name apart from the date, and is not later than the capture, if there is one.
// The content of the goldens plays no part, so another cluster under that name is a difference.
func (s Store) BaselineName(name string) string {
	capture, isDated := parseDatedName(name)
	if !isDated {
		return name
	}
	series := s.listSeries()[capture.series]
	end := sort.Search(len(series), func(i int) bool { return series[i].time.After(capture.time) })
	if end == 0 {
		return name
	}
	// Several names can spell the same time.
	for i := end - 1; i >= 0 && series[i].time.Equal(capture.time); i-- {
		if series[i].name == name {
			return name
		}
	}
	return series[end-1].name
}

// WithCachedBaselines returns a store that lists its dated goldens only once, for comparing many
// captures. Its BaselineName does not notice goldens that are written later.
func (s Store) WithCachedBaselines() Store {
	s.cachedSeries = sync.OnceValue(s.listSeries)
	return s
}

// listSeries returns the names of the dated goldens of each series, oldest first.
func (s Store) listSeries() map[string][]datedName {
	if s.cachedSeries != nil {
		return s.cachedSeries()
	}
	names, _ := s.List() // an unreadable store has no baselines
	return groupBySeries(names)
}

// groupBySeries returns the dated names of each series, oldest first.
func groupBySeries(names []string) map[string][]datedName {
	all := make(map[string][]datedName)
	for _, name := range names {
		if d, ok := parseDatedName(name); ok {
			all[d.series] = append(all[d.series], d)
		}
	}
	for _, series := range all {
		slices.SortFunc(series, compareDated)
	}
	return all
}

func compareDated(a, b datedName) int {
	return cmp.Or(a.time.Compare(b.time), compareNatural(a.name, b.name))
}
