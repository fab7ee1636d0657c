package commands

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// segmentEdits has a pattern and its replacement for each parameter of a segment.
var segmentEdits = [][2]string{
	{`nodeset\\":\[\d+,`, `nodeset\":[`},
	{`node\\":2`, `node\":3`},
	{`sequencer\\":\\"N(\d+):\d+`, `sequencer\":\"N$1:0`},
}

// namingSchemes format a number as the name of a capture. None of them forms a dated series.
var namingSchemes = []string{"build-%d", "%x", "capture-17%08d", "%d/prod-2026-12-31", "prod.%o"}

// The six real exports are separated by restarts, seals and a trim. For most seeds, one segment is
// edited in one export and in all later ones. Only that export may need consent: when the exports are
// accepted one after the other, and when they are accepted or reviewed in one run.
func TestGoldenAccept_FollowsClusterUnderAnyNames(t *testing.T) {
	series := testcapture.Extract(t, testpath.Captures("changes/quiet.tar.zst"))
	exports, err := filepath.Glob(filepath.Join(series, "quiet", "*", "metadata"))
	if err != nil || len(exports) != 6 {
		t.Fatalf("the series has the exports %q (%v), want 6", exports, err)
	}
	read := func(i int, file string) string { return string(testpath.ReadFile(t, filepath.Join(exports[i], file))) }
	paramsPattern := regexp.MustCompile(`"\{\\"loglet_id.*?\}"`)
	for seed := range property.Seeds(16) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Chdir(t.TempDir())
			random, editedAt, original, edited := property.Rand(seed), len(exports), "", ""
			if kind := int(seed % 4); kind < len(segmentEdits) {
				editedAt = 1 + random.IntN(len(exports)-1)
				kept := slices.DeleteFunc(paramsPattern.FindAllString(read(editedAt, logsFile), -1),
					func(params string) bool { return !strings.Contains(read(editedAt-1, logsFile), params) })
				original = kept[random.IntN(len(kept))]
				edited = regexp.MustCompile(segmentEdits[kind][0]).ReplaceAllString(original, segmentEdits[kind][1])
			}
			var names []string
			for i, number := range random.Perm(200)[:len(exports)] {
				logs := read(i, logsFile)
				if i >= editedAt { // a write to the metadata store raises the version
					version := gjson.Get(logs, "version")
					logs = logs[:version.Index] + fmt.Sprint(version.Int()+1) + logs[version.Index+len(version.Raw):]
					logs = strings.Replace(logs, original, edited, 1)
				}
				scheme := namingSchemes[random.IntN(len(namingSchemes))]
				names = append(names, fmt.Sprintf("captures/%c/", 'f'-random.IntN(2))+fmt.Sprintf(scheme, 1000*number+i))
				mustSucceed(t, os.CopyFS(names[i], fstest.MapFS{
					nodesFile: {Data: []byte(read(i, nodesFile))}, logsFile: {Data: []byte(logs)},
				}))
			}
			want := min(1, len(exports)-editedAt)

			for i, name := range names {
				if i != editedAt {
					mustExit(t, "golden accept "+name, 0)
					continue
				}
				if out := mustNotWrite(t, "golden accept "+name, 1); !strings.Contains(out, "(compared with goldens") {
					t.Errorf("the refusal names no golden file:\n%s", out)
				}
				mustExit(t, "golden accept --allow-new-errors "+name, 0)
			}
			mustExit(t, "golden check captures", 0)

			mustSucceed(t, os.RemoveAll("goldens"))
			if out := mustExit(t, "golden accept captures", want); strings.Count(out, "not accepted") != want {
				t.Errorf("accepting all at once: want %d refusals:\n%s", want, out)
			}
			mustSucceed(t, os.RemoveAll("goldens"))
			if _, out := reviewWith(strings.NewReader(strings.Repeat("a\n", len(names)))); strings.Count(out, "your consent") != want {
				t.Errorf("reviewing all at once: want %d requests for consent:\n%s", want, out)
			}
		})
	}
}
