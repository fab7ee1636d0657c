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
		if got := golden.Compare(c.Accepted, removalReport(t, "2-gone")); len(got.Findings) != 2 {
			t.Errorf("version %d, another capture: %s", version, got.Summary())
		}
		if _, err := store.Apply([]golden.Update{c.Update(c.Accept(func(string) bool { return true }))}); err != nil {
			t.Fatal(err)
		}
		if got, _ := os.ReadFile(store.Path(current.Capture)); !bytes.Equal(got, current.Encode()) {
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
		d := golden.Compare(accepted, current)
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

func TestCompare_FalseFindingOfEarlierVersionIsNoDifference(t *testing.T) {
	current := removalReport(t, "4-tombstone")
	for _, test := range []struct {
		version                  int
		rule, severity, nameOfN5 string
		matches                  bool
	}{
		{4, "log-server-data-loss", "note", "n5", true},
		{4, "log-server-data-loss", "note", "other", false},
		{4, "log-server-data-loss", "error", "n5", false},
		{4, "node-dead", "note", "n5", false},
		{5, "log-server-data-loss", "note", "n5", false},
	} {
		content := strings.NewReplacer(
			`"findings": [`, fmt.Sprintf(`"findings": [{"fingerprint": "%s@node/N1", "severity": %q},`, test.rule, test.severity),
			`"n5"`, `"`+test.nameOfN5+`"`,
		).Replace(string(readVersion(t, test.version)))
		store := golden.Store{Dir: t.TempDir()}
		if err := os.WriteFile(store.Path(current.Capture), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		c := store.Compare(current, nil)
		if c.HasChanges() == test.matches || strings.Contains(c.Outdated, test.rule) != test.matches {
			t.Errorf("%+v: %s, %q", test, c.Summary(), c.Outdated)
		}
		_, err := store.Apply([]golden.Update{c.Update(c.Accept(func(string) bool { return true }))})
		if got, _ := os.ReadFile(store.Path(current.Capture)); err != nil || !bytes.Equal(got, current.Encode()) {
			t.Errorf("%+v: %v, the file became:\n%s", test, err, got)
		}
	}
}
