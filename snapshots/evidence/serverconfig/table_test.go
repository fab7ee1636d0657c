package serverconfig

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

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
			t.Errorf("SuggestName(%q) = %q, want %q", name, got, want)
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
			t.Errorf("MisplacedTable(%q) = %q, %q, want %q, %q", name, written, right, want[0], want[1])
		}
	}
}

// testdata/answers.tsv lists the values that Restate 1.8.1 accepted and rejected, for one setting
// of each type.
func TestRejects_MatchesRealServer(t *testing.T) {
	answers, err := os.ReadFile("testdata/answers.tsv")
	if err != nil {
		t.Fatal(err)
	}
	if len(answers) == 0 {
		t.Fatal("answers.tsv is empty")
	}
	for line := range strings.Lines(string(answers)) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		setting, want := fields[0], fields[1] == "refuses"
		for _, value := range fields[2:] {
			file, err := decodeTOML([]byte("value = " + value))
			if err != nil {
				t.Fatalf("decoding %s = %s: %v", setting, value, err)
			}
			if got := LookupSetting(setting).Rejects(file["value"]); got != want {
				t.Errorf("LookupSetting(%q).Rejects(%s) = %t, want %t", setting, value, got, want)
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
		if diff := cmp.Diff(want, parseEnvValue(written)); diff != "" {
			t.Errorf("parseEnvValue(%.50q) mismatch (-want +got):\n%.1000s", written, diff)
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
			t.Errorf("ParseFile(%q) found a configuration: %t, want %t", file, got, want)
		}
	}
}

func TestIsReadBy_UntestedReleases(t *testing.T) {
	tls := LookupSetting("tls") // unknown to 1.7.2, known to 1.7.4
	for patch, want := range map[int]bool{2: false, 3: true, 6: true, 11: true, 12: true} {
		if got := tls.IsReadBy(cluster.Release{Major: 1, Minor: 7, Patch: patch}); got != want {
			t.Errorf("IsReadBy(1.7.%d) = %t, want %t", patch, got, want)
		}
	}
}

// Every type in the catalog has a validator and a description.
func TestCatalog_EverySettingHasKnownType(t *testing.T) {
	wrong := []any{int64(-1), "§ §", []any{int64(1)}, map[string]any{}}
	for name, s := range loadCatalog().settings {
		if s.Type == "any" {
			continue
		}
		if s.ExpectedValues() == "" {
			t.Errorf("%s: ExpectedValues() is empty, want a description of the type %s", name, s.Type)
		}
		if !slices.ContainsFunc(wrong, s.Rejects) {
			t.Errorf("%s accepts all of %v, want at least one rejected", name, wrong)
		}
	}
}

func TestCatalog_RequiredSettingsExist(t *testing.T) {
	for name, s := range loadCatalog().settings {
		table, _ := splitName(name)
		for word, needs := range s.Requires {
			for _, need := range needs {
				required := table + need
				if word == "table" {
					required = name + "." + need
				}
				if LookupSetting(required) == nil {
					t.Errorf("%s = %s requires %s, which is not in the catalog", name, word, required)
				}
			}
		}
	}
}
