// Package whatif evaluates hypothetical changes to a captured Restate cluster: the failure of
// selected nodes (NewWhatIf), all small sets of failures (NewFailureSurvey), the removal of nodes
// (NewRemovalReport) and another replication property (NewReplicationReport). It builds on the
// cluster model of packages sim and health, and package format prints its reports.
package whatif
