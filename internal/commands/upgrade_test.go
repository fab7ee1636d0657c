package commands_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/gates/upgrade"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// upgradeCaptures has captures of real clusters from before and after a change of release.
var upgradeCaptures = testpath.Captures("upgrades/captures.tar.zst")

// Every format for CI systems passes for "go" alone, and the exit code does not depend on the
// format.
func TestUpgrade_CIFormatsFollowVerdict(t *testing.T) {
	const folder = "rollback-after-scoped-tables"
	capture := filepath.Join(testcapture.Extract(t, upgradeCaptures, folder), folder, "one-then-both")
	for format, failure := range map[string]string{
		"sarif":  `"level": "error",\s+"locations"`,
		"junit":  `<failure`,
		"github": `::error`,
		"ndjson": `"severity":"error"`,
		"gitlab": `"severity": "critical"`,
	} {
		for target, want := range map[string]int{"1.7.9": 0, "1.6.2": 1, "1.7.6": 3} {
			t.Run(format+"/rollback to "+target, func(t *testing.T) {
				code, stdout, _ := runCLI(t, nil, "upgrade", "--rollback-to", target, "--format", format, capture)
				if code != want {
					t.Errorf("upgrade exits with %d, want %d:\n%s", code, want, stdout)
				}
				if stdout == "" {
					t.Fatal("upgrade prints nothing, want a report")
				}
				if got, wantsFailure := matchesWrapped(failure, stdout), want != 0; got != wantsFailure {
					t.Errorf("the report of upgrade matches %s: %t, want %t\n%s", failure, got, wantsFailure, stdout)
				}
			})
		}
	}
}

func TestUpgrade_AnnotationStatesHealth(t *testing.T) {
	_, stdout, _ := runCLI(t, nil, "upgrade", "--to", "1.8", "--format", "github", testpath.Captures("upgrades/absent-member-before-upgrade.tar.gz"))
	if !matchesWrapped(`::error .*%0Aabsent-member-before-upgrade\.tar\.gz: AVAILABLE, DATA AT RISK`, stdout) {
		t.Errorf("the annotation lacks the state of the cluster:\n%s", stdout)
	}
}

// The help of --uses refers to this section instead of listing the names.
func TestExplain_ListsEveryFeatureOfUpgrade(t *testing.T) {
	_, section, _ := runCLI(t, nil, "explain", "upgrading-a-cluster/declaring-features")
	words := strings.FieldsFunc(section, func(r rune) bool { return strings.ContainsRune(" \n`:", r) })
	for _, name := range upgrade.FeatureNames() {
		if !slices.Contains(words, name) {
			t.Errorf("the section lacks the feature %s", name)
		}
	}
}

// The error that blocks an upgrade is the finding of check, and refers to the same commands.
func TestUpgrade_ReportsTheFindingOfCheck(t *testing.T) {
	capture := testpath.Captures("upgrades/absent-member-before-upgrade.tar.gz")
	const finding = `findings.#(rule=="nodeset-removed-node").`
	type findingFacts struct {
		Fingerprint, AffectedCount string
		Commands                   []string
	}
	facts := func(report gjson.Result) findingFacts {
		f := findingFacts{
			Fingerprint:   report.Get(finding + "fingerprint").Str,
			AffectedCount: report.Get(finding + "affected.count").Raw,
		}
		for _, id := range report.Get(finding + "steps").Array() {
			if command := report.Get("plan.#(id==" + id.Raw + ").command").Str; command != "" {
				f.Commands = append(f.Commands, command)
			}
		}
		return f
	}
	_, checked, _ := runCLI(t, nil, "check", "--format", "json", capture)
	_, gated, _ := runCLI(t, nil, "upgrade", "--to", "1.8", "--format", "json", capture)
	got, want := facts(gjson.Parse(gated)), facts(gjson.Get(checked, "captures.0"))
	if len(want.Commands) == 0 {
		t.Fatalf("check reports the finding %+v, want one with commands", want)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("finding mismatch (-check +upgrade):\n%s", diff)
	}
	if class := gjson.Get(gated, finding+"class").Str; class != "blocker" {
		t.Errorf("upgrade gives the finding the class %q, want blocker", class)
	}
}
