package lookup

import (
	"fmt"
	"iter"
	"path"
	"slices"
	"strings"
	"time"

	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/text"
)

// OrphanProblem describes each of Orphans.Names.
const OrphanProblem = "the capture of this golden file no longer exists"

// Orphans are the golden files below the searched directories that no capture of a run uses.
type Orphans struct {
	// Names has the files whose captures have vanished. Each of them fails a check.
	Names []string
	// Obsolete has those of Names that Prune deletes. The others may be the baseline of a renamed
	// capture.
	Obsolete []string
	// Advice says for each of the others how to compare with it, unless the Remedy of the run does.
	Advice []string

	// superseded has the files of old dated captures, which are expected to be deleted.
	superseded []string
	// unreadable has the errors from reading those of Names that cannot be read.
	unreadable []error
	store      golden.Store
}

// Orphans returns the unused files of the store as it is now. compared must include the result of
// FailedCaptures. remedy is that of the run, and may be nil.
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
		isCandidate := remedy != nil && slices.Contains(remedy.Candidates, name)
		if date, isDated := dated.Parse(name); isDated && !date.Time.After(latest[date.Series]) {
			if !isCandidate {
				orphans.superseded = append(orphans.superseded, name)
			}
			continue
		}
		orphans.Names = append(orphans.Names, name)
		// That a capture has a file of its own proves nothing: it may have been accepted under its new
		// name without a comparison.
		heirs, err := s.capturesOfSameCluster(name, compared, redactions)
		hasRemedy := func(capture string) bool { return remedy != nil && slices.Contains(remedy.Captures, capture) }
		place := path.Join(s.root, name)
		skippedAbove := lists.Filter(s.skipped, func(dir string) bool { return contains(dir, place) })
		switch {
		case isCandidate, slices.ContainsFunc(heirs, hasRemedy):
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

// capturesOfSameCluster returns the names of those of compared that are of the cluster of the named
// golden file, or the error from reading that file.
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

// adviseOnBaseline says how to compare one of captures with the named golden file. Of several, it
// leaves the choice to the user, because the copy replaces a baseline.
func (s *Search) adviseOnBaseline(name string, captures []string) string {
	current := golden.Store{Dir: s.Store.Dir}.BaselineName(captures[0]) // it may just have been written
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

// Prune deletes the obsolete files, and those of dated captures that a later capture of the run
// supersedes. It yields the path of each file, with the error from deleting it, and then the error of
// each unreadable file, without a path. The caller must not prune under an implied root.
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

// findsAllCapturesOf reports whether the search covers every capture that could use the named golden
// file. A dated file may be the baseline of a later day, so it takes a search above all days.
func (s *Search) findsAllCapturesOf(name string) bool {
	return !contains(stdinName, name) && slices.ContainsFunc(s.searched, func(dir string) bool {
		isAboveAllDays := !dated.HasDate(dir) && dated.HasDate(relative(dir, name))
		return contains(dir, name) && (isAboveAllDays || !dated.HasDate(name))
	})
}
