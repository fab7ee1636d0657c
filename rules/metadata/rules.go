package metadata

import "restate-lint/analyze/lint"

// Rules lists the rules of this package.
var Rules = []*lint.Rule{
	CaptureDamaged,
	EtcdMemberUnreachable,
	FingerprintMismatch,
	MetadataCorrupt,
	MetadataOversize,
	MetadataQuorum,
	MetadataStoreUnusable,
	MetadataViewsDiffer,
	SecretsInSnapshot,
}
