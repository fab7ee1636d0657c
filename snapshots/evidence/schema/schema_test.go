package schema_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/schema"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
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
	plain, err := load.ReadFS("json", os.DirFS(dir), "schema_registry.json")
	if err != nil {
		t.Fatal(err)
	}
	compact, err := load.ReadFS("compact", os.DirFS(dir), "schema_registry")
	if err != nil {
		t.Fatal(err)
	}
	if plain.CompactSchema {
		t.Error("CompactSchema = true for the JSON form, want false")
	}
	if !compact.CompactSchema {
		t.Error("CompactSchema = false for the compact form, want true")
	}
	if !compact.IsFullyCaptured(documents.SchemaRegistry) {
		t.Fatalf("IsFullyCaptured() = false for the compact form, want true; gaps: %v", compact.Gaps)
	}
	got := formatRegistry(compact.Registry)
	if diff := cmp.Diff(formatRegistry(plain.Registry), got); diff != "" {
		t.Errorf("Registry mismatch (-JSON +compact):\n%s", diff)
	}
	if facts := strings.Count(got, "\n"); facts < 10 {
		t.Errorf("compared %d facts, want at least 10", facts)
	}
}

func TestRead_CompactRegistryFromObjectStore(t *testing.T) {
	dir := testpath.Module("snapshots/evidence/stores/valuejson/testdata/compact")
	s, err := load.ReadFS("bucket", os.DirFS(dir), "object")
	if err != nil {
		t.Fatal(err)
	}
	if !s.CompactSchema {
		t.Error("CompactSchema = false, want true")
	}
	if s.Registry == nil {
		t.Fatalf("Registry = nil, want the registry in the object; gaps: %v", s.Gaps)
	}
	if got := len(s.Registry.Deployments); got != 1 {
		t.Fatalf("read %d deployments, want 1", got)
	}
	if len(s.Registry.Deployments[0].Services) == 0 {
		t.Error("the deployment has no services, want at least one")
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
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS(name, files, slices.Sorted(maps.Keys(files))...)
			if err != nil {
				t.Fatal(err)
			}
			if !s.CompactSchema {
				t.Error("CompactSchema = false, want true")
			}
			var reasons []string
			for _, gap := range s.Gaps {
				if gap.Kind == documents.SchemaRegistry {
					reasons = append(reasons, gap.Reason)
				}
			}
			if len(reasons) != 1 {
				t.Fatalf("the registry has the gaps %q, want one", reasons)
			}
			if !strings.Contains(reasons[0], "Restate 1.8") {
				t.Errorf("the reason is %q, want it to name Restate 1.8", reasons[0])
			}
		})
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
	want := []schema.Deployment{{
		ID:          "dp_1",
		Endpoint:    "https://svc:9080",
		MinProtocol: 5,
		MaxProtocol: 7,
		SDK:         "s/1",
		Services:    []schema.ServiceRevision{{Name: "A", Revision: 2, Handlers: []text.Untrusted{"run", "go"}}},
	}}
	for name, content := range map[string]string{"v1": v1, "v2": v2} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("case", fstest.MapFS{"s.json": {Data: []byte(content)}}, "s.json")
			if err != nil {
				t.Fatal(err)
			}
			r := s.Registry
			if wantLegacy := name == "v1"; r.Legacy != wantLegacy {
				t.Errorf("Legacy = %t, want %t", r.Legacy, wantLegacy)
			}
			if !s.Schema.Source.HasSecrets {
				t.Error("Source.HasSecrets = false, want true")
			}
			ignored := cmpopts.IgnoreTypes(text.Position{}, []schema.Secret{}) // secrets are counted below
			if diff := cmp.Diff(want, r.Deployments, ignored); diff != "" {
				t.Fatalf("Deployments mismatch (-want +got):\n%s", diff)
			}
			if got := r.Deployments[0].Secrets; len(got) != 3 {
				t.Errorf("the deployment has the secrets %+v, want 3", got)
			}
			if kept := fmt.Sprintf("%+v %+v", r.Deployments, r.Secrets); strings.Contains(kept, "hunter2") {
				t.Errorf("the registry retains the secret hunter2: %s", kept)
			}
		})
	}
}
