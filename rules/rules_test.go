package rules_test

import (
	"bytes"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/sebdah/goldie/v2"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/internal/wording"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/gather"
)

// A testCase is a small capture with the expected result of one rule. It is stored as a txtar
// archive in testdata/<rule id>, whose comment describes the scenario. These files in the archive
// are special:
//
//   - want: the rule's outcome, or one line "severity fingerprint" per finding, followed by the
//     ranges that it affects in parentheses.
//   - target: the release of a planned upgrade.
//   - options: option values for the rule, such as "max-segments: 4".
//   - says: lines that the findings must contain, or must not contain if prefixed with "not ".
//
// All other files form the capture. A name with a suffix such as " + 8 MiB" pads the file by that
// size. A name with the suffix " + raft" describes the data directory of a metadata server; see
// raftDirectory.
type testCase struct {
	rule, name     string
	comment        string
	target         cluster.Release
	options        map[string]int64
	files          fstest.MapFS
	want, wantText []string
	outcome        *caseOutcome // shared by all copies of the case; see run
}

// A caseOutcome holds the results of runRule for a test case.
type caseOutcome struct {
	result  *diagnosis.Result
	summary []string
}

// run returns the results of runRule for the case. Only the first call runs the rule.
func (c testCase) run(t *testing.T) (*diagnosis.Result, []string) {
	t.Helper()
	if c.outcome.result == nil {
		c.outcome.result, c.outcome.summary = runRule(t, rules.Find(c.rule), c.files, c.target, c.options)
	}
	return c.outcome.result, c.outcome.summary
}

// allCases caches the result of parseCases.
var allCases []testCase

// loadCases returns the test cases of all rules. The caller must not modify their files.
func loadCases(t *testing.T) []testCase {
	t.Helper()
	if allCases == nil {
		allCases = parseCases(t)
	}
	return allCases
}

func parseCases(t *testing.T) []testCase {
	t.Helper()
	paths, err := filepath.Glob("testdata/*/*.txtar")
	if err != nil {
		t.Fatal(err)
	}
	var cases []testCase
	for _, path := range paths {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		archive := txtar.Parse(data)
		c := testCase{
			rule:    filepath.Base(filepath.Dir(path)),
			name:    strings.TrimSuffix(filepath.Base(path), ".txtar"),
			comment: strings.TrimSpace(string(archive.Comment)),
			files:   fstest.MapFS{},
			outcome: new(caseOutcome),
		}
		for _, file := range archive.Files {
			lines := strings.Split(strings.TrimSpace(string(file.Data)), "\n")
			switch file.Name {
			case "want":
				c.want = lines
				continue
			case "says":
				c.wantText = lines
				continue
			case "options":
				c.options = make(map[string]int64)
				for _, line := range lines {
					name, value, _ := strings.Cut(line, ": ")
					if c.options[name], err = strconv.ParseInt(value, 10, 64); err != nil {
						t.Fatal(err)
					}
				}
				continue
			case "target":
				if c.target, err = cluster.ParseRelease(lines[0]); err != nil {
					t.Fatal(err)
				}
				continue
			}
			name, padding, _ := strings.Cut(file.Name, " + ")
			if padding == "raft" {
				maps.Copy(c.files, raftDirectory(t, name, lines))
				continue
			}
			c.files[name] = &fstest.MapFile{Data: append(file.Data, paddingOf(t, padding)...)}
		}
		cases = append(cases, c)
	}
	return cases
}

// raftDirectory builds the data directory of a metadata server from a textual description.
//
// The first line has the node, its commit index and the voters: "N1 commit 3 of 1 2 3". The Raft
// snapshot is always at entry 1 of term 1, with version 1 of nodes_config. Each further line is a
// log entry with its term and an optional write, such as "2 bifrost_config v3". The line "cut 5"
// truncates the write-ahead log by 5 bytes. A last line "cluster x" changes the cluster name from
// the default "c".
func raftDirectory(t *testing.T, dir string, lines []string) fstest.MapFS {
	t.Helper()
	cluster := "c"
	if name, ok := strings.CutPrefix(lines[len(lines)-1], "cluster "); ok {
		cluster, lines = name, lines[:len(lines)-1]
	}
	value := func(version uint64) []byte {
		return fmt.Appendf(nil, "\x05{\"version\":%d,\"cluster_name\":%q,\"nodes\":[],\"name_lookup\":{}}", version, cluster)
	}
	var node, commit uint64
	head, list, _ := strings.Cut(lines[0], " of ")
	if _, err := fmt.Sscanf(head, "N%d commit %d", &node, &commit); err != nil {
		t.Fatal(lines[0], err)
	}
	var voters []uint64
	for _, voter := range strings.Fields(list) {
		n, err := strconv.ParseUint(voter, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		voters = append(voters, n)
	}
	server := new(testrocksdb.MetadataServer).Bootstrap(node, 1, 1, commit, voters...)
	server.SetSnapshot(1, 1, "nodes_config", 1, value(1))
	for _, line := range lines[1:] {
		var term, version uint64
		var key string
		if _, err := fmt.Sscanf(line, "cut %d", &server.TruncateBytes); err == nil {
			continue
		}
		switch n, err := fmt.Sscanf(line, "%d %s v%d", &term, &key, &version); n {
		case 1:
			server.AppendEntry(term, nil)
		case 3:
			server.AppendEntry(term, testrocksdb.MetadataWrite(key, version, value(version), 0))
		default:
			t.Fatal(line, err)
		}
	}
	return server.Files(dir)
}

// paddingOf returns as many bytes as size specifies: letters for "8 MiB", and spaces for "8 MiB of
// spaces". It returns nil for an empty size.
func paddingOf(t *testing.T, size string) []byte {
	t.Helper()
	if size == "" {
		return nil
	}
	filler := "x"
	if rest, ok := strings.CutSuffix(size, " of spaces"); ok {
		size, filler = rest, " "
	}
	n, err := strconv.Atoi(strings.TrimSuffix(size, " MiB"))
	if err != nil {
		t.Fatal(err)
	}
	return bytes.Repeat([]byte(filler), n<<20)
}

// runRule runs one rule on the capture in files. It returns the result, and its summary in the
// format of a test case's want file.
func runRule(t *testing.T, rule *lint.Rule, files fstest.MapFS, target cluster.Release, set map[string]int64) (*diagnosis.Result, []string) {
	t.Helper()
	snapshot, _ := gather.ReadFS("case", files, fileNames(files)...)
	result := invariant.Check(t, snapshot, []*lint.Rule{rule},
		analyze.Options{Target: target, Settings: map[string]lint.Settings{rule.ID: {Options: set}}})
	if err := result.ResolvePositions(); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, f := range result.Findings {
		if lines = append(lines, fmt.Sprintf("%v %s", f.Severity, f.Fingerprint)); !f.Affected.IsZero() {
			lines[len(lines)-1] += " (" + strings.Join(f.Affected.Lines(), "; ") + ")"
		}
	}
	if len(lines) == 0 {
		outcome := result.RuleResults[0]
		lines = append(lines, strings.TrimSpace(string(outcome.State)+" "+wording.Join(outcome.Missing, " ")))
	}
	return result, lines
}

// updateWant sets the want file in the test case's archive to the lines in found.
func (c testCase) updateWant(t *testing.T, found []string) {
	t.Helper()
	path := filepath.Join("testdata", c.rule, c.name+".txtar")
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := txtar.File{Name: "want", Data: []byte(strings.Join(found, "\n") + "\n")}
	if i := slices.IndexFunc(archive.Files, func(f txtar.File) bool { return f.Name == want.Name }); i >= 0 {
		archive.Files[i] = want
	} else {
		archive.Files = append(archive.Files, want)
	}
	if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
		t.Fatal(err)
	}
}

func fileNames(files fstest.MapFS) (names []string) {
	for name := range files {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func TestRules_Cases(t *testing.T) {
	var allOutput strings.Builder
	var forbidden []string
	for _, c := range loadCases(t) {
		t.Run(c.rule+"/"+c.name, func(t *testing.T) {
			rule := rules.Find(c.rule)
			if rule == nil {
				t.Fatalf("no rule is called %s", c.rule)
			}
			if c.comment == "" {
				t.Error("the case has no comment that says what is wrong with the capture")
			}
			result, got := c.run(t)
			if flag.Lookup("update").Value.String() == "true" && os.Getenv("CI") == "" {
				c.updateWant(t, got)
			} else if !slices.Equal(got, c.want) {
				t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
			output := ""
			for _, f := range result.Findings {
				checkFindingComplete(t, f)
				checkRestartsDeclared(t, f)
				output += findingText(f)
			}
			allOutput.WriteString(output)
			for _, line := range c.wantText {
				phrase, isForbidden := strings.CutPrefix(line, "not ")
				if isForbidden == strings.Contains(output, phrase) {
					t.Errorf("the findings should contain: %s\ngot:\n%s", line, output)
				}
				if isForbidden && !c.inputContains(phrase) {
					forbidden = append(forbidden, phrase)
				}
			}
		})
	}
	// A phrase that neither the program nor the case's input contains would pass without checking
	// anything.
	for _, phrase := range forbidden {
		if !strings.Contains(flag.Lookup("test.run").Value.String(), "/") && !strings.Contains(allOutput.String(), phrase) {
			t.Errorf("a case forbids %q, which no case prints", phrase)
		}
	}
}

func (c testCase) inputContains(phrase string) bool {
	for _, file := range c.files {
		if bytes.Contains(file.Data, []byte(phrase)) {
			return true
		}
	}
	return false
}

var restartInstruction = regexp.MustCompile(`(^|\. )(Restart|Stop) |(,|and|[Tt]hen) (restart|stop) `)

// checkRestartsDeclared fails the test if a rule's own step has the operator stop or restart a
// node without declaring a Downtime, so that the step is not simulated.
func checkRestartsDeclared(t *testing.T, f lint.Finding) {
	t.Helper()
	for _, step := range f.Steps {
		isOwnAdvice := step.Action == actions.Inspect || step.Action == actions.EditConfiguration
		hasDowntime := !step.Downtime.IsZero() || step.Downtime.Together
		if isOwnAdvice && !hasDowntime && restartInstruction.MatchString(step.Do.String()) {
			t.Errorf("the step %q declares no downtime", step.Do)
		}
	}
}

// findingText returns all user-visible text of a finding, and the id of each of its actions in
// brackets.
func findingText(f lint.Finding) string {
	lines := append([]string{f.Title + "; " + f.Observed + "; " + f.Why, "expected: " + f.Expected, "at: " + f.Pos.Pointer}, actions.FormatSteps(f.Steps, "# ")...)
	for _, step := range f.Steps {
		lines = append(lines, "["+string(step.Action)+"]")
	}
	for _, related := range f.Evidence {
		lines = append(lines, "see: "+related.Message)
		if related.Nodeset != nil {
			lines = append(lines, "nodeset "+related.Nodeset.String())
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// checkFindingComplete fails the test if the finding lacks text or a position, or has a malformed
// step.
func checkFindingComplete(t *testing.T, f lint.Finding) {
	t.Helper()
	switch {
	case f.Title == "" || f.Expected == "" && f.Observed == "":
		t.Errorf("%s: title, observed or expected is missing: %+v", f.Fingerprint, f)
	case f.Pos.File == "" || f.Pos.Line == 0 || f.Pos.Column == 0:
		t.Errorf("%s: it has no source position: %+v", f.Fingerprint, f.Pos)
	case strings.Contains(f.Title, "\n") || strings.HasSuffix(f.Title, ".") || strings.Contains(findingText(f), "%!"):
		t.Errorf("%s: bad text: %q", f.Fingerprint, findingText(f))
	}
	for i := range f.Steps {
		switch step := f.Steps[i].Text(); {
		case step.Command == "" && step.Do == "" || step.Do != "" && !strings.HasSuffix(step.Do, ".") ||
			step.Do != "" && strings.ToUpper(step.Do[:1]) != step.Do[:1]:
			t.Errorf("%s: a step is a command or a sentence: %+v", f.Fingerprint, step)
		case step.Command != "" && !strings.HasPrefix(step.Command, "restate") && !strings.HasPrefix(step.Command, "etcdctl "):
			t.Errorf("%s: not a command: %q", f.Fingerprint, step.Command)
		case strings.Contains(step.Command, "metadata put"), strings.Contains(step.Command, "metadata patch"),
			strings.Contains(step.Command, "#"):
			t.Errorf("%s: it writes metadata by hand, or has to be cut before it can be pasted: %s", f.Fingerprint, step.Command)
		}
	}
	for _, related := range f.Evidence {
		if related.Message == "" && !related.IsExample() || related.Pos.Line == 0 {
			t.Errorf("%s: related position without message or line: %+v", f.Fingerprint, related)
		}
	}
}

func expectsFindings(want []string) bool {
	return slices.ContainsFunc(want, func(line string) bool { return strings.Contains(line, "@") })
}

func TestRules_HavePositiveAndNegativeCases(t *testing.T) {
	cases := loadCases(t)
	for _, rule := range rules.All() {
		var hits, silent int
		for _, c := range cases {
			switch {
			case c.rule != rule.ID:
			case expectsFindings(c.want):
				hits++
			case slices.Equal(c.want, []string{"passed"}):
				silent++
			}
		}
		if hits == 0 || silent == 0 {
			t.Errorf("%s: %d cases hit and %d are silent; testdata/%[1]s needs one of each", rule.ID, hits, silent)
		}
	}
}

// A capture in which a rule reports a finding must leave the rule undecided once a required
// document is removed, along with the nodes' cached copies of that document.
func TestRules_UndecidedWithoutRequiredDocuments(t *testing.T) {
	for _, c := range loadCases(t) {
		rule := rules.Find(c.rule)
		if rule == nil || !expectsFindings(c.want) {
			continue
		}
		for _, kind := range rule.Requires {
			t.Run(fmt.Sprintf("%s/%s/without %s", c.rule, c.name, kind), func(t *testing.T) {
				without := fstest.MapFS{}
				for name, file := range c.files {
					if !containsDocument(t, name, file, kind) {
						without[name] = file
					}
				}
				result, _ := runRule(t, rule, without, c.target, c.options)
				outcome := result.RuleResults[0]
				if checks, _ := rule.ChecksFor(result.Model); checks.ReportFaults != nil && len(result.Findings) > 0 {
					return // other evidence shows the fault
				}
				if outcome.State != analyze.Undecided || !slices.Contains(outcome.Missing, kind) {
					t.Errorf("got %s, missing %q; want undecided for lack of %s", outcome.State, outcome.Missing, kind)
				}
			})
		}
	}
}

func containsDocument(t *testing.T, name string, file *fstest.MapFile, kind documents.Kind) bool {
	t.Helper()
	s, _ := gather.ReadFS("", fstest.MapFS{name: file}, name)
	return s.Document(kind) != nil || s.IsFromCache(kind) || kind == documents.ServerConfigs && s.IsFullyCaptured(kind)
}

var kebabCasePattern = regexp.MustCompile(`^[a-z]+(-[a-z0-9]+)+$`)

func TestRules_AreDocumented(t *testing.T) {
	all := rules.All()
	for i, rule := range all {
		if i > 0 && all[i-1].ID == rule.ID {
			t.Errorf("%s is registered twice, or two rules are called so", rule.ID)
		}
		if !kebabCasePattern.MatchString(rule.ID) {
			t.Errorf("%q is not kebab case", rule.ID)
		}
		doc := rule.Doc
		if rule.Severity == 0 || rule.Category == "" || rule.Summary == "" || rule.Run == nil && rule.WithModel == nil ||
			doc.Checks == "" || doc.Why == "" || doc.WhenHarmless == "" || doc.Fix == "" || len(doc.Evidence) == 0 {
			t.Errorf("%s: the documentation is incomplete", rule.ID)
		}
		if strings.HasSuffix(rule.Summary, ".") || strings.Contains(rule.Summary, "\n") {
			t.Errorf("%s: the summary is one line without a full stop: %q", rule.ID, rule.Summary)
		}
		for _, text := range []string{doc.Checks, doc.Why, doc.WhenHarmless, doc.Fix} {
			if !strings.HasSuffix(text, ".") {
				t.Errorf("%s: a text of the documentation ends without a full stop: …%q", rule.ID, text[max(0, len(text)-20):])
			}
		}
	}
}

func TestDocs_EveryPageHasARule(t *testing.T) {
	pages, err := filepath.Glob("docs/*")
	if want := len(rules.All()); err != nil || len(pages) != want {
		t.Errorf("%d pages for %d rules and gates: %v", len(pages), want, err)
	}
}

func TestTestdata_EveryDirectoryHasARule(t *testing.T) {
	folders, err := fs.ReadDir(os.DirFS("testdata"), ".")
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range folders {
		if folder.Name() != "golden" && rules.Find(folder.Name()) == nil {
			t.Errorf("testdata/%s belongs to no rule", folder.Name())
		}
	}
}

// Unreadable data must not be treated as absent: truncating or corrupting the log metadata may not
// add findings. Rules about damaged captures are exempt. So is location-inconsistent, which yields
// to replication-unsatisfiable only when the default replication is readable.
func TestRules_UnreadableLogsAddNoFindings(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	var selected []*lint.Rule
	for _, rule := range rules.All() {
		if rule.Category != lint.Capture && rule.ID != "metadata-corrupt" && rule.ID != "location-inconsistent" {
			selected = append(selected, rule)
		}
	}
	next := 0 // rotate the corruptions over the cases
	for _, c := range loadCases(t) {
		for _, name := range fileNames(c.files) {
			// in a file with a partition table, the corruption may hit that document instead
			if !containsDocument(t, name, c.files[name], documents.BifrostConfig) ||
				containsDocument(t, name, c.files[name], documents.PartitionTable) {
				continue
			}
			whole := fingerprints(t, c.files, selected)
			text := string(c.files[name].Data)
			entry := regexp.MustCompile(`\{\s*"chain"`)
			damaged := []string{text[:len(text)/3], text[:len(text)/2], text[:len(text)*2/3], text[:max(0, len(text)-4)]}
			for _, at := range entry.FindAllStringIndex(text, 2) {
				damaged = append(damaged, text[:at[0]], text[:at[0]]+`"chain",`+text[at[0]:], text[:at[0]]+"0,"+text[at[0]:])
			}
			for range 2 {
				next++
				text := damaged[next%len(damaged)]
				files := maps.Clone(c.files)
				files[name] = &fstest.MapFile{Data: []byte(text)}
				for _, found := range fingerprints(t, files, selected) {
					if !slices.Contains(whole, found) {
						t.Errorf("%s/%s: %s is found only where the logs end with …%.60q", c.rule, c.name, found,
							text[max(0, len(text)-60):])
					}
				}
			}
		}
	}
}

func fingerprints(t *testing.T, files fstest.MapFS, selected []*lint.Rule) (list []string) {
	t.Helper()
	for _, f := range runRules(t, files, selected).Findings {
		list = append(list, f.Fingerprint)
	}
	return list
}

// A thoroughly corrupt chain repeats one segment index. Its finding has the first position in each log.
func TestMetadataCorrupt_CountsRepeatedSegmentOnce(t *testing.T) {
	const segments = 300
	chain := strings.Repeat(`,[]`, segments)[1:]
	logs := fmt.Sprintf(`{"version":1,"logs":[[1,{"chain":[%s]}],[0,{"chain":[%[1]s]}]]}`, chain)
	result, _ := runRule(t, rules.Find("metadata-corrupt"), fstest.MapFS{"logs.json": {Data: []byte(logs)}}, cluster.Release{}, nil)
	examples := result.Findings[0].Examples()
	if len(result.Findings) != 1 || len(examples) != 2 {
		t.Fatalf("got %d findings, the first with %d examples", len(result.Findings), len(examples))
	}
	for i, o := range examples {
		if want := fmt.Sprintf("/logs/%d/1/chain/0", 1-i); !strings.HasPrefix(o.Pos.Pointer, want) {
			t.Errorf("example %d is at %s, not %s", i, o.Pos.Pointer, want)
		}
	}
}

// The golden file lists the remediation steps of all test cases by rule, omitting those that differ
// only in numbers. Run with -update to rewrite it.
func TestRules_StepsMatchGolden(t *testing.T) {
	var text strings.Builder
	seen, numbers := make(map[string]bool), regexp.MustCompile(`[\d, -]+`)
	for _, c := range loadCases(t) {
		result, _ := c.run(t)
		for _, f := range result.Findings {
			steps := strings.Join(actions.FormatSteps(f.Steps, "- "), "\n  ")
			if alike := c.rule + numbers.ReplaceAllString(steps, ""); steps != "" && !seen[alike] {
				seen[alike] = true
				fmt.Fprintf(&text, "== %s: %s\n  %s\n", c.rule, f.Title, steps)
			}
		}
	}
	goldie.New(t, goldie.WithFixtureDir("testdata/golden"), goldie.WithNameSuffix(".txt"),
		goldie.WithDiffEngine(goldie.ClassicDiff)).Assert(t, "steps", []byte(text.String()))
}
