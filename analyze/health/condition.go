package health

import (
	"slices"

	"restate-lint/analyze/health/integrity"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverlog"
)

// A Condition is one fact about the health of a cluster: a fault, its consequence, or a limit of
// the capture. The verdict, the findings and the plan all follow from the one list of conditions.
// Which fields are set depends on Kind, and lists of ids are in ascending order.
type Condition struct {
	Kind Kind `json:"kind"`
	// IsSuspected is true if ordinary operation could explain the evidence too. See Kind.IsSuspected.
	IsSuspected bool `json:"suspected,omitempty"`
	// Cause refines Kind where the capture shows more. It is empty otherwise.
	Cause      Cause                 `json:"cause,omitempty"`
	Nodes      []cluster.NodeID      `json:"nodes,omitempty"`
	Logs       []cluster.LogID       `json:"logs,omitempty"`
	Partitions []cluster.PartitionID `json:"partitions,omitempty"`
	// UncertainPartitions are those of Partitions that CannotReplay may affect, but need not.
	UncertainPartitions []cluster.PartitionID `json:"uncertain_partitions,omitempty"`
	// Peers are the nodes from which Nodes are unreachable, or for which they wait.
	Peers    []cluster.NodeID `json:"peers,omitempty"`
	Document documents.Kind   `json:"document,omitempty"`
	// Name is the zone, release, store, address or rule that the condition is about.
	Name string `json:"name,omitempty"`
	// Lag is the largest number of records by which a replica of the condition is behind its leader,
	// as for SparesBehind. It is 0 if the replicas are unready for another reason than lag.
	Lag cluster.LSN `json:"lag,omitempty"`
	// Domains is set for a CriticalDomain that is certain.
	Domains *CriticalDomains `json:"-"`
	// Text states the condition in one or two sentences. It is nil if the headline omits the
	// condition, for example in favour of a more urgent one, or because the condition is only
	// suspected and explains no other condition.
	Text message.Message `json:"text,omitempty"`

	// DamagedLogs are the logs in which a member of some untrimmed segment lacks its copies (see
	// UnderReplicated). OpenLogs are the DamagedLogs in which the open segment is affected.
	DamagedLogs, OpenLogs []cluster.LogID `json:"-"`
	// Defects are those of StoreDefective or DocumentUndecodable.
	Defects []integrity.StoreDefect `json:"-"`
	// Requests are the failed requests of RequestsFailed or AvailabilityUnknown.
	Requests []LostEvidence `json:"-"`

	count, total int                // numbers that only the sentence needs
	members      []serverlog.Member // for MembersWithoutQuorum
	replicas     []Replica          // set by AboutReplicas
}

// IsInHeadline reports whether the headline states the condition.
func (c *Condition) IsInHeadline() bool { return c.Text != nil }

// Has reports whether the status has a condition of the given kind.
func (st *Status) Has(kind Kind) bool { return st.Find(kind).Kind != "" }

// Find returns the first condition of the given kind, or the zero value.
func (st *Status) Find(kind Kind) Condition {
	for i := range st.Conditions {
		if st.Conditions[i].Kind == kind {
			return st.Conditions[i]
		}
	}
	return Condition{}
}

// NodesWith returns the nodes of all conditions of the given kinds, in ascending order and in a new
// slice.
func (st *Status) NodesWith(kinds ...Kind) (nodes []cluster.NodeID) {
	for i := range st.Conditions {
		if slices.Contains(kinds, st.Conditions[i].Kind) {
			nodes = append(nodes, st.Conditions[i].Nodes...)
		}
	}
	return lists.SortedUnion(nodes)
}

// add records a condition.
func (st *Status) add(c Condition) {
	c.IsSuspected = c.Kind.IsSuspected()
	st.Conditions = append(st.Conditions, c)
}

// addIfAny records a condition, unless it lists no node, log or partition.
func (st *Status) addIfAny(c Condition) {
	if len(c.Nodes)+len(c.Logs)+len(c.Partitions) > 0 {
		st.add(c)
	}
}

// service returns the availability that the conditions so far allow.
func (st *Status) service() Service {
	worst := 0
	for i := range st.Conditions {
		worst = max(worst, slices.Index(serviceBySeverity, st.Conditions[i].Kind.traits().service))
	}
	return serviceBySeverity[worst]
}

// conclude orders and words the conditions, and derives Service and Availability from them.
func (st *Status) conclude() {
	slices.SortStableFunc(st.Conditions, func(a, b Condition) int { return kindIndex[a.Kind] - kindIndex[b.Kind] })
	st.Service = st.service()
	st.Availability = ServiceUnknown
	if st.Basis == Observed || st.Service == Outage {
		st.Availability = st.Service
	}
	st.wordConditions()
}

// wordConditions sets the Text of each condition that belongs in the headline. The conditions must
// be sorted and st.Service must be set, because some sentences depend on it.
//
// A main problem is an outage, or a condition with the trait onlyAsMain. After the first main
// problem, further conditions with that trait get no Text.
func (st *Status) wordConditions() {
	hasMainProblem := false
	for i := range st.Conditions {
		condition := &st.Conditions[i]
		traits := condition.Kind.traits()
		isSuperseded := traits.onlyAsMain && hasMainProblem
		if !st.hasSentence(*condition) || isSuperseded {
			continue
		}
		condition.Text = traits.sentence(st, condition)
		if traits.onlyAsMain || traits.topic == lint.TopicOutage {
			hasMainProblem = true
		}
	}
}

// hasSentence reports whether condition is eligible for the headline: its kind defines a sentence,
// and isMereSuspicion is false.
func (st *Status) hasSentence(condition Condition) bool {
	return condition.Kind.traits().sentence != nil && !st.isMereSuspicion(&condition)
}

// Describe returns the sentence for c, even if the headline omits it. Its kind must have one.
func (st *Status) Describe(c Condition) message.Message { return c.Kind.traits().sentence(st, &c) }

// Title returns the sentence that represents c in a report's list of problems: the title of its
// kind if one is defined, and otherwise its usual sentence.
func (st *Status) Title(c Condition) message.Message {
	switch traits := c.Kind.traits(); {
	case traits.title != "", traits.sentence == nil:
		return message.New(traits.title)
	case c.Text != nil:
		return c.Text
	}
	return st.Describe(c)
}
