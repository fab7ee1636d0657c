package rules

import (
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/remediation"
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
		byMember := make(map[cluster.NodeID][]*pasted.Loglet)
		for _, loglet := range s.PastedLoglets() {
			for _, id := range loglet.Nodeset {
				if slices.Contains(presences, s.Presence(id)) {
					byMember[id] = append(byMember[id], loglet)
				}
			}
		}
		for id, loglets := range sortedEntries(byMember) {
			reportPastedMember(pass, id, loglets)
		}
	}
}

// reportPastedMember reports the loglets whose nodesets contain the absent node id.
func reportPastedMember(pass *lint.Pass, id cluster.NodeID, loglets []*pasted.Loglet) {
	presence := pass.Snapshot.Presence(id)
	object := fmt.Sprintf("%v, which %s", id, absencePhrases[presence])
	f := lint.Finding{
		Subject: lint.Subject{Node: &id}, PluralPhrase: "reference " + object, Clause: nodesetClause(id, absenceMarks[presence]),
	}
	pass.ReportSegments(f, lint.Segments{
		Count:   len(loglets),
		Segment: func(i int) (cluster.LogletID, lint.Severity) { return loglets[i].ID, 0 },
		Describe: func(i int) lint.Finding {
			return lint.Finding{
				Phrase:   "references " + object,
				Nodeset:  formatPresences(pass.Snapshot, loglets[i].Nodeset),
				Observed: fmt.Sprintf("%v in the nodeset of loglet %v", id, loglets[i].ID),
				Expected: "a nodeset of registered nodes",
				Why: "The segment may have fewer copies than configured, and tolerates fewer failures. " +
					"If `restatectl replicated-loglet info` panicked on it, that is a bug in restatectl, not a cluster failure.",
				Pos: loglets[i].Pos,
			}
		},
		Needs: func(lint.Set) lint.Needs { return exportMetadata(pass.Snapshot) },
	})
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

// exportMetadata returns the needs that export the documents for which pasted output stands
// in. The nodes configuration comes last, so that it includes every node that the log metadata
// references.
func exportMetadata(s *snapshots.Snapshot) lint.Needs {
	const reason = "Pasted output is not enough to find all affected segments and a safe remediation."
	if s.Logs != nil {
		return lint.Needs{{
			Action:  remediation.Recapture,
			Do:      message.New("Export the nodes configuration, and check it with the log metadata. " + reason),
			Command: metadataGetCommand(documents.NodesConfig),
		}}
	}
	return lint.Needs{{
		Action:  remediation.Recapture,
		Do:      message.New("Export the log metadata. " + reason),
		Command: metadataGetCommand(documents.BifrostConfig),
	}, {
		Action:  remediation.Recapture,
		Do:      message.New("Export the nodes configuration, and run `restate-lint check` on both files."),
		Command: metadataGetCommand(documents.NodesConfig),
	}}
}
