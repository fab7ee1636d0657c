package describe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"restate-lint/analyze/page"
	"restate-lint/analyze/report"
	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/base/wording"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/evidence"
)

const (
	// logletWidth is the width, in columns, at which the description of a loglet is wrapped if the
	// output is not a terminal. It is narrow enough for pasting into a ticket.
	logletWidth = 80
	// fieldNameWidth aligns the values in the description of a loglet.
	fieldNameWidth = len("write quorum")
)

// addLoglet adds the description of a loglet to the page. hasInvalidValue must be true if the nodes
// configuration has an invalid value, so that missing node names are shown as unreadable.
func addLoglet(p *page.Page, loglet *Loglet, hasInvalidValue bool) {
	p.AddSection("Loglet "+loglet.Loglet.String(), ": ", formatUse(loglet.Uses[0]))
	for _, use := range loglet.Uses[1:] {
		p.AddField(fieldNameWidth, "also used in", formatUse(use))
	}
	if p.ShowAll {
		p.AddField(fieldNameWidth, "loglet_id", fmt.Sprint(loglet.RawID))
	}
	if p.ShowAll || loglet.Kind != snapshots.Replicated {
		p.AddField(fieldNameWidth, "kind", loglet.Kind.String())
	}
	if loglet.WhyUndecoded != "" {
		addRatedField(p, "unreadable", false, loglet.WhyUndecoded)
	}
	if loglet.Sequencer != nil {
		p.AddItem(2, fieldNameWidth, "sequencer", styledSequencer(loglet.Sequencer))
	}
	p.AddField(fieldNameWidth, "replication", loglet.Replication)
	if loglet.Nodeset != nil {
		nodeset := report.StyledNodeset(lists.Map(loglet.Nodeset, markMember), page.HardSpace)
		p.AddItem(2, fieldNameWidth, "nodeset", nodeset)
	}
	if len(loglet.Nodeset) > 0 {
		p.AddBlankLine()
		addMemberTable(p, loglet.Nodeset, hasInvalidValue)
	}
	addWarnings(p, loglet.Warnings)
	if len(loglet.elsewhere) > 0 {
		p.AddBlankLine()
		p.AddLabelled(0, page.Bold.Span("Elsewhere:"), loglet.elsewhere[0])
		for _, sentence := range loglet.elsewhere[1:] {
			p.AddIndented(len("Elsewhere: "), sentence)
		}
	}
	report.AddMeanwhileParagraph(p, loglet.Prohibition)
	if loglet.Quorums == nil {
		return
	}
	if loglet.Uses[0].State == SealedSegment && !p.ShowAll { // a sealed segment needs no quorum for writes or for a seal
		p.AddParagraph(describeReads(loglet), " ", describeTrim(p, loglet))
	} else if !addQuorumSummary(p, loglet) {
		addConfiguredQuorums(p, loglet)
		addObservedQuorums(p, loglet)
	}
	addTailOutlook(p, loglet)
}

// addRatedField adds a name and its value, which is red unless isGood is set.
func addRatedField(p *page.Page, name string, isGood bool, text string) {
	style := page.Red
	if isGood {
		style = page.Plain
	}
	p.AddItem(2, fieldNameWidth, name, style.Span(text))
}

func formatUse(use LogletUse) string {
	state := use.State.display(use.Trimmed)
	return fmt.Sprintf("log %d, segment %d, %s, %s", use.Log, use.Segment, state, formatLSNs(use))
}

func formatLSNs(use LogletUse) string {
	switch {
	case use.ToLSN == nil && use.FromLSN == 0:
		return "LSNs not captured"
	case use.ToLSN == nil:
		return fmt.Sprintf("LSN %d to …", use.FromLSN)
	case *use.ToLSN < use.FromLSN:
		return fmt.Sprintf("empty at LSN %d", use.FromLSN)
	}
	return fmt.Sprintf("LSN %d to %d", use.FromLSN, *use.ToLSN)
}

// styledSequencer formats a sequencer as "N1:2", followed by a label if that is known not to be the
// node's current generation. The label of an absent node, such as "(removed)", is red.
func styledSequencer(sequencer *Generation) page.RichText {
	switch sequencer.Relation {
	case CurrentGeneration, undeterminedGeneration:
		return page.Join(sequencer.Node.String())
	case OlderGeneration, NewerGeneration:
		configured := ", the nodes configuration has " + sequencer.Configured.String()
		return page.Join(formatNodeGeneration(sequencer), wording.If(sequencer.Configured.Generation > 0, configured))
	}
	return page.Join(sequencer.Node.String(), " ", page.Red.Span("("+string(sequencer.Relation)+")"))
}

// addMemberTable adds a table with a row for each member of a nodeset. It never truncates the
// table, because a nodeset has at most 128 members. hasInvalidValue must be true if the nodes
// configuration has an invalid value, so that missing node names are shown as unreadable.
func addMemberTable(p *page.Page, nodeset []Member, hasInvalidValue bool) {
	const stateColumn, liveColumn = "STATE", "LIVE"
	header := []string{"MEMBER", "NAME", stateColumn, liveColumn, "LOCATION", "ADDRESS"}
	if p.ShowAll {
		header = append(header, "RELEASE", "ROLES", "COUNTS-IN-QUORUMS", "ACCEPTS-WRITES", "RESPONDS-IF-UP")
	}
	untruncated := &page.Page{Options: page.Options{ShowAll: true}}
	page.AddTable(untruncated, header, nodeset, func(m *Member) []string {
		name := cmp.Or(m.Name.String(), wording.If(hasInvalidValue && m.Class == cluster.Registered, unreadableLabel))
		cells := page.FormatCells(m.Node, name, memberState(*m), m.Liveness, m.Location, m.Address,
			wording.NonZero(m.Release), wording.Join(m.Roles, ","), m.Effective, m.AcceptsWrites, m.MayRespond)
		return cells[:len(header)]
	}, "")
	table := p.AddBlock(*untruncated.Blocks[0])
	for _, member := range nodeset {
		styles := make([]page.Style, len(table.Header))
		if markMember(member).State != "" {
			styles[slices.Index(table.Header, stateColumn)] = page.Red
		}
		if member.isDown() {
			styles[slices.Index(table.Header, liveColumn)] = page.Red
		}
		table.CellStyles = append(table.CellStyles, styles)
	}
}

func (m Member) isDown() bool { return m.Liveness == evidence.Dead }

// memberState returns the text for the STATE column of a member: what is unusual about it, such as
// "removed", or else its storage state.
func memberState(m Member) string {
	if m.Class == cluster.Undetermined {
		return undeterminedLabel
	}
	return cmp.Or(markMember(m).State, string(m.StorageState), m.Class.String())
}

// fMajorityDescriptions explain what each result of the f-majority check means for a loglet. An
// f-majority is Restate's term for a set of members that is enough to seal the loglet.
var fMajorityDescriptions = map[cluster.FMajority]string{
	cluster.Success:         "possible: the loglet can be sealed",
	cluster.SuccessWithRisk: "possible only by counting members that lost data: records may be missed",
	cluster.BestEffort: "not possible, although every member that may have records can respond: " +
		"the loglet cannot be sealed",
	cluster.NoFMajority: "not possible: the loglet cannot be sealed",
}

var tailDescriptions = map[TailOutlook]string{
	TailFound:          "can be found",
	TailNeedsSequencer: "is sure to be found only while the sequencer runs: the members do not form a write quorum",
	TailUnknown: "may not be found: " +
		"without the sequencer, that can take a write quorum as well as a seal",
	TailNotFound: "cannot be found",
}

// sealFieldName returns the name of the field that shows whether a loglet can be sealed. It is
// "seal", or Restate's term "f-majority" if p.ShowAll is set.
func sealFieldName(p *page.Page) string {
	if p.ShowAll {
		return "f-majority"
	}
	return "seal"
}

// membersWhere returns, in ascending order, the members for which want is true.
func (l *Loglet) membersWhere(want func(Member) bool) []cluster.NodeID {
	members := lists.Filter(l.Nodeset, want)
	return lists.SortedUnion(lists.Map(members, func(m Member) cluster.NodeID { return m.Node }))
}

// describeReads returns a sentence that explains whether, and from which members, the records of a
// sealed loglet can be read.
func describeReads(loglet *Loglet) page.Span {
	unreadable := loglet.Quorums.Unreadable
	others := loglet.membersWhere(func(m Member) bool { return !lists.HasSorted(unreadable, m.Node) })
	down := lists.Without(loglet.membersWhere(Member.isDown), unreadable)
	switch {
	case loglet.Uses[0].Trimmed:
		return page.Plain.Span("Its records are no longer read, but only another trim drops it from the chain.")
	case len(others) == 0:
		return page.Red.Span("Its records cannot be read from any member.")
	case loglet.Quorums.MayLackRecords:
		return page.Red.Span("Records that only " + wording.JoinAnd(unreadable) + " stored cannot be read.")
	case len(down) > 0:
		return page.Plain.Span("While " + wording.ListWithVerb(down, "is", "are") +
			" down, a record can be read only if another member has a copy.")
	case len(unreadable) > 0 && len(others) > 1:
		return page.Plain.Span("Each record is on at least one of " + wording.JoinAnd(others) +
			", unless a disk was replaced.")
	}
	return page.Plain.Span("Each record can be read from " + wording.JoinOr(others) + ", unless a disk was replaced.")
}

// describeTrim returns a sentence that explains whether a sealed loglet has the write quorum that a
// trim needs. It returns nil if there is a quorum, but mayPromise is false.
func describeTrim(p *page.Page, loglet *Loglet) page.RichText {
	quorums := loglet.Quorums
	if loglet.lacksWriteQuorum() {
		return page.Join(
			page.Red.Span("Too few members are available for replication " + loglet.Replication +
				", so a trim can fail."))
	}
	if !mayPromise(p, loglet) {
		return nil
	}
	members := loglet.membersWhere(func(m Member) bool { return *m.AcceptsWrites })
	if quorums.Observed != nil {
		members = lists.SortedUnion(quorums.Observed.WritableMembers)
	}
	return page.Join("If ", wording.ListWithVerb(members, "is up, it is", "are up, they are"), " enough for a trim.")
}

// lacksWriteQuorum reports whether too few members of the loglet accept writes, either by their
// configuration or as observed in the capture.
func (l *Loglet) lacksWriteQuorum() bool {
	q := l.Quorums
	return q != nil && (!q.WriteQuorum || q.Observed != nil && !q.Observed.WriteQuorum)
}

// addNextCommand adds the last lines of the description of a loglet that needs a repair: a warning
// if data is at risk, and the given command, which prints the remediation steps. It adds nothing
// for a loglet that needs no repair.
func addNextCommand(p *page.Page, loglet *Loglet, command string) {
	if loglet.mayLackCopies {
		p.AddLine(page.Red.Span("DATA AT RISK: some records may have too few copies."))
	}
	if loglet.mayLackCopies || len(loglet.Warnings) > 0 || loglet.Prohibition != "" || loglet.lacksWriteQuorum() {
		p.AddLabelled(0, page.Bold.Span("Steps:"), page.Code.Span(command)).NoWrap = true
	}
}

// isSound reports whether the loglet has no known problem. Its members must form a write quorum. No
// member may be down, unable to respond, or known to have no readable copies.
func (l *Loglet) isSound() bool {
	isWell := func(m Member) bool { return *m.MayRespond && !m.isDown() }
	return l.Quorums != nil && len(l.Quorums.Unreadable) == 0 && !l.lacksWriteQuorum() && lists.All(l.Nodeset, isWell)
}

// mayPromise reports whether the page may state that the loglet can be sealed or trimmed, or that
// its tail can be found. Unless p.ShowAll is set, such statements are left out in two cases. The
// first is a loglet without problems, for which they add nothing. The second is a page that warns
// against running a command, where they would suggest that the command is harmless.
func mayPromise(p *page.Page, loglet *Loglet) bool {
	return p.ShowAll || !loglet.forbidsCommands && !loglet.isSound()
}

// addQuorumSummary adds a short paragraph that lists the members that a write needs and, if
// mayPromise is true, the members that are enough for a seal. It reports whether it added the
// paragraph. It adds nothing if p.ShowAll is set, or if one of the quorums is or may be lacking.
// The caller then prints the quorums in detail.
func addQuorumSummary(p *page.Page, loglet *Loglet) bool {
	quorums := loglet.Quorums
	down := loglet.membersWhere(Member.isDown)
	holdAsCaptured := len(down) == 0
	if now := quorums.Observed; now != nil {
		holdAsCaptured = now.WriteQuorum && now.FMajority
	}
	if p.ShowAll || !quorums.WriteQuorum || quorums.FMajority != cluster.Success || !holdAsCaptured {
		return false
	}
	needed := wording.JoinAnd(quorums.writers)
	if len(quorums.indispensable) < len(quorums.writers) {
		needed = fmt.Sprintf("%d of %s", quorums.copies, needed) +
			wording.If(len(quorums.indispensable) > 0, ", including "+wording.JoinAnd(quorums.indispensable))
	}
	others := loglet.membersWhere(func(m Member) bool { return *m.MayRespond && !m.isDown() })
	p.AddParagraph(wording.If(len(down) > 0, wording.ListWithVerb(down, "is", "are")+" down. "),
		"A write needs ", needed, ".", wording.If(mayPromise(p, loglet),
			" "+wording.ListWithVerb(others, "is", "together are")+" enough for a seal."))
	return true
}

// addConfiguredQuorums adds the quorums that the loglet has if its registered members are up.
func addConfiguredQuorums(p *page.Page, loglet *Loglet) {
	quorums := loglet.Quorums
	canSealSafely := quorums.FMajority == cluster.Success
	p.AddParagraph("If every registered member is up:")
	addRatedField(p, "members", len(quorums.Shortfalls) == 0, fmt.Sprintf("%d of %d count in quorums: %s",
		len(quorums.Effective), len(loglet.Nodeset), wording.JoinAnd(quorums.Effective)))
	if len(quorums.Shortfalls) > 0 {
		shortfalls := strings.Join(quorums.Shortfalls, ", ")
		addRatedField(p, "missing", false,
			fmt.Sprintf("replication %s cannot be met: %s", loglet.Replication, shortfalls))
	}
	addRatedField(p, "write quorum", quorums.WriteQuorum,
		formatPossibility(quorums.WriteQuorum)+wording.If(!quorums.WriteQuorum, ": no record can be written"))
	if !canSealSafely || mayPromise(p, loglet) {
		addRatedField(p, sealFieldName(p), canSealSafely, fMajorityDescriptions[quorums.FMajority])
	}
}

// addObservedQuorums adds the quorums that the loglet had at the time of the capture, given which
// members were up. Unless p.ShowAll is set, it adds them only if they differ from the quorums by
// configuration, or if a member is down.
func addObservedQuorums(p *page.Page, loglet *Loglet) {
	quorums := loglet.Quorums
	now := quorums.Observed
	if now == nil {
		return
	}
	canSeal := quorums.FMajority == cluster.Success || quorums.FMajority == cluster.SuccessWithRisk
	differs := now.WriteQuorum != quorums.WriteQuorum || now.FMajority != canSeal
	if !differs && !slices.ContainsFunc(loglet.Nodeset, Member.isDown) && !p.ShowAll {
		return
	}
	p.AddParagraph("As captured:")
	writers := wording.CountWithVerb(len(now.WritableMembers), "member", "accepts writes", "accept writes")
	addRatedField(p, "write quorum", now.WriteQuorum, formatPossibility(now.WriteQuorum)+": "+writers)
	if !now.FMajority || mayPromise(p, loglet) {
		addRatedField(p, sealFieldName(p), now.FMajority, formatPossibility(now.FMajority))
	}
}

func formatPossibility(isPossible bool) string { return wording.If(!isPossible, "not ") + "possible" }

// addTailOutlook adds, for an open loglet, a field that shows whether Restate can find its tail
// (the end of its records). Restate needs the tail in order to open the next segment.
func addTailOutlook(p *page.Page, loglet *Loglet) {
	outlook := loglet.Quorums.FindTail
	if outlook != "" && (outlook != TailFound || mayPromise(p, loglet)) {
		p.AddParagraph("To open the next segment:")
		addRatedField(p, "tail", outlook == TailFound, tailDescriptions[outlook])
	}
}
