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

	"restate-lint/snapshots/stores"
	"restate-lint/snapshots/text"
)

// rangeHead is how the output of etcdctl starts: with a header, or, if its keys were sorted since, with a count.
var rangeHead = text.LazyRegexp(`\A\s*\{\s*(?:"header"\s*:\s*\{[^{}]*"(?:cluster_id|revision)"[^{}]*\}\s*,\s*"(?:kvs|count|more)"\s*:|"(?:count|kvs)"\s*:)`)

var rangeKey = text.LazyRegexp(`"(?:create_revision|mod_revision)"\s*:`)

// IsRange reports whether a file with this head is what `etcdctl get -w json` prints.
func IsRange(head []byte) bool {
	return bytes.HasPrefix(bytes.TrimSpace(head), []byte("{")) && bytes.Contains(head, []byte("vision\"")) && rangeHead().Match(head) && rangeKey().Match(head)
}

// maxOutput bounds the output of etcdctl, in bytes.
const maxOutput = 1 << 30

// A keyText is one key as etcdctl prints it. Other clients quote the numbers.
type keyText struct {
	Key, Value  []byte
	ModRevision json.Number `json:"mod_revision"`
	Version     json.Number
}

func (k *keyText) revision() uint64 {
	n, _ := k.ModRevision.Int64()
	return uint64(max(n, 0))
}

// ReadRange reads what `etcdctl get --prefix "" -w json` printed. The error says why it cannot be read.
func ReadRange(name string, r io.Reader, size int64) (*stores.Store, error) {
	s := &stores.Store{Kind: stores.EtcdRange, Name: name, Size: size}
	h := newHistory(s)
	var output struct {
		Header struct{ Revision json.Number }
		Count  json.Number
		Kvs    []keyText
	}
	err := json.NewDecoder(io.LimitReader(r, maxOutput)).Decode(&output)
	wrongType, notBase64 := (*json.UnmarshalTypeError)(nil), base64.CorruptInputError(0)
	switch {
	case errors.As(err, &wrongType), errors.As(err, &notBase64): // everything else was read
		h.problem(0, "a key that is not as etcdctl prints it")
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errors.New("the output of etcdctl is damaged: it ends in the middle")
	case err != nil:
		return nil, fmt.Errorf("the output of etcdctl is damaged: %w", err)
	case output.Kvs == nil:
		return nil, errors.New("the output of etcdctl has no keys")
	}
	slices.SortStableFunc(output.Kvs, func(a, b keyText) int { return cmp.Compare(a.revision(), b.revision()) })
	read := int64(0)
	for _, k := range output.Kvs {
		if len(k.Key) == 0 { // which was said
			continue
		}
		read++
		if k.revision() == 0 {
			h.problem(0, fmt.Sprintf("%.40q has no revision", k.Key))
			continue
		}
		count, _ := k.Version.Int64()
		h.add(k.revision(), k.Key, append([]byte{}, k.Value...), count)
	}
	h.settle()
	if count, _ := output.Count.Int64(); count > read {
		h.problem(0, fmt.Sprintf("etcdctl printed %d of %d keys: print them all, with --prefix and without --limit", read, count))
	}
	s.Format = "output of etcdctl, revision " + cmp.Or(output.Header.Revision.String(), "0")
	return s, nil
}
