package rocksdb

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/klauspost/compress/zstd"
)

// blockSize is that of the blocks of a log, in bytes; no record fragment crosses the end of one.
const blockSize = 32 << 10

// The types of log records, of which manifests consist as well as write-ahead logs. Recycled files have the others, whose
// header has the number of the log.
const (
	recordFull        = 1
	recordFirst       = 2
	recordMiddle      = 3
	recordLast        = 4
	recordRecycled    = 4 // is added to the type
	recordCompression = 9
)

const headerSize = 7 // checksum, length, type

// A logReader puts the records of a log together.
type logReader struct {
	source *bufio.Reader
	number uint64 // of the log
	offset int64  // of what is read next
	start  int64  // of the record that was read last, or could not be

	compressed bool
	buffer     [blockSize]byte
	fragments  []byte // of the record under work
	plain      []byte // the record, decompressed
}

func newLogReader(source io.Reader, number uint64) *logReader {
	return &logReader{source: bufio.NewReader(source), number: number}
}

// errTorn says that a log ends within a record: the process, or the machine, was stopped while it was written.
var errTorn = errors.New("ends within a record")

// next returns the next record, which is valid until the next call. The error is io.EOF at the end of the log.
func (l *logReader) next() ([]byte, error) {
	l.fragments = l.fragments[:0]
	for within := false; ; {
		if room := blockSize - int(l.offset%blockSize); room < headerSize {
			_, _ = l.source.Discard(room) // where there is less, nothing follows
			l.offset += int64(room)
		}
		at := l.offset
		kind, payload, err := l.fragment()
		if !within {
			l.start = at
		} else if errors.Is(err, io.EOF) {
			err = errTorn
		}
		begins := kind == recordFull || kind == recordFirst
		switch {
		case err != nil:
			return nil, err
		case kind == recordCompression:
			if len(payload) != 4 || payload[0] != compressionZstd {
				return nil, fmt.Errorf("is compressed in an unknown way (%x)", payload)
			}
			l.compressed = true
			continue
		case kind > recordLast || kind == 0:
			return nil, fmt.Errorf("a record of unknown type %d", kind)
		case begins == within:
			return nil, errors.New("a record without its beginning or its end")
		}
		within = true
		l.fragments = append(l.fragments, payload...)
		if kind == recordFirst || kind == recordMiddle {
			continue
		}
		if !l.compressed {
			return l.fragments, nil
		}
		l.plain, err = expand(l.plain[:0], l.fragments)
		return l.plain, err
	}
}

// fragment returns the next record as it lies in the file. Its payload is valid until the next call.
func (l *logReader) fragment() (kind byte, payload []byte, err error) {
	room := blockSize - int(l.offset%blockSize)
	if err := l.read(l.buffer[:headerSize]); err != nil {
		return 0, nil, err
	}
	size, header := headerSize+int(binary.LittleEndian.Uint16(l.buffer[4:])), headerSize
	kind = l.buffer[6]
	if kind > recordLast && kind <= recordLast+recordRecycled {
		kind, header = kind-recordRecycled, headerSize+4
		size += 4
	}
	if size > room {
		return kind, nil, errors.New("a record is longer than its block")
	}
	if err := l.read(l.buffer[headerSize:size]); errors.Is(err, io.EOF) {
		return kind, nil, errTorn
	} else if err != nil {
		return kind, nil, err
	}
	if mask(crc32.Checksum(l.buffer[6:size], castagnoli())) != binary.LittleEndian.Uint32(l.buffer[:]) {
		if _, err := l.source.Peek(1); err != nil { // it may have been on its way to the disk
			return kind, nil, fmt.Errorf("the checksum of the last record is wrong: the log %w", errTorn)
		}
		return kind, nil, errors.New("the checksum of a record is wrong")
	}
	if header > headerSize && l.number != 0 && binary.LittleEndian.Uint32(l.buffer[headerSize:]) != uint32(l.number) {
		return kind, nil, io.EOF // the file was used before, for an older log, and this is still of that one
	}
	return kind, l.buffer[header:size], nil
}

// read fills some bytes. The error is io.EOF where there are none.
func (l *logReader) read(b []byte) error {
	n, err := io.ReadFull(l.source, b)
	l.offset += int64(n)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		err = errTorn
	}
	return err
}

// maxFrameBlock is how large one block of a zstd frame gets, in bytes.
const maxFrameBlock = 128 << 10

// expand decompresses zstd frames whose size is not known before, in dst if that is large enough.
func expand(dst, compressed []byte) ([]byte, error) {
	limit := maxExpanded(len(compressed))
	var plain []byte
	var err error
	for _, size := range []int{min(16*len(compressed), limit), limit} { // most records need no more than the first
		if cap(dst) < size {
			dst = make([]byte, 0, size)
		}
		// The error is of many kinds where there is no room.
		if plain, err = zstdDecoder().DecodeAll(compressed, dst[:0:size]); err == nil {
			return plain, nil
		}
	}
	if errors.Is(err, zstd.ErrDecoderSizeExceeded) || len(plain)+maxFrameBlock >= limit {
		err = errExpands
	}
	return dst, fmt.Errorf("a compressed record: %w", err)
}
