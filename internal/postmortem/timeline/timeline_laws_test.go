package timeline_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/postmortem/timeline"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// Two laws hold on every real series, and on random parts of it. What check says about a capture,
// timeline, diff and golden check say too. And the names of the captures do not change the
// incidents.
func TestTimeline_Laws(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	const partSize = 4
	partsPerSeries := sweep.Size(2, 12)
	for name, all := range lists.SortedEntries(realSeries(t)) {
		t.Run(name, func(t *testing.T) {
			parts := []series{all}
			random := rand.New(rand.NewPCG(1, 2))
			for range min(partsPerSeries, len(all)-1) {
				chosen := random.Perm(len(all))[:min(partSize, len(all)-1)]
				slices.Sort(chosen)
				parts = append(parts, lists.Map(chosen, func(i int) capture { return all[i] }))
			}
			for _, part := range parts {
				assertAgreesWithCheck(t, part)
				assertNamesDoNotMatter(t, part)
			}
			for i := range all[1:] {
				assertComparisonsReportNewErrors(t, all[i], all[i+1])
			}
		})
	}
}

// realSeries returns the dated, checked captures of clusters that were neither restored nor
// replaced, in the order of time.
func realSeries(t *testing.T) map[string]series {
	t.Helper()
	found := make(map[string]series)
	for archive, dirs := range map[string][]string{
		"two-outages": {"."}, "many-incidents": {"."}, "single": {"."},
		"mixed":     {"failover", "logged-outage", "recovered", "trim-gap", "trim-point", "two-removals"},
		"incidents": {"listed-after-trim", "removal-then-loss", "two-errors", "two-outages"},
		"exports-beside-captures": {"removed-then-killed", "no-replica", "trimmed-then-drained", "silent-store",
			"two-outages", "new-nodes", "chain-of-effects"},
	} {
		root := testcapture.Extract(t, testpath.Captures("history/"+archive+".tar.zst"))
		for _, dir := range dirs {
			found[archive+"/"+dir] = readDated(t, filepath.Join(root, dir))
		}
	}
	return found
}

func readDated(t *testing.T, dir string) series {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(dir, "logs")); err != nil {
		t.Fatal(err)
	}
	captures := lists.Filter(readCaptures(t, dir), func(c capture) bool {
		return c.Coverage.Unchecked == nil && c.takenAt() != 0
	})
	if len(captures) == 0 {
		t.Fatalf("%s has no dated capture", dir)
	}
	slices.SortStableFunc(captures, func(a, b capture) int { return a.takenAt().UTC().Compare(b.takenAt().UTC()) })
	for i, c := range captures {
		if !c.isExport() { // several may have one name
			captures[i].name = c.takenAt().UTC().Format("full-20060102T150405Z")
		}
	}
	return captures
}

func (c capture) isExport() bool { return c.Snapshot.Origin.CapturedAt.IsZero() }

// takenAt returns when c began, or 0 if it is undated.
func (c capture) takenAt() timeline.Time {
	if !c.isExport() {
		return timeline.Time(c.Snapshot.Origin.CapturedAt.UnixNano())
	}
	if name, ok := dated.Parse(c.name); ok {
		return timeline.Time(name.Time.UnixNano())
	}
	return 0
}

func (c capture) state() *statediff.State { return statediff.StateOf(&c.Result.Result) }

func (c capture) errors() []statediff.Record {
	return lists.Filter(c.state().Findings, func(r statediff.Record) bool { return r.Severity == lint.Error })
}

// isPossibleIn reports whether the times of p allow it to have held during c.
func (c capture) isPossibleIn(p timeline.Period) bool {
	const longestCapture = 40 * serverlog.Second
	return p.Began.Earliest <= c.takenAt()+longestCapture && (p.Ended.Latest == 0 || c.takenAt() <= p.Ended.Latest)
}

func namesOf(captures series) []string {
	return lists.Map(captures, func(c capture) string { return c.name })
}

var (
	idsPattern   = regexp.MustCompile(`(?i)\b(?:log|partition)s? (?:\d+(?:-\d+)?(?:, | and )?)+`)
	rangePattern = regexp.MustCompile(`(\d+)(?:-(\d+))?`)
	nodePattern  = regexp.MustCompile(`\bN\d+\b`)
)

// namedIn returns the numbers of the logs and partitions that text names, and its node ids.
func namedIn(text string) []string {
	named := nodePattern.FindAllString(text, -1)
	for _, ids := range rangePattern.FindAllStringSubmatch(strings.Join(idsPattern.FindAllString(text, -1), " "), -1) {
		first, _ := strconv.Atoi(ids[1])
		last, _ := strconv.Atoi(ids[2])
		for id := first; id <= max(first, last); id++ {
			named = append(named, strconv.Itoa(id))
		}
	}
	return named
}

func assertAgreesWithCheck(t *testing.T, captures series) {
	t.Helper()
	timelines := timelinesOf(nil, captures...)
	if len(timelines) == 0 { // one capture, about which there is nothing to tell
		timelines = append(timelines, &timeline.Timeline{})
	}
	tl := timelines[0]
	printed, hasFullCapture := printedText(tl, true), false
	for _, c := range captures {
		hasFullCapture = hasFullCapture || !c.isExport()
		if c.isExport() && hasFullCapture {
			continue // it cannot see the trims that the full capture has shown
		}
		for _, record := range c.errors() {
			if !strings.Contains(printed, "["+record.Rule+"]") {
				t.Errorf("%q: the text lacks the rule %s", namesOf(captures), record.Rule)
			}
			told := wordsOn(tl, record.Identity(), c)
			if told == "" {
				t.Errorf("%q: the timeline lacks %q of %s", namesOf(captures), record.Title(), c.name)
			} else if lacking := lists.Without(namedIn(record.Title()), namedIn(told)); len(lacking) > 0 {
				t.Errorf("%q: the timeline has %q, want %q of %q", namesOf(captures), told, lacking, record.Title())
			}
		}
		assertTellsHealth(t, tl, c, namesOf(captures))
	}
}

// wordsOn returns what tl says about an error, or "" if its times rule out that c shows the error.
func wordsOn(tl *timeline.Timeline, identity string, c capture) string {
	period := lists.FindFirst(tl.Errors, func(p *timeline.ErrorPeriod) bool {
		return p.Fingerprint == identity && c.isPossibleIn(p.Period)
	})
	if period == nil {
		return ""
	}
	words := period.Title
	for _, e := range tl.MetadataChanges {
		if e.Error == identity && e.Kind != "error-ended" {
			words += "; " + e.Title
		}
	}
	return words
}

func assertTellsHealth(t *testing.T, tl *timeline.Timeline, c capture, names []string) {
	t.Helper()
	during := func(impact timeline.Impact) []*timeline.Incident {
		return lists.Filter(tl.Incidents, func(i *timeline.Incident) bool {
			return i.Impact == impact && c.isPossibleIn(i.Period)
		})
	}
	state := c.state()
	data := state.HealthOf(statediff.DataFact)
	if (data == statediff.DataAtRisk || data == statediff.DataLost) && len(during(timeline.ImpactData)) == 0 {
		t.Errorf("%q: the timeline has no risk to data during %s", names, c.name)
	}
	if state.HealthOf(statediff.ServiceFact) != statediff.Outage {
		return
	}
	outages := during(timeline.ImpactOutage)
	if len(outages) == 0 {
		t.Errorf("%q: the timeline has no outage during %s", names, c.name)
		return
	}
	var told []cluster.PartitionID
	for _, outage := range outages {
		told = append(told, outage.Partitions...)
	}
	if lacking := lists.Without(c.Health.Partitions.Unavailable, told); len(lacking) > 0 {
		t.Errorf("%q: the outage during %s lacks the partitions %v", names, c.name, lacking)
	}
	symptom, _, _ := strings.Cut(tl.Headline, " also at risk")
	if worst := tl.Incidents[0]; worst == outages[0] && !strings.Contains(symptom, "All partitions") {
		ids := lists.Map(worst.Partitions, func(id cluster.PartitionID) string { return fmt.Sprint(uint64(id)) })
		if lacking := lists.Without(ids, namedIn(symptom)); len(lacking) > 0 {
			t.Errorf("%q: the headline %q lacks the partitions %v", names, symptom, lacking)
		}
	}
}

func assertComparisonsReportNewErrors(t *testing.T, before, after capture) {
	t.Helper()
	fromGolden, err := golden.Compare(golden.FromResult(&before.Result.Result), golden.FromResult(&after.Result.Result))
	if err != nil {
		t.Fatal(err)
	}
	old := lists.Map(before.errors(), statediff.Record.Identity)
	for command, diff := range map[string]*statediff.Difference{
		"diff":         statediff.Compare(before.state(), after.state()),
		"golden check": fromGolden.Difference,
	} {
		for _, record := range after.errors() {
			isSame := func(c statediff.FindingChange) bool {
				return c.Fingerprint == record.Fingerprint && c.Severity == lint.Error && !c.IsGone()
			}
			isNew := !slices.Contains(old, record.Identity()) && before.isExport() == after.isExport()
			if isNew && !slices.ContainsFunc(diff.Findings, isSame) {
				t.Errorf("%s from %s to %s lacks %q", command, before.name, after.name, record.Title())
			}
		}
	}
}

// incidentsOf lists the impact, the title and the ending of each incident, in alphabetical order.
func incidentsOf(captures series) (incidents []string) {
	for _, tl := range timelinesOf(nil, captures...) {
		for _, i := range tl.Incidents {
			incidents = append(incidents, fmt.Sprint(i.Impact, ": ", i.Title, ": ", i.Ending))
		}
	}
	slices.Sort(incidents)
	return incidents
}

func assertNamesDoNotMatter(t *testing.T, captures series) {
	t.Helper()
	// Only its name shows that an export is later than a full capture with the same versions, or
	// that both are of one moment. An export may have been retried for a minute.
	ordered := lists.Filter(captures, func(c capture) bool {
		return !c.isExport() || !slices.ContainsFunc(captures, func(full capture) bool {
			hasSameVersions := full.state().Versions == c.state().Versions
			isClose := (c.takenAt() - full.takenAt()).Abs() <= serverlog.Minute
			isLater := c.state().Versions.Nodes > full.state().Versions.Nodes || c.takenAt() >= full.takenAt()
			return !full.isExport() && isLater && (hasSameVersions || isClose)
		})
	})
	reversed := slices.Clone(ordered)
	slices.Reverse(reversed)
	undated := make(series, len(reversed))
	for i, c := range reversed {
		undated[i] = c.named("capture-" + strings.Repeat("x", i))
	}
	worst := slices.MaxFunc(ordered, func(a, b capture) int { return len(a.errors()) - len(b.errors()) })
	want := incidentsOf(ordered)
	for variant, other := range map[string]series{
		"reversed": reversed, "undated": undated,
		"with a duplicate": append(slices.Clone(ordered), worst.named("again/"+worst.name)),
	} {
		if diff := cmp.Diff(want, incidentsOf(other)); diff != "" {
			t.Errorf("%q, %s: the incidents differ (-want +got):\n%s", namesOf(ordered), variant, diff)
		}
	}
}

// Arbitrary messages, even about impossible nodes and partitions, must yield a timeline with a
// headline.
func TestNewPerCluster_AcceptsArbitraryMessages(t *testing.T) {
	start := time.Date(2026, 12, 22, 7, 0, 0, 0, time.UTC).UnixNano()
	at := rapid.Map(rapid.Int64Range(0, 100_000), func(ms int64) timeline.Time { return timeline.Time(start + ms*1e6) })
	node := rapid.Custom(func(r *rapid.T) cluster.GenerationalNodeID {
		return cluster.GenerationalNodeID{
			ID:         rapid.SampledFrom([]cluster.NodeID{0, 1, 2, 3, math.MaxUint32}).Draw(r, "node"),
			Generation: rapid.Uint32Range(0, 3).Draw(r, "generation"),
		}
	})
	id := rapid.SampledFrom([]uint32{0, 1, math.MaxUint32})
	wait := rapid.SampledFrom([]timeline.Time{0, serverlog.Second, 30 * serverlog.Second, math.MaxInt64})
	property.Check(t, func(r *rapid.T) {
		var logs []*serverlog.Log
		for range rapid.IntRange(1, 4).Draw(r, "logs") {
			log := &serverlog.Log{
				Source:   text.FromBytes("n1.log", nil),
				LastTime: timeline.Time(start) + serverlog.Hour,
				Lines:    100,
				Warnings: rapid.IntRange(0, 100).Draw(r, "warnings"),
			}
			for range rapid.IntRange(1, 3).Draw(r, "processes") {
				first := at.Draw(r, "first")
				last := min(first+wait.Draw(r, "length"), first+serverlog.Hour)
				p := &serverlog.Process{
					Node:      node.Draw(r, "of"),
					FirstTime: first,
					LastTime:  last,
					HasStart:  rapid.Bool().Draw(r, "begins"),
				}
				log.Processes = append(log.Processes, p)
				for range rapid.IntRange(0, 12).Draw(r, "messages") {
					written := at.Draw(r, "at")
					log.Messages = append(log.Messages, serverlog.Message{
						Kind: serverlog.Kind(rapid.Uint8Range(0, uint8(serverlog.Panicked)).Draw(r, "kind")), Process: p,
						Peer: node.Draw(r, "peer"), Count: 1,
						Nodes: []cluster.NodeID{node.Draw(r, "replica").ID, node.Draw(r, "replica").ID}[:rapid.IntRange(0, 2).Draw(r, "replicas")],
						Time:  written, LastTime: written, Duration: wait.Draw(r, "wait"), ID: id.Draw(r, "id"),
						Number: rapid.Uint64Range(0, 4).Draw(r, "number"),
					})
				}
			}
			logs = append(logs, log)
		}
		for _, got := range timeline.NewPerCluster(logs, timeline.Series{}) {
			got.ListedEvents()
			got.Select(timeline.Selection{Since: at.Draw(r, "since"), Partitions: []cluster.PartitionID{0}})
			if got.Headline == "" {
				r.Error("there is no headline")
			}
		}
	})
}
