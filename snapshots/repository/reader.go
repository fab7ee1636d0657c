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
func ReadListing(w *text.Window, source *text.Source, repository func() *Repository) (d *documents.Document, ok bool) {
	head := w.Ahead(listingHead)
	head = head[:min(len(head), listingHead)]
	if bytes.IndexByte(head, 0) >= 0 {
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

// listedFile finds the path of a file of a repository in a line of a listing, and its size in bytes: where ls -l has it, or else the last number before the
// path, as aws and gsutil print it. It is nil where there is none.
func listedFile(line []byte) (file repositoryFile, size *uint64, ok bool) {
	if !bytes.Contains(line, []byte("lsn_")) && !bytes.Contains(line, []byte("latest.json")) {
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
func (r *Repository) Add(d *documents.Draft) {
	origin, ok := decodeOrigin(d)
	if !ok {
		d.Gap("it does not say which partition it belongs to")
		return
	}
	r.partitions[origin.Partition] = true
	about := decodeSnapshot(d.Fields, d.Fields.Get("min_applied_lsn", "LSN of the snapshot").At())
	if d.Has("path", "retained_snapshots") {
		latest := &LatestSnapshot{Origin: origin, PartitionSnapshot: about}
		format := d.Fields.Get("version", "format of latest.json")
		version, _ := format.Text()
		latest.Format = version.String()
		latest.FormatAt = format.At()
		if v := d.Fields.Get("retained_snapshots", "retained snapshots"); !v.IsNull() {
			for _, entry := range v.Elements(text.MaxElements) {
				if fields, ok := entry.Object(); ok {
					latest.Retained = append(latest.Retained, decodeSnapshot(fields, entry.At()))
				}
			}
		}
		r.Latest = append(r.Latest, latest)
		return
	}
	stored := &StoredSnapshot{Origin: origin, PartitionSnapshot: about}
	v := d.Fields.Get("key_range", "key range of the snapshot")
	stored.RangeAt = v.At()
	if !v.IsNull() {
		fields, _ := v.Object()
		start, end := fields.Get("start", "first key of the snapshot"), fields.Get("end", "last key of the snapshot")
		_, roundedStart, okStart := text.ParseUint(start.Result)
		_, roundedEnd, okEnd := text.ParseUint(end.Result)
		stored.Start, _ = start.Uint(math.MaxUint64)
		stored.End, _ = end.Uint(math.MaxUint64)
		stored.HasRange = okStart && okEnd && !roundedStart && !roundedEnd
	}
	files := d.Fields.Get("files", "files of the snapshot")
	// Restate 1.8.2 can keep files elsewhere. Then file_keys says where.
	stored.FilesAt = files.At()
	if !files.IsNull() && d.Fields.Get("file_keys", "places of the files").IsNull() {
		for _, entry := range files.Elements(mostFiles) {
			if fields, ok := entry.Object(); ok {
				name, _ := fields.Get("name", "name of a file").Text()
				size, _ := fields.Get("size", "size of a file").Uint(math.MaxUint64)
				stored.Files = append(stored.Files, SnapshotFile{strings.TrimPrefix(string(name), "/"), size})
			}
		}
	}
	if file, ok := repositoryPath(string(d.Source.Name)); ok && file.folder != "" {
		stored.Path = file.folder
		r.folder(file).Metadata = true
	}
	r.Stored = append(r.Stored, stored)
}

func decodeOrigin(d *documents.Draft) (o Origin, ok bool) {
	o.Document = d.Document
	if file, under := repositoryPath(string(d.Source.Name)); under {
		o.Labelled = file.partition
		o.Under = true
		o.root = file.root
	}
	partition := d.Fields.Get("partition_id", "partition of the snapshot")
	if partition.IsNull() {
		return o, false
	}
	id, ok := partition.Uint(math.MaxUint16)
	o.Partition = cluster.PartitionID(id)
	name := d.Fields.Get("cluster_name", "cluster name of the snapshot")
	o.ClusterName, _ = name.Text()
	fingerprint, log := d.Fields.Get("cluster_fingerprint", "cluster fingerprint of the snapshot"), d.Fields.Get("log_id", "log of the snapshot")
	o.ClusterAt = name.At()
	o.FingerprintAt = fingerprint.At()
	o.LogAt = log.At()
	if n, rounded, ok := text.ParseUint(fingerprint.Result); ok && !rounded && !text.LooksRounded(n) {
		o.Fingerprint = cluster.Fingerprint(n)
	}
	if !log.IsNull() {
		id, has := log.Uint(math.MaxUint32)
		o.Log, o.HasLog = cluster.LogID(id), has
	}
	return o, ok
}

// decodeSnapshot reads what every mention of a snapshot has.
func decodeSnapshot(fields text.Object, at text.Position) PartitionSnapshot {
	get := func(name string) string {
		v := fields.Get(name, name)
		if v.IsNull() {
			return ""
		}
		s, _ := v.Text()
		return string(s)
	}
	s := PartitionSnapshot{ID: get("snapshot_id"), Path: strings.Trim(get("path"), "/"), At: at}
	lsn, _ := fields.Get("min_applied_lsn", "LSN of the snapshot").Uint(math.MaxUint64)
	s.MinAppliedLSN = cluster.LSN(lsn)
	s.CreatedAt, _ = time.Parse(time.RFC3339Nano, get("created_at"))
	return s
}
