package redact

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
	"golang.org/x/tools/txtar"

	"restate-lint/analyze"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// Verdict stands for the condition of the cluster where Minimize is asked to keep something.
const Verdict = "verdict"

// Minimize returns the smallest part of the capture that still gives a finding, as txtar: the id of its rule or its fingerprint tell which one. Its last
// file says what is found, as the cases of rules have it.
func (c *Capture) Minimize(keep string) ([]byte, error) {
	m := &minimizer{}
	for _, f := range c.Files {
		m.files = append(m.files, parts(f))
	}
	// The documents of the metadata store say more to people than tables, which are tried first.
	slices.SortStableFunc(m.files, func(a, b *part) int { return cmp.Compare(rank(a), rank(b)) })
	s := m.read()
	m.unread, m.before = len(s.Gaps)+len(s.Oddities), analyze.Check(s, rules.All(), analyze.Options{})
	i := slices.IndexFunc(m.before.Findings, func(f lint.Finding) bool { return f.Rule == keep || f.Fingerprint == keep })
	if i >= 0 {
		m.want = &m.before.Findings[i]
	} else if keep != Verdict {
		return nil, errors.New("nothing is found by " + keep)
	}
	m.shrink(&m.files)
	after := analyze.Check(m.read(), rules.All(), analyze.Options{})
	comment := after.Condition.Headline.String()
	if m.want != nil {
		comment = m.want.Title + "."
	}
	archive := &txtar.Archive{Comment: []byte(comment + "\n\n")}
	for _, f := range m.files {
		archive.Files = append(archive.Files, txtar.File{Name: f.before, Data: append(f.print(nil), '\n')})
	}
	if m.want != nil {
		var want []byte
		for _, f := range after.Findings {
			if f.Rule == m.want.Rule {
				want = fmt.Appendln(want, f.Severity, f.Fingerprint)
			}
		}
		archive.Files = append(archive.Files, txtar.File{Name: "want", Data: want})
	}
	return txtar.Format(archive), nil
}

// A part is a file, a value of a document, or a line. It is taken apart only once it is known to be needed.
type part struct {
	before     string // the name of a file or field
	start, end string
	inner      []*part
	value      bool // of JSON
}

// parts takes a file apart: JSON is one value, any other text has lines.
func parts(f load.Text) *part {
	all := &part{before: f.Name}
	if json.Valid(f.Content) {
		all.inner = []*part{{start: string(bytes.TrimSpace(f.Content)), value: true}}
		return all
	}
	for line := range bytes.Lines(f.Content) {
		all.inner = append(all.inner, &part{start: string(line)})
	}
	return all
}

// open takes an object or an array apart.
func (p *part) open() {
	if !p.value {
		return
	}
	v := gjson.Parse(p.start)
	if !v.IsObject() && !v.IsArray() {
		return
	}
	p.start, p.end = v.Raw[:1], v.Raw[len(v.Raw)-1:]
	v.ForEach(func(key, value gjson.Result) bool {
		inner := &part{start: value.Raw, value: true}
		if v.IsObject() {
			inner.before = key.Raw + ":"
		}
		p.inner = append(p.inner, inner)
		return true
	})
}

// print writes what is within a part.
func (p *part) print(out []byte) []byte {
	out = append(out, p.start...)
	for i, inner := range p.inner {
		if i > 0 && p.end != "" {
			out = append(out, ',')
			if inner.end != "" {
				out = append(out, '\n')
			}
		}
		out = inner.print(append(out, inner.before...))
	}
	return append(out, p.end...)
}

// A minimizer leaves parts out as long as the rest says the same.
type minimizer struct {
	files  []*part
	before *analyze.Result
	want   *lint.Finding // nil if the verdict is what counts
	unread int           // what was missing or odd from the beginning
	work   int
}

// mostRead bounds how many bytes all tries read. Each counts at least as much as a small capture. What is not tried by then, stays.
const (
	mostRead  = 256 << 20
	leastRead = 16 << 10
)

func (m *minimizer) read() *snapshots.Snapshot {
	r := snapshots.NewReader("")
	for _, f := range m.files {
		content := f.print(nil)
		m.work += len(content)
		r.File(text.FromBytes(f.before, content), "", false)
	}
	m.work += leastRead
	return r.Snapshot()
}

// holds reports whether the rest says the same: the cluster is no better and no worse, and nothing is found that the whole capture does not have.
func (m *minimizer) holds() bool {
	s := m.read()
	odd := slices.DeleteFunc(slices.Clone(s.Gaps), func(gap documents.Gap) bool { return gap.Source == "" })
	if len(odd)+len(s.Oddities) > m.unread {
		return false
	}
	now, before := analyze.Check(s, rules.All(), analyze.Options{}), m.before
	same := func(a *lint.Finding) func(lint.Finding) bool {
		return func(b lint.Finding) bool { return a.Fingerprint == b.Fingerprint && a.Severity == b.Severity }
	}
	for i := range now.Findings {
		if !slices.ContainsFunc(before.Findings, same(&now.Findings[i])) {
			return false
		}
	}
	if now.Condition.Service != before.Condition.Service || now.Condition.Data != before.Condition.Data {
		return false
	}
	if m.want == nil {
		return now.Condition.Headline.Equal(before.Condition.Headline)
	}
	return slices.ContainsFunc(now.Findings, same(m.want))
}

func rank(file *part) int {
	if strings.HasPrefix(file.before, "metadata/") {
		return 1
	}
	return 0
}

// shrink leaves out as many parts as it can, first half of them at once, and then parts of what is left.
func (m *minimizer) shrink(list *[]*part) {
	for size := len(*list); size > 0; size /= 2 {
		for at := 0; at < len(*list) && m.work < mostRead; {
			before := *list
			*list = slices.Delete(slices.Clone(before), at, min(at+size, len(before)))
			if !m.holds() {
				*list = before
				at += size
			}
		}
	}
	for _, p := range *list {
		if m.work < mostRead {
			p.open()
			m.shrink(&p.inner)
		}
	}
}
