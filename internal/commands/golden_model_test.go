package commands

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/tidwall/gjson"

	"restate-lint/golden"
	"restate-lint/internal/testing/property"
)

// A modelExport stands for an export. Its zero value is the empty folder that a failed export leaves.
type modelExport struct {
	fingerprint int
	label       string // the cluster name, which differs in each export
}

// A mirrorModel is the oracle for the names of golden files: a dictionary of what was accepted. Its
// paths begin with "repo", which has the store, or with "out", which lies beside it.
type mirrorModel struct {
	*testing.T
	random   *rand.Rand
	template twoDocuments
	base     string // the parent of repo and out
	folders  []string
	serial   int
	disk     map[string]modelExport // by path
	accepted map[string]modelExport // by name
}

func pickOne[T any](m *mirrorModel, values ...T) T { return values[m.random.IntN(len(values))] }

func isPathWithin(dir, name string) bool { return dir == "." || strings.HasPrefix(name+"/", dir+"/") }

// The oracle never looks outside the argument, so no other folder may affect a result.
func TestGolden_RandomHistoriesAgreeWithDictionary(t *testing.T) {
	healthy, _, _ := readExports(t)
	for seed := range property.Seeds(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			parent, err := filepath.EvalSymlinks(t.TempDir())
			mustSucceed(t, err)
			m := &mirrorModel{
				T: t, random: property.Rand(seed), template: healthy, base: filepath.Join(parent, "first"),
				disk: map[string]modelExport{}, accepted: map[string]modelExport{},
			}
			mustSucceed(t, os.MkdirAll(m.onDisk("repo"), 0o700))
			m.folders = strings.Fields(pickOne(m,
				"repo/captures", "repo/captures/eu repo/captures/us", "repo/a/captures repo/b/captures",
				"repo/captures repo/test/e2e/data/fixtures", "repo/infra/captures repo/infra/captures/lab",
				"out", "out/eu out/us", "repo/captures out"))
			for range 3 {
				m.addCluster()
			}
			for range 10 {
				m.runCommand()
				m.changeDisk()
			}
		})
	}
}

func (m *mirrorModel) onDisk(name string) string { return filepath.Join(m.base, name) }

func (m *mirrorModel) export(name string, fingerprint int) {
	m.serial++
	m.disk[name] = modelExport{fingerprint, fmt.Sprint("export-", m.serial)}
	nodes := m.template[nodesFile]
	nodes = strings.NewReplacer(gjson.Get(nodes, "cluster_name").Str, m.disk[name].label,
		gjson.Get(nodes, "cluster_fingerprint").Raw, fmt.Sprint(fingerprint)).Replace(nodes)
	twoDocuments{nodesFile: nodes, logsFile: m.template[logsFile]}.writeTo(m.T, m.onDisk(name))
}

// addCluster exports a new cluster, possibly in place of another one.
func (m *mirrorModel) addCluster() {
	m.export(pickOne(m, m.folders...)+"/"+pickOne(m, "prod", "staging", "dev"), m.serial+1)
}

func (m *mirrorModel) pickCapture() string {
	isFailed := func(name string) bool { return m.disk[name] == modelExport{} }
	if names := slices.DeleteFunc(slices.Sorted(maps.Keys(m.disk)), isFailed); len(names) > 0 {
		return pickOne(m, names...)
	}
	m.addCluster()
	return m.pickCapture()
}

func (m *mirrorModel) changeDisk() {
	name := m.pickCapture()
	switch pickOne(m, "nothing", "nothing", "add", "add", "change", "copy", "delete", "fail", "clone") {
	case "add":
		m.addCluster()
	case "change":
		m.export(name, m.disk[name].fingerprint)
	case "copy":
		m.export(strings.Replace(name, "/", "/attic/", 1), m.disk[name].fingerprint)
	case "delete":
		mustSucceed(m.T, os.RemoveAll(m.onDisk(name)))
		delete(m.disk, name)
	case "fail":
		twoDocuments{}.writeTo(m.T, m.onDisk(name))
		m.disk[name] = modelExport{}
	case "clone":
		mustSucceed(m.T, os.CopyFS(m.base+"x", os.DirFS(m.base)))
		m.base += "x"
	}
}

// A modelRun is a golden command on one argument.
type modelRun struct {
	command        string
	argument, root string
	hasRootFlag    bool
	isImplied      bool
}

func (r modelRun) nameOf(capture string) string {
	return path.Clean("." + strings.TrimPrefix(capture, r.root))
}

// runCommand runs a random command, and compares its exit code and the store with the oracle.
func (m *mirrorModel) runCommand() {
	capture := m.pickCapture()
	elements := strings.Split(capture, "/")
	run := modelRun{
		command: pickOne(m, "check", "check", "check", "accept", "accept", "accept --allow-new-errors",
			"accept --prune", "accept --allow-new-errors --prune"),
		argument: path.Join(elements[:1+m.random.IntN(len(elements))]...),
		root:     elements[0], hasRootFlag: m.random.IntN(4) == 0,
	}
	if run.root == "out" && !run.hasRootFlag {
		run.root, run.isImplied = run.argument, true
		if run.argument == capture {
			run.root = path.Dir(capture)
		}
	}
	workDir := m.onDisk(pickOne(m, "repo", "repo", path.Dir(capture)))
	m.Chdir(workDir)
	spell := func(name string) string {
		relative, err := filepath.Rel(workDir, m.onDisk(name))
		mustSucceed(m.T, err)
		return pickOne(m, relative, m.onDisk(name))
	}
	argument := spell(run.argument)
	if run.argument != capture {
		argument += pickOne(m, "", "/", "/...")
	}
	arguments := append(strings.Fields("golden "+run.command), "--dir", spell("repo/goldens"), argument)
	if run.hasRootFlag {
		arguments = append(arguments, "--root", spell(run.root))
	}
	m.Logf("%+v on %v", run, m.disk)
	want := m.predict(run)
	if code, stdout, stderr := runBuffered(arguments); code != want {
		m.Fatalf("%q exits with %d, want %d:\n%s%s", arguments, code, want, stdout, stderr)
	}
	m.compareStore()
}

// predict returns the exit code of run, and records what it accepts.
func (m *mirrorModel) predict(run modelRun) int {
	now, then := map[string]modelExport{}, maps.Clone(m.accepted)
	isCovered := func(name string, _ modelExport) bool { return isPathWithin(run.nameOf(run.argument), name) }
	maps.DeleteFunc(then, func(name string, export modelExport) bool { return !isCovered(name, export) })
	hasFailedExport, hasOtherCluster := false, false
	for capture, export := range m.disk {
		switch old, wasAccepted := then[run.nameOf(capture)]; {
		case !isPathWithin(run.argument, capture):
		case export == modelExport{}:
			hasFailedExport = hasFailedExport || wasAccepted
		default:
			now[run.nameOf(capture)] = export
			hasOtherCluster = hasOtherCluster || wasAccepted && old.fingerprint != export.fingerprint
		}
	}
	writes, prunes := run.command != "check", strings.Contains(run.command, "--prune")
	switch {
	case writes && run.isImplied && (prunes || hasOtherCluster):
		return 2
	case hasFailedExport:
		return 3
	case !writes && !maps.Equal(now, then), hasOtherCluster && !strings.Contains(run.command, "--allow-new-errors"):
		return 1
	case prunes:
		maps.DeleteFunc(m.accepted, isCovered)
	}
	maps.Copy(m.accepted, now)
	return 0
}

func (m *mirrorModel) compareStore() {
	store := golden.Store{Dir: m.onDisk("repo/goldens")}
	names, err := store.List()
	mustSucceed(m.T, err)
	got, want := map[string]string{}, map[string]string{}
	for _, name := range names {
		file, err := store.Read(name)
		mustSucceed(m.T, err)
		got[name] = file.Stamp().Name
	}
	for name, export := range m.accepted {
		want[name] = export.label
	}
	if diff := cmp.Diff(want, got); diff != "" {
		m.Fatalf("exports in the store mismatch (-want +got):\n%s", diff)
	}
}
