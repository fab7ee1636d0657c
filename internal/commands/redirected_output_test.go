package commands_test

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"restate-lint/internal/commands"
	"restate-lint/internal/testing/testpath"
)

// A slowReader takes a minute to find that it is empty.
type slowReader struct{}

func (slowReader) Read([]byte) (int, error) {
	time.Sleep(time.Minute)
	return 0, io.EOF
}

func TestRun_ShowsNoProgressInRedirectedOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		output, err := os.Create(filepath.Join(t.TempDir(), "output"))
		if err != nil {
			t.Fatal(err)
		}
		defer output.Close()
		commands.Run([]string{"timeline", testpath.Captures("server-logs/slow-start/n1.log.gz"), "-"},
			commands.Environment{Stdin: slowReader{}, Stdout: output, Stderr: output, Getenv: func(string) string { return "" }})
		printed := readFile(t, output.Name())
		if !strings.Contains(printed, "aged") {
			t.Errorf("timeline prints %q, want the report on the cluster \"aged\"", printed)
		}
		if strings.Contains(printed, "\r") {
			t.Errorf("timeline prints %q, want no carriage return of a progress line", printed)
		}
	})
}
