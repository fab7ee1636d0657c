package browsertest

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

const desktopWidth = 1280 // pixels

func TestFindings_ShowNodesetsWithoutClick(t *testing.T) {
	tab := open(t, pageOf(t, capture(t, "removed-node-1.7.12-4-tombstone")))
	// innerText omits the content of collapsed elements
	visible := do(t, tab, chromedp.Evaluate[string](`document.querySelector(".findings").innerText`))
	if want := regexp.MustCompile(`Loglet \d_\d\s+\[.*N4\p{Zs}\(removed\).*\]`); !want.MatchString(visible) {
		t.Errorf("the findings show\n%s\nwant a nodeset that matches %s", visible, want)
	}
	if strings.Contains(visible, "Evidence") {
		t.Errorf("the findings show their evidence, want it collapsed:\n%s", visible)
	}
}

func TestPage_FindingsPrecedeRemediation(t *testing.T) {
	for name, want := range map[string][]string{
		"removed-node-1.7.12-4-tombstone": {"Findings", "Remediation"},
		"faults-1.8.1-9-n3-n5-dead":       {"Findings", "Remediation"},
	} {
		tab := open(t, pageOf(t, capture(t, name)))
		headings := do(t, tab, chromedp.Evaluate[[]string](`[...document.querySelectorAll("h2")].map(e => e.innerText.split(" ")[0])`))
		if got := slices.DeleteFunc(headings, func(h string) bool { return !slices.Contains(want, h) }); !slices.Equal(got, want) {
			t.Errorf("%s has the sections %q, want %q", name, got, want)
		}
	}
}

func TestHeadlines_FitTwoLinesOnDesktop(t *testing.T) {
	captures, err := filepath.Glob("../testing/testdata/health/*/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	if len(captures) < 100 {
		t.Fatalf("found %d captures, want at least 100", len(captures))
	}
	for i, archive := range captures {
		captures[i] = unpack(t, archive)
	}
	report, answer := filepath.Join(t.TempDir(), "report.html"), filepath.Join(t.TempDir(), "whatif.html")
	output(t, slices.Concat([]string{"check", "--output", report}, captures)...)
	output(t, "whatif", capture(t, "zone-aware-1.7.12-0-healthy"), "--without", "N1,N2,N3", "--output", answer)
	for file, want := range map[string]int{report: len(captures) + 1, answer: 1} {
		tab := open(t, file)
		do(t, tab, chromedp.EmulateViewport(desktopWidth, 800))
		headlines := do(t, tab, chromedp.Evaluate[[]struct {
			Text  string
			Lines int
		}](`[...document.querySelectorAll("h1")].map(e =>
			({text: e.textContent, lines: Math.round(e.offsetHeight / parseFloat(getComputedStyle(e).lineHeight))}))`))
		if len(headlines) != want {
			t.Errorf("%s has %d headlines, want %d", file, len(headlines), want)
		}
		for _, headline := range headlines {
			maxLines := 2
			if !strings.Contains(strings.TrimSpace(headline.Text), ". ") { // a sentence is never cut
				maxLines = 3
			}
			if headline.Lines < 1 || headline.Lines > maxLines {
				t.Errorf("the headline %q takes %d lines, want 1 to %d", headline.Text, headline.Lines, maxLines)
			}
		}
	}
}

// unexplainedMarks is a script that returns the marks of a page whose appearance matches no sample
// in a legend of the same section. It throws if the page has no marks.
const unexplainedMarks = `(() => {
	const appearance = e => {
		const style = getComputedStyle(e);
		if (e instanceof SVGElement) return [e.tagName, style.fill, style.stroke, style.strokeWidth, style.strokeDasharray].join();
		return [style.backgroundColor, style.borderStyle, style.borderStyle !== "none" && style.borderColor, style.transform].join();
	};
	const marks = [...document.querySelectorAll("tbody .mark, tbody .mark i, .tiles i, .chip, .lanes > svg > :is(rect, line)")];
	if (!marks.length) throw new Error("the page has no marks");
	const unexplained = marks.filter(mark =>
		![...mark.closest("section").querySelectorAll(".legend :is(.mark, i, rect, line)")].map(appearance).includes(appearance(mark)));
	// narrow columns show their state as a symbol
	for (const state of document.querySelectorAll("thead small")) {
		const symbol = /^"(.)"/.exec(getComputedStyle(state, "::after").content)?.[1];
		if (symbol && ![...document.querySelectorAll(".legend")].some(legend => legend.innerText.includes(symbol))) unexplained.push(state.parentNode);
	}
	return unexplained.map(e => e.outerHTML);
})()`

// timelineFaults lists the labels of a chart that overlap another or leave the screen, and the
// tables that must be scrolled.
const timelineFaults = `(() => {
	const labels = [...document.querySelectorAll('.lanes text')].filter(e => e.checkVisibility()).map(e => [e.textContent, e.getBoundingClientRect()]);
	const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top + 3 < b.bottom && b.top + 3 < a.bottom;
	const overlapping = labels.filter(([, a], i) => a.right > innerWidth || labels.some(([, b], k) => k < i && overlap(a, b)));
	const wide = [document.documentElement, document.querySelector('.table')].filter(e => e?.scrollWidth > e?.clientWidth);
	return [...overlapping.map(([text]) => 'label ' + text), ...wide.map(e => 'width of ' + e.tagName)];
})()`

func TestTimeline_FitsAPhone(t *testing.T) {
	for _, path := range []string{
		testdata + "history/many-incidents.tar.zst", testdata + "server-logs/incidents/outages-1.7.12/logs.tar.gz",
		examples + "history", examples + "incidents", examples + "server-logs.tar.gz",
	} {
		tab := open(t, pageFrom(t, "timeline", path))
		do(t, tab, chromedp.EmulateViewport(390, 800))
		if faults := do(t, tab, chromedp.Evaluate[[]string](timelineFaults)); len(faults) > 0 {
			t.Errorf("the timeline of %s has the faults %q, want nothing that overlaps or overflows", path, faults)
		}
	}
}

func TestLegend_ExplainsEveryMark(t *testing.T) {
	timeline := filepath.Join(t.TempDir(), "timeline.html")
	output(t, "timeline", "../testing/testdata/server-logs/incidents/outages-1.7.12/logs.tar.gz", "--output", timeline)
	history := filepath.Join(t.TempDir(), "history.html")
	output(t, "timeline", "../../snapshots/examples/history", "--output", history)
	for name, test := range map[string]struct{ file, click string }{
		"history":       {file: history},
		"outage":        {file: pageOf(t, capture(t, "faults-1.8.1-9-n3-n5-dead"))},
		"removed node":  {file: pageOf(t, capture(t, "removed-node-1.7.12-4-tombstone"))},
		"24 partitions": {pageOf(t, large(t, 7, 24)), `[data-node="N1"] button`},
		"60 partitions": {pageOf(t, large(t, 7, 60)), `.chip[data-node="N1"]`},
		"timeline":      {file: timeline},
	} {
		tab := open(t, test.file)
		assertExplained := func(when string) {
			if marks := do(t, tab, chromedp.Evaluate[[]string](unexplainedMarks)); len(marks) > 0 {
				t.Errorf("%s, %s: the legend does not explain %d marks, such as %s", name, when, len(marks), marks[0])
			}
		}
		for _, width := range []int64{400, desktopWidth} {
			do(t, tab, chromedp.EmulateViewport(width, 800))
			assertExplained("as captured")
		}
		if test.click != "" {
			do(t, tab, chromedp.Click(chromedp.CSS(test.click)))
			assertExplained("with a selected node")
			do(t, tab, chromedp.Evaluate[any](`document.querySelector('[data-column="1"]').dispatchEvent(new Event("mouseover", {bubbles: true}))`))
			assertExplained("with a highlighted partition")
		}
	}
}
