package golden_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcluster"
	"restate-lint/snapshots/load"
)

// reportAfter applies the steps to N4 and both logs of m, and returns the report of its export.
func reportAfter(t *testing.T, m *testcluster.History, steps ...string) *golden.Golden {
	t.Helper()
	for _, step := range steps {
		m.Apply(step, 4, 0)
		m.Apply(step, 4, 1)
	}
	return golden.FromResult(&checkExport(t, m).Result)
}

func TestConsentReasons_Decisions(t *testing.T) {
	type steps = []string
	for name, test := range map[string]struct {
		accepted, then steps
		want           string // a part of the reasons, or empty if there are none
	}{
		"drained":                      {nil, steps{"read-only"}, ""},
		"removed too early":            {nil, steps{"remove"}, "new errors: nodeset-removed-node"},
		"another cluster":              {nil, steps{"another cluster"}, "another cluster"},
		"edited out":                   {nil, steps{"edit"}, "hidden error"},
		"id reused":                    {nil, steps{"reuse id"}, "hidden error"},
		"id reused after the trim":     {nil, steps{"new segment", "trim", "reuse id"}, ""},
		"reset":                        {nil, steps{"provisioning"}, "reset to provisioning"},
		"reset after the trim":         {nil, steps{"new segment", "trim", "provisioning"}, ""},
		"reset remains":                {steps{"provisioning"}, steps{"restart"}, ""},
		"data-loss remains":            {steps{"data-loss"}, steps{"restart"}, ""},
		"data-loss lifted":             {steps{"data-loss"}, steps{"read-write"}, "hidden error"},
		"data-loss lifted after trim":  {steps{"data-loss"}, steps{"new segment", "trim", "read-write"}, ""},
		"data-loss, then disabled":     {steps{"data-loss"}, steps{"disabled"}, "no repair is shown"},
		"data-loss, then provisioning": {steps{"data-loss"}, steps{"provisioning"}, "no repair is shown"},
		"removal repaired":             {steps{"remove"}, steps{"new segment", "trim"}, ""},
		"disabled, then enabled":       {steps{"disabled"}, steps{"read-write"}, ""},
		"disabled, then replaced":      {steps{"disabled"}, steps{"rename"}, "id of an absent member"},
		"removed, back as disabled":    {steps{"remove"}, steps{"disabled"}, "id of an absent member"},
	} {
		t.Run(name, func(t *testing.T) {
			m := testcluster.NewHistory()
			accepted := throughFile(t, reportAfter(t, m, test.accepted...))
			got := strings.Join(mustCompare(t, accepted, reportAfter(t, m, test.then...)).ConsentReasons(), "; ")
			if test.want == "" && got != "" {
				t.Errorf("ConsentReasons() = %q, want none", got)
			}
			if !strings.Contains(got, test.want) {
				t.Errorf("ConsentReasons() = %q, want %q in them", got, test.want)
			}
		})
	}
}

func TestPossibleLoss_NeedsConsentAndCountsAsWorse(t *testing.T) {
	note := lint.Finding{Rule: "r", Fingerprint: "r@cluster", Severity: lint.Note}
	loss := note
	loss.MayBeDataLoss = true
	suppressed := loss
	suppressed.Suppressed = &lint.Suppression{}
	report := func(finding *lint.Finding) *golden.Golden {
		g := &golden.Golden{State: new(statediff.State)}
		if finding != nil {
			g.Findings = []statediff.Record{statediff.RecordOf(finding)}
		}
		return g
	}
	for name, test := range map[string]struct {
		accepted, current *lint.Finding
		want              bool
	}{
		"it is new":                  {nil, &loss, true},
		"it is no longer suppressed": {&suppressed, &loss, true},
		"it is new and suppressed":   {nil, &suppressed, false},
		"it was accepted":            {&loss, &loss, false},
		"another note is new":        {nil, &note, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := mustCompare(t, report(test.accepted), report(test.current))
			if got := d.ConsentReasons(); len(got) > 0 != test.want {
				t.Errorf("ConsentReasons() = %q, want a reason: %t", got, test.want)
			}
			d.ApplyFilter(golden.OnlyNew)
			if got := d.HasChanges(); got != test.want {
				t.Errorf("HasChanges() = %t with OnlyNew, want %t", got, test.want)
			}
		})
	}
}

func TestConsentReasons_VanishedLogsNeedConsent(t *testing.T) {
	m := testcluster.NewHistory()
	accepted, files := throughFile(t, reportAfter(t, m)), m.Export()
	logs, _, _ := strings.Cut(string(files["bifrost_config.json"].Data), `,[1,{"chain"`)
	files["bifrost_config.json"].Data = []byte(logs + "]}")
	current := checkCapture(t, load.CaptureRef{Name: "prod", FS: files, Files: slices.Sorted(maps.Keys(files))})
	got := mustCompare(t, accepted, golden.FromResult(&current.Result)).ConsentReasons()
	if want := "logs have vanished"; !slices.Contains(got, want) {
		t.Errorf("ConsentReasons() = %q, want %q in them", got, want)
	}
}

// A first file is accepted with consent. After each later step, the report may be accepted if
// nothing objects. A capture with a hidden error against the first file must then never pass.
//
// A suppression, a changed severity or redaction, deleting the file and "go test -update" count as
// consent, and do not occur here. Neither does a record of members that is full.
func TestConsentReasons_NoHiddenErrorPassesWithoutConsent(t *testing.T) {
	step := rapid.SampledFrom(slices.Concat(testcluster.HarmfulSteps, testcluster.RoutineSteps))
	property.Check(t, func(r *rapid.T) {
		m := testcluster.NewHistory()
		advance := func() *golden.Golden {
			for _, step := range rapid.SliceOfN(step, 1, 2).Draw(r, "steps") {
				m.Apply(step, rapid.SampledFrom([]int{4, 4, 4, 3}).Draw(r, "node"), rapid.IntRange(0, 1).Draw(r, "log"))
			}
			return reportAfter(t, m)
		}
		first := throughFile(r, advance())
		file := first
		for range 6 {
			current := advance()
			d := mustCompare(r, file, current)
			if len(d.ConsentReasons()) == 0 && !rapid.Bool().Draw(r, "skips") {
				file = throughFile(r, d.Accept())
			}
			check := mustCompare(r, file, current)
			check.ApplyFilter(golden.OnlyNew)
			original := mustCompare(r, first, current)
			if slices.ContainsFunc(original.Findings, golden.IsHiddenError) && !check.HasChanges() {
				r.Fatalf("the check passes, but against the first file: %s", original.Summary())
			}
		}
	})
}

// A stored file can have the facts of a change without its findings, or the reverse. Such a file
// must still reveal that N4 is back in service without its records.
func TestCompare_HalfAcceptedFileKeepsHiddenError(t *testing.T) {
	for name, test := range map[string]struct {
		facts, findings string // the steps after which these parts of the file were accepted
		then            []string
		wantFailure     bool
	}{
		"removal without its error":   {"remove", "restart", []string{"read-write"}, true},
		"the same, after a trim":      {"remove", "restart", []string{"new segment", "trim"}, false},
		"error without the removal":   {"restart", "remove", []string{"restart"}, true},
		"data-loss without its state": {"restart", "data-loss", []string{"restart"}, true},
		"removal without its edit":    {"remove", "restart", []string{"remove and edit"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			file := reportAfter(t, testcluster.NewHistory(), test.facts)
			file.Findings = reportAfter(t, testcluster.NewHistory(), test.findings).Findings
			d := mustCompare(t, throughFile(t, file), reportAfter(t, testcluster.NewHistory(), test.then...))
			d.ApplyFilter(golden.OnlyNew)
			if got := slices.ContainsFunc(d.Findings, golden.IsHiddenError); got != test.wantFailure {
				t.Errorf("Compare() = %q, want a hidden error: %t", d.Summary(), test.wantFailure)
			}
			if got := d.MembersChanged(); got && !test.wantFailure {
				t.Errorf("Compare() = %q, want no change of members", d.Summary())
			}
		})
	}
}
