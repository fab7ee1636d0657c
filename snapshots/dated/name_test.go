package dated

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"restate-lint/internal/testing/property"
)

func TestParse_ReadsTimeAndPrecision(t *testing.T) {
	for name, want := range map[string]struct {
		utc       string
		precision time.Duration
	}{
		"prod-2026-12-01":                  {"2026-12-01 00:00:00", 24 * time.Hour},
		"2026/12/01/07":                    {"2026-12-01 07:00:00", time.Hour},
		"prod_20261201_0730.tar.gz":        {"2026-12-01 07:30:00", time.Minute},
		"2026-12-01T23:00:05-03:30":        {"2026-12-02 02:30:05", time.Second},
		"2026-12-01T07:30:05,123+01:00":    {"2026-12-01 06:30:05", time.Second},
		"2026-12-01T07:30+01:00":           {"2026-12-01 06:30:00", time.Minute},
		"2026-12-01T07:30-05:00":           {"2026-12-01 12:30:00", time.Minute},
		"20261201T0730-0330":               {"2026-12-01 11:00:00", time.Minute},
		"2026-12-01T07-05:00":              {"2026-12-01 12:00:00", time.Hour},
		"2026-12-01_07-30-05":              {"2026-12-01 07:30:05", time.Second},
		"2026-12-01_07-30-05-0100":         {"2026-12-01 08:30:05", time.Second},
		"2026-12-01-07-0500":               {"2026-12-01 07:05:00", time.Second},
		"prod 2026-12-30 at 10.16.20":      {"2026-12-30 10:16:20", time.Second},
		"2026-12-30 at 9.16.20\u202fPM":    {"2026-12-30 21:16:20", time.Second},
		"2026-12-30_12-16-am.zip":          {"2026-12-30 00:16:00", time.Minute},
		"2026-12-30_12-16-20-america":      {"2026-12-30 12:16:20", time.Second},
		"2026-12-30 - 10.16":               {"2026-12-30 10:16:00", time.Minute},
		"prod-2026-12-30_10h16m20s":        {"2026-12-30 10:16:20", time.Second},
		"2026-12-30T10h16m20s+0100":        {"2026-12-30 09:16:20", time.Second},
		"2026-12-30-10h16":                 {"2026-12-30 10:16:00", time.Minute},
		"2026-12-30-2015":                  {"2026-12-30 20:15:00", time.Minute},
		"restate-1.7.12-2026-12-30":        {"2026-12-30 00:00:00", 24 * time.Hour},
		"restate-1-7-12-20261230":          {"2026-12-30 00:00:00", 24 * time.Hour},
		"rack-01-02_2026-12-30_1015":       {"2026-12-30 10:15:00", time.Minute},
		"rack-01-02-20261230_1015":         {"2026-12-30 10:15:00", time.Minute},
		"primary-1-2026-12-30":             {"2026-12-30 00:00:00", 24 * time.Hour},
		"primary-1-2026_1230":              {"2026-12-30 00:00:00", 24 * time.Hour},
		"restate-1-8-2026-12-30":           {"2026-12-30 00:00:00", 24 * time.Hour},
		"prod-2025-10-2026-12-30":          {"2026-12-30 00:00:00", 24 * time.Hour},
		"2026-12/30":                       {"2026-12-30 00:00:00", 24 * time.Hour},
		"2026/12/01/2026-12-01T0730":       {"2026-12-01 07:30:00", time.Minute},
		"20261230-201501123":               {"2026-12-30 20:15:01", time.Second},
		"2026-12-30/30.12.2026_101504":     {"2026-12-30 00:00:00", 24 * time.Hour},
		"2026-11-30/dump-20261201T120000Z": {"2026-12-01 12:00:00", time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := Parse(name)
			if !ok {
				t.Fatalf("Parse(%q) found no date, want %s", name, want.utc)
			}
			if utc := got.Time.UTC().Format(time.DateTime); utc != want.utc {
				t.Errorf("Parse(%q).Time = %s UTC, want %s", name, utc, want.utc)
			}
			if got.Precision != want.precision {
				t.Errorf("Parse(%q).Precision = %v, want %v", name, got.Precision, want.precision)
			}
		})
	}
}

func TestParse_TellsOffsetsFromOtherSuffixes(t *testing.T) {
	for suffix, want := range map[string]string{
		"-0341e7c":     "12:00:00", // a commit hash
		"-0500e7c":     "12:00:00",
		"-0500123":     "12:00:00",
		"-1207":        "12:00:00", // a build number
		"-1200":        "12:00:00",
		"-1030":        "12:00:00",
		"+1207":        "12:00:00",
		"-0500":        "17:00:00",
		"-0500.tar.gz": "17:00:00",
		"-0330/export": "15:30:00",
		"-10:00":       "22:00:00",
		"+0545_eu":     "06:15:00",
	} {
		name := "prod-20261230-120000" + suffix
		t.Run(name, func(t *testing.T) {
			got, _ := Parse(name)
			if utc := got.Time.UTC().Format(time.TimeOnly); utc != want {
				t.Errorf("Parse(%q).Time = %s UTC, want %s", name, utc, want)
			}
		})
	}
}

func TestParse_HashIsNotATime(t *testing.T) {
	for name, want := range map[string]string{
		"prod-20261230-0341e7c":             "2026-12-30 00:00:00",
		"prod-20261230-0341e7c_eu":          "2026-12-30 00:00:00",
		"prod-20261230-2358-0341e7c":        "2026-12-30 23:58:00",
		"prod-20261230-120000-f20190312abc": "2026-12-30 12:00:00",
		"prod-20261230-120000123":           "2026-12-30 12:00:00",
		"prod-20261230-120000UTC":           "2026-12-30 12:00:00",
		"prod-20261230a":                    "2026-12-30 00:00:00",
	} {
		if got, _ := Parse(name); got.Time.Format(time.DateTime) != want {
			t.Errorf("Parse(%q).Time = %v, want %s", name, got.Time, want)
		}
	}
}

func TestParse_OffsetDoesNotChangeTheSeries(t *testing.T) {
	local, _ := Parse("prod-20261231T0529+0530_eu")
	utc, _ := Parse("prod-20261231T0529Z_eu")
	if local.Series != utc.Series {
		t.Errorf("the names are in the series %q and %q, want one series", local.Series, utc.Series)
	}
}

func TestParse_RejectsNameWithoutDate(t *testing.T) {
	for _, name := range []string{"", "prod-1.8.1", "2026-13-01"} {
		if got, ok := Parse(name); ok {
			t.Errorf("Parse(%q) = %v, want no date", name, got)
		}
	}
}

func TestParse_GivesEachJobOneSeries(t *testing.T) {
	first, _ := Parse("prod-2026-12-01")
	second, _ := Parse("prod-20261202T0730")
	other, _ := Parse("staging-2026-12-01")
	if first.Series != second.Series {
		t.Errorf("two captures of prod are in the series %q and %q, want one series", first.Series, second.Series)
	}
	if first.Series == other.Series {
		t.Errorf("prod and staging are both in the series %q, want two series", first.Series)
	}
}

func TestParse_SubtractsEasternZoneOffset(t *testing.T) {
	const name = "2026-12-01T12:00:00+05:30"
	if got, _ := Parse(name); got.Time.UTC().Format(time.TimeOnly) != "06:30:00" {
		t.Errorf("Parse(%q).Time = %v, want 06:30:00 UTC", name, got.Time.UTC())
	}
}

func TestSortSeries_OrdersByTimeAcrossLayoutsAndArchives(t *testing.T) {
	names := []string{"a-2026-12-03", "a-20261201.tar.gz", "undated", "a-20261202.ZIP", "b-2026-01-01"}
	SortSeries(names, func(name string) string { return name })
	want := []string{"a-20261201.tar.gz", "a-20261202.ZIP", "undated", "a-2026-12-03", "b-2026-01-01"}
	if !slices.Equal(names, want) {
		t.Errorf("SortSeries() = %q, want %q", names, want)
	}
}

// After the year, "1015" would be a valid month and day, and "2315" would not.
func TestParse_YearLastGivesNoTime(t *testing.T) {
	unlikeDates := []string{"", "_101504", "-1015", "_10-15-04.tar.gz", "_231504"}
	all := append([]string{"-10-15", "-10-15-04", ".10.15.04", "-10-15_04"}, unlikeDates...)
	for date, clocks := range map[string][]string{
		"30.12.2026": all, "30-12-2026": all, "12-30-2026": all, "30_12_2026": all, "30/12/2026": all, "30 12 2026": all,
		"30122026": append([]string{"1015"}, all...), "30-Dec-2026": all, "30Dec2026": all, "Dec-30-2026": all,
		"1.2.2026": unlikeDates, "1Dec2026": unlikeDates, "December 30, 2026": unlikeDates,
	} {
		for _, clock := range clocks {
			name := "prod-" + date + clock
			if got, ok := Parse(name); ok {
				t.Errorf("Parse(%q) = %v, want no date", name, got.Time)
			}
			if HasDate(name) {
				t.Errorf("HasDate(%q) = true, want false", name)
			}
			if !HasYearLast(name) {
				t.Errorf("HasYearLast(%q) = false, want true", name)
			}
		}
	}
}

// endsInDayAndMonth reports whether the words end in a two-digit day and a month.
func endsInDayAndMonth(words []string) bool {
	isDay := func(word string) bool { return len(word) == 2 && "01" <= word && word <= "31" && word[1] <= '9' }
	isPart := func(word string) bool { return isDay(word) || word == "may" }
	n := len(words)
	return n > 1 && isPart(words[n-2]) && isPart(words[n-1])
}

func TestParse_FindsTheDateBehindAnyNameOfACluster(t *testing.T) {
	random := property.Rand(1)
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range property.Cases(20_000) {
		words := []string{pick("prod", "primary", "restate", "may", "k8s")}
		for range random.IntN(4) {
			words = append(words, pick("eu", "summary", "may", "v2", strconv.Itoa(random.IntN(40)),
				fmt.Sprintf("%02d", random.IntN(40)), strconv.Itoa(2015+random.IntN(15))))
		}
		inName, beforeDate, inDate := pick("-", "_", "."), pick("-", "_", ".", "/"), pick("-", "_", ".", "")
		layout := "2006" + inDate + "01" + inDate + "02" + pick("", "T150405Z", "_1504", "-15-04-05")
		date := time.Unix(1_600_000_000+random.Int64N(400_000_000), 0).UTC().Format(layout)
		cluster := strings.Join(words, inName) + beforeDate
		if HasDate(cluster) { // the date in the name of the cluster would not be a part of the series
			continue
		}
		name := cluster + date + pick("", ".tar.gz")
		got, ok := Parse(name)
		isAmbiguous := endsInDayAndMonth(words) && inName == beforeDate && inDate != ""
		if ok == isAmbiguous {
			t.Fatalf("Parse(%q) finds a date: %t, want %t", name, ok, !isAmbiguous)
		}
		if HasYearLast(name) != isAmbiguous {
			t.Fatalf("HasYearLast(%q) = %t, want %t", name, !isAmbiguous, isAmbiguous)
		}
		if got, want := got.Time.UTC().Format(layout), date; ok && got != want {
			t.Fatalf("Parse(%q).Time = %s, want %s", name, got, want)
		}
		if want := cluster + "\x00"; ok && got.Series != want {
			t.Fatalf("Parse(%q).Series = %q, want %q", name, got.Series, want)
		}
	}
}

func TestHasYearLast_TwoDigitYears(t *testing.T) {
	for name, want := range map[string]bool{
		"30-12-26": true, "prod-12.30.26.tar.gz": true, "31_12_26_1000": true, "30-Dec-26": true, "26-12-30": true,
		"healthy-1.7.12": false, "prod-2026-12-30_10-15-04": false, "step-01-02": false,
	} {
		if got := HasYearLast(name); got != want {
			t.Errorf("HasYearLast(%q) = %t, want %t", name, got, want)
		}
	}
}

func TestName_DateKeepsTimePrecisionAndZone(t *testing.T) {
	for name, want := range map[string]string{
		"prod-2026-12-30":                "20261230",
		"2026-12-30_10/prod":             "20261230T10",
		"prod 2026-12-30 at 1.15 PM":     "20261230T1315",
		"prod-20261230T101504Z.tar":      "20261230T101504Z",
		"prod-2026-12-30T00:15:04+01:00": "20261229T231504Z",
		"prod-2026-12-30T10+05:30":       "20261230T10+05:30",
	} {
		parsed, _ := Parse(name)
		if got := parsed.Date(); got != want {
			t.Errorf("Parse(%q).Date() = %q, want %q", name, got, want)
		}
		if again, _ := Parse(want); !again.Time.Equal(parsed.Time) {
			t.Errorf("Parse(%q).Time = %v, want %v", want, again.Time, parsed.Time)
		}
	}
}
