package browsertest

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// The tests in this file compare a page with what the text report and the gates say.

const (
	testdata = "../testing/testdata/"
	examples = "../../snapshots/examples/"
)

func TestFindings_CutListSaysSo(t *testing.T) {
	tab := open(t, pageOf(t, testdata+"absent-members/every-fourth-log.tar.gz"))
	do(t, tab, chromedp.Click(chromedp.CSS(".problem summary")))
	text := textOf(t, tab, ".problem-body")
	if listed := len(regexp.MustCompile(`(?m)^Log \d+, segment`).FindAllString(text, -1)); listed != 12 {
		t.Errorf("the finding lists %d of its 32 segments, want 12", listed)
	}
	assertText(t, tab, ".problem-body", "and 20 more segments", "")
}

func TestMap_SelectionKeepsWarning(t *testing.T) {
	for path, want := range map[string]string{
		examples + "removed-node/after":               "Do not stop N1: data is at risk.",
		examples + "removed-node/before":              "Stopping N1 may not be safe: the capture lacks live state.",
		examples + "outage.tar.gz":                    "Do not stop N1: the cluster already has an outage.",
		capture(t, "removed-node-1.7.12-4-tombstone"): "Do not stop N1: data is at risk.",
	} {
		tab := open(t, pageOf(t, path))
		do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N1"] button`)))
		assertText(t, tab, ".summary", want, "all partitions stay available")
		assertText(t, tab, ".stop-warning", strings.Replace(want, "N1", "any node", 1), "")
	}
}

func TestMap_UnknownIsNotZero(t *testing.T) {
	tab := open(t, pageOf(t, testdata+"absent-members/every-fourth-log.tar.gz"))
	assertText(t, tab, `[data-node="N2"] .impact`, "unknown", "0")
	do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N5"]`)))
	assertText(t, tab, `[data-node="N3"] .impact`, "", "^0")
}

func TestMap_OffersNoRestartOfLostDisk(t *testing.T) {
	for path, node := range map[string]string{
		"lost-disks/two-marked-gone.tar.gz":   `[data-node="N4"]`,
		"reports/lost-disk-and-outage.tar.gz": `[data-node="N2"]`,
	} {
		tab := open(t, pageOf(t, testdata+path))
		assertText(t, tab, node, "gone|data loss", "restart")
		do(t, tab, chromedp.Click(chromedp.CSS(node+" button")))
		assertText(t, tab, ".summary", "", "restart")
	}
}

func TestFindings_FilterByID(t *testing.T) {
	tab := open(t, pageOf(t, examples+"unsafe-start.tar.gz"))
	for query, want := range map[string]string{
		"1_2": "N4 was removed", "loglet 1_2": "N4 was removed", "log 2": "N4 was removed", "partition 2": "N2 is down",
		"log 9": "No finding matches", "1_22": "No finding matches", "n44": "No finding matches",
	} {
		do(t, tab, chromedp.Evaluate[any](`{ const input = document.querySelector(".filter input");
			input.value = "`+query+`"; input.dispatchEvent(new Event("input")) }`))
		if got := textOf(t, tab, ".findings"); !strings.Contains(got, want) {
			t.Errorf("the filter %q shows\n%s\nwant %q", query, got, want)
		}
	}
}

// The finding lists only 12 of its 32 segments. So short a page has no filter, so the test adds one.
func TestFindings_FilterFindsWhatIsNotListed(t *testing.T) {
	file := pageOf(t, testdata+"absent-members/every-fourth-log.tar.gz")
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	const section = `<section class="findings">`
	content = bytes.Replace(content, []byte(section), []byte(section+`<div class="filter"><input></div>`), 1)
	if err := os.WriteFile(file, content, 0o644); err != nil {
		t.Fatal(err)
	}
	tab := open(t, file)
	for query, want := range map[string]bool{"124_0": true, "log 124": true, "124_1": false, "log 123": false} {
		hidden := do(t, tab, chromedp.Evaluate[bool](`{ const input = document.querySelector(".filter input");
			input.value = "`+query+`"; input.dispatchEvent(new Event("input")); document.querySelector(".problem").hidden }`))
		if hidden == want {
			t.Errorf("the filter %q shows the finding: %t, want %t", query, !hidden, want)
		}
	}
}

func TestMap_UnknownNodesetsAreNotZero(t *testing.T) {
	directory := large(t, 3, 4)
	if err := os.Remove(filepath.Join(directory, "sql-logs.json")); err != nil {
		t.Fatal(err)
	}
	tab := open(t, pageOf(t, directory))
	do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N1"] button`)))
	assertText(t, tab, ".detail", "^N1", "0 open nodesets")
}

func TestMap_WarnsOfPairsThatWereNotSimulated(t *testing.T) {
	tab := open(t, pageOf(t, large(t, 150, 150)))
	do(t, tab, chromedp.Evaluate[any](`for (const id of ["N120", "N140"]) document.querySelector("[data-node=" + id + "]").click()`))
	assertText(t, tab, ".summary", "Do not stop N120 and N140 together before whatif allows it", "")
}

func TestFindings_ShowOnlyTheirOwnSteps(t *testing.T) {
	tab := open(t, pageOf(t, examples+"unsafe-start.tar.gz"))
	do(t, tab, chromedp.Evaluate[any](`document.querySelectorAll(".problem").forEach(e => { e.open = true })`))
	assertText(t, tab, ".can-wait", "Evidence", "original disks|Fix: step")
	assertText(t, tab, ".findings .problem-body", `(?s)All partitions are unavailable.*Fix: steps 1 and 3`, "Part of the cluster")
}

func TestMap_LeaderThatIsDownDiffersFromFollower(t *testing.T) {
	tab := open(t, pageOf(t, examples+"healthy.tar.gz"))
	do(t, tab, chromedp.Evaluate[any](`document.querySelector("tbody .leader").closest("tr").click()`))
	fill := func(selector string) string {
		return do(t, tab, chromedp.Evaluate[string](`getComputedStyle(document.querySelector("`+selector+`")).backgroundColor`))
	}
	if leader := fill("tbody .down .leader"); leader == fill(".legend .down i:not(.leader)") {
		t.Errorf("a leader and a follower that are down both have the colour %s", leader)
	}
}

func TestMap_HasTheBanOnStarts(t *testing.T) {
	tab := open(t, pageOf(t, examples+"unsafe-start.tar.gz"))
	assertText(t, tab, ".map", "Do not start or restart any node", "failure or restart")
	assertText(t, tab, `[data-node="N3"] .impact`, "^nothing more$", "")
}

func TestMap_NamesAllCriticalRegions(t *testing.T) {
	tab := open(t, pageOf(t, testdata+"restarts/two-regions/capture.tar.gz"))
	assertText(t, tab, ".summary", "region region1 or region2 would cause an outage", "")
}

func TestMap_SaysWhichSegmentsNeedAnAbsentNode(t *testing.T) {
	for _, config := range []string{"--no-config", "--config=" + examples + "restate-lint.yaml"} { // which suppresses the finding
		tab := open(t, pageFrom(t, "check", config, examples+"removed-node/after"))
		do(t, tab, chromedp.Click(chromedp.CSS(`[data-node="N4"] button`)))
		assertText(t, tab, ".detail", "N4 was removed, but 6 log segments .* need it: 0_0, 0_8, 1_0, ", "open nodesets")
		if got := do(t, tab, chromedp.Evaluate[int](`document.querySelectorAll("tbody .needed").length`)); got != 4 {
			t.Errorf("with %s, the map marks N4 in %d logs, want 4", config, got)
		}
	}
}

func TestFindings_ShowSuppressed(t *testing.T) {
	arguments := []string{"check", "--config", examples + "restate-lint.yaml", examples + "removed-node/after"}
	assertText(t, open(t, pageFrom(t, arguments...)), ".findings", "1 suppressed finding", "N4")
	tab := open(t, pageFrom(t, append(arguments, "--show-suppressed")...))
	assertText(t, tab, ".findings", `(?s)N4 was removed.*Suppressed by configuration: .*storage team.*Loglet 0_0`, "")
}

func TestFindings_AllShowsEverythingWithoutClick(t *testing.T) {
	tab := open(t, pageFrom(t, "check", "--all", examples+"removed-node/after"))
	assertText(t, tab, ".findings", `(?s)(Loglet \d_\d.*){6}Evidence`, "more nodeset")
	tab = open(t, pageFrom(t, "check", "--all", testdata+"absent-members/every-fourth-log.tar.gz"))
	assertText(t, tab, ".findings", "log 124, segment 0", "JSON")
}

func TestFindings_FilterPointsToMatchesThatCanWait(t *testing.T) {
	tab := open(t, pageOf(t, examples+"unsafe-start.tar.gz"))
	do(t, tab, chromedp.Click(chromedp.CSS(`.filter [data-severity="warning"]`)))
	assertText(t, tab, ".findings", `under "Can wait"`, "")
}

func TestPage_ShowsCommandsInHeadlineAsCode(t *testing.T) {
	tab := open(t, pageOf(t, testdata+"lost-evidence/status-timed-out.tar.gz"))
	assertText(t, tab, "header", "restatectl status", "`")
}
