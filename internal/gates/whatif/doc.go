// Package whatif predicts the effect of a change on a captured Restate cluster, for the command
// whatif. It evaluates the failure of selected nodes (NewWhatIf), every small set of failures
// (NewFailureSurvey), and a change of the replication property (NewReplicationReport). It builds on
// the cluster model of packages sim and health.
//
// Read whatif.go first: it assesses the capture with and without the selected nodes. The reports
// contain the results as data, and print_stop.go, print_survey.go and print_replication.go format
// them.
package whatif
