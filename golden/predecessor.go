package golden

import (
	"cmp"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text/escape"
)

// A capture without a golden file of its name may still have a past. Its predecessor is the newest
// golden file that has its cluster fingerprint and earlier versions, whatever that file is called.

// A clusterKey is equal for the reports of one cluster.
type clusterKey struct {
	fingerprint statediff.FingerprintKey
	name        string // set only if the fingerprint is redacted, and so does not tell clusters apart
}

// A knownFile is a golden file that is stored, or that a Batch has queued.
type knownFile struct {
	datedName
	versions statediff.Versions
	content  []byte
}

// A clusterIndex lists golden files by their cluster, in the order in which they were added.
type clusterIndex map[clusterKey][]knownFile

func clusterKeyOf(g *Golden) clusterKey {
	id := g.Stamp().Identity
	if _, isValid := cluster.ParseFingerprint(id.Fingerprint); isValid {
		id.Name = ""
	}
	return clusterKey{statediff.KeyOfFingerprint(id.Fingerprint), id.Name}
}

// add lists the golden file with the given capture name and content. g is that content, redacted.
func (index clusterIndex) add(name string, content []byte, g *Golden) {
	key := clusterKeyOf(g)
	date, _ := parseDatedName(name)
	index[key] = append(index[key], knownFile{date, g.Versions, content})
}

// NewReport returns the current report for Batch.CompareWithPredecessor. It returns nil if d is nil, or
// if the capture has a golden file, or has no cluster fingerprint, as is the case for a rebuilt cluster.
func (d *Difference) NewReport() *Golden {
	if d == nil || !d.IsNewReport || d.Current.Stamp().Fingerprint == "" {
		return nil
	}
	return d.Current
}

// HasPredecessor reports whether CompareWithPredecessor needs the whole report current, which may be nil
// or unloaded (see Batch.Unload). If it does not, that method accepts an unloaded report too.
func (b *Batch) HasPredecessor(current *Golden, r Redactions) bool {
	if current == nil {
		return false
	}
	b.indexStore(r)
	predecessor, _ := findPredecessor(current, b.byCluster[clusterKeyOf(current)])
	return predecessor != nil
}

// CompareWithPredecessor looks for harm that a new report does not show by itself. current is the
// NewReport of a result of Rebase, and may be nil. r is the result of Store.ReadRedactions, and
// displayPath formats the path of the named capture's golden file. Add all reports that are accepted
// together before this call, so that the order of their names does not matter.
//
// It returns the reasons for consent that Difference.ConsentReasons lacks, each of which names a golden
// file. since is the difference from the predecessor, without the findings that current shows by
// itself. Of the two reports, it keeps only Accepted.Capture, so that a caller can keep many. It is nil
// unless that difference needs consent. It needs none if an accepted golden file with the same metadata
// versions as current already has that harm. An unreadable golden file is a reason too, because it may
// be the predecessor.
func (b *Batch) CompareWithPredecessor(
	current *Golden, r Redactions, displayPath func(name string) string,
) (since *Difference, reasons []string) {
	if current == nil {
		return nil, nil
	}
	b.indexStore(r)
	predecessor, twin := findPredecessor(current, b.byCluster[clusterKeyOf(current)])
	if since = predecessor.findHarm(current, r); since != nil && (twin == nil || twin.findHarm(current, r) != nil) {
		source := " (compared with " + escape.Sanitize(displayPath(predecessor.name)) + ")"
		reasons = lists.Map(since.hiddenHarm(), func(reason string) string { return reason + source })
		since.Findings = lists.Filter(since.Findings, func(c statediff.FindingChange) bool { return c.IsHidden() || c.IsGone() })
		since.Accepted, since.Current = &Golden{Capture: predecessor.name}, nil
		return since, reasons
	}
	if b.unreadable != "" {
		reasons = append(reasons, escape.Sanitize(displayPath(b.unreadable))+" cannot be read, and may be of its cluster")
	}
	return nil, reasons
}

// indexStore puts the stored files at the front of b.byCluster and sets b.unreadable, unless it has
// done so before.
func (b *Batch) indexStore(r Redactions) {
	if b.isStoreIndexed {
		return
	}
	added := b.byCluster
	b.byCluster, b.isStoreIndexed = make(clusterIndex), true
	names, _ := b.store.List() // an unreadable store is reported when a capture is compared with it
	for _, name := range names {
		content, readErr := b.store.readFile(relativePath(name), maxFileBytes)
		if g, err := Decode(content); cmp.Or(readErr, err) == nil {
			b.byCluster.add(name, content, r.apply(g))
		} else {
			b.unreadable = name
		}
	}
	for key, files := range added {
		b.byCluster[key] = append(b.byCluster[key], files...)
	}
}

// findPredecessor returns the predecessor of current among the files of its cluster, and the last file
// with the same versions that was accepted before current. Either is nil if there is none.
//
// A file with the same versions is no predecessor, because nothing tells which state came first. Nor is
// a file of the same dated series: it has a later date, or it would be the baseline of current.
func findPredecessor(current *Golden, files []knownFile) (predecessor, twin *knownFile) {
	own, isDated := parseDatedName(current.Capture)
	isAfterOwn := false
	for i := range files {
		switch file := &files[i]; {
		case file.name == own.name:
			isAfterOwn = true
		case file.versions == current.Versions:
			if !isAfterOwn {
				twin = file
			}
		case file.versions.Exceed(current.Versions), isDated && file.series == own.series:
		case predecessor == nil || file.versions.Compare(predecessor.versions) >= 0:
			predecessor = file
		}
	}
	return predecessor, twin
}

// findHarm returns the difference between the file and current, if that shows harm that current does
// not show by itself. Otherwise, and for a nil file, it returns nil.
func (file *knownFile) findHarm(current *Golden, r Redactions) *Difference {
	if file == nil {
		return nil
	}
	if accepted, err := Decode(file.content); err == nil { // only a queued file can fail, and Write refuses it
		accepted.Capture = file.name
		if d := differenceOf(r.apply(accepted), current); len(d.hiddenHarm()) > 0 {
			return d
		}
	}
	return nil
}
