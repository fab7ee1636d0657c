package commands_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/tidwall/gjson"
	"pgregory.net/rapid"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// packedRecording returns a capture of a network fault as an archive with the given extension. The
// verdict on such a capture depends on its failed requests.
func packedRecording(t *testing.T, name, extension string) string {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "capture"+extension)
	if err := packArchive(archive, testcapture.Unpack(t, testpath.Captures("health/network/"+name+".txtar"))); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(archive)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func encodeUTF16(content string, order binary.ByteOrder) string {
	encoded, _ := binary.Append(nil, order, utf16.Encode([]rune("\ufeff"+content)))
	return string(encoded)
}

// alterations are the ways in which shells, terminals and editors damage an archive.
var alterations = []struct {
	name  string
	apply func(string) string
}{
	{"a line before it", func(s string) string { return "Defaulted container \"restate\"\n" + s }},
	{"a whole block before it", func(s string) string { return strings.Repeat("welcome\n", 64) + s }},
	{"100 KB before it", func(s string) string { return strings.Repeat("+ restatectl status\n", 5000) + s }},
	{"JSON before it", func(s string) string { return "{\"level\":\"warning\"}\n" + s }},
	{"a log line before it", func(s string) string { return "2026-12-30T10:15:04.000000Z  WARN restate_core::network: slow\n" + s }},
	{"a byte order mark", func(s string) string { return "\ufeff" + s }},
	{"UTF-16LE", func(s string) string { return encodeUTF16(s, binary.LittleEndian) }},
	{"UTF-16BE", func(s string) string { return encodeUTF16(s, binary.BigEndian) }},
	{"CRLF", strings.NewReplacer("\n", "\r\n").Replace},
	{"zeros dropped", strings.NewReplacer("\x00", "").Replace},
	{"zeros as spaces", strings.NewReplacer("\x00", " ").Replace},
}

var claimPattern = regexp.MustCompile(`(?m)^(AVAILABLE|OUTAGE|YES)`)

func TestAlteredArchive_IsRefusedWithAdvice(t *testing.T) {
	intact := packedRecording(t, "loss-everywhere", ".tar")
	altered := map[string]string{
		"a line before gzip": "hello\n" + packedRecording(t, "loss-everywhere", ".tar.gz"),
		"a line before zip":  "hello\n" + packedRecording(t, "loss-everywhere", ".zip"),
	}
	for _, alteration := range alterations {
		altered[alteration.name] = alteration.apply(intact)
	}
	for name, content := range altered {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.WriteFile("capture.tar", []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, command := range []string{"check capture.tar", "check -", "check ./...", "whatif --without N2 capture.tar", "timeline capture.tar"} {
				code, stdout, stderr := runCLI(t, strings.NewReader(content), strings.Fields(command)...)
				if code != 3 {
					t.Errorf("%s exits with %d, want 3", command, code)
				}
				if !strings.Contains(stdout+stderr, "cmd.exe") {
					t.Errorf("%s does not say how to capture again:\n%s%s", command, stdout, stderr)
				}
				if claim := claimPattern.FindString(stdout); claim != "" {
					t.Errorf("%s says %s, want no verdict", command, claim)
				}
			}
		})
	}
}

// Only the start of a file decides its role, so the archive lies beyond that.
func TestAlteredArchive_IsRefusedUnderAnyName(t *testing.T) {
	const logLine = "2026-12-30T10:15:04.000000Z  WARN restate_core::network: slow\n"
	altered := strings.Repeat("+ restatectl status\n", 5000) + packedRecording(t, "loss-everywhere", ".tar")
	for name, content := range map[string]string{
		"output":          altered,
		"output.txt":      altered,
		"output.log":      altered,
		"output.json":     altered,
		"after-log.log":   logLine + altered,
		"after-json.json": `{"level":"warning"}` + "\n" + altered,
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), name)
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			code, stdout, stderr := runCLI(t, nil, "check", path)
			if code != 3 {
				t.Errorf("check exits with %d, want 3", code)
			}
			if !strings.Contains(stdout+stderr, "cmd.exe") {
				t.Errorf("check prints:\n%s%s\nwant the advice on how to capture again", stdout, stderr)
			}
		})
	}
}

func TestAlteredArchive_InStrayFileDoesNotFailTheCapture(t *testing.T) {
	dir := testcapture.Unpack(t, testpath.Captures("health/network/cut-one-node-1-whole.txtar"))
	stray := strings.Repeat("+ restatectl status\n", 5000) + packedRecording(t, "loss-everywhere", ".tar")
	if err := os.WriteFile(filepath.Join(dir, "notes.txt"), []byte(stray), 0o600); err != nil {
		t.Fatal(err)
	}
	if code, stdout, stderr := runCLI(t, nil, "check", dir); code != 0 {
		t.Errorf("check exits with %d, want 0 for the healthy capture:\n%s%s", code, stdout, stderr)
	}
}

func TestAlteredArchive_IsRefusedOrGivesTheSameReport(t *testing.T) {
	for _, recording := range []string{"loss-everywhere", "log-server-that-nobody-asked"} {
		t.Run(recording, func(t *testing.T) {
			intact := packedRecording(t, recording, ".tar")
			_, want, _ := runCLI(t, strings.NewReader(intact), "check", "-")
			property.Check(t, func(t2 *rapid.T) {
				content := rapid.String().Draw(t2, "text before it") + intact
				for _, i := range rapid.SliceOfN(rapid.IntRange(0, len(alterations)-1), 0, 2).Draw(t2, "alterations") {
					content = alterations[i].apply(content)
				}
				if code, got, _ := runCLI(t, strings.NewReader(content), "check", "-"); code != 3 && got != want {
					t2.Errorf("check exits with %d and prints:\n%s\nwant 3, or:\n%s", code, got, want)
				}
			})
		})
	}
}

func TestPastedText_MayMentionTar(t *testing.T) {
	paste := "$ tar --format ustar -xf capture.tar\n"
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		content, err := os.ReadFile(testpath.Module("snapshots/examples/minimal/" + name))
		if err != nil {
			t.Fatal(err)
		}
		paste += fmt.Sprintf("$ cat %s\n%s", name, content)
	}
	if code, _, stderr := runCLI(t, strings.NewReader(paste), "check", "-"); code != 1 {
		t.Errorf("check exits with %d, want 1 for the removed node\n%s", code, stderr)
	}
}

// withoutKey returns the JSON value v without the first *count fields that are called key, including
// those in the parameters of segments.
func withoutKey(v gjson.Result, key string, count *int) string {
	if strings.HasPrefix(v.Str, `{"`) {
		return fmt.Sprintf("%q", withoutKey(gjson.Parse(v.Str), key, count))
	}
	if v.Type != gjson.JSON {
		return v.Raw
	}
	var parts []string
	for name, value := range v.ForEach {
		switch {
		case v.IsArray():
			parts = append(parts, withoutKey(value, key, count))
		case name.Str == key && *count > 0:
			*count--
		default:
			parts = append(parts, name.Raw+":"+withoutKey(value, key, count))
		}
	}
	return v.Raw[:1] + strings.Join(parts, ",") + v.Raw[len(v.Raw)-1:]
}

// Each key of a healthy export is deleted at its first place, and at all places.
func TestMissingKey_IsNoFaultOfTheCluster(t *testing.T) {
	t.Run("zones", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(testpath.Captures("exports/zone-aware-1.7.12/0-healthy"))); err != nil {
			t.Fatal(err)
		}
		checkWithoutEachKey(t, dir, "nodes_config", "bifrost_config", "partition_table", "pp_epoch_0", "schema_registry")
	})
	t.Run("live state", func(t *testing.T) {
		dir := testcapture.Extract(t, testpath.Module("snapshots/examples/healthy.tar.gz"))
		checkWithoutEachKey(t, filepath.Join(dir, "capture"), "nodes_config")
	})
}

func checkWithoutEachKey(t *testing.T, dir string, documents ...string) {
	keyPattern := regexp.MustCompile(`"([A-Za-z_]+)\\?":`)
	for _, name := range documents {
		file := filepath.Join(dir, "metadata", name+".json")
		intact, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		places := make(map[string]int)
		for _, match := range keyPattern.FindAllStringSubmatch(string(intact), -1) {
			places[match[1]]++
		}
		for key, all := range places {
			for count := range map[int]bool{1: true, all: true} {
				t.Run(fmt.Sprint(name, "/", key, "/", count), func(t *testing.T) {
					abridged := withoutKey(gjson.ParseBytes(bytes.TrimSpace(intact)), key, &count)
					if err := os.WriteFile(file, []byte(abridged), 0o600); err != nil {
						t.Fatal(err)
					}
					defer os.WriteFile(file, intact, 0o600)
					code, report, _ := runCLI(t, nil, "check", "--format", "json", dir)
					if code != 0 && code != 3 {
						t.Errorf("check exits with %d, want 0 or 3", code)
					}
					if got := gjson.Get(report, `captures.0.findings.#(severity=="error")#.rule`).Raw; got != "[]" {
						t.Errorf("check reports the errors %s, want none", got)
					}
				})
			}
		}
	}
}

func TestCheck_PassesOnlyTheCleanHandwrittenExport(t *testing.T) {
	dir := testcapture.Unpack(t, "testdata/handwritten.txtar")
	exports, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	vagueHeadline := regexp.MustCompile(`(?m)^[A-Z0-9, ]+: The capture does not show whether`)
	for _, export := range exports {
		t.Run(export.Name(), func(t *testing.T) {
			files, _ := filepath.Glob(filepath.Join(dir, export.Name(), "*"))
			code, stdout, stderr := runCLI(t, nil, append([]string{"check"}, files...)...)
			want := []int{1, 3}
			if export.Name() == "state-clean" {
				want = []int{0}
			}
			if !slices.Contains(want, code) {
				t.Errorf("check exits with %d, want one of %v:\n%s%s", code, want, stdout, stderr)
			}
			if vagueHeadline.MatchString(stdout) {
				t.Errorf("the headline does not begin with the mistake:\n%s", stdout)
			}
		})
	}
}
