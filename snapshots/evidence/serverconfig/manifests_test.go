package serverconfig

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/snapshots/text"
)

// summarizeServers renders each server's container, followed by its settings with their line
// numbers in file.
func summarizeServers(file string, servers []*Server) string {
	var summary strings.Builder
	for _, s := range servers {
		c := s.Container
		fmt.Fprintf(&summary, "%s: %d of %v, %d bytes, open %v, lost %q, renamed %v, nowhere %q\n", c.Name, c.Replicas,
			c.Release, c.MemoryLimit, c.HasExternalSettings, c.EphemeralStorage, c.UnstableHostname, c.UnresolvableHost)
		for name, value := range s.All() {
			fmt.Fprintf(&summary, "  %d: %s = %v\n", strings.Count(file[:s.Pos(name).Offset], "\n")+1, s.SpellingLike(name, name), value)
		}
	}
	return summary.String()
}

func TestParseManifest(t *testing.T) {
	for name, want := range map[string]string{
		"compose.yml": `a: 1 of 1.8.1, 536870912 bytes, open false, lost "", renamed true, nowhere ""
  15: auto-provision = true
  2: RESTATE_CLUSTER_NAME = orders
  3: RESTATE_DEFAULT_REPLICATION = 2
  13: RESTATE_NODE_NAME = a
b: 2 of 1.8.1, 0 bytes, open true, lost "", renamed true, nowhere ""
  22: RESTATE_ADVERTISED_ADDRESS = <nil>
  30: auto-provision = false
  21: RESTATE_CLUSTER_NAME = orders
  23: RESTATE_LOCATION = <nil>
`,
		"statefulset.yaml": `restate: 3 of 1.7.12, 2147483648 bytes, open false, lost "the container", renamed false, nowhere ""
  29: RESTATE_ADVERTISED_ADDRESS = http://$(POD_IP):5122
  8: cluster-name = orders
  11: metadata-client.addresses = [http://restate:5122/]
  27: RESTATE_NODE_NAME = $(POD_NAME)
`,
		"cluster.yaml": `orders: 3 of 1.7.12, 0 bytes, open true, lost "", renamed false, nowhere ""
  18: auto-provision = true
  14: RESTATE_AWS_REGION = <nil>
  2: cluster-name = orders
`,
		"other.yml": "",
	} {
		t.Run(name, func(t *testing.T) {
			file, err := os.ReadFile(filepath.Join("testdata", name))
			if err != nil {
				t.Fatal(err)
			}
			servers, err := ParseManifest(text.FromBytes(name, file), file)
			if err != nil {
				t.Fatalf("ParseManifest() failed: %v", err)
			}
			if diff := cmp.Diff(want, summarizeServers(string(file), servers)); diff != "" {
				t.Errorf("ParseManifest() mismatch (-want +got):\n%s", diff)
			}
		})
	}
}

func TestParseManifest_ComposeKeyMustBelongToAService(t *testing.T) {
	for name, test := range map[string]struct {
		file string
		want error
	}{
		"key of a service":   {"services:\n  app:\n    volumes: [./src:/src]\n", nil},
		"override file":      {"# override\n---\nservices:\n  app:\n    ports: !reset []\n", nil},
		"merged key":         {"x-app: &app\n  build: .\nservices:\n  app:\n    <<: *app\n", nil},
		"many services":      {"services:\n" + strings.Repeat("  app:\n    image: app\n", 10_001), nil},
		"in another section": {"services:\n  app: 1\nbackup:\n  volumes: [a]\n", ErrNotManifest},
		"one level too high": {"services:\n  volumes: [a]\n", ErrNotManifest},
		"one level too deep": {"services:\n  app:\n    backup:\n      volumes: [a]\n", ErrNotManifest},
	} {
		t.Run(name, func(t *testing.T) {
			servers, err := ParseManifest(text.FromBytes("file", nil), []byte(test.file))
			if !errors.Is(err, test.want) {
				t.Errorf("ParseManifest() error = %v, want %v", err, test.want)
			}
			if len(servers) > 0 {
				t.Errorf("ParseManifest() returned %d servers, want none", len(servers))
			}
		})
	}
}

// Shell scripts, env files and systemd units each quote assignments differently.
func TestParseEnvironment_StripsQuotes(t *testing.T) {
	const want = "map[cluster-name:a b metadata-client.addresses:[http://n1:5122 http://n2:5122] node-name:n1 roles:[worker admin]]"
	for _, file := range []string{
		`docker run -e RESTATE_NODE_NAME=n1 -e RESTATE_CLUSTER_NAME="a b" -e 'RESTATE_ROLES=["worker","admin"]' \
			-e "RESTATE_METADATA_CLIENT__ADDRESSES=[\"http://n1:5122\", \"http://n2:5122\"]" restatedev/restate`,
		"RESTATE_NODE_NAME='n1'\nRESTATE_CLUSTER_NAME='a b'\nRESTATE_ROLES=[\"worker\",\"admin\"]\n" +
			"RESTATE_METADATA_CLIENT__ADDRESSES='[\"http://n1:5122\",\"http://n2:5122\"]'\n",
		`Environment="RESTATE_NODE_NAME=n1" "RESTATE_CLUSTER_NAME=a b" RESTATE_ROLES=[worker,admin]
			Environment=RESTATE_METADATA_CLIENT__ADDRESSES=[http://n1:5122,http://n2:5122]`,
	} {
		servers := ParseEnvironment(text.FromBytes("file", nil), []byte(file), false)
		if len(servers) != 1 {
			t.Errorf("ParseEnvironment(%q) returned %d servers, want 1", file, len(servers))
		} else if got := fmt.Sprint(maps.Collect(servers[0].All())); got != want {
			t.Errorf("ParseEnvironment(%q) = %s, want %s", file, got, want)
		}
	}
}

// A capture may list the names of a server's variables. A file with values is not such a list.
func TestParseVariableNames_RejectsAssignments(t *testing.T) {
	for file, want := range map[string]int{"RESTATE_NODE_NAME RESTATE_ROLES\n": 2, "RESTATE_NODE_NAME=n1\nRESTATE_ROLES=[worker]\n": 0} {
		if got := len(ParseVariableNames([]byte(file))); got != want {
			t.Errorf("ParseVariableNames(%q) returned %d names, want %d", file, got, want)
		}
	}
}

func TestParseManifest_RejectsExpensiveYAML(t *testing.T) {
	const begins = "services:\n  restate: "
	for name, file := range map[string]string{
		"deep":   begins + strings.Repeat("[", 100_000),
		"dashes": begins + "\n    " + strings.Repeat("- ", 100_000),
		"keys":   begins + "\n" + strings.Repeat("    a: b\n", 100_000),
		"aliases": begins + "&a [x]\nb: &b [" + strings.Repeat("*a,", 30) + "]\nc: &c [" + strings.Repeat("*b,", 30) +
			"]\nd: [" + strings.Repeat("*c,", 30) + "]\n",
	} {
		if servers, _ := ParseManifest(text.FromBytes(name, nil), []byte(file)); len(servers) > 0 {
			t.Errorf("ParseManifest(%s) returned %d servers, want none", name, len(servers))
		}
	}
}

// An alias or a ConfigMap can be referenced many times. The work must not grow with its size times
// the number of references.
func TestParseManifest_BoundsRepeatedReferences(t *testing.T) {
	pod := func(containers, volumes int) []byte {
		return []byte("kind: ConfigMap\nmetadata: {name: c}\ndata:\n  restate.toml: |\n    roles = []\n    #" + strings.Repeat("x", 1<<18) +
			"\n---\nkind: Pod\nspec:\n  containers:\n  - &c {image: restate}\n" + strings.Repeat("  - *c\n", containers) +
			"  volumes:\n  - &v {configMap: {name: c}}\n" + strings.Repeat("  - *v\n", volumes))
	}
	if _, err := ParseManifest(text.FromBytes("pod", nil), pod(6000, 6000)); err == nil {
		t.Error("ParseManifest(6000 aliases of each) succeeded, want an error")
	}
	servers, err := ParseManifest(text.FromBytes("pod", nil), pod(100, 100))
	if err != nil {
		t.Fatalf("ParseManifest(100 aliases of each) failed: %v", err)
	}
	if !servers[0].Has("roles") {
		t.Error("the first server has no roles, want those of the ConfigMap")
	}
	if servers[100].Has("roles") {
		t.Error("the last server has roles, want the ConfigMap to be skipped after many uses")
	}
	if !servers[100].Container.HasExternalSettings {
		t.Error("HasExternalSettings = false for the last server, want true")
	}
}

// Bracket depth is counted across lines, but not inside comments and strings.
func TestParseYAML_RejectsDeepBrackets(t *testing.T) {
	const maxNesting = 100
	for file, want := range map[string]bool{
		"a: " + strings.Repeat("[\n", maxNesting+1) + strings.Repeat("]\n", maxNesting+1):         false,
		"a: " + strings.Repeat("[ # ]\n", maxNesting+1) + strings.Repeat("]\n", maxNesting+1):     false,
		"a: " + strings.Repeat("[']',\n", maxNesting+1) + strings.Repeat("]\n", maxNesting+1):     false,
		"[" + strings.Repeat("{a: b}, ", 10*maxNesting) + "]\n":                                   true,
		"a: [\n" + strings.Repeat("[x],\n", 10*maxNesting) + "]\n":                                true,
		"a: |\n" + strings.Repeat("  \\033[1m {\n", 10*maxNesting) + strings.Repeat("# [\n", 200): true,
	} {
		if _, err := parseYAML([]byte(file), 0, len(file), new(int)); (err == nil) != want {
			t.Errorf("parseYAML(%.20q) returned the error %v, want success: %t", file, err, want)
		}
	}
}

func FuzzManifest(f *testing.F) {
	files, err := filepath.Glob("testdata/*.y*ml")
	if err != nil {
		f.Fatal(err)
	}
	if len(files) == 0 {
		f.Fatal("testdata has no manifests")
	}
	for _, name := range files {
		file, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(file)
		f.Add(file[:len(file)/2])
	}
	f.Add([]byte("RESTATE_NODE_NAME=\"\" RESTATE_ROLES=[a,{b=c},\"d\"] RESTATE_BIND_PORT=' '"))
	f.Fuzz(func(_ *testing.T, file []byte) {
		source := text.FromBytes("file", file)
		servers, _ := ParseManifest(source, file)
		for _, s := range append(servers, ParseEnvironment(source, file, false)...) {
			s.MissingRequired()
			for name := range s.All() {
				s.Pos(name)
			}
		}
	})
}

func TestSetReplicas_GuessesOne(t *testing.T) {
	for replicas, want := range map[string]int{"0": 0, "3": 3, "-5": 1, "999999999999": 1, "": 1} {
		var w workload
		w.setReplicas(replicas)
		if w.Replicas != want {
			t.Errorf("after setReplicas(%q), Replicas = %d, want %d", replicas, w.Replicas, want)
		}
		if known := want != 1; w.hasReplicaCount != known {
			t.Errorf("after setReplicas(%q), hasReplicaCount = %t, want %t", replicas, w.hasReplicaCount, known)
		}
	}
}
