package rules

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "metadata-corrupt",
	Severity: lint.Error,
	Category: lint.Metadata,
	Explains: []lint.Explanation{splitsMetadataViews},
	Run: func(pass *lint.Pass) {
		reportNoNode(pass)
		reportValues(pass)
		pass.Requires(pass.Snapshot.Logs != nil, documents.BifrostConfig)
		reportChains(pass)
	},
})

func reportValues(pass *lint.Pass) {
	eachOddity(pass, func(oddity snapshots.Anomaly, subject lint.Subject) {
		if subject.Log != nil && len(pass.Snapshot.Logs.Get(*subject.Log).Defects) > 0 {
			return // reportChains says so
		}
		f := lint.Finding{
			Subject:  subject,
			Observed: oddity.Value,
			Expected: oddity.Want,
			At:       oddity.At,
		}
		what := subject.Document + ": " + oddity.What
		switch oddity.Kind {
		case text.InvalidValue:
			f.Title = what + " is " + oddity.Value + ", not " + oddity.Want
			f.Why = "No server can read this document. All use the older version in their memory."
			f.Steps = []lint.Step{{Command: captureAgain(oddity.Document)}, untilRepaired(remediation.RiskRestart, "Do not restart any node")}
		case text.UnknownValue:
			f.Severity = lint.Warning
			f.Title = what + " is " + oddity.Value + ", which is not known"
			f.Why = "A newer Restate may have written it. Releases that do not know it cannot read the document."
			f.Steps = []lint.Step{{Do: say("Check with a newer restate-lint, if the cluster runs a newer Restate.")}, {Command: captureAgain(oddity.Document)}}
		default:
			return
		}
		pass.Report(f)
	})
}

// reportNoNode reports a node with the id 0. Restate 1.0 and 1.1 counted nodes from 0. Their nodes stated no release, and their
// logs no default provider.
func reportNoNode(pass *lint.Pass) {
	nodes, logs := pass.Snapshot.Nodes, pass.Snapshot.Logs
	if nodes.Class(0) != cluster.Active {
		return
	}
	f := lint.Finding{
		Subject:  lint.Subject{Node: new(cluster.NodeID)},
		Phrase:   "is registered as a node",
		Observed: "node id 0",
		Expected: "node ids from 1 on",
		Why:      "0 stands for no node: other nodes refuse to talk to it.",
		At:       nodes.Get(0).At,
		Steps:    []lint.Step{recapture, untilRepaired(remediation.RiskRestart, "Do not restart any node")},
	}
	if nodes.Release().IsZero() && (logs == nil || logs.DefaultProvider == nil) {
		f.Severity = lint.Note
		f.Why = "Restate 1.0 and 1.1 counted nodes from 0. Restate 1.2 and 1.3 give the node another id."
		f.Steps = do("Start the cluster once with Restate 1.2 or 1.3 before upgrading further.")
	}
	pass.Report(f)
}

func reportChains(pass *lint.Pass) {
	for log := range pass.Snapshot.Logs.All() {
		if log != pass.Snapshot.Logs.Get(log.ID) {
			pass.Report(corruptLog(pass, log, "duplicate", "a second entry for this log", "one entry for each log"))
		}
		if len(log.Segments) == 0 {
			pass.Report(corruptLog(pass, log, "empty", "its chain has no segment", "at least one segment"))
		}
		for i := range log.Segments {
			at, problems := faults(pass, log, i)
			if len(problems) == 0 || pass.SkipIfAtLimit(log, 1) {
				continue
			}
			pass.Report(lint.Finding{
				Subject:  subjectSegment(log, i),
				Phrase:   "is damaged: " + strings.Join(problems, "; "),
				Observed: fmt.Sprintf("base LSN %d, index %d, kind %s", log.Segments[i].BaseLSN, log.Segments[i].Index, log.Segments[i].Kind),
				Expected: "a chain as Restate writes it",
				Why:      consequence(log, i),
				At:       at(i),
				SortKey:  i,
				Steps:    repairChain(pass.Snapshot),
			})
		}
	}
}

func corruptLog(pass *lint.Pass, log *snapshots.Log, part, observed, expected string) lint.Finding {
	return lint.Finding{
		Subject:  lint.Subject{Log: &log.ID, Part: part},
		Title:    fmt.Sprintf("The metadata of log %d is damaged: %s", log.ID, observed),
		Observed: observed,
		Expected: expected,
		Why:      "Restate and restatectl panic on it.",
		At:       log.At(),
		Steps:    repairChain(pass.Snapshot),
	}
}

// repairChain are the steps for a chain that somebody edited.
func repairChain(s *snapshots.Snapshot) []lint.Step {
	if view := s.Live.View(documents.BifrostConfig); view != nil && view.Version >= s.Logs.Document.Version {
		return do("Have the log metadata repaired together with Restate's developers. The servers use the damaged version, too.")
	}
	return remediation.RepairDocumentSteps(s, documents.BifrostConfig)
}

// consequence is what Restate makes of an unsound segment, as far as that is known.
func consequence(log *snapshots.Log, i int) string {
	segment := &log.Segments[i]
	switch {
	case log.Defect(i) != "":
		return "No server can read it. All use the older version in their memory."
	case segment.Placement != nil && errors.Is(segment.Placement.Invalid, cluster.ErrNoScope):
		return "A server that uses this segment panics."
	case segment.Placement != nil && segment.Placement.Replication.Copies() == 0:
		return "It is not known what a server does with it."
	case segment.Placement != nil && segment.Loglet != cluster.NewLogletID(log.ID, segment.Index):
		return "The servers take it as it is, but `restatectl nodes remove` panics on it."
	}
	return "The servers do not notice, and go on with wrong metadata."
}

// faults says everything that is wrong with a segment, and where to look for the first.
func faults(pass *lint.Pass, log *snapshots.Log, i int) (at func(int) text.Position, problems []string) {
	report := func(where func(int) text.Position, format string, args ...any) {
		if len(problems) == 0 {
			at = where
		}
		if !pass.SkipIfAtLimit(log, 0) { // otherwise nobody reads it
			format = fmt.Sprintf(format, args...)
		}
		problems = append(problems, format)
	}
	segment := &log.Segments[i]
	if segment.BaseLSN == 0 {
		report(log.SegmentAt, "base LSN is 0")
	}
	if i > 0 && log.Segments[i-1].Kind == snapshots.SealMarker {
		report(log.SegmentAt, "it follows a seal marker")
	} else if i > 0 {
		before := &log.Segments[i-1]
		switch {
		case segment.BaseLSN <= before.BaseLSN:
			report(log.SegmentAt, "base LSN %d does not follow %d", segment.BaseLSN, before.BaseLSN)
		case segment.BaseLSN-before.BaseLSN > math.MaxUint32:
			report(log.SegmentAt, "the segment before it would hold %d records, more than 2^32-1", segment.BaseLSN-before.BaseLSN)
		}
		switch marker := segment.Kind == snapshots.SealMarker; {
		case marker && segment.Index < before.Index: // it is above where the marker replaced an empty segment
			report(log.SegmentAt, "the seal marker has index %d, the segment before it has %d", segment.Index, before.Index)
		case !marker && segment.Index <= before.Index:
			report(log.SegmentAt, "index %d does not follow %d", segment.Index, before.Index)
		}
	}
	if defect := log.Defect(i); defect != "" {
		report(log.ParamsAt, "its parameters cannot be decoded: %s", defect)
	}
	placement := segment.Placement
	if placement == nil {
		return at, problems
	}
	if want := cluster.NewLogletID(log.ID, segment.Index); segment.Loglet != want {
		report(log.LogletAt, "its loglet id is %v, not %v", segment.Loglet, want)
	}
	if placement.Invalid != nil {
		report(log.ReplicationAt, "replication is not usable: %s", placement.Invalid)
	}
	switch wanted := placement.Replication.Copies(); {
	case len(placement.Nodeset) == 0:
		report(log.ReplicationAt, "its nodeset is empty")
	case placement.Count.Distinct < len(placement.Nodeset):
		report(log.ReplicationAt, "its nodeset names a node twice")
	case placement.Invalid == nil && wanted > placement.Count.Distinct:
		report(log.ReplicationAt, "replication %v wants %d copies on %s", placement.Replication, wanted, wording.Count(placement.Count.Distinct, "node"))
	}
	return at, problems
}
