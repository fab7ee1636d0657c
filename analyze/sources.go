package analyze

import (
	"errors"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

// ResolvePositions fills in the line and column of every position in the findings. It reads each
// source once, and returns the joined read errors.
func (r *Result) ResolvePositions() error {
	var all []*text.Position
	for i := range r.Findings {
		all = append(all, FindingPositions(&r.Findings[i])...)
	}
	_, err := ResolvePositions(all)
	return err
}

// FindingPositions returns pointers to the positions of the findings and of their evidence.
func FindingPositions(findings ...*lint.Finding) (all []*text.Position) {
	for _, f := range findings {
		all = append(all, &f.Pos)
		for i := range f.Evidence {
			all = append(all, &f.Evidence[i].Pos)
		}
	}
	return all
}

// ResolvePositions fills in the line and column of the given positions, and returns their source
// lines, keyed by the resolved position. It reads each source once. If a source is unreadable, the
// other positions are still resolved, and the errors are joined.
func ResolvePositions(all []*text.Position) (map[text.Position]text.Line, error) {
	bySource := make(map[*text.Source][]*text.Position)
	for _, at := range all {
		if at.Source != nil {
			bySource[at.Source] = append(bySource[at.Source], at)
		}
	}
	var errs error
	found := make(map[text.Position]text.Line)
	for source, positions := range bySource {
		wanted := lists.Map(positions, func(at *text.Position) text.Position { return *at })
		lines, err := source.Lines(wanted)
		errs = errors.Join(errs, err)
		for i, at := range positions {
			if lines[i].Pos.Line > 0 {
				*at = lines[i].Pos
				found[*at] = lines[i]
			}
		}
	}
	return found, errs
}

// HashSources fills in the SHA-256 hash of every document's source file, and returns the joined
// errors of the sources that could not be read.
func (r *Result) HashSources() error {
	var errs error
	hashes := make(map[text.Untrusted]string)
	for i, d := range r.Snapshot.Documents {
		hash, known := hashes[d.Source.Name]
		if !known {
			var err error
			hash, err = d.Source.SHA256()
			errs = errors.Join(errs, err)
			hashes[d.Source.Name] = hash
		}
		r.Documents[i].SHA256 = hash
	}
	return errs
}
