// Package advice builds actions that have their own wording, for advice that is not in the catalog
// of the planner.
package advice
