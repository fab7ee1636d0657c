package metadata

import (
	"fmt"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/rules/internal/advice"
	"restate-lint/snapshots/documents"
)

// MetadataStoreUnusable reports that the metadata store cannot start a node: it is outdated,
// belongs to another cluster, or lacks a readable document.
var MetadataStoreUnusable = &lint.Rule{
	ID:       "metadata-store-unusable",
	Severity: lint.Error,
	Category: lint.Metadata,
	Urgency:  lint.Urgency{Topic: lint.TopicFault},
	Explains: []lint.Explanation{lint.Explain(lint.SameCluster, "node-id-reused")},
	WithModel: diagnosis.Checks{
		OnFault: diagnosis.Faults{health.StoreDefective: reportStoreDefective},
		Run:     checkMetadataStoreUnusable,
	},
}

func checkMetadataStoreUnusable(pass *diagnosis.Pass) {
	s := pass.Capture
	pass.Require(s.Nodes != nil, documents.NodesConfig)
	if len(pass.Health.StoreDefects) > 0 {
		return
	}
	for _, defect := range integrity.SuspectedStoreDefects(s) {
		f := storeDefectFinding(&defect)
		f.Severity = lint.Warning
		f.Title = fmt.Sprintf("The metadata store may hold an older %s than the nodes use", defect.Key)
		f.Why = "Either the document changed during the capture, or the store was restored from a backup."
		readAgain := message.New("Read the document again. Its version must be at least {}.", defect.Used)
		if defect.Document == documents.EpochMetadata {
			readAgain = message.New("Read the document again. Its epoch must be at least {}.", defect.Used)
		}
		f.Actions = actions.List{{
			Kind:    actions.Recapture,
			Do:      readAgain,
			Command: advice.MetadataGetCommand(defect.Key),
			Warning: message.New("Do not restart any node until you have checked the version."),
			Risk:    actions.RiskRestart,
		}}
		pass.Report(f)
	}
}

func reportStoreDefective(pass *diagnosis.Pass, fault *health.Condition) {
	for i := range fault.Defects {
		pass.Report(storeDefectFinding(&fault.Defects[i]))
	}
}

// storeDefectFinding returns the finding for a defect of the metadata store, without actions.
func storeDefectFinding(defect *integrity.StoreDefect) lint.Finding {
	f := lint.Finding{Subject: lint.Subject{Document: defect.Key}, Pos: defect.Pos}
	if defect.UsedPos.File != "" {
		f.AddEvidence(defect.UsedPos, "the value that a node reported")
	}
	switch defect.Kind {
	case integrity.StoreOutdated:
		counter := "version"
		if defect.Document == documents.EpochMetadata {
			counter = "leader epoch"
		}
		f.Title = fmt.Sprintf("The metadata store holds an older %s than the nodes use: %s %d, not %d", defect.Key, counter,
			defect.Stored, defect.Used)
		f.Observed, f.Expected = fmt.Sprintf("%s %d in the store", counter, defect.Stored), fmt.Sprintf("at least %s %d", counter, defect.Used)
		f.Why = "The store was restored from a backup or replaced. A node that restarts continues from the old metadata."
	case integrity.StoreForeign:
		f.Title = "The metadata store belongs to another cluster than the running nodes"
		f.Observed, f.Expected = "a nodes_config that contradicts the running nodes", "the metadata of this cluster"
		f.Why = "A node that restarts does not find its own cluster in the store."
	case integrity.StoreLacksDocument:
		f.Title = defect.Key + " is missing from the metadata store"
		f.Observed, f.Expected = "the key does not exist", "the document that the cluster has been using"
		f.Why = "Running nodes keep using their cached copy. A node that restarts has none."
	case integrity.StoreFull:
		f.Title = "etcd has raised the alarm NOSPACE and rejects all writes"
		f.Observed, f.Expected = "the alarm NOSPACE in etcd's database, or in a server log", "no alarm"
		f.Why = "Services cannot be changed, and a node that restarts exits. An etcd restored from this file has the alarm too."
	case integrity.StoreRejectsWrite:
		f.Title = "The metadata store rejects " + defect.Key + " as too large"
		f.Observed, f.Expected = "rejected writes at the end of a server log", "a document below the store's size limit"
		f.Why = "No log can get a new segment, so a partition that loses its leader stays unavailable. A restart does not help."
	case integrity.StoreLostEncoding:
		f.Title = defect.Key + " has lost its Content-Encoding header in the bucket"
		f.Observed, f.Expected = "a codec error when a node reads the object", "Content-Encoding: binary/bilrost+v1"
		f.Why = "Only this header records how the object is encoded. Without it, no node can start."
	case integrity.StoreDocumentTooLarge:
		f.Title = defect.Key + " is too large for the nodes to read from the metadata store"
		f.Observed = "a document above the message size limit"
		f.Expected = "at most " + formatSize(integrity.EtcdReadLimit) + " in etcd"
		f.Why = "Running nodes keep using their cached copy. A node that restarts has none."
	}
	return f
}
