// Package browsertest opens HTML reports in a real Chromium. It is a separate module, so that the
// program does not depend on a browser driver.
package browsertest

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"golang.org/x/tools/txtar"
)

var (
	program string
	browser context.Context
)

func TestMain(m *testing.M) {
	os.Exit(run(m))
}

func run(m *testing.M) int {
	chromium := ""
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "chrome"} {
		if path, err := exec.LookPath(name); err == nil && chromium == "" {
			chromium = path
		}
	}
	if chromium == "" {
		fmt.Println("skipping: Chromium is not on the PATH")
		return 0
	}
	directory, err := os.MkdirTemp("", "browsertest")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(directory)
	program = filepath.Join(directory, "restate-lint")
	if out, err := exec.Command("go", "build", "-C", "../..", "-o", program, ".").CombinedOutput(); err != nil {
		fmt.Printf("%s%v\n", out, err)
		return 1
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(chromium),
		chromedp.UserDataDir(filepath.Join(directory, "profile")),
		chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true), chromedp.StartTimeout(2*time.Minute))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox) // Chromium does not start as root without it
	}
	allocator, cancel := chromedp.NewExecAllocator(context.Background(), options...)
	defer cancel()
	browser, cancel = chromedp.NewContext(allocator)
	defer cancel()
	if err := chromedp.Do(browser); err != nil {
		fmt.Println(err)
		return 1
	}
	return m.Run()
}

// capture unpacks a test capture into a directory. replace holds pairs of old and new strings.
func capture(t *testing.T, name string, replace ...string) string {
	t.Helper()
	return unpack(t, "../testing/testdata/health/captures/"+name+".txtar", replace...)
}

// unpack is like capture, but takes the path of a txtar archive.
func unpack(t *testing.T, file string, replace ...string) string {
	t.Helper()
	archive, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	directory := t.TempDir()
	for _, file := range archive.Files {
		path := filepath.Join(directory, filepath.FromSlash(file.Name))
		text := strings.NewReplacer(replace...).Replace(string(file.Data))
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return directory
}

// output runs the program and returns its standard output. Most test clusters have findings (exit
// code 1), and some have a report that is incomplete (exit code 3 without an error message).
func output(t *testing.T, arguments ...string) []byte {
	t.Helper()
	command := exec.Command(program, arguments...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	switch code := command.ProcessState.ExitCode(); {
	case err == nil, code == 1:
	case code != 3:
		t.Fatalf("%v fails with %v, want the exit code 0, 1 or 3:\n%s", arguments, err, &stderr)
	case stderr.Len() > 0:
		t.Fatalf("%v exits with 3 and an error message, want none:\n%s", arguments, &stderr)
	}
	return out
}

// pageOf writes the HTML report of a capture and returns its path.
func pageOf(t *testing.T, directory string) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "report.html")
	output(t, "check", directory, "--format", "html="+file)
	return file
}

// open loads a report from disk. The test fails on any network request, exception or console
// message.
func open(t *testing.T, file string) context.Context {
	t.Helper()
	tab := newTab(t)
	err := chromedp.Listen(tab, func(event any) {
		switch event := event.(type) {
		case *network.EventRequestWillBeSent:
			if event.Request.URL != "file://"+file {
				t.Errorf("the page requests %s, want only %s", event.Request.URL, "file://"+file)
			}
		case *runtime.EventExceptionThrown:
			t.Errorf("the page throws %v, want no exception", event.ExceptionDetails)
		case *runtime.EventConsoleAPICalled:
			t.Errorf("the page calls console.%s, want no console message", event.Type)
		case *log.EventEntryAdded:
			t.Errorf("the browser logs %q, want no log entry", event.Entry.Text)
		case *page.EventJavascriptDialogOpening:
			t.Errorf("the page opens the dialog %q, want none", event.Message)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	call(t, tab, network.Enable, network.EnableParams{})
	call(t, tab, log.Enable, cdp.Empty{})
	do(t, tab, chromedp.Navigate("file://"+file))
	return tab
}

func newTab(t *testing.T) context.Context {
	tab, cancel := chromedp.NewContext(browser)
	t.Cleanup(cancel)
	tab, cancel = context.WithTimeout(tab, time.Minute)
	t.Cleanup(cancel)
	return tab
}

func do[T any](t *testing.T, tab context.Context, action chromedp.Action[T]) T {
	t.Helper()
	result, err := chromedp.Run(tab, action)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func call[P, R any](t *testing.T, tab context.Context, command cdp.Command[P, R], parameters P) {
	t.Helper()
	if _, err := chromedp.Call(tab, command, parameters); err != nil {
		t.Fatal(err)
	}
}

// large generates the SQL tables of a large cluster, and returns their directory.
func large(t *testing.T, nodes, partitions int) string {
	t.Helper()
	type row map[string]any
	tables := make(map[string][]row)
	add := func(table string, r row) { tables[table] = append(tables[table], r) }
	name := func(i int) string { return fmt.Sprintf("N%d", i%nodes+1) }
	for i := range nodes {
		add("nodes", row{
			"plain_node_id": name(i), "gen_node_id": name(i) + ":1", "state": "alive",
			"name": fmt.Sprintf("restate-%d", i), "address": fmt.Sprintf("http://10.0.0.%d:5122/", i),
			"location": fmt.Sprintf("eu.%c", 'a'+i%3), "has_admin_role": true, "has_worker_role": true,
			"has_metadata_server_role": i < 5, "has_log_server_role": true, "has_ingress_role": true,
			"storage_state": "read-write", "worker_state": "active",
			"metadata_server_state": map[bool]string{true: "member", false: "standby"}[i < 5], "binary_version": "1.8.1",
		})
	}
	for i := range partitions {
		width := math.MaxUint64 / uint64(partitions)
		end := width*uint64(i+1) - 1
		if i == partitions-1 {
			end = math.MaxUint64
		}
		leader, other := name(i), name(i+1)
		nodeset := []string{leader, other}
		if i%10 > 0 { // every tenth log has no redundancy
			nodeset = append(nodeset, name(i+3))
		}
		add("partitions", row{
			"partition_id": i, "start_key": width * uint64(i), "end_key": end, "log_id": i,
			"leader_plain_node_id": leader, "leader_gen_node_id": leader + ":1",
			"leader_epoch": "e1", "v_current": 1, "current_replica_set": leader + "," + other, "partition_table_version": 1,
		})
		add("logs", row{
			"log_id": i, "segment_index": 0, "base_lsn": 1, "kind": "replicated", "loglet_id": fmt.Sprintf("%d_0", i),
			"sequencer":   leader + ":1",
			"replication": "{node: 2}", "nodeset": "[" + strings.Join(nodeset, ", ") + "]", "logs_metadata_version": 1,
		})
	}
	directory := t.TempDir()
	for table, rows := range tables {
		text, err := json.Marshal(rows)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(directory, "sql-"+table+".json"), text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return directory
}

// Clicking a node, two nodes or a zone must show the same result as whatif.
func TestMap_SimulationAgreesWithWhatIf(t *testing.T) {
	captures := map[string]string{"large": large(t, 7, 60)}
	for _, name := range []string{"faults-1.8.1-0-healthy", "faults-1.8.1-1-n2-killed", "zone-aware-1.7.12-0-healthy",
		"impossible-replication-1.7.12-1-after-config-set"} {
		captures[name] = capture(t, name)
	}
	for name, directory := range captures {
		t.Run(name, func(t *testing.T) {
			tab := open(t, pageOf(t, directory))
			losses := do(t, tab, chromedp.Evaluate[[]string](
				`[...document.querySelectorAll("[data-node]:not(.down),[data-domain]")]
					.map(e => e.dataset.node || e.dataset.domain)`))
			nodes := slices.DeleteFunc(slices.Clone(losses), func(loss string) bool { return strings.Contains(loss, ":") })
			if len(nodes) < 2 {
				t.Fatalf("the page has the running nodes %v, want at least 2", nodes)
			}
			for _, loss := range append(losses, nodes[0]+","+nodes[1], nodes[1]+","+nodes[len(nodes)-1]) {
				var answer struct {
					Answer string
					After  struct {
						Metadata   struct{ State string }
						Partitions struct{ Unavailable []int }
					}
				}
				report := output(t, "whatif", directory, "--without", loss, "--format", "json")
				if err := json.Unmarshal(report, &answer); err != nil {
					t.Fatal(err)
				}
				for part := range strings.SplitSeq(loss, ",") {
					const control = `tr[data-node="?"] button, .chip[data-node="?"], [data-domain="?"]`
					do(t, tab, chromedp.Click(chromedp.CSS(strings.ReplaceAll(control, "?", part))))
				}
				sentence := do(t, tab, chromedp.Text(chromedp.CSS(".summary span")))
				unavailable := do(t, tab, chromedp.Evaluate[[]int](
					`[...document.querySelectorAll("th.unavailable:not(.metadata), .tiles .unavailable")]
						.map(e => +e.dataset.column)`))
				hasQuorum := do(t, tab, chromedp.Evaluate[bool](`!document.querySelector("th.metadata.unavailable")`))
				do(t, tab, chromedp.Click(chromedp.CSS(".clear")))
				if want := answer.After.Partitions.Unavailable; !slices.Equal(unavailable, want) {
					t.Errorf("without %s, the page shows the unavailable partitions %v, want %v", loss, unavailable, want)
				}
				if want := answer.After.Metadata.State != "unavailable"; hasQuorum != want {
					t.Errorf("without %s, the page shows a metadata quorum: %t, want %t", loss, hasQuorum, want)
				}
				first, _, _ := strings.Cut(strings.Replace(loss, ":", " ", 1), ",")
				opening := map[string]string{"yes": "If ", "no": "Do not stop ", "wait": "Do not stop ", "unknown": "Stopping "}
				if want := opening[answer.Answer]; !strings.HasPrefix(sentence, want) || !strings.Contains(sentence, "If "+first) {
					t.Errorf("without %s, whatif answers %s, but the page shows %q", loss, answer.Answer, sentence)
				}
			}
		})
	}
}

// The largest report must be small enough to attach to a chat, and render quickly.
func TestPage_LargeReportRendersQuickly(t *testing.T) {
	file, small := pageOf(t, large(t, 100, 512)), pageOf(t, large(t, 3, 4))
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	if info.Size() > 500_000 {
		t.Errorf("the large page has %d bytes, want at most 500,000", info.Size())
	}
	const firstPaint = `new Promise(done =>
		new PerformanceObserver(list => done(list.getEntries()[0].startTime)).observe({type: "paint", buffered: true}))`
	took := func(file string) float64 { // milliseconds to first paint
		return do(t, open(t, file), chromedp.Evaluate[float64](firstPaint, chromedp.EvalAwaitPromise))
	}
	least, leastSmall := math.Inf(1), math.Inf(1)
	for range 3 { // the machine may be busy
		least, leastSmall = min(least, took(file)), min(leastSmall, took(small))
	}
	t.Logf("shown after %.0f ms, a small page after %.0f", least, leastSmall)
	if least > 5*leastSmall {
		t.Errorf("the large page takes %.0f ms, want at most 5 times the %.0f ms of a small page", least, leastSmall)
	}
}

func TestMap_WorksWithKeyboard(t *testing.T) {
	tab := open(t, pageOf(t, capture(t, "zone-aware-1.7.12-0-healthy")))
	assertShown := func(want string) {
		t.Helper()
		if got := do(t, tab, chromedp.Evaluate[string](`document.querySelector(".summary span").textContent + " " + document.querySelector(".detail").textContent`)); !strings.Contains(got, want) {
			t.Errorf("the page shows %q, not %q", got, want)
		}
	}
	at := ""
	for presses := 0; at != "N1" && presses < 30; presses++ {
		do(t, tab, chromedp.KeyEvent(kb.Tab))
		at = do(t, tab, chromedp.Evaluate[string](`document.activeElement.closest("[data-node]")?.dataset.node || ""`))
	}
	assertShown("N1 (n1) · Restate 1.7.12")
	do(t, tab, chromedp.KeyEvent(kb.Enter))
	assertShown("If N1 fails, all partitions stay available.")
	do(t, tab, chromedp.KeyEvent(kb.ArrowDown+kb.Enter))
	assertShown("If N1 and N2 fail, ")
	do(t, tab, chromedp.KeyEvent(kb.Escape))
	assertShown("Losing the whole zone eu.a")
	do(t, tab, chromedp.Focus(chromedp.CSS(`th[data-column="1"] button`)))
	assertShown("Partition 1: leader N5")

	tab = open(t, pageOf(t, large(t, 7, 60)))
	do(t, tab, chromedp.SendKeys(chromedp.CSS(".map input"), "41"))
	assertShown("Partition 41: leader N7")
}

func TestPage_FitsPhonesAndPaper(t *testing.T) {
	for name, directory := range map[string]string{
		"4 partitions":  capture(t, "faults-1.8.1-9-n3-n5-dead"),
		"24 partitions": large(t, 7, 24),
		"60 partitions": large(t, 7, 60),
	} {
		t.Run(name, func(t *testing.T) {
			tab := open(t, pageOf(t, directory))
			for _, media := range []string{"screen", "print"} {
				width := map[string]int64{"screen": 320, "print": 720}[media]
				do(t, tab, chromedp.EmulateViewport(width, 800))
				call(t, tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: media})
				if needs := do(t, tab, chromedp.Evaluate[int64]("document.documentElement.scrollWidth")); needs > width {
					t.Errorf("the page is %d pixels wide in the medium %s, want at most %d", needs, media, width)
				}
			}
		})
	}
}

func TestFindings_Filter(t *testing.T) {
	directory := large(t, 7, 60)
	file := filepath.Join(directory, "sql-nodes.json")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	changed := strings.NewReplacer(`"has_ingress_role":true`, `"has_ingress_role":false`, "10.0.0.3:", "10.0.0.4:").
		Replace(string(text))
	changed = strings.Replace(strings.Replace(changed, `"alive"`, `"dead"`, 1), `"1.8.1"`, `"1.7.2"`, 1)
	if err := os.WriteFile(file, []byte(changed), 0o644); err != nil {
		t.Fatal(err)
	}
	tab := open(t, pageOf(t, directory))
	shown := func() []string {
		return do(t, tab, chromedp.Evaluate[[]string](
			`[...document.querySelectorAll(".problem:not([hidden]) .title b")].map(e => e.textContent)`))
	}
	if all := shown(); len(all) < 4 {
		t.Fatalf("without a filter, the page shows %q, want at least 4 findings", all)
	}
	do(t, tab, chromedp.SendKeys(chromedp.CSS(".filter input"), "n5 address"))
	found := shown()
	if len(found) != 1 {
		t.Fatalf("the search for \"n5 address\" shows %q, want 1 finding", found)
	}
	if want := "have the same address"; !strings.Contains(found[0], want) {
		t.Errorf("the search for \"n5 address\" shows %q, want it to contain %q", found[0], want)
	}
	do(t, tab, chromedp.SendKeys(chromedp.CSS(".filter input"), strings.Repeat(kb.Backspace, 10)))
	do(t, tab, chromedp.Click(chromedp.CSS(`.filter [data-severity="error"]`)))
	if got := shown(); len(got) != 3 {
		t.Errorf("the filter for errors shows %q, want 3 findings", got)
	}
}

func TestCopyButtons(t *testing.T) {
	tab := open(t, pageOf(t, capture(t, "removed-node-1.7.12-4-tombstone")))
	do(t, tab, chromedp.Evaluate[any](`navigator.clipboard.writeText = async text => { document.title = text }; 0`))
	do(t, tab, chromedp.Click(chromedp.CSS(".remediation .copy")))
	if got, want := do(t, tab, chromedp.Title()), "export RESTATECTL_ADDRESS=http://"; !strings.HasPrefix(got, want) {
		t.Errorf("the button of the first step copies %q, want the prefix %q", got, want)
	}
	do(t, tab, chromedp.Click(chromedp.CSS(".subtitle .copy")))
	if got, want := do(t, tab, chromedp.Title()), "1 ERROR: nodesets reference N4"; !strings.Contains(got, want) {
		t.Errorf("the button of the subtitle copies %q, want it to contain %q", got, want)
	}
}

// Every control and image needs an accessible name.
func TestPage_HasAccessibleNames(t *testing.T) {
	for want, directory := range map[string]string{
		"nodeset member, leader": capture(t, "faults-1.8.1-9-n3-n5-dead"),
		"60 partitions":          large(t, 7, 60),
	} {
		t.Run(want, func(t *testing.T) {
			tab := open(t, pageOf(t, directory))
			tree, err := chromedp.Call(tab, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{})
			if err != nil {
				t.Fatal(err)
			}
			var all []string
			for _, node := range tree.Nodes {
				if node.Ignored || node.Role == nil || node.Name == nil {
					continue
				}
				role, name := string(node.Role.Value), string(node.Name.Value)
				if all = append(all, name); len(name) < 3 &&
					slices.Contains([]string{`"button"`, `"image"`, `"textbox"`, `"searchbox"`, `"spinbutton"`, `"link"`,
						`"DisclosureTriangle"`}, role) {
					t.Errorf("an element with the role %s has no accessible name", role)
				}
			}
			if !strings.Contains(strings.Join(all, "\n"), want) {
				t.Errorf("the page has the accessible names %q, want one with %q", all, want)
			}
		})
	}
}

func TestPage_WorksWithoutScript(t *testing.T) {
	tab := newTab(t)
	file := pageOf(t, capture(t, "faults-1.8.1-9-n3-n5-dead"))
	call(t, tab, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	do(t, tab, chromedp.Navigate("file://"+file))
	call(t, tab, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{})
	do(t, tab, chromedp.Click(chromedp.CSS("summary")))
	text := do(t, tab, chromedp.Evaluate[string]("document.body.innerText"))
	for _, want := range []string{"Outage", "Start N3", "a restart restores partitions 0 and 1", "Evidence"} {
		if !strings.Contains(text, want) {
			t.Errorf("without scripts, the page lacks %q:\n%s", want, text)
		}
	}
	for _, idle := range []string{"Copy", "Select a node"} {
		if strings.Contains(text, idle) {
			t.Errorf("without scripts, the page shows %q, want no control that needs a script", idle)
		}
	}
}

func TestPage_PrintsAllSections(t *testing.T) {
	tab := open(t, pageOf(t, capture(t, "faults-1.8.1-9-n3-n5-dead")))
	printed := do(t, tab, chromedp.PrintToPDF())
	call(t, tab, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	text := do(t, tab, chromedp.Evaluate[string]("document.body.innerText"))
	for _, want := range []string{"Outage", "Remediation", "Start N3", "Evidence"} {
		if !strings.Contains(text, want) {
			t.Errorf("the printed page lacks %q:\n%s", want, text)
		}
	}
	if len(printed) < 20_000 { // a blank page has about 1,000 bytes
		t.Errorf("the printed page has %d bytes, want at least 20,000", len(printed))
	}
}

func TestPage_EscapesHostileNames(t *testing.T) {
	name := `<img src=x onerror=alert(1)>"'</script><script>alert(2)</script>`
	quoted, err := json.Marshal(name)
	if err != nil {
		t.Fatal(err)
	}
	tab := open(t, pageOf(t, capture(t, "faults-1.8.1-0-healthy", `"n2"`, string(quoted), `cap-faults-1-8-1`,
		`</title><script>alert(3)</script>`,
		"http://127.0.0.1:30220/", "http://<svg onload=alert(4)>/")))
	do(t, tab, chromedp.Click(chromedp.CSS(`tr[data-node="N2"] button`)))
	if got := do(t, tab, chromedp.Evaluate[int](`document.querySelectorAll("img,svg").length`)); got != 0 {
		t.Errorf("the page has %d images, want none: a name became markup", got)
	}
	if got := do(t, tab, chromedp.Evaluate[int](`document.scripts.length`)); got != 2 {
		t.Errorf("the page has %d scripts, want only its own 2", got)
	}
	if !do(t, tab, chromedp.Evaluate[bool](`document.body.innerText.includes("onerror=alert(1)>")`)) {
		t.Error("the page does not show the name")
	}
}

// TestPictures writes screenshots into the directory that PICTURES names, for manual review.
// CAPTURES overrides the default captures.
func TestPictures(t *testing.T) {
	to := os.Getenv("PICTURES")
	if to == "" {
		t.Skip("PICTURES is not set")
	}
	captures := strings.Fields(os.Getenv("CAPTURES"))
	for _, name := range []string{"faults-1.8.1-9-n3-n5-dead", "faults-1.8.1-0-healthy", "removed-node-1.7.12-4-tombstone"} {
		if os.Getenv("CAPTURES") == "" {
			captures = append(captures, capture(t, name))
		}
	}
	for i, directory := range captures {
		tab := open(t, pageOf(t, directory))
		for _, width := range []int64{1400, 400} {
			for _, scheme := range []string{"light", "dark"} {
				do(t, tab, chromedp.EmulateViewport(width, 900))
				call(t, tab, emulation.SetEmulatedMedia,
					emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}})
				picture := do(t, tab, chromedp.FullScreenshot(100))
				if err := os.WriteFile(filepath.Join(to, fmt.Sprintf("%d-%d-%s.png", i, width, scheme)), picture, 0o644); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
