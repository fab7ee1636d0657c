package commands

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/rules/spelling"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// goldenFlags are those of every golden command, with its own ones. Verb says what it does with differences, and pending what with that flag.
func goldenFlags(verb, pending string, own ...cli.Flag) []cli.Flag {
	return withConfig(append(own,
		&cli.StringFlag{Name: "dir", Value: "goldens", Usage: "keep the accepted reports in `DIR`, as DIR/NAME" + golden.Suffix + " for the capture NAME"},
		&cli.StringFlag{Name: "pending", Usage: pending},
		choiceFlag("only", verb+" only what is new or graver, or what is gone or milder", "all", string(golden.OnlyNew), string(golden.OnlyGone)),
	)...)
}

// A goldenRun compares reports with their goldens.
type goldenRun struct {
	*call
	store      golden.Store
	accepted   []string // the names of the captures that have a golden
	redactions golden.Redactions
	pending    *golden.Store // the one that --pending names, or nil
	// fromPending is true if the reports are taken from there. Otherwise they are made of captures.
	fromPending bool
	allFound    bool // every argument led to captures
	verdicts    []*golden.Verdict
	remarks     []analyze.Remark
}

// withVerdicts compares reports with their goldens, and goes on with a step. One that decides may write goldens.
func withVerdicts(decides bool, step func(*goldenRun) error) func(*call) error {
	return func(c *call) error {
		run := &goldenRun{call: c, store: golden.Store{Dir: c.String("dir")}, fromPending: decides && c.IsSet("pending")}
		err := run.openStores()
		switch {
		case err != nil:
		case decides && !slices.Contains([]string{"", "0", "false"}, c.Getenv("CI")) && !c.Bool("force"): // a job that accepts what it finds checks nothing
			err = usagef("golden %s does not write in CI. Use --force to write anyway", c.Command.Name)
		case run.fromPending:
			err = run.judgePending()
		case decides:
			err = run.judgeCaptures(&run.store)
		default:
			err = run.judgeCaptures(run.pending)
		}
		if err != nil {
			return err
		}
		return step(run)
	}
}

func (run *goldenRun) openStores() (err error) {
	if info, err := os.Stat(run.store.Dir); run.store.Dir == "" || err == nil && !info.IsDir() {
		return usagef("--dir: %q is not a directory", text.Untrusted(run.store.Dir))
	}
	if run.IsSet("pending") {
		run.pending = &golden.Store{Dir: run.String("pending"), Pending: true}
		if run.pending.Dir == "" {
			return usagef("--pending: the name of the directory is empty")
		}
	}
	if run.redactions, err = run.store.Redactions(); err != nil {
		return usagef("%s", err.Error()) // it may show lines of the file
	}
	run.accepted, err = run.store.List()
	return err
}

// judgePending compares the pending reports that are named, or all.
func (run *goldenRun) judgePending() error {
	if !isDir(run.pending.Dir) {
		return errors.New(shown(run.pending.Dir) + ": not a directory")
	}
	names, err := run.pending.List()
	if err != nil {
		return err
	}
	for _, name := range run.Args().Slice() {
		if !slices.Contains(names, name) {
			return usagef("%s has no pending report for %q%s", shown(run.pending.Dir), name, spelling.DidYouMean(name, names))
		}
	}
	if run.Args().Present() {
		names = run.Args().Slice()
	}
	for _, name := range names {
		verdict := golden.Unjudged(name, "the pending report cannot be read")
		current, err := run.pending.Read(name)
		if err == nil {
			verdict = run.judge(current)
		}
		run.fail(err)
		run.verdicts = append(run.verdicts, verdict)
	}
	return nil
}

// judgeCaptures checks the captures that are named, and compares their reports. The store that will be written to must not lie in them; it may be nil.
func (run *goldenRun) judgeCaptures(written *golden.Store) error {
	failures, err := run.findAll()
	if err == nil && written != nil {
		var paths []string
		for _, capture := range run.inputs {
			paths = append(paths, written.Path(capture.Name))
		}
		err = apart(run.inputs, paths...)
	}
	if err != nil {
		return err
	}
	checker, err := run.newChecker(run.inputs, cluster.Release{})
	if err != nil {
		return err
	}
	type judged struct {
		verdict *golden.Verdict
		crash   *analyze.Outcome // of a rule: there is no verdict then
	}
	for capture, read := range readAll(run.call, func(_ load.Capture, s *snapshots.Snapshot) (judged, error) {
		result := checker.check(s)
		if i := slices.IndexFunc(result.Outcomes, func(o analyze.Outcome) bool { return o.State == analyze.Crashed }); i >= 0 {
			return judged{crash: &result.Outcomes[i]}, nil
		}
		err := result.Locate()
		return judged{verdict: run.judge(golden.Of(result))}, err
	}) {
		verdict, crash := read.made.verdict, read.made.crash
		switch {
		case read.err != nil:
			return read.err
		case read.failure != nil:
			checker.plans[capture.Name].account.Unread(capture.Name)
			verdict = golden.Unjudged(capture.Name, "the capture cannot be read")
		case crash != nil:
			verdict = golden.Unjudged(capture.Name, "the rule "+crash.Rule+" crashed")
			run.note(crashed)
			run.printError("%s: %s; please report it: %s", capture.Name, verdict.Problem, format.Clean(crash.Crash))
		case verdict.State == golden.Accepted && written != &run.store:
			verdict.Accepted, verdict.Current = nil, nil // there is nothing to write, and a fleet has many
		}
		run.verdicts = append(run.verdicts, verdict)
	}
	run.allFound, run.remarks = len(failures) == 0, checker.conclude()
	// A redaction that matches nothing in all captures of the store is wrong: they may say what it hides in other words.
	if useless := run.redactions.Useless(); len(useless) > 0 && run.code == clean && len(run.orphans()) == 0 {
		return usagef("%s: match %q: matches nothing in these reports: correct it, or remove it",
			shown(filepath.Join(run.store.Dir, golden.RedactionsFile)), useless[0].Match)
	}
	return nil
}

func (run *goldenRun) judge(current *golden.Golden) *golden.Verdict {
	verdict := run.store.Judge(run.redactions.Apply(current), golden.Part(run.String("only")))
	if verdict.Difference != nil && verdict.Accepted != nil {
		run.redactions.Apply(verdict.Accepted) // notes which redactions were of use when it was accepted
	}
	return verdict
}

// orphans are the captures that have a golden and are not among those that were found.
func (run *goldenRun) orphans() []string {
	kept := run.store.Baselines()
	for _, capture := range run.inputs {
		kept = append(kept, capture.Name)
	}
	return slices.DeleteFunc(slices.Clone(run.accepted), func(name string) bool { return slices.Contains(kept, name) })
}

// complainAbout says why there is no golden to compare a report with.
func (run *goldenRun) complainAbout(verdict *golden.Verdict) {
	run.noteIf(!run.fromPending && verdict.State != golden.Accepted, found)
	if !run.fromPending && verdict.State == golden.Missing {
		run.printError("%s: no golden %s", shown(verdict.Capture), shown(run.store.Path(verdict.Capture)))
	} else if verdict.State == golden.Unreadable {
		run.fail(verdict.Err)
	}
}

// changes says of each report in a line how it stands to its golden, then what happened.
func changes(style format.Text, verdicts ...*golden.Verdict) string {
	var text strings.Builder
	for _, v := range verdicts {
		text.WriteString(shown(v.Capture) + ": " + v.Summary() + "\n")
		if v.Accepted != nil {
			text.WriteString(style.Of(format.Difference(v.Difference.Difference)))
		}
	}
	return text.String()
}

// write writes the golden with what is taken over, removes a pending report that is done with, and returns what to say.
func (run *goldenRun) write(verdict *golden.Verdict, take func(key string) bool) (text string) {
	next := verdict.Next(take)
	d := golden.Compare(verdict.Accepted, next)
	if d.Any() || len(d.Added) > 0 || verdict.Accepted.Capture == next.Capture && !bytes.Equal(verdict.Accepted.Encode(), next.Encode()) {
		if err := run.store.Write(next); err != nil {
			run.fail(err)
			return ""
		}
		text = "wrote " + shown(run.store.Path(next.Capture)) + "\n"
	}
	if run.fromPending && !golden.Compare(next, verdict.Current).Any() {
		run.fail(run.pending.Remove(verdict.Capture))
	}
	return text
}
