package redact_test

import (
	"testing"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"restate-lint/internal/redact"
	"restate-lint/internal/testing/testdump"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/load"
)

// A status dump can be redacted although it embeds node reports as base64-encoded protobuf.
func TestNew_RedactsStatusDump(t *testing.T) {
	archive, err := txtar.ParseFile(testpath.Captures("health/gray/disk-full-4-n3-restarted.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	capture, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{"restate-status.json": {Data: testdump.Dump{}.FromCapture(capture)}}
	redacted, err := redact.New(load.CaptureRef{Name: "dump", FS: files, Files: []string{"restate-status.json"}}, "test")
	if err != nil {
		t.Fatal(err)
	}
	if len(redacted.Files) != 2 {
		t.Errorf("New(a status dump) has %d files, want 2", len(redacted.Files))
	}
}
