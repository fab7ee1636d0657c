package rules

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/wording"
)

var _ = register(lint.Rule{
	ID:       "metadata-views-differ",
	Severity: lint.Error,
	Category: lint.Metadata,
	Since:    cluster.Release{Major: 1, Minor: 3},
	Run: func(pass *lint.Pass) {
		reportOutdatedViews(pass)
		for _, store := range pass.Snapshot.Stores {
			if store.Raft != nil {
				reportRaftInconsistencies(pass, store)
			}
		}
	},
})

// reportOutdatedViews reports each document of which the nodes have cached an older version than
// the metadata store holds.
func reportOutdatedViews(pass *lint.Pass) {
	s := pass.Snapshot
	for _, pair := range []struct{ stored, asked documents.Kind }{
		{documents.NodesConfig, documents.LiveNodes},
		{documents.BifrostConfig, documents.LiveLogs},
		{documents.PartitionTable, documents.LivePartitions},
	} {
		document, view := s.Document(pair.stored), s.Live.ReportedVersion(pair.stored)
		stored := pass.Require(document != nil && document.Version > 0, pair.stored)
		if pass.Require(view != nil, pair.asked) && stored && document.Version > view.Version {
			pass.Report(outdatedViewFinding(document, view, s.IsUndecodable(pair.stored)))
		}
	}
}

func outdatedViewFinding(document *documents.Document, view *snapshots.ReportedVersion, unreadable bool) lint.Finding {
	key := document.Key()
	f := lint.Finding{
		Severity: lint.Warning,
		Subject:  lint.Subject{Document: key},
		Title:    fmt.Sprintf("The nodes use an older %s than the metadata store holds: %v, not %v", key, view.Version, document.Version),
		Observed: fmt.Sprintf("the node is %s behind the store", wording.Count(int(document.Version-view.Version), "version")),
		Expected: "the same version, once the cluster is at rest",
		Why:      "The cluster changed between the two captures, or the nodes cannot read the newer version.",
		Pos:      lint.DocumentPos(document),
		Related:  lint.RelatedAt(view.Pos(), "%v, as the node saw it", view.Version),
		Steps:    []lint.Step{{Do: message.New("Capture the document again, and then the tables."), Command: recaptureCommand(document)}},
	}
	if unreadable {
		f.Severity = lint.Error
		f.Why = "No server can read what the store holds. All use the older version in their memory."
		f.Steps = manualStep("Restart no server before the document in the store is repaired together with Restate's developers.")
	}
	return f
}

// reportRaftInconsistencies reports conflicting, uncommitted and torn Raft logs in the data
// directories of the metadata servers.
func reportRaftInconsistencies(pass *lint.Pass, store *stores.Store) {
	raft := store.Raft
	used := &raft.Members[raft.SourceMember]
	for _, conflict := range raft.Conflicts {
		// otherwise Raft truncates the member's log when it starts
		if conflict.OtherCluster || conflict.SafetyViolation {
			pass.Report(raftConflictFinding(pass, store, conflict))
		}
	}
	if raft.CommitIndex < used.LastEntry.Index {
		pass.Report(uncommittedEntriesFinding(pass, store))
	}
	for i := range raft.Members {
		member := &raft.Members[i]
		if member.TornWrite == nil {
			continue
		}
		pass.Report(lint.Finding{
			Severity: lint.Warning,
			Subject:  metadataServerSubject(member, "torn"),
			Title:    fmt.Sprintf("The log of metadata server %s ends within a record", uniqueMemberName(raft, member)),
			Observed: fmt.Sprintf("%s is sound up to byte %d; the last entry before is %d",
				path.Base(member.TornWrite.Source), member.TornWrite.Offset, member.LastEntry.Index),
			Expected: "a log that ends with a whole record",
			Why:      "A killed server leaves it so. If the copy was cut off, later writes are missing as well.",
			Pos:      pass.Snapshot.ProblemPos(store, stores.Problem{Source: member.TornWrite.Source}),
			Steps:    manualStep("Compare the size of the file with that on the node, and copy it again if it differs."),
		})
	}
}

// raftConflictFinding returns the finding for a metadata server whose Raft log contradicts that of
// the server whose values are used, or that belongs to another cluster.
func raftConflictFinding(pass *lint.Pass, store *stores.Store, conflict stores.Conflict) lint.Finding {
	raft := store.Raft
	used, member := &raft.Members[raft.SourceMember], &raft.Members[conflict.Member]
	f := lint.Finding{
		Subject: metadataServerSubject(member, "conflict"),
		Title:   fmt.Sprintf("Metadata servers %s and %s disagree", memberDisplayName(member), memberDisplayName(used)),
		Observed: fmt.Sprintf("entry %d is of term %d on %s and of term %d on %s, which is used",
			conflict.Index, conflict.Terms[1], uniqueMemberName(raft, member), conflict.Terms[0], uniqueMemberName(raft, used)),
		Expected: "the same entries on all members",
		Why:      "That cannot happen by itself. One directory is of another cluster, an old copy, or damaged.",
		Pos:      pass.Snapshot.ProblemPos(store, stores.Problem{Source: member.Directory}),
		Related: lint.RelatedAt(pass.Snapshot.ProblemPos(store, stores.Problem{Source: used.Directory}),
			"%s is used, whose log is the most advanced", uniqueMemberName(raft, used)),
		Steps: []lint.Step{{Do: message.New("Do not start these servers together.")},
			{Do: message.New("Find out which of the directories is of another cluster or an old copy, and check without it.")}},
	}
	if memberDisplayName(member) == memberDisplayName(used) {
		f.Title = "Two directories of metadata server " + memberDisplayName(used) + " disagree"
	}
	if conflict.Terms[0] == conflict.Terms[1] {
		f.Observed = fmt.Sprintf("entry %d is of term %d on both, with other contents: %s, and %s, which is used",
			conflict.Index, conflict.Terms[0], uniqueMemberName(raft, member), uniqueMemberName(raft, used))
	}
	if conflict.OtherCluster {
		f.Subject = lint.Subject{Part: "foreign-" + strings.ReplaceAll(member.Directory, "/", "-")}
		f.Title = fmt.Sprintf("Metadata server %s is of another cluster", memberDisplayName(member))
		f.Observed = fmt.Sprintf("%s is of %s, and %s, which is used, of %s", uniqueMemberName(raft, member),
			formatMemberCluster(member), uniqueMemberName(raft, used), formatMemberCluster(used))
		f.Expected = "the directories of one cluster"
		f.Why = "These are directories of two clusters. Nothing of the other one is taken into account."
		f.Steps = []lint.Step{{Do: message.New("Do not start these servers together.")},
			{Do: message.New("Check the directories of each cluster by themselves.")}}
	}
	return f
}

// uncommittedEntriesFinding returns the finding for Raft log entries that are not known to be
// committed and may still be discarded.
func uncommittedEntriesFinding(pass *lint.Pass, store *stores.Store) lint.Finding {
	raft := store.Raft
	used := &raft.Members[raft.SourceMember]
	first, last := raft.CommitIndex+1, used.LastEntry.Index
	entries := fmt.Sprintf("entries %d to %d", first, last)
	if first == last {
		entries = fmt.Sprintf("entry %d", first)
	}
	f := lint.Finding{
		Severity: lint.Warning,
		Subject:  lint.Subject{Part: "uncommitted"},
		Title:    fmt.Sprintf("No majority of the metadata servers has %s of the log", entries),
		Observed: fmt.Sprintf("agreed on up to entry %d, the log of %s ends with %d", raft.CommitIndex, uniqueMemberName(raft, used), last),
		Expected: fmt.Sprintf("all entries on %d of %d voters", cluster.Majority(len(used.Voters)), len(used.Voters)),
		Why:      "What was written there was never acknowledged. It may be dropped when the servers start again.",
		Pos:      pass.Snapshot.ProblemPos(store, stores.Problem{Source: used.Directory}),
		Steps: []lint.Step{
			{Do: message.New("Copy the directories of all metadata servers while they are stopped, and keep the copies.")},
			{Do: message.New("Start at least {} of {}, each with its own directory: they settle the end of the log among themselves.",
				cluster.Majority(len(used.Voters)), formatVoters(used.Voters))},
		},
	}
	if keys := keysChangedAfter(store, raft.CommitIndex); len(keys) > 0 {
		f.Observed += "; later: " + strings.Join(keys, ", ")
	}
	if !raft.CommitIndexExact {
		f.Severity = lint.Note
		f.Title = fmt.Sprintf("Too few disks were captured to tell whether the metadata servers agreed on %s", entries)
		f.Expected = "the directories of a majority of the metadata servers"
		f.Why = "What was written last may not be what the cluster goes on with."
		f.Steps = manualStep("Copy the directories replicated-metadata-server of the other nodes as well, and check them together.")
	}
	return f
}

// formatVoters lists the node ids of the Raft voters in ascending order.
func formatVoters(voters []uint64) string {
	return wording.JoinAnd(mapSlice(slices.Sorted(slices.Values(voters)), func(id uint64) cluster.NodeID { return cluster.NodeID(id) }))
}

// keysChangedAfter describes up to maxListed keys that were written or deleted by Raft log entries
// after index.
func keysChangedAfter(store *stores.Store, index uint64) (keys []string) {
	for _, v := range store.Values {
		if v.Revision > index {
			keys = append(keys, fmt.Sprintf("%s v%d", v.Key, v.Version))
		}
	}
	for _, v := range store.Deleted {
		if v.Revision > index {
			keys = append(keys, v.Key+" deleted")
		}
	}
	slices.Sort(keys)
	return truncateList(keys)
}

// isTornTail reports whether problem is an incomplete last record in the write-ahead log of a
// metadata server.
func isTornTail(store *stores.Store, problem stores.Problem) bool {
	return store.Raft != nil && slices.ContainsFunc(store.Raft.Members, func(m stores.Member) bool {
		return m.TornWrite != nil && *m.TornWrite == problem
	})
}

func metadataServerSubject(member *stores.Member, part string) lint.Subject {
	if member.NodeID == 0 {
		return lint.Subject{Part: part + "-" + strings.ReplaceAll(member.Directory, "/", "-")}
	}
	return lint.Subject{Node: new(cluster.NodeID(member.NodeID)), Part: part}
}

// formatMemberCluster returns the name and, if known, the fingerprint of the cluster that a
// metadata server belongs to.
func formatMemberCluster(member *stores.Member) string {
	name := cmp.Or(member.ClusterName, "a cluster without a name")
	if member.Fingerprint != 0 {
		name += fmt.Sprintf(" (fingerprint %d)", member.Fingerprint)
	}
	return name
}

// uniqueMemberName returns the display name of a metadata server, such as "N1 (n1)". It adds the
// data directory if another member has the same name.
func uniqueMemberName(raft *stores.RaftState, member *stores.Member) string {
	name := memberDisplayName(member)
	for i := range raft.Members {
		if other := &raft.Members[i]; other != member && name != member.Directory && memberDisplayName(other) == name {
			return name + " in " + member.Directory
		}
	}
	return name
}

func memberDisplayName(member *stores.Member) string {
	if member.NodeID == 0 {
		return cmp.Or(member.NodeName, member.Directory)
	}
	return wording.NodeLabel(cluster.NodeID(member.NodeID), member.NodeName)
}
