package commands

import (
	"bufio"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/analyze/page"
	"restate-lint/analyze/ruledocs"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/rules"
	"restate-lint/snapshots/text/escape"
)

func goldenReviewCommand() commandSpec {
	flags := goldenFlags("review", boolFlag("force", "write golden files even in CI"), colorFlag())
	return commandSpec{name: "review", argsUsage: "[CAPTURE...]", flags: flags, run: func(c *invocation) error {
		if countStdinArguments(c.Args().Slice()) > 0 {
			return usageErrorf("golden review reads your answers from standard input, " +
				"so the capture cannot be -. Use golden accept")
		}
		return goldenAction(true, runGoldenReview)(c)
	}}
}

// runGoldenReview validates all captures, and then asks about each difference.
func runGoldenReview(run *goldenRun) error {
	var updates []golden.Update
	err := run.compareCaptures(func(c *golden.Comparison) {
		if c.State == golden.Matching {
			updates = append(updates, c.Keep())
			c.Difference = nil
		} else if !c.CanAccept() {
			run.reportRefusal(c)
		}
	})
	if err != nil {
		return err
	}
	if run.exitCode != exitOK {
		run.printError(nothingWritten)
		return nil
	}
	a := &reviewPrompter{
		invocation:    run.invocation,
		input:         bufio.NewScanner(run.Stdin),
		style:         run.textStyle(),
		acceptedRules: make(map[string]bool),
	}
	for _, c := range run.comparisons {
		if c.State == golden.Matching {
			run.print(displayName(c.Capture) + ": no differences to review\n")
			continue
		}
		if again := run.compareAgain(c); again.State == golden.Matching {
			updates = append(updates, again.Keep())
			run.print(coveredLine(c.Capture, again.Accepted.Capture))
			continue
		}
		questions := run.reviewQuestions(c)
		accepted := a.reviewCapture(c, questions)
		if err := a.input.Err(); err != nil {
			return fmt.Errorf("standard input: %w", err)
		}
		if run.stdout.err != nil {
			return nil //nolint:nilerr // the prompts were not shown; finish reports the write error
		}
		skipped := len(questions) - len(accepted)
		staysDiscontinuous := c.IsDiscontinuous() && !accepted[golden.ClusterKey]
		run.raiseExitCodeIf(skipped > 0 || staysDiscontinuous, exitFindings)
		run.print(fmt.Sprintf("%s: %d accepted, %d skipped\n", displayName(c.Capture), len(accepted), skipped))
		if len(accepted) == 0 {
			continue
		}
		next := c.Accept(func(key string) bool { return c.IsNewReport || accepted[key] })
		if err := run.applyReviewed(c.Update(next)); err != nil {
			return err
		}
	}
	// A dated capture that matched may have got another baseline.
	return run.applyReviewed(updates...)
}

// compareAgain compares the report of c with the store as it is now. The review of an earlier
// capture in a dated series may have accepted the same changes.
func (run *goldenRun) compareAgain(c *golden.Comparison) *golden.Comparison {
	if run.store.BaselineName(c.Capture) == c.Capture {
		return c
	}
	again := run.store.Compare(c.Current, run.redactions)
	again.ApplyFilter(run.filter)
	return again
}

// applyReviewed writes the golden files that updates need, and names them.
func (run *goldenRun) applyReviewed(updates ...golden.Update) error {
	written, err := run.store.Apply(updates)
	for _, capture := range slices.Sorted(maps.Keys(written)) {
		run.print(run.wroteLine(capture))
	}
	return err
}

// A reviewQuestion asks the user whether to accept one change to a golden.
type reviewQuestion struct {
	key, title   string
	details      page.Answer
	rule         string // empty for changes to the cluster's state
	needsConsent bool   // "accept all" asks this question anyway
}

// reviewQuestions returns one question for all changes to the cluster's state, followed by one per
// changed finding. If there is no golden yet, a single question covers the whole report.
func (run *goldenRun) reviewQuestions(c *golden.Comparison) []reviewQuestion {
	if c.IsNewReport {
		return []reviewQuestion{{
			key:          golden.ClusterKey,
			title:        c.Summary(),
			details:      statediff.Printable(c.Difference.Difference),
			needsConsent: run.needsConsent(c.Difference),
		}}
	}
	var questions []reviewQuestion
	isOlder := len(c.OlderDocuments) > 0
	if c.HasClusterChanges() && run.filter != golden.OnlyResolved {
		withoutFindings := *c.Difference.Difference
		withoutFindings.Findings = nil
		withoutFindings.LinterChange = nil
		questions = append(questions, reviewQuestion{
			key:          golden.ClusterKey,
			title:        "cluster changes",
			details:      statediff.Printable(&withoutFindings),
			needsConsent: isOlder,
		})
	}
	for _, change := range c.Findings {
		var summary string
		if rule := rules.Find(change.Rule); rule != nil {
			summary = rule.Summary
		}
		questions = append(questions, reviewQuestion{
			key:          change.Key(),
			title:        "finding: " + change.Kind.Label(),
			details:      statediff.PrintableChange(c.Difference.Difference, change, summary),
			rule:         change.Rule,
			needsConsent: isOlder || golden.IsNewError(change),
		})
	}
	return questions
}

// reviewHelp explains the keys of the review prompt.
//
//go:embed help/review-keys
var reviewHelp string

const reviewPrompt = "\n[a]ccept  [s]kip  [b]ack  [e]xplain  [ar] rule  [A]ll  [q]uit  [?]: "

// A reviewPrompter shows changes one at a time and prompts the user to accept or skip each.
type reviewPrompter struct {
	*invocation
	input *bufio.Scanner
	style page.Options
	// These fields record answers that also apply to later questions: "A", "q" and "ar".
	acceptRest, skipRest bool
	acceptedRules        map[string]bool
}

// reviewCapture asks the questions about the capture of c and returns the keys of the accepted
// changes.
func (a *reviewPrompter) reviewCapture(c *golden.Comparison, questions []reviewQuestion) map[string]bool {
	accepted := make(map[string]bool)
	var asked []int // indices of the questions shown so far, for going back
	for i := 0; i < len(questions); i++ {
		q := questions[i]
		isCoveredByAcceptAll := a.acceptRest && !q.needsConsent
		accepted[q.key] = a.acceptedRules[q.rule] || isCoveredByAcceptAll
		if accepted[q.key] || a.skipRest {
			continue
		}
		if len(asked) == 0 {
			a.print("\n== " + displayName(c.Capture) + " ==\n")
			if c.LinterChange != nil {
				a.print(formatParagraph(a.style, c.LinterChange.String()))
			}
			a.print(formatAddedFacts(a.style, c))
		}
		a.print(fmt.Sprintf("\n%d of %d: %s\n%s", i+1, len(questions), q.title, a.style.Render(q.details)))
		switch answer := a.readAnswer(q); {
		case answer != "b":
			accepted[q.key] = answer != "s" && answer != "q"
			asked = append(asked, i)
			a.acceptRest = a.acceptRest || answer == "A"
			a.skipRest = answer == "q"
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
		needsRule := answer == "ar" || answer == "e"
		switch rule := rules.Find(q.rule); {
		case needsRule && q.rule == "":
			a.print("\nthis difference does not belong to a rule\n")
		case slices.Contains([]string{"a", "A", "ar", "s", "q", "b"}, answer):
			return answer
		case answer == "e" && rule == nil:
			a.print("\nthis version of restate-lint has no rule " + displayName(q.rule) + "\n")
		case answer == "e":
			a.print("\n" + a.style.Render(ruledocs.Printable(rule)))
		case answer == "?":
			a.print("\n" + reviewHelp)
		default:
			a.print("type one of these keys and press Enter, or ? for help\n")
		}
	}
}
