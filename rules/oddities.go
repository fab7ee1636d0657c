package rules

import (
	"iter"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// oddities yields every odd value of the documents that were captured, and what it is about. What could not be read of one
// may be as odd: without a finding the rule is undecided then.
func oddities(pass *Pass) iter.Seq2[snapshots.Oddity, Subject] {
	return func(yield func(snapshots.Oddity, Subject) bool) {
		for _, document := range pass.Snapshot.Documents {
			if !document.Complete {
				pass.Lacks(document.Kind)
			}
		}
		for _, oddity := range pass.Snapshot.Oddities {
			if !yield(oddity, subjectOddity(oddity, nil)) {
				return
			}
		}
		for log := range pass.Snapshot.Logs.All() {
			for _, oddity := range log.Oddities {
				if !yield(oddity, subjectOddity(oddity, &log.ID)) {
					return
				}
			}
		}
	}
}

// subjectOddity names an odd value by what it is, not by where it stands: lists come in any order.
func subjectOddity(oddity snapshots.Oddity, log *cluster.LogID) Subject {
	return Subject{Log: log, Document: oddity.Document.Key(), Part: strings.ReplaceAll(oddity.What, " ", "-")}
}
