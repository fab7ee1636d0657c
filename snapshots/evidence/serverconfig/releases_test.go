package serverconfig_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/defaults"
	"restate-lint/snapshots/evidence/serverconfig"
)

func TestTables_CoverKnownReleases(t *testing.T) {
	if _, newest := serverconfig.TestedRange(); newest != cluster.NewestKnownRelease() {
		t.Errorf("the catalog ends with %v, want %v", newest, cluster.NewestKnownRelease())
	}
	if _, ok := defaults.Lookup("auto-provision", cluster.NewestKnownRelease().String()); !ok {
		t.Errorf("the defaults lack %v, want the defaults of the newest known release", cluster.NewestKnownRelease())
	}
}

// A measurement replaces what was read from the source.
func TestTables_TakeNoMeasuredReleaseFromSource(t *testing.T) {
	for _, file := range []string{"table_from_source.tsv", "../../defaults/defaults_from_source.tsv"} {
		for line := range strings.Lines(string(testpath.ReadFile(t, file))) {
			isHeader := strings.HasPrefix(line, "setting\t")
			if line[0] == '#' || !isHeader && file == "table_from_source.tsv" {
				continue
			}
			releases := strings.Fields(line[strings.LastIndexByte(line, '\t'):])
			for _, measured := range serverconfig.TestedReleases() {
				if slices.Contains(releases, measured.String()) {
					t.Errorf("%s has %q, want nothing for the measured release %v", file, line, measured)
				}
			}
		}
	}
}

func TestDefaultsFromSource_NameSettingsOfTheirRelease(t *testing.T) {
	for line := range strings.Lines(string(testpath.ReadFile(t, "../../defaults/defaults_from_source.tsv"))) {
		if line[0] == '#' || line[0] == '*' {
			continue
		}
		row := strings.Split(strings.TrimSpace(line), "\t")
		release, _ := cluster.ParseRelease(row[2])
		if got := serverconfig.IgnoredPrefix(row[0], release); got != "" {
			t.Errorf("IgnoredPrefix(%q, %s) = %q, want a setting that the release reads", row[0], row[2], got)
		}
	}
}
