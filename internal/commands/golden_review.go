package commands

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/golden"
	"restate-lint/rules"
)

func goldenReviewCommand(env *Environment) *cli.Command {
	return &cli.Command{
		Name:      "review",
		Usage:     "decide about the differences one by one",
		ArgsUsage: "CAPTURE... | --pending DIR [NAME...]",
		Description: `Shows the differences one by one, and asks what to do. Type a letter, then Enter.

` + reviewKeys + `

If you skip a difference, checks go on to report it as long as the cluster has it.

A golden is written when you have decided about all differences of its capture, or when you quit. After Ctrl-C, the golden of the
current capture stays as it was. The exit code is 1 if a difference is left. "golden accept" decides without questions.`,
		Flags: append([]cli.Flag{
			goldenDirFlag(),
			pendingFlag("review the pending reports in `DIR`: all, or those that you name"),
			onlyFlag("review only"),
			forceFlag(),
			colourFlag(),
		}, configFlags()...),
		Action: goldenAction(env, (*goldenRun).mayReview, (*goldenRun).takeToDecide, (*goldenRun).review),
	}
}

// mayReview refuses a review that cannot ask or write.
func (run *goldenRun) mayReview() error {
	if run.pending == nil && timesStdin(run.c.Args().Slice()) > 0 {
		return usagef("standard input cannot hold the capture and the answers: decide with golden accept")
	}
	return run.mayWrite()
}

func (run *goldenRun) review() error {
	verdicts, err := run.judge()
	if err != nil {
		return err
	}
	a := &asker{
		in: bufio.NewScanner(run.env.Stdin), out: run.env.Stdout, text: format.Text{Palette: run.env.palette(run.c)},
		echo: !isTerminal(run.env.Stdin), rules: make(map[string]bool),
	}
	for _, verdict := range verdicts {
		if verdict.Difference == nil {
			run.complainAbout(verdict)
			continue
		}
		questions := questionsOf(verdict)
		if err := a.decide(verdict.Capture, questions); err != nil {
			return err
		}
		accepted := make(map[string]bool)
		for _, q := range questions {
			if q.accepted {
				accepted[q.key] = true
			}
		}
		text := fmt.Sprintf("%s: %d accepted, %d left\n", shown(verdict.Capture), len(accepted), len(questions)-len(accepted))
		if len(questions) == 0 {
			text = shown(verdict.Capture) + ": nothing to decide\n"
		}
		if len(accepted) < len(questions) {
			run.fail(found)
		}
		if len(accepted) > 0 {
			text += run.write(verdict, func(key string) bool { return accepted[key] })
		}
		if err := write(run.env.Stdout, []byte(text)); err != nil {
			return err
		}
	}
	return run.end("")
}

// questionsOf are the differences of a report: the cluster, then each finding. Without a golden, the whole report is one.
func questionsOf(verdict *golden.Verdict) (questions []*question) {
	show := func(d *analyze.Difference) func(format.Text, *bytes.Buffer) error {
		return func(t format.Text, text *bytes.Buffer) error { return t.Print(text, format.Difference(d)) }
	}
	switch {
	case verdict.Accepted == nil:
		return []*question{{key: golden.Cluster, what: verdict.Summary(), show: show(&analyze.Difference{Findings: verdict.Findings})}}
	case len(verdict.Events)+len(verdict.Unseen) > 0:
		questions = []*question{{key: golden.Cluster, what: "the cluster", show: show(&analyze.Difference{Events: verdict.Events, Unseen: verdict.Unseen})}}
	}
	for _, c := range verdict.Findings {
		q := &question{key: c.Fingerprint, what: string(c.Kind), rule: c.Finding.Rule, isError: verdict.IsNewError(c)}
		q.show = func(t format.Text, text *bytes.Buffer) error { return t.Print(text, format.Finding(c.Finding)) }
		questions = append(questions, q)
	}
	return questions
}

// reviewKeys are the answers of a review.
const reviewKeys = `  a   accept    accept this difference
  s   skip      leave the golden as it is
  b   back      go back to the previous difference
  e   explain   say what the rule checks, why it matters, and what to do
  ar  accept    accept all that follow of the same rule, in all captures
  A   accept    accept all that follow, but ask about every new error
  q   quit      skip the rest, except what ar accepts
  ?   help      show these letters`

const prompt = "\n[a]ccept  [s]kip  [b]ack  [e]xplain  all of this rule: [ar]  all: [A]  [q]uit  [?]: "

// A question is about one difference.
type question struct {
	key, what string
	rule      string // empty for what happened to the cluster
	isError   bool   // a new one, which is accepted by itself only
	show      func(format.Text, *bytes.Buffer) error
	accepted  bool
}

// An asker shows differences and asks what to do about them.
type asker struct {
	in   *bufio.Scanner
	out  io.Writer
	text format.Text
	// echo repeats what was read, because no terminal has shown it.
	echo bool
	// all accepts what follows, quit skips it, and rules has those that are accepted.
	all, quit bool
	rules     map[string]bool
}

func (a *asker) decide(name string, questions []*question) error {
	var asked []int // the differences that were shown before
	for i := 0; i < len(questions); {
		q := questions[i]
		q.accepted = a.rules[q.rule] || a.all && !q.isError
		if q.accepted || a.quit {
			i++
			continue
		}
		text := new(bytes.Buffer)
		if len(asked) == 0 {
			fmt.Fprintf(text, "\n== %s ==\n", shown(name))
		}
		fmt.Fprintf(text, "\n%d of %d: %s\n", i+1, len(questions), q.what)
		if err := q.show(a.text, text); err != nil {
			return err
		}
		if err := a.say(text.String()); err != nil {
			return err
		}
		back, err := a.answer(q)
		switch {
		case err != nil:
			return err
		case !back:
			asked = append(asked, i)
			i++
		case len(asked) > 0:
			i = asked[len(asked)-1]
			asked = asked[:len(asked)-1]
			delete(a.rules, questions[i].rule) // the answer to it is taken back
		}
	}
	return nil
}

// answer reads answers until one of them decides about the question, or asks for the one before.
func (a *asker) answer(q *question) (back bool, err error) {
	for err == nil {
		var answer string
		if answer, err = a.read(); err != nil {
			break
		}
		switch answer {
		case "a", "A":
			q.accepted, a.all = true, a.all || answer == "A"
			return false, nil
		case "s", "q":
			a.quit = answer == "q"
			return false, nil
		case "b":
			return true, nil
		case "ar", "e":
			switch {
			case q.rule == "":
				err = a.say("\nthis comes from no rule\n")
			case answer == "e":
				err = a.explain(q.rule)
			default:
				q.accepted, a.rules[q.rule] = true, true
				return false, nil
			}
		case "?":
			err = a.say("\n" + reviewKeys + "\n")
		default:
			err = a.say("type one of these letters, then Enter. ? explains them\n")
		}
	}
	return false, err
}

// read reads one answer. The end of the input means to quit.
func (a *asker) read() (string, error) {
	if err := a.say(prompt); err != nil {
		return "", err
	}
	if !a.in.Scan() {
		if err := a.in.Err(); err != nil {
			return "", fmt.Errorf("standard input: %w", err)
		}
		return "q", a.say("\n")
	}
	answer := strings.TrimSpace(a.in.Text())
	if a.echo {
		return answer, a.say(format.Clean(answer) + "\n")
	}
	return answer, nil
}

func (a *asker) say(text string) error { return write(a.out, []byte(text)) }

func (a *asker) explain(id string) error {
	rule := rules.Find(id)
	if rule == nil {
		return a.say("\nthis version has no rule " + shown(id) + "\n")
	}
	text := bytes.NewBufferString("\n")
	format.ExplainText(text, a.text.Palette, rule)
	return a.say(text.String())
}
