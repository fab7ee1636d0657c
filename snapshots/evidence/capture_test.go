package evidence_test

import (
	"testing"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence"
)

// Both inputs have rows of the table loglet_workers for N1.
func TestHasRunningLogServer_IgnoresRowsFromDataDirectory(t *testing.T) {
	for name, want := range map[string]bool{"repaired": true, "data-directory": false} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.Open(t, "lost-disks/only-node-marked-data-loss/"+name+".tar.gz")
			if len(capture.Live.Loglets) == 0 {
				t.Fatal("the input has no rows of loglet_workers")
			}
			if got := capture.HasRunningLogServer(1); got != want {
				t.Errorf("HasRunningLogServer(N1) = %t, want %t", got, want)
			}
		})
	}
}

func TestConfiguredStoreType_NeedsNoClusterName(t *testing.T) {
	capture := testcapture.Open(t, "external-stores/bucket-refuses-after-restart/with-config.tar.gz")
	capture.Configs[0].ClusterName = "orders"
	if got := capture.ConfiguredStoreType(); got != evidence.ObjectStore {
		t.Errorf("ConfiguredStoreType() = %q, want %q", got, evidence.ObjectStore)
	}
}
