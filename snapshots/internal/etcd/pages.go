package etcd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
)

// What follows reads the file format of bbolt, a B+ tree in pages, of which format version 2 is the only one since 2014.
//
// The library itself (go.etcd.io/bbolt) is what the tests compare with, but not what reads: it can only map a file that has
// a path, and trusts what it maps. A page that refers to itself, which one flipped bit can make, has it descend until the
// memory is gone.

const (
	boltMagic   = 0xED0CDAED
	boltVersion = 2

	pageHeader   = 16
	elementSize  = 16
	metaSize     = 64
	bucketHeader = 16

	branchPage = 1
	leafPage   = 2
	metaPage   = 4

	bucketLeaf = 1 // a flag of a leaf element

	// maxDepth is the deepest tree that is followed: with two elements on a page one of that depth has four billion.
	maxDepth = 32
	// maxPage bounds one page with what overflows from it, which is about as large as its largest value. etcd takes no
	// request above 1.5 MB unless told so.
	maxPage = 256 << 20
)

// A file is a bbolt database.
type file struct {
	r        io.ReaderAt
	size     int64
	pageSize int64
	pages    uint64 // of the file; what lies behind them is not the database's
	root     uint64
	seen     []uint64 // a bit for each page that was visited, or that another one flowed over to
	problem  func(offset int64, reason string)
}

// A meta is one of the two pages that say where everything is.
type meta struct {
	pageSize   int64
	root       uint64
	highest    uint64 // the first page number that was never used
	txid       uint64
	recognised bool
	err        error
}

var errNoPage = errors.New("no page of bbolt's")

// readMeta reads what stands behind the header of a meta page.
func readMeta(b []byte) meta {
	if binary.LittleEndian.Uint32(b) != boltMagic {
		return meta{err: errNoPage}
	}
	m := meta{
		recognised: true, pageSize: int64(binary.LittleEndian.Uint32(b[8:])), root: binary.LittleEndian.Uint64(b[16:]),
		highest: binary.LittleEndian.Uint64(b[40:]), txid: binary.LittleEndian.Uint64(b[48:]),
	}
	sum := fnv.New64a()
	_, _ = sum.Write(b[:56])
	switch version := binary.LittleEndian.Uint32(b[4:]); {
	case version != boltVersion:
		m.err = fmt.Errorf("bbolt format version %d, where this program knows version %d", version, boltVersion)
	case sum.Sum64() != binary.LittleEndian.Uint64(b[56:]):
		m.err = errors.New("the checksum of a meta page is wrong")
	case m.pageSize < 512 || m.pageSize > 1<<20 || m.pageSize&(m.pageSize-1) != 0:
		m.err = fmt.Errorf("a page size of %d bytes", m.pageSize)
	}
	return m
}

// pageSizes are the places at which the second meta page is looked for when the first does not tell.
var pageSizes = []int64{4096, 8192, 16384, 32768, 65536, 1024, 2048, 512}

// openFile finds the tree: by the newer one of its two meta pages that is sound.
func openFile(r io.ReaderAt, size int64, problem func(offset int64, reason string)) (*file, error) {
	f := &file{r: r, size: size, problem: problem}
	at := func(offset int64) meta {
		b := make([]byte, pageHeader+metaSize)
		switch _, err := r.ReadAt(b, offset); {
		case errors.Is(err, io.EOF):
			return meta{err: errors.New("the file ends before its meta pages do")}
		case err != nil:
			return meta{err: err}
		}
		return readMeta(b[pageHeader:])
	}
	use, second := at(0), meta{err: errors.New("the second meta page is not to be found")}
	places := pageSizes
	if use.err == nil {
		places = []int64{use.pageSize}
	}
	for _, place := range places {
		if m := at(place); m.recognised && (m.err != nil || m.pageSize == place) {
			second = m
			break
		}
	}
	const older = ": the other one is used, which may be one transaction older"
	switch {
	case use.err != nil && second.err != nil:
		return nil, use.err
	case use.err != nil:
		problem(0, use.err.Error()+older)
		use = second
	case second.err != nil:
		problem(use.pageSize, second.err.Error()+older)
	case second.txid > use.txid:
		use = second
	}
	f.pageSize, f.root = use.pageSize, use.root
	f.pages = use.highest
	if f.pages > uint64(size/f.pageSize) {
		problem(size, fmt.Sprintf("the file is cut off: it has %d of %d pages", size/f.pageSize, f.pages))
		f.pages = uint64(size / f.pageSize)
	}
	f.seen = make([]uint64, f.pages/64+1)
	return f, nil
}

// A page is one page of the tree with what overflows from it, or one that stands within the value of a small bucket.
type page struct {
	data  []byte
	at    int64 // of data in the file
	flags uint16
	count int
}

func (f *file) page(id uint64) (page, error) {
	offset := int64(id) * f.pageSize
	if id < 2 || id >= f.pages {
		return page{}, fmt.Errorf("page %d is not one of the %d there are", id, f.pages)
	}
	header := make([]byte, pageHeader)
	if _, err := f.r.ReadAt(header, offset); err != nil {
		return page{}, fmt.Errorf("page %d: %w", id, err)
	}
	if own := binary.LittleEndian.Uint64(header); own != id {
		return page{}, fmt.Errorf("page %d says that it is page %d", id, own)
	}
	overflow := uint64(binary.LittleEndian.Uint32(header[12:]))
	size := int64(1+overflow) * f.pageSize
	switch {
	case size > f.size-offset || overflow >= f.pages-id:
		return page{}, fmt.Errorf("page %d is larger than the rest of the file", id)
	case size > maxPage:
		return page{}, fmt.Errorf("page %d is larger than %d MiB", id, maxPage>>20)
	}
	for i := id; i <= id+overflow; i++ { // no page is read twice, so that reading ends
		if f.seen[i/64]&(1<<(i%64)) != 0 {
			return page{}, fmt.Errorf("page %d stands twice in the tree", i)
		}
		f.seen[i/64] |= 1 << (i % 64)
	}
	data := make([]byte, size)
	if _, err := f.r.ReadAt(data, offset); err != nil {
		return page{}, fmt.Errorf("page %d: %w", id, err)
	}
	return newPage(data, offset)
}

func newPage(data []byte, at int64) (page, error) {
	p := page{data: data, at: at, flags: binary.LittleEndian.Uint16(data[8:]), count: int(binary.LittleEndian.Uint16(data[10:]))}
	if p.flags != branchPage && p.flags != leafPage {
		return p, fmt.Errorf("a page of kind %#x where a branch or a leaf belongs", p.flags)
	}
	if p.count > (len(data)-pageHeader)/elementSize {
		return p, fmt.Errorf("a page of %d elements, more than it has room for", p.count)
	}
	return p, nil
}

// each visits everything in the tree below a page, in the order of its keys. What cannot be read is a problem.
func (f *file) each(id uint64, depth int, visit func(key, value []byte, flags uint32)) {
	p, err := f.page(id)
	if err == nil && depth == maxDepth {
		err = fmt.Errorf("the tree is deeper than %d levels", maxDepth)
	}
	if err != nil {
		f.problem(int64(min(id, f.pages))*f.pageSize, err.Error())
		return
	}
	for _, child := range f.visit(p, visit) {
		f.each(child, depth+1, visit)
	}
}

// visit visits the elements of a leaf, and returns the pages below a branch. An element of a leaf has flags, where its key stands, and the sizes of key
// and value. One of a branch has where its key stands, the size of that, and a page.
func (f *file) visit(p page, visit func(key, value []byte, flags uint32)) (children []uint64) {
	for i := range p.count {
		element := p.data[pageHeader+i*elementSize:]
		number := func(n int) uint64 { return uint64(binary.LittleEndian.Uint32(element[4*n:])) }
		key, value := number(1), number(1)+number(2)
		end := value + number(3)
		switch size := uint64(len(element)); {
		case p.flags == leafPage && end <= size:
			visit(element[key:value], element[value:end], uint32(number(0)))
		case p.flags == branchPage && number(0)+number(1) <= size:
			children = append(children, binary.LittleEndian.Uint64(element[8:]))
		default:
			f.problem(p.at, fmt.Sprintf("element %d lies outside of its page", i))
		}
	}
	return children
}

// bucket visits everything in a bucket, given the value that the root bucket has of it. A small one stands within it.
func (f *file) bucket(value []byte, visit func(key, value []byte, flags uint32)) {
	if len(value) < bucketHeader {
		f.problem(0, "a bucket without a header")
		return
	}
	if root := binary.LittleEndian.Uint64(value); root != 0 {
		f.each(root, 0, visit)
		return
	}
	value = value[bucketHeader:]
	if len(value) < pageHeader {
		f.problem(0, "a small bucket without a page")
		return
	}
	p, err := newPage(value, 0)
	if err != nil || p.flags != leafPage {
		f.problem(0, "a small bucket that is no leaf")
		return
	}
	f.visit(p, visit)
}
