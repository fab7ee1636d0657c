package planner

import (
	"cmp"
	"slices"
	"strings"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/message"
	"restate-lint/internal/lists"
	"restate-lint/internal/wording"
	"restate-lint/snapshots/cluster"
)

// An aim is what steps achieve. It gives them the title under which a report prints them.
type aim struct {
	// title is an instruction without a period. {} stands for the nodes of the steps.
	title message.Template
	// kinds have the aim, and so do the actions of phases that no aim lists by kind.
	kinds  []actions.Kind
	phases []phase
	// standsApart is true if the steps never share a title with steps of another aim.
	standsApart bool
}

// aims has an entry for every action. Where consecutive steps repair the same problems, the first
// of their aims in this list gives the title, so an end precedes the means to it.
var aims = []aim{
	{title: "Check the result", standsApart: true, kinds: []actions.Kind{actions.CheckAgain}},
	{title: "Leave the rest for the next report", standsApart: true, phases: []phase{phaseRecapture}},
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

	{title: "Prevent further damage",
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
	{title: "Move the work off {}", phases: []phase{phaseDrain}},
	{title: "Let Restate choose replicas and leaders", standsApart: true, kinds: []actions.Kind{
		actions.UnfreezeLeadership, actions.UnfreezePlacement, actions.UnpinLeader,
	}},
	{title: "Correct the configuration", phases: []phase{phaseFixConfiguration},
		kinds: []actions.Kind{actions.RestartWithChange}},
	{title: "Set up snapshots", kinds: []actions.Kind{actions.ConfigureSnapshots}},
	{title: "Free disk space", kinds: []actions.Kind{actions.CompactStorage}},
	{title: "Wait for {}", kinds: []actions.Kind{actions.AwaitStartup}},
	{title: "Find out what is wrong with {}", kinds: []actions.Kind{
		actions.ProbeNodes, actions.KillHungProcess, actions.DiagnoseDeadVerdict, actions.DiagnoseHangingNode,
		actions.DiagnoseFlakyNode, actions.DiagnoseCrashLoop, actions.LocateRecords, actions.IdentifyServer,
	}},
	{title: "Find out more", phases: []phase{phaseInvestigate}, kinds: []actions.Kind{
		actions.ProbeOtherServers, actions.CompareLogMetadata, actions.VerifyPartitionsActive, actions.AwaitNewLeaders,
	}},
	{title: "Keep requests from hanging", phases: []phase{phaseMitigate}},
	{title: "Replace a node that cannot come back",
		kinds: []actions.Kind{actions.ReplaceLostNode, actions.ReplaceRestoredNode}},
	{title: "If a node does not start", kinds: []actions.Kind{actions.CopyDataDirs, actions.AddMetadataAddresses}},
}

// aimOf returns the index in aims of the aim of step.
func aimOf(step actions.Step) int {
	if i := slices.IndexFunc(aims, func(a aim) bool { return slices.Contains(a.kinds, step.Action) }); i >= 0 {
		return i
	}
	own := definitionOf(step.Action).phase
	return slices.IndexFunc(aims, func(a aim) bool { return slices.Contains(a.phases, own) })
}

// NameGoals sets the Goal of each of steps, which are consecutive steps of a plan, and have their
// Problems. Neighbours that repair the same problems get the same goal.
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

// goalTitle returns the title of the main aim of steps, of which there must be at least one.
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

// TitleOf returns what step achieves on its own, as an instruction without a period. It names the
// step for a reader who has another plan, in which the numbers differ.
func TitleOf(step actions.Step) string { return goalTitle([]actions.Step{step}) }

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

// The rest of this file decides which plans a short report may leave out, and words what stands for
// them.

// An omission says when a short report may leave out the step for an action. An entry of the
// catalog that sets one promises that the step is not urgent, and that Safeguards has all that
// must not be done before it.
type omission int

const (
	neverOmitted omission = iota
	// omittedAsRepair is for the repairs that a summary is about.
	omittedAsRepair
	// omittedWithRepair is for a step that accompanies such a repair. Without one, it is printed.
	omittedWithRepair
)

// isOmissible returns the value of IsOmissible for the step of action. A finding's own wording
// may forbid something that the catalog does not know.
func (d *definition) isOmissible(action *actions.Action) bool {
	return d.omission != neverOmitted && !action.IsWorded()
}

// CanSummarize reports whether a report may replace steps, which are a whole plan, by the result of
// Summarize. No step is left out without the others, because its checks guard the later ones too.
func CanSummarize(steps []actions.Step) bool {
	isRepair := func(step actions.Step) bool { return definitionOf(step.Action).omission == omittedAsRepair }
	return slices.ContainsFunc(steps, isRepair) &&
		lists.All(steps, func(step actions.Step) bool { return step.IsOmissible })
}

// Summarize returns one sentence that names the goals of steps, which must have passed NameGoals.
// Of a fork it has only the question, because "bring N4 back" would invite a start without its
// checks.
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
