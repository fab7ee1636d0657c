package timeline_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"restate-lint/analyze/postmortem/timeline"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// Log collectors wrap lines in timestamps, names or JSON, and reverse, split or parse them. None of
// this may change the outages.
func TestNew_CollectorOutputMatchesGroundTruth(t *testing.T) {
	saved := testpath.Captures("server-logs/saved-logs/")
	content, err := os.ReadFile(saved + "truth.json")
	var truths map[string]testincident.GroundTruth
	if err == nil {
		err = json.Unmarshal(content, &truths)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, how := range []string{
		"journalctl-export/pretty", "journalctl-one-host/compact", "logrotate/json", "otel-file/json",
		"podman-logs-names/pretty", "rsyslog/pretty",
		"rsyslog-imfile/json", "pm2-json/pretty", "stern-json/pretty", "svlogd/compact", "victorialogs-jsonline/json",
		"victorialogs-syslog/pretty",
	} {
		t.Run(how, func(t *testing.T) {
			logs, _, err := load.Loader{}.Collect(saved + "logs.tar.zst/" + how)
			if err != nil {
				t.Fatal(err)
			}
			truth, got := truths[filepath.Base(how)], timeline.New(logs)
			for i := range got.Partitions { // ignore the shutdown at the end of the recording
				got.Partitions[i].Outages = slices.DeleteFunc(got.Partitions[i].Outages, func(s timeline.Interval) bool {
					return s.To == 0
				})
			}
			truth.Check(t, got, true, 1500*time.Millisecond)
			if len(got.Nodes) != 3 {
				t.Errorf("New() found %d nodes, want 3", len(got.Nodes))
			}
		})
	}
}
