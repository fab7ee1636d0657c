// Package advice builds remediation actions for which a rule supplies the text. It is for advice
// that the planner's catalog of predefined actions does not cover.
package advice
