package nodes

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	AdvertisedAddressUnreachable,
	ClusterNotFormed,
	DrainIncomplete,
	DuplicateAddress,
	LocationInconsistent,
	LogServerDataLoss,
	LogStoreForeign,
	NodeClockSkew,
	NodeCrashLoop,
	NodeDead,
	NodeDiskFull,
	NodeFlaky,
	NodeHanging,
	NodeIDReused,
	NodeMetadataStandby,
	NodeMetadataUnreachable,
	NodeNameConflict,
	NodeNetworkPartition,
	NodeQueryFailed,
	NodeUnreachable,
	ReleaseWithKnownFault,
	RoleMissing,
	RoleStateMismatch,
	SinglePointOfFailure,
	VersionSkew,
}
