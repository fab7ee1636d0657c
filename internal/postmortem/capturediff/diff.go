package capturediff

import (
	"slices"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/postmortem/describe"
	"restate-lint/snapshots/text"
)

// A Diff is the result of the diff command: the status of a cluster in two captures and the changes
// between them.
type Diff struct {
	analyze.Header
	// BeforeName is the name of the earlier capture. The embedded header describes the later one.
	BeforeName text.Untrusted `json:"before_name"`
	// BeforeCapturedAt is when the earlier capture began, or zero if that is unknown.
	BeforeCapturedAt time.Time      `json:"before_captured_at,omitzero"`
	Before           *health.Status `json:"-"`
	After            *health.Status `json:"-"`
	// BeforeVerdict and AfterVerdict are the verdicts on the two captures, for human-readable output.
	// Their prohibitions (what the operator must not do) are removed. The prohibition of the later
	// capture is in Difference.Prohibition instead.
	BeforeVerdict diagnosis.Verdict `json:"-"`
	AfterVerdict  diagnosis.Verdict `json:"-"`
	// Services are the services registered in the later capture.
	Services []describe.Service `json:"services,omitzero"`
	*statediff.Difference
	// OnlyNew fails if something got worse, and otherwise passes. It is zero unless the user has asked
	// for that decision. The caller sets it.
	OnlyNew outcome.Outcome `json:"-"`
}

// NewDiff compares the check results of two captures. version is the version of restate-lint, for
// the report header.
func NewDiff(version string, before, after *diagnosis.Result) *Diff {
	header := analyze.NewHeader(version, after.Snapshot)
	// The report mentions the nodes of both captures, so it omits the name of a node whose id was
	// reused.
	header.NodeNames = slices.DeleteFunc(header.NodeNames, func(named analyze.NodeName) bool {
		earlier := before.Snapshot.EffectiveMetadata().Nodes.Get(named.Node)
		return earlier != nil && earlier.Name != named.Name
	})
	difference := statediff.Compare(statediff.StateOf(&before.Result), statediff.StateOf(&after.Result))
	difference.Prohibition = after.Verdict.Prohibition()
	return &Diff{
		Header:           header,
		BeforeName:       before.Name,
		BeforeCapturedAt: before.CapturedAt,
		Before:           before.Health,
		After:            after.Health,
		BeforeVerdict:    before.Verdict.WithoutProhibition(),
		AfterVerdict:     after.Verdict.WithoutProhibition(),
		Difference:       difference,
		Services:         describe.Services(after.Capture),
	}
}
