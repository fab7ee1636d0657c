package upgrade

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/rules"
	"restate-lint/snapshots/compat"
)

func TestEvaluate_BacksUpFirstOnlyIfItUpgrades(t *testing.T) {
	for name, test := range map[string]struct {
		to, back string
		want     int
	}{
		"minor release": {to: "1.8", want: 0},
		"patch":         {to: "1.7.14", want: 0},
		"already done":  {to: "1.7.12", want: -1},
		"rollback":      {back: "1.7.10", want: -1},
	} {
		t.Run(name, func(t *testing.T) {
			report := mustEvaluate(t, singleNodeFiles("1.7.12"), test.to, test.back)
			isBackup := func(step actions.Step) bool { return step.Do.String() == backUpAction(false).Do.String() }
			if got := slices.IndexFunc(report.Steps, isBackup); got != test.want {
				t.Errorf("the backup has the index %d, want %d", got, test.want)
			}
		})
	}
}

func TestEvaluate_UnknownReleaseHidesNoBlocker(t *testing.T) {
	evaluate := func(nodeset string) (*Report, error) {
		files := singleNodeFiles("")
		files["nodes_config.json"] = strings.Replace(files["nodes_config.json"], `, "binary_version": ""`, "", 1)
		files["nodes_config.json"] = strings.Replace(files["nodes_config.json"], `"cluster_fingerprint": 7,`, "", 1)
		files["bifrost_config.json"] = strings.Replace(oneLog, "[1]", nodeset, 1)
		return Evaluate("test", snapshotOf(t, files), rules.All(), Request{To: compat.Release(5, 3)})
	}
	if _, err := evaluate("[1]"); !errors.Is(err, ErrUnknownRelease) {
		t.Errorf("Evaluate(healthy) error = %v, want ErrUnknownRelease", err)
	}
	report, err := evaluate("[1,9]")
	if err != nil {
		t.Fatal(err)
	}
	assertVerdict(t, report, VerdictNoGo)
	if got := findingIDs(report.ofClass(Blocker)); !slices.Contains(got, "nodeset-unknown-node") {
		t.Errorf("the blockers are %q, want nodeset-unknown-node among them", got)
	}
	if got := findingIDs(report.ofClass(Unknown)); !slices.Contains(got, unknownReleaseID) {
		t.Errorf("the unknowns are %q, want %s among them", got, unknownReleaseID)
	}
}
