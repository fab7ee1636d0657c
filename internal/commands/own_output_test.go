package commands

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"restate-lint/internal/testing/testpath"
)

func TestRun_ReadsWhatRedactAndExportWriteWithoutNotice(t *testing.T) {
	required := map[string][]string{"removable": {"N1"}, "upgrade": {"--to=1.8"}, "export": {"--force", "-o", "again"}}
	for _, input := range []string{
		testpath.Module("snapshots/examples/removed-node/after"), testpath.Module("snapshots/examples/outage.tar.gz"),
		testpath.Module("snapshots/examples/compose/docker-compose.yml"), testpath.Module("snapshots/examples/pasted"),
		testpath.Captures("external-stores/etcd-full/snapshot.db.gz"),
		testpath.Captures("external-stores/bucket-copy-lacks-a-file/with-bucket.tar.gz"),
	} {
		t.Run(filepath.Base(input), func(t *testing.T) {
			input, err := filepath.Abs(input)
			if err != nil {
				t.Fatal(err)
			}
			t.Chdir(t.TempDir())
			if code, _, stderr := runBuffered([]string{"redact", "-o", "shared.tar", input}); code != 0 {
				t.Fatalf("redact exits with %d:\n%s", code, stderr)
			}
			written := []string{"shared.tar"}
			if runBuffered([]string{"export", "-o", "exported", input}); pathExists("exported") { // not for settings
				written = append(written, "exported")
			}
			forEachCommand(func(path []string, command *cli.Command) {
				if command.ArgsUsage == "" || command.Name == "explain" {
					return
				}
				for _, output := range written {
					words := slices.Concat(path, required[command.Name], []string{output})
					if command.Name == "diff" {
						words = append(words, output)
					}
					if _, _, stderr := runBuffered(words); strings.Contains(stderr, "Not read") || strings.Contains(stderr, "skipped") {
						t.Errorf("%q prints a notice:\n%s", words, stderr)
					}
				}
			})
		})
	}
}
