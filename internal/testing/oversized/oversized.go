package oversized

import (
	"archive/tar"
	"archive/zip"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
)

// An Input is a file that a command must refuse.
type Input struct {
	Name string
	// Figure is the limit as both the refusal and the table of the reference state it.
	Figure string
	// Command has the arguments of restate-lint. File is also its standard input.
	Command, File string
	// IsHuge is set if the input is too costly for a test.
	IsHuge  bool
	content content
}

// A content writes a file. Errors show when the file is closed, or as a wrong refusal.
type content func(w io.Writer)

const (
	mib   = 1 << 20
	nodes = `{"version":1,"cluster_name":"c","name_lookup":{"n1":1},"nodes":[[1,{"Node":{"name":"n1",` +
		`"current_generation":[1,1],"address":"http://n1:5122/","roles":["admin","http-ingress","log-server","worker"],` +
		`"log_server_config":{"storage_state":"read-write"}}}]]}`
	logsStart = `{"version":1,"config":null,"logs":[`
	segment   = `[%d,{"index":%[1]d,"kind":"replicated","params":"{\"loglet_id\":%[1]d,\"sequencer\":\"N1:1\",` +
		`\"replication\":{\"node\":1},\"nodeset\":[1]}"}],`
	logs = logsStart + `[0,{"chain":[[1,{"index":0,"kind":"replicated","params":"{\"loglet_id\":0,` +
		`\"sequencer\":\"N1:1\",\"replication\":{\"node\":1},\"nodeset\":[1]}"}]]}]]}`
	row = `{"log_id":0,"segment_index":%d,"loglet_id":"0_%[1]d","base_lsn":%[1]d,"kind":"replicated",` +
		`"sequencer":"N1:1","replication":"1","nodeset":"[N1]"},`
	sample  = `{"sampled_by":"N1","sample":%d,"plain_node_id":"N1","loglet_id":"0_0","local_tail":1}` + "\n"
	table   = "$ restatectl logs list\nL-ID FROM KIND LOGLET-ID REPLICATION SEQUENCER NODESET\n"
	compose = "services:\n  restate:\n    image: restatedev/restate:1.8.1\n"
	pod     = "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - image: restatedev/restate:1.8.1\n"
	podJSON = `{"apiVersion":"v1","kind":"Pod","spec":{"containers":[{"image":"restatedev/restate:1.8.1"}]},"x":[`
	toml    = "cluster-name = 'c'\n"

	// checkForGaps is the command for input that check can do without, and only lists as a gap.
	checkForGaps = "check --format json prod"

	check, goldenCheck = "check prod", "golden check prod"
	logsFile, manifest = "prod/bifrost_config.json", "prod/deployment.yaml"
	config, redactions = ".restate-lint.yaml", "goldens/redactions.yaml"
	goldenFile         = "goldens/prod.golden.json"
)

// Inputs has one entry for each limit, and for each kind of file that shares it.
var Inputs = []Input{
	{"standard input", "1 GiB", "check -", "input", true, padded(nodes, 1<<30)},
	{"standard input" + withoutTemporaryDir, "128 MiB", "check -", "input", true, padded(nodes, 128*mib)},
	{"JSON value", "64 MiB", check, logsFile, true, join(text(logsStart+`],"x":"`), repeat("x", 64*mib), text(`"}`))},
	{"JSON levels", "256", check, logsFile, false, join(text(logsStart+`],"x":`), repeat("[", 257), repeat("]", 257), text("}"))},
	{"JSON elements", "131,072", check, logsFile, true, join(text(logsStart), numbered(`[%d,{"chain":[]}],`, 1<<17), text("[]]}"))},
	{"documents", "100,000", check, "prod/nodes_config.json", true, repeat(nodes+"\n", 100_001)},
	{"segments", "524,288", check, logsFile, true, join(text(logsStart+`[0,{"chain":[`), numbered(segment, 1<<19+1), text("[]]}]]}"))},
	{"rows", "262,144", check, "prod/sql-logs.json", true, join(text("["), numbered(row, 1<<18+1), text("{}]"))},
	{"record of a capture", "64 MiB", check, "prod/capture.json", false, padded(`{"captured_at":1`, 64*mib)},
	{"progress samples", "16", check, "prod/progress.json", false, numbered(sample, 17)},
	{"sampled nodes", "16", check, "prod/progress.json", false,
		numbered(`{"sampled_by":"N%d","sample":1,"plain_node_id":"N1","loglet_id":"0_0","local_tail":1}`+"\n", 17)},
	{"listing", "8,388,608", check, "prod/snapshots.txt", true, repeat("0/latest.json\n", 1<<23+1)},

	{"pasted text", "64 MiB", "check pasted.txt", "pasted.txt", true, join(text(table), repeat("\n", 64*mib))},
	{"pasted text in a folder", "64 MiB", check, "prod/pasted.txt", true,
		join(text(table+"0 1 replicated 0_0 {node: 1} N1:1 [N1]\n"), repeat("\n", 64*mib))},
	{"pasted segments", "65,536", "check pasted.txt", "pasted.txt", true,
		join(text(table), numbered("0 1 replicated 0_%d {node: 1} N1:1 [N1]\n", 1<<16+1))},
	{"pasted cells", "524,288", "check pasted.txt", "pasted.txt", true,
		join(text(table), repeat("0 1 replicated 0_0 {node: 1} N1:1 [N1]\n", 1<<19/7+2))},
	{"pasted strings", "1,024", "check pasted.txt", "pasted.txt", false, repeat(fmt.Sprintf("$ run\n{\"out\":%q}\n", nodes), 1025)},

	{"servers in a log", "1,024", check, "prod/all.log", false,
		numbered("[pod/restate-%d/restate] 2026-12-22T07:19:37.200000Z  INFO restate_server: Starting Restate Server 1.8.1\n", 1025)},
	{"server configuration", "4 MiB", check, "prod/restate.toml", false, join(text(toml), repeat("#\n", 2*mib))},
	{"server settings", "8,192", check, "prod/restate.toml", false, join(text(toml), numbered("a%d = 1\n", 8192))},
	{"manifest", "4 MiB", check, manifest, false, join(text(compose), repeat("#\n", 2*mib))},
	{"manifest in JSON", "4 MiB", check, "prod/pod.json", false, join(text(podJSON), repeat(" ", 4*mib), text("]}"))},
	{"manifest servers", "1,000", check, manifest, false, repeat(pod+"---\n", 1001)},
	{"manifest aliases", "4 MiB", check, manifest, false,
		join(text(compose+"a: &a ["), repeat("x,", 150), text("]\nb: ["), repeat("*a,", 150), text("]\n"))},
	{"manifest entries", "100,000", check, manifest, false, join(text(compose+"x:\n"), repeat("- a\n", 100_000))},
	{"manifest entries, ten times", "100,000", check, manifest, false, join(text(compose+"x:\n"), repeat("- a\n", 1_000_000))},
	{"manifest entries in JSON", "100,000", "check pod.json", "pod.json", false, join(text(podJSON), repeat("1,", 100_000), text("1]}"))},
	{"manifest keys", "10,000", check, manifest, false, join(text(compose), numbered("x%d: a\n", 10_000))},
	{"manifest levels", "100", check, manifest, false, join(text(compose+"x: "), repeat("[", 100), repeat("]", 100))},
	{"manifest path", "4 KiB", check, manifest, false, join(text(compose), repeat("x", 4097), text(": a\n"))},

	{"configuration", "1 MiB", check, config, false, padded("version: 1\n", mib)},
	{"configuration keys", "10,000", check, config, false, numbered("x%d: a\n", 10_001)},
	{"configuration levels", "100", check, config, false, repeat("- ", 101)},
	{"pattern", "1,000", check, config, false, join(text("version: 1\nrebuilt: ["), repeat("x", 1001), text("]"))},
	{"pattern braces", "4 pairs", check, config, false, join(text("version: 1\nrebuilt: ['"), repeat("{a,b}", 5), text("']"))},
	{"redactions", "256 KiB", goldenCheck, redactions, false, padded("redactions: []\n", 256<<10)},
	{"redactions levels", "100", goldenCheck, redactions, false, repeat("[", 101)},
	{"redactions aliases", "aliases", goldenCheck, redactions, false, nestedMerges},
	{"golden file", "1 GiB", goldenCheck, goldenFile, true, padded("{", 1<<30)},
	{"list of nodes", "1 MiB", "whatif --without @nodes.txt prod", "nodes.txt", false, padded("N1\n", mib)},
	{"redact bytes", "128 MiB", "redact -o out.tar prod", logsFile, true, join(text(logs), repeat(" ", 128*mib))},
	{"redact values", "12 million", "redact -o out.tar prod", "prod/nodes_config.json", true,
		join(text(`{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"address":"`), repeat("x", 12*mib), text(`"}}]]}`))},

	{"etcdctl output", "1 GiB", check, "prod/etcd.json", true,
		padded(`{"header":{"cluster_id":1,"revision":1},"kvs":[{"key":"bm9kZXNfY29uZmln","mod_revision":1,`, 1<<30)},
	{"etcd prefixes", "1,024", check, "prod/etcd.json", false, manyPrefixes},
	{"etcd page", "256 MiB", check, "prod/etcd/db", false, hugePage},
	{"RocksDB expansion", "255", check, "prod/replicated-metadata-server/CURRENT", false, expandingDatabase},
	{"stored value", "64", check, "prod/etcd.json", false,
		stored("schema_registry", "\x05"+`{"x":`+strings.Repeat("[", 100)+strings.Repeat("1,", 10_000)+"1"+strings.Repeat("]", 100)+"}")},
	{"stored levels", "128", check, "prod/etcd.json", false,
		stored("schema_registry", "\x05"+`{"x":`+strings.Repeat("[", 128)+strings.Repeat("]", 128)+"}")},
	{"stored fields", "1,048,576", checkForGaps, "prod/etcd.json", true, stored("rule_book", "\x06"+strings.Repeat("\x04\x00", 1<<20+1))},
	// field 2 has 196,611 bytes
	{"stored rules", "65,536", checkForGaps, "prod/etcd.json", false,
		stored("rule_book", "\x06\x09\x83\xff\x0a"+strings.Repeat("\x01a\x00", 1<<16+1))},
	// a Zstandard frame that declares 64 MiB and a byte
	{"schema registry", "64 MiB", check, "prod/etcd.json", false,
		stored("schema_registry", "\x08\x28\xb5\x2f\xfd\xa0\x01\x00\x00\x04"+strings.Repeat("\x00", 65<<10))},
	{"stored object", "256 MiB", check, "prod/meta/nodes_config", true, padded("e\xa2gversioneV1evalue\x82\xa2gversion\x01", 256*mib)},

	{"subfolder", "1,000", checkForGaps, "prod/old/a.txt", false, siblings(1000)},
	{"linked files", "20,000", "check prod/...", "many/deeper/x", true, linked(20_000)},

	{"archive" + withoutTemporaryDir, "512 MiB", "check a.tar.gz", "a.tar.gz", true, gzipped(tarred(1, 512*mib+1, repeat(" ", 512*mib+1)))},
	{"many files" + withoutTemporaryDir, "512 MiB", "check a.tar.gz", "a.tar.gz", true, gzipped(tarred(513, mib, repeat(" ", mib)))},
	{"archive files", "500,000", "check all.tar.gz/...", "all.tar.gz", true, gzipped(tarred(500_001, 0, text("")))},
	{"archive levels", "2 levels", "check a.zip", "a.zip", false, zipped("b.zip", zipped("c.zip", zipped("x.json", text(nodes))))},
	{"archive names", "1,024", "check a.zip", "a.zip", false, zipped(strings.Repeat("x", 1025), text(nodes))},
	{"Zstandard window", "128 MiB", "check a.tar.zst", "a.tar.zst", false, padded("\x28\xb5\x2f\xfd\x00\x89", 64<<10)},
	{"small bomb", "4,096", "check a.tar.zst", "a.tar.zst", false, zstdPacked(tarred(1, 128*mib, repeat(" ", 128*mib)))},
	{"small bomb of one document", "4,096", "check logs.json.zst", "logs.json.zst", false,
		zstdPacked(join(text(logsStart), repeat(" ", 128*mib)))},
	{"gzip bomb", "1 GiB", "check a.tar.gz", "a.tar.gz", true, gzipped(tarred(1, 2<<30, repeat(" ", 2<<30)))},
	{"Zstandard bomb", "1 GiB", "check a.tar.zst", "a.tar.zst", true, zstdPacked(tarred(1, 8<<30-1, repeat(" ", 8<<30-1)))},
	{"zip bomb", "1 GiB", "check a.zip", "a.zip", true, zipped("nodes_config.json", repeat(" ", 2<<30))},
	{"nested bomb", "1 GiB", "check a.zip", "a.zip", true, zipped("b.tar.gz", gzipped(tarred(1, 2<<30, repeat(" ", 2<<30))))},
	{"bomb of many files", "1 GiB", "check a.tar.gz/...", "a.tar.gz", true, gzipped(tarred(2048, mib, repeat(" ", mib)))},
	{"bomb of one document", "1 GiB", "check logs.json.gz", "logs.json.gz", true, gzipped(join(text(logsStart), repeat(" ", 2<<30)))},
	{"bomb on standard input", "1 GiB", "check -", "a.tar.gz", true, gzipped(tarred(1, 2<<30, repeat(" ", 2<<30)))},
}

const withoutTemporaryDir = " without TMPDIR"

// Env returns the environment variables that the command needs. Only huge inputs have any.
func (in Input) Env() []string {
	if strings.HasSuffix(in.Name, withoutTemporaryDir) {
		return []string{"TMPDIR=missing"}
	}
	return nil
}

// Write returns a new directory with in.File. It also has a healthy export in "prod".
func (in Input) Write(t testing.TB) (dir string) {
	t.Helper()
	dir = t.TempDir()
	files := map[string]content{"prod/nodes_config.json": text(nodes), logsFile: text(logs)}
	files[in.File] = in.content
	for name, write := range files {
		path := filepath.Join(dir, name)
		dirErr := os.MkdirAll(filepath.Dir(path), 0o700)
		file, err := os.Create(path)
		if err != nil {
			t.Fatal(dirErr, err)
		}
		write(file)
		if err := errors.Join(dirErr, file.Close()); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// CheckRefusal fails unless the exit code is that of a refusal, and the output has in.Figure
// instead of calling the input truncated.
func (in Input) CheckRefusal(t testing.TB, exitCode int, output string) {
	t.Helper()
	isRefusal := exitCode == 2 || exitCode == 3 || exitCode == 0 && in.Command == checkForGaps
	if !isRefusal || !HasFigure(output, in.Figure) || strings.Contains(output, "truncated") {
		t.Errorf("%s exits with %d, want 2 or 3 and the limit %q:\n%.1500s", in.Command, exitCode, in.Figure, output)
	}
}

// HasFigure reports whether text has figure as whole words, even across a line break.
func HasFigure(text, figure string) bool {
	words := strings.Fields(strings.NewReplacer(", ", " ", ",\n", " ", ": ", " ", "; ", " ", "\n", " ", "(", " ", ")", " ").Replace(text))
	return strings.Contains(" "+strings.Join(words, " ")+" ", " "+figure+" ")
}

func text(s string) content { return func(w io.Writer) { _, _ = io.WriteString(w, s) } }

func join(parts ...content) content {
	return func(w io.Writer) {
		for _, part := range parts {
			part(w)
		}
	}
}

func repeat(s string, count int64) content {
	return func(w io.Writer) {
		perChunk := min(count, int64(mib/len(s)))
		chunk := []byte(strings.Repeat(s, int(perChunk)))
		for left := count; left > 0; left -= perChunk {
			_, _ = w.Write(chunk[:min(left, perChunk)*int64(len(s))])
		}
	}
}

// numbered repeats format with the numbers from 1 to count.
func numbered(format string, count int) content {
	return func(w io.Writer) {
		var all []byte
		for i := range count {
			all = fmt.Appendf(all, format, i+1)
		}
		_, _ = w.Write(all)
	}
}

// padded is start, and then a hole up to one byte past limit. It cannot be compressed or archived.
func padded(start string, limit int64) content {
	return func(w io.Writer) {
		text(start)(w)
		_ = w.(*os.File).Truncate(limit + 1)
	}
}

// nestedMerges is YAML whose aliases expand to ten to the power of eleven mappings.
func nestedMerges(w io.Writer) {
	text("a0: &a0 {x: y}\n")(w)
	for i := range 11 {
		text(fmt.Sprintf("a%d: &a%[1]d {<<: [%s]}\n", i+1, strings.Repeat(fmt.Sprintf("*a%d,", i), 10)))(w)
	}
}

func gzipped(inner content) content {
	return func(w io.Writer) {
		packer := gzip.NewWriter(w)
		inner(packer)
		_ = packer.Close()
	}
}

func zstdPacked(inner content) content {
	return func(w io.Writer) {
		packer, _ := zstd.NewWriter(w) // only options can be invalid
		inner(packer)
		_ = packer.Close()
	}
}

func zipped(name string, inner content) content {
	return func(w io.Writer) {
		archive := zip.NewWriter(w)
		if member, err := archive.Create(name); err == nil {
			inner(member)
		}
		_ = archive.Close()
	}
}

// tarred is a tar archive of count files, each with the given size and content.
func tarred(count int, size int64, inner content) content {
	return func(w io.Writer) {
		archive := tar.NewWriter(w)
		for i := range count {
			_ = archive.WriteHeader(&tar.Header{Name: fmt.Sprint(i, ".json"), Size: size, Mode: 0o600})
			inner(archive)
		}
		_ = archive.Close()
	}
}
