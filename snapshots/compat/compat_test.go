package compat

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
)

func mustParse(t *testing.T, text string) cluster.Release {
	t.Helper()
	release, err := cluster.ParseRelease(text)
	if err != nil {
		t.Fatal(err)
	}
	return release
}

func TestParseTarget(t *testing.T) {
	for text, want := range map[string]string{
		"1.8": "1.8.2", "v1.8": "1.8.2", "v1.8.1": "1.8.1", "1.7.3": "1.7.3", "1.7": "1.7.14", "latest": "1.8.2",
		"1.8.9": "1.8.9", "1.9": "1.9.0", "2.0": "2.0.0", "1.4": "1.4.0",
	} {
		t.Run(text, func(t *testing.T) {
			release, err := ParseTarget(text)
			if err != nil {
				t.Fatalf("ParseTarget(%q) failed: %v", text, err)
			}
			if release.String() != want {
				t.Errorf("ParseTarget(%q) = %v, want %s", text, release, want)
			}
		})
	}
}

func TestParseKnownTarget_RejectsUnknownAndMalformedReleases(t *testing.T) {
	for text, want := range map[string]string{
		"1.9": "does not know", "2.0": "does not know", "v1.9.0": "does not know", "1.4": "It knows 1.5 to 1.8.2",
		"1.x": "is not a release such as", "": "is not a release such as", "1.8.1.1": "is not a release such as",
	} {
		t.Run(text, func(t *testing.T) {
			if release, err := ParseKnownTarget(text); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("ParseKnownTarget(%q) = %v, %v, want an error with %q", text, release, err, want)
			}
		})
	}
}

func TestJudgedAs_AppliesOnlyToNewerPatches(t *testing.T) {
	for release, want := range map[string]string{
		"1.8.3":  "1.8.2",
		"1.7.15": "1.7.14",
		"1.7.5":  "1.7.5",
		"1.8.0":  "1.8.0",
		"1.9.1":  "1.9.1",
	} {
		if got := JudgedAs(mustParse(t, release)); got.String() != want {
			t.Errorf("%s is judged as %v, want %s", release, got, want)
		}
	}
}

func TestNextRelease_SkipsNoRelease(t *testing.T) {
	for _, path := range []string{
		"1.3.2 1.4.0 1.5.3 1.6.2 1.7.14 1.8.2 1.9.0 1.10.3",
		"1.7.2 1.7.14 1.8.0", "1.7.3 1.8.2", "1.6.1 1.7.2", "1.7.2 1.7.4",
	} {
		t.Run(path, func(t *testing.T) {
			releases := strings.Fields(path)
			target := mustParse(t, releases[len(releases)-1])
			for i, from := range releases[:len(releases)-1] {
				if got, want := NextRelease(mustParse(t, from), target), releases[i+1]; got.String() != want {
					t.Errorf("NextRelease(%s, %v) = %v, want %s", from, target, got, want)
				}
			}
		})
	}
}

func TestLimit_Support(t *testing.T) {
	allScoped := []string{"scoped-promises-and-state-tables", "scoped-promises-table", "scoped-state-table"}
	for name, c := range map[string]struct {
		limit                           Limit
		unsupported, unknown, supported string
	}{
		"measured and documented": {FeatureLimit(PartitionFeature, "vqueues"), "1.6.2 1.7.2", "", "1.7.3 1.7.4 1.8.1"},
		"concurrency rules":       {RuleBookLimit(), "1.6.2", "", "1.7.0 1.8.1"},
		"new store":               {NewStoreLimit(allScoped, Release(8, 1)), "1.6.2", "", "1.7.4"},
		"no such new store":       {NewStoreLimit(allScoped, Release(7, 12)), "", "1.7.4", ""},
		"only documented":         {FeatureLimit(PartitionFeature, "byte_offsets"), "1.8.1", "", "1.8.2"},
		"only measured":           {OptionLimit("experimental-enable-migrate-scoped-tables", Release(7, 6)), "1.6.2", "1.7.1", "1.7.2"},
		"one table":               {StorageLimit(allScoped[2:]), "1.6.2 1.7.8", "", "1.7.9"},
		"both tables":             {StorageLimit(allScoped), "1.6.2", "1.7.2 1.7.8", "1.7.9"},
		"unmeasured combination":  {StorageLimit(append(allScoped, "vqueue-metadata-cleanup-v1")), "1.7.9", "", "1.7.10"},
		"unknown storage feature": {StorageLimit(append(allScoped, "tomorrow")), "", "1.6.2 1.8.1", ""},
		"wrong kind":              {FeatureLimit(ClusterFeature, "vqueues"), "", "1.6.2 1.8.1", ""},
		"unknown option":          {OptionLimit("experimental-enable-tomorrow", Release(8, 1)), "", "1.6.2 1.8.1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			for want, targets := range map[Support]string{
				Unsupported: c.unsupported, Unknown: c.unknown, Supported: c.supported,
			} {
				for target := range strings.FieldsSeq(targets) {
					if got := c.limit.Support(mustParse(t, target)); got != want {
						t.Errorf("Support(%s) = %v, want %v", target, got, want)
					}
				}
			}
		})
	}
}

func TestLimit_EvidenceMarksUnmeasuredAnswers(t *testing.T) {
	limit := FeatureLimit(PartitionFeature, "preflight_invocation_termination_retention")
	for target, want := range map[string]bool{"1.7.6": false, "1.7.7": true} {
		if evidence := limit.Evidence(mustParse(t, target)); strings.Contains(evidence, "not measured") != want {
			t.Errorf("Evidence(%s) = %q, want it marked as not measured: %t", target, evidence, want)
		}
	}
}

// The limits are derived from the table, and must never allow a release that failed in it.
func TestLimits_RejectEveryMeasuredFailure(t *testing.T) {
	failures := 0
	for _, r := range allRows().where((*row).writerWorked) {
		var limits []Limit
		if rules := RuleBookLimit(); r.activity() == rules.ID {
			limits = append(limits, rules)
		}
		for _, kind := range []Kind{ClusterFeature, PartitionFeature} {
			for _, name := range r.features[kind] {
				limits = append(limits, FeatureLimit(kind, name))
			}
		}
		if names := r.features[StorageFeature]; len(names) > 0 {
			limits = append(limits, StorageLimit(names))
		}
		for _, option := range r.options {
			limits = append(limits, OptionLimit(option, r.release))
		}
		oldest := Lookup(r.release).MinRollbackTo
		for _, tried := range r.trials {
			isRollbackTarget := tried.release.Compare(oldest) >= 0 && tried.release.Compare(r.release) <= 0
			if tried.works() || !isRollbackTarget {
				continue
			}
			failures++
			rejects := func(l Limit) bool { return l.IsKnown() && l.Support(tried.release) != Supported }
			if !slices.ContainsFunc(limits, rejects) {
				t.Errorf("%v with %q: %s, but all limits allow it", r.release, r.options, tried.describe())
			}
		}
	}
	if failures == 0 {
		t.Error("the table has no failures")
	}
}

func TestParseTable_RejectsMalformedRows(t *testing.T) {
	for _, row := range []string{"1.8.1\t1.8.1\t-", "x\t1.8.1\t-\t-\t-\t-\t1.8.1=works"} {
		if _, err := parseTable("header\n" + row); err == nil {
			t.Errorf("parseTable(%q) succeeded, want an error", row)
		}
	}
}

// The last of knownReleases follows NewestKnownRelease, so a new minor release leaves a gap.
func TestTables_CoverKnownReleases(t *testing.T) {
	for i, known := range knownReleases[1:] { // the oldest release has no rollback to measure
		release, previous := known.LatestPatch, knownReleases[i].LatestPatch
		if release.Minor != previous.Minor+1 {
			t.Errorf("knownReleases has %v after %v, want a row for each minor release", release, previous)
		}
		if len(measured().where(func(r *row) bool { return IsSameMinor(r.release, release) })) == 0 {
			t.Errorf("table.tsv lacks Restate 1.%d, want a measurement of each minor release", release.Minor)
		}
	}
}
