// Package whatif predicts the effect of a change on a captured Restate cluster, for the commands
// whatif and removable. It evaluates the failure of selected nodes (NewWhatIf), every small set of
// failures (NewFailureSurvey), the removal of nodes (NewRemovalReport), and a change of the
// replication property (NewReplicationReport). It builds on the cluster model of packages sim and
// health.
//
// Read whatif.go first: it assesses the capture with and without the selected nodes. The evaluation
// of a removal begins in removable.go. It records which evidence the capture lacks, collects the
// blockers of each node, which are the reasons why the node cannot be removed yet
// (removable_blockers.go), and plans the steps that resolve them (removable_plan.go). The reports
// contain the results as data, and print.go and print_removable.go format them.
//
// The API of this package may change in any release. See docs/reference/stability.md.
package whatif
