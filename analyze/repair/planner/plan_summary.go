package planner

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
)

// An aim is the purpose of a group of steps. It provides the title under which a report prints
// them.
type aim struct {
	// title is an instruction without a period. {} stands for the nodes of the steps.
	title message.Template
	// kinds are the actions that have this aim. An action that no aim lists in kinds gets the aim that
	// lists its phase.
	kinds  []actions.Kind
	phases []phase
	// standsApart is true if the steps never share a title with steps of another aim.
	standsApart bool
	// isVague is true if the title alone does not tell the operator what to do.
	isVague bool
}

// aims is the table of the titles under which a report prints steps. Every action belongs to one
// entry (see aimOf). Consecutive steps that repair the same problems can share one title. If they
// belong to different entries, the entry that comes first in the table wins. An entry for an end
// result is therefore listed before the entries for steps that only help to reach it.
var aims = []aim{
	{title: "Check the result", isVague: true, standsApart: true, kinds: []actions.Kind{actions.CheckAgain}},
	{title: "Wait for the next report", isVague: true, standsApart: true, phases: []phase{phaseRecapture}},
	{title: "Choose the recovery", standsApart: true, kinds: []actions.Kind{actions.ReadGuide}},
	{title: "No repair is known", standsApart: true, phases: []phase{phaseUnrepaired}},
	{title: "If the trim keeps failing, use a stand-in for {}", standsApart: true, kinds: []actions.Kind{
		actions.SnapshotForStandIn, actions.StartStandIn, actions.TrimWithStandIn, actions.DrainStandIn,
		actions.MoveOffStandIn, actions.TrimAfterStandIn, actions.RemoveStandIn,
	}},
	{title: "If the trim keeps failing, drop the segments that name {}", standsApart: true,
		kinds: []actions.Kind{actions.DropSegments}},
	{title: "Protect the partitions against a crash", standsApart: true, phases: []phase{phaseSaveReplicas}},
	{title: "Drop the segments that only {} had", standsApart: true, kinds: []actions.Kind{actions.DropLostSegments}},
	{title: "Find out what keeps {} down", standsApart: true, kinds: []actions.Kind{actions.IdentifyVolume}},
	{title: "Get the missing evidence", standsApart: true, kinds: []actions.Kind{
		actions.CaptureOneCluster,
		actions.CaptureSeparately, actions.RecaptureNodes, actions.CollectDataDirs, actions.RepeatRequest,
		actions.CheckFullCapture, actions.CaptureOnNode, actions.ReadCaptureError, actions.CaptureNodesets,
		actions.RenewClientCertificate,
	}},
	{title: "Renew the certificate", standsApart: true, kinds: []actions.Kind{actions.RenewCertificate}},

	{title: "Prevent further damage", isVague: true,
		kinds: []actions.Kind{actions.PreserveCluster, actions.CompareDataDirs, actions.StopForeignNodes}},
	{title: "Separate {} from the other cluster", standsApart: true, kinds: []actions.Kind{actions.SetAsideOtherCluster}},
	{title: "Repair the metadata store", phases: []phase{phasePreserve}, kinds: []actions.Kind{
		actions.RestoreMetadataStore, actions.RestoreMetadataRole, actions.RejoinMetadataStore,
	}},
	{title: "Get the cluster to respond", phases: []phase{phaseReachCluster}},
	{title: "Bring {} back without the old data", kinds: []actions.Kind{
		actions.RecreateLostNode, actions.AllowEmptyDisk, actions.StartEmpty, actions.ReplaceRetainedVolume,
		actions.MarkDataLoss, actions.InspectVolume, actions.MoveDataAside,
	}},
	{title: "Replace {}", kinds: []actions.Kind{actions.SetAsideCorruptData}},
	{title: "Bring {} back", phases: []phase{phaseStartNodes, phaseUseOldDisks},
		kinds: []actions.Kind{actions.AttachOwnDisks, actions.RenewGeneration, actions.FixMetadataAddresses}},
	{title: "Restore connectivity", phases: []phase{phaseRestoreConnectivity, phaseFixReachability}},
	{title: "Repair {}", phases: []phase{phaseRepairNodes}, kinds: []actions.Kind{actions.FixClock}},
	{title: "Let the logs use {} again", kinds: []actions.Kind{actions.RestoreWritable, actions.UndoDrainForDrop}},
	{title: "Match the replication to the nodes", phases: []phase{phaseReopenLogs}},
	{title: "Restore redundancy", phases: []phase{phasePrepareRemoval, phaseRejoin}},
	{title: "Create snapshots and trim the logs", phases: []phase{phaseTrim}},
	{title: "Get the partitions to work", phases: []phase{phaseRecoverPartitions},
		kinds: []actions.Kind{actions.KillInvocation, actions.AwaitActiveReplicas}},
	{title: "Save the data of the partitions", phases: []phase{phaseBackUp, phaseSnapshotBeforeRestart},
		kinds: []actions.Kind{actions.PreserveSnapshots}},
	{title: "Resume writes", phases: []phase{phaseResumeWrites},
		kinds: []actions.Kind{actions.ReopenLogs, actions.MoveToWritableServers}},
	{title: "Move new writes to a new nodeset", phases: []phase{phaseMoveWrites}},
	{title: "Take {} out of the cluster", phases: []phase{phaseHandlePermanentLoss, phaseRemove}},
	{title: "Decide whether {} should stay", kinds: []actions.Kind{actions.ContinueRemoval}},
	{title: "Move the work off {}", phases: []phase{phaseDrain}},
	{title: "Let Restate choose replicas and leaders", standsApart: true, kinds: []actions.Kind{
		actions.UnfreezeLeadership, actions.UnfreezePlacement, actions.UnpinLeader,
	}},
	{title: "Correct the configuration", isVague: true, phases: []phase{phaseFixConfiguration},
		kinds: []actions.Kind{actions.RestartWithChange}},
	{title: "Set up snapshots", kinds: []actions.Kind{actions.ConfigureSnapshots}},
	{title: "Free disk space", kinds: []actions.Kind{actions.CompactStorage}},
	{title: "Wait for {}", kinds: []actions.Kind{actions.AwaitStartup}},
	{title: "Find out what is wrong with {}", kinds: []actions.Kind{
		actions.ProbeNodes, actions.KillHungProcess, actions.DiagnoseDeadVerdict, actions.DiagnoseHangingNode,
		actions.DiagnoseFlakyNode, actions.DiagnoseCrashLoop, actions.LocateRecords, actions.IdentifyServer,
	}},
	{title: "Find out more", isVague: true, phases: []phase{phaseInvestigate}, kinds: []actions.Kind{
		actions.ProbeOtherServers, actions.CompareLogMetadata, actions.VerifyPartitionsActive, actions.AwaitNewLeaders,
	}},
	{title: "Keep requests from hanging", phases: []phase{phaseMitigate}},
	{title: "Replace a node that cannot come back",
		kinds: []actions.Kind{actions.ReplaceLostNode, actions.ReplaceRestoredNode}},
	{title: "If a node does not start", isVague: true, kinds: []actions.Kind{actions.CopyDataDirs, actions.AddMetadataAddresses}},
}

// aimOf returns the index in aims of the aim of step.
func aimOf(step actions.Step) int {
	if i := slices.IndexFunc(aims, func(a aim) bool { return slices.Contains(a.kinds, step.Action) }); i >= 0 {
		return i
	}
	own := definitionOf(step.Action).phase
	return slices.IndexFunc(aims, func(a aim) bool { return slices.Contains(a.phases, own) })
}

// NameGoals sets Step.Goal, the title under which a report prints a step. steps must be consecutive
// steps of a plan, with their Problems set. Adjacent steps that repair the same problems in the
// same branch share a title, unless their aims are unrelated (see haveOneGoal).
func NameGoals(steps []actions.Step) {
	for _, shared := range lists.Runs(steps, haveOneGoal) {
		title := goalTitle(shared)
		for i := range shared {
			shared[i].Goal = title
		}
	}
}

func haveOneGoal(a, b actions.Step) bool {
	areOnOtherNodes := len(NodesOf(a)) > 0 && len(NodesOf(b)) > 0 && !lists.Overlap(NodesOf(a), NodesOf(b))
	areUnrelated := aims[aimOf(a)].standsApart || aims[aimOf(b)].standsApart || areOnOtherNodes
	standApart := aimOf(a) != aimOf(b) && areUnrelated
	return a.Branch == b.Branch && slices.Equal(a.Problems, b.Problems) && !standApart
}

// goalTitle returns the title for a non-empty group of steps. Each step has an aim, which is an
// entry in the table aims. Of these entries, the one that comes first in the table provides the
// title. Its placeholder is filled with the nodes of the steps that have this aim, or with the
// words "the nodes" if there are none.
func goalTitle(steps []actions.Step) string {
	main := slices.Min(lists.Map(steps, aimOf))
	var nodes []cluster.NodeID
	for _, step := range steps {
		if aimOf(step) == main {
			nodes = lists.SortedUnion(nodes, NodesOf(step))
		}
	}
	if len(nodes) == 0 {
		return message.New(aims[main].title, "the nodes").String()
	}
	return message.New(aims[main].title, nodes).String()
}

// TitleOf returns the title of step on its own, as an instruction without a period. Use it to refer
// to a step if the reader may have another plan, in which the steps are numbered differently.
func TitleOf(step actions.Step) string { return goalTitle([]actions.Step{step}) }

// SummaryOf is like TitleOf, but prefers the summary in the catalog, which is more specific. Instead of
// a vague title, it returns the first sentence of the instruction.
func SummaryOf(step actions.Step) string {
	title := TitleOf(step)
	if aims[aimOf(step)].isVague {
		title, _, _ = strings.Cut(step.Do.String()+" ", ". ")
	}
	return cmp.Or(wording.Capitalize(step.Args.Expand(definitionOf(step.Action).summary).String()), title)
}

// NodesOf returns the nodes that step acts on, or brings back.
func NodesOf(step actions.Step) []cluster.NodeID {
	if owners := diskOwners(actions.List{step.Action.For(step.Args)}); len(owners) > 0 {
		return owners
	}
	if definitionOf(step.Action).isPassive && definitionOf(step.Action).onlyMitigates() {
		return nil // the step acts on the clients
	}
	return step.Args.Nodes
}

// The rest of this file decides which plans a short report may leave out, and produces the summary
// that replaces them.

// An omission determines when a short report may leave out the step for an action. A catalog entry
// may set one only if its step is not urgent, and if Safeguards covers everything that the operator
// must avoid before the step.
type omission int

const (
	neverOmitted omission = iota
	// omittedAsRepair is for a main repair. A plan is summarized only if it contains one.
	omittedAsRepair
	// omittedWithRepair is for a step that accompanies a main repair. In a plan without such a repair,
	// the step is printed.
	omittedWithRepair
)

// isOmissible reports whether a short report may leave out the step for action. That is never the
// case if the action has wording of its own, which may forbid something that the catalog does not
// know of.
func (d *definition) isOmissible(action *actions.Action) bool {
	return d.omission != neverOmitted && !action.IsWorded()
}

// CanSummarize reports whether a report may print the result of Summarize instead of the given
// steps, which must be a whole plan. Every step must be omissible, and at least one must be a main
// repair. A plan is never left out in part, because the checks of a step also guard the later
// steps.
func CanSummarize(steps []actions.Step) bool {
	isRepair := func(step actions.Step) bool { return definitionOf(step.Action).omission == omittedAsRepair }
	return slices.ContainsFunc(steps, isRepair) &&
		lists.All(steps, func(step actions.Step) bool { return step.IsOmissible })
}

// Summarize returns a short text that lists the titles of the given steps in order. NameGoals must
// have set these titles. For a fork, the text only states that the repair depends on whether the
// old disks exist, because a title such as "bring N4 back" would invite a start without its checks.
func Summarize(steps []actions.Step) string {
	var goals []string
	var disks []cluster.NodeID
	for _, step := range steps {
		summary := step.Args.Expand(definitionOf(step.Action).summary)
		switch goal := cmp.Or(summary.String(), wording.Uncapitalize(step.Goal)); {
		case step.Branch == actions.DiskKept:
			disks = lists.SortedUnion(disks, diskOwners(actions.List{step.Action.For(step.Args)}))
		case len(disks) == 0 && step.Action != actions.CheckAgain && !slices.Contains(goals, goal):
			goals = append(goals, goal)
		}
	}
	sentence := wording.If(len(goals) > 0, wording.Capitalize(strings.Join(goals, ", then "))+".")
	if len(disks) == 0 {
		return sentence
	}
	subject := wording.If(len(goals) > 0, "The rest ")
	question := message.Nodes(disks...).Format("depends on whether the old disk of {any} still exists.")
	return wording.JoinNonEmpty(" ", sentence, wording.Capitalize(subject+question.String()))
}
