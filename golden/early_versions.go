package golden

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/text"
)

// This file converts what the versions 1 to 4 of the file format store differently from today.

// earlyFileJSON holds the keys of the versions that were structured like the JSON report of a check.
type earlyFileJSON struct {
	SchemaVersion int `json:"schema_version"`
	// The report is the only element of Captures, or of Snapshots in the last layout of version 1.
	Captures  []reportJSON `json:"captures"`
	Snapshots []reportJSON `json:"snapshots"`
	// In the earlier layouts of version 1, the file is the report of the capture named Snapshot.
	// Cluster holds its facts. The first layouts have only ClusterName instead.
	Snapshot    string            `json:"snapshot"`
	Cluster     analyze.FactTable `json:"cluster"`
	ClusterName string            `json:"cluster_name"`
}

// suppressedJSON is the value of the key "suppressed". Up to version 3, a suppressed finding has an
// object there.
type suppressedJSON bool

// UnmarshalJSON implements json.Unmarshaler.
func (s *suppressedJSON) UnmarshalJSON(value []byte) error {
	if *s = value[0] == '{'; *s {
		return nil
	}
	err := json.Unmarshal(value, (*bool)(s))
	if mistyped, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		mistyped.Field = "suppressed"
	}
	return err
}

// hasNoFacts reports whether the file has one of the first layouts of version 1, which say nothing
// about the nodes, the settings or the health of the cluster.
func (file fileJSON) hasNoFacts() bool {
	return file.SchemaVersion == 1 && file.Snapshot != "" && file.Cluster == nil
}

// toIncomparable converts a file for which hasNoFacts is true. No capture matches the result.
func (file fileJSON) toIncomparable() *Golden {
	g := &Golden{Capture: file.Snapshot, State: &statediff.State{Facts: make(analyze.FactTable)}, isIncomparable: true}
	g.Facts.Of(analyze.WholeCluster).AddIfNotEmpty("name", file.ClusterName)
	return g
}

// predatesSets reports whether the file has a separate finding for each segment, log or partition.
func (file fileJSON) predatesSets() bool {
	return file.Version < firstOwnVersion && file.SchemaVersion < 3
}

// earlyReport returns the report in a file without a valid golden_version.
func (file fileJSON) earlyReport() (reportJSON, error) {
	reports := slices.Concat(file.Captures, file.Snapshots)
	if file.Cluster != nil {
		reports = append(reports, reportJSON{Name: file.Snapshot, Facts: file.Cluster, Findings: file.Findings})
	}
	switch {
	case file.SchemaVersion < 1 || file.SchemaVersion >= firstOwnVersion:
		return reportJSON{}, errors.New("it has no valid golden_version")
	case len(reports) != 1:
		return reportJSON{}, fmt.Errorf("it covers %d captures instead of one", len(reports))
	case file.SchemaVersion == 1:
		translateFacts(reports[0].Facts)
	}
	return reports[0], nil
}

// healthTerms maps the names and the values of the health in version 1 to those of today.
var healthTerms = map[string]string{
	"reserve":                  statediff.ToleranceFact,
	"working":                  string(statediff.Available),
	"any one node can be lost": string(statediff.ToleratesAnyNode),
}

// translateFacts converts the facts of version 1, in place.
func translateFacts(table analyze.FactTable) {
	condition := analyze.Entity{Kind: "condition"}
	for name, value := range table[condition] {
		value.Text = cmp.Or(healthTerms[value.Text], value.Text)
		table.Of(statediff.Health)[cmp.Or(healthTerms[name], name)] = value
	}
	delete(table, condition)
	delete(table[analyze.WholeCluster], "logs") // it counts the logs, but the file does not list them
}

// elementPattern matches the fingerprints that versions 1 and 2 gave to one element of what is a set
// today. The rules and parts that it leaves out still have a finding for each log or partition.
var elementPattern = text.LazyRegexp(`^(?:` +
	`(?:nodeset-\w+-node|metadata-corrupt|segment-under-replicated)@log/(?P<log>\d+)/segment|` +
	`log-not-writable@log|` +
	`(?:log-not-trimmed|log-records-lost|partition-not-working|partition-without-log|policy-frozen|replica-not-ready|` +
	`snapshot-ahead-of-log|snapshot-unusable|trim-gap|trimmed-without-snapshot)@partition` +
	`)/(?P<id>\d+)(?:/(?P<rest>node/N\d+|part/(?:\w+-freeze|latest|retained)))?$`)

// foldIntoSets merges the findings about single segments, logs or partitions into findings with
// affected sets. For example, "nodeset-removed-node@log/0/segment/8/node/N4" becomes segment 8 of
// log 0 in "nodeset-removed-node@node/N4".
func foldIntoSets(records []statediff.Record) []statediff.Record {
	// A segment with an absent member could be a warning, beside one error about that member.
	hasError := make(map[string]bool)
	for _, r := range records {
		if retired, _ := lint.FindRetired(r.Rule); retired.IsMerged && r.Severity == lint.Error {
			hasError[strings.TrimPrefix(r.Fingerprint, r.Rule+"@")] = true
		}
	}
	return uniteRecords(lists.Map(records, func(r statediff.Record) statediff.Record {
		match := elementPattern().FindStringSubmatch(r.Fingerprint)
		if match == nil {
			return r
		}
		log, id, rest := match[1], match[2], match[3]
		severity, unit, prefix := r.Severity, "partition", ""
		if log != "" {
			unit, prefix = "segment", "log "+log+", "
		} else if r.Subject.Log != nil {
			unit = "log"
		} else if strings.HasPrefix(rest, "node/") {
			rest = ""
		}
		if severity == lint.Warning && hasError[rest] {
			severity = lint.Error
		}
		line := fmt.Sprintf("%s%v: %s%s %s", wording.If(r.Suppressed, "suppressed "), severity, prefix, unit, id)
		folded, err := findingJSON{Fingerprint: r.Rule + "@" + cmp.Or(rest, unit+"s"), Affected: []string{line}}.toRecord()
		if err != nil { // the id is out of range
			return r
		}
		return folded
	}))
}
