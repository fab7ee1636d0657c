package evidence

import (
	"cmp"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/cluster"
	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence/serverconfig"
	"restate-lint/snapshots/internal/sorted"
	"restate-lint/snapshots/text"
)

// A Setting is a row of the table config: the effective value of one setting on one node, whether
// it comes from a file, a flag, the environment or the default (since Restate 1.7).
type Setting struct {
	rowRef
	Node cluster.NodeID
	Key  string
	// Value is the value without possible secrets. URLs lose their user, password and query; a
	// value that may be secret as a whole is replaced by "". A tracing endpoint also loses its path,
	// even before Hash is computed.
	Value string
	Hash  uint64 // of the full value, for comparing secrets too
}

// A settingGroup collects the values that the nodes reported for one setting.
type settingGroup struct {
	name     string // sanitized for printing
	settings []Setting
}

// typicalSettingCount is about the number of settings that a node of Restate 1.8 reports.
const typicalSettingCount = 300

// settingGroupFor returns the group for the setting with the unsanitized name rawName, creating it
// if needed. All HTTP headers are treated as secrets.
func (l *LiveState) settingGroupFor(rawName string) *settingGroup {
	if group := l.settingGroups[rawName]; group != nil {
		return group
	}
	name := text.CloneUntrusted(rawName).String()
	if group := l.settingGroups[name]; group != nil {
		return group
	}
	if l.settingGroups == nil {
		l.settingGroups = make(map[string]*settingGroup, typicalSettingCount)
	}
	group := &settingGroup{name: name, settings: make([]Setting, 0, 3)}
	l.settingGroups[name] = group
	return group
}

// shouldRedact reports whether the whole value must be withheld. JSON objects, such as the
// properties of Kafka clusters, always are, because their own keys may name secrets.
func (g *settingGroup) shouldRedact(value string) bool {
	return !slices.Contains([]string{"null", "true", "false"}, value) &&
		(documents.IsSecretName(g.name) || strings.Contains(g.name, "headers.") || strings.Contains(value, `{"`))
}

func hashSettingValue(value string) uint64 {
	hash := fnv.New64a()
	_, _ = hash.Write([]byte(strings.TrimSpace(value))) // writing to a hash never fails
	return hash.Sum64()
}

// HasValue reports whether the setting equals value, ignoring surrounding white space. It compares
// hashes, so it also works for redacted values.
func (s *Setting) HasValue(value string) bool { return s.Hash == hashSettingValue(value) }

// IsDisabled reports whether the setting is false or null.
func (s *Setting) IsDisabled() bool { return s.Value == "false" || s.Value == "null" }

// URLKey returns a key that is equal for URLs of the same place, such as two snapshot destinations.
// It ignores credentials and trailing slashes.
func URLKey(url string) string { return strings.TrimRight(StripURLCredentials(url), "/") }

// URLKey is like the function URLKey, for the value of s. It returns "" if the setting is disabled.
func (s *Setting) URLKey() string {
	if s.IsDisabled() {
		return ""
	}
	if key := URLKey(s.Value); key != "" {
		return key
	}
	return strconv.FormatUint(s.Hash, 16) // the value was withheld as a possible secret
}

// SettingsOf returns each node's value of the setting key, sorted by node. The receiver may be nil.
func (l *LiveState) SettingsOf(key string) []*Setting {
	byKey := func(s *Setting) int { return strings.Compare(s.Key, key) }
	return elementPointers(sorted.EqualRange(cmp.Or(l, emptyLiveState).Settings, byKey))
}

// SettingOf returns the setting with the given key as reported by the given node, or nil if that
// node did not report it. The receiver may be nil.
func (l *LiveState) SettingOf(id cluster.NodeID, key string) *Setting {
	return lists.FindFirst(l.SettingsOf(key), func(s *Setting) bool { return s.Node == id })
}

// NodesWithAllSettings returns the set of the nodes for which the capture has all rows of the settings
// query. Only on such a node does a missing row mean that the setting has its default.
//
// Restate sends the rows in batches of 128, and warns of a lost batch only on standard error. If the capture
// has no Record of that output, a node whose number of rows is a multiple of 128 is therefore left out.
func (c *Capture) NodesWithAllSettings() map[cluster.NodeID]bool {
	nodes := make(map[cluster.NodeID]bool)
	if c.Live != nil && c.IsFullyCaptured(documents.LiveConfig) {
		const batchSize = 128
		rows := make(map[cluster.NodeID]int)
		for i := range c.Live.Settings {
			rows[c.Live.Settings[i].Node]++
		}
		for id, count := range rows {
			if mayBeCut := c.Record == nil && count%batchSize == 0; !mayBeCut && !c.LacksRows(documents.LiveConfig, id) {
				nodes[id] = true
			}
		}
	}
	for i := range c.Observations {
		// Without a capture record, it is unknown which query a saved warning of partial results is about.
		if o := &c.Observations[i]; c.Record == nil && o.document != nil && o.document.Kind == kindWarnings {
			delete(nodes, o.Target.ID)
		}
	}
	return nodes
}

// EnabledSettings is like SettingsOf, but omits values that are false or null.
func (l *LiveState) EnabledSettings(key string) []*Setting {
	return slices.DeleteFunc(l.SettingsOf(key), (*Setting).IsDisabled)
}

// Keys of the settings that describe a node's snapshot repository and metadata store.
const (
	// URL of the snapshot repository
	SettingSnapshotDestination = "worker.snapshots.destination"
	// URL of the S3 server that has the snapshot repository; absent for AWS
	SettingSnapshotEndpoint = "worker.snapshots.aws-endpoint-url"
	// records between snapshots
	SettingSnapshotIntervalRecords = "worker.snapshots.snapshot-interval-num-records"
	// time between snapshots, if also set
	SettingSnapshotIntervalTime = "worker.snapshots.snapshot-interval"
	// how far logs are trimmed; absent from the table config unless it is set
	SettingDurabilityMode = "worker.durability-mode"
	// number of snapshots to keep
	SettingSnapshotsRetained  = "worker.snapshots.num-retained"
	SettingMetadataClientType = "metadata-client.type" // "replicated", "etcd" or "object-store"
	// JSON list of metadata store addresses
	SettingMetadataAddresses = "metadata-client.addresses"
)

// SettingAutoProvision is the key of the setting that lets a server create a new cluster when it
// starts without data. The setting is true by default.
const SettingAutoProvision = "auto-provision"

// SettingDisableScheduler is the key of a maintenance option (since Restate 1.7.6). If it is set on
// a node, no invocations run in the partitions that this node leads.
const SettingDisableScheduler = "worker.disable-scheduler"

// SettingLogServerReadOnly makes a log server reject writes. Its storage state stays read-write, so
// it is still chosen for new nodesets (Restate 1.8.1).
const SettingLogServerReadOnly = "log-server.read-only"

// StringList returns the elements of a setting whose value is a JSON array, or nil for any other
// value.
func (s *Setting) StringList() (texts []string) {
	if list := gjson.Parse(s.Value); list.IsArray() && gjson.Valid(s.Value) {
		for _, element := range list.Array() {
			texts = append(texts, element.String())
		}
	}
	return texts
}

// MinUintSetting returns the smallest value of the integer setting key on any node, or 0 if no node
// reports an integer. The receiver may be nil.
func (l *LiveState) MinUintSetting(key string) uint64 {
	var values []uint64
	for _, setting := range l.SettingsOf(key) {
		if value, err := strconv.ParseUint(setting.Value, 10, 64); err == nil {
			values = append(values, value)
		}
	}
	if len(values) == 0 {
		return 0
	}
	return slices.Min(values)
}

// MaxDurationSetting returns the largest value that any node has for the setting with the given
// key, or 0 if no node sets it. The values must be durations such as "1m 30s"; ok is false if one
// cannot be parsed. The receiver may be nil.
func (l *LiveState) MaxDurationSetting(key string) (longest time.Duration, ok bool) {
	for _, setting := range l.EnabledSettings(key) {
		value, ok := serverconfig.ParseDuration(cmp.Or(setting.Value, "0s"))
		if !ok {
			return 0, false
		}
		longest = max(longest, value)
	}
	return longest, true
}
