package archives

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// This file decodes gzip and Zstandard. Both readers ignore zeros after the last frame, with which
// bsdtar fills up the last block that it writes to a pipe.

// decompress returns a reader that decompresses a gzip or Zstandard stream and charges its output
// to budget. Its Read also reports an invalid header. It must be closed once.
func decompress(compression string, packed io.Reader, budget *extractionBudget) io.ReadCloser {
	newReader := newZstdReader
	if compression == gzipCompression {
		newReader = newGzipReader
	}
	unpacked := newReader(packed)
	return struct {
		io.Reader
		io.Closer
	}{&meteredReader{unpacked, budget}, unpacked}
}

// A gzipReader is a gzip.Reader that returns to gzipReaders when it is closed.
type gzipReader struct {
	gzip.Reader
	input bufio.Reader
	err   error // that ended the stream
}

// gzipReaders holds unused *gzipReader values, each of which is larger than a typical archive.
var gzipReaders = sync.Pool{New: func() any { return new(gzipReader) }}

// newGzipReader returns a reader that decompresses gzip data. It must be closed at most once.
func newGzipReader(packed io.Reader) io.ReadCloser {
	r := gzipReaders.Get().(*gzipReader)
	r.input.Reset(packed)
	r.err = r.nextMember()
	// Do not return gzip.ErrHeader for the first header, because describeError takes that error to
	// mean that unexpected data follows the stream.
	if errors.Is(r.err, gzip.ErrHeader) {
		r.err = errors.New("the gzip header is invalid")
	}
	return r
}

// nextMember reads the header of the next gzip member.
func (r *gzipReader) nextMember() error {
	defer r.Multistream(false)
	return r.Reset(&r.input)
}

func (r *gzipReader) Read(p []byte) (n int, _ error) {
	if r.err != nil {
		return 0, r.err
	}
	if n, r.err = r.Reader.Read(p); errors.Is(r.err, io.EOF) {
		r.err = r.afterMember()
	}
	return n, r.err
}

// afterMember begins the next gzip member, or returns io.EOF if only zeros follow.
func (r *gzipReader) afterMember() error {
	switch next, err := r.input.Peek(1); {
	case err != nil:
		return err
	case next[0] == gzipMagic[0]:
		return r.nextMember()
	case checkPadding(&r.input) != nil:
		return gzip.ErrHeader
	}
	return io.EOF
}

func (r *gzipReader) Close() error {
	r.input.Reset(nil)
	gzipReaders.Put(r)
	return nil
}

const (
	// maxZstdWindow is the largest window in bytes that the zstd tool reads by default.
	maxZstdWindow = 128 << 20
	// maxSmallZstdSize and maxSmallZstdContent limit the bytes of a stream, and of its content, that is
	// decoded in one call. That needs no window, which a frame may declare far larger than its content.
	maxSmallZstdSize, maxSmallZstdContent = 32 << 10, 1 << 20
)

// A zstdReader is a Zstandard decoder that returns to zstdReaders when it is closed.
type zstdReader struct {
	decoder *zstd.Decoder
	small   []byte // the buffer for maxSmallZstdContent
	input   zeroCounter
	// padding follows the input, and is as long as a magic number. The decoder thus finds a wrong one
	// after the last frame, however few zeros follow that. Any other use of it means a truncation.
	padding bytes.Reader
	output  io.Reader
	err     error // that ended the stream
}

// zstdReaders holds unused *zstdReader values, which keep the memory for their windows.
var zstdReaders = sync.Pool{New: func() any {
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(maxZstdWindow), zstd.WithDecodeAllCapLimit(true)) // the options are valid
	return &zstdReader{decoder: decoder, small: make([]byte, 0, maxSmallZstdContent)}
}}

// newZstdReader returns a reader that decompresses Zstandard data. It must be closed at most once.
func newZstdReader(packed io.Reader) io.ReadCloser {
	r := zstdReaders.Get().(*zstdReader)
	r.padding.Reset(make([]byte, len(zstdMagic)))
	buffered := bufio.NewReaderSize(packed, maxSmallZstdSize)
	if whole, err := buffered.Peek(maxSmallZstdSize); errors.Is(err, io.EOF) {
		if content, err := r.decoder.DecodeAll(whole, r.small); err == nil {
			r.output, r.err = bytes.NewReader(content), nil
			return r
		}
	}
	r.input = zeroCounter{Reader: io.MultiReader(buffered, &r.padding)}
	r.output, r.err = r.decoder, r.decoder.Reset(&r.input)
	return r
}

func (r *zstdReader) Read(p []byte) (n int, _ error) {
	if r.err != nil {
		return 0, r.err
	}
	n, r.err = r.output.Read(p)
	isPastFrames := errors.Is(r.err, zstd.ErrMagicMismatch)
	if isPastFrames && r.input.zeros >= len(zstdMagic) && checkPadding(&r.input) == nil {
		r.err = io.EOF
	} else if !isPastFrames && r.padding.Len() < len(zstdMagic) {
		n, r.err = 0, io.ErrUnexpectedEOF
	}
	return n, r.err
}

func (r *zstdReader) Close() error {
	_ = r.decoder.Reset(nil) // releases the buffers of an unfinished frame
	r.input.Reader = nil
	zstdReaders.Put(r)
	return nil
}

// A zeroCounter counts the zeros at the end of what was read from it.
type zeroCounter struct {
	io.Reader
	zeros int
}

func (c *zeroCounter) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	rest := bytes.TrimRight(p[:n], "\x00")
	if len(rest) > 0 {
		c.zeros = 0
	}
	c.zeros += n - len(rest)
	return n, err
}
