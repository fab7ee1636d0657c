package format

import (
	"strings"

	"restate-lint/analyze"
	"restate-lint/analyze/message"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/wording"
)

// addMissingMetadata ends the report on exported documents or pasted output that lack the nodes
// configuration or the log metadata. It names the missing documents and the commands that export
// them, so that a report without findings is not mistaken for a passed nodeset check.
func (p *page) addMissingMetadata(r *analyze.Result) {
	s := r.Snapshot
	if !r.IsPartialExport() {
		return
	}
	var missing, commands []string
	for _, kind := range []documents.Kind{documents.BifrostConfig, documents.NodesConfig} {
		if s.Document(kind) != nil {
			continue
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
