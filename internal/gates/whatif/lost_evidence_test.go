package whatif_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/health/sim"
	"restate-lint/analyze/lint"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// For each real capture, this test loses one piece of evidence at a time: see withEachLoss. Any
// answer may become unknown, but none may turn into its opposite.
func TestLostEvidence_NeverReversesAnAnswer(t *testing.T) {
	paths := realCapturePaths(t)
	if len(paths) < 150 {
		t.Fatalf("found %d captures, want at least 150", len(paths))
	}
	paths = append(paths, testcapture.ExtractAsTxtar(t, testpath.Captures("maintenance/captures.tar.zst"))...)
	for i, file := range paths {
		if !sweep.Takes(i, 10) {
			continue
		}
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txtar"), func(t *testing.T) {
			t.Parallel()
			capture := readRecordedCapture(t, file)
			checkNoLossReverses(t, capture)
			if i%3 == 0 {
				capture.manifest = nil
				checkNoLossReverses(t, capture)
			}
		})
	}
}

func checkNoLossReverses(t *testing.T, capture recordedCapture) {
	s := capture.load(t)
	whole := answersFor(s)
	for name, damaged := range capture.withEachLoss(t, whole.status) {
		partial := answersFor(damaged.load(t))
		if whole.status.FaultTolerance == health.ToleratesAnyNode && partial.status.FaultTolerance == health.ToleratesNone {
			t.Errorf("%s (manifest: %t): the cluster seems to tolerate no failure", name, capture.manifest != nil)
		}
		for _, reversal := range whole.reversalsIn(partial) {
			t.Errorf("%s (manifest: %t): %s", name, capture.manifest != nil, reversal)
		}
	}
}

// A loss that no error records must withhold the all-clear just as a failed request does.
func TestLostEvidence_WithoutAnError(t *testing.T) {
	for _, hasManifest := range []bool{true, false} {
		capture := readRecordedCapture(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
		if !hasManifest {
			capture.manifest = nil
		}
		whole := answersFor(capture.load(t))
		if got := whole.restart[1]; got != health.Yes {
			t.Fatalf("with the whole capture, the answer to restarting N1 is %s, want yes", got)
		}
		if whole.status.FaultTolerance != health.ToleratesAnyNode {
			t.Fatalf("the whole capture does not tolerate the loss of any node: %s", facts.ConditionTexts(whole.status))
		}
		for _, table := range nodeTables {
			file := "restatectl/" + table
			losses := map[string]recordedCapture{"lacks N2": capture.withoutRows(t, file, 2)}
			for _, damage := range capture.possibleDamage() {
				losses[damage] = capture.withDamagedFile(file, damage)
			}
			for name, damaged := range losses {
				t.Run(fmt.Sprintf("manifest=%t/%s %s", hasManifest, table, name), func(t *testing.T) {
					got := answersFor(damaged.load(t))
					if got.restart[1] != health.Undecided {
						t.Errorf("the answer to restarting N1 is %s, want %s", got.restart[1], health.Undecided)
					}
					if got.status.FaultTolerance == health.ToleratesAnyNode {
						t.Error("the status claims that any node may fail, want no such claim")
					}
					if len(got.status.LostEvidence) != 1 {
						t.Errorf("the lost evidence is %v, want one entry", got.status.LostEvidence)
					}
				})
			}
		}
	}
}

// Only admin nodes serve queries. If the only one is dead, the metadata alone looks healthy.
func TestLostEvidence_EveryQueryFailed(t *testing.T) {
	capture := readRecordedCapture(t, testpath.Captures("health/network/roles-whole.txtar"))
	for i, request := range capture.requests {
		if command := request["command"].(string); !strings.Contains(command, "metadata get") {
			capture = capture.withRequest(i, 1, "Error: Failed to run query: no node with the admin role responded")
			delete(capture.files, capture.outputOf(command))
		}
	}
	s := capture.load(t)
	result := invariant.Check(t, s, rules.All(), analyze.Options{})
	if !result.Health.Inconclusive {
		t.Error("Inconclusive = false, want true")
	}
	if hasErrorFinding(result) {
		t.Errorf("check reports an error finding, want none: %s", result.Verdict.Text())
	}
	if got := result.Verdict.Label; !strings.HasPrefix(got, "UNKNOWN") {
		t.Errorf("the verdict is %q, want UNKNOWN", got)
	}
	if got := actionsOf(result.Steps); !slices.Contains(got, actions.RepeatRequest) {
		t.Errorf("the steps are %v, want %s among them", got, actions.RepeatRequest)
	}
	for id, answer := range answersFor(s).restart {
		if answer == health.Yes {
			t.Errorf("the answer to restarting %v is yes, want any other answer", id)
		}
	}
}

// A drained node is safe to remove only if the capture has all the evidence that it asked for.
func TestLostEvidence_LeavesRemovalUnknown(t *testing.T) {
	capture := readRecordedCapture(t, testpath.Captures("health/captures/faults-1.8.1-3-n2-removed.txtar"))
	whole := answersFor(capture.load(t))
	damaged := capture.withEachLoss(t, whole.status)["restatectl sql --json SELECT * FROM partition_state timed out"]
	if got := removalOf(t, whole.capture, 2).Verdict; got != removable.RemovalSafe {
		t.Errorf("with the whole capture, removing N2 is %s, want %s", got, removable.RemovalSafe)
	}
	if got := removalOf(t, damaged.load(t), 2).Verdict; got != removable.RemovalUndecided {
		t.Errorf("after a query timed out, removing N2 is %s, want %s", got, removable.RemovalUndecided)
	}
}

// The stored metadata is the evidence for a removal, so a defect in the store leaves it unknown.
func TestStoreDefect_LeavesRemovalUnknown(t *testing.T) {
	capture := readRecordedCapture(t, testpath.Captures("health/captures/faults-1.8.1-3-n2-removed.txtar"))
	capture.files["metadata/partition_table.json"] = &fstest.MapFile{Data: []byte("null\n")}
	if got := removalOf(t, capture.load(t), 2).Verdict; got != removable.RemovalUndecided {
		t.Errorf("removing N2 is %s, want %s", got, removable.RemovalUndecided)
	}
}

// Requests fail on healthy clusters too: nodes without the admin role refuse queries, and old
// releases lack tables.
func TestLostEvidence_HealthyClustersStayGreen(t *testing.T) {
	for _, name := range []string{
		"network/five-whole", "network/five-three-copies-loaded", "network/roles-whole", "network/zones-1-whole",
		"captures/single-node-default-1.5.3-idle", "captures/healthy-3node-1.6.2", "captures/healthy-3node-1.7.12",
		"captures/upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1",
	} {
		t.Run(name, func(t *testing.T) {
			s := readRecordedCapture(t, testpath.Captures("health/"+name+".txtar")).load(t)
			st := health.Assess(s)
			if st.Service != health.ServiceAvailable {
				t.Errorf("service is %s, want available: %s", st.Service, facts.ConditionTexts(st))
			}
			if st.LostEvidence != nil {
				t.Errorf("LostEvidence = %v, want nil", st.LostEvidence)
			}
			if !passesCheck(s) {
				t.Errorf("check fails or is inconclusive, want it to pass: %s", facts.ConditionTexts(st))
			}
		})
	}
}

// answers are what check, whatif and removable conclude from a capture.
type answers struct {
	capture   *evidence.Capture
	status    *health.Status
	restart   map[cluster.NodeID]health.Answer
	removable map[cluster.NodeID]removable.RemovalVerdict
}

func answersFor(s *evidence.Capture) answers {
	a := answers{
		capture: s, status: health.Assess(s),
		restart: make(map[cluster.NodeID]health.Answer), removable: make(map[cluster.NodeID]removable.RemovalVerdict),
	}
	context := health.StopContext{IsUnchecked: analyze.WhyUnchecked(s.Snapshot) != nil}
	for _, node := range a.status.Evidence().NodeStates {
		a.restart[node.ID] = a.status.Decide(a.status.LossWithout(new(sim.Budget), node.ID), context).Answer
		if node.StorageState == cluster.StorageReadWrite || node.IsMetadataMember() {
			continue // the metadata alone blocks the removal
		}
		if report, err := removable.NewRemovalReport("", s, invariant.IdleRules(), []string{node.ID.String()}); err == nil {
			a.removable[node.ID] = report.Nodes[0].Verdict
		}
	}
	return a
}

// passesCheck reports whether check finds no reason to fail on s, and none to answer "unknown".
func passesCheck(s *evidence.Capture) bool {
	r := diagnosis.Check(s, rules.All(), analyze.Options{})
	return r.Coverage.Unchecked == nil && !r.Health.Inconclusive && r.Health.Service != health.Outage && !hasErrorFinding(r)
}

func hasErrorFinding(r *diagnosis.Result) bool {
	return slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Severity == lint.Error })
}

// reversalsIn describes the answers for a damaged capture that contradict those for the whole one.
func (whole answers) reversalsIn(got answers) (reversals []string) {
	before, after := whole.status, got.status
	report := func(reversed bool, format string, args ...any) {
		if reversed {
			reversals = append(reversals, fmt.Sprintf(format, args...)+": "+facts.ConditionTexts(after))
		}
	}
	serves := func(st *health.Status) bool {
		return st.Service == health.ServiceAvailable || st.Service == health.Degraded
	}
	atRisk := func(st *health.Status) bool { return st.Data == health.AtRisk || st.Data == health.Lost }
	report(before.Service == health.Outage && serves(after), "an outage became %s", after.Service)
	report(before.Service != health.Outage && after.Service == health.Outage, "%s became an outage", before.Service)
	report(atRisk(before) && after.Data == health.Safe, "data at risk became safe")
	report(!atRisk(before) && atRisk(after), "%s data became %s", before.Data, after.Data)
	report(len(before.CriticalNodes()) > 0 && after.FaultTolerance == health.ToleratesAnyNode,
		"critical nodes became dispensable")
	if (before.Service == health.Outage || atRisk(before)) && after.Service != health.Outage && !after.Inconclusive {
		report(passesCheck(got.capture), "check passes")
	}
	for id, was := range whole.restart {
		is := got.restart[id]
		report(was == health.Yes && is == health.No, "without %v: yes became no", id)
		report(was != health.Yes && is == health.Yes, "without %v: %s became yes", id, was)
	}
	for id, was := range whole.removable {
		is := got.removable[id]
		report(is != "" && is != removable.RemovalUndecided && was != removable.RemovalUndecided && is != was,
			"removing %v: %s became %s", id, was, is)
	}
	return reversals
}

// A recordedCapture holds the files of a capture, with its manifest in decoded form.
type recordedCapture struct {
	files    fstest.MapFS
	manifest map[string]any // nil for a capture without capture.json
	requests []map[string]any
}

// commandsByFile maps the files of a capture to the commands that produce them. In a command, $1 is
// the part of the file name in parentheses.
var commandsByFile = map[*regexp.Regexp]string{
	regexp.MustCompile(`^restatectl/sample-(\d)-by-(N\d+)-leaders\.json$`): "sql --json SELECT '$2' AS sampled_by, $1 AS sample, now() AS sampled_at, partition_id,",
	regexp.MustCompile(`^restatectl/sample-(\d)-by-(N\d+)-tails\.json$`):   "sql --json SELECT '$2' AS sampled_by, $1 AS sample, now() AS sampled_at, log_id,",

	regexp.MustCompile(`^metadata/(\w+)\.json$`):             "metadata get --key $1",
	regexp.MustCompile(`^restatectl/sql-(\w+)\.json$`):       "sql --json SELECT * FROM $1",
	regexp.MustCompile(`^restatectl/seen-by-(N\d+)\.json$`):  "sql --json SELECT '$1' AS seen_by,",
	regexp.MustCompile(`^restatectl/status\.txt$`):           "status",
	regexp.MustCompile(`^restatectl/metadata-servers\.txt$`): "metadata-server list-servers",
}

// commandOf returns the arguments of restatectl that produce file, or "" if none do.
func commandOf(file string) string {
	for pattern, command := range commandsByFile {
		if pattern.MatchString(file) {
			return pattern.ReplaceAllString(file, command)
		}
	}
	return ""
}

// readRecordedCapture reads a txtar archive. A capture that was taken by hand gets the manifest
// that the capture script would have written.
func readRecordedCapture(t *testing.T, file string) recordedCapture {
	archive, err := txtar.ParseFile(file)
	if err != nil {
		t.Fatal(err)
	}
	c := recordedCapture{files: make(fstest.MapFS), manifest: map[string]any{"captured_at": ""}}
	var recorded struct{ Asked []map[string]any }
	for _, f := range archive.Files {
		if f.Name != "capture.json" {
			c.files[f.Name] = &fstest.MapFile{Data: f.Data}
			continue
		}
		if err := errors.Join(json.Unmarshal(f.Data, &c.manifest), json.Unmarshal(f.Data, &recorded)); err != nil {
			t.Fatalf("decoding capture.json of %s: %v", file, err)
		}
	}
	if c.requests = recorded.Asked; c.requests == nil {
		for _, f := range archive.Files {
			if command := commandOf(f.Name); command != "" && len(f.Data) > 1 {
				c.requests = append(c.requests, map[string]any{"command": "restatectl " + command, "exit": 0.0})
			}
		}
	}
	return c
}

func (c recordedCapture) load(t *testing.T) *evidence.Capture {
	files := maps.Clone(c.files)
	if manifest := maps.Clone(c.manifest); manifest != nil {
		delete(manifest, "asked")
		head, _ := json.Marshal(manifest)
		asked, _ := json.Marshal(c.requests)
		// captured_at must come first, because it identifies a manifest
		files["capture.json"] = &fstest.MapFile{Data: fmt.Appendf(nil, `{"captured_at":%q,"asked":%s,%s`,
			manifest["captured_at"], asked, head[1:])}
	}
	s, err := load.ReadFS("capture", fs.FS(files), slices.Sorted(maps.Keys(files))...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// outputOf returns the name of the file that command produced, or "" if the capture has none.
func (c recordedCapture) outputOf(command string) string {
	for file := range c.files {
		if arguments := commandOf(file); arguments != "" && strings.Contains(command+" ", " "+arguments+" ") {
			return file
		}
	}
	return ""
}

// withRequest returns a copy of the capture in which the request at index i has the given exit code
// and additional error output.
func (c recordedCapture) withRequest(i, exit int, problem string) recordedCapture {
	c.files, c.requests = maps.Clone(c.files), slices.Clone(c.requests)
	c.requests[i] = maps.Clone(c.requests[i])
	if earlier, ok := c.requests[i]["error"].(string); ok && exit == 0 {
		problem = earlier + " " + problem
	}
	c.requests[i]["exit"], c.requests[i]["error"] = exit, problem
	return c
}

var (
	laterEpochPattern   = regexp.MustCompile(`pp_epoch_([2-9]|\d\d+)$`)
	partialResultErrors = []string{"Internal error: No such scanner.", "External error: connect throttled; 2.1s left in throttling window"}
	nodeTables          = []string{"sql-partition_state.json", "sql-loglet_workers.json", "sql-config.json"}
)

// possibleDamage lists the arguments of withDamagedFile that leave a trace in the capture. Without
// a manifest, an absent file is one that was never requested.
func (c recordedCapture) possibleDamage() []string {
	if c.manifest == nil {
		return []string{"is empty", "is truncated"}
	}
	return []string{"is empty", "is truncated", "is absent"}
}

// withDamagedFile returns a copy of the capture in which file is empty, truncated or absent. The
// manifest is unchanged.
func (c recordedCapture) withDamagedFile(file, damage string) recordedCapture {
	c.files = maps.Clone(c.files)
	switch data := c.files[file].Data; damage {
	case "is empty":
		c.files[file] = &fstest.MapFile{}
	case "is truncated":
		c.files[file] = &fstest.MapFile{Data: bytes.TrimRight(data[:len(data)/2], "\n")}
	default:
		delete(c.files, file)
	}
	return c
}

// withoutRows returns a copy of the capture in which the table in file has no rows of node id. It
// returns the zero value if the table has no such rows anyway.
func (c recordedCapture) withoutRows(t *testing.T, file string, id cluster.NodeID) recordedCapture {
	var rows []json.RawMessage
	if err := json.Unmarshal(c.files[file].Data, &rows); err != nil {
		t.Fatal(file, err)
	}
	rest := slices.DeleteFunc(slices.Clone(rows), func(row json.RawMessage) bool {
		return strings.Contains(string(row), `"plain_node_id":"`+id.String()+`"`)
	})
	if len(rest) == len(rows) {
		return recordedCapture{}
	}
	data, _ := json.Marshal(rest)
	c.files = maps.Clone(c.files)
	c.files[file] = &fstest.MapFile{Data: data}
	return c
}

// withEachLoss returns the copies of the capture that have lost one piece of evidence, by a
// description of the loss: a request failed, its file was damaged afterwards, or a table lacks the
// rows of one node, with or without Restate's warning. status is that of the whole capture.
func (c recordedCapture) withEachLoss(t *testing.T, status *health.Status) map[string]recordedCapture {
	copies := make(map[string]recordedCapture)
	for i, request := range c.requests {
		command := request["command"].(string)
		if request["exit"] != 0.0 || laterEpochPattern.MatchString(command) {
			continue
		}
		file := ""
		if request["through"] == nil || strings.Contains(command, "seen_by") || strings.Contains(command, "sampled_by") {
			file = c.outputOf(command)
		}
		if c.manifest != nil && (file != "" || strings.HasPrefix(command, "restatectl ")) {
			name := strings.Replace(command, " --connect-timeout 1000 --request-timeout 3000", "", 1)
			failed := c.withRequest(i, 124, "no answer within 10 seconds")
			delete(failed.files, file)
			copies[fmt.Sprintf("%.70s timed out", name)] = failed
		}
		if file == "" {
			continue
		}
		// To save time, each file gets one kind of damage, which varies between captures.
		damage := c.possibleDamage()[(i+len(c.files[file].Data))%len(c.possibleDamage())]
		copies[file+" "+damage] = c.withDamagedFile(file, damage)
		if !slices.Contains(nodeTables, path.Base(file)) {
			continue
		}
		for _, node := range status.Evidence().NodeStates {
			partial := c.withoutRows(t, file, node.ID)
			if partial.files == nil {
				continue
			}
			name := fmt.Sprintf("%s lacks %v", path.Base(file), node.ID)
			copies[name] = partial
			for _, problem := range partialResultErrors {
				if c.manifest != nil {
					warning := "WARNING (partial results): " + node.ID.String() + ": " + problem
					copies[fmt.Sprintf("%s (%.25s)", name, problem)] = partial.withRequest(i, 0, warning)
				}
			}
		}
	}
	return copies
}
