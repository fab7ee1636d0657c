package statediff

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func summarizeContinuity(c Continuity) string {
	var parts []string
	for _, older := range c.OlderDocuments {
		parts = append(parts, fmt.Sprintf("%s %d>%d %s", older.Kind, older.Before, older.After, older.Cause))
	}
	switch {
	case c.IsOtherCluster():
		return "other"
	case c.IsOlder():
		return strings.Join(parts, ", ")
	}
	return "continues"
}

// exportAt returns the stamp of an export at the given second after noon.
func exportAt(second int, versions Versions) Stamp {
	s := Stamp{Identity: NewIdentity("prod", 1<<60), Versions: versions}
	s.Capture = fmt.Sprintf("prod-20261201T1200%02dZ", second)
	return s
}

// fullAt is like exportAt for a full capture, which takes ten seconds.
func fullAt(second int, versions Versions) Stamp {
	s := exportAt(second, versions)
	s.Began = time.Date(2026, 12, 1, 12, 0, second, 0, time.UTC)
	s.Finished = s.Began.Add(10 * time.Second)
	return s
}

func TestRelate(t *testing.T) {
	same, older := Versions{5, 5}, Versions{5, 4}
	const restored, overlapping = "bifrost_config 5>4 store", "bifrost_config 5>4 overlap"
	for _, test := range []struct {
		name   string
		change func(after *Stamp)
		want   string
	}{
		{"unchanged", func(*Stamp) {}, "continues"},
		{"versions rose", func(s *Stamp) { s.Versions = Versions{6, 6} }, "continues"},
		{"nothing is known", func(s *Stamp) { *s = Stamp{} }, "continues"},
		{"nodes fell", func(s *Stamp) { s.Versions = Versions{4, 6} }, "nodes_config 5>4 store"},
		{"logs fell", func(s *Stamp) { s.Versions = older }, restored},
		{"stale nodes", func(s *Stamp) { s.Versions.Nodes, s.AreNodesCached = 4, true }, "nodes_config 5>4 cache"},
		{"stale logs", func(s *Stamp) { s.Versions, s.AreLogsCached = older, true }, "bifrost_config 5>4 cache"},
		{"other document cached", func(s *Stamp) { s.Versions, s.AreNodesCached = older, true }, restored},
		{"export during the capture", func(s *Stamp) { *s = exportAt(28, older) }, overlapping},
		{"export as it ended", func(s *Stamp) { *s = exportAt(33, older) }, overlapping},
		{"export after it", func(s *Stamp) { *s = exportAt(34, older) }, restored},
		{"export as it began", func(s *Stamp) { *s = exportAt(16, older) }, overlapping},
		{"export before it", func(s *Stamp) { *s = exportAt(15, older) }, restored},
		{"undated export", func(s *Stamp) { s.Versions, s.Capture = older, "prod" }, restored},
		{"other fingerprint", func(s *Stamp) { s.Identity = NewIdentity("prod", 7) }, "other"},
		{"rounded fingerprint", func(s *Stamp) { s.Identity = NewIdentity("prod", 1<<60+1) }, "continues"},
		{"renamed", func(s *Stamp) { s.Name = "eu" }, "continues"},
		{"no fingerprint", func(s *Stamp) { s.Identity = NewIdentity("prod", 0) }, "continues"},
		{"no fingerprint, other name", func(s *Stamp) { s.Identity = NewIdentity("eu", 0) }, "other"},
	} {
		t.Run(test.name, func(t *testing.T) {
			after := exportAt(50, same)
			test.change(&after)
			continuity := Relate(fullAt(20, same), after)
			if got := summarizeContinuity(continuity); got != test.want {
				t.Errorf("Relate() = %q, want %q", got, test.want)
			}
			d := &Difference{Continuity: continuity}
			d.RestoreWarning = (&comparer{Difference: d, before: &State{}, after: &State{}}).restoreWarning()
			warnings := strings.Join(d.warnings(), " ")
			if want := strings.HasSuffix(test.want, "store"); strings.Contains(warnings, "restored") != want {
				t.Errorf("warnings() = %q, want a mention of a restore: %t", warnings, want)
			}
		})
	}
}

func TestLineage_RelatesToLastStoredVersions(t *testing.T) {
	low, middle, high := exportAt(30, Versions{5, 3}), exportAt(30, Versions{5, 4}), exportAt(30, Versions{5, 5})
	stale, ahead, other := low, exportAt(30, Versions{9, 9}), low
	stale.AreLogsCached, ahead.AreLogsCached, ahead.AreNodesCached = true, true, true
	other.Identity = NewIdentity("prod", 7)
	const restored = "bifrost_config 5>4 store"
	for _, test := range []struct {
		name   string
		series []Stamp
		want   string // of the last capture
	}{
		{"first", []Stamp{high}, "continues"},
		{"restore", []Stamp{low, high, middle}, restored},
		{"after a restore", []Stamp{high, low, middle}, "continues"},
		{"after a stale cache", []Stamp{high, stale, middle}, restored},
		{"after a cache from before a restore", []Stamp{low, ahead, middle}, "continues"},
		{"after an overlap", []Stamp{fullAt(0, high.Versions), exportAt(5, middle.Versions), middle}, restored},
		{"after a failed export", []Stamp{high, {}, middle}, restored},
		{"during a failed capture", []Stamp{high, fullAt(31, Versions{}), exportAt(35, middle.Versions)}, restored},
		{"during a capture without logs",
			[]Stamp{high, fullAt(31, Versions{Nodes: 5}), exportAt(35, middle.Versions)}, restored},
		{"replaced after a failed export", []Stamp{high, {}, other}, "other"},
		{"after a replacement", []Stamp{high, other, other}, "continues"},
		{"back from another cluster", []Stamp{high, other, middle}, restored},
	} {
		t.Run(test.name, func(t *testing.T) {
			var lineage Lineage
			var got string
			for _, stamp := range test.series {
				got = summarizeContinuity(lineage.Add(stamp))
			}
			if got != test.want {
				t.Errorf("Add(last capture) = %q, want %q", got, test.want)
			}
		})
	}
}
