package analyze

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"restate-lint/analyze/lint"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// maxSavedReportBytes limits the size of a saved report. The report on a cluster in which
// everything is broken has about 100 MB.
const maxSavedReportBytes = 1 << 30

// ErrNotReport is wrapped by the errors that DecodeReport and ReadReport return for malformed
// input.
var ErrNotReport = errors.New("not a report of restate-lint")

// UnsupportedSchemaError returns the error for a saved file whose schema version is not
// SchemaVersion. recreate is the instruction for replacing a file of an older version.
func UnsupportedSchemaError(version int, recreate string) error {
	if version > SchemaVersion {
		recreate = "Upgrade restate-lint"
	}
	return fmt.Errorf("schema_version %d is not supported: this restate-lint reads version %d. %s", version, SchemaVersion, recreate)
}

// DecodeReport decodes a report that was saved as JSON or embedded in an HTML report. It validates
// only what comparisons need, because a golden file contains no more: capture names, and the
// fingerprints and severities of findings. Unknown JSON fields are ignored.
//
// rules supplies the urgency of each finding, which the JSON form does not store. Findings of other
// rules keep the zero urgency.
func DecodeReport(content []byte, rules []*lint.Rule) (*Report, error) {
	content, err := extractEmbeddedReport(content)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotReport, err)
	}
	if len(content) > maxSavedReportBytes {
		return nil, fmt.Errorf("%w: it is larger than %d MiB", ErrNotReport, maxSavedReportBytes>>20)
	}
	saved := &Report{SchemaVersion: math.MinInt}
	err = json.Unmarshal(content, saved)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, fmt.Errorf("line %d: %w: %w", 1+bytes.Count(content[:syntax.Offset], []byte("\n")), ErrNotReport, err)
	}
	if mistyped, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		err = fmt.Errorf("%s is of the type %s", cmp.Or(mistyped.Field, "it"), mistyped.Value)
	}
	switch versioned := saved.SchemaVersion != math.MinInt; {
	case versioned && saved.SchemaVersion != SchemaVersion:
		return nil, UnsupportedSchemaError(saved.SchemaVersion,
			"Check the capture again. For a golden file, delete it and run `restate-lint golden accept`")
	case err != nil:
		return nil, fmt.Errorf("%w: %w", ErrNotReport, err)
	case !versioned:
		return nil, fmt.Errorf("%w: it has no schema_version", ErrNotReport)
	case saved.Captures == nil:
		return nil, fmt.Errorf("%w: it has no captures", ErrNotReport)
	}
	names := make(map[text.Untrusted]bool)
	for i, result := range saved.Captures {
		if result == nil {
			return nil, fmt.Errorf("%w: capture %d is null", ErrNotReport, i)
		}
		if err := validateFindings(result.Findings); err != nil {
			return nil, fmt.Errorf("%w: capture %d: %w", ErrNotReport, i, err)
		}
		if names[result.Name] {
			return nil, fmt.Errorf("%w: two captures are called %q", ErrNotReport, result.Name)
		}
		names[result.Name] = true
		for k := range result.Findings {
			if rule := findRule(rules, result.Findings[k].Rule); rule != nil {
				result.Findings[k].Urgency = rule.Urgency
			}
		}
	}
	return saved, nil
}

// validateFindings checks that every finding has a valid severity and a unique, well-formed
// fingerprint. If a finding has no rule id, it derives the rule and the subject from the
// fingerprint.
func validateFindings(findings []lint.Finding) error {
	seen := make(map[string]bool)
	for i := range findings {
		f := &findings[i]
		rule, entity, ok := strings.Cut(f.Fingerprint, "@")
		if f.Rule == "" { // golden files store only the fingerprint
			f.Rule, f.Subject = rule, parseOutermostEntity(entity)
		}
		if !f.Affected.IsZero() { // the ranges decide, whatever the file claims for the whole finding
			f.SetAffected(f.Affected)
		}
		switch {
		case !ok:
			return fmt.Errorf("%q is not the fingerprint of a finding", f.Fingerprint)
		case !ruleIDPattern().MatchString(f.Rule):
			return fmt.Errorf("%q is not the id of a rule", f.Rule)
		case rule != f.Rule:
			return fmt.Errorf("%q is not the fingerprint of a finding of the rule %s", f.Fingerprint, f.Rule)
		case f.Severity < lint.Note || f.Severity > lint.Error:
			return fmt.Errorf("the finding %q has no severity", f.Fingerprint)
		case seen[f.Fingerprint]:
			return fmt.Errorf("the finding %q is there twice", f.Fingerprint)
		}
		seen[f.Fingerprint] = true
	}
	return nil
}

// parseOutermostEntity returns the subject for the first entity of a path such as
// "log/3/segment/0". The subject is empty unless that entity is a node, log, partition or
// deployment.
func parseOutermostEntity(path string) (s lint.Subject) {
	kind, rest, _ := strings.Cut(path, "/")
	name, _, _ := strings.Cut(rest, "/")
	name, _, _ = strings.Cut(name, "#")
	switch id, err := cluster.ParseNodeID(name); { // ParseNodeID also accepts plain numbers
	case kind == "deployment":
		s.Deployment = name
	case err != nil:
	case kind == "node":
		s.Node = &id
	case kind == "log":
		s.Log = new(cluster.LogID(id))
	case kind == "partition":
		s.Partition = new(cluster.PartitionID(id))
	}
	return s
}

// UnmarshalText parses an entity such as "node N4" from a saved report.
func (e *Entity) UnmarshalText(content []byte) error {
	kind, name, _ := strings.Cut(strings.TrimSpace(string(content)), " ")
	*e = NamedEntity(kind, name)
	if id, err := cluster.ParseNodeID(e.Name); err == nil && (kind == "node" || kind == "log" || kind == "partition") {
		e.ID = uint32(id)
	}
	return nil
}

// UnmarshalText parses a value from a saved report. It recovers Nodes from the node ids in the
// text, and leaves Number zero.
func (v *FactValue) UnmarshalText(content []byte) error {
	*v = FactValue{Text: string(content)}
	for word := range strings.FieldsSeq(v.Text) {
		if id, err := cluster.ParseNodeID(word); err == nil && word == id.String() {
			v.Nodes = append(v.Nodes, id)
		}
	}
	return nil
}

// ReadReport reads a saved report for rendering. In addition to the checks of DecodeReport, to
// which it passes rules, it requires the report to be complete and consistent, so it rejects golden
// files. Positions have a line and a column but no source. The summary is recomputed, and
// each verdict is the saved one.
func ReadReport(r io.Reader, rules []*lint.Rule) (*Report, error) {
	content, err := io.ReadAll(io.LimitReader(r, maxSavedReportBytes+1))
	if err != nil {
		return nil, err
	}
	saved, err := DecodeReport(content, rules)
	if err != nil {
		return nil, err
	}
	if saved.Tool == (Tool{}) {
		return nil, fmt.Errorf("%w: it names no tool. A golden is too short to be printed", ErrNotReport)
	}
	for i, result := range saved.Captures {
		if err := result.validateAndNormalize(); err != nil {
			return nil, fmt.Errorf("%w: capture %d: %w", ErrNotReport, i, err)
		}
	}
	for _, remark := range saved.ConfigNotices {
		if !slices.Contains(configNoticeKinds, remark.Kind) || remark.Message == "" {
			return nil, fmt.Errorf("%w: a remark has no kind or no text", ErrNotReport)
		}
	}
	report := NewReport(saved.Tool.Version, saved.Captures...)
	report.Tool = saved.Tool
	report.Failures, report.ConfigNotices = SortFailures(saved.Failures), SortConfigNotices(saved.ConfigNotices)
	return report, nil
}

// extractEmbeddedReport returns the JSON report that is embedded in an HTML report. It returns any
// other content unchanged.
func extractEmbeddedReport(content []byte) ([]byte, error) {
	_, packed, found := bytes.Cut(content, []byte(`<script type="application/gzip" id="report">`))
	if !found || content[0] != '<' {
		return content, nil
	}
	packed, _, _ = bytes.Cut(packed, []byte("<"))
	unpacker, err := gzip.NewReader(base64.NewDecoder(base64.URLEncoding, bytes.NewReader(packed)))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(unpacker, maxSavedReportBytes+1))
}

var verdictLabelPattern = text.LazyRegexp(`^[A-Z0-9][A-Za-z0-9, ]{0,80}$`)

var ruleIDPattern = text.LazyRegexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

// validateAndNormalize checks a decoded result for impossible values and cyclic causes, and
// restores the invariants that Check guarantees: non-nil lists and sorted findings.
func (r *Result) validateAndNormalize() error {
	r.Facts = nil
	r.Documents, r.Gaps = OrEmpty(r.Documents), OrEmpty(r.Gaps)
	r.Outcomes, r.Findings = OrEmpty(r.Outcomes), OrEmpty(r.Findings)
	for _, d := range r.Documents {
		if d.Bytes < 0 {
			return fmt.Errorf("a document of %d bytes", d.Bytes)
		}
	}
	if r.Health == nil || !r.Health.IsValid() {
		return errors.New("a condition that no cluster can have")
	}
	if !verdictLabelPattern().MatchString(r.Verdict.Label) || !strings.HasPrefix(r.Verdict.Text, r.Verdict.Label) {
		return errors.New("it has no verdict")
	}
	seen := make(map[string]bool)
	for i := range r.Outcomes {
		o := &r.Outcomes[i]
		o.Missing = OrEmpty(o.Missing)
		switch {
		case !ruleIDPattern().MatchString(o.Rule):
			return fmt.Errorf("%q is not the id of a rule", o.Rule)
		case !slices.Contains(OutcomeStates, o.State):
			return fmt.Errorf("%q is not a state of the rule %s", o.State, o.Rule)
		case o.Severity == 0:
			return fmt.Errorf("the rule %s has no severity", o.Rule)
		case o.Findings < 0 || o.Suppressed < 0:
			return fmt.Errorf("the rule %s has a negative number of findings", o.Rule)
		case seen[o.Rule]:
			return fmt.Errorf("the rule %s is there twice", o.Rule)
		}
		seen[o.Rule] = true
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		f.Related, f.Steps = OrEmpty(f.Related), OrEmpty(f.Steps)
		if f.Title == "" || f.Message == "" {
			return fmt.Errorf("the finding %q says nothing", f.Fingerprint)
		} else if slices.ContainsFunc(FindingPositions(f), func(at *text.Position) bool { return at.Line < 0 || at.Column < 0 }) {
			return fmt.Errorf("the finding %q is on a line or column below 0", f.Fingerprint)
		}
	}
	r.sortBySeverity()
	reachable := make(map[*lint.Finding]bool)
	for _, problem := range r.Problems() {
		for _, f := range problem.Findings() {
			reachable[f] = true
		}
	}
	for f := range r.Unsuppressed {
		if !reachable[f] {
			return fmt.Errorf("the finding %q is among its own causes", f.Fingerprint)
		}
	}
	return nil
}
