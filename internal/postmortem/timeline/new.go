package timeline

import (
	"cmp"
	"path"
	"slices"

	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverlog"
)

// New reconstructs the timeline of one cluster from its server logs. If the files may contain
// copies of one log, collect them with serverlog.Append.
func New(logs []*serverlog.Log) *Timeline { return newTimeline(logs, Series{}, succession{}) }

// newTimeline reconstructs the timeline of one cluster from its server logs and its captures.
// Either may be empty. others states whether the cluster replaced another cluster of the input, or
// was replaced.
func newTimeline(logs []*serverlog.Log, series Series, others succession) *Timeline {
	duplicated := serverlog.DuplicatedNode(logs)
	files := logs
	logs = serverlog.Merge(files)
	serverlog.AssignOnlyNode(logs, series.onlyNode())
	index := indexLogs(logs)
	index.recordLostFiles(files, logs)
	history := readHistory(series, others.replacements, index)
	if series.PathOf != nil && history.summary.Checked > 0 {
		history.captured.newestPath = series.PathOf(history.summary.Newest)
	}

	// Infer the downtimes from the messages of each node and its peers. The certain ones become
	// absences.
	nodes := findNodeStates(index, history)
	coverage := nodes.findCoverage()
	absences := nodes.findAbsences(coverage.goneBy)
	view := &clusterView{nodes, coverage, absences}

	// Infer the outages from the stoppages, in which too few nodes worked, and from the messages of
	// the leaders.
	stoppages := view.findStoppages(history.captured.partitions)
	quorumDoubts, failingWrites := view.findQuorumDoubts(), view.findFailingWrites()
	partitions, migrations := view.analyzePartitions(stoppages, quorumDoubts, failingWrites, history.captured.served)

	t := &Timeline{
		Cluster:              index.cluster,
		From:                 index.from,
		To:                   index.to,
		Nodes:                nodes.list(),
		Partitions:           partitions,
		MetadataQuorumLosses: nodes.findMetadataQuorumLosses(),
		Events:               view.collectEvents(partitions, migrations),
		MetadataChanges:      history.events,
		Captures:             history.summary,
		Errors:               history.errors,
		Gaps:                 history.gaps,
		SharesName:           others.hasNamesake,
		succeededAt:          others.succeededAt,
		historySpan:          history.span,
		captured:             history.captured,
		logged: logFacts{
			coverage:              coverage,
			span:                  Interval{From: index.from, To: index.to},
			totalPartitions:       len(partitions),
			downtimes:             nodes.downtimes,
			stoppages:             stoppages,
			logGaps:               nodes.logGaps,
			failingWrites:         failingWrites,
			voterChanges:          index.byKind[serverlog.MetadataMembersChanged],
			registeredAt:          index.registeredAt,
			periodicDroppedBefore: index.periodicDroppedBefore,
			membersWithoutQuorum:  serverlog.MembersWithoutQuorum(logs),
			unjoinedServers:       serverlog.UnjoinedServers(logs),
			caveats:               view.collectCaveats(logs, history.span.withLogs(index.from, index.to)),
			unexplained:           view.unexplainedUnknowns(partitions),
			lostDisks:             nodes.findLostDisks(history.captured.intact),
			duplicatedNode:        duplicated,
		},
	}

	// Incidents come from the outages of the partitions, the stoppages and the lost disks, joined
	// with the outages, errors, risks and discontinuities that history found in the captures.
	nodes.dateDeadNodes(t.Errors)
	incidents := t.narrowAndListIncidents(Selection{})
	sortErrors(t.Errors, incidents)
	t.mergeSources(incidents)
	t.conclude(incidents, Selection{})
	return t
}

// conclude is the last stage of building a timeline. It stores the given incidents, and sets the
// effects of t.Events, t.Caveats and the summary. Select runs it again on what it keeps.
func (t *Timeline) conclude(incidents []*Incident, selection Selection) {
	t.Incidents = incidents
	t.annotateEffects()
	t.Caveats = t.findCaveats(incidents, selection)
	t.setSummary(t.summarize(t.Caveats))
}

// clusterInputs are the server logs and the captures of one cluster.
type clusterInputs struct {
	statediff.Identity
	logs     []*serverlog.Log
	samples  []*Sample
	patterns map[string]bool // the naming.pattern of each sample
	succession
}

// NewPerCluster groups logs and captures by cluster, and returns a timeline for each, sorted by
// name and then by time. It returns none if the only input is a single capture that has neither
// errors nor a history of changes.
func NewPerCluster(logs []*serverlog.Log, series Series) (timelines []*Timeline) {
	clusters := groupByCluster(serverlog.SplitByCluster(logs), series.Samples)
	relateClusters(clusters)
	for _, inputs := range clusters {
		own := series
		own.Samples = inputs.samples
		t := newTimeline(inputs.logs, own, inputs.succession)
		t.Cluster = cmp.Or(t.Cluster, inputs.Name)
		if len(logs) > 0 || len(series.Samples) > 1 || len(t.MetadataChanges) > len(t.Gaps) {
			timelines = append(timelines, t)
		}
	}
	slices.SortStableFunc(timelines, func(a, b *Timeline) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Span().Earliest, b.Span().Earliest))
	})
	return timelines
}

// A clusterList holds the inputs of each cluster.
type clusterList []*clusterInputs

func groupByCluster(logs []*serverlog.Log, samples []*Sample) clusterList {
	var clusters clusterList
	// Inputs with a fingerprint come first, so that the others can join them by name.
	for _, s := range samples {
		if s.stamp.Fingerprint != "" {
			clusters.getOrAdd(s.stamp.Identity)
		}
	}
	logsOf := groupLogs(logs)
	for fingerprint, group := range lists.SortedEntries(logsOf) {
		if fingerprint != 0 {
			clusters.addLogs(fingerprint, group)
		}
	}
	var anonymous []*Sample
	for _, s := range samples {
		if s.stamp.Identity == (statediff.Identity{}) {
			anonymous = append(anonymous, s)
			continue
		}
		inputs := clusters.getOrAdd(s.stamp.Identity)
		inputs.samples = append(inputs.samples, s)
		inputs.patterns[s.pattern] = true
	}
	early, unplaced := lists.Split(logsOf[0], func(log *serverlog.Log) bool { return log.Precedes != nil })
	if len(early) > 0 {
		clusters.addEarlyLogs(early)
	}
	if len(unplaced) > 0 {
		clusters.addLogs(0, unplaced)
	}
	if len(clusters) == 0 && slices.ContainsFunc(anonymous, func(s *Sample) bool { return s.failure == "" }) {
		clusters.getOrAdd(statediff.Identity{})
	}
	for _, s := range anonymous {
		clusters.addAnonymous(s)
	}
	return clusters
}

// getOrAdd returns the cluster that id identifies, which it adds to the list if there is no match.
// Clusters are matched by their fingerprints. If id has no fingerprint, as before Restate 1.5, it
// matches a cluster with an equal identity, or else the only cluster whose name does not contradict
// it.
func (list *clusterList) getOrAdd(id statediff.Identity) *clusterInputs {
	var matches clusterList
	for _, c := range *list {
		if c.Contradicts(id) {
			continue
		}
		hasFingerprints := id.Fingerprint != "" && c.Fingerprint != ""
		if hasFingerprints || c.Identity == id {
			return c
		}
		if id.Fingerprint == "" {
			matches = append(matches, c)
		}
	}
	named := lists.Filter(matches, func(c *clusterInputs) bool { return c.Name != "" })
	if id.Name != "" && len(named) > 0 {
		// A cluster that only server logs show has no name yet, because Log.Processes is empty until
		// serverlog.Merge, which runs after this grouping. Prefer a cluster with the same name to such an
		// unnamed one.
		matches = named
	}
	if len(matches) == 1 {
		matches[0].Name = cmp.Or(matches[0].Name, id.Name)
		return matches[0]
	}
	added := &clusterInputs{Identity: id, patterns: make(map[string]bool)}
	*list = append(*list, added)
	return added
}

func (list *clusterList) addLogs(fingerprint cluster.Fingerprint, logs []*serverlog.Log) {
	id := statediff.NewIdentity("", fingerprint)
	for _, log := range logs {
		for _, process := range log.Processes {
			id.Name = cmp.Or(id.Name, process.Cluster)
		}
	}
	inputs := list.getOrAdd(id)
	inputs.logs = append(inputs.logs, logs...)
}

// addEarlyLogs assigns server logs without a fingerprint to clusters. Each log in early is known to
// come from a cluster that existed before a newer one, which serverlog.Log.Precedes identifies.
//
// The logs that precede the same cluster are assigned together. If exactly one older cluster in
// list may have written them, judging by its name and its servers, they are added to that cluster.
// Otherwise they are appended to list as a cluster of their own.
func (list *clusterList) addEarlyLogs(early []*serverlog.Log) {
	known := lists.Map(*list, newPresence)
	for _, logs := range lists.GroupBy(early, func(log *serverlog.Log) cluster.Fingerprint { return log.Precedes.Fingerprint }) {
		next := statediff.NewIdentity("", logs[0].Precedes.Fingerprint)
		// The fingerprint is unknown. All that matters is that it differs from every other one.
		inputs := &clusterInputs{Identity: statediff.Identity{Fingerprint: "before " + next.Fingerprint}, logs: logs}
		own := newPresence(inputs)
		candidates := lists.Filter(known, func(p *presence) bool {
			isOlder := p.Fingerprint != next.Fingerprint && p.foundedAt < logs[0].Precedes.Time
			hasName := own.Name == "" || own.Name == p.Name
			return isOlder && hasName && (len(p.samples) == 0 || p.hasServers(own.lastServers))
		})
		if len(candidates) == 1 {
			candidates[0].logs = append(candidates[0].logs, logs...)
		} else {
			*list = append(*list, inputs)
		}
	}
}

// addAnonymous assigns a cluster to the capture s, which does not identify one. The candidates are
// the clusters that have a capture with the same name apart from its date, or else all clusters. If
// there are several candidates, s is added to each of them as unreadable, so that it is reported as
// a gap.
func (list *clusterList) addAnonymous(s *Sample) {
	candidates := lists.Filter(*list, func(c *clusterInputs) bool { return c.patterns[s.pattern] })
	if len(candidates) == 0 {
		candidates = *list
	}
	if len(candidates) > 1 {
		s = UnreadableSample(s.name, cmp.Or(s.failure, "it does not identify its cluster"))
	}
	for _, c := range candidates {
		c.samples = append(c.samples, s)
	}
}

// groupLogs groups logs by the fingerprint of their cluster. A log without a fingerprint takes that
// of the logs in its directory or in the closest ancestor (see dirFingerprints), unless the log is
// known to be older than that cluster. The remaining logs are stored under the key 0.
func groupLogs(logs []*serverlog.Log) map[cluster.Fingerprint][]*serverlog.Log {
	known := make(dirFingerprints)
	for _, log := range logs {
		known.add(logDir(log), log.Fingerprint)
	}
	groups := make(map[cluster.Fingerprint][]*serverlog.Log)
	for _, log := range logs {
		fingerprint := cmp.Or(log.Fingerprint, known.lookup(logDir(log)))
		if log.Precedes != nil && log.Precedes.Fingerprint == fingerprint {
			fingerprint = 0
		}
		groups[fingerprint] = append(groups[fingerprint], log)
	}
	return groups
}

func logDir(log *serverlog.Log) string {
	return path.Join("/", log.Folder, path.Dir(string(log.Source.Name)))
}

// dirFingerprints maps a directory to the cluster that all files in and below it belong to, or to 0
// if they belong to several.
type dirFingerprints map[string]cluster.Fingerprint

// add records that dir, and thus each of its ancestors, has a file of the given cluster.
func (f dirFingerprints) add(dir string, fingerprint cluster.Fingerprint) {
	if fingerprint == 0 {
		return
	}
	for {
		if known, found := f[dir]; found && known != fingerprint {
			f[dir] = 0
		} else {
			f[dir] = fingerprint
		}
		parent := path.Dir(dir)
		if parent == dir {
			return
		}
		dir = parent
	}
}

// lookup returns the fingerprint of dir or of its closest ancestor that has one, or 0 if none has.
func (f dirFingerprints) lookup(dir string) cluster.Fingerprint {
	for f[dir] == 0 && dir != path.Dir(dir) {
		dir = path.Dir(dir)
	}
	return f[dir]
}
