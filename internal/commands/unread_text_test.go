package commands_test

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

const savedStatus = "Node Configuration (v12)\n" +
	" NODE-ID  NAME  UPTIME  METADATA  ROLES\n" +
	" N1:2     n1    52m     Member    admin | log-server | metadata-server | worker\n" +
	" N2:2     n2    52m     Member    admin | log-server | metadata-server | worker\n" +
	" N3:2     n3    52m     Member    admin | log-server | metadata-server | worker\n"

// Each file is tried in the folder of a capture, and in a search that finds it outside a capture.
func TestCheck_DropsNoTextSilently(t *testing.T) {
	t.Parallel()
	type savedFile struct {
		name, content, says string
		exit                int
	}
	widen := func(ascii, padding string) string { return strings.Join(strings.Split(ascii, ""), padding) + padding }
	const notRead = `Not read: \S+: not Restate`
	tests := map[string]savedFile{
		"whole":              {"status.txt", savedStatus, `^$`, 0},
		"no last line break": {"status.txt", strings.TrimSpace(savedStatus), `^$`, 0},
		"empty":              {"status.txt", "", `status.txt: empty`, 3},
		"blank":              {"Nodes-List.txt", "\r\n", `List.txt: empty`, 3},
		"error message":      {"status.txt", "Error: connection refused\n", `status.txt: has no table`, 3},
		"changed header":     {"out.txt", strings.Replace(savedStatus, "ROLES", "ROLES etc", 1), `out.txt: has no table`, 3},
		"RTF":                {"out.rtf", `{\rtf1\ansi ` + strings.ReplaceAll(savedStatus, "\n", `\par `) + "}", `rich text`, 3},
		"second table":       {"out.txt", savedStatus + widen(savedStatus, "\x00"), `out.txt: has NUL`, 3},
		"cut in a row":       {"out.txt", savedStatus[:strings.Index(savedStatus, " N3")-9], `cut off.*N3`, 3},
		"cut in an id":       {"out.txt", savedStatus[:strings.Index(savedStatus, "N3")+1], `cut off.*N3`, 3},
		"cut after a name":   {"out.txt", savedStatus[:strings.Index(savedStatus, "n3")+3], `cut off.*N3`, 3},
		"cut in the header":  {"out.txt", savedStatus[:strings.Index(savedStatus, "DATA")], `cut off.*N1`, 3},
		"notes":              {"notes.txt", "Compare NODE-ID and UPTIME in `restatectl status`.\n", notRead, 0},
		"notes in UTF-16":    {"notes.txt", widen("Ask Kim about the disks.\n", "\x00"), notRead, 0},
		"runbook":            {"README.md", "Node Configuration (v12)\n...\n", notRead, 0},
		"binary":             {"restatectl", "\x7fELF\x02\x01\x00\x00", notRead, 0},
		"other JSON":         {"package.json", `{"name": "shop"}`, notRead, 0},
		"earlier report":     {"status.txt", "prod · Restate 1.7.12 · 3 nodes, 4 logs\n", `^$`, 0},
		"hidden":             {".gitkeep", "", `^$`, 0},
	}
	for name, content := range map[string]string{
		"out.txt":      savedStatus,
		"compose.yaml": "services:\n  restate:\n    image: restatedev/restate:1.8.1\n    hostname: n1\n",
		"n1.log":       "2026-12-29T19:32:49.123456Z  INFO restate_server: Starting Restate Server 1.7.12\n",
	} {
		tests[name+" in UTF-32"] = savedFile{name, "\xff\xfe\x00\x00" + widen(content, "\x00\x00\x00"), name + `: has NUL`, 3}
		tests[name+" appended"] = savedFile{name, "# saved\n" + widen(content, "\x00"), name + `: has NUL`, 3}
		tests[name+" without a mark"] = savedFile{name, widen(content, "\x00"), name + `: UTF-16 without`, 3}
	}
	tests["configuration"] = savedFile{"restate.toml", widen("cluster-name = 'shop'\n", "\x00"), `not valid TOML`, 1}
	tests["CR"] = savedFile{"out.txt", strings.ReplaceAll(savedStatus, "\n", "\r"), `out.txt: its lines end in CR`, 3}

	for title, test := range tests {
		t.Run(title, func(t *testing.T) {
			root := t.TempDir()
			for _, capture := range []string{"prod", "repo/prod"} {
				for _, document := range []string{"nodes_config.json", "bifrost_config.json"} {
					content := readFile(t, testpath.Captures("exports/healthy-3node-1.7.12/metadata"), document)
					addFile(t, filepath.Join(root, capture, document), []byte(content))
				}
			}
			for _, folder := range []string{"prod", "repo", "repo/notes"} {
				addFile(t, filepath.Join(root, folder, test.name), []byte(test.content))
			}
			code, stdout, stderr := runCLI(t, nil, "check", filepath.Join(root, "prod"))
			said := stderr
			if test.exit != 0 {
				said = strings.Join(strings.Fields(stdout), " ")
			}
			if code != test.exit || !regexp.MustCompile(test.says).MatchString(said) {
				t.Errorf("check exited with %d, want %d and a match of %s:\n%s%s", code, test.exit, test.says, stdout, stderr)
			}
			shared := filepath.Join(root, "shared.tar")
			if code, _, stderr := runCLI(t, nil, "redact", "--output", shared, filepath.Join(root, "prod")); code != 0 {
				t.Errorf("redact exited with %d, want 0:\n%s", code, stderr)
			}
			if code, stdout, stderr := runCLI(t, nil, "check", filepath.Join(root, "repo")+"/..."); code != 0 {
				t.Errorf("the search exited with %d, want 0:\n%s%s", code, stdout, stderr)
			}
		})
	}
}
