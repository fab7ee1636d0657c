package format

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/page"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// An htmlMap is the template data of the cluster map: the nodes, the partitions on each, and the
// impact of each node's failure.
type htmlMap struct {
	*diagnosis.Layout
	Metadata       health.State
	FailureDomains []htmlDomain
	Summary        string
	// RestartBan and Safeguards are those of the verdict.
	RestartBan, Safeguards string
	// Warnings say which nodes the gate for restarts does not let stop. No selection hides them.
	Warnings     []stopWarning
	Unresponsive []cluster.NodeID
	// HasManyPartitions is set if a table with a column for each partition would be too wide.
	HasManyPartitions bool

	isDamaged bool // the layout may lack nodes, logs or partitions
	hasOutage bool
	steps     []actions.Step // the whole plan
	// absences says for each absent or unusable nodeset member which segments need it.
	absences map[cluster.NodeID]string
}

// An htmlDomain groups the nodes of one zone or region. Domain is a selector such as "zone:eu.a"
// and Title is "zone eu.a". Both are empty for nodes without a location.
type htmlDomain struct {
	Domain, Title, Impact string
	IsCritical            bool
	Nodes                 []htmlNode
}

type htmlNode struct {
	diagnosis.NodeDescription
	State       string // empty for a healthy node
	IsDown      bool   // the node is unresponsive or not an active member
	IsWarning   bool   // State is shown as a warning: the node is not known to be down
	Impact      string // what becomes unavailable if the node fails
	IsCritical  bool
	ShortImpact string // the number of affected partitions, for the compact map
	// Warning is nil if the node may stop, or is not registered.
	Warning *stopWarning
	// NeededBy holds the logs with a segment that still needs the node, if it is absent or unusable.
	NeededBy map[cluster.LogID]bool
}

// findAbsentMembers returns the findings about each absent nodeset member. A suppression hides a
// finding from the list, but the map shows the cluster as it is.
func findAbsentMembers(result *diagnosis.Result) map[cluster.NodeID][]*lint.Finding {
	findings := make(map[cluster.NodeID][]*lint.Finding)
	for i := range result.Findings {
		if f := &result.Findings[i]; f.IsAboutMember() && lint.IsAbsentMemberRule(f.Rule) {
			findings[*f.Subject.Node] = append(findings[*f.Subject.Node], f)
		}
	}
	return findings
}

// addIfUnusable records which untrimmed segments list node, if it has lost its copies, or lacks the
// log-server role that it needs to serve them.
func (m *htmlMap) addIfUnusable(node *htmlNode, result *diagnosis.Result) {
	member := diagnosis.LookupMember(result.Capture, node.Node)
	if member.Class != cluster.Registered || !member.IsLost() && !member.AwaitsRole() {
		return
	}
	segments := noderefs.ForNodes(result.Snapshot, node.Node).Lookup(node.Node).Nodesets.Filter(noderefs.Untrimmed)
	if len(segments) > 0 {
		ranges := lists.Map(segments.IDs(), func(id cluster.LogletID) lint.Range { return lint.SegmentRange(id, 0) })
		m.addAbsence(node, member.Label()+", but still in "+segments.Tally().String(), lint.NewSet(lint.SegmentUnit, ranges...))
	}
}

// addAbsence records that the affected segments list node. title says why that is a problem.
func (m *htmlMap) addAbsence(node *htmlNode, title string, affected lint.Set) {
	const maxListedRanges = 12
	for _, segments := range affected.Ranges {
		node.NeededBy[segments.Log] = true
	}
	loglets := page.Options{}.TruncateList(logletRanges(affected.Untrimmed()), maxListedRanges)
	description := wording.JoinNonEmpty(": ", title, strings.Join(loglets, ", "))
	m.absences[node.Node] = wording.JoinWithDots(m.absences[node.Node], description)
}

// logletRanges returns the segments in set as ranges of loglets, such as "0_8" and "1_0-2". It
// returns nil for a set of logs or partitions.
func logletRanges(set lint.Set) []string {
	if set.Unit != lint.SegmentUnit {
		return nil
	}
	return lists.Map(set.Ranges, func(r lint.Range) string {
		return fmt.Sprint(r.Log, "_", r.First, wording.If(r.Last > r.First, fmt.Sprint("-", r.Last)))
	})
}

// ScriptData returns the layout for page.js, with node names and addresses in their printable form,
// and the warning for each answer in its forecasts.
func (m *htmlMap) ScriptData() any {
	layout := *m.Layout
	layout.Nodes = slices.Clone(layout.Nodes)
	stoppedBy := make(map[cluster.NodeID]string)
	for i := range layout.Nodes {
		n := &layout.Nodes[i]
		n.Name = text.Untrusted(n.Name.String())
		n.Address = text.Untrusted(n.Address.String())
		stoppedBy[n.Node] = m.nameStepsThatStop(n.Node)
	}
	warnings, excepting := make(map[diagnosis.StopAnswer]*stopWarning), make(map[diagnosis.StopAnswer]*stopWarning)
	for _, failure := range layout.Failures {
		warnings[failure.Stop] = newStopWarning(failure.Stop, "{nodes}", "")
		excepting[failure.Stop] = newStopWarning(failure.Stop, "{nodes}", "{steps}")
	}
	data := map[string]any{
		"layout": &layout, "warnings": warnings, "hasDownNodes": len(m.Unresponsive) > 0, "isDamaged": m.isDamaged,
		"absences": m.absences, "stoppedBy": stoppedBy, "warningsWithSteps": excepting,
	}
	if layout.Incomplete {
		data["notSimulated"] = newStopWarning(diagnosis.NotSimulated, "{nodes}", "")
	}
	return data
}

// IsWide reports whether the table has so many partitions that its columns must be narrow.
func (m *htmlMap) IsWide() bool { return len(m.Partitions) > 6 }

const maxPartitionColumns = 24

// newHTMLMap builds the cluster map of result. It returns nil if the layout is unknown or has fewer
// than two nodes.
func newHTMLMap(result *diagnosis.Result) *htmlMap {
	if result.Layout == nil || len(result.Layout.Nodes) < 2 {
		return nil
	}
	clusterMap := &htmlMap{
		Layout:            result.Layout,
		Metadata:          result.Health.Metadata.State,
		HasManyPartitions: len(result.Layout.Partitions) > maxPartitionColumns,
		Unresponsive:      result.Health.Unresponsive,
		isDamaged:         result.Snapshot != nil && result.Snapshot.HasDamagedTopology(),
		hasOutage:         result.Health.Service == health.Outage,
		absences:          make(map[cluster.NodeID]string),
		RestartBan:        result.Verdict.RestartBan,
		Safeguards:        result.Verdict.Safeguards,
		steps:             slices.Concat(result.Steps, result.LaterSteps),
	}
	clusterMap.Warnings = clusterMap.stopWarnings()
	clusterMap.setSummary(result, clusterMap.addNodes(result))
	return clusterMap
}

// addNodes fills m.FailureDomains, and returns the nodes whose failure would cause an outage.
func (m *htmlMap) addNodes(result *diagnosis.Result) (critical []cluster.NodeID) {
	forecasts := forecastsBySelector(result.Layout)
	absent := findAbsentMembers(result)
	for _, described := range result.Layout.Nodes {
		node := htmlNode{NodeDescription: described, NeededBy: make(map[cluster.LogID]bool)}
		for _, f := range absent[described.Node] {
			m.addAbsence(&node, f.Title, f.Affected)
		}
		if absent[described.Node] == nil && described.Usage != nil {
			m.addIfUnusable(&node, result)
		}
		node.setState(result.Health)
		isReferenced := described.Usage != nil && described.Usage.Open+described.Usage.Sealed > 0
		if described.Class != cluster.Registered && !isReferenced {
			continue
		}
		forecast := forecasts[described.Node.String()]
		node.Impact, node.IsCritical = m.describeImpact(&node, forecast)
		node.ShortImpact = wording.If(!node.IsDown, countImpact(forecast))
		if answer, isRegistered := m.Stops[described.Node]; isRegistered {
			node.Warning = newStopWarning(answer, described.Node.String(), m.nameStepsThatStop(described.Node))
		}
		if node.IsCritical {
			critical = append(critical, described.Node)
		}
		m.addToDomain(node, forecasts)
	}
	slices.SortFunc(m.FailureDomains, func(a, b htmlDomain) int { return cmp.Compare(a.Domain, b.Domain) })
	return critical
}

// forecastsBySelector indexes the forecasts for single nodes and for failure domains by selectors
// such as "N3" and "zone:eu.a".
func forecastsBySelector(layout *diagnosis.Layout) map[string]*diagnosis.Forecast {
	forecasts := make(map[string]*diagnosis.Forecast)
	for _, f := range slices.Concat(layout.Restarts, layout.Failures) {
		if len(f.Nodes) == 1 || f.Domain != "" {
			forecasts[cmp.Or(f.Domain, f.Nodes[0].String())] = &f
		}
	}
	return forecasts
}

// addToDomain adds node to its failure domain, and adds the domain if it is new.
func (m *htmlMap) addToDomain(node htmlNode, forecasts map[string]*diagnosis.Forecast) {
	group := failureDomainOf(node.Location)
	i := slices.IndexFunc(m.FailureDomains, func(d htmlDomain) bool { return d.Domain == group.Domain })
	if i < 0 {
		group.Impact, group.IsCritical = m.describeImpact(&htmlNode{}, forecasts[group.Domain])
		i = len(m.FailureDomains)
		m.FailureDomains = append(m.FailureDomains, group)
	}
	m.FailureDomains[i].Nodes = append(m.FailureDomains[i].Nodes, node)
}

// setSummary states which failures the cluster tolerates. critical is the result of addNodes.
func (m *htmlMap) setSummary(result *diagnosis.Result, critical []cluster.NodeID) {
	const maxListedNodes = 6
	domains := m.describeCriticalDomains()
	switch {
	case result.Layout.Failures == nil:
		m.Summary = "The cluster is too large to simulate the failure of every node."
	case len(critical) == 0 && domains != "":
	// the headline or a warning already reports the problem
	case len(critical) == 0 && (result.Health.FaultTolerance != health.ToleratesAnyNode || len(m.Warnings) > 0):
	case len(critical) == 0:
		m.Summary = "The cluster tolerates the failure of any one node."
	case len(critical) == len(result.Layout.Nodes)-len(result.Health.Unresponsive):
		m.Summary, domains = "Every node that is up is a single point of failure.", ""
	case len(critical) > maxListedNodes:
		m.Summary = fmt.Sprintf("%d nodes are single points of failure.", len(critical))
	default:
		m.Summary = wording.JoinAnd(critical) +
			wording.Plural(len(critical), " is a single point of failure.", " are single points of failure.")
	}
	m.Summary = wording.JoinNonEmpty(" ", m.Summary, domains)
}

// describeCriticalDomains returns a sentence that names all zones whose loss would cause an outage,
// and one that names all such regions. It omits a domain that has all running nodes, and returns ""
// if none is left.
func (m *htmlMap) describeCriticalDomains() (sentences string) {
	names := make(map[string][]string) // by scope
	for i, forecast := range m.Failures {
		scope, name, isDomain := strings.Cut(forecast.Domain, ":")
		isWholeCluster := len(forecast.Nodes) == len(m.Stops)-len(m.Unresponsive)
		if _, isCritical := m.describeImpact(&htmlNode{}, &m.Failures[i]); isDomain && isCritical && !isWholeCluster {
			names[scope] = append(names[scope], name)
		}
	}
	for _, scope := range []string{cluster.ZoneScope.String(), cluster.RegionScope.String()} {
		if critical := names[scope]; len(critical) > 0 {
			sentence := "Losing the whole " + scope + " " + wording.JoinOr(critical) + " would cause an outage."
			sentences = wording.JoinNonEmpty(" ", sentences, sentence)
		}
	}
	return sentences
}

// failureDomainOf returns the zone of a location, its region if it has no zone, or the zero value.
func failureDomainOf(location cluster.Location) htmlDomain {
	for _, scope := range []cluster.Scope{cluster.ZoneScope, cluster.RegionScope} {
		if _, has := location.Domain(scope); has {
			return htmlDomain{Domain: fmt.Sprint(scope, ":", location), Title: fmt.Sprint(scope, " ", location)}
		}
	}
	return htmlDomain{}
}

// setState sets State, IsDown and IsWarning from the cluster status and the node's configuration.
func (n *htmlNode) setState(status *health.Status) {
	n.IsDown = n.Class != cluster.Registered || slices.Contains(status.Unresponsive, n.Node)
	switch storage := n.StorageState; {
	case status.IsImpaired(n.Node):
		n.State = status.ImpairmentsOf(n.Node)[0].Label()
	case n.Class != cluster.Registered:
		n.State = n.Class.String()
	case storage.AwaitsRepair():
		n.State = "data loss"
	case storage.HasLostData():
		n.State = string(storage)
	case slices.Contains(status.PossiblyRunning, n.Node):
		n.State = "unresponsive"
		n.IsWarning = true
	case n.IsDown:
		n.State = "down"
	case n.Lifecycle != snapshots.InService:
		n.State = "draining"
	}
	if n.State != "" && !n.IsDown {
		n.IsWarning = true
	}
}

// describeImpact describes what becomes unavailable if node fails or, if node is down, what
// recovers when it returns. critical reports whether the failure causes an outage. forecast is nil
// if there is no forecast for node.
func (m *htmlMap) describeImpact(node *htmlNode, forecast *diagnosis.Forecast) (text string, critical bool) {
	if forecast == nil {
		if node.Usage != nil && node.Class != cluster.Registered {
			segments := noderefs.Tally{Open: node.Usage.Open, Sealed: node.Usage.Sealed}
			return "still referenced by " + segments.String(), false
		}
		return wording.If(node.Class == cluster.Registered && !node.IsDown, "unknown"), false
	}
	more := wording.If(forecast.Uncertain, ", perhaps more")
	partitions := m.describePartitions(forecast.Partitions)
	switch {
	case node.IsDown && len(forecast.Partitions) > 0:
		return "a restart restores " + partitions, false
	case node.IsDown && forecast.Metadata:
		return "a restart restores the metadata quorum", false
	case node.IsDown:
		return "", false
	case len(forecast.Partitions) > 0 && len(forecast.Partitions) == len(m.Partitions):
		return "all partitions", true
	case len(forecast.Partitions) > 0:
		return partitions + wording.If(forecast.Metadata, "; metadata") + more, true
	case forecast.Metadata:
		return "metadata" + more, true
	case len(forecast.Logs) > 0:
		return "writes to " + wording.Count(len(forecast.Logs), "log") + more, true
	case forecast.Uncertain:
		return "unknown", false
	case len(forecast.Paused) > 0:
		return "a pause", false
	}
	return "nothing" + wording.If(m.hasOutage, " more"), false
}

// countImpact is the short form of describeImpact, for the failure of a node. forecast may be nil.
func countImpact(forecast *diagnosis.Forecast) string {
	switch {
	case forecast == nil:
		return "unknown"
	case len(forecast.Partitions) > 0:
		return wording.GroupDigits(len(forecast.Partitions)) + wording.If(forecast.Uncertain, "+")
	case forecast.Metadata:
		return "metadata"
	case len(forecast.Logs) > 0:
		return "logs"
	case forecast.Uncertain:
		return "unknown"
	}
	return "0"
}

// describePartitions lists the partitions if they fit into a cell, and otherwise counts them.
func (m *htmlMap) describePartitions(ids []cluster.PartitionID) string {
	maxListed := 6
	if m.IsWide() {
		maxListed = 3
	}
	if len(ids) > maxListed {
		return wording.Count(len(ids), "partition")
	}
	return wording.Plural(len(ids), "partition ", "partitions ") + wording.JoinAnd(ids)
}
