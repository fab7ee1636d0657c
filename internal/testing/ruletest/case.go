package ruletest

import (
	"bytes"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/testing/testrocksdb"
	"restate-lint/snapshots/cluster"
)

// A Case is a small capture with the expected result of one rule. It is stored as a txtar
// archive in testdata/<rule id>, whose comment describes the scenario. These files in the archive
// are special:
//
//   - want: the rule's outcome, or one line "severity fingerprint" per finding, followed by the
//     ranges that it affects in parentheses.
//   - target: the release of a planned upgrade.
//   - options: option values for the rule, such as "max-segments: 4".
//   - says: lines that the findings must contain, or must not contain if prefixed with "not ".
//
// All other files form the capture. A name with a suffix such as " + 8 MiB" pads the file by that
// size. A name with the suffix " + raft" describes the data directory of a metadata server; see
// raftDirectory.
type Case struct {
	Rule, Name     string
	comment        string
	Target         cluster.Release
	Options        map[string]int64
	Files          fstest.MapFS
	Want, WantText []string
}

// Cases returns the cases of the rule with the given id, in the package in dir.
func Cases(t *testing.T, dir, id string) []Case {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "testdata", id, "*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	var cases []Case
	for _, path := range paths {
		cases = append(cases, readCase(t, path))
	}
	return cases
}

func readCase(t *testing.T, path string) Case {
	t.Helper()
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	parsed := Case{
		Rule:    filepath.Base(filepath.Dir(path)),
		Name:    strings.TrimSuffix(filepath.Base(path), ".txtar"),
		comment: strings.TrimSpace(string(archive.Comment)),
		Files:   fstest.MapFS{},
	}
	for _, file := range archive.Files {
		lines := strings.Split(strings.TrimSpace(string(file.Data)), "\n")
		name, suffix, _ := strings.Cut(file.Name, " + ")
		switch {
		case name == "want":
			parsed.Want = lines
		case name == "says":
			parsed.WantText = lines
		case name == "options":
			parsed.Options, err = parseOptions(lines)
		case name == "target":
			parsed.Target, err = cluster.ParseRelease(lines[0])
		case suffix == "raft":
			maps.Copy(parsed.Files, raftDirectory(t, name, lines))
		default:
			parsed.Files[name] = &fstest.MapFile{Data: append(file.Data, paddingOf(t, suffix)...)}
		}
		if err != nil {
			t.Fatal(path, err)
		}
	}
	return parsed
}

func parseOptions(lines []string) (map[string]int64, error) {
	options := make(map[string]int64)
	for _, line := range lines {
		name, text, _ := strings.Cut(line, ": ")
		value, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, err
		}
		options[name] = value
	}
	return options, nil
}

// raftDirectory builds the data directory of a metadata server from a textual description.
//
// The first line has the node, its commit index and the voters: "N1 commit 3 of 1 2 3". The Raft
// snapshot is always at entry 1 of term 1, with version 1 of nodes_config. Each further line is a
// log entry with its term and an optional write, such as "2 bifrost_config v3". The line "cut 5"
// truncates the write-ahead log by 5 bytes. A last line "cluster x" changes the cluster name from
// the default "c".
func raftDirectory(t *testing.T, dir string, lines []string) fstest.MapFS {
	t.Helper()
	cluster := "c"
	if name, ok := strings.CutPrefix(lines[len(lines)-1], "cluster "); ok {
		cluster = name
		lines = lines[:len(lines)-1]
	}
	value := func(version uint64) []byte {
		return fmt.Appendf(nil, "\x05{\"version\":%d,\"cluster_name\":%q,\"nodes\":[],\"name_lookup\":{}}",
			version, cluster)
	}
	var node, commit uint64
	head, list, _ := strings.Cut(lines[0], " of ")
	if _, err := fmt.Sscanf(head, "N%d commit %d", &node, &commit); err != nil {
		t.Fatal(lines[0], err)
	}
	var voters []uint64
	for _, voter := range strings.Fields(list) {
		n, err := strconv.ParseUint(voter, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		voters = append(voters, n)
	}
	server := new(testrocksdb.MetadataServer).Bootstrap(node, 1, 1, commit, voters...)
	server.SetSnapshot(1, 1, "nodes_config", 1, value(1))
	for _, line := range lines[1:] {
		var term, version uint64
		var key string
		if _, err := fmt.Sscanf(line, "cut %d", &server.TruncateBytes); err == nil {
			continue
		}
		switch n, err := fmt.Sscanf(line, "%d %s v%d", &term, &key, &version); n {
		case 1:
			server.AppendEntry(term, nil)
		case 3:
			server.AppendEntry(term, testrocksdb.MetadataWrite(key, version, value(version), 0))
		default:
			t.Fatal(line, err)
		}
	}
	return server.Files(dir)
}

// paddingOf returns as many bytes as size specifies: the padding of a redacted document for "8 MiB",
// and spaces for "8 MiB of spaces". It returns nil for an empty size.
func paddingOf(t *testing.T, size string) []byte {
	t.Helper()
	if size == "" {
		return nil
	}
	size, isBlank := strings.CutSuffix(size, " of spaces")
	n, err := strconv.Atoi(strings.TrimSuffix(size, " MiB"))
	if err != nil {
		t.Fatal(err)
	}
	if isBlank {
		return bytes.Repeat([]byte(" "), n<<20)
	}
	return strconv.AppendQuote(nil, strings.Repeat("x", n<<20-len(`""`)))
}

// updateWant sets the want file in the test case's archive to the lines in found.
func (c Case) updateWant(t *testing.T, found []string) {
	t.Helper()
	path := filepath.Join("testdata", c.Rule, c.Name+".txtar")
	archive, err := txtar.ParseFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := txtar.File{Name: "want", Data: []byte(strings.Join(found, "\n") + "\n")}
	if i := slices.IndexFunc(archive.Files, func(f txtar.File) bool { return f.Name == want.Name }); i >= 0 {
		archive.Files[i] = want
	} else {
		archive.Files = append(archive.Files, want)
	}
	if err := os.WriteFile(path, txtar.Format(archive), 0o600); err != nil {
		t.Fatal(err)
	}
}

// FileNames returns the sorted names of files.
func FileNames(files fstest.MapFS) []string {
	return slices.Sorted(maps.Keys(files))
}
