package commands

import (
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/internal/spelling"
	"restate-lint/snapshots"
	"restate-lint/snapshots/reading"
)

func goldenDirFlag() cli.Flag {
	return &cli.StringFlag{Name: "dir", Value: "goldens", Usage: "keep the accepted reports in `DIR`, as DIR/NAME" + golden.Suffix + " for the capture NAME"}
}

// onlyFlag chooses a golden.Part; everything else stands for all of it.
func onlyFlag(usage string) cli.Flag {
	return choiceFlag("only", usage+" what is new or graver, or what is gone or milder: ", "all", string(golden.OnlyNew), string(golden.OnlyGone))
}

func pendingFlag(usage string) cli.Flag { return &cli.StringFlag{Name: "pending", Usage: usage} }

func forceFlag() cli.Flag {
	return &cli.BoolFlag{Name: "force", Usage: "write in CI, too"}
}

// A goldenRun compares reports with their goldens, and remembers what the exit code depends on.
type goldenRun struct {
	env        *Environment
	c          *cli.Context
	store      golden.Store
	accepted   []string // the names of the captures that have a golden
	redactions golden.Redactions
	pending    *golden.Store // the one that --pending names, or nil

	// Reports are made of captures, or taken from a store of pending reports.
	captures []reading.Capture
	checker  *checker
	from     *golden.Store
	names    []string // of the pending reports

	codes   []exitCode
	remarks []analyze.Remark
}

func newGoldenRun(env *Environment, c *cli.Context) (*goldenRun, error) {
	run := &goldenRun{env: env, c: c, store: golden.Store{Dir: c.String("dir")}}
	if info, err := os.Stat(run.store.Dir); run.store.Dir == "" || err == nil && !info.IsDir() {
		return nil, usagef("--dir: %q is not a directory", snapshots.Untrusted(run.store.Dir))
	}
	if c.IsSet("pending") {
		run.pending = &golden.Store{Dir: c.String("pending"), Pending: true}
		if run.pending.Dir == "" {
			return nil, usagef("--pending: the name of the directory is empty")
		}
	}
	var err error
	if run.redactions, err = run.store.Redactions(); err != nil {
		return nil, usagef("%v", err)
	}
	run.accepted, err = run.store.List()
	return run, err
}

// goldenAction makes a run and does what is to be done, one step after the other, until one fails.
func goldenAction(env *Environment, steps ...func(*goldenRun) error) cli.ActionFunc {
	return func(c *cli.Context) error {
		run, err := newGoldenRun(env, c)
		for _, step := range steps {
			if err == nil {
				err = step(run)
			}
		}
		return err
	}
}

// mayWrite refuses to write goldens in CI: a job that accepts what it finds checks nothing.
func (run *goldenRun) mayWrite() error {
	if !slices.Contains([]string{"", "0", "false"}, run.env.Getenv("CI")) && !run.c.Bool("force") {
		return usagef("golden %s does not write in CI. Use --force to write anyway", run.c.Command.Name)
	}
	return nil
}

// take prepares to check the captures that were named, and to write to a store, nil for none, which must not lie in them.
func (run *goldenRun) take(store *golden.Store) error {
	arguments, err := captureArguments(run.c, math.MaxInt)
	if err != nil {
		return err
	}
	captures, _, code := run.env.searchCaptures(arguments)
	run.captures = captures
	run.fail(code)
	if store != nil {
		var paths []string
		for _, capture := range run.captures {
			paths = append(paths, store.Path(capture.Name))
		}
		if err := apart(run.captures, paths...); err != nil {
			return err
		}
	}
	run.checker, err = run.env.newChecker(run.c, run.captures)
	return err
}

// orphans are the captures that have a golden and are not among those that were found.
func (run *goldenRun) orphans() []string {
	kept := run.store.Baselines()
	for _, capture := range run.captures {
		kept = append(kept, capture.Name)
	}
	return slices.DeleteFunc(slices.Clone(run.accepted), func(name string) bool { return slices.Contains(kept, name) })
}

// takeToDecide prepares to write goldens: from captures, or with --pending from the pending reports that are named, or all.
func (run *goldenRun) takeToDecide() error {
	if run.pending == nil {
		return run.take(&run.store)
	}
	if info, err := os.Stat(run.pending.Dir); err != nil || !info.IsDir() {
		return &exit{code: unreadable, message: shown(run.pending.Dir) + ": not a directory"}
	}
	all, err := run.pending.List()
	run.from, run.names = run.pending, run.c.Args().Slice()
	for _, name := range run.names {
		if err == nil && !slices.Contains(all, name) {
			err = usagef("%s has no pending report for %q%s", shown(run.from.Dir), name, spelling.DidYouMean(name, all))
		}
	}
	if len(run.names) == 0 {
		run.names = all
	}
	return err
}

func (run *goldenRun) fail(code exitCode) { run.codes = append(run.codes, code) }

// complain says that a file could not be read or written; it does nothing without an error.
func (run *goldenRun) complain(err error) {
	if err != nil {
		run.fail(unreadable)
		run.env.complain("%s", format.Clean(err.Error()))
	}
}

// end writes the result, says what to do now, and ends the run.
func (run *goldenRun) end(text string, advice ...string) error {
	if err := write(run.env.Stdout, []byte(text)); err != nil {
		return err
	}
	for _, line := range advice {
		run.env.complain("%s", line)
	}
	return exitWith(worst(run.codes...))
}

// judge makes or reads all reports and compares them with their goldens, in the order of their names.
func (run *goldenRun) judge() ([]*golden.Verdict, error) {
	var verdicts []*golden.Verdict
	for _, name := range run.names {
		verdict := golden.Unjudged(name, "the pending report cannot be read")
		current, err := run.from.Read(name)
		if err == nil {
			verdict = run.judgeOne(current)
		}
		run.complain(err)
		verdicts = append(verdicts, verdict)
	}
	type judged struct {
		verdict *golden.Verdict
		crash   *analyze.Outcome // of a rule: there is no verdict then
	}
	for capture, read := range readCaptures(run.env, run.captures, func(_ reading.Capture, snapshot *snapshots.Snapshot) (judged, error) {
		result := run.checker.check(snapshot)
		if i := slices.IndexFunc(result.Outcomes, func(o analyze.Outcome) bool { return o.State == analyze.Crashed }); i >= 0 {
			return judged{crash: &result.Outcomes[i]}, nil
		}
		err := result.Locate()
		return judged{verdict: run.judgeOne(golden.Of(result))}, err
	}) {
		verdict, crash := read.made.verdict, read.made.crash
		switch {
		case read.err != nil:
			return nil, read.err
		case read.code != clean:
			run.checker.unread(capture.Name)
			verdict = golden.Unjudged(capture.Name, "the capture cannot be read")
		case crash != nil:
			verdict = golden.Unjudged(capture.Name, "the rule "+crash.Rule+" crashed")
			run.fail(crashed)
			run.env.complain("%s: %s; please report it: %s", capture.Name, verdict.Problem, format.Clean(crash.Crash))
		}
		run.fail(read.code)
		if verdict.State == golden.Accepted && run.c.Command.Name == "check" {
			verdict.Accepted, verdict.Current = nil, nil // there is nothing to write, and a fleet has many
		}
		verdicts = append(verdicts, verdict)
	}
	if run.checker != nil {
		run.remarks = run.checker.conclude()
	}
	return verdicts, run.checkRedactions()
}

func (run *goldenRun) judgeOne(current *golden.Golden) *golden.Verdict {
	verdict := run.store.Judge(run.redactions.Apply(current), golden.Part(run.c.String("only")))
	if verdict.Difference != nil && verdict.Accepted != nil {
		run.redactions.Apply(verdict.Accepted) // notes which redactions were of use when it was accepted
	}
	return verdict
}

// checkRedactions fails if a redaction matches nothing in all captures of the store: they may say what it hides in other words.
func (run *goldenRun) checkRedactions() error {
	useless := run.redactions.Useless()
	if len(useless) == 0 || run.from != nil || worst(run.codes...) >= unreadable || len(run.orphans()) > 0 {
		return nil
	}
	return usagef("%s: match %q: matches nothing in these reports: correct it, or remove it",
		shown(filepath.Join(run.store.Dir, golden.RedactionsFile)), useless[0].Match)
}

func isTree(argument string) bool {
	return argument == "..." || strings.HasSuffix(filepath.ToSlash(argument), "/...")
}

// complainAbout says why there is no golden to compare a report with.
func (run *goldenRun) complainAbout(verdict *golden.Verdict) {
	if run.from == nil && verdict.State != golden.Accepted {
		run.fail(found)
	}
	if run.from == nil && verdict.State == golden.Missing {
		run.env.complain("%s: no golden %s", shown(verdict.Capture), shown(run.store.Path(verdict.Capture)))
	} else if verdict.State == golden.Unreadable {
		run.complain(verdict.Err)
	}
}
