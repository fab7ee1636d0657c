package planner

import (
	_ "embed"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
)

// provedActions lists the actions that an operator carried out in a recorded run on a real cluster,
// one on each line. A test of internal/testing/recording derives the file from the recordings.
//
//go:embed proved.txt
var provedActions string

// untestedNotice ends the instruction of an action for which IsUntested is true.
const untestedNotice = "This step is untested."

// IsPassive reports whether the action leaves the running cluster as it is: the operator only
// looks, waits, saves or edits files, or redirects clients.
func IsPassive(kind actions.Kind) bool {
	entry := definitions[kind]
	return entry != nil && entry.isPassive
}

// IsUntested reports whether the action changes a cluster, and no recorded run has proved it. Its
// steps say so.
func IsUntested(kind actions.Kind) bool {
	return !definitionOf(kind).isPassive && !slices.Contains(strings.Fields(provedActions), string(kind))
}
