package metadata

import (
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
)

// forEachAnomaly calls visit for every anomaly in the captured documents, with its subject. It
// marks incomplete documents as missing, because their unread parts may contain more anomalies.
func forEachAnomaly(pass *diagnosis.Pass, visit func(snapshots.Anomaly, lint.Subject)) {
	for _, document := range pass.Snapshot.Documents {
		pass.Require(document.Complete, document.Kind)
	}
	for _, anomaly := range pass.Snapshot.Anomalies {
		visit(anomaly, anomalySubject(anomaly, nil))
	}
	for log := range pass.Snapshot.Logs.All() {
		for _, anomaly := range log.Anomalies {
			visit(anomaly, anomalySubject(anomaly, &log.ID))
		}
	}
}

// anomalySubject returns the subject for an anomaly. The subject is derived from the description
// instead of the position, so that it does not depend on the order of lists.
func anomalySubject(anomaly snapshots.Anomaly, log *cluster.LogID) lint.Subject {
	return lint.Subject{Log: log, Document: anomaly.Document.Key(), Part: strings.ReplaceAll(anomaly.Subject, " ", "-")}
}
