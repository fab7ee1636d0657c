package planner

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/message"
	"restate-lint/analyze/repair/remedies"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func TestCatalog_ReplacementsHaveTextWithoutNewNode(t *testing.T) {
	for _, entry := range catalog {
		if got, want := entry.withoutNewNode != "", entry.starts == replacements; got != want {
			t.Errorf("action %s has a text for withoutNewNode: %t, want %t", entry.kind, got, want)
		}
	}
}

func TestKeyOf_SeparatesNodesWithTakenIDs(t *testing.T) {
	member, newcomer := actions.AddLogServerRole.For(message.Nodes(1)), actions.AddLogServerRole.For(message.Nodes(2))
	if keyOf(&member) != keyOf(&newcomer) {
		t.Error("two members do not share a step")
	}
	if newcomer.HasTakenIDs = true; keyOf(&member) == keyOf(&newcomer) {
		t.Error("a member shares its step with a node that took an id")
	}
}

func TestCatalog_DescribesItsCommands(t *testing.T) {
	for _, a := range catalog {
		has := func(part string) bool { return strings.Contains(string(a.command), part) }
		if want := has("{logs}") || has("{partition args}"); a.listsRanges != want {
			t.Errorf("action %s has listsRanges = %t, but the command %q", a.kind, a.listsRanges, a.command)
		}
		if a.readsNewCapture != has(newCapture) {
			t.Errorf("action %s has readsNewCapture = %t, but the command %q", a.kind, a.readsNewCapture, a.command)
		}
	}
}

// Every action has a unique id and a phase, and the catalog lists the actions in the order in which
// they appear in a plan.
func TestCatalog_IsOrderedByPhase(t *testing.T) {
	previous := phasePreserve
	for i, a := range catalog {
		if a.phase < previous {
			t.Errorf("action %s has phase %d, but follows an action of phase %d", a.kind, a.phase, previous)
		}
		if definitions[a.kind].index != i {
			t.Errorf("action %s is listed twice", a.kind)
		}
		previous = a.phase
	}
}

// isGeneral reports whether each action of this kind supplies its own wording.
func isGeneral(kind actions.Kind) bool {
	return slices.Contains([]actions.Kind{
		actions.CaptureAgain, actions.CheckVqueues, actions.TurnOffTrims, actions.ChooseRelease, actions.EditConfiguration, actions.Inspect,
		actions.ManageServices, actions.Recapture, actions.RestartWithChange,
	}, kind)
}

// Every text of every action renders as complete sentences, and leaves the labels to the printer.
func TestCatalog_RendersSentences(t *testing.T) {
	sentences := regexp.MustCompile("^[A-Z`][^{}?]*\\.$")
	label := regexp.MustCompile(`\b(Warning|Run|Verify):`)
	m := capturedModel(health.Assess(evidence.FromMetadata(new(snapshots.Snapshot))))
	for _, a := range catalog {
		if isGeneral(a.kind) {
			continue
		}
		for _, nodes := range [][]cluster.NodeID{{1}, {1, 2}} {
			args := message.Args{
				Nodes: nodes, Groups: [][]cluster.NodeID{{3, 4}, nodes}, Logs: []cluster.LogID{0},
				Partitions: []cluster.PartitionID{0}, Document: documents.NodesConfig, Text: "text",
				Replication: cluster.Replication{Node: 2},
			}
			if a.kind == actions.RedirectRequests || a.kind == actions.AddMetadataAddresses || a.kind == actions.RestoreNodeName {
				args.OtherNodes = []cluster.NodeID{3, 4}
			}
			step := a.instantiate(&m, &actions.Action{Kind: a.kind, Args: args}).Text()
			for _, text := range []string{step.Do, step.Warning, step.Verification} {
				if text != "" && !sentences.MatchString(text) {
					t.Errorf("action %s has the text %q, want complete sentences", a.kind, text)
				}
				if label.MatchString(text) {
					t.Errorf("action %s has the text %q, want no label in it", a.kind, text)
				}
			}
			if step.Do == "" {
				t.Errorf("action %s has no instruction", a.kind)
			}
			if strings.ContainsAny(step.Command, "{}") {
				t.Errorf("action %s has the command %q, want no placeholder in it", a.kind, step.Command)
			}
		}
	}
}

// An action that has the operator stop or restart a node declares that, so that it is simulated.
func TestCatalog_DeclaresDowntime(t *testing.T) {
	// These apply to servers that are not, or not known to be, working members of a cluster.
	exempt := []actions.Kind{actions.ConfigurePeerAddresses, actions.KillInvocation, actions.StopUnjoinedServer,
		actions.AddMetadataAddresses, actions.AttachOwnDisks, actions.StartRemovedNode, actions.SetAsideOtherCluster,
		actions.ListenAtRegisteredAddress}
	takesDown := regexp.MustCompile(`\b([Rr]estart|[Ss]top) `)
	for _, a := range catalog {
		if isGeneral(a.kind) || a.planned == inProcedure || a.kind == actions.ConfigureSnapshots { // whose round has the restarts
			continue
		}
		want := takesDown.MatchString(string(a.do)) && !slices.Contains(exempt, a.kind)
		if got := a.takesDown != 0; got != want {
			t.Errorf("action %s declares downtime: %t, want %t for the instruction %q", a.kind, got, want, a.do)
		}
	}
}

// An action that has the operator start a server declares that, so that a blind start gets its warning.
func TestCatalog_DeclaresStarts(t *testing.T) {
	// These mention a start that they forbid or that fails, or that of a partition or of another cluster.
	exempt := []actions.Kind{
		actions.PreserveCluster, actions.DropSegments, actions.CopyDataDirs, actions.RemoveDisabledNode,
		actions.RemoveNodes, actions.CheckSnapshotDestination, actions.ProbeOtherServers, actions.ReadGuide,
	}
	starts := regexp.MustCompile(`\b[Ss]tart[ ,.]`)
	for _, a := range catalog {
		if starts.MatchString(string(a.do)) && a.starts == noServer && !slices.Contains(exempt, a.kind) {
			t.Errorf("action %s has the instruction %q, want it to set the field starts", a.kind, a.do)
		}
		if a.starts != noServer && a.onlyPreserves {
			t.Errorf("action %s starts a server, and is kept while a start is unsafe", a.kind)
		}
	}
}

// A supervisor restarts a node that was merely stopped.
func TestCatalog_KeepsStoppedNodesStopped(t *testing.T) {
	stops := regexp.MustCompile(`\b[Ss]top (\{nodes\}|all|that|the (\{node|stand-))`)
	keepsStopped := regexp.MustCompile(`keep \S+ stopped`)
	for _, a := range catalog {
		if stops.MatchString(string(a.do)) && !keepsStopped.MatchString(string(a.do)) {
			t.Errorf("action %s has the instruction %q, want it to keep the nodes stopped", a.kind, a.do)
		}
	}
}

// An action that takes nodes down, or whose command changes the cluster, declares its preconditions
// and its effect.
func TestCatalog_DeclaresPreconditionsAndEffects(t *testing.T) {
	changes := regexp.MustCompile(`restatectl .*(--trim-log|set-\w+-state|config set|(add|remove)-node|` +
		`nodes remove|reconfigure|unfreeze|unpin|compact)`)
	neverFailing := requires(livenessIsKnown, membersAreObserved, repositoryIsInUse, roundIsVerified, returnIsComplete)
	for _, a := range catalog {
		if a.planned == inProcedure { // a fixed procedure is checked as a whole
			continue
		}
		changesCluster := a.takesDown != 0 || changes.MatchString(string(a.command))
		if changesCluster && !a.isMaintenance {
			t.Errorf("action %s changes the cluster, want isMaintenance", a.kind)
		}
		if a.isMaintenance && len(a.requires) == 0 {
			t.Errorf("action %s is maintenance, want it to declare preconditions", a.kind)
		}
		if a.isPassive && changesCluster {
			t.Errorf("action %s changes the cluster, want it not to be passive", a.kind)
		}
		if changesCluster && a.effect == nil {
			t.Errorf("action %s changes the cluster, want it to declare an effect", a.kind)
		}
		for _, p := range a.requires {
			if p.refusal == nil && p.instead == nil && !slices.Contains(neverFailing, p) {
				t.Errorf("a precondition of %s has no refusal", a.kind)
			}
		}
	}
}

// A step for a cluster without metadata is more specific if server logs show which servers it is about.
func TestCatalog_NamesServersFromLogs(t *testing.T) {
	m := capturedModel(health.Assess(evidence.FromMetadata(new(snapshots.Snapshot))))
	for _, row := range []struct {
		name        string
		action      actions.Action
		do, warning string
	}{
		{"members are awaited", actions.StartPossiblePeers.For(message.Nodes(2, 3)),
			"Start N2 and N3, the other members", neverEmptyWarning},
		{"a server never joined", actions.ConfigurePeerAddresses.For(message.Args{Text: "n4"}),
			"and restart n4.", "Never run `restatectl provision`"},
	} {
		t.Run(row.name, func(t *testing.T) {
			step := definitionOf(row.action.Kind).instantiate(&m, &row.action).Text()
			if !strings.Contains(step.Do, row.do) {
				t.Errorf("the instruction is %q, want %q in it", step.Do, row.do)
			}
			if !strings.Contains(step.Warning, row.warning) {
				t.Errorf("the warning is %q, want %q in it", step.Warning, row.warning)
			}
		})
	}
}

func TestCatalog_WarnsThatConfigSetReplacesEverywhere(t *testing.T) {
	for _, a := range catalog {
		flags, isSet := strings.CutPrefix(string(a.command), "restatectl config set ")
		if want := isSet && !strings.HasPrefix(flags, "--partition-replication"); a.replacesEverywhere != want {
			t.Errorf("action %s has replacesEverywhere: %t, want %t for %q", a.kind, a.replacesEverywhere, want, a.command)
		}
	}
}

// sealExemptions says why an action that changes the cluster needs no proof that a seal can finish.
// An action that is neither listed here nor declares that it begins a seal fails the next test.
var sealExemptions = map[string][]actions.Kind{
	"it brings a node back, which may be the missing member": {
		actions.StartAllServers, actions.KillHungServer, actions.StartPossiblePeers, actions.ConfigurePeerAddresses,
		actions.RestoreMemberAddresses, actions.ListenAtRegisteredAddress, actions.RestoreNetwork, actions.FixClock,
		actions.AttachOwnDisks, actions.ConnectLogServers, actions.FixNodeReachability, actions.ConnectMetadataStore,
		actions.KillHungProcess, actions.StopUnjoinedServer, actions.StartAnyNode, actions.StartNodes,
		actions.StartAtFreeAddress, actions.StartOnOriginalDisk, actions.StartIfExited, actions.StartPreviousRelease,
		actions.FixLoggedError, actions.AddMetadataAddresses, actions.RestoreOldDisk, actions.EnableLogServerReads,
		actions.StartRemovedNode, actions.ReplaceRetainedVolume, actions.RecreateLostNode, actions.AllowEmptyDisk,
		actions.StartEmpty, actions.DropMetadataRole,
	},
	"it concerns only nodes that do not work, or that nothing uses": {
		actions.KeepStopped, actions.InspectVolume, actions.MoveDataAside, actions.ReleaseNodeName, actions.StopNodes,
		actions.RemoveNodes, actions.RemoveStandIn,
	},
	"it changes only the metadata store or its members": {
		actions.ReconnectOriginalStore, actions.CompactEtcd, actions.DefragmentEtcd, actions.DisarmEtcdAlarm,
		actions.RestoreContentEncoding, actions.MakeRoomForLogMetadata, actions.ShrinkStoredDocument,
		actions.AllowMetadataWrites,
		actions.RestoreMetadataStore, actions.RejoinMetadataStore, actions.AddMetadataMember,
		actions.RemoveMetadataMember, actions.JoinMetadataStore,
	},
	"it leaves the open segments and the leaders as they are": {
		actions.RestoreClusterName, actions.KillInvocation, actions.FixReplicaError, actions.TrimLogs,
		actions.TrimWithStandIn, actions.TrimAfterStandIn, actions.DropLostSegments, actions.CompactStorage,
	},
	"no log exists yet":                            {actions.ProvisionCluster},
	"it adds no node while a log cannot be sealed": {actions.ReplaceLostNode, actions.SetAsideCorruptData},
}

// sealingCommand matches the commands that stopped partitions whose logs could not be sealed.
var sealingCommand = regexp.MustCompile(`logs (reconfigure|seal)|config set|set-(worker|storage)-state|` +
	`partitions \S+ (pin|unpin|unfreeze|set)`)

func TestCatalog_DeclaresSealsOrIsExempt(t *testing.T) {
	isExempt := make(map[actions.Kind]bool)
	for _, kinds := range sealExemptions {
		for _, kind := range kinds {
			isExempt[kind] = true
		}
	}
	for _, a := range catalog {
		mustDecide := a.mayLeadToSeal() || sealingCommand.MatchString(string(a.command))
		if mustDecide && !a.beginsSeal() && !isExempt[a.kind] {
			t.Errorf("action %s may begin a seal: set changesPlacement, or give a reason in sealExemptions", a.kind)
		}
		if a.beginsSeal() && isExempt[a.kind] {
			t.Errorf("action %s begins a seal, and is listed as exempt", a.kind)
		}
	}
}

// The log serves, but cannot be sealed. Any step that begins a seal must follow the start of the
// missing members, and check that they are up.
func TestPlan_BeginsSealOnlyAfterCheckedStart(t *testing.T) {
	status := modelOf(t, needsFourthMember, nil).status
	for _, entry := range catalog {
		if !entry.beginsSeal() || entry.planned == inProcedure && entry.procedure == nil { // the first step guards a procedure
			continue
		}
		t.Run(string(entry.kind), func(t *testing.T) {
			action := entry.kind.For(message.Args{Nodes: nodeList{1}, OtherNodes: nodeList{2}, Text: "text"})
			steps := NewPlan(status, remedies.Goal{Actions: actions.List{action}}).Steps
			if len(steps) == 0 {
				t.Fatal("the plan is empty, want the step or the reason why it is withheld")
			}
			for _, step := range steps {
				if definitionOf(step.Action).beginsSeal() && !slices.Contains(step.Checks, actions.StartsSucceeded) {
					t.Errorf("step %d (%s) has the checks %q, want %s", step.Number, step.Action, step.Checks, actions.StartsSucceeded)
				}
			}
		})
	}
}

func TestPlan_SuggestsNewNodeOnlyIfLogsCanBeSealed(t *testing.T) {
	suggestsNode := regexp.MustCompile(`add a new node|replace the node|Add a log server`)
	for _, action := range []actions.Action{
		actions.ReplaceLostNode.For(message.Nodes(4)),
		actions.SetAsideCorruptData.For(message.Nodes(4)),
		{Kind: actions.EditConfiguration, Do: message.New("Add a log server."), AddsNodes: true},
	} {
		for name, test := range map[string]struct {
			fact given.Fact
			want bool
		}{"one member is down": {given.Down(4), true}, "a seal needs the members": {needsFourthMember, false}} {
			t.Run(string(action.Kind)+"/"+name, func(t *testing.T) {
				step := FirstStep(modelOf(t, test.fact, nil).status, action)
				if got := suggestsNode.MatchString(step.Do.String()); got != test.want {
					t.Errorf("the step says %q; it suggests a node: %t, want %t", step.Do, got, test.want)
				}
			})
		}
	}
}

// An export does not show whether the members of the open segments run.
func TestPlan_BeginsSealOnExportOnlyAfterCheck(t *testing.T) {
	m := modelOf(t, given.OnlyMetadata, nil)
	for _, entry := range catalog {
		checks := entry.checks(m, message.Nodes(1))
		if entry.beginsSeal() && !slices.Contains(checks, actions.NodesAreUp) {
			t.Errorf("action %s has the checks %q, want %s among them", entry.kind, checks, actions.NodesAreUp)
		}
	}
}
