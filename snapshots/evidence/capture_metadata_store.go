package evidence

import (
	"bufio"
	"cmp"
	"io"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// A MetadataStore says where a cluster keeps its metadata. The zero value is Restate's replicated
// store, which runs on the nodes with the metadata-server role.
type MetadataStore struct {
	// IsExternal is true for etcd, an object store or DynamoDB. No node is a member of such a
	// store, although the former members keep the state member after `restatectl metadata migrate`
	// (Restate 1.7.12 and 1.8.1).
	IsExternal bool
	// IsAssumed is true if the only evidence for IsExternal is that no member has the
	// metadata-server role. The members may also have lost the role by mistake, which is an outage.
	IsAssumed bool
	// MayBeExternal is true if the store is assumed to be replicated only because the roles of some
	// nodes could not be read, so that these nodes may be metadata servers.
	MayBeExternal bool
	// Type is the type of an external store, or "" if the capture does not show it.
	Type ExternalStoreType
}

// An ExternalStoreType is a value of metadata-client.type that selects an external store.
type ExternalStoreType string

// The values of ExternalStoreType.
const (
	Etcd        ExternalStoreType = "etcd"
	ObjectStore ExternalStoreType = "object-store"
	DynamoDB    ExternalStoreType = "dynamo-db"
)

var externalStoreNames = map[ExternalStoreType]string{
	Etcd:        "etcd",
	ObjectStore: "an object store",
	DynamoDB:    "DynamoDB",
}

// Name returns the name of the store for use in a sentence, or "" if t is none of the constants.
func (t ExternalStoreType) Name() string { return externalStoreNames[t] }

// setMetadataStore determines which kind of metadata store the cluster uses, and sets
// c.MetadataStore.
//
// The nodes configuration can list a node as a member of the metadata store although it is not: the
// cluster may use an external store, or the metadata servers may not count the node as a member. So
// that Node.IsMetadataMember can answer correctly, setMetadataStore records these two facts in each
// registered node, as UsesExternalStore and IsKnownNonMember.
func (c *Capture) setMetadataStore() {
	c.MetadataStore = c.identifyMetadataStore()
	listed := c.Observations.MetadataMembers()
	for _, nodes := range []*snapshots.NodesConfiguration{c.Nodes, c.EffectiveMetadata().Nodes} {
		for _, node := range nodes.Registered(func(*snapshots.Node) bool { return true }) {
			node.UsesExternalStore = c.MetadataStore.IsExternal
			node.IsKnownNonMember = len(listed) > 0 && !node.HasRole(cluster.RoleMetadataServer) &&
				!slices.Contains(listed, node.ID)
		}
	}
}

// identifyMetadataStore decides from the best evidence: the settings of the running nodes, then the
// responses of the metadata servers and the store, and last the roles.
func (c *Capture) identifyMetadataStore() MetadataStore {
	reported := c.Live.SettingsOf(SettingMetadataClientType)
	if slices.ContainsFunc(reported, func(setting *Setting) bool { return setting.HasValue("replicated") }) {
		return MetadataStore{}
	}
	for _, setting := range reported {
		if t := ExternalStoreType(setting.Value); t.Name() != "" {
			return MetadataStore{IsExternal: true, Type: t}
		}
	}
	if slices.ContainsFunc(c.Observations, showsMetadataRole) {
		return MetadataStore{}
	}

	external := MetadataStore{IsExternal: true, Type: cmp.Or(c.copiedStoreType(), c.ConfiguredStoreType())}
	hasRole := func(node *snapshots.Node) bool { return node.HasRole(cluster.RoleMetadataServer) }
	nodes := c.Nodes
	if used := c.EffectiveMetadata().Nodes; used != nodes && used.Document.Version > nodes.Document.Version {
		nodes = used // the export may predate the migration
	}
	members := nodes.Registered((*snapshots.Node).IsMetadataMember)
	switch {
	case len(members) == 0 && len(nodes.Registered(hasRole)) == 0:
		return external
	case len(members) > 0 && c.storeRespondedWithout(members):
		return external
	case len(members) > 0 && !slices.ContainsFunc(members, hasRole) && c.IsFullyCaptured(documents.NodesConfig):
		external.IsAssumed = c.copiedStoreType() == "" // a configuration file may be unused
		return external
	}
	servers := nodes.Registered(hasRole)
	hasUnreadRoles := func(node *snapshots.Node) bool { return node.HasUnread(snapshots.FieldRoles) }
	return MetadataStore{MayBeExternal: len(servers) > 0 && lists.All(servers, hasUnreadRoles)}
}

// storeRespondedWithout reports whether the metadata store responded although none of the given
// nodes ran a metadata server. A node ran none if it lacks the metadata-server role. It also ran
// none if it refused connections before the last read of the store, and was never seen running.
func (c *Capture) storeRespondedWithout(members []*snapshots.Node) bool {
	if !c.Record.MetadataStoreResponded() || !c.IsFullyCaptured(documents.NodesConfig) {
		return false
	}
	_, respondedAtEnd := c.Record.FinalVersion(string(documents.NodesConfig))
	return lists.All(members, func(node *snapshots.Node) bool {
		if !node.HasRole(cluster.RoleMetadataServer) {
			return true
		}
		seen := c.Observations.ForTarget(node.ID)
		refused := slices.ContainsFunc(seen, func(o Observation) bool { return o.Reason == ConnectionRefused })
		isDeadAtEnd := slices.ContainsFunc(seen, func(o Observation) bool { return o.AtCaptureEnd && o.State == Dead })
		return respondedAtEnd && refused && isDeadAtEnd && !slices.ContainsFunc(seen, showsRunning)
	})
}

// copiedStoreType returns Etcd or ObjectStore if the capture contains a copy of such an external
// metadata store, and otherwise "".
func (c *Capture) copiedStoreType() ExternalStoreType {
	for _, store := range c.Stores {
		if store.IsEtcd() {
			return Etcd
		}
		if store.Kind == stores.ObjectStore {
			return ObjectStore
		}
	}
	return ""
}

// ConfiguredStoreType returns the type of the external store that a server configuration of the
// cluster selects, or "". Unlike Capture.MetadataStore, it needs no nodes configuration. If the name
// of the cluster is not known, every configuration counts.
func (c *Capture) ConfiguredStoreType() ExternalStoreType {
	for _, config := range c.Configs {
		if config.ClusterName != "" && c.ClusterName() != "" && config.ClusterName != c.ClusterName() {
			continue
		}
		if value, _ := config.Get(SettingMetadataClientType).(string); ExternalStoreType(value).Name() != "" {
			return ExternalStoreType(value)
		}
	}
	return ""
}

// MetadataBucketScheme returns the scheme of metadata-client.path, such as s3 or gs. It returns "" if
// the capture does not show that setting, or shows several schemes.
func (c *Capture) MetadataBucketScheme() string {
	const setting = "metadata-client.path"
	urls := lists.Map(c.Live.SettingsOf(setting), func(reported *Setting) string { return reported.Value })
	if len(urls) == 0 && !slices.Contains(c.EnvOverrides, setting) {
		for _, config := range c.Configs {
			urls = append(urls, config.Strings(setting)...)
		}
	}
	schemes := slices.Compact(lists.Map(urls, func(url string) string {
		scheme, _, _ := strings.Cut(strings.ToLower(url), "://")
		return scheme
	}))
	if len(schemes) != 1 {
		return ""
	}
	return schemes[0]
}

// StoredSize returns the size in bytes of document in the metadata store. exact is set if the
// capture has a copy of the store. Otherwise the size is an estimate: seven eighths of the
// document's JSON without white space. Schema registries of about 1 MB had a ratio of 0.85 to 0.90
// (Restate 1.7.12 and 1.8.1).
//
// The estimate includes the padding with which redaction keeps the size of a document, but no other
// text that follows it. Measuring the padding requires reading the file again. If the document and
// the text up to the next one have fewer than atLeast bytes, StoredSize skips the read and returns an
// upper bound.
func (c *Capture) StoredSize(document *documents.Document, atLeast int64) (size int64, exact bool) {
	if size, ok := c.sizeInCopiedStore(document); ok {
		return size, true
	}
	if document.IsMasked() {
		return document.SizeBeforeMasking * 7 / 8, false
	}
	end := document.Source.Size
	for _, other := range c.Documents {
		if other.Source == document.Source && other.Offset > document.Offset {
			end = min(end, other.Offset)
		}
	}
	size = end - document.Offset
	if size >= atLeast {
		if rest, err := document.Source.Open(document.Offset + document.Size); err == nil {
			defer rest.Close()
			following := bufio.NewReader(io.LimitReader(rest, size-document.Size))
			start, _ := following.Peek(256) // the text may be shorter
			if size = document.CompactSize; PaddingLength(start) > 0 {
				size += CompactJSONSize(following)
			}
		}
	}
	return size * 7 / 8, false
}

// PaddingLength returns the number of bytes that the padding of a redacted document takes at the start
// of following, the text after that document, or 0 if there is none.
func PaddingLength(following []byte) int { return len(paddingPattern().Find(following)) }

// paddingPattern matches a JSON string of the letter x. In copies by restate-lint 0.20.0 and earlier,
// it follows the word "text" if the original had a prompt there.
var paddingPattern = text.LazyRegexp(`^(?:\s|text\n)*"x+(?:"|$)`)

// sizeInCopiedStore returns the size in bytes that the document has in a captured copy of the
// metadata store. ok is false if no copy contains this version of the document.
func (c *Capture) sizeInCopiedStore(document *documents.Document) (size int64, ok bool) {
	for _, store := range c.Stores {
		for _, value := range store.Values {
			if value.Key != document.Key() {
				continue
			}
			if c.storeBySource[document.Source] == store || value.Version == uint32(document.Version) {
				return int64(value.PayloadSize()), true
			}
		}
	}
	return 0, false
}

// CompactJSONSize returns the number of bytes in r, without the white space outside of JSON
// strings. It stops counting at a read error.
func CompactJSONSize(r io.Reader) (size int64) {
	buffer := make([]byte, 32<<10)
	inString, escaped := false, false
	for {
		n, err := r.Read(buffer)
		for _, c := range buffer[:n] {
			switch {
			case escaped:
				escaped = false
			case c == '"':
				inString = !inString
			case inString:
				escaped = c == '\\'
			case c == ' ' || c == '\n' || c == '\t' || c == '\r':
				continue
			}
			size++
		}
		if err != nil {
			return size
		}
	}
}
