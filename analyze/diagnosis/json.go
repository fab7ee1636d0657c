package diagnosis

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/cluster"
)

// HealthJSON is the availability and the data safety of a cluster. health.Status documents the fields.
type HealthJSON struct {
	Service              health.Service                    `json:"service"`
	Data                 health.Data                       `json:"data"`
	Basis                health.Basis                      `json:"basis"`
	Observer             cluster.NodeID                    `json:"observer,omitzero"`
	FaultTolerance       health.FaultTolerance             `json:"fault_tolerance"`
	Inconclusive         bool                              `json:"inconclusive,omitempty"`
	Conditions           []health.Condition                `json:"conditions"`
	Unresponsive         []cluster.NodeID                  `json:"unresponsive_nodes"`
	PossiblyRunning      []cluster.NodeID                  `json:"possibly_running_nodes,omitempty"`
	Impaired             []Impairment                      `json:"impaired_nodes"`
	Metadata             health.Metadata                   `json:"metadata"`
	Logs                 health.Group[cluster.LogID]       `json:"logs"`
	Partitions           health.Group[cluster.PartitionID] `json:"partitions"`
	PartitionsUnobserved bool                              `json:"partitions_unobserved,omitempty"`
	RedundancyIncomplete bool                              `json:"redundancy_incomplete,omitempty"`
	Observed             *health.ObservedStates            `json:"observed,omitempty"`
	Ingresses            []health.Ingress                  `json:"ingresses,omitempty"`
	SnapshotCoverage     health.SnapshotCoverage           `json:"snapshot_coverage"`
	DataRisks            []health.DataRisk                 `json:"data_risks,omitempty"`
	LostDisks            []cluster.NodeID                  `json:"lost_disks,omitempty"`
	UnknownReasons       []health.UnknownReason            `json:"unknown_reasons,omitempty"`
	StoreDefects         []integrity.StoreDefect           `json:"store_defects,omitempty"`
	LostEvidence         []health.LostEvidence             `json:"lost_evidence,omitempty"`
}

// An Impairment is a node that is running but not dependable, with one reason.
type Impairment struct {
	Node  cluster.NodeID `json:"node"`
	Fault health.Kind    `json:"fault"`
}

// NewResultJSON returns r as the JSON report has it, and shares slices with r. Lines, columns and
// hashes are absent unless Prepare has been called.
func NewResultJSON(r *Result) ResultJSON {
	return ResultJSON{
		Identity: report.NewIdentity(&r.Result),
		Verdict:  VerdictJSON{Severity: r.Verdict.Severity, Text: r.Verdict.Text(), Caveats: r.Verdict.Caveats},
		Health:   NewHealthJSON(r.Health),
		Content:  report.NewContent(&r.Result, report.NewPlan(r.Steps, r.LaterSteps)),
	}
}

// NewHealthJSON returns st in the form that JSON reports have.
func NewHealthJSON(st *health.Status) HealthJSON {
	impaired := []Impairment{}
	for _, id := range st.Impaired {
		for _, kind := range st.ImpairmentsOf(id) {
			impaired = append(impaired, Impairment{Node: id, Fault: kind})
		}
	}
	return HealthJSON{
		Service: st.Availability, Data: st.Data, Basis: st.Basis,
		Observer: st.Observer, FaultTolerance: st.ObservedFaultTolerance(), Inconclusive: st.Inconclusive,
		Conditions: st.Conditions, Unresponsive: st.Unresponsive, PossiblyRunning: st.PossiblyRunning,
		Impaired: impaired, Metadata: st.Metadata, Logs: st.Logs,
		Partitions: st.Partitions, PartitionsUnobserved: st.PartitionsUnobserved, RedundancyIncomplete: st.RedundancyIncomplete,
		Observed: st.Observed, Ingresses: st.Ingresses, SnapshotCoverage: st.SnapshotCoverage,
		DataRisks: st.DataRisks, LostDisks: st.LostDisks, UnknownReasons: st.UnknownReasons,
		StoreDefects: st.StoreDefects, LostEvidence: st.LostEvidence,
	}
}

// A ResultJSON is the JSON form of a Result.
type ResultJSON struct {
	report.Identity
	Verdict VerdictJSON `json:"verdict"`
	Health  HealthJSON  `json:"health"`
	report.Content
}

// A VerdictJSON is the conclusion that every format shows. Severity is 0 only for an all-clear.
type VerdictJSON struct {
	Severity lint.Severity `json:"severity,omitzero"`
	Text     string        `json:"text"`
	Caveats  string        `json:"caveats,omitempty"`
}
