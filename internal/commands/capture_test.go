package commands_test

import (
	"bytes"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// fakeRestatectl is a shell script that imitates restatectl 1.8, serving the capture in the
// directory $CAPTURE. It fails for a missing metadata key and for SQL queries to a dead node. N1
// considers only itself alive. Some node addresses contain shell injection attempts.
const fakeRestatectl = `#!/bin/sh
if [ "$1" = --connect-timeout ]; then shift 4; fi
if [ "$1" = --single-address ]; then
	if [ "$3" != --version ] && [ -n "$RESTATECTL_ADDRESS" ]; then exit 2; fi
	RESTATECTL_ADDRESS=$2
	shift 2
fi
echo "$RESTATECTL_ADDRESS $*" | head -n 1 >>calls
case "$RESTATECTL_ADDRESS $1" in http://dead*' sql' | *,*' sql') exit 1 ;; esac
# The second, final read of the schema registry fails.
if [ "$4" = schema_registry ] && [ $(($(grep -c schema_registry calls) % 2)) = 0 ]; then exit 1; fi
case "$*" in
*"SELECT plain_node_id, address FROM nodes") cat <<'END' ;;
[{"plain_node_id":"N1","address":"http://alone:5122/"},{"plain_node_id":"N2","address":"http://alive:5122/"},{"plain_node_id":"N3","address":"http://x/;touch run"},{"plain_node_id":"N4","address":"--run"},{"plain_node_id":"N5","address":"http://$(touch run)/"},{"plain_node_id":"N6","address":"http://dead:5122/"}]
END
*"'N1' AS seen_by"*) echo '[{"seen_by":"N1","plain_node_id":"N1","state":"alive"},{"seen_by":"N1","plain_node_id":"N2","state":"dead"}]' ;;
*"'N2' AS seen_by"*) echo '[{"seen_by":"N2","plain_node_id":"N1","state":"alive"},{"seen_by":"N2","plain_node_id":"N2","state":"alive"}]' ;;
"metadata get --key "*) cat "$CAPTURE/metadata/$4.json" 2>/dev/null || { echo "Error: key $4 does not exist" >&2; exit 1; } ;;
*" AS value FROM config") printf %s "$3" >settings.sql; echo '[]' ;;
*" AS sampled_by, "*) echo '[]' ;;
"sql --json SELECT * FROM "*) cat "$CAPTURE/restatectl/sql-${3##* }.json" ;;
status) echo "three \"nodes\" with a \\ and an $(printf '\033')[1mescape" >&2; exit 3 ;;
--version) echo 'restatectl 1.8.1' ;;
esac`

// fakeAWS is a shell script that imitates the aws command, serving one bucket from the directory
// $BUCKET.
const fakeAWS = `#!/bin/sh
case "$*" in
"s3 ls --recursive s3://bucket/c/") find "$BUCKET" -type f ;;
"s3 cp --recursive --only-show-errors --exclude * --include "*" s3://bucket/c/ bucket") cp -R "$BUCKET" . ;;
*) exit 1 ;;
esac`

// configWithSecrets is a server configuration with secrets in many syntactic positions.
// redactedConfig is what the capture script must make of it.
const (
	configWithSecrets = `# the password of Peter is hidden
cluster-name = "x" # it's "hidden"
roles = [ # hidden
  "worker", # hidden
  "admin",
]
shutdown-timeout = '5m'
pin = 4711
advertised-address = "http://peter:hidden@hidden@n1:5122/?key=hidden"
http-proxy = 'peter:hidden@proxy'
network-error-retry-policy = { type = "none", "a b".c = '''
[hidden]
''hidden=''' }
[worker.snapshots] # hidden
destination = "s3://bucket/prefix"
aws-secret-access-key = """
node-name = "hidden" \"""
hidden= \
hidden""""
[worker.invoker.additional-request-headers]
type = "hidden"
[[ingress.kafka-clusters]]
brokers = ["]",
  ["hidden"]]
ssl."key.pem" = """
hidden=
"""
`
	redactedConfig = `cluster-name = "x"
roles = ["worker", "admin", ]
shutdown-timeout = '5m'
pin = "<REDACTED>"
advertised-address = "http://n1:5122/"
http-proxy = "<REDACTED>"
network-error-retry-policy = {type = "none", "a b".c = "<REDACTED>"}
[worker.snapshots]
destination = "s3://bucket/prefix"
aws-secret-access-key = "<REDACTED>"
[worker.invoker.additional-request-headers]
type = "<REDACTED>"
[[ingress.kafka-clusters]]
brokers = ["<REDACTED>", ["<REDACTED>"]]
ssl."key.pem" = "<REDACTED>"
`
)

// bucketSnapshot is the folder of the only snapshot in the bucket of setUpCaptureHost.
const bucketSnapshot = "7/lsn_00000000000000000921-snap_134PD57Pr1wIREDZAvU3LpL"

// writeProgram writes an executable script. No process starts meanwhile: a child of a parallel test
// would inherit the open file, and running the script would fail with "text file busy".
func writeProgram(t *testing.T, name, script string) {
	t.Helper()
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	if err := os.WriteFile(name, []byte(script), 0o700); err != nil { //nolint:gosec // it must be executable
		t.Fatal(err)
	}
}

// setUpCaptureHost returns a directory with fake programs, a server configuration, a private key
// and a bucket. Every secret in it contains the word "hidden". In the bucket, the folders 8 and 9
// are traps with links and a named pipe.
func setUpCaptureHost(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, script := range map[string]string{"restatectl": fakeRestatectl, "aws": fakeAWS, "sleep": "#!/bin/sh\n"} {
		writeProgram(t, filepath.Join(dir, name), script)
	}
	addFile(t, filepath.Join(dir, "restate.toml"), []byte(configWithSecrets))
	addFile(t, filepath.Join(dir, "key.pem"), []byte("MIIB\nhidden=\n"))
	for name, text := range map[string]string{
		"../latest.json": "{\n}\n",
		"metadata.json":  "{\n\"start_key\": \"who\",\n\"size\": 1\n}\n",
		"000020.sst":     "x",
	} {
		addFile(t, filepath.Join(dir, "bucket", bucketSnapshot, name), []byte(text))
	}
	for _, trap := range []string{
		"mkdir 9; mkfifo 9/latest.json",
		"mkdir ../elsewhere; echo hidden >../elsewhere/latest.json; ln -s ../elsewhere 8",
		"mkdir -p '8\n../elsewhere'; : >'8\n../elsewhere/latest.json'",
	} {
		command := exec.Command("sh", "-c", trap)
		command.Dir = filepath.Join(dir, "bucket")
		if output, err := command.CombinedOutput(); err != nil {
			t.Fatalf("sh -c %q failed: %v\n%s", trap, err, output)
		}
	}
	return dir
}

// Under every installed shell, the capture script must collect everything that fakeRestatectl
// serves, and no secrets.
func TestCaptureScript_RunsInEveryShell(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	t.Parallel()
	original, err := filepath.Abs(testpath.Captures("exports/unknown-node-1.7.12/b-tail-segment"))
	if err != nil {
		t.Fatal(err)
	}
	host := setUpCaptureHost(t)
	_, script, _ := runCLI(t, nil, "capture", "--address", "http://dead:5122/,http://alive:5122/",
		"--server-config", "restate.toml", "--server-log", "it's nowhere", "--server-config", "key.pem",
		"--snapshots", "s3://bucket/c", "--snapshots", "bucket", "--no-ingress-reads")
	for _, shell := range []string{"dash", "bash", "busybox"} {
		t.Run(shell, func(t *testing.T) {
			testpath.RequireTool(t, shell)
			command, path := exec.Command(shell, "-s"), os.Getenv("PATH")
			if shell == "busybox" { // use only busybox applets, as in a minimal container
				path = t.TempDir()
				if output, err := exec.Command(shell, "--install", "-s", path).CombinedOutput(); err != nil {
					t.Skipf("busybox cannot be installed: %v: %s", err, output)
				}
				_ = os.Remove(filepath.Join(path, "timeout")) // some systems lack timeout(1)
				command = exec.Command(shell, "sh", "-s")
			}
			command.Env = append(os.Environ(), "CAPTURE="+original, "BUCKET="+filepath.Join(host, "bucket"),
				"RESTATE_LOG_FORMAT=hidden", "PATH="+host+":"+path)
			command.Dir, command.Stdin = host, strings.NewReader(script)
			archive, err := command.Output()
			if err != nil {
				t.Fatal(err)
			}
			run := captureRun{host: host, original: original, archive: archive, capture: untarCapture(t, archive)}
			t.Run("omits secrets", run.omitsSecrets)
			t.Run("queries only known settings", run.queriesOnlyKnownSettings)
			t.Run("writes the manifest", run.writesManifest)
			t.Run("samples all replicas", run.samplesAllReplicas)
			t.Run("copies the snapshot metadata", run.copiesSnapshotMetadata)
			t.Run("copies the responses", run.copiesResponses)
			t.Run("uses only valid addresses", run.usesOnlyValidAddresses)
			t.Run("can be piped to check", run.canBePipedToCheck)
		})
	}
}

// A captureRun is the result of one run of the capture script. Its methods are subtests.
type captureRun struct {
	host     string // the working directory, from setUpCaptureHost
	original string // the directory that fakeRestatectl served
	archive  []byte // the output of the script
	capture  string // the directory with the extracted archive
}

func (r captureRun) omitsSecrets(t *testing.T) {
	if at := bytes.Index(r.archive, []byte("hidden")); at >= 0 {
		t.Errorf("the archive contains %q, want no secret", r.archive[max(at-80, 0):at+20])
	}
	if diff := cmp.Diff(redactedConfig, readFile(t, r.capture, "config/restate.toml")); diff != "" {
		t.Errorf("captured restate.toml mismatch (-want +got):\n%s", diff)
	}
	if got, want := readFile(t, r.capture, "config/restate.toml.variables"), "RESTATE_LOG_FORMAT\n"; got != want {
		t.Errorf("the variables were captured as %q, want %q", got, want)
	}
}

func (r captureRun) queriesOnlyKnownSettings(t *testing.T) {
	query := readFile(t, r.host, "settings.sql")
	for _, want := range []string{"|cluster-name|", "ELSE '<REDACTED>' END"} {
		if !strings.Contains(query, want) {
			t.Errorf("the query for settings lacks %q:\n%s", want, query)
		}
	}
	if strings.Contains(query, "proxy") {
		t.Errorf("the query for settings selects a proxy, which may have a password:\n%s", query)
	}
}

func (r captureRun) writesManifest(t *testing.T) {
	manifest := readFile(t, r.capture, "capture.json")
	if !json.Valid([]byte(manifest)) {
		t.Errorf("the manifest is not valid JSON:\n%s", manifest)
	}
	for _, want := range []string{
		`"restatectl_version": "restatectl 1.8.1"`,
		`"node": "N2"`,
		`"final_versions": {"bifrost_config": `,
		`, "nodes_config": `,
		`"schema_registry": null}`,
		`"exit": 1, "error": "invalid TOML in line 1", "file": "config/key.pem"}`,
		`SELECT 'N2' AS sampled_by, 2 AS sample, `,
		`SELECT 'N6' AS seen_by, plain_node_id, gen_node_id, state FROM nodes", "at": `,
		`http://alone:5122/ metadata get --key nodes_config", "at": `,
		`"exit": 3, "error": "three \"nodes\" with a \\ and an [1mescape", "file": "restatectl/status.txt"}`,
		`"command": "tail -c 2000000 ./it's nowhere"`,
	} {
		if !strings.Contains(manifest, want) {
			t.Errorf("the manifest lacks %s:\n%s", want, manifest)
		}
	}
}

// The loader must recognize the script's query in the manifest. Otherwise a capture that has lost its
// samples gets the more lenient limits for a script that samples only the leaders.
func (r captureRun) samplesAllReplicas(t *testing.T) {
	capture, err := load.ReadFS("capture", os.DirFS(r.capture), "capture.json", "metadata/nodes_config.json")
	if err != nil {
		t.Fatal(err)
	}
	if pace, _ := capture.PaceOf(0, 1, func(cluster.NodeID) bool { return true }); pace != evidence.PaceSampleLost {
		t.Errorf("without the samples, PaceOf(N1) has the pace %d, want %d", pace, evidence.PaceSampleLost)
	}
}

func (r captureRun) copiesSnapshotMetadata(t *testing.T) {
	for _, place := range []string{"s3___bucket_c", "bucket"} {
		folder := filepath.Join(r.capture, "snapshots", place)
		if got, want := readFile(t, folder+".txt"), "/"+bucketSnapshot+"/000020.sst\n"; !strings.Contains(got, want) {
			t.Errorf("the listing of %s is %q, want it to contain %q", place, got, want)
		}
		if files, _ := filepath.Glob(folder + "/7/*/*"); len(files) != 1 {
			t.Errorf("the snapshot in %s has the files %q, want only metadata.json", place, files)
		}
		if got, want := readFile(t, folder, bucketSnapshot, "metadata.json"), "{\n\"size\": 1\n}\n"; got != want {
			t.Errorf("metadata.json in %s is %q, want %q", place, got, want)
		}
		if got, want := readFile(t, folder, "7/latest.json"), "{\n}\n"; got != want {
			t.Errorf("latest.json in %s is %q, want %q", place, got, want)
		}
	}
	if traps, _ := filepath.Glob(r.capture + "/snapshots/bucket/[89]*"); len(traps) > 0 {
		t.Errorf("the capture has %q, want nothing from a link or a pipe", traps)
	}
}

func (r captureRun) copiesResponses(t *testing.T) {
	for _, folder := range []string{"metadata", "restatectl"} {
		served, err := filepath.Glob(filepath.Join(r.original, folder, "*"))
		if err != nil {
			t.Fatal(err)
		}
		if len(served) == 0 {
			t.Fatalf("the fake restatectl has no files to serve in %s", folder)
		}
		for _, file := range served {
			name := filepath.Base(file)
			if diff := cmp.Diff(readFile(t, file), readFile(t, r.capture, folder, name)); diff != "" {
				t.Errorf("captured %s mismatch (-want +got):\n%s", name, diff)
			}
		}
	}
}

// Each hostile address of fakeRestatectl contains the word "run".
func (r captureRun) usesOnlyValidAddresses(t *testing.T) {
	calls := readFile(t, r.host, "calls")
	if want := "http://alive:5122/ sql --json SELECT * FROM nodes\n"; !strings.Contains(calls, want) {
		t.Errorf("the calls of restatectl lack %q:\n%s", want, calls)
	}
	if strings.Contains(calls, "run") {
		t.Errorf("restatectl was called with a hostile address:\n%s", calls)
	}
	if _, err := os.Stat(filepath.Join(r.host, "run")); err == nil {
		t.Error("a node address was executed")
	}
}

func (r captureRun) canBePipedToCheck(t *testing.T) {
	_, piped, _ := runCLI(t, bytes.NewReader(r.archive), "check", "-")
	_, extracted, _ := runCLI(t, nil, "check", r.capture)
	extracted = strings.ReplaceAll(extracted, filepath.ToSlash(r.capture)+"/", "") // in positions
	piped, extracted = durationPattern.ReplaceAllString(piped, ""), durationPattern.ReplaceAllString(extracted, "")
	if diff := cmp.Diff(extracted, piped); diff != "" {
		t.Errorf("report of check mismatch (-extracted +piped):\n%s", diff)
	}
}

// Without restatectl, the capture script must print one error and write no archive, which could be
// mistaken for a capture.
func TestCaptureScript_FailsWithoutRestatectl(t *testing.T) {
	t.Parallel()
	shell := testpath.RequireTool(t, "sh")
	_, script, _ := runCLI(t, nil, "capture")
	var stderr, archive strings.Builder
	command := exec.Command(shell, "-s")
	command.Env = []string{"PATH=" + t.TempDir()}
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(script), &archive, &stderr
	if err := command.Run(); err == nil {
		t.Error("the script succeeded, want a failure")
	}
	if archive.Len() > 0 {
		t.Errorf("the script wrote an archive of %d bytes, want none", archive.Len())
	}
	if got, want := stderr.String(), "restatectl was not found. "; !strings.HasPrefix(got, want) {
		t.Errorf("the script prints the error %q, want the prefix %q", got, want)
	}
}

func TestCaptureScript_FailsIfTarFails(t *testing.T) {
	t.Parallel()
	testpath.RequireTool(t, "sh")
	_, script, _ := runCLI(t, nil, "capture")
	for status, wantsFailure := range map[string]bool{"0": false, "2": true} {
		t.Run("tar exits with "+status, func(t *testing.T) {
			command := exec.Command("sh", "-s")
			command.Stdin = strings.NewReader(strings.TrimSuffix(script, "main\n") + `
				restatectl() { :; }
				capture() { echo '"exit": 0' >"$work/requests"; }
				tar() { return ` + status + `; }
				main`)
			if output, err := command.CombinedOutput(); (err != nil) != wantsFailure {
				t.Errorf("the script ends with the error %v, want a failure: %t\n%s", err, wantsFailure, output)
			}
		})
	}
}

// When restatectl cannot connect because the server requires TLS, the capture script must fall back
// to the server's Unix socket.
func TestCaptureScript_FallsBackToUnixSocket(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	t.Parallel()
	shell := testpath.RequireTool(t, "sh")
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "n1"), 0o700); err != nil {
		t.Fatal(err)
	}
	socket, err := net.Listen("unix", filepath.Join(dir, "n1", "fabric.sock"))
	if err != nil {
		t.Skip(err)
	}
	defer socket.Close()
	const waiting = `#!/bin/sh
case "$RESTATECTL_ADDRESS $*" in
unix:*'nodes list --extra') printf ' NODE  META                  UPTIME\n n/a   AwaitingProvisioning  now\n' ;;
esac
echo 'Connecting to HTTPS without TLS enabled' >&2
exit 1`
	writeProgram(t, filepath.Join(dir, "restatectl"), waiting)
	_, script, _ := runCLI(t, nil, "capture", "--address", "https://n1:5122/")
	command := exec.Command(shell, "-s")
	command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "RESTATE_BASE_DIR="+dir)
	command.Stdin = strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	_, output, _ := runCLI(t, bytes.NewReader(archive), "check", "-")
	const want = "/n1/fabric.sock is running, but does not belong"
	if unwrapped := strings.Join(strings.Fields(output), " "); !strings.Contains(unwrapped, want) {
		t.Errorf("the report of check lacks %q:\n%s", want, output)
	}
}

// Only a request with --single-address makes a waiting server pass on the error of its metadata store
// (Restate 1.7.12 and 1.8.1).
func TestCaptureScript_RecordsStoreErrorOfWaitingServer(t *testing.T) {
	shell := testpath.RequireTool(t, "sh")
	dir := t.TempDir()
	const waiting = `#!/bin/sh
case "$RESTATECTL_ADDRESS $*" in
*--version) exit ;;
*'nodes list --extra') printf ' NODE  ADDRESS          META  UPTIME\n n/a   http://n1:5122/  -     now\n' ;;
' '*'--single-address http://n1:5122/ metadata get'*) echo 'Error: other error: [retryable] 403 Forbidden' >&2 && exit 1 ;;
esac
echo 'Error: Could not retrieve cluster metadata. Has the cluster been provisioned yet?' >&2
exit 1`
	writeProgram(t, filepath.Join(dir, "restatectl"), waiting)
	_, script, _ := runCLI(t, nil, "capture", "--address", "http://n1:5122/")
	command := exec.Command(shell, "-s")
	command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
	command.Stdin = strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	_, output, _ := runCLI(t, bytes.NewReader(archive), "check", "-")
	const want = `the error was: "403 Forbidden"`
	if unwrapped := strings.Join(strings.Fields(output), " "); !strings.Contains(unwrapped, want) {
		t.Errorf("the report of check lacks %q:\n%s", want, output)
	}
}

// Peers consider a node alive for about two seconds after it exits. Measured with Restate 1.8.1:
// during that time it looks like a node with a wrong address, so the capture script must wait and
// query again.
func TestCaptureScript_WaitsForFailureDetection(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	t.Parallel()
	shell := testpath.RequireTool(t, "sh")
	const survivor = `#!/bin/sh
case "$RESTATECTL_ADDRESS $*" in
*"SELECT plain_node_id, address FROM nodes") echo '[{"plain_node_id":"N1","address":"http://n1/"},{"plain_node_id":"N2","address":"http://n2/"}]' ;;
*"'N1' AS seen_by"*) printf '[{"seen_by":"N1","plain_node_id":"N1","state":"alive"},{"seen_by":"N1","plain_node_id":"N2","state":"%s"}]\n' "$(cat state)" ;;
http://n2/*) echo 'tcp connect error Connection refused (os error 111)' >&2 && exit 1 ;;
esac`
	_, script, _ := runCLI(t, nil, "capture")
	for state, waits := range map[string]int{"alive": 1, "dead": 0} {
		t.Run("N2 is considered "+state, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range map[string]string{
				"restatectl": survivor,
				"sleep":      "#!/bin/sh\necho dead >state && echo >>waited",
				"state":      state,
			} {
				writeProgram(t, filepath.Join(dir, name), text)
			}
			command := exec.Command(shell, "-s")
			command.Dir, command.Stdin = dir, strings.NewReader(script)
			command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"))
			archive, err := command.Output()
			if err != nil {
				t.Fatal(err)
			}
			// the script always pauses between its two progress samples
			if pauses := len(readFile(t, dir, "waited")); pauses != waits+1 {
				t.Errorf("the script paused %d times, want %d", pauses, waits+1)
			}
			if want := `"N2","state":"dead"`; !bytes.Contains(archive, []byte(want)) {
				t.Errorf("the capture lacks the last response, with %s", want)
			}
			if got := bytes.Count(archive, []byte("'N1' AS seen_by")); got != 1 {
				t.Errorf("the capture records %d queries for the view of N1, want only the last", got)
			}
		})
	}
}

// restatectl's default of 3 seconds is too short for a handshake on a busy machine, so no request
// may rely on it.
func TestCaptureScript_GivesEveryHandshakeTime(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	t.Parallel()
	shell := testpath.RequireTool(t, "sh")
	dir := t.TempDir()
	const logging = "#!/bin/sh\nset -f\necho $* >>\"$CALLS\"\n"
	writeProgram(t, filepath.Join(dir, "restatectl"), logging)
	_, script, _ := runCLI(t, nil, "capture", "--address", "https://n1:5122/")
	command := exec.Command(shell, "-s")
	command.Env = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "CALLS="+dir+"/calls", "RESTATECTL_TLS_CA=ca.pem")
	command.Stdin = strings.NewReader(script)
	if err := command.Run(); err != nil {
		t.Fatal(err)
	}
	calls, err := os.ReadFile(filepath.Join(dir, "calls"))
	if err != nil {
		t.Fatal(err)
	}
	for call := range strings.Lines(string(calls)) {
		if !strings.Contains(call, "--version") && strings.Count(call, "--connect-timeout 10000 ") != 1 {
			t.Errorf("want one connect timeout of 10 seconds in: restatectl %s", call)
		}
	}
}
