package archives

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// A header is what an archive says of a member.
type header struct {
	name   string
	mode   fs.FileMode // its type
	size   int64       // -1 where nothing is said
	sure   bool        // the file has as many bytes, and nothing is unpacked
	target string      // of a hard link
}

// A visitor takes a member of an archive. The content can be read until it returns; its error ends the walk.
type visitor func(h header, content io.Reader) error

// walk calls visit for each member of an archive. What is unpacked is taken from the budget.
func walk(fsys fs.FS, name string, f format, budget *budget, visit visitor) error {
	file, err := fsys.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	if f.compression != "" {
		unpacked, err := decompress(f.compression, file, budget)
		if err != nil {
			unpacked = failing{err}
		}
		defer unpacked.Close()
		if f.container == tarContainer {
			return walkTar(unpacked, 0, budget, visit)
		}
		return visit(header{name: unpackedName(path.Base(name)), size: -1}, unpacked)
	}
	info, err := file.Stat()
	at, ok := file.(io.ReaderAt)
	switch {
	case err != nil:
		return err
	case !ok:
		return errors.New("it can only be read from its beginning on")
	case f.container == zipContainer:
		return walkZip(at, info.Size(), budget, visit)
	}
	if err := walkTar(file, info.Size(), budget, visit); err != nil {
		return err
	}
	last := make([]byte, blockSize)
	if _, err := at.ReadAt(last, info.Size()-blockSize); err != nil || !bytes.Equal(last, make([]byte, blockSize)) {
		return errors.New("it has no end mark: it may have been cut off")
	}
	return nil
}

// tarModes has the kinds of members. Others are labels, or of their maker's own.
var tarModes = map[byte]fs.FileMode{
	tar.TypeReg: 0, tar.TypeCont: 0, tar.TypeGNUSparse: 0, tar.TypeLink: 0,
	tar.TypeDir: fs.ModeDir, tar.TypeSymlink: fs.ModeSymlink, tar.TypeChar: fs.ModeDevice, tar.TypeBlock: fs.ModeDevice, tar.TypeFifo: fs.ModeNamedPipe,
}

// walkTar visits the members of an archive. The size is that of a plain one, which no member exceeds: its header is sure then.
func walkTar(stream io.Reader, size int64, budget *budget, visit visitor) error {
	members := tar.NewReader(stream)
	for {
		found, err := members.Next()
		switch {
		case errors.Is(err, io.EOF):
			_, err := io.Copy(io.Discard, stream) // a checksum may follow
			return err
		case err != nil && !errors.Is(err, tar.ErrInsecurePath): // every name is only a label
			return err
		}
		mode, known := tarModes[found.Typeflag]
		if !known {
			continue
		}
		h, content := header{name: found.Name, mode: mode, size: found.Size, sure: size > 0 && found.Size <= size}, io.Reader(members)
		if found.Typeflag == tar.TypeLink {
			h.target = found.Linkname
		} else if isSparse(found) { // it is larger than what is packed
			h.sure, content = false, &metered{members, budget}
		}
		if err := visit(h, content); err != nil {
			return err
		}
	}
}

func isSparse(h *tar.Header) bool {
	for key := range h.PAXRecords {
		if strings.HasPrefix(key, "GNU.sparse.") {
			return true
		}
	}
	return h.Typeflag == tar.TypeGNUSparse
}

func walkZip(at io.ReaderAt, size int64, budget *budget, visit visitor) error {
	reader, err := zip.NewReader(at, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // every name is only a label
		return err
	}
	reader.RegisterDecompressor(zstd.ZipMethodWinZip, func(r io.Reader) io.ReadCloser {
		unpacked, err := unpackFrames(r, budget)
		if err != nil {
			return failing{err}
		}
		return unpacked
	})
	for _, file := range reader.File {
		h := header{name: file.Name, mode: file.Mode().Type(), size: int64(min(file.UncompressedSize64, 1<<62))}
		if strings.HasSuffix(file.Name, `\`) {
			h.mode = fs.ModeDir
		}
		content, err := file.Open()
		if file.Flags&1 != 0 {
			err = errors.New("it is encrypted")
		}
		if err != nil {
			content = failing{err}
		}
		err = visit(h, &metered{content, budget})
		_ = content.Close() // it was only read
		if err != nil {
			return err
		}
	}
	return nil
}

// failing is what cannot be read.
type failing struct{ error }

func (f failing) Read([]byte) (int, error) { return 0, f.error }
func (f failing) Close() error             { return nil }
