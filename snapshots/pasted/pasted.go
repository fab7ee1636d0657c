// Package pasted parses the human-readable output of restatectl, as operators paste it into issues
// and change records: several commands in one text, with prompts, color codes or quote markers.
//
// It extracts only what the nodeset check needs, because the text proves less than the metadata:
//
//   - `nodes list` shows the registered nodes and omits tombstones. A node that it does not list is
//     either removed or unknown.
//   - `logs list` shows the whole nodeset of each log's open segment, and no sealed segment.
//   - `replicated-loglet info` shows the whole nodeset of one loglet. It reports a removed
//     sequencer. It panics on an unknown member, and in Restate 1.2 also on a removed one.
//   - `logs describe` omits removed nodes from nodesets, so it is ignored.
//
// The formats are those of restatectl 1.5 to 1.7.
package pasted

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/text"
)

const (
	// maxLineLength is the length in bytes above which a line is not parsed. A row with the largest
	// nodeset, 128 members, has about 1,000.
	maxLineLength = 4 << 10
	// maxEntries limits both the loglets and the nodes that an Output keeps.
	maxEntries = 1 << 14
)

// A Loglet is a replicated loglet whose nodeset the text shows.
type Loglet struct {
	ID cluster.LogletID
	// Sealed is set if the loglet's segment is known to be sealed.
	Sealed bool
	// Sequencer and Replication are zero if the text does not show them.
	Sequencer   cluster.GenerationalNodeID
	Replication cluster.Replication
	Nodeset     []cluster.NodeID
	// Pos is the position of the nodeset.
	Pos text.Position
}

// A Presence is the relation of a node id to the nodes configuration, as far as it is known.
type Presence string

// The presences. The values are the labels that reports print.
const (
	Unverified Presence = "not captured"
	Registered Presence = "registered"
	Removed    Presence = "removed"
	// Unknown means that there is not even a tombstone. Only the document nodes_config proves that.
	Unknown Presence = "unknown"
	// RemovedOrUnknown means that the node is not registered, and the evidence does not show why.
	RemovedOrUnknown Presence = "removed or unknown"
)

// IsAbsent reports whether the node is known not to be registered.
func (p Presence) IsAbsent() bool { return p != Unverified && p != Registered }

// An Output accumulates the facts in one or more texts. The zero value is empty and ready for Read.
type Output struct {
	// Truncated is set if the text has more loglets or nodes than are kept.
	Truncated bool

	loglets map[cluster.LogletID]*Loglet
	nodes   *nodeList                   // the list with the highest version, or nil
	absent  map[cluster.NodeID]Presence // nodes that restatectl itself reported as absent
}

// A nodeList is the output of one `restatectl nodes list`.
type nodeList struct {
	version uint64
	ids     map[cluster.NodeID]bool
	// partial is set if rows may be missing, so that an unlisted node may be registered.
	partial bool
}

// Loglets returns the loglets, sorted by id.
func (o *Output) Loglets() []*Loglet {
	return slices.SortedFunc(maps.Values(o.loglets), func(a, b *Loglet) int { return cmp.Compare(a.ID, b.ID) })
}

// Presence returns what the text proves about the node id. It never returns Unknown.
func (o *Output) Presence(id cluster.NodeID) Presence {
	switch {
	case o.absent[id] != "":
		return o.absent[id]
	case o.nodes != nil && o.nodes.ids[id]:
		return Registered
	case o.nodes != nil && !o.nodes.partial:
		return RemovedOrUnknown
	}
	return Unverified
}

// markers are the strings of which a text needs at least one to be parsed.
var markers = []string{"Node Configuration", "L-ID", "Loglet Id", "seem to exist in nodes"}

// Resembles reports whether content has a title or message of the output that Read understands.
func Resembles(content []byte) bool {
	return slices.ContainsFunc(markers, func(marker string) bool { return bytes.Contains(content, []byte(marker)) })
}

// Read adds the facts in content, the text of source, and reports whether there were any. The
// caller must bound the size of content.
func (o *Output) Read(source *text.Source, content []byte) (found bool) {
	if !Resembles(content) {
		return false
	}
	if o.loglets == nil {
		o.loglets, o.absent = make(map[cluster.LogletID]*Loglet), make(map[cluster.NodeID]Presence)
	}
	p := &parser{output: o}
	offset := 0
	for line := range bytes.Lines(content) {
		p.nodesetPos = source.Pos(int64(offset+max(bytes.LastIndex(line, []byte("[N")), 0)), "")
		offset += len(line)
		if len(line) > maxLineLength {
			p.markListPartial()
		} else {
			p.parseLine(strings.TrimSpace(strings.TrimLeft(string(text.StripColors(line)), "> \t")))
		}
	}
	if !bytes.HasSuffix(content, []byte("\n")) && p.lastLineIsRow {
		p.markListPartial() // the text may have been truncated within the table
	}
	p.endSection()
	return p.found
}

var (
	nodesTitlePattern  = text.LazyRegexp(`^Node Configuration \(v(\d{1,10})\)$`)
	nodesHeaderPattern = text.LazyRegexp(`^NODE +GEN +NAME\b`)
	nodeRowPattern     = text.LazyRegexp(`^(N\d{1,9})(?:\s|$)`)
	logsHeaderPattern  = text.LazyRegexp(`^L-ID .* NODESET$`)
	logRowPattern      = text.LazyRegexp(`(?i)^\d+ .* replicated +(\d+_\d+) +(\{[^}]*\}) +(\S+) +\[([^\]]*)\]$`)
	logletFieldPattern = text.LazyRegexp(`^(Loglet Id|Used in|Sequencer|Replication|Nodeset): +(.*)$`)
	deletedNodePattern = text.LazyRegexp(`node (N\d{1,9}) has been permanently deleted`)
	missingNodePattern = text.LazyRegexp(`Node (N\d{1,9}) doesn't seem to exist in nodes configuration`)
	// otherSectionPattern matches the first line of other restatectl output: a title, or a table
	// header in capitals.
	otherSectionPattern = text.LazyRegexp(`^(?:Logs v\d|Log Id: |[A-Z][A-Z-]+ +[A-Z][A-Z-]+ )`)
	// elisionPattern matches a line that a person put in place of omitted lines.
	elisionPattern = text.LazyRegexp(`(?i)^[\[(<]?(?:\.\.\.|…|snip)`)
)

// A parser reads a text line by line. At most one of nodes, inLogsList and loglet is set; it is the
// section that the previous line belongs to.
type parser struct {
	output *Output
	found  bool

	nodes      *nodeList
	inLogsList bool
	loglet     *Loglet

	// interrupted is the node list that the last prompt ended, until another section starts. More
	// rows after it show that the line was no prompt, and that the list is not complete.
	interrupted *nodeList

	nodesVersion  uint64        // from the last title of a node list
	filtered      bool          // the last restatectl command was piped into another program
	lastLineIsRow bool          // the previous line was a row of a node list
	nodesetPos    text.Position // where a nodeset in the current line starts
}

// parseLine reads one line, from which color codes, quote markers and outer spaces are removed.
func (p *parser) parseLine(line string) {
	p.lastLineIsRow = false
	if id := findMissingNode(line); id != "" {
		p.addAbsent(id, RemovedOrUnknown)
	} else if row := nodeRowPattern().FindStringSubmatch(line); row != nil {
		p.addListedNode(row[1])
	} else if title := nodesTitlePattern().FindStringSubmatch(line); title != nil {
		p.endSection()
		p.nodesVersion, _ = strconv.ParseUint(title[1], 10, 64) // ten digits always fit
	} else if field := logletFieldPattern().FindStringSubmatch(line); field != nil {
		p.parseLogletField(field[1], field[2])
	} else if row := p.matchLogRow(line); row != nil {
		p.parseLogRow(row[1], row[2], row[3], row[4])
	} else {
		p.parseBoundary(line)
	}
}

// findMissingNode returns the node that an error message in line reports as missing, or "". Most
// lines are long table rows, which the unanchored pattern is slow to reject.
func findMissingNode(line string) string {
	if !strings.Contains(line, "seem to exist") {
		return ""
	}
	if match := missingNodePattern().FindStringSubmatch(line); match != nil {
		return match[1]
	}
	return ""
}

// matchLogRow returns the submatches of logRowPattern, or nil if line is not a row of the logs
// list.
func (p *parser) matchLogRow(line string) []string {
	if !p.inLogsList {
		return nil
	}
	return logRowPattern().FindStringSubmatch(line)
}

// parseBoundary reads a line without data, which may start or end a section. Any other line, such
// as the continuation of a wrapped row, is ignored.
func (p *parser) parseBoundary(line string) {
	_, command, isPrompt := strings.Cut(line, "restatectl ")
	switch {
	case nodesHeaderPattern().MatchString(line):
		p.endSection()
		p.nodes = &nodeList{version: p.nodesVersion, ids: make(map[cluster.NodeID]bool), partial: p.filtered}
	case logsHeaderPattern().MatchString(line):
		p.endSection()
		p.inLogsList = true
	case isPrompt:
		list := cmp.Or(p.nodes, p.interrupted)
		p.endSection()
		p.interrupted = list
		p.filtered = strings.Contains(command, "|")
	case otherSectionPattern().MatchString(line):
		p.endSection()
	case elisionPattern().MatchString(line):
		p.markListPartial()
	}
}

// endSection ends the current section. A node list is kept unless a newer one was read before, or a
// complete one of the same version.
func (p *parser) endSection() {
	if list, kept := p.nodes, p.output.nodes; list != nil && len(list.ids) > 0 {
		p.found = true
		if kept == nil || list.version > kept.version || list.version == kept.version && !list.partial {
			p.output.nodes = list
		}
	}
	p.nodes, p.inLogsList, p.loglet, p.interrupted = nil, false, nil, nil
}

func (p *parser) markListPartial() {
	if p.nodes != nil {
		p.nodes.partial = true
	}
}

func (p *parser) addListedNode(name string) {
	id, err := cluster.ParseNodeID(name)
	switch {
	case p.interrupted != nil:
		p.interrupted.partial = true
	case p.nodes == nil || err != nil:
	case len(p.nodes.ids) == maxEntries:
		p.nodes.partial, p.output.Truncated = true, true
	default:
		p.nodes.ids[id], p.lastLineIsRow = true, true
		if p.output.absent[id] == RemovedOrUnknown {
			delete(p.output.absent, id) // the node joined after restatectl missed it
		}
	}
}

// addAbsent records that restatectl reported the named node as absent. Removed is final.
func (p *parser) addAbsent(name string, presence Presence) {
	id, err := cluster.ParseNodeID(name)
	switch absent := p.output.absent; {
	case err != nil || absent[id] == Removed:
	case len(absent) == maxEntries:
		p.output.Truncated = true
	default:
		absent[id], p.found = presence, true
	}
}

// parseLogRow reads the cells of a row of `restatectl logs list`.
func (p *parser) parseLogRow(logletID, replication, sequencer, members string) {
	if id, err := cluster.ParseLogletID(logletID); err == nil {
		loglet := &Loglet{ID: id}
		// both stay zero if they are malformed
		loglet.Replication, _ = cluster.ParseReplication(replication)
		loglet.Sequencer, _ = cluster.ParseGenerationalNodeID(sequencer)
		p.addLoglet(loglet, members)
	}
}

// parseLogletField reads a line "name: value" of `restatectl replicated-loglet info`.
func (p *parser) parseLogletField(name, value string) {
	firstWord, _, _ := strings.Cut(value, " ")
	switch {
	case name == "Loglet Id":
		p.endSection()
		if id, err := cluster.ParseLogletID(firstWord); err == nil {
			p.loglet = &Loglet{ID: id}
		}
	case p.loglet == nil:
	case name == "Used in":
		p.loglet.Sealed = strings.Contains(value, "SEALED")
	case name == "Sequencer":
		p.loglet.Sequencer, _ = cluster.ParseGenerationalNodeID(firstWord) // zero if malformed
		if match := deletedNodePattern().FindStringSubmatch(value); match != nil {
			p.addAbsent(match[1], Removed)
		}
	case name == "Replication":
		p.loglet.Replication, _ = cluster.ParseReplication(value) // zero if malformed
	case name == "Nodeset" && strings.HasPrefix(value, "[") && strings.HasSuffix(value, "]"):
		p.addLoglet(p.loglet, value[1:len(value)-1])
		p.endSection()
	}
}

// addLoglet keeps loglet with the comma-separated members as its nodeset, unless the list is
// malformed. A nodeset never changes, so a repeated loglet can only add that it is sealed by now.
func (p *parser) addLoglet(loglet *Loglet, members string) {
	if strings.Count(members, ",") >= cluster.MaxNodesetSize {
		return
	}
	for member := range strings.SplitSeq(members, ",") {
		id, err := cluster.ParseNodeID(strings.TrimSpace(member))
		if err != nil || slices.Contains(loglet.Nodeset, id) {
			return
		}
		loglet.Nodeset = append(loglet.Nodeset, id)
	}
	loglet.Pos, p.found = p.nodesetPos, true
	switch loglets := p.output.loglets; {
	case loglets[loglet.ID] != nil:
		loglets[loglet.ID].Sealed = loglets[loglet.ID].Sealed || loglet.Sealed
	case len(loglets) == maxEntries:
		p.output.Truncated = true
	default:
		loglets[loglet.ID] = loglet
	}
}
