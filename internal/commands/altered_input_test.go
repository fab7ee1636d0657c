package commands_test

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf16"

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
