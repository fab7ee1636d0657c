package commands

import (
	"bufio"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/format"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/rules"
)

func goldenReviewCommand() command {
	flags := goldenFlags("review", "review the pending reports in `DIR`: all, or those that you name", toggle("force", "write in CI, too"), colourFlag())
	return command{name: "review", arguments: "CAPTURE... | --pending DIR [NAME...]", flags: flags, run: func(c *call) error {
		if !c.IsSet("pending") && timesStdin(c.Args().Slice()) > 0 {
			return usagef("standard input cannot hold the capture and the answers: decide with golden accept")
		}
		return withVerdicts(true, review)(c)
	}}
}

func review(run *goldenRun) error {
	a := &asker{call: run.call, in: bufio.NewScanner(run.Stdin), style: format.Text{Palette: run.text().Palette}, rules: make(map[string]bool)}
	for _, verdict := range run.verdicts {
		if verdict.Difference == nil {
			run.complainAbout(verdict)
			continue
		}
		questions := questionsOf(verdict)
		accepted := a.decide(verdict.Capture, questions)
		if err := a.in.Err(); err != nil {
			return fmt.Errorf("standard input: %w", err)
		} else if run.stdout.err != nil {
			return nil //nolint:nilerr // nobody saw the questions, and the end of the call says why
		}
		text := fmt.Sprintf("%s: %d accepted, %d left\n", shown(verdict.Capture), len(accepted), len(questions)-len(accepted))
		if len(questions) == 0 {
			text = shown(verdict.Capture) + ": nothing to decide\n"
		}
		run.noteIf(len(accepted) < len(questions), found)
		if len(accepted) > 0 {
			text += run.write(verdict, func(key string) bool { return accepted[key] })
		}
		run.print(text)
	}
	return nil
}

// A question is about one difference.
type question struct {
	key, what string
	shows     format.Answer
	rule      string // empty for what happened to the cluster
	isError   bool   // a new one, which is accepted by itself only
}

// questionsOf are the differences of a report: the cluster, then each finding. Without a golden, the whole report is one.
func questionsOf(verdict *golden.Verdict) (questions []question) {
	switch {
	case verdict.Accepted == nil:
		return []question{{key: golden.Cluster, what: verdict.Summary(), shows: format.Difference(&statediff.Difference{Findings: verdict.Findings})}}
	case len(verdict.Events)+len(verdict.Unseen) > 0:
		questions = []question{{key: golden.Cluster, what: "the cluster", shows: format.Difference(&statediff.Difference{Events: verdict.Events, Unseen: verdict.Unseen})}}
	}
	for _, c := range verdict.Findings {
		questions = append(questions, question{c.Fingerprint, string(c.Kind), format.Finding(c.Finding), c.Finding.Rule, verdict.IsNewError(c)})
	}
	return questions
}

// reviewKeys explains the answers of a review.
//
//go:embed help/review-keys
var reviewKeys string

const prompt = "\n[a]ccept  [s]kip  [b]ack  [e]xplain  all of this rule: [ar]  all: [A]  [q]uit  [?]: "

// An asker shows differences and asks what to do about them.
type asker struct {
	*call
	in    *bufio.Scanner
	style format.Text
	// all accepts what follows, quit skips it, and rules has those that are accepted.
	all, quit bool
	rules     map[string]bool
}

// decide returns the keys of the differences of a capture that are accepted.
func (a *asker) decide(name string, questions []question) map[string]bool {
	accepted := make(map[string]bool)
	var asked []int // the differences that were shown before
	for i := 0; i < len(questions); i++ {
		q := questions[i]
		accepted[q.key] = a.rules[q.rule] || a.all && !q.isError
		if accepted[q.key] || a.quit {
			continue
		}
		if len(asked) == 0 {
			a.print("\n== " + shown(name) + " ==\n")
		}
		a.print(fmt.Sprintf("\n%d of %d: %s\n%s", i+1, len(questions), q.what, a.style.Of(q.shows)))
		switch answer := a.ask(q); {
		case answer != "b":
			accepted[q.key], asked = answer != "s" && answer != "q", append(asked, i)
			a.all, a.quit = a.all || answer == "A", answer == "q"
			a.rules[q.rule] = answer == "ar"
		case len(asked) > 0:
			i, asked = asked[len(asked)-1]-1, asked[:len(asked)-1]
			delete(a.rules, questions[i+1].rule) // the answer to it is taken back
		default:
			i--
		}
	}
	maps.DeleteFunc(accepted, func(_ string, yes bool) bool { return !yes })
	return accepted
}

// ask reads answers until one of them decides about a question, or asks for the one before. The end of the input means to quit.
func (a *asker) ask(q question) string {
	for {
		a.print(prompt)
		if !a.in.Scan() {
			a.print("\n")
			return "q"
		}
		answer := strings.TrimSpace(a.in.Text())
		if !isTerminal(a.Stdin) { // nothing has shown it
			a.print(format.Clean(answer) + "\n")
		}
		switch rule := rules.Find(q.rule); {
		case (answer == "ar" || answer == "e") && q.rule == "":
			a.print("\nthis comes from no rule\n")
		case slices.Contains([]string{"a", "A", "ar", "s", "q", "b"}, answer):
			return answer
		case answer == "e" && rule == nil:
			a.print("\nthis version has no rule " + shown(q.rule) + "\n")
		case answer == "e":
			a.print("\n" + a.style.Of(format.Explain(rule)))
		case answer == "?":
			a.print("\n" + reviewKeys)
		default:
			a.print("type one of these letters, then Enter. ? explains them\n")
		}
	}
}
