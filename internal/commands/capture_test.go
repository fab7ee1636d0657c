package commands_test

import (
	"bytes"
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/testing/testtool"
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

// Under every installed shell, the capture script must collect everything that fakeRestatectl
// serves, and no secrets.
func TestCaptureScript_RunsInEveryShell(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	original, err := filepath.Abs(testpath.Captures("exports/unknown-node-1.7.12/b-tail-segment"))
	if err != nil {
		t.Fatal(err)
	}
	tools := t.TempDir()
	if err := os.WriteFile(filepath.Join(tools, "restatectl"), []byte(fakeRestatectl), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(tools, "restate.toml"), []byte(configWithSecrets), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(tools, "aws"), []byte(fakeAWS), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(tools, "sleep"), []byte("#!/bin/sh\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	snapshot := filepath.Join(tools, "bucket", "7", "lsn_00000000000000000921-snap_134PD57Pr1wIREDZAvU3LpL")
	if err := os.MkdirAll(snapshot, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"../latest.json": "{\n}\n",
		"metadata.json":  "{\n\"start_key\": \"who\",\n\"size\": 1\n}\n",
		"000020.sst":     "x",
	} {
		if err := os.WriteFile(filepath.Join(snapshot, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"mkdir 9; mkfifo 9/latest.json",
		"mkdir ../elsewhere; echo hidden >../elsewhere/latest.json; ln -s ../elsewhere 8",
		"mkdir -p '8\n../elsewhere'; : >'8\n../elsewhere/latest.json'", "printf 'MIIB\nhidden=\n' >../key.pem"} {
		make := exec.Command("sh", "-c", command)
		make.Dir = filepath.Join(tools, "bucket")
		if output, err := make.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
	}
	_, script, _ := runCLI(t, nil, "capture", "--address", "http://dead:5122/,http://alive:5122/", "--server-config",
		"restate.toml", "--server-log", "it's nowhere",
		"--server-config", "key.pem", "--snapshots", "s3://bucket/c", "--snapshots", "bucket", "--no-ingress-reads")
	for _, shell := range []string{"dash", "bash", "busybox"} {
		t.Run(shell, func(t *testing.T) {
			testtool.Require(t, shell)
			command, path := exec.Command(shell, "-s"), os.Getenv("PATH")
			if shell == "busybox" { // use only busybox applets, as in a minimal container
				path = t.TempDir()
				if output, err := exec.Command(shell, "--install", "-s", path).CombinedOutput(); err != nil {
					t.Skipf("busybox cannot be installed: %v: %s", err, output)
				}
				_ = os.Remove(filepath.Join(path, "timeout")) // some systems lack timeout(1)
				command = exec.Command(shell, "sh", "-s")
			}
			command.Env = append(os.Environ(), "CAPTURE="+original, "BUCKET="+filepath.Join(tools, "bucket"),
				"RESTATE_LOG_FORMAT=hidden", "PATH="+tools+":"+path)
			command.Dir, command.Stdin = tools, strings.NewReader(script)
			archive, err := command.Output()
			if err != nil {
				t.Fatal(err)
			}
			if at := bytes.Index(archive, []byte("hidden")); at >= 0 {
				t.Errorf("a secret was captured: %q", archive[max(at-80, 0):at+20])
			}
			query, err := os.ReadFile(filepath.Join(tools, "settings.sql"))
			if !bytes.Contains(query, []byte("|cluster-name|")) || bytes.Contains(query, []byte("proxy")) ||
				!bytes.Contains(query, []byte("ELSE '<REDACTED>' END")) {
				t.Errorf("the nodes were asked for their settings with %s: %v", query, err)
			}
			dir := t.TempDir()
			unpack := exec.Command("tar", "-xf", "-", "-C", dir)
			unpack.Stdin = bytes.NewReader(archive)
			if output, err := unpack.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, output)
			}
			manifest, err := os.ReadFile(filepath.Join(dir, "capture", "capture.json"))
			if err != nil {
				t.Fatal(err)
			}
			if !json.Valid(manifest) {
				t.Errorf("the manifest is no JSON:\n%s", manifest)
			}
			for _, want := range []string{
				`"restatectl_version": "restatectl 1.8.1"`,
				`"node": "N2"`,
				`"final_versions": {"bifrost_config": `,
				`, "nodes_config": `,
				`"schema_registry": null}`,
				`"exit": 1, "error": "invalid TOML", "file": "config/key.pem"}`,
				`SELECT 'N2' AS sampled_by, 2 AS sample, `,
				`SELECT 'N6' AS seen_by, plain_node_id, gen_node_id, state FROM nodes", "at": `,
				`http://alone:5122/ metadata get --key nodes_config", "at": `,
				`"exit": 3, "error": "three \"nodes\" with a \\ and an [1mescape", "file": "restatectl/status.txt"}`,
				`"command": "tail -c 2000000 ./it's nowhere"`,
			} {
				if !strings.Contains(string(manifest), want) {
					t.Errorf("the manifest lacks %s:\n%s", want, manifest)
				}
			}
			if config, err := os.ReadFile(filepath.Join(dir, "capture", "config", "restate.toml")); err != nil ||
				string(config) != redactedConfig {
				t.Errorf("the configuration was captured as %q: %v", config, err)
			}
			if names, err := os.ReadFile(filepath.Join(dir, "capture", "config", "restate.toml.variables")); err != nil || string(names) != "RESTATE_LOG_FORMAT\n" {
				t.Errorf("the variables were captured as %q: %v", names, err)
			}
			for _, place := range []string{"s3___bucket_c", "bucket"} {
				folder := filepath.Join(dir, "capture", "snapshots", place)
				listing, err := os.ReadFile(folder + ".txt")
				if err != nil || !strings.Contains(string(listing), "/7/"+filepath.Base(snapshot)+"/000020.sst\n") {
					t.Errorf("%s was listed as %q: %v", place, listing, err)
				}
				found, _ := filepath.Glob(folder + "/7/*/*")
				if about, err := os.ReadFile(filepath.Join(folder, "7", filepath.Base(snapshot), "metadata.json")); len(found) != 1 || string(about) != "{\n\"size\": 1\n}\n" {
					t.Errorf("%s has %v and %q: %v", place, found, about, err)
				}
				if others, _ := filepath.Glob(folder + "/[89]*"); place == "bucket" && len(others) > 0 {
					t.Errorf("a link or a pipe was followed: %v", others)
				}
				if latest, err := os.ReadFile(folder + "/7/latest.json"); string(latest) != "{\n}\n" {
					t.Errorf("the pointer in %s is %q: %v", place, latest, err)
				}
			}
			for _, folder := range []string{"metadata", "restatectl"} {
				known, err := filepath.Glob(filepath.Join(original, folder, "*"))
				if err != nil || len(known) == 0 {
					t.Fatalf("the fake restatectl has no data: %v", err)
				}
				for _, file := range known {
					want, _ := os.ReadFile(file)
					if got, err := os.ReadFile(filepath.Join(dir, "capture", folder, filepath.Base(file))); err != nil || !bytes.Equal(got, want) {
						t.Errorf("%s was captured as %q: %v", filepath.Base(file), got, err)
					}
				}
			}
			calls, err := os.ReadFile(filepath.Join(tools, "calls"))
			if err != nil || strings.Contains(string(calls), "run") ||
				!strings.Contains(string(calls), "http://alive:5122/ sql --json SELECT * FROM nodes\n") {
				t.Errorf("restatectl was asked (%v)\n%s", err, calls)
			}
			if _, err := os.Stat(filepath.Join(tools, "run")); err == nil {
				t.Error("a node address was executed")
			}
			_, piped, _ := runCLI(t, bytes.NewReader(archive), "check", "-")
			_, unpacked, _ := runCLI(t, nil, "check", filepath.Join(dir, "capture"))
			if durationPattern.ReplaceAllString(piped, "") != durationPattern.ReplaceAllString(unpacked, "") {
				t.Errorf("the capture through a pipe gives\n%s\nunpacked\n%s", piped, unpacked)
			}
		})
	}
}

// Without restatectl, the capture script must print one error and write no archive, which could be
// mistaken for a capture.
func TestCaptureScript_FailsWithoutRestatectl(t *testing.T) {
	shell := testtool.Require(t, "sh")
	_, script, _ := runCLI(t, nil, "capture")
	var stderr, archive strings.Builder
	command := exec.Command(shell, "-s")
	command.Env, command.Stdin, command.Stdout, command.Stderr = []string{"PATH=" + t.TempDir()}, strings.NewReader(script), &archive, &stderr
	if err := command.Run(); err == nil || archive.Len() > 0 || !strings.HasPrefix(stderr.String(), "restatectl was not found. ") {
		t.Errorf("%v: %q, and an archive of %d bytes", err, stderr.String(), archive.Len())
	}
}

func TestCaptureScript_FailsIfTarFails(t *testing.T) {
	testtool.Require(t, "sh")
	_, script, _ := runCLI(t, nil, "capture")
	for status, wantsFailure := range map[string]bool{"0": false, "2": true} {
		command := exec.Command("sh", "-s")
		command.Stdin = strings.NewReader(strings.TrimSuffix(script, "main\n") + `
			restatectl() { :; }
			capture() { echo '"exit": 0' >"$work/requests"; }
			tar() { return ` + status + `; }
			main`)
		if output, err := command.CombinedOutput(); (err != nil) != wantsFailure {
			t.Errorf("tar exits with %s, and the script with %v: %s", status, err, output)
		}
	}
}

// When restatectl cannot connect because the server requires TLS, the capture script must fall back
// to the server's Unix socket.
func TestCaptureScript_FallsBackToUnixSocket(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	shell := testtool.Require(t, "sh")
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
	if err := os.WriteFile(filepath.Join(dir, "restatectl"), []byte(waiting), 0o700); err != nil {
		t.Fatal(err)
	}
	_, script, _ := runCLI(t, nil, "capture", "--address", "https://n1:5122/")
	command := exec.Command(shell, "-s")
	command.Env, command.Stdin = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "RESTATE_BASE_DIR="+dir), strings.NewReader(script)
	archive, err := command.Output()
	if err != nil {
		t.Fatal(err)
	}
	_, output, _ := runCLI(t, bytes.NewReader(archive), "check", "-")
	if unwrapped := strings.Join(strings.Fields(output), " "); !strings.Contains(unwrapped,
		"/n1/fabric.sock is running, but does not belong") {
		t.Error(output)
	}
}

// Peers consider a node alive for about two seconds after it exits. Measured with Restate 1.8.1:
// during that time it looks like a node with a wrong address, so the capture script must wait and
// query again.
func TestCaptureScript_WaitsForFailureDetection(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	shell := testtool.Require(t, "sh")
	const survivor = `#!/bin/sh
case "$RESTATECTL_ADDRESS $*" in
*"SELECT plain_node_id, address FROM nodes") echo '[{"plain_node_id":"N1","address":"http://n1/"},{"plain_node_id":"N2","address":"http://n2/"}]' ;;
*"'N1' AS seen_by"*) printf '[{"seen_by":"N1","plain_node_id":"N1","state":"alive"},{"seen_by":"N1","plain_node_id":"N2","state":"%s"}]\n' "$(cat state)" ;;
http://n2/*) echo 'tcp connect error Connection refused (os error 111)' >&2 && exit 1 ;;
esac`
	_, script, _ := runCLI(t, nil, "capture")
	for state, waits := range map[string]int{"alive": 1, "dead": 0} {
		dir := t.TempDir()
		for name, text := range map[string]string{
			"restatectl": survivor,
			"sleep":      "#!/bin/sh\necho dead >state && echo >>waited",
			"state":      state,
		} {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		command := exec.Command(shell, "-s")
		command.Dir = dir
		command.Env, command.Stdin = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH")), strings.NewReader(script)
		archive, err := command.Output()
		if err != nil {
			t.Fatal(err)
		}
		// the script always pauses between its two progress samples
		if pauses, _ := os.ReadFile(filepath.Join(dir, "waited")); len(pauses) != waits+1 {
			t.Errorf("N2 is considered %s, and the script paused %d times", state, len(pauses))
		}
		if !bytes.Contains(archive, []byte(`"N2","state":"dead"`)) || bytes.Count(archive, []byte("'N1' AS seen_by")) != 1 {
			t.Errorf("N2 was considered %s, and the capture contains more than the last responses", state)
		}
	}
}

// restatectl's default of 3 seconds is too short for a handshake on a busy machine, so no request
// may rely on it.
func TestCaptureScript_GivesEveryHandshakeTime(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	shell := testtool.Require(t, "sh")
	dir := t.TempDir()
	const logging = "#!/bin/sh\nset -f\necho $* >>\"$CALLS\"\n"
	if err := os.WriteFile(filepath.Join(dir, "restatectl"), []byte(logging), 0o700); err != nil {
		t.Fatal(err)
	}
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
