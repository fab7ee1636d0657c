package lint

import (
	"fmt"
	"slices"
)

// A Severity says how bad a finding is. The words are SARIF's.
type Severity uint8

// The severities, from mild to bad. The zero value is none of them.
const (
	Note Severity = iota + 1
	Warning
	Error
)

var severityNames = [...]string{Note: "note", Warning: "warning", Error: "error"}

// String is the severity as it is printed.
func (s Severity) String() string { return severityNames[s] }

// ParseSeverity reads a severity as it is printed.
func ParseSeverity(name string) (Severity, error) {
	if i := slices.Index(severityNames[:], name); i > 0 {
		return Severity(i), nil
	}
	return 0, fmt.Errorf("%q is not a severity: use error, warning or note", name)
}

// MarshalText prints the severity in reports.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads the severity of a saved report.
func (s *Severity) UnmarshalText(text []byte) (err error) {
	*s, err = ParseSeverity(string(text))
	return err
}
