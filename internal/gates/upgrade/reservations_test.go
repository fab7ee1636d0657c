package upgrade

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/given"
	"restate-lint/rules"
	"restate-lint/snapshots/evidence"
)

// evaluateGiven evaluates a change of the cluster that fact describes. route is "1.8.2",
// "back 1.7.14" or "1.8.2 back 1.7.14".
func evaluateGiven(t *testing.T, fact given.Fact, route string, uses ...string) *Report {
	t.Helper()
	to, back, _ := strings.Cut(route, "back ")
	report, err := Evaluate("test", given.Cluster(t, fact), rules.All(), Request{
		To: mustParseTarget(t, strings.TrimSpace(to)), RollbackTo: mustParseTarget(t, back), UsedFeatures: uses,
	})
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestWithholdGo_Decisions(t *testing.T) {
	type names = []string
	var (
		all      = given.All
		pending  = all(runs(t, "1.7.12"), replicasReport())
		migrated = all(runs(t, "1.7.12"), replicasReport(evidence.VqueuesFeature))
		halfway  = all(runs(t, "1.8.2", "1.7.12"), replicasReport())
		upgraded = all(runs(t, "1.8.1"), replicasReport())
		export   = all(runs(t, "1.7.12"), given.OnlyMetadata)
		blocked  = all(given.SealedOn(1, 2, 5), given.Removed(5))
		lagging  = given.Samples([]int{900, 800}, []int{950, 899})
		declared = names{NoDelayedCalls}
		crash    = names{delayedCallsID}
		patch    = names{unknownReleaseID}
	)
	for _, row := range []struct {
		name     string
		fact     given.Fact
		route    string
		uses     names
		want     string // the first word of the report
		unknowns names
	}{
		{"no delayed calls are sent", pending, "1.8.2", declared, "GO", nil},
		{"to 1.8.0", pending, "1.8.0", nil, "UNKNOWN", crash},
		{"to 1.8.1", pending, "1.8.1", nil, "UNKNOWN", crash},
		{"to 1.8.2", pending, "1.8.2", nil, "UNKNOWN", crash},
		{"to a hotfix", pending, "1.8.1-hotfix.3", nil, "UNKNOWN", crash},
		{"to a hotfix, without delayed calls", pending, "1.8.1-hotfix.3", declared, "GO", nil},
		{"no features are used", pending, "1.8.2", names{NoFeature}, "UNKNOWN", crash},
		{"with a rollback", pending, "1.8.2 back 1.7.14", nil, "UNKNOWN", crash},
		{"halfway", halfway, "1.8.2", nil, "UNKNOWN", crash},
		{"an export", export, "1.8.2", nil, "UNKNOWN", names{delayedCallsID, noLiveStateID}},
		{"an export of a healthy cluster", all(export, given.AssumedHealthy), "1.8.2", nil, "UNKNOWN", crash},
		{"all partitions have migrated", migrated, "1.8.2", nil, "GO", nil},
		{"within 1.7", pending, "1.7.14", nil, "GO", nil},
		{"within 1.7, without delayed calls", pending, "1.7.14", declared, "GO", nil},
		{"within 1.8", upgraded, "1.8.2", nil, "GO", nil},
		{"all nodes have restarted", upgraded, "1.8.1", nil, "DONE", nil},
		{"data is at risk", all(pending, blocked), "1.8.2", nil, "NO-GO", nil},
		{"a follower lags", all(pending, lagging), "1.8.2", nil, "WAIT", nil},

		{"to an unknown patch", pending, "1.7.20", nil, "UNKNOWN", patch},
		{"to a hotfix of an unknown patch", pending, "1.7.20-hotfix.1", nil, "UNKNOWN", patch},
		{"to an unknown patch of 1.8", pending, "1.8.9", nil, "UNKNOWN", names{unknownReleaseID, delayedCallsID}},
		{"to an unknown patch, without delayed calls", pending, "1.8.9", declared, "UNKNOWN", patch},
		{"back to an unknown patch", upgraded, "back 1.7.20", names{NoFeature}, "UNKNOWN", patch},
		{"with a rollback to an unknown patch", migrated, "1.8.2 back 1.7.20", nil, "UNKNOWN", patch},
		{"from an unknown patch", all(migrated, runs(t, "1.7.20")), "1.8.2", nil, "GO", nil},
		{"all nodes run an unknown patch", all(pending, runs(t, "1.7.20")), "1.7.20", nil, "DONE", nil},
		{"to an unknown patch, while data is at risk", all(pending, blocked), "1.7.20", nil, "NO-GO", nil},
		{"to an unknown patch, while a follower lags", all(pending, lagging), "1.7.20", nil, "WAIT", nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			report := evaluateGiven(t, row.fact, row.route, row.uses...)
			if text := unwrappedText(report); !strings.HasPrefix(text, row.want+":") {
				t.Errorf("want the answer %s:\n%s", row.want, text)
			}
			if got := findingIDs(report.ofClass(Unknown)); !slices.Equal(got, row.unknowns) {
				t.Errorf("the unknowns are %q, want %q", got, row.unknowns)
			}
			if report.Verdict != VerdictGo && report.RestartLoop != nil {
				t.Errorf("the verdict %s has a script for the restarts, want none", report.Verdict)
			}
		})
	}
}

func TestPrintable_ReservationKeepsReportWhole(t *testing.T) {
	pending := given.All(runs(t, "1.7.12"), replicasReport())
	for _, row := range []struct {
		route, known string
		reasons      []string
	}{
		{"1.8.2", "1.8.2", []string{"crash", "Stop such calls", "--uses no-delayed-calls", "wait for a release"}},
		{"1.7.20", "1.7.14", []string{"does not know Restate 1.7.20", "1.7.14", "would get a GO"}},
		{"1.8.9", "1.8.2", []string{"does not know Restate 1.8.9", "would get UNKNOWN too"}},
	} {
		t.Run(row.route, func(t *testing.T) {
			withheld, allowed := evaluateGiven(t, pending, row.route), evaluateGiven(t, pending, row.known, NoDelayedCalls)
			for _, phrase := range row.reasons {
				if got := unwrappedText(withheld); !strings.Contains(got, phrase) {
					t.Errorf("the report lacks %q:\n%s", phrase, got)
				}
			}
			isSameAction := func(a, b actions.Step) bool { return a.Action == b.Action }
			if !slices.EqualFunc(withheld.Steps, allowed.Steps, isSameAction) {
				t.Errorf("the steps are\n%s\nwant those of the go:\n%s", stepsText(withheld), stepsText(allowed))
			}
			text := unwrappedText(withheld)
			if got, want := strings.Contains(text, "scheduled_at IS NOT NULL"), row.known == "1.8.2"; got != want {
				t.Errorf("the report has the query for delayed calls: %t, want %t\n%s", got, want, text)
			}
		})
	}
}

func TestPrintable_CommandsRepeatDeclaration(t *testing.T) {
	command := regexp.MustCompile(`restate-lint upgrade --.*`)
	for name, fact := range map[string]given.Fact{
		"before":  given.All(runs(t, "1.7.12"), replicasReport()),
		"halfway": given.All(runs(t, "1.8.2", "1.7.12"), replicasReport()),
		"export":  given.All(runs(t, "1.7.12"), given.OnlyMetadata),
		"too old": runs(t, "1.6.2"),
	} {
		t.Run(name, func(t *testing.T) {
			report := evaluateGiven(t, fact, "1.8.2", NoDelayedCalls, NoFeature)
			commands := command.FindAllString(page.Options{ShowAll: true}.Render(Printable(report)), -1)
			if len(commands) == 0 {
				t.Fatal("the report has no upgrade command, want some")
			}
			for _, got := range commands {
				if !strings.Contains(got, "--uses "+NoDelayedCalls) {
					t.Errorf("the report has the command %q, want the declaration in it", got)
				}
			}
		})
	}
}

func TestPrintable_WaitAllowsRestartOfStuckFollower(t *testing.T) {
	text := unwrappedText(evaluateGiven(t, given.Samples([]int{900, 800}, []int{950, 800}), "1.7.14"))
	for _, want := range []string{"does not move at all, restart its node", "Do not restart any other node yet"} {
		if !strings.Contains(text, want) {
			t.Errorf("the text lacks %q:\n%s", want, text)
		}
	}
}
