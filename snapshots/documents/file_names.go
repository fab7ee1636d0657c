package documents

import (
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/text"
)

// KeyFromFileName returns the base name of a file without its extension, which for exported
// metadata is the key.
func KeyFromFileName(name string) string { return strings.TrimSuffix(path.Base(name), path.Ext(name)) }

// IsDocumentFileName reports whether a file is named after a metadata document of one of the
// ExpectedKinds, as nodes_config.json is, or has the name MarkerFile.
func IsDocumentFileName(name string) bool {
	return slices.Contains(ExpectedKinds, KindOf(KeyFromFileName(name))) || path.Base(name) == MarkerFile
}

// IsInputFileName reports whether a file with this name always belongs to the capture in its
// directory, whatever its content. That is true of names such as nodes_config.json, sql-nodes.json
// and capture.json.
func IsInputFileName(name string) bool {
	return IsDocumentFileName(name) || TableForFile(name) != "" || path.Base(name) == CaptureRecordFile
}

// SniffSize is the number of leading bytes from which the content of a file is identified.
const SniffSize = 64 << 10

// TextFileKind returns the kind of a non-JSON file, based on the path at which `restate-lint
// capture` stores it, or "" for any other path.
func TextFileKind(name string) Kind {
	dir, base := path.Split(name)
	dir = path.Base(dir)
	isStatus := base == StatusFile || base == MetadataServersFile
	switch {
	case dir == "snapshots" && path.Ext(base) == ".txt":
		return SnapshotRepository
	case dir == "restatectl" && isStatus:
		return StatusOutput
	case dir == "config" && path.Ext(base) == ".toml":
		return ServerConfigs
	}
	return ""
}

// TableForFile returns the kind of SQL table that `restate-lint capture` stores under the given
// file name (sql-TABLE.json), or "" for any other name.
func TableForFile(name string) Kind {
	rest, hasPrefix := strings.CutPrefix(path.Base(name), "sql-")
	table, hasSuffix := strings.CutSuffix(rest, ".json")
	if kind := Kind(LivePrefix + table); hasPrefix && hasSuffix && slices.Contains(liveKinds, kind) {
		return kind
	}
	return ""
}

// GapForFile returns a gap for an unreadable file. The key and kind of the gap are inferred from
// the file name.
func GapForFile(name, reason string) Gap {
	key := KeyFromFileName(name)
	kind := TextFileKind(name)
	switch {
	case KindOf(key) != "":
		return Gap{Key: key, Kind: KindOf(key), Source: text.Untrusted(name), Reason: reason}
	case path.Base(name) == MarkerFile:
		kind = ClusterMarker
	case IsRepositoryPath(name):
		kind = SnapshotRepository
	}
	return Gap{Key: string(kind), Kind: kind, Source: text.Untrusted(name), Reason: reason}
}

// The file names under which the script of `restate-lint capture` saves output other than SQL
// tables. LivenessProbePrefix is only the beginning of a name.
const (
	StatusFile          = "status.txt"
	MetadataServersFile = "metadata-servers.txt"
	LivenessProbePrefix = "seen-by-"
)

// CaptureRecordFile is the name of the file in which the capture script lists its requests.
const CaptureRecordFile = "capture.json"
