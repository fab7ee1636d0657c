package redact

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// summarizeLog renders the parsed messages of a server log, without process names and source
// positions.
func summarizeLog(t *testing.T, name string, content []byte) (lines []string) {
	logs, err := serverlog.Read(text.FromBytes(name, content))
	if err != nil {
		t.Fatal(err)
	}
	for _, log := range logs {
		lines = append(lines, fmt.Sprint(log.Lines, log.Warnings, len(log.Processes)))
		for _, m := range log.Messages {
			m.Process, m.Source, m.Offset = nil, nil, 0
			m.Quote = "" // free text, which redaction has to shorten
			if _, port, err := net.SplitHostPort(m.Subject); err == nil {
				m.Subject = port // the host gets a pseudonym
			}
			lines = append(lines, fmt.Sprintf("%+v", m))
		}
	}
	return lines
}

func TestRedactLog_PreservesParsedMessages(t *testing.T) {
	incidents, err := filepath.Glob(testpath.Captures("server-logs/incidents/*/logs.tar.gz"))
	if err != nil || len(incidents) == 0 {
		t.Fatal(err)
	}
	for _, incident := range incidents {
		f, err := os.Open(incident)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		unpacked, err := gzip.NewReader(f)
		if err != nil {
			t.Fatal(err)
		}
		for files := tar.NewReader(unpacked); ; {
			header, err := files.Next()
			if errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
			content, err := io.ReadAll(files)
			if err != nil {
				t.Fatal(err)
			}
			before := summarizeLog(t, header.Name, content)
			r := &rewriter{pseudonymizer: newPseudonymizer()}
			redacted, err := r.redactFile(load.File{Name: header.Name, Content: content})
			if len(before) == 0 {
				continue
			} else if err != nil {
				t.Fatal(err)
			}
			after := summarizeLog(t, header.Name, redacted.Content)
			for i := range max(len(before), len(after)) {
				if i == len(before) || i == len(after) || before[i] != after[i] {
					t.Errorf("%s, %s: message %d of %d and %d:\n%.300s\n%.300s", incident, header.Name, i, len(before),
						len(after), before[min(i, len(before)-1)], after[min(i, len(after)-1)])
					break
				}
			}
		}
	}
}

// Of an invocation error, only the service's address is kept, with its host and credentials
// replaced.
func TestRedactLog_ReplacesServiceAddress(t *testing.T) {
	log := `{"timestamp":"2026-12-23T03:25:29.323582Z","level":"WARN","fields":{"message":"Invocation error, retrying in 550ms 647µs.",` +
		`"error":"error when calling 'http://jo:secret@shop.internal:9080/': h2 pool connection error: Connection refused (os error 111)"},"target":"restate_invoker"}` + "\n"
	r := &rewriter{pseudonymizer: newPseudonymizer()}
	redacted, err := r.redactFile(load.File{Name: "n1.log", Content: []byte(log)})
	if err != nil {
		t.Fatal(err)
	}
	if !regexp.MustCompile(`'http://user:password@name\d+:9080/`).Match(redacted.Content) ||
		regexp.MustCompile("jo:|secret|shop|internal").Match(redacted.Content) {
		t.Errorf("it became %s", redacted.Content)
	}
}
