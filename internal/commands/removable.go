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

func removableCommand() command {
	return command{name: "removable", arguments: "[NODE...] CAPTURE", flags: answerFlags(allFlag()), run: removable}
}

func removable(c *call) error {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return err
	}
	last := len(arguments) - 1
	_, err = cluster.ParseNodeID(arguments[last])
	onlyNodes := err == nil || last == 0 && !strings.ContainsAny(arguments[0], `-/\.`)
	if onlyNodes && !slices.ContainsFunc(arguments, exists) {
		return usagef("the capture is missing. To make one now: %s capture | sh | %[1]s removable %s -", Name, strings.Join(arguments, " "))
	}
	if last > 0 && exists(arguments[0]) && !exists(arguments[last]) {
		arguments = append(arguments[1:], arguments[0]) // people name the capture first, too
	}
	words, err := nodeWords("NODE", arguments[:last])
	if err != nil {
		return err
	}
	s, err := c.read(arguments[last], "one capture")
	if err != nil {
		return err
	}
	answer, err := whatif.NewRemovable(Version, s, words)
	if err != nil {
		return noAnswer(s, "", err)
	}
	named := len(words) > 0 // in a list of all nodes most are needed, which is no fault
	for _, node := range answer.Nodes {
		c.noteIf(node.Verdict == whatif.RemovedTooEarly || node.Verdict == whatif.Blocked && named, found)
		c.noteIf(node.Verdict == whatif.NotKnown && named, unreadable)
	}
	c.noteIf(answer.Condition.Service == health.Outage || answer.Together != nil && len(answer.Together.Blockers) > 0, found)
	c.noteIf(s.Damaged(), unreadable)
	return c.answer(format.Removable(answer, !named))
}
