package health_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze/health"
	"restate-lint/analyze/remediation"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/wording"
)

// All that is said about each capture, and what would be said if one more node died. -update writes it anew.
func TestWordsForRealClusters(t *testing.T) {
	for golden, patterns := range map[string][]string{
		"captures": {"../../snapshots/testdata/captures", "../../snapshots/testdata/series/*.txtar", "testdata/captures/*.txtar"},
		"gray":     {"testdata/gray/*.txtar"},
		"trials":   {"testdata/trials/*.txtar"},
		"network":  {"testdata/network/*.txtar"},
	} {
		var text strings.Builder
		written, whole := make(map[string][]said), make(map[string]string)
		for _, s := range everySnapshot(t, patterns...) {
			all := everythingSaid(s)
			if slices.Equal(all, written[flat(string(s.Name))]) { // some captures are there as a folder and as an archive
				continue
			}
			written[flat(string(s.Name))] = all
			fmt.Fprintf(&text, "== %s\n", s.Name)
			for _, said := range all {
				if said.without != "" {
					fmt.Fprintf(&text, "-- without %s\n", said.without)
				}
				text.WriteString(shortened(said.text, whole))
			}
		}
		goldie.New(t, goldie.WithFixtureDir("testdata/golden"), goldie.WithNameSuffix(".txt"), goldie.WithDiffEngine(goldie.ClassicDiff)).Assert(t, golden, []byte(text.String()))
	}
}

// everySnapshot reads what is below some folders and in some archives.
func everySnapshot(t *testing.T, patterns ...string) (list []*snapshots.Snapshot) {
	t.Helper()
	for _, pattern := range patterns {
		folder, packed := pattern, strings.HasSuffix(pattern, ".txtar")
		if packed {
			folder = t.TempDir()
			unpack(t, pattern, folder)
		}
		found, err := load.Find(folder + "/...")
		if err != nil {
			t.Fatal(err)
		}
		for _, capture := range found {
			s, err := capture.Read()
			if err != nil {
				t.Fatal(err)
			}
			list = append(list, s)
		}
	}
	slices.SortStableFunc(list, func(a, b *snapshots.Snapshot) int { return strings.Compare(flat(string(a.Name)), flat(string(b.Name))) })
	return list
}

func unpack(t *testing.T, pattern, folder string) {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		to := filepath.Join(folder, strings.TrimSuffix(filepath.Base(path), ".txtar"))
		if _, err := os.Stat(to); err == nil { // another folder has one of that name
			to += "-" + filepath.Base(filepath.Dir(path))
		}
		if err := os.CopyFS(to, files); err != nil {
			t.Fatal(err)
		}
	}
}

// flat is the name of a capture. It is the same whether that is a folder of a series, or an archive.
func flat(name string) string { return strings.ReplaceAll(name, "/", "-") }

// Said is a condition in words. Each step begins with a dash.
type said struct{ without, text string }

// everythingSaid has the condition of a cluster, and each one that the death of another node would bring. Deaths that are alike share one: the dead
// node is {}, and all that live are {others}.
func everythingSaid(s *snapshots.Snapshot) []said {
	now := remediation.Diagnose(s)
	all, living := []said{{"", words(now)}}, s.EffectiveMetadata().Nodes.Registered(func(n *snapshots.Node) bool { return !now.IsUnresponsive(n.ID) })
	for _, dead := range living {
		then := said{dead.ID.String(), words(remediation.Diagnose(s, dead.ID))}
		var others []string
		for _, node := range living {
			then.text = strings.ReplaceAll(then.text, " ("+string(node.Name)+")", "")
			if node != dead {
				others = append(others, node.ID.String())
			}
		}
		then.text = regexp.MustCompile(then.without+`\b`).ReplaceAllString(then.text, "{}")
		if len(others) > 0 {
			then.text = regexp.MustCompile(strings.Join(others, "(, | or )")+`\b`).ReplaceAllString(then.text, "{others}")
		}
		if i := slices.IndexFunc(all, func(other said) bool { return other.text == then.text }); i > 0 {
			all[i].without += " or " + then.without
		} else {
			all = append(all, then)
		}
	}
	return all
}

// shortened has only the first words of steps that are there in full already, with a mark where there is a danger.
func shortened(text string, whole map[string]string) string {
	parts := strings.Split(text, "\n- ")
	lines, known := parts[:1:1], []string(nil)
	flush := func() {
		if len(known) > 0 {
			lines = append(lines, "- "+strings.Join(known, ", "))
		}
		known = nil
	}
	for _, step := range parts[1:] {
		words := strings.Fields(step)
		brief := strings.Join(words[:min(len(words), 3)], " ")
		if strings.Contains(step, "\n  ! ") {
			brief += " !"
		}
		if whole[brief] == step {
			known = append(known, brief)
			continue
		}
		flush()
		whole[brief] = cmp.Or(whole[brief], step)
		lines = append(lines, "- "+step)
	}
	flush()
	return strings.Join(lines, "\n") + "\n"
}

func words(c *remediation.Diagnosis) string {
	text := state(c)
	for _, step := range c.Steps {
		text += "\n- " + strings.Join(remediation.FormatSteps([]remediation.Step{step}, ""), "\n  ")
	}
	return text
}

func state(c *remediation.Diagnosis) string {
	witness := string(c.Basis)
	if c.Observer != 0 {
		witness += " " + c.Observer.String()
	}
	nodes := "silent " + cmp.Or(wording.Joined(c.Unresponsive, ","), "nobody")
	for _, weak := range c.Impaired {
		nodes += fmt.Sprintf(", %s %s", weak.Node, weak.Fault)
	}
	data := "data " + string(c.Data)
	for i, partitions := range [][]cluster.PartitionID{c.SnapshotCoverage.Missing, c.SnapshotCoverage.Unknown} {
		if len(partitions) > 0 {
			data += fmt.Sprintf(", snapshots %s %s", []string{"missing", "unknown"}[i], strings.Join(cluster.Ranges(partitions), ","))
		}
	}
	return fmt.Sprintf("%s, %s: %s\n%s: %s; metadata %s, %d of %d alive; logs%s; partitions%s", c.Service, data, c.Headline.String(),
		witness, nodes, c.Metadata.State, c.Metadata.Alive, c.Metadata.Members, group(c.Logs), group(c.Partitions))
}

func group[ID ~uint32](g health.Group[ID]) (text string) {
	for _, part := range []struct {
		state health.State
		ids   []ID
	}{{health.Stopped, g.Stopped}, {health.NoRedundancy, g.NoRedundancy}, {health.Undecided, g.Undecided}} {
		if len(part.ids) > 0 {
			text += fmt.Sprintf(" %s %s", part.state, strings.Join(cluster.Ranges(part.ids), ","))
		}
	}
	return cmp.Or(text, " work") + fmt.Sprintf(" of %d", g.Total)
}
