package commands_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
)

// withoutKey returns the JSON value v without the first *count fields that are called key, including
// those in the parameters of segments.
func withoutKey(v gjson.Result, key string, count *int) string {
	if strings.HasPrefix(v.Str, `{"`) {
		return fmt.Sprintf("%q", withoutKey(gjson.Parse(v.Str), key, count))
	}
	if v.Type != gjson.JSON {
		return v.Raw
	}
	var parts []string
	for name, value := range v.ForEach {
		switch {
		case v.IsArray():
			parts = append(parts, withoutKey(value, key, count))
		case name.Str == key && *count > 0:
			*count--
		default:
			parts = append(parts, name.Raw+":"+withoutKey(value, key, count))
		}
	}
	return v.Raw[:1] + strings.Join(parts, ",") + v.Raw[len(v.Raw)-1:]
}

// Each key of a healthy export is deleted at its first place, and at all places.
func TestMissingKey_IsNoFaultOfTheCluster(t *testing.T) {
	t.Run("zones", func(t *testing.T) {
		dir := t.TempDir()
		if err := os.CopyFS(dir, os.DirFS(testpath.Captures("exports/zone-aware-1.7.12/0-healthy"))); err != nil {
			t.Fatal(err)
		}
		checkWithoutEachKey(t, dir, "nodes_config", "bifrost_config", "partition_table", "pp_epoch_0", "schema_registry")
	})
	t.Run("live state", func(t *testing.T) {
		dir := testcapture.Extract(t, testpath.Module("snapshots/examples/healthy.tar.gz"))
		checkWithoutEachKey(t, filepath.Join(dir, "capture"), "nodes_config")
	})
}

func checkWithoutEachKey(t *testing.T, dir string, documents ...string) {
	keyPattern := regexp.MustCompile(`"([A-Za-z_]+)\\?":`)
	for _, name := range documents {
		file := filepath.Join(dir, "metadata", name+".json")
		intact, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		places := make(map[string]int)
		for _, match := range keyPattern.FindAllStringSubmatch(string(intact), -1) {
			places[match[1]]++
		}
		for key, all := range places {
			for count := range map[int]bool{1: true, all: true} {
				t.Run(fmt.Sprint(name, "/", key, "/", count), func(t *testing.T) {
					abridged := withoutKey(gjson.ParseBytes(bytes.TrimSpace(intact)), key, &count)
					if err := os.WriteFile(file, []byte(abridged), 0o600); err != nil {
						t.Fatal(err)
					}
					defer os.WriteFile(file, intact, 0o600)
					code, report, _ := runCLI(t, nil, "check", "--format", "json", dir)
					if code != 0 && code != 3 {
						t.Errorf("check exits with %d, want 0 or 3", code)
					}
					if got := gjson.Get(report, `captures.0.findings.#(severity=="error")#.rule`).Raw; got != "[]" {
						t.Errorf("check reports the errors %s, want none", got)
					}
				})
			}
		}
	}
}

func TestCheck_PassesOnlyTheCleanHandwrittenExport(t *testing.T) {
	dir := testcapture.Unpack(t, "testdata/handwritten.txtar")
	exports, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	vagueHeadline := regexp.MustCompile(`(?m)^[A-Z0-9, ]+: The capture does not show whether`)
	for _, export := range exports {
		t.Run(export.Name(), func(t *testing.T) {
			files, _ := filepath.Glob(filepath.Join(dir, export.Name(), "*"))
			code, stdout, stderr := runCLI(t, nil, append([]string{"check"}, files...)...)
			want := []int{1, 3}
			if export.Name() == "state-clean" {
				want = []int{0}
			}
			if !slices.Contains(want, code) {
				t.Errorf("check exits with %d, want one of %v:\n%s%s", code, want, stdout, stderr)
			}
			if vagueHeadline.MatchString(stdout) {
				t.Errorf("the headline does not begin with the mistake:\n%s", stdout)
			}
		})
	}
}
