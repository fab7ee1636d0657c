//go:build live && unix

package livecluster

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// A recipe is a shell block of docs/guides/kubernetes.md.
type recipe int

// The recipes, in the order of the guide.
const (
	captureInPod recipe = iota
	defineRestatectl
	saveLogs
	turnOffRollouts
	addStartScript
	keepStopped
	letStart
	moveDataAside
	replaceVolume
	reserveOldVolume
	returnStopped
	copyVolume
	setOldIDs
	nextGeneration
	stopAllPods
	startWithoutWorkers
	startWithWorkers
	removeStartScript
	turnOnRollouts
	askBeforeScaleDown
	replaceImage
	resumeUpgrade
	recordInHelm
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
