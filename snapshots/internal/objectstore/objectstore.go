package objectstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"restate-lint/snapshots/evidence/stores"
	"restate-lint/snapshots/internal/wire"
	"restate-lint/snapshots/text"
)

// SniffSize is the number of leading bytes of a file that DetectEncoding needs.
const SniffSize = 128

// maxObjectBytes limits the size of one object.
const maxObjectBytes = 256 << 20

// An Encoding is the way in which a file stores a metadata value.
type Encoding uint8

// The encodings. UnknownEncoding means that a file holds no metadata value.
const (
	UnknownEncoding Encoding = iota
	CBOR                     // an object with a CBOR envelope
	Bilrost                  // an object with a Bilrost envelope
	Tombstone                // the object of a deleted key
	RawValue                 // a value without an envelope
)

// String returns the name of the encoding for reports. It is empty for UnknownEncoding.
func (e Encoding) String() string {
	return [...]string{"", "CBOR", "Bilrost", "deleted", "bare values"}[e]
}

const (
	existsMarker  = 'e'
	deletedMarker = 'd'

	codecFlexBuffers = 2 // the storage codec of most metadata values
	maxCodecID       = 8

	compactSchemaPrefix = "\x08\x28\xb5\x2f\xfd" // codec 8, followed by the Zstandard magic number
)

const (
	// flexHeaderSize covers the codec byte and the 32-bit length that precede a FlexBuffers value.
	flexHeaderSize = 1 + 4
	// maxPlausibleLength bounds the length in bytes that a truncated value may declare.
	maxPlausibleLength = 16 << 20
)

// KeyFromFileName returns the metadata key that file is named after, with or without an extension.
// It returns "" if the name is not a metadata key.
func KeyFromFileName(file string) string {
	name := path.Base(file)
	for _, key := range []string{name, strings.TrimSuffix(name, path.Ext(name))} {
		if stores.IsMetadataKey(key) {
			return key
		}
	}
	return ""
}

// DetectEncoding determines the encoding of a file from its first SniffSize bytes and its size in
// bytes. It uses the file name only if these are ambiguous.
func DetectEncoding(file string, head []byte, size int64) Encoding {
	switch {
	case len(head) == 0:
		return UnknownEncoding
	case head[0] == deletedMarker && size == 1 && KeyFromFileName(file) != "":
		return Tombstone
	case head[0] == existsMarker && isCBOREnvelope(head[1:]):
		return CBOR
	case head[0] == existsMarker && isBilrostEnvelope(head[1:]):
		return Bilrost
	case bytes.HasPrefix(head, []byte(compactSchemaPrefix)):
		return RawValue
	case head[0] == codecFlexBuffers && len(head) > flexHeaderSize:
		length := int64(binary.LittleEndian.Uint32(head[1:]))
		extraBytes := size - flexHeaderSize - length
		// etcdctl appends a newline to the value. A truncated value is recognized by its file name.
		isWhole := extraBytes == 0 || extraBytes == 1
		isTruncated := extraBytes < 0 && KeyFromFileName(file) != "" && length < maxPlausibleLength
		if isWhole || isTruncated {
			return RawValue
		}
	}
	return UnknownEncoding
}

// isCBOREnvelope reports whether data starts like a small CBOR map whose first key is "version" or
// "value".
func isCBOREnvelope(data []byte) bool {
	isSmallMap := len(data) > 0 && data[0] > 0xa0 && data[0] <= 0xb0
	if !isSmallMap {
		return false
	}
	return bytes.HasPrefix(data[1:], []byte("\x67version")) || bytes.HasPrefix(data[1:], []byte("\x65value"))
}

// isBilrostEnvelope reports whether data starts like the Bilrost message {1: salt, 2: {1: version,
// 2: value}}.
func isBilrostEnvelope(data []byte) bool {
	const varintKey, delimitedKey = 1 << 2, 1<<2 | 1 // field keys with a tag delta of 1
	// A varint follows each key: the number, or the length of the content.
	for _, key := range []byte{varintKey, delimitedKey, varintKey, delimitedKey} {
		if len(data) == 0 || data[0] != key {
			return false
		}
		_, rest, err := wire.BilrostVarint(data[1:])
		if err != nil {
			return false
		}
		data = rest
	}
	return len(data) > 0 && data[0] >= 1 && data[0] <= maxCodecID
}

// Read decodes a file with the given encoding and size in bytes. The caller must set the Key of the result. Version
// is 0 for a RawValue, and Payload is nil for a Tombstone.
func Read(encoding Encoding, r io.Reader, size int64) (value stores.Value, err error) {
	if size > maxObjectBytes {
		return value, text.Unsupportedf("larger than restate-lint's limit of %d MiB", maxObjectBytes>>20)
	} else if size == 0 {
		return value, errors.New("empty")
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return value, err
	}
	switch encoding {
	case CBOR:
		value.Version, value.Payload, err = decodeCBOREnvelope(body[1:])
	case Bilrost:
		value.Version, value.Payload, err = decodeBilrostEnvelope(body[1:])
	case RawValue:
		value.Payload = trimAppendedNewline(body)
	}
	return value, err
}

// trimAppendedNewline removes the newline that etcdctl prints after a FlexBuffers value. The length
// in the header distinguishes it from the last byte of the value.
func trimAppendedNewline(raw []byte) []byte {
	trimmed, hasNewline := bytes.CutSuffix(raw, []byte("\n"))
	if !hasNewline || len(trimmed) < flexHeaderSize {
		return raw
	}
	if length := binary.LittleEndian.Uint32(raw[1:]); int64(length) != int64(len(trimmed)-flexHeaderSize) {
		return raw
	}
	return trimmed
}

// decodeBilrostEnvelope decodes the Bilrost message {1: salt, 2: {1: version, 2: value}}.
func decodeBilrostEnvelope(data []byte) (version uint32, payload []byte, err error) {
	value := wire.Bilrost(data).Message(2)
	if value.Err() == nil && value.Bytes(2) == nil {
		return 0, nil, errors.New("the object has no value")
	}
	payload = bytes.Clone(value.Bytes(2)) // a slice of data would keep the whole object in memory
	return uint32(min(value.Number(1), math.MaxUint32)), payload, value.Err()
}

// decodeCBOREnvelope decodes the CBOR map {"version": "V1", "value": [{"version": number, "value":
// bytes}, salt]}.
func decodeCBOREnvelope(data []byte) (version uint32, payload []byte, err error) {
	var envelope struct {
		Version string
		Value   [1]struct {
			Version uint32
			Value   []byte
		}
	}
	_, err = cbor.UnmarshalFirst(data, &envelope)
	switch value := envelope.Value[0]; {
	case envelope.Version != "V1" && envelope.Version != "":
		return 0, nil, fmt.Errorf("the object's envelope has version %.20q, but only \"V1\" is supported",
			envelope.Version)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return 0, nil, errors.New("the object is truncated within its envelope")
	case err != nil || value.Value == nil:
		return 0, nil, errors.New("the envelope is malformed")
	default:
		return value.Version, value.Value, nil
	}
}
