package golden

import "bytes"

// An Update is an accepted report that is ready for Store.Apply. It holds only the bytes of the
// file, so that the updates of many captures can be validated before the first is written.
type Update struct {
	capture string
	// content is nil if the capture has a golden file of its own that stays as it is.
	content []byte
	// isNeeded is false if the baseline of the capture already has the accepted report.
	isNeeded bool
}

// Update returns the update that stores next, a result of d.Accept. A document version that rose is
// no reason to write a file: the stored versions are lower bounds.
func (d *Difference) Update(next *Golden) Update {
	hasOwnFile := d.Accepted.Capture == next.Capture
	u := Update{capture: next.Capture}
	switch {
	case d.IsNewReport || d.needsRewrite || !covers(d.Accepted, next):
		u.isNeeded = true
	case hasOwnFile:
		withOldBounds := next.clone()
		withOldBounds.Versions = d.Accepted.Versions
		withOldBounds.Documents = d.Accepted.Documents
		withOldBounds.PartialTables = d.Accepted.PartialTables
		u.isNeeded = d.Accepted.oldVersion != 0 || !bytes.Equal(withOldBounds.Encode(), d.Accepted.Encode())
	}
	if u.isNeeded || !hasOwnFile {
		u.content = next.Encode()
	}
	return u
}

// Keep returns the update that accepts nothing, for a capture that matches its baseline. See
// Store.Apply for why it can still write a file.
func (d *Difference) Keep() Update {
	u := d.Update(d.Accept(func(string) bool { return false }))
	u.isNeeded = false
	return u
}

// covers reports whether report matches baseline, and has no further facts.
func covers(baseline, report *Golden) bool {
	d := Compare(baseline, report)
	return !d.HasChanges() && len(d.AddedFacts) == 0
}

// Apply writes the golden files that updates need, and returns the names of their captures as a
// set. It stops at the first error.
//
// A dated capture without changes needs no golden file. But it gets one if its baseline has
// changed since the comparison, and no longer matches it.
func (s Store) Apply(updates []Update) (written map[string]bool, err error) {
	written = make(map[string]bool)
	var unchanged []Update
	for _, u := range updates {
		if u.isNeeded {
			if err := s.writeFile(u.capture, u.content); err != nil {
				return written, err
			}
			written[u.capture] = true
		} else if u.content != nil {
			unchanged = append(unchanged, u)
		}
	}
	updated := Store{Dir: s.Dir}.WithCachedBaselines()
	var baseline *Golden // the last one read
	for _, u := range unchanged {
		name := updated.BaselineName(u.capture)
		if name == u.capture {
			continue
		}
		if baseline == nil || baseline.Capture != name {
			baseline, err = s.Read(name)
			if err != nil {
				return written, err
			}
		}
		if report, err := Decode(u.content); err == nil && !Compare(baseline, report).HasChanges() {
			continue
		}
		if err := s.writeFile(u.capture, u.content); err != nil {
			return written, err
		}
		written[u.capture] = true
	}
	return written, nil
}
