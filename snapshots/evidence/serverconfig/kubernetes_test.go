package serverconfig

import (
	"fmt"
	"strings"
	"testing"

	"restate-lint/snapshots/text"
)

var memoryQuantities = map[string]uint64{
	"429496729600m": 429496730, "4Gi": 4 << 30, "1.5Gi": 3 << 29, "512M": 512e6, "129e6": 129e6, "1E9": 1e9, "2E": 2e18, "100k": 1e5,
	"1073741824": 1 << 30, "2000000000u": 2000, "512MB": 512e6, "": 0, "-1Gi": 0, "9Ei": 0, "1e99": 0,
}

func TestParseMemoryQuantity(t *testing.T) {
	for written, want := range memoryQuantities {
		if got := parseMemoryQuantity(written); got != want {
			t.Errorf("parseMemoryQuantity(%q) = %d, want %d", written, got, want)
		}
	}
}

func FuzzParseMemoryQuantity(f *testing.F) {
	for written := range memoryQuantities {
		f.Add(written)
	}
	f.Fuzz(func(t *testing.T, written string) {
		if bytes := parseMemoryQuantity(written); bytes >= 1<<63 {
			t.Errorf("parseMemoryQuantity(%q) = %d, want less than 2^63", written, bytes)
		}
	})
}

func TestParseManifest_NamespacesAndOwners(t *testing.T) {
	const podSpec = `{containers: [{image: restatedev/restate, envFrom: [{configMapRef: {name: env}}]}]}`
	configMap := func(namespace string) string {
		return fmt.Sprintf("kind: ConfigMap\nmetadata: {name: env, namespace: %q}\ndata: {RESTATE_CLUSTER_NAME: of-%[1]s}", namespace)
	}
	owner := func(kind, namespace string) string {
		return fmt.Sprintf("kind: %s\nmetadata: {name: r, namespace: %q}\nspec: {template: {spec: %s}}", kind, namespace, podSpec)
	}
	pod := func(namespace, ownerKind, ownerName string) string {
		return fmt.Sprintf("kind: Pod\nmetadata: {name: r-0, namespace: %s, ownerReferences: [{kind: %s, name: %s}]}\nspec: %s",
			namespace, ownerKind, ownerName, podSpec)
	}
	for name, c := range map[string]struct {
		objects []string
		want    string
	}{
		"own namespace":       {[]string{configMap("a"), configMap("b"), owner("StatefulSet", "a")}, "r:of-a"},
		"other namespace":     {[]string{configMap("b"), owner("StatefulSet", "a")}, "r:<nil>"},
		"namespace omitted":   {[]string{configMap(""), owner("StatefulSet", "a")}, "r:of-"},
		"ambiguous":           {[]string{configMap("a"), configMap("b"), owner("StatefulSet", "")}, "r:<nil>"},
		"pod and StatefulSet": {[]string{pod("a", "StatefulSet", "r"), owner("StatefulSet", "a")}, "r:<nil>"},
		"pod and Deployment":  {[]string{pod("a", "ReplicaSet", "r-5d4f"), owner("Deployment", "a")}, "r:<nil>"},
		"owner is elsewhere":  {[]string{pod("b", "StatefulSet", "r"), owner("StatefulSet", "a")}, "r-0:<nil> r:<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			file := []byte(strings.Join(c.objects, "\n---\n") + "\n")
			servers, err := ParseManifest(text.FromBytes("all.yaml", file), file)
			if err != nil {
				t.Fatalf("ParseManifest() failed: %v", err)
			}
			var got []string
			for _, s := range servers {
				got = append(got, fmt.Sprintf("%s:%v", s.Container.Name, s.Get("cluster-name")))
			}
			if got := strings.Join(got, " "); got != c.want {
				t.Errorf("the servers and their cluster names are %q, want %q", got, c.want)
			}
		})
	}
}

func TestParseManifest_DataVolumeOfRestateCluster(t *testing.T) {
	const mount = `extraVolumeMounts: [{name: v, mountPath: /v}], env: [{name: RESTATE_BASE_DIR, value: /v/restate}], `
	for _, c := range []struct{ compute, want string }{
		{``, ""},
		{`env: [{name: RESTATE_BASE_DIR, value: /restate-data/v2}]`, ""},
		{`env: [{name: RESTATE_BASE_DIR, value: /tmp/restate}]`, "an emptyDir"},
		{`env: [{name: RESTATE_BASE_DIR, value: /data}]`, "the container, beside the volume at /restate-data"},
		{`env: [{name: RESTATE_BASE_DIR, valueFrom: {secretKeyRef: {name: s, key: k}}}]`, ""},
		{mount + `extraVolumes: [{name: v, emptyDir: {}}]`, "an emptyDir"},
		{mount + `extraVolumes: [{name: v, persistentVolumeClaim: {claimName: c}}]`, ""},
		{mount + `extraVolumes: [{name: v, nfs: {server: s}}]`, ""},
	} {
		file := []byte("kind: RestateCluster\nmetadata: {name: r}\nspec: {compute: {" + c.compute + "}}\n")
		servers, err := ParseManifest(text.FromBytes("cluster.yaml", file), file)
		if err != nil {
			t.Fatal(err)
		}
		if got := servers[0].Container.EphemeralStorage; got != c.want {
			t.Errorf("%s: data in %q, want %q", c.compute, got, c.want)
		}
	}
}

func TestParseManifest_OnlyContainersThatRunTheServer(t *testing.T) {
	const setting = `environment: {RESTATE_CLUSTER_NAME: c}, `
	for _, c := range []struct {
		service string
		want    int
	}{
		{`command: [--cluster-name, restate]`, 1},
		{`entrypoint: [sh, -c, "restate whoami; exec /usr/local/bin/restate-server"]`, 1},
		{setting + `entrypoint: /start.sh`, 1},
		{setting + `entrypoint: [restatectl, provision]`, 0},
		{setting + `entrypoint: [sh, -c, "curl http://restate-server && restate whoami"]`, 0},
		{`environment: {RESTATE_ADMIN_URL: u}, entrypoint: /register.sh`, 0},
		{`entrypoint: sleep infinity`, 0},
	} {
		file := []byte("services:\n  s: {image: restatedev/restate, " + c.service + "}\n")
		servers, _ := ParseManifest(text.FromBytes("compose.yaml", file), file)
		if len(servers) != c.want {
			t.Errorf("%s: %d servers, want %d", c.service, len(servers), c.want)
		}
	}
}

func TestAddPodVariable_JudgesEachReference(t *testing.T) {
	const env = `env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}, ` +
		`{name: EARLY, value: "$(POD).$(LATER)"}, {name: RESTATE_NODE_NAME, value: %q}, {name: LATER, value: x}]`
	for name, test := range map[string]struct {
		value, envFrom string
		want           any // nil if the value is only known at run time
	}{
		"declared":                   {"$(POD)", "", nil},
		"declared later":             {"$(LATER)", "", "$(LATER)"},
		"declared, then later":       {"$(POD).$(LATER)", "", "….$(LATER)"},
		"never, then declared":       {"$(NEVER).$(POD)", "", "$(NEVER).…"},
		"of a Service, then never":   {"$(A_SERVICE_HOST).$(NEVER)", "", "….$(NEVER)"},
		"declared, then for a shell": {"$(POD).$LATER", "", "….$LATER"},
		"declared, then escaped":     {"$(POD).$$(POD)", "", "….$(POD)"},
		"through another variable":   {"$(EARLY)", "", "…$(LATER)"},
		"a secret may declare it":    {"$(POD).$(NEVER)", "envFrom: [{secretRef: {name: s}}], ", nil},
	} {
		t.Run(name, func(t *testing.T) {
			pod := "kind: Pod\nmetadata: {name: r}\nspec: {containers: [{image: restatedev/restate, " +
				test.envFrom + fmt.Sprintf(env, test.value) + "}]}\n"
			servers, err := ParseManifest(text.FromBytes("pod.yaml", []byte(pod)), []byte(pod))
			if err != nil {
				t.Fatalf("ParseManifest() failed: %v", err)
			}
			if got := servers[0].Get("node-name"); got != test.want {
				t.Errorf("Get(node-name) = %v, want %v", got, test.want)
			}
		})
	}
}
