package lookup

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"restate-lint/golden"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/text"
)

// OrphanProblem is the message for each file in Orphans.Names.
const OrphanProblem = "the capture of this golden file no longer exists"

// Orphans describes the golden files that no capture of a run uses, although the run searched the
// directories in which their captures would be.
type Orphans struct {
	// Names lists the golden files whose captures have vanished. Each of them fails a check.
	Names []string
	// Obsolete is the subset of Names that Prune deletes. Each of the other files may be the baseline
	// of a renamed capture.
	Obsolete []string
	// Advice contains a message for each file in Names that is not obsolete, which tells the user what
	// to do with the file. A file that the run's Remedy already covers gets no message.
	Advice []string

	// superseded lists the unused files of a dated series in which the run found a capture that is at
	// least as new. Users are expected to delete old captures, so these files do not fail a check, but
	// Prune deletes them.
	superseded []string
	// unreadable holds the read error of each file in Names that cannot be read.
	unreadable []error
	store      golden.Store
}

// Orphans finds the golden files that no capture uses. It lists the store again, and so sees the
// files that this run has written. The list compared holds the comparisons of the run, and must
// include the result of FailedCaptures. The argument remedy is the result of FindRemedy, and may be
// nil.
func (s *Search) Orphans(compared []*golden.Comparison, remedy *Remedy) Orphans {
	latest := make(map[string]time.Time)
	for _, c := range compared {
		if date, isDated := dated.Parse(c.Capture); isDated && date.Time.After(latest[date.Series]) {
			latest[date.Series] = date.Time
		}
	}
	orphans := Orphans{store: golden.Store{Dir: s.Store.Dir}}
	redactions, _ := s.Store.ReadRedactions() // the caller has read them in order to compare
	for _, name := range lists.Filter(orphans.store.UnusedNames(compared), s.findsAllCapturesOf) {
		isCandidate := remedy != nil && lists.HasSorted(remedy.Files, name)
		if date, isDated := dated.Parse(name); isDated && !date.Time.After(latest[date.Series]) {
			if !isCandidate {
				orphans.superseded = append(orphans.superseded, name)
			}
			continue
		}
		orphans.Names = append(orphans.Names, name)
		if isCandidate {
			continue
		}
		// Any capture of the same cluster may be this file's capture under a new name, even if it has a
		// golden file of its own. It may have been accepted under the new name without a comparison.
		heirs, err := s.capturesOfSameCluster(name, compared, redactions)
		hasRemedy := func(capture string) bool { return remedy != nil && slices.Contains(remedy.Captures, capture) }
		place := path.Join(s.root, name)
		skippedAbove := lists.Filter(s.skipped, func(dir string) bool { return contains(dir, place) })
		switch {
		case slices.ContainsFunc(heirs, hasRemedy):
		case err != nil:
			orphans.unreadable = append(orphans.unreadable, err)
			orphans.Advice = append(orphans.Advice, fmt.Sprintf("%v is never pruned: it may be a baseline, "+
				"and cannot be read.\nMake it readable and check again, or delete it by hand.", s.displayFile(name)))
		// Under an implied root, the capture may lie in another directory. In a skipped directory,
		// it may have a new name that the search has not seen.
		case len(heirs) > 0 && !s.IsRootImplied && len(skippedAbove) == 0:
			orphans.Advice = append(orphans.Advice, s.adviseOnBaseline(name, heirs))
		case len(s.skipped) > 0:
			change := "moved to"
			if len(skippedAbove) > 0 {
				change = "a new name in"
			}
			orphans.Advice = append(orphans.Advice, fmt.Sprintf("%v is not pruned: its capture may have %s %v,\n"+
				"which is not searched for new captures. Name that directory too and check again.\n"+
				"If the capture was deleted, delete the file by hand:\n  %s",
				s.displayFile(name), change, display(slices.Concat(skippedAbove, s.skipped)[0]), s.RemoveCommand(name)))
		default:
			orphans.Obsolete = append(orphans.Obsolete, name)
		}
	}
	return orphans
}

// capturesOfSameCluster returns the names of the captures in compared that come from the cluster
// that the named golden file describes. It returns an error if that file cannot be read.
func (s *Search) capturesOfSameCluster(
	name string, compared []*golden.Comparison, redactions golden.Redactions,
) ([]string, error) {
	file, err := s.Store.ReadRedacted(name, redactions)
	if err != nil {
		return nil, err
	}
	identity := file.Stamp().Identity
	same := lists.Filter(compared, func(c *golden.Comparison) bool { return c.IsOfCluster(identity) })
	return lists.Map(same, func(c *golden.Comparison) string { return c.Capture }), nil
}

// adviseOnBaseline returns the advice for the named golden file, which is unused, but may have
// belonged to one of the given captures before a rename. For a single capture, the advice includes
// a command that copies the unused file over the capture's present golden file. For several
// captures, it only describes that step and leaves the choice to the user, because the copy
// overwrites a file.
func (s *Search) adviseOnBaseline(name string, captures []string) string {
	current := golden.Store{Dir: s.Store.Dir}.BaselineName(captures[0]) // uncached: the file may be new
	advice := ".\nIf that capture was renamed, replace its golden file like this, and check again:\n  " +
		s.formatTransfer("cp", name, s.DisplayPath(current))
	if len(captures) > 1 {
		advice = " (or of " + wording.Count(len(captures)-1, "more capture") + ").\n" +
			"If one was renamed, copy the old file over its golden file, and check again."
	}
	return fmt.Sprintf("%v is never pruned:\nit may be the baseline of %v%s\n"+
		"Then, or if nothing was renamed, delete the old file by hand:\n  %s",
		s.displayFile(name), text.Untrusted(captures[0]), advice, s.RemoveCommand(name))
}

// RemoveCommand returns the shell command that deletes the named golden files.
func (s *Search) RemoveCommand(names ...string) string {
	return "rm " + strings.Join(lists.Map(lists.Map(names, s.DisplayPath), wording.ShellQuotePath), " ")
}

// Prune returns an iterator that deletes the files in Obsolete, and the dated files that a later
// capture of the run supersedes. It yields the path of each file together with the error from
// deleting it. It then yields an empty path and the read error for each unreadable orphan. The
// caller must not prune if Search.IsRootImplied is true.
func (o Orphans) Prune() iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, name := range slices.Concat(o.Obsolete, o.superseded) {
			if !yield(o.store.Path(name), o.store.Remove(name)) {
				return
			}
		}
		for _, err := range o.unreadable {
			if !yield("", err) {
				return
			}
		}
	}
}

// findsAllCapturesOf reports whether the search covers every capture that could use the named
// golden file. A dated file may also be the baseline of a later day. So for
// "captures/2026-12-02/prod", a search of "captures" is enough, but a search of
// "captures/2026-12-02" is not.
func (s *Search) findsAllCapturesOf(name string) bool {
	return !contains(stdinName, name) && slices.ContainsFunc(s.searched, func(dir string) bool {
		isAboveAllDays := !dated.HasDate(dir) && dated.HasDate(relative(dir, name))
		return contains(dir, name) && (isAboveAllDays || !dated.HasDate(name))
	})
}
