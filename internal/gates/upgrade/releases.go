package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"restate-lint/analyze/actions"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

// ErrUnknownRelease is wrapped in the error of Evaluate if the answer depends on a release that
// neither the capture nor the request shows.
var ErrUnknownRelease = errors.New("the capture does not show which release the cluster runs")

// unknownReleaseID is the Gate of the finding that the capture does not show the running release,
// or that restate-lint does not know a release.
const unknownReleaseID = "unknown-release"

// oldestCheckedRelease returns the oldest release from which restate-lint can check an upgrade.
func oldestCheckedRelease() cluster.Release {
	return compat.Release(compat.KnownReleases()[0].LatestPatch.Minor, 0)
}

func describeCheckedReleases() string {
	return fmt.Sprintf("Upgrades are checked from Restate 1.%d on.", oldestCheckedRelease().Minor)
}

// clusterReleases describes the releases that the nodes taking part in a change run now, and the
// newest release that has run in the cluster.
type clusterReleases struct {
	// members lists each node with its release, and groups lists each release with its nodes. Both are
	// sorted by release, oldest first.
	members []Node
	groups  []ReleaseGroup
	// from is the release of the oldest node. If it is a range, oldest is its first patch.
	from cluster.ReleaseRange
	// oldest and newest are the range of releases that the nodes run now. newestEver also includes
	// releases that ran earlier, according to the cluster markers.
	oldest, newest, newestEver cluster.Release
	// ignoresDeclared is set if the operator has declared a release in Request.From, but the capture
	// shows that the nodes run other releases.
	ignoresDeclared bool
}

// findReleases determines which release each of the given nodes runs. For nodes that do not record
// their release, it uses the declared release, which is Request.From and may be zero, or else
// infers the release from the capture. An inferred release may be a range, and checkRange decides
// whether that range is narrow enough for an answer.
func findReleases(capture *evidence.Capture, nodes []*snapshots.Node, declared cluster.Release) clusterReleases {
	members, groups := groupByRelease(capture, nodes, declared)
	running := groups
	if len(running) == 0 {
		running = []ReleaseGroup{{Release: withDeclaredRelease(capture.Release(), declared)}}
	}
	newest := running[len(running)-1].Release.Oldest()
	var newestMarked cluster.Release
	for _, marker := range capture.Markers {
		newestMarked = maxRelease(newestMarked, marker.MaxRelease)
	}
	isDeclared := func(group ReleaseGroup) bool { return group.Release == cluster.Exactly(declared) }
	return clusterReleases{
		members:         members,
		groups:          groups,
		from:            running[0].Release,
		oldest:          running[0].Release.Oldest(),
		newest:          newest,
		newestEver:      maxRelease(newestMarked, newest),
		ignoresDeclared: !declared.IsZero() && !slices.ContainsFunc(running, isDeclared),
	}
}

// groupByRelease returns the values of clusterReleases.members and clusterReleases.groups. Its
// parameters are those of findReleases.
func groupByRelease(
	capture *evidence.Capture, nodes []*snapshots.Node, declared cluster.Release,
) (members []Node, groups []ReleaseGroup) {
	byRelease := make(map[cluster.ReleaseRange][]cluster.NodeID)
	for _, node := range nodes {
		release := capture.ReleaseOf(node)
		if node.Release.IsZero() {
			release = withDeclaredRelease(release, declared)
		}
		members = append(members, Node{node.ID, node.Name, release.Oldest(), node})
		byRelease[release] = append(byRelease[release], node.ID)
	}
	slices.SortStableFunc(members, func(a, b Node) int { return a.Release.Compare(b.Release) })
	for release, ids := range byRelease {
		groups = append(groups, ReleaseGroup{release, ids})
	}
	slices.SortFunc(groups, func(a, b ReleaseGroup) int {
		return cmp.Or(a.Release.Oldest().Compare(b.Release.Oldest()), cmp.Compare(a.Nodes[0], b.Nodes[0]))
	})
	return members, groups
}

// withDeclaredRelease returns the release to assume for a node that does not record its release.
// That is normally the release that the operator declared. It is the range inferred from the
// capture if declared is zero, or if a cluster marker shows an exact release that is older than the
// declared one.
func withDeclaredRelease(inferred cluster.ReleaseRange, declared cluster.Release) cluster.ReleaseRange {
	isMarkedOlder := !inferred.Exact().IsZero() && inferred.IsBefore(declared)
	if declared.IsZero() || isMarkedOlder {
		return inferred
	}
	return cluster.Exactly(declared)
}

// checkRange returns an error if the running release is not known precisely enough for an answer.
// e.from may be a range, and the answer for its first release must then hold for the whole range.
//
// That is so for a range within one minor release, because no compat.Limit distinguishes the
// patches of a minor release before 1.6. The exception is a change that stays within that range.
func (e *evaluator) checkRange() error {
	isOneMinor := !e.oldest.IsZero() && e.from.IsBefore(compat.Release(e.oldest.Minor+1, 0))
	staysInRange := e.from.Contains(e.newest) && e.from.Contains(cmp.Or(e.request.To, e.request.RollbackTo))
	switch {
	case !e.from.Exact().IsZero(), isOneMinor && !staysInRange:
		return nil
	// In the next two cases, --from could not lead to a "go".
	case e.NoResponseReason() != "":
		return fmt.Errorf("%w, because no node sent its metadata. For the cause, run restate-lint check", ErrUnknownRelease)
	case e.from == cluster.ReleaseRange{} && e.Nodes == nil:
		return fmt.Errorf("%w. Add nodes_config to the capture", ErrUnknownRelease)
	case e.from == cluster.ReleaseRange{}:
		return fmt.Errorf("%w. Name the release with --from, as in --from 1.7.12", ErrUnknownRelease)
	case e.from.IsBefore(oldestCheckedRelease()):
		return fmt.Errorf("%w, only that it is %v. %s "+
			"Until then, follow the release notes, and skip no minor release",
			ErrUnknownRelease, e.from, describeCheckedReleases())
	}
	return fmt.Errorf("%w, only that it is %v. Name the release of the oldest node with --from",
		ErrUnknownRelease, e.from)
}

// checkDeclaredRelease adds a finding of the class Unknown if the capture shows that the cluster
// runs an older release than Request.From declares. An upgrade might then skip a release. It does
// nothing if the capture shows the exact release.
func (e *evaluator) checkDeclaredRelease() {
	if !e.Release().Exact().IsZero() || !e.Release().IsBefore(e.request.From) {
		return
	}
	found := observation("the nodes configuration is that of Restate %v", e.Release())
	e.reportUnknown(upgradeBlockedID, found, &hazard{
		id:      "from-contradicted",
		message: fmt.Sprintf("The capture does not fit --from %v.", e.request.From),
		plannedActions: actions.List{
			actions.Inspect.Described("Check which release each node runs, and capture again."),
		},
	})
}

// checkAssumedPatch handles a --from that gives only a minor release, so that the patch is assumed.
// It warns of each known fault that would lose writes during the upgrade if a node runs an older
// patch. It does nothing if all nodes record their release.
func (e *evaluator) checkAssumedPatch() {
	from := e.request.From
	isRecorded := len(e.members) > 0 && lists.All(e.members, func(n Node) bool { return !n.node.Release.IsZero() })
	if !e.request.IsPatchAssumed || e.request.isFromIgnored || isRecorded {
		return
	}
	for _, fault := range knownfaults.OfMixedReleases() {
		if fault.LosesWrites && compat.IsSameMinor(fault.Fixed, from) && e.request.To.Compare(fault.Beside) >= 0 {
			e.report.add(Warning, newFinding(upgradeBlockedID, "assumed-patch",
				fmt.Sprintf("--from is taken as %v, but a node may be older than %v. %s %s",
					from, fault.Fixed, fault.Precaution.Rule, fault.Precaution.Reason)))
		}
	}
}

func maxRelease(a, b cluster.Release) cluster.Release {
	if a.Compare(b) < 0 {
		return b
	}
	return a
}
