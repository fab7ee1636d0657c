package upgrade

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/message"
	"restate-lint/analyze/page"
	"restate-lint/internal/testing/given"
	"restate-lint/rules"
	"restate-lint/rules/knownfaults"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/compat"
	"restate-lint/snapshots/evidence"
)

// runs sets the releases of N1, N2 and so on. The other nodes run the last of them.
func runs(t *testing.T, releases ...string) given.Fact {
	return given.All(given.Release(releases[0]), given.Capture(func(c *evidence.Capture) {
		for node := range c.Nodes.All() {
			node.Release = mustParseTarget(t, releases[min(int(node.ID), len(releases))-1])
		}
	}))
}

// replicasReport makes all replicas report features.
func replicasReport(features ...string) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		for i := range c.Live.Processors {
			replica := &c.Live.Processors[i]
			replica.Features, replica.ReportsFeatures, replica.ReportsStorageFeatures = features, true, true
		}
	})
}

func TestPrecautions_Decisions(t *testing.T) {
	const (
		dropped    = "drops pending state changes"
		undone     = "can undo acknowledged writes"
		timer      = "can fire a timer"
		scopes     = "Do not start using scopes"
		awakeables = "Do not complete awakeables"
		afterwards = "also applies afterwards, until no worker runs a release from 1.7.0"
	)
	var (
		all      = given.All
		old      = runs(t, "1.7.12")
		mixed    = runs(t, "1.8.1", "1.7.12")
		patches  = runs(t, "1.7.14", "1.7.12")
		upgraded = runs(t, "1.8.1")
		pending  = replicasReport()
		migrated = replicasReport(evidence.VqueuesFeature)
		export   = given.OnlyMetadata
		blocked  = all(given.SealedOn(1, 2, 5), given.Removed(5))
		starting = given.Capture(func(c *evidence.Capture) {
			c.Live.Processors[0].LastAppliedLSN, c.Live.Processors[1].LastAppliedLSN = 0, 0
		})
	)
	for _, row := range []struct {
		name     string
		fact     given.Fact
		to, back string
		want     []string
	}{
		{"the restarts bring 1.8", all(old, pending), "1.8.1", "", []string{dropped, undone, timer, scopes}},
		{"the restarts bring a patch", all(old, pending), "1.7.14", "", nil},
		{"the restarts leave a faulty patch", all(old, migrated), "1.7.14", "", nil},
		{"blocked before the first restart", all(old, pending, blocked), "1.8.1", "", nil},
		{"blocked on a faulty patch", all(old, migrated, blocked), "1.8.1", "", nil},
		{"blocked between two patches", all(patches, pending, blocked), "1.8.1", "", nil},
		{"blocked between two patches, with vqueues", all(patches, migrated, blocked), "1.7.14", "", []string{undone}},

		{"blocked halfway", all(mixed, pending, blocked), "1.8.1", "", []string{dropped, undone, timer, scopes}},
		{"blocked halfway, on an export", all(mixed, blocked, export), "1.8.1", "", []string{dropped, undone, timer, scopes}},
		{"blocked halfway, after the migration", all(mixed, migrated, blocked), "1.8.1", "", []string{undone, timer}},
		{"a rollback is blocked halfway", all(mixed, pending, blocked), "", "1.7.14", []string{dropped, undone, timer, scopes, afterwards}},
		{"a rollback to a fixed patch", all(upgraded, migrated), "", "1.7.14", []string{timer}},
		{"a rollback to a faulty patch", all(upgraded, migrated), "", "1.7.12", []string{undone, timer, afterwards}},
		{"blocked before the first restart of a rollback", all(upgraded, migrated, blocked), "", "1.7.12", nil},

		{"a refused rollback to the running release", all(upgraded, blocked, export), "", "1.8.1", nil},
		{"a rollback that leaves the releases mixed", all(mixed, migrated), "", "1.8.1", []string{undone, timer, afterwards}},

		{"all have restarted, and migrate", all(upgraded, pending), "1.8.1", "", []string{dropped, scopes}},
		{"all have restarted, and are blocked", all(upgraded, pending, blocked), "1.8.1", "", []string{dropped, scopes}},
		{"all have restarted, on an export", all(upgraded, blocked, export), "1.8.1", "", []string{dropped, scopes}},
		{"all have migrated", all(upgraded, migrated), "1.8.1", "", nil},
		{"all run a faulty patch, on an export", all(old, export), "1.7.12", "", []string{undone}},

		{"the restarts leave 1.6", runs(t, "1.6.2"), "1.7.14", "", []string{awakeables}},
		{"the restarts bring a patch of 1.6", runs(t, "1.6.1"), "1.6.2", "", []string{awakeables}},
		{"a rollback to 1.6", all(old, pending), "", "1.6.2", []string{awakeables}},
		{"blocked on 1.6", all(runs(t, "1.6.2"), blocked), "1.7.14", "", nil},
		{"all run 1.6", runs(t, "1.6.2"), "1.6.2", "", nil},

		{"a later patch, during the migration", all(upgraded, pending, blocked), "1.8.2", "", []string{dropped, scopes}},
		{"a later patch, after the migration", all(upgraded, migrated, blocked), "1.8.2", "", nil},
		{"a later patch, while all replicas start", all(upgraded, pending, starting), "1.8.2", "", nil},
		{"a later patch, on an export", all(upgraded, export), "1.8.2", "", nil},
		{"halfway to a later patch, on an export", all(runs(t, "1.8.2", "1.8.1"), blocked, export), "1.8.2", "", nil},
	} {
		t.Run(row.name, func(t *testing.T) {
			request := Request{
				To: mustParseTarget(t, row.to), RollbackTo: mustParseTarget(t, row.back), UsedFeatures: []string{NoFeature},
			}
			report, err := Evaluate("test", given.Cluster(t, row.fact), rules.All(), request)
			if err != nil {
				t.Fatal(err)
			}
			text := unwrappedText(report)
			stated := wording.Join(cmp.Or(report.Precautions, &Precautions{}).Rules, " ")
			if got, want := strings.HasPrefix(stated, againstDelayedCalls.Rule), slices.Contains(row.want, dropped); got != want {
				t.Errorf("the precautions begin with delayed calls: %t, want %t\n%s", got, want, text)
			}
			for _, phrase := range []string{dropped, undone, timer, scopes, afterwards, awakeables} {
				if got, want := strings.Contains(stated, phrase), slices.Contains(row.want, phrase); got != want {
					t.Errorf("the precautions of the %s have %q: %t, want %t\n%s", report.Verdict, phrase, got, want, text)
				}
			}
			if !strings.Contains(text, stated) {
				t.Errorf("the text lacks the precautions %q:\n%s", stated, text)
			}
			if stated != "" && strings.Contains(text, "you may edit state") {
				t.Errorf("the text ends the precautions %q, which still hold:\n%s", stated, text)
			}
		})
	}
}

// The text of a "go" leaves out each warning with isPrecaution, so it must print the precaution.
func TestPrintable_HiddenWarningHasItsPrecaution(t *testing.T) {
	precautionOfHazard := map[string]*knownfaults.Precaution{
		"state-changes-dropped": &againstDroppedChanges, delayedCallsID: &againstDelayedCalls,
	}
	isUntested := make(map[string]bool)
	for _, g := range slices.Concat(upgradeHazards, rollbackHazards) {
		isUntested[g.id] = isUntested[g.id] || g.isPrecaution
	}
	for _, fault := range slices.Concat(knownfaults.OfReleases(), knownfaults.OfMixedReleases()) {
		isUntested[fault.ID()] = isUntested[fault.ID()] || fault.Precaution != nil
	}
	for _, report := range allowedChanges(t) {
		text := unwrappedText(report)
		for _, hidden := range lists.Filter(report.ofClass(Warning), func(f Finding) bool { return f.isPrecaution }) {
			isUntested[hidden.Gate] = false
			want := precautionOfHazard[hidden.Gate]
			if hidden.fault != nil {
				want = hidden.fault.Precaution
			}
			if want == nil {
				t.Fatalf("the warning %s is hidden, want its precaution in precautionOfGate", hidden.Gate)
			}
			for _, sentence := range []string{want.Rule, want.Reason} {
				if !strings.Contains(text, sentence) {
					t.Errorf("the text hides the warning %s, and lacks %q:\n%s", hidden.Gate, sentence, text)
				}
			}
		}
	}
	for id, untested := range isUntested {
		if untested {
			t.Errorf("no report has the warning %s, want a row of allowedChanges for it", id)
		}
	}
}

// allowedChanges returns each "go" among upgrades and rollbacks, before and after the migration.
func allowedChanges(t *testing.T) (reports []*Report) {
	for _, row := range []struct{ running, to, back string }{
		{"1.6.2", "1.7.12", ""},
		{"1.7.12", "1.8.1", ""},
		{"1.7.14", "1.8.1", ""},
		{"1.8.1 1.7.12", "1.8.1", ""},
		{"1.8.1 1.7.12", "", "1.7.12"},
		{"1.8.1", "", "1.7.12"},
		{"1.8.1", "", "1.7.14"},
	} {
		request := Request{
			To: mustParseTarget(t, row.to), RollbackTo: mustParseTarget(t, row.back),
			UsedFeatures: []string{NoFeature, NoDelayedCalls},
		}
		for _, state := range []given.Fact{replicasReport(), replicasReport(evidence.VqueuesFeature), given.OnlyMetadata} {
			capture := given.Cluster(t, runs(t, strings.Fields(row.running)...), state)
			report, err := Evaluate("test", capture, rules.All(), request)
			if err != nil {
				t.Fatal(err)
			}
			if report.Verdict == VerdictGo {
				reports = append(reports, report)
			}
		}
	}
	return reports
}

func unwrappedText(report *Report) string {
	return strings.Join(strings.Fields(page.Options{}.Render(Printable(report))), " ")
}

// A prohibition of check need not block the change. It then stands beside the precautions.
func TestPrintable_GoStatesProhibitionsOfCheck(t *testing.T) {
	for _, to := range []string{"1.7.14", "1.8.1"} {
		t.Run(to, func(t *testing.T) {
			report := mustEvaluate(t, singleNodeFiles("1.7.12"), to, "")
			assertVerdict(t, report, VerdictGo)
			report.forbidden = "Keep the disk of N1."
			if text := unwrappedText(report); !strings.Contains(text, report.forbidden) {
				t.Errorf("the text lacks %q:\n%s", report.forbidden, text)
			}
		})
	}
}

// The report on an export leaves out the restarts, but never their warning.
func TestPrintable_GoOnExportStatesWarningOfRestarts(t *testing.T) {
	capture := given.Cluster(t, given.OnlyMetadata, given.OpenSegment(cluster.Replication{Node: 3}, 1, 2, 3),
		given.Storage("read-only", 4, 5))
	evaluate := func(assumeHealthy bool) *Report {
		capture.AssumeHealthy = assumeHealthy
		report, err := Evaluate("test", capture, []*lint.Rule{}, Request{To: compat.Release(7, 14)})
		if err != nil {
			t.Fatal(err)
		}
		return report
	}
	report := evaluate(true)
	assertVerdict(t, report, VerdictGo)
	restart := report.Steps[len(report.Steps)-2]
	if restart.Warning == nil {
		t.Fatalf("the step %v has no warning, want one of downtime", restart.Do)
	}
	for _, text := range []string{unwrappedText(report), unwrappedText(evaluate(false))} {
		if !strings.Contains(text, fmt.Sprint(restart.Warning)) {
			t.Errorf("the text lacks the warning %q:\n%s", restart.Warning, text)
		}
	}
}

// The other direction has steps of its own, and so needs the precautions that they bring.
func TestPrintable_AlternativeStatesItsPrecautions(t *testing.T) {
	capture := given.Cluster(t, runs(t, "1.8.1", "1.7.12"), replicasReport(evidence.VqueuesFeature))
	request := Request{RollbackTo: compat.Release(7, 14), UsedFeatures: []string{NoFeature}}
	report, err := Evaluate("test", capture, rules.All(), request)
	if err != nil {
		t.Fatal(err)
	}
	assertVerdict(t, report.Alternative, VerdictGo)
	_, alternative, _ := strings.Cut(page.Options{ShowAll: true}.Render(Printable(report)), "Alternative:")
	if !strings.Contains(alternative, "Do not edit state") {
		t.Errorf("the alternative does not forbid an edit of state:\n%s", alternative)
	}
}

// Without a release there is no answer, but the error still says what check forbids.
func TestEvaluate_RefusalStatesProhibitionsOfCheck(t *testing.T) {
	noRelease := given.Capture(func(c *evidence.Capture) {
		c.CompactSchema = true // so that the upgrade may be what ends the outage
		for node := range c.Nodes.All() {
			node.Release = cluster.Release{}
		}
	})
	capture := given.Cluster(t, given.Release(""), noRelease, given.Down(3, 4, 5))
	_, err := Evaluate("test", capture, rules.All(), Request{To: compat.Release(8, 1)})
	if !errors.Is(err, ErrUnknownRelease) {
		t.Fatalf("Evaluate() error = %v, want ErrUnknownRelease", err)
	}
	if !strings.Contains(err.Error(), "Keep all disks") {
		t.Errorf("Evaluate() error = %v, want the prohibitions of check in it", err)
	}
}

// A NO-GO that leaves the repair to check prints the plan through the last step that prevents harm.
func TestAddRepairSummary_Decisions(t *testing.T) {
	var (
		warning = message.New("Mind this.")
		plain   = actions.Step{Action: actions.StartNodes}
		stop    = actions.Step{Action: actions.StopForeignNodes}
	)
	for _, row := range []struct {
		name  string
		steps []actions.Step
		want  int
	}{
		{"no step prevents harm", []actions.Step{plain, plain}, 0},
		{"foreign nodes must stop", []actions.Step{plain, stop, plain}, 2},
		{"the cluster must be preserved", []actions.Step{plain, {Action: actions.PreserveCluster}, plain}, 2},
		{"requests must stop", []actions.Step{plain, {Action: actions.StopRequests}, plain}, 2},
		{"no repair is known", []actions.Step{plain, plain, {Action: actions.NoKnownRepair}}, 3},
		{"a later step prevents harm too", []actions.Step{stop, plain, stop, plain}, 3},
		{"a passive step warns", []actions.Step{plain, {Action: actions.DiagnosePartitionStart, Warning: warning}, plain}, 2},
		{"a change warns of itself", []actions.Step{plain, {Action: actions.TrimLogs, Warning: warning}}, 0},
		{"a node must keep running", []actions.Step{plain, {Action: actions.TrimLogs, KeepRunning: []cluster.NodeID{1}}}, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, given.SealedOn(1, 2, 5), given.Removed(5))
			report, err := Evaluate("test", capture, rules.All(), Request{To: compat.Release(8, 1)})
			if err != nil {
				t.Fatal(err)
			}
			report.Steps = nil
			for i, step := range row.steps {
				step.Number, step.Do = i+1, message.New("Take this step.")
				report.Steps = append(report.Steps, step)
			}
			if text := unwrappedText(report); strings.Count(text, "Take this step.") != row.want {
				t.Errorf("want the first %d steps:\n%s", row.want, text)
			}
		})
	}
}

// A release candidate may have any hazard of its release, so no change to it, and no rollback from
// it, is known to be safe. Nodes that already run it get the precautions of the release.
func TestPreRelease_Decisions(t *testing.T) {
	const candidate = "1.8.0-rc.1"
	to := func(release string) Request { return Request{To: mustParseTarget(t, release)} }
	backTo := func(release string) Request { return Request{RollbackTo: mustParseTarget(t, release)} }
	for _, row := range []struct {
		name      string
		running   []string
		request   Request
		isUnknown bool
		forbids   string // a part of the precautions
	}{
		{"to the release", []string{"1.7.12"}, to("1.8.0"), false, "drops pending state changes"},
		{"to a hotfix", []string{"1.7.12"}, to("1.8.0-hotfix.1"), false, "drops pending state changes"},
		{"to the candidate", []string{"1.7.12"}, to(candidate), true, ""},
		{"halfway to the candidate", []string{candidate, "1.7.12"}, to(candidate), true, "drops pending state changes"},
		{"old workers beside the candidate", []string{candidate, "1.7.12"}, to(candidate), true, "can fire a timer"},
		{"from the candidate to its release", []string{candidate}, to("1.8.0"), false, "drops pending state changes"},
		{"back from the candidate", []string{candidate}, backTo("1.7.14"), true, ""},
		{"back to the candidate", []string{"1.8.0"}, backTo(candidate), true, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			capture := given.Cluster(t, given.OnlyMetadata, runs(t, row.running...))
			report, err := Evaluate("test", capture, rules.All(), row.request)
			if err != nil {
				t.Fatal(err)
			}
			unknowns := findingIDs(report.ofClass(Unknown))
			if got := slices.Contains(unknowns, unknownReleaseID); got != row.isUnknown {
				t.Errorf("the unknowns are %q, want %s among them: %t", unknowns, unknownReleaseID, row.isUnknown)
			}
			if got := fmt.Sprint(report.Precautions); !strings.Contains(got, row.forbids) {
				t.Errorf("the precautions are %s, want %q in them", got, row.forbids)
			}
		})
	}
}
