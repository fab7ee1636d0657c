// Package recording saves what happened in a scenario on a live cluster, and replays it without
// servers. A recording has the captures, what a client saw during each, and the steps that the
// operator then took. Package livecluster judges its runs with the same code as the replay.
package recording
