package schema_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/load"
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
	dir := testpath.Module("snapshots/evidence/stores/valuejson/testdata/compact")
	want, err := load.ReadFS("json", os.DirFS(dir), "schema_registry.json")
	if err != nil || want.CompactSchema {
		t.Fatal(err, want.CompactSchema)
	}
	got, err := load.ReadFS("compact", os.DirFS(dir), "schema_registry")
	if err != nil || !got.CompactSchema || !got.IsFullyCaptured(documents.SchemaRegistry) {
		t.Fatal(err, got.Gaps)
	}
	if got, want := formatRegistry(got.Registry), formatRegistry(want.Registry); got != want || strings.Count(got, "\n") < 10 {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestRead_CompactRegistryFromObjectStore(t *testing.T) {
	s, err := load.ReadFS("bucket", os.DirFS(testpath.Module("snapshots/evidence/stores/valuejson/testdata/compact")), "object")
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
		s, err := load.ReadFS(name, files, names...)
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

func TestRegistry_RetainsNoSecrets(t *testing.T) {
	const v2 = `{"version":2,"deployments_v2":[{"id":"dp_1","ty":{"Http":{"address":"https://u:hunter2@svc:9080/p?sig=hunter2"}},
"delivery_options":{"additional_headers":{"Authorization":"hunter2"}},"supported_protocol_versions":{"start":5,"end":7},"sdk_version":"s/1",
"services":[{"name":"A","revision":2,"public":false,"handlers":[{"name":"run"},{"name":"go"}]}]}],"subscriptions":[],
"kafka_clusters":[{"name":"k","properties":{"sasl.password":"hunter2"}}]}`
	const v1 = `{"version":2,"services":{"A":{"revision":2,"location":{"latest_deployment":"dp_1","public":false}}},
"deployments":[["dp_1",{"metadata":{"ty":{"Http":{"address":"https://u:hunter2@svc:9080/p?sig=hunter2"}},"delivery_options":{"additional_headers":{"Authorization":"hunter2"}},
"supported_protocol_versions":{"start":5,"end":7},"sdk_version":"s/1"},"services":[["A",{"name":"A","revision":2,"public":false,"handlers":[["run",{"name":"run"}],["go",{"name":"go"}]]}]]}]],"subscriptions":[]}`
	for name, text := range map[string]string{"v1": v1, "v2": v2} {
		s, err := load.ReadFS("case", fstest.MapFS{"s.json": {Data: []byte(text)}}, "s.json")
		if err != nil {
			t.Fatal(err)
		}
		r := s.Registry
		if r.Legacy != (name == "v1") || len(r.Deployments) != 1 || !s.Schema.Source.HasSecrets {
			t.Fatalf("%s: %+v", name, r)
		}
		d := r.Deployments[0]
		if d.ID != "dp_1" || d.Endpoint != "https://svc:9080" || d.MinProtocol != 5 || d.MaxProtocol != 7 || d.SDK != "s/1" ||
			fmt.Sprint(d.Services) != "[{A 2 false [run go] false}]" || len(d.Secrets) != 3 {
			t.Errorf("%s: %+v", name, d)
		}
		if kept := fmt.Sprintf("%+v %+v", r.Deployments, r.Secrets); strings.Contains(kept, "hunter2") {
			t.Errorf("%s: a secret is kept: %s", name, kept)
		}
	}
}
