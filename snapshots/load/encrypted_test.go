package load_test

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
)

// A treatment is what a run does about an encrypted file.
type treatment string

const (
	ignored treatment = "ignored"
	listed  treatment = "listed as not read"
	fails   treatment = "fails the run"
)

// treatmentOf finds and reads the captures at argument, and returns what became of the given file.
func treatmentOf(t *testing.T, file, argument string) treatment {
	t.Helper()
	found, err := load.Loader{}.List(argument)
	result := ignored
	for _, unopened := range found {
		captures, openErr := unopened.Open()
		err = errors.Join(err, openErr)
		for _, capture := range captures {
			content, _ := load.Read(capture)
			if slices.ContainsFunc(content.Gaps, func(gap documents.Gap) bool {
				return path.Base(string(gap.Source)) == path.Base(file) && (gap.IsUnreadable() || gap.MayBeCapture)
			}) {
				return fails
			}
			if strings.Contains(strings.Join(capture.SkipNotices(content.SkippedInputs()), "\n"), file) {
				result = listed
			}
		}
	}
	if err != nil {
		return fails
	}
	return result
}

// In each row, the repository r has the capture r/c/us/staging.
func TestList_EncryptedFile_Decisions(t *testing.T) {
	archive := makeArchive(t, ".tar.gz", fileTree{"nodes_config.json": smallNodes})
	const capture, search = "r/c/us/staging", "r/..."
	for name, test := range map[string]struct {
		file, argument string
		beside         fileTree
		want           treatment
	}{
		"a password":            {"r/c/us/password.txt.age", search, nil, ignored},
		"a token of git-secret": {"r/c/us/token.secret", search, nil, ignored},
		"a compressed database": {"r/c/us/users.sql.gz.gpg", search, nil, ignored},
		"another ending":        {"r/c/us/p/nodes_config.json.crypt", search, nil, ignored},
		"a signature":           {"r/c/us/p.tar.gz.asc", search, fileTree{"r/c/us/p.tar.gz.asc": "-----BEGIN PGP SIGNATURE-----\n"}, ignored},

		"a document":                     {"r/c/us/p/nodes_config.json.age", search, nil, fails},
		"a document of git-secret":       {"r/c/us/p/nodes_config.json.secret", search, nil, fails},
		"a document of Ansible Vault":    {"r/c/us/p/nodes_config.json.vault", search, nil, fails},
		"a document in a folder":         {"r/c/us/p/metadata/nodes_config.json.age", search, nil, fails},
		"a document above the captures":  {"r/nodes_config.json.age", search, nil, fails},
		"a document of the capture":      {capture + "/bifrost_config.json.age", capture, nil, fails},
		"a document below the capture":   {capture + "/new/nodes_config.json.age", capture, nil, fails},
		"a dump above the captures":      {"r/restate-status.json.enc", search, nil, fails},
		"a decrypted document":           {capture + "/nodes_config.json.age", search, nil, listed},
		"the same in the only capture":   {capture + "/nodes_config.json.age", capture, nil, listed},
		"an archive beside the captures": {"r/c/us/p.tar.gz.gpg", search, nil, fails},
		"an armored archive":             {"r/c/us/p.tar.gz.asc", search, fileTree{"r/c/us/p.tar.gz.asc": "-----BEGIN PGP MESSAGE-----\n"}, fails},
		"an archive in a sibling folder": {"r/c/eu/p.tar.gz.gpg", search, nil, fails},
		"an archive without captures":    {"r/c/eu/p.tar.gz.gpg", "r/c/eu/...", nil, fails},
		"an archive beside two folders":  {"r/c/p.tar.gz.gpg", search, fileTree{"r/c/eu/q/doc": smallNodes}, fails},
		"an archive beside an archive":   {"r/p.tar.gz.gpg", search, fileTree{"r/q.tar.gz": archive}, fails},
		"a decrypted archive":            {"r/c/us/p.tar.gz.gpg", search, fileTree{"r/c/us/p.tar.gz": archive}, listed},
		"an extracted archive":           {"r/c/us/p.tar.gz.gpg", search, fileTree{"r/c/us/p/doc": smallNodes}, listed},
		"a failed extraction":            {"r/c/us/p.tar.gz.gpg", search, fileTree{"r/c/us/p": emptyDir}, fails},
		"a folder kept for Git":          {"r/c/us/p.tar.gz.gpg", search, fileTree{"r/c/us/p/.gitkeep": ""}, fails},
		"a folder with notes":            {"r/c/us/p.tar.gz.gpg", search, fileTree{"r/c/us/p/notes.txt": "x"}, fails},

		"an archive beside a dated series": {"r/c/p.tar.gz.gpg", "r/c/...", nil, fails},
		"an archive in the named folder":   {"r/secrets.tar.enc", search, nil, fails},
		"an archive in a capture":          {capture + "/new.tar.gz.gpg", search, nil, fails},
		"an archive in the only capture":   {capture + "/new.tar.gz.gpg", capture, nil, fails},
		"an archive among its logs":        {capture + "/logs/old.tar.gz.gpg", capture, nil, fails},
		"an archive below the working one": {"r/secrets.tar.enc", "./...", nil, fails},
		"an archive in the working folder": {"secrets.tar.enc", "./...", nil, listed},
		"the same above two folders":       {"secrets.tar.enc", "./...", fileTree{"r/c/eu/q/doc": smallNodes}, listed},
		"the same above packed exports":    {"secrets.tar.enc", "./...", fileTree{"r/a.tar.gz": archive, "r/b.tar.gz": archive}, listed},
		"the same beside a capture":        {"p.tar.gz.gpg", "./...", fileTree{"q/doc": smallNodes}, fails},
		"the same beside a packed capture": {"p.tar.gz.gpg", "./...", fileTree{"q.tar.gz": archive}, fails},
		"the same as an argument":          {"secrets.tar.enc", "secrets.tar.enc", nil, fails},
	} {
		t.Run(name, func(t *testing.T) {
			files := fileTree{test.file: "ciphertext", capture + "/nodes_config.json": smallNodes}
			maps.Copy(files, test.beside)
			chdirToTempTree(t, files)
			if got := treatmentOf(t, test.file, test.argument); got != test.want {
				t.Errorf("%s: %s, want: %s", test.file, got, test.want)
			}
		})
	}
}
