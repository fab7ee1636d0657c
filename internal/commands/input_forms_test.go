package commands_test

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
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
	if err := json.Unmarshal([]byte(report), &parsed); err != nil {
		t.Fatalf("the report cannot be decoded: %v\n%.300s", err, report)
	}
	if len(parsed.Captures) != 1 {
		t.Fatalf("the report has %d captures, want 1:\n%.300s", len(parsed.Captures), report)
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
				isAboutNode := func(finding string) bool { return strings.Contains(finding, "@node/"+id.String()+" ") }
				if !slices.ContainsFunc(want, isAboutNode) {
					t.Errorf("check reports %q, want a finding about %v", want, id)
				}
			}
			for _, form := range [][]string{files, {dir}, {"-"}, {dir + ".tar"}} {
				code, report, stderr := runCLI(t, stdin(), append([]string{"check", "--format=json"}, form...)...)
				if code != wantCode {
					t.Errorf("check %q exits with %d, want %d", form, code, wantCode)
				}
				if stderr != "" {
					t.Errorf("check %q prints the error %q, want none", form, stderr)
				}
				if diff := cmp.Diff(want, reportedFindings(t, report)); diff != "" {
					t.Errorf("check %q findings mismatch (-want +got):\n%s", form, diff)
				}
				verdict := gjson.Get(report, "captures.0.verdict.text").String()
				for _, id := range absent {
					if !regexp.MustCompile(id.String() + `((,| and) N\d+)* \(`).MatchString(verdict) {
						t.Errorf("check %q has the verdict %q, want it to name %v", form, verdict, id)
					}
				}
			}
		})
	}
	if tested < 5 {
		t.Errorf("%d captures have an absent node, want at least 5", tested)
	}
}
