package commands_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"restate-lint/internal/redact"
	"restate-lint/internal/testing/sweep"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testincident"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/load"
)

// textKeys are the keys of a timeline in JSON whose values name files, or quote them.
var textKeys = []string{
	"newest", "capture", "source", "file", "files", "line", "quoted_from", "reason", "year_last",
	"cause", "headline", "title", "description",
}

// storyOf returns the exit code of timeline, and each list element and scalar of its report that is no
// free text, sorted. It applies restore to the report first.
func storyOf(t *testing.T, restore *strings.Replacer, paths ...string) []string {
	t.Helper()
	code, report, _ := runCLI(t, nil, append([]string{"timeline", "--no-config", "--format", "json"}, paths...)...)
	story := []string{fmt.Sprint("exit code ", code)}
	for decoder := json.NewDecoder(strings.NewReader(restore.Replace(report))); decoder.More(); {
		var timeline any
		if err := decoder.Decode(&timeline); err != nil {
			t.Fatal(err)
		}
		story = append(story, flatten("", timeline)...)
	}
	slices.Sort(story)
	return story
}

func flatten(key string, value any) (lines []string) {
	switch value := value.(type) {
	case map[string]any:
		for _, inner := range slices.Sorted(maps.Keys(value)) {
			if !slices.Contains(textKeys, inner) {
				lines = append(lines, flatten(key+"/"+inner, value[inner])...)
			}
		}
		return lines
	case []any:
		for _, element := range value {
			lines = append(lines, key+fmt.Sprint(slices.Sorted(slices.Values(flatten("", element)))))
		}
		return lines
	}
	// A report omits a name that equals the id, as in "n4 (N4)", and sorts lists of names.
	words := regexp.MustCompile(`[\w:.+-]*\w`).FindAllString(strings.ToLower(fmt.Sprint(value)), -1)
	return []string{fmt.Sprint(key, slices.Compact(slices.Sorted(slices.Values(words))))}
}

// contentOf returns the paths and the contents of all files at or below path, also in archives.
func contentOf(t *testing.T, path string) (content []byte) {
	t.Helper()
	tree := archives.NewFS(os.DirFS(filepath.Dir(path)))
	defer tree.Release()
	_ = fs.WalkDir(tree, filepath.Base(path), func(name string, _ fs.DirEntry, _ error) error {
		file, _ := fs.ReadFile(tree, name) // some inputs are damaged on purpose
		content = fmt.Appendf(content, "%s\n%s\n", name, file)
		return nil
	})
	return content
}

var (
	// namePattern finds the names of clusters, nodes and hosts without the help of restate-lint.
	namePattern = regexp.MustCompile(`(?:node|cluster)_name"?[=:] ?"?([\w.-]+)|` +
		`"name": ?"([\w.-]+)",\s*"roles"|https?://([\w.-]+):\d`)
	// keptPattern matches those that a copy may contain: ids, local addresses and Restate's own words.
	keptPattern = regexp.MustCompile(`^(?:[Nev]?\d+|127\..*|0\.0\.0\.0|localhost|restate|null|.)$`)
)

// checkSameStory redacts paths, and fails the test unless the copy has the same timeline, and none of
// the names. It returns the path of the copy, and what redact has printed.
func checkSameStory(t *testing.T, paths ...string) (shared, summary string) {
	t.Helper()
	dir := t.TempDir()
	shared = filepath.Join(dir, "shared.tar.gz")
	code, _, summary := runCLI(t, nil, append([]string{"redact", "-o", shared, "--names", dir + "/names"}, paths...)...)
	wantCode := 0
	if strings.Contains(summary, archives.ErrTruncated.Error()) {
		wantCode = 3
	}
	if code != wantCode {
		t.Fatalf("redact exits with %d, want %d:\n%s", code, wantCode, summary)
	}
	if strings.Contains(summary, "unreadable, also in the copy") {
		_, _, errors := runCLI(t, nil, "timeline", shared)
		if got, want := strings.Contains(errors, archives.ErrTruncated.Error()), wantCode == 3; got != want {
			t.Errorf("timeline calls an archive in the copy truncated: %t, want %t:\n%s", got, want, errors)
		}
	}
	var pairs []string
	for _, line := range slices.Backward(strings.Split(strings.TrimSpace(readFile(t, dir, "names")), "\n")) {
		pseudonym, original, _ := strings.Cut(line, "\t")
		quoted := testpath.JSON(t, original)
		pairs = append(pairs, pseudonym, string(quoted[1:len(quoted)-1]))
	}
	want, got := storyOf(t, strings.NewReplacer(), paths...), storyOf(t, strings.NewReplacer(pairs...), shared)
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("the timeline differs (-original +copy):\n%s", diff)
	}
	names := map[string]bool{"acme": true} // which the tests put into paths
	for _, path := range paths {
		for line := range bytes.Lines(contentOf(t, path)) {
			if !bytes.Contains(line, []byte("name")) && !bytes.Contains(line, []byte("://")) {
				continue // much faster than the pattern
			}
			for _, match := range namePattern.FindAllSubmatch(line, -1) {
				names[string(bytes.Join(match[1:], nil))] = true
			}
		}
	}
	copied := contentOf(t, shared)
	for name := range names {
		if !keptPattern.MatchString(name) && bytes.Contains(copied, []byte(name)) &&
			regexp.MustCompile(`[^\w-]`+regexp.QuoteMeta(name)+`(?:[^\w-]|-20)`).Match(copied) {
			t.Errorf("the copy has the name %q", name)
		}
	}
	return shared, summary
}

func TestRedact_CopyOfEachRecordingTellsTheSameStory(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	t.Parallel()
	var inputs []string
	for _, pattern := range []string{"history/*.tar.*", "history/[bor]*/*.tar.*", "history/logs/*", "recordings/*.tar.zst"} {
		found, _ := filepath.Glob(testpath.Captures(pattern))
		inputs = append(inputs, found...)
	}
	if len(inputs) < 100 {
		t.Fatalf("found %d recordings, want at least 100", len(inputs))
	}
	type kind struct {
		folder, extension string
		hasLog            bool
	}
	inputs = sweep.OnePerKind(inputs, func(input string) kind {
		return kind{filepath.Dir(input), filepath.Ext(input), strings.Contains(input, "-with-log.")}
	})
	for _, example := range []string{"history", "incidents", "removed-node", "restore.tar.gz", "server-logs.tar.gz"} {
		inputs = append(inputs, testpath.Module("snapshots/examples/"+example))
	}
	for _, input := range inputs {
		t.Run(filepath.Base(filepath.Dir(input))+"/"+filepath.Base(input), func(t *testing.T) {
			t.Parallel()
			shared, _ := checkSameStory(t, input)
			want, _, _ := runCLI(t, nil, "check", "--no-config", "-q", input+"/...")
			if got, _, _ := runCLI(t, nil, "check", "--no-config", "-q", shared+"/..."); got != want {
				t.Errorf("check exits with %d on the copy, want %d", got, want)
			}
		})
	}
}

// An incident holds real input, by slash-separated path.
type incident map[string][]byte

func (in incident) with(others ...incident) incident {
	all := maps.Clone(in)
	for _, other := range others {
		maps.Copy(all, other)
	}
	return all
}

func (in incident) asTar(t *testing.T) []byte {
	t.Helper()
	var files []load.File
	for _, name := range slices.Sorted(maps.Keys(in)) {
		files = append(files, load.File{Name: name, Content: in[name]})
	}
	archive, err := redact.MakeTar(files)
	if err != nil {
		t.Fatal(err)
	}
	return archive
}

// enter writes the files to a new working directory.
func (in incident) enter(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, content := range in {
		addFile(t, name, content)
	}
}

func gzipOf(content []byte) []byte {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(content) // a buffer does not fail
	_ = w.Close()
	return packed.Bytes()
}

// historyExports returns a function that puts the exports of the example history into the given
// folders, in the order of time. It omits an export whose folder is "".
func historyExports(t *testing.T) func(folders ...string) incident {
	dirs, _ := filepath.Glob(testpath.Module("snapshots/examples/history/prod-*"))
	var exports []incident
	for _, dir := range dirs {
		export := make(incident)
		for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
			export[name] = []byte(readFile(t, dir, name))
		}
		exports = append(exports, export)
	}
	return func(folders ...string) incident {
		all := make(incident)
		for i, folder := range folders {
			for name, content := range exports[i] {
				if folder != "" {
					all[filepath.ToSlash(filepath.Join(folder, name))] = content
				}
			}
		}
		return all
	}
}

// splitLogs returns a function that splits each log of the example server-logs into as many files as
// there are names. The number of its server is put in place of "%d" in a name.
func splitLogs(t *testing.T) func(names ...string) incident {
	var logs [][]byte
	for _, file := range testincident.ReadFiles(t, testpath.Module("snapshots/examples/server-logs.tar.gz")) {
		logs = append(logs, file.Content)
	}
	return func(names ...string) incident {
		all := make(incident)
		for server, log := range logs {
			for i, name := range names {
				end := len(log)
				if rest := len(names) - i; rest > 1 {
					end = len(log)/rest + bytes.Index(log[len(log)/rest:], []byte("\n2026-")) + 1
				}
				name = fmt.Sprintf(name, server)
				if all[name], log = log[:end], log[end:]; strings.HasSuffix(name, ".gz") {
					all[name] = gzipOf(all[name])
				}
			}
		}
		return all
	}
}

func TestRedact_TakesWhatTimelineTakes(t *testing.T) {
	exports, logs := historyExports(t), splitLogs(t)
	dated := func(layout string) []string {
		var folders []string
		for _, time := range []string{"101504", "101536", "101547", "101620", "101631"} {
			folders = append(folders, fmt.Sprintf(layout, time))
		}
		return folders
	}
	folders := dated("in/acme-20261230T%sZ")
	series, plainLogs := exports(folders...), logs("in/logs/acme-%d.log")
	faulty, failed := exports("", "", folders[2]), "in/acme-20261230T101600Z"
	packed := gzipOf(exports("", "", ".").asTar(t))
	cutLog := logs("in/logs/acme-%d.log.gz")
	cutLog["in/logs/acme-0.log.gz"] = cutLog["in/logs/acme-0.log.gz"][:len(cutLog["in/logs/acme-0.log.gz"])-400]
	for name, test := range map[string]struct {
		files incident
		paths []string // default: in
	}{
		"exports and logs":           {files: series.with(plainLogs)},
		"each folder as an argument": {series, folders},
		"search":                     {series, []string{"in/..."}},
		"archive with a series":      {files: incident{"in": series.with(plainLogs).asTar(t)}},
		"archive among folders":      {files: exports(folders[:2]...).with(incident{folders[2] + ".tar.gz": packed})},
		"folder and its archive":     {files: series.with(incident{folders[2] + ".tar.gz": packed})},
		"date of the parent":         {files: exports(dated("in/2026-12-30_%s/acme")...)},
		"offset from UTC":            {files: exports(dated("in/acme-2026-12-30T%s+0000")...)},
		"days":                       {files: exports("in/acme-2026-12-30", "", "in/acme-2026-12-31")},
		"undated":                    {files: exports("in/acme-e", "in/acme-d", "in/acme-c", "in/acme-b", "in/acme-a")},
		"capture inside a capture":   {files: exports("in", "", folders[2])},

		"one export in a folder":           {files: faulty},
		"one export and a failed one":      {faulty.with(incident{failed + ".tar.gz": nil}), []string{folders[2], failed + ".tar.gz"}},
		"one export and logs":              {files: faulty.with(plainLogs)},
		"archive with one export and logs": {files: incident{"in": faulty.with(plainLogs).asTar(t)}},
		"loose documents and logs": {
			exports("in").with(plainLogs), []string{"in/nodes_config.json", "in/bifrost_config.json", "in/logs"},
		},
		"rotated logs inside one export": {
			files: exports("in").with(logs("in/logs/acme%d-2026-12-21.log", "in/logs/acme%d.log")),
		},

		"empty export":          {files: series.with(incident{failed + "/nodes_config.json": nil, failed + "/bifrost_config.json": nil})},
		"half an export":        {files: series.with(incident{failed + "/nodes_config.json": series[folders[2]+"/nodes_config.json"]})},
		"error for an export":   {files: series.with(incident{failed + "/a.json": []byte("Error: acme"), failed + "/b.json": nil})},
		"empty archive":         {files: series.with(incident{failed + ".tar.gz": nil})},
		"cut-off archive":       {files: series.with(incident{failed + ".tar.gz": packed[:len(packed)-100]})},
		"undated damage":        {files: series.with(incident{"in/acme.tar.gz": packed[:20]})},
		"failed export, logs":   {files: series.with(incident{failed + "/nodes_config.json": nil}, logs(failed+"/logs/acme-%d.log"))},
		"cut-off log":           {files: cutLog},
		"log of something else": {files: plainLogs.with(incident{"in/logs/acme.log": []byte("acme\n")})},

		"one log":                {plainLogs, []string{"in/logs/acme-0.log"}},
		"logs and a setting":     {files: logs("in/acme-%d.log").with(incident{"in/restate.toml": []byte("cluster-name = 'acme'\n")})},
		"rotated and compressed": {files: logs("in/acme-%d.log.2.gz", "in/acme-%d.log.1", "in/acme-%d.log")},
		"rotated by date":        {files: logs("in/acme%d.corp-2026-12-21.log.gz", "in/acme%d.corp.log")},
		"a folder for each pod":  {files: logs("in/acme-%d/0.log", "in/acme-%d/1.log")},
		"saved twice":            {files: logs("in/a/acme-%d.log", "in/%d.txt").with(logs("in/b/acme-%d.log"))},
		"one name in two archives": {
			incident{"in/a.tar": logs("%d.txt", "acme-%d.log").asTar(t), "in/b.tar": logs("acme-%d.log").asTar(t)},
			[]string{"in/a.tar", "in/b.tar"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.files.enter(t)
			checkSameStory(t, strings.Fields(cmp.Or(strings.Join(test.paths, " "), "in"))...)
		})
	}
}

func TestRedact_WritesSeriesInEachFormatAndReplacesIt(t *testing.T) {
	input := testpath.Module("snapshots/examples/history")
	for _, name := range []string{"s.tar", "s.tar.gz", "s.tgz", "s.tar.zst", "-"} {
		t.Run(name, func(t *testing.T) {
			var archive string
			if name != "-" {
				name = filepath.Join(t.TempDir(), name)
			}
			for range 2 {
				code, stdout, stderr := runCLI(t, nil, "redact", "-o", name, input)
				if archive = stdout; code != 0 {
					t.Fatalf("redact exits with %d, want 0:\n%s", code, stderr)
				}
			}
			if _, report, _ := runCLI(t, strings.NewReader(archive), "timeline", name); !strings.Contains(report, "at most 51 s") {
				t.Errorf("the timeline of the copy lacks the incident:\n%s", report)
			}
		})
	}
}

func TestRedact_WritesNothingIfSeriesFails(t *testing.T) {
	exports := historyExports(t)
	series := exports("in/prod-2026-12-01", "in/prod-2026-12-02", "in/prod-2026-12-03")
	const last = "in/prod-2026-12-03/"
	tooLarge := incident{last + "sql/nodes.json.gz": gzipOf(bytes.Repeat([]byte(" "), 129<<20))}
	for name, test := range map[string]struct {
		files         incident
		command, want string
		code          int
	}{
		"last capture, to a file": {series.with(tooLarge), "-o shared.tar in", "nothing was written: prod-2026-12-03: ", 3},
		"last capture, to a pipe": {series.with(tooLarge), "in", "nothing was written: prod-2026-12-03: ", 3},
		"missing argument":        {series, "-o shared.tar in nowhere", "nowhere: no such file", 3},
		"output among the input":  {series, "-o in/shared.tar in/...", "is inside", 2},
		"only failed exports": {
			incident{"in/a/nodes_config.json": nil, "in/b/nodes_config.json": nil}, "-o shared.tar in", "no capture can be read", 3,
		},
	} {
		t.Run(name, func(t *testing.T) {
			test.files.enter(t)
			code, stdout, stderr := runCLI(t, nil, strings.Fields("redact --names names "+test.command)...)
			if code != test.code || !strings.Contains(stderr, test.want) {
				t.Errorf("redact exits with %d, want %d and %q:\n%s", code, test.code, test.want, stderr)
			}
			if files, _ := filepath.Glob("*"); stdout != "" || len(files) != 1 {
				t.Errorf("redact prints %d bytes and leaves %q, want only its input", len(stdout), files)
			}
		})
	}
}

func TestRedact_KeepsNodesOfWholeSeries(t *testing.T) {
	t.Parallel()
	for input, test := range map[string]struct{ node, cluster string }{
		"server-logs.tar.gz": {"n2", "orders"},
		"history":            {"restate-3", "prod"},
	} {
		_, archive, _ := runCLI(t, nil, "redact", "--keep", "nodes", testpath.Module("snapshots/examples/"+input))
		_, report, _ := runCLI(t, strings.NewReader(archive), "timeline", "-")
		if !strings.Contains(report, test.node) || strings.Contains(report, test.cluster) {
			t.Errorf("the timeline of the copy of %s should name %s, but not %s:\n%s", input, test.node, test.cluster, report)
		}
	}
}

func TestRedact_OnlyOneOfConcurrentRunsGetsTheNamesFile(t *testing.T) {
	dir := t.TempDir()
	var runs sync.WaitGroup
	for i := range 4 {
		runs.Go(func() {
			runCLI(t, nil, "redact", "--names", dir+"/names", "-o", fmt.Sprint(dir, "/", i, ".tar"),
				testpath.Module("snapshots/examples/history"))
		})
	}
	runs.Wait()
	copies, _ := filepath.Glob(dir + "/*.tar")
	if len(copies) != 1 {
		t.Fatalf("the runs wrote %q, want one copy", copies)
	}
	cluster := regexp.MustCompile(`cluster\d{6}`).FindString(readFile(t, dir, "names"))
	if !strings.Contains(readFile(t, copies[0]), cluster) {
		t.Errorf("the copy lacks the pseudonym %q of the names file", cluster)
	}
}

func TestRedact_CopiesLogOfCaptureOnlyOnce(t *testing.T) {
	capture := []byte(readFile(t, testpath.Captures("capturing/with-server-log/capture.tar.gz")))
	series := incident{"in/a.tar.gz": capture, "in/b.tar.gz": capture}
	series.with(incident{"in.tar": series.asTar(t)}).enter(t)
	for _, input := range []string{"in", "in.tar"} {
		_, archive, _ := runCLI(t, nil, "redact", input)
		if !strings.Contains(archive, "2-capture/logs/") {
			t.Errorf("the copy of %s lacks the logs of a capture", input)
		}
		if strings.Contains(archive, "\x00logs/") {
			t.Errorf("the copy of %s has logs outside its captures", input)
		}
	}
}

// The data directories of several nodes are one capture, but those of several days are a series.
func TestRedact_TellsBackupsFromNodesAndOmitsHistory(t *testing.T) {
	nodes := testcapture.Extract(t, testpath.Captures("data-directories/wal-dir-copied.tar.gz"))
	backups := t.TempDir()
	for _, day := range []string{"2027-01-01", "2027-01-02"} {
		if err := os.CopyFS(filepath.Join(backups, day), os.DirFS(nodes)); err != nil {
			t.Fatal(err)
		}
	}
	for input, isSeries := range map[string]bool{nodes: false, backups: true} {
		_, archive, stderr := runCLI(t, nil, "redact", input)
		if got := strings.Contains(archive, "-capture-20270102/"); got != isSeries {
			t.Errorf("the copy of %s is a series: %t, want %t", input, got, isSeries)
		}
		if want := "the history in a database is left out"; !strings.Contains(stderr, want) {
			t.Errorf("the summary lacks %q:\n%s", want, stderr)
		}
	}
}

func TestRedact_CopiesOrNamesWhatLiesBesideLogs(t *testing.T) {
	const settings = "cluster-name = 'acme'\nroles = ['wroker']\n"
	const compose = "services:\n  acme:\n    image: restatedev/restate:1.8.1\n    volumes: [./conf/acme.toml:/a.toml]\n" +
		"    environment: [RESTATE_CONFIG=/a.toml]\n"
	exports := historyExports(t)
	logs := splitLogs(t)("in/acme-%d.log")
	series := exports("in/acme-2026-12-01", "in/acme-2026-12-02")
	file := func(name, content string) incident { return incident{name: []byte(content)} }
	for name, test := range map[string]struct {
		files          incident
		paths, leftOut string
	}{
		"settings":            {files: logs.with(file("in/restate.toml", settings))},
		"settings of two":     {files: logs.with(file("in/acme.toml", "cluster-name = 'acme'\n"), file("in/b.toml", settings))},
		"Compose and a mount": {files: logs.with(file("in/compose.yml", compose), file("in/conf/acme.toml", settings))},

		"settings in a subfolder": {files: logs.with(exports("in/meta"), file("in/config/a.toml", settings)), leftOut: "in/config/a.toml"},
		"settings above a series": {files: series.with(file("in/restate.toml", settings)), leftOut: "in/restate.toml"},
		"those settings, named":   {files: series.with(file("in/restate.toml", settings)), paths: "in in/restate.toml"},
		"a table":                 {files: logs.with(file("in/sql-logs.json", "[]")), leftOut: "in/sql-logs.json"},
	} {
		t.Run(name, func(t *testing.T) {
			test.files.enter(t)
			shared, summary := checkSameStory(t, strings.Fields(cmp.Or(test.paths, "in"))...)
			var leftOut []string
			for _, match := range regexp.MustCompile(`(\S+): left out`).FindAllStringSubmatch(summary, -1) {
				leftOut = append(leftOut, filepath.ToSlash(match[1]))
			}
			if got := strings.Join(leftOut, " "); got != test.leftOut {
				t.Errorf("redact names %q as left out, want %q:\n%s", got, test.leftOut, summary)
			}
			if test.leftOut == "" {
				expectRun(t, []string{"check", "--format", "line", shared + "/..."}, 1, "setting-unusable")
			}
		})
	}
}

func TestRedact_ReplacesOnlyAnEarlierCopy(t *testing.T) {
	historyExports(t)("in").with(incident{"empty": nil, "notes.txt": []byte("keep\n")}).enter(t)
	expectRun(t, strings.Fields("redact --names key -o copy.tar in"), 0)
	for _, name := range []string{"key", "notes.txt"} {
		want := readFile(t, name)
		expectRun(t, []string{"redact", "-o", name, "in"}, 2, "is not a redacted copy")
		if readFile(t, name) != want {
			t.Errorf("%s was overwritten", name)
		}
	}
	for _, name := range []string{"copy.tar", "empty", os.DevNull} {
		expectRun(t, []string{"redact", "-o", name, "in"}, 0)
	}
}
