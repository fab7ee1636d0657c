package lookup

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"sync"

	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
)

// This file only gives advice. It never decides which golden file a capture has.

// A move is a golden file that may be the baseline of a capture without one.
type move struct {
	from, to string // the name of the file, and the name that it needs
	// root is the place under which the file would have the right name, or "" if there is none.
	root string
}

// ExplainMissing returns sanitized sentences about the captures among compared that have no golden
// file. They name the files that the captures may have had before they were moved, or under another
// root, in which case it sets s.HasOldRoot. Call it before the store is changed.
func (s *Search) ExplainMissing(compared []*golden.Comparison) (sentences []string) {
	missing := lists.Filter(compared, func(c *golden.Comparison) bool { return c.State == golden.Missing })
	if len(missing) == 0 || len(s.stored) == 0 {
		return nil
	}
	unused := s.findUnused(compared)
	var roots, explained []string
	for _, c := range missing {
		moves := s.listMoves(c.Capture, unused)
		i := slices.IndexFunc(moves, func(m move) bool { return c.IsOfCluster(unused[m.from]()) })
		relation := "is of the same cluster"
		if i < 0 { // a cluster that lost its volumes must not pass for a new capture
			relation = "is of another cluster, but may have been accepted for the same path"
			i = slices.IndexFunc(moves, func(m move) bool {
				isOwner := func(other *golden.Comparison) bool { return other.IsOfCluster(unused[m.from]()) }
				return m.root != "" && !s.exists(m.from) && !slices.ContainsFunc(missing, isOwner)
			})
		}
		if i >= 0 {
			roots, explained = append(roots, moves[i].root), append(explained, moves[i].from)
			sentences = append(sentences, s.describeMove(moves[i], relation))
		}
	}
	oldRoots := lists.Without(lists.SortedUnion(roots), []string{""})
	for _, name := range lists.Without(s.stored, explained) { // their exports may have failed or vanished
		if m := s.moveFromRoots(name, oldRoots); m.to != "" && unused[name] != nil {
			sentences = append(sentences, s.describeMove(m, "may have been accepted under an earlier root"))
		}
	}
	sentences = lists.SortedUnion(sentences) // the captures of a series share a file
	if roots = slices.Compact(roots); len(roots) == 1 && s.canBeRoot(roots[0]) {
		sentences[len(sentences)-1] += fmt.Sprintf(". To leave the files where they are, use %s %v",
			s.RootOption, display(roots[0]))
	}
	s.HasOldRoot = len(oldRoots) > 0
	return sentences
}

// moveFromRoots returns the move of the named file if one of roots may have given it that name, and
// else the zero move. It prefers a root under which the path exists, and never replaces a file.
func (s *Search) moveFromRoots(name string, roots []string) (m move) {
	for _, root := range roots {
		to := relative(s.root, path.Join(root, name))
		fitsCurrentRoot := s.exists(name) || anyContains([]string{stdinName, relative(s.root, root)}, name)
		if to != "" && !slices.Contains(s.stored, to) && (s.exists(to) || m.to == "" && !fitsCurrentRoot) {
			m = move{from: name, to: to, root: root}
		}
	}
	return m
}

// describeMove returns the advice to make the move m. relation is the reason, as a predicate.
func (s *Search) describeMove(m move, relation string) string {
	mayHaveCapture := s.exists(m.from) || m.root == ""
	return fmt.Sprintf("%v %s: to compare with it, rename it to %v%s", s.displayFile(m.from), relation,
		s.displayFile(m.to), wording.If(mayHaveCapture, ", or copy it if its own capture still exists"))
}

func (s *Search) canBeRoot(place string) bool {
	return place != "" && lists.All(s.arguments, func(a argument) bool { return a.liesIn(place) })
}

// fileIdentities has golden files by name. Each value reads the identity of the
// file's cluster, which is zero if the file is unreadable.
type fileIdentities map[string]func() statediff.Identity

// findUnused returns the golden files with which no checked capture among compared was compared.
func (s *Search) findUnused(compared []*golden.Comparison) fileIdentities {
	unused := make(fileIdentities)
	checked := lists.Filter(compared, func(c *golden.Comparison) bool { return c.Unchecked == nil })
	for _, name := range s.Store.UnusedNames(checked) {
		unused[name] = sync.OnceValue(func() (identity statediff.Identity) {
			if accepted, err := s.Store.Read(name); err == nil {
				identity = accepted.Stamp().Identity
			}
			return identity
		})
	}
	return unused
}

// listMoves returns the moves of unused files to the named capture, the likeliest first: the files
// that it has under another root, those with its last name, and the others from the latest date back.
func (s *Search) listMoves(capture string, unused fileIdentities) []move {
	var underOtherRoot, namesakes, others []move
	place := path.Join(s.root, capture)
	for _, root := range slices.Backward(withParents(path.Dir(place))) {
		if name := s.Store.BaselineName(relative(root, place)); unused[name] != nil && root != s.root {
			to := cmp.Or(relative(s.root, path.Join(root, name)), capture) // a dated file keeps its date
			underOtherRoot = append(underOtherRoot, move{from: name, to: to, root: root})
		}
	}
	for _, name := range slices.Backward(s.stored) {
		switch {
		case unused[name] == nil:
		case path.Base(name) == path.Base(capture):
			namesakes = append(namesakes, move{from: name, to: capture})
		default:
			others = append(others, move{from: name, to: capture})
		}
	}
	return slices.Concat(underOtherRoot, namesakes, others)
}
