package structure

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestMeasure_ListsThePackagesWithBenchmarks(t *testing.T) {
	withBenchmarks := make(map[string]bool)
	forEachFile(t, func(name string) {
		if strings.HasSuffix(name, "_test.go") && strings.Contains(readModuleFile(t, name), "\nfunc Benchmark") {
			withBenchmarks["./"+path.Dir(name)] = true
		}
	})
	step := regexp.MustCompile(`(?s)\nbenchmarks\(\) \{.*?\n\}`).FindString(readModuleFile(t, ".ci/measure"))
	listed := regexp.MustCompile(`\./\S+`).FindAllString(step, -1)
	if diff := cmp.Diff(slices.Sorted(maps.Keys(withBenchmarks)), listed); diff != "" {
		t.Errorf("packages mismatch (-with benchmarks +listed in .ci/measure):\n%s", diff)
	}
}
