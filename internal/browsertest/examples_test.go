package browsertest

import (
	"io/fs"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// The tests in this file apply to the pages of all examples.

// exampleCaptures returns the path of each capture among the examples.
func exampleCaptures(t *testing.T) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(examples, func(path string, _ fs.DirEntry, err error) error {
		isServerLog := strings.HasSuffix(path, "server-logs.tar.gz") || strings.HasSuffix(path, "restore.tar.gz")
		if filepath.Base(path) == "nodes_config.json" {
			paths = append(paths, filepath.Dir(path))
		} else if strings.HasSuffix(path, ".tar.gz") && !isServerLog {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil || len(paths) < 20 {
		t.Fatalf("found %d examples, want at least 20: %v", len(paths), err)
	}
	return append(paths, examples+"pasted/issue-3081.txt", examples+"compose/docker-compose.yml")
}

// lostMarks is a script that selects each node, each pair of nodes and each failure domain of a map.
// It returns the marks of risk that a simulated failure removes, hides or recolours. A mark may give
// way to "unavailable", which is worse.
const lostMarks = `(() => {
	const all = selector => [...document.querySelectorAll(".map " + selector)];
	const look = e => {
		const style = getComputedStyle(e), state = e.querySelector(":scope > small");
		const colours = e.matches(".tiles i") ? style.backgroundColor : e.matches(".needed") ? style.borderColor :
			state && e.matches("th") ? getComputedStyle(state, "::after").color : style.color;
		return [colours, e.checkVisibility({visibilityProperty: true}), !!e.textContent].join();
	};
	const marks = all(":is([data-column]:is(.no-redundancy, .unavailable, .unknown), .red, .stop, .stop-warning, .needed, .down .impact)")
		.filter(e => !e.matches(".down .impact") || /referenced/.test(e.textContent)).map(e => ({e, before: look(e), classes: [...e.classList]}));
	const states = all("em").filter(e => e.textContent).map(e => ({e, text: e.textContent}));
	const nodes = all("[data-node]:not(.down)").slice(0, 8), lost = new Set();
	const selections = [...all("[data-node]:not(.down), .map [data-domain]").map(e => [e]), ...nodes.flatMap((a, i) => nodes.slice(i + 1).map(b => [a, b]))];
	for (const selection of selections) {
		selection.forEach(e => e.click());
		const name = selection.map(e => e.dataset.node ?? e.dataset.domain).join("+");
		for (const {e, before, classes} of marks) {
			const isKept = classes.every(c => e.classList.contains(c)) && (look(e) === before || e.closest(".chip.selected"));
			if (!isKept && !e.matches(".unavailable")) lost.add(name + " removes " + e.tagName + "." + classes.join("."));
			if (classes.includes("unavailable") && !e.matches(".unavailable")) lost.add(name + " ends an outage");
		}
		for (const {e, text} of states) if (!e.textContent.includes(text)) lost.add(name + " removes the state " + text);
		document.querySelector(".clear").click();
	}
	return [...lost];
})()`

func TestMap_FailureRemovesNoMarkOfRisk(t *testing.T) {
	for _, path := range append(exampleCaptures(t),
		testdata+"absent-members/every-fourth-log.tar.gz", testdata+"restarts/two-regions/capture.tar.gz", large(t, 7, 60),
	) {
		t.Run(filepath.Base(path), func(t *testing.T) {
			if lost := do(t, open(t, pageOf(t, path)), chromedp.Evaluate[[]string](lostMarks)); len(lost) > 0 {
				t.Errorf("selecting %s", strings.Join(lost, ", "))
			}
		})
	}
}

// overflows is a script that opens all details of a page, and returns what is wider than its place.
const overflows = `(() => {
	document.querySelectorAll("details").forEach(e => { e.open = true });
	document.body.style.fontFamily = '"DejaVu Sans", Verdana, sans-serif'; // the widest common fallbacks
	return [document.documentElement, ...document.querySelectorAll(".table")].filter(e => e.scrollWidth > e.clientWidth)
		.map(e => e.tagName + " is " + e.scrollWidth + " pixels wide");
})()`

func TestPage_EveryExampleFitsAPhone(t *testing.T) {
	commands := [][]string{
		{"check", examples + "..."}, {"check", "--all", "--fail-on=note", examples + "history/..."},
		{"diff", "--all", examples + "removed-node/before", examples + "removed-node/after"},
		{"diff", examples + "healthy.tar.gz", examples + "outage.tar.gz"},
		{"timeline", "--all", examples + "incidents"}, {"timeline", examples + "history"},
		{"timeline", examples + "server-logs.tar.gz"}, {"timeline", examples + "restore.tar.gz"},
	}
	for _, path := range exampleCaptures(t) {
		commands = append(commands, []string{"check", path})
	}
	for _, name := range []string{"healthy.tar.gz", "unsafe-start.tar.gz", "removed-node/before", "removed-node/after"} {
		for _, gate := range []string{
			"whatif --survey", "whatif --without N1", "whatif --replication 3", "removable --survey", "removable N1",
			"upgrade --to 1.8.2 --uses no-delayed-calls",
		} {
			commands = append(commands, append(strings.Fields(gate), examples+name))
		}
	}
	for _, command := range commands {
		t.Run(strings.ReplaceAll(strings.Join(command, " "), examples, ""), func(t *testing.T) {
			tab := open(t, pageFrom(t, command...))
			do(t, tab, chromedp.EmulateViewport(390, 800))
			if wide := do(t, tab, chromedp.Evaluate[[]string](overflows)); len(wide) > 0 {
				t.Errorf("on a screen of 390 pixels, %s", strings.Join(wide, ", and "))
			}
		})
	}
}
