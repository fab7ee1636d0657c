// Package whatif evaluates hypothetical changes to a captured Restate cluster: the failure of
// selected nodes (NewWhatIf), all small sets of failures (NewFailureSurvey), the removal of nodes
// (NewRemovalReport) and another replication property (NewReplicationReport). It builds on the
// cluster model of packages sim and health.
//
// Read whatif.go first: it assesses the capture with and without the selected nodes. A removal
// begins in removable.go, which records the evidence that the capture lacks, collects the blockers
// of each node (removable_blockers.go) and plans their resolution (removable_plan.go). Reports hold
// facts, which print.go and print_removable.go put into words.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package whatif
