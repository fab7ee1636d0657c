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
// to budget.
func decompress(compression string, packed io.Reader, budget *extractionBudget) (io.ReadCloser, error) {
	var unpacked io.ReadCloser
	var err error
	if compression == gzipCompression {
		unpacked, err = newGzipReader(packed)
	} else {
		unpacked, err = newZstdReader(packed, budget)
	}
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{&meteredReader{unpacked, budget}, unpacked}, nil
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
func newGzipReader(packed io.Reader) (io.ReadCloser, error) {
	r := gzipReaders.Get().(*gzipReader)
	r.input.Reset(packed)
	r.err = nil
	err := r.nextMember()
	// Do not return gzip.ErrHeader for the first header, because describeError takes that error to
	// mean that unexpected data follows the stream.
	if errors.Is(err, gzip.ErrHeader) {
		err = errors.New("the gzip header is invalid")
	}
	return r, err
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
	// maxOneShotZstdSize is the compressed size in bytes below which Zstandard data is decoded in
	// one call if possible. A streaming decoder would allocate the declared window, which may be
	// much larger than the whole content.
	maxOneShotZstdSize = 8 << 10
	// maxSmallZstdSize is the compressed size in bytes from which the budget has room for any window.
	maxSmallZstdSize = 64 << 10
	// minOneShotZstdBuffer is the minimum size in bytes of the output buffer for decoding Zstandard
	// data in one call. It is large enough for an empty tar archive, whose 10 KiB of zeros compress to
	// about 20 bytes.
	minOneShotZstdBuffer = 16 << 10
	// usualZstdWindow is the window in bytes that the zstd tool writes at its default level.
	usualZstdWindow = 2 << 20
	// largeZstdWindow is the window in bytes that the zstd tool writes at its highest regular level.
	largeZstdWindow = 8 << 20
	// maxZstdWindow is the largest window in bytes that the zstd tool reads by default.
	maxZstdWindow = 128 << 20
)

// oneShotDecoder returns the shared decoder for small Zstandard inputs. It is shared because a
// decoder takes more memory than such an input.
var oneShotDecoder = sync.OnceValue(func() *zstd.Decoder {
	// the options are constant and valid
	decoder, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecodeAllCapLimit(true))
	return decoder
})

// newZstdReader returns a reader that decompresses Zstandard data. The window that the first frame
// declares is charged to budget, unless the data is small: see growingZstdReader.
func newZstdReader(packed io.Reader, budget *extractionBudget) (io.ReadCloser, error) {
	head, err := io.ReadAll(io.LimitReader(packed, maxSmallZstdSize))
	if err != nil {
		return nil, err
	}
	isTiny := len(head) < maxOneShotZstdSize
	if isTiny {
		unpacked, err := decodeZstd(head, max(64*int64(len(head)), minOneShotZstdBuffer))
		isTruncated := errors.Is(err, io.ErrUnexpectedEOF) && !bytes.HasSuffix(head, []byte{0})
		if err == nil || isTruncated || errors.Is(err, zstd.ErrCRCMismatch) {
			return unpacked, err
		}
	}
	window, room := zstdWindow(head), min(max(budget.left().bytesLeft, 0), largeZstdWindow)
	isSmallFrame := len(head) < maxSmallZstdSize && bytes.LastIndex(head, []byte(zstdMagic)) == 0
	if isSmallFrame && largeZstdWindow < window && window <= maxZstdWindow && budget.chargeWindow(usualZstdWindow) {
		r := &growingZstdReader{frame: head, declared: window, budget: budget}
		return r, r.restart(usualZstdWindow / 2)
	}
	if window > maxZstdWindow || !budget.chargeWindow(int64(window)) {
		if isTiny { // the content may be much smaller than the window
			if unpacked, err := decodeZstd(head, room); !errors.Is(err, zstd.ErrDecoderSizeExceeded) {
				return unpacked, err
			}
		}
		if window <= largeZstdWindow {
			return nil, errSizeLimit
		}
		return nil, zstd.ErrWindowSizeExceeded
	}
	// a later frame may need more
	return streamZstd(io.MultiReader(bytes.NewReader(head), packed), max(window, uint64(room))), nil
}

// decodeZstd decodes packed in one call. It fails if the content has more than limit bytes.
func decodeZstd(packed []byte, limit int64) (io.ReadCloser, error) {
	unpacked, err := oneShotDecoder().DecodeAll(packed, make([]byte, 0, limit))
	if err != nil {
		return nil, err
	}
	return io.NopCloser(bytes.NewReader(unpacked)), nil
}

// zstdWindow returns the window in bytes that the frame at the start of head needs, and at least
// usualZstdWindow.
func zstdWindow(head []byte) uint64 {
	var header zstd.Header
	_ = header.Decode(head) // the decoder reports an invalid header
	if header.SingleSegment {
		return max(header.FrameContentSize, usualZstdWindow)
	}
	return max(header.WindowSize, usualZstdWindow)
}

// A growingZstdReader decodes a small frame that declares a huge window, as `zstd --long`
// does whatever the size of the content. No match reaches back further than the output
// so far, so it begins with a small window, and starts over with a larger one before the output
// fills it. Each window is charged to the budget.
type growingZstdReader struct {
	io.ReadCloser
	budget                   *extractionBudget
	frame                    []byte
	declared, window, output uint64 // bytes
}

func (r *growingZstdReader) Read(p []byte) (int, error) {
	const maxBlockSize = 128 << 10 // the decoder is at most one block ahead
	if r.window < r.declared && r.output+maxBlockSize >= r.window {
		larger := min(4*r.window, maxZstdWindow)
		if !r.budget.chargeWindow(int64(larger)) {
			return 0, errSizeLimit
		}
		_ = r.Close() // cannot fail
		if err := r.restart(larger); err != nil {
			return 0, err
		}
	}
	n, err := r.ReadCloser.Read(p)
	r.output += uint64(n)
	return n, err
}

// restart decodes the frame up to the current position again, as if it declared the given window.
func (r *growingZstdReader) restart(window uint64) error {
	var header zstd.Header
	blocks, _ := header.DecodeAndStrip(r.frame) // zstdWindow has found a window in it
	header.SingleSegment, header.WindowSize, r.window = false, window, window
	start, _ := header.AppendTo(nil) // never fails
	r.ReadCloser = streamZstd(bytes.NewReader(append(start, blocks...)), window)
	_, err := io.CopyN(io.Discard, r.ReadCloser, int64(r.output))
	return err
}

// A zstdReader is a streaming Zstandard decoder.
type zstdReader struct {
	decoder *zstd.Decoder
	input   zeroCounter
	// padding follows the input, and is as long as a magic number. The decoder thus finds a wrong one
	// after the last frame, however few zeros follow that. Any other use of it means a truncation.
	padding bytes.Reader
	err     error // that ended the stream
}

// streamZstd returns a zstdReader for frames whose window has at most maxWindow bytes.
func streamZstd(packed io.Reader, maxWindow uint64) *zstdReader {
	r := new(zstdReader)
	r.padding.Reset(make([]byte, len(zstdMagic)))
	r.input.Reader = io.MultiReader(packed, &r.padding)
	r.decoder, _ = zstd.NewReader(&r.input, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true),
		zstd.WithDecoderMaxWindow(maxWindow)) // the options are valid
	return r
}

func (r *zstdReader) Read(p []byte) (n int, _ error) {
	if r.err != nil {
		return 0, r.err
	}
	n, r.err = r.decoder.Read(p)
	isPastFrames := errors.Is(r.err, zstd.ErrMagicMismatch)
	if isPastFrames && r.input.zeros >= len(zstdMagic) && checkPadding(&r.input) == nil {
		r.err = io.EOF
	} else if !isPastFrames && r.padding.Len() < len(zstdMagic) {
		n, r.err = 0, io.ErrUnexpectedEOF
	}
	return n, r.err
}

func (r *zstdReader) Close() error {
	r.decoder.Close()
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
