package timeline

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/lists"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/stores"
)

// A Series is a set of captures, of any clusters and in any order. It holds only what is needed to
// group and to sort them. Their content is read again through Check, a few captures at a time.
type Series struct {
	Samples []*Sample
	// Check reads the named captures, runs the rules on them, and yields one result for each name,
	// in order. A name may recur. None is that of a Sample.Repeat or an UnreadableSample.
	Check func(names []string) iter.Seq[Checked]
	// Reconfigure applies the severities and suppressions of the named capture to a finding that
	// only a comparison shows. It may be nil.
	Reconfigure func(name string, f *lint.Finding)
}

// Checked is the result of the rules on one capture, or the reason why there is none.
type Checked struct {
	Name   string
	Result *analyze.Result
	Err    error
}

// onlyNode returns the node of a cluster that has no other node in any capture, or else 0.
func (s Series) onlyNode() cluster.NodeID {
	nodes := lists.SortedUnion(lists.Map(s.Samples, func(s *Sample) []cluster.NodeID { return s.nodes })...)
	if len(nodes) != 1 {
		return 0
	}
	return nodes[0]
}

// A Sample is the place of one capture in a series.
type Sample struct {
	*content
	// Argument is the position of the capture's path on the command line. It orders the captures
	// whose times and versions are equal.
	Argument int

	name string
	naming
	taken Window
	// isRetried is true for an export that was read later than its name says. taken is the later
	// time.
	isRetried bool
}

// A naming is the form of the name of a capture. The captures of one recurring job share it.
type naming struct {
	pattern    string // the name apart from its date; empty if it has no date
	mayBeLocal bool   // the time of the capture is from a name without a time zone
}

// A content describes what a capture contains. Captures with the same files share it.
type content struct {
	source        string          // the name to pass to Series.Check
	failure       string          // why the capture cannot be used, or empty
	stamp         statediff.Stamp // with the name source
	versions      documentVersions
	recorded      Window // when the capture itself says that it was taken
	nodesModified Time
	nodes         []cluster.NodeID // the first two that are not removed
	servers       []string         // see serverKeysOf
	storeValues   [][]stores.Value // shared with the stores
}

// NewSample returns the sample of a capture. Its time is the one that the capture recorded, or else
// the date in its name.
func NewSample(capture *evidence.Capture) *Sample {
	contents := &content{
		source:        string(capture.Name),
		stamp:         statediff.StampOf(string(capture.Name), capture.Snapshot),
		versions:      versionsOf(capture.Snapshot),
		recorded:      exactly(timeOf(capture.Origin.CapturedAt)),
		nodesModified: nodesModifiedAt(capture.Snapshot),
		servers:       serverKeysOf(capture.Snapshot),
	}
	contents.stamp.Name = strings.Clone(contents.stamp.Name) // the sample outlives the text of the capture
	if contents.recorded.IsExact() {
		contents.recorded.Latest = max(contents.recorded.Latest, timeOf(capture.Origin.FinishedAt))
	}
	contents.nodes = registeredNodes(capture.Snapshot)
	contents.nodes = slices.Clone(contents.nodes[:min(len(contents.nodes), 2)])
	for _, store := range capture.Stores {
		if len(store.History) > 0 {
			contents.storeValues = append(contents.storeValues, store.History, store.Values)
		}
	}
	return contents.sample(contents.source)
}

// UnreadableSample returns the sample of an unreadable capture. reason must not be empty.
func UnreadableSample(name, reason string) *Sample { return (&content{failure: reason}).sample(name) }

// Repeat returns the sample of a capture with the given name and the same files as s.
func (s *Sample) Repeat(name string) *Sample { return s.sample(name) }

func (c *content) sample(name string) *Sample {
	parsed, isDated := dated.Parse(name)
	s := &Sample{content: c, name: name, naming: naming{pattern: parsed.Series}, taken: c.recorded}
	if isDated && c.recorded == (Window{}) {
		s.taken = Window{timeOf(parsed.Time), timeOf(parsed.Time.Add(parsed.Precision - time.Second))}
		s.mayBeLocal = !parsed.HasZone
	}
	return s
}

// ownStamp returns the stamp of the content under the name of the sample.
func (s *Sample) ownStamp() statediff.Stamp {
	stamp := s.stamp
	stamp.Capture = s.name
	if s.isRetried && s.isDated() {
		stamp.Began = s.taken.Earliest.UTC()
	}
	return stamp
}

func (s *Sample) isDated() bool { return s.taken.Earliest != 0 }

// documentVersions has the versions of the nodes and of the logs, and the sum of all others.
type documentVersions struct{ nodes, logs, others uint64 }

func versionsOf(s *snapshots.Snapshot) (versions documentVersions) {
	for _, document := range s.Documents {
		switch document.Kind {
		case documents.NodesConfig:
			versions.nodes = uint64(document.Version)
		case documents.BifrostConfig:
			versions.logs = uint64(document.Version)
		default:
			versions.others += uint64(document.Version)
		}
	}
	return versions
}

// nodesModifiedAt returns modified_at of the nodes configuration, or 0 if s has none.
func nodesModifiedAt(s *snapshots.Snapshot) Time {
	if s.Nodes == nil {
		return 0
	}
	at, _ := s.Nodes.ModifiedAt.Time()
	return timeOf(at)
}

// compareSamples is a total order, in which an unknown time or version comes first.
func compareSamples(a, b *Sample) int {
	return cmp.Or(
		cmp.Compare(a.taken.Earliest, b.taken.Earliest),
		cmp.Compare(a.stamp.Versions.Nodes, b.stamp.Versions.Nodes),
		cmp.Compare(a.stamp.Versions.Logs, b.stamp.Versions.Logs),
		cmp.Compare(a.versions.others, b.versions.others),
		cmp.Compare(a.Argument, b.Argument),
		cmp.Compare(a.name, b.name),
	)
}

// compareSharedVersions compares the versions that both captures show. If the metadata store did
// not respond, a capture has at most those of the nodes and of the logs, from the cache of a node.
func compareSharedVersions(a, b *Sample) int {
	compare := func(x, y cluster.Version) int {
		if x == 0 || y == 0 {
			return 0
		}
		return cmp.Compare(x, y)
	}
	x, y := a.stamp.Versions, b.stamp.Versions
	order := cmp.Or(compare(x.Nodes, y.Nodes), compare(x.Logs, y.Logs))
	if a.hasStoredVersions() && b.hasStoredVersions() {
		return cmp.Or(order, cmp.Compare(a.versions.others, b.versions.others))
	}
	return order
}

// isUnorderedWith reports whether nothing shows which of s and other is the earlier capture.
func (s *Sample) isUnorderedWith(other *Sample) bool {
	return s.taken.Earliest == other.taken.Earliest && s.Argument == other.Argument &&
		compareSharedVersions(s, other) == 0
}

// inOrder returns the samples of one cluster, oldest first. Those without a time, and those that
// overlap in time, are placed by the versions of their documents.
func inOrder(samples []*Sample) []*Sample {
	sorted := slices.SortedFunc(slices.Values(samples), compareSamples)
	redateRetries(sorted)
	slices.SortFunc(sorted, compareSamples)
	withTime, undated := lists.Split(sorted, (*Sample).isDated)
	stored, others := lists.Split(undated, (*Sample).hasStoredVersions)
	merged := insertByVersions(insertByVersions(others, stored), withTime)
	var places []int // of the samples with versions: a failed capture does not keep its neighbours apart
	for i, s := range merged {
		if !s.hasVersions() {
			continue
		}
		places = append(places, i)
		for k := len(places) - 1; k > 0 && s.wasReadBefore(merged[places[k-1]]); k-- {
			merged[places[k-1]], merged[places[k]] = s, merged[places[k-1]]
		}
	}
	return merged
}

// insertByVersions merges the samples undated into series. Both must be in order.
func insertByVersions(undated, series []*Sample) []*Sample {
	merged := make([]*Sample, 0, len(undated)+len(series))
	for i, next := range series {
		for len(undated) > 0 && undated[0].belongsBefore(series[i:]) {
			merged, undated = append(merged, undated[0]), undated[1:]
		}
		merged = append(merged, next)
	}
	return append(merged, undated...)
}

// belongsBefore reports whether the undated s precedes the non-empty rest of a series. It precedes
// a dated capture unless the metadata shows that s is later, so that it cannot hide an ongoing
// fault.
func (s *Sample) belongsBefore(rest []*Sample) bool {
	if !s.hasVersions() {
		return true
	}
	if next := rest[0]; !next.hasVersions() {
		if next.failure != "" || s.nodesModified > next.taken.Latest {
			return false
		}
		after := slices.IndexFunc(rest, (*Sample).hasVersions)
		return after < 0 || s.belongsBefore(rest[after:])
	}
	order := compareSharedVersions(s, rest[0])
	return order < 0 || order == 0 && (rest[0].isDated() || s.Argument < rest[0].Argument)
}

func (s *Sample) hasVersions() bool { return s.stamp.Versions != statediff.Versions{} }

// hasStoredVersions reports whether the capture read the nodes and the logs from the metadata
// store.
func (s *Sample) hasStoredVersions() bool { return s.versions.nodes > 0 && s.versions.logs > 0 }

// docs/export-metadata.sh retries for up to maxRetryTime, with pauses of retryPause, while the
// metadata store has no leader. The name of such an export has the time of the first attempt.
const (
	retryPause   = 10 * second
	maxRetryTime = minute
	// maxRetryNeighbours limits the later captures with which an export is compared.
	maxRetryNeighbours = 64
)

// redateRetries replaces each export that was read later than its name says by a copy with the
// later time. samples must be sorted by time.
func redateRetries(samples []*Sample) {
	var previous *Sample // the last one with versions
	for i, s := range samples {
		if !s.hasVersions() {
			continue
		}
		if s.isDated() && s.recorded == (Window{}) && !s.isRetried {
			later := samples[i+1 : min(len(samples), i+1+maxRetryNeighbours)]
			if read := s.lateRead(previous, later); read.Earliest > s.taken.Latest+second {
				samples[i] = new(*s)
				samples[i].taken, samples[i].isRetried = read, true
			}
		}
		previous = s
	}
}

// lateRead returns when the export s was read if it was retried: after its own modified_at, and
// after the full captures that show a state between previous and s, but before the next capture
// that is newer. previous may be nil. later are the samples that follow s.
func (s *Sample) lateRead(previous *Sample, later []*Sample) Window {
	deadline := s.taken.Latest + maxRetryTime
	var modified, overtaken Time
	if s.nodesModified < deadline {
		modified = s.nodesModified
	}
	for _, next := range later {
		if !next.hasVersions() || next.stamp.AreNodesCached || next.stamp.AreLogsCached {
			continue
		}
		if !next.hasOlderDocumentThan(s) {
			if next.taken.Latest+second < modified { // the clock that set modified_at is ahead
				return Window{}
			}
			if next.pattern == s.pattern || s.hasOlderDocumentThan(next) {
				deadline = min(deadline, next.taken.Latest)
			}
			break
		}
		fitsBefore := !s.hasOlderDocumentThan(next) && next.nodesModified <= s.nodesModified
		fitsAfter := previous == nil || !next.hasOlderDocumentThan(previous)
		if !fitsBefore || !fitsAfter || next.recorded == (Window{}) || next.taken.Earliest >= deadline {
			overtaken = 0 // the metadata went back, and stayed there
			break
		}
		overtaken = next.taken.Earliest
	}
	read := max(modified, overtaken)
	if read < s.taken.Latest+timeTolerance { // one slow attempt
		return exactly(read)
	}
	return Window{read, max(read, min(read+retryPause, deadline))}
}

func (s *Sample) hasOlderDocumentThan(other *Sample) bool {
	return statediff.Relate(other.stamp, s.stamp).IsOlder()
}

// wasReadBefore reports whether two captures overlap in time, and the versions show that s is the
// earlier one. A full capture reads its documents one after another, so each of the two can have one
// older document. The nodes configuration then decides: see observation.lagsInLogs.
func (s *Sample) wasReadBefore(other *Sample) bool {
	ofOther := statediff.Relate(s.ownStamp(), other.ownStamp())
	hasOnlyNewerLogs := ofOther.Has(statediff.OlderByOverlap) && s.stamp.Versions.Nodes < other.stamp.Versions.Nodes
	return statediff.Relate(other.ownStamp(), s.ownStamp()).Has(statediff.OlderByOverlap) &&
		(!ofOther.IsOlder() || hasOnlyNewerLogs)
}

// withoutLocalTimes returns samples, which are in order, without the times of the names that have no
// time zone. Those names still order their captures, but not in relation to the other dated ones.
func withoutLocalTimes(samples []*Sample) []*Sample {
	samples = lists.Map(samples, func(s *Sample) *Sample {
		if s.mayBeLocal {
			s = new(*s)
			s.taken = Window{}
		}
		return s
	})
	if slices.ContainsFunc(samples, (*Sample).isDated) {
		return inOrder(samples)
	}
	return samples
}

// maxExportDelay is how far the time in a name may be from the export, as when a job retries. It is
// less than the offset of any time zone.
const maxExportDelay = 10 * minute

// findMisdated returns a sample whose name has no time zone, and a time that modified_at
// contradicts, or nil. That happens if names are in local time. samples must be in order.
func findMisdated(samples []*Sample) *Sample {
	var newest *Sample // the last with the highest version of the nodes
	for _, sample := range samples {
		if !sample.mayBeLocal || sample.nodesModified == 0 {
			continue
		}
		if sample.nodesModified > sample.taken.Latest+maxExportDelay {
			return sample
		}
		isChanged := newest != nil && sample.nodesModified > newest.nodesModified
		if isChanged && sample.nodesModified < newest.taken.Earliest-maxExportDelay {
			return newest
		}
		if newest == nil || sample.nodesModified >= newest.nodesModified {
			newest = sample
		}
	}
	return nil
}
