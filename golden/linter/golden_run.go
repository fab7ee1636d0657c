package linter

import (
	"cmp"
	"slices"

	"restate-lint/analyze/diagnosis"
	"restate-lint/golden"
	"restate-lint/golden/checkreport"
	"restate-lint/golden/lookup"
	"restate-lint/snapshots/base/lists"
)

// A GoldenRun compares the captures of one search with their golden files, for the golden commands
// and for package goldentest. For each capture, in the order of the search, pass its entry to Add.
// Then call Finish. Accept returns the golden files that accepting the reports would write.
type GoldenRun struct {
	Search     *lookup.Search
	Redactions golden.Redactions
	// Batch holds the reports that are accepted so far. The store changes only if the caller writes it.
	Batch *golden.Batch

	// The next fields sum up what stands in the way of accepting the captures that were passed to
	// Accept or Rebase.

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
	return &GoldenRun{Search: search, Redactions: redactions, Batch: search.Store.NewBatch()}, err
}

// Compare returns the entry for a result of l.LintCapture. It may be called concurrently. An error means
// only that the source positions of the changes could not be read.
func (r *GoldenRun) Compare(l *Linter, result *diagnosis.Result) (*checkreport.Entry, error) {
	c, err := l.CompareWithGolden(result, r.Search.Store, r.Redactions)
	return checkreport.NewEntry(c, result, l.ConfigOf(string(result.Name)).File, r.Redactions), err
}

// Add records the entry of the next capture, and updates it with the comparison with the previous
// capture of its dated series (see golden.Lineages.Add). Afterwards the caller may drop the parts of
// e.Difference that it no longer needs, to save memory.
func (r *GoldenRun) Add(e *checkreport.Entry) error {
	r.entries = append(r.entries, e)
	return r.lineages.Add(e.Comparison)
}

// Finish returns the result for all added entries, whose captures l has checked. Call it before any
// golden file is written. rerun is as for lookup.Search.FindRemedy.
func (r *GoldenRun) Finish(l *Linter, rerun func(option, path string) string) (result GoldenResult) {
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

// Accept queues the reports of captures in r.Batch, as if they were accepted one after the other, and
// returns the files that it has queued, in that order. It also queues a report that needs consent, so
// that the caller can show everything that consent would accept before it writes r.Batch.
//
// The function each must pass the entries to visit in the order of the search, and return the errors
// of visit. It may produce the entries as it goes, but Finish must have been called when it returns.
// Accept rebases each entry (see Rebase), and passes it to isWanted, whose result says whether to
// queue it. Accept then drops both reports from the entry, so that only one capture is in memory.
func (r *GoldenRun) Accept(
	each func(visit func(*checkreport.Entry) error) error, isWanted func(*checkreport.Entry) bool,
) ([]PlannedFile, error) {
	var plans []func() PlannedFile
	err := each(func(e *checkreport.Entry) error {
		if err := r.Rebase(e); err != nil {
			return err
		}
		if isWanted(e) && e.CanAccept() && r.Batch.Add(e.Difference) {
			plans = append(plans, r.plan(e))
		}
		if e.Difference != nil {
			e.Difference = new(*e.Difference) // r.Batch may still need the reports
			e.Accepted, e.Current = nil, nil
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return lists.Map(plans, func(complete func() PlannedFile) PlannedFile { return complete() }), nil
}

// Preview returns the file that accepting e would write, without queuing it. Call it after Finish, with
// an entry that was rebased.
func (r *GoldenRun) Preview(e *checkreport.Entry) PlannedFile { return r.plan(e)() }

// plan returns a function that compares the report of e with its predecessor, and returns its file.
// That comparison must wait until all reports are queued, because the name of the predecessor may sort
// later. It must also follow Finish, because the files that it reads must not count as a match of a
// redaction.
func (r *GoldenRun) plan(e *checkreport.Entry) func() PlannedFile {
	report, ownReasons := e.NewReport(), e.ConsentReasons()
	return func() PlannedFile {
		since, reasons := r.Batch.CompareWithPredecessor(report, r.Redactions, r.Search.DisplayPath)
		r.NeedsConsent = r.NeedsConsent || len(reasons) > 0
		return PlannedFile{e, append(reasons, ownReasons...), since}
	}
}

// Rebase replaces e.Difference with the difference from the golden files as they would be if r.Batch
// were already written (see golden.Batch.Rebase), and records in r what stands in the way of accepting
// it. It ignores an entry that cannot be accepted, or whose reports were dropped.
func (r *GoldenRun) Rebase(e *checkreport.Entry) error {
	if !e.CanAccept() || e.Current == nil {
		return nil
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
