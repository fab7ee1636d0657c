package format_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"html"
	"regexp"
	"strings"
	"testing"

	"restate-lint/analyze"
	"restate-lint/analyze/format"
	"restate-lint/rules"
	"restate-lint/snapshots"
)

func pageOf(t testing.TB, report *analyze.Report) []byte {
	t.Helper()
	formats := format.Formats()
	return printedOf(t, formats[len(formats)-1], report)
}

var (
	// unread is what a golden leaves out: nobody reviews it there.
	unread  = regexp.MustCompile(`(?s)(<style>|<script[^>]*>|<details class="rule">).*?(</style>|</script>|</details>)`)
	hashes  = regexp.MustCompile(`sha256-[^']*`)
	tag     = regexp.MustCompile(`<[^>]*>`)
	allowed = regexp.MustCompile(`^<(!doctype html|/?[a-z]+[1-6]?( (aria-[a-z]+|charset|class|colspan|content|data-[a-z]+|datetime|hidden|http-equiv|id|lang|min|name|placeholder|role|scope|title|type)(="[^"<>]*")?| href="#capture-[0-9]+")*)>$`)
)

// A text from a capture is never markup: every tag is one of the template.
func wellFormedHTML(t *testing.T, out []byte, _ *analyze.Report) {
	for _, found := range tag.FindAllString(unread.ReplaceAllString(string(out), "$1$2"), -1) {
		if !allowed.MatchString(found) || strings.HasPrefix(found, "<img") {
			t.Errorf("a tag %q", found)
		}
	}
	if want := strings.Count(string(out), "<script"); want != strings.Count(string(out), "</script>") {
		t.Error("a script that does not end")
	}
}

func TestAPageHoldsItsReport(t *testing.T) {
	report := everyKind(t)
	read, err := analyze.ReadReport(bytes.NewReader(pageOf(t, report)), rules.All())
	if err != nil {
		t.Fatal(err)
	}
	if want, got := printedOf(t, format.Formats()[1], report), printedOf(t, format.Formats()[1], read); !bytes.Equal(got, want) {
		t.Errorf("the report in the page:\n%s\nwant:\n%s", got, want)
	}
	for _, text := range []string{`<script type="application/gzip" id="report">`, `<script type="application/gzip" id="report">H4sI</script>`} {
		if _, err := analyze.ReadReport(strings.NewReader(text), rules.All()); err == nil {
			t.Errorf("%s is read", text)
		}
	}
}

// Browsers run nothing in the page but its own script, and ask nobody for anything.
func TestAPageAllowsOnlyItsOwnScript(t *testing.T) {
	page := string(pageOf(t, everyKind(t)))
	for _, between := range [][2]string{{"<style>", "</style>"}, {"<script>", "</script>"}} {
		_, content, _ := strings.Cut(page, between[0])
		content, _, _ = strings.Cut(content, between[1])
		hash := sha256.Sum256([]byte(content))
		if policy := "'sha256-" + base64.StdEncoding.EncodeToString(hash[:]) + "'"; content == "" || !strings.Contains(html.UnescapeString(page[:1000]), policy) {
			t.Errorf("%s is not allowed: %s", between[0], page[:1000])
		}
	}
	if !strings.Contains(page, `content="default-src 'none'; `) {
		t.Error("the page may load something")
	}
}

// Every capture has a page, also when its report was saved before.
func TestPagesOfEveryCapture(t *testing.T) {
	eachCapture(t, func(t *testing.T, s *snapshots.Snapshot) {
		report := report(t, s)
		report.Captures[0].FillLayout()
		wellFormedHTML(t, pageOf(t, report), report)
		wellFormedHTML(t, pageOf(t, saved(t, report)), report)
	})
}
