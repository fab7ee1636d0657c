package golden

import "cmp"

// A Batch accepts the reports of several captures, with the same result as running "golden accept"
// on each in turn. The order matters in a dated series, where the file that is accepted for one
// capture becomes the baseline of the next (see Store.BaselineName).
//
// For each capture, from the oldest to the newest, call Rebase, and pass the result to Add in order
// to accept it. The store is not modified until Write is called.
type Batch struct {
	// store is the destination. Its BaselineName already takes the added files into account.
	store Store
	// files holds the content of each added file, by the name of its capture.
	files map[string][]byte
	// unwritten lists the keys of files that await Write.
	unwritten []string
	// err wraps ErrUnchecked if an added capture was not checked.
	err error
	// baseline caches the file that Rebase decoded last, and rebased caches the last comparison with
	// that file. They save work because most exports of a long series equal their predecessor.
	baseline *Golden
	rebased  *Difference
	// byCluster lists the golden files for CompareWithPredecessor: first the stored ones, and then the
	// added ones in the order of Add. It lacks the stored files until isStoreIndexed is true.
	byCluster      clusterIndex
	isStoreIndexed bool
	// unreadable is the name of a stored file that indexStore could not read, or "".
	unreadable string
}

// NewBatch returns an empty batch that writes to s.
func (s Store) NewBatch() *Batch {
	return &Batch{store: Store{Dir: s.Dir}.WithCachedBaselines(), files: map[string][]byte{}, byCluster: clusterIndex{}}
}

// Rebase returns the difference between a capture and its golden file, as it would be if the files
// queued by Add were already written. d is the difference from the golden file on disk. It must not
// have been filtered with ApplyFilter.
//
// If Add has accepted a file for an earlier capture whose name differs only in its date, Rebase
// compares the capture with that file. Otherwise it returns d. An error means that the added file
// is malformed, or that the source positions of the changes could not be read.
func (b *Batch) Rebase(d *Difference) (_ *Difference, err error) {
	name := b.store.BaselineName(d.Current.Capture)
	switch {
	case b.files[name] == nil:
		return d, nil
	case b.baseline == nil || b.baseline.Capture != name:
		if b.baseline, err = Decode(b.files[name]); err != nil {
			return nil, err
		}
	case b.rebased.Current.State == d.Current.State && b.rebased.rolledBack == nil && b.rebased.sincePrevious == nil:
		return b.rebased.repeat(d.Current.Capture), nil
	}
	b.rebased, err = d.against(b.baseline)
	return b.rebased, err
}

// Add accepts the whole current report of d, which must be a result of Rebase, and queues its
// golden file for Write. It returns false, and queues nothing, if the capture does not need a new
// file. If d.ConsentReasons is not empty, the caller must first obtain the user's consent.
func (b *Batch) Add(d *Difference) bool {
	b.err = cmp.Or(b.err, d.Current.requireChecked())
	if !d.NeedsFile() {
		return false
	}
	name := d.Current.Capture
	b.files[name] = d.Accept().Encode()
	b.unwritten = append(b.unwritten, name)
	b.store.addBaseline(name)
	b.byCluster.add(name, b.files[name], d.Current)
	return true
}

// Write writes the files that were added since its last call, in the order in which they were
// added, and returns the names of their captures. It stops at the first error. If any capture that
// was passed to Add could not be checked, Write writes nothing, and returns an error that wraps
// ErrUnchecked.
func (b *Batch) Write() (written []string, err error) {
	if b.err != nil {
		return nil, b.err
	}
	for _, name := range b.unwritten {
		if err := b.store.writeFile(name, b.files[name]); err != nil {
			return written, err
		}
		written = append(written, name)
	}
	b.unwritten = nil
	return written, nil
}
