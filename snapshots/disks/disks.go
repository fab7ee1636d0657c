// Package disks reads what a capture tells of data directories without holding them: lists of their files, and their cluster markers.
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

// A Listing says what is in the data directories of some nodes, as find, ls -a, ls -la or ls -R print it.
type Listing struct {
	Source *text.Source

	at map[string]int64
}

// dataEntries are what a server keeps in its data directory, and nobody else has.
var dataEntries = []string{"log-store", "replicated-metadata-server", "local-metadata-store", "local-loglet", "db-snapshots", documents.MarkerFile}

// listingLine is a line of a listing: the sum of ls -l, a file with its mode, a folder, or a path.
var listingLine = text.LazyRegexp(`^(?:total [0-9]+\S*|[-dlbcps][-rwxsStT]{9}[.+@]? .*?([^ /]+)/?|([^ \t\r\n]+):|([^ \t\r\n]+))\r?\n?$`)

// ReadListing reads a listing of data directories; nil for any other text.
func ReadListing(source *text.Source, content []byte) *Listing {
	if !slices.ContainsFunc(dataEntries, func(entry string) bool { return bytes.Contains(content, []byte(entry)) }) {
		return nil // as for most files, and much quicker than the pattern
	}
	l := &Listing{Source: source, at: make(map[string]int64)}
	folder, offset := "", int64(0)
	for line := range bytes.Lines(content) {
		start := offset
		offset += int64(len(line))
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		match := listingLine().FindSubmatch(line)
		if match == nil {
			return nil
		}
		entry := string(match[1]) + string(match[3])
		if len(match[2]) > 0 {
			folder = string(match[2])
			entry = folder
		} else if !strings.Contains(entry, "/") {
			entry = path.Join(folder, entry)
		}
		steps := strings.Split(entry, "/")
		if i := slices.IndexFunc(steps, func(step string) bool { return slices.Contains(dataEntries, step) }); i >= 0 && !l.Has(steps[i]) {
			l.at[steps[i]] = start
		}
	}
	if len(l.at) == 0 {
		return nil
	}
	return l
}

// Has reports whether some data directory has an entry of this name, which must be one of those that servers keep there.
func (l *Listing) Has(entry string) bool { _, ok := l.at[entry]; return ok }

// At is the first line that names the entry.
func (l *Listing) At(entry string) text.Position { return l.Source.At(l.at[entry], "") }

// A Marker is what a server leaves in its data directory (Restate 1.0): which cluster and which release the data is of.
// A server refuses to start over a marker that it does not agree with.
type Marker struct {
	Document    *documents.Document
	ClusterName text.Untrusted
	// Fingerprint is 0 when the marker has none (Restate before 1.7), or one that looks as if a tool had rounded it.
	Fingerprint cluster.Fingerprint
	// Max is the newest release that ever ran over the data, Current the last one, and MinForward the oldest that may
	// still be started over it; the zero Release where the marker does not say (MinForward: Restate 1.0).
	Max, Current, MinForward cluster.Release
	// MultiDB says that the data is kept in one database for each partition, which releases before 1.7 do not look for.
	MultiDB bool

	// These are the fields, or the document where they are left out.
	ClusterNameAt, FingerprintAt, MultiDBAt text.Position
}

// DecodeMarker makes the marker of a document.
func DecodeMarker(d *documents.RawDocument) *Marker {
	at := d.Fields.At()
	m := &Marker{Document: d.Document, ClusterNameAt: at, FingerprintAt: at, MultiDBAt: at}
	m.ClusterName = d.Fields.Optional("cluster_name", "cluster name", &m.ClusterNameAt).Text()
	if n := text.Uint[uint64](d.Fields.Optional("cluster_fingerprint", "cluster fingerprint", &m.FingerprintAt)); !text.LooksRounded(n) {
		m.Fingerprint = cluster.Fingerprint(n)
	}
	release := func(name string) cluster.Release {
		return documents.Release(d.Fields.Optional(name, "release "+name, nil))
	}
	m.Max = release("max_version")
	m.Current = release("current_version")
	m.MinForward = release("min_forward_compatible_version")
	m.MultiDB = d.Fields.Optional("use_multi_db_layout", "layout of the data", &m.MultiDBAt).Flag()
	return m
}
