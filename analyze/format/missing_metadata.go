package format

import (
	"slices"
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/message"
	"restate-lint/snapshots"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

// addMissingMetadata ends the report on exported documents or pasted output that lack the nodes
// configuration or the log metadata. It names the missing documents and the commands that export
// them, so that a report without findings is not mistaken for a passed nodeset check.
func (p *page) addMissingMetadata(r *analyze.Result) {
	s := r.Snapshot
	if !isPartialExport(s) {
		return
	}
	var missing, commands []string
	for _, kind := range []documents.Kind{documents.BifrostConfig, documents.NodesConfig} {
		if s.Document(kind) != nil {
			continue
		}
		for _, gap := range s.Gaps {
			if gap.Kind == kind && gap.Damaged && !p.ShowAll { // ShowAll lists every gap
				p.addLine(gap.String())
			}
		}
		command := message.New("restatectl metadata get -k {}", kind).RedirectTo(string(kind) + ".json").SparingInputs(s)
		missing, commands = append(missing, string(kind)), append(commands, command.String())
	}
	scope := "No nodeset was checked: "
	if s.HasPastedNodesets() {
		scope = "Pasted output allows only a partial nodeset check: "
	}
	p.addLine(scope, wording.ListWithVerb(missing, "is missing", "are missing"), ". Run: ",
		codeStyle.span(strings.Join(commands, "; "))).noWrap = true
}

// isPartialExport reports whether s, which may be nil, consists of exported documents or pasted
// output, and lacks the nodes configuration or the log metadata. Live captures and copied stores do
// not count, because the report already explains why a document is missing from them.
func isPartialExport(s *snapshots.Snapshot) bool {
	return s != nil && s.Live == nil && s.Manifest == nil && len(s.Stores) == 0 &&
		(s.Pasted != nil || slices.ContainsFunc(s.Documents, func(d *documents.Document) bool { return d.Kind.IsStored() })) &&
		(s.Document(documents.BifrostConfig) == nil || s.Document(documents.NodesConfig) == nil)
}
