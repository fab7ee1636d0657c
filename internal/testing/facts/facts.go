package facts

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/wording"
)

// withProse has one capture for each common kind of trouble.
var withProse = []string{
	"healthy-3node-1.7.12", "healthy-3node-1.6.2", "single-node-default-1.7.12-with-services",
	"zone-aware-1.7.12-4-impossible-replication",
	"faults-1.8.1-1-n2-killed", "faults-1.8.1-4-n4-removed-too-early", "faults-1.8.1-9-n3-n5-dead",
	"faults-1.8.1-10-log-store-wiped",
	"faults-1.8.1-16-trimmed-beyond-snapshot", "unknown-node-1.7.12-b-tail-segment",
	"upgrade-3node-1.7.12-to-1.8.1-2-mixed-1.7.12-1.8.1",
	"crash-loop-1-up", "disk-full-1-n3-full", "etcd-down", "majority-gone", "renamed-node-1-renamed",
	"clock-40s-ahead", "one-link-of-three-cut", "two-against-three-1-asked-n3", "large-packets-short-backlog",
}

// KeepsProse reports whether golden files hold the sentences about the named capture. For all other
// captures they hold only facts, so that a change of wording has a diff small enough to review.
func KeepsProse(capture string) bool {
	return slices.Contains(withProse, strings.ReplaceAll(capture, "/", "-"))
}

// OfSteps returns the actions of steps with their arguments, on one line. "!" marks a warning.
func OfSteps(steps []actions.Step) string {
	all := make([]string, len(steps))
	for i, step := range steps {
		all[i] = OfStep(step)
		if step.Warning.String() != "" {
			all[i] += " !"
		}
	}
	return strings.Join(all, "; ")
}

// OfStep formats the action of a step and its arguments on one line. A step without a predefined
// action, which a rule has worded itself, is shown as "custom".
func OfStep(step actions.Step) string {
	return string(cmp.Or(step.Action, "custom")) +
		Listed("nodes", step.Args.Nodes) + Listed("other nodes", step.Args.OtherNodes) +
		Ranges("logs", step.Args.Logs) + Ranges("partitions", step.Args.Partitions) +
		Listed("keep running", step.KeepRunning) + Ranges("interrupts", step.Interruption.Partitions)
}

// Listed formats the items as ", label a b c". It returns "" if there are no items.
func Listed[T any](label string, items []T) string {
	if len(items) == 0 {
		return ""
	}
	return ", " + label + " " + strings.Trim(fmt.Sprint(items), "[]")
}

// Ranges formats ids as Listed does, but abbreviates consecutive ids as ranges.
func Ranges[ID ~uint32](label string, ids []ID) string {
	return Listed(label, wording.FirstRanges(ids, len(ids)))
}

// ConditionTexts returns the texts of all conditions.
func ConditionTexts(status *health.Status) string {
	var texts message.Message
	for i := range status.Conditions {
		texts = append(texts, status.Conditions[i].Text...)
	}
	return texts.String()
}
