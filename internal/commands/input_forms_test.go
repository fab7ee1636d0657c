package commands_test

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
)

// absentMembers returns the nodeset members of s that are removed or unknown. It returns nil unless
// the nodes configuration and the log metadata were both exported completely.
func absentMembers(s *evidence.Capture) (absent []cluster.NodeID) {
	for _, kind := range []documents.Kind{documents.NodesConfig, documents.BifrostConfig} {
		if !s.IsFullyCaptured(kind) || s.IsFromCache(kind) {
			return nil
		}
	}
	for log := range s.Logs.All() {
		for _, segment := range log.Segments {
			if segment.Placement != nil {
				absent = append(absent, segment.Placement.Nodeset...)
			}
		}
	}
	slices.Sort(absent)
	return slices.DeleteFunc(slices.Compact(absent), func(id cluster.NodeID) bool { return s.Nodes.Class(id) == cluster.Registered })
}

// reportedFindings returns the severity, fingerprint and text of each finding in a JSON report
// of one capture.
func reportedFindings(t *testing.T, report string) []string {
	t.Helper()
	var parsed struct {
		Captures []struct {
			Findings []struct{ Severity, Fingerprint, Title, Why string }
		}
	}
	if err := json.Unmarshal([]byte(report), &parsed); err != nil || len(parsed.Captures) != 1 {
		t.Fatalf("want a report of one capture, got error %v and %.300s", err, report)
	}
	var findings []string
	for _, f := range parsed.Captures[0].Findings {
		findings = append(findings, f.Severity+" "+f.Fingerprint+" "+f.Title+" "+f.Why)
	}
	return findings
}

// For every real capture with an absent node in a nodeset, the nodes configuration and the log
// metadata give the same result as loose files, as a directory, on standard input and as an
// archive.
func TestCheck_InputFormsAgreeOnAbsentNodes(t *testing.T) {
	if testing.Short() {
		t.Skip("runs on many inputs")
	}
	captures := testcapture.FindAll(t, testpath.Module("snapshots/examples"), testpath.Captures("exports"),
		testpath.Captures("health/*/*.txtar"))
	tested := 0
	for _, s := range captures {
		absent := absentMembers(s)
		if len(absent) == 0 {
			continue
		}
		tested++
		t.Run(string(s.Name), func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "export")
			if err := os.Mkdir(dir, 0o700); err != nil {
				t.Fatal(err)
			}
			var files []string
			var concatenated []byte
			for _, d := range []*documents.Document{s.Nodes.Document, s.Logs.Document} {
				content, err := d.Text()
				if err != nil {
					t.Fatal(err)
				}
				file := filepath.Join(dir, d.Key()+".json")
				if err := os.WriteFile(file, content, 0o600); err != nil {
					t.Fatal(err)
				}
				files, concatenated = append(files, file), append(concatenated, content...)
			}
			if err := packArchive(dir+".tar", dir); err != nil {
				t.Fatal(err)
			}
			stdin := func() io.Reader { return bytes.NewReader(concatenated) }

			wantCode, report, _ := runCLI(t, nil, "check", "--format=json", dir)
			want := reportedFindings(t, report)
			for _, id := range absent {
				if !slices.ContainsFunc(want, func(finding string) bool { return strings.Contains(finding, "@node/"+id.String()+" ") }) {
					t.Errorf("no finding about %v in %q", id, want)
				}
			}
			for _, form := range [][]string{files, {dir}, {"-"}, {dir + ".tar"}} {
				code, report, stderr := runCLI(t, stdin(), append([]string{"check", "--format=json"}, form...)...)
				if got := reportedFindings(t, report); code != wantCode || stderr != "" || !slices.Equal(got, want) {
					t.Errorf("%q: exit code %d, want %d\ngot  %q\nwant %q\n%s", form, code, wantCode, got, want, stderr)
				}
				verdict := gjson.Get(report, "captures.0.verdict.text").String()
				for _, id := range absent {
					if !strings.Contains(verdict, id.String()+" (") {
						t.Errorf("%q: the verdict does not name %v: %s", form, id, verdict)
					}
				}
			}
		})
	}
	if tested < 5 {
		t.Errorf("only %d captures have an absent node", tested)
	}
}
