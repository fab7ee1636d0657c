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

// The expected values for Restate 1.8.2 were read from its source, and not measured.
func TestRejects_DependsOnRelease(t *testing.T) {
	const shares = "worker.self-proposer-congestion-control."
	type values []string
	for _, test := range []struct {
		setting                              string
		always, never, onlyBefore, onlySince values
	}{
		{setting: "gossip-suspect-interval", always: values{`"0"`, `"0s"`}, never: values{"1", "0.0"}, onlySince: values{"0"}},
		{setting: "gossip-tick-interval", never: values{"0", `"0"`}},
		{
			setting: "admin.advertised-host",
			always:  values{`"n1"`, `"a_b.c-d."`, `"1.a"`, `"10.0.0.1"`, `"[::1]"`, `" n1 "`},
			onlyBefore: values{
				`""`, `"n1:5122"`, `"http://n1"`, `"::1"`, `"a.1"`, `"10.0.0.256"`, `"a..b"`, `"a-"`, `"[10.0.0.1]"`,
			},
		},
		{
			setting:    "advertised-address",
			always:     values{`"n1"`, `"n1:5122"`, `"HTTPS://n1/"`, `"unix:/a"`},
			never:      values{`"grpc+unix:/a"`, `"a b"`},
			onlyBefore: values{`"grpc://n1:5122"`, `"/a"`},
		},
		{
			setting: "metadata-client.addresses", always: values{`["http://n1", "n2:2379"]`},
			onlyBefore: values{`["tcp://n1"]`}, onlySince: values{`["grpc+unix:/a"]`},
		},
		{
			setting: "advertised-addresses",
			always: values{
				`""`, `[]`, `"eu@http://a, us@http://a"`, `["http://a", "https://a", "grpc+unix:/a", "eu.a@a:1"]`,
				`["http://user:password@a"]`,
				`"a@h,b@h,c@h,d@h,e@h,f@h,g@h,h@h"`,
			},
			never: values{
				`[""]`, `"http://a,"`, `["@http://a"]`, `["a.b.c@http://a"]`, `["ftp://a"]`, `[1]`, "1",
				`["eu@http://a", "eu@b:1"]`, `["unix:/a", "grpc+unix:/b"]`, `"a@h,b@h,c@h,d@h,e@h,f@h,g@h,h@h,i@h"`,
			},
		},
		{
			setting: "rocksdb-compression", always: values{`"none"`, `"lz4, zstd"`, `["lz4", "lz4", "zstd"]`},
			never: values{`""`, `[]`, `"snappy"`, `"lz4,lz4,lz4,lz4"`, `["lz4,zstd"]`},
		},
		{
			setting: "worker.snapshots.upload-part-size",
			always:  values{`"5 MiB"`, `"5GiB"`, "6000000"}, never: values{`"5MB"`, `"6GiB"`},
		},
		{setting: shares + "latency-share", always: values{"0", "0.99"}, never: values{"1", "1.0", "-0.1", `"0.5"`, "nan"}},
		{setting: shares + "background-share", always: values{"0.0", "1"}, never: values{"1.1"}},
	} {
		for release, answers := range map[string]map[bool]values{
			"1.8.1": {false: slices.Concat(test.always, test.onlyBefore), true: slices.Concat(test.never, test.onlySince)},
			"1.8.2": {false: slices.Concat(test.always, test.onlySince), true: slices.Concat(test.never, test.onlyBefore)},
		} {
			for want, all := range answers {
				for _, value := range all {
					file, err := decodeTOML([]byte("value = " + value))
					if err != nil {
						t.Fatalf("decoding %s: %v", value, err)
					}
					if got := LookupSetting(test.setting).In(releaseOrZero(release)).Rejects(file["value"]); got != want {
						t.Errorf("%s in %s: Rejects(%s) = %t, want %t", test.setting, release, value, got, want)
					}
				}
			}
		}
	}
}
