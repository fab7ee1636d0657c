package archives

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
	"restate-lint/internal/testing/testalloc"
)

// smallFiles make an archive that is small enough to truncate or corrupt at every byte.
var smallFiles = fileMap{"a/first": strings.Repeat("first ", 30), "b": "second", "c/d/third": strings.Repeat("0123456789", 100)}

// checkPrefixes fails the test unless every file in tree is a prefix of its original in smallFiles.
// It returns the number of complete files.
func checkPrefixes(t *testing.T, tree *FS, description string) (complete int) {
	t.Helper()
	for name, text := range readAllFiles(t, tree) {
		name = strings.TrimPrefix(name, "x/")
		if name == "x" { // too short to be recognized as an archive
			continue
		}
		// start of the next zip record
		text = strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(text, "PK\x07"), "PK"), "P")
		want, ok := smallFiles[name]
		if !ok {
			t.Fatalf("%s: found the file %q, want only members of the archive", description, name)
		}
		if !strings.HasPrefix(want, text) {
			t.Fatalf("%s: %s is %.60q, want a prefix of %.60q", description, name, text, want)
		}
		if text == want {
			complete++
		}
	}
	return complete
}

func TestFS_ReadsPrefixOfTruncatedArchive(t *testing.T) {
	for name, packed := range archivesInAllFormats(t, smallFiles) {
		t.Run(name, func(t *testing.T) {
			// A zip is read through its central directory, which truncation removes.
			isZip := strings.HasSuffix(name, "zip")
			before := 0
			for end := range len(packed) {
				tree := newTestFS(map[string][]byte{"x": packed[:end]})
				whole := checkPrefixes(t, tree, fmt.Sprintf("truncated at %d", end))
				if whole < before && !isZip {
					t.Fatalf("truncated at %d: %d files are complete, but %d were in a shorter prefix", end, whole, before)
				}
				before = whole
				if f, _ := detectFormat(tree.index.base, "x", newBudget(1<<20)); f.container == noContainer {
					continue // too short to be recognized as an archive
				}
				if name == "a-tar" && len(packed)-end <= tarBlockSize {
					continue // one zero block suffices as the end marker of a tar
				}
				if formatReadErrors(tree) == "" {
					t.Fatalf("truncated at %d of %d: ReadErrors() is empty, want an error", end, len(packed))
				}
			}
			// The zstd data is a single block.
			if before != len(smallFiles) && name != "a-tar-zst" && !isZip {
				t.Errorf("without the last byte, %d files are complete, want %d", before, len(smallFiles))
			}
		})
	}
}

func TestFS_ReadsPrefixOfTruncatedCompressedFile(t *testing.T) {
	original := smallFiles["c/d/third"]
	for name, packed := range map[string][]byte{
		"gzip": makeGzip(t, []byte(original)),
		"zstd": makeZstd(t, []byte(original)),
	} {
		t.Run(name, func(t *testing.T) {
			for end := 20; end < len(packed); end++ {
				tree := newTestFS(map[string][]byte{"x": packed[:end]})
				if text := readAllFiles(t, tree)["x"]; !strings.HasPrefix(original, text) {
					t.Fatalf("truncated at %d: read %q, want a prefix of the original", end, text)
				}
				if formatReadErrors(tree) == "" {
					t.Fatalf("truncated at %d: ReadErrors() is empty, want an error", end)
				}
			}
		})
	}
}

// The members before a damaged tar header are readable, and the damage is reported.
func TestFS_StopsAtDamagedTarHeader(t *testing.T) {
	packed := makeTar(t, smallFiles)
	packed[1024] ^= 1
	for _, text := range [][]byte{packed, makeGzip(t, packed)} {
		tree := newTestFS(map[string][]byte{"x": text})
		checkFiles(t, readAllFiles(t, tree), fileMap{"x/a/first": smallFiles["a/first"]})
		if got, want := formatReadErrors(tree), "x: "+ErrShifted.Error(); got != want {
			t.Errorf("ReadErrors() = %q, want %q", got, want)
		}
	}
}

func TestFS_ReportsFlippedBits(t *testing.T) {
	for name, packed := range archivesInAllFormats(t, smallFiles) {
		random := property.Rand(7)
		for i := 0; i < len(packed); i += 1 {
			damaged := bytes.Clone(packed)
			damaged[i] ^= 1 << random.IntN(8)
			tree := newTestFS(map[string][]byte{"x": damaged})
			got := readAllFiles(t, tree)
			if len(got) > 100 {
				t.Fatalf("%s: byte %d became %q: read %d files, want at most 100", name, i, damaged[i], len(got))
			}
			// Every format but uncompressed tar protects its content with a checksum.
			for file, text := range got {
				if want, ok := smallFiles[strings.TrimPrefix(file, "x/")]; ok && text != want &&
					formatReadErrors(tree) == "" && name != "a-tar" {
					t.Fatalf("%s: byte %d became %q: %s is %.60q and no problem is reported", name, i, damaged[i], file, text)
				}
			}
		}
	}
}

// newLimitedFS returns an FS with the file x, from which so many bytes and members may be extracted.
func newLimitedFS(x []byte, bytes, members int64) *FS {
	tree := newTestFS(map[string][]byte{"x": x})
	tree.index.budget = new(extractionBudget)
	tree.index.budget.bytesLeft.Store(bytes)
	tree.index.budget.membersLeft.Store(members)
	return tree
}

func TestFS_StopsDecompressionBombAtLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	const sizeLimit = 1 << 20
	zeros := compressibleText(300) + strings.Repeat("\x00", 16<<20)
	first := fileMap{"1": "fine", "2": zeros, "3": "behind"}
	large := errSizeLimit.Error()
	for name, test := range map[string]struct {
		packed        []byte
		firstReadable bool // the member before the bomb is readable
		want          string
	}{
		"gz":      {makeGzip(t, []byte(zeros)), false, "x: " + large},
		"tar.gz":  {makeGzip(t, makeTar(t, first)), true, "bytes can be read: " + large},
		"zip":     {makeZip(t, zip.Deflate, first), true, "bytes can be read: " + large},
		"zst zip": {makeZip(t, zstd.ZipMethodWinZip, first), true, "bytes can be read: " + large},
		"in zip":  {makeZip(t, zip.Store, fileMap{"1": "fine", "y.gz": string(makeGzip(t, []byte(zeros)))}), true, "x/y: " + large},
	} {
		t.Run(name, func(t *testing.T) {
			tree := newLimitedFS(test.packed, sizeLimit, 1000)
			files := readAllFiles(t, tree)
			total := 0
			for _, text := range files {
				total += len(text)
			}
			if limit := sizeLimit + len(test.packed)*50; total > limit {
				t.Errorf("read %d bytes, want at most %d", total, limit)
			}
			if got := files["x/1"] == "fine"; got != test.firstReadable {
				t.Errorf("the member before the bomb is readable: %t, want %t", got, test.firstReadable)
			}
			if got := formatReadErrors(tree); !strings.Contains(got, test.want) {
				t.Errorf("ReadErrors() = %q, want it to contain %q", got, test.want)
			}
		})
	}
}

func TestFS_SizeLimitCoversAllMembers(t *testing.T) {
	text := strings.Repeat("some text ", 7_000)
	each := fileMap{"1": text, "2": text, "3": text, "4": text, "5": text}
	nested := make(fileMap)
	for name := range each {
		nested[name+".gz"] = string(makeGzip(t, []byte(text)))
	}
	for name, packed := range map[string][]byte{
		"tar.gz": makeGzip(t, makeTar(t, each)), "zip": makeZip(t, zip.Deflate, each), "gz in tar": makeTar(t, nested),
		"gz in zip": makeZip(t, zip.Store, nested),
	} {
		t.Run(name, func(t *testing.T) {
			tree := newLimitedFS(packed, 300_000, 1000)
			whole, total := 0, 0
			for _, got := range readAllFiles(t, tree) {
				total += len(got)
				if got == text {
					whole++
				}
			}
			if whole < 3 || whole > 4 {
				t.Errorf("%d of 5 files are complete, want 3 or 4", whole)
			}
			if total > 350_000 {
				t.Errorf("read %d bytes, want at most 350000", total)
			}
			if got := formatReadErrors(tree); !strings.Contains(got, errSizeLimit.Error()) {
				t.Errorf("ReadErrors() = %q, want it to contain %q", got, errSizeLimit)
			}
		})
	}
}

func TestFS_LimitsMemberCount(t *testing.T) {
	many := make(fileMap)
	for i := range 30 {
		many[fmt.Sprintf("%02d", i)] = "x"
	}
	for name, packed := range map[string][]byte{
		"tar": makeTar(t, many), "tar.gz": makeGzip(t, makeTar(t, many)), "zip": makeZip(t, zip.Store, many),
		"directories": makeTar(t, fileMap{strings.Repeat("d/", 30) + "x": ""}),
	} {
		t.Run(name, func(t *testing.T) {
			tree := newLimitedFS(packed, 1<<30, 20)
			if got := len(readAllFiles(t, tree)); got > 0 {
				t.Errorf("read %d files, want none", got)
			}
			const want = "x: the archive has more than 500,000 files: extract it first"
			if got := formatReadErrors(tree); got != want {
				t.Errorf("ReadErrors() = %q, want %q", got, want)
			}
		})
	}
}

// sparseArchives returns the archives in testdata by file name. GNU tar 1.34 wrote them, one in
// each sparse format that it supports. Each contains a file with a hole followed by the text "end".
func sparseArchives(t testing.TB) map[string][]byte {
	t.Helper()
	found := make(map[string][]byte)
	paths, err := filepath.Glob("testdata/*.tar.gz")
	if err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 {
		t.Fatal("testdata has no archives")
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		found[filepath.Base(path)] = text
	}
	return found
}

func TestFS_ReadsSparseFiles(t *testing.T) {
	whole := strings.Repeat("\x00", 1<<20) + "end\n"
	for name, packed := range sparseArchives(t) {
		for format, archive := range map[string][]byte{"compressed": packed, "plain": gunzip(t, packed)} {
			t.Run(name+"/"+format, func(t *testing.T) {
				tree := newLimitedFS(archive, 2<<20, maxMembers)
				files := readAllFiles(t, tree)
				if strings.HasPrefix(name, "hole") {
					checkFiles(t, files, fileMap{"x/hole": whole})
					return
				}
				if got, isRead := files["x/huge"]; isRead {
					t.Errorf("read %d bytes of the huge file, want a refusal", len(got))
				}
				want := " of 10737418244 bytes can be read: " + errSizeLimit.Error()
				if got := formatReadErrors(tree); !strings.Contains(got, want) {
					t.Errorf("ReadErrors() = %q, want it to contain %q", got, want)
				}
			})
		}
	}
}

func gunzip(t *testing.T, packed []byte) []byte {
	t.Helper()
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Sizes that a tiny archive declares must not be allocated.
func TestFS_SmallArchiveAllocatesLittle(t *testing.T) {
	const bound = maxSmallZstdContent + 512<<10 // the first is the fixed buffer of a decoder
	window := makeZstd(t, []byte(smallFiles["c/d/third"]), zstd.WithWindowSize(128<<20), zstd.WithSingleSegment(false))
	for name, packed := range map[string][]byte{
		"gz": makeGzip(t, bytes.Repeat([]byte{0}, 50_000)), "tar": makeTar(t, smallFiles),
		"zip": makeZip(t, zip.Deflate, smallFiles), "large window": window,
		"zip with a huge declared directory": func() []byte {
			text := makeZip(t, zip.Deflate, fileMap{"a": "b"})
			end := bytes.LastIndex(text, []byte("PK\x05\x06"))
			// member count and size of the central directory
			copy(text[end+8:], "\xff\xfe\xff\xfe\xff\xff\xff\x0f")
			return text
		}(),
	} {
		got := testalloc.Bytes(func() { readAllFiles(t, newTestFS(map[string][]byte{"x": packed})) })
		if got > bound {
			t.Errorf("%s: reading %d bytes allocated %d, want at most %d", name, len(packed), got, bound)
		}
	}
}

func FuzzFS(f *testing.F) {
	for _, packed := range archivesInAllFormats(f, smallFiles) {
		f.Add(packed)
		f.Add(packed[:len(packed)/2])
	}
	f.Add(makeGzip(f, []byte("x")))
	f.Add(makeZstd(f, []byte("x")))
	f.Add(makeZip(f, zip.Store, fileMap{"a.gz": string(makeGzip(f, makeTar(f, smallFiles)))}))
	for _, sparse := range sparseArchives(f) {
		f.Add(sparse)
	}
	const sizeLimit = 8 << 20
	f.Fuzz(func(t *testing.T, text []byte) {
		tree := newLimitedFS(text, sizeLimit, 1000)
		first, again := readAllFiles(t, tree), readAllFiles(t, tree)
		for name, content := range first {
			if again[name] != content {
				t.Fatalf("%q differs when it is read again", name)
			}
			if len(content) > 2*sizeLimit {
				t.Fatalf("%q has %d bytes, want at most %d", name, len(content), 2*sizeLimit)
			}
		}
	})
}

// A new database is mostly zeros, and a Zstandard window may be larger than the whole content. Both
// must be readable.
func TestFS_ReadsHighlyCompressedData(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	database := compressibleText(4000) + strings.Repeat("\x00", 16<<20)
	type options = []zstd.EOption
	for name, test := range map[string]struct {
		text    string
		options options
	}{
		"default":      {database, nil},
		"best":         {database, options{zstd.WithEncoderLevel(zstd.SpeedBestCompression)}},
		"large window": {compressibleText(300), options{zstd.WithWindowSize(64 << 20), zstd.WithSingleSegment(false)}},
		"two frames":   {compressibleText(3000), options{zstd.WithWindowSize(64 << 20)}},
	} {
		t.Run(name, func(t *testing.T) {
			packed := makeZstd(t, []byte(test.text), test.options...)
			if name == "two frames" {
				packed = append(packed, packed...)
				test.text += test.text
			}
			tree := newTestFS(map[string][]byte{"x": packed})
			checkFiles(t, readAllFiles(t, tree), fileMap{"x": test.text})
			if got := formatReadErrors(tree); got != "" {
				t.Errorf("ReadErrors() = %q, want none", got)
			}
		})
	}
}

// A compressor that knows the input size declares that size instead of a window.
func TestFS_ReadsSingleSegmentFrames(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	single, _ := zstd.NewWriter(nil, zstd.WithSingleSegment(true))
	database := compressibleText(30000) + compressibleText(20000)
	for name, text := range map[string]string{
		"small pack": database + strings.Repeat("\x00", 16<<20),
		"large pack": compressibleText(300_000),
	} {
		t.Run(name, func(t *testing.T) {
			tree := newTestFS(map[string][]byte{"x": single.EncodeAll([]byte(text), nil)})
			checkFiles(t, readAllFiles(t, tree), fileMap{"x": text})
		})
	}
}

// A series of exports has matches that reach back far.
func TestFS_ReadsSmallZstdWithAnyWindowAndPadding(t *testing.T) {
	first := compressibleText(1000)
	series := fileMap{"first": first, "last": first}
	for i := range 20 {
		series[fmt.Sprint("hour", i)] = strings.Repeat(fmt.Sprint(i, " "), 100_000)
	}
	for _, files := range []fileMap{{"a": "b"}, series} {
		plain := makeTar(t, files)
		single, _ := zstd.NewWriter(nil, zstd.WithSingleSegment(true))
		for name, packed := range map[string][]byte{
			"default":     makeZstd(t, plain, zstd.WithWindowSize(2<<20)),
			"-19":         makeZstd(t, plain, zstd.WithWindowSize(8<<20), zstd.WithSingleSegment(false)),
			"--long":      makeZstd(t, plain, zstd.WithWindowSize(maxZstdWindow), zstd.WithSingleSegment(false)),
			"no checksum": makeZstd(t, plain, zstd.WithEncoderCRC(false)),
			"known size":  single.EncodeAll(plain, nil),
			// pzstd precedes each frame with a skippable one, which holds its size.
			"pzstd -19": slices.Concat([]byte("\x50\x2a\x4d\x18\x04\x00\x00\x00size"),
				makeZstd(t, plain, zstd.WithWindowSize(8<<20), zstd.WithSingleSegment(false))),
		} {
			for _, zeros := range []int{0, 1, 2, 3, 4, 10240} {
				tree := newTestFS(map[string][]byte{"x": slices.Concat(packed, make([]byte, zeros))})
				got := readAllFiles(t, tree)
				if errs := formatReadErrors(tree); errs != "" || len(got) != len(files) || got["x/last"] != files["last"] {
					t.Errorf("%s with %d zeros: read %d of %d files, with the errors %q", name, zeros, len(got), len(files), errs)
				}
			}
			for missing := 1; missing <= 8; missing++ {
				tree := newTestFS(map[string][]byte{"x.tar.zst": packed[:len(packed)-missing]})
				readAllFiles(t, tree)
				if errs := formatReadErrors(tree); !strings.Contains(errs, "truncated") {
					t.Errorf("%s without its last %d bytes has the errors %q, want a truncation", name, missing, errs)
				}
			}
		}
	}
}

// A large window does not let a tiny file expand further.
func TestFS_RejectsBombWithHugeWindow(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a huge input")
	}
	packed := makeZstd(t, make([]byte, 2*baseSizeLimit), zstd.WithWindowSize(64<<20))
	tree := newTestFS(map[string][]byte{"x": packed})
	if got, isRead := readAllFiles(t, tree)["x"]; isRead {
		t.Errorf("read %d bytes, want a refusal", len(got))
	}
	want := "x: " + errSizeLimit.Error()
	if got := formatReadErrors(tree); got != want {
		t.Errorf("ReadErrors() = %q, want %q", got, want)
	}
}

// A tar can also be cut before it is compressed, which leaves the compressed stream intact. The
// content of a member, which may end in zeros, must not pass for the end marker.
func TestFS_TarWithoutEndMarkerIsTruncated(t *testing.T) {
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	for i, size := range []int{tarBlockSize, 1, 0, 2 * tarBlockSize} {
		header := &tar.Header{Name: fmt.Sprint(i), Size: int64(size), PAXRecords: map[string]string{"comment": "x"}}
		err := w.WriteHeader(header)
		if _, writeErr := w.Write(make([]byte, size)); err != nil || writeErr != nil {
			t.Fatal(err, writeErr)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for end := tarBlockSize; end <= packed.Len(); end += tarBlockSize / 2 {
		prefix := packed.Bytes()[:end]
		want := end != packed.Len() && end != packed.Len()-tarBlockSize // one zero block suffices
		for name, content := range map[string][]byte{
			"x.tar": prefix, "x.tar.gz": makeGzip(t, prefix), "x.tar.zst": makeZstd(t, prefix),
		} {
			tree := newTestFS(map[string][]byte{name: content})
			readAllFiles(t, tree)
			readErrors := tree.ReadErrors()
			if got := len(readErrors) > 0 && errors.Is(readErrors[0].Err, ErrTruncated); got != want {
				t.Errorf("%s with %d of %d bytes: errors are %v, want truncated = %t", name, end, packed.Len(), readErrors, want)
			}
		}
	}
}
