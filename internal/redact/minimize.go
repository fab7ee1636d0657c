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
	"restate-lint/analyze/diagnosis"
	"restate-lint/analyze/health"
	"restate-lint/analyze/lint"
	"restate-lint/rules"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/gather"
	"restate-lint/snapshots/text"
)

// KeepVerdict is the argument of Minimize that preserves the cluster's health verdict instead of a
// finding.
const KeepVerdict = "verdict"

// Minimize reduces the capture to a small txtar archive that still produces one finding. keep is a
// rule id, a finding's fingerprint, or KeepVerdict. For a finding, the last file, "want", lists the
// expected findings in the format of rule test cases.
//
// It returns an error if no finding matches keep.
func (c *Capture) Minimize(keep string) ([]byte, error) {
	m := &minimizer{}
	for _, f := range c.Files {
		m.files = append(m.files, splitFile(f))
	}
	// Try removing query results first, because metadata documents are easier for a reader to
	// understand.
	slices.SortStableFunc(m.files, func(a, b *fragment) int { return cmp.Compare(removalOrder(a), removalOrder(b)) })
	s := m.parse()
	m.baselineDefects, m.baseline = len(s.Gaps)+len(s.Anomalies), diagnosis.Check(s, rules.All(), analyze.Options{})
	i := slices.IndexFunc(m.baseline.Findings, func(f lint.Finding) bool { return f.Rule == keep || f.Fingerprint == keep })
	if i >= 0 {
		m.want = &m.baseline.Findings[i]
	} else if keep != KeepVerdict {
		return nil, errors.New("no finding matches " + keep)
	}
	m.shrink(&m.files)
	after := diagnosis.Check(m.parse(), rules.All(), analyze.Options{})
	comment := after.Health.String()
	if m.want != nil {
		comment = m.want.Title + "."
	}
	archive := &txtar.Archive{Comment: []byte(comment + "\n\n")}
	for _, f := range m.files {
		archive.Files = append(archive.Files, txtar.File{Name: f.label, Data: append(f.appendTo(nil), '\n')})
	}
	if m.want != nil {
		var want []byte
		for _, f := range after.Findings {
			if f.Rule == m.want.Rule {
				want = fmt.Appendf(want, "%v %s", f.Severity, f.Fingerprint)
				if !f.Affected.IsZero() {
					want = fmt.Appendf(want, " (%s)", strings.Join(f.Affected.Lines(), "; "))
				}
				want = append(want, '\n')
			}
		}
		archive.Files = append(archive.Files, txtar.File{Name: "want", Data: want})
	}
	return txtar.Format(archive), nil
}

// A fragment is a removable piece of a capture: a file, a JSON value or a line. It is split into
// children only once it is known to be needed.
type fragment struct {
	label      string // file name, or the key and colon of a JSON field
	start, end string
	children   []*fragment
	isJSON     bool // start is a JSON value
}

// splitFile returns the fragment for a file. Its children are the single value of a JSON file, or
// the lines of any other file.
func splitFile(f gather.File) *fragment {
	all := &fragment{label: f.Name}
	if json.Valid(f.Content) {
		all.children = []*fragment{{start: string(bytes.TrimSpace(f.Content)), isJSON: true}}
		return all
	}
	for line := range bytes.Lines(f.Content) {
		all.children = append(all.children, &fragment{start: string(line)})
	}
	return all
}

// expand splits a JSON object or array into child fragments. It leaves other fragments unchanged.
func (p *fragment) expand() {
	if !p.isJSON {
		return
	}
	v := gjson.Parse(p.start)
	if !v.IsObject() && !v.IsArray() {
		return
	}
	p.start, p.end = v.Raw[:1], v.Raw[len(v.Raw)-1:]
	v.ForEach(func(key, value gjson.Result) bool {
		inner := &fragment{start: value.Raw, isJSON: true}
		if v.IsObject() {
			inner.label = key.Raw + ":"
		}
		p.children = append(p.children, inner)
		return true
	})
}

// appendTo appends the fragment's text, without its own label, to out.
func (p *fragment) appendTo(out []byte) []byte {
	out = append(out, p.start...)
	for i, inner := range p.children {
		if i > 0 && p.end != "" {
			out = append(out, ',')
			if inner.end != "" {
				out = append(out, '\n')
			}
		}
		out = inner.appendTo(append(out, inner.label...))
	}
	return append(out, p.end...)
}

// A minimizer removes fragments from a capture as long as the remainder gives the same result.
type minimizer struct {
	files           []*fragment
	baseline        *diagnosis.Result
	want            *lint.Finding // nil to preserve the verdict instead
	baselineDefects int           // gaps and anomalies in the full capture
	bytesParsed     int
}

// maxBytesParsed bounds the bytes that all attempts parse together. Each attempt is charged
// attemptOverhead in addition, about the size of a small capture. Fragments that have not been
// tried when the budget runs out are kept.
const (
	maxBytesParsed  = 256 << 20
	attemptOverhead = 16 << 10
)

func (m *minimizer) parse() *evidence.Capture {
	r := evidence.NewReader("")
	for _, f := range m.files {
		content := f.appendTo(nil)
		m.bytesParsed += len(content)
		r.ReadFile(text.FromBytes(f.label, content), "", false)
	}
	m.bytesParsed += attemptOverhead
	return r.Capture()
}

// stillReproduces reports whether the remaining fragments give the wanted finding or verdict, with
// the same cluster health and without new findings, gaps or anomalies.
func (m *minimizer) stillReproduces() bool {
	s := m.parse()
	sourceGaps := slices.DeleteFunc(slices.Clone(s.Gaps), func(gap documents.Gap) bool { return gap.Source == "" })
	if len(sourceGaps)+len(s.Anomalies) > m.baselineDefects {
		return false
	}
	now, before := diagnosis.Check(s, rules.All(), analyze.Options{}), m.baseline
	for _, f := range now.Findings {
		if !slices.ContainsFunc(before.Findings, func(whole lint.Finding) bool { return isPartOf(&f, &whole) }) {
			return false
		}
	}
	if now.Health.Service != before.Health.Service || now.Health.Data != before.Health.Data {
		return false
	}
	if m.want == nil {
		return slices.EqualFunc(now.Health.Conditions, before.Health.Conditions, func(a, b health.Condition) bool {
			return a.Kind == b.Kind && a.Cause == b.Cause && slices.Equal(a.Nodes, b.Nodes) && slices.Equal(a.Logs, b.Logs) &&
				slices.Equal(a.Partitions, b.Partitions)
		})
	}
	return slices.ContainsFunc(now.Findings, func(f lint.Finding) bool { return isPartOf(&f, m.want) && f.Severity == m.want.Severity })
}

// isPartOf reports whether the finding f is whole, or a part of its set with unchanged severities.
func isPartOf(f, whole *lint.Finding) bool {
	if f.Rule != whole.Rule || f.Entity() != whole.Entity() || f.Affected.IsZero() {
		return f.Fingerprint == whole.Fingerprint && f.Severity == whole.Severity
	}
	return slices.Equal(whole.Affected.Intersect(f.Affected).Ranges, f.Affected.Ranges)
}

func removalOrder(file *fragment) int {
	if strings.HasPrefix(file.label, "metadata/") {
		return 1
	}
	return 0
}

// shrink removes as many fragments from list as possible, in chunks of halving size, and then
// recurses into the fragments that remain.
func (m *minimizer) shrink(list *[]*fragment) {
	for size := len(*list); size > 0; size /= 2 {
		for start := 0; start < len(*list) && m.bytesParsed < maxBytesParsed; {
			before := *list
			*list = slices.Delete(slices.Clone(before), start, min(start+size, len(before)))
			if !m.stillReproduces() {
				*list = before
				start += size
			}
		}
	}
	for _, p := range *list {
		if m.bytesParsed < maxBytesParsed {
			p.expand()
			m.shrink(&p.children)
		}
	}
}
