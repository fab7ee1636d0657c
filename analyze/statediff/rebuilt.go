package statediff

import (
	"maps"
	"slices"

	"restate-lint/analyze"
)

// historyFacts lists, by kind of entity, the facts whose values differ even between two clusters
// that the same script has built. Golden files normally store these facts, but WithoutHistory
// removes them.
var historyFacts = map[analyze.EntityKind]string{
	analyze.ClusterEntity:   "fingerprint", // random
	analyze.PartitionEntity: "replicas",    // depend on the order in which the workers became active
	analyze.ServiceEntity:   "deployment",  // has a random id
}

// WithoutHistory returns a copy of a DurableState for a rebuilt cluster, which is one that is
// created from scratch for each capture. The copy keeps the cluster's structure, settings, health
// and findings. It omits what differs between two such clusters: historyFacts, the document
// versions, the members of segments, and the subscriptions, which have random ids.
//
// Compare does not expect such a state to have evolved from the earlier one. A missing log or
// feature, or a node id with another name, is then an ordinary change.
func (state *State) WithoutHistory() *State {
	shape := &State{
		Facts:         make(analyze.FactTable, len(state.Facts)),
		LogIDs:        state.LogIDs,
		Findings:      state.Findings,
		Documents:     state.Documents,
		PartialTables: state.PartialTables,
		Unchecked:     state.Unchecked,
		outcomes:      state.outcomes,
		transient:     state.transient,
		isRebuilt:     true,
	}
	for entity, facts := range WithoutSubscriptions(state.Facts) {
		if name, ok := historyFacts[entity.Kind]; ok {
			facts = maps.Clone(facts)
			delete(facts, name)
		}
		shape.Facts[entity] = facts
	}
	return shape
}

// WithoutSubscriptions returns a copy of table that says nothing about Kafka subscriptions.
func WithoutSubscriptions(table analyze.FactTable) analyze.FactTable {
	table = maps.Clone(table)
	maps.DeleteFunc(table, func(e analyze.Entity, _ analyze.Facts) bool { return e.Kind == analyze.SubscriptionEntity })
	if facts := maps.Clone(table[analyze.WholeCluster]); facts != nil {
		delete(facts, analyze.CompletenessFact(analyze.SubscriptionEntity))
		table[analyze.WholeCluster] = facts
	}
	return table
}

// IsRebuilt reports whether the state is a result of WithoutHistory.
func (state *State) IsRebuilt() bool { return state.isRebuilt }

// isOtherClusterBy reports whether the given fact of the cluster, which is "fingerprint" or "name",
// shows that the two states belong to different clusters. That is so if the fact has changed, and
// IsDiscontinuous is true.
func (d *Difference) isOtherClusterBy(fact string) bool {
	changesFact := func(e Event) bool { return e.Kind == analyze.ClusterEntity && e.Fact == fact }
	return d.IsDiscontinuous() && slices.ContainsFunc(d.Events, changesFact)
}

// addressAdvice is printed before newClusterAdvice or newNameAdvice if the cluster's name has
// changed. A start on an empty volume does not change the name, so the user may have exported the
// wrong cluster.
const addressAdvice = "First check the address from which you exported: the cluster there has another name. "

// newClusterAdvice is printed if a capture has another cluster fingerprint than its golden file. It
// warns of data loss before it mentions the setting rebuilt, because that setting would hide the
// loss.
const newClusterAdvice = "If this cluster should have kept its data, it may have started on an empty volume: " +
	"keep the old volumes, and do not accept this report. If you build a new cluster in each run, " +
	"add `rebuilt: [NAME]` to .restate-lint.yaml, with the name of the capture."

// newNameAdvice is printed in place of newClusterAdvice if the cluster's name has changed, but no
// change of its fingerprint is known. That is the case for a cluster that is declared as rebuilt,
// whose fingerprint is not compared (see State.WithoutHistory).
const newNameAdvice = "If you build a cluster with another name in each run, add a redaction for that name to " +
	"redactions.yaml beside the golden files. For names such as ci-17: " +
	"`redactions: [{match: 'ci-[0-9]+', placeholder: '[cluster]', reason: differs in each run}]`"
