package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

const (
	// defaultMessageLimit is the default size limit for a metadata document in Restate 1.6 and
	// later, in bytes. legacyMessageLimit is the fixed limit of earlier releases.
	defaultMessageLimit, legacyMessageLimit = 32 << 20, 4 << 20
	// jsonBytesPerStoredByte is the size ratio between restatectl's JSON output and the stored form
	// of a document. Captured clusters show 2.1 to 2.7; the lower value overestimates the stored
	// size.
	jsonBytesPerStoredByte = 2
)

var _ = register(lint.Rule{
	ID:       "metadata-oversize",
	Severity: lint.Error,
	Category: lint.Metadata,
	Options: []lint.Option{{
		Name: "limit-mib", Default: 0, Min: 0, Max: 4095,
		Doc: "The `networking.message-size-limit` of the nodes, in MiB. 0 means the default of the release.",
	}},
	Run: func(pass *lint.Pass) {
		limit := int64(defaultMessageLimit)
		if pass.Snapshot.Nodes != nil && pass.Snapshot.Release().IsZero() {
			limit = legacyMessageLimit
		}
		if set := pass.Option("limit-mib"); set > 0 {
			limit = set << 20
		}
		for _, kind := range []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable,
			documents.SchemaRegistry} {
			d := pass.Snapshot.Document(kind)
			if d == nil {
				pass.Require(wasQueried(pass.Snapshot, kind), kind)
				continue
			}
			bytes := documentSize(pass.Snapshot, d)
			estimate := bytes / jsonBytesPerStoredByte
			percent := estimate * 100 / limit
			if percent < 80 {
				continue
			}
			f := lint.Finding{
				Subject:  lint.Subject{Document: d.Key()},
				Title:    fmt.Sprintf("%s is at about %d%% of the message size limit", d.Key(), percent),
				Observed: fmt.Sprintf("%s of JSON, about %s as stored", formatMiB(bytes), formatMiB(estimate)),
				Expected: fmt.Sprintf("well below %s", formatMiB(limit)),
				Why:      "Above the limit, Restate can neither write the document nor send it to the nodes.",
				Pos:      lint.DocumentPos(d),
			}
			if percent < 95 {
				f.Severity = lint.Warning
			}
			switch d.Kind {
			case documents.SchemaRegistry:
				f.Steps = []lint.Step{{Command: message.New("restate deployments list")},
					{Command: message.New("restate deployments remove ID")}}
			case documents.BifrostConfig:
				f.Steps = trimSteps(pass)
			}
			pass.Report(f)
		}
	},
})

// wasQueried reports whether the capture has a source for the document kind, although that source
// holds no document. The key then does not exist, like the schema registry before the first
// deployment.
func wasQueried(s *snapshots.Snapshot, kind documents.Kind) bool {
	return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Source != "" })
}

// documentSize returns the number of bytes from the start of d to the next document in the same
// source, or to the end of the source.
func documentSize(s *snapshots.Snapshot, d *documents.Document) int64 {
	end := d.Source.Size
	for _, other := range s.Documents {
		if other.Source == d.Source && other.Offset > d.Offset {
			end = min(end, other.Offset)
		}
	}
	return end - d.Offset
}

func formatMiB(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
