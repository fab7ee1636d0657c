package archives

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	_ "restate-lint/internal/testing/lazygc"
	"restate-lint/internal/testing/property"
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
		if !ok || !strings.HasPrefix(want, text) {
			t.Fatalf("%s: %s is %.60q", description, name, text)
		}
		if text == want {
			complete++
		}
	}
	return complete
}

func TestFS_ReadsPrefixOfTruncatedArchive(t *testing.T) {
	for name, packed := range archivesInAllFormats(t, smallFiles) {
		before := 0
		for end := 0; end < len(packed); end += 1 {
			tree := newTestFS(map[string][]byte{"x": packed[:end]})
			whole := checkPrefixes(t, tree, fmt.Sprintf("%s cut at %d", name, end))
			// a zip is read through its central directory, which truncation removes
			if whole < before && !strings.HasSuffix(name, "zip") {
				t.Fatalf("%s cut at %d: %d files are complete, but %d were in a shorter prefix", name, end, whole, before)
			}
			before = whole
			// one zero block suffices as the end marker of a tar
			if f, _ := detectFormat(tree.index.base, "x", newBudget(1<<20)); f.container != noContainer &&
				formatReadErrors(tree) == "" && !(name == "a-tar" && len(packed)-end <= tarBlockSize) {
				t.Fatalf("%s cut at %d of %d: no problem is reported", name, end, len(packed))
			}
		}
		// the zstd data is a single block, and a zip needs its trailing directory
		if before != len(smallFiles) && name != "a-tar-zst" && !strings.HasSuffix(name, "zip") {
			t.Errorf("%s without its last byte: %d of %d files are whole", name, before, len(smallFiles))
		}
	}
	for name, packed := range map[string][]byte{
		"gzip": makeGzip(t, []byte(smallFiles["c/d/third"])),
		"zstd": makeZstd(t, []byte(smallFiles["c/d/third"])),
	} {
		for end := 20; end < len(packed); end++ {
			tree := newTestFS(map[string][]byte{"x": packed[:end]})
			if text := readAllFiles(t, tree)["x"]; !strings.HasPrefix(smallFiles["c/d/third"], text) || formatReadErrors(tree) == "" {
				t.Fatalf("%s cut at %d: %q %s", name, end, text, formatReadErrors(tree))
			}
		}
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
			t.Errorf("problems: %s, want %s", got, want)
		}
	}
}

func TestFS_ReportsFlippedBits(t *testing.T) {
	random := property.Rand(7)
	for name, packed := range archivesInAllFormats(t, smallFiles) {
		for i := 0; i < len(packed); i += 1 {
			damaged := bytes.Clone(packed)
			damaged[i] ^= 1 << random.IntN(8)
			tree := newTestFS(map[string][]byte{"x": damaged})
			got := readAllFiles(t, tree)
			if len(got) > 100 {
				t.Fatalf("%s: byte %d became %q: %d files", name, i, damaged[i], len(got))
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
		tree := newLimitedFS(test.packed, sizeLimit, 1000)
		got := readAllFiles(t, tree)
		total := 0
		for _, text := range got {
			total += len(text)
		}
		if total > sizeLimit+len(test.packed)*50 || test.firstReadable != (got["x/1"] == "fine") {
			t.Errorf("%s: %d bytes in %d files", name, total, len(got))
		}
		if !strings.Contains(formatReadErrors(tree), test.want) {
			t.Errorf("%s: problems: %s, want %s", name, formatReadErrors(tree), test.want)
		}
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
		tree := newLimitedFS(packed, 300_000, 1000)
		whole, total := 0, 0
		for _, got := range readAllFiles(t, tree) {
			total += len(got)
			if got == text {
				whole++
			}
		}
		if whole < 3 || whole == 5 || total > 350_000 || !strings.Contains(formatReadErrors(tree), errSizeLimit.Error()) {
			t.Errorf("%s: %d whole files, %d bytes; %s", name, whole, total, formatReadErrors(tree))
		}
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
		tree := newLimitedFS(packed, 1<<30, 20)
		if got := len(readAllFiles(t, tree)); got > 20 ||
			formatReadErrors(tree) != "x: the archive has more than 100,000 files: the rest was not read" {
			t.Errorf("%s: %d files; %s", name, got, formatReadErrors(tree))
		}
	}
}

// sparseArchives returns the archives in testdata by file name. GNU tar 1.34 wrote them, one in
// each sparse format that it supports. Each contains a file with a hole followed by the text "end".
func sparseArchives(t testing.TB) map[string][]byte {
	t.Helper()
	found := make(map[string][]byte)
	paths, err := filepath.Glob("testdata/*.tar.gz")
	if err != nil || len(paths) == 0 {
		t.Fatal(err, len(paths))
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
		for _, tree := range []*FS{newLimitedFS(packed, 2<<20, maxMembers), newLimitedFS(gunzip(t, packed), 2<<20, maxMembers)} {
			got := readAllFiles(t, tree)
			if strings.HasPrefix(name, "hole") {
				checkFiles(t, got, fileMap{"x/hole": whole})
			} else if want := " of 10737418244 bytes can be read: " + errSizeLimit.Error(); len(got["x/huge"]) > 3<<20 || !strings.Contains(formatReadErrors(tree), want) {
				t.Errorf("%s: %d bytes; %s", name, len(got["x/huge"]), formatReadErrors(tree))
			}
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
	var bound uint64 = 1 << 20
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
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		tree := newTestFS(map[string][]byte{"x": packed})
		readAllFiles(t, tree)
		runtime.ReadMemStats(&after)
		if got := after.TotalAlloc - before.TotalAlloc; got > bound {
			t.Errorf("%s: %d bytes allocated %d", name, len(packed), got)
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
		first := readAllFiles(t, tree)
		total := 0
		for name, content := range first {
			total += len(content)
			if again := readAllFiles(t, tree)[name]; again != content {
				t.Fatalf("%q differs when it is read again", name)
			}
			break
		}
		if total > 2*sizeLimit {
			t.Fatalf("%d bytes", total)
		}
	})
}

// A new database is mostly zeros, and a Zstandard window may be larger than the whole content. Both
// must be readable. An input that needs far more memory than its size justifies is reported as a
// read error.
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
		packed := makeZstd(t, []byte(test.text), test.options...)
		if name == "two frames" {
			packed = append(packed, packed...)
			test.text += test.text
		}
		tree := newTestFS(map[string][]byte{"x": packed})
		if got := readAllFiles(t, tree)["x"]; got != test.text || formatReadErrors(tree) != "" {
			t.Errorf("%s: %d bytes of %d packed, %s", name, len(got), len(packed), formatReadErrors(tree))
		}
	}
	// A compressor that knows the input size declares that size instead of a window.
	single, _ := zstd.NewWriter(nil, zstd.WithSingleSegment(true))
	database = compressibleText(30000) + compressibleText(20000)
	for name, text := range map[string]string{
		"small pack": database + strings.Repeat("\x00", 16<<20),
		"large pack": compressibleText(300_000),
	} {
		packed := single.EncodeAll([]byte(text), nil)
		tree := newTestFS(map[string][]byte{"x": packed})
		if got := readAllFiles(t, tree)["x"]; got != text {
			t.Errorf("%s: %d bytes of %d, %d packed: %s", name, len(got), len(text), len(packed), formatReadErrors(tree))
		}
	}
	packed := makeZstd(t, make([]byte, 4<<20), zstd.WithWindowSize(64<<20))
	tree := newTestFS(map[string][]byte{"x": packed})
	const wantReadError = "x: decompression needs too much memory: extract the archive first"
	if got := readAllFiles(t, tree)["x"]; got != "" || formatReadErrors(tree) != wantReadError {
		t.Errorf("%d bytes of %d packed: %s", len(got), len(packed), formatReadErrors(tree))
	}
}
