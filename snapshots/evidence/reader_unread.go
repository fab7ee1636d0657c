package evidence

import (
	"bytes"
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/text"
)

// accountFor decides what becomes of the content of file that no decoder has read or reported. If
// the content or the name shows that it comes from Restate, it is a gap, with which the capture
// cannot pass. Any other file is only listed: see Capture.SkippedInputs.
func (r *Reader) accountFor(file *inputFile) {
	name := string(file.Name)
	if len(file.contents) > 0 {
		// PowerShell's >> appends UTF-16 to a file of any encoding.
		nul := bytes.IndexByte(file.whole, 0)
		isReadToEnd := slices.Contains(file.contents, contentServerLog) || file.hasUnparsedSettings
		if nul > 0 && !isReadToEnd && isGarbledInput(name, file.whole[nul-1:]) {
			r.addLostOutput(file.Name, reasonNUL)
		}
		return
	}
	head := file.Head(documents.SniffSize)
	content := file.whole
	if content == nil {
		content = head
	}
	hasOutputName := outputNamePattern().MatchString(path.Base(name)) && !reportHeaderPattern().Match(head)
	fault := textFault(content)
	hasOutput := file.mayBeTranscript() && pasted.HasHeading(content) || fault != "" && isGarbledInput(name, content)
	switch {
	case documents.IsOwnOutput(head) || ownFilePattern().MatchString(name):
	case hasOutputName && len(bytes.TrimSpace(content)) == 0:
		r.addLostOutput(file.Name, "empty: save the output of restatectl again, or delete the file")
	case hasOutputName, hasOutput && !archives.IsAltered("", content): // an archive is another capture
		r.addLostOutput(file.Name, cmp.Or(fault, reasonNoTable))
	case file.Size > 0 && r.isAddedByHand(name) && !isReport(head):
		r.capture.unrelatedFiles = append(r.capture.unrelatedFiles, file.Name)
	}
}

// isReport reports whether head is the beginning of a report that restate-lint has written. Such a
// file is skipped without a notice, so that saving a report beside a capture does not change the
// output of the next run.
func isReport(head []byte) bool {
	lines := append([]byte{'\n'}, head...)
	return slices.ContainsFunc(reportPatterns, func(pattern func() *regexp.Regexp) bool { return pattern().Match(lines) })
}

// nameTextFault replaces the reason of gap if that says only that nothing was recognized in file.
// The new reason names the wrong encoding or format of the text, if there is one.
func nameTextFault(file *inputFile, gap *documents.Gap) {
	if gap.Reason != reasonUnrecognized && gap.Reason != reasonPartialOutput {
		return
	}
	head := file.Head(documents.SniffSize)
	if fault := textFault(head); fault != "" && isGarbledInput(string(file.Name), head) {
		gap.Reason, gap.HasHint = fault, true
	}
}

var (
	// outputNamePattern matches the names under which people save the tables of restatectl.
	outputNamePattern = text.LazyRegexp(`(?i)^(?:(?:restate(?:ctl)?|cluster)[-_. ])?` +
		`(?:status|(?:nodes?|logs?|partitions?)[-_ ](?:list|describe)|metadata-servers)` +
		`(?:[-_ ]+extra)?(?:[-_ ]?\(?n?\d[-_:\dtz]*\)?)?(?:\.(?:txt|rtf|out))*$`)
	// reportHeaderPattern matches the line with which a text report of restate-lint names a cluster.
	reportHeaderPattern = text.LazyRegexp(` · \d+ nodes?\b`)
	// reportPatterns match the reports of restate-lint in each format, after a line break. Each begins
	// with a literal or an anchor, which makes them several times faster than one alternation.
	reportPatterns = append(lists.Map([]string{
		`\n(?:\d+ captures?: |::(?:error|warning|notice)\b|restate_lint_)`, `: (?:error|warning|note): .*\[[a-z-]+\](?m:$)`,
		`"check_name"`, `<testsuites`, `\A\n(?:<!doctype html>(?s:.*)restate-lint|(?:#|<!--|\*\*).*(?:restate-lint|golden))`,
	}, text.LazyRegexp), reportHeaderPattern)
	// ownFilePattern matches the names of restate-lint's own settings.
	ownFilePattern = text.LazyRegexp(`^(?:restate-lint|redactions)\.ya?ml$`)
)

const (
	reasonNUL     = "has NUL bytes, as text in UTF-32 or in two encodings does: save the file as UTF-8"
	reasonNoTable = "has no table as restatectl prints it: save the output again, unchanged, or move the file away"
)

// textFault returns why no text can be read from content, whatever it says, or "".
func textFault(content []byte) string {
	switch {
	case IsUnmarkedUTF16(content[:min(len(content), 64)]):
		return ReasonUnmarkedUTF16
	case bytes.IndexByte(content, 0) >= 0:
		return reasonNUL
	case bytes.HasPrefix(content, []byte(`{\rtf`)):
		return "rich text (RTF): save the file as plain text"
	case bytes.Count(content, []byte("\r")) > 2*bytes.Count(content, []byte("\n")):
		return "its lines end in CR alone: save the file with LF or CRLF"
	}
	return ""
}

// isGarbledInput reports whether content is a known kind of input in the wrong encoding. It removes
// the NUL bytes, corrects the line ends, and tries to recognize the result, which is never used as
// evidence. name is the name of the file.
func isGarbledInput(name string, content []byte) bool {
	plain := bytes.ReplaceAll(content[:min(len(content), maxAuxiliaryFileSize)], []byte{0}, nil)
	isControl := func(char rune) bool { return char < ' ' && !strings.ContainsRune("\t\n\r\f\x1b", char) }
	isBinary := bytes.ContainsFunc(plain[:min(len(plain), 32)], isControl)
	if isBinary || documents.IsMarkup(name) || documents.IsSourceCode(name) {
		return false
	}
	plain = slices.DeleteFunc(plain, func(b byte) bool { return b >= utf8.RuneSelf || isControl(rune(b)) })
	plain = bytes.ReplaceAll(plain, []byte("\r\n"), []byte("\n"))
	file := newInputFile(text.FromBytes(name, bytes.ReplaceAll(plain, []byte("\r"), []byte("\n"))), "", false)
	NewReader("").read(file)
	return len(file.contents) > 0 || file.isRefusedDocument || file.mayBeTranscript() && pasted.HasHeading(plain)
}

// isAddedByHand reports whether the user may have saved the named file for restate-lint to read.
// That is not so for the files of the capture script, which its record describes, or of a copied
// store.
func (r *Reader) isAddedByHand(name string) bool {
	switch folder, _, isNested := strings.Cut(name, "/"); {
	case !isNested, folder == "logs", folder == "sql":
		return true
	case folder == "metadata", folder == "restatectl":
		return r.capture.Record == nil || !scriptOutputPattern().MatchString(name)
	default:
		return folder == "config" && r.capture.Record == nil
	}
}

// SkippedInputs returns the gaps of Snapshot.SkippedInputs, followed by one for each file that has
// nothing to do with Restate. The latter are not among Gaps, so such files change no report.
func (c *Capture) SkippedInputs() []documents.Gap {
	return append(c.Snapshot.SkippedInputs(), lists.Map(c.unrelatedFiles, func(name text.Untrusted) documents.Gap {
		return documents.SkippedInput(name, reasonUnrecognized)
	})...)
}

func (r *Reader) addLostOutput(name text.Untrusted, reason string) {
	r.metadata.AddGap(documents.Gap{Source: name, Reason: reason, HasHint: true, IsLostOutput: true})
}

// recordCutTables adds a gap for each file that ends inside a table of the nodes' liveness, if that
// table lacks the state of a node. A missing last line break is not enough, because people also
// save whole tables without it.
func (r *Reader) recordCutTables() {
	for _, table := range r.openTables {
		isShown := make(map[cluster.NodeID]bool)
		for _, row := range tableObservations(table, nil) {
			isShown[row.Target.ID] = row.State != ""
		}
		missing := r.capture.Nodes.Registered(func(node *snapshots.Node) bool { return !isShown[node.ID] })
		isReported := func(gap documents.Gap) bool { return gap.Source == table.Source.Name }
		if (len(missing) > 0 || len(table.Rows) == 0) && !slices.ContainsFunc(r.capture.Gaps, isReported) {
			lost := wording.If(len(missing) > 0, ", before the state of "+wording.JoinAnd(snapshots.NodeIDs(missing)))
			r.addLostOutput(table.Source.Name, "cut off in its last line"+lost+": save the output again")
		}
	}
}
