package commands_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

var (
	exampleCaptures = testpath.Captures("exports/")
	exampleCluster  = exampleCaptures + "removed-node-1.7.12/"
	exampleLogs     = testpath.Captures("server-logs/incidents/orders/logs.tar.gz")
)

// exampleInputs maps each input that the examples in the help name to the test data that stands in
// for it. A directory is packed if the input's name ends with ".tar".
var exampleInputs = map[string]string{
	"nodes_config.json":   exampleCluster + "4-tombstone/metadata/nodes_config.json",
	"bifrost_config.json": exampleCluster + "4-tombstone/metadata/bifrost_config.json",
	"capture.tar":         exampleCluster + "0-before",
	"before.tar":          exampleCluster + "0-before",
	"after.tar":           exampleCluster + "4-tombstone",
	"captures/prod.tar":   exampleCluster + "0-before",
	"pasted.txt":          testpath.Module("snapshots/evidence/pasted/testdata/lists.txt"),
	"snapshot.db.gz":      testpath.Module("snapshots/internal/etcd/testdata/capture/snapshot.db.gz"),
	"exports/history.tar": testpath.Module("snapshots/examples/history"),
	"logs/logs.tar.gz":    exampleLogs,
	"cluster.yaml":        testpath.Captures("restarts/cluster.yaml"),
}

// twoDocumentsRestatectl is a shell script that imitates restatectl. It serves the nodes
// configuration and the log metadata of the capture in the directory $CAPTURE. Other requests fail,
// which keeps a run of the capture script short.
const twoDocumentsRestatectl = `#!/bin/sh
if [ "$1" = --connect-timeout ]; then shift 4; fi
if [ "$1" = --single-address ] && [ -n "$RESTATECTL_ADDRESS" ]; then exit 2; fi
case $1 in --address | --single-address) shift 2 ;; esac
case "$*" in
--version) echo 'restatectl 1.8.1' ;;
"metadata get --key "*_config | "metadata get -k "*_config) exec cat "$CAPTURE/metadata/$4.json" ;;
*) exit 1 ;;
esac`

// fakeKubectl is a shell script that imitates kubectl. "logs" prints the server logs in the archive
// $LOGS, and "exec -i POD -- COMMAND" runs the command locally.
const fakeKubectl = `#!/bin/sh
if [ "$1" = logs ]; then exec tar -xzOf "$LOGS"; fi
shift 4
exec "$@"`

// Every help text must have examples, and they must work when run in order.
func TestHelp_ExamplesWork(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a shell many times")
	}
	testpath.RequireTool(t, "bash")
	files, err := filepath.Glob("help/*.txt")
	if err != nil {
		t.Fatal(err)
	}
	if len(files) == 0 {
		t.Fatal("no file matches help/*.txt")
	}
	env := exampleEnvironment(t)
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			examples := helpExamples(t, file)
			dir := writeExampleInputs(t, strings.Join(examples, "\n"))
			for _, example := range examples {
				var stderr strings.Builder
				command := exec.Command("bash", "-o", "pipefail", "-c", example) //nolint:gosec // the command comes from this repository
				command.Dir, command.Env, command.Stderr = dir, env, &stderr
				err := command.Run()
				switch command.ProcessState.ExitCode() {
				case 0, 1: // 1 reports findings
				case 3: // without a message, it reports missing evidence
					if stderr.Len() > 0 {
						t.Errorf("%s exits with 3 and an error message, want none:\n%s", example, &stderr)
					}
				default:
					t.Errorf("%s fails with %v, want the exit code 0, 1 or 3:\n%s", example, err, &stderr)
				}
			}
		})
	}
}

// helpExamples returns the commands in the "examples:" paragraph of a help file. It fails the test
// if there are none.
func helpExamples(t *testing.T, file string) (examples []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	_, paragraph, _ := strings.Cut(string(text), "\nexamples:\n")
	paragraph, _, _ = strings.Cut(paragraph, "\n\n")
	paragraph = strings.ReplaceAll(paragraph, "\\\n", "")
	for line := range strings.Lines(paragraph) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "#") {
			examples = append(examples, line)
		}
	}
	if len(examples) == 0 {
		t.Fatal("the help has no examples")
	}
	return examples
}

// exampleEnvironment returns environment variables whose PATH provides restate-lint, and a fake
// restatectl and kubectl. RESTATECTL_ADDRESS is set, as it is after a plan.
func exampleEnvironment(t *testing.T) []string {
	t.Helper()
	must := func(path string, err error) string {
		if err != nil {
			t.Fatal(err)
		}
		return path
	}
	tools := t.TempDir()
	for name, script := range map[string]string{
		"restatectl": twoDocumentsRestatectl,
		"sleep":      "#!/bin/sh\n",
		"kubectl":    fakeKubectl,
	} {
		if err := os.WriteFile(filepath.Join(tools, name), []byte(script), 0o700); err != nil { //nolint:gosec // scripts are executable
			t.Fatal(err)
		}
	}
	return append(os.Environ(), "CI=", "RESTATECTL_ADDRESS=http://localhost:5122/", "PATH="+tools+":"+os.Getenv("PATH"),
		"CAPTURE="+must(filepath.Abs(exampleCaptures+"healthy-3node-1.7.12")), "LOGS="+must(filepath.Abs(exampleLogs)))
}

// writeExampleInputs returns a temporary directory with those exampleInputs that script mentions.
func writeExampleInputs(t *testing.T, script string) string {
	t.Helper()
	dir := t.TempDir()
	for name, source := range exampleInputs {
		if top, _, _ := strings.Cut(name, "/"); !strings.Contains(script, " "+top) {
			continue
		}
		if err := writeExampleInput(filepath.Join(dir, name), source); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func writeExampleInput(path, source string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if info, err := os.Stat(source); err == nil && info.IsDir() {
		return packArchive(path, source)
	}
	content, err := os.ReadFile(source)
	if err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}
