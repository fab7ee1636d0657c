package commands

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
)

// writeRandomSeries writes the daily exports of a random history, and returns their paths.
func writeRandomSeries(t *testing.T, seed uint64) (days []string) {
	t.Helper()
	random, history := property.Rand(seed), testcluster.NewHistory()
	steps := slices.Concat(testcluster.RoutineSteps, testcluster.HarmfulSteps, []string{"another cluster"})
	for day := range 5 {
		for range random.IntN(3) {
			history.Apply(steps[random.IntN(len(steps))], 3+random.IntN(2), random.IntN(2))
		}
		days = append(days, fmt.Sprint("captures/prod-2026-12-0", day+1))
		mustSucceed(t, os.CopyFS(days[day], history.Export()))
	}
	return days
}

// An acceptance is what "golden accept" refused, and then printed and wrote with consent.
type acceptance struct {
	ConsentReasons []string
	Printed        string
	Files          map[string]string
}

var (
	reasonLine   = regexp.MustCompile(`.*: not accepted, because .*`)
	upToLastFile = regexp.MustCompile(`(?s).*wrote \S+\n`)
)

// acceptInTurn accepts each of arguments, first without consent. It ignores the summary that
// follows the last written file.
func acceptInTurn(t *testing.T, arguments ...string) (result acceptance) {
	t.Helper()
	for _, argument := range arguments {
		before := readGoldens(t)
		out := mustExit(t, "golden accept "+argument, 0, 1)
		if reasons := reasonLine.FindAllString(out, -1); reasons != nil {
			if diff := cmp.Diff(before, readGoldens(t)); diff != "" {
				t.Errorf("a refusal changed the golden files (-before +after):\n%s", diff)
			}
			result.ConsentReasons = append(result.ConsentReasons, reasons...)
			out = mustExit(t, "golden accept --allow-new-errors "+argument, 0)
		}
		result.Printed += upToLastFile.FindString(out)
	}
	result.Files = readGoldens(t)
	return result
}

// reviewWith reviews the directory captures with the given answers.
func reviewWith(answers io.Reader) (code int, output string) {
	var out strings.Builder
	code = Run([]string{"golden", "review", "captures"},
		Environment{Stdin: answers, Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }})
	return code, out.String()
}

// The store begins empty, with the first day, or with the first and the fourth. Each single run
// also gets the day before, because only a run that has both captures can compare them.
func TestGoldenAccept_SeriesEqualsOneByOne(t *testing.T) {
	for seed := range property.Seeds(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			days := writeRandomSeries(t, seed)
			resetStore := func() {
				mustSucceed(t, errors.Join(os.RemoveAll("goldens"), os.Mkdir("goldens", 0o700)))
				acceptInTurn(t, []string{days[0], days[3]}[:seed%3]...)
			}
			resetStore()
			runs := []string{days[0]}
			for i, day := range days[1:] {
				runs = append(runs, days[i]+" "+day)
			}
			want := acceptInTurn(t, runs...)

			resetStore()
			if hint := suggestedAccept.FindString(mustExit(t, "golden check captures", 0, 1)); hint != "" {
				if got := strings.Contains(hint, "--allow-new-errors"); got != (want.ConsentReasons != nil) {
					t.Errorf("golden check prints %q, but the reasons are %q", hint, want.ConsentReasons)
				}
			}
			if diff := cmp.Diff(want, acceptInTurn(t, "captures")); diff != "" {
				t.Errorf("golden accept mismatch (-one by one +at once):\n%s", diff)
			}
			mustExit(t, "golden check captures", 0)

			resetStore()
			_, out := reviewWith(strings.NewReader(strings.Repeat("a\n", len(days))))
			if diff := cmp.Diff(want.Files, readGoldens(t)); diff != "" {
				t.Errorf("golden files mismatch (-accept +review):\n%s\n%s", diff, out)
			}
		})
	}
}

func TestGoldenReview_ReportsUnreadableAnswer(t *testing.T) {
	t.Chdir(t.TempDir())
	mustSucceed(t, os.CopyFS("captures/prod", testcluster.NewHistory().Export()))
	code, out := reviewWith(iotest.ErrReader(errors.New("broken")))
	if code != 3 {
		t.Errorf("golden review exits with %d, want 3", code)
	}
	if want := "standard input: broken"; !strings.Contains(out, want) {
		t.Errorf("the output lacks %q:\n%s", want, out)
	}
}
