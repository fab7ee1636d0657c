package commands

import (
	"math"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/health"
	"restate-lint/analyze/whatif"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
)

func removableCommand() commandSpec {
	return commandSpec{name: "removable", statesRelease: true, argsUsage: "[NODE... | MANIFEST] CAPTURE", flags: answerFlags(allFlag()), run: runRemovable}
}

// splitNodesAndPaths splits the arguments of removable, of which there is at least one, into node
// selectors and the paths of the capture. The capture is the last argument, or the first if only
// that one exists. It extends over adjacent loose files, but not over directories, because a data
// directory is often named after its node.
func splitNodesAndPaths(arguments []string) (nodes, paths []string) {
	isFile := func(argument string) bool { return isPathArgument(argument) && !isDir(argument) }
	last := len(arguments) - 1
	if last > 0 && pathExists(arguments[0]) && !isPathArgument(arguments[last]) {
		end := 1
		for isFile(arguments[0]) && isFile(arguments[end]) {
			end++
		}
		return arguments[end:], arguments[:end]
	}
	start := last
	for start > 0 && isFile(arguments[last]) && isFile(arguments[start-1]) {
		start--
	}
	return arguments[:start], arguments[start:]
}

func runRemovable(c *invocation) error {
	arguments, err := c.captureArguments(math.MaxInt)
	if err != nil {
		return err
	}
	last := len(arguments) - 1
	_, err = cluster.ParseNodeID(arguments[last])
	onlyNodes := err == nil || last == 0 && !strings.ContainsAny(arguments[0], `-/\.`)
	if onlyNodes && !slices.ContainsFunc(arguments, pathExists) {
		return usageErrorf("missing CAPTURE argument. To capture the cluster now: %s capture | sh | %[1]s removable %s -", Name,
			strings.Join(arguments, " "))
	}
	if i := slices.IndexFunc(arguments, isManifestPath); i >= 0 && last > 0 {
		return runScaleDown(c, arguments[i], slices.Concat(arguments[:i], arguments[i+1:]))
	}
	nodes, paths := splitNodesAndPaths(arguments)
	selectors, err := parseNodeSelectors("NODE", nodes)
	if err != nil {
		return err
	}
	s, err := c.loadCapture("one capture", paths...)
	if err != nil {
		return err
	}
	answer, err := whatif.NewRemovalReport(Version, s, selectors)
	if err != nil {
		return analysisError(s, "", err)
	}
	return c.writeRemovalReport(s, answer, len(selectors) > 0)
}

// isManifestPath reports whether an argument names a compose file or a Kubernetes manifest.
// No capture is a YAML file.
func isManifestPath(argument string) bool {
	extension := strings.ToLower(filepath.Ext(argument))
	return (extension == ".yaml" || extension == ".yml") && !isDir(argument)
}

// runScaleDown implements removable for the nodes that a manifest no longer starts. others are the
// remaining arguments.
func runScaleDown(c *invocation, manifestPath string, others []string) error {
	nodes, paths := splitNodesAndPaths(others)
	if len(nodes) > 0 || slices.ContainsFunc(paths, isManifestPath) {
		return usageErrorf("removable takes either nodes or one manifest, and then one capture")
	}
	manifest, err := c.loadCapture("one manifest", manifestPath)
	if err != nil {
		return err
	}
	if len(manifest.Configs) == 0 && slices.ContainsFunc(manifest.DeploymentFiles, serverconfig.IsChartValues) {
		return &inputError{noServerFailure(manifest)}
	}
	s, err := c.loadCapture("one capture", paths...)
	if err != nil {
		return err
	}
	answer, err := whatif.NewScaleDownReport(Version, s, manifest)
	if err != nil {
		return analysisError(s, "", err)
	}
	return c.writeRemovalReport(s, answer, true)
}

// writeRemovalReport writes the report on the capture s, and sets the exit code. Unless the nodes
// are named, those that are still needed are not a failure.
func (c *invocation) writeRemovalReport(s *evidence.Capture, answer *whatif.RemovalReport, named bool) error {
	printable := whatif.PrintableRemoval(answer, !named)
	input := analyze.WhyClusterUnchecked(s.Snapshot).Outcome()
	if named {
		decision, reason := answer.Decide()
		return c.writeDecision(printable, input,
			failIf(decision == health.No, strings.TrimSuffix(reason, ".")),
			inconclusiveIf(decision == health.Undecided))
	}
	isTooEarly := func(n whatif.NodeRemoval) bool { return n.Verdict == whatif.RemovedTooEarly }
	return c.writeDecision(printable, input,
		failIf(answer.Status.Service == health.Outage, "the cluster has an outage"),
		failIf(slices.ContainsFunc(answer.Nodes, isTooEarly), "a node was removed too early"),
		inconclusiveIf(answer.Status.Inconclusive))
}
