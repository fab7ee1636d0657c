package serverconfig

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

func TestSuggestName(t *testing.T) {
	_, newest := TestedRange()
	for name, want := range map[string]string{
		"cluster_name": "cluster-name",
		// from RESTATE_WORKER_SNAPSHOTS_DESTINATION
		"worker-snapshots-destination":     "worker.snapshots.destination",
		"worker.cleanup-intervall":         "worker.cleanup-interval",
		"rocksdb-total-memroy-size":        "rocksdb-total-memory-size",
		"log-server.rocksdb-blob-max-size": "", // must not suggest the min-size setting
		"worker.snapshot-interval":         "worker.snapshots.snapshot-interval",
		// the new name that Restate 1.6.2 reports
		"rocksdb-bg-threads":                         "rocksdb-low-priority-threads",
		"rocksdb-disable-wal":                        "",
		"log-server.rocksdb-disable-wal":             "",
		"worker.storage.rocksdb-max-background-jobs": "",
		"invoker":                         "worker.invoker",
		"in-memory":                       "", // the log server's in-memory would discard all data
		"path":                            "",
		"worker.memory-limit":             "",
		"experimental-enable-protocol-v6": "",
		"colour":                          "",
		"":                                "",
	} {
		if got := SuggestName(name, newest); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestMisplacedTable(t *testing.T) {
	_, newest := TestedRange()
	for name, want := range map[string][2]string{
		"invocation.default-retry-policy.max-attempts": {"invocation.default-retry-policy", "default-retry-policy"},
		"worker.default-retry-policy.max-attempts":     {"worker.default-retry-policy", "default-retry-policy"},
		"admin.snapshots.destination":                  {"admin.snapshots", "worker.snapshots"},
		"snapshots.destination":                        {"snapshots", "worker.snapshots"},
		"restate.worker.snapshots.destination":         {"restate.worker", "worker"},
		"worker.snapshots.destination":                 {}, // in its place
		"admin.snapshots.colour":                       {}, // not read there either
		"admin.object-store-retry-policy.type":         {}, // two tables have this key
		"worker.base-dir":                              {}, // not a table
	} {
		if written, right := MisplacedTable(name, nil, newest); [2]string{written, right} != want {
			t.Errorf("%s: got %q and %q, want %q", name, written, right, want)
		}
	}
}

// testdata/answers.tsv lists the values that Restate 1.8.1 accepted and rejected, for one setting
// of each type.
func TestRejects_MatchesRealServer(t *testing.T) {
	answers, err := os.ReadFile("testdata/answers.tsv")
	if err != nil || len(answers) == 0 {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(answers)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		for _, value := range fields[2:] {
			file, err := decodeTOML([]byte("value = " + value))
			if err != nil || LookupSetting(fields[0]).Rejects(file["value"]) != (fields[1] == "refuses") {
				t.Errorf("%s: the server %s %s (%v)", fields[0], fields[1], value, err)
			}
		}
	}
}

func TestParseEnvValue(t *testing.T) {
	deep := strings.Repeat("[", 1<<19) + strings.Repeat("]", 1<<19)
	for written, want := range map[string]any{
		"1": int64(1), `"1"`: "1", "1.5": 1.5, "1e5": "1e5", "true": true, "True": "True", "": "", "a,b": "a,b", "{node: 2}": "{node: 2}",
		"[::]:9070": "[::]:9070", "[http://[::1]:5122]": "[http://[::1]:5122]", deep: deep,
		`[ a , "b,c",]`:                   []any{"a", "b,c"},
		`[{name="c", brokers=[a:1,b:2]}]`: []any{map[string]any{"name": "c", "brokers": []any{"a:1", "b:2"}}},
		`[{"name":"c"}]`:                  `[{"name":"c"}]`,
	} {
		if got := parseEnvValue(written); !reflect.DeepEqual(got, want) {
			t.Errorf("%.50s: got %#.50v", written, got)
		}
	}
}

func TestParseFile_DetectsServerConfigBySettings(t *testing.T) {
	for file, want := range map[string]bool{
		`roles = "worker"`:                                    true,
		"cluster_name = 'a'\ncolour = 'red'":                  true,
		"[admin]\nbind-address = '9070'":                      true,
		"[package]\nname = 'restate'":                         false,
		"log-format = 'text'\n[server]\nhost = 'a'\nport = 1": false,
		"worker = 4":           false,
		"[worker]\nqueues = 4": false,
	} {
		if got := ParseFile(text.FromBytes("any.conf", nil), []byte(file)) != nil; got != want {
			t.Errorf("%s\ngot %v", file, got)
		}
	}
}

func TestIsReadBy_UntestedReleases(t *testing.T) {
	tls := LookupSetting("tls") // unknown to 1.7.2, known to 1.7.4
	for patch, want := range map[int]bool{2: false, 3: true, 6: true, 11: true, 12: true} {
		if got := tls.IsReadBy(cluster.Release{Major: 1, Minor: 7, Patch: patch}); got != want {
			t.Errorf("1.7.%d: got %v, want %v", patch, got, want)
		}
	}
}

// Every type in the catalog has a validator and a description, and every required setting exists.
func TestCatalog_EverySettingHasKnownType(t *testing.T) {
	for name, s := range loadCatalog().settings {
		wrong := []any{int64(-1), "§ §", []any{int64(1)}, map[string]any{}}
		refused := slices.ContainsFunc(wrong, s.Rejects)
		if s.Type != "any" && (s.ExpectedValues() == "" || !refused) {
			t.Errorf("%s: takes %q, refuses a wrong value: %v", name, s.ExpectedValues(), refused)
		}
		table, _ := splitName(name)
		for word, needs := range s.Requires {
			for _, need := range needs {
				if beside := table + need; word != "table" && LookupSetting(beside) == nil ||
					word == "table" && LookupSetting(name+"."+need) == nil {
					t.Errorf("%s = %s needs %s, which is no setting", name, word, need)
				}
			}
		}
	}
}
