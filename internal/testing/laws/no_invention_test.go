package laws_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// Less evidence may make a report say less, or that it cannot tell, but never state a new fact. Each
// real capture with the settings of several nodes loses some of its evidence, and is then compared
// with the whole capture.
//
// Beside a fault, a failed query can be a sign of that fault, or hide its repair. So a capture with a
// fault loses only settings, and only what the reports say about settings is compared.
func TestReports_LostEvidenceStatesNoNewFact(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	var compared, ofHealthy atomic.Int64
	for _, set := range testcapture.RealSets(t) {
		t.Run(set.Name, func(t *testing.T) {
			t.Parallel()
			isCompared := make(map[string]bool) // by kind
			for i, input := range set.Sample(t) {
				files := filesOf(t, input)
				capture, err := read("prod", files)
				if err != nil || capture.Record == nil || len(capture.NodesWithAllSettings()) < 2 {
					continue
				}
				whole := check(capture)
				isHealthy := whole.Health.Service == health.ServiceAvailable && len(capture.FailedRequests()) == 0 &&
					lists.All(whole.Findings, func(f lint.Finding) bool { return f.Severity == lint.Note || isAboutSettings(f.Rule) })
				kind := fmt.Sprint(whole.Verdict.Label, isHealthy, lists.Filter(rulesIn(whole, analyze.Found), isAboutSettings))
				if isCompared[kind] && !sweep.IsExhaustive() {
					continue
				}
				isCompared[kind] = true
				for k, loss := range withEachLoss(files, string(capture.Record.Source.Name), isHealthy) {
					if !sweep.Takes(i+k, 3) {
						continue
					}
					less, err := read("prod", loss.files)
					if err != nil {
						t.Fatalf("%s, %s: %v", input.Name, loss.name, err)
					}
					compared.Add(1)
					if isHealthy {
						ofHealthy.Add(1)
					}
					for _, invented := range inventions(whole, check(less)) {
						if isHealthy || invented.isAboutSettings {
							t.Errorf("%s, %s: %s", input.Name, loss.name, invented.text)
						}
					}
				}
			}
		})
	}
	t.Cleanup(func() { // which waits for the parallel subtests
		t.Logf("compared %d losses, %d of them of a healthy cluster", compared.Load(), ofHealthy.Load())
		if got, want := int(ofHealthy.Load()), sweep.Size(20, 200); got < want {
			t.Errorf("the law applies to %d losses of a healthy cluster, want at least %d", got, want)
		}
		if got, want := int(compared.Load()), sweep.Size(100, 1000); got < want {
			t.Errorf("the law applies to %d losses, want at least %d", got, want)
		}
	})
}

// A loss is a copy of a capture that lacks some of its evidence.
type loss struct {
	name  string
	files fstest.MapFS
}

// withEachLoss returns the ways in which the capture with the given manifest can lose the result of the
// query for settings, wholly or in part. With ofAllTables, it also loses the other tables.
func withEachLoss(original fstest.MapFS, manifest string, ofAllTables bool) (losses []loss) {
	const batch = 128 // Restate sends the rows of a node in batches of this size
	tables := []string{"config"}
	if ofAllTables {
		tables = append(tables, "nodes", "logs", "partitions", "partition_state", "loglet_workers")
	}
	for _, table := range tables {
		name, query := path.Join(path.Dir(manifest), "restatectl/sql-"+table+".json"), "SELECT * FROM "+table
		var rows []json.RawMessage
		if original[name] == nil || json.Unmarshal(original[name].Data, &rows) != nil || len(rows) == 0 ||
			original[manifest] == nil || !bytes.Contains(original[manifest].Data, []byte(query)) {
			continue
		}
		add := func(how string, content []byte, answer object) {
			files := maps.Clone(original)
			if files[name] = (&fstest.MapFile{Data: content}); content == nil {
				delete(files, name)
			}
			files[manifest] = &fstest.MapFile{Data: editJSON(original[manifest].Data, func(record *object) {
				for _, request := range (*record)["asked"].([]any) {
					if strings.Contains(fmt.Sprint(request.(object)["command"], " "), query+" ") {
						maps.Copy(request.(object), answer)
					}
				}
			})}
			losses = append(losses, loss{table + " " + how, files})
		}
		add("is missing", nil, nil)
		add("timed out", nil, object{"exit": 124, "error": "no answer within 30 seconds"})
		add("is cut off", original[name].Data[:len(original[name].Data)*6/10], nil)
		if table != "config" {
			continue
		}
		nodeOf := func(row json.RawMessage) string { return gjson.GetBytes(row, "plain_node_id").Str }
		node := nodeOf(rows[len(rows)-1])
		own, others := lists.Split(rows, func(row json.RawMessage) bool { return nodeOf(row) == node })
		warning := "WARNING (partial results): " + node + ": Internal error: No such scanner."
		for _, kept := range []int{0, min(batch, len(own)-1)} {
			arrived := lists.Map(slices.Concat(others, own[:kept]), func(row json.RawMessage) string { return string(row) })
			add(fmt.Sprintf("has %d rows of %s", kept, node), []byte("["+strings.Join(arrived, ",")+"]"), object{"error": warning})
		}
	}
	return losses
}

// An invention is a statement about a capture with a loss that the whole capture does not support.
type invention struct {
	text            string
	isAboutSettings bool
}

// inventions returns what diff, check and upgrade state about less, but not about whole. Both show one
// moment of one cluster. The golden commands and timeline compare captures as diff does.
func inventions(whole, less *diagnosis.Result) (found []invention) {
	add := func(isAboutSettings bool, words ...any) {
		found = append(found, invention{strings.TrimSpace(fmt.Sprintln(words...)), isAboutSettings})
	}
	wholeState, lessState := statediff.StateOf(&whole.Result), statediff.StateOf(&less.Result)
	lost, regained := statediff.Compare(wholeState, lessState), statediff.Compare(lessState, wholeState)
	// Where positions in the logs reappear, they count as routine progress.
	isProgress := func(e statediff.Event) bool { return e.Kind == analyze.LogEntity || e.Kind == analyze.PartitionEntity }
	for _, event := range slices.Concat(lost.Events, slices.DeleteFunc(regained.Events, isProgress)) {
		if event.Kind != analyze.HealthEntity {
			add(event.Kind == analyze.SettingEntity, "diff:", event.Kind, event.Entities[0].Entity, event.Description)
		}
	}
	for _, change := range lost.Findings {
		if change.Kind == statediff.FindingResolved && !isAboutEvidence(change.Rule) {
			add(isAboutSettings(change.Rule), "diff: resolved", change.Rule)
		}
	}
	for _, f := range less.Findings {
		wasReported := func(was lint.Finding) bool { return was.Rule == f.Rule && was.Severity >= f.Severity }
		mayStateDoubt := isAboutEvidence(f.Rule) || f.Severity == lint.Note && !isAboutSettings(f.Rule)
		if !slices.ContainsFunc(whole.Findings, wasReported) && !mayStateDoubt {
			add(isAboutSettings(f.Rule), "check:", f.Severity, f.Rule)
		}
	}
	if blockers := blockersOf(less); len(blockers) > 0 {
		for _, hazard := range lists.Without(blockers, blockersOf(whole)) {
			add(hazard == "default-snapshots", "upgrade: blocker", hazard)
		}
	}
	return found
}

// isAboutSettings reports whether the rule with the given id judges the settings of running nodes.
var isAboutSettings = regexp.MustCompile(`^(setting|no-snapshot-|scheduler-|metadata-address-|replication-drift)`).MatchString

func isAboutEvidence(rule string) bool {
	return rule == "node-query-failed" || strings.HasPrefix(rule, "capture-")
}

// blockersOf returns the hazards that block an upgrade to the newest release. It omits the findings of
// rules and the health, which check reports too.
func blockersOf(result *diagnosis.Result) (hazards []string) {
	report, err := upgrade.Evaluate("", result.Capture, rules.All(), upgrade.Request{To: cluster.NewestKnownRelease()})
	if err != nil {
		return nil
	}
	for _, f := range report.Findings {
		if f.Class == upgrade.Blocker && f.Gate != "" && f.Gate != "health" {
			hazards = append(hazards, f.Gate)
		}
	}
	return hazards
}
