// Package testrocksdb writes small RocksDB databases for tests, in every form that package rocksdb reads.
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

// The operations on a key.
const (
	Delete       = 0x0
	Put          = 0x1
	Merge        = 0x2
	SingleDelete = 0x7
	DeleteRange  = 0xf
)

// A Write is one operation. Value is the end of the range for DeleteRange.
type Write struct {
	Family     uint32
	Op         byte
	Key, Value string
}

var inFamily = map[byte]byte{Put: 0x5, Delete: 0x4, Merge: 0x6, SingleDelete: 0x8, DeleteRange: 0xe}

// Batch encodes a write batch.
func Batch(sequence uint64, writes ...Write) []byte {
	b := binary.LittleEndian.AppendUint64(nil, sequence)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(writes)))
	for _, w := range writes {
		if w.Family == 0 {
			b = append(b, w.Op)
		} else {
			b = binary.AppendUvarint(append(b, inFamily[w.Op]), uint64(w.Family))
		}
		b = appendText(b, w.Key)
		if w.Op != Delete && w.Op != SingleDelete {
			b = appendText(b, w.Value)
		}
	}
	return b
}

func appendText[Text string | []byte](b []byte, text Text) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

// A Log says how to write a log. The zero value writes plain records.
type Log struct {
	// Number is that of a recycled file, which repeats it in every record.
	Number uint32
	// Compressed makes every record a ZSTD frame.
	Compressed bool
	// Frames makes the frames of a compressed log; nil for Compress.
	Frames func([]byte) []byte
}

const logBlock = 32 << 10

// kinds are the types of fragments, by whether they are the first and the last of their record.
var kinds = map[[2]bool]byte{{true, true}: 1, {true, false}: 2, {false, false}: 3, {false, true}: 4}

// Encode writes records in fragments, none of which crosses the end of a block.
func (l Log) Encode(records ...[]byte) (b []byte) {
	header, recycled := 7, byte(0)
	if l.Number > 0 {
		header, recycled = 11, 4
	}
	if l.Frames == nil {
		l.Frames = Compress
	}
	if l.Compressed {
		b = l.fragment(b, 9, []byte{7, 0, 0, 0})
	}
	for _, record := range records {
		if l.Compressed {
			record = l.Frames(record)
		}
		for first, last := true, false; !last; first = false {
			room := logBlock - len(b)%logBlock
			if room < header {
				b = append(b, make([]byte, room)...)
				room = logBlock
			}
			n := min(room-header, len(record))
			last = n == len(record)
			b = l.fragment(b, kinds[[2]bool{first, last}]+recycled, record[:n])
			record = record[n:]
		}
	}
	return b
}

func (l Log) fragment(b []byte, kind byte, payload []byte) []byte {
	checked := []byte{kind}
	if kind >= 5 && kind <= 8 {
		checked = binary.LittleEndian.AppendUint32(checked, l.Number)
	}
	checked = append(checked, payload...)
	b = binary.LittleEndian.AppendUint32(b, crc(checked))
	b = binary.LittleEndian.AppendUint16(b, uint16(len(payload)))
	return append(b, checked...)
}

func crc(b []byte) uint32 {
	sum := crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli))
	return (sum>>15 | sum<<17) + 0xa282ead8
}

var encoder, _ = zstd.NewWriter(nil)

// Compress makes a ZSTD frame of some bytes.
func Compress(b []byte) []byte { return encoder.EncodeAll(b, nil) }

// A Version is what was done to a key at one time.
type Version struct {
	Key      string
	Sequence uint64
	Op       byte
	Value    string
}

func (v Version) internal() string {
	return string(binary.LittleEndian.AppendUint64([]byte(v.Key), v.Sequence<<8|uint64(v.Op)))
}

// A Table says how to write a table.
type Table struct {
	// Format is the version, 5 or 6. More is written as 6 would be.
	Format uint32
	// Compression is 0 for none, 4 for LZ4, 7 for ZSTD.
	Compression byte
	// BlockEntries is how many entries a block has; 0 for all.
	BlockEntries int
	Family       uint32
	FamilyName   string

	file []byte
}

// block writes a block of entries with whole keys, and returns where it is: an offset and a size, as indexes have them.
func (t *Table) block(how byte, index bool, entries ...[2]string) (place string) {
	var content []byte
	for _, e := range entries {
		content = binary.AppendUvarint(append(content, 0), uint64(len(e[0])))
		if !index {
			content = binary.AppendUvarint(content, uint64(len(e[1])))
		}
		content = append(append(content, e[0]...), e[1]...)
	}
	content = append(content, 0, 0, 0, 0, 1, 0, 0, 0) // where a whole key stands, and that this is one place
	data := binary.AppendUvarint(nil, uint64(len(content)))
	switch how {
	case 0:
		data = content
	case 4:
		block := make([]byte, lz4.CompressBlockBound(len(content)))
		n, _ := lz4.CompressBlock(content, block, nil) // there is room for every block
		data = append(data, block[:n]...)
	case 7:
		data = append(data, Compress(content)...)
	}
	place = string(binary.AppendUvarint(binary.AppendUvarint(nil, uint64(len(t.file))), uint64(len(data))))
	t.file = append(t.file, t.sum(append(data, how))...)
	return place
}

const contextBase = 0x5eed1e55

// sum appends the checksum of what comes next in the file.
func (t *Table) sum(data []byte) []byte {
	last := len(data) - 1
	sum := uint32(xxh3.Hash(data[:last])) ^ uint32(data[last])*0x6b9083d9
	if t.Format >= 6 {
		sum += contextBase ^ uint32(len(t.file))
	}
	return binary.LittleEndian.AppendUint32(data, sum)
}

// Encode writes a table. Versions must be sorted by key, the newest first; a range is a version with DeleteRange.
func (t Table) Encode(versions, ranges []Version) []byte {
	entries := func(versions []Version) (list [][2]string) {
		for _, v := range versions {
			list = append(list, [2]string{v.internal(), v.Value})
		}
		return list
	}
	var index [][2]string
	for chunk := range slices.Chunk(entries(versions), max(cmp.Or(t.BlockEntries, len(versions)), 1)) {
		index = append(index, [2]string{chunk[len(chunk)-1][0], t.block(t.Compression, false, chunk...)})
	}
	indexAt := t.block(t.Compression, true, index...)
	properties := t.block(0, false, [2]string{"rocksdb.column.family.id", string(binary.AppendUvarint(nil, uint64(t.Family)))},
		[2]string{"rocksdb.column.family.name", t.FamilyName})
	meta := [][2]string{{"rocksdb.index", indexAt}, {"rocksdb.properties", properties}}
	if len(ranges) > 0 {
		meta = append(meta, [2]string{"rocksdb.range_del", t.block(0, false, entries(ranges)...)})
	}
	metaAt := t.block(0, false, meta...)
	footer := make([]byte, 53)
	footer[0] = 4
	binary.LittleEndian.PutUint32(footer[41:], t.Format)
	copy(footer[45:], []byte{0xf7, 0xcf, 0xf4, 0x85, 0xb7, 0x41, 0xe2, 0x88})
	if t.Format < 6 {
		copy(footer[1:], metaAt+indexAt)
		return append(t.file, footer...)
	}
	copy(footer[1:], []byte{0x3e, 0, 0x7a, 0})
	binary.LittleEndian.PutUint32(footer[9:], contextBase)
	_, n := binary.Uvarint([]byte(metaAt))
	size, _ := binary.Uvarint([]byte(metaAt[n:]))
	binary.LittleEndian.PutUint32(footer[13:], uint32(size))
	copy(footer[5:], t.sum(bytes.Clone(footer))[53:])
	return append(t.file, footer...)
}

// A Family is a column family for Manifest. LogNumber is the first log whose writes are not in its tables.
type Family struct {
	ID        uint32
	Name      string
	LogNumber uint64
	Tables    []uint64
}

// Manifest encodes a manifest: one record that adds each family, and one for the tables of each.
func Manifest(sizes func(table uint64) int, families ...Family) []byte {
	var records [][]byte
	for _, f := range families {
		e := appendText(binary.AppendUvarint(nil, 1), "leveldb.BytewiseComparator")
		if f.ID != 0 {
			e = binary.AppendUvarint(binary.AppendUvarint(e, 200), uint64(f.ID))
			e = appendText(binary.AppendUvarint(e, 201), f.Name)
		}
		records = append(records, e)
		e = binary.AppendUvarint(binary.AppendUvarint(nil, 200), uint64(f.ID))
		e = binary.AppendUvarint(binary.AppendUvarint(e, 2), f.LogNumber)
		for _, table := range f.Tables {
			e = binary.AppendUvarint(e, 103)
			e = binary.AppendUvarint(e, 0) // level
			e = binary.AppendUvarint(e, table)
			e = binary.AppendUvarint(e, uint64(sizes(table)))
			e = appendText(e, Version{}.internal())
			e = appendText(e, Version{Key: "\xff"}.internal())
			e = append(e, 0, 0) // sequence numbers
			e = append(e, 5, 1, 0, 1)
		}
		records = append(records, e)
	}
	return Log{}.Encode(records...)
}

// Database puts a directory together, from the contents of its write-ahead logs and tables by their numbers.
func Database(dir string, logs, tables map[uint64][]byte, families ...Family) fstest.MapFS {
	files := fstest.MapFS{
		dir + "/CURRENT":         {Data: []byte("MANIFEST-000001\n")},
		dir + "/MANIFEST-000001": {Data: Manifest(func(n uint64) int { return len(tables[n]) }, families...)},
	}
	for n, content := range logs {
		files[fmt.Sprintf("%s/%06d.log", dir, n)] = &fstest.MapFile{Data: content}
	}
	for n, content := range tables {
		files[fmt.Sprintf("%s/%06d.sst", dir, n)] = &fstest.MapFile{Data: content}
	}
	return files
}

// A MetadataServer is the database of a replicated metadata server, as Restate writes it. The zero value is empty.
type MetadataServer struct {
	// Writes is what was written to the database, in order.
	Writes []Write
	// Entries is the index of the last entry of the raft log.
	Entries uint64
	// Torn is how many bytes the end of the write-ahead log lacks.
	Torn int
}

func nested(number protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), content)
}

func number(field protowire.Number, n uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, field, protowire.VarintType), n)
}

// The column families of a metadata server.
const (
	raftData     = 1
	raftMetadata = 2
)

// Put writes a key of a column family: 1 is data, and 2 metadata.
func (m *MetadataServer) Put(family uint32, key string, value []byte) {
	m.Writes = append(m.Writes, Write{Family: family, Op: Put, Key: key, Value: string(value)})
}

// Start makes it the server of a node, with voters, and a snapshot up to an index that has version 1 of nodes_config.
func (m *MetadataServer) Start(node, index, term, commit uint64, voters ...uint64) *MetadataServer {
	var state []byte
	for _, voter := range voters {
		state = append(state, number(1, voter)...)
	}
	m.Put(raftMetadata, "conf-state", state)
	m.Put(raftMetadata, "hard-state", slices.Concat(number(1, term), number(3, commit)))
	m.Put(raftMetadata, "raft-server-state", serverState(node))
	m.Snapshot(index, term, "nodes_config", 1, []byte{2, 1})
	return m
}

// Snapshot replaces the snapshot by one with a single value.
func (m *MetadataServer) Snapshot(index, term uint64, key string, version uint64, value []byte) {
	entry := slices.Concat(nested(1, []byte(key)), nested(2, Versioned(version, value)))
	m.Put(raftMetadata, "snapshot", slices.Concat(nested(1, nested(2, entry)), nested(2, slices.Concat(number(2, index), number(3, term)))))
	m.Entries = index
}

// Versioned is a value with its version.
func Versioned(version uint64, value []byte) []byte {
	return slices.Concat(nested(1, number(1, version)), nested(2, value))
}

// Entry appends an entry to the raft log; data is nil for the one with which a leader begins.
func (m *MetadataServer) Entry(term uint64, data []byte) *MetadataServer {
	m.Entries++
	value := slices.Concat(number(2, term), number(3, m.Entries))
	if data != nil {
		value = append(value, nested(4, data)...)
	}
	m.Put(raftData, string(binary.BigEndian.AppendUint64([]byte("l"), m.Entries)), value)
	return m
}

// MetadataWrite is the data of an entry that puts a version of a key, or deletes it if that is 0, and expects a version, 0 for any, -1 for none.
func MetadataWrite(key string, version uint64, value []byte, expected int) []byte {
	precondition := number(1, 1)
	switch {
	case expected < 0:
		precondition = number(1, 2)
	case expected > 0:
		precondition = slices.Concat(number(1, 3), nested(2, number(1, uint64(expected))))
	}
	kind, put := uint64(2), []byte(nil)
	if version > 0 {
		kind, put = 1, nested(7, Versioned(version, value))
	}
	return slices.Concat(nested(1, number(1, 7)), number(2, kind), nested(3, []byte(key)), nested(4, precondition), put)
}

// Files is the directory.
func (m *MetadataServer) Files(dir string) fstest.MapFS {
	records := make([][]byte, len(m.Writes))
	for i, w := range m.Writes {
		records[i] = Batch(uint64(i)+1, w)
	}
	log := Log{Compressed: true}.Encode(records...)
	log = log[:len(log)-m.Torn]
	return Database(dir, map[uint64][]byte{4: log}, nil, Family{}, Family{ID: raftData, Name: "data"}, Family{ID: raftMetadata, Name: "metadata"})
}

// serverState is {"Member": {"my_member_id": {"node_id": node}}} in FlexBuffers.
func serverState(node uint64) []byte {
	const before = "Member\x00my_member_id\x00node_id\x00\x01\x00\x00\x00\f\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00"
	const behind = "\n\x01\x00\x00\x002\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00\x19\x00\x00\x00&" +
		"\x01\x00\x00\x00R\x00\x00\x00\x04\x00\x00\x00\x04\x00\x00\x00\x01\x00\x00\x00\x19\x00\x00\x00&\x05\x00\x00\x00&\x04"
	return append(binary.LittleEndian.AppendUint32([]byte(before), uint32(node)), behind...)
}
