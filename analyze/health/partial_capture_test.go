package health_test

import (
	"io/fs"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/analyze/health"
	"restate-lint/internal/testing/facts"
	"restate-lint/internal/testing/testpath"
	"restate-lint/internal/wording"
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
	for _, test := range []struct {
		capture      string
		keep         func(name string) bool
		change       []string // pairs of a pattern and its replacement
		want         string   // prefix of the headline
		unresponsive string
	}{
		{"faults-1.8.1-1-n2-killed", whole, nil, "N2 is down.", "N2"},
		{"faults-1.8.1-1-n2-killed", func(name string) bool { return strings.HasPrefix(name, "metadata/") }, nil,
			"N2 is unresponsive.", "N2"},
		{"removed-node-1.7.12-0-before", whole, nil, toleratesFailureHeadline, ""},
		{"removed-node-1.7.12-0-before", func(name string) bool {
			return whole(name) && !strings.Contains(name, "pp_epoch") && !strings.Contains(name, "sql-partition")
		}, nil, "The capture does not show the state of the partitions.", ""},
		// the nodes configuration was captured before N4 joined
		{"removed-node-1.7.12-0-before", whole, []string{
			`\[4,\{"Node".*?"worker_state":"active"\}\}\}\],`, "", `,"n4":4`, "", `"version":17,"cluster`, `"version":13,"cluster`,
		}, toleratesFailureHeadline, ""},
		{"removed-node-1.7.12-0-before", whole, []string{`("name":"n[2-9]","roles":\[)"http-ingress",`, "$1"},
			"Only N1 accepts ingress requests.", ""},
	} {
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
				t.Errorf("%s: nothing like %s", test.capture, pattern)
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
		if c := health.Assess(s); !strings.HasPrefix(facts.ConditionTexts(c), test.want) ||
			wording.Join(c.Unresponsive, ",") != test.unresponsive || len(c.Impaired) > 0 {
			t.Errorf("%s: want %q, got %q, unresponsive %v, impaired %v", test.capture, test.want, facts.ConditionTexts(c), c.Unresponsive, c.Impaired)
		}
	}
}
