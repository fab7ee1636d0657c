package evidence_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

var capturedOutage = testpath.Captures("exports/faults-1.8.1/9-n3-n5-dead")

func statusDump() []byte {
	return testdump.Dump{RecordsWritten: 3}.FromCapture(os.DirFS(capturedOutage))
}

// readDump reads content as the file a.json, and fails the test if it is rejected.
func readDump(t *testing.T, content string) *evidence.Capture {
	t.Helper()
	s, err := testcapture.ReadFiles(map[string]string{"a.json": content})
	if err != nil {
		t.Fatalf("reading the status dump failed: %v", err)
	}
	return s
}

func TestStatusDump_OpensCompressedFile(t *testing.T) {
	packer, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	path := filepath.Join(dir, "restate-status-orders-20261201T030000Z.json.zst")
	if err := os.WriteFile(path, packer.EncodeAll(statusDump(), nil), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, given := range map[string]string{"file": path, "directory": dir} {
		t.Run(name, func(t *testing.T) {
			s, err := load.Open(given)
			if err != nil {
				t.Fatal(err)
			}
			if got := s.Live.Node(3).State; got != evidence.Dead {
				t.Errorf("N3 is %q, want dead", got)
			}
			if len(s.Live.Processors) == 0 {
				t.Error("Processors is empty, want the processors of the dump")
			}
			if s.Record.CapturedAt.IsZero() {
				t.Error("CapturedAt is zero, want the time of the dump")
			}
			if s.Observations.Uptime(1) == 0 {
				t.Error("Uptime(N1) = 0, want the uptime in the dump")
			}
		})
	}
}

// A missing or malformed part of a status dump does not hide the other parts.
func TestStatusDump_ToleratesDamagedParts(t *testing.T) {
	whole := string(statusDump())
	for name, test := range map[string]struct{ from, to, gap string }{
		"a newer format":        {`"format":1`, `"format":2`, "format 2"},
		"a table with an error": {`"partitions":{"Ok"`, `"partitions":{"Err":"N3: timed out","Was"`, "sql/partitions"},
		"an error of another form": {`"partition_replica_set":{"Ok"`,
			`"partition_replica_set":{"Err":{"code":3},"Was"`, `{"code":3}`},
		"a warning": {`"warnings":[]}`, `"warnings":["cluster state unavailable"]}`, "status (a.json): "},
		"an unresponsive metadata server": {`"metadata_servers":{`, `"metadata_servers":{"N3":{"Err":"timed out"},`,
			"the metadata server of N3 did not respond"},
		"the metadata is elsewhere": {`"metadata_servers":{`,
			`"metadata_servers":{"3":{"Err":"not a replicated metadata server"},`, ""},
		"an invalid cluster state": {`"cluster_state":"`, `"cluster_state":"?`, ""},
		"an unknown field":         {`"format":1`, `"format":1,"more":{"a":[1,{}]}`, ""},
	} {
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(whole, test.from) {
				t.Fatalf("the dump has no %s to replace", test.from)
			}
			s := readDump(t, strings.Replace(whole, test.from, test.to, 1))
			if got := testcapture.Dump(t, s, nil) + dumpLive(t, s, true); !strings.Contains(got, test.gap) {
				t.Errorf("the capture lacks the gap %q:\n%s", test.gap, got)
			}
			if got := s.Live.Node(3).State; got != evidence.Dead {
				t.Errorf("N3 is %q, want dead", got)
			}
		})
	}
	t.Run("truncated", func(t *testing.T) {
		s := readDump(t, whole[:len(whole)*3/4])
		if s.Live == nil {
			t.Error("Live = nil, want the tables before the truncation")
		}
		if got, want := testcapture.Dump(t, s, nil), "truncated in the middle"; !strings.Contains(got, want) {
			t.Errorf("the capture lacks the gap %q:\n%s", want, got)
		}
	})
}

// restatectl emits many kinds of warnings. Only some of them mean that a node is unreachable.
func TestStatusDump_OnlyConnectWarningsMarkNodeOffline(t *testing.T) {
	whole := string(statusDump())
	for warning, want := range map[string]int{"N1: cannot fetch metadata": 0, "N1: tcp connect error": 1} {
		t.Run(warning, func(t *testing.T) {
			s := readDump(t, strings.Replace(whole, `"warnings":[]}`, `"warnings":["`+warning+`"]}`, 1))
			unreached := 0
			for i := range s.Observations {
				if observation := &s.Observations[i]; observation.Target.ID == 1 && observation.State == evidence.Offline {
					unreached++
				}
			}
			if unreached != want {
				t.Errorf("%d observations show N1 offline, want %d", unreached, want)
			}
		})
	}
}

// If a status dump has no tables, node liveness is taken from its first sample.
func TestStatusDump_FallsBackToSamples(t *testing.T) {
	s := readDump(t, strings.Replace(string(statusDump()), `"tables":{"logs"`, `"other":{"logs"`, 1))
	if got := s.Live.Node(1).State; got != evidence.Alive {
		t.Errorf("N1 is %q, want alive", got)
	}
	if got := s.Live.Node(3).State; got != evidence.Dead {
		t.Errorf("N3 is %q, want dead", got)
	}
	if len(s.Live.Processors) == 0 {
		t.Error("Processors is empty, want the processors of the first sample")
	}
	if got := s.Live.ReportedVersion(documents.NodesConfig); got != nil {
		t.Errorf("ReportedVersion(nodes_config) = %v, want none without tables", got.Version)
	}
}

func FuzzStatusDump(f *testing.F) {
	whole := statusDump()
	f.Add(whole[:4000])
	f.Add(whole[len(whole)-3000:])
	f.Add([]byte(`{"written_by":"1","samples":[{"cluster_state":"IgQIARIA","tables":{"loglet_workers":{"Ok":[{}]}}}],"logs":{"version":1,"logs":[]}}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := testcapture.ReadFiles(map[string]string{"a.json": string(data)})
		again, _ := testcapture.ReadFiles(map[string]string{"a.json": string(data)})
		if testcapture.Dump(t, s, err)+dumpLive(t, s, true) != testcapture.Dump(t, again, err)+dumpLive(t, again, true) {
			t.Error("two reads of the same input differ")
		}
	})
}

// Two status dumps describe different moments, so they are never merged.
func TestStatusDump_SecondDumpInFileIsGap(t *testing.T) {
	dump := string(statusDump())
	one := readDump(t, dump)
	both := readDump(t, dump+strings.ReplaceAll(dump, `"dead"`, `"alive"`))
	want := dumpLive(t, one, true) + "gap: a.json: a second status dump, from another time: check it separately\n"
	if diff := cmp.Diff(want, dumpLive(t, both, true)); diff != "" {
		t.Errorf("live state of two dumps mismatch (-want +got):\n%s", diff)
	}
}
