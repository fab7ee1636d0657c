package evidence_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"restate-lint/internal/testing/testsnapshot"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

const markerText = `{"cluster_name":"c","cluster_fingerprint":12591687028427125161,"max_version":"1.7.12","current_version":"1.7.11","min_forward_compatible_version":"1.6.0","is_provisioned":true,"use_multi_db_layout":true}`

func TestRead_KeepsEveryClusterMarker(t *testing.T) {
	s, _ := testsnapshot.ReadFiles(map[string]string{"config/n2/.cluster-marker": markerText, "config/n1/marker": markerText})
	if len(s.Markers) != 2 || len(s.Duplicates) != 0 || len(s.Documents) != 2 {
		t.Fatalf("%d markers, %d rivals, %d documents", len(s.Markers), len(s.Duplicates), len(s.Documents))
	}
	m := s.Markers[0]
	if m.Document.Source.Name != "config/n1/marker" || m.ClusterName != "c" || m.Fingerprint != 12591687028427125161 || !m.MultiDB ||
		m.MaxRelease != (cluster.Release{Major: 1, Minor: 7, Patch: 12}) ||
		m.CurrentRelease != (cluster.Release{Major: 1, Minor: 7, Patch: 11}) ||
		m.MinCompatibleRelease != (cluster.Release{Major: 1, Minor: 6}) {
		t.Errorf("%+v", m)
	}
	if m.ClusterNamePos.Pointer != "/cluster_name" {
		t.Errorf("cluster name at %q, want %q", m.ClusterNamePos.Pointer, "/cluster_name")
	}
}

func TestRead_DamagedMarkerIsGap(t *testing.T) {
	for _, text := range []string{markerText[:20], markerText[:150], "", "x"} {
		s, _ := testsnapshot.ReadFiles(map[string]string{".cluster-marker": text})
		if len(s.Gaps) == 0 || s.Gaps[0].Source != ".cluster-marker" {
			t.Errorf("%q: gaps %v", text, s.Gaps)
		}
	}
}

func TestRead_DetectsServerConfigByContent(t *testing.T) {
	const config = "# a comment\n\nnode-name = \"n1\"\ndisable-telemetry = false\n[worker.invoker]\nretry-policy = { type = \"none\" }\n[worker.snapshots]\ndestination = 'file:///x'\n[[kafka-clusters]]\nname = \"k\"\nbrokers = [\"a\", 1, \"b\"]\n[metadata-client]\naddresses = [\"a\", 1, \"b\"]\n[common]\nquiet = false\n"
	s, _ := testsnapshot.ReadFiles(map[string]string{
		"config/anything":       config,
		"config/pyproject.toml": "[project]\nname = \"x\"\n",
		"config/broken.toml":    "node-name = \n",
		"config/list":           "[1, 2]",
	})
	if len(s.Configs) != 1 {
		t.Fatalf("%d configurations", len(s.Configs))
	}
	c := s.Configs[0]
	var names []string
	for name := range c.All() {
		names = append(names, name)
	}
	if c.NodeName != "n1" || !c.Has("worker.invoker.retry-policy") || c.Has("worker.invoker.retry") ||
		!c.Has("kafka-clusters") || c.Strings("kafka-clusters") != nil ||
		!slices.Equal(names, []string{"common", "disable-telemetry", "kafka-clusters", "metadata-client.addresses",
			"node-name", "worker.invoker.retry-policy.type", "worker.snapshots.destination"}) ||
		!slices.Equal(c.Strings("worker.snapshots.destination"), []string{"file:///x"}) ||
		!slices.Equal(c.Strings("metadata-client.addresses"), []string{"a", "b"}) ||
		!c.IsDisabled("disable-telemetry") || c.IsDisabled("metadata-client.addresses") {
		t.Errorf("%+v", c)
	}
	lines, err := c.Source.Lines([]text.Position{c.Pos("worker.invoker.retry-policy"), c.Pos("worker.snapshots"), c.Pos("nothing")})
	if err != nil || lines[0].Pos.Line != 6 || lines[1].Pos.Line != 7 || lines[2].Pos.Line != 1 {
		t.Errorf("%+v %v", lines, err)
	}
}

// A TOML file that would make the decoder slow or recurse deeply is not accepted as a server
// configuration.
func TestRead_RejectsConfigWithTooManyKeys(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const config = "node-name = \"n1\"\n"
	many := func(n int, format string) string {
		var text strings.Builder
		for i := range n {
			fmt.Fprintf(&text, format, i)
		}
		return text.String()
	}
	for name, test := range map[string]struct {
		text string
		is   bool
	}{
		"many settings":      {config + many(8000, "a%d = 1\n"), true},
		"too many settings":  {config + many(9000, "a%d = 1\n"), false},
		"a megabyte of them": {config + many(100_000, "a%d = 1\n"), false},
		"many tables":        {config + many(8000, "[a%d]\n"), true},
		"too many tables":    {config + many(9000, "[a%d]\n"), false},
		"too many of a list": {config + many(9000, "[[a]]\n#%d\n"), false},
		"in a table":         {config + "a = {" + many(9000, "a%d = 1, ") + "b = 1}\n", false},
		"deep list":          {config + "a = " + strings.Repeat("[", 8000) + strings.Repeat("]", 8000) + "\n", true},
		"deeper list":        {config + "a = " + strings.Repeat("[", 1<<20) + strings.Repeat("]", 1<<20) + "\n", false},
		"deep table":         {config + "a = " + strings.Repeat("{a = ", 4000) + "1" + strings.Repeat("}", 4000) + "\n", true},
		"deeper table":       {config + "a = " + strings.Repeat("{a = ", 1<<19) + "1" + strings.Repeat("}", 1<<19) + "\n", false},
		// slow if every table is visited for every setting
		"many in deep tables": {config + "[" + strings.Repeat("q", 40) +
			strings.Repeat("."+strings.Repeat("q", 40), 1500) + "]\n" + many(4000, "x%d = 1\n"), true},
		"deep name":           {config + "a" + strings.Repeat(".a", 8000) + " = 1\n", true},
		"deeper name":         {config + "a" + strings.Repeat(".a", 1<<20) + " = 1\n", false},
		"a setting twice":     {config + config, false},
		"a table twice":       {config + "[worker]\n[worker]\n", false},
		"a list and a table":  {config + "[[worker]]\n[worker]\n", false},
		"no end of a text":    {config + "a = \"\"\"" + strings.Repeat("x", 1<<20), false},
		"nothing but a table": {"[worker]\n", true},
	} {
		s, _ := testsnapshot.ReadFiles(map[string]string{"restate.toml": test.text})
		for _, c := range s.Configs {
			c.Pos("worker.nothing")
		}
		if is := len(s.Configs) == 1; is != test.is {
			t.Errorf("%s: %v, want %v", name, is, test.is)
		}
	}
}

func TestRead_DetectsDirectoryListingByContent(t *testing.T) {
	for name, c := range map[string]struct {
		text  string
		nodes int
		local bool
	}{
		"find":       {"data/n1\ndata/n1/db\ndata/n1/log-store\ndata/n1/local-metadata-store\ndata/n2/log-store\n", 2, true},
		"ls -la":     {"total 8\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 .\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 db\n-rw-r--r-- 1 root root 10 Nov 23 02:00 .cluster-marker\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 local-metadata-store/\n", 1, true},
		"ls -l":      {"total 8\r\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 local-metadata-store\r\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 db\n", 1, true},
		"ls":         {"db\nlog-store\nreplicated-metadata-server\n", 1, false},
		"ls -R":      {"/d/n1:\ndb\nlog-store\n\n/d/n1/log-store:\n000.log\n\n/d/n2:\nlocal-metadata-store\n", 2, true},
		"prose":      {"The directory\nlocal-metadata-store\nis gone.\n", 0, false},
		"other":      {"main.go\nREADME.md\n", 0, false},
		"json":       {"{\"log-store\": 1}\n", 0, false},
		"restatectl": {"Logs v5\nlog-store\n", 0, false},
	} {
		s, _ := testsnapshot.ReadFiles(map[string]string{"listing.txt": c.text})
		if c.nodes == 0 {
			if len(s.Listings) != 0 {
				t.Errorf("%s: mistaken for a listing", name)
			}
			continue
		}
		if len(s.Listings) != 1 || s.Listings[0].Has("local-metadata-store") != c.local {
			t.Errorf("%s: %+v", name, s.Listings)
		}
	}
}

func FuzzReadAuxiliaryFile(f *testing.F) {
	for _, seed := range []string{markerText, "node-name = \"n1\"\n[worker]\nx = 1\n", "db\nlog-store\n",
		"total 1\ndrwxr-xr-x 1 root root 10 Nov 23 02:00 log-store\n", "[[a]]\n", "a = [[1]]\n",
		"[worker]\n'a b'.\"c\" = \"\"\"\n\\u00e9\"\"\"\nd = { e = 1979-05-27T07:32:00Z, f = [07:32:00, -0x1f, 1e5] }\n"} {
		f.Add([]byte(seed))
		f.Add([]byte(seed[:len(seed)/2]))
	}
	f.Fuzz(func(_ *testing.T, text []byte) {
		s, _ := load.ReadFS("case", fstest.MapFS{"x": &fstest.MapFile{Data: text}}, "x")
		for _, c := range s.Configs {
			c.Has("worker")
			c.Pos("worker")
		}
	})
}
