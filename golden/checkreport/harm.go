package checkreport

import (
	"strings"

	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/golden"
	"restate-lint/snapshots/base/wording"
)

// A Harm is what the verdict on a capture says about the damage to its cluster. It does not depend
// on a golden file, or on whether the findings are accepted, suppressed or turned off. The zero
// value means that no damage is known.
type Harm struct {
	HasOutage bool `json:"outage,omitempty"`
	// At most one of IsDataLost and IsDataAtRisk is true.
	IsDataLost   bool `json:"data_lost,omitempty"`
	IsDataAtRisk bool `json:"data_at_risk,omitempty"`
	// ForbidsStarts and ForbidsStops are true if that is forbidden for every node.
	ForbidsStarts bool `json:"forbids_starts,omitempty"`
	ForbidsStops  bool `json:"forbids_stops,omitempty"`
}

// harmOf returns the damage that the verdict in result states.
func harmOf(result *diagnosis.Result) Harm {
	status, stated := result.Health, result.RestartBans.Stated()
	if status.Basis == health.ConfigFilesOnly { // there is no cluster
		return Harm{}
	}
	return Harm{
		HasOutage: status.Service == health.Outage, IsDataLost: status.Data == health.Lost,
		IsDataAtRisk:  status.Data == health.AtRisk,
		ForbidsStarts: stated.Has(health.StartUnsafe), ForbidsStops: stated.Has(health.SequencerNeeded),
	}
}

// IsZero reports whether no damage is known.
func (h Harm) IsZero() bool { return h == Harm{} }

// AppendTo returns the title of a comparison, followed by the labels that check gives to h, such as
// "DATA AT RISK", unless the title has them.
func (h Harm) AppendTo(title string) string {
	return wording.JoinNonEmpty("; ", title, wording.JoinNonEmpty(", ",
		wording.If(h.HasOutage && !strings.Contains(title, golden.OutageLabel), golden.OutageLabel),
		wording.If(h.IsDataLost, "DATA LOST"), wording.If(h.IsDataAtRisk, "DATA AT RISK")))
}
