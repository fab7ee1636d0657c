package cases_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// The law in this file reads the words of a step, because an operator follows those, whatever the
// catalog declares.
var (
	asksForRestart = imperative("restart")
	asksForStop    = imperative("stop|kill")
)

// imperative returns a pattern for an instruction that applies one of verbs to a node or a process.
func imperative(verbs string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|[.,:] |then |and )(` + verbs + `) (N\d|it\b|them|each|all|one|that|the (node|stand-in))`)
}

// A report never forbids what its own steps ask. A ban that allows for the steps, or that an
// earlier step has ended, is no conflict.
func checkNoStepIsForbidden(t *testing.T, r *checkedCapture) bool {
	steps := slices.Concat(r.Steps, r.LaterSteps)
	for _, skipped := range []actions.Branch{actions.DiskKept, actions.DiskLost} {
		path := lists.Filter(steps, func(step actions.Step) bool { return step.Branch != skipped })
		for i, step := range path {
			for _, p := range r.RestartBans.Stated() {
				if p.Text != nil && forbidsDowntime(r.Health, p, step, path[:i]) {
					t.Errorf("step %d (%s) says %q, against %q", step.Number, step.Action, step.Do, p.Text)
				}
			}
			for ban, command := range commandsByBan {
				if strings.Contains(r.Verdict.Safeguards, ban) && command.MatchString(step.Command.String()) {
					t.Errorf("step %d (%s) runs %q, against %q", step.Number, step.Action, step.Command, ban)
				}
			}
		}
	}
	return len(steps) > 0 && r.Verdict.Prohibition() != ""
}

// commandsByBan has the safeguards that forbid a command outright, with a pattern for that command.
var commandsByBan = map[string]*regexp.Regexp{
	"Do not create a snapshot or trim a log": regexp.MustCompile(`snapshots create|logs trim`),
	"Do not trim any log":                    regexp.MustCompile(`--trim-log|logs trim`),
	"Do not trim or reconfigure":             regexp.MustCompile(`--trim-log|logs trim|logs reconfigure`),
	"Do not run `restatectl provision`":      regexp.MustCompile(`restatectl provision`),
	"Do not remove any log server.":          regexp.MustCompile(`nodes remove`),
}

// forbidsDowntime reports whether p forbids a stop or a restart that step asks for after earlier.
func forbidsDowntime(status *health.Status, p health.RestartBan, step actions.Step, earlier []actions.Step) bool {
	words, nodes := step.FullInstruction(), step.Args.Nodes
	restarts := asksForRestart.MatchString(words) || !step.Downtime.IsZero() && !step.Downtime.Permanent
	if p.Condition == health.SequencerNeeded {
		stops := restarts || asksForStop.MatchString(words) || !step.Downtime.IsZero()
		return stops && !haveMoved(status.CoveredLogs(), earlier) && !isExcepted(status, p, nodes)
	}
	isDone := make(map[actions.Kind]bool)
	for _, done := range earlier {
		isDone[done.Action] = true
	}
	isSpared := p.SparesUnresponsive && len(nodes) > 0 && lists.All(nodes, status.IsUnresponsive)
	concernsNodes := len(health.RestartBans{p}.Against(nodes...)) > 0
	return restarts && concernsNodes && !isSpared && !hasEnded(p, status, isDone)
}

// haveMoved reports whether steps give each of logs a new segment.
func haveMoved(logs []cluster.LogID, steps []actions.Step) bool {
	return lists.All(logs, func(log cluster.LogID) bool {
		return slices.ContainsFunc(steps, func(step actions.Step) bool {
			reconfigures := strings.Contains(step.Command.String(), "logs reconfigure")
			return reconfigures && (len(step.Args.Logs) == 0 || slices.Contains(step.Args.Logs, log))
		})
	})
}

// isExcepted reports whether p names each of nodes as an exception, and is right to: the node returns
// or has foreign data, and runs no needed sequencer.
func isExcepted(status *health.Status, p health.RestartBan, nodes []cluster.NodeID) bool {
	_, exception, _ := strings.Cut(p.Text.String(), "exception")
	named := strings.FieldsFunc(exception, func(r rune) bool { return strings.ContainsRune(" ,.", r) })
	return len(nodes) > 0 && lists.All(nodes, func(id cluster.NodeID) bool {
		returnsOrIsForeign := status.IsAbsent(id) ||
			slices.Contains(status.NodesWith(health.ForeignDisks, health.FaultUnprovisioned), id)
		isNeeded := slices.Contains(status.NodesWith(health.SequencerNeeded), id)
		return slices.Contains(named, id.String()) && returnsOrIsForeign && !isNeeded
	})
}
