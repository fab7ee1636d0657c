package repository

import (
	"bytes"
	"math"
	"path"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/text"
)

// repositoryPath takes the path of a file of a repository apart; ok is false when it is none.
func repositoryPath(name string) (file repositoryFile, ok bool) {
	steps := strings.Split(strings.TrimSuffix(name, "/"), "/")
	n := len(steps)
	isFolder := strings.HasSuffix(name, "/")
	switch {
	case n >= 2 && !isFolder && steps[n-1] == "latest.json":
		file.name, steps = steps[n-1], steps[:n-1]
	case n >= 3 && !isFolder && snapshotFolder(steps[n-2]):
		file.name = steps[n-1]
		file.folder = steps[n-2]
		steps = steps[:n-2]
	case n >= 2 && snapshotFolder(steps[n-1]):
		file.folder, steps = steps[n-1], steps[:n-1]
	default:
		return file, false
	}
	id, err := strconv.ParseUint(steps[len(steps)-1], 10, 16)
	if err != nil {
		return file, false
	}
	file.partition = cluster.PartitionID(id)
	file.root = path.Join(steps[:len(steps)-1]...)
	return file, true
}

// HasPath reports whether a path is that of a file or a folder in a repository.
func HasPath(name string) bool {
	_, ok := repositoryPath(name)
	return ok
}

// DescribesSnapshot reports whether the path of a file is that of a latest.json or metadata.json in a repository.
func DescribesSnapshot(name string) bool {
	return HasPath(name) && (path.Base(name) == "latest.json" || path.Base(name) == "metadata.json")
}

// snapshotFolder reports whether a name is that of a snapshot's folder: lsn_00000000000000000921-snap_134PD57Pr1wIREDZAvU3LpL.
func snapshotFolder(name string) bool {
	lsn, ok := strings.CutPrefix(name, "lsn_")
	if !ok {
		return false
	}
	lsn, id, ok := strings.Cut(lsn, "-")
	_, err := strconv.ParseUint(lsn, 10, 64)
	return ok && err == nil && strings.HasPrefix(id, "snap_")
}

// listingHead is how much of a file tells whether it is a listing.
const listingHead = 64 << 10

// mostLines bounds a listing: a repository has fewer files.
const mostLines = 1 << 23

// ReadListing reads the source as a listing of a repository, such as `aws s3 ls --recursive` and find print it: one path
// on a line, behind or before other columns. It is one if at least half of the lines of its head name files of a repository, which
// those of a server's log do not. Nothing was consumed if not.
func ReadListing(w *text.Scanner, source *text.Source, repository func() *Repository) (d *documents.Document, ok bool) {
	head := w.Ahead(listingHead)
	head = head[:min(len(head), listingHead)]
	if !mayList(head) || bytes.IndexByte(head, 0) >= 0 {
		return nil, false
	}
	named, others := 0, 0
	for line := range bytes.Lines(head) {
		if _, _, ok := listedFile(line); ok {
			named++
		} else if len(bytes.TrimSpace(line)) > 0 {
			others++
		}
	}
	if named == 0 || named < others {
		return nil, false
	}
	d = &documents.Document{Kind: documents.SnapshotRepository, Source: source, Complete: true}
	into := repository()
	for lines := 0; ; lines++ {
		line := w.Line()
		if len(line) == 0 {
			return d, true
		}
		if lines == mostLines {
			d.Complete = false
			return d, true
		}
		d.Complete = d.Complete && utf8.Valid(line) && bytes.IndexByte(line, 0) < 0
		into.addListed(line)
	}
}

// mayList is much quicker than looking for paths.
func mayList(lines []byte) bool {
	return bytes.Contains(lines, []byte("lsn_")) || bytes.Contains(lines, []byte("latest.json"))
}

// listedFile finds the path of a file of a repository in a line of a listing, and its size in bytes: where ls -l has it, or else the last number before the
// path, as aws and gsutil print it. It is nil where there is none.
func listedFile(line []byte) (file repositoryFile, size *uint64, ok bool) {
	if !mayList(line) {
		return file, nil, false
	}
	column := 0 // of ls -l: the mode of the file is the first one, its size the fifth
	for field := range strings.FieldsSeq(string(line)) {
		field = strings.TrimPrefix(strings.Trim(field, `"',`), "./")
		if scheme := strings.Index(field, "://"); scheme >= 0 {
			field = field[scheme+len("://"):]
		}
		if file, ok := repositoryPath(field); ok {
			return file, size, true
		}
		if column > 0 || len(field) >= len("-rw-r--r--") && field[0] == '-' {
			column++
		}
		if n, err := strconv.ParseUint(field, 10, 64); err == nil && column <= 5 {
			size = &n
		}
	}
	return file, nil, false
}

func (r *Repository) addListed(line []byte) {
	file, size, ok := listedFile(line)
	if !ok {
		return
	}
	r.partitions[file.partition] = true
	if file.folder == "" {
		return
	}
	r.Listed = true
	folder := r.folder(file)
	switch file.name {
	case "metadata.json":
		folder.Metadata, folder.listed = true, true
	case "":
	default:
		r.data = true
		folder.Files++
		if folder.Files <= mostFiles {
			if folder.Sizes == nil {
				folder.Sizes = make(map[string]*uint64)
			}
			folder.Sizes[strings.Clone(file.name)] = size
		}
	}
}

// Add takes over a latest.json or a metadata.json.
func (r *Repository) Add(d *documents.RawDocument) {
	origin, ok := decodeOrigin(d)
	if !ok {
		d.Gap("it does not say which partition it belongs to")
		return
	}
	r.partitions[origin.Partition] = true
	about := decodeSnapshot(d.Fields, d.Fields.Get("min_applied_lsn", "LSN of the snapshot").At())
	if d.Has("path", "retained_snapshots") {
		format := d.Fields.Get("version", "format of latest.json")
		latest := &LatestSnapshot{Origin: origin, PartitionSnapshot: about, Format: format.Text().String(), FormatAt: format.At()}
		for entry := range d.Fields.Optional("retained_snapshots", "retained snapshots", nil).Elements(text.MaxElements) {
			if fields := entry.Object(); fields.Found {
				latest.Retained = append(latest.Retained, decodeSnapshot(fields, entry.At()))
			}
		}
		r.Latest = append(r.Latest, latest)
		return
	}
	keys, files := d.Fields.Optional("key_range", "key range of the snapshot", nil).Object(), d.Fields.Optional("files", "files of the snapshot", nil)
	stored := &StoredSnapshot{Origin: origin, PartitionSnapshot: about, RangeAt: keys.At(), FilesAt: files.At()}
	start, end := keys.Get("start", "first key of the snapshot"), keys.Get("end", "last key of the snapshot")
	stored.Start, stored.End = text.Uint[uint64](start), text.Uint[uint64](end)
	_, exactStart := text.Exact(start.Result, math.MaxUint64)
	_, exactEnd := text.Exact(end.Result, math.MaxUint64)
	stored.HasRange = exactStart && exactEnd
	if d.Fields.Get("file_keys", "places of the files").IsNull() { // Restate 1.8.2 can keep them elsewhere
		for entry := range files.Elements(mostFiles) {
			if fields := entry.Object(); fields.Found {
				name := strings.TrimPrefix(string(fields.Get("name", "name of a file").Text()), "/")
				stored.Files = append(stored.Files, SnapshotFile{name, text.Uint[uint64](fields.Get("size", "size of a file"))})
			}
		}
	}
	if file, ok := repositoryPath(string(d.Source.Name)); ok && file.folder != "" {
		stored.Path = file.folder
		r.folder(file).Metadata = true
	}
	r.Stored = append(r.Stored, stored)
}

func decodeOrigin(d *documents.RawDocument) (o Origin, ok bool) {
	o.Document = d.Document
	if file, under := repositoryPath(string(d.Source.Name)); under {
		o.Labelled = file.partition
		o.Under = true
		o.root = file.root
	}
	id, ok := d.Fields.Optional("partition_id", "partition of the snapshot", nil).UpTo(math.MaxUint16)
	if !ok {
		return o, false
	}
	o.Partition = cluster.PartitionID(id)
	name := d.Fields.Get("cluster_name", "cluster name of the snapshot")
	o.ClusterName, o.ClusterAt = name.Text(), name.At()
	fingerprint, log := d.Fields.Get("cluster_fingerprint", "cluster fingerprint of the snapshot"), d.Fields.Optional("log_id", "log of the snapshot", nil)
	o.FingerprintAt, o.LogAt = fingerprint.At(), log.At()
	if n, ok := text.Exact(fingerprint.Result, math.MaxUint64); ok {
		o.Fingerprint = cluster.Fingerprint(n)
	}
	id, o.HasLog = log.UpTo(math.MaxUint32)
	o.Log = cluster.LogID(id)
	return o, true
}

// decodeSnapshot reads what every mention of a snapshot has.
func decodeSnapshot(fields *text.Object, at text.Position) PartitionSnapshot {
	get := func(name string) string { return string(fields.Optional(name, name, nil).Text()) }
	s := PartitionSnapshot{ID: get("snapshot_id"), Path: strings.Trim(get("path"), "/"), At: at}
	s.MinAppliedLSN = text.Uint[cluster.LSN](fields.Get("min_applied_lsn", "LSN of the snapshot"))
	s.CreatedAt, _ = time.Parse(time.RFC3339Nano, get("created_at"))
	return s
}
