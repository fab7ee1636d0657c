package load

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/schema"
)

// formatRegistry returns every fact about r that rules use, as sorted lines. It omits the last
// subscription, which was created after the JSON fixture was exported.
func formatRegistry(r *schema.Registry) string {
	var lines []string
	addLine := func(args ...any) { lines = append(lines, fmt.Sprintln(args...)) }
	secrets := func(owner any, secrets []schema.Secret) {
		for _, secret := range secrets {
			addLine(owner, "secret", secret.Owner, secret.Description)
		}
	}
	for _, d := range r.Deployments {
		addLine(d.ID, d.Endpoint, d.MinProtocol, d.MaxProtocol, d.SDK)
		for _, service := range d.Services {
			slices.Sort(service.Handlers)
			addLine(d.ID, fmt.Sprint(service))
		}
		secrets(d.ID, d.Secrets)
	}
	for _, s := range r.Subscriptions {
		if s.ID != "sub_15JdJOegTM3smtnoZt3ZHqx" {
			addLine(s.ID, s.Service, s.Handler)
		}
	}
	secrets("registry", r.Secrets)
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func TestRead_CompactRegistryEqualsJSONForm(t *testing.T) {
	const dir = "../stores/valuejson/testdata/compact"
	want, err := Read("json", os.DirFS(dir), "schema_registry.json")
	if err != nil || want.CompactSchema {
		t.Fatal(err, want.CompactSchema)
	}
	got, err := Read("compact", os.DirFS(dir), "schema_registry")
	if err != nil || !got.CompactSchema || !got.IsFullyCaptured(documents.SchemaRegistry) {
		t.Fatal(err, got.Gaps)
	}
	if got, want := formatRegistry(got.Registry), formatRegistry(want.Registry); got != want || strings.Count(got, "\n") < 10 {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestRead_CompactRegistryFromObjectStore(t *testing.T) {
	s, err := Read("bucket", os.DirFS("../stores/valuejson/testdata/compact"), "object")
	if err != nil || !s.CompactSchema || s.Registry == nil || len(s.Registry.Deployments) != 1 ||
		len(s.Registry.Deployments[0].Services) == 0 {
		t.Fatal(err, s.Gaps, s.Registry)
	}
}

// restatectl up to 1.7 prints only an error for a compact schema registry. A capture records that
// error in its manifest or in a file.
func TestRead_UnprintableRegistryIsOneGap(t *testing.T) {
	nodes := &fstest.MapFile{Data: []byte(`{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`)}
	for name, files := range map[string]fstest.MapFS{
		"file": {
			"nodes_config.json":           nodes,
			"schema_registry.json":        {},
			"schema_registry.json.stderr": {Data: []byte("\x1b[0mError: failed reading codec: unknown discriminant '8'\n")},
		},
		"manifest": {"nodes_config.json": nodes, "capture.json": {Data: []byte(`{"captured_at": "2026-12-17T12:00:00Z", "asked": [
			{"command": "restatectl metadata get --key nodes_config", "exit": 0, "error": ""},
			{"command": "restatectl metadata get --key schema_registry", "exit": 1, "error": "failed reading codec: unknown discriminant '8'"}]}`)}},
	} {
		var names []string
		for name := range files {
			names = append(names, name)
		}
		slices.Sort(names)
		s, err := Read(name, files, names...)
		if err != nil || !s.CompactSchema {
			t.Fatal(name, err, s.CompactSchema)
		}
		var reasons []string
		for _, gap := range s.Gaps {
			if gap.Kind == documents.SchemaRegistry {
				reasons = append(reasons, gap.Reason)
			}
		}
		if len(reasons) != 1 || !strings.Contains(reasons[0], "Restate 1.8") {
			t.Errorf("%s: %q", name, reasons)
		}
	}
}
