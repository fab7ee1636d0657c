package commands_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// healthyExportFS returns a real export without findings. It stays readable after t.Chdir.
func healthyExportFS(t *testing.T) fs.FS {
	t.Helper()
	dir, err := filepath.Abs(testpath.Module("snapshots/examples/removed-node/before"))
	if err != nil {
		t.Fatal(err)
	}
	return os.DirFS(dir)
}

// With ">>" and "2>&1", a failed export leaves the earlier document in its file, followed by an error.
func TestCommands_DoNotPassAnExportThatAnErrorFollows(t *testing.T) {
	healthy := healthyExportFS(t)
	for _, document := range []string{"nodes_config.json", "bifrost_config.json"} {
		t.Run(document, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for _, dir := range []string{"before", "prod"} {
				if err := os.CopyFS(dir, healthy); err != nil {
					t.Fatal(err)
				}
			}
			expectRun(t, []string{"golden", "accept", "prod"}, 0)
			const banner = `Defaulted container "restate" out of: restate, init` + "\n"
			const failure = "\x1b[0m\x1b[1m\x1b[31mError: \x1b[0mtransport error\n"
			export := readFile(t, "before", document)
			for content, wantCode := range map[string]int{
				export + failure:                                 3,
				banner + export + banner + failure:               3,
				export + failure + export + failure:              3,
				export + "Killed\n":                              3,
				failure + export:                                 0,
				banner + export + "Connection to n1 closed.\r\n": 0,
			} {
				addFile(t, filepath.Join("prod", document), []byte(content))
				for _, command := range []string{
					"check prod", "check prod/nodes_config.json prod/bifrost_config.json", "golden check prod",
					"golden check --only new prod", "golden accept prod", "diff --only new before prod",
					"upgrade --to 1.7 --assume-healthy prod", "whatif --assume-healthy --without N4 prod",
				} {
					expectRun(t, strings.Fields(command), wantCode)
				}
			}
		})
	}
}

func TestCheck_QuotesTheLineAfterAnExportWithoutSecrets(t *testing.T) {
	healthy := healthyExportFS(t)
	t.Chdir(t.TempDir())
	if err := os.CopyFS("prod", healthy); err != nil {
		t.Fatal(err)
	}
	addFile(t, "prod/nodes_config.json", []byte(readFile(t, "prod/nodes_config.json")+"lost https://me:hidden@proxy/\n"))
	expectRun(t, []string{"check", "prod"}, 3, `"lost.https://…`, "delete that line if the export is current", "not hidden")
	checkRedacts(t, "", "prod")
}

// An export of etcd is a single file, so nothing else shows that its folder stands for a cluster.
func TestCommands_DoNotSkipAFolderWithTheErrorOfAnExport(t *testing.T) {
	healthy := healthyExportFS(t)
	t.Chdir(t.TempDir())
	for _, dir := range []string{"all/a-2026-12-01", "all/a-2026-12-02"} {
		if err := os.CopyFS(dir, healthy); err != nil {
			t.Fatal(err)
		}
	}
	expectRun(t, []string{"golden", "accept", "all/..."}, 0)
	for content, wantCode := range map[string]int{
		`{"level":"warn","msg":"retrying"}` + "\nError: context deadline exceeded\n": 3,
		"{\n  \"Error: \": \"a file of another tool\"\n}\n":                          0,
		"/*\nUnauthorized copying is prohibited.\n*/\n{}\n":                          0,
		"####\n# Authorized use only\n####\nError: transport error\n":                3,
		"root@10.0.0.1: Permission denied (publickey).\n":                            3,
		"[1 , 2]\n":                0,
		"npm error code ENOLOCK\n": 3,
	} {
		addFile(t, "all/b/etcd.json", []byte(content))
		for _, command := range []string{"check all/...", "golden check all/...", "timeline all"} {
			expectRun(t, strings.Fields(command), wantCode)
		}
	}
}

func TestCheck_DoesNotTakeADateForTheNameOfAnExport(t *testing.T) {
	healthy := healthyExportFS(t)
	t.Chdir(t.TempDir())
	if err := os.CopyFS("source", healthy); err != nil {
		t.Fatal(err)
	}
	export := readFile(t, "source/nodes_config.json") + readFile(t, "source/bifrost_config.json")
	addFile(t, "all/exports/2027-01-08.json", []byte(export))
	addFile(t, "all/billing/2026-03-01.json", []byte(`{"total": 1}`))
	expectRun(t, []string{"check", "all/..."}, 0)
	addFile(t, "all/billing/2027-01-08.json", []byte(`{"total": 1}`))
	expectRun(t, []string{"check", "all/..."}, 3, "rename")
}
