package recording

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"restate-lint/analyze/remediation"
	"restate-lint/analyze/remediation/actions"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
)

var dir = testpath.Captures("recordings")

func read(t *testing.T, name string) Recording {
	t.Helper()
	r, err := Read(filepath.Join(dir, name))
	if err != nil || len(r) == 0 {
		t.Fatalf("%s has %d entries: %v", name, len(r), err)
	}
	return r
}

func recordedScenarios(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.ndjson"))
	if len(files) == 0 {
		t.Fatalf("%s has no recordings: %v", dir, err)
	}
	for _, file := range files {
		names = append(names, strings.TrimSuffix(filepath.Base(file), ".ndjson"))
	}
	return names
}

func TestReplay_AgreesWithLiveRuns(t *testing.T) {
	for _, name := range recordedScenarios(t) {
		t.Run(name, func(t *testing.T) {
			err := read(t, name).Replay()
			if err != nil {
				t.Error(err)
			}
			if errors.Is(err, ErrPlanChanged) {
				t.Logf("If the new plan is intended, prove it:\n"+
					"go test -tags live -v -timeout 0 ./internal/testing/livecluster -run 'TestScenarios/^%s$' -update", name)
			}
		})
	}
}

func TestReplay_FailsOnlyOnChangesThatMatter(t *testing.T) {
	trim := func(e *Entry) int {
		return slices.IndexFunc(e.Taken, func(s Step) bool { return strings.Contains(s.Command, "--trim-log") })
	}
	for name, test := range map[string]struct {
		edit func(first *Entry)
		want error
	}{
		"other command":       {func(e *Entry) { e.Taken[trim(e)].Command += " 1" }, ErrPlanChanged},
		"other order":         {func(e *Entry) { slices.Reverse(e.Taken) }, ErrPlanChanged},
		"other branch":        {func(e *Entry) { e.Situation.IsDiskLost = false }, ErrPlanChanged},
		"added change":        {func(e *Entry) { e.Taken = e.Taken[:trim(e)+1] }, ErrPlanChanged},
		"dropped manual step": {func(e *Entry) { e.Taken = append(e.Taken, Step{Action: actions.StopNodes}) }, ErrPlanChanged},
		"other node": {func(e *Entry) {
			for i := range e.Taken {
				e.Taken[i].Args.Nodes = []cluster.NodeID{1}
			}
		}, ErrPlanChanged},
		"missed outage":  {func(e *Entry) { e.Client = ClientView{Unavailable: []cluster.PartitionID{0, 1, 2, 3}} }, ErrRefuted},
		"missed finding": {func(e *Entry) { e.Expected.Finding = "no-partitions" }, ErrUnexpected},
		"false alarm":    {func(e *Entry) { e.Expected.Verdict = Clear }, ErrUnexpected},
		"false error":    {func(e *Entry) { e.Expected.Verdict = NoError }, ErrUnexpected},
		"other checks":   {func(e *Entry) { e.Taken = slices.DeleteFunc(e.Taken, Step.IsCheck) }, nil},
		"merged repeat":  {func(e *Entry) { e.Taken = slices.Insert(e.Taken, trim(e), e.Taken[trim(e)]) }, nil},
		"renamed action": {func(e *Entry) { e.Taken[trim(e)].Action = "former-name" }, nil},
	} {
		t.Run(name, func(t *testing.T) {
			r := read(t, "wiped-disk")[:1]
			test.edit(r[0])
			if err := r.Replay(); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
		})
	}
}

func TestReplay_FailsOnSwappedCaptures(t *testing.T) {
	r := read(t, "two-killed")
	outage, healthy := r[0], r[len(r)-1]
	outage.Capture, healthy.Capture = healthy.Capture, outage.Capture
	for _, entry := range []*Entry{outage, healthy} {
		if err := (Recording{entry}).Replay(); !errors.Is(err, ErrRefuted) || !errors.Is(err, ErrUnexpected) {
			t.Errorf("the client saw %+v, and the replay returns %v", entry.Client, err)
		}
	}
}

// provedUnrecorded are the actions that live runs proved without leaving a recording. Add nothing
// here: record a scenario instead.
var provedUnrecorded = strings.Fields(`
	abandon-snapshots add-log-server-role add-metadata-member add-node add-worker allow-empty-disk
	await-active-replicas await-partitions-moved change-snapshot-destination check-snapshot-destination
	compact-storage configure-snapshots create-missing-snapshots
	drain-former-log-server drain-log-server drain-unlocated-servers drain-worker enable-log-server-reads
	enable-scheduler end-metadata-migration end-sequencer-backoff fix-address-placeholder free-disk-space
	join-metadata-store lower-log-replication lower-partition-replication move-log-writes
	move-to-writable-servers raise-partition-replication raise-replication reactivate-worker recreate-lost-node
	rejoin-metadata-store remove-metadata-member remove-nodes remove-stand-in renew-generation reopen-logs
	replicate-logs restart-nodes restart-with-change restore-node-name restore-old-disk
	restore-writable set-partition-count start-empty start-newer-release start-nodes start-stand-in
	stop-nodes trim-logs undo-downgrade unfreeze-leadership unfreeze-placement unpin-leader use-all-log-servers`)

// An action with preconditions must have been run on a cluster, or else its steps must say that it is
// untested. With -v, the test lists all actions without proof, apart from checks.
func TestActions_AreProvedOrMarkedUntested(t *testing.T) {
	proved := slices.Clone(provedUnrecorded)
	for _, name := range recordedScenarios(t) {
		for _, entry := range read(t, name) {
			for _, step := range entry.Taken {
				if !step.WasNeedless {
					proved = append(proved, string(step.Action))
				}
			}
		}
	}
	var unproved []actions.Kind
	for _, kind := range remediation.ActionKinds() {
		if slices.Contains(proved, string(kind)) || (Step{Action: kind}).IsCheck() {
			continue
		}
		unproved = append(unproved, kind)
		if remediation.ChangesCluster(kind) && !remediation.IsUntested(kind) {
			t.Errorf("no recording has %s, and the catalog does not mark it as untested", kind)
		}
	}
	t.Logf("%d actions have no proof: %v", len(unproved), unproved)
}
