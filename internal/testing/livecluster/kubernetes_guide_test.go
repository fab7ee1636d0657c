//go:build live && unix

package livecluster

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// A recipe is a shell block of docs/guides/kubernetes.md.
type recipe int

// The recipes, in the order of the guide.
const (
	captureInPod recipe = iota
	installPodTools
	defineSetFunctions
	definePodFunctions
	saveLogs
	turnOffRollouts
	addStartScript
	keepStopped
	letStart
	addSetting
	restartByHand
	moveDataAside
	replaceVolume
	reserveOldVolume
	returnStopped
	copyVolume
	setOldIDs
	nextGeneration
	stopAllPods
	startWithoutWorkers
	checkRoles
	startWithWorkers
	removeStartScript
	restartOutdated
	turnOnRollouts
	askBeforeScaleDown
	scaleDown
	holdRollout
	checkHold
	replacePods
	recipeCount
)

var shellBlockPattern = regexp.MustCompile("(?s)```shell\n(.*?)```")

// readRecipes returns the commands of each recipe. It fails if the guide has a block that no scenario
// knows.
func readRecipes(t testing.TB) (commands []string) {
	t.Helper()
	guide, err := os.ReadFile("../../../docs/guides/kubernetes.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range shellBlockPattern.FindAllStringSubmatch(string(guide), -1) {
		commands = append(commands, strings.TrimSpace(match[1]))
	}
	if len(commands) != int(recipeCount) {
		t.Fatalf("the guide has %d shell blocks, want one for each of the %d recipes", len(commands), recipeCount)
	}
	return commands
}

func TestRecipes_MatchGuide(t *testing.T) { readRecipes(t) }

// Without its variables, each of these recipes would release the pods that are kept stopped. Shell
// functions that print their arguments stand in for the cluster.
func TestKubernetesGuide_StopsOnUnsetVariable(t *testing.T) {
	const functions = `kubectl() { echo "$@"; }; set_variable() { echo "$@"; }; ` +
		`has_variable() { true; }; rollouts_are_off() { true; }; `
	for name, test := range map[string]struct {
		recipe    recipe
		variables []string
		unset     string
	}{
		"stop without a pod":         {keepStopped, []string{}, "POD"},
		"start without a pod":        {letStart, []string{}, "POD"},
		"cold start without a pod":   {startWithoutWorkers, []string{"IDS=restate-1:2"}, "POD"},
		"cold start without the ids": {startWithoutWorkers, []string{"POD=restate-0"}, "IDS"},
	} {
		t.Run(name, func(t *testing.T) {
			shell := exec.Command("sh", "-c", functions+readRecipes(t)[test.recipe])
			shell.Env = test.variables
			output, _ := shell.CombinedOutput()
			if !strings.Contains(string(output), test.unset+": parameter") {
				t.Errorf("the recipe prints %q, want an error about %s", output, test.unset)
			}
			if strings.Contains(string(output), "KEEP_STOPPED") {
				t.Errorf("the recipe runs %q, want KEEP_STOPPED left as it is", output)
			}
		})
	}
}

// Each row makes one assumption of a recipe false, as Restate's operator or a deployment can. The
// recipe must then fail before it deletes or adds a pod. No server runs, because the image does not exist.
func TestKubernetesGuide_StopsOnFalseAssumption(t *testing.T) {
	skipWithoutKubernetes(t)
	t.Parallel()
	const (
		patch         = "kubectl patch statefulset restate --patch "
		undoScript    = patch + `'spec: {template: {spec: {containers: [{name: restate, command: [restate-server]}]}}}'`
		undoVariables = "kubectl set env statefulset/restate KEEP_STOPPED- OLD_IDS- RESTATE_ROLES-"
		undoOnDelete  = patch + `'spec: {updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 5}}}'`
		noPods        = "kubectl scale statefulset restate --replicas 0; kubectl wait pod restate-0 --for delete"
	)
	for _, test := range []struct {
		name   string
		recipe recipe
		// undo runs before the recipe, and again whenever the recipe sleeps.
		undo, want string
	}{
		{"stop without the script", keepStopped, undoScript, "the start script is gone"},
		{"stop without the variable", keepStopped, undoVariables, "KEEP_STOPPED is not"},
		{"stop with rollouts", keepStopped, undoOnDelete, "is not 'OnDelete'"},
		{"new volume without the variable", replaceVolume, undoVariables, "is not in KEEP_STOPPED"},
		{"return without the script", returnStopped, undoScript, "the start script is gone"},
		{"return without the replicas", returnStopped, noPods, ".spec.replicas is not"},
		{"cold start without the roles", startWithoutWorkers, undoVariables, "RESTATE_ROLES is not"},
		{"cold start without pods", stopAllPods, noPods, "found no pods"},
		{"logs without pods", saveLogs, noPods, "found no pods"},
		{"rollouts without pods", turnOnRollouts, noPods, "found no pods"},
		{"rollouts with an outdated pod", turnOnRollouts, "true", "not restarted yet: restate-0"},
		{"deployment has changed the hold", checkHold, undoOnDelete, "removed the hold"},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newStatefulSet(t, installation{helm: "helm4", shell: "zsh", replicas: 1, isLikeOperator: true})
			defer s.uninstall()
			s.deploy("no-such-tag")
			s.awaitPods(1)
			s.follow(turnOffRollouts)
			s.follow(addStartScript)
			s.must(test.undo)
			before := s.get("pods").Get("items.#.metadata.uid").String()

			// As in a terminal, the shell goes on after a command that fails.
			_, err := s.run("set +e\nsleep() { "+test.undo+"; true; }\n"+s.recipes[test.recipe],
				"POD=restate-0", "PODS=restate-0", "REPLICAS=1")
			if err == nil {
				t.Fatal("the recipe succeeded, want a failure")
			}
			if !regexp.MustCompile("STOP: .*" + regexp.QuoteMeta(test.want)).MatchString(err.Error()) {
				t.Errorf("the recipe failed with %v, want the reason %q", err, test.want)
			}
			if after := s.get("pods").Get("items.#.metadata.uid").String(); after != before {
				t.Errorf("the pods are %s, want %s as before", after, before)
			}
		})
	}
}

// A finalizer stands in for a server that is slow to stop. It is released only when the function
// sleeps, so the old pod remains if the function does not wait.
func TestKubernetesGuide_DeleteAllPodsAwaitsOldPods(t *testing.T) {
	skipWithoutKubernetes(t)
	t.Parallel()
	const (
		hold    = `kubectl patch pod restate-1 --patch 'metadata: {finalizers: [example.com/hold]}'`
		release = `kubectl patch pod restate-1 --patch 'metadata: {finalizers: null}' || true`
	)
	for _, shell := range []string{"sh", "zsh"} {
		t.Run(shell, func(t *testing.T) {
			s := newStatefulSet(t, installation{helm: "helm4", shell: shell, replicas: 2})
			defer s.uninstall()
			s.deploy("no-such-tag")
			s.awaitPods(2)
			s.must(hold)
			defer s.must(release)
			oldPods := s.get("pods").Get("items.#.metadata.uid").Array()

			s.must("sleep() { " + release + "; }\ndelete_all_pods")
			remaining := s.get("pods").Get("items.#.metadata.uid").String()
			for _, uid := range oldPods {
				if strings.Contains(remaining, uid.String()) {
					t.Errorf("the old pod %s still exists, want it gone", uid)
				}
			}
		})
	}
}
