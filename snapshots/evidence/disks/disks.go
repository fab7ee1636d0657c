package disks

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// A Listing records which of Restate's files and directories appear in a listing of data
// directories, as printed by find, ls -a, ls -la or ls -R.
type Listing struct {
	Source *text.Source

	entryOffsets map[string]int64
}

// dataDirEntries lists the names that are characteristic of a Restate data directory.
var dataDirEntries = []string{"log-store", "replicated-metadata-server", "local-metadata-store", "local-loglet",
	"db-snapshots", documents.MarkerFile}

// The starts of the lines of ls -l: the total, and a file with its mode.
var (
	totalPattern    = text.LazyRegexp(`^total [0-9]+\S*$`)
	fileModePattern = text.LazyRegexp(`^[-dlbcps][-rwxsStT]{9}[.+@]? `)
)

// parseListingLine returns the path in one line of a listing, or "" for the total of ls -l.
// isHeading is set for a directory heading of ls -R. ok is false if the line does not belong to a
// listing.
func parseListingLine(line string) (entry string, isHeading, ok bool) {
	line = strings.TrimRight(line, "\r\n")
	switch {
	case fileModePattern().MatchString(line):
		line = strings.TrimSuffix(line, "/")
		return line[strings.LastIndexAny(line, " /")+1:], false, true
	case strings.ContainsAny(line, " \t\r"):
		return "", false, totalPattern().MatchString(line)
	}
	entry, isHeading = strings.CutSuffix(line, ":")
	return entry, isHeading, true
}

// ReadListing parses content as a listing of data directories. It returns nil for any other text.
func ReadListing(source *text.Source, content []byte) *Listing {
	if !slices.ContainsFunc(dataDirEntries, func(entry string) bool { return bytes.Contains(content, []byte(entry)) }) {
		return nil // spares most files the parsing
	}
	listing := &Listing{Source: source, entryOffsets: make(map[string]int64)}
	folder := ""
	offset := int64(0)
	for line := range bytes.Lines(content) {
		start := offset
		offset += int64(len(line))
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		entry, isHeading, ok := parseListingLine(string(line))
		if !ok {
			return nil
		}
		if isHeading {
			folder = entry
		} else if !strings.Contains(entry, "/") {
			entry = path.Join(folder, entry)
		}
		elements := strings.Split(entry, "/")
		i := slices.IndexFunc(elements, func(name string) bool { return slices.Contains(dataDirEntries, name) })
		if i >= 0 && !listing.Has(elements[i]) {
			listing.entryOffsets[elements[i]] = start
		}
	}
	if len(listing.entryOffsets) == 0 {
		return nil
	}
	return listing
}

// Has reports whether any listed data directory contains entry, such as "log-store". Only names
// that are characteristic of Restate are tracked.
func (l *Listing) Has(entry string) bool {
	_, ok := l.entryOffsets[entry]
	return ok
}

// Pos returns the position of the first line that names entry.
func (l *Listing) Pos(entry string) text.Position { return l.Source.Pos(l.entryOffsets[entry], "") }

// A Marker is the cluster marker in a node's data directory (since Restate 1.0). It records the
// cluster and the releases that the data belongs to. A server refuses to start if it is
// incompatible with the marker.
type Marker struct {
	Document    *documents.Document
	ClusterName text.Untrusted
	// Fingerprint is 0 if the marker has none, as before Restate 1.7, or if the value looks
	// rounded.
	Fingerprint cluster.Fingerprint
	// MaxRelease is the newest release that has ever used the data, CurrentRelease the last one
	// that did, and MinCompatibleRelease the oldest that still may. Each is the zero Release if
	// omitted; Restate 1.0 omits MinCompatibleRelease.
	MaxRelease, CurrentRelease, MinCompatibleRelease cluster.Release
	// MultiDB is set if each partition has its own database, a layout that releases before 1.7 do
	// not recognize.
	MultiDB bool

	// The positions of the marker's fields, or of the document for an omitted field.
	ClusterNamePos, FingerprintPos, MultiDBPos text.Position
}

// DecodeMarker decodes a cluster marker document. Invalid fields are recorded as anomalies of
// document.
func DecodeMarker(document *documents.RawDocument) *Marker {
	pos := document.Fields.Pos()
	marker := &Marker{Document: document.Document, ClusterNamePos: pos, FingerprintPos: pos, MultiDBPos: pos}
	marker.ClusterName = document.Fields.Optional("cluster_name", "cluster name", &marker.ClusterNamePos).Text()
	fingerprint := document.Fields.Optional("cluster_fingerprint", "cluster fingerprint", &marker.FingerprintPos)
	if n := text.Uint[uint64](fingerprint); !text.LooksRounded(n) {
		marker.Fingerprint = cluster.Fingerprint(n)
	}
	release := func(name string) cluster.Release {
		return documents.DecodeRelease(document.Fields.Optional(name, "release "+name, nil))
	}
	marker.MaxRelease = release("max_version")
	marker.CurrentRelease = release("current_version")
	marker.MinCompatibleRelease = release("min_forward_compatible_version")
	marker.MultiDB = document.Fields.Optional("use_multi_db_layout", "data layout", &marker.MultiDBPos).CheckedBool()
	return marker
}
