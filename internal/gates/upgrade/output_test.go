package upgrade_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

func TestUpgrade_MatchesSchema(t *testing.T) {
	schema := testoutput.LoadSchema(t, "upgrade.schema.json")
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		for _, request := range []upgrade.Request{
			{To: cluster.Release{Major: 1, Minor: 8, Patch: 1}, RollbackTo: cluster.Release{Major: 1, Minor: 5}},
			{RollbackTo: cluster.Release{Major: 1, Minor: 5}, From: cluster.Release{Major: 1, Minor: 5, Patch: 3}},
		} {
			report, err := upgrade.Evaluate("test", s, rules.All(), request)
			if err != nil {
				t.Fatal(err)
			}
			if err := report.Locate(); err != nil {
				t.Fatal(err)
			}
			var text bytes.Buffer
			if err := upgrade.Printable(report).WriteJSON(&text); err != nil {
				t.Fatal(err)
			}
			testoutput.AssertValidJSON(t, schema, text.Bytes())
		}
	})
}

// Control characters from a capture must not reach the terminal.
func TestUpgrade_SanitizesText(t *testing.T) {
	const evil = "x\\u001b[2J\\u202ey"
	s, _ := load.ReadFS("case", fstest.MapFS{
		"nodes_config.json": {Data: []byte(`{"version":1,"cluster_name":"` + evil + `","nodes":[[1,{"Node":{"name":"` +
			evil + `","current_generation":[1,1],"roles":["` + evil + `"],"binary_version":"1.6.2"}}]],"features":["` + evil + `"]}`)},
		"marker":   {Data: []byte(`{"cluster_name":"z` + evil + `","max_version":"1.6.2","current_version":"1.6.2"}`)},
		"a\x1b[2J": {Data: []byte("cluster-name = \"c\"\nrocksdb-max-background-jobs = 1\n")},
	}, "nodes_config.json", "marker", "a\x1b[2J")
	for name, request := range map[string]upgrade.Request{
		"upgrade":  {To: cluster.Release{Major: 1, Minor: 7, Patch: 12}},
		"rollback": {RollbackTo: cluster.Release{Major: 1, Minor: 5}},
	} {
		t.Run(name, func(t *testing.T) {
			report, err := upgrade.Evaluate("test", s, rules.All(), request)
			if err != nil {
				t.Fatal(err)
			}
			text := page.Options{}.Render(upgrade.Printable(report))
			if strings.ContainsAny(text, "\x1b\u202e") {
				t.Errorf("the report is %q, want no control characters", text)
			}
			if want := "NO-GO: "; !strings.HasPrefix(text, want) {
				t.Errorf("the report is %q, want it to begin with %q", text, want)
			}
		})
	}
}

// A command must stay on one line, however long, so that it can be copied.
func TestUpgrade_DoesNotWrapCommands(t *testing.T) {
	command := "restatectl snapshots create 0-3 --trim-log " + strings.Repeat("--again ", 20) + "."
	prose := strings.TrimSpace(strings.Repeat("Wait until each is back. ", 8))
	step := []actions.Step{{Do: message.Verbatim(prose), Command: message.Verbatim(command), Warning: message.Verbatim(prose)}}
	report := evaluateFile(t, "upgrades/healthy-1.7.12/capture.tar.gz")
	report.Steps = step
	report.Findings = []upgrade.Finding{{Class: upgrade.Warning, Finding: lint.Finding{Rule: "c", Title: "m", Steps: step}}}
	text := page.Options{}.Render(upgrade.Printable(report))
	if strings.Count(text, command+"\n") != 2 {
		t.Errorf("want the unbroken command twice in the report:\n%s", text)
	}
	for line := range strings.Lines(text) {
		if len(line) > 130 && !strings.Contains(line, command) {
			t.Errorf("the prose is not broken into lines: %s", line)
		}
	}
}

// evaluateFile evaluates an upgrade to 1.8.1 of the real capture at path.
func evaluateFile(t *testing.T, path string) *upgrade.Report {
	t.Helper()
	found, err := load.Find(testpath.Captures(path))
	if err != nil {
		t.Fatal(err)
	}
	capture, err := load.Read(found[0])
	if err != nil {
		t.Fatal(err)
	}
	report, err := upgrade.Evaluate("test", capture, rules.All(), upgrade.Request{
		To: cluster.Release{Major: 1, Minor: 8, Patch: 1}, UsedFeatures: []string{upgrade.NoDelayedCalls},
	})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestPrintable_BeginsWithProhibitionAt80Columns(t *testing.T) {
	const lastRule = "Do not start using scopes"
	for path, test := range map[string]struct {
		prohibition string
		maxLines    int
	}{
		"upgrades/rolling-from-1.7.12/exports":        {lastRule, 24},
		"upgrades/rolling-from-1.7.12/full.tar.gz":    {lastRule, 41},
		"upgrades/rolling-from-1.7.12/halfway.tar.gz": {lastRule, 43},
		"upgrades/rolling-from-1.7.12/wait.tar.gz":    {"Do not restart any node", 16},
		"exports/removed-node-1.7.12/4-tombstone":     {"Keep any old disk", 22},
	} {
		t.Run(path, func(t *testing.T) {
			text := page.Options{Width: 80}.Render(upgrade.Printable(evaluateFile(t, path)))
			lines := slices.Collect(strings.Lines(text))
			if len(lines) > test.maxLines {
				t.Errorf("the report has %d lines, want at most %d:\n%s", len(lines), test.maxLines, text)
			}
			if head := strings.Join(lines[:min(13, len(lines))], ""); !strings.Contains(head, test.prohibition) {
				t.Errorf("want %q in the first 13 lines:\n%s", test.prohibition, text)
			}
		})
	}
}

func TestPrintable_GoForOneNodeSaysEachThingOnce(t *testing.T) {
	report := evaluateFile(t, "replication/single-node-left-local-logs/capture.tar.gz")
	unwrapped := func(options page.Options) string {
		return strings.Join(strings.Fields(options.Render(upgrade.Printable(report))), " ")
	}
	const rollbackCommand = "restate-lint upgrade --rollback-to 1.7.14"
	text := unwrapped(page.Options{})
	for phrase, want := range map[string]int{
		"Downtime:": 1,
		"The cluster is unavailable while it restarts":  1,
		"Each partition is unavailable once":            1,
		"this step causes downtime":                     0,
		"Do not edit state":                             1,
		"from a backup can lose acknowledged writes":    1,
		"partitions need experimental-enable-vqueues =": 1,
		rollbackCommand:                                 0,
	} {
		if got := strings.Count(text, phrase); got != want {
			t.Errorf("the report has %q %d times, want %d:\n%s", phrase, got, want, text)
		}
	}
	if all := unwrapped(page.Options{ShowAll: true}); !strings.Contains(all, rollbackCommand) {
		t.Errorf("the full report lacks %q:\n%s", rollbackCommand, all)
	}
}
