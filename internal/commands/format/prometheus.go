package format

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/report"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// prometheusFormat writes gauges in Prometheus's text exposition format, for the textfile collector
// of node_exporter or a Pushgateway. Both reject timestamps on samples, so the time of the capture
// is a gauge too. A count that the capture does not show is omitted.
var prometheusFormat = Format{
	Name:        "prometheus",
	Usage:       "gauges for Prometheus",
	makePrinter: collectingPrinter(prometheusSamples, writePrometheus),
}

// A gauge is a metric family. samples returns its samples for one capture.
type gauge struct {
	name, help string
	samples    func(*diagnosis.Result) []sample
}

// A sample is one value of a gauge. labels alternates between names and values.
type sample struct {
	labels []string
	value  int64
}

// outcomeGauges is the number of entries at the start of the list gauges that are written for every
// capture, even for an unreadable one.
const outcomeGauges = 2

var gauges = []gauge{
	{"outcome", "1 for the outcome of the check, as in the exit code.", func(result *diagnosis.Result) []sample {
		return stateSamples(result.Outcome.State, outcome.Passed, outcome.Failed, outcome.NotChecked)
	}},
	{"complete", "1 if the capture was checked, whether it passed or failed.", func(result *diagnosis.Result) []sample {
		if !result.Outcome.IsComplete() {
			return []sample{{value: 0}}
		}
		return []sample{{value: 1}}
	}},
	{"capture_timestamp_seconds", "When the capture was taken, in Unix time.", func(result *diagnosis.Result) []sample {
		if result.CapturedAt.IsZero() {
			return nil
		}
		return []sample{{value: result.CapturedAt.Unix()}}
	}},
	{"service", "1 for the current availability of the cluster.", func(result *diagnosis.Result) []sample {
		return stateSamples(result.Health.Availability,
			health.ServiceAvailable, health.Degraded, health.Outage, health.ServiceUnknown)
	}},
	{"data", "1 for the current safety of the data.", func(result *diagnosis.Result) []sample {
		const suppressed health.Data = "suppressed"
		data := result.Health.Data
		if result.IsDataRiskSuppressed {
			data = suppressed
		}
		return stateSamples(data, health.Safe, health.AtRisk, health.Lost, health.DataUnknown, suppressed)
	}},
	{"fault_tolerance", "1 for the node failures that the cluster currently tolerates.", toleranceSamples},
	{"partitions", "Partitions that are unavailable, have no redundancy, or are in an unknown state.",
		partitionSamples},
	{"findings", "Findings that are not suppressed, for each rule that could be decided.", findingSamples},
	{"node_findings", "Errors and warnings that are not suppressed, for each node that has any.", nodeSamples},
}

func toleranceSamples(result *diagnosis.Result) []sample {
	return stateSamples(result.Health.ObservedFaultTolerance(),
		health.ToleratesAnyNode, health.ToleratesNone, health.TolerancePending, health.ToleranceUnknown)
}

// nodeSamples counts the errors and warnings about each node, so that an alert can name the nodes.
func nodeSamples(result *diagnosis.Result) (samples []sample) {
	counts := make(map[cluster.NodeID]int64)
	names := make(map[cluster.NodeID]string)
	for f := range result.Unsuppressed {
		if f.Subject.Node != nil && f.Severity >= lint.Warning {
			counts[*f.Subject.Node]++
		}
	}
	for _, n := range result.NodeNames {
		names[n.Node] = n.Name.String()
	}
	for _, id := range slices.Sorted(maps.Keys(counts)) {
		samples = append(samples, sample{[]string{"node", id.String(), "node_name", names[id]}, counts[id]})
	}
	return samples
}

// stateSamples returns one sample for each of the given states. The sample for the current state
// has the value 1, and the others have 0.
func stateSamples[State ~string](current State, states ...State) (samples []sample) {
	for _, state := range states {
		s := sample{labels: []string{"state", string(state)}}
		if state == current {
			s.value = 1
		}
		samples = append(samples, s)
	}
	return samples
}

func partitionSamples(result *diagnosis.Result) []sample {
	partitions := &result.Health.Partitions
	if partitions.Total == 0 || result.Health.Basis == health.MetadataOnly {
		return nil
	}
	count := func(state health.State, n int) sample { return sample{[]string{"state", string(state)}, int64(n)} }
	samples := []sample{
		count(health.Unavailable, len(partitions.Unavailable)),
		count(health.Unknown, len(partitions.Unknown)),
	}
	if !result.Health.RedundancyIncomplete && !result.Health.LacksEvidence(health.ClaimFaultTolerant) {
		samples = append(samples, count(health.NoRedundancy, len(partitions.NoRedundancy)))
	}
	return samples
}

// findingSamples counts the findings of each rule by level. A rule that passed has a count of 0 at
// its default level.
func findingSamples(result *diagnosis.Result) (samples []sample) {
	counts := make(map[string][lint.Error + 1]int64)
	for f := range result.Unsuppressed {
		byLevel := counts[f.Rule]
		byLevel[f.Severity]++
		counts[f.Rule] = byLevel
	}
	for _, rule := range result.RuleResults {
		isDecided := rule.State == analyze.Passed || rule.State == analyze.Found || rule.State == analyze.Suppressed
		isComplete := isDecided && len(rule.Missing) == 0
		for level := lint.Error; level >= lint.Note; level-- {
			showsZero := isComplete && level == rule.Severity
			if n := counts[rule.Rule][level]; n > 0 || showsZero {
				samples = append(samples, sample{[]string{"rule", rule.Rule, "level", level.String()}, n})
			}
		}
	}
	return samples
}

// captureSamples holds the samples of one capture, in the order of gauges.
type captureSamples struct {
	capture, cluster string
	byGauge          [][]sample
}

func prometheusSamples(_ Options, result *diagnosis.Result, _ []captureNote) []captureSamples {
	all := captureSamples{
		capture: result.Name.String(),
		cluster: result.ClusterName.String(),
		byGauge: make([][]sample, len(gauges)),
	}
	for i, g := range gauges {
		if i < outcomeGauges || result.Health != nil {
			all.byGauge[i] = g.samples(result)
		}
	}
	return []captureSamples{all}
}

// writePrometheus writes each gauge once, with the samples of all captures. The samples carry the
// label "capture" only in a report on several captures, because the names of captures come from
// file names, which often change from one run to the next.
func writePrometheus(w io.Writer, _ Options, captures []captureSamples, _ *report.Tally) error {
	var out strings.Builder
	for i, g := range gauges {
		header := fmt.Sprintf("# HELP restate_lint_%s %s\n# TYPE restate_lint_%[1]s gauge\n", g.name, g.help)
		for _, c := range captures {
			name := wording.If(len(captures) > 1, c.capture)
			for _, s := range c.byGauge[i] {
				labels := append([]string{"cluster_name", c.cluster, "capture", name}, s.labels...)
				fmt.Fprintf(&out, "%srestate_lint_%s%s %d\n", header, g.name, formatLabels(labels), s.value)
				header = "" // precedes only the first sample
			}
		}
	}
	_, err := io.WriteString(w, out.String())
	return err
}

var labelEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`)

// formatLabels formats alternating names and values as a label set, without the empty values.
func formatLabels(labels []string) string {
	var pairs []string
	for i := 0; i < len(labels); i += 2 {
		if labels[i+1] != "" {
			pairs = append(pairs, labels[i]+`="`+labelEscaper.Replace(labels[i+1])+`"`)
		}
	}
	return wording.If(len(pairs) > 0, "{"+strings.Join(pairs, ",")+"}")
}
