package timeline_test

import (
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/postmortem/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
)

// Server logs show that partitions were unavailable, but not that the metadata store was silent.
func TestTimeline_ServerLogsKeepTheStoreAsACause(t *testing.T) {
	const store = "metadata store"
	namesStore := func(i *timeline.Incident) bool { return strings.Contains(i.Title, store) }
	compared := 0
	for _, rec := range []struct{ dir, captures string }{
		{"causes/silent-store", "captures"},
		{"causes/frozen-leader", "capture.tar.gz"},
		{"two-outages.tar.zst", "full"},
		{"many-incidents.tar.zst", "full"},
		{"single.tar.zst", "captures"},
	} {
		dir := testpath.Captures("history/" + rec.dir)
		captures := readCaptures(t, dir+"/"+rec.captures)
		files := testincident.ReadFiles(t, dir)
		for _, some := range append(slices.Collect(slices.Chunk(captures, 1)), captures) {
			without := timelinesOf(nil, some...)
			if len(without) == 0 || !strings.Contains(without[0].Headline, store) {
				continue
			}
			for _, logs := range append(slices.Collect(slices.Chunk(files, 1)), files) {
				compared++
				with := timelinesOf(parseAll(t, logs), some...)[0]
				// The logs may show a worse incident, which moves this one into the table.
				if !strings.Contains(with.Headline, store) && !slices.ContainsFunc(with.Incidents[1:], namesStore) {
					t.Errorf("%s, %d captures from %s, %d logs from %s: Headline = %q, want the store of %q",
						rec.dir, len(some), some[0].name, len(logs), logs[0].Name, with.Headline, without[0].Headline)
				}
			}
		}
	}
	if compared == 0 {
		t.Error("no recording shows a fault of the metadata store")
	}
}
