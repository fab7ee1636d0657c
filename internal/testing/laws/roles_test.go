package laws_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/gates/removable"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// The law takes one full capture of each kind, and the roles in turn. An exhaustive sweep
// takes every role of every full capture. One node drops the role, or in every fourth capture all nodes.
func TestRemovable_RoleAgreesWithManifest(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	var lock sync.Mutex
	answers := make(map[health.Answer]int)
	compareAll := func(t *testing.T, captures []load.CaptureRef) {
		t.Parallel()
		isCompared := make(map[string]bool) // by kind
		for i, input := range captures {
			capture, err := read(input.Name, filesOf(t, input))
			if err != nil || capture.Live == nil || capture.Nodes == nil {
				continue
			}
			roles := cluster.Roles
			if !sweep.IsExhaustive() {
				kind := kindOf(check(capture))
				if isCompared[kind] {
					continue
				}
				isCompared[kind] = true
				roles = roles[len(isCompared)%len(roles):][:1]
			}
			for _, role := range roles {
				mayDrop := func(n *snapshots.Node) bool { return n.HasRole(role) && len(n.Roles) > 1 }
				ids := snapshots.NodeIDs(capture.Nodes.Registered(mayDrop))
				if len(ids) == 0 {
					continue
				}
				if i%4 != 0 {
					ids = ids[i%len(ids):][:1]
				}
				answer := compareWithManifest(t, capture, role, ids)
				lock.Lock()
				answers[answer]++
				lock.Unlock()
			}
		}
	}
	for _, set := range testcapture.RealSets(t) {
		t.Run(set.Name, func(t *testing.T) { compareAll(t, set.Sample(t)) })
	}
	t.Run("recordings", func(t *testing.T) { compareAll(t, recordedCaptures(t)) })
	t.Cleanup(func() { // which waits for the parallel subtests
		t.Logf("the answers: %v", answers)
		for _, answer := range []health.Answer{health.Yes, health.No, health.Undecided} {
			if want := sweep.Size(1, 5); answers[answer] < want {
				t.Errorf("the answer %s was compared %d times, want at least %d", answer, answers[answer], want)
			}
		}
	})
}

// compareWithManifest fails the test unless the two ways to ask whether the nodes ids may drop role
// get the same answer and the same sound steps. It returns the answer, or "" if both refuse the capture.
func compareWithManifest(t *testing.T, capture *evidence.Capture, role cluster.Role, ids []cluster.NodeID) health.Answer {
	t.Helper()
	question := fmt.Sprintf("%s: %v without %s", capture.Name, ids, role)
	byRole, err := removable.NewRoleReport("", capture, rules.All(), []cluster.Role{role}, lists.Map(ids, cluster.NodeID.String))
	byManifest, manifestErr := removable.NewScaleDownReport("", capture, manifestWithout(t, capture, role, ids), rules.All())
	if err != nil || manifestErr != nil {
		if err == nil || manifestErr == nil {
			t.Errorf("%s: the error is %v, but %v for a manifest", question, err, manifestErr)
		}
		return ""
	}
	answer, reason := byRole.Decide()
	if other, otherReason := byManifest.Decide(); answer != other {
		t.Errorf("%s: the answer is %s (%s), but %s (%s) for a manifest: %+v", question, answer, reason, other, otherReason, byManifest.Manifest)
		return answer
	}
	steps := byRole.RoleChange.Steps
	if diff := cmp.Diff(steps, byManifest.RoleChange.Steps); diff != "" {
		t.Errorf("%s: the steps differ (-role +manifest):\n%s", question, diff)
	}
	if !byRole.Status.Has(health.StartUnsafe) { // that plan only preserves data, whatever the question is
		for _, violation := range invariant.CheckSteps(byRole.Status, steps) {
			t.Errorf("%s: %s", question, violation)
		}
	}
	has := func(kind actions.Kind) bool {
		return slices.ContainsFunc(steps, func(step actions.Step) bool { return step.Action == kind })
	}
	if has(actions.StopNodes) || has(actions.RemoveNodes) {
		t.Errorf("%s: a step takes a node out of the cluster", question)
	}
	if drops := has(actions.DropRoles); drops != (answer == health.Yes) {
		t.Errorf("%s: the answer is %s, but whether a step drops the role is %t", question, answer, drops)
	}
	return answer
}

// manifestWithout returns a compose file that starts all nodes of capture with their roles, except
// that the nodes ids lack the given role. Its env_file may have the lists of addresses, which a manifest
// without that file would empty.
func manifestWithout(t *testing.T, capture *evidence.Capture, role cluster.Role, ids []cluster.NodeID) *evidence.Capture {
	t.Helper()
	compose := "services:\n"
	for _, node := range capture.Nodes.Registered(func(*snapshots.Node) bool { return true }) {
		var kept []string
		for _, own := range node.Roles {
			if own != role || !slices.Contains(ids, node.ID) {
				kept = append(kept, fmt.Sprintf("%q", own))
			}
		}
		compose += fmt.Sprintf("  %v: {image: restatedev/restate, env_file: /etc/restate.env, "+
			"environment: {RESTATE_NODE_NAME: %q, RESTATE_ROLES: '[%s]'}}\n",
			node.ID, string(node.Name), strings.Join(kept, ","))
	}
	manifest, err := load.ReadFS("compose", fstest.MapFS{"compose.yaml": {Data: []byte(compose)}}, "compose.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return manifest
}
