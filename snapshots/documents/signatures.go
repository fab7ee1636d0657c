package documents

import "restate-lint/snapshots/text"

// IsOwnOutput reports whether head, the start of a file, begins a golden file or a report in JSON,
// NDJSON or SARIF. These share keys such as "nodes" with the documents, and may lie beside them.
func IsOwnOutput(head []byte) bool { return ownOutputPattern().Match(head[:min(len(head), 512)]) }

var ownOutputPattern = text.LazyRegexp(`^\{\s*(?:"golden_version":|"schema_version":\s*\d+,\s*"(?:tool|captures)":|` +
	`"capture":"[^"]*","cluster":|"\$schema":\s*"[^"]*/sarif-)`)

// HasMetadataTerms reports whether content has a key or a structure that is typical of the nodes
// configuration, the log metadata or the partition table. Keys such as "version" and "nodes" do not
// suffice, because the files of many other programs have them too.
func HasMetadataTerms(content []byte) bool { return metadataTermPattern().Match(content) }

var metadataTermPattern = text.LazyRegexp(`\[\s*\d+\s*,\s*"Tombstone"|"(?:` +
	`(?:name_lookup|current_generation|log_server_config|replication_property)"|` +
	`nodeset\\?"\s*:\s*\[|` +
	`(?:nodes|logs|chain|partitions)"\s*:\s*\[\s*\[\s*\d+\s*,\s*\{|` +
	`version"\s*:\s*\d+\s*,\s*"(?:cluster_name|num_partitions)")`)
