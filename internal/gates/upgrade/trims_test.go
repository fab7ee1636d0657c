package upgrade

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/page"
	"restate-lint/internal/testing/given"
	"restate-lint/snapshots"
	"restate-lint/snapshots/evidence"
)

// snapshotSettings makes all nodes report a snapshot destination without an interval. pairs are
// keys and values that replace or extend these settings.
func snapshotSettings(pairs ...string) given.Fact {
	values := map[string]string{
		evidence.SettingSnapshotDestination: "s3://bucket", evidence.SettingSnapshotIntervalRecords: "null",
	}
	for pair := range slices.Chunk(pairs, 2) {
		values[pair[0]] = pair[1]
	}
	return given.Settings(values)
}

// settingOfN4 changes the value that N4 reports for a setting.
func settingOfN4(key, value string) given.Fact {
	return given.Capture(func(c *evidence.Capture) {
		setting := c.Live.SettingOf(4, key)
		setting.Value, setting.Hash = value, 0
	})
}

func TestTrimHazards_Decisions(t *testing.T) {
	const (
		mode     = evidence.SettingDurabilityMode
		interval = evidence.SettingSnapshotIntervalTime
		records  = evidence.SettingSnapshotIntervalRecords
	)
	var (
		all     = given.All
		on      = func(release string) given.Fact { return all(runs(t, release), replicasReport(evidence.VqueuesFeature)) }
		usual   = all(on("1.8.1"), snapshotSettings())
		n4Lacks = settingOfN4(evidence.SettingSnapshotDestination, "null")
		trimOff = snapshotSettings(mode, "none")
	)
	for _, row := range []struct {
		name             string
		fact             given.Fact
		route            string
		blocker, warning string
	}{
		{"one destination", usual, "1.8.2", "", defaultSnapshotsID},
		{"a worker lacks the destination", all(usual, n4Lacks), "1.8.2", defaultSnapshotsID, ""},
		{"a worker has another destination", all(usual, settingOfN4(evidence.SettingSnapshotDestination, "s3://other")),
			"1.8.2", defaultSnapshotsID, ""},
		{"trims are off", all(usual, trimOff, n4Lacks), "1.8.2", "", defaultSnapshotsID},
		{"one worker still trims", all(usual, trimOff, n4Lacks, settingOfN4(mode, "balanced")), "1.8.2", defaultSnapshotsID, ""},
		{"a time interval is set", all(usual, snapshotSettings(interval, "1h"), n4Lacks), "1.8.2", "", ""},
		{"a record interval is set", all(usual, snapshotSettings(records, "1000"), n4Lacks), "1.8.2", "", ""},
		{"no worker has a destination", all(on("1.8.1"), given.NoRepository), "1.8.2", "", ""},
		{"the target has no default", all(usual, on("1.8.0"), n4Lacks), "1.8.1", "", ""},
		{"an older worker could not trim the log", all(usual, on("1.7.14"), given.LongLog), "1.8.2", defaultSnapshotsID, ""},

		{"an interval of zero ends snapshots", all(usual, snapshotSettings(interval, "0s", records, "1000")),
			"1.8.2", "", "snapshots-end"},
		{"an interval of zero begins snapshots", all(on("1.8.2"), snapshotSettings(interval, "0s")),
			"back 1.8.1", "", "snapshots-without-pause"},

		{"a long log returns to a release without the fix", all(on("1.8.1"), given.LongLog), "back 1.8.0", "long-logs", ""},
		{"a long log keeps the fix", all(on("1.8.2"), given.LongLog), "back 1.8.1", "", ""},
		{"a long log gets the fix", all(on("1.8.0"), given.LongLog), "1.8.1", "", ""},
		{"a short log returns", on("1.8.1"), "back 1.8.0", "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			report := evaluateGiven(t, row.fact, row.route, NoFeature)
			for _, id := range []string{defaultSnapshotsID, "snapshots-end", "snapshots-without-pause", "long-logs"} {
				if got := findingIDs(report.ofClass(Blocker)); slices.Contains(got, id) != (id == row.blocker) {
					t.Errorf("the blockers are %q, want %q of the hazards of trims", got, row.blocker)
				}
				if got := findingIDs(report.ofClass(Warning)); slices.Contains(got, id) != (id == row.warning) {
					t.Errorf("the warnings are %q, want %q of the hazards of trims", got, row.warning)
				}
			}
		})
	}
}

// N3 has reported no settings. That is neither a blocker nor a "go".
func TestDefaultSnapshots_SilentWorker_Decisions(t *testing.T) {
	silent := given.Capture(func(c *evidence.Capture) {
		c.Live.Settings = slices.DeleteFunc(c.Live.Settings, func(s evidence.Setting) bool { return s.Node == 3 })
	})
	n4Lacks := settingOfN4(evidence.SettingSnapshotDestination, "null")
	trimOff := snapshotSettings(evidence.SettingDurabilityMode, "none")
	for _, row := range []struct {
		name     string
		fact     given.Fact
		want     Class
		observed string // how the observation ends
	}{
		{"the others have one destination", nil, Unknown, "; settings of N3 are missing"},
		{"another worker lacks the destination", n4Lacks, Blocker, "; another destination or none on N4"},
		{"but the trims of the others are off", given.All(trimOff, n4Lacks), Unknown, "; settings of N3 are missing"},
		{"the destinations are tied", given.All(settingOfN4(evidence.SettingSnapshotDestination, "s3://other"),
			given.LacksRole("worker", 2, 5)), Blocker, "on N1 and N4"},
		{"an older worker could not trim the log", given.All(runs(t, "1.7.14"), given.LongLog), Blocker, "and N5"},
	} {
		t.Run(row.name, func(t *testing.T) {
			fact := given.All(runs(t, "1.8.1"), replicasReport(evidence.VqueuesFeature), snapshotSettings(), row.fact, silent)
			report := evaluateGiven(t, fact, "1.8.2", NoFeature)
			i := slices.IndexFunc(report.Findings, func(f Finding) bool { return f.Gate == defaultSnapshotsID })
			if i < 0 {
				t.Fatalf("the findings are %q, want %s", findingIDs(report.Findings), defaultSnapshotsID)
			}
			if got := report.Findings[i].Class; got != row.want {
				t.Errorf("the class is %v, want %v", got, row.want)
			}
			if got := report.Findings[i].Observed; !strings.HasSuffix(got, row.observed) {
				t.Errorf("the observation is %q, want it to end in %q", got, row.observed)
			}
		})
	}
}

func TestTrimHazards_ReadConfigurationFiles(t *testing.T) {
	const withDestination = "[worker.snapshots]\ndestination = \"s3://bucket\"\n"
	for _, row := range []struct {
		name, first, second string
		want                Readiness
	}{
		{"one destination", withDestination, withDestination, VerdictGo},
		{"a worker lacks the destination", withDestination, "", VerdictNoGo},
		{"the other has an interval", withDestination + "snapshot-interval = \"1h\"\n", "", VerdictGo},
		{"the other does not trim", "[worker]\ndurability-mode = \"none\"\n" + withDestination, "", VerdictGo},
	} {
		t.Run(row.name, func(t *testing.T) {
			files := singleNodeFiles("1.8.1")
			files["n1.toml"] = "cluster-name = \"c\"\nnode-name = \"n1\"\n" + row.first
			files["n2.toml"] = "cluster-name = \"c\"\nnode-name = \"n2\"\nauto-provision = false\n" + row.second
			report, err := Evaluate("test", snapshotOf(t, files), nil, Request{To: mustParseTarget(t, "1.8.2")})
			if err != nil {
				t.Fatal(err)
			}
			assertVerdict(t, report, row.want)
		})
	}
}

func TestPrintable_LongLogIsNeverTrimmed(t *testing.T) {
	const turnOff, deadlock = `worker.durability-mode = "none"`, "Look for the old disk"
	removed := given.All(given.SealedOn(1, 2, 5), given.Removed(5))
	trimmed := given.Capture(func(c *evidence.Capture) {
		c.Logs.Get(0).TrimPoint = snapshots.TrimPoint{LSN: 500, Report: new(snapshots.TrimReport)}
	})
	for _, row := range []struct {
		name    string
		fact    given.Fact
		want    Readiness
		phrases []string
	}{
		{"healthy", nil, VerdictGo, []string{turnOff, "4. Set worker.durability-mode", "5. Restart"}},
		{"a member was removed", removed, VerdictNoGo, []string{turnOff, deadlock, "Restate's developers"}},
		{"its segment is trimmed, but still listed", given.All(removed, trimmed), VerdictGo, []string{turnOff}},
	} {
		t.Run(row.name, func(t *testing.T) {
			report := evaluateGiven(t, given.All(replicasReport(), row.fact, given.LongLog), "1.8.1", NoDelayedCalls)
			assertVerdict(t, report, row.want)
			for _, phrase := range row.phrases {
				if text := unwrappedText(report); !strings.Contains(text, phrase) {
					t.Errorf("the text lacks %q:\n%s", phrase, text)
				}
			}
			text := page.Options{ShowAll: true}.Render(Printable(report))
			if strings.Contains(text, "--trim-log") || strings.Contains(text, "Finish the trim") {
				t.Errorf("the text asks for a trim:\n%s", text)
			}
		})
	}
}
