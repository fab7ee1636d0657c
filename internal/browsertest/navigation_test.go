package browsertest

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"github.com/chromedp/chromedp"
)

// pageFrom runs the program, and returns the path of the page that it wrote.
func pageFrom(t *testing.T, arguments ...string) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "page.html")
	output(t, append(arguments, "--output", file)...)
	return file
}

// textOf returns the visible text of the first element that matches selector.
func textOf(t *testing.T, tab context.Context, selector string) string {
	t.Helper()
	return do(t, tab, chromedp.Evaluate[string]("document.querySelector(`"+selector+"`).innerText"))
}

// assertText checks that the result of textOf matches the pattern want, and not the pattern never,
// which may be empty.
func assertText(t *testing.T, tab context.Context, selector, want, never string) {
	t.Helper()
	text := textOf(t, tab, selector)
	if !regexp.MustCompile(want).MatchString(text) || never != "" && regexp.MustCompile(never).MatchString(text) {
		t.Errorf("%s shows\n%s\nwant %q, and not %q", selector, text, want, never)
	}
}

// reloadAt loads the page anew with the given fragment, which is a JavaScript expression.
func reloadAt(t *testing.T, tab context.Context, fragment string) {
	t.Helper()
	do(t, tab, chromedp.Evaluate[any](`history.replaceState(null, "", `+fragment+`)`))
	do(t, tab, chromedp.Reload())
}

func TestFleet_SelectionStaysWithItsCapture(t *testing.T) {
	tab := open(t, pageFrom(t, "check", examples+"outage.tar.gz", examples+"healthy.tar.gz"))
	do(t, tab, chromedp.Click(chromedp.CSS(`article:last-of-type [data-node="N1"] button`)))
	reloadAt(t, tab, "location.hash")
	selected := do(t, tab, chromedp.Evaluate[[]string](`[...document.querySelectorAll("[data-node].selected")]
		.map(e => e.closest("article").querySelector(".name").textContent + " " + e.dataset.node)`))
	if want := []string{"healthy.tar.gz N1"}; !slices.Equal(selected, want) {
		t.Errorf("after a reload, the selection is %q, want %q", selected, want)
	}
	do(t, tab, chromedp.Click(chromedp.CSS(".back")))
	if top := do(t, tab, chromedp.Evaluate[float64](`document.querySelector("nav").getBoundingClientRect().top`)); top < -1 {
		t.Errorf("after the link back, the table is %.0f pixels above the screen", -top)
	}
}

func TestFleet_LabelsCellsOnPhone(t *testing.T) {
	for _, path := range []string{examples + "history/...", examples + "incidents/..."} {
		tab := open(t, pageFrom(t, "check", path))
		do(t, tab, chromedp.EmulateViewport(390, 800))
		cells := do(t, tab, chromedp.Evaluate[[]struct{ Column, Label string }](`[...document.querySelectorAll("nav td")]
			.map(e => ({label: getComputedStyle(e, "::before").content,
				column: document.querySelectorAll("nav th")[e.cellIndex].textContent.toLowerCase()}))
			.filter(cell => cell.label !== "none")`))
		if len(cells) == 0 {
			t.Errorf("%s: no cell has a label", path)
		}
		for _, cell := range cells {
			if want := `"` + cell.Column + `: "`; cell.Label != want {
				t.Errorf("%s: a cell has the label %s, want %s", path, cell.Label, want)
			}
		}
	}
}

func TestPage_IgnoresOddFragments(t *testing.T) {
	tab := open(t, pageOf(t, examples+"outage.tar.gz"))
	for _, fragment := range []string{"#100%", "#without=N2,N1,N9", "#without=%", "#zone:"} {
		reloadAt(t, tab, `"`+fragment+`"`)
		do(t, tab, chromedp.Evaluate[any](`navigator.clipboard.writeText = async () => {}; 0`))
		do(t, tab, chromedp.Click(chromedp.CSS(".subtitle .copy")))
		assertText(t, tab, ".subtitle .copy", "Copied", "")
	}
}

func TestCopyButtons_SelectTextWithoutClipboard(t *testing.T) {
	tab := open(t, pageOf(t, examples+"outage.tar.gz"))
	do(t, tab, chromedp.Evaluate[any](`Object.defineProperty(navigator, "clipboard", {value: undefined}); 0`))
	do(t, tab, chromedp.Click(chromedp.CSS(".subtitle .copy")))
	if got := do(t, tab, chromedp.Evaluate[string](`String(getSelection())`)); !regexp.MustCompile("OUTAGE").MatchString(got) {
		t.Errorf("the selection is %q, want the text report", got)
	}
}

func TestAnswer_NeedsNoTerminal(t *testing.T) {
	tab := open(t, pageFrom(t, "upgrade", examples+"healthy.tar.gz", "--to", "1.8.1", "--uses", "no-delayed-calls"))
	assertText(t, tab, "main", "The full report", "--all")
	do(t, tab, chromedp.Click(chromedp.CSS(".full summary")))
	assertText(t, tab, ".full", "Script for the restarts", "")
	assertText(t, tab, ".full", `--rollback-to .*\s+Copy`, "")
}

func TestCommands_KeepFlagsWholeOnPhone(t *testing.T) {
	tab := open(t, pageOf(t, capture(t, "removed-node-1.7.12-4-tombstone")))
	do(t, tab, chromedp.EmulateViewport(390, 800))
	assertText(t, tab, ".remediation", `Run:\s+export RESTATECTL_ADDRESS`, `Check:\s+export`)
	lines := do(t, tab, chromedp.Evaluate[[]int](`[...document.querySelectorAll(".command code span")]
		.filter(e => e.textContent.startsWith("--")).map(e => Math.round(e.offsetHeight / parseFloat(getComputedStyle(e).lineHeight)))`))
	if len(lines) == 0 || slices.Max(lines) > 1 {
		t.Errorf("the flags take %v lines, want one each", lines)
	}
}
