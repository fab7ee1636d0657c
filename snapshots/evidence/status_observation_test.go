package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/google/go-cmp/cmp"

	"restate-lint/analyze/health"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/load"
)

// readObservations builds a snapshot from files and formats each observation as "observer: target
// state reason".
func readObservations(t testing.TB, files map[string]string) (s *evidence.Capture, lines []string) {
	t.Helper()
	fsys, names := fstest.MapFS{}, []string{}
	for name, text := range files {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
		names = append(names, name)
	}
	slices.Sort(names)
	s, err := load.ReadFS("c", fsys, names...)
	if err != nil {
		t.Fatal(err)
	}
	for _, observation := range s.Observations {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%v: %v %s %s", observation.Observer, observation.Target,
			observation.State, observation.Reason)))
	}
	return s, lines
}

const nodesWithN2Dead = `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"plain_node_id":"N2","gen_node_id":"N2:1","state":"dead"},{"plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"}]`

// N1 sees N3 alive by gossip but cannot connect to it. That leaves N1 as the only possible
// observer.
func TestObservations_InferObserverFromWarningsAndTables(t *testing.T) {
	const stderr = "WARNING (partial results): N3: External error: handshake failed: tcp connect error WARNING (partial results): N2: External error: node N2:1 was shut down or removed"
	_, got := readObservations(t, map[string]string{
		"capture.json": string(recordFile( // one failed query alone would only be lost evidence
			commandResult("sql --json SELECT * FROM loglet_workers", 0, stderr),
			commandResult("sql --json SELECT * FROM partition_state", 0, stderr)).Data),
		"nodes.json": nodesWithN2Dead,
	})
	want := []string{"N1: N1:2 alive", "N1: N2:0 offline shut down", "N1: N2:1 dead", "N1: N3:0 offline no connection", "N1: N3:1 alive"}
	slices.Sort(got)
	if diff := cmp.Diff(want, slices.Compact(got)); diff != "" {
		t.Errorf("Observations mismatch (-want +got):\n%s", diff)
	}
}

// Node names that resemble other cells, or contain wide characters, must not shift the columns.
func TestStatusOutput_ParsesUptimes(t *testing.T) {
	s, got := readObservations(t, map[string]string{"nodes.json": nodesWithN2Dead, "status.txt": `Node Configuration (v12)
 NODE-ID  NAME          UPTIME    METADATA  LEADER  ROLES
 N1:2     5m offline    1h 2m 3s  Member    1       admin
 N2       节点  1s      offline                     admin
          N3  offline                               
 N3:1     $(x) | ; /*    n/a       Member    0       admin
 N4:1     x             soon      Member    0       admin
`})
	for _, want := range []string{"N0: N1:2 alive", "N0: N2:0 offline"} {
		if !slices.Contains(got, want) {
			t.Errorf("%q is missing from\n%s", want, strings.Join(got, "\n"))
		}
	}
	if len(got) != 7 { // the uptime of N4 cannot be parsed
		t.Errorf("read %d observations, want 7:\n%s", len(got), strings.Join(got, "\n"))
	}
	for id, want := range map[cluster.NodeID]time.Duration{1: time.Hour + 2*time.Minute + 3*time.Second, 2: 0, 3: 0, 4: 0} {
		if uptime := s.Observations.Uptime(id); uptime != want {
			t.Errorf("Uptime(%v) = %v, want %v", id, uptime, want)
		}
	}
}

// Status output is often mangled by a terminal, a mail client or a chat. An unparsable table must
// never be reported as if all nodes had responded.
func TestStatusOutput_FindsOfflineNodesInPastedText(t *testing.T) {
	const status = `Node Configuration (v30)
 NODE-ID  NAME  UPTIME   METADATA  ROLES
 N1:2     n1    7m 59s   Member    admin
 N3       n3    offline            admin

 NODE  STATUS  LEADER
 N1    Member  N1
`
	const down, unclear = "restatectl reports that N3 is offline", "this restatectl output has no nodeset to check"
	lines := func(mark string) string { return mark + strings.ReplaceAll(status, "\n", "\n"+mark) }
	colors := strings.NewReplacer("offline", "\x1b[31moffline\x1b[0m", "N3", "\x1b[1mN3\x1b[m",
		"UPTIME", "\x1b[1mUPTIME\x1b[0m")
	const partitions = "Alive partition processors (nodes config v30)\n ID  NODE  MODE\n 0   N1:2  Leader\n\n" +
		"☠️ Dead nodes\n NODE  LAST-SEEN\n N3    33 seconds ago\n"
	for name, test := range map[string]struct{ pasted, want string }{
		"unchanged":          {status, down},
		"colors":             {colors.Replace(status), down},
		"colors without ESC": {strings.ReplaceAll(status, "offline", "[31moffline[0m"), down},
		"CRLF":               {strings.ReplaceAll(status, "\n", "\r\n"), down},
		"quoted in a mail":   {lines("> "), down},
		"in a frame":         {lines("│ "), down},
		"between prompts":    {"$ restatectl status\n" + status + "$ ", down},
		"code block":         {"```\n" + status + "```\n", down},
		"emphasized cell":    {strings.ReplaceAll(status, "offline", "*offline*"), unclear},
		"joined to one line": {strings.Join(strings.Fields(status), " "), unclear},
		"no offline node":    {strings.ReplaceAll(status, "offline", "now"), "restatectl reports that N1 and N3 responded"},
		"list of dead nodes": {partitions, down},
	} {
		t.Run(name, func(t *testing.T) {
			s, err := load.ReadFS("c", fstest.MapFS{"status.txt": {Data: []byte(test.pasted)}}, "status.txt")
			if err == nil {
				t.Fatal("ReadFS() succeeded, want an error for an input without documents")
			}
			got := s.NoDocumentsError(true, health.SummarizeNodeTable(s.Observations)).Error()
			if !strings.Contains(got, test.want) {
				t.Errorf("NoDocumentsError() = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

// The capture script queries every node first, and one node again at the end. A node whose address
// leads to a different node must not be named as the observer.
func TestObservations_AttributedToQueriedNodes(t *testing.T) {
	s, got := readObservations(t, map[string]string{
		"capture.json": string(recordFile(
			commandResult("sql --json SELECT 'N1' AS seen_by, plain_node_id FROM nodes", 1, "Error: transport error: tcp connect error"),
			commandResult("sql --json SELECT 'N4' AS seen_by, plain_node_id FROM nodes", 124, "no answer within 5 seconds"),
			// N5 lacks the admin role
			commandResult("sql --json SELECT 'N5' AS seen_by, plain_node_id FROM nodes", 1, "protocol error: 404 Not Found"),
		).Data),
		"witnesses.json": `[
			{"seen_by":"N3","plain_node_id":"N1","gen_node_id":"N1:2","state":"dead"},{"seen_by":"N3","plain_node_id":"N2","gen_node_id":"N2:1","state":"alive"},
			{"seen_by":"N3","plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"},
			{"seen_by":"N2","plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"seen_by":"N2","plain_node_id":"N2","gen_node_id":"N2:1","state":"dead"},
			{"seen_by":"N2","plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"}]`,
		"nodes.json": `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"plain_node_id":"N2","gen_node_id":"N2:2","state":"alive"}]`,
	})
	want := []string{
		"N0: N1:0 offline no connection", "N0: N1:2 alive", "N0: N1:2 alive", "N0: N2:1 dead", "N0: N2:2 alive",
		"N0: N3:1 alive", "N0: N4:0 offline capture timed out", "N0: N5:0 alive",
		"N3: N1:2 dead", "N3: N2:1 alive", "N3: N3:1 alive",
	}
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Observations mismatch (-want +got):\n%s", diff)
	}
	for id, want := range map[cluster.NodeID]bool{1: false, 2: true} {
		if got := s.Observations.RestartedDuringCapture(id); got != want {
			t.Errorf("RestartedDuringCapture(%v) = %t, want %t", id, got, want)
		}
	}
}

// The reached_by query makes each node contact all peers. Its warnings name the peers that this
// node cannot connect to, regardless of where the capture runs.
func TestObservations_RecordPeerReachability(t *testing.T) {
	reaches := func(id string, exit int, problem string) string {
		return commandResult("--request-timeout 3000 sql --json SELECT '"+id+
			"' AS reached_by, count(*) FROM config WHERE key = 'cluster-name'", exit, problem)
	}
	_, got := readObservations(t, map[string]string{
		"capture.json": string(recordFile(
			reaches("N1", 0, ""),
			reaches("N2", 0, "WARNING (partial results): N3: External error: handshake failed: tcp connect error"),
			reaches("N3", 124, "no answer within 5 seconds"),
			reaches("N1", 0, "WARNING (partial results): N3: Internal error: No such scanner. It could have expired due to a long period of inactivity."),
			reaches("N1", 0, "WARNING (partial results): N3: External error: target service has not started serving requests yet"),
		).Data),
		"nodes.json": nodesWithN2Dead,
	})
	want := []string{"N0: N1:2 alive", "N0: N2:1 dead", "N0: N3:1 alive", "N1: N1:0 alive", "N1: N1:0 alive", "N1: N1:0 alive",
		"N1: N3:0 alive", "N1: N3:0 alive not ready", "N2: N2:0 alive", "N2: N3:0 offline no connection"}
	slices.Sort(got)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Observations mismatch (-want +got):\n%s", diff)
	}
}

// The error texts come from restatectl 1.7.12 and 1.8.1.
func TestObservations_ClassifyFailureReasons(t *testing.T) {
	const refused = `code: 'The service is currently unavailable', message: "tcp connect error", source: tonic::transport::Error(Transport, ConnectError(ConnectError("tcp connect error", 10.0.0.1:5122, `
	for problem, want := range map[string]string{
		refused + `Os { code: 111, kind: ConnectionRefused, message: "Connection refused" })))`: "offline connection refused",
		refused + "Os { code: 111, kind: Connecti":                                              "offline connection refused",
		refused + `Custom { kind: TimedOut, error: Elapsed(()) })))`:                            "offline not reachable",
		refused + `Os { code: 113, kind: HostUnreachable, message: "Host is unreachable" })))`:  "offline not reachable",
		refused: "offline no connection",
		`message: "Timeout expired", source: tonic::transport::Error(Transport, TimeoutExpired(()))`: "offline timeout",
		"code: 'The service is currently unavailable', message: \"svc is not ready yet\"":            "alive not ready",
		"while receiving response with status: 404 Not Found":                                        "alive",
		"something new": "unknown reason",
	} {
		_, got := readObservations(t, map[string]string{
			"capture.json": string(recordFile(commandResult("sql --json SELECT 'N1' AS seen_by, state FROM nodes", 1, problem)).Data),
			"nodes.json":   nodesWithN2Dead,
		})
		if !slices.Contains(got, strings.TrimSpace("N0: N1:0 "+want)) && !slices.Contains(got, "N0: N1:0  "+want) {
			t.Errorf("after the error %q, the observations are %q, want N1 to be %q", problem, got, want)
		}
	}
}

// The input is the output of `restatectl metadata-server list-servers` 1.7.12 with one server down
// and a removed node that is still a member.
func TestStatusOutput_ParsesMetadataMembers(t *testing.T) {
	s, got := readObservations(t, map[string]string{"nodes.json": nodesWithN2Dead, "metadata-servers.txt": `Metadata service
 NODE  STATUS   VERSION  LEADER  MEMBERS     APPLIED  COMMITTED  TERM  LOG-LENGTH  SNAP-INDEX  SNAP-SIZE 
 N1    Member   v9       N1      [N1,N2]     474      474        8     89          385         5.1 KiB   
 N3    Member   v10      N1      [N1,N2,N7]  474      474        8     89          385         5.1 KiB   
 N8    Standby  v0       -       []          0        0          0     0           0           0 B       

🔌 Unreachable nodes
 NODE  REASON
 N2    code: 'The service is currently unavailable', message: "tcp connect error", source: tonic::transport::Error(Transport, ConnectError(ConnectError("tcp connect error", 127.0.0.1:30220, Os { code: 111, kind: ConnectionRefused, message: "Connection refused" })))
`})
	for _, want := range []string{"N0: N1:0 alive", "N0: N2:0 offline connection refused", "N0: N3:0 alive", "N0: N8:0 alive"} {
		if !slices.Contains(got, want) {
			t.Errorf("%q is missing from\n%s", want, strings.Join(got, "\n"))
		}
	}
	if members := s.Observations.MetadataMembers(); !slices.Equal(members, []cluster.NodeID{1, 2, 7}) {
		t.Errorf("the members are %v, want %v", members, []cluster.NodeID{1, 2, 7})
	}
}

// A record without durations truncates errors to 250 bytes, so a node that the error does not name
// may still have been unreachable.
func TestObservations_TruncatedErrorDoesNotProveReachability(t *testing.T) {
	const reaches = "sql --json SELECT 'N1' AS reached_by, count(*) FROM config"
	stderr := strings.Repeat("WARNING (partial results): N2: External error: handshake failed: tcp connect error ", 4)
	result := commandResult(reaches, 0, stderr[:250])
	for name, test := range map[string]struct {
		result string
		direct bool
	}{
		"older capture": {result, false},
		"newer capture": {strings.Replace(result, "{", `{"seconds": 1, `, 1), true},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := readObservations(t, map[string]string{
				"capture.json": string(recordFile(test.result).Data),
				"nodes.json":   nodesWithN2Dead,
			})
			var got []bool
			for _, observation := range s.Observations.ForTarget(1) {
				if observation.Observer == 1 && observation.Target.Generation == 0 {
					got = append(got, observation.Direct)
				}
			}
			if want := []bool{test.direct}; !slices.Equal(got, want) {
				t.Errorf("N1's observations of itself have Direct = %v, want %v", got, want)
			}
		})
	}
}

func FuzzStatus(f *testing.F) {
	f.Add(" NODE  GEN  NAME  UPTIME  STATUS\n N1    2    n1    a minute  Alive\n N2    1    n2    N/A     Unknown\n")
	f.Add("WARNING (partial results):\n  N4: External error: node N4:1 was shut down or removed\n")
	f.Fuzz(func(t *testing.T, text string) {
		s, _ := load.ReadFS("c", fstest.MapFS{"status.txt": {Data: []byte(text)}}, "status.txt")
		if s == nil {
			return
		}
		for _, observation := range s.Observations {
			if observation.Uptime < 0 {
				t.Errorf("%v has the uptime %v, want at least 0", observation.Target, observation.Uptime)
			}
			if observation.Target.ID == 0 {
				t.Errorf("the observation %+v has no target, want a node", observation)
			}
		}
	})
}

// The column META of a server without a node id shows whether it runs a metadata server.
func TestStatusOutput_TellsWhyServerHasNotJoined(t *testing.T) {
	for metadata, want := range map[string]evidence.FailureReason{
		"Member": evidence.Joining, "AwaitingProvisioning": evidence.Unprovisioned, "-": evidence.AwaitingStore,
	} {
		t.Run(metadata, func(t *testing.T) {
			table := fmt.Sprintf("NODE  %-22sUPTIME\nn/a   %-22snow\n", "META", metadata)
			capture, _ := readObservations(t, map[string]string{"nodes.txt": table})
			if got := capture.NoResponseReason(); got != want {
				t.Errorf("NoResponseReason() = %q, want %q", got, want)
			}
		})
	}
}
