//go:build unix

package livecluster

import (
	"bytes"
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
	"restate-lint/rules"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/serverconfig"
)

// An oracle is a server that is asked for its settings. It starts nothing: it reads a file, and prints what it makes of it. A wrong value of a setting
// is refused, and a name that the server does not know is passed over.
type oracle struct {
	testing.TB
	program, home string
}

// ask returns what the server says to a file, and whether it takes it. A kind of metadata store that it drops without a word counts as refused.
func (o *oracle) ask(lines ...string) (taken bool, said string) {
	file, err := os.CreateTemp(o.home, "*.toml")
	if err != nil {
		o.Fatal(err)
	}
	defer os.Remove(file.Name())
	if _, err := file.WriteString(strings.Join(lines, "\n") + "\n"); err != nil {
		o.Fatal(err)
	}
	file.Close()
	var complaint bytes.Buffer
	server := exec.Command(o.program, "--config-file", file.Name(), "--dump-config")
	server.Env, server.Stderr = []string{"HOME=" + o.home}, &complaint
	dump, err := server.Output()
	for _, line := range lines {
		if kind, ok := strings.CutPrefix(line, "metadata-client.type = "); ok && kind != `"replicated"` && kind != `"embedded"` && !bytes.Contains(dump, []byte("type = "+kind)) {
			return false, "dropped"
		}
	}
	return err == nil, complaint.String()
}

// examples are right values by the types of settings.
var examples = map[string]string{
	"bool": "true", "text": `"name"`, "number": "0.5", "headers": `{x-name = "value"}`, "list": `["name"]`, "text or list": `"name"`, "duration": `"10s"`,
	"duration above 0": `"10s"`, "duration..duration": `"250ms..1m"`, "bytes": `"100MB"`, "bytes above 0": `"100MB"`, "address": `"http://host:5122"`,
	"list of addresses": `["http://host:5122"]`, "ip": `"127.0.0.1"`, "ip:port": `"127.0.0.1:5122"`, "rate": `"5/s"`, "region.zone": `"region.zone"`, "replication": "2",
}

// example is a right value of a setting, with all that it needs inside.
func example(s *serverconfig.Setting) string {
	if s.Name == "ingress.kafka-clusters" {
		return `[{name = "name", brokers = ["host:9092"]}]`
	}
	if s.Type == "table" {
		var inside []string
		for _, name := range s.Needs["table"] {
			inside = append(inside, name+" = "+example(serverconfig.Find(s.Name+"."+name)))
		}
		return "{" + strings.Join(inside, ", ") + "}"
	}
	if first, _, several := strings.Cut(s.Type, "|"); several {
		if word, list := strings.CutPrefix(first, "list of "); list {
			return `["` + word + `"]`
		}
		return `"` + first + `"`
	}
	if value, ok := examples[s.Type]; ok {
		return value
	}
	return "3"
}

// probes are values of which no type takes all.
var probes = []string{`"§"`, "5", `"5"`, "5.5", "true", `"true"`, `"10s"`, "0", "-1", `"6 gigs"`, `"worker"`, `["name"]`, `"a,b"`, "{}", "[[[]]]", "300", "70000", "5000000000", `"http://host:1"`, `"::1"`, `"0s"`,
	`"127.0.0.1:5122"`, `"unlimited"`, `"250ms..1m"`, `["§"]`}

func decoded(value string) any {
	var file map[string]any
	if err := toml.Unmarshal([]byte("value = "+value), &file); err != nil {
		panic(err)
	}
	return file["value"]
}

// beside returns what must stand in a file so that the server reads a table. There are several answers if the table has kinds.
func beside(table string) (answers [][]string) {
	if table == "" {
		return [][]string{nil}
	}
	lines := func(needs []string) (lines []string) {
		for _, name := range needs {
			if s := serverconfig.Find(table + "." + name); name != "type" && s != nil {
				lines = append(lines, s.Name+" = "+example(s))
			}
		}
		return lines
	}
	above, _ := cutLast(table)
	outer := beside(above)
	kind, needs := serverconfig.Find(table+".type"), []string(nil)
	if known := serverconfig.Find(table); known != nil {
		needs = known.Needs["table"]
	}
	for _, above := range outer {
		if kind == nil {
			answers = append(answers, slices.Concat(above, lines(needs)))
			continue
		}
		for word := range strings.SplitSeq(kind.Type, "|") {
			answers = append(answers, slices.Concat(above, lines(kind.Needs[word]), []string{kind.Name + ` = "` + word + `"`}))
		}
	}
	return answers
}

// without leaves out what a file says of a setting already.
func without(lines []string, setting string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return strings.HasPrefix(line, setting+" ") || strings.HasPrefix(line, setting+".")
	})
}

// reads reports whether the server takes a right value of a setting and refuses a wrong one, and the new name that it gives.
func (o *oracle) reads(s *serverconfig.Setting, wrong string) (reads bool, now string) {
	table, _ := cutLast(s.Name)
	for _, lines := range beside(table) {
		lines = without(lines, s.Name)
		if taken, _ := o.ask(append(lines, s.Name+" = "+wrong)...); taken {
			continue
		}
		if taken, said := o.ask(append(lines, s.Name+" = "+example(s))...); taken {
			return true, newName(said)
		}
	}
	return false, ""
}

// newName is what a server says to the old name of a setting; empty if it says nothing.
func newName(said string) string {
	_, rest, _ := strings.Cut(said, "' instead of '")
	name, _, _ := strings.Cut(rest, "'")
	return name
}

// wrongValue is one that the setting refuses. Another start leads to another one.
func wrongValue(s *serverconfig.Setting, start int) string {
	start %= len(probes)
	for _, value := range slices.Concat(probes[start:], probes[:start]) {
		if s.Refuses(decoded(value)) {
			return value
		}
	}
	return ""
}

// cutLast separates a name from that of its table.
func cutLast(name string) (table, own string) {
	dot := strings.LastIndexByte(name, '.')
	return name[:max(dot, 0)], name[dot+1:]
}

// each calls a function for all things, on all processors.
func each[T any](things []T, do func(T)) {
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

const tableFile = "../../../snapshots/serverconfig/table.tsv"

// names are those of all settings in the table, but for those that are free to choose or stand in a list.
func names(t testing.TB) (names []string) {
	table, err := os.ReadFile(tableFile)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		if name, _, _ := strings.Cut(line, "\t"); serverconfig.Find(name) != nil && !strings.ContainsAny(name, "*[") {
			names = append(names, name)
		}
	}
	return names
}

// Each setting is asked from the servers, and what they answer is what the program says.
func TestSettingsAreAsServersAnswer(t *testing.T) {
	if os.Getenv("ASK_SERVERS") == "" {
		t.Skip("asks real servers: set ASK_SERVERS=1 to run it")
	}
	for _, version := range []string{"1.7.12", "1.8.1"} {
		t.Run(version, func(t *testing.T) {
			o := &oracle{t, program(t, "restate-server", version), t.TempDir()}
			release, err := cluster.ParseRelease(version)
			if err != nil {
				t.Fatal(err)
			}
			found := func(name, value string) (ignored, refused bool) {
				file := fstest.MapFS{"restate.toml": {Data: []byte(name + " = " + value + "\n")}}
				s, err := load.Read("settings", file, "restate.toml")
				if err != nil {
					t.Error(err)
					return false, false
				}
				for _, f := range analyze.Check(s, rules.All(), analyze.Options{Target: release}).Findings {
					ignored = ignored || f.Rule == "setting-ignored"
					refused = refused || f.Rule == "setting-unusable" && f.Title[:len(name)] == name && !strings.Contains(f.Title, " needs ")
				}
				return ignored, refused
			}
			all := names(t)
			each(all, func(name string) {
				s := serverconfig.Find(name)
				wrong := wrongValue(s, len(name)) // so that all probes are used
				reads, _ := o.reads(s, wrong)
				if reads != s.ReadBy(release) {
					t.Errorf("%s: the server reads it: %v (%s)", name, reads, wrong)
				}
				ignored, refused := found(name, example(s))
				if refused || ignored == reads && !s.Unused(release) {
					t.Errorf("%s = %s: ignored %v, refused %v", name, example(s), ignored, refused)
				}
				if _, refused := found(name, wrong); refused != reads {
					t.Errorf("%s = %s: refused %v", name, wrong, refused)
				}
				if other := strings.ReplaceAll(name, "-", "_"); other != name {
					if ignored, _ := found(other, example(s)); !ignored {
						t.Errorf("%s is not called ignored", other)
					}
				}
			})
		})
	}
}

// Every release of npm is in the table, from its oldest on. This adds one that is missing, in two minutes:
// ASK_SERVERS=1 go test ./internal/testing/livecluster -run SettingsOfAllReleases -timeout 1h -update
func TestSettingsOfAllReleases(t *testing.T) {
	if os.Getenv("ASK_SERVERS") == "" {
		t.Skip("asks real servers: set ASK_SERVERS=1 to run it")
	}
	listed, err := exec.Command("npm", "view", "@restatedev/restate-server", "versions", "--json").Output()
	if err != nil {
		t.Skip("npm does not answer: ", err)
	}
	var versions []string
	if err := json.Unmarshal(listed, &versions); err != nil {
		t.Fatal(err)
	}
	oldest, _ := serverconfig.Releases()
	for _, version := range versions {
		release, err := cluster.ParseRelease(version)
		if err != nil || strings.Contains(version, "-") || release.Compare(oldest) < 0 || slices.Contains(serverconfig.Asked(), release) {
			continue
		}
		if flag.Lookup("update").Value.String() != "true" {
			t.Errorf("Restate %s is not in the table: run this test with -update", version)
			continue
		}
		table, err := os.ReadFile(tableFile)
		if err != nil {
			t.Fatal(err)
		}
		o := &oracle{t, program(t, "restate-server", version), t.TempDir()}
		if err := os.WriteFile(tableFile, []byte(o.renew(string(table), release)), 0o644); err != nil {
			t.Fatal(err)
		}
		t.Logf("added Restate %s: run this test again for the next one", version)
		return // this program still has the old table
	}
}
