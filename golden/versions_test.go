package golden_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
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

// trimReport returns the report of a cluster with a removed member, before or after one trim.
func trimReport(t *testing.T, name string) *golden.Golden {
	t.Helper()
	return goldenOfSoleCapture(t, func() ([]load.Capture, error) {
		return load.Find(testpath.Captures("gates/" + name + ".tar.gz"))
	})
}

// changesOfRemovedNode returns how the finding about the removed node differs.
func changesOfRemovedNode(d *golden.Difference) (kinds []statediff.ChangeKind) {
	for _, c := range d.Findings {
		if c.IsAboutAbsentMember() {
			kinds = append(kinds, c.Kind)
		}
	}
	return kinds
}

func TestCompare_OldNoteAboutTrimmedSegmentsDiffersOnce(t *testing.T) {
	current := trimReport(t, "trimmed-once")
	old := throughFile(t, current)
	old.LinterVersion = "0.2.0"
	i := slices.IndexFunc(old.Findings, statediff.Record.IsAboutAbsentMember)
	old.Findings[i] = old.Findings[i].WithAffected(old.Findings[i].Affected.Map(func(r *lint.Range) {
		r.Severity, r.IsTrimmed = lint.Note, false
	}))

	d := mustCompare(t, throughFile(t, old), current)
	if got, want := changesOfRemovedNode(d), []statediff.ChangeKind{statediff.FindingEscalated}; !slices.Equal(got, want) {
		t.Errorf("Compare gives the changes %v, want %v", got, want)
	}
	if d.LinterChange == nil {
		t.Error("LinterChange = nil, want the linter as a possible cause")
	}
	accepted := throughFile(t, d.Accept(acceptAll))
	if got := mustCompare(t, accepted, current).Findings; len(got) > 0 {
		t.Errorf("after the update, Compare gives %v, want no change", got)
	}
	for name, file := range map[string]*golden.Golden{"old": old, "updated": accepted} {
		if got := file.TrimmedSegments().Len(); got != 6 {
			t.Errorf("the %s file has %d trimmed segments, want 6", name, got)
		}
	}
}

func TestCompare_TrimOfAnErrorIsAnImprovement(t *testing.T) {
	d := mustCompare(t, throughFile(t, trimReport(t, "before-trim")), trimReport(t, "trimmed-once"))
	if got, want := changesOfRemovedNode(d), []statediff.ChangeKind{statediff.FindingDowngraded}; !slices.Equal(got, want) {
		t.Errorf("Compare gives the changes %v, want %v", got, want)
	}
	d.ApplyFilter(golden.OnlyNew)
	if got := changesOfRemovedNode(d); len(got) > 0 {
		t.Errorf("the filter OnlyNew keeps the changes %v, want none", got)
	}
}

// The golden files of clusters without an absent member stay as earlier versions wrote them.
func TestEncode_MarksTrimmedSegmentsOnlyForAbsentMembers(t *testing.T) {
	g := trimReport(t, "trimmed-once")
	g.Findings[slices.IndexFunc(g.Findings, statediff.Record.IsAboutAbsentMember)].Rule = "segment-under-replicated"
	if got := g.Encode(); bytes.Contains(got, []byte("trimmed segment")) {
		t.Errorf("Encode() marks trimmed segments, want no mark:\n%s", got)
	}
}
