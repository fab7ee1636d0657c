package etcd

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/text"
)

// rangeStartPattern matches the start of etcdctl's JSON output: "header", or "count" or "kvs" if a
// tool has sorted the keys.
var rangeStartPattern = text.LazyRegexp(`\A\s*\{\s*(?:` +
	`"header"\s*:\s*\{[^{}]*"(?:cluster_id|revision)"[^{}]*\}\s*,\s*"(?:kvs|count|more)"\s*:` +
	`|"(?:count|kvs)"\s*:)`)

var revisionFieldPattern = text.LazyRegexp(`"(?:create_revision|mod_revision)"\s*:`)

// IsRangeResponse reports whether head, the start of a file, looks like the output of `etcdctl get
// -w json`.
func IsRangeResponse(head []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(head), []byte("{")) && bytes.Contains(head, []byte("vision\"")) &&
		rangeStartPattern().Match(head) && revisionFieldPattern().Match(head)
}

// maxRangeResponseBytes limits how much etcdctl output is read.
const maxRangeResponseBytes = 1 << 30

// A jsonKeyValue is one element of "kvs" in etcdctl's output. The numbers are json.Number because
// other etcd clients quote them.
type jsonKeyValue struct {
	Key, Value  []byte
	ModRevision json.Number `json:"mod_revision"`
}

func (k *jsonKeyValue) revision() uint64 {
	n, _ := k.ModRevision.Int64()
	return uint64(max(n, 0))
}

// ReadRangeResponse reads the metadata from the output of `etcdctl get --prefix "" -w json`. name
// and size, in bytes, describe the file in the result. Malformed or omitted keys are reported in
// Store.ReadErrors; an error means that nothing could be read.
func ReadRangeResponse(name string, source io.Reader, size int64) (*stores.Store, error) {
	if size > maxRangeResponseBytes {
		return nil, text.Unsupportedf("the output of etcdctl exceeds the limit of %d GiB", maxRangeResponseBytes>>30)
	}
	store := &stores.Store{Kind: stores.EtcdRange, Name: name, Size: size}
	replay := newReplayer(store)
	var output struct {
		Header struct{ Revision json.Number }
		Count  json.Number
		Kvs    []jsonKeyValue
	}
	decoder := json.NewDecoder(io.LimitReader(source, maxRangeResponseBytes))
	err := decoder.Decode(&output)
	var wrongType *json.UnmarshalTypeError
	var notBase64 base64.CorruptInputError
	switch {
	// the decoder still fills in the other fields
	case errors.As(err, &wrongType), errors.As(err, &notBase64):
		replay.addReadError(0, errors.New("a key that is not in etcdctl's format"))
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errors.New("the output of etcdctl is truncated")
	case err != nil:
		return nil, fmt.Errorf("the output of etcdctl is damaged: %w", err)
	case output.Kvs == nil:
		return nil, errors.New("the output of etcdctl has no keys")
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("more text follows the output of etcdctl: save one output, and nothing else, in each file")
	}
	slices.SortStableFunc(output.Kvs, func(a, b jsonKeyValue) int { return cmp.Compare(a.revision(), b.revision()) })
	read := int64(0)
	for _, pair := range output.Kvs {
		if len(pair.Key) == 0 { // a key that failed to decode is reported above
			continue
		}
		read++
		if pair.revision() == 0 {
			replay.addReadError(0, fmt.Errorf("%.40q has no revision", pair.Key))
			continue
		}
		replay.applyWrite(pair.revision(), pair.Key, append([]byte{}, pair.Value...))
	}
	if err := replay.finalize(); err != nil {
		return nil, err
	}
	if count, _ := output.Count.Int64(); count > read {
		replay.addReadError(0, fmt.Errorf(
			"etcdctl printed %d of %d keys: print them all, with --prefix and without --limit", read, count))
	}
	store.Format = "output of etcdctl, revision " + cmp.Or(output.Header.Revision.String(), "0") + replay.prefixNote
	return store, nil
}
