package health_test

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/remediation"
	"restate-lint/snapshots/cluster"
)

// ownWords find the nodes that answered a query: only they can say these things of themselves.
var ownWords = map[string]*regexp.Regexp{
	"seen-by-N*.json":          regexp.MustCompile(`"seen_by":"(N\d+)"`),
	"sql-partition_state.json": regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
	"sql-loglet_workers.json":  regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
	"sql-config.json":          regexp.MustCompile(`"plain_node_id":"(N\d+)"`),
}

// deadOnes finds whom the node that was asked takes for dead.
var deadOnes = regexp.MustCompile(`"seen_by":"(N\d+)","plain_node_id":"(N\d+)","gen_node_id":"[^"]*","state":"dead"`)

// What a node says of itself counts before what others remember of it: one that answered anything runs, and nobody is told to end or start it.
func TestNodesThatAnsweredAreNotDead(t *testing.T) {
	for _, s := range slices.Concat(samples(t, "captures"), samples(t, "gray"), samples(t, "trials"), samples(t, "network")) {
		t.Run(s.name, func(t *testing.T) {
			capture, c := captureOf(t, s.path), remediation.Diagnose(s.read(t, false))
			answered := make(map[string]bool)
			for name, words := range ownWords {
				files, err := fs.Glob(capture, path.Join("restatectl", name))
				if err != nil {
					t.Fatal(err)
				}
				for _, file := range files {
					content, err := fs.ReadFile(capture, file)
					if err != nil {
						t.Fatal(err)
					}
					if slices.ContainsFunc(deadOnes.FindAllStringSubmatch(string(content), -1), func(found []string) bool { return found[1] == found[2] }) {
						continue // it just started, or another node runs at its address
					}
					for _, found := range words.FindAllStringSubmatch(string(content), -1) {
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
					t.Errorf("%s answered, and is called dead: %s", node, c.Headline)
				}
				for _, step := range c.Steps {
					if named := regexp.MustCompile(fmt.Sprintf(`\b%s\b`, node)).MatchString(step.Do.String()); named && (strings.Contains(step.Do.String(), "hangs") || strings.HasPrefix(step.Do.String(), "Start ")) {
						t.Errorf("%s answered, and somebody is told: %s", node, step.Do)
					}
				}
			}
		})
	}
}
