package redact

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// annotatedSamples has a sample of each kind of non-JSON file. Text that may survive redaction is
// marked: «…» is a number, id or time, and ‹…› is a word that Restate knows or that marks a value
// as secret.
var annotatedSamples = map[string]string{
	"restate.toml": `# call 030-1234567
‹node-name› = "n1"
‹bind-port› = «5122»
‹shutdown-timeout› = "«300s»"
‹tmp-dir› = "/var/tmp"
‹force-node-id› = «3»
[‹worker›.‹snapshots›]
‹destination› = "s3://bucket/prefix"
‹aws-secret-access-key› = "restate"
‹aws-endpoint-url› = "http://app:secret@minio:«9000»"
[[‹ingress›.‹kafka-clusters›]]
‹name› = "orders"
‹brokers› = ["SASL_SSL://worker:admin@kafka:9092"]
"‹sasl.password›" = """
first
second"""
`,
	"docker-compose.yml": `services:
  a:
    ‹image›: registry.acme.example/restatedev/‹restate›:«1.8.1»
    mem_limit: «512m»
    entrypoint: /home/anna/‹restate-server›
    command: --‹node-name›=a --‹log-filter›=info --‹cluster-name› orders --‹bind-port› «5122» shop
    environment:
      ‹RESTATE_CLUSTER_NAME›: orders
      ‹RESTATE_SHUTDOWN_TIMEOUT›: «10s»
      ‹DATABASE_PASSWORD›: hunter
`,
	"compact.log": `«2026-12-22T07:19:37.345291Z»  INFO restate_server: Starting Restate Server «1.8.1» (20efb1b x86_64-unknown-linux-musl) node_name="n1" config_source=/etc/x.toml
«2026-12-22T07:19:38.345291Z»  WARN restate_worker: Partition processor stopped due to a log gap [5..7], tail lsn offset 4111111111111111 partition_id=«3» err=password hunter
«2026-12-22T07:19:39.345291Z»  WARN restate_x: Something else of customer 4711
«2026-11-23T02:15:21.123456Z»  WARN restate_invoker_impl Invocation error error="born 1980-02-14 phone 0049-170-5551234 ssn 078-05-1120 sort 12-34-56" restate.invocation.target=PatientRecords/4711-22/add
`,
	"pod.log": `{"timestamp":"«2026-12-22T07:19:38.345291Z»","level":"INFO","fields":{"message":"Trim log command received","log_id":"«3»","user":"peter"},"target":"restate_admin","span":{"name":"secret"}}
`,
	"listing.txt": `2026-12-22 06:45:44        «583» bucket/«0»/latest.json
2026-12-22 06:45:54      «10823» bucket/«0»/lsn_«00000000000000000553»-snap_«13Cg2CREaA8IjUzlwezvzLr»/«000020».sst
`,
	"status.txt": `«NODE     NAME   METADATA  ROLES   UPTIME»
«N1:2»   peter  Member    worker  «5m»
«N2:1»   anna   -         worker  «7s»
`,
	"settings.variables": "‹RESTATE_CLUSTER_NAME›\n‹RESTATE_SHUTDOWN_TIMEOUT›\n",
}

// secretPairs generate two secrets of the same form: words that Restate uses, numbers, ids or
// sentences.
var secretPairs = []*rapid.Generator[[2]string]{
	rapid.Just([2]string{"admin", "member"}),
	rapid.Just([2]string{"restate", "worker"}),
	pairOf(rapid.StringMatching(`[1-9][0-9]{5,14}`)),
	pairOf(rapid.StringMatching(`(dp|snap)_[0-9A-Za-z]{23}`)),
	pairOf(rapid.StringMatching(`[a-zA-Z][0-9]{2,9}`)),
	pairOf(rapid.StringMatching(`[0-9]{5}`)),
	pairOf(rapid.StringMatching(`19[0-9]{2}-[01][0-9]-[0-3][0-9]`)),
	pairOf(rapid.StringMatching(`[0-9]{3}\.[0-9]{3}\.[0-9]{4}`)),
	rapid.Just([2]string{"mypassword", "sunflowers"}),
	pairOf(rapid.StringMatching(`gossip-age=[0-9]{16} latest_snapshot_lsn=[0-9]{16}`)),
	pairOf(rapid.StringMatching(`Won metadata cluster leadership: [a-z]{4,9} is [0-9]{4,9}`)),
}

func pairOf(one *rapid.Generator[string]) *rapid.Generator[[2]string] {
	return rapid.Custom(func(t *rapid.T) [2]string { return [2]string{one.Draw(t, "one"), one.Draw(t, "other")} })
}

var pseudonymPattern = regexp.MustCompile(`(?i:name)\d{6}`)

// redactNormalized returns a redacted file with all pseudonyms made equal and the lines sorted,
// because the order of TOML keys depends on the pseudonyms.
func redactNormalized(t *rapid.T, name, content string) string {
	r := &rewriter{pseudonymizer: newPseudonymizer()}
	f, err := r.redactFile(load.File{Name: name, Content: []byte(content)})
	if err != nil || f == nil {
		return fmt.Sprint(err)
	}
	lines := strings.Split(pseudonymPattern.ReplaceAllString(string(f.Content), "name"), "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// Two files that differ only in a secret are indistinguishable after redaction.
func TestRedactFile_OutputIsIndependentOfSecrets(t *testing.T) {
	word := regexp.MustCompile(`[^\s"'«»‹›=:/,\[\]{}()|#]+`)
	marked := regexp.MustCompile(`«[^»]*»`)
	plain := strings.NewReplacer("«", "", "»", "", "‹", "", "›", "")
	property.Check(t, func(t *rapid.T) {
		name := rapid.SampledFrom(slices.Sorted(maps.Keys(annotatedSamples))).Draw(t, "file")
		content := annotatedSamples[name]
		may := marked.FindAllStringIndex(content, -1)
		places := slices.DeleteFunc(word.FindAllStringIndex(content, -1), func(at []int) bool {
			return slices.ContainsFunc(may, func(m []int) bool { return at[0] >= m[0] && at[1] <= m[1] })
		})
		at := rapid.SampledFrom(places).Draw(t, "place")
		secret := rapid.OneOf(secretPairs...).Draw(t, "secret")
		if strings.HasSuffix(content[:at[0]], "‹") && !strings.ContainsAny(secret[0], "0123456789") {
			return
		}
		if name == "status.txt" { // keep the table's columns aligned
			for i := range secret {
				secret[i] = fmt.Sprintf("%-*.*s", at[1]-at[0], at[1]-at[0], secret[i])
			}
		}
		one := plain.Replace(content[:at[0]] + secret[0] + content[at[1]:])
		other := plain.Replace(content[:at[0]] + secret[1] + content[at[1]:])
		if a, b := redactNormalized(t, name, one), redactNormalized(t, name, other); a != b {
			t.Errorf("redactFile(%s) depends on the secret in place of %q (-%q +%q):\n%s",
				name, content[at[0]:at[1]], secret[0], secret[1], cmp.Diff(a, b))
		}
	})
}

// File names often contain the names of machines and people, so they are redacted too.
func TestReplaceFileName_HidesSecrets(t *testing.T) {
	secrets := rapid.StringMatching(`[0-9]{1,3}(\.[0-9]{1,3}){0,3}|[a-z]{3,9}[-. ][0-9]{2}\.[0-9]{2}\.[0-9]{2}`)
	property.Check(t, func(t *rapid.T) {
		secret := secrets.Draw(t, "secret")
		folder := rapid.SampledFrom([]string{"", "logs/", "logs/4711/", "4711/"}).Draw(t, "folder")
		end := rapid.SampledFrom([]string{".log", ".log.1", ".log.12.gz", ".toml"}).Draw(t, "end")
		names := newPseudonymizer()
		file, harmless := folder+secret+end, folder+"n1"+end
		got := pseudonymPattern.ReplaceAllString(names.replaceFileName(file), "name")
		want := pseudonymPattern.ReplaceAllString(names.replaceFileName(harmless), "name")
		if got != want {
			t.Errorf("replaceFileName(%q) has the form %q, want %q as for %q", file, got, want, harmless)
		}
		if !strings.HasSuffix(got, end) {
			t.Errorf("replaceFileName(%q) has the form %q, want the suffix %q", file, got, end)
		}
	})
}

// A jsonLeaf is the byte range of a string or number in a JSON document, with the name of its
// field.
type jsonLeaf struct {
	field    string
	from, to int64
}

func findJSONLeaves(document []byte) (found []jsonLeaf) {
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	type level struct {
		object, named bool
		field         string
	}
	stack := []level{{}}
	for {
		from := decoder.InputOffset()
		token, err := decoder.Token()
		if err != nil {
			return found
		}
		top := &stack[len(stack)-1]
		switch token := token.(type) {
		case json.Delim:
			if token == '{' || token == '[' {
				top.named = false
				stack = append(stack, level{object: token == '{', field: top.field})
			} else {
				stack = stack[:len(stack)-1]
			}
			continue
		case string:
			if top.object && !top.named {
				top.field, top.named = token, true
				continue
			}
		}
		top.named = false
		switch token.(type) {
		case string, json.Number:
			to := decoder.InputOffset()
			from += int64(bytes.IndexFunc(document[from:to], func(r rune) bool { return !strings.ContainsRune(" \t\r\n,:", r) }))
			found = append(found, jsonLeaf{top.field, from, to})
		}
	}
}

func TestRedactJSON_OutputIsIndependentOfSecrets(t *testing.T) {
	captures, err := load.Find(testpath.Captures("exports/..."))
	if err != nil {
		t.Fatal(err)
	}
	var files []load.File
	for _, capture := range captures {
		all, _, err := load.Extract(capture)
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, slices.DeleteFunc(all, func(f load.File) bool {
			return len(f.Content) > 64<<10 || len(findJSONLeaves(f.Content)) == 0
		})...)
	}
	property.Check(t, func(t *rapid.T) {
		f := files[rapid.IntRange(0, len(files)-1).Draw(t, "file")]
		places := findJSONLeaves(f.Content)
		at := rapid.SampledFrom(places).Draw(t, "place")
		secret := rapid.OneOf(secretPairs...).Draw(t, "secret")
		to := loadAllowlist().fields[at.field]
		if to != nil && (to.allowed.MatchString(secret[0]) || to.allowed.MatchString(secret[1])) {
			return
		}
		with := func(secret string) string {
			quoted, _ := json.Marshal(secret)
			return string(slices.Concat(f.Content[:at.from], quoted, f.Content[at.to:]))
		}
		if a, b := redactNormalized(t, f.Name, with(secret[0])), redactNormalized(t, f.Name, with(secret[1])); a != b {
			t.Errorf("%s, field %s: the output depends on %q", f.Name, at.field, secret)
		}
	})
}

// Numbers and words are kept only in the fields listed for them, not in unrelated fields of the
// same name.
func TestRedactFile_IgnoresLookalikeFields(t *testing.T) {
	const registry = `{"version":1,"deployments_v2":[],"subscriptions":[{"id":"sub_1","metadata":{"a":{"id":4111}}}]}`
	const logged = "2026-12-22T07:19:38.345291Z  WARN restate_invoker_impl: "
	secrets := regexp.MustCompile(`4111|table|alive|denied`)
	for name, content := range map[string]string{
		"customer.json":        `{"id":4111,"state":"alive"}`,
		"cut-off.json":         `{"id":4111,"sta`,
		"nodes_config.json":    "the key is under the table, restatectl 4111.1.1",
		"schema_registry.json": registry,
		"restate.toml": "node-name = 'n1'\nbind-address = '[::1%4111]:5122'\n" +
			"[db]\npath = 'jo:4111'\n[tracing-headers]\npath = 'jo:4111'\n",
		"service.log": logged +
			`Invocation error, retrying error="card Lsn(4111) partition_id=4111 under the table, Permission denied"` + "\n",
		"partition.log": logged + "Partition processor stopped partition_id=4111111111111111\n",
	} {
		t.Run(name, func(t *testing.T) {
			r := &rewriter{pseudonymizer: newPseudonymizer()}
			f, err := r.redactFile(load.File{Name: name, Content: []byte(content)})
			if err != nil {
				t.Fatal(err)
			}
			if f != nil && secrets.Match(pseudonymPattern.ReplaceAll(f.Content, nil)) {
				t.Errorf("redactFile() = %q, want no match of %s", f.Content, secrets)
			}
		})
	}
}

// openDocument is a nodes configuration that lacks its last field and the closing brace.
const openDocument = `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[],`

// Each of these inputs could make a small archive take minutes to redact, and must exhaust the work
// budget instead.
func TestRedactFile_BoundsWork(t *testing.T) {
	const logLine = "2026-12-22T07:19:38.345291Z  WARN restate_bifrost: Append wave failed log_id=1\n"
	for name, content := range map[string]string{
		"values.json":    openDocument + `"features":[` + strings.Repeat("1,", 2000) + "1]}",
		"messages.json":  openDocument + `"error":"` + strings.Repeat("table", 400) + `"}`,
		"addresses.json": openDocument + `"address":"[` + strings.Repeat("a,", 1000) + `]"}`,
		"documents.json": openDocument + `"logs":[]}` + strings.Repeat("\n{}", 200),
		"n1.log":         strings.Repeat(logLine, 200),
	} {
		t.Run(name, func(t *testing.T) {
			r := &rewriter{pseudonymizer: newPseudonymizer(), work: maxWork - 1000}
			f, err := r.redactFile(load.File{Name: name, Content: []byte(content)})
			if err != nil {
				t.Fatalf("redactFile() failed: %v", err)
			}
			if r.work <= maxWork {
				t.Errorf("redactFile() left %d of 1000 units of work, want the budget exceeded", maxWork-r.work)
			}
			if limit := len(content) * 2 / 3; len(f.Content) > limit {
				t.Errorf("redactFile() wrote %d of %d bytes, want at most %d", len(f.Content), len(content), limit)
			}
		})
	}
}

func TestRedactFile_BoundsDepth(t *testing.T) {
	r := &rewriter{pseudonymizer: newPseudonymizer()}
	content := openDocument + `"logs":` + strings.Repeat("[", 1<<20)
	f, err := r.redactFile(load.File{Name: "deep.json", Content: []byte(content)})
	if err != nil {
		t.Fatalf("redactFile() failed: %v", err)
	}
	if got := bytes.Count(f.Content, []byte("[")); got > 2*maxJSONDepth {
		t.Errorf("redactFile() wrote %d opening brackets, want at most %d", got, 2*maxJSONDepth)
	}
}

// Verification fails if redaction loses a document or hides a damaged file.
func TestVerifySameReport_DetectsDifferences(t *testing.T) {
	capture, err := load.Find(testpath.Captures("exports/removed-node-1.7.12/4-tombstone"))
	if err != nil {
		t.Fatal(err)
	}
	files, _, err := load.Extract(capture[0])
	if err != nil {
		t.Fatal(err)
	}
	read := func(files []load.File) *evidence.Capture {
		reader := evidence.NewReader("")
		for _, f := range files {
			reader.ReadFile(text.FromBytes(f.Name, f.Content), false)
		}
		return reader.Capture()
	}
	verify := func(original *evidence.Capture, twin, written []load.File) error {
		redactTwin := func() (*pseudonymizer, []load.File, error) { return newPseudonymizer(), twin, nil }
		_, err := newPseudonymizer().verifySameReport(original, written, redactTwin)
		return err
	}
	replace := func(old, replacement string) []load.File {
		changed := slices.Clone(files)
		for i, f := range changed {
			changed[i].Content = bytes.ReplaceAll(f.Content, []byte(old), []byte(replacement))
		}
		return changed
	}
	if err := verify(read(files), nil, files); err != nil {
		t.Errorf("verifySameReport(the same files, which need no twin) = %v, want no error", err)
	}
	otherText := replace(string(read(files).ClusterName()), "other")
	if err := verify(read(files), files, otherText); err != nil {
		t.Errorf("verifySameReport(a twin with the same text) = %v, want no error", err)
	}
	if err := verify(read(files), otherText, otherText); err == nil {
		t.Error("verifySameReport(two copies with another text) succeeded, want an error")
	}
	fewer := slices.DeleteFunc(slices.Clone(files), func(f load.File) bool {
		return strings.Contains(f.Name, "nodes_config")
	})
	if err := verify(read(files), fewer, otherText); err == nil {
		t.Error("verifySameReport(a twin without nodes_config) succeeded, want an error")
	}
	if err := verify(read(files), files, nil); err == nil {
		t.Error("verifySameReport(an empty written copy) succeeded, want an error")
	}
	if err := verify(read(files), files, replace("read-write", "data-loss")); err == nil {
		t.Error("verifySameReport(a written copy with other findings) succeeded, want an error")
	}
	damaged := read(append(files, load.File{Name: "notes.json", Content: []byte("{cut")}))
	if err := verify(damaged, files, files); err == nil {
		t.Error("verifySameReport(a copy without the damaged file) succeeded, want an error")
	}
}
