package golden

import (
	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
)

// CompareResult compares the result of checking the capture at path with its golden file, as
// "golden check" does. reconfigure applies the current severities and suppressions to a finding
// that was accepted for the named capture. The comparison is never nil. An error means that the
// source positions of the changes could not be read.
func (s Store) CompareResult(
	result *analyze.Result, path string, redactions Redactions, reconfigure func(capture string, f *lint.Finding),
) (*Comparison, error) {
	name := string(result.Name)
	if input := result.InputOutcome(); input.Cause == outcome.Crashed {
		return UncheckedComparison(name, input), nil
	}
	current := FromResult(result)
	current.Source = SourceOf(name, path)
	comparison := s.Compare(current, redactions)
	if comparison.Difference == nil {
		return comparison, nil
	}
	comparison.Reconfigure(func(f *lint.Finding) { reconfigure(name, f) })
	return comparison, comparison.Locate(result)
}
