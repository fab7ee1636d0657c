package commands_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"restate-lint/internal/testing/testpath"
)

// chdirToFleet changes to a directory with the archives fleet/a.tar.gz to fleet/g.tar.gz. All but
// the first two are opened only when their turn comes: c is truncated, and e has two captures.
func chdirToFleet(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	healthy := testpath.Module("snapshots/examples/removed-node/before")
	atRisk := testpath.Module("snapshots/examples/removed-node/after")
	for name, source := range map[string]string{
		"a/capture": healthy,
		"b/capture": atRisk,
		"d/capture": healthy,
		"e/capture": healthy,
		"e/later":   atRisk,
		"f/capture": testpath.Captures("exports/faults-1.8.1/9-n3-n5-dead"),
		"g/capture": healthy,
	} {
		must(os.CopyFS(filepath.Join(dir, name), os.DirFS(source)))
	}
	t.Chdir(dir)
	must(errors.Join(os.Mkdir("fleet", 0o700), os.MkdirAll("c/capture", 0o700)))
	must(os.WriteFile("c/capture/notes.txt", make([]byte, 5000), 0o600))
	for _, name := range strings.Fields("a b c d e f g") {
		must(packArchive("fleet/"+name+".tar.gz", name+"/."))
	}
	info, err := os.Stat("fleet/c.tar.gz")
	must(err)
	must(os.Truncate("fleet/c.tar.gz", info.Size()-10))
}

// firstGroups returns the first group of each match of pattern in text.
func firstGroups(pattern, text string) (groups []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

func TestCheck_FleetIsOneTableWithTheWorstFirst(t *testing.T) {
	chdirToFleet(t)
	want := strings.Fields("f.tar.gz b.tar.gz e.tar.gz/later c.tar.gz a.tar.gz d.tar.gz e.tar.gz/capture g.tar.gz")
	code, table, stderr := runCLI(t, nil, "check", "fleet/...")
	if code != 3 {
		t.Errorf("check exits with %d, want 3", code)
	}
	if want := "c.tar.gz: the archive is truncated"; !strings.Contains(stderr, want) {
		t.Errorf("check prints the error %q, want it to contain %q", stderr, want)
	}
	if got := firstGroups(`(?m)^  ([a-g]\S+)`, table); !slices.Equal(got, want) {
		t.Errorf("the rows are %v, want %v", got, want)
	}
	for _, pattern := range []string{
		`\A  CAPTURE .*\n(.+\n){8}\n(Meanwhile: (.+\n){2}\n){2}8 captures: 1 outage, .* 3 failed, 4 passed, 1 not checked \(c.tar.gz\).*\n\z`,
		`f.tar.gz +outage .*N3.* and .*N5.* are down\n`,
		`b.tar.gz +unknown +at risk +1 +nodesets reference N4 \(removed\)\n`,
		`c.tar.gz +- +- +- +not checked: see the error message\n`,
		`a.tar.gz +unknown +no loss detected +0 +-\n`,
	} {
		if !regexp.MustCompile(pattern).MatchString(table) {
			t.Errorf("check prints\n%s\nwant a match of %s", table, pattern)
		}
	}

	checked := slices.DeleteFunc(want, func(name string) bool { return name == "c.tar.gz" })
	for flag, pattern := range map[string]string{
		"--all":         `(?m)^== (.*) ==$`,
		"--format=html": `<td><a href="#capture-\d+">([^<]+)`,
	} {
		_, report, _ := runCLI(t, nil, "check", flag, "fleet/...")
		if got := firstGroups(pattern, report); !slices.Equal(got, checked) {
			t.Errorf("%s has the captures %v, want %v", flag, got, checked)
		}
	}
}

// What an archive holds is known only after the search, but decides which golden files are in use.
func TestGolden_KeepsFilesOfArchivesThatAreOpenedLate(t *testing.T) {
	chdirToFleet(t)
	run := func(want int, arguments string) {
		t.Helper()
		if code, stdout, stderr := runCLI(t, nil, strings.Fields(arguments)...); code != want {
			t.Fatalf("%s exits with %d, want %d\n%s%s", arguments, code, want, stdout, stderr)
		}
		for _, name := range []string{"e.tar.gz", "e.tar.gz/later"} {
			if _, err := os.Stat("goldens/fleet/" + name + ".golden.json"); err != nil {
				t.Fatalf("after %s: %v", arguments, err)
			}
		}
	}
	if err := errors.Join(os.Rename("fleet/c.tar.gz", "truncated"), os.Remove("fleet/f.tar.gz")); err != nil {
		t.Fatal(err)
	}
	run(0, "golden accept --force --allow-new-errors --prune fleet/...")
	run(0, "golden check fleet/...")
	if err := os.Rename("truncated", "fleet/e.tar.gz"); err != nil {
		t.Fatal(err)
	}
	run(3, "golden check fleet/...")
	run(3, "golden accept --force --prune fleet/...")
}

// The jobs of the guide must report each archive exactly once. .ci/nightly tests its Spark job and
// its query.
func TestFleetGuide_JobsCoverEachArchiveOnce(t *testing.T) {
	testpath.RequireTool(t, "sh")
	guide := readFile(t, testpath.Module("docs/guides/checking-many-clusters.md"))
	script := firstGroups("(?s)```bash\n(.*?)```", guide)[0]
	chdirToFleet(t)
	const distribute = "cd fleet; mkdir 0 1; rm e.*; mv [abc].* 0; mv [dfg].* 1"
	if err := exec.Command("sh", "-ec", distribute).Run(); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, group := range []string{"0", "1"} {
		command := exec.Command("sh", "-c", script) //nolint:gosec // the script comes from this repository
		command.Env = append(os.Environ(), "GROUP="+group)
		output, _ := command.CombinedOutput() // some captures fail
		rows, err := os.ReadFile("results/" + group + ".ndjson")
		if err != nil {
			t.Fatalf("job %s left no results: %v\n%s", group, err, output)
		}
		got = append(got, slices.Compact(firstGroups(`"path":"([^"]*)\.tar\.gz"`, string(rows)))...)
	}
	slices.Sort(got)
	if want := strings.Fields("0/a 0/b 0/c 1/d 1/f 1/g"); !slices.Equal(got, want) {
		t.Errorf("the jobs report the captures %v, want %v; the script is\n%s", got, want, script)
	}
}
