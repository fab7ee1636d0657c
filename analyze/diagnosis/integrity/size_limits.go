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
	// dynamoDBItemLimit is the largest item that DynamoDB stores. No setting changes it.
	dynamoDBItemLimit = 400 << 10
	// fullPercent is the share of the message size limit from which Restate refuses to write.
	fullPercent = 95
)

// The values of SizeLimit.Setting. EtcdRequestLimitFlag belongs to etcd, the others to Restate.
const (
	EtcdRequestLimitFlag = "--max-request-bytes"
	networkLimitSetting  = "networking.message-size-limit"
	clientLimitSetting   = "metadata-client.message-size-limit"
)

// A LimitKind states what a SizeLimit applies to.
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
	// Bytes is 0 if only a rejected write shows the limit.
	Bytes int64
	// Setting raises the limit. It is empty if the limit is fixed.
	Setting string
	// IsAssumed is true if Bytes is a default that the capture does not confirm.
	IsAssumed bool
}

// HasSize reports whether l has a value in bytes, as opposed to being known from a rejected write.
func (l SizeLimit) HasSize() bool { return l.Bytes > 0 }

// PercentUsedBy returns the share of l that size bytes take, rounded down, or 0 if l has no size.
func (l SizeLimit) PercentUsedBy(size int64) int64 {
	if !l.HasSize() {
		return 0
	}
	return size * 100 / l.Bytes
}

// IsReachedBy reports whether a document of size bytes has no room to grow.
func (l SizeLimit) IsReachedBy(size int64) bool { return l.PercentUsedBy(size) >= fullPercent }

// MessageSizeLimit returns the smallest message size limit of any node. It prefers the values that
// running nodes report to those in configuration files.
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

// nodeSizeLimits returns the limits in one node's values of networkLimitSetting and clientLimitSetting.
// A value that is empty or invalid yields none.
//
// The client's limit defaults to the network's, and Restate clamps it to that, so raising it helps
// only if it is the lower one. Nodes report the client's limit even if it is not set, but omit the
// network's while that has its default (Restate 1.7.12 and 1.8.1).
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
// limit, or a server log shows that a write of it was too large.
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
	limits := append(FixedStoreLimits(capture), messageLimit) // a higher setting cannot lift a fixed limit
	reached := slices.IndexFunc(limits, isReached)
	rejected := capture.RejectedWrite()
	switch {
	case reached >= 0:
		defect.Limit = limits[reached]
	case rejected == nil || rejected.Reason == serverlog.ReasonStoreFull:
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

// FixedStoreLimits returns the limits of the metadata store that no setting changes.
func FixedStoreLimits(capture *evidence.Capture) []SizeLimit {
	switch capture.MetadataStore.Type {
	case evidence.Etcd:
		return []SizeLimit{{Kind: LimitOnEtcdReads, Bytes: EtcdReadLimit}}
	case evidence.DynamoDB:
		return []SizeLimit{{Kind: LimitOnDynamoDBItems, Bytes: dynamoDBItemLimit}}
	}
	return nil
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
