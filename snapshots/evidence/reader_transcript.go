package evidence

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/pasted"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

const (
	// MaxTextSize is the size limit, in bytes, for a file that is searched for documents between
	// other text. Bare JSON is streamed, and may be larger.
	MaxTextSize = 64 << 20
	// maxWrapperDepth limits the nesting of JSON strings that are searched.
	maxWrapperDepth = 2
	// maxWrappedTexts limits the JSON strings with output of restatectl in one file.
	maxWrappedTexts = 1 << 10
)

// A transcript is the output of restatectl that was found in a text, between prompts, banners and
// log lines, or in the JSON strings with which a tool for remote commands responds.
type transcript struct {
	values   []pastedValue
	tables   []*pasted.Table
	warnings []Observation
	// exceededLimit names a limit that the text exceeds, so that some output may be missing.
	exceededLimit string
	// isAlteredArchive is set if a file that should contain a document is a corrupted archive instead.
	// See archives.IsAltered.
	isAlteredArchive bool
	// hasNestedDocument is set if a metadata document is nested inside other JSON. Such a document is
	// not read.
	hasNestedDocument bool
	// hasEtcdOutput is the result of hasEtcdOutput for the text. Such output is not read either.
	hasEtcdOutput bool
	// end is the byte offset after the last JSON value from Restate in the file, or 0 if there is none.
	// Values inside JSON strings do not count.
	end int
	// isBroken is set if that value is incomplete.
	isBroken bool

	wrappedTexts int
}

// A pastedValue is a document, query result or status dump in a text.
type pastedValue struct {
	source *text.Source
	// content is the text of source up to the end of the value, which begins at the offset start.
	content []byte
	start   int
	// isEmpty is set for null and [], which any program may print.
	isEmpty bool
	// isFiltered is set if the text shows that the query asked for only some rows.
	isFiltered bool
}

// hasEvidence reports whether the search of the text found output of restatectl: a table, a warning
// or a JSON value that is not empty. It is also true if the text is a corrupted archive, which may
// have been a capture, or has output of etcdctl.
func (t *transcript) hasEvidence() bool {
	hasContent := func(value pastedValue) bool { return !value.isEmpty }
	return t.isAlteredArchive || t.hasEtcdOutput ||
		len(t.tables)+len(t.warnings) > 0 || slices.ContainsFunc(t.values, hasContent)
}

// mayBeTranscript reports whether f may be a saved terminal session, so that the restatectl output
// between its other text counts as an export. It is false for documentation, source code and
// configuration files, unless f.expected is set, because they may merely quote an example.
//
// If it is false, JSON between the text is ignored. Tables are still read, but they do not make the
// file's folder count as a capture.
func (f *inputFile) mayBeTranscript() bool {
	name := string(f.Name)
	mayQuoteExamples := documents.IsMarkup(name) || documents.IsSourceCode(name) || hasConfigExtension(name)
	return f.expected || !mayQuoteExamples
}

// searchText searches file for output of restatectl, starting at the given byte offset. It extracts
// nothing from a corrupted archive (see archives.IsAltered), whatever the name of the file.
func searchText(file *inputFile, from int64) *transcript {
	found := new(transcript)
	if file.Size > MaxTextSize {
		found.exceededLimit = "64 MiB"
		return found
	} else if !file.expected && file.Size > maxAuxiliaryFileSize && file.isBinary() {
		return found
	}
	content := file.content(MaxTextSize)
	if archives.IsAltered("", content) {
		found.isAlteredArchive = file.expected // other files are simply not read
		return found
	}
	start := min(int(from), len(content))
	found.end = start
	found.addTables(file.Source, content, start)
	if file.mayBeTranscript() {
		found.addValues(file.Source, content, start, 0)
		found.hasEtcdOutput = hasEtcdOutput(content[start:])
	}
	// Build files and templates quote JSON with keys such as "version" and "nodes" too.
	isDeclaredText := file.expected || path.Ext(string(file.Name)) == ".txt"
	if !isDeclaredText && len(found.values) > 0 && !isSavedOutput(content) {
		found.values = nil
	}
	return found
}

// hasEtcdOutput reports whether content has keys of Restate as `etcdctl get` prints them: as JSON, as
// fields, or plainly with their binary values. A file that has just one reply in JSON is read as a
// store, and never gets here.
func hasEtcdOutput(content []byte) bool {
	plain := content
	if bytes.IndexByte(content, 0) >= 0 { // as in UTF-16 without a mark
		plain = bytes.ReplaceAll(content, []byte{0}, nil)
	}
	has := func(token string) bool { return bytes.Contains(plain, []byte(token)) }
	// The closing quotes are left out, because they are escaped in a JSON string.
	isJSON := has(`"kvs`) && (has(`"raft_term`) || has(`"mod_revision`))
	hasKey := func(kind documents.Kind) bool {
		key := strings.TrimSuffix(string(kind), "N") // the id in pp_epoch_N
		// JSON has keys in base64. An unknown prefix decides where its groups of three bytes begin.
		hasEncoded := func(part string) bool {
			return has(base64.StdEncoding.EncodeToString([]byte(part[:len(part)/3*3])))
		}
		return has(key) || slices.ContainsFunc([]string{key, key[1:], key[2:]}, hasEncoded)
	}
	isReply := isJSON || has(`"ModRevision" : `)
	return isReply && slices.ContainsFunc(documents.ExpectedKinds, hasKey) ||
		bytes.Contains(content, []byte("_config\n\x02"))
}

// isSavedOutput reports whether content looks like a saved terminal session or export: it contains
// a shell prompt, or keys that are typical of Restate's metadata. It is false for an HTML report,
// which may quote both.
func isSavedOutput(content []byte) bool {
	isHTML := bytes.HasPrefix(content, []byte("<!doctype html"))
	return !isHTML && (pasted.HasPrompt(content) || documents.HasMetadataTerms(content))
}

// addTables adds to t the tables of restatectl in content, and its warnings about partial results.
// content is the text of source, and the search starts at the given byte offset.
func (t *transcript) addTables(source *text.Source, content []byte, from int) {
	tables, complete := pasted.ReadTables(source, content, from)
	t.tables = append(t.tables, tables...)
	if !complete {
		t.exceededLimit = wording.Count(pasted.MaxCellLines, "table cell")
	}
	for line := range bytes.Lines(content[from:]) {
		if bytes.HasPrefix(line, []byte(partialResultsPrefix)) && len(t.warnings) < text.MaxElements {
			t.warnings = append(t.warnings, parsePartialResults(source, int64(from), string(line))...)
		}
		from += len(line)
	}
}

// addValues adds to t the JSON values in content that come from Restate. content is the text of
// source, and the search starts at the given byte offset. It also searches inside JSON strings;
// depth is the number of such strings that already enclose content.
func (t *transcript) addValues(source *text.Source, content []byte, from, depth int) {
	has := func(token string) bool { return bytes.Contains(content[from:], []byte(token)) }
	if !has(`"`) && !has("[") && !has("null") {
		return
	}
	unmasked := content
	if masked := pasted.Mask(content); masked != nil {
		source = source.Masked(masked)
		content = masked
	}
	hasPrompt := sync.OnceValue(func() bool { return pasted.HasPrompt(unmasked) })
	previousEnd := from
	for span := range pasted.JSONValues(content, from) {
		found := pastedValue{source: source, content: content[:span.End], start: span.Start}
		switch value := content[span.Start:span.End]; {
		case len(t.values) == maxDocuments:
			t.exceededLimit = wording.Count(maxDocuments, "document")
			return
		case string(value) == "null" || string(value) == "[]":
			if hasPrompt() {
				found.isEmpty = true
				t.values = append(t.values, found)
			}
		case isRestateJSON(value):
			found.isFiltered = pasted.FollowsFilteredQuery(unmasked[min(previousEnd, span.Start):span.Start])
			t.values = append(t.values, found)
			previousEnd = span.End
			if depth == 0 {
				t.end, t.isBroken = span.End, span.Broken
			}
		case !span.Broken && depth < maxWrapperDepth:
			if resemblesExport(value[:min(len(value), documents.SniffSize)], false) && !documents.IsOwnOutput(value) {
				t.hasNestedDocument = true
			}
			for offset, quoted := range pasted.JSONStrings(value) {
				start := span.Start + offset // masking damages the escaped color codes in a string
				t.searchString(source, unmasked[start:start+len(quoted)], start, depth+1)
			}
		}
	}
}

// searchString searches quoted, a JSON string at the given byte offset of source, as a text of its
// own.
func (t *transcript) searchString(source *text.Source, quoted []byte, offset, depth int) {
	if t.wrappedTexts == maxWrappedTexts {
		t.exceededLimit = wording.Count(maxWrappedTexts, "output") + " in JSON strings"
		return
	}
	if !bytes.Contains(quoted, []byte(`\n`)) && !bytes.Contains(quoted, []byte(`{\"`)) {
		return
	}
	before := len(t.values) + len(t.tables)
	unquoted := source.Unquoted(string(quoted), int64(offset))
	content := unquoted.Head(unquoted.Size)
	t.addTables(unquoted, content, 0)
	t.addValues(unquoted, content, 0, depth)
	if len(t.values)+len(t.tables) > before {
		t.wrappedTexts++
	}
}

// identifyingWords are parts of field names, at least one of which occurs in each kind of document,
// table row and status dump. JSON that contains none of them need not be decoded.
var identifyingWords = []string{"version", "_id", "nodes", "logs", "partitions", "written_by"}

// isRestateJSON reports whether value, which may be truncated, is a document, a status dump, or
// rows of a known table.
func isRestateJSON(value []byte) bool {
	isInValue := func(word string) bool { return bytes.Contains(value, []byte(word)) }
	if value[0] == '"' || !slices.ContainsFunc(identifyingWords, isInValue) {
		return false
	}
	source := text.FromBytes("", value)
	scanner := new(text.Scanner)
	scanner.ResetToBytes(value, 0)
	isArray := value[0] == '['
	if isArray {
		scanner.Advance(1)
	}
	if nextIsRow(scanner) {
		var row rowCells
		if _, err := row.Read(scanner, source, 0); err != nil || detectTable(&row) != nil {
			return true
		}
		scanner.ResetToBytes(value, 0)
	}
	if isArray {
		return false
	}
	return nextIsDump(scanner) || snapshots.ReadDocument(scanner, source, "").Kind != ""
}

// readTranscript adds the output that was found in file to the snapshot.
func (r *Reader) readTranscript(file *inputFile, found *transcript) {
	results := &resultReader{scanner: &r.scanner, live: r.live}
	r.addTranscript(file, found, results)
	r.addResults(file, results)
}

// addTranscript is like readTranscript, but leaves the query results in results.
func (r *Reader) addTranscript(file *inputFile, found *transcript, results *resultReader) {
	capture := r.capture
	r.addPastedTables(file, found)
	if len(found.warnings) > 0 {
		file.addContent(contentWarnings)
		capture.Observations = append(capture.Observations, found.warnings...)
	}
	for _, value := range found.values {
		r.scanner.ResetToBytes(value.content, value.start)
		results.source = value.source
		results.isFiltered = value.isFiltered
		// The readers record the errors in what they recognize.
		if _, err := r.readValue(file, results); errors.Is(err, errTooManyValues) {
			break
		}
	}
	if found.hasNestedDocument && file.malformedExport == nil {
		const reason = "has a document inside other JSON: export each document to a file of its own"
		file.malformedExport = new(file.describeGap(reason).WithHint())
	}
	if found.hasEtcdOutput {
		file.hasEtcdOutput, file.hasGap = true, true
		r.addLostOutput(file.Name, "has output of etcdctl among other text, or in another format: "+
			"save only the output of `etcdctl get --prefix \"\" -w json`, in UTF-8")
	}
	if line := found.strayLine(file); line != "" {
		file.hasGap = true
		r.addLostOutput(file.Name, fmt.Sprintf("%q follows its JSON, which may be from an earlier export: "+
			"export it again, with > instead of >>, or delete that line if the export is current",
			text.Untrusted(serverlog.MaskSecrets(line))))
	}
	if found.isAlteredArchive {
		r.metadata.AddGap(file.newGap(archives.ErrAltered.Error()).WithHint())
	}
	if found.exceededLimit != "" {
		gap := file.newGap(pastedLimitReason(found.exceededLimit))
		gap.Cause = documents.Unsupported
		r.metadata.AddGap(gap)
	}
}

// strayLine returns the FirstStrayLine after the last JSON value from Restate in a .json file, or "". A
// failed export leaves such a line behind if it is appended to an earlier one. A file with tables, or
// with another name, may be a saved terminal session, in which any other command may have run. The
// result is also "" if restatectl warns of partial results, or if the last value is broken, because
// both are reported already.
func (t *transcript) strayLine(file *inputFile) string {
	if t.end == 0 || t.isBroken || len(t.tables)+len(t.warnings) > 0 || path.Ext(string(file.Name)) != ".json" {
		return ""
	}
	return FirstStrayLine(file.content(MaxTextSize)[t.end:])
}

func pastedLimitReason(limit string) string {
	return "exceeds the limit of " + limit + " for pasted text: export each document to a file of its own"
}

// addPastedTables adds the restatectl tables in the given transcript to the capture: their nodes
// and loglets to Capture.Pasted, and their liveness observations to Capture.Observations. It sets
// found.exceededLimit if there are more nodes or loglets than can be kept.
func (r *Reader) addPastedTables(file *inputFile, found *transcript) {
	capture := r.capture
	documentBySource := make(map[*text.Source]*documents.Document)
	rowCount := 0
	for _, table := range found.tables {
		file.addContent(snapshots.Content(table.Command))
		capture.Pasted = cmp.Or(capture.Pasted, new(pasted.Output))
		wasTruncated := capture.Pasted.Truncated
		capture.Pasted.Add(table)
		if capture.Pasted.Truncated && !wasTruncated {
			found.exceededLimit = wording.Count(pasted.MaxEntries, "segment") + " or nodes"
		}
		document := cmp.Or(documentBySource[table.Source], newStatusDocument(table.Source))
		documentBySource[table.Source] = document
		rows := tableObservations(table, document)
		for i := range rows {
			rows[i].number = rowCount
			rowCount++
		}
		capture.Observations = append(capture.Observations, rows...)
		capture.addStatusRows(table, rows)
		if table.IsOpen && showsLiveness(table) && (table.Command == pasted.Status || table.Command == pasted.NodesList) {
			r.openTables = append(r.openTables, table)
		}
	}
}

// HasPastedEvidence reports whether pasted restatectl output gives the rules something to check.
func (c *Capture) HasPastedEvidence() bool {
	return c.hasPastedNodesets() || len(c.Pasted.NodesWithLostData()) > 0
}

// ReportedDown returns one observation for each node that was observed as offline or dead, and
// never as running. The result keeps the order of c.Observations, which are not sorted yet when it
// is called from Reader.Identify.
func (c *Capture) ReportedDown() (down Observations) {
	for _, own := range lists.GroupBy(c.Observations, func(o Observation) cluster.NodeID { return o.Target.ID }) {
		i := slices.IndexFunc(own, func(o Observation) bool { return o.State == Offline || o.State == Dead })
		if i >= 0 && own[i].Target.ID != 0 && !slices.ContainsFunc(own, showsRunning) {
			down = append(down, own[i])
		}
	}
	return down
}

// hasPastedNodesets reports whether nodesets can be checked or described with the help of pasted
// restatectl output.
func (c *Capture) hasPastedNodesets() bool {
	if c.Pasted == nil {
		return false
	}
	return c.Logs != nil || len(c.Pasted.Loglets()) > 0
}

// ReadNearbyNodeList reads source, a NodeListFile in a subfolder of the capture. Such a file may be
// a note of any age, so its content is not added to the capture. It is used only to detect that the
// captured nodes configuration is outdated.
func (r *Reader) ReadNearbyNodeList(source *text.Source) {
	separate := NewReader("")
	separate.ReadFile(source, false)
	if tables := separate.capture.Pasted; tables != nil {
		r.nearbyTables = append(r.nearbyTables, tables)
	}
}

// recordNewerNodeTables adds gaps if the pasted tables in the capture, or those from
// ReadNearbyNodeList, prove that the nodes configuration is outdated. It skips the tables in a
// capture with a capture record, because the capture script itself detects changes during its run.
func (r *Reader) recordNewerNodeTables() {
	c := r.capture
	if c.Nodes == nil {
		return
	}
	if c.Pasted != nil && c.Record == nil {
		c.recordNewerNodeTable(c.Pasted)
	}
	for _, tables := range r.nearbyTables {
		c.recordNewerNodeTable(tables)
	}
}

// recordNewerNodeTable adds a gap if the given tables are newer than the nodes configuration, and
// prove that one of its nodes has since been removed or disabled. The checks prefer the document to
// the tables, so without the gap they would pass an outdated state of the cluster.
func (c *Capture) recordNewerNodeTable(tables *pasted.Output) {
	version, source := tables.NodesVersion()
	if version <= uint64(c.Nodes.Document.Version) {
		return
	}
	gone := c.Nodes.Registered(func(node *snapshots.Node) bool {
		return tables.Presence(node.ID).IsExcluded() && !c.Presence(node.ID).IsExcluded()
	})
	if len(gone) == 0 {
		return
	}
	gap := documents.SkippedInput(source.Name, fmt.Sprintf(
		"it is newer than %v (v%d, not v%d), and shows that %v is absent: export both documents again",
		c.Nodes.Document.Source.Name, version, c.Nodes.Document.Version, gone[0]))
	gap.MayBeCapture = true
	c.Gaps = append(c.Gaps, gap)
}

// pastedMetadata returns the facts in c.Pasted that the nodeset rules need, or nil if there are none.
func (c *Capture) pastedMetadata() *snapshots.PartialMetadata {
	if c.Pasted == nil {
		return nil
	}
	version, _ := c.Pasted.NodesVersion()
	return &snapshots.PartialMetadata{
		NodesVersion:  version,
		Loglets:       c.Pasted.Loglets(),
		Presence:      c.Pasted.Presence,
		HasAllNodes:   c.Pasted.HasAllNodes(),
		LacksNodesets: c.Pasted.LacksNodesets || c.Pasted.OmitsOlderSegments(),

		WithoutLogServer: c.Pasted.NodesWithoutLogServer(),
	}
}
