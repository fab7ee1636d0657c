package archives

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// A format is how an archive is made. The zero value stands for what is no archive.
type format struct {
	container, compression string
	foreign                string // the name of a format that is not read
}

const (
	noContainer  = "" // one file, without a name
	tarContainer = "tar"
	zipContainer = "zip"
	gzipped      = "gzip"
	zstandard    = "zstd"
)

// magic has formats by their first bytes.
var magic = map[string]format{
	"\x1f\x8b\x08": {compression: gzipped}, "\x28\xb5\x2f\xfd": {compression: zstandard},
	"PK\x03\x04": {container: zipContainer}, "PK\x05\x06": {container: zipContainer},
	"\xfd7zXZ\x00": {foreign: "xz"}, "BZh": {foreign: "bzip2"}, "\x04\x22\x4d\x18": {foreign: "lz4"},
	"7z\xbc\xaf\x27\x1c": {foreign: "7-Zip"}, "Rar!\x1a\x07": {foreign: "RAR"},
}

// byMagic tells a format from the first bytes of a file.
func byMagic(head []byte) (found format) {
	for n := 3; n <= min(len(head), 6) && found == (format{}); n++ {
		found = magic[string(head[:n])]
	}
	if len(head) > 3 && head[0]&0xf0 == 0x50 && string(head[1:4]) == "\x2a\x4d\x18" { // a frame to be skipped
		found.compression = zstandard
	}
	return found
}

const blockSize = 512 // of a tar

// formatOf tells from the first bytes of a file what it is.
func formatOf(fsys fs.FS, name string, budget *budget) (format, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return format{}, err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, blockSize))
	if err != nil {
		return format{}, err
	}
	found := byMagic(head)
	if found.compression != "" {
		unpacked, err := decompress(found.compression, io.MultiReader(bytes.NewReader(head), f), budget)
		if err != nil {
			return found, nil //nolint:nilerr // opening it says why
		}
		defer unpacked.Close()
		head, _ = io.ReadAll(io.LimitReader(unpacked, blockSize))
	}
	if found.container == noContainer && isTar(head) {
		found.container, found.foreign = tarContainer, ""
	}
	return found, nil
}

// IsPacked reports whether a file that starts like this is compressed.
func IsPacked(head []byte) bool { return byMagic(head).compression != "" }

// isTar reports whether a block is the header of a tar: its checksum is right.
func isTar(block []byte) bool {
	if len(block) < blockSize || block[0] == 0 {
		return false
	}
	_, err := tar.NewReader(bytes.NewReader(block)).Next()
	return !errors.Is(err, tar.ErrHeader)
}

// decompress unpacks a stream within a budget.
func decompress(how string, packed io.Reader, budget *budget) (io.ReadCloser, error) {
	var unpacked io.ReadCloser
	var err error
	if how == gzipped {
		unpacked, err = gzip.NewReader(packed)
	} else {
		unpacked, err = unpackFrames(packed, budget)
	}
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{&metered{unpacked, budget}, unpacked}, nil
}

const (
	// smallFrames is the size up to which Zstandard is unpacked as a whole if possible: its window may be much larger than
	// everything there is.
	smallFrames = 8 << 10
	// usualWindow is what zstd uses at most without being told to, and maxWindow what it unpacks without being told to.
	usualWindow, maxWindow = 8 << 20, 128 << 20
)

// wholeDecoder is one decoder for everybody: it is larger than what it decodes.
var wholeDecoder = sync.OnceValue(func() *zstd.Decoder {
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true)) // no option can be wrong
	return decoder
})

// unpackFrames unpacks Zstandard. The window that the first frame asks for counts as unpacked bytes.
func unpackFrames(packed io.Reader, budget *budget) (io.ReadCloser, error) {
	head, err := io.ReadAll(io.LimitReader(packed, smallFrames))
	if err != nil {
		return nil, err
	}
	if len(head) < smallFrames {
		text, err := wholeDecoder().DecodeAll(head, make([]byte, 0, 64*len(head)))
		switch {
		case err == nil:
			return io.NopCloser(bytes.NewReader(text)), nil
		case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, zstd.ErrCRCMismatch):
			return nil, err
		}
	}
	var header zstd.Header
	_ = header.Decode(head) // the decoder says what is wrong with it
	window := max(header.WindowSize, usualWindow)
	if header.SingleSegment {
		window = max(header.FrameContentSize, usualWindow)
	}
	if window > maxWindow || budget.take(int64(window)) != nil {
		return nil, zstd.ErrWindowSizeExceeded
	}
	decoder, err := zstd.NewReader(io.MultiReader(bytes.NewReader(head), packed), zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(window))
	if err != nil {
		return nil, err
	}
	return decoder.IOReadCloser(), nil
}

// compressedExtensions are what compression adds to the name of a file.
var compressedExtensions = []string{".gz", ".gzip", ".zst", ".zstd"}

// unpackedName is the name of the file that a compressed one holds.
func unpackedName(name string) string {
	if extension := path.Ext(name); extension != name && slices.Contains(compressedExtensions, strings.ToLower(extension)) {
		return strings.TrimSuffix(name, extension)
	}
	return name
}

// Stem is the name of an archive without what says that it is one: "metadata" of "metadata.tar.gz".
func Stem(name string) string {
	name = unpackedName(name)
	if NamesArchive(name) {
		return strings.TrimSuffix(name, path.Ext(name))
	}
	return name
}

// NamesArchive reports whether a file is called like an archive.
func NamesArchive(name string) bool {
	return slices.Contains([]string{".tar", ".zip", ".tgz", ".tzst"}, strings.ToLower(path.Ext(unpackedName(name))))
}
