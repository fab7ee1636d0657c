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

	"pgregory.net/rapid"

	"restate-lint/snapshots"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// texts are of all kinds that are no JSON. What may stay is marked: «…» has a number, an id or a time, ‹…› one of the words that Restate knows, or that
// call a value a secret.
var texts = map[string]string{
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

// secrets are pairs that look alike: words that Restate uses, numbers, ids and sentences.
var secrets = []*rapid.Generator[[2]string]{
	rapid.Just([2]string{"admin", "member"}),
	rapid.Just([2]string{"restate", "worker"}),
	pair(rapid.StringMatching(`[1-9][0-9]{5,14}`)),
	pair(rapid.StringMatching(`(dp|snap)_[0-9A-Za-z]{23}`)),
	pair(rapid.StringMatching(`[a-zA-Z][0-9]{2,9}`)),
	pair(rapid.StringMatching(`[0-9]{5}`)),
	pair(rapid.StringMatching(`19[0-9]{2}-[01][0-9]-[0-3][0-9]`)),
	pair(rapid.StringMatching(`[0-9]{3}\.[0-9]{3}\.[0-9]{4}`)),
	rapid.Just([2]string{"mypassword", "sunflowers"}),
	pair(rapid.StringMatching(`gossip-age=[0-9]{16} latest_snapshot_lsn=[0-9]{16}`)),
	pair(rapid.StringMatching(`Won metadata cluster leadership: [a-z]{4,9} is [0-9]{4,9}`)),
}

func pair(one *rapid.Generator[string]) *rapid.Generator[[2]string] {
	return rapid.Custom(func(t *rapid.T) [2]string { return [2]string{one.Draw(t, "one"), one.Draw(t, "other")} })
}

var given = regexp.MustCompile(`(?i:name)\d{6}`)

// shared is what a file becomes, with the same name for all. A table of settings has no order.
func shared(t *rapid.T, name, content string) string {
	r := &rewriter{names: newNames()}
	f, err := r.file(load.Text{Name: name, Content: []byte(content)})
	if err != nil || f == nil {
		return fmt.Sprint(err)
	}
	lines := strings.Split(given.ReplaceAllString(string(f.Content), "name"), "\n")
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// Whoever has the shared file cannot tell one secret from another.
func TestNothingDependsOnASecret(t *testing.T) {
	word := regexp.MustCompile(`[^\s"'«»‹›=:/,\[\]{}()|#]+`)
	marked := regexp.MustCompile(`«[^»]*»`)
	plain := strings.NewReplacer("«", "", "»", "", "‹", "", "›", "")
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.SampledFrom(slices.Sorted(maps.Keys(texts))).Draw(t, "file")
		content := texts[name]
		may := marked.FindAllStringIndex(content, -1)
		places := slices.DeleteFunc(word.FindAllStringIndex(content, -1), func(at []int) bool {
			return slices.ContainsFunc(may, func(m []int) bool { return at[0] >= m[0] && at[1] <= m[1] })
		})
		at := rapid.SampledFrom(places).Draw(t, "place")
		secret := rapid.OneOf(secrets...).Draw(t, "secret")
		if strings.HasSuffix(content[:at[0]], "‹") && !strings.ContainsAny(secret[0], "0123456789") {
			return
		}
		if name == "status.txt" { // its columns stand below each other
			for i := range secret {
				secret[i] = fmt.Sprintf("%-*.*s", at[1]-at[0], at[1]-at[0], secret[i])
			}
		}
		one := plain.Replace(content[:at[0]] + secret[0] + content[at[1]:])
		other := plain.Replace(content[:at[0]] + secret[1] + content[at[1]:])
		if a, b := shared(t, name, one), shared(t, name, other); a != b {
			t.Errorf("instead of %q:\n%s\n%s", content[at[0]:at[1]], a, b)
		}
	})
}

// Files are called after machines and people.
func TestNoFileNameTellsASecret(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		secret := rapid.StringMatching(`[0-9]{1,3}(\.[0-9]{1,3}){0,3}|[a-z]{3,9}[-. ][0-9]{2}\.[0-9]{2}\.[0-9]{2}`).Draw(t, "secret")
		folder := rapid.SampledFrom([]string{"", "logs/", "logs/4711/", "4711/"}).Draw(t, "folder")
		end := rapid.SampledFrom([]string{".log", ".log.1", ".log.12.gz", ".toml"}).Draw(t, "end")
		names := newNames()
		one, other := names.file(folder+secret+end), names.file(folder+"n1"+end)
		if a, b := given.ReplaceAllString(one, "name"), given.ReplaceAllString(other, "name"); a != b || !strings.HasSuffix(a, end) {
			t.Errorf("%s became %s, and n1%s %s", secret+end, a, end, b)
		}
	})
}

// A leaf is a value in a document, and the field that it stands in.
type leaf struct {
	field    string
	from, to int64
}

func leaves(document []byte) (found []leaf) {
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
			found = append(found, leaf{top.field, from, to})
		}
	}
}

func TestNoDocumentLetsASecretThrough(t *testing.T) {
	captures, err := load.Find("../../snapshots/testdata/captures/...")
	if err != nil {
		t.Fatal(err)
	}
	var files []load.Text
	for _, capture := range captures {
		all, _, err := capture.Texts()
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, slices.DeleteFunc(all, func(f load.Text) bool { return len(f.Content) > 64<<10 || len(leaves(f.Content)) == 0 })...)
	}
	rapid.Check(t, func(t *rapid.T) {
		f := files[rapid.IntRange(0, len(files)-1).Draw(t, "file")]
		places := leaves(f.Content)
		at := rapid.SampledFrom(places).Draw(t, "place")
		secret := rapid.OneOf(secrets...).Draw(t, "secret")
		to := listed().fields[at.field]
		if to != nil && (to.stays.MatchString(secret[0]) || to.stays.MatchString(secret[1])) {
			return
		}
		with := func(secret string) string {
			quoted, _ := json.Marshal(secret)
			return string(slices.Concat(f.Content[:at.from], quoted, f.Content[at.to:]))
		}
		if a, b := shared(t, f.Name, with(secret[0])), shared(t, f.Name, with(secret[1])); a != b {
			t.Errorf("%s, field %s: %q comes out", f.Name, at.field, secret)
		}
	})
}

// Numbers and words stay in the places that are listed for them, and not where something else is only called the same.
func TestWhatOnlyLooksLikeAPlace(t *testing.T) {
	const registry = `{"version":1,"deployments_v2":[],"subscriptions":[{"id":"sub_1","metadata":{"a":{"id":4111}}}]}`
	const logged = "2026-12-22T07:19:38.345291Z  WARN restate_invoker_impl: "
	for name, content := range map[string]string{
		"customer.json":        `{"id":4111,"state":"alive"}`,
		"cut-off.json":         `{"id":4111,"sta`,
		"nodes_config.json":    "the key is under the table, restatectl 4111.1.1",
		"schema_registry.json": registry,
		"restate.toml":         "node-name = 'n1'\nbind-address = '[::1%4111]:5122'\n[db]\npath = 'jo:4111'\n[tracing-headers]\npath = 'jo:4111'\n",
		"service.log":          logged + `Invocation error, retrying error="card Lsn(4111) partition_id=4111 under the table, Permission denied"` + "\n",
		"partition.log":        logged + "Partition processor stopped partition_id=4111111111111111\n",
	} {
		r := &rewriter{names: newNames()}
		f, err := r.file(load.Text{Name: name, Content: []byte(content)})
		if err != nil {
			t.Fatal(err)
		}
		if f != nil && regexp.MustCompile(`4111|table|alive|denied`).Match(given.ReplaceAll(f.Content, nil)) {
			t.Errorf("%s became %s", name, f.Content)
		}
	}
}

// Work is counted, so that a small archive cannot take minutes. These are the ways that it could.
func TestWorkIsBounded(t *testing.T) {
	const document = `{"version":1,"cluster_name":"c","name_lookup":{},"nodes":[],`
	for name, content := range map[string]string{
		"values.json":    document + `"logs":[` + strings.Repeat("1,", 2000) + "1]}",
		"messages.json":  document + `"error":"` + strings.Repeat("table", 400) + `"}`,
		"addresses.json": document + `"address":"[` + strings.Repeat("a,", 1000) + `]"}`,
		"documents.json": document + `"logs":[]}` + strings.Repeat("\n{}", 200),
		"n1.log":         strings.Repeat("2026-12-22T07:19:38.345291Z  WARN restate_bifrost: Append wave failed log_id=1\n", 200),
	} {
		r := &rewriter{names: newNames(), work: mostWork - 1000}
		f, err := r.file(load.Text{Name: name, Content: []byte(content)})
		if err != nil || r.work <= mostWork || len(f.Content) > len(content)*2/3 {
			t.Errorf("%s: %d of 1000 was spent, and %d of %d bytes written: %v", name, r.work-mostWork+1000, len(f.Content), len(content), err)
		}
	}
	r := &rewriter{names: newNames()}
	f, err := r.file(load.Text{Name: "deep.json", Content: []byte(document + `"logs":` + strings.Repeat("[", 1<<20))})
	if err != nil || bytes.Count(f.Content, []byte("[")) > 2*deepest {
		t.Errorf("%d bytes of brackets: %v", len(f.Content), err)
	}
}

// The proof notices a finding that is gone, and damage that is gone.
func TestTheProofComparesWithTheOriginal(t *testing.T) {
	capture, err := load.Find("../../snapshots/testdata/captures/removed-node-1.7.12/4-tombstone")
	if err != nil {
		t.Fatal(err)
	}
	files, _, err := capture[0].Texts()
	if err != nil {
		t.Fatal(err)
	}
	read := func(files []load.Text) *snapshots.Snapshot {
		reader := snapshots.NewReader("")
		for _, f := range files {
			reader.File(text.FromBytes(f.Name, f.Content), "", false)
		}
		return reader.Snapshot()
	}
	if err := newNames().prove(read(files), files); err != nil {
		t.Errorf("the same files: %v", err)
	}
	fewer := slices.DeleteFunc(slices.Clone(files), func(f load.Text) bool { return strings.Contains(f.Name, "nodes_config") })
	if newNames().prove(read(files), fewer) == nil {
		t.Error("a document is missing, and the proof holds")
	}
	if newNames().prove(read(append(files, load.Text{Name: "notes.json", Content: []byte("{cut")})), files) == nil {
		t.Error("the damage is gone, and the proof holds")
	}
}
