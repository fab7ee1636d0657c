package logs

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	LogNotTrimmed,
	LogNotWritable,
	LogSingleCopy,
	LogTrimBlocked,
	ReplicationDrift,
	ReplicationUnsatisfiable,
	SegmentReplicationOutdated,
	SegmentUnderReplicated,
}
