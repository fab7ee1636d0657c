package golden

import "cmp"

// A Batch accepts the reports of several captures as if one command ran for each. For each capture,
// in the order of time, call Rebase, and pass the result to Add if it is accepted. Nothing reaches
// the store before Write.
type Batch struct {
	// store selects baselines as if all files had been written.
	store Store
	// files has the content of each added file, by the name of its capture.
	files map[string][]byte
	// unwritten lists the keys of files that await Write.
	unwritten []string
	// err wraps ErrUnchecked if an added capture was not checked.
	err error
	// baseline caches the file that Rebase decoded last, and rebased the last comparison with it.
	// Most exports of a long series equal the one before.
	baseline *Golden
	rebased  *Difference
}

// NewBatch returns an empty batch that writes to s.
func (s Store) NewBatch() *Batch {
	return &Batch{store: Store{Dir: s.Dir}.WithCachedBaselines(), files: make(map[string][]byte)}
}

// Rebase returns the difference that the capture of d has once the batch is written. d is its
// unfiltered comparison with the store. The result is d, unless an earlier capture of the same
// dated series has added a file. An error means that this file is malformed, or that the source
// positions of the changes could not be read.
func (b *Batch) Rebase(d *Difference) (_ *Difference, err error) {
	name := b.store.BaselineName(d.Current.Capture)
	switch {
	case b.files[name] == nil:
		return d, nil
	case b.baseline == nil || b.baseline.Capture != name:
		if b.baseline, err = Decode(b.files[name]); err != nil {
			return nil, err
		}
	case b.rebased.Current.State == d.Current.State && b.rebased.rolledBack == nil:
		return b.rebased.repeat(d.Current.Capture), nil
	}
	b.rebased, err = d.against(b.baseline)
	return b.rebased, err
}

// Add accepts the whole report of d, a result of Rebase. It returns false if the capture does not
// need a new file. The caller must have obtained consent to d.ConsentReasons.
func (b *Batch) Add(d *Difference) bool {
	b.err = cmp.Or(b.err, d.Current.requireChecked())
	if !d.needsFile() {
		return false
	}
	name := d.Current.Capture
	b.files[name] = d.Accept().Encode()
	b.unwritten = append(b.unwritten, name)
	b.store.addBaseline(name)
	return true
}

// Write writes the files that were added since its last call, and returns the names of their
// captures in that order. It stops at the first error. If any capture was not checked, it writes
// nothing, and the error wraps ErrUnchecked.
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
