package golden_test

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/golden"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/load"
)

// readVersion returns a file that an earlier restate-lint wrote. Never regenerate these files.
func readVersion(t *testing.T, version int) []byte {
	t.Helper()
	content, err := os.ReadFile(fmt.Sprintf("testdata/versions/%d.json", version))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// removalReport returns the report of one step of the removal of N4.
func removalReport(t *testing.T, step string) *golden.Golden {
	t.Helper()
	return goldenOfSoleCapture(t, func() ([]load.Capture, error) {
		return load.Find(testpath.Captures("exports/removed-node-1.7.12/" + step))
	})
}

func TestStore_ComparesAndUpgradesEveryVersion(t *testing.T) {
	current := removalReport(t, "4-tombstone")
	for version := 3; version <= golden.FileVersion; version++ {
		store := golden.Store{Dir: t.TempDir()}
		if err := os.WriteFile(store.Path(current.Capture), readVersion(t, version), 0o600); err != nil {
			t.Fatal(err)
		}
		c := store.Compare(current, nil)
		if c.State != golden.Matching {
			t.Fatalf("version %d: %+v", version, c)
		}
		if got := mustCompare(t, c.Accepted, removalReport(t, "2-gone")); len(got.Findings) != 2 {
			t.Errorf("version %d, another capture: %s", version, got.Summary())
		}
		if _, err := store.Apply([]golden.Update{c.Update(c.Accept(func(string) bool { return true }))}); err != nil {
			t.Fatal(err)
		}
		want := current.Encode()
		if version == golden.FileVersion {
			want = readVersion(t, version)
		}
		if got, _ := os.ReadFile(store.Path(current.Capture)); !bytes.Equal(got, want) {
			t.Errorf("version %d became:\n%s", version, got)
		}
	}
}

func TestCompare_RetiredRuleNamesItsSuccessor(t *testing.T) {
	current := removalReport(t, "4-tombstone")
	for _, test := range []struct {
		version                  int
		rule, retired, successor string
	}{
		{3, "removed-too-early", "removed-too-early", "nodeset-removed-node"},
		{3, "removed-too-early", "ghost-node", "node-dead"},
		{4, "nodeset-removed-node", "removed-too-early", "nodeset-removed-node"},
	} {
		accepted, err := golden.Decode(bytes.ReplaceAll(readVersion(t, test.version), []byte(test.rule), []byte(test.retired)))
		if err != nil {
			t.Fatal(err)
		}
		d := mustCompare(t, accepted, current)
		if d.HasChanges() || !strings.Contains(d.Outdated, test.retired+" was replaced by "+test.successor) {
			t.Errorf("%+v: %s, %q", test, d.Summary(), d.Outdated)
		}
	}
}

// rule-ids.txt lists the ids that golden files in use can have. Add to it with each release.
func TestRuleIDs_ExistOrAreRetired(t *testing.T) {
	list, err := os.ReadFile("testdata/versions/rule-ids.txt")
	if err != nil {
		t.Fatal(err)
	}
	for id := range strings.FieldsSeq(string(list)) {
		retired, isRetired := lint.FindRetired(id)
		if exists := rules.Find(id) != nil; exists == isRetired {
			t.Errorf("%s must either be a rule, or be listed in analyze/lint/retired.go", id)
		}
		for _, successor := range retired.Successors {
			if rules.Find(successor) == nil {
				t.Errorf("the successor %s of %s is no rule", successor, id)
			}
		}
	}
}

func TestCompare_NamesLinterOnlyIfConclusionsAndVersionsDiffer(t *testing.T) {
	for name, test := range map[string]struct {
		change       func(*golden.Golden)
		isConclusion bool
	}{
		"nothing": {func(*golden.Golden) {}, false},
		"node":    {func(g *golden.Golden) { g.Facts[parseEntity("node N2")].Add("storage", "gone") }, false},
		"health":  {func(g *golden.Golden) { g.Facts[parseEntity("health")].Add("data", "unknown") }, true},
		"finding": {func(g *golden.Golden) { g.Findings = nil }, true},
	} {
		for _, version := range []string{"", "1.0.0", "2.0.0", "3.0.0"} {
			accepted, current := exampleGolden(), exampleGolden()
			accepted.LinterVersion = version
			current.LinterVersion = "2.0.0"
			test.change(current)
			d := mustCompare(t, throughFile(t, accepted), current)
			want := test.isConclusion && version != current.LinterVersion
			if got := d.LinterChange != nil; got != want {
				t.Errorf("%s, %q: the linter is named: %v, want %v", name, version, got, want)
			}
			rest := d.Remaining(d.Accept(func(key string) bool { return key == "finds@log/2" }))
			if got := rest.LinterChange != nil; got != want {
				t.Errorf("%s, %q: after accepting one finding, the linter is named: %v, want %v", name, version, got, want)
			}
			next := d.Accept(acceptAll)
			written, err := golden.Store{Dir: t.TempDir()}.Apply([]golden.Update{d.Update(next)})
			if err != nil || written["dump"] == (name == "nothing") || next.LinterVersion != current.LinterVersion {
				t.Errorf("%s, %q: wrote %v as version %q: %v", name, version, written, next.LinterVersion, err)
			}
		}
	}
}

// The file has the settings of each node in the lines of the settings, counts, and a transient
// note.
func TestCompare_FullCaptureMatchesFileOfVersion5(t *testing.T) {
	content, err := os.ReadFile("testdata/versions/5-settings.json")
	if err != nil {
		t.Fatal(err)
	}
	accepted, err := golden.Decode(content)
	if err != nil {
		t.Fatal(err)
	}
	current := goldenOfSoleCapture(t, func() ([]load.Capture, error) {
		return load.Find(testpath.Captures("changes/restarts/after/prod.tar.gz"))
	})
	d := mustCompare(t, accepted, current)
	if d.HasChanges() {
		t.Error(d.Summary())
	}
	if next := d.Accept(acceptAll); !bytes.Equal(next.Encode(), current.Encode()) {
		t.Error(unifiedDiff(current, next))
	}
}
