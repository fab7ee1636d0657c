package format_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"html"
	"regexp"
	"strings"
	"testing"

	"restate-lint/internal/commands/format"
	"restate-lint/internal/testing/testcapture"
	"restate-lint/internal/testing/testpath"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
)

func renderHTML(t testing.TB, report *checkRun) []byte {
	t.Helper()
	formats := format.Formats()
	return renderReport(t, formats[len(formats)-1], report)
}

var (
	unreviewedStartPattern = regexp.MustCompile(`<(?:style|script[^>]*|details class="rule")>`)
	unreviewedEndPattern   = regexp.MustCompile(`</(?:style|script|details)>`)
	cspHashPattern         = regexp.MustCompile(`sha256-[^']*`)
	tagPattern             = regexp.MustCompile(`<[^>]*>`)
	allowedTagPattern      = regexp.MustCompile(`^<(!doctype html|/?[a-z]+[1-6]?( (aria-[a-z]+|charset|class|colspan|content|data-[a-z]+|datetime|hidden|http-equiv|id|lang|min|name|open|placeholder|role|scope|title|type|value)(="[^"<>]*")?| href="#(first|captures|capture-[0-9]+(-[a-z]+)?)")*)>$`)
)

// withoutUnreviewedContent empties the styles, scripts and rule documentation of page, which HTML
// golden files omit. A single pattern for a whole element would be many times slower.
func withoutUnreviewedContent(page []byte) (kept []byte) {
	for {
		start := unreviewedStartPattern.FindIndex(page)
		if start == nil {
			return append(kept, page...)
		}
		kept = append(kept, page[:start[1]]...)
		page = page[start[1]:]
		if end := unreviewedEndPattern.FindIndex(page); end != nil {
			page = page[end[0]:]
		}
	}
}

// assertWellFormedHTML checks that every tag has a form that the template produces, so that no
// captured text became markup.
func assertWellFormedHTML(t *testing.T, out []byte, _ *checkRun) {
	for _, found := range tagPattern.FindAllString(string(withoutUnreviewedContent(out)), -1) {
		if !allowedTagPattern.MatchString(found) {
			t.Errorf("the page has %q, want only tags of the template", found)
		}
		if strings.HasPrefix(found, "<img") {
			t.Errorf("the page has %q, want no images", found)
		}
	}
	if got, want := bytes.Count(out, []byte("</script>")), bytes.Count(out, []byte("<script")); got != want {
		t.Errorf("the page closes %d scripts, want all %d", got, want)
	}
}

// The content security policy allows only the page's own script and style, and no network requests.
func TestHTML_AllowsOnlyItsOwnScript(t *testing.T) {
	page := string(renderHTML(t, comprehensiveReport(t)))
	for _, element := range []string{"style", "script"} {
		t.Run(element, func(t *testing.T) {
			_, content, _ := strings.Cut(page, "<"+element+">")
			content, _, _ = strings.Cut(content, "</"+element+">")
			if content == "" {
				t.Fatalf("the page lacks a <%s> with content", element)
			}
			hash := sha256.Sum256([]byte(content))
			want := "'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "'"
			if head := html.UnescapeString(page[:1000]); !strings.Contains(head, want) {
				t.Errorf("want %s in the policy:\n%s", want, head)
			}
		})
	}
	if want := `content="default-src 'none'; `; !strings.Contains(page, want) {
		t.Errorf("want %s in the policy:\n%s", want, page[:1000])
	}
}

func TestHTML_ProhibitionsFollowFindingsAndPrecedeSteps(t *testing.T) {
	report := checkedReport(t, testcapture.Open(t, "prohibitions/open.tar.gz"))
	report.Captures[0].FillLayout()
	// The hidden text report precedes the findings, and has the prohibitions too.
	page := regexp.MustCompile(`(?s)<pre class="plain-text".*?</pre>`).ReplaceAll(renderHTML(t, report), nil)
	page, _, _ = bytes.Cut(page, []byte(`<section class="map`)) // which repeats them
	parts := regexp.MustCompile(`<h2>Findings|Keep any old disk|<h2>Remediation`).FindAllString(string(page), -1)
	if got, want := strings.Join(parts, ", "), "<h2>Findings, Keep any old disk, <h2>Remediation"; got != want {
		t.Errorf("the page has %q, want %q", got, want)
	}
}

func TestHTML_WellFormedForEveryCapture(t *testing.T) {
	testcapture.ForEachExport(t, func(t *testing.T, s *evidence.Capture) {
		report := checkedReport(t, s)
		report.Captures[0].FillLayout()
		assertWellFormedHTML(t, renderHTML(t, report), report)
	})
}

func TestHTML_ChartsTimelineOfServerLogs(t *testing.T) {
	logs, _, err := load.Loader{}.Collect(testpath.Captures("server-logs/incidents/orders"))
	if err != nil {
		t.Fatal(err)
	}
	for _, logs := range [][]*serverlog.Log{nil, logs} {
		report := checkedReport(t, must(load.Open(capturesDir+"healthy-3node-1.7.12")))
		report.Captures[0].Capture.ServerLogs = logs
		if got := bytes.Contains(renderHTML(t, report), []byte(`<section class="timeline">`)); got != (logs != nil) {
			t.Errorf("the capture has server logs: %t, the page has a chart: %t", logs != nil, got)
		}
	}
}

func TestHTML_ProhibitionsShowCommandsAsCode(t *testing.T) {
	report := checkedReport(t, testcapture.Open(t, "hosts-off/two-of-three-lost/hosts-off.tar.gz"))
	report.Captures[0].FillLayout()
	if want := "Do not run <code>restatectl provision</code>"; !strings.Contains(string(renderHTML(t, report)), want) {
		t.Errorf("the page lacks %q", want)
	}
}
