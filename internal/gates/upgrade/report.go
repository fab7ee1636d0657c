package upgrade

import (
	"embed"
	"slices"
	"time"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/page"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// A Readiness states whether an upgrade or rollback may proceed.
type Readiness string

// The verdicts on an upgrade or rollback.
const (
	VerdictGo   Readiness = "go"
	VerdictNoGo Readiness = "no-go"
	// VerdictUnknown means that nothing is known to block the change, but it is not known to be
	// safe.
	VerdictUnknown Readiness = "unknown"
)

// A Report is the verdict on an upgrade or rollback, with its findings and steps. Its JSON form
// contains neither the time of the run nor absolute paths.
type Report struct {
	Header
	// From is the oldest release that any node may run. Running groups the nodes by release, oldest
	// first. From is zero and Running is empty if nothing is known about the release.
	From       cluster.Release `json:"from"`
	Running    []ReleaseGroup  `json:"running"`
	To         cluster.Release `json:"to,omitzero"`
	RollbackTo cluster.Release `json:"rollback_to,omitzero"`
	Verdict    Readiness       `json:"verdict"`
	Restarts
	SaferRoute
	RollbackAdvice
	// Precautions say what the operator must not do. They include the precautions that already apply,
	// and those that will apply once the restarts in Steps begin. The field is nil if there are none.
	Precautions *Precautions `json:"precautions,omitempty"`
	// Findings are sorted by class.
	Findings []Finding `json:"-"`
	// Steps are the operator's actions in order: first those that clear the blockers, then the
	// restarts. The list is empty if there is nothing to do.
	Steps []actions.Step `json:"-"`
	// Reminders are instructions for an operator who has just upgraded from the previous minor
	// release. They are set only if all nodes already run the target release.
	Reminders []string `json:"reminders,omitempty"`
	// RestartLoop has the lines of a shell script for the restarts. It is nil unless several nodes
	// can be restarted now, and none is known to cause downtime.
	RestartLoop []string `json:"restart_loop,omitempty"`
	// Alternative evaluates the opposite direction if the nodes run different minor releases. It is
	// nil otherwise.
	Alternative *Report `json:"alternative,omitempty"`

	// CrashedRules has the id and panic message of each rule that crashed.
	CrashedRules []string `json:"-"`

	// preparations are the steps that precede the restarts. If the verdict is "go" and the capture has
	// only metadata, the default text report prints them in place of Steps. If preparations is nil,
	// the text report prints all of Steps. See preparationsOf.
	preparations []actions.Step

	forbidden    string // what the check command forbids; empty in an Alternative, to print it once
	needsSetting bool   // the rollback works only with experimental-enable-vqueues
	isGoWithheld bool   // all findings of the class Unknown are reservations: see withholdGo
	commands     []stepCommand
	request      Request
	checked      *diagnosis.Result // the result of the lint rules for the running releases
}

// A Header identifies the tool that wrote a report, and the capture that the report is about.
type Header struct {
	SchemaVersion int            `json:"schema_version"`
	Tool          analyze.Tool   `json:"tool"`
	Capture       text.Untrusted `json:"capture"`
	ClusterName   text.Untrusted `json:"cluster_name"`
	// Dir is the capture's directory, which the text report puts in front of the file names in
	// positions. See analyze.Result.Dir. Evaluate leaves it empty, and the caller may set it.
	Dir string `json:"-"`
	// CapturedAt is when the capture began. It is zero if unknown.
	CapturedAt time.Time `json:"captured_at,omitzero"`
	// NodeNames lists the nodes whose names differ from their ids.
	NodeNames []analyze.NodeName `json:"node_names,omitempty"`
	// NewerRelease is the newest Restate release in the cluster if it is newer than every release that
	// restate-lint knows, and otherwise zero.
	NewerRelease cluster.Release `json:"newer_release,omitzero"`
}

// Precautions are what the operator must not do during an upgrade or a rollback.
type Precautions struct {
	// Until says when the precautions end, as a clause such as "all nodes run 1.8.1". If a rule
	// applies for longer than that, its own text says so.
	Until string `json:"until"`
	// Rules has one entry for each thing that the operator must not do: the instruction, followed by
	// its reasons, in whole sentences.
	Rules []page.Prose `json:"rules"`
}

// A Node is a registered node and the release that it runs.
type Node struct {
	ID      cluster.NodeID  `json:"id"`
	Name    text.Untrusted  `json:"name"`
	Release cluster.Release `json:"release"`

	node *snapshots.Node
}

// String returns the id of the node.
func (n Node) String() string { return n.ID.String() }

// A ReleaseGroup is a Restate release and the nodes that run it.
type ReleaseGroup struct {
	// Release is a range if the nodes do not record their release.
	Release cluster.ReleaseRange
	Nodes   []cluster.NodeID
}

// String returns a description such as "1.7.12 on N1 and N2".
func (r ReleaseGroup) String() string {
	return r.Release.String() + " on " + wording.JoinAnd(r.Nodes) +
		wording.If(r.Release.Exact().IsZero(), " (inferred from the metadata)")
}

// MarshalText encodes the group as its String form.
func (r ReleaseGroup) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// Locate resolves the line and column of every location in the report and its Alternative. It
// returns the errors of reading the sources.
func (r *Report) Locate() error {
	var all []*text.Position
	for ; r != nil; r = r.Alternative {
		all = append(all, analyze.FindingPositions(r.lintFindings()...)...)
		for i := range r.Findings {
			for _, problem := range r.Findings[i].problems {
				all = append(all, analyze.FindingPositions(problem.Findings()...)...)
			}
		}
	}
	_, err := analyze.ResolvePositions(all)
	return err
}

// gateCategory is the rule category of GateRules.
const gateCategory lint.Category = "upgrade"

// The rule ids under which upgrade hazards and rollback hazards are reported.
const (
	upgradeBlockedID = "upgrade-blocked"
	upgradeCaveatID  = "upgrade-caveat"
	noRollbackID     = "no-way-back"
	featuresLostID   = "cluster-features-lost"
)

// GateRules returns the rules under which upgrade and rollback hazards are reported, and the rule
// under which the diff command reports lost cluster features. They are sorted by id. These rules
// have documentation, but no check function of their own.
func GateRules() []*lint.Rule { return slices.Clone(gateRules) }

//go:embed docs
var docs embed.FS

var gateRules = []*lint.Rule{
	lint.WithDocs(docs, lint.Rule{ID: featuresLostID, Severity: lint.Error, Category: gateCategory}),
	lint.WithDocs(docs, lint.Rule{ID: noRollbackID, Severity: lint.Warning, Category: gateCategory}),
	lint.WithDocs(docs, lint.Rule{ID: upgradeBlockedID, Severity: lint.Error, Category: gateCategory}),
	lint.WithDocs(docs, lint.Rule{ID: upgradeCaveatID, Severity: lint.Warning, Category: gateCategory}),
}
