package repository

import (
	"maps"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/text"
)

// A Destination is the place to which the workers write their snapshots.
type Destination struct {
	// URL is worker.snapshots.destination without a trailing slash, such as "s3://bucket/prefix".
	// It is "" if the setting is unknown, or if the workers differ in it.
	URL string
	// IsListedByKey is true if the listings were taken from the bucket itself, so that their paths
	// must contain the prefix of URL. A copy on a disk can have any path.
	IsListedByKey bool
}

// fileNamePattern matches the characters that the capture script replaces with "_" when it derives
// a folder name from the URL of a snapshot repository.
var fileNamePattern = text.LazyRegexp(`[^A-Za-z0-9.-]`)

// among returns those of the given path prefixes that refer to the destination d. If none matches
// exactly, isExact is false, and among ignores the name of the bucket: it returns the prefixes that
// end in d's path within the bucket. That finds a copy of the bucket under another name.
func (d Destination) among(roots []string) (matches []string, isExact bool) {
	_, location, isURL := strings.Cut(d.URL, "://")
	if !isURL {
		return nil, false
	}
	_, prefix, _ := strings.Cut(location, "/")
	flatten := func(path string) string { return fileNamePattern().ReplaceAllString("/"+path, "_") }
	flat := flatten(location)
	matches = lists.Filter(roots, func(root string) bool {
		return root == prefix || strings.HasSuffix(flatten(root), flat)
	})
	if len(matches) > 0 {
		return matches, true
	}
	return lists.Filter(roots, func(root string) bool { return strings.HasSuffix(root, "/"+prefix) }), false
}

// selectPrefix discards the listed and captured files that lie outside the cluster's repository, as
// Finalize describes. It returns false if it cannot tell which path prefix is the right one.
// Listings and captured files spell the same prefix differently, so it selects a prefix for each
// separately.
func (r *Repository) selectPrefix(clusterName text.Untrusted, destination Destination) bool {
	listed, isExact := destination.among(slices.Collect(maps.Keys(r.roots)))
	if destination.IsListedByKey && len(r.roots) > 0 && !isExact {
		return false
	}
	if len(listed) == 1 {
		r.roots = map[string]*listedRoot{listed[0]: r.roots[listed[0]]}
	}
	origins := r.Origins()
	captured, _ := destination.among(rootsOf(origins))
	if len(captured) == 0 {
		captured = rootsOf(lists.Filter(origins, func(o *FileOrigin) bool { return o.ClusterName == clusterName }))
	}
	if len(captured) == 0 { // the files of another cluster are kept, to be reported as such
		captured = rootsOf(origins)
	}
	if len(captured) != 1 {
		return len(captured) == 0 && len(r.roots) <= 1
	}
	for _, origin := range origins {
		r.elsewhere[origin.Document.Source] = origin.HasPathPartition && origin.root != captured[0]
	}
	r.Latest = slices.DeleteFunc(r.Latest, func(l *LatestSnapshot) bool { return r.IsElsewhere(l.Document.Source) })
	r.Stored = slices.DeleteFunc(r.Stored, func(s *StoredSnapshot) bool { return r.IsElsewhere(s.Document.Source) })
	return true
}

// IsElsewhere reports whether Finalize discarded the given file, because it lies under a different
// path prefix than the cluster's repository. The receiver may be nil.
func (r *Repository) IsElsewhere(source *text.Source) bool { return r != nil && r.elsewhere[source] }

// Origins returns the origin of each captured file.
func (r *Repository) Origins() []*FileOrigin {
	return append(lists.Map(r.Latest, func(l *LatestSnapshot) *FileOrigin { return &l.FileOrigin }),
		lists.Map(r.Stored, func(s *StoredSnapshot) *FileOrigin { return &s.FileOrigin })...)
}

// rootsOf returns the distinct path prefixes of the given files, in sorted order. It skips files
// whose paths do not follow the layout of a repository.
func rootsOf(origins []*FileOrigin) []string {
	origins = lists.Filter(origins, func(o *FileOrigin) bool { return o.HasPathPartition })
	return lists.SortedUnion(lists.Map(origins, func(o *FileOrigin) string { return o.root }))
}
