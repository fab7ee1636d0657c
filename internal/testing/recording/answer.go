package recording

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/report"
	"restate-lint/internal/commands"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
)

// An Answer is the part of a JSON report that an operator acts on.
type Answer struct {
	// IsClear is true if a gate exits with 0, or if check reports an available cluster with no
	// error, no warning, and no doubt about its data.
	IsClear bool
	// Health describes the cluster as captured. It is zero for upgrade.
	Health Health
	// Predicted describes the cluster after the failures that whatif assumes.
	Predicted Health
	// Findings are those of check.
	Findings []Finding
	// Steps are the numbered steps of check or removable, with all branches.
	Steps []Step
	// JSON is the whole report.
	JSON []byte
}

// A Finding is a finding of check.
type Finding struct {
	Rule, Severity string
	Steps          []Step
}

// Health is the health in a report, with methods that compare it with what a client saw.
type Health diagnosis.HealthJSON

// Ask runs restate-lint with the arguments question on the archive capture. It returns an error if
// the program prints no report, or if a rule crashes.
func Ask(capture []byte, question ...string) (*Answer, error) {
	var stdout, stderr bytes.Buffer
	code := commands.Run(slices.Concat(question, []string{"--format", "json", "-"}), commands.Environment{
		Stdin: bytes.NewReader(capture), Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" },
	})
	var output struct {
		Captures              []diagnosis.ResultJSON
		Health, Before, After Health
		Nodes                 []struct{ Steps []report.Step }
		JointRemoval          *struct{ Steps []report.Step } `json:"joint_removal"`
		RoleChange            *struct{ Steps []report.Step } `json:"role_change"`
	}
	if err := json.Unmarshal(stdout.Bytes(), &output); err != nil {
		return nil, fmt.Errorf("%v printed no report: %w: %s", question, err, &stderr)
	}
	const ruleCrashed = 4
	answer := &Answer{IsClear: code == 0, JSON: stdout.Bytes()}
	switch command := question[0]; {
	case code == ruleCrashed:
		return nil, fmt.Errorf("%v: a rule crashed: %s", question, &stderr)
	case command == "check" && len(output.Captures) == 1:
		answer.addCapture(&output.Captures[0])
		answer.IsClear = answer.IsClear && answer.Health.isSound() && len(answer.Rules("error", "warning")) == 0
	case command == "removable" && output.RoleChange != nil:
		answer.Health = output.Health
		answer.Steps = lists.Map(output.RoleChange.Steps, newStep)
	case command == "removable" && output.JointRemoval != nil:
		answer.Health = output.Health
		answer.Steps = lists.Map(output.JointRemoval.Steps, newStep)
	case command == "removable" && len(output.Nodes) == 1:
		answer.Health = output.Health
		answer.Steps = lists.Map(output.Nodes[0].Steps, newStep)
	case command == "whatif":
		answer.Health, answer.Predicted = output.Before, output.After
	case command != "upgrade":
		return nil, fmt.Errorf("%v printed a report of an unknown shape: %s", question, &stderr)
	}
	return answer, nil
}

func newStep(s report.Step) Step {
	step := Step{
		Action:  actions.Kind(s.Action),
		Command: s.Command,
		Branch:  actions.Branch(s.Branch),
		Checks:  s.Checks,
		Args:    StepArgs{Nodes: s.Args.Nodes, OtherNodes: s.Args.OtherNodes, Roles: s.Args.Roles},
	}
	step.Do, step.Precondition, step.PreconditionCommand = s.Do, s.Precondition, s.PreconditionCommand
	if s.Args.Replication != (cluster.Replication{}) {
		step.Args.Replication = s.Args.Replication.String()
	}
	return step
}

// addCapture fills in the health, the steps and the findings of a report of check.
func (a *Answer) addCapture(result *diagnosis.ResultJSON) {
	a.Health = Health(result.Health)
	byID := make(map[int]Step)
	for _, s := range result.Plan {
		step := newStep(s)
		step.CanWait = s.Stage == report.Later
		byID[s.ID] = step
		if s.Stage != report.Separate {
			a.Steps = append(a.Steps, step)
		}
	}
	for _, f := range result.Findings {
		finding := Finding{Rule: f.Rule, Severity: f.Severity.String()}
		for _, id := range f.Steps {
			finding.Steps = append(finding.Steps, byID[id])
		}
		a.Findings = append(a.Findings, finding)
	}
}

// Rules returns the sorted ids of the rules that have a finding with one of the severities.
func (a *Answer) Rules(severities ...string) (rules []string) {
	for _, f := range a.Findings {
		if slices.Contains(severities, f.Severity) {
			rules = append(rules, f.Rule)
		}
	}
	slices.Sort(rules)
	return slices.Compact(rules)
}

// advises reports whether a numbered step has the action kind.
func (a *Answer) advises(kind actions.Kind) bool {
	return slices.ContainsFunc(a.Steps, func(step Step) bool { return step.Action == kind })
}

// String summarizes the answer for a test log.
func (a *Answer) String() string {
	return fmt.Sprintf("clear: %t. %s %v", a.IsClear, a.Health.Summary(), a.Rules("error", "warning", "note"))
}

// Summary returns the texts of the conditions, for a test log.
func (h *Health) Summary() string {
	var texts []string
	for _, c := range h.Conditions {
		texts = append(texts, c.Text.String())
	}
	return strings.Join(texts, " ")
}

// isSound reports whether the cluster is available and its data is safe. It accepts unknown
// snapshots, because a new leader does not know those of its predecessor.
func (h *Health) isSound() bool {
	snapshotsUnknown := h.Data == health.DataUnknown && len(h.SnapshotCoverage.Unknown) > 0
	isDataSound := h.Data == health.Safe || snapshotsUnknown
	return h.Service == health.ServiceAvailable && isDataSound
}

// State returns the reported state of a partition: available, unavailable or unknown.
func (h *Health) State(id cluster.PartitionID) health.State {
	switch state := h.Partitions.State(id); {
	case h.Partitions.Total == 0:
		return health.Unknown
	case state == health.NoRedundancy:
		return health.Available
	default:
		return state
	}
}

// RefutedBy returns the partitions whose reported state is the opposite of what client saw.
func (h *Health) RefutedBy(client ClientView) (wrong []cluster.PartitionID) {
	for _, id := range slices.Concat(client.Available, client.Unavailable) {
		state := h.State(id)
		if state != health.Unknown && (state == health.Available) != slices.Contains(client.Available, id) {
			wrong = append(wrong, id)
		}
	}
	return wrong
}

// MustWait reports whether the answer is provisional: the cluster is recovering from a restart, or
// the capture does not show its state.
func (a *Answer) MustWait() bool {
	return a.Health.FaultTolerance == health.TolerancePending || a.Health.Service == health.ServiceUnknown
}
