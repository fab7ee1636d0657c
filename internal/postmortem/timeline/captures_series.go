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
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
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
	// Check reads the named captures, runs the rules on them, and yields one result for each name, in
	// order. A name may occur more than once. Check is never asked for the name of a sample that came
	// from Sample.Repeat or UnreadableSample.
	Check func(names []string) iter.Seq[Checked]
	// Reconfigure applies the configured severities and suppressions for the named capture to f, a
	// finding that only the comparison of two captures shows. It may be nil.
	Reconfigure func(name string, f *lint.Finding)
	// PathOf returns the argument with which a command reads the named capture, or "" if there is
	// none. It may be nil.
	PathOf func(name string) string
}

// Checked is the result of running the rules on one capture, or the error that prevented that.
type Checked struct {
	Name   string
	Result *analyze.Result
	Err    error
}

// onlyNode returns the id of the cluster's only node, if all captures together contain exactly one
// registered node. Otherwise it returns 0.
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
	// Argument is the position of the capture's path on the command line. It decides the order of
	// captures whose times and versions are equal.
	Argument int

	name string
	naming
	taken Window
	// isRetried is true for an export that was read later than the time in its name, because the
	// export job had to retry. taken is then the later time. See redateRetries.
	isRetried bool
}

// A naming describes the form of a capture's name. All captures of one recurring job have the same
// naming.
type naming struct {
	pattern    string // the name apart from its date; empty if it has no date
	mayBeLocal bool   // the time comes from a name without a time zone
}

// A content describes what a capture contains. Captures with the same files share it.
type content struct {
	source        string          // the name to pass to Series.Check
	failure       string          // why the capture cannot be used, or empty
	stamp         statediff.Stamp // its capture name is source; see Sample.ownStamp
	versions      documentVersions
	recorded      Window // when the capture itself says that it was taken
	nodesModified Time
	nodesWritten  Time             // see statediff.NodesWrittenAt
	nodes         []cluster.NodeID // the first two registered nodes, for Series.onlyNode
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
		nodesWritten:  timeOf(statediff.NodesWrittenAt(capture.Snapshot)),
		servers:       serverKeysOf(capture.Snapshot),
	}
	// Copy the name, so that the sample does not keep the text of the capture in memory.
	contents.stamp.Name = strings.Clone(contents.stamp.Name)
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

// ownStamp returns a copy of s.stamp that contains the name of this sample and, for a retried
// export, its corrected time. s.stamp itself cannot contain these, because all samples with the
// same content share it.
func (s *Sample) ownStamp() statediff.Stamp {
	stamp := s.stamp
	stamp.Capture = s.name
	if s.isRetried && s.isDated() {
		stamp.Began = s.taken.Earliest.UTC()
	}
	return stamp
}

func (s *Sample) isDated() bool { return s.taken.Earliest != 0 }

// documentVersions holds the version of the nodes configuration, the version of the log metadata,
// and the sum of the versions of all other documents.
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

// compareSamples orders samples by time, then by the versions of their documents, then by their
// position on the command line and by name. An unknown time or version comes first.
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

// compareSharedVersions orders two captures by the versions of their documents, and ignores a
// version that either capture lacks. If the metadata store did not respond, a capture contains at
// most the versions of the nodes configuration and the log metadata, from the cache of a node.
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
	merged := insertByVersions(insertByVersions(others, orderAcrossRestores(stored)), withTime)
	// places holds the indexes of the samples with versions. Only these are swapped, so that a failed
	// capture between two of them does not prevent their reordering.
	var places []int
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

// orderAcrossRestores takes undated samples in the order of their versions. A restore makes that
// order wrong. If the times at which their nodes configurations were written show this, it sorts
// the samples by those times. It returns samples.
func orderAcrossRestores(samples []*Sample) []*Sample {
	byWriting := func(a, b *Sample) int {
		tolerance := second // a tool may have rounded the time
		if a.versions.nodes != b.versions.nodes {
			tolerance = maxExportDelay // different clocks may have stamped the two versions
		}
		if max(a.nodesWritten-b.nodesWritten, b.nodesWritten-a.nodesWritten) <= tolerance {
			return 0
		}
		return cmp.Compare(a.nodesWritten, b.nodesWritten)
	}
	if lists.All(samples, func(s *Sample) bool { return s.nodesWritten != 0 }) && !slices.IsSortedFunc(samples, byWriting) {
		slices.SortStableFunc(samples, func(a, b *Sample) int { return cmp.Compare(a.nodesWritten/second, b.nodesWritten/second) })
	}
	return samples
}

// insertByVersions returns series with the undated samples inserted where their versions belong.
// Both lists must already be in order.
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

// belongsBefore reports whether the undated sample s should be inserted before rest, the non-empty
// remainder of a series. s goes before a dated capture unless its metadata shows that it is later,
// so that an old, healthy capture cannot come last and hide an ongoing fault.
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

// hasStoredVersions reports whether the capture read both the nodes configuration and the log
// metadata from the metadata store.
func (s *Sample) hasStoredVersions() bool { return s.versions.nodes > 0 && s.versions.logs > 0 }

// docs/export-metadata.sh retries for up to maxRetryTime, with pauses of retryPause, while the
// metadata store has no leader. The name of such an export contains the time of the first attempt,
// so its content can be newer than its name suggests.
const (
	retryPause   = 10 * second
	maxRetryTime = minute
	// maxRetryNeighbours limits the later captures with which an export is compared.
	maxRetryNeighbours = 64
)

// redateRetries finds the exports that were read later than the time in their names, and replaces
// each in samples by a copy with the later time. samples must be sorted by time.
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

// lateRead estimates when the export s was really read, assuming that it was retried. The export
// was read after the modified_at that it contains, and before the next capture with newer metadata.
// It was also read after any full capture whose metadata is no older than that of the preceding
// sample, but older than that of s.
//
// previous is the preceding sample, or nil, and later are the samples that follow s. The result is
// zero if nothing gives a lower bound.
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
	// A short delay means a single slow attempt, without a pause for a retry.
	if read < s.taken.Latest+timeTolerance {
		return exactly(read)
	}
	return Window{read, max(read, min(read+retryPause, deadline))}
}

func (s *Sample) hasOlderDocumentThan(other *Sample) bool {
	return statediff.Relate(other.stamp, s.stamp).IsOlder()
}

// wasReadBefore reports whether s and other overlap in time, and their versions show that s was
// read first. A full capture reads its documents one after another, so each of the two captures can
// be ahead in a different document. In that case, the capture with the older nodes configuration
// counts as first: see observation.lagsInLogs.
func (s *Sample) wasReadBefore(other *Sample) bool {
	ofOther := statediff.Relate(s.ownStamp(), other.ownStamp())
	hasOnlyNewerLogs := ofOther.Has(statediff.OlderByOverlap) && s.stamp.Versions.Nodes < other.stamp.Versions.Nodes
	return statediff.Relate(other.ownStamp(), s.ownStamp()).Has(statediff.OlderByOverlap) &&
		(!ofOther.IsOlder() || hasOnlyNewerLogs)
}

// withoutLocalTimes returns a copy of samples in which every time that came from a name without a
// time zone is cleared. samples must be in order. If no sample with a time remains, that order is
// kept. Otherwise the samples are ordered again by inOrder.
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

// maxExportDelay is the largest expected difference between the timestamp in a capture's file or
// folder name and the time at which the capture was really taken. The two differ when a job
// retries, for example. The value is less than the offset of any time zone from UTC, so that
// findMisdated can still detect names that use local time.
const maxExportDelay = 10 * minute

// findMisdated returns a sample whose time comes from a name without a time zone, and contradicts
// the modified_at of the nodes configuration. That happens if the names use local time instead of
// UTC. It returns nil if there is no such sample. samples must be in order.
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
