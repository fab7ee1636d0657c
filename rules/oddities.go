package rules

import (
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// eachOddity visits every odd value of the documents that were captured, with what it is about. What could not be read of one
// may be as odd: without a finding the rule is undecided then.
func eachOddity(pass *Pass, visit func(snapshots.Oddity, Subject)) {
	for _, document := range pass.Snapshot.Documents {
		pass.requires(document.Complete, document.Kind)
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
func subjectOddity(oddity snapshots.Oddity, log *cluster.LogID) Subject {
	return Subject{Log: log, Document: oddity.Document.Key(), Part: strings.ReplaceAll(oddity.What, " ", "-")}
}
