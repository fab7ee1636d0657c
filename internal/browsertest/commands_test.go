package browsertest

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

const rolesDropped = testdata + "absent-members/roles-dropped-after-a-drain/after.tar.gz"

// forEachPage opens the page of each command that writes one, for failing captures with 4, 24 and 128
// partitions, on a phone. passes is true if the command exits with 0.
func forEachPage(t *testing.T, check func(t *testing.T, tab context.Context, passes bool)) {
	for size, path := range map[string]string{
		"4 partitions":   examples + "outage.tar.gz",
		"24 partitions":  testdata + "traffic/overloaded-machine.tar.gz",
		"128 partitions": testdata + "absent-members/every-fourth-log.tar.gz",
	} {
		for _, command := range []string{
			"check CAPTURE", "check CAPTURE HEALTHY", "diff CAPTURE HEALTHY", "diff HEALTHY CAPTURE", "timeline CAPTURE HEALTHY",
			"whatif --without N1 CAPTURE", "whatif --survey CAPTURE", "whatif --replication 3 CAPTURE",
			"removable N1 CAPTURE", "removable --survey CAPTURE", "upgrade --to 1.8.2 --uses no-delayed-calls CAPTURE",
		} {
			t.Run(size+"/"+command, func(t *testing.T) {
				file := filepath.Join(t.TempDir(), "page.html")
				line := strings.NewReplacer("CAPTURE", path, "HEALTHY", examples+"healthy.tar.gz").Replace(command)
				out, failure := exec.Command(program, append(strings.Fields(line), "--output", file)...).CombinedOutput()
				if _, err := os.Stat(file); err != nil {
					t.Fatalf("%s writes no page: %v\n%s", line, failure, out)
				}
				tab := open(t, file)
				do(t, tab, chromedp.EmulateViewport(390, 800))
				check(t, tab, failure == nil)
			})
		}
	}
}

// topFaults is a script that returns what is wrong with the headings and the first screen of a page
// that does not pass.
const topFaults = `(() => {
	const isGreen = e => { const [r, g, b] = getComputedStyle(e).color.match(/\d+/g).map(Number); return g > r + 30 && g > b + 30 };
	const faults = [...document.querySelectorAll("h1, h2, h3, :is(h1, h2, h3) *")].filter(isGreen).map(e => "a green heading: " + e.textContent);
	const first = document.querySelector(".first"), plan = document.querySelector(".plan:not(details .plan)");
	if (plan && !first) faults.push("no line with the first thing to do");
	if (first?.getBoundingClientRect().bottom > innerHeight) faults.push("the first thing to do below the first screen");
	if (plan && first && !document.querySelector(first.querySelector("a").hash).contains(plan)) faults.push("a link that misses the plan");
	return faults;
})()`

func TestPages_OfAllCommands(t *testing.T) {
	forEachPage(t, func(t *testing.T, tab context.Context, passes bool) {
		if passes && strings.Contains(t.Name(), "/4_partitions/") && !strings.Contains(t.Name(), "timeline") {
			t.Error("the run passes during an outage, so its headings are not checked")
		}
		if faults := do(t, tab, chromedp.Evaluate[[]string](topFaults)); !passes && len(faults) > 0 {
			t.Errorf("the run does not pass, and its page has %s", strings.Join(faults, ", and "))
		}
		if wide := do(t, tab, chromedp.Evaluate[[]string](overflows)); len(wide) > 0 {
			t.Errorf("on a screen of 390 pixels, %s", strings.Join(wide, ", and "))
		}
	})
}

func TestFirstTask_LeadsToProhibitionsChecksAndStep(t *testing.T) {
	tab := open(t, pageOf(t, rolesDropped))
	do(t, tab, chromedp.Click(chromedp.CSS(".first a")))
	assertText(t, tab, ":target", `(?s)^Meanwhile.*Keep the disks.*Before step 1.*Add log-server.*Warning`, "")
}

func TestMap_AgreesWithStepThatRestartsNode(t *testing.T) {
	tab := open(t, pageOf(t, rolesDropped))
	assertText(t, tab, ".map", `(?s)Do not stop N1, except in step 1: .*Do not stop N3 or N4: `, "")
	assertText(t, tab, `[data-node="N2"] .stop`, "only in step 1", "")
	assertText(t, tab, `[data-node="N3"] .stop`, "do not stop", "step")
	for node, except := range map[string]string{"N2": ", except in step 1", "N3": ""} {
		do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="`+node+`"] button`)))
		assertText(t, tab, ".summary", "Do not stop "+node+except+": ", "")
		do(t, tab, chromedp.Click(chromedp.CSS(".clear")))
	}
	do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N1"] button`)))
	do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N3"] button`)))
	assertText(t, tab, ".summary", "Do not stop N1, except in step 1: .*Do not stop N3: ", "")
}

func TestMap_ShowsWhatUnusableMembersHold(t *testing.T) {
	for _, test := range []struct {
		path, node, want string
		logs             int
	}{
		{rolesDropped, "N2", `no log-server role, but still in 2 log segments \(sealed\): 0_0, 1_0`, 2},
		{testdata + "lost-disks/two-marked-gone.tar.gz", "N4", `gone, but still in \d+ log segments`, 3},
		{rolesDropped, "N3", "in 2 open nodesets", 0},
	} {
		tab := open(t, pageOf(t, test.path))
		row := `[data-node="` + test.node + `"]`
		do(t, tab, chromedp.Click(chromedp.CSS(row+" button")))
		assertText(t, tab, ".detail", test.want, "0 open nodesets")
		if got := do(t, tab, chromedp.Evaluate[int](`document.querySelectorAll('`+row+` .needed').length`)); got != test.logs {
			t.Errorf("the map of %s marks %s in %d logs, want %d", test.path, test.node, got, test.logs)
		}
	}
}

func TestMap_ClickKeepsStatesOnCompactMap(t *testing.T) {
	directory := large(t, 7, 48)
	file := filepath.Join(directory, "sql-nodes.json")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.Replace(string(text), `"has_log_server_role":true`, `"has_log_server_role":false`, 1)
	if err := os.WriteFile(file, []byte(changed), 0o644); err != nil {
		t.Fatal(err)
	}
	tab := open(t, pageOf(t, directory))
	for _, clicked := range []string{"N3", "N1", "N5"} {
		do(t, tab, chromedp.Click(chromedp.CSS(`.chip[data-node="`+clicked+`"]`)))
		assertText(t, tab, `.chip[data-node="N1"]`, "no log server", "")
	}
}

func TestDiff_ShowsOmittedNodesets(t *testing.T) {
	tab := open(t, pageFrom(t, "diff", examples+"removed-node/before", examples+"removed-node/after"))
	assertText(t, tab, "main", "2 more nodesets.*full report", "")
	do(t, tab, chromedp.Click(chromedp.CSS(".full summary")))
	assertText(t, tab, ".full", `(?s)(loglet \d_\d.*){6}`, "more nodesets")
}
