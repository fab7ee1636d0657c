package blackbox_test

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/analyze/repair/planner"
	"restate-lint/internal/testing/facts"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testoutput"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

// The goldens hold the status and the steps for each capture, as captured and after the failure of
// each single node: as facts, or for a few captures as sentences. Run with -update to rewrite them.
func TestDiagnosis_Golden(t *testing.T) {
	printed := make(map[string]bool)
	for golden, patterns := range map[string][]string{
		"captures": {testpath.Captures("exports"), testpath.Captures("series/*.txtar"), testpath.Captures("health/captures/*.txtar")},
		"gray":     {testpath.Captures("health/gray/*.txtar")},
		"trials":   {testpath.Captures("health/trials/*.txtar")},
		"network":  {testpath.Captures("health/network/*.txtar")},
		"progress": {testpath.Captures("health/progress/*.txtar")},
	} {
		var text strings.Builder
		written := make(map[string][]renderedDiagnosis)
		for _, s := range testcapture.FindAll(t, patterns...) {
			all := renderAllFailures(s, func(d *health.Status) string {
				prose := renderDiagnosis(d)
				for line := range strings.SplitSeq(prose, "\n") {
					printed[line] = true
				}
				if facts.KeepsProse(string(s.Name)) {
					return prose
				}
				return strings.TrimSuffix(renderStatus(d, "")+"\n- "+facts.OfSteps(planner.Steps(d)), "\n- ")
			})
			// some captures exist as both a directory and an archive
			if slices.Equal(all, written[testcapture.FlatName(string(s.Name))]) {
				continue
			}
			written[testcapture.FlatName(string(s.Name))] = all
			fmt.Fprintf(&text, "== %s\n", s.Name)
			for _, rendered := range all {
				if rendered.without != "" {
					fmt.Fprintf(&text, "-- without %s\n", rendered.without)
				}
				text.WriteString(rendered.text + "\n")
			}
		}
		testoutput.AssertGolden(t, golden+".txt", []byte(text.String()))
	}
	checkNeverPatternsCanMatch(t, strings.Join(slices.Sorted(maps.Keys(printed)), "\n"))
}

// A renderedDiagnosis is the text of a diagnosis after the failure of the node named in without, or
// as captured if without is empty. Each step begins with a dash.
type renderedDiagnosis struct{ without, text string }

// renderAllFailures renders the diagnosis of a cluster as captured, and after the failure of each
// responsive node. Failures with the same result share one entry, in which {} stands for the failed
// node and {others} for the remaining ones.
func renderAllFailures(s *evidence.Capture, render func(*health.Status) string) []renderedDiagnosis {
	current := health.Assess(s)
	all, living := []renderedDiagnosis{{"", render(current)}}, s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool {
		return !current.IsUnresponsive(n.ID)
	})
	for _, dead := range living {
		afterFailure := renderedDiagnosis{dead.ID.String(), render(health.Assess(s, dead.ID))}
		var others []string
		for _, node := range living {
			afterFailure.text = strings.ReplaceAll(afterFailure.text, node.String(), node.ID.String())
			if node != dead {
				others = append(others, node.ID.String())
			}
		}
		afterFailure.text = regexp.MustCompile(afterFailure.without+`\b`).ReplaceAllString(afterFailure.text, "{}")
		if len(others) > 0 {
			afterFailure.text = regexp.MustCompile(strings.Join(others, "(, | or | )")+`\b`).ReplaceAllString(afterFailure.text, "{others}")
		}
		if i := slices.IndexFunc(all, func(other renderedDiagnosis) bool { return other.text == afterFailure.text }); i > 0 {
			all[i].without += " or " + afterFailure.without
		} else {
			all = append(all, afterFailure)
		}
	}
	return all
}

func renderDiagnosis(c *health.Status) string {
	text := renderStatus(c, facts.ConditionTexts(c)+"\n")
	for _, step := range planner.Steps(c) {
		// The address would tell otherwise equal plans apart.
		step.Preconditions = lists.Filter(step.Preconditions, func(i actions.Instruction) bool { return !i.IsSetup })
		text += "\n- " + strings.Join(actions.FormatSteps([]actions.Step{step}, ""), "\n  ")
	}
	return text
}

func renderStatus(c *health.Status, headline string) string {
	observer := string(c.Basis)
	if c.Observer != 0 {
		observer += " " + c.Observer.String()
	}
	nodes := "unresponsive " + cmp.Or(wording.Join(c.Unresponsive, ","), "none")
	for _, id := range c.Impaired {
		for _, kind := range c.ImpairmentsOf(id) {
			nodes += fmt.Sprintf(", %s %s", id, kind)
		}
	}
	data := "data " + string(c.Data)
	for i, partitions := range [][]cluster.PartitionID{c.SnapshotCoverage.Missing, c.SnapshotCoverage.Unknown} {
		if len(partitions) > 0 {
			data += fmt.Sprintf(", snapshots %s %s", []string{"missing", "unknown"}[i], strings.Join(wording.FormatRanges(partitions), ","))
		}
	}
	return fmt.Sprintf("%s, %s: %s%s: %s; metadata %s, %d of %d alive; logs%s; partitions%s", c.Service, data, headline,
		observer, nodes, c.Metadata.State, c.Metadata.Alive, c.Metadata.Members, renderGroup(c.Logs), renderGroup(c.Partitions))
}

func renderGroup[ID ~uint32](g health.Group[ID]) (text string) {
	for _, part := range []struct {
		state health.State
		ids   []ID
	}{{health.Unavailable, g.Unavailable}, {health.NoRedundancy, g.NoRedundancy}, {health.Unknown, g.Unknown}} {
		if len(part.ids) > 0 {
			text += fmt.Sprintf(" %s %s", part.state, strings.Join(wording.FormatRanges(part.ids), ","))
		}
	}
	return cmp.Or(text, " work") + fmt.Sprintf(" of %d", g.Total)
}
