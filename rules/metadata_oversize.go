package rules

import (
	"fmt"
	"slices"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
)

const (
	// messageLimit is what a document of metadata may take up in a message by default, in bytes: of Restate 1.6 and later,
	// and of the releases before, where it could not be changed.
	messageLimit, messageLimit15 = 32 << 20, 4 << 20
	// jsonPerByte is how many bytes of JSON, as restatectl prints it, stand for one byte of the stored form: 2.1 to 2.7 in
	// captured clusters. A smaller number errs to the safe side.
	jsonPerByte = 2
)

var _ = register(lint.Rule{
	ID:       "metadata-oversize",
	Severity: lint.Error,
	Category: lint.Metadata,
	Options: []lint.Option{{
		Name: "limit-mib", Default: 0, Min: 0, Max: 4095,
		Doc: "The `networking.message-size-limit` of the nodes, in MiB; 0 stands for the default of the release.",
	}},
	Run: func(pass *lint.Pass) {
		limit := int64(messageLimit)
		if pass.Snapshot.Nodes != nil && pass.Snapshot.Release().IsZero() {
			limit = messageLimit15
		}
		if set := pass.Option("limit-mib"); set > 0 {
			limit = set << 20
		}
		for _, kind := range []documents.Kind{documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.SchemaRegistry} {
			d := pass.Snapshot.Document(kind)
			if d == nil {
				pass.Requires(asked(pass.Snapshot, kind), kind)
				continue
			}
			bytes := extent(pass.Snapshot, d)
			estimate := bytes / jsonPerByte
			percent := estimate * 100 / limit
			if percent < 80 {
				continue
			}
			f := lint.Finding{
				Subject:  lint.Subject{Document: d.Key()},
				Title:    fmt.Sprintf("%s has about %d %% of the largest size", d.Key(), percent),
				Observed: fmt.Sprintf("%s of JSON, about %s as stored", mebibytes(bytes), mebibytes(estimate)),
				Expected: fmt.Sprintf("well below %s", mebibytes(limit)),
				Why:      "If it grows further, Restate can neither write it nor send it to the nodes.",
				At:       lint.WholeDocument(d),
			}
			if percent < 95 {
				f.Severity = lint.Warning
			}
			switch d.Kind {
			case documents.SchemaRegistry:
				f.Steps = []lint.Step{{Command: say("restate deployments list")}, {Command: say("restate deployments remove ID")}}
			case documents.BifrostConfig:
				f.Steps = trimSteps(pass)
			}
			pass.Report(f)
		}
	},
})

// asked reports whether there is a source for a kind of document, though it holds none: the key does not exist then, as the
// schema registry does not before the first deployment.
func asked(s *snapshots.Snapshot, kind documents.Kind) bool {
	return slices.ContainsFunc(s.Gaps, func(gap documents.Gap) bool { return gap.Kind == kind && gap.Source != "" })
}

// extent is the size of a document in its source, up to the next document or the end.
func extent(s *snapshots.Snapshot, d *documents.Document) int64 {
	end := d.Source.Size
	for _, other := range s.Documents {
		if other.Source == d.Source && other.Offset > d.Offset {
			end = min(end, other.Offset)
		}
	}
	return end - d.Offset
}

func mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }
