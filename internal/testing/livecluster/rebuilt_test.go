//go:build live && unix

package livecluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The recipe of the guide starts as soon as the cluster is provisioned. The first cluster is
// accepted, and the next three must match. In the last one, a node joins late.
func TestRebuiltCluster_MatchesByGuide(t *testing.T) {
	skipIfShort(t)
	guide, err := os.ReadFile("../../../docs/guides/checking-in-ci.md")
	if err != nil {
		t.Fatal(err)
	}
	script, err := os.ReadFile("../../../docs/export-metadata.sh")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "\n## A cluster that is rebuilt in each run\n")
	recipe := shellBlockPattern.FindStringSubmatch(section)[1]
	files := map[string][]byte{"export-metadata.sh": script, ".restate-lint.yaml": []byte("version: 1\nrebuilt: [ci]\n")}
	for _, version := range []string{"1.7.12", "1.8.1"} {
		repository := t.TempDir()
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(repository, name), content, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		for run, command := range []string{"golden accept", "golden check", "golden check", "golden check"} {
			t.Run(fmt.Sprint(version, "/", run), func(t *testing.T) {
				op := &operator{Cluster: newCluster(nil, t, version, 3)}
				op.installRestateLint()
				op.Add("", "", "")
				isLate := run == 3
				if isLate {
					op.Kill(3)
				}
				op.provision("--num-partitions", fmt.Sprint(partitions), "--replication", "2")
				if isLate {
					time.Sleep(15 * time.Second) // the other nodes create the logs
					op.Restart(3)
				}
				fill := strings.NewReplacer("http://HOST:5122", op.node(1).address(), "golden check", command)
				output, failure, err := op.run(fmt.Sprintf("unset CI; cd %q\n%s", repository, fill.Replace(recipe)))
				t.Logf("%s%s", output, failure)
				if err != nil {
					t.Errorf("the recipe with %s fails: %v, want exit code 0", command, err)
				}
			})
		}
	}
}
