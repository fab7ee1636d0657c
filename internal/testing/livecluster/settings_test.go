//go:build live && unix

package livecluster

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"

	"github.com/pelletier/go-toml/v2"
	_ "github.com/sebdah/goldie/v2"

	"restate-lint/analyze"
	"restate-lint/internal/testing/invariant"
	"restate-lint/internal/testing/testpath"
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/load"
)

// An oracle probes a server binary for its settings with --dump-config, without starting a node.
// The server rejects a wrong value for a known setting, and ignores an unknown name.
type oracle struct {
	testing.TB
	program, home string
}

// probe reports whether the server accepts a configuration file of lines, and returns its standard
// error. A metadata-client.type that it silently drops counts as rejected.
func (o *oracle) probe(lines ...string) (accepted bool, stderr string) {
	file, err := os.CreateTemp(o.home, "*.toml")
	if err != nil {
		o.Fatal(err)
	}
	defer os.Remove(file.Name())
	if _, err := file.WriteString(strings.Join(lines, "\n") + "\n"); err != nil {
		o.Fatal(err)
	}
	file.Close()
	var errorOutput bytes.Buffer
	server := exec.Command(o.program, "--config-file", file.Name(), "--dump-config")
	server.Env, server.Stderr = []string{"HOME=" + o.home}, &errorOutput
	dump, err := server.Output()
	for _, line := range lines {
		if kind, ok := strings.CutPrefix(line, "metadata-client.type = "); ok && kind != `"replicated"` &&
			kind != `"embedded"` && !bytes.Contains(dump, []byte("type = "+kind)) {
			return false, "dropped"
		}
	}
	return err == nil, errorOutput.String()
}

// validValues holds a valid value for each type of setting.
var validValues = map[string]string{
	"bool": "true", "text": `"name"`, "number": "0.5", "headers": `{x-name = "value"}`, "list": `["name"]`,
	"text or list": `"name"`, "duration": `"10s"`,
	"duration above 0": `"10s"`, "duration..duration": `"250ms..1m"`, "bytes": `"100MB"`, "bytes above 0": `"100MB"`,
	"address":           `"http://host:5122"`,
	"list of addresses": `["http://host:5122"]`, "ip": `"127.0.0.1"`, "ip:port": `"127.0.0.1:5122"`, "rate": `"5/s"`,
	"region.zone": `"region.zone"`, "replication": "2",
	"duration or 0": `"10s"`, "host": `"host"`, "address for HTTP": `"http://host:5122"`,
	"list of gRPC addresses": `["http://host:5122"]`, "entries of addresses": `["http://host:5122"]`,
	"compression": `"lz4"`, "bytes of an upload": `"32MiB"`, "number up to 1": "0.5", "number below 1": "0.5",
}

// validValue returns a valid value for s, including any required fields.
func validValue(s *serverconfig.Setting) string {
	if s.Name == "ingress.kafka-clusters" {
		return `[{name = "name", brokers = ["host:9092"]}]`
	}
	if s.Type == "table" {
		var inside []string
		for _, name := range s.Requires["table"] {
			inside = append(inside, name+" = "+validValue(serverconfig.LookupSetting(s.Name+"."+name)))
		}
		return "{" + strings.Join(inside, ", ") + "}"
	}
	if first, _, several := strings.Cut(s.Type, "|"); several {
		if word, list := strings.CutPrefix(first, "list of "); list {
			return `["` + word + `"]`
		}
		return `"` + first + `"`
	}
	if value, ok := validValues[s.Type]; ok {
		return value
	}
	return "3"
}

// probes are TOML values that distinguish the types: no type accepts all of them.
var probes = []string{`"§"`, "5", `"5"`, "5.5", "true", `"true"`, `"10s"`, "0", "-1", `"6 gigs"`, `"worker"`,
	`["name"]`, `"a,b"`, "{}", "[[[]]]", "300", "70000", "5000000000", `"http://host:1"`, `"::1"`, `"0s"`,
	`"127.0.0.1:5122"`, `"unlimited"`, `"250ms..1m"`, `["§"]`}

func decoded(value string) any {
	var file map[string]any
	if err := toml.Unmarshal([]byte("value = "+value), &file); err != nil {
		panic(err)
	}
	return file["value"]
}

// requiredContext returns the lines that make the server read table: one list for each variant of
// the table.
func requiredContext(table string) (answers [][]string) {
	if table == "" {
		return [][]string{nil}
	}
	lines := func(needs []string) (lines []string) {
		for _, name := range needs {
			if s := serverconfig.LookupSetting(table + "." + name); name != "type" && name != "style" && s != nil {
				lines = append(lines, s.Name+" = "+validValue(s))
			}
		}
		return lines
	}
	above, _ := cutLast(table)
	outer := requiredContext(above)
	kind := cmp.Or(serverconfig.LookupSetting(table+".type"), serverconfig.LookupSetting(table+".style"))
	var needs []string
	if known := serverconfig.LookupSetting(table); known != nil {
		needs = known.Requires["table"]
	}
	for _, above := range outer {
		if kind == nil {
			answers = append(answers, slices.Concat(above, lines(needs)))
			continue
		}
		for word := range strings.SplitSeq(kind.Type, "|") {
			answers = append(answers, slices.Concat(above, lines(kind.Requires[word]), []string{kind.Name + ` = "` + word + `"`}))
		}
	}
	return answers
}

// without removes from lines the assignments to setting and its children.
func without(lines []string, setting string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return strings.HasPrefix(line, setting+" ") || strings.HasPrefix(line, setting+".")
	})
}

// reads reports whether the server accepts a valid value for s and rejects wrong. If the setting
// was renamed, it also returns the new name.
func (o *oracle) reads(s *serverconfig.Setting, wrong string) (reads bool, now string) {
	table, _ := cutLast(s.Name)
	for _, lines := range requiredContext(table) {
		lines = without(lines, s.Name)
		if accepted, _ := o.probe(append(lines, s.Name+" = "+wrong)...); accepted {
			continue
		}
		if accepted, stderr := o.probe(append(lines, s.Name+" = "+validValue(s))...); accepted {
			return true, newName(stderr)
		}
	}
	return false, ""
}

// newName extracts the new name of a setting from a deprecation warning, or returns "".
func newName(stderr string) string {
	_, rest, _ := strings.Cut(stderr, "' instead of '")
	name, _, _ := strings.Cut(rest, "'")
	return name
}

// wrongValue returns the first probe from index start on that s rejects.
func wrongValue(s *serverconfig.Setting, start int) string {
	start %= len(probes)
	for _, value := range slices.Concat(probes[start:], probes[:start]) {
		if s.Rejects(decoded(value)) {
			return value
		}
	}
	return ""
}

// cutLast splits a dotted name into its table and its last part.
func cutLast(name string) (table, own string) {
	dot := strings.LastIndexByte(name, '.')
	return name[:max(dot, 0)], name[dot+1:]
}

// forEachParallel calls do for every element, on all processors.
func forEachParallel[T any](things []T, do func(T)) {
	var group sync.WaitGroup
	room := make(chan struct{}, runtime.NumCPU())
	for _, thing := range things {
		room <- struct{}{}
		group.Go(func() {
			defer func() { <-room }()
			do(thing)
		})
	}
	group.Wait()
}

const (
	tableFile           = "../../../snapshots/evidence/serverconfig/table.tsv"
	tableFromSourceFile = "../../../snapshots/evidence/serverconfig/table_from_source.tsv"
)

// settingNames returns the settings in the catalog, except free-form keys and list elements.
func settingNames() []string {
	return slices.DeleteFunc(serverconfig.SettingNames(), func(name string) bool { return strings.ContainsAny(name, "*[") })
}

// For every setting, the rules must agree with the real server.
func TestSettingsMatchServers(t *testing.T) {
	if os.Getenv("ASK_SERVERS") == "" {
		t.Skip("asks real servers: set ASK_SERVERS=1 to run it")
	}
	for _, version := range []string{"1.7.12", "1.8.1"} {
		t.Run(version, func(t *testing.T) {
			o := &oracle{t, installBinary(t, "restate-server", version), t.TempDir()}
			release, err := cluster.ParseRelease(version)
			if err != nil {
				t.Fatal(err)
			}
			found := func(name, value string) (ignored, refused bool) {
				file := fstest.MapFS{"restate.toml": {Data: []byte(name + " = " + value + "\n")}}
				s, err := load.ReadFS("settings", file, "restate.toml")
				if err != nil {
					t.Error(err)
					return false, false
				}
				for _, f := range invariant.Check(t, s, rules.All(), analyze.Options{Target: release}).Findings {
					ignored = ignored || f.Rule == "setting-ignored"
					refused = refused ||
						f.Rule == "setting-unusable" && f.Title[:len(name)] == name && !strings.Contains(f.Title, " needs ")
				}
				return ignored, refused
			}
			all := settingNames()
			forEachParallel(all, func(name string) {
				s := serverconfig.LookupSetting(name).In(release)
				wrong := wrongValue(s, len(name)) // vary the probe
				reads, _ := o.reads(s, wrong)
				if got := s.IsReadBy(release); got != reads {
					t.Errorf("%s: IsReadBy() = %t, want %t as measured with the value %s", name, got, reads, wrong)
				}
				ignored, refused := found(name, validValue(s))
				if refused {
					t.Errorf("%s = %s is reported as unusable, want it accepted", name, validValue(s))
				}
				if ignored == reads && !s.HasNoEffectIn(release) {
					t.Errorf("%s = %s is reported as ignored: %t, want %t", name, validValue(s), ignored, !reads)
				}
				if _, refused := found(name, wrong); refused != reads {
					t.Errorf("%s = %s is reported as unusable: %t, want %t", name, wrong, refused, reads)
				}
				if other := strings.ReplaceAll(name, "-", "_"); other != name {
					if ignored, _ := found(other, validValue(s)); !ignored {
						t.Errorf("the misspelled %s is accepted, want it reported as ignored", other)
					}
				}
			})
		})
	}
}

// The table must list every release on npm from its oldest on. To add a missing release, which
// takes two minutes:
//
//	ASK_SERVERS=1 go test -tags live ./internal/testing/livecluster -run SettingsOfAllReleases -update
func TestSettingsOfAllReleases(t *testing.T) {
	if os.Getenv("ASK_SERVERS") == "" {
		t.Skip("asks real servers: set ASK_SERVERS=1 to run it")
	}
	listed, err := exec.Command("npm", "view", "@restatedev/restate-server", "versions", "--json").Output()
	if err != nil {
		skipMissing(t, "npm does not respond: %v", err)
	}
	var versions []string
	if err := json.Unmarshal(listed, &versions); err != nil {
		t.Fatal(err)
	}
	oldest, _ := serverconfig.TestedRange()
	for _, version := range versions {
		release, err := cluster.ParseRelease(version)
		if err != nil || strings.Contains(version, "-") || release.Compare(oldest) < 0 ||
			slices.Contains(serverconfig.TestedReleases(), release) {
			continue
		}
		if flag.Lookup("update").Value.String() != "true" {
			t.Errorf("Restate %s is not in the table: run this test with -update", version)
			continue
		}
		taken, remaining := takeRowsFromSource(string(testpath.ReadFile(t, tableFromSourceFile)), release)
		o := &oracle{t, installBinary(t, "restate-server", version), t.TempDir()}
		table := o.addRelease(string(testpath.ReadFile(t, tableFile))+taken, release)
		for file, content := range map[string]string{tableFile: table, tableFromSourceFile: remaining} {
			if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		t.Logf("added Restate %s: run this test again for the next one", version)
		return // this binary still embeds the old table
	}
}
