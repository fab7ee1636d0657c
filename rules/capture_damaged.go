package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "capture-damaged",
	Severity: lint.Warning,
	Category: lint.Capture,
	Run: func(pass *lint.Pass) {
		reportDuplicateDocuments(pass)
		reportClusterMismatch(pass)
		reportUnreadableStores(pass)
		reportOrphanedEpochs(pass)
		titles := map[text.AnomalyKind]string{
			text.DuplicateKey:     "the same key twice",
			text.ControlCharacter: "a raw control character in a string",
			text.InvalidUTF8:      "text that is not UTF-8",
			text.ForeignText:      "other text before the document",
		}
		var rounded []snapshots.Anomaly
		forEachAnomaly(pass, func(anomaly snapshots.Anomaly, subject lint.Subject) {
			if anomaly.Kind == text.RoundedNumber {
				rounded = append(rounded, anomaly)
			}
			title, ok := titles[anomaly.Kind]
			if !ok {
				return
			}
			f := lint.Finding{
				Subject:  subject,
				Title:    subject.Document + ": " + title,
				Observed: anomaly.Value,
				Expected: anomaly.Expected,
				Why:      "restatectl prints no such text. Somebody edited the file, or it is damaged.",
				Pos:      anomaly.Pos,
				Steps:    []lint.Step{{Command: recaptureCommand(anomaly.Document)}},
			}
			switch anomaly.Kind {
			case text.ForeignText:
				f.Expected = "the document alone"
			case text.DuplicateKey:
				f.Title += ": " + anomaly.Value
				f.Expected = "every key once"
				f.Why += " The first value is used here; other tools may use the last."
			}
			pass.Report(f)
		})
		for _, list := range groupBy(rounded, func(o snapshots.Anomaly) *documents.Document { return o.Document }) {
			document := list[0].Document
			// independent of the order in the file
			first := slices.MinFunc(list, func(a, b snapshots.Anomaly) int { return cmp.Compare(a.Subject, b.Subject) })
			pass.Report(lint.Finding{
				Subject:  lint.Subject{Document: document.Key()},
				Title:    fmt.Sprintf("%s: %s rounded", document.Key(), wording.CountWithVerb(len(list), "integer", "was", "were")),
				Observed: fmt.Sprintf("%s is %s", first.Subject, first.Value),
				Expected: "exact 64-bit integers",
				Why:      "The file went through jq 1.6 or older, or through JavaScript. Findings about keys and fingerprints may be wrong.",
				Pos:      first.Pos,
				Steps:    []lint.Step{{Command: recaptureCommand(document)}},
			})
		}
	},
})

// reportOrphanedEpochs reports epoch metadata of partitions that are not in the partition table.
func reportOrphanedEpochs(pass *lint.Pass) {
	table := pass.Snapshot.Partitions
	if !pass.Snapshot.IsFullyCaptured(documents.PartitionTable) || table.Len() == 0 {
		return
	}
	for _, epoch := range pass.Snapshot.Epochs {
		if table.Get(epoch.Partition) == nil {
			pass.Report(lint.Finding{
				Subject:  lint.Subject{Document: epoch.Document.Key()},
				Title:    fmt.Sprintf("%s belongs to no partition", epoch.Document.Key()),
				Observed: "a partition that the partition table does not list",
				Expected: "a partition of the table",
				Why:      "It is of another cluster, or the partition table is older or was edited.",
				Pos:      lint.DocumentPos(epoch.Document),
				Steps:    manualStep("Capture everything again, into an empty folder."),
			})
		}
	}
}

// reportDuplicateDocuments reports every document that was captured more than once with different
// content.
func reportDuplicateDocuments(pass *lint.Pass) {
	names := make(map[*documents.Document]text.Untrusted) // the cluster name in each document
	duplicates := make(map[string][]*documents.Document)
	for _, duplicate := range pass.Snapshot.Duplicates {
		for i, document := range []*documents.Document{duplicate.Kept, duplicate.Discarded} {
			if _, known := names[document]; !known {
				duplicates[document.Key()] = append(duplicates[document.Key()], document)
			}
			names[document] = duplicate.ClusterNames[i]
		}
	}
	for _, kept := range pass.Snapshot.Documents {
		if len(duplicates[kept.Key()]) == 0 {
			continue
		}
		others := kept.FindDifferent(slices.DeleteFunc(duplicates[kept.Key()], func(d *documents.Document) bool { return d == kept })...)
		if len(others) == 0 {
			continue
		}
		f := lint.Finding{
			Subject:  lint.Subject{Document: kept.Key(), Part: "twice"},
			Title:    fmt.Sprintf("%s was captured %d times, with different content", kept.Key(), 1+len(others)),
			Observed: fmt.Sprintf("%v in %s", kept.Version, kept.Source.Name),
			Expected: "one document of each key",
			Why:      fmt.Sprintf("Only %v from %s is used.", kept.Version, kept.Source.Name),
			Pos:      lint.DocumentPos(kept),
			Steps:    manualStep("Capture everything again, into an empty folder."),
		}
		for i, other := range others {
			if i < maxListed {
				f.Observed += fmt.Sprintf(", %v in %s", other.Version, other.Source.Name)
				f.AddRelated(lint.DocumentPos(other), "another one, %v", other.Version)
			}
			if names[other] != names[kept] {
				f.Title = fmt.Sprintf("%s was captured from two clusters, %q and %q", kept.Key(), names[kept], names[other])
			}
		}
		pass.Report(f)
	}
}

// reportClusterMismatch reports a capture whose stored metadata and live query results come from
// different clusters.
func reportClusterMismatch(pass *lint.Pass) {
	if mixed := pass.Snapshot.ClusterMismatch(); mixed != nil {
		pass.Report(lint.Finding{
			Subject:  lint.DocumentSubject(documents.NodesConfig, "two-clusters"),
			Title:    "nodes_config and the answers of the nodes are of two clusters",
			Observed: mixed.Description,
			Expected: "documents of one cluster",
			Why:      "What is concluded from both may be wrong.",
			Pos:      mixed.StoredPos,
			Related:  lint.RelatedAt(mixed.ReportedPos, "what a node said"),
			Steps:    stepsFor(pass, remediation.CaptureSeparately, message.Args{}),
		})
	}
}

// reportUnreadableStores reports the unreadable parts of stores, with one finding per metadata key.
// Problems without a key are grouped by the kind of store.
func reportUnreadableStores(pass *lint.Pass) {
	var all []lint.Finding
	for _, store := range pass.Snapshot.Stores {
		for _, problem := range store.Problems {
			if isTornTail(store, problem) {
				continue
			}
			what, subject := string(store.Kind), lint.Subject{Part: strings.ReplaceAll(string(store.Kind), " ", "-")}
			if stores.IsMetadataKey(problem.Key) {
				what, subject = problem.Key, lint.Subject{Document: problem.Key, Part: "store"}
			}
			reason := formatStorePosition(pass.Snapshot, store, problem) + ": " + problem.Reason
			all = append(all, lint.Finding{
				Subject:  subject,
				Title:    what + ": " + reason,
				Observed: reason,
				Expected: "a store that can be read as a whole, as Restate writes it",
				Why:      "What was read may be older than what the cluster had last, or incomplete.",
				Pos:      pass.Snapshot.ProblemPos(store, problem),
				Steps:    manualStep("Copy the store again, as a whole and while nothing writes to it."),
			})
		}
	}
	for _, same := range groupBy(all, func(f lint.Finding) lint.Subject { return f.Subject }) {
		f := same[0]
		if len(same) > 1 {
			f.Title += fmt.Sprintf(", and %d more", len(same)-1)
		}
		f.Observed = strings.Join(mapSlice(same[:min(len(same), 10)], func(f lint.Finding) string { return f.Observed }), "; ")
		pass.Report(f)
	}
}

// formatStorePosition returns the file and, if known, the byte offset of a problem in a store.
func formatStorePosition(s *snapshots.Snapshot, store *stores.Store, problem stores.Problem) string {
	place := s.ProblemFile(store, problem).String()
	if problem.Offset > 0 {
		place += fmt.Sprintf(", byte %d", problem.Offset)
	}
	return place
}
