// Package explains defines the values of lint.Rule.Explains that several rules share. Each value
// states that a rule's findings can be the cause of the findings of certain other rules.
package explains
