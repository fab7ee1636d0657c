package documents

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestGapForFile_InfersKindFromName(t *testing.T) {
	for name, want := range map[string]Kind{
		"metadata/nodes_config.json":      NodesConfig,
		"rule_book.json":                  RuleBook,
		"scheduling_plan":                 SchedulingPlan,
		"pp_epoch_65535.json":             EpochMetadata,
		"pp_epoch_65536.json":             "",
		"pp_epoch_N.json":                 "",
		"n1/.cluster-marker":              ClusterMarker,
		"bucket/3/latest.json":            SnapshotRepository,
		"x/snapshots/listing.txt":         SnapshotRepository,
		"snapshots/listing.md":            "",
		"restatectl/status.txt":           StatusOutput,
		"restatectl/metadata-servers.txt": StatusOutput,
		"restatectl/other.txt":            "",
		"status.txt":                      "",
		"config/n1.toml":                  ServerConfigs,
		"n1.toml":                         "",
	} {
		if got := GapForFile(name, "").Kind; got != want {
			t.Errorf("GapForFile(%q).Kind = %q, want %q", name, got, want)
		}
	}
}

func TestTableForFile(t *testing.T) {
	for name, want := range map[string]Kind{"a/sql-nodes.json": LiveNodes, "nodes.json": "", "sql-nodes": "", "sql-x.json": ""} {
		if got := TableForFile(name); got != want {
			t.Errorf("TableForFile(%q) = %q, want %q", name, got, want)
		}
	}
}

func TestGap_IsUnreadableOnlyIfInputWasSupplied(t *testing.T) {
	for gap, want := range map[*Gap]bool{
		{Damaged: true}:                         true,
		{Cause: CauseOf(errors.ErrUnsupported)}: true,
		{Cause: NotCopied}:                      true,
		{Cause: Undecodable}:                    true,
		{Cause: CauseOf(io.EOF)}:                false,
		{Cause: FailedRequest}:                  false,
		new(SkippedInput("notes", "")):          false,
	} {
		if got := gap.IsUnreadable(); got != want {
			t.Errorf("%#v.IsUnreadable() = %t, want %t", gap, got, want)
		}
	}
}

func TestParseRepositoryPath(t *testing.T) {
	const folder = "lsn_00921-snap_134PD"
	for name, want := range map[string]RepositoryPath{
		"3/latest.json":          {Partition: 3, Name: "latest.json"},
		"3/" + folder + "/1.sst": {Partition: 3, Folder: folder, Name: "1.sst"},
		"3/" + folder:            {Partition: 3, Folder: folder},
		"a/b/3/" + folder + "/":  {Root: "a/b", Partition: 3, Folder: folder},
	} {
		t.Run(name, func(t *testing.T) {
			got, ok := ParseRepositoryPath(name)
			if !ok {
				t.Fatalf("ParseRepositoryPath(%q) failed, want %+v", name, want)
			}
			if got != want {
				t.Errorf("ParseRepositoryPath(%q) = %+v, want %+v", name, got, want)
			}
		})
	}
	for _, name := range []string{"latest.json", "x/latest.json", "3/latest.json/", folder, "3/lsn_x-snap_1", "3/lsn_1-x"} {
		if IsRepositoryPath(name) {
			t.Errorf("IsRepositoryPath(%q) = true, want false", name)
		}
	}
}

func TestIsSecretParameter_FindsEachWordAnywhere(t *testing.T) {
	want := map[string]bool{"X-Amz-Date": true, "SIG": true, "region": false, "toke": false, "signal": false}
	for _, word := range secretWords {
		want[word+"-x"] = true
		want["x-"+strings.ToUpper(word)] = true
	}
	for name, isSecret := range want {
		if got := IsSecretParameter(name); got != isSecret {
			t.Errorf("IsSecretParameter(%q) = %t, want %t", name, got, isSecret)
		}
	}
}

func TestCauseOf_RecognizesWrappedUnsupportedError(t *testing.T) {
	if got := CauseOf(errors.Join(io.EOF, errors.ErrUnsupported)); got != Unsupported {
		t.Errorf("CauseOf(wrapped ErrUnsupported) = %q, want %q", got, Unsupported)
	}
}

func TestIsSecretName_RequiresWholeWord(t *testing.T) {
	for _, name := range []string{"partitions", "total-size", "port"} {
		if IsSecretName(name) {
			t.Errorf("IsSecretName(%q) = true, want false", name)
		}
	}
}
