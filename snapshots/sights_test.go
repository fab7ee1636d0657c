package snapshots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"restate-lint/analyze/health"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
)

// sights reads files and tells who saw whom, in a line for each sight.
func sights(t testing.TB, files map[string]string) (s *snapshots.Snapshot, lines []string) {
	t.Helper()
	held, names := fstest.MapFS{}, []string{}
	for name, text := range files {
		held[name] = &fstest.MapFile{Data: []byte(text)}
		names = append(names, name)
	}
	slices.Sort(names)
	s, err := load.Read("c", held, names...)
	if err != nil {
		t.Fatal(err)
	}
	for _, sight := range s.Observations {
		lines = append(lines, strings.TrimSpace(fmt.Sprintf("%v: %v %s %s", sight.Observer, sight.Target, sight.State, sight.Reason)))
	}
	return s, lines
}

const linkCut = `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"plain_node_id":"N2","gen_node_id":"N2:1","state":"dead"},{"plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"}]`

// N1 hears of N3 and cannot reach it. As N1 is the only one left that can have said so, it is named.
func TestWarningsAndTablesTellWhoLooked(t *testing.T) {
	const complaint = "WARNING (partial results): N3: External error: handshake failed: tcp connect error WARNING (partial results): N2: External error: node N2:1 was shut down or removed"
	_, got := sights(t, map[string]string{
		"capture.json": string(asked(answer("sql --json SELECT * FROM loglet_workers", 0, complaint)).Data),
		"nodes.json":   linkCut,
	})
	want := []string{"N1: N1:2 alive", "N1: N2:0 offline shut down", "N1: N2:1 dead", "N1: N3:0 offline no connection", "N1: N3:1 alive"}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// Names of nodes can look like anything, and move no column.
func TestStatusTellsUptimes(t *testing.T) {
	s, got := sights(t, map[string]string{"nodes.json": linkCut, "status.txt": `Node Configuration (v12)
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
	if len(got) != 7 { // nothing is known of N4
		t.Errorf("there are %d sights:\n%s", len(got), strings.Join(got, "\n"))
	}
	for id, want := range map[cluster.NodeID]time.Duration{1: time.Hour + 2*time.Minute + 3*time.Second, 2: 0, 3: 0, 4: 0} {
		if uptime := s.Observations.Uptime(id); uptime != want {
			t.Errorf("%v is up for %v, not %v", id, uptime, want)
		}
	}
}

// People paste what a terminal, a mail or a chat made of it. What cannot be read never looks as if all nodes answered.
func TestPastedTablesNameNodesThatAreDown(t *testing.T) {
	const status = `Node Configuration (v30)
 NODE-ID  NAME  UPTIME   METADATA  ROLES
 N1:2     n1    7m 59s   Member    admin
 N3       n3    offline            admin

 NODE  STATUS  LEADER
 N1    Member  N1
`
	const down, unclear = "restatectl says that N3 is offline", "a part of what restatectl prints"
	lines := func(mark string) string { return mark + strings.ReplaceAll(status, "\n", "\n"+mark) }
	for pasted, want := range map[string]string{
		status: down,
		strings.NewReplacer("offline", "\x1b[31moffline\x1b[0m", "N3", "\x1b[1mN3\x1b[m", "UPTIME", "\x1b[1mUPTIME\x1b[0m").Replace(status): down,
		strings.ReplaceAll(status, "offline", "[31moffline[0m"):                                                                             down,
		strings.ReplaceAll(status, "\n", "\r\n"):                                                                                            down,
		lines("> "):                                                                                                                         down,
		lines("│ "):                                                                                                                         down,
		"$ restatectl status\n" + status + "$ ":                                                                                             down,
		"```\n" + status + "```\n":                                                                                                          down,
		strings.ReplaceAll(status, "offline", "*offline*"):                                                                                  unclear,
		strings.Join(strings.Fields(status), " "):                                                                                           unclear,
		strings.ReplaceAll(status, "offline", "now"):                                                                                        "restatectl says that N1 and N3 answered",
		"Alive partition processors (nodes config v30)\n ID  NODE  MODE\n 0   N1:2  Leader\n\n☠️ Dead nodes\n NODE  LAST-SEEN\n N3    33 seconds ago\n": down,
	} {
		s, err := load.Read("c", fstest.MapFS{"status.txt": {Data: []byte(pasted)}}, "status.txt")
		if said := s.NoDocumentsError(true, health.SummarizeNodeTable(s.Observations)); err == nil || !strings.Contains(said.Error(), want) {
			t.Errorf("%v, not %q, for\n%s", said, want, pasted)
		}
	}
}

// The script asks every node first, and one of them again at its end. A node whose address leads to another one is no witness.
func TestNodesThatWereAskedAreWitnesses(t *testing.T) {
	s, got := sights(t, map[string]string{
		"capture.json": string(asked(
			answer("sql --json SELECT 'N1' AS seen_by, plain_node_id FROM nodes", 1, "Error: transport error: tcp connect error"),
			answer("sql --json SELECT 'N4' AS seen_by, plain_node_id FROM nodes", 124, "no answer within 5 seconds"),
			answer("sql --json SELECT 'N5' AS seen_by, plain_node_id FROM nodes", 1, "protocol error: 404 Not Found"), // it has no role admin
		).Data),
		"witnesses.json": `[
			{"seen_by":"N3","plain_node_id":"N1","gen_node_id":"N1:2","state":"dead"},{"seen_by":"N3","plain_node_id":"N2","gen_node_id":"N2:1","state":"alive"},
			{"seen_by":"N3","plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"},
			{"seen_by":"N2","plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"seen_by":"N2","plain_node_id":"N2","gen_node_id":"N2:1","state":"dead"},
			{"seen_by":"N2","plain_node_id":"N3","gen_node_id":"N3:1","state":"alive"}]`,
		"nodes.json": `[{"plain_node_id":"N1","gen_node_id":"N1:2","state":"alive"},{"plain_node_id":"N2","gen_node_id":"N2:2","state":"alive"}]`,
	})
	want := []string{
		"N0: N1:0 offline no connection", "N0: N1:2 alive", "N0: N1:2 alive", "N0: N2:1 dead", "N0: N2:2 alive", "N0: N3:1 alive", "N0: N4:0 offline waited in vain", "N0: N5:0 alive",
		"N3: N1:2 dead", "N3: N2:1 alive", "N3: N3:1 alive",
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if !s.Observations.Restarted(2) || s.Observations.Restarted(1) {
		t.Errorf("N2 restarted: %v, N1: %v", s.Observations.Restarted(2), s.Observations.Restarted(1))
	}
}

// Each node is asked for what all run. It misses the answers of those that it cannot connect to, wherever the capture is made.
func TestNodesTellWhomTheyReach(t *testing.T) {
	reaches := func(id string, exit int, problem string) string {
		return answer("--request-timeout 3000 sql --json SELECT '"+id+"' AS reached_by, count(*) FROM config WHERE key = 'cluster-name'", exit, problem)
	}
	_, got := sights(t, map[string]string{
		"capture.json": string(asked(
			reaches("N1", 0, ""),
			reaches("N2", 0, "WARNING (partial results): N3: External error: handshake failed: tcp connect error"),
			reaches("N3", 124, "no answer within 5 seconds"),
			reaches("N1", 0, "WARNING (partial results): N3: Internal error: No such scanner. It could have expired due to a long period of inactivity."),
			reaches("N1", 0, "WARNING (partial results): N3: External error: target service has not started serving requests yet"),
		).Data),
		"nodes.json": linkCut,
	})
	want := []string{"N0: N1:2 alive", "N0: N2:1 dead", "N0: N3:1 alive", "N1: N1:0 alive", "N1: N1:0 alive", "N1: N1:0 alive",
		"N1: N3:0 alive", "N1: N3:0 alive not ready", "N2: N2:0 alive", "N2: N3:0 offline no connection"}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// The texts are those of restatectl 1.7.12 and 1.8.1.
func TestNodesThatDoNotAnswerHaveAReason(t *testing.T) {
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
		_, got := sights(t, map[string]string{"capture.json": string(asked(answer("sql --json SELECT 'N1' AS seen_by, state FROM nodes", 1, problem)).Data), "nodes.json": linkCut})
		if !slices.Contains(got, strings.TrimSpace("N0: N1:0 "+want)) && !slices.Contains(got, "N0: N1:0  "+want) {
			t.Errorf("%s: %q, not %s", problem, got, want)
		}
	}
}

// What `restatectl metadata-server list-servers` of 1.7.12 prints while one server is down, and a node that was removed is still a member.
func TestMetadataServersTellTheMembers(t *testing.T) {
	s, got := sights(t, map[string]string{"nodes.json": linkCut, "metadata-servers.txt": `Metadata service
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
	if members := s.Observations.Members(); !slices.Equal(members, []cluster.NodeID{1, 2, 7}) {
		t.Errorf("the members are %v", members)
	}
}

// Older captures kept 250 bytes of a complaint. Who is named behind that is not known to be reached.
func TestComplaintsThatWereCutProveNothing(t *testing.T) {
	const reaches = "sql --json SELECT 'N1' AS reached_by, count(*) FROM config"
	complaint := strings.Repeat("WARNING (partial results): N2: External error: handshake failed: tcp connect error ", 4)
	for asked, want := range map[*fstest.MapFile]bool{
		asked(answer(reaches, 0, complaint[:250])):                                             false,
		asked(strings.Replace(answer(reaches, 0, complaint[:250]), "{", `{"seconds": 1, `, 1)): true,
	} {
		s, _ := sights(t, map[string]string{"capture.json": string(asked.Data), "nodes.json": linkCut})
		for _, sight := range s.Observations.Of(1) {
			if sight.Observer == 1 && sight.Target.Generation == 0 && sight.Direct != want {
				t.Errorf("N1 was asked for all nodes: %v, not %v", sight.Direct, want)
			}
		}
	}
}

func FuzzStatus(f *testing.F) {
	f.Add(" NODE  GEN  NAME  UPTIME  STATUS\n N1    2    n1    a minute  Alive\n N2    1    n2    N/A     Unknown\n")
	f.Add("WARNING (partial results):\n  N4: External error: node N4:1 was shut down or removed\n")
	f.Fuzz(func(t *testing.T, text string) {
		s, _ := load.Read("c", fstest.MapFS{"status.txt": {Data: []byte(text)}}, "status.txt")
		if s == nil {
			return
		}
		for _, sight := range s.Observations {
			if sight.Uptime < 0 || sight.Target.ID == 0 {
				t.Errorf("%+v", sight)
			}
		}
	})
}
