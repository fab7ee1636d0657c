package blackbox_test

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// Each of these clusters had a gray failure, such as a full disk, a broken link, clock skew, or a
// replica that never started. The facts were measured by sending requests to every partition.
// Renumbering nodes and partitions must not change the result.
func TestAssess_MatchesMeasuredGrayFailures(t *testing.T) {
	for _, folder := range []string{"gray", "network"} {
		for i, s := range loadSamples(t, folder) {
			t.Run(s.name, s.checkFacts)
			t.Run(s.name+"/renumbered", func(t *testing.T) { renumberedSample(t, s.path, 1+i%2).checkFacts(t) })
		}
	}
}

func (s *sample) checkFacts(t *testing.T) {
	snapshot := s.read(t, false)
	c := health.Assess(snapshot)
	s.checkPartitions(t, c, "")
	s.checkText(t, c)
	if want, known := s.facts["reserve"]; known && fmt.Sprint(isFullyRedundant(c)) != want {
		t.Errorf("the cluster is fully redundant: %t, want %s: %s", isFullyRedundant(c), want, facts.ConditionTexts(c))
	}
	if want, known := s.facts["data"]; known && !slices.Contains(strings.Fields(want), string(c.Data)) {
		t.Errorf("data is %s, want %s", c.Data, want)
	}
	if want, known := s.facts["no fresh start"]; known {
		var unable []cluster.PartitionID
		for _, start := range c.Bootstraps() {
			if start.Source == health.FromNothing {
				unable = append(unable, start.Partitions...)
			}
		}
		if slices.Sort(unable); formatIDs(unable) != want {
			t.Errorf("partitions %q cannot bootstrap, want %q", formatIDs(unable), want)
		}
	}
	for fact := range s.facts {
		names, asked := strings.CutPrefix(fact, "without ")
		if !asked {
			continue
		}
		var killed []cluster.NodeID
		for name := range strings.FieldsSeq(names) {
			id, err := cluster.ParseNodeID(name)
			if err != nil {
				t.Fatal(err)
			}
			killed = append(killed, id)
		}
		s.checkPartitions(t, health.Assess(snapshot, killed...), " "+fact)
	}
}

// checkPartitions compares the partitions assessed as stopped with those measured. The fact
// "undecided" lists partitions that the capture cannot decide, because it was made on one side of a
// network partition, or has contradictory evidence. The fact "unsure" lists partitions for which the
// measurement itself was inconclusive.
func (s *sample) checkPartitions(t *testing.T, c *health.Status, when string) {
	t.Helper()
	want, known := s.facts[strings.TrimSpace(cmp.Or(when, "stopped"))]
	if !known {
		return
	}
	undecided, unsure := strings.Fields(s.facts["undecided"+when]), strings.Fields(s.facts["unsure"+when])
	got := make(map[health.State][]string)
	for _, id := range c.Partitions.Unavailable {
		if !slices.Contains(unsure, fmt.Sprint(id)) {
			got[health.Unavailable] = append(got[health.Unavailable], fmt.Sprint(id))
		}
	}
	for _, id := range c.Partitions.Unknown {
		if !slices.Contains(unsure, fmt.Sprint(id)) {
			got[health.Unknown] = append(got[health.Unknown], fmt.Sprint(id))
		}
	}
	stopped := slices.DeleteFunc(strings.Fields(want), func(id string) bool {
		return slices.Contains(undecided, id) || slices.Contains(unsure, id)
	})
	if ids := got[health.Unavailable]; !slices.Equal(ids, stopped) {
		t.Errorf("unavailable partitions%s are %v, want %v: %s", when, ids, stopped, facts.ConditionTexts(c))
	}
	if ids := got[health.Unknown]; !slices.Equal(ids, undecided) {
		t.Errorf("unknown partitions%s are %v, want %v: %s", when, ids, undecided, facts.ConditionTexts(c))
	}
}

// checkText matches the headline and the steps against the patterns in the facts: "says" must
// match, "never" must not, and "first" must match the first step. The patterns use the node ids of
// the file.
func (s *sample) checkText(t *testing.T, c *health.Status) {
	t.Helper()
	first := ""
	if steps := planner.Steps(c); len(steps) > 0 {
		first = steps[0].Do.String() + " " + steps[0].Command.String()
	}
	diagnosis := renderDiagnosis(c)
	texts := map[string]string{"says": diagnosis, "never": diagnosis, "first": first}
	for fact, pattern := range s.facts {
		kind, _, _ := strings.Cut(fact, " ")
		text, known := texts[kind]
		if !known {
			continue
		}
		if got, want := regexp.MustCompile("(?i)"+pattern).MatchString(text), kind != "never"; got != want {
			t.Errorf("the %q pattern %q matches: %t, want %t, in:\n%s", fact, pattern, got, want, text)
		}
	}
}

// A "never" pattern that no longer fits the wording would pass without checking anything. Each
// alternative of each pattern must match the diagnosis of some capture, with any node ids.
func checkNeverPatternsCanMatch(t *testing.T, diagnoses string) {
	var printed strings.Builder
	fmt.Fprintln(&printed, diagnoses)
	refused := &evidence.Capture{Snapshot: &snapshots.Snapshot{}, Observations: evidence.Observations{{Reason: evidence.ConnectionRefused}}}
	others := testcapture.FindAll(t, testpath.Module("snapshots/examples/outage.tar.gz"), testpath.Module("rules/logs/testdata/replication-unsatisfiable/*.txtar"))
	for _, s := range append(others, refused) {
		fmt.Fprintln(&printed, renderDiagnosis(health.Assess(s)))
	}
	checked := 0
	for _, s := range slices.Concat(loadSamples(t, "gray"), loadSamples(t, "network")) {
		for fact, pattern := range s.facts {
			if !strings.HasPrefix(fact, "never") {
				continue
			}
			checked++
			for _, alternative := range testcapture.UnmatchedAlternatives("(?i)"+pattern, printed.String()) {
				t.Errorf("%s: %s: no diagnosis matches %q", s.name, fact, alternative)
			}
		}
	}
	if checked == 0 {
		t.Error(`no sample has a "never" pattern`)
	}
}

// These patterns match the node, partition and loglet ids in the files of a sample. A log has the
// same id as its partition. Alternatives are separate patterns where that gives them a long literal
// prefix, which is found much faster.
var (
	nodeIDPatterns = []string{
		`\bN(\d+)\b`, `"current_generation":\[(\d+)`, `"node_id":\[(\d+)`,
		`\[(\d+),(?:\{"Node"|"Tombstone")`, `"n[\w-]*":(\d+)`,
	}
	partitionIDPatterns = []string{`"partition_id": ?(\d+)`, `"log_id": ?(\d+)`, `pp_epoch_(\d+)`,
		`"loglet_id":"(\d+)_`, `\[(\d+),\{"(?:chain|cf_name)"`, `/(\d+)/(?:lsn_|latest)`}
	logletIDPatterns = []string{`loglet_id\\":(\d+)`}
)

var partitionFactPattern = regexp.MustCompile(`^(stopped|undecided|unsure|no fresh start)\b|^without `)

// renumberedSample loads the sample at path with all node and partition ids rotated by offset.
func renumberedSample(t *testing.T, path string, offset int) *sample {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	nodes, partitions := strings.Count(text, `{"Node":`), strings.Count(text, `"cf_name":null`)
	if nodes == 0 { // the metadata store did not respond
		nodes, partitions = strings.Count(text, `"has_admin_role"`), strings.Count(text, `"partition_table_version"`)
	}
	partition := func(id uint64) uint64 { return (id + uint64(offset)) % uint64(partitions) }
	replace := func(patterns []string, to func(uint64) uint64) {
		for _, pattern := range patterns {
			var b strings.Builder
			from := 0
			for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatchIndex(text, -1) {
				id, err := strconv.ParseUint(text[match[2]:match[3]], 10, 64)
				if err != nil {
					t.Fatal(err)
				}
				fmt.Fprint(&b, text[from:match[2]], to(id))
				from = match[3]
			}
			text = b.String() + text[from:]
		}
	}
	idPatterns := slices.Clone(nodeIDPatterns)
	for i := range nodes { // one for each position in a list of nodes
		element := fmt.Sprintf(`:\[(?:\d+,){%d}(\d+)`, i)
		idPatterns = append(idPatterns, `nodeset\\"`+element, `"replica_set"`+element)
	}
	replace(idPatterns, func(id uint64) uint64 { return (id-1+uint64(offset))%uint64(nodes) + 1 })
	replace(partitionIDPatterns, partition)
	replace(logletIDPatterns, func(id uint64) uint64 { return partition(id>>32)<<32 | id&(1<<32-1) })
	s := newSample(t, path, txtar.Parse([]byte(text)))
	for fact, value := range s.facts {
		if !partitionFactPattern.MatchString(fact) {
			continue
		}
		var ids []cluster.PartitionID
		for word := range strings.FieldsSeq(value) {
			id, err := strconv.ParseUint(word, 10, 16)
			if err != nil {
				t.Fatal(err)
			}
			ids = append(ids, cluster.PartitionID(partition(id)))
		}
		slices.Sort(ids)
		s.facts[fact] = formatIDs(ids)
	}
	return s
}

func formatIDs(ids []cluster.PartitionID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

// isFullyRedundant reports whether the diagnosis claims that any single node can fail.
func isFullyRedundant(c *health.Status) bool {
	return c.Metadata.State == health.Available && len(c.Logs.Unavailable)+len(c.Logs.NoRedundancy)+len(c.Logs.Unknown) == 0 &&
		len(c.Partitions.Unavailable)+len(c.Partitions.NoRedundancy)+len(c.Partitions.Unknown) == 0 && c.FaultTolerance == health.ToleratesAnyNode
}
