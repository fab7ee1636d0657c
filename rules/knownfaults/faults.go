package knownfaults

import (
	"cmp"
	"fmt"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A Fault is a known fault of a range of Restate releases.
type Fault struct {
	// Issue is the issue number in restatedev/restate. Name identifies a fault that has none.
	Issue, Name string
	// Since is the first affected release, and Fixed is the first release that is not affected, or
	// zero if none is known.
	Since, Fixed cluster.Release
	// Beside is zero unless the fault needs a change of release. It then affects workers only during
	// that change, while another node with the role BesideRole runs the release Beside or a newer one.
	Beside     cluster.Release
	BesideRole cluster.Role
	// Severity is that of the finding for a running release. It is unset if Beside is set.
	Severity lint.Severity
	// LosesWrites is set if the fault can undo acknowledged writes.
	LosesWrites bool
	// Why explains the consequences, in whole sentences.
	Why string
	// Workaround lists the actions that help while an affected release runs.
	Workaround actions.List
	// Precaution avoids the fault from the first restart on. It may be nil.
	Precaution *Precaution
	// Exposure describes the property of the cluster that makes the fault relevant, or returns ""
	// if the cluster is not exposed. It may be nil if Beside is set.
	Exposure func(*diagnosis.Pass) string
	// IsExposureTransient is set if restarts alone can expose a healthy cluster, or end its
	// exposure.
	IsExposureTransient bool

	titleFormat string // %s stands for the affected release
	observation string // the releases on which the fault was reproduced; may be empty
}

// A Precaution is something that the operator must avoid while the nodes restart.
type Precaution struct {
	// Rule is the sentence that says what the operator must not do. If several precautions have the
	// same Rule, a report prints it once.
	Rule string
	// Reason is a sentence that explains the harm of breaking the rule. It is empty if Rule already
	// explains the harm.
	Reason string
	// Until is a clause that says when the harm can no longer occur. It is empty if the rule
	// always ends with the last restart.
	Until string
}

// EditNoState is the rule against manual changes to the state of objects.
const EditNoState = "Do not edit state (`restate state edit`, `patch` or `clear`, or the admin API)."

// OfReleases returns the faults that a release has by itself.
func OfReleases() []*Fault {
	return lists.Filter(table, func(f *Fault) bool { return f.Beside.IsZero() })
}

// OfMixedReleases returns the faults that need nodes with different releases.
func OfMixedReleases() []*Fault {
	return lists.Filter(table, func(f *Fault) bool { return !f.Beside.IsZero() })
}

// ID identifies the fault in reports, such as "issue-5416". A bug that occurs both in a release by
// itself and with mixed releases has two entries with one id.
func (f *Fault) ID() string { return cmp.Or(f.Name, "issue-"+f.Issue) }

// Affects reports whether release is in the range of the fault. The zero release stands for Restate
// 1.5 or older, whose nodes do not report their release. A hotfix has the faults of its release.
func (f *Fault) Affects(release cluster.Release) bool {
	isFixed := !f.Fixed.IsZero() && release.Compare(f.Fixed) >= 0
	return release.Compare(f.Since) >= 0 && !isFixed
}

// Title describes the fault of an affected release in one sentence, without the full stop. A
// release that is newer than all known ones may have a fix, so the fault only may apply.
func (f *Fault) Title(release cluster.Release) string {
	if release.IsZero() {
		return fmt.Sprintf(f.titleFormat, "Restate 1.5 or older")
	}
	if release.IsNewerThanKnown() {
		return fmt.Sprintf("A known fault may apply to Restate %v: %s", release, f.Title(cluster.NewestKnownRelease()))
	}
	return fmt.Sprintf(f.titleFormat, "Restate "+release.String())
}

// Source names the issue that describes the fault, and where the fault was observed.
func (f *Fault) Source() string {
	return wording.JoinNonEmpty("; ", wording.If(f.Issue != "", "restatedev/restate #"+f.Issue), f.observation)
}
