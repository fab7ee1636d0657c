//go:build live && unix

package livecluster

import (
	"slices"
	"strings"
	"time"
)

// removeFromSealedSegments removes N4 too early, and moves the logs, so that no open segment has
// it as a member or as its sequencer.
func (op *operator) removeFromSealedSegments() {
	op.removeTooEarly()
	op.writeRounds(2)
	op.mustRun("logs reconfigure --log-id 0-3") // a log whose sequencer survived has not moved by itself
	op.writeRounds(2)
	namesN4 := func(s segment) bool {
		return s.isOpen && (slices.Contains(s.Nodeset, 4) || strings.HasPrefix(s.Sequencer, "N4:"))
	}
	if slices.ContainsFunc(op.segmentsOn(1, 2, 3, 4), namesN4) {
		op.t.Fatal("an open segment still names N4")
	}
	if len(op.sealedSegmentsOn(4)) == 0 {
		op.t.Fatal("no sealed segment names N4")
	}
}

// startsBesideSealedSegments proves that an export need not forbid a start while only sealed
// segments name a removed node. It kills one, two and then all nodes under traffic, and starts the
// node with the fewest records first. Nothing is repaired before the rebuild, so that no snapshot
// hides a lost record.
func startsBesideSealedSegments(op *operator) {
	report := strings.Join(strings.Fields(runLint(op.exportDocuments(), "check", "-")), " ")
	if !strings.Contains(report, "Keep any old disk of N4") {
		productFault("the report does not protect the disk of N4: %s", report)
	}
	if strings.Contains(report, "Do not start") {
		productFault("the report forbids a start: %s", report)
	}
	const stagger = 3 * time.Second
	for _, victims := range [][]int{{2}, {3, 1}, {1, 2, 3}} {
		op.ledger.watch(func() {
			for _, id := range victims {
				op.Kill(id)
				time.Sleep(stagger)
			}
			for _, id := range victims {
				op.Restart(id)
				time.Sleep(stagger)
			}
		})
		op.writeRounds(2)
	}
	op.verifyRebuild()
	repairs("nodeset-removed-node")(op)
}
