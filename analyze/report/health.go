package report

import (
	"restate-lint/analyze/health"
	"restate-lint/analyze/integrity"
	"restate-lint/snapshots/cluster"
)

// Health is the availability and the data safety of a cluster. health.Status documents the fields.
type Health struct {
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
