package upgrade

import (
	"slices"
	"testing"

	"restate-lint/rules"
	"restate-lint/snapshots/compat"
)

// An old restate-lint may be run during an upgrade to a release that it does not know.
func TestEvaluate_UnknownReleaseIsUnknown(t *testing.T) {
	unknownReleases := []string{"1.9.0", "1.10.0", "2.0.0"}
	for _, running := range []string{"1.4.0", "1.8.1", "1.9.0", "2.0.0"} {
		t.Run(running, func(t *testing.T) {
			s := snapshotOf(t, map[string]string{"nodes_config.json": `{"version":1,"cluster_name":"c","nodes":[
[1,{"Node":{"name":"a","roles":[],"current_generation":[1,1],"binary_version":"` + running +
				`"}}],[2,{"Node":{"name":"b","roles":[],"current_generation":[2,1],"binary_version":"1.8.1"}}]]}`})
			for _, request := range []Request{
				{RollbackTo: compat.Release(8, 1)},
				{RollbackTo: compat.Release(7, 14)},
				{To: compat.Release(8, 1)},
				{To: compat.Release(10, 0)},
				{To: compat.Release(10, 0), RollbackTo: compat.Release(8, 1)},
			} {
				report, err := Evaluate("test", s, rules.All(), request)
				if err != nil {
					continue // the request is invalid for this cluster
				}
				for r := report; r != nil; r = r.Alternative {
					newest := r.To.String()
					if r.To.IsZero() { // a rollback
						newest = running
					}
					if !slices.Contains(unknownReleases, newest) {
						continue
					}
					if r.Verdict == VerdictGo {
						t.Errorf("to %s, back to %s: Verdict = go, want another verdict", r.To, r.RollbackTo)
					}
					if got := findingIDs(r.ofClass(Unknown)); !slices.Contains(got, "unknown-release") {
						t.Errorf("to %s, back to %s: the unknowns are %q, want unknown-release among them",
							r.To, r.RollbackTo, got)
					}
				}
			}
		})
	}
}

func TestEvaluate_RejectsInvalidRequests(t *testing.T) {
	for name, test := range map[string]struct {
		request Request
		want    string
	}{
		"no target": {Request{}, "specify a release to upgrade to or to roll back to"},
		"rollback beyond the upgrade": {Request{To: compat.Release(7, 13), RollbackTo: compat.Release(8, 1)},
			"cannot roll back to 1.8.1: it is newer than 1.7.13"},
		"upgrade to an older release": {Request{To: compat.Release(7, 3)},
			"the cluster already runs 1.7.12: use --rollback-to to check a rollback to 1.7.3"},
		"rollback to a newer release": {Request{RollbackTo: compat.Release(8, 1)},
			"1.8.1 is newer than 1.7.12, which the cluster runs: use --to to check an upgrade"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Evaluate("test", snapshotOf(t, singleNodeFiles("1.7.12")), rules.All(), test.request)
			if err == nil || err.Error() != test.want {
				t.Errorf("Evaluate() error = %v, want %q", err, test.want)
			}
		})
	}
}
