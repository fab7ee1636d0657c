package archives

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// A memberHeader describes a member of an archive, independently of the archive's format.
type memberHeader struct {
	name string
	mode fs.FileMode // type bits only
	size int64       // declared bytes; -1 if the format declares no size
	// offset is where the member begins in the archive file, if it is stored there whole and
	// uncompressed. It is 0 otherwise.
	offset     int64
	linkTarget string // empty unless the member is a hard link
}

// isOnlyMember reports whether h describes the content of a compressed file that is not an archive,
// such as a.json.gz.
func (h memberHeader) isOnlyMember() bool { return h.size < 0 }

// A memberVisitor is called for each member of an archive. content is valid until the call returns.
// A non-nil error ends the walk.
type memberVisitor func(h memberHeader, content io.Reader) error

// walkMembers calls visit for each member of the archive, in stored order.
// Decompressed bytes are charged to a.budget.
func (a *archive) walkMembers(kind format, visit memberVisitor) error {
	file, err := a.openFile()
	if err != nil {
		return err
	}
	defer file.Close()
	if kind.compression != "" {
		unpacked := decompress(kind.compression, file, a.budget)
		defer unpacked.Close()
		if kind.container == tarContainer {
			return walkTar(unpacked, a.budget, visit)
		}
		return visit(memberHeader{name: TrimCompressionExt(path.Base(a.path)), size: -1}, unpacked)
	}
	info, err := file.Stat()
	readerAt, ok := file.(io.ReaderAt)
	switch {
	case err != nil:
		return err
	case !ok:
		return errSequential
	case kind.container == zipContainer:
		return walkZip(readerAt, info.Size(), a.budget, visit)
	}
	return walkTar(io.NewSectionReader(readerAt, 0, info.Size()), a.budget, visit)
}

// A markerReader detects the block of zeros that ends a tar archive. Package tar returns io.EOF both
// there and if the data just stops between two members.
type markerReader struct {
	io.Reader
	isAtMarker bool // the last block that was read on its own, as a header is, begins with a zero
}

func (r *markerReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if len(p) == tarBlockSize && n > 0 {
		r.isAtMarker = p[0] == 0
	}
	return n, err
}

// Seek lets package tar skip the members of an uncompressed archive.
func (r *markerReader) Seek(offset int64, whence int) (int64, error) {
	if file, ok := r.Reader.(io.Seeker); ok {
		return file.Seek(offset, whence)
	}
	return 0, errSequential
}

// tarModes maps the supported tar type flags to file modes. Members of other types, such as volume
// labels and vendor extensions, are skipped.
var tarModes = map[byte]fs.FileMode{
	tar.TypeReg: 0, tar.TypeCont: 0, tar.TypeGNUSparse: 0, tar.TypeLink: 0,
	tar.TypeDir: fs.ModeDir, tar.TypeSymlink: fs.ModeSymlink, tar.TypeChar: fs.ModeDevice,
	tar.TypeBlock: fs.ModeDevice, tar.TypeFifo: fs.ModeNamedPipe,
}

// walkTar calls visit for each member of a tar stream. An uncompressed archive is passed as an
// *io.SectionReader: its members then get offsets, and are skipped without being read.
func walkTar(stream io.Reader, budget *extractionBudget, visit memberVisitor) error {
	blocks := &markerReader{Reader: stream}
	members := tar.NewReader(blocks)
	for {
		blocks.isAtMarker = false
		tarHeader, err := members.Next()
		switch {
		case errors.Is(err, io.EOF) && blocks.isAtMarker:
			return checkPadding(stream)
		// member names are never used as paths on disk
		case err != nil && !errors.Is(err, tar.ErrInsecurePath):
			return err
		}
		mode, known := tarModes[tarHeader.Typeflag]
		if !known {
			continue
		}
		header := memberHeader{name: tarHeader.Name, mode: mode, size: tarHeader.Size}
		content := io.Reader(members)
		if tarHeader.Typeflag == tar.TypeLink {
			header.linkTarget = tarHeader.Linkname
		} else if isSparse(tarHeader) { // holes expand like compressed data
			content = &meteredReader{members, budget}
		} else if file, ok := stream.(*io.SectionReader); ok {
			if offset, _ := file.Seek(0, io.SeekCurrent); header.size <= file.Size()-offset {
				header.offset = offset
			}
		}
		if err := visit(header, content); err != nil {
			return err
		}
	}
}

// checkPadding returns an error unless rest, the data after a tar archive or a compressed stream,
// consists of zeros. It reads rest to the end, so that a decompressor verifies its checksum.
func checkPadding(rest io.Reader) error {
	buffer := make([]byte, 8*tarBlockSize)
	for {
		n, err := rest.Read(buffer)
		switch {
		case bytes.Count(buffer[:n], []byte{0}) < n:
			return errDataAfterEnd
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		}
	}
}

func isSparse(header *tar.Header) bool {
	for key := range header.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return header.Typeflag == tar.TypeGNUSparse
}

func walkZip(readerAt io.ReaderAt, size int64, budget *extractionBudget, visit memberVisitor) error {
	reader, err := zip.NewReader(readerAt, size)
	// member names are never used as paths on disk
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return err
	}
	reader.RegisterDecompressor(zstd.ZipMethodWinZip, newZstdReader)
	if err := commonRefusal(reader.File); err != nil {
		return err
	}
	for _, file := range reader.File {
		header := memberHeader{
			name: file.Name,
			mode: file.Mode().Type(),
			size: int64(min(file.UncompressedSize64, 1<<62)),
		}
		if strings.HasSuffix(file.Name, `\`) {
			header.mode = fs.ModeDir
		}
		content, err := file.Open()
		if err = cmp.Or(refusalOf(file), err); err != nil {
			content = errReader{err}
		}
		err = visit(header, &meteredReader{content, budget})
		_ = content.Close() // read-only, so the error does not matter
		if err != nil {
			return err
		}
	}
	return nil
}

// refusalOf returns the reason why the content of an intact zip member cannot be read, or nil.
func refusalOf(file *zip.File) error {
	const encryptedFlag = 1
	switch {
	case file.Flags&encryptedFlag != 0:
		return errPassword
	case file.Method != zip.Store && file.Method != zip.Deflate && file.Method != zstd.ZipMethodWinZip:
		return zip.ErrAlgorithm
	}
	return nil
}

// commonRefusal returns the first refusal of files if no compressed file among them can be read.
// Tools store tiny files as they are, whatever method was chosen.
func commonRefusal(files []*zip.File) (refusal error) {
	const tinySize = 256 // bytes
	for _, file := range files {
		err := refusalOf(file)
		if err == nil && (file.Method != zip.Store || file.UncompressedSize64 > tinySize) {
			return nil
		}
		refusal = cmp.Or(refusal, err)
	}
	return refusal
}

// An errReader is an io.ReadCloser whose Read always returns the wrapped error.
type errReader struct{ error }

func (r errReader) Read([]byte) (int, error) { return 0, r.error }
func (r errReader) Close() error             { return nil }
