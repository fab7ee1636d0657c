package statediff

import (
	"slices"

	"restate-lint/analyze"
)

// Health is the entity whose facts describe the cluster's availability, data safety and fault
// tolerance. An analyze.Model adds these facts to a state.
var Health = analyze.Entity{Kind: analyze.HealthEntity}

// The names of the facts of Health.
const (
	// ServiceFact is the observed availability.
	ServiceFact = "service"
	// ConfiguredServiceFact is the availability that follows from the configuration if all nodes are
	// up. A state contains this fact only if it lacks ServiceFact.
	ConfiguredServiceFact = "service by configuration"
	DataFact              = "data"
	ToleranceFact         = "fault tolerance"
)

// A HealthValue rates the cluster's availability, data safety or fault tolerance, in the words that
// golden files store. It is the value of a fact of the entity Health.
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

// Unknown means that the evidence does not decide the cluster's availability, data safety or fault
// tolerance. It is a regular result of the assessment, and does not imply that the capture is
// incomplete.
const Unknown HealthValue = "unknown"

// DataUnverified is the value of DataFact if nothing indicates a risk, but the capture does not show
// that snapshots cover the trimmed records. Nodes forget their snapshots in each restart, so a change
// between this value and DataSafe is not reported.
const DataUnverified HealthValue = "unknown (snapshots not seen)"

// HealthOf returns the value of the named health fact, such as DataFact, or "" if the state lacks
// that fact.
func (state *State) HealthOf(name string) HealthValue {
	return HealthValue(state.Facts[Health][name].Text)
}

// IsServiceObserved reports whether the capture tried to observe the availability by querying
// nodes, whether or not they responded.
func (state *State) IsServiceObserved() bool {
	_, isObserved := state.Facts[Health][ServiceFact]
	return isObserved
}

// IsServing reports whether the capture observed that no part of the cluster is unavailable.
func (state *State) IsServing() bool {
	service := state.HealthOf(ServiceFact)
	// If the only fault is a sealed log that the next write reopens, the fact is transient and has no
	// value. Such a cluster serves requests too.
	isDegradedUntilNextWrite := state.Facts[Health][ServiceFact].Transient
	return service == Available || service == Degraded || isDegradedUntilNextWrite
}

// ShowsNoRisk reports whether v, a value of DataFact, is DataSafe or DataUnverified.
func (v HealthValue) ShowsNoRisk() bool { return v == DataSafe || v == DataUnverified }

// unknownHealth is Unknown as the value of a fact.
var unknownHealth = analyze.FactValue{Text: string(Unknown)}

// compareHealth adds the changes of Health. NoLongerCaptured must be complete.
func (c *comparer) compareHealth(changes factChanges) {
	for name, was := range c.before.Facts[Health] {
		now, isComparable := c.laterHealth(name)
		staysIntact := HealthValue(was.Text).ShowsNoRisk() && HealthValue(now.Text).ShowsNoRisk()
		if isComparable && !staysIntact && isChanged(name, was, now) && !c.isInconclusive(was, now) {
			changes.add(Health, name, was, now)
		}
	}
	c.addFirstObservedOutage(changes)
}

// laterHealth returns the value of the named health fact, such as DataFact, in the later state. If
// the fact is missing there, the value is Unknown. isComparable is then false if the cause may lie
// in the capture and not in the cluster: the later capture is less complete, or it contains
// ServiceFact in place of ConfiguredServiceFact.
func (c *comparer) laterHealth(name string) (value analyze.FactValue, isComparable bool) {
	if concluded, exists := c.after.Facts[Health][name]; exists {
		return concluded, true
	}
	isOtherKindOfCapture := name == ConfiguredServiceFact || len(c.NoLongerCaptured) > 0
	return unknownHealth, !isOtherKindOfCapture
}

// isInconclusive reports whether a change of a fact of Health should be ignored, because it is from
// or to Unknown and one of the captures could not be checked. Such a capture supports no
// conclusion, not even that the health is unknown. A change to an outage is never ignored.
func (c *comparer) isInconclusive(was, now analyze.FactValue) bool {
	if c.Unchecked == nil || HealthValue(now.Text) == Outage {
		return false
	}
	return was.Equal(unknownHealth) || now.Equal(unknownHealth)
}

// addFirstObservedOutage adds a change from Unknown to Outage if the later state is an outage, and
// the earlier state did not observe the availability. It adds nothing if the earlier state has no
// facts at all, as for a capture without a golden file.
func (c *comparer) addFirstObservedOutage(changes factChanges) {
	service := c.after.Facts[Health][ServiceFact]
	wasUnobserved := len(c.before.Facts) > 0 && c.before.Facts[Health][ServiceFact].Text == ""
	if wasUnobserved && HealthValue(service.Text) == Outage {
		changes.add(Health, ServiceFact, unknownHealth, service)
	}
}

// healthRanks ranks the values of each health fact: the higher the rank, the worse the value. The
// best values and Unknown are not listed, and so have the rank 0.
var healthRanks = map[HealthValue]int{Degraded: 1, Outage: 2, DataAtRisk: 1, DataLost: 2, ToleratesNone: 1}

// IsAboutHealth reports whether the event is a change of the cluster's availability, data safety or
// fault tolerance.
func (e Event) IsAboutHealth() bool { return e.Kind == Health.Kind }

// isHealthDecline reports whether the event changes a fact of Health to a worse value, according to
// healthRanks. A change from Unknown to a bad value counts, but a change to Unknown does not.
func (e Event) isHealthDecline() bool {
	if !e.IsAboutHealth() {
		return false
	}
	change := e.Entities[0]
	return healthRanks[HealthValue(change.After.Text)] > healthRanks[HealthValue(change.Before.Text)]
}

func (e Event) makesHealthUnknown() bool {
	return e.IsAboutHealth() && HealthValue(e.Entities[0].After.Text) == Unknown
}

func (e Event) isHealthImprovement() bool {
	return e.IsAboutHealth() && !e.isHealthDecline() && !e.makesHealthUnknown()
}

// HealthBecameUnknown reports whether availability, data safety or fault tolerance is no longer
// known.
func (d *Difference) HealthBecameUnknown() bool {
	return slices.ContainsFunc(d.Events, Event.makesHealthUnknown)
}

// IsOutage reports whether an outage has begun: the cluster has an outage in the later state, and
// was not known to have one in the earlier state.
func (d *Difference) IsOutage() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.Kind == Health.Kind && e.Fact == ServiceFact && HealthValue(e.Entities[0].After.Text) == Outage
	})
}

// HealthGotWorse reports whether availability, data safety or fault tolerance declined. A decline
// does not count if all findings that cause it are suppressed.
func (d *Difference) HealthGotWorse() bool {
	return slices.ContainsFunc(d.Events, func(e Event) bool {
		return e.isHealthDecline() && !e.Entities[0].After.Suppressed
	})
}
