package cases_test

import (
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/format"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/noderefs"
	"restate-lint/analyze/report"
	"restate-lint/internal/testing/invariant"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/text/escape"
)

func hasError(r *diagnosis.Result) bool {
	return slices.ContainsFunc(r.Findings, func(f lint.Finding) bool { return f.Severity == lint.Error })
}

var (
	// allClearTexts are the all-clear verdicts in any format: "available" with nothing after
	// it in the label, and the labels for a capture without liveness data.
	allClearTexts = []string{
		"AVAILABLE:", "AVAILABLE**", `AVAILABLE"`, "AVAILABLE, but", "AVAILABLE on ", ">Available</span>",
		"NO PROBLEMS FOUND", "No problems found", "no problems found", "ASSUMED AVAILABLE", "Assumed available", "assumed available",
		"no findings",
	}
	alarmPattern = regexp.MustCompile(`ERROR|OUTAGE|DATA LOST`)
)

func checkNoAllClearWithError(t *testing.T, r *checkedCapture) bool {
	if !hasError(r.Result) {
		return false
	}
	if r.Verdict.Severity != lint.Error || !alarmPattern.MatchString(r.Verdict.Label) {
		t.Errorf("%s has an error, but the verdict is %+v", r.Name, r.Verdict)
	}
	for _, f := range format.Formats() {
		report := r.report(t, f.Name, withNotes)
		for _, allClear := range allClearTexts {
			if strings.Contains(report, allClear) {
				t.Errorf("%s has an error, but the %s report shows %q", r.Name, f.Name, allClear)
			}
		}
		// These two formats list problems only, so they show the verdict at least on an outage.
		optional := (f.Name == "line" || f.Name == "gitlab") && r.Health.Service != health.Outage ||
			f.Name == "prometheus" // which has no text
		if !optional && !strings.Contains(strings.ToLower(report), strings.ToLower(strings.TrimPrefix(r.Verdict.Label, "AVAILABLE, "))) {
			t.Errorf("%s: the %s report lacks the verdict %q", r.Name, f.Name, r.Verdict.Label)
		}
	}
	return true
}

// absentMembers returns the removed, disabled and unknown members of the segments of s that are in
// one of states.
func absentMembers(s *evidence.Capture, states noderefs.SegmentState) (absent []cluster.NodeID) {
	if _, canRun := lint.CheckRequirements(s.Snapshot, rules.Find("nodeset-unknown-node").Requires...); !canRun {
		return nil
	}
	for log := range s.Logs.All() {
		for i, segment := range log.Segments {
			if segment.Placement == nil || noderefs.NewSegment(log, i, log.TrimPoint).State&states == 0 {
				continue
			}
			for _, m := range s.Nodes.Members(segment.Placement.Nodeset) {
				if m.Class.MayBeRemoved() || m.Class == cluster.Unknown || m.State == cluster.StorageDisabled || m.WasNeverLogServer() {
					absent = append(absent, m.Node)
				}
			}
		}
	}
	slices.Sort(absent)
	return slices.Compact(absent)
}

func checkVerdictNamesAbsentNodes(t *testing.T, r *checkedCapture) bool {
	absent := absentMembers(r.Capture, noderefs.Untrimmed|noderefs.Trimmed)
	_, named, _ := strings.Cut(r.Verdict.WithCaveats(), "odesets reference ")
	for _, id := range absent {
		if !strings.Contains(named, id.String()+" (") {
			t.Errorf("%s: the verdict does not name %v: %s", r.Name, id, r.Verdict.Text())
		}
	}
	if len(absent) == 0 && named != "" {
		t.Errorf("%s has no absent member, but the verdict is %s", r.Name, r.Verdict.Text())
	}
	return len(absent) > 0
}

func checkNodesetRulesFailLikeFullRun(t *testing.T, full *checkedCapture) bool {
	selected, err := rules.Matching(rules.All(), "nodeset-*")
	if err != nil {
		t.Fatal(err)
	}
	faulty := len(absentMembers(full.Capture, noderefs.Untrimmed)) > 0
	if fails := hasError(invariant.Check(t, full.Capture, selected, analyze.Options{})); fails != faulty || faulty && !hasError(full.Result) {
		t.Errorf("%s: absent members: %t, nodeset rules fail: %t, full run fails: %t", full.Name, faulty, fails, hasError(full.Result))
	}
	return faulty
}

var countsPattern = regexp.MustCompile(`(?m)^(\d+ (?:error|warning|note).*?) · `)

func checkCountsAgree(t *testing.T, r *checkedCapture) bool {
	if len(r.Findings) == 0 {
		return false
	}
	report := r.report(t, "text", withNotes)
	found := countsPattern.FindAllStringSubmatch(report, -1)
	if found == nil {
		t.Errorf("%s: no counts in\n%s", r.Name, report)
		return true
	}
	counts := found[len(found)-1][1]
	report = letterPattern.ReplaceAllString(report, "  ")
	for _, severity := range []string{"error", "warning", "note"} {
		listed := strings.Count(report, "\n  "+severity+"  ") + strings.Count(report, "Not shown: 1 "+severity)
		if listed > 0 != strings.Contains(counts, severity) || listed > 0 && !strings.Contains(" "+counts, fmt.Sprintf(" %d %s", listed, severity)) {
			t.Errorf("%s: %d problems are listed as %s, but the counts are %q", r.Name, listed, severity, counts)
		}
	}
	if all := r.report(t, "text", everything); !strings.Contains(all, "\n"+counts+" · ") {
		t.Errorf("%s: --all lacks the counts %q", r.Name, counts)
	}
	if page := html.UnescapeString(r.report(t, "html", withNotes)); !strings.Contains(page, ">"+counts+"<") {
		t.Errorf("%s: the HTML report lacks the counts %q", r.Name, counts)
	}
	return true
}

// findingDetailPattern matches the segments and the commands that are listed under a finding.
var findingDetailPattern = regexp.MustCompile(`(?m)^ {11,}(log \d+, segment \d+  |Run: .*\n)`)

func checkNothingIsPrintedTwice(t *testing.T, r *checkedCapture) bool {
	report := r.report(t, "text", withNotes)
	details := findingDetailPattern.FindAllStringSubmatch(report, -1)
	steps := slices.Concat(r.Steps, r.LaterSteps)
	for _, f := range r.Findings {
		for _, step := range f.Steps {
			if step.Number == 0 {
				steps = append(steps, step)
			}
		}
	}
	for _, detail := range details {
		withCommand := 0 // different steps can have the same command
		for _, step := range steps {
			for _, command := range []string{step.PreconditionCommand.String(), step.Command.String()} {
				if command != "" && strings.HasSuffix(detail[1], " "+command+"\n") {
					withCommand++
				}
			}
		}
		if strings.Count(report, detail[1]) > max(1, withCommand) {
			t.Errorf("%s: %q is printed twice in\n%s", r.Name, detail[1], report)
		}
	}
	return len(details) > 0
}

func checkSkippingRulesKeepsTheState(t *testing.T, full *checkedCapture) bool {
	if full.Health.Service != health.Outage {
		return false
	}
	bare := invariant.Check(t, full.Capture, nil, analyze.Options{})
	if len(bare.Findings) > 0 || bare.Verdict.Severity != lint.Error || !strings.Contains(bare.Verdict.Label, "OUTAGE") {
		t.Errorf("%s: %s\nwithout rules: %s", full.Name, full.Verdict.Text(), bare.Verdict.Text())
	}
	return true
}

func unwrap(text string) string { return strings.Join(strings.Fields(text), " ") }

var (
	inlineCommand = regexp.MustCompile("`[^`]*`")
	actsOnServer  = regexp.MustCompile(`(?i)\b(stop|start|restart|empty|upgrade)\b`)
)

// An instruction to stop, start or empty a server has its name beside its id, and no command has.
func checkStepsNameTheirServers(t *testing.T, r *checkedCapture) (applies bool) {
	steps := slices.Concat(r.Steps, r.LaterSteps)
	for f := range r.Unsuppressed {
		steps = append(steps, f.Steps...)
	}
	for _, n := range r.NodeNames {
		id := regexp.MustCompile(`\b` + n.Node.String() + `\b`)
		named := fmt.Sprintf("%v (%v)", n.Name, n.Node)
		for _, step := range steps {
			if strings.Contains(step.Command.String(), named) {
				t.Errorf("%s: a command has a name: %s", r.Name, step.Command)
			}
			prose := inlineCommand.ReplaceAllString(step.Do.String(), "")
			if !actsOnServer.MatchString(prose) || !id.MatchString(prose) {
				continue
			}
			applies = true
			if !strings.Contains(step.Do.String(), named) {
				t.Errorf("%s: the step lacks %q: %s", r.Name, named, step.Do)
			}
		}
	}
	return applies
}

var (
	deniesLoss = regexp.MustCompile(`No record is known to be lost|still have the data`)
	admitsLoss = regexp.MustCompile(`(has|[0-9] have) lost records|(log of partition \d+ lacks|logs of partitions [^.]* lack) old records|` +
		`no copy left|out of reach|whether any data is lost|` +
		`records may be lost|may have lost records:`)
)

// The verdict names each node that lost its copies, and has one answer to whether data is lost.
func checkVerdictExplainsDataRisk(t *testing.T, r *checkedCapture) bool {
	if r.Health.Data != health.AtRisk {
		return false
	}
	verdict := r.Verdict.WithCaveats()
	for _, id := range r.Health.NodesWith(health.NodesLostData, health.UnderReplicated) {
		if !regexp.MustCompile(`\b` + id.String() + `\b`).MatchString(verdict) {
			t.Errorf("%s: the verdict omits %v: %s", r.Name, id, verdict)
		}
	}
	if deniesLoss.MatchString(verdict) == admitsLoss.MatchString(verdict) {
		t.Errorf("%s: the verdict does not say whether data is lost: %s", r.Name, verdict)
	}
	return true
}

// What the default report leaves out is in that of --all, and in JSON.
func checkNoFactIsLost(t *testing.T, r *checkedCapture) bool {
	all := strings.ToLower(unwrap(r.report(t, "text", everything)))
	asJSON := diagnosis.NewResultJSON(r.Result)
	var facts []string
	for _, c := range asJSON.Health.Conditions {
		if r.Health.Basis == health.Observed && c.Kind.Topic() <= lint.TopicData {
			facts = append(facts, c.Text.String())
		}
	}
	for _, f := range asJSON.Findings {
		facts = append(facts, f.Title)
	}
	for _, step := range asJSON.Plan {
		facts = append(facts, step.Command, step.Warning, step.Verification)
	}
	for _, fact := range facts {
		if !strings.Contains(all, strings.ToLower(unwrap(escape.Sanitize(fact)))) {
			t.Errorf("%s: --all lacks %q", r.Name, fact)
		}
	}
	if len(asJSON.Findings) != len(r.Findings) || !slices.Equal(asJSON.NodeNames, r.NodeNames) {
		t.Errorf("%s: JSON lacks findings or names", r.Name)
	}
	return r.Verdict.Details != "" && strings.Join(facts, "") != ""
}

func checkWarningsOfHarmStay(t *testing.T, r *checkedCapture) bool {
	var warnings []string
	asJSON := diagnosis.NewResultJSON(r.Result)
	for _, c := range asJSON.Health.Conditions {
		if r.Health.Basis == health.Observed &&
			slices.Contains([]health.Kind{health.RestartUnsafe, health.DisksNeeded, health.CriticalNodes, health.ClaimsUnknown}, c.Kind) {
			warnings = append(warnings, c.Text.String())
		}
	}
	for _, step := range asJSON.Plan {
		if step.Stage != report.Separate {
			warnings = append(warnings, step.Warning)
		}
	}
	printed := strings.ToLower(unwrap(r.report(t, "text", withoutNotes)))
	for _, warning := range warnings {
		if !strings.Contains(printed, strings.ToLower(unwrap(warning))) {
			t.Errorf("%s: the report lacks %q", r.Name, warning)
		}
	}
	return r.Verdict.Caveats != "" && strings.Join(warnings, "") != ""
}
