package rules

import (
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// eachOddity visits every odd value of the documents that were captured, with what it is about. What could not be read of one
// may be as odd: without a finding the rule is undecided then.
func eachOddity(pass *lint.Pass, visit func(snapshots.Anomaly, lint.Subject)) {
	for _, document := range pass.Snapshot.Documents {
		pass.Requires(document.Complete, document.Kind)
	}
	for _, oddity := range pass.Snapshot.Oddities {
		visit(oddity, subjectOddity(oddity, nil))
	}
	for log := range pass.Snapshot.Logs.All() {
		for _, oddity := range log.Oddities {
			visit(oddity, subjectOddity(oddity, &log.ID))
		}
	}
}

// subjectOddity names an odd value by what it is, not by where it stands: lists come in any order.
func subjectOddity(oddity snapshots.Anomaly, log *cluster.LogID) lint.Subject {
	return lint.Subject{Log: log, Document: oddity.Document.Key(), Part: strings.ReplaceAll(oddity.What, " ", "-")}
}
