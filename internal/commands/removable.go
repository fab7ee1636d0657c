package commands

import (
	"math"
	"slices"
	"strings"

	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/whatif"
	"restate-lint/snapshots/cluster"
)

func removableCommand() commandSpec {
	return commandSpec{name: "removable", argsUsage: "[NODE...] CAPTURE", flags: answerFlags(allFlag()), run: runRemovable}
}

func runRemovable(c *invocation) error {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return err
	}
	last := len(arguments) - 1
	_, err = cluster.ParseNodeID(arguments[last])
	onlyNodes := err == nil || last == 0 && !strings.ContainsAny(arguments[0], `-/\.`)
	if onlyNodes && !slices.ContainsFunc(arguments, pathExists) {
		return usageErrorf("the capture is missing. To make one now: %s capture | sh | %[1]s removable %s -", Name,
			strings.Join(arguments, " "))
	}
	if last > 0 && pathExists(arguments[0]) && !pathExists(arguments[last]) {
		// also accept the capture as the first argument
		arguments = append(arguments[1:], arguments[0])
	}
	selectors, err := parseNodeSelectors("NODE", arguments[:last])
	if err != nil {
		return err
	}
	s, err := c.loadCapture(arguments[last], "one capture")
	if err != nil {
		return err
	}
	answer, err := whatif.NewRemovalReport(Version, s, selectors)
	if err != nil {
		return analysisError(s, "", err)
	}
	// when all nodes are listed, nodes that are still needed are not a failure
	named := len(selectors) > 0
	for _, node := range answer.Nodes {
		c.raiseExitCodeIf(node.Verdict == whatif.RemovedTooEarly || node.Verdict == whatif.RemovalBlocked && named, exitFindings)
		c.raiseExitCodeIf(node.Verdict == whatif.RemovalUndecided && named, exitUnreadable)
	}
	c.raiseExitCodeIf(answer.Status.Service == health.Outage ||
		answer.JointRemoval != nil && len(answer.JointRemoval.Blockers) > 0, exitFindings)
	c.raiseExitCodeIf(s.HasDamagedFiles(), exitUnreadable)
	return c.writeAnswer(format.Removable(answer, !named))
}
