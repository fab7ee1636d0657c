// Package recording saves what happened in a test scenario on a live cluster, and replays it
// without servers. A recording contains the captures, what a client observed during each capture,
// and the steps that the operator then took. Package livecluster evaluates its live runs with the
// same code as the replay.
package recording
