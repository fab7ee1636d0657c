package commands_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// chdirToCheckouts changes to a directory with the repositories a and b, and the plain folder c.
// Each has the failing exports eu/prod and us/prod, both of them in all.tar.gz, and the unreadable
// archives eu/empty.tar and us/empty.tar.
func chdirToCheckouts(t *testing.T) {
	t.Helper()
	export, err := filepath.Abs(testpath.Module("snapshots/examples/removed-node/after"))
	t.Chdir(t.TempDir())
	for _, region := range []string{"eu", "us"} {
		err = errors.Join(err, os.CopyFS("a/"+region+"/prod", os.DirFS(export)))
	}
	err = errors.Join(err, packArchive("all.tar.gz", "a/."), os.Rename("all.tar.gz", "a/all.tar.gz"),
		os.WriteFile("a/eu/empty.tar", nil, 0o600), os.WriteFile("a/us/empty.tar", nil, 0o600),
		os.CopyFS("c", os.DirFS("a")), os.Mkdir("a/.git", 0o700), os.CopyFS("b", os.DirFS("a")))
	if err != nil {
		t.Fatal(err)
	}
}

// hashesOf returns the fingerprints in the SARIF or GitLab report of a command line.
func hashesOf(t *testing.T, format, command string) []string {
	t.Helper()
	_, report, stderr := runCLI(t, nil, append(strings.Fields(command), "--format", format)...)
	hashes := firstGroups(`"(?:primaryLocationLineHash|fingerprint)": "([0-9a-f]{16})`, report)
	if len(hashes) == 0 {
		t.Fatalf("%s prints no fingerprint in %s\n%s", command, format, stderr)
	}
	return hashes
}

func TestFingerprints_FollowThePathInTheRepository(t *testing.T) {
	chdirToCheckouts(t)
	for _, test := range []struct {
		first, second string
		wantShared    bool
	}{
		{"check a/eu/prod", "check a/us/prod", false},
		{"check a/eu/...", "check a/us/...", false},
		{"check a/eu/empty.tar", "check a/us/empty.tar", false},
		{"check a/eu/missing", "check a/us/missing", false},
		{"check a/all.tar.gz/eu/prod", "check a/all.tar.gz/us/prod", false},
		{"check --root c c/eu/prod", "check --root c c/us/prod", false},
		{"upgrade --to 1.8.1 a/eu/prod", "upgrade --to 1.8.1 a/us/prod", false},
		{"upgrade --to 1.8.1 a/eu/missing", "upgrade --to 1.8.1 a/us/missing", false},
		{"upgrade --to 1.8.1 a/eu/empty.tar", "upgrade --to 1.8.1 a/us/empty.tar", false},
		{"check a/eu/prod", "check b/eu/prod", true},
		{"check a/eu/prod", "check a/...", true},
		{"check a/eu/prod", "check c/eu/prod a/eu/prod", true},
		{"check a/eu/empty.tar", "check b/...", true},
		{"check a/all.tar.gz/eu/prod", "check b/...", true},
		{"check c/eu/prod", "check c/us/prod", true}, // as in a new temporary directory for each run
	} {
		for _, format := range []string{"sarif", "gitlab"} {
			first, second := hashesOf(t, format, test.first), hashesOf(t, format, test.second)
			if got := slices.Contains(second, first[0]); got != test.wantShared {
				t.Errorf("%s: %q and %q share a fingerprint: %t, want %t",
					format, test.first, test.second, got, test.wantShared)
			}
		}
	}
}

func TestFingerprints_AreUniqueInARunOverTwoRepositories(t *testing.T) {
	chdirToCheckouts(t)
	hashes := hashesOf(t, "gitlab", "check a/eu/prod b/eu/prod")
	if distinct := slices.Compact(slices.Sorted(slices.Values(hashes))); len(distinct) != len(hashes) {
		t.Errorf("the fingerprints are %v, want none twice", hashes)
	}
}

func TestNDJSON_PathIdentifiesTheCapture(t *testing.T) {
	chdirToCheckouts(t)
	for arguments, want := range map[string]string{
		"a/...":                         "all.tar.gz/eu/prod all.tar.gz/us/prod eu/empty.tar eu/prod us/empty.tar us/prod",
		"a/eu/...":                      "eu/empty.tar eu/prod",
		"a/eu/prod":                     "eu/prod",
		"a/eu/prod/nodes_config.json":   "eu/prod/nodes_config.json",
		"a/missing/...":                 "missing",
		"a/eu/prod b/eu/prod":           "a/eu/prod b/eu/prod",
		"c/eu/empty.tar c/us/empty.tar": "c/eu/empty.tar c/us/empty.tar",
		"--root . a/eu/prod":            "a/eu/prod",
		"--root b a/eu/prod":            "",
		"-":                             "",
	} {
		_, rows, _ := runCLI(t, strings.NewReader(""), strings.Fields("check --format ndjson "+arguments)...)
		paths := slices.Compact(slices.Sorted(slices.Values(firstGroups(`"path":"([^"]*)"`, rows))))
		if !slices.Equal(paths, strings.Split(want, " ")) {
			t.Errorf("check %s has the paths %q, want %q", arguments, paths, want)
		}
	}
}

func TestFingerprints_FollowALinkIntoTheRepository(t *testing.T) {
	chdirToCheckouts(t)
	if err := os.Symlink("a/eu", "link"); err != nil {
		t.Skip(err)
	}
	got, want := hashesOf(t, "gitlab", "check link/prod"), hashesOf(t, "gitlab", "check a/eu/prod")
	if !slices.Equal(got, want) {
		t.Errorf("the fingerprints through the link are %v, want %v", got, want)
	}
}
