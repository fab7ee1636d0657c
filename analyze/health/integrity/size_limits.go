package integrity

import (
	"cmp"
	"slices"
	"time"

	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/evidence/serverlog"
)

const (
	// defaultMessageLimit is the default size limit for a metadata document in Restate 1.6 and
	// later, in bytes.
	defaultMessageLimit = 32 << 20
	// legacyMessageLimit is the fixed limit of earlier releases.
	legacyMessageLimit = 4 << 20
	// dynamoDBItemLimit is the size in bytes of the largest item that DynamoDB stores. No setting
	// changes it.
	dynamoDBItemLimit = 400 << 10
	// defaultEtcdRequestLimit is the default of etcd's --max-request-bytes.
	defaultEtcdRequestLimit = 1536 << 10
	// fullPercent is the percentage of the message size limit at which Restate begins to refuse writes
	// of a document.
	fullPercent = 95
)

// The values of SizeLimit.Setting. EtcdRequestLimitFlag belongs to etcd, the others to Restate.
const (
	EtcdRequestLimitFlag = "--max-request-bytes"
	networkLimitSetting  = "networking.message-size-limit"
	clientLimitSetting   = "metadata-client.message-size-limit"
)

// A LimitKind identifies what a SizeLimit applies to: Restate's messages, reads from etcd, requests
// to etcd, or items in DynamoDB.
type LimitKind int

// The values of LimitKind.
const (
	LimitOnMessages LimitKind = iota
	LimitOnEtcdReads
	LimitOnEtcdRequests
	LimitOnDynamoDBItems
)

// A SizeLimit is a limit on the stored size of a metadata document.
type SizeLimit struct {
	Kind LimitKind
	// Bytes is the limit. It is 0 if the value is unknown, because the only evidence is a rejected
	// write.
	Bytes int64
	// Setting is the name of the option that raises the limit. It is empty if the limit is fixed.
	Setting string
	// IsAssumed is true if Bytes is a default that the capture does not confirm.
	IsAssumed bool
}

// HasSize reports whether the value of the limit is known. It is not if the only evidence of the
// limit is a rejected write.
func (l SizeLimit) HasSize() bool { return l.Bytes > 0 }

// PercentUsedBy returns which percentage of the limit a document of the given size in bytes uses,
// rounded down. It returns 0 if the value of the limit is unknown.
func (l SizeLimit) PercentUsedBy(size int64) int64 {
	if !l.HasSize() {
		return 0
	}
	return size * 100 / l.Bytes
}

// IsReachedBy reports whether a document of the given size in bytes has no room to grow, because it
// uses at least 95% of the limit.
func (l SizeLimit) IsReachedBy(size int64) bool { return l.PercentUsedBy(size) >= fullPercent }

// MessageSizeLimit returns the smallest message size limit of any node. It uses the values that
// running nodes report or, if there are none, those in the captured configuration files. Without
// either, it returns the default and sets IsAssumed. Releases before Restate 1.6 have a fixed
// limit.
func MessageSizeLimit(capture *evidence.Capture) SizeLimit {
	if release := capture.Release(); capture.Nodes != nil && !release.Has(cluster.RecordsRelease) {
		return SizeLimit{Bytes: legacyMessageLimit, IsAssumed: release.MayHave(cluster.RecordsRelease)}
	}
	var reported, configured []SizeLimit
	networkLimits := make(map[cluster.NodeID]string)
	for _, setting := range capture.Live.SettingsOf(networkLimitSetting) {
		networkLimits[setting.Node] = setting.Value
		reported = append(reported, nodeSizeLimits(setting.Value, "")...)
	}
	for _, setting := range capture.Live.SettingsOf(clientLimitSetting) {
		reported = append(reported, nodeSizeLimits(networkLimits[setting.Node], setting.Value)...)
	}
	for _, config := range capture.Configs {
		network, client := config.FormatValue(networkLimitSetting), config.FormatValue(clientLimitSetting)
		configured = append(configured, nodeSizeLimits(network, client)...)
	}
	bySize := func(a, b SizeLimit) int { return cmp.Compare(a.Bytes, b.Bytes) }
	switch {
	case len(reported) > 0:
		return slices.MinFunc(reported, bySize)
	case len(configured) > 0:
		return slices.MinFunc(configured, bySize)
	}
	return SizeLimit{Bytes: defaultMessageLimit, Setting: networkLimitSetting, IsAssumed: true}
}

// nodeSizeLimits parses one node's values of networkLimitSetting and clientLimitSetting, and
// returns a limit for each. It skips a value that is empty or invalid.
//
// The client limit defaults to the network limit, and Restate never lets it exceed the network
// limit. Raising the client limit therefore helps only if it is the lower of the two. Nodes report
// the client limit even if it is not set, but omit the network limit while that has its default
// (Restate 1.7.12 and 1.8.1).
func nodeSizeLimits(network, client string) (limits []SizeLimit) {
	networkBytes := int64(defaultMessageLimit)
	if size, ok := serverconfig.ParseSize(network); ok && int64(size) > 0 {
		networkBytes = int64(size)
		limits = append(limits, SizeLimit{Bytes: networkBytes, Setting: networkLimitSetting})
	}
	if size, ok := serverconfig.ParseSize(client); ok && int64(size) > 0 {
		limit := SizeLimit{Bytes: int64(size), Setting: networkLimitSetting}
		if limit.Bytes < networkBytes {
			limit.Setting = clientLimitSetting
		}
		limits = append(limits, limit)
	}
	return limits
}

// findFullLogMetadata returns the defect StoreRejectsWrite if the log metadata has reached a known
// size limit, or if a server log shows that a write of it was rejected as too large. A write that
// exceeded the message size limit is ignored if it was rejected before the capture began, and the
// capture shows that the document has room again.
func findFullLogMetadata(capture *evidence.Capture) (defect StoreDefect, found bool) {
	defect = StoreDefect{
		Kind: StoreRejectsWrite, Document: documents.BifrostConfig, Key: string(documents.BifrostConfig),
	}
	messageLimit := MessageSizeLimit(capture)
	document := capture.Document(documents.BifrostConfig)
	isReached := func(limit SizeLimit) bool {
		if document == nil || limit.IsAssumed {
			return false
		}
		size, _ := capture.StoredSize(document, limit.Bytes/2)
		return limit.IsReachedBy(size)
	}
	limits := append(FixedStoreLimits(capture), messageLimit) // fixed limits first: no setting can lift them
	reached := slices.IndexFunc(limits, isReached)
	rejected := capture.RejectedWrite()
	switch {
	case reached >= 0:
		defect.Limit = limits[reached]
	case rejected == nil || rejected.Reason != serverlog.ReasonAboveMessageLimit && rejected.Reason != serverlog.ReasonWriteTooLarge:
		return StoreDefect{}, false
	case rejected.Reason == serverlog.ReasonAboveMessageLimit:
		showsRoom := document != nil && document.Complete && !messageLimit.IsAssumed
		if showsRoom && rejected.LastTime.UTC().Before(captureStart(capture)) {
			return StoreDefect{}, false
		}
		defect.Limit.Setting = cmp.Or(messageLimit.Setting, networkLimitSetting)
	case capture.MetadataStore.Type == evidence.DynamoDB:
		defect.Limit.Kind = LimitOnDynamoDBItems
	default:
		defect.Limit = SizeLimit{Kind: LimitOnEtcdRequests, Setting: EtcdRequestLimitFlag}
	}
	if rejected != nil {
		defect.Pos = rejected.Source.Pos(rejected.Offset, "")
	}
	return defect, true
}

// FixedStoreLimits returns the size limits of the captured metadata store that no setting can
// raise. It returns nil unless the store is etcd or DynamoDB.
func FixedStoreLimits(capture *evidence.Capture) []SizeLimit {
	switch capture.MetadataStore.Type {
	case evidence.Etcd:
		return []SizeLimit{{Kind: LimitOnEtcdReads, Bytes: EtcdReadLimit}}
	case evidence.DynamoDB:
		return []SizeLimit{{Kind: LimitOnDynamoDBItems, Bytes: dynamoDBItemLimit}}
	}
	return nil
}

// GrowingDocuments are the documents that grow with the cluster.
var GrowingDocuments = []documents.Kind{
	documents.NodesConfig, documents.BifrostConfig, documents.PartitionTable, documents.SchemaRegistry,
}

// AssumedEtcdRequestLimit returns etcd's default limit on the size of a request, because no capture
// shows the actual one. The result has no size unless the metadata store is etcd, or if a stored
// document proves that the limit was raised. An estimated size has to exceed the default by a tenth.
func AssumedEtcdRequestLimit(capture *evidence.Capture) SizeLimit {
	exceedsDefault := func(kind documents.Kind) bool {
		d := capture.Document(kind)
		if d == nil {
			return false
		}
		size, exact := capture.StoredSize(d, defaultEtcdRequestLimit)
		return exact && size > defaultEtcdRequestLimit || size > defaultEtcdRequestLimit*11/10
	}
	limit := SizeLimit{Kind: LimitOnEtcdRequests, Setting: EtcdRequestLimitFlag}
	if capture.MetadataStore.Type == evidence.Etcd && !slices.ContainsFunc(GrowingDocuments, exceedsDefault) {
		limit.Bytes, limit.IsAssumed = defaultEtcdRequestLimit, true
	}
	return limit
}

// MayRejectNewSegments reports whether the log metadata has reached AssumedEtcdRequestLimit.
func MayRejectNewSegments(capture *evidence.Capture) bool {
	limit := AssumedEtcdRequestLimit(capture)
	if !limit.HasSize() {
		return false
	}
	document := capture.Document(documents.BifrostConfig)
	if document == nil {
		return false
	}
	size, _ := capture.StoredSize(document, limit.Bytes/2)
	return limit.IsReachedBy(size)
}

// captureStart returns when the capture began, or the zero time if it does not show that.
func captureStart(capture *evidence.Capture) time.Time {
	switch {
	case capture.Record != nil:
		return capture.Record.CapturedAt
	case capture.Live != nil:
		return capture.Live.Time
	}
	return time.Time{}
}
