package repository

import (
	"bytes"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// The number of bytes inspected to recognize a file as a listing. The larger size applies to the
// listing of a whole bucket. Such a listing may begin with the keys of the metadata store, which
// include one for each partition.
const (
	listingSniffSize       = 64 << 10
	bucketListingSniffSize = 8 << 20
)

// ListingHead returns as much of the start of a file as is needed to recognize a listing. read
// returns at least the first n bytes of the file, or all of a shorter file.
func ListingHead[N int | int64](read func(n N) []byte) []byte {
	head := read(listingSniffSize)
	if size := sniffSize(head); size > listingSniffSize {
		head = read(N(size))
	}
	return limitHead(head)
}

// sniffSize returns the number of bytes to inspect of the file that starts with head.
func sniffSize(head []byte) int {
	const manyKeys = 32 // every format fits more entries into listingSniffSize
	if len(head) >= listingSniffSize && bytes.Count(head[:listingSniffSize], []byte("pp_epoch_")) >= manyKeys {
		return bucketListingSniffSize
	}
	return listingSniffSize
}

func limitHead(head []byte) []byte { return head[:min(len(head), sniffSize(head))] }

// maxListingLines limits the lines read from a listing. Real repositories have fewer files.
const maxListingLines = 1 << 23

// ReadListing parses a listing of a snapshot repository, as printed by `aws s3 ls --recursive`,
// `mc ls -r` or find: one path per line, possibly among other columns. It calls its last argument
// to get a Repository, and adds the listed files to that.
//
// The source counts as a listing if at least half of its first lines name repository files, not
// counting lines with keys of the metadata store. This excludes server logs. If the source is not a
// listing, the document is nil, nothing is consumed, and the last argument is not called. The error
// says why a document is incomplete.
func ReadListing(
	scanner *text.Scanner, source *text.Source, repository func() *Repository,
) (document *documents.Document, err error) {
	if !isTextListing(ListingHead(scanner.Lookahead)) {
		return nil, nil
	}
	document = &documents.Document{Kind: documents.SnapshotRepository, Source: source, Complete: true}
	into := repository()
	for lines := 0; ; lines++ {
		line := scanner.ReadLine()
		if len(line) == 0 {
			return document, err
		}
		if lines == maxListingLines {
			document.Complete = false
			return document, errLongListing
		}
		if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
			document.Complete, err = false, errBinaryListing
		}
		if file, size, ok := parseListingLine(line); ok {
			into.addListedFile(file, size)
		}
	}
}

// IsListing reports whether head, the start of a file, belongs to a listing in any supported
// format.
func IsListing(head []byte) bool { return IsJSONListing(head) || isTextListing(head) }

// jsonStartPattern matches the start of a JSON object or array, but not the date in brackets with
// which `mc ls` begins each line.
var jsonStartPattern = text.LazyRegexp(`\A\s*(?:\{|\[\D)`)

func isTextListing(head []byte) bool {
	head = limitHead(head)
	if !mayContainPaths(head) || bytes.IndexByte(head, 0) >= 0 || jsonStartPattern().Match(head) {
		return false
	}
	named, others := 0, 0
	for line := range bytes.Lines(head) {
		if _, _, ok := parseListingLine(line); ok {
			named++
		} else if len(bytes.TrimSpace(line)) > 0 && !ListsMetadataKey(line) {
			others++
		}
	}
	return named > 0 && named >= others
}

// ListsMetadataKey reports whether line, a line of a text listing, ends in a key of the metadata
// store.
func ListsMetadataKey(line []byte) bool {
	line = bytes.TrimSpace(line)
	return documents.KindOf(string(line[bytes.LastIndexAny(line, "/ \t")+1:])) != ""
}

// columnSeparators are the characters that separate columns in unsupported listing formats, such as
// CSV. A word of a listing that contains one of them is not accepted as a path.
const columnSeparators = `,;|"`

// snapshotFilePattern matches the path of a file in a snapshot's folder, with any separator.
var snapshotFilePattern = text.LazyRegexp(`lsn_\d{20}-snap_\w+(?:\\*/|\\+|%2F|:\r?\n)`)

// MentionsSnapshotFiles reports whether head, the start of a file, names files of partition
// snapshots, as a listing in an unsupported format would.
func MentionsSnapshotFiles(head []byte) bool {
	return mayContainPaths(head) && snapshotFilePattern().Match(head)
}

// mayContainPaths is a fast prefilter for text that may contain repository paths.
func mayContainPaths(lines []byte) bool {
	return bytes.Contains(lines, []byte("lsn_")) || bytes.Contains(lines, []byte("latest.json"))
}

// parseListingLine extracts the repository path and the file size in bytes from one line of a
// listing. The size is the fifth column for ls -l, and otherwise the last number before the path,
// as aws and gsutil print it. size is nil if the line has none, or only a rounded one.
func parseListingLine(line []byte) (file documents.RepositoryPath, size *uint64, ok bool) {
	if !mayContainPaths(line) {
		return file, nil, false
	}
	column := 0 // counts columns of ls -l: the mode is the first, the size the fifth
	for field := range strings.FieldsSeq(string(line)) {
		field = trimScheme(strings.TrimPrefix(strings.Trim(field, `"',`), "./"))
		if file, ok := documents.ParseRepositoryPath(field); ok && !strings.ContainsAny(field, columnSeparators) {
			return file, size, true
		}
		isFileMode := len(field) >= len("-rw-r--r--") && field[0] == '-'
		if column > 0 || isFileMode {
			column++
		}
		if n, err := strconv.ParseUint(strings.TrimSuffix(field, "B"), 10, 64); err == nil && column <= 5 {
			size = &n
		} else if strings.HasSuffix(field, "iB") {
			size = nil
		}
	}
	return file, nil, false
}

// trimScheme removes the scheme, such as "s3://", from the path of an object.
func trimScheme(name string) string {
	if _, rest, ok := strings.Cut(name, "://"); ok {
		return rest
	}
	return name
}

// Add decodes a latest.json or metadata.json and adds it to the repository. A file without a
// partition id is recorded as a gap of document.
func (r *Repository) Add(document *documents.RawDocument) {
	origin, ok := decodeOrigin(document)
	if !ok {
		document.AddGap("the partition id is missing")
		return
	}
	snapshot := decodeSnapshot(document.Fields, document.Fields.Get("min_applied_lsn", "LSN of the snapshot").Pos())
	if document.HasAnyField("path", "retained_snapshots") {
		r.addLatest(document, origin, snapshot)
	} else {
		r.addStored(document, origin, snapshot)
	}
}

// addLatest decodes the remaining fields of a latest.json.
func (r *Repository) addLatest(document *documents.RawDocument, origin FileOrigin, snapshot PartitionSnapshot) {
	format := document.Fields.Get("version", "format of latest.json")
	latest := &LatestSnapshot{
		FileOrigin:        origin,
		PartitionSnapshot: snapshot,
		Format:            format.Text().String(),
		FormatPos:         format.Pos(),
	}
	retained := document.Fields.Optional("retained_snapshots", "retained snapshots", nil)
	for entry := range retained.Elements(text.MaxElements) {
		if fields := entry.Object(); fields.Found {
			latest.Retained = append(latest.Retained, decodeSnapshot(fields, entry.Pos()))
		}
	}
	r.Latest = append(r.Latest, latest)
}

// addStored decodes the remaining fields of a metadata.json.
func (r *Repository) addStored(document *documents.RawDocument, origin FileOrigin, snapshot PartitionSnapshot) {
	keys := document.Fields.Optional("key_range", "key range of the snapshot", nil).Object()
	files := document.Fields.Optional("files", "files of the snapshot", nil)
	stored := &StoredSnapshot{
		FileOrigin: origin, PartitionSnapshot: snapshot, RangePos: keys.Pos(), FilesPos: files.Pos(),
	}
	start := keys.Get("start", "first key of the snapshot")
	end := keys.Get("end", "last key of the snapshot")
	stored.Start = text.Uint[uint64](start)
	stored.End = text.Uint[uint64](end)
	_, exactStart := text.ExactUint(start.Result, math.MaxUint64)
	_, exactEnd := text.ExactUint(end.Result, math.MaxUint64)
	stored.HasRange = exactStart && exactEnd
	for entry := range files.Elements(maxSnapshotFiles) {
		if fields := entry.Object(); fields.Found {
			name := strings.TrimPrefix(string(fields.Get("name", "name of a file").Text()), "/")
			size := text.Uint[uint64](fields.Get("size", "size of a file"))
			stored.Files = append(stored.Files, SnapshotFile{name, size})
		}
	}
	if file, ok := documents.ParseRepositoryPath(string(document.Source.Name)); ok && file.Folder != "" {
		stored.Path = file.Folder
	}
	r.Stored = append(r.Stored, stored)
}

func decodeOrigin(document *documents.RawDocument) (origin FileOrigin, ok bool) {
	origin.Document = document.Document
	if file, under := documents.ParseRepositoryPath(string(document.Source.Name)); under {
		origin.PathPartition = file.Partition
		origin.HasPathPartition = true
		origin.root = file.Root
	}
	id, ok := document.Fields.Optional("partition_id", "partition of the snapshot", nil).UintUpTo(math.MaxUint16)
	if !ok {
		return origin, false
	}
	origin.Partition = cluster.PartitionID(id)
	name := document.Fields.Get("cluster_name", "cluster name of the snapshot")
	origin.ClusterName = name.Text()
	origin.ClusterNamePos = name.Pos()
	fingerprint := document.Fields.Get("cluster_fingerprint", "cluster fingerprint of the snapshot")
	log := document.Fields.Optional("log_id", "log of the snapshot", nil)
	origin.FingerprintPos = fingerprint.Pos()
	origin.LogPos = log.Pos()
	if n, ok := text.ExactUint(fingerprint.Result, math.MaxUint64); ok {
		origin.Fingerprint = cluster.Fingerprint(n)
	}
	id, origin.HasLog = log.UintUpTo(math.MaxUint32)
	origin.Log = cluster.LogID(id)
	return origin, true
}

// decodeSnapshot decodes the fields that latest.json, its retained snapshots and metadata.json have
// in common.
func decodeSnapshot(fields *text.Object, pos text.Position) PartitionSnapshot {
	get := func(name string) string { return string(fields.Optional(name, name, nil).Text()) }
	snapshot := PartitionSnapshot{ID: get("snapshot_id"), Path: strings.Trim(get("path"), "/"), Pos: pos}
	snapshot.MinAppliedLSN = text.Uint[cluster.LSN](fields.Get("min_applied_lsn", "LSN of the snapshot"))
	snapshot.CreatedAt, _ = time.Parse(time.RFC3339Nano, get("created_at"))
	return snapshot
}
