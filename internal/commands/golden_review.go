package commands

import (
	"bufio"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/page"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/rules"
	"restate-lint/snapshots/text/escape"
)

func goldenReviewCommand() commandSpec {
	flags := goldenFlags("review", "review the pending reports in `DIR`: all of them, or only each NAME",
		boolFlag("force", "write golden files even in CI"), colorFlag())
	return commandSpec{name: "review", argsUsage: "CAPTURE... | --pending DIR [NAME...]", flags: flags, run: func(c *invocation) error {
		if !c.IsSet("pending") && countStdinArguments(c.Args().Slice()) > 0 {
			return usageErrorf("golden review reads your answers from standard input, so the capture cannot be -. Use golden accept")
		}
		return goldenAction(true, runGoldenReview)(c)
	}}
}

func runGoldenReview(run *goldenRun) error {
	a := &reviewPrompter{
		invocation:    run.invocation,
		input:         bufio.NewScanner(run.Stdin),
		style:         page.Options{Palette: run.textStyle().Palette},
		acceptedRules: make(map[string]bool),
	}
	for _, comparison := range run.comparisons {
		if !comparison.CanAccept() {
			run.reportRefusal(comparison)
			continue
		}
		questions := reviewQuestions(comparison)
		accepted := a.reviewCapture(comparison.Capture, questions)
		if err := a.input.Err(); err != nil {
			return fmt.Errorf("standard input: %w", err)
		} else if run.stdout.err != nil {
			return nil //nolint:nilerr // the prompts were not shown; finish reports the write error
		}
		text := fmt.Sprintf("%s: %d accepted, %d skipped\n", displayName(comparison.Capture), len(accepted), len(questions)-len(accepted))
		if len(questions) == 0 {
			text = displayName(comparison.Capture) + ": no differences to review\n"
		}
		run.raiseExitCodeIf(len(accepted) < len(questions) || comparison.IsDiscontinuous() && !accepted[golden.ClusterKey], exitFindings)
		if len(accepted) > 0 {
			text += run.updateGolden(comparison, comparison.Accept(func(key string) bool { return accepted[key] }))
		}
		run.print(text)
	}
	run.pinBaselines()
	return nil
}

// A reviewQuestion asks the user whether to accept one change to a golden.
type reviewQuestion struct {
	key, title string
	details    page.Answer
	rule       string // empty for changes to the cluster's state
	isNewError bool   // "accept all" skips new errors
}

// reviewQuestions returns one question for all changes to the cluster's state, followed by one per
// changed finding. If there is no golden yet, a single question covers the whole report.
func reviewQuestions(comparison *golden.Comparison) (questions []reviewQuestion) {
	switch {
	case comparison.Accepted == nil:
		return []reviewQuestion{{
			key:     golden.ClusterKey,
			title:   comparison.Summary(),
			details: statediff.Printable(&statediff.Difference{Findings: comparison.Findings}),
		}}
	case len(comparison.Events)+len(comparison.NoLongerCaptured) > 0:
		questions = []reviewQuestion{{
			key:     golden.ClusterKey,
			title:   "cluster changes",
			details: statediff.Printable(&statediff.Difference{Events: comparison.Events, NoLongerCaptured: comparison.NoLongerCaptured}),
		}}
	}
	for _, c := range comparison.Findings {
		questions = append(questions, reviewQuestion{c.Key(), "finding: " + c.Kind.Label(), statediff.PrintableRecord(&c.Record),
			c.Rule, comparison.IsNewError(c)})
	}
	return questions
}

// reviewHelp explains the keys of the review prompt.
//
//go:embed help/review-keys
var reviewHelp string

const reviewPrompt = "\n[a]ccept  [s]kip  [b]ack  [e]xplain  [ar] accept rule  [A]ccept all  [q]uit  [?]: "

// A reviewPrompter shows changes one at a time and prompts the user to accept or skip each.
type reviewPrompter struct {
	*invocation
	input *bufio.Scanner
	style page.Options
	// These fields record answers that also apply to later questions: "A", "q" and "ar".
	acceptRest, skipRest bool
	acceptedRules        map[string]bool
}

// reviewCapture asks the questions about the named capture and returns the keys of the accepted
// changes.
func (a *reviewPrompter) reviewCapture(name string, questions []reviewQuestion) map[string]bool {
	accepted := make(map[string]bool)
	var asked []int // indices of the questions shown so far, for going back
	for i := 0; i < len(questions); i++ {
		q := questions[i]
		accepted[q.key] = a.acceptedRules[q.rule] || a.acceptRest && !q.isNewError
		if accepted[q.key] || a.skipRest {
			continue
		}
		if len(asked) == 0 {
			a.print("\n== " + displayName(name) + " ==\n")
		}
		a.print(fmt.Sprintf("\n%d of %d: %s\n%s", i+1, len(questions), q.title, a.style.Render(q.details)))
		switch answer := a.readAnswer(q); {
		case answer != "b":
			accepted[q.key], asked = answer != "s" && answer != "q", append(asked, i)
			a.acceptRest, a.skipRest = a.acceptRest || answer == "A", answer == "q"
			a.acceptedRules[q.rule] = answer == "ar"
		case len(asked) > 0:
			i, asked = asked[len(asked)-1]-1, asked[:len(asked)-1]
			delete(a.acceptedRules, questions[i+1].rule) // undo a previous "ar" answer
		default:
			i--
		}
	}
	maps.DeleteFunc(accepted, func(_ string, yes bool) bool { return !yes })
	return accepted
}

// readAnswer prompts until the user accepts, skips, goes back or quits, and returns the key that
// was typed. End of input counts as quit.
func (a *reviewPrompter) readAnswer(q reviewQuestion) string {
	for {
		a.print(reviewPrompt)
		if !a.input.Scan() {
			a.print("\n")
			return "q"
		}
		answer := strings.TrimSpace(a.input.Text())
		if !isTerminal(a.Stdin) { // echo the answer, since no terminal did
			a.print(escape.Sanitize(answer) + "\n")
		}
		switch rule := rules.Find(q.rule); {
		case (answer == "ar" || answer == "e") && q.rule == "":
			a.print("\nthis difference does not belong to a rule\n")
		case slices.Contains([]string{"a", "A", "ar", "s", "q", "b"}, answer):
			return answer
		case answer == "e" && rule == nil:
			a.print("\nthis version of restate-lint has no rule " + displayName(q.rule) + "\n")
		case answer == "e":
			a.print("\n" + a.style.Render(rules.PrintableDocs(rule)))
		case answer == "?":
			a.print("\n" + reviewHelp)
		default:
			a.print("type one of these keys and press Enter, or ? for help\n")
		}
	}
}
