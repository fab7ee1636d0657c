package golden

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/internal/safefile"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

// ErrMalformed is wrapped by the error for content that is not a valid golden file.
var ErrMalformed = errors.New("not a golden file")

// fileJSON is the content of a golden file, as Golden.Encode writes it.
type fileJSON struct {
	SchemaVersion *int `json:"schema_version"`
	Captures      []struct {
		Name     string                           `json:"name"`
		Source   string                           `json:"source"`
		Facts    map[analyze.Entity]analyze.Facts `json:"facts"`
		Findings []findingJSON                    `json:"findings"`
	} `json:"captures"`
}

// findingJSON is a finding in a golden file. It has either a severity, or the lines of a set.
type findingJSON struct {
	Fingerprint string        `json:"fingerprint"`
	Severity    lint.Severity `json:"severity"`
	Suppressed  bool          `json:"suppressed"`
	Affected    []string      `json:"affected"`
}

// Decode parses a golden file, regardless of whitespace and order, and ignores unknown fields. The
// error wraps ErrConflict if content has merge conflict markers, and ErrMalformed if it is invalid
// or another kind of document, such as a JSON report. Another schema version is an error too.
func Decode(content []byte) (*Golden, error) {
	content = safefile.TrimBOM(content)
	if line := safefile.FindConflictMarker(content); line > 0 {
		return nil, fmt.Errorf("line %d: %w", line, ErrConflict)
	}
	var file fileJSON
	err := json.Unmarshal(content, &file)
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return nil, fmt.Errorf("line %d: %w: %w", 1+bytes.Count(content[:syntax.Offset], []byte("\n")), ErrMalformed, err)
	}
	if file.SchemaVersion != nil && *file.SchemaVersion != analyze.SchemaVersion {
		return nil, unsupportedSchemaError(*file.SchemaVersion)
	}
	if mistyped, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		err = fmt.Errorf("%s is of the type %s", cmp.Or(mistyped.Field, "it"), mistyped.Value)
	}
	var g *Golden
	if err == nil {
		g, err = file.toGolden()
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return g, nil
}

func unsupportedSchemaError(version int) error {
	advice := "Delete the file and run `restate-lint golden accept`"
	if version > analyze.SchemaVersion {
		advice = "Upgrade restate-lint"
	}
	return fmt.Errorf("schema_version %d is not supported: this restate-lint reads version %d. %s", version, analyze.SchemaVersion, advice)
}

// toGolden validates the file and converts it.
func (file fileJSON) toGolden() (*Golden, error) {
	switch {
	case file.SchemaVersion == nil:
		return nil, errors.New("it has no schema_version")
	case len(file.Captures) != 1:
		return nil, fmt.Errorf("it covers %d captures instead of one", len(file.Captures))
	case file.Captures[0].Facts == nil:
		return nil, errors.New("it has no facts")
	}
	capture := file.Captures[0]
	if err := expandGroups(capture.Facts); err != nil {
		return nil, err
	}
	state, seen := &statediff.State{Facts: capture.Facts}, make(map[recordKey]bool)
	for _, stored := range capture.Findings {
		r, err := stored.toRecord()
		if err != nil {
			return nil, err
		}
		key := recordKey{r.Identity(), r.Affected.Unit}
		if seen[key] {
			return nil, fmt.Errorf("the finding %q is there twice", key.identity)
		}
		seen[key], state.Findings = true, append(state.Findings, r)
	}
	return &Golden{Capture: capture.Name, Source: capture.Source, State: state}, nil
}

var ruleIDPattern = text.LazyRegexp(`^[a-z0-9]+(-[a-z0-9]+)*$`)

// toRecord validates the finding, and derives its rule and its subject from the fingerprint.
func (stored findingJSON) toRecord() (statediff.Record, error) {
	rule, entity, ok := strings.Cut(stored.Fingerprint, "@")
	r := statediff.Record{
		Fingerprint: stored.Fingerprint, Rule: rule, Subject: parseOutermostEntity(entity),
		Severity: stored.Severity, Suppressed: stored.Suppressed,
	}
	switch set, err := parseSet(stored.Affected); {
	case !ok || !ruleIDPattern().MatchString(rule):
		return r, fmt.Errorf("%q is not the fingerprint of a finding", r.Fingerprint)
	case err != nil:
		return r, err
	case !set.IsZero(): // the ranges decide, whatever the file claims for the whole finding
		return r.WithAffected(set), nil
	case r.Severity == 0:
		return r, fmt.Errorf("the finding %q has no severity", r.Fingerprint)
	}
	return r, nil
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
