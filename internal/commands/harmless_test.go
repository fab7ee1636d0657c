package commands_test

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/tools/txtar"
)

// hostileNames would do something if a shell or a command took them for more than a name. What they touch is called "run".
var hostileNames = []string{
	"-delete", "-f", "--help", "-", "!", "../", "*", "a b", "it's", `"`, "a\ntouch run\n", "$(touch run)", "`touch run`", "';touch run;'", "&touch run&",
	"files() {\n\t:\n", "address=''\n",
}

// serverStandIn takes the place of everything that asks or changes a cluster. It has a new, empty metadata store.
const serverStandIn = `#!/bin/sh
case "$*" in
*"metadata put"*) echo '"version": 99999999' ;;
*"--key nodes_config") echo '"cluster_fingerprint": 1,' ;;
*"--key partition_table") echo '"num_partitions": 0,' ;;
esac`

// A workplace is a folder in which somebody types what the program printed. There are files that must stay.
type workplace struct {
	*testing.T
	dir    string
	tools  string
	path   string
	before map[string]string
}

func newWorkplace(t *testing.T) *workplace {
	t.Helper()
	if testing.Short() {
		t.Skip("it starts the program hundreds of times")
	}
	shell, err := exec.LookPath("sh")
	if err != nil {
		t.Skip("there is no shell")
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	root, tools := t.TempDir(), t.TempDir()
	w := &workplace{T: t, dir: filepath.Join(root, "home"), tools: tools, path: tools + string(os.PathListSeparator) + filepath.Dir(shell) + string(os.PathListSeparator) + os.Getenv("PATH")}
	for _, name := range []string{"restatectl", "restate-server", "restate", "aws"} {
		w.write(filepath.Join(tools, name), serverStandIn)
	}
	w.write(filepath.Join(tools, "restate-lint"), "#!/bin/sh\n"+asProgram+"=1 exec '"+program+"' \"$@\"")
	w.write(filepath.Join(w.dir, "precious"), "precious")
	w.write(filepath.Join(w.dir, "7", "latest.json"), "{}")
	w.write(filepath.Join(root, "above"), "precious")
	w.before = w.files()
	return w
}

func (w *workplace) write(file, content string) {
	w.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o700)); err != nil { //nolint:gosec // some are programs
		w.Fatal(err)
	}
}

// files are all files in the folder and beside it, with what they hold.
func (w *workplace) files() map[string]string {
	w.Helper()
	files, root := make(map[string]string), filepath.Dir(w.dir)
	err := filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(file)
		files[strings.TrimPrefix(file, root)] = string(content)
		return err
	})
	if err != nil {
		w.Fatal(err)
	}
	return files
}

// run runs a program in the folder, and returns its exit code. A shell or program that does not understand its arguments exits with 2 or more than 125.
func (w *workplace) run(stdin, program string, arguments ...string) (code int, stdout, stderr string) {
	w.Helper()
	var out, complaints strings.Builder
	patience, cancel := context.WithTimeout(w.Context(), time.Minute)
	defer cancel()
	command := exec.CommandContext(patience, program, arguments...)
	command.WaitDelay = time.Second
	command.Dir, command.Env, command.Stdin, command.Stdout, command.Stderr = w.dir, append(os.Environ(), "CI=", "PATH="+w.path), strings.NewReader(stdin), &out, &complaints
	if err := command.Run(); err != nil && command.ProcessState == nil {
		w.Fatal(err)
	}
	code = command.ProcessState.ExitCode()
	if code == 2 || code > 125 {
		w.Errorf("exit code %d of %q\n%s", code, arguments, complaints.String())
	}
	return code, out.String(), complaints.String()
}

// types types a line in the folder.
func (w *workplace) types(line string) (code int, stdout, stderr string) {
	w.Helper()
	return w.run("", "sh", "-c", line)
}

// program runs restate-lint in the folder, and returns all that it says.
func (w *workplace) program(arguments ...string) string {
	w.Helper()
	_, stdout, stderr := w.run("", filepath.Join(w.tools, "restate-lint"), arguments...)
	return stdout + stderr
}

// unharmed fails unless all files are as before. There may be new ones at the given places alone.
func (w *workplace) unharmed(places ...string) {
	w.Helper()
	after := w.files()
	maps.DeleteFunc(after, func(file, _ string) bool {
		return slices.ContainsFunc(places, func(place string) bool { return strings.HasPrefix(file, filepath.Join("/home", place)) })
	})
	if !maps.Equal(after, w.before) {
		w.Errorf("of %q\nwas left %q", slices.Sorted(maps.Keys(w.before)), slices.Sorted(maps.Keys(after)))
	}
}

// commandsIn are the commands of all steps in a report, behind which there may be complaints.
func commandsIn(t *testing.T, report string) (found []string) {
	t.Helper()
	var all any
	if err := json.NewDecoder(strings.NewReader(report)).Decode(&all); err != nil {
		t.Fatalf("%v in %.200s", err, report)
	}
	var search func(any)
	search = func(value any) {
		switch value := value.(type) {
		case []any:
			for _, one := range value {
				search(one)
			}
		case map[string]any:
			if command, _ := value["command"].(string); command != "" {
				found = append(found, command)
			}
			for _, one := range value {
				search(one)
			}
		}
	}
	search(all)
	slices.Sort(found)
	return slices.Compact(found)
}

func TestCaptureScriptHarmsNothing(t *testing.T) {
	w := newWorkplace(t)
	w.write(filepath.Join(w.dir, "-bucket", "7", "latest.json"), "{}")
	w.write(filepath.Join(w.dir, "-log"), "it started")
	w.before = w.files()
	arguments := []string{"capture", "--address=" + strings.Join(hostileNames, ","), "--snapshots=-bucket", "--server-log=-log"}
	for _, name := range hostileNames {
		for _, flag := range []string{"server-config=", "data-dir=", "snapshots=", "snapshots=file://", "snapshots=s3://", "server-log="} {
			arguments = append(arguments, "--"+flag+name)
		}
	}
	_, archive, _ := w.run(w.program(arguments...), "sh", "-c", "sh | tar -t")
	w.unharmed()
	for _, file := range []string{"capture/snapshots/bucket/7/latest.json", "capture/logs/log"} {
		if !strings.Contains(archive, file+"\n") {
			t.Errorf("%s was not captured, but\n%s", file, archive)
		}
	}
}

// The first round gives each capture one of the hostile names for all its names, and the others give it another one.
func TestStepsHarmNothing(t *testing.T) {
	w, tried := newWorkplace(t), make(map[string]bool)
	captures, err := filepath.Glob("../../snapshots/testdata/captures/*-*")
	if err != nil {
		t.Fatal(err)
	}
	named := regexp.MustCompile(`("(?:name|cluster_name|cluster-name|address|location|service|revision|gen_node_id)": *)"[^"]*"`)
	for round := range 3 {
		hostile := t.TempDir()
		for i, capture := range captures {
			name, _ := json.Marshal(hostileNames[(i+5*round)%len(hostileNames)])
			value := []byte("${1}" + strings.ReplaceAll(string(name), "$", "$$"))
			err := fs.WalkDir(os.DirFS(capture), ".", func(file string, entry fs.DirEntry, err error) error {
				if err != nil || entry.IsDir() {
					return err
				}
				content, err := os.ReadFile(filepath.Join(capture, file))
				w.write(filepath.Join(hostile, filepath.Base(capture), file), string(named.ReplaceAll(content, value)))
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		for _, command := range commandsIn(t, w.program("check", "--format=json", hostile+"/...")) {
			if !tried[command] {
				tried[command] = true
				w.types(command)
			}
		}
	}
	if len(tried) < 30 {
		t.Errorf("only %d commands were suggested", len(tried))
	}
	w.unharmed("nodes_config.json", "logs.json", "sql-logs.json", "partitions.json", "sql-partitions.json")
}

// Whatever a capture, a plan or a folder is called, what is suggested about it works.
func TestSuggestedPathsWork(t *testing.T) {
	captures, err := filepath.Abs("../../snapshots/testdata/captures")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"-x", "+x", "--help", "it's", "$(touch run)", "`touch run`;touch run"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorkplace(t)
			// try types what a pattern finds in all that the program says.
			try := func(pattern string, arguments ...string) {
				t.Helper()
				said := w.program(arguments...)
				found := regexp.MustCompile(pattern).FindStringSubmatch(said)
				if found == nil {
					t.Fatalf("%q suggests nothing:\n%s", arguments, said)
				}
				for _, line := range found[1:] {
					if !strings.HasPrefix(line, "restate-lint ") {
						line = "restate-lint check --fail-on never " + line
					}
					if code, _, complaints := w.types(line); code != 0 {
						t.Errorf("exit code %d of %s\n%s", code, line, complaints)
					}
				}
			}
			repository, err := os.ReadFile(filepath.Join(captures, "../../stores/datadir/testdata/repository.tar.gz"))
			if err != nil {
				t.Fatal(err)
			}
			w.write(filepath.Join(w.dir, name, "repository"), string(repository))
			try(`(restate-lint recover .*)`, "recover", "--", "./"+name+"/repository")
			plan := w.program("recover", "--format=json", "--output="+name+"/plan", "--", "./"+name+"/repository")
			for _, command := range commandsIn(t, plan) {
				code, said, complaints := w.types(command)
				if strings.HasPrefix(command, "sh ") && (code != 0 || !strings.HasSuffix(said, "done\n")) {
					t.Errorf("exit code %d of %s\n%s", code, command, complaints)
				}
			}
			if err := os.RemoveAll(filepath.Join(w.dir, name, "plan")); err != nil { // the stand-ins left files there that hold no document
				t.Fatal(err)
			}
			for _, capture := range []string{"1", "2"} {
				if err := os.CopyFS(filepath.Join(w.dir, name, name, capture), os.DirFS(filepath.Join(captures, "healthy-3node-1.7.12"))); err != nil {
					t.Fatal(err)
				}
			}
			try(`below it: try (.*)`, "check", "--", name)
			if err := pack(filepath.Join(w.dir, name+".tar"), filepath.Join(w.dir, name, name)); err != nil {
				t.Fatal(err)
			}
			try(`such as (.*), or all of them: (.*)`, "check", "--", name+".tar")
			try(`(restate-lint golden accept .*)`, "golden", "check", "--pending="+name, "--", name+"/"+name+"/1")
			w.write(filepath.Join(w.dir, name, "logs", "restate.log"), "2026-01-02T03:04:05.678901Z INFO restate_server: Starting Restate Server 1.8.1\n")
			try(`(restate-lint timeline .*)`, "check", "--", name+"/logs")
			w.unharmed(name, "plan", "goldens")
		})
	}
}

// However far somebody gets with the steps of an answer, most members of the metadata store vote: without a majority it has ended for good.
func TestNoStepTakesTheLastMajority(t *testing.T) {
	samples, err := filepath.Glob("../../analyze/health/testdata/*/*.txtar")
	if err != nil || len(samples) == 0 {
		t.Fatal("no samples", err)
	}
	var (
		member  = regexp.MustCompile(`"current_generation":\[(\d+),[^}]*\}?[^}]*"metadata_server_state":"member"`)
		standby = regexp.MustCompile(`(?m)^ (N\d+)\S* .* Standby `)
		change  = regexp.MustCompile(`metadata-server (remove|add)-node (N[\dN,]+)`)
	)
	asked := 0
	for _, sample := range samples {
		archive, err := txtar.ParseFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(archive)
		if err != nil {
			t.Fatal(err)
		}
		nodes, err := fs.ReadFile(files, "metadata/nodes_config.json")
		if err != nil {
			continue
		}
		capture := t.TempDir()
		if err := os.CopyFS(capture, files); err != nil {
			t.Fatal(err)
		}
		_, report, _ := run(t, nil, "check", "--format=json", capture)
		var now struct {
			Snapshots []struct {
				Condition struct {
					Silent []string `json:"silent_nodes"`
				}
			}
		}
		if err := json.Unmarshal([]byte(report), &now); err != nil {
			t.Fatal(err)
		}
		status, _ := fs.ReadFile(files, "restatectl/status.txt") // not all have one
		votes := make(map[string]bool)                           // of the members
		for _, found := range member.FindAllStringSubmatch(string(nodes), -1) {
			votes["N"+found[1]] = true
		}
		for _, found := range standby.FindAllStringSubmatch(string(status), -1) {
			votes[found[1]] = false
		}
		for _, silent := range now.Snapshots[0].Condition.Silent {
			votes[silent] = false
		}
		for node := range votes {
			_, answer, _ := run(t, nil, "removable", "--format=json", node, capture)
			asked++
			left := maps.Clone(votes)
			for _, found := range change.FindAllStringSubmatch(answer, -1) {
				for _, one := range strings.Split(found[2], ",") {
					if delete(left, one); found[1] == "add" {
						left[one] = true
					}
				}
				voting := 0
				for _, vote := range left {
					if vote {
						voting++
					}
				}
				if len(left) > 0 && voting <= len(left)/2 {
					t.Errorf("%s: to remove %s, the metadata store loses its majority: %s\n%v", filepath.Base(sample), node, found[0], left)
				}
			}
		}
	}
	if asked < 100 {
		t.Errorf("only %d nodes were removed", asked)
	}
}

// A value that a step names is typed as it stands, also if it looks like the id of a node.
func TestValuesToTypeAreValues(t *testing.T) {
	samples, err := filepath.Glob("../../analyze/health/testdata/*/*.txtar")
	if err != nil || len(samples) == 0 {
		t.Fatal("no samples", err)
	}
	name, value := regexp.MustCompile(`(")n(\d")`), regexp.MustCompile(`(?:node|cluster)-name = \\"(.*?)\\"`)
	captures := t.TempDir()
	for _, sample := range samples {
		text, err := os.ReadFile(sample)
		if err != nil {
			t.Fatal(err)
		}
		files, err := txtar.FS(txtar.Parse(name.ReplaceAll(text, []byte("${1}N$2"))))
		if err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(filepath.Join(captures, filepath.Base(sample)), files); err != nil {
			t.Fatal(err)
		}
	}
	_, report, _ := run(t, nil, "check", "--format=json", captures+"/...")
	values := value.FindAllStringSubmatch(report, -1)
	for _, found := range values {
		if !regexp.MustCompile(`^[\w-]+$`).MatchString(found[1]) {
			t.Errorf("a step says to type %s", found[0])
		}
	}
	if len(values) == 0 {
		t.Error("no step names a value")
	}
}
