package linter

import (
	"cmp"
	"fmt"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/golden"
	"restate-lint/golden/checkreport"
	"restate-lint/golden/lookup"
	"restate-lint/snapshots/load"
)

// A GoldenRun compares the captures of one search with their golden files, for the golden commands
// and for package goldentest. For each capture, in the order of the search, pass its entry to Add.
// Then call Finish. To accept reports, pass their entries to Rebase and Queue, in the same order. After
// Finish, QueuedFiles returns the golden files that r.Batch would write.
type GoldenRun struct {
	Search     *lookup.Search
	Redactions golden.Redactions
	// Batch holds the reports that are accepted so far. The store changes only if the caller writes it.
	Batch *golden.Batch

	// The next fields sum up what stands in the way of accepting the captures that were passed to
	// Rebase.

	// NeedsConsent is true if some report has a reason for consent. HasOtherCluster is true if some
	// capture comes from a different cluster than its golden file.
	NeedsConsent, HasOtherCluster bool
	// LostHistory is the first golden.Difference.LostHistory that accepting would hide, or empty.
	LostHistory string
	// Contested is the name of a golden file that must not be replaced, or empty. The file describes a
	// different cluster than its capture, and the names of the captures depend on this run's arguments
	// (see lookup.Search.IsRootImplied). So the file may belong to a capture with the same name in
	// another directory.
	Contested string

	entries  []*checkreport.Entry
	lineages golden.Lineages
	queued   []PlannedFile // not yet compared with their predecessors
	// captures has the capture of each entry, and linter is the argument of Finish. Reload needs both.
	captures map[*checkreport.Entry]load.CaptureRef
	linter   *Linter
	// reloaded is the capture that Reload has checked last. Its archive stays open for the next one.
	reloaded load.CaptureRef
}

// A GoldenResult is what a GoldenRun has found out about all its captures together.
type GoldenResult struct {
	// Entries has an entry for each capture. It ends with those of Absent, which are the paths at which
	// a golden file expects a capture, but none was found.
	Entries, Absent []*checkreport.Entry
	// WithholdsNames and RedactionsErr are the results of golden.Store.CheckRedactions.
	WithholdsNames bool
	RedactionsErr  error
	// ScopeErr is about suppressions that apply to several clusters, or nil. Print it after the
	// differences, which may show that a cluster was replaced, and accept nothing.
	ScopeErr error
	// Notice is the result of lookup.UndatedNotice.
	Notice string
	// Remedy is advice for captures whose golden file seems to exist under another name, or nil.
	Remedy *lookup.Remedy
}

// A PlannedFile describes the golden file that accepting the report of its Entry writes.
type PlannedFile struct {
	*checkreport.Entry
	// Reasons are the reasons why the file needs the user's consent. Each can follow "because".
	Reasons []string
	// SincePredecessor is the harm that only an earlier golden file of the cluster shows, or nil. See
	// golden.Batch.CompareWithPredecessor.
	SincePredecessor *golden.Difference
}

// NewGoldenRun returns a run for the captures of search. An error means that the
// redactions of the store are invalid or cannot be read.
func NewGoldenRun(search *lookup.Search) (*GoldenRun, error) {
	redactions, err := search.Store.ReadRedactions()
	captures := make(map[*checkreport.Entry]load.CaptureRef)
	return &GoldenRun{Search: search, Redactions: redactions, Batch: search.Store.NewBatch(), captures: captures}, err
}

// Compare returns the entry for a result of l.LintCapture. It may be called concurrently. An error means
// only that the source positions of the changes could not be read.
func (r *GoldenRun) Compare(l *Linter, result *diagnosis.Result) (*checkreport.Entry, error) {
	c, err := l.CompareWithGolden(result, r.Search.Store, r.Redactions)
	return checkreport.NewEntry(c, result, l.ConfigOf(string(result.Name)).File, r.Redactions), err
}

// Add records the next capture with its entry, and updates the entry with the comparison with the
// previous capture of its dated series (see golden.Lineages.Add). To save memory, the caller may then
// release the capture, and drop or unload e.Difference (see golden.Batch.Unload).
func (r *GoldenRun) Add(capture load.CaptureRef, e *checkreport.Entry) error {
	r.entries, r.captures[e] = append(r.entries, e), capture
	return r.lineages.Add(e.Comparison)
}

// Finish returns the result for all added entries, whose captures l has checked. Call it before any
// golden file is written. rerun is as for lookup.Search.FindRemedy.
func (r *GoldenRun) Finish(l *Linter, rerun func(option, path string) string) (result GoldenResult) {
	r.linter = l
	for _, c := range r.Search.FailedCaptures(checkreport.Comparisons(r.entries)) {
		result.Absent = append(result.Absent, &checkreport.Entry{Comparison: c})
	}
	result.Entries = slices.Concat(r.entries, result.Absent)
	compared := checkreport.Comparisons(result.Entries)
	result.WithholdsNames, result.RedactionsErr = r.Search.Store.CheckRedactions(r.Redactions, compared)
	for _, c := range compared {
		if result.WithholdsNames {
			c.WithholdReason()
		}
	}
	result.ScopeErr = l.Configs.CheckScopes(func() []string { return r.Search.OtherClusters(compared) })
	result.Notice, result.Remedy = lookup.UndatedNotice(compared), r.Search.FindRemedy(compared, rerun)
	return result
}

// Reload restores e by checking its capture again, if e is unloaded. That works for a pipe too, whose
// content package load keeps. The error wraps golden.ErrChanged if the capture now gives another
// report, or none. Call it after Finish.
func (r *GoldenRun) Reload(e *checkreport.Entry) error {
	if !e.IsUnloaded() {
		return nil
	}
	capture := r.captures[e]
	capture.Retain()
	r.reloaded.Release()
	r.reloaded = capture
	result, err := r.linter.LintCapture(capture)
	if err != nil {
		return fmt.Errorf("%s: %w", e.Name(), golden.ErrChanged)
	}
	again, err := r.linter.CompareWithGolden(result, r.Search.Store, r.Redactions)
	if err := cmp.Or(e.Reload(again), err); err != nil {
		return fmt.Errorf("%s: %w", e.Name(), err)
	}
	return nil
}

// Queue adds the report of e to r.Batch, if it needs a new golden file. e must have been rebased, and
// must be one that can be accepted. Queue also takes a report that needs consent, so that the caller can
// show everything that consent would accept before it writes r.Batch.
//
// Only the content of the file stays in memory, so the caller must be done with e.Difference.
func (r *GoldenRun) Queue(e *checkreport.Entry) {
	if r.Batch.Add(e.Difference) {
		r.queued = append(r.queued, PlannedFile{Entry: e, Reasons: e.ConsentReasons()})
	}
	if e.NewReport() != nil {
		r.Batch.Unload(e.Comparison)
	} else {
		e.Difference = nil
	}
}

// QueuedFiles returns the files that Queue has added to r.Batch, in that order. It checks each capture
// again that has a predecessor, and returns the errors of Reload. Call it once, after Finish and after
// all reports are queued, because the name of a predecessor may sort later.
func (r *GoldenRun) QueuedFiles() ([]PlannedFile, error) {
	for i, file := range r.queued {
		if r.Batch.HasPredecessor(file.NewReport(), r.Redactions) {
			if err := r.Reload(file.Entry); err != nil {
				return nil, err
			}
		}
		r.queued[i] = r.withPredecessor(file)
		file.Difference = nil
	}
	return r.queued, nil
}

// Preview returns the file that accepting e would write, without queuing it. Call it after Finish, with
// an entry that was rebased.
func (r *GoldenRun) Preview(e *checkreport.Entry) PlannedFile {
	return r.withPredecessor(PlannedFile{Entry: e, Reasons: e.ConsentReasons()})
}

// withPredecessor returns file with the result of comparing its report with its predecessor. That must
// follow Finish, because the files that it reads must not count as a match of a redaction.
func (r *GoldenRun) withPredecessor(file PlannedFile) PlannedFile {
	since, reasons := r.Batch.CompareWithPredecessor(file.NewReport(), r.Redactions, r.Search.DisplayPath)
	r.NeedsConsent = r.NeedsConsent || len(reasons) > 0
	return PlannedFile{file.Entry, append(reasons, file.Reasons...), since}
}

// Rebase replaces e.Difference with the difference from the golden files as they would be if r.Batch
// were already written (see golden.Batch.Rebase), and records in r what stands in the way of accepting
// it. It ignores an entry that cannot be accepted, or whose reports were dropped. It reloads e first.
func (r *GoldenRun) Rebase(e *checkreport.Entry) error {
	if !e.CanAccept() || e.Current == nil {
		return nil
	}
	if err := r.Reload(e); err != nil {
		return err
	}
	d, err := r.Batch.Rebase(e.Difference)
	if err != nil {
		return err
	}
	d.Dir = e.Dir
	e.Difference = d
	r.NeedsConsent = r.NeedsConsent || len(d.ConsentReasons()) > 0
	r.LostHistory = cmp.Or(r.LostHistory, d.LostHistory())
	r.HasOtherCluster = r.HasOtherCluster || d.IsOtherCluster()
	if r.Search.IsRootImplied && d.IsOtherCluster() {
		r.Contested = d.Accepted.Capture
	}
	return nil
}
