package timeline

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// A healthModel is an analyze.Model that also knows the health of the cluster, as that of package
// diagnosis does. It can reveal a loss of data that no finding reports.
type healthModel interface {
	// Find returns the condition of the given kind, or the zero value.
	Find(health.Kind) health.Condition
	// NodesWith returns the nodes of all conditions of the given kinds, in ascending order.
	NodesWith(...health.Kind) []cluster.NodeID
	// DescribeDataLoss returns a sentence on what is lost or may be lost, or "".
	DescribeDataLoss() string
}

// partitionsWith returns the partitions that have a condition of the given kind.
func (o *observation) partitionsWith(kind health.Kind) []cluster.PartitionID {
	if model, ok := o.Model.(healthModel); ok {
		return model.Find(kind).Partitions
	}
	return nil
}

// service returns the availability of the cluster as observed or, for a capture without live state,
// as it follows from the metadata.
func (o *observation) service() statediff.HealthValue {
	return cmp.Or(o.state.HealthOf(statediff.ServiceFact), o.state.HealthOf(statediff.ConfiguredServiceFact))
}

func (o *observation) showsOutage() bool { return o.service() == statediff.Outage }

func (o *observation) showsRisk() bool {
	return o.state.HealthOf(statediff.DataFact) == statediff.DataAtRisk || o.hasLostRecords()
}

// rulesOutOutageOf reports whether o proves that the outage which another observation shows did not
// exist when o was taken. The cluster must be available in o. If the other observation is a full
// capture, o must be one too.
func (o *observation) rulesOutOutageOf(other *observation) bool {
	isAvailable := o.state.IsServing() || o.service() == statediff.Available || o.service() == statediff.Degraded
	return isAvailable && !o.showsLessThan(other)
}

// rulesOutRiskOf reports whether o proves that the risk to data which another observation shows did
// not exist when o was taken. o must show no risk. If the other observation is a full capture, o
// must be one too.
func (o *observation) rulesOutRiskOf(other *observation) bool {
	return o.state.HealthOf(statediff.DataFact).ShowsNoRisk() && !o.showsLessThan(other)
}

// newIncident returns an incident with the given impact that is first seen in the observation now.
// rulesOut reports whether an earlier observation proves that the incident had not begun yet. The
// last of h.witnesses that proves this, if there is one, bounds the start of the incident.
func (h *historian) newIncident(impact Impact, now *observation, rulesOut func(o, now *observation) bool) *Incident {
	incident := &Incident{Period: Period{Impact: impact, Began: Window{Latest: now.taken.Latest}}}
	if before := h.lastWitness(func(o *observation) bool { return rulesOut(o, now) }); before != nil {
		incident.Began = pair{before, now}.findingsWindow()
	}
	incident.seeIn(now)
	return incident
}

// followOutage records the outage that the observation now shows, if any. If the observation proves
// a recovery instead, it ends the open outages. Each capture gets its own entry in
// h.captured.outages. narrowAndJoinOutages later decides, with the help of the server logs, which
// entries are the same outage.
func (h *historian) followOutage(now *observation, current currentErrors) {
	open := h.captured.outages[h.endedOutages:]
	if now.showsOutage() {
		if len(open) > 0 || h.endedOutages == 0 || h.canReopen(now, false) {
			h.addOutage(now, current)
		}
		return
	}
	if len(open) == 0 || !now.canEnd() {
		return
	}
	last := open[len(open)-1]
	areErrorsOver := len(last.errors) > 0 && lists.All(last.errors, (*ErrorPeriod).HasEnded)
	isRepairExported := areErrorsOver && !now.state.IsServiceObserved()
	if !now.rulesOutOutageOf(last.last) && !isRepairExported || now.isExportDuring(last.last) {
		return
	}
	last.resolve(now)
	for _, earlier := range open[:len(open)-1] {
		earlier.Ending, earlier.Ended = Resolved, Window{earlier.LastSeen, last.Ended.Latest}
	}
	h.endedOutages = len(h.captured.outages)
}

// addOutage records the outage that now shows.
func (h *historian) addOutage(now *observation, current currentErrors) {
	sighting := h.newIncident(ImpactOutage, now, (*observation).rulesOutOutageOf)
	if count := len(h.captured.outages); count > 0 {
		previous := h.captured.outages[count-1]
		previous.releaseCapture()
		for id, number := range lists.SortedEntries(h.restartedIn) {
			if number > previous.lastCapture {
				sighting.restarted = append(sighting.restarted, id)
			}
		}
	}
	sighting.run = h.endedOutages + 1
	sighting.errors = current.ofOutage
	sighting.Title = "A part of the cluster is unavailable"
	sighting.hasLastingCause = !now.state.HasLiveState() || len(now.partitionsWith(health.ReplicasAhead)) > 0
	for _, p := range slices.Backward(sighting.errors) {
		sighting.Title = p.lastTitle
		sighting.Partitions = lists.SortedUnion(sighting.Partitions, p.partitions)
		if p.Rule == lint.RuleNodeDead && p.Node != 0 {
			sighting.Nodes = lists.SortedUnion(sighting.Nodes, []cluster.NodeID{p.nodeID()})
		}
	}
	if sighting.firstExtent = len(sighting.Partitions); sighting.exceedsFirstError() {
		sighting.Title = wording.Capitalize(describePartitions(sighting.Partitions, h.captured.partitions)) +
			wording.Plural(sighting.firstExtent, " is", " are") + " unavailable. " + sighting.Title
	}
	sighting.down, sighting.remaining = sighting.Nodes, sighting.Partitions
	sighting.causes = current.outageCauses(now)
	if others := h.deadNodeLabels(now); len(sighting.down) == 0 && len(others) > 0 {
		sighting.details = wording.ListWithVerb(others, "was", "were") + " down or unreachable as well."
	}
	// If nodes are down, keep only the causes that are a removed or absent node or a risk to data. A
	// node that is merely being drained does no harm until others fail.
	if len(sighting.down) > 0 {
		sighting.causes = lists.Filter(sighting.causes, func(p *ErrorPeriod) bool {
			isRemoved := p.Node != 0 && !slices.Contains(registeredNodes(now.Snapshot), p.nodeID())
			return isRemoved || p.isAboutMember || p.Impact == ImpactData
		})
	}
	markStoreFault(sighting, now)
	h.captured.outages = append(h.captured.outages, sighting)
}

// exceedsFirstError reports whether the outage affects more partitions than its most relevant error
// covers, counting both the partitions and the logs of that error. The title of the error then
// understates the outage.
func (i *Incident) exceedsFirstError() bool {
	return len(i.Partitions) > 0 && len(i.Partitions) > len(i.errors[0].partitions)+i.errors[0].logCount
}

// markStoreFault sets isStoreFault in the error about the metadata quorum, unless that error is
// only a side effect of dead nodes. It looks for the error in sighting, the outage that the given
// observation shows.
//
// The server logs may not show a fault of the metadata store, so they are not used to date or to
// replace a marked error.
func markStoreFault(sighting *Incident, now *observation) {
	for i, p := range sighting.errors {
		isMainSymptom := i == 0
		mayFollowFromNodes := len(sighting.down) > 0 && len(now.findingOf(p).Finding.CausedBy) > 0
		if p.Rule == lint.RuleMetadataQuorum && (isMainSymptom || !mayFollowFromNodes) {
			p.isStoreFault = true
		}
	}
}

// deadNodeLabels returns the display names of all nodes that the given observation shows as dead,
// whether or not they cause an outage.
func (h *historian) deadNodeLabels(now *observation) (labels []string) {
	for _, f := range now.state.Findings {
		if id := f.Subject.Node; id != nil && f.Rule == lint.RuleNodeDead {
			labels = append(labels, statediff.NodeLabel(*id, h.captured.nameOf(*id)))
		}
	}
	return labels
}

// outageCauses returns the root causes of the outage in now: the errors that explain it, and that
// no other error explains. Errors about a node, such as its removal, come first. Errors that only
// state that a node is dead are omitted.
func (current currentErrors) outageCauses(now *observation) (causes []*ErrorPeriod) {
	byFingerprint := make(map[string]*ErrorPeriod)
	for _, f := range now.state.Findings {
		if period := current.byIdentity[f.Identity()]; period != nil {
			byFingerprint[f.Fingerprint] = period
		}
	}
	chain := slices.Clone(current.ofOutage)
	for i := 0; i < len(chain); i++ {
		isRoot := true
		for _, fingerprint := range now.findingOf(chain[i]).Finding.CausedBy {
			if cause := byFingerprint[fingerprint]; cause != nil && cause != chain[i] {
				chain, isRoot = appendOnce(chain, cause), false
			}
		}
		if isSymptom := i == 0 || chain[i].isAboutService; isRoot && !isSymptom {
			causes = append(causes, chain[i])
		}
	}
	slices.SortStableFunc(causes, func(a, b *ErrorPeriod) int { return trueFirst(a.Node != 0, b.Node != 0) })
	return causes
}

// followRisks begins, prolongs or ends the risks to data that no error reports, but that the
// cluster's health in the given observation reveals. It tracks two incidents: h.openLoss for
// replicas that are ahead of their logs, and h.openRisk for any other risk.
func (h *historian) followRisks(now *observation, current currentErrors) {
	ahead := now.partitionsWith(health.ReplicasAhead)
	h.openLoss = h.followRisk(h.openLoss, now, len(ahead) > 0, func(o, other *observation) bool {
		// A replica that is ahead of its log either stops its partition or is parked, so a capture with
		// neither rules it out.
		isServedWithoutLoss := o.state.IsServing() && len(o.partitionsWith(health.ReplicasParked)) == 0
		return isServedWithoutLoss || o.rulesOutRiskOf(other)
	})
	if len(ahead) > 0 && h.openLoss != nil {
		all := lists.SortedUnion(h.openLoss.Partitions, ahead)
		h.openLoss.Partitions, h.openLoss.isLoss = all, true
		h.openLoss.Title = wording.Plural(len(all), "The log of ", "The logs of ") +
			wording.NounWithIDs("partition", all) + wording.Plural(len(all), " has", " have") +
			" lost records that replicas had applied"
	}
	isExplained := len(ahead) > 0
	for _, p := range current.byIdentity {
		explainsOnlyRisk := p.isAboutMember && now.hasLostRecords()
		if p.Impact == ImpactData && !explainsOnlyRisk {
			isExplained = true
		}
	}
	h.openRisk = h.followRisk(h.openRisk, now, now.showsRisk() && !isExplained, (*observation).rulesOutRiskOf)
}

// followRisk updates one risk to data with the observation now. It takes the open incident of that
// risk, or nil, and returns the incident that is open afterwards, or nil. isShown is true if the
// observation shows the risk, which then begins or continues. Otherwise the risk ends if, according
// to rulesOut, the observation proves that it is gone.
func (h *historian) followRisk(
	risk *Incident, now *observation, isShown bool, rulesOut func(o, other *observation) bool,
) *Incident {
	if risk == nil && isShown && h.canReopen(now, len(h.hasEnded) > 0) {
		risk = h.newIncident(ImpactData, now, rulesOut)
		risk.Title, risk.Suppressed = now.describeRisk(), true
		h.captured.risks = append(h.captured.risks, risk)
	}
	switch {
	case risk == nil:
	case isShown:
		risk.seeIn(now)
		risk.Suppressed = risk.Suppressed && now.state.Facts[statediff.Health][statediff.DataFact].Suppressed
		risk.RecordsLost = risk.RecordsLost || now.hasLostRecords()
	case now.canEnd() && rulesOut(now, risk.last):
		risk.resolve(now)
		return nil
	}
	return risk
}

// resolve marks the incident as Resolved. Its end lies between the last capture that showed it and
// the given observation. If the two overlap, or their clocks disagree, the latest possible end is
// still not before the latest possible beginning.
func (i *Incident) resolve(now *observation) {
	i.Ending, i.Ended = Resolved, pair{i.last, now}.findingsWindow()
	if i.Ended.Latest != 0 {
		i.Ended.Latest = max(i.Ended.Latest, i.Began.Latest)
	}
	i.releaseCapture()
}

// describeRisk returns the title for a risk to data that o shows, but that none of its errors
// explains.
func (o *observation) describeRisk() string {
	if model, ok := o.Model.(healthModel); ok {
		if loss := model.DescribeDataLoss(); loss != "" {
			return strings.TrimSuffix(loss, ".")
		}
	}
	for _, f := range o.state.Findings {
		if f.Severity > lint.Note && !f.Affected.IsTrimmed() && o.isCauseOfRisk(f) {
			return f.Title()
		}
	}
	return "Some records may have too few copies"
}
