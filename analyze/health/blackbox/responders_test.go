package blackbox_test

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/facts"
	"restate-lint/snapshots/cluster"
)

// responderPatterns match, for each file pattern, the ids of nodes that responded to a query. Only
// the node itself can produce these rows.
var responderPatterns = map[string]*regexp.Regexp{
	"seen-by-N*.json":          regexp.MustCompile(`"seen_by":"(N\d+)"`),
	"sql-partition_state.json": regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
	"sql-loglet_workers.json":  regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
	"sql-config.json":          regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
}

// deadVerdictPattern matches an observer and a node that the observer considers dead.
var deadVerdictPattern = regexp.MustCompile(`"seen_by":"(N\d+)","plain_node_id":"(N\d+)","gen_node_id":"[^"]*","state":"dead"`)

// killOrStartActions must never apply to a node that is known to be running.
var killOrStartActions = []actions.Kind{
	actions.KillHungProcess, actions.StartNodes, actions.StartAnyNode, actions.StartIfExited,
}

// A node's own response takes precedence over the verdicts of its peers: the node is running, and
// no step kills or starts it.
func TestAssess_RespondingNodesAreNotDead(t *testing.T) {
	samples := slices.Concat(loadSamples(t, "captures"), loadSamples(t, "gray"), loadSamples(t, "trials"), loadSamples(t, "network"))
	for _, s := range samples {
		t.Run(s.name, func(t *testing.T) {
			capture, c := archiveFS(t, s.path), health.Assess(s.read(t, false))
			answered := make(map[string]bool)
			for name, pattern := range responderPatterns {
				files, err := fs.Glob(capture, path.Join("restatectl", name))
				if err != nil {
					t.Fatal(err)
				}
				for _, file := range files {
					content, err := fs.ReadFile(capture, file)
					if err != nil {
						t.Fatal(err)
					}
					if slices.ContainsFunc(deadVerdictPattern.FindAllStringSubmatch(string(content), -1),
						func(found []string) bool { return found[1] == found[2] }) {
						continue // the node just started, or another node runs at its address
					}
					for _, found := range pattern.FindAllStringSubmatch(string(content), -1) {
						answered[found[1]] = true
					}
				}
			}
			for node := range answered {
				id, err := cluster.ParseNodeID(node)
				if err != nil {
					t.Fatal(err)
				}
				if c.IsUnresponsive(id) {
					t.Errorf("%s responded, but is reported as dead: %s", node, facts.ConditionTexts(c))
				}
				for _, step := range planner.Steps(c) {
					if slices.Contains(killOrStartActions, step.Action) &&
						slices.Contains(slices.Concat(step.Args.Nodes, step.Args.OtherNodes), id) {
						t.Errorf("%s responded, but a step is: %s", node, step.Do)
					}
				}
			}
		})
	}
}
