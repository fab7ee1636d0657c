package diagnosis_test

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/actions"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health/sim"
	"restate-lint/internal/testing/invariant"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
)

// reversed maps the node ids 1 to 9 to 9 to 1. It is its own inverse, and keeps the width of ids,
// so that tables stay aligned.
func reversed(id cluster.NodeID) cluster.NodeID {
	if id < 1 || id > 9 {
		return id
	}
	return 10 - id
}

// nodeIDContexts match the text that holds node ids. Every number in a match's first group is one.
var nodeIDContexts = []*regexp.Regexp{
	regexp.MustCompile(`\bN(\d+)\b`),
	regexp.MustCompile(`"force-node-id", ?"value": ?"(\d+)`),
	regexp.MustCompile(`"(?:nodeset|replica_set)\\?": ?\[([\d,\s]*)\]`),
	regexp.MustCompile(`"(?:current_generation|node_id|sequencer)\\?": ?\[\s*(\d+)`),
	regexp.MustCompile(`\[\s*(\d+),\s*(?:\{\s*"Node"|"Tombstone")`),
	regexp.MustCompile(`"name_lookup": ?\{([^}]*)\}`),
}

// bareNumber matches a number that is not part of a name.
var bareNumber = regexp.MustCompile(`"[^"]*"|\d+`)

// reverseNodeIDs applies reversed to all node ids in the text or the name of a captured file.
func reverseNodeIDs(text string) string {
	for i, context := range nodeIDContexts {
		if i > 1 && !strings.Contains(text[:min(len(text), 200)], `"version"`) {
			break // the other contexts belong to the documents of the metadata store
		}
		text = context.ReplaceAllStringFunc(text, func(match string) string {
			at := context.FindStringSubmatchIndex(match)
			return match[:at[2]] + bareNumber.ReplaceAllStringFunc(match[at[2]:at[3]], func(number string) string {
				id, err := strconv.ParseUint(number, 10, 32)
				if err != nil {
					return number
				}
				return strconv.Itoa(int(reversed(cluster.NodeID(id))))
			}) + match[at[3]:]
		})
	}
	return text
}

// conclusions lists what a result states about the cluster, with rename applied to all node ids.
// Findings are sorted, and steps keep their order.
func conclusions(r *diagnosis.Result, rename func(cluster.NodeID) cluster.NodeID) []string {
	nodes := func(ids ...cluster.NodeID) (renamed []cluster.NodeID) {
		for _, id := range ids {
			renamed = append(renamed, rename(id))
		}
		slices.Sort(renamed)
		return renamed
	}
	h := r.Health
	lines := []string{
		fmt.Sprint("status ", h.Service, " ", h.Data, " ", h.Basis, h.Metadata, h.Logs, h.Partitions, h.SnapshotCoverage),
		fmt.Sprint("unresponsive ", nodes(h.Unresponsive...), " critical ", nodes(h.CriticalNodes()...), " observer ", nodes(h.Observer)),
	}
	for _, node := range h.Evidence().NodeStates {
		d := r.MayStop(new(sim.Budget), node.ID)
		lines = append(lines, fmt.Sprint("without ", nodes(node.ID), d.Answer, " ", d.Obstacle, " ", h.FaultTolerance, " ",
			d.Loss.Metadata, d.Loss.Logs, d.Loss.Partitions, d.Loss.Uncertain))
	}
	for _, impaired := range h.Impaired {
		lines = append(lines, fmt.Sprint("impaired ", nodes(impaired), " ", h.ImpairmentsOf(impaired)))
	}
	for _, f := range r.Findings {
		subject := f.Subject
		// a finding about several nodes is filed under the lowest id
		if subject.Node != nil && f.Rule != "duplicate-address" {
			subject.Node = new(rename(*subject.Node))
		} else {
			subject.Node = nil
		}
		lines = append(lines, fmt.Sprint("finding ", f.Severity, " ", f.Rule, " ", subject.Key()))
	}
	slices.Sort(lines)
	for _, step := range r.Steps {
		args := step.Args
		// the command takes one of several equal nodes
		if step.Action == actions.RecreateLostNode {
			args.Nodes = nil
		}
		lines = append(lines, fmt.Sprint("step ", step.Action, " ", nodes(args.Nodes...), nodes(args.OtherNodes...),
			args.Logs, args.Partitions))
	}
	return lines
}

// usesOrderAsAge reports whether a result rests on the fact that Restate assigns ids in ascending
// order: of two nodes at one address the newer one is the renamed server, and only a node that
// joined after a removed one can have its volume.
func usesOrderAsAge(r *diagnosis.Result) bool {
	return slices.ContainsFunc(slices.Concat(r.Steps, r.LaterSteps), func(step actions.Step) bool {
		return step.Action == actions.RestoreNodeName || step.Action == actions.RemoveLeftoverNode ||
			step.Action == actions.ReplaceRetainedVolume
	})
}

// Reversing the order of the node ids changes nothing but the ids, so no tie is broken by them.
func TestCheck_RenumberingChangesOnlyIDs(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	operations := testcapture.ExtractAsTxtar(t, testpath.Captures("maintenance/captures.tar.zst"))
	for _, path := range sweep.Every(4, append(globCaptures(t, "health/*/*.txtar"), operations...)) {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		original := invariant.Check(t, testcapture.ReadArchive(t, "original", archive), rules.All(), analyze.Options{})
		for i, file := range archive.Files {
			archive.Files[i] = txtar.File{Name: reverseNodeIDs(file.Name), Data: []byte(reverseNodeIDs(string(file.Data)))}
		}
		renumbered := invariant.Check(t, testcapture.ReadArchive(t, "renumbered", archive), rules.All(), analyze.Options{})
		if usesOrderAsAge(original) || usesOrderAsAge(renumbered) {
			continue
		}
		want := conclusions(original, reversed)
		got := conclusions(renumbered, func(id cluster.NodeID) cluster.NodeID { return id })
		if !slices.Equal(want, got) {
			t.Errorf("%s: the conclusions differ (-original, with the new ids +renumbered):\n%s", path, cmp.Diff(want, got))
		}
	}
}
