package etcd

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"restate-lint/snapshots/base/lists"
	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// Limits on the key prefixes that are tracked, and on the length of a metadata key in bytes.
const (
	maxNamespaces = 1 << 10
	maxKeyLength  = len("pp_epoch_65535") + 8
)

// A namespace holds the metadata keys that have one key prefix, which may be empty.
type namespace struct {
	keys    map[string]*keyState // by metadata key
	history stores.Store         // only the fields that Store.RecordWrite sets
}

// namespaceOf splits an etcd key into a prefix and a metadata key, and returns the namespace of the
// prefix. The namespace is nil if the key does not end in a metadata key, or if there are too many
// prefixes.
func (replay *replayer) namespaceOf(prefixed string) (ns *namespace, key string) {
	for i := max(len(prefixed)-maxKeyLength, 0); i < len(prefixed); i++ {
		prefix, key := prefixed[:i], prefixed[i:]
		if !stores.IsMetadataKey(key) {
			continue
		}
		if replay.namespaces[prefix] == nil && len(replay.namespaces) < maxNamespaces {
			replay.namespaces[prefix] = &namespace{keys: make(map[string]*keyState)}
		}
		replay.lostPrefixes = replay.lostPrefixes || replay.namespaces[prefix] == nil
		return replay.namespaces[prefix], key
	}
	return nil, ""
}

// holdsMetadata reports whether any key exists. With needsVersion, a key counts only together with
// its version key, which distinguishes Restate's keys from others that happen to end alike.
func (ns *namespace) holdsMetadata(needsVersion bool) bool {
	for _, state := range ns.keys {
		lacksVersion := needsVersion && state.versionRevision == 0
		if state.value.Payload != nil && !lacksVersion {
			return true
		}
	}
	return false
}

// selectNamespace returns the namespace to read: the one without a prefix if it has metadata, and
// otherwise the only one that does. It records the others in Store.SkippedPrefixes, and returns an
// error if several prefixes are equally possible, or if there are too many to tell.
func (replay *replayer) selectNamespace() (*namespace, error) {
	prefixes := slices.DeleteFunc(slices.Sorted(maps.Keys(replay.namespaces)), func(prefix string) bool {
		return !replay.namespaces[prefix].holdsMetadata(prefix != "")
	})
	if replay.lostPrefixes {
		return nil, text.Unsupportedf(
			"exceeds the limit of 1,024 key prefixes: export one with `etcdctl get --prefix PREFIX -w json`")
	}
	switch {
	case len(prefixes) == 0 && replay.namespaces[""] == nil:
		return &namespace{}, nil
	case len(prefixes) == 0:
		return replay.namespaces[""], nil
	case prefixes[0] == "":
		replay.store.SkippedPrefixes = prefixes[1:]
	case len(prefixes) == 1:
		replay.prefixNote = fmt.Sprintf(", key prefix %.80q", prefixes[0])
	default:
		quoted := lists.Map(prefixes, func(prefix string) string { return fmt.Sprintf("%.80q", prefix) })
		return nil, fmt.Errorf("has the metadata of several clusters, under the key prefixes %s: "+
			"export one with `etcdctl get --prefix PREFIX -w json`", strings.Join(quoted, ", "))
	}
	return replay.namespaces[prefixes[0]], nil
}
