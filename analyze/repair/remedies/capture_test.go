package remedies

import (
	"slices"
	"testing"

	"restate-lint/analyze/actions"
	"restate-lint/analyze/health"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/snapshots/evidence"
)

// A server without the metadata-server role waits, because its bucket refuses it.
func TestReachCluster_LooksForMetadataServersOnlyIfTheyMayExist(t *testing.T) {
	for name, want := range map[string]actionKinds{
		"with-config": {actions.DiagnoseStoreAccess},
		"capture": {
			actions.DiagnoseStoreAccess, actions.StartPossiblePeers, actions.ConfigurePeerAddresses,
			actions.RestoreMemberAddresses, actions.CopyDataDirs,
		},
	} {
		t.Run(name, func(t *testing.T) {
			capture := testcapture.Open(t, "external-stores/bucket-refuses-after-restart/"+name+".tar.gz")
			triage := &triage{status: health.Assess(capture), snapshot: capture}
			got := kindsOf(triage.reachCluster(&health.Condition{Cause: health.Cause(evidence.AwaitingStore)}))
			if !slices.Equal(got, want) {
				t.Errorf("reachCluster() = %v, want %v", got, want)
			}
		})
	}
}

// Restate refuses to run a metadata server beside an external store.
func TestJoinCluster_SuspectsExternalStoreOnlyWithoutMetadataServer(t *testing.T) {
	for reason, want := range map[evidence.FailureReason]bool{
		evidence.AwaitingStore: true, evidence.Joining: false, evidence.Unprovisioned: false,
	} {
		t.Run(string(reason), func(t *testing.T) {
			capture := testcapture.Open(t, "external-stores/bucket-refuses-after-restart/with-log.tar.gz")
			capture.Observations = evidence.Observations{{Reason: reason}}
			list := kindsOf((&triage{snapshot: capture}).joinCluster(new(health.Condition)))
			if got := slices.Contains(list, actions.DiagnoseStoreAccess); got != want {
				t.Errorf("joinCluster() = %v, want %s in it: %t", list, actions.DiagnoseStoreAccess, want)
			}
		})
	}
}
