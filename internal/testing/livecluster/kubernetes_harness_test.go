//go:build live && unix

package livecluster

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
)

// nodeVariable names the environment variable with the address at which pods reach the test process.
// testdata/kubernetes.sh sets it, so the tests never touch another Kubernetes.
const nodeVariable = "TEST_KUBERNETES_NODE"

// peerPod is the pod in which captures and printed commands run.
const peerPod = "restate-0"

// recipeTimeout limits a shell command. The longest one restarts all pods.
const recipeTimeout = 6 * time.Minute

func skipWithoutKubernetes(t *testing.T) {
	if os.Getenv(nodeVariable) == "" {
		t.Skip("runs only in the Kubernetes of `.ci/nightly kubernetes`")
	}
}

// An installation describes how a scenario's cluster is deployed and operated.
type installation struct {
	helm, shell    string // the names of the programs
	release        string // of Restate, at first
	replicas       int
	isLikeOperator bool // see likeOperator in testdata/chart/values.yaml
	// lacksDestination leaves out the snapshot destination, as the values of Restate's chart do.
	lacksDestination bool
}

// A statefulSet is a Restate cluster in a Kubernetes namespace of its own.
type statefulSet struct {
	installation
	t testing.TB
	// op has the client, and runs restatectl outside the pods for set-ups and assertions. Its nodes
	// are the pods that were last passed to connect. They have no processes, and are not indexed by id.
	op               *operator
	namespace, chart string
	settings         string            // added to restate.toml
	env              map[string]string // added to the pod template
	recipes          []string
	isPrepared       bool // automatic rollouts are off
	hasStartScript   bool // the repair has added the start script
}

func podName(ordinal int) string { return fmt.Sprint("restate-", ordinal) }

// firstPods returns the names of the pods of a StatefulSet with count replicas.
func firstPods(count int) (pods []string) {
	for ordinal := range count {
		pods = append(pods, podName(ordinal))
	}
	return pods
}

// newStatefulSet creates a namespace and a working directory, and deploys nothing yet.
func newStatefulSet(t testing.TB, how installation) *statefulSet {
	c := &Cluster{t: t, dir: t.TempDir(), restatectl: "restatectl", serviceHost: os.Getenv(nodeVariable)}
	s := &statefulSet{
		t: t, op: &operator{Cluster: c}, installation: how, recipes: readRecipes(t),
		namespace: "test-" + strings.ToLower(rand.Text()[:6]),
	}
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	s.chart = filepath.Join(here, "testdata", "chart")
	s.must(`cp "$DOCS"/*.sh . && kubectl --kubeconfig "$ORIGINAL" config view --flatten > "$KUBECONFIG"
		kubectl config set-context --current --namespace "$NAMESPACE" && kubectl create namespace "$NAMESPACE"`,
		"DOCS="+filepath.Join(here, "../../../docs"), "ORIGINAL="+os.Getenv("KUBECONFIG"))
	return s
}

// deploy writes the values file with an image tag, and installs or upgrades testdata/chart from it.
func (s *statefulSet) deploy(tag string) {
	values, err := json.Marshal(map[string]any{
		"image": map[string]string{"tag": tag}, "replicaCount": s.replicas, "likeOperator": s.isLikeOperator,
		"settings": s.settings, "env": s.env,
	})
	if err = errors.Join(err, os.WriteFile(filepath.Join(s.op.dir, "values.yaml"), values, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	s.wantExit(0, s.helm+` upgrade --install restate "$CHART" -f values.yaml`)
}

// installChart deploys a cluster, provisions it with a replication of 2, and writes to every partition.
func installChart(t testing.TB, how installation) *statefulSet {
	s := newStatefulSet(t, how)
	c := s.op.Cluster
	bucket := newBucket(t, c.serviceHost)
	s.settings = bucket.settings() + rareSnapshots
	if s.lacksDestination {
		s.settings = `worker.trim-delay-interval = "1s"` + "\n" + bucket.credentials()
	}
	t.Cleanup(s.uninstall)
	s.createVolumes(s.replicas + 3)
	s.deploy(s.release)

	s.connect(peerPod)
	c.provision("--num-partitions", fmt.Sprint(partitions), "--replication", "2")
	s.connect(firstPods(s.replicas)...)
	c.WaitHealthy()
	s.op = newOperator(c, s.settings)
	return s
}

// createVolumes stands in for a provisioner. As with most provisioners, the volumes have the reclaim
// policy Delete. Kubernetes has no means to delete a local volume, and marks it as Failed instead.
func (s *statefulSet) createVolumes(count int) {
	const volume = `---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: %[1]s-%[2]d}, spec: {storageClassName: %[1]s,
 capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Delete, local: {path: %[3]q},
 nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}}
`
	var manifest strings.Builder
	for i := range count {
		fmt.Fprintf(&manifest, volume, s.namespace, i, s.t.TempDir())
	}
	s.must(`echo "$MANIFEST" | kubectl create -f -`, "MANIFEST="+manifest.String())
}

// uninstall deletes the pods. If the attempt has failed, it first keeps their state and their logs.
func (s *statefulSet) uninstall() {
	if s.t.Failed() {
		_, _ = s.run(s.recipes[saveLogs] + "\nmv $logs/* . && kubectl get statefulset,pods,pvc,events -o wide > objects.txt")
		s.op.keepEvidenceIfFailed()
	}
	if _, err := s.run("kubectl delete statefulsets --all && kubectl delete pods --all --now"); err != nil {
		s.t.Log(err)
	}
}

// connect directs the client and the set-up's restatectl to pods.
func (s *statefulSet) connect(pods ...string) {
	s.op.nodes = lists.Map(pods, func(pod string) *node {
		host := fmt.Sprintf("%s.restate-cluster.%s.svc.cluster.local", pod, s.namespace)
		return &node{host: host, port: 5122, admin: 9070, ingress: 8080}
	})
}

// command returns the operator's shell for script, with more variables of the form NAME=VALUE. It stops
// at the first command that fails. When ctx ends, the shell is killed with all its children.
func (s *statefulSet) command(ctx context.Context, script string, variables ...string) *exec.Cmd {
	lines := []string{s.recipes[installPodTools], s.recipes[defineSetFunctions], s.recipes[definePodFunctions], script}
	shell := exec.CommandContext(ctx, s.shell, "-ec", strings.Join(lines, "\n"))
	shell.Dir = s.op.dir
	shell.Env = slices.Concat(os.Environ(), []string{
		"PATH=" + s.op.dir + ":" + os.Getenv("PATH"), "KUBECONFIG=" + filepath.Join(s.op.dir, "kubeconfig"),
		"NAMESPACE=" + s.namespace, "PEER=" + peerPod, "CHART=" + s.chart,
	}, variables)
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	return shell
}

// run executes script, and returns its standard output.
func (s *statefulSet) run(script string, variables ...string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), recipeTimeout)
	defer cancel()
	var stderr bytes.Buffer
	shell := s.command(ctx, script, variables...)
	shell.Stderr = &stderr
	output, err := shell.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, output, &stderr)
	}
	return strings.TrimSpace(string(output)), err
}

// must is like run, for a command of the harness. If it fails, the scenario was not run.
func (s *statefulSet) must(script string, variables ...string) string {
	output, err := s.run(script, variables...)
	if err != nil {
		s.t.Fatal(err)
	}
	return output
}

// wantExit is like run, for a command of the manual. Any exit code but want is a product fault.
func (s *statefulSet) wantExit(want int, script string, variables ...string) string {
	s.op.logf("      %.70q %s", script, variables)
	output, err := s.run(script, variables...)
	code := 0
	if exit := new(exec.ExitError); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else if err != nil {
		s.t.Fatal(err)
	}
	if code != want {
		productFault("got exit code %d, want %d: %w", code, want, cmp.Or(err, errors.New(output)))
	}
	return output
}

// follow runs a recipe of the guide, and returns its standard output.
func (s *statefulSet) follow(r recipe, variables ...string) string {
	return s.wantExit(0, s.recipes[r], variables...)
}

// get returns a Kubernetes object or a list, such as "pod/restate-0" or "pods".
func (s *statefulSet) get(name string) gjson.Result {
	return gjson.Parse(s.must("kubectl get -o json " + name))
}

// idOf returns the id under which a pod is registered, or 0.
func (s *statefulSet) idOf(pod string) int {
	return int(gjson.Get(s.op.mustRun("metadata get --key nodes_config"), "name_lookup."+pod).Int())
}

// idsOf returns the ids of registered pods as restatectl takes them.
func (s *statefulSet) idsOf(pods ...string) string { return nodeList(lists.Map(pods, s.idOf)) }

// volumeOf returns the name of a pod's volume, such as "pv/test-1".
func (s *statefulSet) volumeOf(pod string) string {
	return "pv/" + s.get("pvc/storage-"+pod).Get("spec.volumeName").String()
}

// dataDirOf returns the path of a pod's data directory on the host.
func (s *statefulSet) dataDirOf(pod string) string {
	return filepath.Join(s.get(s.volumeOf(pod)).Get("spec.local.path").String(), pod)
}

// containersOf returns the ids of the current or last containers of pods. Each start has a new id.
func (s *statefulSet) containersOf(pods ...string) []string {
	all := s.get("pods")
	return lists.Map(pods, func(pod string) string {
		id := all.Get(fmt.Sprintf("items.#(metadata.name==%q).status.containerStatuses.0.containerID", pod))
		return strings.TrimPrefix(id.String(), "containerd://")
	})
}

// crash freezes the servers of pods, calls meanwhile, and kills them. So they cannot hand over their
// work, and the kubelet cannot restart them before meanwhile has returned.
func (s *statefulSet) crash(pods []string, meanwhile func()) {
	const signal = `for id in $(echo "$CONTAINERS"); do ctr -n k8s.io tasks kill --signal "$SIGNAL" "$id"; done`
	containers := "CONTAINERS=" + strings.Join(s.containersOf(pods...), " ")
	s.must(signal, containers, "SIGNAL=STOP")
	meanwhile()
	s.must(signal, containers, "SIGNAL=KILL")
}

// scale sets the number of pods, and does not wait.
func (s *statefulSet) scale(replicas int) {
	s.must(fmt.Sprint("kubectl scale statefulset restate --replicas ", replicas))
}

// awaitPods waits until exactly count pods exist, apart from those of metadataRelease.
func (s *statefulSet) awaitPods(count int) {
	s.op.Eventually(fmt.Sprintf("see %d pods", count), func() error {
		if pods := s.get("pods -l app!=" + metadataRelease).Get("items.#.metadata.name"); len(pods.Array()) != count {
			return fmt.Errorf("the pods are %s", pods)
		}
		return nil
	})
}

// withoutRestartOf runs procedure. It is a product fault if that restarts one of pods, or leaves a
// rollout that will.
func (s *statefulSet) withoutRestartOf(pods []string, procedure func()) {
	before := s.containersOf(pods...)
	procedure()
	if s.get("statefulset/restate").Get("spec.updateStrategy.type").String() == "RollingUpdate" {
		s.must("kubectl rollout status statefulset/restate")
	}
	if after := s.containersOf(pods...); !slices.Equal(before, after) {
		productFault("one of %v was restarted: the containers were %.8q, and are %.8q", pods, before, after)
	}
}

// withReadyPods runs procedure. It is a product fault if fewer than want pods are ready at any time
// meanwhile. A pod that is being deleted does not count, because a Service no longer uses it.
func (s *statefulSet) withReadyPods(want int, procedure func()) {
	s.must("kubectl wait pods --all --for condition=Ready --timeout 2m")
	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()
	var events bytes.Buffer
	watch := s.command(ctx, "kubectl get pods --watch -o json")
	watch.Stdout = &events
	if err := watch.Start(); err != nil {
		s.t.Fatal(err)
	}
	procedure()
	cancel()
	if err := watch.Wait(); watch.ProcessState.Exited() {
		s.t.Fatalf("the watch of the pods ended early: %v", err)
	}

	unready, fewest := make(map[string]bool), s.replicas
	gjson.ForEachLine(events.String(), func(pod gjson.Result) bool {
		name := pod.Get("metadata.name").String()
		isReady := pod.Get(`status.conditions.#(type=="Ready").status`).String() == "True"
		if isReady && !pod.Get("metadata.deletionTimestamp").Exists() {
			delete(unready, name)
		} else {
			unready[name] = true
		}
		fewest = min(fewest, s.replicas-len(unready))
		return true
	})
	if fewest == s.replicas {
		s.t.Fatal("the watch of the pods saw no restart")
	}
	if fewest < want {
		productFault("only %d pods were ready at one time, want %d", fewest, want)
	}
}

// verifyRebuild deletes all partition stores. The logs and the snapshots must restore every write.
func (s *statefulSet) verifyRebuild() {
	replicas := int(s.get("statefulset/restate").Get("spec.replicas").Int())
	s.scale(0)
	s.awaitPods(0)
	for _, pod := range firstPods(replicas) {
		s.must(`rm -r "$DATA/db"`, "DATA="+s.dataDirOf(pod))
	}
	s.scale(replicas)
	s.op.Eventually("read after a rebuild", s.op.ledger.verify)
	s.op.logf("all %d writes are present after a rebuild", s.op.ledger.count())
}
