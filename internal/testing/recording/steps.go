package recording

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/repair/planner"
	"restate-lint/snapshots/cluster"
)

// A Step is a step of a JSON report, without its wording.
type Step struct {
	Action  actions.Kind   `json:"action"`
	Command string         `json:"command,omitempty"`
	Args    StepArgs       `json:"args,omitzero"`
	Branch  actions.Branch `json:"branch,omitempty"`
	Checks  []string       `json:"checks,omitempty"`
	// Do is the text of the instruction. A recording does not keep it.
	Do string `json:"-"`
	// Precondition is the text of the checks before the step. A recording does not keep it.
	Precondition string `json:"-"`
	// PreconditionCommand shows whether the step applies. A recording does not keep it.
	PreconditionCommand string `json:"-"`
	// CanWait is true if the step repairs only warnings, and no error. A recording does not keep it.
	CanWait bool `json:"-"`
	// WasNeedless is true in a recording if the condition of a step did not hold, so that the
	// operator did nothing. Such a step does not prove its action.
	WasNeedless bool `json:"needless,omitempty"`
	// PauseSeconds is the longest time for which a partition acknowledged no write during the step. It
	// is measured only for the steps with a stand-in.
	PauseSeconds int `json:"pause_seconds,omitempty"`
}

// StepArgs are the arguments that the operator needs for the manual part of a step.
type StepArgs struct {
	Nodes       []cluster.NodeID `json:"nodes,omitempty"`
	OtherNodes  []cluster.NodeID `json:"other_nodes,omitempty"`
	Roles       []cluster.Role   `json:"roles,omitempty"`
	Replication string           `json:"replication,omitempty"`
}

// Nodes returns the numbers of all nodes that the step applies to.
func (s Step) Nodes() (ids []int) {
	for _, id := range slices.Concat(s.Args.Nodes, s.Args.OtherNodes) {
		ids = append(ids, int(id))
	}
	return ids
}

// questionPattern matches a "restate-lint removable" command at the end of a command line. It also
// accepts "-" as the capture, because some recordings pipe the capture into the command.
var questionPattern = regexp.MustCompile(`restate-lint (removable (?:--role \S+ )?\S+) (NEW-CAPTURE|-)$`)

// Question returns the arguments of the restate-lint command with which the step asks for further
// steps, or nil.
func (s Step) Question() []string {
	if match := questionPattern.FindStringSubmatch(s.Command); match != nil {
		return strings.Fields(match[1])
	}
	return nil
}

// formerChecks are passive actions that the catalog does not have. An id stays here for as long as
// a recording has it.
var formerChecks = []actions.Kind{"verify-logs-trimmed", "verify-nodes-online"}

// readOnlyPattern matches the commands that change nothing. Any other command counts as a change.
var readOnlyPattern = regexp.MustCompile(
	`^(restate-lint |(env -u RESTATECTL_ADDRESS )?restatectl ((--address|--single-address) \S+ )?` +
		`(status|sql|[\w-]+ (list|describe|get|digest|info))\b)`)

// HasChangingCommand reports whether the step has a command that changes the cluster.
func (s Step) HasChangingCommand() bool {
	return s.Command != "" && !readOnlyPattern.MatchString(s.Command)
}

// CommandForAnyNode returns the command of the step without the parts that select one node.
func (s Step) CommandForAnyNode() string {
	command, selectsNode := strings.CutPrefix(s.Command, actions.WithoutAddressVariable)
	if selectsNode {
		command, _, _ = strings.Cut(command, " --single-address ")
	} else if s.Action == actions.RemoveNodes || s.Action == actions.ProvisionCluster { // a recording may have --address
		command, _, _ = strings.Cut(command, " --address ")
	}
	return command
}

// setupPattern matches the command with which a step tells restatectl where the cluster is.
var setupPattern = regexp.MustCompile(`^export RESTATECTL_ADDRESS=[^;]+`)

// CommandWithSetup returns the command of the step as a line for a shell that knows no address yet.
func (s Step) CommandWithSetup() string {
	return cmp.Or(setupPattern.FindString(s.PreconditionCommand), "unset RESTATECTL_ADDRESS") + "; " + s.Command
}

// IsCheck reports whether the step leaves the cluster unchanged. A ReadGuide step does not count as
// a check, because the operator goes on to follow the guide.
func (s Step) IsCheck() bool {
	isPassive := planner.IsPassive(s.Action) || slices.Contains(formerChecks, s.Action)
	return isPassive && s.Action != actions.ReadGuide && !s.HasChangingCommand()
}

// IsManual reports whether the step changes the cluster only through work that has no command.
func (s Step) IsManual() bool { return !s.HasChangingCommand() && !s.IsCheck() && s.Question() == nil }

// Changes lists, in order, the changes that the given steps make to the cluster. Each entry is a
// step's command, or the action and the nodes of a manual step. Checks and immediate repeats are
// omitted, and so are the options of a command that select a node to connect to or set the timeout
// of a snapshot.
func Changes(steps []Step) (changes []string) {
	for _, step := range steps {
		if step.HasChangingCommand() {
			changes = append(changes, strings.TrimSuffix(step.CommandForAnyNode(), " "+planner.SnapshotTimeoutOption))
		} else if !step.IsCheck() {
			changes = append(changes, fmt.Sprintf("%s %v", step.Action, step.Nodes()))
		}
	}
	return slices.Compact(changes)
}

// A Situation is what the operator knows and a capture does not show. It decides which of the
// conditional steps apply.
type Situation struct {
	// Lost are the nodes that can never start again with their data.
	Lost []int `json:"lost,omitempty"`
	// IsDiskLost is true if the old disk of some node is gone.
	IsDiskLost bool `json:"disk_lost,omitempty"`
	// Kept are the nodes that do not run, and whose old disks exist.
	Kept []int `json:"kept,omitempty"`
	// StayDown are the nodes that the operator does not start yet, although their disks exist. If
	// there are any, the operator also skips the steps for which Step.CanWait is true.
	StayDown []int `json:"stay_down,omitempty"`
	// HasStartFailed is true if the nodes that the plan starts do not come up. The operator then
	// skips each step that has the check actions.StartsSucceeded.
	HasStartFailed bool `json:"start_failed,omitempty"`
	// TakesOnlyFirstStep is true if something interrupts the operator after the first step.
	TakesOnlyFirstStep bool `json:"only_first_step,omitempty"`
	// Note is a rule whose findings the operator resolves even if they are only notes.
	Note string `json:"note,omitempty"`
	// IsUnprovisioned is true if the cluster has never been provisioned.
	IsUnprovisioned bool `json:"unprovisioned,omitempty"`
}

// Plan returns the steps of a that the operator takes. A step that asks for further steps is the
// last one, because its answer replaces the rest.
func (s Situation) Plan(a *Answer) (plan []Step) {
	steps := a.Steps
	if i := slices.IndexFunc(a.Findings, func(f Finding) bool { return f.Rule == s.Note }); a.IsClear && i >= 0 {
		steps = a.Findings[i].Steps
	}
	skipped := actions.DiskKept
	if !s.IsDiskLost || slices.ContainsFunc(steps, s.usesKeptDisk) {
		skipped = actions.DiskLost
	}
	for _, step := range steps {
		if step.Branch == skipped || !s.applies(step) || step.CanWait && len(s.StayDown) > 0 {
			continue
		}
		plan = append(plan, step)
		if step.Question() != nil || s.TakesOnlyFirstStep {
			break
		}
	}
	return plan
}

func (s Situation) usesKeptDisk(step Step) bool {
	return step.Branch == actions.DiskKept &&
		slices.ContainsFunc(step.Nodes(), func(id int) bool { return slices.Contains(s.Kept, id) })
}

func (s Situation) applies(step Step) bool {
	if s.HasStartFailed && slices.Contains(step.Checks, string(actions.StartsSucceeded)) {
		return false
	}
	isLost := slices.ContainsFunc(step.Args.Nodes, func(id cluster.NodeID) bool {
		return slices.Contains(s.Lost, int(id))
	})
	hasOwnServer := slices.ContainsFunc(step.Nodes(), func(id int) bool { return slices.Contains(s.Kept, id) })
	switch step.Action {
	case actions.ProvisionCluster:
		return s.IsUnprovisioned
	case actions.StartNodes, actions.StartIfExited:
		return !slices.ContainsFunc(step.Nodes(), func(id int) bool { return slices.Contains(s.StayDown, id) })
	case actions.StartAtFreeAddress:
		return hasOwnServer
	case actions.RestoreNodeName, actions.RemoveLeftoverNode:
		return !hasOwnServer
	case actions.ReplaceLostNode, actions.AddMetadataAddresses:
		return isLost
	case actions.EnableLogServerReads, actions.RestoreOldDisk, actions.StartRemovedNode:
		return !s.IsDiskLost || s.usesKeptDisk(step)
	}
	return true
}
