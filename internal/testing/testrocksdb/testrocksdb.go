package testrocksdb

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"testing/fstest"

	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	"github.com/zeebo/xxh3"
	"google.golang.org/protobuf/encoding/protowire"
)

// The RocksDB value types, for Write.Op and KeyVersion.Op.
const (
	Delete       = 0x0
	Put          = 0x1
	Merge        = 0x2
	SingleDelete = 0x7
	DeleteRange  = 0xf
)

// A Write is one operation of a write batch on the column family with id Family. For DeleteRange,
// Value is the exclusive end of the range.
type Write struct {
	Family     uint32
	Op         byte
	Key, Value string
}

var columnFamilyTags = map[byte]byte{Put: 0x5, Delete: 0x4, Merge: 0x6, SingleDelete: 0x8, DeleteRange: 0xe}

// EncodeBatch encodes a WriteBatch whose first write has the given sequence number.
func EncodeBatch(sequence uint64, writes ...Write) []byte {
	batch := binary.LittleEndian.AppendUint64(nil, sequence)
	batch = binary.LittleEndian.AppendUint32(batch, uint32(len(writes)))
	for _, w := range writes {
		if w.Family == 0 {
			batch = append(batch, w.Op)
		} else {
			batch = binary.AppendUvarint(append(batch, columnFamilyTags[w.Op]), uint64(w.Family))
		}
		batch = appendLengthPrefixed(batch, w.Key)
		if w.Op != Delete && w.Op != SingleDelete {
			batch = appendLengthPrefixed(batch, w.Value)
		}
	}
	return batch
}

func appendLengthPrefixed[Text string | []byte](b []byte, text Text) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// A Log holds the options for encoding a WAL or manifest. The zero value writes uncompressed,
// non-recyclable records.
type Log struct {
	// Number, if positive, selects the recyclable record format, which stores this log number in
	// every record.
	Number uint32
	// Compressed stores each record as a ZSTD frame.
	Compressed bool
	// CompressFunc compresses one record if Compressed is set. Nil means Compress.
	CompressFunc func([]byte) []byte
}

const logBlockSize = 32 << 10

// fragmentTypes maps {is first fragment, is last fragment} to the log record type.
var fragmentTypes = map[[2]bool]byte{{true, true}: 1, {true, false}: 2, {false, false}: 3, {false, true}: 4}

// Encode returns a log file with the given records, fragmented at block boundaries.
func (l Log) Encode(records ...[]byte) (file []byte) {
	header, recycled := 7, byte(0)
	if l.Number > 0 {
		header, recycled = 11, 4
	}
	if l.CompressFunc == nil {
		l.CompressFunc = Compress
	}
	if l.Compressed {
		file = l.appendFragment(file, 9, []byte{7, 0, 0, 0})
	}
	for _, record := range records {
		if l.Compressed {
			record = l.CompressFunc(record)
		}
		for first, last := true, false; !last; first = false {
			room := logBlockSize - len(file)%logBlockSize
			if room < header {
				file = append(file, make([]byte, room)...)
				room = logBlockSize
			}
			n := min(room-header, len(record))
			last = n == len(record)
			file = l.appendFragment(file, fragmentTypes[[2]bool{first, last}]+recycled, record[:n])
			record = record[n:]
		}
	}
	return file
}

func (l Log) appendFragment(b []byte, kind byte, payload []byte) []byte {
	checked := []byte{kind}
	if kind >= 5 && kind <= 8 {
		checked = binary.LittleEndian.AppendUint32(checked, l.Number)
	}
	checked = append(checked, payload...)
	b = binary.LittleEndian.AppendUint32(b, maskedCRC(checked))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(payload)))
	return append(b, checked...)
}

func maskedCRC(b []byte) uint32 {
	sum := crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli))
	return (sum>>15 | sum<<17) + 0xa282ead8
}

var encoder, _ = zstd.NewWriter(nil)

// Compress returns b compressed as one ZSTD frame.
func Compress(b []byte) []byte { return encoder.EncodeAll(b, nil) }

// A KeyVersion is one write in an SST file: a user key, sequence number, value type and value.
type KeyVersion struct {
	Key      string
	Sequence uint64
	Op       byte
	Value    string
}

func (v KeyVersion) internalKey() string {
	return string(binary.LittleEndian.AppendUint64([]byte(v.Key), v.Sequence<<8|uint64(v.Op)))
}

// A Table holds the options for encoding an SST file.
type Table struct {
	// Format is the table format version, 5 or 6. Higher versions use the layout of version 6.
	Format uint32
	// Compression is the block compression type: 0 for none, 4 for LZ4, 7 for ZSTD.
	Compression byte
	// BlockEntries is the number of entries per data block; 0 puts all entries in one block.
	BlockEntries int
	Family       uint32
	FamilyName   string

	file []byte
}

// appendBlock appends a block of key-value entries, without prefix compression, to the file and
// returns its encoded block handle.
func (t *Table) appendBlock(compression byte, isIndex bool, entries ...[2]string) (handle string) {
	var content []byte
	for _, e := range entries {
		content = binary.AppendUvarint(append(content, 0), uint64(len(e[0])))
		if !isIndex {
			content = binary.AppendUvarint(content, uint64(len(e[1])))
		}
		content = append(append(content, e[0]...), e[1]...)
	}
	content = append(content, 0, 0, 0, 0, 1, 0, 0, 0) // a single restart point at offset 0
	data := binary.AppendUvarint(nil, uint64(len(content)))
	switch compression {
	case 0:
		data = content
	case 4:
		block := make([]byte, lz4.CompressBlockBound(len(content)))
		// cannot fail: the buffer has the worst-case size
		n, _ := lz4.CompressBlock(content, block, nil)
		data = append(data, block[:n]...)
	case 7:
		data = append(data, Compress(content)...)
	}
	handle = string(binary.AppendUvarint(binary.AppendUvarint(nil, uint64(len(t.file))), uint64(len(data))))
	t.file = append(t.file, t.appendChecksum(append(data, compression))...)
	return handle
}

const baseContextChecksum = 0x5eed1e55

// appendChecksum appends to data the checksum that it needs when written at the current end of the
// file.
func (t *Table) appendChecksum(data []byte) []byte {
	last := len(data) - 1
	sum := uint32(xxh3.Hash(data[:last])) ^ uint32(data[last])*0x6b9083d9
	if t.Format >= 6 {
		sum += baseContextChecksum ^ uint32(len(t.file))
	}
	return binary.LittleEndian.AppendUint32(data, sum)
}

// Encode returns an SST file. versions must be sorted by key, then newest first. rangeTombstones
// are writes of type DeleteRange.
func (t Table) Encode(versions, rangeTombstones []KeyVersion) []byte {
	entries := func(versions []KeyVersion) (list [][2]string) {
		for _, v := range versions {
			list = append(list, [2]string{v.internalKey(), v.Value})
		}
		return list
	}
	var index [][2]string
	for chunk := range slices.Chunk(entries(versions), max(cmp.Or(t.BlockEntries, len(versions)), 1)) {
		index = append(index, [2]string{chunk[len(chunk)-1][0], t.appendBlock(t.Compression, false, chunk...)})
	}
	indexHandle := t.appendBlock(t.Compression, true, index...)
	properties := t.appendBlock(0, false,
		[2]string{"rocksdb.column.family.id", string(binary.AppendUvarint(nil, uint64(t.Family)))},
		[2]string{"rocksdb.column.family.name", t.FamilyName})
	meta := [][2]string{{"rocksdb.index", indexHandle}, {"rocksdb.properties", properties}}
	if len(rangeTombstones) > 0 {
		meta = append(meta, [2]string{"rocksdb.range_del", t.appendBlock(0, false, entries(rangeTombstones)...)})
	}
	metaIndexHandle := t.appendBlock(0, false, meta...)
	footer := make([]byte, 53)
	footer[0] = 4
	binary.LittleEndian.PutUint32(footer[41:], t.Format)
	copy(footer[45:], []byte{0xf7, 0xcf, 0xf4, 0x85, 0xb7, 0x41, 0xe2, 0x88})
	if t.Format < 6 {
		copy(footer[1:], metaIndexHandle+indexHandle)
		return append(t.file, footer...)
	}
	copy(footer[1:], []byte{0x3e, 0, 0x7a, 0})
	binary.LittleEndian.PutUint32(footer[9:], baseContextChecksum)
	_, n := binary.Uvarint([]byte(metaIndexHandle))
	size, _ := binary.Uvarint([]byte(metaIndexHandle[n:]))
	binary.LittleEndian.PutUint32(footer[13:], uint32(size))
	copy(footer[5:], t.appendChecksum(bytes.Clone(footer))[53:])
	return append(t.file, footer...)
}

// A Family describes a column family in a manifest. LogNumber is the number of its oldest unflushed
// WAL, and Tables are the numbers of its SST files.
type Family struct {
	ID        uint32
	Name      string
	LogNumber uint64
	Tables    []uint64
}

// encodeManifest returns a MANIFEST file with two version edits per column family: one adds the
// family, and one lists its SST files. tableSize returns the size of an SST file in bytes.
func encodeManifest(tableSize func(table uint64) int, families ...Family) []byte {
	var records [][]byte
	for _, f := range families {
		edit := appendLengthPrefixed(binary.AppendUvarint(nil, 1), "leveldb.BytewiseComparator")
		if f.ID != 0 {
			edit = binary.AppendUvarint(binary.AppendUvarint(edit, 200), uint64(f.ID))
			edit = appendLengthPrefixed(binary.AppendUvarint(edit, 201), f.Name)
		}
		records = append(records, edit)
		edit = binary.AppendUvarint(binary.AppendUvarint(nil, 200), uint64(f.ID))
		edit = binary.AppendUvarint(binary.AppendUvarint(edit, 2), f.LogNumber)
		for _, table := range f.Tables {
			edit = binary.AppendUvarint(edit, 103)
			edit = binary.AppendUvarint(edit, 0) // level
			edit = binary.AppendUvarint(edit, table)
			edit = binary.AppendUvarint(edit, uint64(tableSize(table)))
			edit = appendLengthPrefixed(edit, KeyVersion{}.internalKey())
			edit = appendLengthPrefixed(edit, KeyVersion{Key: "\xff"}.internalKey())
			edit = append(edit, 0, 0) // smallest and largest sequence number
			edit = append(edit, 5, 1, 0, 1)
		}
		records = append(records, edit)
	}
	return Log{}.Encode(records...)
}

// Database returns a file system with a database in dir. logs and tables hold the contents of the
// WALs and SST files by file number.
func Database(dir string, logs, tables map[uint64][]byte, families ...Family) fstest.MapFS {
	files := fstest.MapFS{
		dir + "/CURRENT":         {Data: []byte("MANIFEST-000001\n")},
		dir + "/MANIFEST-000001": {Data: encodeManifest(func(n uint64) int { return len(tables[n]) }, families...)},
	}
	for n, content := range logs {
		files[fmt.Sprintf("%s/%06d.log", dir, n)] = &fstest.MapFile{Data: content}
	}
	for n, content := range tables {
		files[fmt.Sprintf("%s/%06d.sst", dir, n)] = &fstest.MapFile{Data: content}
	}
	return files
}

// A MetadataServer builds the database of a replicated metadata server in Restate's format. The
// zero value is an empty database.
type MetadataServer struct {
	// Writes are the RocksDB writes so far, in order.
	Writes []Write
	// LastIndex is the index of the last entry of the Raft log.
	LastIndex uint64
	// TruncateBytes is the number of bytes to remove from the end of the WAL, to simulate a torn
	// write.
	TruncateBytes int
}

func bytesField(number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
}

func varintField(field protowire.Number, n uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), n)
}

// The column family ids of a metadata server.
const (
	raftDataFamily     = 1
	raftMetadataFamily = 2
)

// Put appends a write of key to a column family: 1 is "data" and 2 is "metadata".
func (m *MetadataServer) Put(family uint32, key string, value []byte) {
	m.Writes = append(m.Writes, Write{Family: family, Op: Put, Key: key, Value: string(value)})
}

// Bootstrap writes the initial Raft state of the given node: its voters, term and commit index, and
// a snapshot at index that holds version 1 of nodes_config. It returns m.
func (m *MetadataServer) Bootstrap(node, index, term, commit uint64, voters ...uint64) *MetadataServer {
	var state []byte
	for _, voter := range voters {
		state = append(state, varintField(1, voter)...)
	}
	m.Put(raftMetadataFamily, "conf-state", state)
	m.Put(raftMetadataFamily, "hard-state", slices.Concat(varintField(1, term), varintField(3, commit)))
	m.Put(raftMetadataFamily, "raft-server-state", encodeServerState(node))
	m.SetSnapshot(index, term, "nodes_config", 1, []byte{2, 1})
	return m
}

// SetSnapshot replaces the Raft snapshot with one at index and term that holds a single key.
func (m *MetadataServer) SetSnapshot(index, term uint64, key string, version uint64, value []byte) {
	entry := slices.Concat(bytesField(1, []byte(key)), bytesField(2, VersionedValue(version, value)))
	position := slices.Concat(varintField(2, index), varintField(3, term))
	m.Put(raftMetadataFamily, "snapshot", slices.Concat(bytesField(1, bytesField(2, entry)), bytesField(2, position)))
	m.LastIndex = index
}

// VersionedValue encodes a metadata value and its version as a protobuf message.
func VersionedValue(version uint64, value []byte) []byte {
	return slices.Concat(bytesField(1, varintField(1, version)), bytesField(2, value))
}

// AppendEntry appends an entry to the Raft log and returns m. Nil data produces the empty entry
// that a new leader appends.
func (m *MetadataServer) AppendEntry(term uint64, data []byte) *MetadataServer {
	m.LastIndex++
	value := slices.Concat(varintField(2, term), varintField(3, m.LastIndex))
	if data != nil {
		value = append(value, bytesField(4, data)...)
	}
	m.Put(raftDataFamily, string(binary.BigEndian.AppendUint64([]byte("l"), m.LastIndex)), value)
	return m
}

// MetadataWrite encodes the data of a Raft entry that puts the given version of key, or deletes key
// if version is 0. expected is the precondition: the current version, 0 for no precondition, or -1
// if the key must not exist.
func MetadataWrite(key string, version uint64, value []byte, expected int) []byte {
	precondition := varintField(1, 1)
	switch {
	case expected < 0:
		precondition = varintField(1, 2)
	case expected > 0:
		precondition = slices.Concat(varintField(1, 3), bytesField(2, varintField(1, uint64(expected))))
	}
	kind, put := uint64(2), []byte(nil)
	if version > 0 {
		kind, put = 1, bytesField(7, VersionedValue(version, value))
	}
	return slices.Concat(bytesField(1, varintField(1, 7)), varintField(2, kind), bytesField(3, []byte(key)),
		bytesField(4, precondition), put)
}

// Files returns a file system with the database in dir. All writes are in one compressed WAL.
func (m *MetadataServer) Files(dir string) fstest.MapFS {
	records := make([][]byte, len(m.Writes))
	for i, w := range m.Writes {
		records[i] = EncodeBatch(uint64(i)+1, w)
	}
	log := Log{Compressed: true}.Encode(records...)
	log = log[:len(log)-m.TruncateBytes]
	return Database(dir, map[uint64][]byte{4: log}, nil, Family{}, Family{ID: raftDataFamily, Name: "data"},
		Family{ID: raftMetadataFamily, Name: "metadata"})
}

// encodeServerState returns {"Member": {"my_member_id": {"node_id": node}}} in FlexBuffers.
func encodeServerState(node uint64) []byte {
	const prefix = "Member\x00my_member_id\x00node_id\x00" +
		"\x01\x00\x00\x00\f\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00"
	const suffix = "\n\x01\x00\x00\x002\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00\x19\x00\x00\x00&" +
		"\x01\x00\x00\x00R\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00\x19\x00\x00\x00&" +
		"\x05\x00\x00\x00&\x04"
	return append(binary.LittleEndian.AppendUint32([]byte(prefix), uint32(node)), suffix...)
}
