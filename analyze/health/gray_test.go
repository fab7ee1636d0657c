package health_test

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
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// In each of these clusters something half worked: a full disk, a cut link, a wrong clock, a copy that never started. What was true was measured with
// requests to every partition. Which node or partition has which number makes no difference.
func TestBrokenClustersAreSeenAsTheyWere(t *testing.T) {
	for _, folder := range []string{"gray", "network"} {
		for i, s := range samples(t, folder) {
			for _, turn := range []int{0, 1 + i%2} {
				t.Run(fmt.Sprintf("%s/%d", s.name, turn), func(t *testing.T) { renumbered(t, s.path, turn).hold(t) })
			}
		}
	}
}

func (s *sample) hold(t *testing.T) {
	snapshot := s.read(t, false)
	c := remediation.Diagnose(snapshot)
	s.holdPartitions(t, c, "")
	s.holdWords(t, c)
	if want, known := s.facts["reserve"]; known && fmt.Sprint(hasReserve(c)) != want {
		t.Errorf("want reserve: %s, got %s", want, c.Headline)
	}
	if want, known := s.facts["data"]; known && !slices.Contains(strings.Fields(want), string(c.Data)) {
		t.Errorf("data is %s, want %s", c.Data, want)
	}
	if want, known := s.facts["no fresh start"]; known {
		var unable []cluster.PartitionID
		for _, start := range health.Bootstraps(c.Evidence()) {
			if start.Source == health.FromNothing {
				unable = append(unable, start.Partitions...)
			}
		}
		if slices.Sort(unable); numbers(unable) != want {
			t.Errorf("partitions %q could not start anew, want %q", numbers(unable), want)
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
		s.holdPartitions(t, remediation.Diagnose(snapshot, killed...), " "+fact)
	}
}

// holdPartitions compares the partitions that stopped with those that did. The fact "undecided" lists those that the capture cannot tell of: it was made
// on one side of a cut. Of others, "unsure", the measurement itself could not tell.
func (s *sample) holdPartitions(t *testing.T, c *remediation.Diagnosis, when string) {
	t.Helper()
	want, known := s.facts[strings.TrimSpace(cmp.Or(when, "stopped"))]
	if !known {
		return
	}
	stopped, undecided, unsure := strings.Fields(want), strings.Fields(s.facts["undecided"+when]), strings.Fields(s.facts["unsure"+when])
	got := make(map[health.State][]string)
	for _, id := range c.Partitions.Stopped {
		if !slices.Contains(unsure, fmt.Sprint(id)) {
			got[health.Stopped] = append(got[health.Stopped], fmt.Sprint(id))
		}
	}
	for _, id := range c.Partitions.Undecided {
		if !slices.Contains(unsure, fmt.Sprint(id)) {
			got[health.Undecided] = append(got[health.Undecided], fmt.Sprint(id))
		}
	}
	stopped = slices.DeleteFunc(stopped, func(id string) bool { return slices.Contains(undecided, id) || slices.Contains(unsure, id) })
	if !slices.Equal(got[health.Stopped], stopped) || !slices.Equal(got[health.Undecided], undecided) {
		t.Errorf("stopped%s: %v, undecided %v; want %v and %v: %s", when, got[health.Stopped], got[health.Undecided], stopped, undecided, c.Headline)
	}
}

// holdWords looks for patterns in the headline and the steps: those that must be there, or in the first step, and those that never may. They name nodes by the
// numbers that these have in the file.
func (s *sample) holdWords(t *testing.T, c *remediation.Diagnosis) {
	t.Helper()
	first := ""
	if len(c.Steps) > 0 {
		first = c.Steps[0].Do.String() + " " + c.Steps[0].Command.String()
	}
	for fact, want := range s.facts {
		kind, _, _ := strings.Cut(fact, " ")
		said, known := map[string]string{"says": words(c), "never": words(c), "first": first}[kind]
		if known && regexp.MustCompile("(?i)"+want).MatchString(said) == (kind == "never") {
			t.Errorf("%s %q: %s", kind, want, said)
		}
	}
}

// nodeNumbers and partitionNumbers find the ids in the files of a sample. A log has the number of its partition.
var (
	nodeNumbers = []string{
		`\bN(\d+)\b`, `"(?:current_generation|node_id)":\[(\d+)`, `\[(\d+),(?:\{"Node"|"Tombstone")`, `"n[\w-]*":(\d+)`,
		`(?:nodeset\\"|"replica_set"):\[(\d+)`, `(?:nodeset\\"|"replica_set"):\[\d+,(\d+)`, `(?:nodeset\\"|"replica_set"):\[(?:\d+,){2}(\d+)`,
		`(?:nodeset\\"|"replica_set"):\[(?:\d+,){3}(\d+)`, `(?:nodeset\\"|"replica_set"):\[(?:\d+,){4}(\d+)`,
	}
	partitionNumbers = []string{`"(?:partition_id|log_id)": ?(\d+)`, `pp_epoch_(\d+)`, `"loglet_id":"(\d+)_`, `\[(\d+),\{"(?:chain|cf_name)"`, `/(\d+)/(?:lsn_|latest)`}
	logletNumbers    = []string{`loglet_id\\":(\d+)`}
)

var aboutPartitions = regexp.MustCompile(`^(stopped|undecided|unsure|no fresh start)\b|^without `)

// renumbered is a sample in which all nodes and partitions have the numbers of others.
func renumbered(t *testing.T, path string, turn int) *sample {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	nodes, partitions := strings.Count(text, `{"Node":`), strings.Count(text, `"cf_name":null`)
	if nodes == 0 { // the store did not answer
		nodes, partitions = strings.Count(text, `"has_admin_role"`), strings.Count(text, `"partition_table_version"`)
	}
	partition := func(id uint64) uint64 { return (id + uint64(turn)) % uint64(partitions) }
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
	replace(nodeNumbers, func(id uint64) uint64 { return (id-1+uint64(turn))%uint64(nodes) + 1 })
	replace(partitionNumbers, partition)
	replace(logletNumbers, func(id uint64) uint64 { return partition(id>>32)<<32 | id&(1<<32-1) })
	s := newSample(t, path, txtar.Parse([]byte(text)))
	for fact, value := range s.facts {
		if !aboutPartitions.MatchString(fact) {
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
		s.facts[fact] = numbers(ids)
	}
	return s
}

func numbers(ids []cluster.PartitionID) string { return strings.Trim(fmt.Sprint(ids), "[]") }

// hasReserve reports whether a condition promises that any one node can be lost.
func hasReserve(c *remediation.Diagnosis) bool {
	return c.Metadata.State == health.Works && len(c.Logs.Stopped)+len(c.Logs.NoRedundancy)+len(c.Logs.Undecided) == 0 &&
		len(c.Partitions.Stopped)+len(c.Partitions.NoRedundancy)+len(c.Partitions.Undecided) == 0 && c.ToleratesNodeFailure()
}
