package redact_test

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"restate-lint/internal/redact"
	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// realCaptures returns captures of real clusters, including databases and a bucket with
// bilrost-encoded documents.
func realCaptures(t *testing.T) []load.CaptureRef {
	t.Helper()
	found, err := load.Find(testpath.Captures("exports/..."), testpath.Module("snapshots/examples/outage.tar.gz"),
		testpath.Captures("stores/..."), testpath.Module("snapshots/internal/objectstore/testdata/bucket"))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func concatFiles(c *redact.Capture) string {
	var text strings.Builder
	for _, f := range c.Files {
		text.WriteString(f.Name + "\n" + string(f.Content))
	}
	return text.String()
}

// Cluster and service names do not survive redaction. New itself verifies that the report is
// unchanged.
func TestNew_RemovesClusterAndServiceNames(t *testing.T) {
	for _, capture := range realCaptures(t) {
		t.Run(capture.Name, func(t *testing.T) {
			redacted, err := redact.New(capture, "test")
			if err != nil {
				t.Fatal(err)
			}
			s, err := load.Read(capture)
			if err != nil {
				t.Fatal(err)
			}
			names := []text.Untrusted{s.ClusterName()}
			for _, service := range s.Registry.Services() {
				names = append(names, service.Name)
			}
			for _, name := range names {
				if name != "" && strings.Contains(concatFiles(redacted), string(name)) {
					t.Errorf("%s survived redaction", name)
				}
			}
		})
	}
}

// A random marker that is injected into any quoted string never appears in the redacted capture.
func TestNew_RemovesInjectedMarkers(t *testing.T) {
	inString := regexp.MustCompile(`"[^"\\]*"`)
	all := realCaptures(t)
	property.Check(t, func(t *rapid.T) {
		texts, _, err := load.Extract(rapid.SampledFrom(all).Draw(t, "capture"))
		if err != nil {
			t.Fatal(err)
		}
		marker := rapid.StringMatching(`[a-z]{2}[0-9][A-Z][a-z0-9]{6,20}`).Draw(t, "marker")
		file := rapid.IntRange(0, len(texts)-1).Draw(t, "file")
		content := texts[file].Content
		if places := inString.FindAllIndex(content, -1); len(places) > 0 {
			at := rapid.SampledFrom(places).Draw(t, "place")
			text := marker
			if rapid.Bool().Draw(t, "within") {
				text = string(content[at[0]+1:at[1]-1]) +
					rapid.SampledFrom([]string{"", " ", "-", "_", "/", ".", "@", "://", "\\n"}).Draw(t, "behind") + marker
			}
			texts[file].Content = slices.Concat(content[:at[0]+1], []byte(text), content[at[1]-1:])
		}
		archive, err := redact.MakeTar(texts)
		if err != nil {
			t.Fatal(err)
		}
		found, err := load.Loader{Stdin: bytes.NewReader(archive)}.Find("-")
		if err != nil || len(found) != 1 {
			t.Skip("the marker made the capture unrecognizable")
		}
		redacted, err := redact.New(found[0], "test")
		if err == nil && strings.Contains(strings.ToLower(concatFiles(redacted)), strings.ToLower(marker)) {
			t.Errorf("%s survived redaction", marker)
		}
	})
}

// Realistic files with many kinds of secrets are accepted, and none of the secrets survives.
func TestNew_RemovesRealisticSecrets(t *testing.T) {
	files := map[string]string{
		"nodes_config.json": `{"version":4,"cluster_name":"Campaign","name_lookup":{"acme-db-1":1},"nodes":[[1,{"Node":{"name":"acme-db-1","address":"http://10-0-3-17.acme.pod.cluster.local:5122/","binary_version":"1.9.0-rc.1","current_generation":[1,1],"location":"eu-central.a","roles":["worker","admin"]}}]]}`,
		"schema_registry.json": `{"version":1,"deployments_v2":[{"id":"dp_13qJM9hFjpdqxfsNyJLtTrP","ty":{"Http":{"address":"https://peter:83920174@203.0.113.7.nip.io:9080/?token=83920175"}},
			"delivery_options":{"additional_headers":{"X-Acme-Token":"abc","x-n":83920176}},"supported_protocol_versions":{"start":5,"end":7},
			"services":[{"name":"Budget","revision":1,"public":true,"handlers":[{"name":"greet"}]}]}],
			"subscriptions":[{"id":"sub_12345678901234567890","source":"kafka://x/y","sink":{"Invocation":{"event_invocation_target_template":{"Service":{"name":"Budget","handler":"greet"}}}},
			"metadata":{"sasl.password":"83920177"}}],"kafka_clusters":{"orders":{"properties":{"ssl.key.password":83920178}}}}`,
		"pp_epoch_0.json": `{"version":3,"epoch":2,"leader_metadata":{"partition_id":0,"node_id":[1,1]},"placement_policy":{"freeze":{"reason":"Target budget review of customer 4711815"}}}`,
		"restate.toml": "cluster-name = \"Campaign\"\nrocksdb-total-memroy-size = \"6GB\"\naws-session-token = \"\"\"\n83920179\n83920180\"\"\"\n" +
			"# 2025-03-04 203.0.113.7:5122 is the node of Anna, +49 170 5551234, card 4111 1111 1111 1111\n# net 2001:db8:aa:bb::/64, gateway 2001:db8:aa:bb::1, 10.244.3.7-5122, mac 02:42:ac:1f:9b:07\n" +
			"[metadata-client]\nbackoff-policy = { type = \"exponential\", initial-interval = \"100ms\", factor = 2.0 }\n[worker]\ninitial-interval = \"10ms\"\n",
		"n1.log": `{"timestamp":"2026-12-22T07:19:37.345291Z","level":"INFO","fields":{"message":"Starting Restate Server 1.8.1 (20efb1b x86_64-unknown-linux-musl 2026-10-21)","node_name":"acme-db-1"},"target":"restate_server"}
{"timestamp":"2026-12-22T07:19:38.345291Z","level":"WARN","fields":{"message":"Something about arn:aws:iam::839201810000:role/acme, \\x61\\x63\\x6d\\x65 %61%63%6d%65 password=83920182"},"target":"restate_server"}
`,
	}
	redacted := redactedFiles(t, files)
	out := anyPseudonymPattern.ReplaceAllString(strings.ToLower(concatFiles(redacted)), "name")
	for _, secret := range []string{
		"839201", "acme", "campaign", "budget", "peter", "anna", "customer", "203.0.113", "10-0-3", "10.244",
		"2001:db8", "02:42", "4111", "5551234", "eu-central", "x61", "%61", "orders",
	} {
		if i := strings.Index(out, secret); i >= 0 {
			t.Errorf("%q survived redaction: …%s…", secret, out[max(i-60, 0):min(i+60, len(out))])
		}
	}
}

// anyPseudonymPattern matches a pseudonym, whose random digits could coincide with those of a
// secret.
var anyPseudonymPattern = regexp.MustCompile(`\b(name|node|host|cluster|service|handler|secret)\d{6}\b`)

func redactedFiles(t *testing.T, files map[string]string) *redact.Capture {
	t.Helper()
	capture := load.CaptureRef{Name: "capture", Files: slices.Sorted(maps.Keys(files))}
	held := fstest.MapFS{}
	for name, content := range files {
		held[name] = &fstest.MapFile{Data: []byte(content)}
	}
	capture.FS = held
	redacted, err := redact.New(capture, "test")
	if err != nil {
		t.Fatal(err)
	}
	return redacted
}

const oneNodeConfig = `{"version":4,"cluster_name":"c","name_lookup":{"n1":1},"nodes":[[1,{"Node":{"name":"n1","address":"http://n1:5122/","current_generation":[1,1],"roles":["worker"]}}]]}`

// Deterministic pseudonyms would let an attacker try passwords until one yields the same output.
func TestNew_PseudonymsAreRandom(t *testing.T) {
	files := map[string]string{"nodes_config.json": oneNodeConfig}
	if one, other := redactedFiles(t, files), redactedFiles(t, files); maps.Equal(one.Originals, other.Originals) {
		t.Errorf("two runs gave the same pseudonyms: %v", one.Originals)
	}
}

// A capture of a server that fails to start can be redacted whatever the error message is, since
// that is a common reason to share one.
func TestNew_AcceptsLogsOfFailingServers(t *testing.T) {
	for _, why := range []string{"the table of acme is odd", "node has been preempted by acme"} {
		t.Run(why, func(t *testing.T) {
			log := ""
			for _, at := range []string{"2026-12-22T07:19:3", "2026-12-22T07:19:5"} {
				log += at + `7.345291Z  INFO restate_server: Starting Restate Server 1.8.1 (20efb1b) node_name="n1"` + "\n" +
					at + "8.345291Z ERROR restate_server: Restate application failed error=" + why + "\n"
			}
			out := concatFiles(redactedFiles(t, map[string]string{"nodes_config.json": oneNodeConfig, "logs/n1.log": log}))
			if strings.Contains(out, "acme") {
				t.Errorf("New() kept the name acme, want it removed:\n%s", out)
			}
		})
	}
}

func TestNew_PreservesSizeOfLargeDocument(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	large := strings.Replace(oneNodeConfig, "{", `{"notes":"`+strings.Repeat("x", 8<<20)+`",`, 1)
	redacted := redactedFiles(t, map[string]string{"nodes_config.json": large}).Files[0].Content
	want := evidence.CompactJSONSize(strings.NewReader(large))
	if size := evidence.CompactJSONSize(bytes.NewReader(redacted)); size != want {
		t.Errorf("the redacted document has a compact size of %d bytes, want %d as before", size, want)
	}
}

// A bind address must be an IP address. Replacing it with a name would add a finding that the
// original capture does not have.
func TestNew_ReplacesIPAddressWithIPAddress(t *testing.T) {
	for _, line := range []string{`bind-address = "10.1.2.3:5122"`, `bind-address = "[fd00::7]:5122"`,
		`bind-ip = "10.1.2.3"`, `bind-ip = "fd00::7"`} {
		out := concatFiles(redactedFiles(t, map[string]string{"restate.toml": "cluster-name = \"c\"\n" + line + "\n"}))
		want := `'240(\.\d+){3}(:5122)?'`
		if strings.Contains(line, "fd00") {
			want = `'(100::\w+:\w+|\[100::\w+:\w+\]:5122)'`
		}
		if !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%s became %s, want a match of %s", line, out, want)
		}
	}
}

func TestNew_KeepsQueryWithoutRows(t *testing.T) {
	redacted := redactedFiles(t, map[string]string{
		"nodes_config.json":       oneNodeConfig,
		"sql-loglet_workers.json": "[]",
		"capture.json": `{"captured_at": "2026-12-22T07:04:22Z",
			"asked": [{"command": "restatectl sql --json SELECT * FROM loglet_workers", "exit": 0}]}`,
	})
	if !slices.ContainsFunc(redacted.Files, func(f load.File) bool { return f.Name == "sql-loglet_workers.json" }) {
		t.Error("the result of the query was dropped")
	}
}

func TestNew_KeepsRequestForSampleOfReplicas(t *testing.T) {
	const queryEnd = `effective_mode FROM partition_state"`
	redacted := redactedFiles(t, map[string]string{
		"nodes_config.json": oneNodeConfig,
		"capture.json": `{"captured_at": "2026-12-22T07:04:22Z",
			"asked": [{"exit": 124, "command": "restatectl sql --json SELECT 'N1' AS sampled_by, ` + queryEnd + `}]}`,
	})
	if got := concatFiles(redacted); !strings.Contains(got, queryEnd) {
		t.Errorf("the copy lacks %q:\n%s", queryEnd, got)
	}
}

// New fails if the report changes, which here depends on TLS errors and on the family of addresses.
func TestNew_KeepsTLSErrorsAndIPv6(t *testing.T) {
	dir := testcapture.Unpack(t, testpath.Captures("deployed/captures.tar.zst"))
	for _, name := range []string{"tls/slow", "tls/one-https", "tls/no-client-certificate", "ipv6/first"} {
		found, err := load.Loader{}.FindOne(dir + "/" + name)
		if err != nil {
			t.Fatal(err)
		}
		redacted, err := redact.New(found, "test")
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if strings.Contains(concatFiles(redacted), "2001:db8") {
			t.Errorf("%s: the copy has the IPv6 address, want a pseudonym", name)
		}
	}
}

// New fails if the report changes, as it would if the address of N1 got two pseudonyms.
func TestNew_KeepsAddressOfOtherCluster(t *testing.T) {
	found, err := load.Loader{}.FindOne(testpath.Captures("foreign-data/own-cluster.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	redacted, err := redact.New(found, "test")
	if err != nil {
		t.Fatal(err)
	}
	if got := concatFiles(redacted); !regexp.MustCompile(`"other_clusters":\s*\[\s*\{\s*"address"`).MatchString(got) {
		t.Error("the copy lacks the address under other_clusters")
	}
}

// New fails if the report changes. In each of these captures, the report rests on a detail that is
// easy to lose.
func TestNew_KeepsTheReport(t *testing.T) {
	for detail, name := range map[string]string{
		"data after the archive":         "capturing/appended.tar.gz",
		"a store that was not copied":    "data-directories/wal-dir-not-copied.tar.gz",
		"a failed download":              "repositories/archived-latest-json.tar.gz",
		"a failed listing":               "capturing/listing-failed/capture.tar.gz",
		"a complete listing":             "stuck-trims/listing-has-only-latest-json.tar.gz",
		"the path of a marker":           "nodesets/disk-of-another-cluster/with-data-dir.tar.gz",
		"the node of a marker":           "foreign-data/foreign-marker.tar.gz",
		"the name of a stored document":  "disasters/provisioned-replacements.tar.zst",
		"the version of the schema":      "external-stores/expired-schema.tar.gz",
		"an unknown fatal error":         "settings/cluster-name-corrected.tar.gz",
		"the error of a starting node":   "reports/node-starting.tar.gz",
		"a status without peers":         "capturing/start-during-capture.tar.gz",
		"the errors of an old release":   "lost-evidence/healthy-1.3/capture.tar.gz",
		"the members of the store":       "nodesets/voter-without-role/capture.tar.gz",
		"the size limit in a server log": "starts/size-limit/outage.tar.gz",
	} {
		t.Run(detail, func(t *testing.T) {
			found, err := load.Loader{}.FindOne(testpath.Captures(name))
			if err != nil {
				t.Fatal(err)
			}
			if _, err := redact.New(found, "test"); err != nil {
				t.Error(err)
			}
		})
	}
}

// The loss of any zone would cause an outage, and the report names only the first zone.
func TestNew_DoesNotDependOnOrderOfPseudonyms(t *testing.T) {
	found, err := load.Loader{}.FindOne("testdata/six-nodes-in-three-zones")
	if err != nil {
		t.Fatal(err)
	}
	for range 20 {
		if _, err := redact.New(found, "test"); err != nil {
			t.Fatal(err)
		}
	}
}

// What the original lacks must not get lost, or the copy would pass where the original does not.
func TestNew_KeepsUnreadInputInEachCopy(t *testing.T) {
	found, err := load.Loader{}.FindOne(testpath.Captures("data-directories/wal-dir-not-copied.tar.gz"))
	if err != nil {
		t.Fatal(err)
	}
	for generation := range 2 {
		redacted, err := redact.New(found, "test")
		if err != nil {
			t.Fatal(err)
		}
		archive, err := redact.MakeTar(redacted.Files)
		if err != nil {
			t.Fatal(err)
		}
		if found, err = (load.Loader{Stdin: bytes.NewReader(archive)}).FindOne("-"); err != nil {
			t.Fatal(err)
		}
		copied, err := load.Read(found)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(copied.Mistakes()); got != 1 {
			t.Errorf("copy %d has %d unreadable inputs, want 1", generation+1, got)
		}
	}
}

// Restate 1.8.1. All logs have lost records, and only the server log of N9 names that cause.
func TestNew_KeepsCauseInServerLog(t *testing.T) {
	found, err := load.Loader{}.FindOne("testdata/replicas-ahead-of-their-logs.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	redacted, err := redact.New(found, "test")
	if err != nil {
		t.Fatal(err)
	}
	got := concatFiles(redacted)
	if want := "ahead of the log"; !strings.Contains(got, want) {
		t.Errorf("the copy lacks %q", want)
	}
	if name := "restate-8"; strings.Contains(got, name) {
		t.Errorf("the copy has the name %s, want a pseudonym", name)
	}
}
