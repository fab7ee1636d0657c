package statediff

import (
	"slices"

	"restate-lint/analyze"
)

// Health is the entity that has the facts about availability, data safety and fault tolerance. An
// analyze.Model adds them.
var Health = analyze.Entity{Kind: "health"}

// The names of the facts of Health.
const (
	// ServiceFact is the observed availability.
	ServiceFact = "service"
	// ConfiguredServiceFact is the availability that follows from the configuration if all nodes are
	// up. A state has it only in place of ServiceFact.
	ConfiguredServiceFact = "service by configuration"
	DataFact              = "data"
	ToleranceFact         = "fault tolerance"
)

// A HealthValue is the value of a fact of Health, as golden files store it.
type HealthValue string

// The values of each fact of Health, from the best to the worst.
const (
	Available HealthValue = "available"
	Degraded  HealthValue = "degraded"
	Outage    HealthValue = "outage"

	DataSafe   HealthValue = "safe"
	DataAtRisk HealthValue = "at-risk"
	DataLost   HealthValue = "lost"

	ToleratesAnyNode HealthValue = "any one node"
	ToleratesNone    HealthValue = analyze.NoneText
)

// healthRanks orders the values of each fact. The best value has the rank 0.
var healthRanks = map[HealthValue]int{Degraded: 1, Outage: 2, DataAtRisk: 1, DataLost: 2, ToleratesNone: 1}

// healthDecline is positive if the event is a decline of the cluster's health, negative if it is an
// improvement, and otherwise 0.
func (e Event) healthDecline() int {
	if e.Kind != Health.Kind {
		return 0
	}
	change := e.Entities[0]
	return healthRanks[HealthValue(change.After.Text)] - healthRanks[HealthValue(change.Before.Text)]
}

// IsOutage reports whether the later state is an outage, and the earlier one is not known to be.
func (d *Difference) IsOutage() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.Kind == Health.Kind && e.Fact == ServiceFact && HealthValue(e.Entities[0].After.Text) == Outage
	})
}

// HealthGotWorse reports whether availability, data safety or fault tolerance declined. A decline
// does not count if all findings that cause it are suppressed.
func (d *Difference) HealthGotWorse() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.healthDecline() > 0 && !e.Entities[0].After.Suppressed
	})
}
