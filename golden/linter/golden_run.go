package linter

import (
	"cmp"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/golden"
	"restate-lint/golden/checkreport"
	"restate-lint/golden/lookup"
)

// A GoldenRun compares the captures of one search with their golden files, for the golden commands
// and for package goldentest. For each capture, in the order of the search, pass the result of
// Compare or Unchecked to Add. Then call Finish. To accept a report, pass the result of Rebase to
// Batch.Add.
type GoldenRun struct {
	Search     *lookup.Search
	Redactions golden.Redactions
	// Batch holds the reports that are accepted so far.
	Batch *golden.Batch
	Obstacles

	entries  []*checkreport.Entry
	lineages golden.Lineages
}

// Obstacles sums up what stands in the way of accepting the captures that were passed to
// GoldenRun.Rebase.
type Obstacles struct {
	// NeedsConsent is true if some report has golden.Difference.ConsentReasons. HasOtherCluster is true
	// if some capture comes from a different cluster than its golden file.
	NeedsConsent, HasOtherCluster bool
	// LostHistory is the first golden.Difference.LostHistory that accepting would hide, or empty.
	LostHistory string
	// Contested is the name of a golden file that must not be replaced, or empty. The file describes a
	// different cluster than its capture, and the names of the captures depend on this run's arguments
	// (see lookup.Search.IsRootImplied). So the file may belong to a capture with the same name in
	// another directory.
	Contested string
}

// A GoldenResult is what a GoldenRun has found out about all its captures together.
type GoldenResult struct {
	// Entries has an entry for each capture. It ends with those of Absent, which are the paths at which
	// a golden file expects a capture, but none was found.
	Entries, Absent []*checkreport.Entry
	// Comparisons holds the Comparison of each of Entries.
	Comparisons []*golden.Comparison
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

// Unchecked returns the entry for the named capture, which has no result for the given reason.
func (r *GoldenRun) Unchecked(name string, why *analyze.Unchecked) *checkreport.Entry {
	return checkreport.UncheckedEntry(name, r.Redactions.InUnchecked(why))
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
	result.Entries = append(r.entries, result.Absent...)
	compared := checkreport.Comparisons(result.Entries)
	result.WithholdsNames, result.RedactionsErr = r.Search.Store.CheckRedactions(r.Redactions, compared)
	for _, c := range compared {
		if result.WithholdsNames {
			c.WithholdReason()
		}
	}
	result.ScopeErr = l.Configs.CheckScopes(func() []string { return r.Search.OtherClusters(compared) })
	result.Comparisons, result.Notice = compared, lookup.UndatedNotice(compared)
	result.Remedy = r.Search.FindRemedy(compared, rerun)
	return result
}

// Rebase returns the difference of a capture from the golden files as they would be if r.Batch were
// already written (see golden.Batch.Rebase), and updates r.Obstacles. stored is the difference from
// the files that are on disk now.
func (r *GoldenRun) Rebase(stored *golden.Difference) (*golden.Difference, error) {
	d, err := r.Batch.Rebase(stored)
	if err != nil {
		return nil, err
	}
	r.NeedsConsent = r.NeedsConsent || len(d.ConsentReasons()) > 0
	r.LostHistory = cmp.Or(r.LostHistory, d.LostHistory())
	r.HasOtherCluster = r.HasOtherCluster || d.IsOtherCluster()
	if r.Search.IsRootImplied && d.IsOtherCluster() {
		r.Contested = d.Accepted.Capture
	}
	return d, nil
}

// CompareWithPredecessor is golden.Batch.CompareWithPredecessor for r.Batch, and updates r.Obstacles.
// Call it after Finish, because it reads files that must not count as a match of a redaction.
func (r *GoldenRun) CompareWithPredecessor(current *golden.Golden) (since *golden.Difference, reasons []string) {
	since, reasons = r.Batch.CompareWithPredecessor(current, r.Redactions, r.Search.DisplayPath)
	r.NeedsConsent = r.NeedsConsent || len(reasons) > 0
	return since, reasons
}
