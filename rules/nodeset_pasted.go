package rules

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/pasted"
)

// reportPastedMembers returns a function for lint.Rule.RunPartial that reports each nodeset member
// with one of the given presences, in a capture in which pasted restatectl output stands in for the
// nodes configuration or the log metadata.
//
// Such output shows neither storage states nor trim points, so the findings make no statement about
// quorums or data loss, and their steps only collect evidence.
func reportPastedMembers(presences ...pasted.Presence) func(*lint.Pass) {
	return func(pass *lint.Pass) {
		s := pass.Snapshot
		for _, loglet := range s.PastedLoglets() {
			nodeset := "" // formatted on first use
			for _, id := range loglet.Nodeset {
				presence := s.Presence(id)
				if !slices.Contains(presences, presence) {
					continue
				} else if nodeset == "" {
					nodeset = formatPresences(s, loglet.Nodeset)
				}
				pass.Report(lint.Finding{
					Subject:  lint.Subject{Log: new(loglet.ID.Log()), Segment: new(loglet.ID.Index()), Loglet: &loglet.ID, Node: &id},
					Phrase:   fmt.Sprintf("references %v, which %s", id, absencePhrases[presence]),
					Nodeset:  nodeset,
					Clause:   nodesetClause(id, absenceMarks[presence]),
					Observed: fmt.Sprintf("%v in the nodeset of loglet %v", id, loglet.ID),
					Expected: "a nodeset of registered nodes",
					Why: "The segment may have fewer copies than configured, and tolerates fewer failures. " +
						"If `restatectl replicated-loglet info` panicked on it, that is a bug in restatectl, not a cluster failure.",
					Pos:   loglet.Pos,
					Steps: exportMetadataSteps(),
				})
			}
		}
	}
}

// absenceMarks are the states of absent members, as the verdict words them.
var absenceMarks = map[pasted.Presence]string{
	pasted.Removed: "removed", pasted.Unknown: "not in the nodes configuration", pasted.RemovedOrUnknown: "removed or unknown",
}

var absencePhrases = map[pasted.Presence]string{
	pasted.Removed:          "was removed",
	pasted.Unknown:          "is not in the nodes configuration",
	pasted.RemovedOrUnknown: "is not registered: it was removed, or is unknown",
}

// formatPresences formats a nodeset with its absent members marked: "[N1, N3 (removed or
// unknown)]".
func formatPresences(s *snapshots.Snapshot, nodeset []cluster.NodeID) string {
	members := make([]string, len(nodeset))
	for i, id := range nodeset {
		members[i] = id.String()
		if presence := s.Presence(id); presence.IsAbsent() {
			members[i] += " (" + string(presence) + ")"
		}
	}
	return "[" + strings.Join(members, ", ") + "]"
}

// exportMetadataSteps returns the steps that export both documents of the nodeset check. The nodes
// configuration comes last, so that it includes every node that the log metadata references.
func exportMetadataSteps() []lint.Step {
	return []lint.Step{{
		Do:      message.New("Export the log metadata. Pasted output is not enough to find all affected segments and a safe remediation."),
		Command: metadataGetCommand(documents.BifrostConfig),
	}, {
		Do:      message.New("Export the nodes configuration, and run `restate-lint check` on both files."),
		Command: metadataGetCommand(documents.NodesConfig),
	}}
}
