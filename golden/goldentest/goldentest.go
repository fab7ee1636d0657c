package goldentest

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sebdah/goldie/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/outcome"
	"restate-lint/analyze/page"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/lists"
	"restate-lint/rules/config"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text/escape"
)

// Options configure a comparison. The zero value behaves like "restate-lint golden check" without
// flags, run in the directory of the test.
type Options struct {
	// Dir is the directory of the golden files, as with --dir. Empty means golden.DefaultDir.
	Dir string
	// ConfigFile is the configuration file for all captures, as with --config. If it is empty, each
	// capture uses the file that config.FindForCapture returns.
	ConfigFile string
	// Rules are custom rules that run in addition to the built-in rules. Their ids must be unique
	// and start with lint.CustomRulePrefix. The command line leaves their findings in a golden
	// file unchanged.
	Rules []*lint.Rule
	// FailOnAddedFacts fails a capture whose report has facts that its golden file lacks, as may
	// happen after upgrading restate-lint. By default they are only logged.
	FailOnAddedFacts bool
}

// Run compares the captures at paths with their golden files, using the default Options.
func Run(t *testing.T, paths ...string) {
	t.Helper()
	Options{}.Run(t, paths...)
}

// Run checks the captures at paths and compares each report with its golden file, in a subtest
// named after the capture. paths are as on the command line: "captures/..." means every capture
// below that directory. The test also fails for a golden file whose capture has vanished from such
// a directory, and for a capture that is unreadable or a failed export.
//
// With -update, Run instead writes the golden files, new errors included, and deletes those whose
// captures have vanished. It refuses to do so in CI (see golden.IsCI).
func (o Options) Run(t *testing.T, paths ...string) {
	t.Helper()
	update := flag.Lookup("update").Value.String() == "true"
	if update && golden.IsCI(os.Getenv) {
		t.Fatal("-update does not write golden files in CI; unset the environment variable CI to write them anyway")
	}
	if len(paths) == 0 {
		t.Fatal(`no captures given; pass a path such as "captures/..."`)
	}
	captures, err := load.Find(paths...)
	if err != nil {
		t.Fatal(err)
	}
	c, err := newComparer(o)
	if err != nil {
		t.Fatal(err)
	}
	comparisons, err := c.compareAll(captures)
	if err != nil {
		t.Fatal(err)
	}
	comparisons = append(comparisons, c.store.FailedCaptures(paths, comparisons)...)
	for _, p := range c.plans {
		for _, remark := range p.suppressor.Remarks() {
			t.Log(escape.Sanitize(remark.String()))
		}
	}
	var updates []golden.Update
	for _, comparison := range comparisons {
		t.Run(comparison.Capture, func(t *testing.T) {
			switch {
			case comparison.Unchecked != nil:
				t.Fatal("not checked: " + escape.Sanitize(comparison.Unchecked.Reason))
			case !comparison.CanAccept():
				t.Fatal(escape.Sanitize(comparison.Problem))
			case update:
				updates = append(updates, comparison.Update(comparison.Accept(func(string) bool { return true })))
			default:
				c.assertMatches(t, comparison)
			}
		})
	}
	if !update {
		orphans, _ := c.store.Orphans(paths, comparisons)
		for _, name := range orphans {
			t.Errorf("%s: the capture of this golden file no longer exists; to delete the file, run: go test -update",
				c.store.Path(name))
		}
		return
	}
	if !lists.All(comparisons, (*golden.Comparison).CanAccept) {
		t.Fatal("no golden file was written, because not all captures could be compared")
	}
	if _, err := c.store.Apply(updates); err != nil {
		t.Fatal(err)
	}
	orphans, superseded := c.store.Orphans(paths, comparisons)
	for _, name := range slices.Concat(orphans, superseded) {
		if err := c.store.Remove(name); err != nil {
			t.Fatal(err)
		}
		t.Logf("deleted %s", c.store.Path(name))
	}
}

// A comparer checks captures and compares their reports with the goldens of one store.
type comparer struct {
	Options
	store      golden.Store
	redactions golden.Redactions
	plans      map[string]*plan // keyed by the path of the configuration file; "" for none
}

// A plan is a parsed configuration file with the state of its suppressions.
type plan struct {
	file       *config.File
	suppressor *config.Suppressor
}

func newComparer(o Options) (*comparer, error) {
	if err := validateCustomRules(o.Rules); err != nil {
		return nil, err
	}
	store := golden.Store{Dir: cmp.Or(o.Dir, golden.DefaultDir)}
	redactions, err := store.ReadRedactions()
	return &comparer{Options: o, store: store, redactions: redactions, plans: make(map[string]*plan)}, err
}

var customRuleIDPattern = regexp.MustCompile(`^` + lint.CustomRulePrefix + `[a-z0-9]+(-[a-z0-9]+)*$`)

// validateCustomRules returns an error for a rule whose findings could not be read back from a
// golden file, or be told apart from those of another rule.
func validateCustomRules(rules []*lint.Rule) error {
	seen := make(map[string]bool)
	for _, rule := range rules {
		switch {
		case !customRuleIDPattern.MatchString(rule.ID):
			return fmt.Errorf("the id of the custom rule %q must be in kebab case and start with %q",
				rule.ID, lint.CustomRulePrefix)
		case rule.Severity == 0:
			return fmt.Errorf("the custom rule %s has no severity", rule.ID)
		case seen[rule.ID]:
			return fmt.Errorf("two custom rules have the id %s", rule.ID)
		}
		seen[rule.ID] = true
	}
	return nil
}

// planFor returns the plan for the configuration file that applies to the capture.
func (c *comparer) planFor(capture load.Capture) (_ *plan, err error) {
	path := c.ConfigFile
	if path == "" {
		path, _, err = config.FindForCapture(capture.Path)
		if err != nil {
			return nil, err
		}
	}
	if c.plans[path] == nil {
		file := config.Default(c.Rules...)
		if path != "" {
			file, err = config.Read(path, path, c.Rules...)
			if err != nil {
				return nil, err
			}
		}
		c.plans[path] = &plan{file, config.NewSuppressor(file, config.Today())}
	}
	return c.plans[path], nil
}

// compareAll returns the comparison for each capture. It returns an error for an invalid
// configuration file, and for a redaction that matches nothing.
func (c *comparer) compareAll(captures []load.Capture) ([]*golden.Comparison, error) {
	store := c.store.WithCachedBaselines()
	var comparisons []*golden.Comparison
	for _, capture := range captures {
		comparison, err := c.compare(store, capture)
		if err != nil {
			return nil, err
		}
		comparisons = append(comparisons, comparison)
	}
	if !lists.All(comparisons, (*golden.Comparison).CanAccept) {
		return comparisons, nil // a redaction may be meant for a capture that could not be checked
	}
	return comparisons, c.store.CheckRedactionsUsed(c.redactions, comparisons)
}

// compare checks one capture, compares its report with store, and releases the capture.
func (c *comparer) compare(store golden.Store, capture load.Capture) (*golden.Comparison, error) {
	defer capture.Release()
	p, err := c.planFor(capture)
	if err != nil {
		return nil, err
	}
	result, err := p.check(capture)
	if err != nil {
		p.suppressor.MarkUnreadable(capture.Name)
		return golden.UncheckedComparison(capture.Name, outcome.Unchecked(outcome.Unreadable, err.Error())), nil
	}
	current := golden.FromResult(result)
	current.Source = golden.SourceOf(capture.Name, capture.Path)
	comparison := store.Compare(current, c.redactions)
	if comparison.Difference == nil {
		return comparison, nil
	}
	comparison.Reconfigure(func(f *lint.Finding) { p.suppressor.Apply(capture.Name, f) })
	return comparison, comparison.Locate(result)
}

// check returns the result for a capture. It fails if the capture is unreadable or a rule crashes.
func (p *plan) check(capture load.Capture) (*analyze.Result, error) {
	snapshot, err := load.Read(capture)
	if err != nil {
		return nil, err
	}
	result := p.suppressor.Check(snapshot, p.file.EnabledRules(nil), cluster.Release{})
	for _, outcome := range result.RuleResults {
		if outcome.State == analyze.Crashed {
			return nil, fmt.Errorf("the rule %s crashed: %s", outcome.Rule, outcome.Crash)
		}
	}
	return &result.Result, nil
}

const updateHint = "to accept the report, run: go test -update"

// assertMatches fails t unless the report matches its golden.
func (c *comparer) assertMatches(t *testing.T, v *golden.Comparison) {
	t.Helper()
	if v.Problem != "" {
		t.Fatalf("%s: %s; %s", c.store.Path(v.Capture), escape.Sanitize(v.Problem), updateHint)
	}
	if v.Outdated != "" {
		t.Logf("the golden file is out of date: %s", v.Outdated)
	}
	for _, fact := range v.AddedFacts {
		t.Logf("the golden file lacks the fact %q", fact)
	}
	// The comparison is semantic, not by bytes: a reworded finding, for example, still matches.
	failsOnFacts := c.FailOnAddedFacts && len(v.AddedFacts) > 0
	matches := v.State == golden.Matching && !failsOnFacts
	goldie.New(t, goldie.WithFixtureDir(c.store.Dir), goldie.WithNameSuffix(golden.FileSuffix),
		goldie.WithEqualFn(func(_, _ []byte) bool { return matches }),
		goldie.WithDiffFn(func(_, _ string) string {
			changes := page.Options{}.Render(statediff.Printable(v.Difference.Difference))
			return v.Summary() + "\n" + changes + "\n" + updateHint
		}),
	).Assert(t, strings.TrimSuffix(v.Golden, golden.FileSuffix), v.Current.Encode())
}
