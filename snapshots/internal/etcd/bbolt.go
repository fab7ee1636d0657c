package etcd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"

	"restate-lint/snapshots/text"
)

// This file parses the file format of bbolt, a paged B+ tree. Format version 2 has been the only
// one since 2014.
//
// The tests compare against go.etcd.io/bbolt, but that library cannot be used for reading: it can
// only mmap a file that has a path, and it trusts the contents. One flipped bit can make a page
// refer to itself, and the library then recurses until it runs out of memory.

const (
	boltMagic   = 0xED0CDAED
	boltVersion = 2

	pageHeaderSize   = 16
	elementSize      = 16
	metaSize         = 64
	bucketHeaderSize = 16

	branchPageFlag = 1
	leafPageFlag   = 2
	metaPageFlag   = 4

	bucketLeafFlag = 1 // flag of a leaf element whose value is a nested bucket

	// maxTreeDepth limits the depth of the B+ tree. Even with two elements per page, a tree of this
	// depth has four billion elements.
	maxTreeDepth = 32
	// maxPageBytes limits the size of a page including its overflow pages, which is about the size
	// of its largest value. By default, etcd rejects requests above 1.5 MB.
	maxPageBytes = 256 << 20
)

// A boltFile is a bbolt database opened for reading.
type boltFile struct {
	source       io.ReaderAt
	size         int64
	pageSize     int64
	pageCount    uint64 // number of pages in use; data after them is not part of the database
	rootPage     uint64
	visitedPages []uint64 // bitmap of the pages read so far, including overflow pages
	report       func(offset int64, err error)
}

// A boltMeta is the content of one of bbolt's two meta pages, which locate the root bucket.
type boltMeta struct {
	pageSize      int64
	rootPage      uint64
	highWaterMark uint64 // lowest page id that was never allocated
	txid          uint64
	hasMagic      bool
	err           error
}

var errBadMagic = errors.New("not a bbolt page")

// parseMeta parses a meta page. data starts after the page header and has at least metaSize bytes.
func parseMeta(data []byte) boltMeta {
	if binary.LittleEndian.Uint32(data) != boltMagic {
		return boltMeta{err: errBadMagic}
	}
	meta := boltMeta{
		hasMagic:      true,
		pageSize:      int64(binary.LittleEndian.Uint32(data[8:])),
		rootPage:      binary.LittleEndian.Uint64(data[16:]),
		highWaterMark: binary.LittleEndian.Uint64(data[40:]),
		txid:          binary.LittleEndian.Uint64(data[48:]),
	}
	sum := fnv.New64a()
	_, _ = sum.Write(data[:56])
	switch version := binary.LittleEndian.Uint32(data[4:]); {
	case version != boltVersion:
		meta.err = fmt.Errorf("bbolt format version %d, but only version %d is supported", version, boltVersion)
	case sum.Sum64() != binary.LittleEndian.Uint64(data[56:]):
		meta.err = errors.New("the checksum of a meta page is wrong")
	case meta.pageSize < 512 || meta.pageSize > 1<<20 || meta.pageSize&(meta.pageSize-1) != 0:
		meta.err = fmt.Errorf("a page size of %d bytes", meta.pageSize)
	}
	return meta
}

// candidatePageSizes are the offsets at which to look for the second meta page if the first is
// invalid, so that the page size is unknown.
var candidatePageSizes = []int64{4096, 8192, 16384, 32768, 65536, 1024, 2048, 512}

// openBoltFile opens a database at the valid meta page with the higher transaction id. It fails if
// both meta pages are invalid. Other corruption, now and in later reads, is passed to report with
// its file offset.
func openBoltFile(source io.ReaderAt, size int64, report func(offset int64, err error)) (*boltFile, error) {
	file := &boltFile{source: source, size: size, report: report}
	active := readMeta(source, 0)
	second := findSecondMeta(source, active)
	const fallbackNote = ": the other meta page is used, which may be one transaction older"
	switch {
	case active.err != nil && second.err != nil:
		return nil, active.err
	case active.err != nil:
		report(0, fmt.Errorf("%w%s", active.err, fallbackNote))
		active = second
	case second.err != nil:
		report(active.pageSize, fmt.Errorf("%w%s", second.err, fallbackNote))
	case second.txid > active.txid:
		active = second
	}
	file.pageSize = active.pageSize
	file.rootPage = active.rootPage
	file.pageCount = active.highWaterMark
	if file.pageCount > uint64(size/file.pageSize) {
		report(size, fmt.Errorf("the file is truncated: it has %d of %d pages", size/file.pageSize, file.pageCount))
		file.pageCount = uint64(size / file.pageSize)
	}
	file.visitedPages = make([]uint64, file.pageCount/64+1)
	return file, nil
}

// readMeta reads the meta page at a byte offset of source.
func readMeta(source io.ReaderAt, offset int64) boltMeta {
	b := make([]byte, pageHeaderSize+metaSize)
	switch _, err := source.ReadAt(b, offset); {
	case errors.Is(err, io.EOF):
		return boltMeta{err: errors.New("the file ends before its meta pages do")}
	case err != nil:
		return boltMeta{err: err}
	}
	return parseMeta(b[pageHeaderSize:])
}

// findSecondMeta reads the meta page that follows first. Its offset is the page size, which must be
// guessed if first is invalid.
func findSecondMeta(source io.ReaderAt, first boltMeta) boltMeta {
	offsets := candidatePageSizes
	if first.err == nil {
		offsets = []int64{first.pageSize}
	}
	for _, offset := range offsets {
		candidate := readMeta(source, offset)
		isMisplaced := candidate.err == nil && candidate.pageSize != offset
		if candidate.hasMagic && !isMisplaced {
			return candidate
		}
	}
	return boltMeta{err: errors.New("the second meta page was not found")}
}

// A page is a branch or leaf page including its overflow pages, or the page of an inline bucket.
type page struct {
	data   []byte
	offset int64 // file offset of data; 0 for an inline bucket
	flags  uint16
	count  int
}

func (f *boltFile) readPage(id uint64) (page, error) {
	offset := int64(id) * f.pageSize
	const metaPageCount = 2
	if id < metaPageCount || id >= f.pageCount {
		return page{}, fmt.Errorf("page %d is out of range: the file has %d pages", id, f.pageCount)
	}
	header := make([]byte, pageHeaderSize)
	if _, err := f.source.ReadAt(header, offset); err != nil {
		return page{}, fmt.Errorf("page %d: %w", id, err)
	}
	if storedID := binary.LittleEndian.Uint64(header); storedID != id {
		return page{}, fmt.Errorf("page %d has the page id %d", id, storedID)
	}
	overflow := uint64(binary.LittleEndian.Uint32(header[12:]))
	size := int64(1+overflow) * f.pageSize
	switch {
	case size > f.size-offset || overflow >= f.pageCount-id:
		return page{}, fmt.Errorf("page %d is larger than the rest of the file", id)
	case size > maxPageBytes:
		return page{}, text.Unsupportedf("page %d is larger than restate-lint's limit of %d MiB", id, maxPageBytes>>20)
	}
	for i := id; i <= id+overflow; i++ { // reading each page at most once guarantees termination
		word, bit := i/64, uint64(1)<<(i%64)
		if f.visitedPages[word]&bit != 0 {
			return page{}, fmt.Errorf("page %d occurs twice in the tree", i)
		}
		f.visitedPages[word] |= bit
	}
	data := make([]byte, size)
	if _, err := f.source.ReadAt(data, offset); err != nil {
		return page{}, fmt.Errorf("page %d: %w", id, err)
	}
	return parsePage(data, offset)
}

func parsePage(data []byte, offset int64) (page, error) {
	current := page{
		data:   data,
		offset: offset,
		flags:  binary.LittleEndian.Uint16(data[8:]),
		count:  int(binary.LittleEndian.Uint16(data[10:])),
	}
	if current.flags != branchPageFlag && current.flags != leafPageFlag {
		return current, fmt.Errorf("a page of kind %#x instead of a branch or a leaf", current.flags)
	}
	if current.count > (len(data)-pageHeaderSize)/elementSize {
		return current, fmt.Errorf("a page of %d elements, more than it has room for", current.count)
	}
	return current, nil
}

// walkTree calls visit for each leaf element under page id, in key order. It reports and skips
// unreadable pages.
func (f *boltFile) walkTree(id uint64, depth int, visit func(key, value []byte, flags uint32)) {
	current, err := f.readPage(id)
	if err == nil && depth == maxTreeDepth {
		err = fmt.Errorf("the tree is deeper than %d levels", maxTreeDepth)
	}
	if err != nil {
		f.report(int64(min(id, f.pageCount))*f.pageSize, err)
		return
	}
	for _, child := range f.visitElements(current, visit) {
		f.walkTree(child, depth+1, visit)
	}
}

// visitElements calls visit for each element of a leaf page, or returns the child page ids of a
// branch page.
func (f *boltFile) visitElements(current page, visit func(key, value []byte, flags uint32)) (children []uint64) {
	for i := range current.count {
		element := current.data[pageHeaderSize+i*elementSize:]
		if current.flags == leafPageFlag {
			if key, value, flags, ok := parseLeafElement(element); ok {
				visit(key, value, flags)
				continue
			}
		} else if child, ok := parseBranchElement(element); ok {
			children = append(children, child)
			continue
		}
		f.report(current.offset, fmt.Errorf("element %d lies outside of its page", i))
	}
	return children
}

// parseLeafElement parses the element at the start of data, the rest of a leaf page. ok is false if
// its key or value lies outside of data.
func parseLeafElement(data []byte) (key, value []byte, flags uint32, ok bool) {
	flags = binary.LittleEndian.Uint32(data)
	keyStart := uint64(binary.LittleEndian.Uint32(data[4:]))
	keyEnd := keyStart + uint64(binary.LittleEndian.Uint32(data[8:]))
	valueEnd := keyEnd + uint64(binary.LittleEndian.Uint32(data[12:]))
	if valueEnd > uint64(len(data)) {
		return nil, nil, 0, false
	}
	return data[keyStart:keyEnd], data[keyEnd:valueEnd], flags, true
}

// parseBranchElement returns the page id in the element at the start of data, the rest of a branch
// page. ok is false if its key lies outside of data.
func parseBranchElement(data []byte) (child uint64, ok bool) {
	keyStart := uint64(binary.LittleEndian.Uint32(data))
	keyEnd := keyStart + uint64(binary.LittleEndian.Uint32(data[4:]))
	return binary.LittleEndian.Uint64(data[8:]), keyEnd <= uint64(len(data))
}

// walkBucket calls visit for each element of a bucket. value is the bucket's entry in its parent: a
// header with the root page id, followed by the leaf page if the bucket is inline.
func (f *boltFile) walkBucket(value []byte, visit func(key, value []byte, flags uint32)) {
	if len(value) < bucketHeaderSize {
		f.report(0, errors.New("a bucket without a header"))
		return
	}
	if root := binary.LittleEndian.Uint64(value); root != 0 {
		f.walkTree(root, 0, visit)
		return
	}
	value = value[bucketHeaderSize:]
	if len(value) < pageHeaderSize {
		f.report(0, errors.New("an inline bucket without a page"))
		return
	}
	current, err := parsePage(value, 0)
	if err != nil || current.flags != leafPageFlag {
		f.report(0, errors.New("an inline bucket that is not a leaf"))
		return
	}
	f.visitElements(current, visit)
}
