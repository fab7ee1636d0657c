package commands_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"
)

// A reportCheck is a command on real captures, with facts that its JSON
// report must have. Each key of facts is a gjson path, and each value is JSON, or "" if the path must
// select nothing.
type reportCheck struct {
	command string
	exit    int
	facts   map[string]string
}

// finding returns the path of a field of the first finding of a rule in a report of check.
func finding(rule, field string) string {
	return `captures.0.findings.#(rule=="` + rule + `").` + field
}

const (
	onlyCopy   = `captures.0.findings.#(fingerprint=="segment-replication-outdated@node/N1")`
	healthPath = "captures.0.health."
)

var membersChecks = []reportCheck{
	// Restate 1.7.12 grew from one node to three. Without N1, no new replica started.
	{"check grown-from-one-node/documents.tar.gz", 0, map[string]string{onlyCopy + ".severity": `"warning"`, onlyCopy + ".affected.count": "4"}},
	{"check grown-from-one-node/grown.tar.gz", 0, map[string]string{
		onlyCopy + ".steps.0.action": `"trim-logs"`, healthPath + "fault_tolerance": `"none"`,
	}},
	{"check grown-from-one-node/n1-down.tar.gz", 0, map[string]string{onlyCopy + ".affected.count": "4"}},
	{"whatif --without N1 grown-from-one-node/grown.tar.gz", 0, map[string]string{
		"unreadable_segments.certain": `["0_0","1_0","2_0","3_0"]`, "bootstraps.#.source": `["none"]`,
	}},
	{"whatif --without N3 grown-from-one-node/grown.tar.gz", 0, map[string]string{"unreadable_segments.certain": ""}},

	// A server with an empty disk took the id of the removed N3. Without N2, no partition was rebuilt.
	{"diff id-reused-empty-disk/before-documents.tar.gz id-reused-empty-disk/after-documents.tar.gz", 1, map[string]string{
		`findings.#(fingerprint=="node-id-reused@node/N3/part/segments").affected.count`: "12", `findings.#(kind=="resolved")`: "",
	}},
	{"diff id-reused-empty-disk/before.tar.gz id-reused-empty-disk/after.tar.gz", 1, map[string]string{
		`findings.#(fingerprint=="node-id-reused@node/N3/part/segments").kind`: `"new"`, `findings.#(kind=="resolved")`: "",
		`events.#(fact=="data")`: "",
	}},
	{"check id-reused-empty-disk/after.tar.gz", 0, map[string]string{healthPath + `conditions.#(kind=="possibly-wiped").nodes`: `["N3"]`}},
	{"check id-reused-empty-disk/after-digest.tar.gz", 0, map[string]string{healthPath + `conditions.#(kind=="possibly-wiped").nodes`: `["N3"]`}},
	{"whatif --without N2 id-reused-empty-disk/after.tar.gz", 0, map[string]string{
		"unreadable_segments.possible.#": "8", "bootstraps.#.source": `["unknown"]`,
	}},

	// The log server N5 was erased, and a node with only an ingress got its id.
	{"check id-taken-by-ingress/taken-documents.tar.gz", 1, map[string]string{finding("nodeset-unknown-node", "affected.count"): "2"}},
	{"check id-taken-by-ingress/taken.tar.gz", 1, map[string]string{finding("nodeset-unknown-node", "subject.node"): `"N5"`}},
	{"diff id-taken-by-ingress/unknown-documents.tar.gz id-taken-by-ingress/taken-documents.tar.gz", 1, map[string]string{
		`findings.#(fingerprint%"nodeset-*")`: "",
	}},

	// N4 was restarted without the metadata-server role. After its removal, the store lost its quorum.
	{"removable N4 voter-without-role/capture.tar.gz", 1, map[string]string{
		"nodes.0.blockers.#.kind": `["metadata-member"]`, "nodes.0.steps.0.action": `"remove-metadata-member"`,
	}},
	{"check voter-without-role/documents.tar.gz", 0, map[string]string{finding("role-state-mismatch", "subject.node"): `"N4"`}},
	{"check voter-without-role/capture.tar.gz", 0, map[string]string{finding("role-state-mismatch", "subject.node"): `"N4"`}},
	// restatectl drained N4, which lacks the log-server role, only with --force.
	{"removable N4 log-server-without-role/capture.tar.gz", 1, map[string]string{"nodes.0.steps.0.action": `"drain-former-log-server"`}},
	// Partition 2 is frozen on N2 and N3, which is no worker. It stopped with N2.
	{"whatif --without N2 frozen-on-a-non-worker/capture.tar.gz", 1, map[string]string{`after.partitions.unavailable.#(==2)`: "2"}},

	// With {region: 1, zone: 2}, three logs stayed sealed until the replication was {zone: 2}.
	{"check zones-below-one-region/after.tar.gz", 1, map[string]string{
		healthPath + "partitions.unavailable": "[0,2,3]",
		healthPath + "steps.#.command":        `["restatectl config set --log-replication '{zone: 2}'"]`,
	}},
	{"check zones-below-one-region/after-documents.tar.gz", 1, map[string]string{finding("replication-unsatisfiable", "severity"): `"error"`}},
	{"whatif --replication {region:1,zone:2} zones-below-one-region/before.tar.gz", 1, map[string]string{
		"logs.may_be_rejected": "true", "logs.example_nodeset": "",
	}},
	{"whatif --replication {zone:2} zones-below-one-region/before.tar.gz", 1, map[string]string{"logs.possible": "true"}},
	// N3 moved to the zone of N2, after both had acknowledged all records. Every partition responded.
	{"check zone-changed-idle/capture.tar.gz", 0, map[string]string{healthPath + "service": `"available"`}},
	// N5 leads partition 3, and is not its sequencer yet. The partition stopped with N5.
	{"whatif --without N5 sequencer-about-to-move/capture.tar.gz", 3, map[string]string{"after.partitions.unknown": "[3]"}},

	// N2 runs on the data directory of an earlier cluster with the same name.
	{"check disk-of-another-cluster/capture.tar.gz", 1, map[string]string{
		finding("log-store-foreign", "subject.node"): `"N2"`, healthPath + "steps.#.action": `["stop-foreign-nodes"]`,
		healthPath + `conditions.#(kind=="disks-needed")`: "",
	}},
	{"check disk-of-another-cluster/with-data-dir.tar.gz", 1, map[string]string{
		finding("fingerprint-mismatch", "caused_by"): `["log-store-foreign@node/N2"]`,
	}},
}

func membersCapture(name string) string { return filepath.Join("testdata", "members", name) }

// A registered member need not hold copies, and a role need not match a state.
func TestMembers_MatchRunningClusters(t *testing.T) {
	runReportChecks(t, membersChecks, membersCapture)
}

// runReportChecks runs each check as a subtest. locate returns the path of a capture that it names.
func runReportChecks(t *testing.T, checks []reportCheck, locate func(name string) string) {
	t.Helper()
	for _, check := range checks {
		t.Run(check.command, func(t *testing.T) {
			args := slices.Insert(strings.Fields(check.command), 1, "--format", "json")
			for i, arg := range args {
				if strings.HasSuffix(arg, ".tar.gz") {
					args[i] = locate(arg)
				}
			}
			code, stdout, stderr := runCLI(t, nil, args...)
			if code != check.exit || !gjson.Valid(stdout) {
				t.Errorf("exit code %d, want %d: %s", code, check.exit, stderr)
			}
			for path, text := range check.facts {
				var want any
				if text != "" && json.Unmarshal([]byte(text), &want) != nil {
					t.Fatalf("%s is not JSON", text)
				}
				if got := gjson.Get(stdout, path); !reflect.DeepEqual(got.Value(), want) {
					t.Errorf("%s is %s, want %s", path, got.Raw, text)
				}
			}
		})
	}
}

func TestGoldenCheck_ReusedIDResolvesNothing(t *testing.T) {
	dir := t.TempDir()
	capture := filepath.Join(dir, "prod.tar.gz")
	golden := func(name string, args ...string) (int, string) {
		content, err := os.ReadFile(membersCapture("id-reused-empty-disk/" + name))
		if err != nil || os.WriteFile(capture, content, 0o600) != nil {
			t.Fatal("the capture cannot be copied:", err)
		}
		code, stdout, _ := runCLI(t, nil, slices.Concat([]string{"golden"}, args, []string{"--dir", filepath.Join(dir, "golden"), capture})...)
		return code, stdout
	}
	golden("before-documents.tar.gz", "accept", "--allow-new-errors")
	code, report := golden("after-documents.tar.gz", "check")
	if code != 1 || !strings.Contains(report, "[node-id-reused]") || strings.Contains(report, "Resolved") {
		t.Errorf("exit code %d:\n%s", code, report)
	}
}
