package analyze

import (
	"fmt"
	"slices"
	"testing"

	"golang.org/x/tools/txtar"

	"restate-lint/analyze/sim"
	"restate-lint/internal/testing/testcapture"
)

func TestClassifyOption(t *testing.T) {
	for name, want := range map[string]OptionKind{
		"experimental-enable-vqueues":             ExperimentalOption,
		"worker.disable-scheduler":                MaintenanceOption,
		"worker.rocksdb-disable-auto-compactions": MaintenanceOption,
		"admin.maintenance-window":                MaintenanceOption,
		"metadata-migration-mode":                 MaintenanceOption,
		"admin.disable-web-ui":                    "",
		"cluster-name":                            "",
		"tracing-headers.experimental":            "",
	} {
		if got := classifyOption(name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestDescribeOptions_ListsOnlySpecialOptionsInForce(t *testing.T) {
	e := sim.NewEvidence(testcapture.ReadArchive(t, "options", txtar.Parse([]byte(`-- nodes_config.json --
{"version":1,"cluster_name":"c","nodes":[[1,{"Node":{"name":"n1","address":"http://n1/","current_generation":[1,1],"roles":["worker"]}}]]}
-- sql-config.json --
[{"plain_node_id":"N1","gen_node_id":"N1:1","key":"worker.disable-scheduler","value":"true"},
 {"plain_node_id":"N1","gen_node_id":"N1:1","key":"experimental-enable-vqueues","value":"false"},
 {"plain_node_id":"N1","gen_node_id":"N1:1","key":"cluster-name","value":"c"}]
`))))
	e.MigratingMetadata = true
	var got []string
	for _, option := range describeOptions(e) {
		got = append(got, fmt.Sprintf("%s %v", option.Name, option.Nodes))
	}
	if want := []string{"metadata-migration-mode [N1]", "worker.disable-scheduler [N1]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestDescribeSources_ListsEachSupersededCopyOnce(t *testing.T) {
	archive := new(txtar.Archive)
	for version := 1; version <= 3; version++ {
		archive.Files = append(archive.Files, txtar.File{
			Name: fmt.Sprint(version, ".json"),
			Data: fmt.Appendf(nil, `{"version":%d,"cluster_name":"c","name_lookup":{},"nodes":[]}`, version),
		})
	}
	var got []string
	for _, source := range describeSources(testcapture.ReadArchive(t, "copies", archive)) {
		got = append(got, fmt.Sprintf("%s<%s", source.Source, source.SupersededBy))
	}
	if want := []string{"1.json<3.json", "2.json<3.json", "3.json<"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
