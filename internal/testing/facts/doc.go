// Package facts formats the decisions in a report, such as its actions and their arguments, without
// the report's prose. Tests use it for golden files that a change of wording must not affect.
package facts
