package blackbox_test

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/load"
)

const toleratesFailureHeadline = "The cluster tolerates the loss of any one node."

// Operators who capture by hand omit files, and collect the others at different times. That may
// leave more undecided, but must not lead to different conclusions.
func TestAssess_PartialCaptures(t *testing.T) {
	const status = ` NODE-ID  NAME  UPTIME   ROLES
 N1:2     n1    7m 59s   admin
 N2       n2    offline  admin
 N3:1     n3    7m 58s   admin
 N4:1     n4    7m 58s   worker
`
	whole := func(name string) bool { return name != "capture.json" }
	const n2Killed, healthy = "faults-1.8.1-1-n2-killed", "removed-node-1.7.12-0-before"
	for name, test := range map[string]struct {
		capture      string
		keep         func(name string) bool
		change       []string // pairs of a pattern and its replacement
		want         string   // prefix of the headline
		unresponsive string
	}{
		"node down, no capture record": {capture: n2Killed, keep: whole, want: "N2 is down.", unresponsive: "N2"},
		"node down, only metadata and status": {
			capture:      n2Killed,
			keep:         func(name string) bool { return strings.HasPrefix(name, "metadata/") },
			want:         "N2 is unresponsive.",
			unresponsive: "N2",
		},
		"healthy, no capture record": {capture: healthy, keep: whole, want: toleratesFailureHeadline},
		"healthy, no state of partitions": {
			capture: healthy,
			keep: func(name string) bool {
				return whole(name) && !strings.Contains(name, "pp_epoch") && !strings.Contains(name, "sql-partition")
			},
			want: "The capture does not show the state of the partitions.",
		},
		"nodes configuration captured before N4 joined": {
			capture: healthy,
			keep:    whole,
			change: []string{
				`\[4,\{"Node".*?"worker_state":"active"\}\}\}\],`, "",
				`,"n4":4`, "",
				`"version":17,"cluster`, `"version":13,"cluster`,
			},
			want: toleratesFailureHeadline,
		},
		"single ingress": {
			capture: healthy,
			keep:    whole,
			change:  []string{`("name":"n[2-9]","roles":\[)"http-ingress",`, "$1"},
			want:    "Only N1 accepts ingress requests.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			files := make(fstest.MapFS)
			capture := archiveFS(t, testpath.Captures("health/captures/"+test.capture+".txtar"))
			err := fs.WalkDir(capture, ".", func(name string, entry fs.DirEntry, err error) error {
				if err == nil && !entry.IsDir() && test.keep(name) {
					data, err := fs.ReadFile(capture, name)
					files[name] = &fstest.MapFile{Data: data}
					return err
				}
				return err
			})
			if err != nil {
				t.Fatal(err)
			}
			if !test.keep("restatectl/sql-nodes.json") {
				files["status.txt"] = &fstest.MapFile{Data: []byte(status)}
			}
			for i := 0; i < len(test.change); i += 2 {
				pattern, found := regexp.MustCompile(test.change[i]), false
				for _, file := range files {
					found = found || pattern.Match(file.Data)
					file.Data = pattern.ReplaceAll(file.Data, []byte(test.change[i+1]))
				}
				if !found {
					t.Fatalf("no file of %s matches %s", test.capture, pattern)
				}
			}
			var names []string
			for name := range files {
				names = append(names, name)
			}
			s, err := load.ReadFS("c", files, names...)
			if err != nil {
				t.Fatal(err)
			}
			c := health.Assess(s)
			if got := facts.ConditionTexts(c); !strings.HasPrefix(got, test.want) {
				t.Errorf("the headline is %q, want it to begin with %q", got, test.want)
			}
			if got := wording.Join(c.Unresponsive, ","); got != test.unresponsive {
				t.Errorf("unresponsive nodes are %q, want %q", got, test.unresponsive)
			}
			if len(c.Impaired) > 0 {
				t.Errorf("impaired nodes are %v, want none", c.Impaired)
			}
		})
	}
}
