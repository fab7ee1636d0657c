package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

func TestSampledDurableLSN_ShowsFlushAfterTheRow(t *testing.T) {
	const row = `"partition_id":0,"plain_node_id":"N1","gen_node_id":"N1:1","effective_mode":"leader","applied_log_lsn":90`
	for name, test := range map[string]struct {
		sample string
		want   cluster.LSN
	}{
		"nothing new":            {`"archived_log_lsn":50`, 0},
		"flushed":                {`"archived_log_lsn":50,"durable_log_lsn":55`, 55},
		"created a new snapshot": {`"archived_log_lsn":70`, 70},
	} {
		t.Run(name, func(t *testing.T) {
			capture, err := testcapture.ReadFiles(map[string]string{
				"sql-partition_state.json": `[{` + row + `,"replay_status":"active","durable_log_lsn":10,"archived_log_lsn":50}]`,
				"sample.json":              `[{"sampled_by":"N1","sample":2,"sampled_at":"2026-12-26T12:00:10Z",` + row + `,` + test.sample + `}]`,
			})
			if err != nil {
				t.Fatal(err)
			}
			if got := capture.Live.Processors[0].SampledDurableLSN; got != test.want {
				t.Errorf("SampledDurableLSN = %d, want %d", got, test.want)
			}
		})
	}
}

func TestFailedRequests_HaveRepositoryFilesThatWereCapturedAndLost(t *testing.T) {
	const (
		listing = "2026-12-26 12:00:00 500 prod/0/latest.json\n" +
			"2026-12-26 12:00:00 900 prod/0/lsn_00000000000000000007-snap_1/metadata.json\n"
		latest = `{"version":"V1","partition_id":0,"cluster_name":"c","node_name":"n1","created_at":"2026-12-26T12:00:00Z",` +
			`"snapshot_id":"snap_1","min_applied_lsn":7,"path":"lsn_00000000000000000007-snap_1"}`
		record   = `{"captured_at":"2026-12-26T12:01:00Z","restatectl_version":"restatectl 1.7.12","asked":[%s]}`
		list     = `{"command":"aws s3 ls --recursive s3://b/prod/","exit":0}`
		download = `,{"command":"aws s3 cp --recursive s3://b/prod/ bucket","exit":0}`
	)
	failed := func(request string) string { return strings.Replace(request, `"exit":0`, `"exit":255`, 1) }
	for name, test := range map[string]struct {
		requests, listing, latest string
		isLost                    bool
	}{
		"complete":                           {list + download, listing, latest, false},
		"folder deleted":                     {list + download, "", "", true},
		"listing deleted":                    {list + download, "", latest, true},
		"latest.json deleted":                {list + download, listing, "", true},
		"download failed":                    {list + failed(download), listing, "", false},
		"listing failed":                     {failed(list) + failed(download), "", "", false},
		"bucket was only listed":             {list, listing, "", false},
		"directory was only listed":          {`{"command":"find /b/prod","exit":0}`, listing, "", false},
		"latest.json of a directory deleted": {`{"command":"find /b/prod/ -type f -exec ls -ln {} +","exit":0}`, listing, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{
				"capture.json":             fmt.Sprintf(record, test.requests),
				"restatectl/sql-logs.json": sampledLogs,
			}
			for path, content := range map[string]string{"snapshots/b.txt": test.listing, "snapshots/b/0/latest.json": test.latest} {
				if content != "" {
					files[path] = content
				}
			}
			capture, err := testcapture.ReadFiles(files)
			if err != nil {
				t.Fatal(err)
			}
			isLost := func(r evidence.FailedRequest) bool { return r.Kind == documents.SnapshotRepository && r.OutputLost }
			if got := slices.ContainsFunc(capture.FailedRequests(), isLost); got != test.isLost {
				t.Errorf("the failed requests %+v have a lost repository: %t, want %t", capture.FailedRequests(), got, test.isLost)
			}
		})
	}
}
