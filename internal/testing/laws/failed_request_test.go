package laws_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// scriptRequests has a row for each kind of request of the capture script. In file, $1 and $2 are the
// groups of command. A row with a sample reads files, and is tried on every capture that has some.
var scriptRequests = []struct {
	command *regexp.Regexp
	file    string
	sample  string
}{
	{command: regexp.MustCompile(`metadata get --key ([a-z_]+|pp_epoch_0)$`), file: `^metadata/$1\.json$$`},
	{command: regexp.MustCompile(`SELECT \* FROM (\w+)`), file: `^restatectl/sql-$1\.json$$`},
	{command: regexp.MustCompile(`'(N1)' AS seen_by`), file: `^restatectl/seen-by-$1\.json$$`},
	{command: regexp.MustCompile(`'N1' AS reached_by`)},
	{command: regexp.MustCompile(`(?s)(\d) AS sample,.*FROM partition_state`), file: `/sample-$1.*-leaders`},
	{command: regexp.MustCompile(`(?s)(\d) AS sample,.*FROM loglet_workers`), file: `/sample-$1.*-tails`},
	{command: regexp.MustCompile(` status$`), file: `/status\.txt$$`},
	{command: regexp.MustCompile(` list-servers$`), file: `/metadata-servers\.txt$$`},
	{command: regexp.MustCompile(`replicated-loglet info`)},
	{sample: "aws s3 ls --recursive s3://b/", file: `^snapshots/[^/]+\.txt$`},
	{sample: "find ./b/ -type f -exec ls -ln {} +", file: `^snapshots/`},
	{sample: "aws s3 cp --recursive --include *latest.json s3://b/ bucket", file: `/latest\.json$`},
	{sample: "aws s3 cp --recursive --include *metadata.json s3://b/ bucket", file: `/metadata\.json$`},
	{sample: "awk -f /tmp/without_secrets.awk ./restate.toml", file: `^config/.*\.toml$`},
	{sample: "cat ./data/.cluster-marker", file: `\.cluster-marker$`},
	{sample: "tail -c 2000000 ./restate.log", file: `^logs/|\.log$`},
}

// Each request of a real capture times out in turn. The report must name it, and no rule that had a
// finding may pass. It takes one capture for each set of such rules, or all in an exhaustive sweep.
func TestCheck_FailedRequestIsNamedAndPassesNoRule(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	var tried sync.Map // by row of scriptRequests
	for _, set := range testcapture.RealSets(t) {
		t.Run(set.Name, func(t *testing.T) {
			t.Parallel()
			isCompared := make(map[string]bool)
			for i, input := range set.Sample(t) {
				files := filesOf(t, input)
				capture, err := read(input.Name, files)
				if err != nil || capture.Record == nil || files[string(capture.Record.Source.Name)] == nil {
					continue
				}
				before := check(capture)
				kind := fmt.Sprint(rulesIn(before, analyze.Found), len(capture.ServerLogs) > 0)
				if isCompared[kind] && !sweep.IsExhaustive() {
					continue
				}
				isCompared[kind] = true
				for k, failure := range withEachFailure(files, string(capture.Record.Source.Name)) {
					tried.Store(failure.row, true)
					if sweep.Takes(i+k, 5) {
						compareWithFailure(t, before, failure)
					}
				}
			}
		})
	}
	t.Cleanup(func() { // which waits for the parallel subtests
		for row, request := range scriptRequests {
			if _, ok := tried.Load(row); !ok {
				t.Errorf("no capture has the request %v", request)
			}
		}
	})
}

func compareWithFailure(t *testing.T, before *diagnosis.Result, failure failedCapture) {
	t.Helper()
	capture, err := read(string(before.Name), failure.files)
	if err != nil {
		t.Fatalf("%s: %v", before.Name, err)
	}
	after := check(capture)
	for _, rule := range rulesIn(before, analyze.Found) {
		if slices.Contains(rulesIn(after, analyze.Passed), rule) {
			t.Errorf("%s: %s passes without %s", before.Name, rule, failure.command)
		}
	}
	// Beside another fault, a failed request can be a sign of that fault.
	isHealthy := before.Health.Service == health.ServiceAvailable && len(before.Health.FailedRequests) == 0 &&
		len(before.Capture.FailedRequests()) == 0
	if isHealthy && !namesFailure(after) {
		t.Errorf("%s: the report does not name the failure of %s", before.Name, failure.command)
	}
	// Only this request shows that a log server has come back with an empty disk.
	if isHealthy && strings.Contains(failure.command, "replicated-loglet info") && !after.Health.LacksEvidence(health.ClaimRestartable) {
		t.Errorf("%s: a node may be restarted without %s", before.Name, failure.command)
	}
}

func namesFailure(result *diagnosis.Result) bool {
	isFailure := func(gap documents.Gap) bool {
		return gap.Cause == documents.StoreUnresponsive || gap.Cause == documents.FailedRequest ||
			strings.HasPrefix(gap.Reason, evidence.ReasonUncopiedConfig)
	}
	// The status tells of a probe as a fault of the node to which it went.
	isFault := func(failed evidence.FailedRequest) bool {
		return result.Health.IsImpaired(failed.Through) || result.Health.IsUnresponsive(failed.Through)
	}
	return slices.ContainsFunc(result.Gaps, isFailure) || slices.ContainsFunc(result.Capture.FailedRequests(), isFault)
}

func rulesIn(result *diagnosis.Result, state analyze.RuleState) []string {
	inState := lists.Filter(result.RuleResults, func(r analyze.RuleResult) bool { return r.State == state })
	return lists.Map(inState, func(r analyze.RuleResult) string { return r.Rule })
}

// A failedCapture is a copy of a capture in which one request has timed out.
type failedCapture struct {
	row     int // in scriptRequests
	command string
	files   fstest.MapFS
}

// withEachFailure returns a failedCapture for each request that the capture with the given manifest
// has an answer to.
func withEachFailure(original fstest.MapFS, manifest string) (failures []failedCapture) {
	var record struct{ Asked []object }
	if json.Unmarshal(original[manifest].Data, &record) != nil || len(record.Asked) == 0 {
		return nil
	}
	dir, _ := path.Split(manifest)
	fail := func(row int, request object, output string, others []object) {
		files, pattern := maps.Clone(original), regexp.MustCompile(output)
		maps.DeleteFunc(files, func(name string, _ *fstest.MapFile) bool {
			return output != "" && pattern.MatchString(strings.TrimPrefix(name, dir))
		})
		if scriptRequests[row].sample != "" && len(files) == len(original) {
			return
		}
		request = maps.Clone(request)
		request["exit"], request["error"] = 124, "no answer within 30 seconds"
		asked, _ := json.Marshal(append(others, request))
		// Of two fields with the same name, the first counts.
		files[manifest] = &fstest.MapFile{Data: []byte(strings.Replace(
			string(original[manifest].Data), `"asked":`, `"asked":`+string(asked)+`,"before":`, 1))}
		failures = append(failures, failedCapture{row, request["command"].(string), files})
	}
	for row, kind := range scriptRequests {
		if kind.sample != "" {
			fail(row, object{"command": kind.sample}, kind.file, slices.Clone(record.Asked))
			continue
		}
		for i, request := range record.Asked {
			command, _ := request["command"].(string)
			match := kind.command.FindStringSubmatchIndex(command)
			if match == nil || request["exit"] != 0.0 {
				continue
			}
			output := string(kind.command.ExpandString(nil, kind.file, command, match))
			if request["through"] != nil && strings.Contains(command, "metadata get") {
				output = "" // a probe of the store
			}
			fail(row, request, output, slices.Delete(slices.Clone(record.Asked), i, i+1))
		}
	}
	return failures
}
