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

// said is everything that rules ask of a registry, one thing in a line and sorted. The registry in JSON was printed one change earlier: the last
// subscription came after it.
func said(r *schema.Registry) string {
	var lines []string
	say := func(args ...any) { lines = append(lines, fmt.Sprintln(args...)) }
	secrets := func(of any, secrets []schema.Secret) {
		for _, secret := range secrets {
			say(of, "secret", secret.Of, secret.What)
		}
	}
	for _, d := range r.Deployments {
		say(d.ID, d.Endpoint, d.ProtocolStart, d.ProtocolEnd, d.SDK)
		for _, service := range d.Services {
			slices.Sort(service.Handlers)
			say(d.ID, fmt.Sprint(service))
		}
		secrets(d.ID, d.Secrets)
	}
	for _, s := range r.Subscriptions {
		if s.ID != "sub_15JdJOegTM3smtnoZt3ZHqx" {
			say(s.ID, s.Service, s.Handler)
		}
	}
	secrets("registry", r.Secrets)
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func TestACompactRegistrySaysTheSameAsItsJSONForm(t *testing.T) {
	const dir = "../stores/valuejson/testdata/compact"
	want, err := Read("json", os.DirFS(dir), "schema_registry.json")
	if err != nil || want.CompactSchema {
		t.Fatal(err, want.CompactSchema)
	}
	got, err := Read("compact", os.DirFS(dir), "schema_registry")
	if err != nil || !got.CompactSchema || !got.Captured(documents.SchemaRegistry) {
		t.Fatal(err, got.Gaps)
	}
	if got, want := said(got.Registry), said(want.Registry); got != want || strings.Count(got, "\n") < 10 {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestACompactRegistryIsReadFromABucket(t *testing.T) {
	s, err := Read("bucket", os.DirFS("../stores/valuejson/testdata/compact"), "object")
	if err != nil || !s.CompactSchema || s.Registry == nil || len(s.Registry.Deployments) != 1 || len(s.Registry.Deployments[0].Services) == 0 {
		t.Fatal(err, s.Gaps, s.Registry)
	}
}

// restatectl up to 1.7 prints nothing of it but an error, which a capture has in its manifest or in a file.
func TestWhatRestatectlCannotPrintIsOneGap(t *testing.T) {
	nodes := &fstest.MapFile{Data: []byte(`{"version":1,"cluster_name":"c","nodes":[],"name_lookup":{}}`)}
	for name, files := range map[string]fstest.MapFS{
		"file": {"nodes_config.json": nodes, "schema_registry.json": {}, "schema_registry.json.stderr": {Data: []byte("\x1b[0mError: failed reading codec: unknown discriminant '8'\n")}},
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
