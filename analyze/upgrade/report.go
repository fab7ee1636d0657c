// Package upgrade answers whether a cluster may be upgraded to a release, or rolled back to one, by a capture of it.
//
// What the releases ask for is in releases.go. Whoever knows a new release adds it there.
package upgrade

import (
	"embed"
	"slices"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
	"restate-lint/snapshots/wording"
)

// NoFeature in Request.Uses says that no feature is in use but those that are named.
const NoFeature = "none"

// A Request says what somebody wants to do with a cluster. The zero release stands for none; To or RollbackTo has to be there.
type Request struct {
	To cluster.Release
	// RollbackTo is the release that one must be able to go back to.
	RollbackTo cluster.Release
	// From is what the cluster runs, if the capture does not say it.
	From cluster.Release
	// Uses are features that the capture does not show; see Features and NoFeature.
	Uses            []string
	RequireComplete bool
	rules           []*lint.Rule
	// Settings are the options of rules. Severities and suppressions open no gate.
	Settings map[string]lint.Settings
}

// SchemaVersion is the version of the JSON form of a Report. Additions keep it; anything else raises it.
const SchemaVersion = 2

// A Verdict is the answer.
type Verdict string

// The verdicts.
const (
	Go   Verdict = "go"
	NoGo Verdict = "no go"
)

// A Report is the answer with its reasons. Its JSON form holds no times or absolute paths.
type Report struct {
	SchemaVersion int            `json:"schema_version"`
	Tool          analyze.Tool   `json:"tool"`
	Capture       text.Untrusted `json:"snapshot"`
	ClusterName   text.Untrusted `json:"cluster_name"`
	// From is the oldest release that the cluster runs, and Running which nodes run what.
	From       cluster.Release `json:"from"`
	Running    []Run           `json:"running"`
	To         cluster.Release `json:"to,omitzero"`
	RollbackTo cluster.Release `json:"rollback_to,omitzero"`
	Verdict    Verdict         `json:"verdict"`
	// WayBack says where one can go back to once To runs.
	WayBack   string `json:"way_back,omitempty"`
	Blockers  []Item `json:"blockers"`
	Warnings  []Item `json:"warnings"`
	Undecided []Item `json:"undecided"`
	// Steps are what has to be done, in order: what clears the blockers, then the upgrade itself. They are empty when nothing is to be done.
	Steps []remediation.Step `json:"steps"`
	// Instead is the other way out of an upgrade or a rollback that is half done.
	Instead *Report `json:"instead,omitempty"`

	// Crashed are rules that panicked.
	Crashed []string `json:"-"`
}

// A Run is a release with the nodes that run it.
type Run struct {
	Release cluster.Release
	Nodes   []cluster.NodeID
	// Assumed is true if nothing states the release. It is then the first of a minor release.
	Assumed bool
}

// String is "1.7.12 on N1 and N2".
func (r Run) String() string {
	if !r.Assumed {
		return r.Release.String() + " on " + wording.And(r.Nodes)
	}
	release := "1.5"
	if !r.Release.AtLeast(1, 5, 0) {
		release = "1.4 or older"
	}
	return release + " (assumed: " + wording.Say(r.Nodes, "reports no version)", "report no version)")
}

// MarshalText prints it in reports.
func (r Run) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// An Item is one reason for or against.
type Item struct {
	// Check is the rule or gate, and Row what exactly the gate looks at.
	Check   string `json:"check"`
	Row     string `json:"row,omitempty"`
	Message string `json:"message"`
	// Observed is what was seen; Missing what would have to be captured, for what is undecided.
	Observed  string             `json:"observed,omitempty"`
	Missing   string             `json:"missing,omitempty"`
	Locations []text.Position    `json:"locations"`
	Steps     []remediation.Step `json:"steps"`
	Evidence  string             `json:"evidence,omitempty"`

	oldest cluster.Release // if the only remedy is to go back no further than this
}

// Locate fills in the lines of all locations.
func (r *Report) Locate() error {
	var all []*text.Position
	for ; r != nil; r = r.Instead {
		for _, items := range [][]Item{r.Blockers, r.Warnings, r.Undecided} {
			for i := range items {
				for k := range items[i].Locations {
					all = append(all, &items[i].Locations[k])
				}
			}
		}
	}
	_, err := analyze.Locate(all)
	return err
}

// Category is that of the gates.
const Category lint.Category = "upgrade"

// The ids of the gates.
const (
	blocked   = "upgrade-blocked"
	noWayBack = "no-way-back"
)

// Gates returns the documentation of what only an upgrade or a rollback is judged by, sorted by id.
func Gates() []*lint.Rule { return slices.Clone(gates) }

//go:embed docs
var docs embed.FS

var gates = []*lint.Rule{
	lint.Documented(docs, lint.Rule{ID: noWayBack, Severity: lint.Warning, Category: Category}),
	lint.Documented(docs, lint.Rule{ID: blocked, Severity: lint.Error, Category: Category}),
}
