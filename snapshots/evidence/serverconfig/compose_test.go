package serverconfig

import (
	"testing"

	"restate-lint/snapshots/text"
)

func TestParseManifest_ComposeValueWithDollarIsUnknown(t *testing.T) {
	const service = "services:\n  a:\n    image: restatedev/restate:1.8.1\n    environment:\n"
	for written, want := range map[string]any{
		"ab":   "ab",
		"a$b":  nil,
		"a$$b": nil,
	} {
		t.Run(written, func(t *testing.T) {
			file := []byte(service + "      RESTATE_NODE_NAME: " + written + "\n")
			servers, err := ParseManifest(text.FromBytes("compose.yml", file), file)
			if err != nil {
				t.Fatalf("ParseManifest() failed: %v", err)
			}
			if len(servers) != 1 {
				t.Fatalf("ParseManifest() returned %d servers, want 1", len(servers))
			}
			if got := servers[0].Get("node-name"); got != want {
				t.Errorf("Get(node-name) = %v, want %v", got, want)
			}
		})
	}
}
