package commands_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// Objects that check does not parse cannot make redact refuse a manifest.
func TestRedact_IgnoresUnrelatedObjects(t *testing.T) {
	t.Parallel()
	const (
		server = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: {name: restate}\nspec:\n  template:\n    spec:\n" +
			"      containers:\n      - image: restatedev/restate:1.7.12\n"
		other = "---\napiVersion: v1\nkind: Secret\ndata:\n"
	)
	var keys strings.Builder
	for i := range 100 {
		fmt.Fprintf(&keys, "  key%d: value\n", i)
	}
	for title, manifest := range map[string]string{
		"many":      server + strings.Repeat(other+keys.String(), 250),
		"invalid":   server + other + "  a: [\n",
		"template":  server + other + "  a: {{ b }}\n",
		"too deep":  server + other + "  a: " + strings.Repeat("[", 200) + strings.Repeat("]", 200) + "\n",
		"no server": other + "  a: b\n",
	} {
		t.Run(title, func(t *testing.T) {
			folder, shared := t.TempDir(), filepath.Join(t.TempDir(), "shared.tar")
			for _, document := range []string{"nodes_config.json", "bifrost_config.json"} {
				content := readFile(t, testpath.Captures("exports/healthy-3node-1.7.12/metadata"), document)
				addFile(t, filepath.Join(folder, document), []byte(content))
			}
			addFile(t, filepath.Join(folder, "all.yaml"), []byte(manifest))
			if code, _, stderr := runCLI(t, nil, "redact", "--output", shared, folder); code != 0 {
				t.Fatalf("redact exited with %d, want 0:\n%s", code, stderr)
			}
			want, _, _ := runCLI(t, nil, "check", folder)
			if got, stdout, stderr := runCLI(t, nil, "check", shared); got != want {
				t.Errorf("check of the redacted capture exited with %d, want %d:\n%s%s", got, want, stdout, stderr)
			}
		})
	}
}
