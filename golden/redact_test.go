package golden_test

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp/syntax"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-multierror"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/property"
	"restate-lint/snapshots/base/lists"
)

// mustDecodeRedactions formats list as a redactions file and decodes it.
func mustDecodeRedactions(t failer, list ...golden.Redaction) golden.Redactions {
	t.Helper()
	text := "redactions:\n"
	for i := range list {
		text += fmt.Sprintf("- {match: %q, placeholder: %q, reason: internal}\n", list[i].Match, list[i].Placeholder)
	}
	r, err := golden.DecodeRedactions([]byte(text))
	if err != nil {
		t.Fatal(text, err)
	}
	return r
}

// Host names are in two facts and two fingerprints of the report. A third finding, finds@log/10,
// has none.
func TestRedactions_Apply(t *testing.T) {
	report := func() *golden.Golden {
		g := exampleGolden()
		g.Facts[parseEntity("node N2")]["name"] = analyze.FactValue{Text: "db1.acme.corp"}
		g.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: "node db1.acme.corp and db2.acme.corp"}
		g.Findings[1].Fingerprint = "finds@part/db1.acme.corp"
		g.Findings = append(g.Findings,
			statediff.Record{Rule: "finds", Fingerprint: "finds@part/db2.acme.corp", Severity: lint.Note})
		return g
	}
	r := mustDecodeRedactions(t, golden.Redaction{Match: `db\d+\.[a-z.]+`, Placeholder: "[node name]"},
		golden.Redaction{Match: "emca", Placeholder: "[x]"}) // matches nothing
	before := report()
	redacted := string(r.Apply(before).Encode())

	t.Run("replaces every match", func(t *testing.T) {
		// A redacted fingerprint ends with a hash of the original, which keeps it distinct.
		for _, want := range []string{`"name": "[node name]"`, `"node [node name] and [node name]"`,
			`"finds@part/[node name]~a14f"`, `"finds@part/[node name]~b857"`, `"finds@log/10"`} {
			if !strings.Contains(redacted, want) {
				t.Errorf("Apply() = %s\nwant %s in it", redacted, want)
			}
		}
	})
	t.Run("leaves the redaction without a match unused", func(t *testing.T) {
		unused := lists.Map(r.Unused(), func(redaction *golden.Redaction) string { return redaction.Match })
		if want := []string{"emca"}; !slices.Equal(unused, want) {
			t.Errorf("Unused() = %q, want %q", unused, want)
		}
	})
	t.Run("does not modify its argument", func(t *testing.T) {
		if diff := fileDiff(report(), before); diff != "" {
			t.Errorf("Apply modified its argument (-before +after):\n%s", diff)
		}
	})
	t.Run("gives a valid golden file", func(t *testing.T) {
		if _, err := golden.Decode([]byte(redacted)); err != nil {
			t.Errorf("Decode(redacted file) = %v, want no error", err)
		}
	})
}

func TestRedactions_PlaceholderInGoldenCountsAsUse(t *testing.T) {
	r := mustDecodeRedactions(t, golden.Redaction{Match: "acme", Placeholder: "[customer]"})
	r.Apply(exampleGolden())
	if got := r.Unused(); len(got) != 1 {
		t.Errorf("Unused() after a golden without the placeholder = %v, want the redaction", got)
	}
	accepted := exampleGolden()
	accepted.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: "[customer] said so"}
	r.Apply(accepted)
	if got := r.Unused(); len(got) != 1 {
		t.Errorf("Unused() after a capture with the text of the placeholder = %v, want the redaction", got)
	}
	r.Apply(throughFile(t, accepted))
	if got := r.Unused(); len(got) != 0 {
		t.Errorf("Unused() after a golden with the placeholder = %v, want none", got)
	}
}

// The column stored is what restate-lint 0.16 wrote for the name, if that must still match the capture.
func TestRedactions_HideNameThatOverlapsPlaceholder(t *testing.T) {
	const host = `host\d\.corp\.example`
	for name, test := range map[string]struct {
		matchesAndPlaceholders []string
		name, stored, want     string
	}{
		"placeholder begins the name":     {[]string{host, "host"}, "host1.corp.example", "host1.corp.example", "host"},
		"placeholder of one letter":       {[]string{host, "h"}, "host1.corp.example", "host1.corp.example", "h"},
		"placeholder ends in the name":    {[]string{host, "my-h"}, "my-host1.corp.example", "my-host1.corp.example", "my-h"},
		"placeholder inside the name":     {[]string{host, "corp"}, "host1.corp.example", "corp", "corp"},
		"anchored pattern":                {[]string{"^" + host + "$", "host"}, "host1.corp.example", "host1.corp.example", "host"},
		"several names":                   {[]string{`db\d`, "db"}, "db1,db2", "db1,db2", "db,db"},
		"placeholder of another":          {[]string{host, "[x]", "acme", "host"}, "host1.corp.example", "host1.corp.example", "[x]"},
		"a later pattern matches a part":  {[]string{host, "host", "example", "[x]"}, "host1.corp.example", "", "host"},
		"a later pattern hides the rest":  {[]string{host, "host", `\d\.corp\.example`, "<n>"}, "host1.corp.example", "host<n>", "host<n>"},
		"an alternative matches a part":   {[]string{host + `|\d+`, "host"}, "host1.corp.example", "", "host"},
		"the rest of the name matches":    {[]string{`\w+\.corp`, "host"}, "host1.corp", "hosthost", "hosthost"},
		"pattern matches the placeholder": {[]string{`host\d`, "host0"}, "host1", "host0", "host0"},
		"match around a placeholder":      {[]string{"acme", "[a]", ".+", "[b]"}, "acme-1", "[a][b]", "[a][b]"},
	} {
		t.Run(name, func(t *testing.T) {
			var list []golden.Redaction
			for pair := range slices.Chunk(test.matchesAndPlaceholders, 2) {
				list = append(list, golden.Redaction{Match: pair[0], Placeholder: pair[1]})
			}
			r := mustDecodeRedactions(t, list...)
			for _, text := range []string{test.name, cmp.Or(test.stored, test.name), test.want} {
				g := exampleGolden()
				g.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: text}
				if got := r.Apply(g).Facts[analyze.WholeCluster]["name"].Text; got != test.want {
					t.Errorf("Apply(%q) = %q, want %q", text, got, test.want)
				}
			}
		})
	}
}

// A wanted text such as "[1:13]" is the line and column with which the YAML parser begins an error.
func TestDecodeRedactions_RejectsInvalidEntries(t *testing.T) {
	for _, test := range []struct{ name, entries, want string }{
		{"no reason", `[{match: x, placeholder: "[x]"}]`, `redaction 1: "reason" is missing`},
		{"blank reason", `[{match: x, placeholder: "[x]", reason: " "}]`, `"reason" is missing`},
		{"no pattern", `[{placeholder: "[x]", reason: r}]`, `matches the empty string`},
		{"no placeholder", `[{match: x, reason: r}]`, `"placeholder" is missing`},
		{"unquoted placeholder", `[{match: x, placeholder: [x], reason: r}]`, `[1:`},
		{"invalid pattern", `[{match: "(", placeholder: "[x]", reason: r}]`, `match: error parsing regexp`},
		{"pattern that matches anywhere", `[{match: "x*", placeholder: "[x]", reason: r}]`, `matches the empty string`},
		{"misspelled key", `[{match: x, placeholder: "[x]", reasn: x}]`, `unknown field "reasn"`},
		{"second entry", "\n- {match: x, placeholder: '[x]', reason: r}\n- {}", `redaction 2: `},
		{"null entry", `[null]`, `redaction 1: the entry is empty`},
		{"not a list", `{}`, `[1:13] `},
		{"two lists", "[]\nredactions: []", "already defined"},
		{"merge conflict", "\n<<<<<<< HEAD\n- {}\n=======", "[3:1] "},
	} {
		t.Run(test.name, func(t *testing.T) {
			text := "redactions: " + test.entries
			_, err := golden.DecodeRedactions([]byte(text))
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("DecodeRedactions(%q) = %v, want an error with %q", text, err, test.want)
			}
		})
	}
}

func TestDecodeRedactions_AcceptsOnlyWellFormedFiles(t *testing.T) {
	for _, test := range []struct {
		name, text string
		wantErr    bool
	}{
		{name: "misspelled key", text: "redaction: []", wantErr: true},
		{name: "unclosed list", text: "redactions: [", wantErr: true},
		{name: "empty file", text: ""},
		{name: "empty list", text: "redactions: []"},
		{name: "only a comment", text: "redactions:\n# - {}\n"},
		{name: "CRLF and spaces", text: "redactions:\r\n- {match: 'a  b', placeholder: '[x y]', reason: r}\r\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			if _, err := golden.DecodeRedactions([]byte(test.text)); (err != nil) != test.wantErr {
				t.Errorf("DecodeRedactions(%q) = %v, want an error: %t", test.text, err, test.wantErr)
			}
		})
	}
}

// The first entry has a misspelled key, the second is valid, and the third has only an invalid
// pattern. Each mistake is an error of its own, which begins with the path and wraps its cause.
func TestStoreReadRedactions_ReportsAllMistakes(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	path := filepath.Join(store.Dir, golden.RedactionsFile)
	const text = "redactions:\n- {mach: x}\n- {match: x, placeholder: y, reason: z}\n- {match: '('}\n"
	writeFile(t, path, []byte(text))
	_, err := store.ReadRedactions()
	all, ok := errors.AsType[*multierror.Error](err)
	if !ok {
		t.Fatalf("ReadRedactions() = %v, want a list of errors", err)
	}
	want := []string{
		`redaction 1: [2:4] unknown field "mach"`,
		`redaction 3: match: error parsing`,
		`redaction 3: "reason" is missing`,
		`redaction 3: "placeholder" is missing`,
	}
	if len(all.Errors) != len(want) {
		t.Fatalf("ReadRedactions() = %v, want %d errors", err, len(want))
	}
	for i, err := range all.Errors {
		if prefix := path + ": " + want[i]; !strings.HasPrefix(err.Error(), prefix) {
			t.Errorf("error %d is %q, want the prefix %q", i, err, prefix)
		}
	}
	if _, ok := errors.AsType[*syntax.Error](err); !ok {
		t.Errorf("ReadRedactions() = %v, want it to wrap the syntax error of the pattern", err)
	}
}

func TestStoreReadRedactions_FileIsOptional(t *testing.T) {
	r, err := golden.Store{Dir: t.TempDir()}.ReadRedactions()
	if err != nil {
		t.Fatal(err)
	}
	if r != nil {
		t.Errorf("ReadRedactions() = %v, want nil", r)
	}
}

func TestStoreReadRedactions_ReadsFileInStore(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	const text = "redactions:\n  - {match: ^c$, placeholder: '[name]', reason: internal}\n"
	writeFile(t, filepath.Join(store.Dir, golden.RedactionsFile), []byte(text))
	r, err := store.ReadRedactions()
	if err != nil {
		t.Fatal(err)
	}
	redacted := r.Apply(exampleGolden()) // of a cluster named "c"
	if got, want := redacted.Facts[analyze.WholeCluster]["name"].Text, "[name]"; got != want {
		t.Errorf("the redacted cluster name is %q, want %q", got, want)
	}
}

func TestStoreReadRedactions_RejectsLargeFile(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	path := filepath.Join(store.Dir, golden.RedactionsFile)
	writeFile(t, path, bytes.Repeat([]byte("["), 257<<10))
	want := path + ": is larger than the limit of 256 KiB"
	if _, err := store.ReadRedactions(); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("ReadRedactions() = %v, want an error with %q", err, want)
	}
}

// The example in the guide replaces hosts in corp.example with "[host name]".
func TestDecodeRedactions_AcceptsDocumentedExample(t *testing.T) {
	guide, err := os.ReadFile("../docs/guides/checking-in-ci.md")
	if err != nil {
		t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(guide), "```yaml\nredactions:")
	block, _, ok := strings.Cut(block, "```")
	if !ok {
		t.Fatal("docs/guides/checking-in-ci.md shows no redactions")
	}
	r, err := golden.DecodeRedactions([]byte("redactions:" + block))
	if err != nil {
		t.Fatal(err)
	}
	g := exampleGolden()
	g.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: "on db1.corp.example"}
	if got, want := r.Apply(g).Facts[analyze.WholeCluster]["name"].Text, "on [host name]"; got != want {
		t.Errorf("the redacted cluster name is %q, want %q", got, want)
	}
}

func TestDecodeRedactions_KeepsNumbersVerbatim(t *testing.T) {
	r, err := golden.DecodeRedactions([]byte("redactions:\n- {match: 1_0, placeholder: 0012, reason: 1.10}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if got := r[0].Match; got != "1_0" {
		t.Errorf("Match = %q, want 1_0", got)
	}
	if got := r[0].Placeholder; got != "0012" {
		t.Errorf("Placeholder = %q, want 0012", got)
	}
	if got := r[0].Reason; got != "1.10" {
		t.Errorf("Reason = %q, want 1.10", got)
	}
}

// Redactions are also applied to golden files, so a second Apply must change nothing, even if a
// pattern matches a placeholder. The redacted report keeps all findings, and matches its own file.
func TestRedactions_ApplyIsIdempotentAndLosesNoFinding(t *testing.T) {
	matches := rapid.SampledFrom([]string{"n", "e+", `\d`, "[a-z]+", `\w+`, ".+", "na", "g/4", `"`})
	placeholders := rapid.SampledFrom([]string{"[name]", "[node name]", "[n]", "[entry 1]", "n", "node"})
	property.Check(t, func(t *rapid.T) {
		r := mustDecodeRedactions(t, rapid.SliceOfN(rapid.Custom(func(t *rapid.T) golden.Redaction {
			return golden.Redaction{Match: matches.Draw(t, "match"), Placeholder: placeholders.Draw(t, "placeholder")}
		}), 0, 3).Draw(t, "redactions")...)
		report := drawGolden(t, "report")
		once := r.Apply(report)
		if diff := fileDiff(once, r.Apply(once)); diff != "" {
			t.Fatalf("a second Apply changes the file (-once +twice):\n%s", diff)
		}
		if got, want := len(once.Findings), len(report.Findings); got != want {
			t.Fatalf("Apply() has %d findings, want all %d", got, want)
		}
		if d := mustCompare(t, throughFile(t, once), once); d.HasChanges() {
			t.Fatalf("Compare(redacted file, redacted report) = %q, want no difference", d.Summary())
		}
	})
}

// All names are replaced with the same placeholder, however much the pattern matches. A comparison
// must still find that one finding is resolved (acme-one), and that one is new (acme-three).
func TestRedactions_HideNamesButKeepFingerprintsDistinct(t *testing.T) {
	findingsAbout := func(entities ...string) *golden.Golden {
		g := &golden.Golden{Capture: "s", State: &statediff.State{}}
		for _, entity := range entities {
			g.Findings = append(g.Findings,
				statediff.Record{Rule: "finds", Fingerprint: "finds@part/" + entity, Severity: lint.Note})
		}
		return g
	}
	for name, match := range map[string]string{"the name": "acme-.*", "each word": "[a-z]+", "everything": ".+"} {
		t.Run(name, func(t *testing.T) {
			r := mustDecodeRedactions(t, golden.Redaction{Match: match, Placeholder: "[node name]"})
			before := r.Apply(findingsAbout("acme-one", "acme-two"))
			after := r.Apply(findingsAbout("acme-two", "acme-three"))
			d := mustCompare(t, before, after)
			for _, kind := range []statediff.ChangeKind{statediff.FindingNew, statediff.FindingResolved} {
				if len(d.FindingsOfKind(kind)) != 1 {
					t.Errorf("Compare() = %q, want 1 %s finding", d.Summary(), kind)
				}
			}
			if text := string(before.Encode()); strings.Contains(text, "acme") {
				t.Errorf("Apply() = %s\nwant no acme in it", text)
			}
		})
	}
}

func TestRedactions_NumberFingerprintsWithEqualHashes(t *testing.T) {
	// The SHA-256 sums of both fingerprints begin with 0566.
	original := &golden.Golden{Capture: "s", State: &statediff.State{Findings: []statediff.Record{
		{Rule: "finds", Fingerprint: "finds@part/acme-166"},
		{Rule: "finds", Fingerprint: "finds@part/acme-243"},
	}}}
	redactions := mustDecodeRedactions(t, golden.Redaction{Match: "acme-[0-9]+", Placeholder: "[name]"})
	got := lists.Map(redactions.Apply(original).Findings, func(r statediff.Record) string { return r.Fingerprint })
	if want := []string{"finds@part/[name]~0566", "finds@part/[name]~0566#2"}; !slices.Equal(got, want) {
		t.Errorf("Apply() has the fingerprints %q, want %q", got, want)
	}
}

// No valid redaction makes a golden file unreadable.
func FuzzDecodeRedactions(f *testing.F) {
	f.Add([]byte("redactions:\n  - match: 'n[0-9]+'\n    placeholder: '[node name]'\n    reason: internal\n"))
	f.Add([]byte("redactions: []\n"))
	f.Add([]byte("redactions: !00 00000")) // makes the YAML library panic
	f.Add([]byte("redactions: [&a {match: x}, *a]"))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := golden.DecodeRedactions(text)
		if err != nil {
			return
		}
		once := r.Apply(exampleGolden())
		if _, err := golden.Decode(once.Encode()); err != nil {
			t.Fatalf("Decode(redacted file) = %v, want no error", err)
		}
	})
}

// The second redaction matches the rest of a fingerprint that the first has already changed.
func TestStoreCompare_LaterRedactionIsNoChange(t *testing.T) {
	all := []golden.Redaction{{Match: `db\d`, Placeholder: "[host]"}, {Match: `acme`, Placeholder: "[company]"}}
	report := exampleGolden()
	report.Facts[parseEntity("node N2")]["name"] = analyze.FactValue{Text: "db1.acme.corp"}
	report.Findings = append(report.Findings, statediff.RecordOf(&lint.Finding{
		Rule: "finds", Fingerprint: "finds@part/db1.acme.corp", Severity: lint.Error,
	}))
	for earlier := range len(all) + 1 {
		t.Run(fmt.Sprint(earlier, " earlier redactions"), func(t *testing.T) {
			store := golden.Store{Dir: t.TempDir()}
			if err := store.Write(store.Compare(report, mustDecodeRedactions(t, all[:earlier]...)).Current); err != nil {
				t.Fatal(err)
			}
			c := store.Compare(report, mustDecodeRedactions(t, all...))
			if c.State != golden.Matching {
				t.Errorf("Compare() = %q, want no difference", c.Summary())
			}
			if got, want := c.Outdated != "", earlier < len(all); got != want {
				t.Errorf("Compare() calls the file outdated: %t, want %t", got, want)
			}
		})
	}
}

func TestReadRedactions_RefusesMisspelledFile(t *testing.T) {
	for name, files := range map[string][]string{
		"alone":                  {"redactions.yml"},
		"beside redactions.yaml": {"redactions.yml", golden.RedactionsFile},
	} {
		t.Run(name, func(t *testing.T) {
			store := golden.Store{Dir: t.TempDir()}
			for _, file := range files {
				if err := os.WriteFile(filepath.Join(store.Dir, file), []byte("redactions: []"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			const want = "redactions.yml: must be named redactions.yaml"
			if _, err := store.ReadRedactions(); !strings.HasSuffix(fmt.Sprint(err), want) {
				t.Errorf("ReadRedactions() = %v, want %q", err, want)
			}
		})
	}
}
