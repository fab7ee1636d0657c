package statediff

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"restate-lint/analyze"
	"restate-lint/snapshots"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/dated"
	"restate-lint/snapshots/documents"
)

// An Identity identifies a cluster by its name and its fingerprint. Either field is empty if it is
// unknown.
type Identity struct {
	Name string
	// Fingerprint is the printed cluster fingerprint. In a golden file, it may be redacted.
	Fingerprint string
}

// NewIdentity returns the identity of a cluster. fingerprint is 0 if it is unknown.
func NewIdentity(name string, fingerprint cluster.Fingerprint) Identity {
	if fingerprint == 0 {
		return Identity{Name: name}
	}
	return Identity{name, fmt.Sprint(fingerprint)}
}

// Contradicts reports whether id and other are known to identify different clusters. It compares
// the fingerprints if both are known, and otherwise the names if both are known. A cluster never
// changes its fingerprint, but a server that starts on an empty volume creates a new cluster.
func (id Identity) Contradicts(other Identity) bool {
	if id.Fingerprint != "" && other.Fingerprint != "" {
		return !isSameFingerprint(id.Fingerprint, other.Fingerprint)
	}
	return id.Name != "" && other.Name != "" && id.Name != other.Name
}

// A Stamp summarizes a capture for Relate: which cluster it comes from, the versions of its
// documents, and when they were read.
type Stamp struct {
	Identity
	Versions Versions
	// HasNoServices is true if the capture proves that no service is registered.
	HasNoServices bool
	Provenance
}

// A Provenance says when and from where the metadata of a capture was read.
type Provenance struct {
	// Capture is the name of the capture, which may contain its date.
	Capture string
	// Began and Finished are the times that a full capture recorded. Each is zero if it is unknown.
	Began, Finished time.Time
	// AreNodesCached and AreLogsCached are true if the document is a node's in-memory copy.
	AreNodesCached, AreLogsCached bool
}

// StampOf returns the stamp of the capture with the given name and content.
func StampOf(name string, s *snapshots.Snapshot) Stamp {
	return Stamp{
		Identity:      NewIdentity(string(s.ClusterName()), s.Fingerprint()),
		Versions:      versionsOf(s),
		HasNoServices: s.HasNoSchema(),
		Provenance: Provenance{
			Capture:        name,
			Began:          s.Origin.CapturedAt,
			Finished:       s.Origin.FinishedAt,
			AreNodesCached: s.IsFromCache(documents.NodesConfig),
			AreLogsCached:  s.IsFromCache(documents.BifrostConfig),
		},
	}
}

// Stamp returns the stamp of the state. Its Provenance is zero for a state from a golden file.
func (state *State) Stamp() Stamp {
	facts := state.Facts[analyze.WholeCluster]
	identity := Identity{facts["name"].Text, facts["fingerprint"].Text}
	return Stamp{identity, state.Versions, state.hasNoServices(), state.provenance}
}

// A Continuity describes whether a capture can be a later state of the same cluster as the capture
// before it. The zero value means that it can, and we then say that it continues that capture. At
// most one field is set.
type Continuity struct {
	// IdentityWarning is a sentence that warns that the two captures belong to different clusters.
	IdentityWarning string `json:"identity_warning,omitempty"`
	// OlderDocuments lists the documents of the same cluster whose versions fell.
	OlderDocuments []OlderDocument `json:"older_documents,omitempty"`
}

// An OlderDocument is a document whose version is lower in the later capture. Restate only raises
// versions.
type OlderDocument struct {
	Kind   documents.Kind  `json:"kind"`
	Before cluster.Version `json:"before"`
	After  cluster.Version `json:"after"`
	Cause  OlderCause      `json:"cause"`
}

// String returns a clause such as "bifrost_config went back from version 9 to 7".
func (d OlderDocument) String() string {
	return fmt.Sprintf("%s went back from version %d to %d", d.Kind, d.Before, d.After)
}

// An OlderCause explains an OlderDocument.
type OlderCause string

// The values of OlderCause.
const (
	// OlderInStore means that the version is lower in Restate's metadata store itself. Either that
	// store was restored, or the export is outdated.
	OlderInStore OlderCause = "store"
	// OlderInCache means that the document was read from a node's cache, which may lag behind the
	// metadata store.
	OlderInCache OlderCause = "cache"
	// OlderByOverlap means that the captures overlap in time, so it is unknown which read the document
	// first.
	OlderByOverlap OlderCause = "overlap"
)

// Relate decides whether the second capture continues the first, or else comes from another cluster
// or contains older documents. A name, fingerprint or version that is unknown in either capture is
// not compared.
func Relate(before, after Stamp) Continuity {
	return storedState{before, before.Provenance, before.Provenance}.relate(after)
}

// A storedState holds the identity of a cluster, and the latest known versions of the documents in
// its metadata store. nodesRead and logsRead describe the captures from which these two versions
// were read.
type storedState struct {
	Stamp
	nodesRead, logsRead Provenance
}

func (before storedState) relate(after Stamp) (c Continuity) {
	if before.Contradicts(after.Identity) {
		return Continuity{IdentityWarning: identityWarning(before.Stamp, after)}
	}
	compare := func(kind documents.Kind, was, is cluster.Version, read Provenance, isCached bool) {
		if is == 0 || is >= was {
			return
		}
		cause := OlderInStore
		if isCached {
			cause = OlderInCache
		} else if read.overlaps(after.Provenance) {
			cause = OlderByOverlap
		}
		c.OlderDocuments = append(c.OlderDocuments, OlderDocument{kind, was, is, cause})
	}
	compare(documents.NodesConfig, before.Versions.Nodes, after.Versions.Nodes, before.nodesRead, after.AreNodesCached)
	compare(documents.BifrostConfig, before.Versions.Logs, after.Versions.Logs, before.logsRead, after.AreLogsCached)
	return c
}

// identityWarning returns the warning for the stamps of two different clusters.
func identityWarning(before, after Stamp) string {
	switch {
	case before.Fingerprint == "" || after.Fingerprint == "":
		return "This is a different cluster: the cluster name differs."
	case after.HasNoServices && !before.HasNoServices:
		return "This is a new, empty cluster. Do not delete the old volume: it holds the data of the old cluster."
	}
	return "This is a different cluster: the cluster fingerprint differs."
}

// maxReadDelay is the assumed uncertainty of a capture's time. The capture may have read a document
// up to this long after the latest time that is known for it (see Provenance.span).
const maxReadDelay = 3 * time.Second

// overlaps reports whether two captures may have been taken at the same time, allowing for
// maxReadDelay. It returns false unless at least one of them is a full capture that recorded its
// start.
func (p Provenance) overlaps(other Provenance) bool {
	if p.Began.IsZero() && other.Began.IsZero() {
		return false
	}
	from, to := p.span()
	otherFrom, otherTo := other.span()
	return !from.After(otherTo.Add(maxReadDelay)) && !otherFrom.After(to.Add(maxReadDelay))
}

// precedes reports whether p is known to have been taken before other. A name without a time zone
// does not prove that.
func (p Provenance) precedes(other Provenance) bool {
	isExact := func(p Provenance) bool {
		name, _ := dated.Parse(p.Capture)
		return !p.Began.IsZero() || name.HasZone
	}
	_, to := p.span()
	otherFrom, _ := other.span()
	return isExact(p) && isExact(other) && !to.After(otherFrom)
}

// span returns when the capture was taken, or two zero times if that is unknown.
func (p Provenance) span() (from, to time.Time) {
	if !p.Began.IsZero() {
		return p.Began, cmp.Or(p.Finished, p.Began)
	}
	name, _ := dated.Parse(p.Capture)
	return name.Time, name.Time.Add(name.Precision)
}

// IsOtherCluster reports whether the two captures belong to different clusters.
func (c Continuity) IsOtherCluster() bool { return c.IdentityWarning != "" }

// IsOlder reports whether the later capture has older metadata, for whatever cause.
func (c Continuity) IsOlder() bool { return len(c.OlderDocuments) > 0 }

// Has reports whether OlderDocuments includes a document with the given cause.
func (c Continuity) Has(cause OlderCause) bool {
	return slices.ContainsFunc(c.OlderDocuments, func(older OlderDocument) bool { return older.Cause == cause })
}

// Warnings returns the sentences that say why the later capture does not continue the earlier one.
func (c Continuity) Warnings() (warnings []string) {
	for _, older := range c.OlderDocuments {
		warnings = append(warnings, older.String()+".")
	}
	switch {
	case c.IsOtherCluster():
		return []string{c.IdentityWarning}
	case c.Has(OlderInStore):
		return append(warnings, "Older metadata resolves nothing.")
	case c.Has(OlderInCache):
		return append(warnings, "This is the outdated cache of a node, and resolves nothing.")
	case c.Has(OlderByOverlap):
		return append(warnings, "The captures overlap in time, so this one resolves nothing.")
	}
	return nil
}

// A Lineage relates each capture of a series to those before it. The zero value is an empty series.
type Lineage struct {
	// current holds the identity and the latest stored versions of the cluster from which the last
	// capture came. former holds the same for the previous cluster in the series, or is nil.
	current storedState
	former  *storedState
}

// Add appends a capture to the series, and reports whether it continues the earlier captures. It
// compares each document's version with the last version that was read from the metadata store, and
// not from a node's cache.
//
// After a restore or a change of cluster, later captures are compared with this new capture. If the
// series switches to another cluster and then returns, the returning capture is compared with the
// last capture of its own cluster.
func (l *Lineage) Add(next Stamp) Continuity {
	if l.former != nil && l.current.Contradicts(next.Identity) && !l.former.Contradicts(next.Identity) {
		l.current, l.former = *l.former, new(l.current)
	}
	continuity := l.current.relate(next)
	if continuity.Has(OlderByOverlap) {
		return continuity
	}
	if continuity.IsOtherCluster() {
		l.current, l.former = storedState{}, new(l.current)
	}
	known := l.current
	l.current = storedState{next, next.Provenance, next.Provenance}
	l.current.Identity = Identity{cmp.Or(next.Name, known.Name), cmp.Or(next.Fingerprint, known.Fingerprint)}
	if next.AreNodesCached || next.Versions.Nodes == 0 {
		l.current.Versions.Nodes, l.current.nodesRead = known.Versions.Nodes, known.nodesRead
	}
	if next.AreLogsCached || next.Versions.Logs == 0 {
		l.current.Versions.Logs, l.current.logsRead = known.Versions.Logs, known.logsRead
	}
	return continuity
}
