package golden_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp/syntax"
	"strings"
	"testing"

	"github.com/hashicorp/go-multierror"
	"pgregory.net/rapid"

	"restate-lint/analyze"
	"restate-lint/analyze/statediff"
	"restate-lint/golden"
	"restate-lint/internal/testing/property"
)

// mustDecodeRedactions formats list as a redactions file and decodes it.
func mustDecodeRedactions(t interface{ Fatal(...any) }, list ...golden.Redaction) golden.Redactions {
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

func TestRedactions_ReplaceMatchesEverywhere(t *testing.T) {
	report := func() *golden.Golden {
		g := exampleGolden()
		g.Facts[parseEntity("node N2")]["name"] = analyze.FactValue{Text: "db1.acme.corp"}
		g.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: "node db1.acme.corp and db2.acme.corp"}
		g.Findings[1].Fingerprint = "finds@part/db1.acme.corp"
		g.Findings = append(g.Findings, statediff.Record{Rule: "finds", Fingerprint: "finds@part/db2.acme.corp", Severity: 1})
		return g
	}
	r := mustDecodeRedactions(t, golden.Redaction{Match: `db\d+\.[a-z.]+`, Placeholder: "[node name]"},
		golden.Redaction{Match: "emca", Placeholder: "[x]"})
	before := report()
	redacted := string(r.Apply(before).Encode())
	for _, want := range []string{`"name": "[node name]"`, `"node [node name] and [node name]"`,
		`"finds@part/[node name]~a14f"`, `"finds@part/[node name]~b857"`, `"finds@log/10"`} {
		if !strings.Contains(redacted, want) {
			t.Errorf("%s is not in\n%s", want, redacted)
		}
	}
	if useless := r.Unused(); len(useless) != 1 || useless[0].Match != "emca" {
		t.Errorf("these match nothing: %v", useless)
	}
	if !bytes.Equal(before.Encode(), report().Encode()) {
		t.Error("the report itself was changed")
	}
	if _, err := golden.Decode([]byte(redacted)); err != nil {
		t.Error(err)
	}
}

func TestRedactions_PlaceholderInGoldenCountsAsUse(t *testing.T) {
	r := mustDecodeRedactions(t, golden.Redaction{Match: "acme", Placeholder: "[customer]"})
	r.Apply(exampleGolden())
	if len(r.Unused()) != 1 {
		t.Error("a golden without the placeholder marks the redaction as used")
	}
	accepted := exampleGolden()
	accepted.Facts[analyze.WholeCluster]["name"] = analyze.FactValue{Text: "[customer] said so"}
	r.Apply(accepted)
	if len(r.Unused()) != 0 {
		t.Error(r.Unused())
	}
}

func TestDecodeRedactions_RejectsInvalidEntries(t *testing.T) {
	for text, want := range map[string]string{
		`[{match: x, placeholder: "[x]"}]`:                    `redaction 1: "reason" is missing`,
		`[{match: x, placeholder: "[x]", reason: " "}]`:       `"reason" is missing`,
		`[{placeholder: "[x]", reason: r}]`:                   `matches the empty string`,
		`[{match: x, reason: r}]`:                             `"placeholder" is missing`,
		`[{match: x, placeholder: [x], reason: r}]`:           `[1:`,
		`[{match: "(", placeholder: "[x]", reason: r}]`:       `match: error parsing regexp`,
		`[{match: "x*", placeholder: "[x]", reason: r}]`:      `matches the empty string`,
		`[{match: x, placeholder: "[x]", reasn: x}]`:          `unknown field "reasn"`,
		"\n- {match: x, placeholder: '[x]', reason: r}\n- {}": `redaction 2: `,
		`[null]`:                        `redaction 1: the entry is empty`,
		`{}`:                            `[1:13] `,
		"[]\nredactions: []":            "already defined",
		"\n<<<<<<< HEAD\n- {}\n=======": "[3:1] ",
	} {
		if _, err := golden.DecodeRedactions([]byte("redactions: " + text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want %q in it", text, err, want)
		}
	}
	for _, text := range []string{"redaction: []", "redactions: ["} {
		if _, err := golden.DecodeRedactions([]byte(text)); err == nil {
			t.Errorf("no error for %.40q", text)
		}
	}
	for _, text := range []string{"", "redactions: []", "redactions:\n# - {}\n",
		"redactions:\r\n- {match: 'a  b', placeholder: '[x y]', reason: r}\r\n"} {
		if _, err := golden.DecodeRedactions([]byte(text)); err != nil {
			t.Error(err)
		}
	}
}

func TestStoreReadRedactions_ReportsAllMistakes(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	path := filepath.Join(store.Dir, golden.RedactionsFile)
	const text = "redactions:\n- {mach: x}\n- {match: x, placeholder: y, reason: z}\n- {match: '('}\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := store.ReadRedactions()
	all, ok := errors.AsType[*multierror.Error](err)
	want := []string{`1: [2:4] unknown field "mach"`, "3: match: error parsing", "3: \"reason\" is missing",
		"3: \"placeholder\" is missing"}
	if !ok || len(all.Errors) != len(want) {
		t.Fatalf("got %v", err)
	}
	for i, err := range all.Errors {
		if !strings.HasPrefix(err.Error(), path+": redaction "+want[i]) {
			t.Errorf("got %q, want %q", err, want[i])
		}
	}
	if _, ok := errors.AsType[*syntax.Error](err); !ok {
		t.Error("the prefixes hide the wrapped errors")
	}
}

func TestStoreReadRedactions(t *testing.T) {
	store := golden.Store{Dir: t.TempDir()}
	if r, err := store.ReadRedactions(); r != nil || err != nil {
		t.Error(r, err)
	}
	path := filepath.Join(store.Dir, golden.RedactionsFile)
	if err := os.WriteFile(path, []byte("redactions:\n  - {match: ^c$, placeholder: '[name]', reason: internal}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	r, err := store.ReadRedactions()
	if err != nil || r.Apply(exampleGolden()).Facts[analyze.WholeCluster]["name"].Text != "[name]" {
		t.Error(r, err)
	}
	if err := os.WriteFile(path, bytes.Repeat([]byte("["), 1<<16), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := store.ReadRedactions(); err == nil || !strings.Contains(err.Error(), path+": is larger than 8 KiB") {
		t.Error(err)
	}
}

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
	if name := r.Apply(g).Facts[analyze.WholeCluster]["name"].Text; name != "on [host name]" {
		t.Error(name)
	}
}

func TestDecodeRedactions_KeepsNumbersVerbatim(t *testing.T) {
	r, err := golden.DecodeRedactions([]byte("redactions:\n- {match: 1_0, placeholder: 0012, reason: 1.10}\n"))
	if err != nil {
		t.Fatal(err)
	}
	if r[0].Match != "1_0" || r[0].Placeholder != "0012" || r[0].Reason != "1.10" {
		t.Errorf("got %+v", r[0])
	}
}

// Redaction must be idempotent, because it is also applied to golden files.
func TestRedactions_ApplyIsIdempotent(t *testing.T) {
	matches := rapid.SampledFrom([]string{"n", "e+", `\d`, "[a-z]+", `\w+`, ".+", "na", "g/4", `"`})
	placeholders := rapid.SampledFrom([]string{"[name]", "[node name]", "[n]", "[entry 1]"})
	property.Check(t, func(t *rapid.T) {
		r := mustDecodeRedactions(t, rapid.SliceOfN(rapid.Custom(func(t *rapid.T) golden.Redaction {
			return golden.Redaction{Match: matches.Draw(t, "match"), Placeholder: placeholders.Draw(t, "placeholder")}
		}), 0, 3).Draw(t, "redactions")...)
		report := drawGolden(t, "report")
		once := r.Apply(report)
		if twice := r.Apply(once); !bytes.Equal(twice.Encode(), once.Encode()) {
			t.Fatal(unifiedDiff(once, twice))
		}
		if len(once.Findings) != len(report.Findings) {
			t.Fatal("a finding was lost")
		}
		read, err := golden.Decode(once.Encode())
		if err != nil || mustCompare(t, read, once).HasChanges() {
			t.Fatal(err)
		}
	})
}

// Findings about different entities must keep different fingerprints after redaction.
func TestRedactions_KeepFingerprintsDistinct(t *testing.T) {
	with := func(entities ...string) *golden.Golden {
		g := &golden.Golden{Capture: "s", State: &statediff.State{}}
		for _, entity := range entities {
			g.Findings = append(g.Findings, statediff.Record{Rule: "finds", Fingerprint: "finds@part/" + entity, Severity: 1})
		}
		return g
	}
	for _, match := range []string{"acme-.*", "[a-z]+", ".+"} {
		r := mustDecodeRedactions(t, golden.Redaction{Match: match, Placeholder: "[node name]"})
		before, after := r.Apply(with("acme-one", "acme-two")), r.Apply(with("acme-two", "acme-three"))
		d := mustCompare(t, before, after)
		if len(d.FindingsOfKind(statediff.FindingNew)) != 1 || len(d.FindingsOfKind(statediff.FindingResolved)) != 1 {
			t.Errorf("match %q: %s", match, d.Summary())
		}
		if text := string(before.Encode()); strings.Contains(text, "acme") {
			t.Errorf("match %q: %s", match, text)
		}
	}
}

func TestRedactions_NumberFingerprintsWithEqualHashes(t *testing.T) {
	// The SHA-256 sums of both fingerprints begin with 0566.
	original := &golden.Golden{Capture: "s", State: &statediff.State{Findings: []statediff.Record{
		{Rule: "finds", Fingerprint: "finds@part/acme-166"},
		{Rule: "finds", Fingerprint: "finds@part/acme-243"},
	}}}
	redactions := mustDecodeRedactions(t, golden.Redaction{Match: "acme-[0-9]+", Placeholder: "[name]"})
	redacted := redactions.Apply(original)
	for i, want := range []string{"finds@part/[name]~0566", "finds@part/[name]~0566#2"} {
		if got := redacted.Findings[i].Fingerprint; got != want {
			t.Errorf("finding %d: got %q, want %q", i, got, want)
		}
	}
}

func FuzzDecodeRedactions(f *testing.F) {
	f.Add([]byte("redactions:\n  - match: 'n[0-9]+'\n    placeholder: '[node name]'\n    reason: internal\n"))
	f.Add([]byte("redactions: []\n"))
	f.Add([]byte("redactions: !00 00000")) // once made the YAML library panic
	f.Add([]byte("redactions: [&a {match: x}, *a]"))
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := golden.DecodeRedactions(text)
		if err != nil {
			return
		}
		once := r.Apply(exampleGolden())
		if _, err := golden.Decode(once.Encode()); err != nil {
			t.Fatal(err)
		}
	})
}
