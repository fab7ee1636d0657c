package commands_test

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testpath"
)

// forwardedRestatectl is a shell script that imitates restatectl behind a forwarded port: only
// http://forwarded:5122/ responds, and it reaches the metadata store only with --single-address. It
// serves the capture in the directory $CAPTURE. From its second read on, bifrost_config has the
// version 999. Every query for settings is partial, and returns how many there have been.
const forwardedRestatectl = `#!/bin/sh
if [ "$1" = --connect-timeout ]; then shift 4; fi
single=''
if [ "$1" = --single-address ]; then
	RESTATECTL_ADDRESS=$2 single=yes
	shift 2
fi
if [ "$1" = --version ]; then echo 'restatectl 1.8.1'; exit; fi
if [ "$RESTATECTL_ADDRESS" != http://forwarded:5122/ ] || { [ "$1" != sql ] && [ -z "$single" ]; }; then
	echo 'Error: transport error: dns error' >&2
	exit 1
fi
case "$*" in
*"SELECT plain_node_id, address FROM nodes") echo '[{"plain_node_id":"N1","address":"http://restate-0.internal:5122/"}]' ;;
"metadata get --key bifrost_config")
	if mkdir first-read 2>/dev/null; then cat "$CAPTURE/metadata/$4.json"; else printf '{\n  "version": 999,\n  "logs": []\n}\n'; fi ;;
"metadata get --key "*) cat "$CAPTURE/metadata/$4.json" 2>/dev/null || { echo "Error: key $4 does not exist" >&2; exit 1; } ;;
*"AS value FROM config")
	echo >>queries && grep -c '' queries
	echo 'WARNING (partial results): N1: Internal error: No such scanner.' >&2 ;;
*) echo '[]' ;;
esac`

// captureThroughForwardedPort runs the capture script against the script restatectl, which serves
// the capture in the directory original. It returns the directory of the new capture.
func captureThroughForwardedPort(t *testing.T, restatectl, original string, flags ...string) string {
	t.Helper()
	shell := testpath.RequireTool(t, "sh")
	dir := t.TempDir()
	writeProgram(t, filepath.Join(dir, "restatectl"), restatectl)
	writeProgram(t, filepath.Join(dir, "sleep"), "#!/bin/sh\n")
	_, script, _ := runCLI(t, nil, append([]string{"capture"}, flags...)...)
	command := exec.Command(shell, "-s")
	command.Env = append(os.Environ(), "RESTATECTL_ADDRESS=http://forwarded:5122/", "CAPTURE="+original, "PATH="+dir+":"+os.Getenv("PATH"))
	command.Dir, command.Stdin = dir, strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	return untarCapture(t, archive)
}

// untarCapture extracts the output of the capture script with the system's tar, and returns the
// directory of the capture.
func untarCapture(t *testing.T, archive []byte) string {
	t.Helper()
	dir := t.TempDir()
	unpack := exec.Command("tar", "-xf", "-", "-C", dir)
	unpack.Stdin = bytes.NewReader(archive)
	if output, err := unpack.CombinedOutput(); err != nil {
		t.Fatalf("tar cannot extract the capture: %v\n%s", err, output)
	}
	return filepath.Join(dir, "capture")
}

func TestCaptureScript_ReadsStoreThroughForwardedPort(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	t.Parallel()
	original, err := filepath.Abs(testpath.Captures("exports/unknown-node-1.7.12/b-tail-segment"))
	if err != nil {
		t.Fatal(err)
	}
	capture := captureThroughForwardedPort(t, forwardedRestatectl, original)
	manifest := gjson.Parse(readFile(t, capture, "capture.json"))
	nodes := gjson.Parse(readFile(t, original, "metadata", "nodes_config.json"))
	t.Run("falls back to --single-address", func(t *testing.T) {
		for _, name := range []string{"nodes_config.json", "bifrost_config.json", "partition_table.json", "pp_epoch_0.json"} {
			want, got := readFile(t, original, "metadata", name), readFile(t, capture, "metadata", name)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("captured %s mismatch (-want +got):\n%s", name, diff)
			}
		}
	})
	t.Run("repeats a partial query once", func(t *testing.T) {
		if got, want := readFile(t, capture, "restatectl", "sql-config.json"), "2\n"; got != want {
			t.Errorf("the capture has the result of query %q, want %q", got, want)
		}
	})
	t.Run("reads the versions again", func(t *testing.T) {
		nodesVersion := nodes.Get("version").Int()
		if nodesVersion == 0 {
			t.Fatal("the original nodes_config has no version")
		}
		for key, want := range map[string]int64{"bifrost_config": 999, "nodes_config": nodesVersion} {
			if got := manifest.Get("final_versions." + key).Int(); got != want {
				t.Errorf("the final version of %s is %d, want %d", key, got, want)
			}
		}
	})
	t.Run("records the cluster name", func(t *testing.T) {
		if got, want := manifest.Get("cluster_name").Str, nodes.Get("cluster_name").Str; got != want {
			t.Errorf("the manifest has the cluster name %q, want %q", got, want)
		}
	})
	t.Run("records the files that it did not write", func(t *testing.T) {
		if !manifest.Get(`asked.#(file=="restatectl/status.txt")`).Exists() {
			t.Errorf("the manifest lacks the request for restatectl/status.txt:\n%s", manifest)
		}
	})
}

// twoClustersRestatectl imitates restatectl 1.7.12 on a machine where the forwarded port leads to
// the cluster 1111, and the address that its node advertises to the cluster 2222. Every output has
// the number of its cluster. FAULT stands for a pattern of the requests that fail.
const twoClustersRestatectl = `#!/bin/sh
if [ "$1" = --connect-timeout ]; then shift 4; fi
cluster=2222
case "$RESTATECTL_ADDRESS $1 $2" in *forwarded*' sql '* | *--single-address*forwarded*) cluster=1111 ;; esac
case $1 in --*address) shift 2 ;; esac
case "$cluster $*" in
FAULT) exit 1 ;;
*--version) echo 'restatectl 1.7.12' ;;
*"address FROM nodes") echo '[{"plain_node_id":"N1","address":"http://advertised.invalid/"}]' ;;
*"nodes list") echo " N1  1  node-$cluster" ;;
*"metadata get"*) printf '{\n  "cluster_fingerprint": %s,\n  "address": "http://advertised.invalid/"\n}\n' $cluster ;;
*) echo "[{\"state\":\"alive\",\"cluster\":$cluster}]" ;;
esac`

func TestCaptureScript_LeavesOutOtherClusterAtAdvertisedAddress(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	t.Parallel()
	for name, test := range map[string]struct{ fault, wantFile string }{
		"only fingerprints":  {`*"nodes list"`, "metadata/bifrost_config.json"},
		"no metadata quorum": {`"1111 metadata"*`, "restatectl/sql-logs.json"},
		"no admin role":      {`"1111 sql"*`, "metadata/bifrost_config.json"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			capture := captureThroughForwardedPort(t, strings.Replace(twoClustersRestatectl, "FAULT", test.fault, 1), "")
			if got := readFile(t, capture, test.wantFile); !strings.Contains(got, "1111") {
				t.Errorf("%s is %q, want the output of the cluster 1111", test.wantFile, got)
			}
			recorded := gjson.Get(readFile(t, capture, "capture.json"), "other_clusters.#.address").Raw
			if want := `["http://advertised.invalid/"]`; recorded != want {
				t.Errorf("the capture records other clusters at %s, want %s", recorded, want)
			}
			files, _ := filepath.Glob(filepath.Join(capture, "*", "*"))
			for _, file := range files {
				if content, _ := os.ReadFile(file); bytes.Contains(content, []byte("2222")) {
					t.Errorf("%s comes from the other cluster", filepath.Base(file))
				}
			}
		})
	}
}

// hostsRestatectl imitates restatectl for several clusters of one name. HOSTS stands for the branches
// of a case statement, which give a host its cluster's fingerprint and the hosts of that cluster's
// nodes. A host without a fingerprint has no metadata quorum, and any other host is down.
const hostsRestatectl = `#!/bin/sh
if [ "$1" = --connect-timeout ]; then shift 4; fi
case $1 in --*address) RESTATECTL_ADDRESS=$2 && shift 2 ;; esac
if [ "$1" = --version ]; then exit; fi
host=${RESTATECTL_ADDRESS#http://} id=0 fingerprint=''
case ${host%/} in HOSTS ;; *) exit 1 ;; esac
case "$*" in
*"address FROM nodes") for node in $nodes; do printf '{"plain_node_id":"N%d","address":"http://%s/"}' $((id += 1)) $node; done ;;
"nodes list") for node in $nodes; do echo " N$((id += 1)) 1 n$id http://$node/"; done ;;
"metadata get"*) [ -n "$fingerprint" ] && printf '{\n  "cluster_fingerprint": %s\n}\n' $fingerprint ;;
*) echo '[{"state":"alive"}]' ;;
esac`

func TestCaptureScript_TellsClustersAtGivenAddressesApart(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	t.Parallel()
	const own = "a | b) fingerprint=1 nodes='a b c d'"
	for _, test := range []struct {
		name, otherHosts, given string
		// want has the hosts of each cluster. If it is empty, the cluster with the fingerprint 1 is captured.
		want string
	}{
		{"one node is down", "d) exit 1", "d,a,b", ""},
		{"one node cannot reach the store", "c) nodes='a b c d'", "c,a", ""},
		{"second cluster", "x) fingerprint=2 nodes=x", "a,x,b", "a,b x"},
		{"second cluster without a quorum", "x) nodes='x y'", "a,x", "a x"},
		{"foreign node at a registered address", "c) fingerprint=2 nodes='c x'", "c,a", ""},
		{"that address under another name", "c | alias) fingerprint=2 nodes=c", "alias,a", ""},
		{"another node of that foreign cluster", "c | x) fingerprint=2 nodes='c x'", "a,x", "a x"},
		{"foreign nodes at two registered addresses", "c | d) fingerprint=2 nodes='c d'", "a,c,d", "a c,d"},
		{"each has registered the other", "c) fingerprint=2 nodes='a c'", "a,c", "a c"},
		{"third cluster", "c) fingerprint=2 nodes=c ;; x) fingerprint=3 nodes=x", "a,c,x", "a c x"},
		{"balancer", `x) fingerprint=1 nodes=a; [ "$1" = metadata ] && { mkdir once || mkdir twice; } && fingerprint=2`, "x", "x x"},
		{"balancer that switches only for the request after the six samples", `x) fingerprint=1 nodes=a
			while [ "$1" = sql ] && [ ! -d 6 ]; do sleep 1; done
			[ "$1" = metadata ] && for n in 1 2 3 4 5 6 7 8; do mkdir $n && break; done
			[ "$n" = 7 ] && fingerprint=2`, "x", "x x"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			restatectl := strings.Replace(hostsRestatectl, "HOSTS", own+" ;; "+test.otherHosts, 1)
			capture := captureThroughForwardedPort(t, restatectl, "", "--no-ingress-reads",
				"--address", "http://"+strings.ReplaceAll(test.given, ",", ",http://"))
			manifest, err := os.ReadFile(filepath.Join(capture, "capture.json"))
			if err != nil {
				t.Fatal(err)
			}
			var clusters []string
			for _, addresses := range gjson.GetBytes(manifest, "several_clusters.#.address").Array() {
				clusters = append(clusters, strings.ReplaceAll(addresses.Str, "http://", ""))
			}
			if got := strings.Join(clusters, " "); got != test.want {
				t.Fatalf("the capture of %s records the clusters %q, want %q", test.given, got, test.want)
			}
			if test.want != "" {
				if files, _ := filepath.Glob(filepath.Join(capture, "*")); len(files) > 1 {
					t.Errorf("the capture has the files %q, want only capture.json", files)
				}
				return
			}
			nodes, _ := os.ReadFile(filepath.Join(capture, "metadata", "nodes_config.json"))
			if got := gjson.GetBytes(nodes, "cluster_fingerprint").Int(); got != 1 {
				t.Errorf("the capture of %s has the fingerprint %d, want 1", test.given, got)
			}
		})
	}
}

// flakyRestatectl imitates a node with a dead etcd member. Two of three reads of each key
// fail, and so do all reads of schema_registry.
const flakyRestatectl = `#!/bin/sh
case "$*" in
*--version) echo 'restatectl 1.8.1' ;;
*"SELECT plain_node_id, address FROM nodes") echo '[{"plain_node_id":"N1","address":"http://n1:5122/"}]' ;;
*"metadata get --key "*)
	for key; do :; done
	echo >>"$key.calls"
	if [ "$key" = schema_registry ] || [ $(($(wc -l <"$key.calls") % 3)) != 0 ]; then
		echo 'Error: [terminal] grpc request error: ConnectError("tcp connect error", 10.0.0.7:2379, Os { code: 111 })' >&2
		exit 1
	fi
	cat "$CAPTURE/metadata/$key.json" ;;
*) echo '[]' ;;
esac`

func TestCaptureScript_RepeatsReadsThatFailInEtcdClient(t *testing.T) {
	if testing.Short() {
		t.Skip("runs the capture script in a shell")
	}
	t.Parallel()
	shell := testpath.RequireTool(t, "sh")
	dir := t.TempDir()
	for name, script := range map[string]string{"restatectl": flakyRestatectl, "sleep": "#!/bin/sh\n"} {
		writeProgram(t, filepath.Join(dir, name), script)
	}
	original, _ := filepath.Abs(testpath.Captures("exports/unknown-node-1.7.12/b-tail-segment"))
	_, script, _ := runCLI(t, nil, "capture", "--no-ingress-reads")
	command := exec.Command(shell, "-s")
	command.Env = append(os.Environ(), "CAPTURE="+original, "PATH="+dir+":"+os.Getenv("PATH"))
	command.Dir, command.Stdin = dir, strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(dir, "capture.tar")
	addFile(t, name, archive)
	expectRun(t, []string{"export", "-o", t.TempDir(), name}, 3, "nodes_config.json: v", "bifrost_config.json: v",
		"pp_epoch_1.json: v", `schema_registry \(capture.json\): restatectl failed`)
	if _, report, _ := runCLI(t, nil, "check", "--all", name); !strings.Contains(report, "10.0.0.7:2379") {
		t.Errorf("the report of check lacks the dead etcd member 10.0.0.7:2379:\n%s", report)
	}
	if bytes.Contains(archive, []byte(`"nodes_config": null`)) {
		t.Error("the read of the final version was not repeated")
	}
}
