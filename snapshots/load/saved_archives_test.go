package load_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"restate-lint/snapshots/load"
)

// compressions are the ways in which people compress a tar archive that they write to a pipe.
var compressions = map[string]func(testing.TB, []byte) []byte{
	"gzip": func(_ testing.TB, tar []byte) []byte { return makeGzip(tar) },
	"gzip in two members": func(_ testing.TB, tar []byte) []byte {
		return append(makeGzip(tar[:700]), makeGzip(tar[700:])...)
	},
	"zstd": func(t testing.TB, tar []byte) []byte { return makeZstd(t, tar, zstd.WithWindowSize(2<<20)) },
}

// problemsOf reads the captures at the argument, with the given standard input. It returns their
// number, and all that is wrong with them.
func problemsOf(argument string, stdin []byte) (count int, problems []string) {
	found, err := load.Loader{Stdin: bytes.NewReader(stdin)}.Find(argument)
	if err != nil {
		problems = append(problems, err.Error())
	}
	for _, ref := range found {
		capture, err := load.Read(ref)
		if err != nil {
			problems = append(problems, err.Error())
			continue
		}
		for _, gap := range capture.Gaps {
			if gap.IsUnreadable() {
				problems = append(problems, gap.String())
			}
		}
	}
	return len(found), problems
}

// bsdtar fills up what it writes to a pipe with zeros, to a multiple of 10 KiB.
func TestRead_IgnoresOnlyZerosAfterCompressedArchive(t *testing.T) {
	tar := []byte(makeArchive(t, "x.tar", fileTree{"nodes_config.json": smallNodes}))
	zeros := strings.Repeat("\x00", 10<<10)
	for name, compress := range compressions {
		for tail, isPadding := range map[string]bool{
			zeros[:5]: true, zeros: true,
			"Connection closed.\n": false, zeros + "x" + zeros: false, "text" + zeros: false,
		} {
			t.Run(fmt.Sprintf("%s/%d bytes", name, len(tail)), func(t *testing.T) {
				_, problems := problemsOf("-", append(compress(t, tar), tail...))
				if got := strings.Join(problems, "\n"); strings.Contains(got, "unexpected data") == isPadding {
					t.Errorf("the problems are %q, want unexpected data: %t", got, !isPadding)
				}
				if isPadding && len(problems) > 0 {
					t.Errorf("the problems are %q, want none", problems)
				}
			})
		}
	}
}

// The exports of a quiet cluster are all the same, and compress to a few bytes each.
func TestFind_ReadsSeriesThatCompressesWell(t *testing.T) {
	export := smallNodes + strings.Repeat(" ", 40<<10)
	for _, count := range []int{24, 100} {
		files := make(fileTree)
		for i := range count {
			files[fmt.Sprintf("%03d/nodes_config.json", i)] = export
		}
		tar := []byte(makeArchive(t, "x.tar", files))
		for name, compress := range compressions {
			t.Run(fmt.Sprint(name, "/", count), func(t *testing.T) {
				got, problems := problemsOf("-/...", compress(t, tar))
				if got != count {
					t.Errorf("found %d captures, want %d", got, count)
				}
				if len(problems) > 0 {
					t.Errorf("the problems are %q, want none", problems)
				}
			})
		}
	}
}

// makeRawZip returns a zip of two documents whose headers have the given method and flags.
func makeRawZip(t *testing.T, method, flags uint16) string {
	var packed bytes.Buffer
	w := zip.NewWriter(&packed)
	for _, name := range []string{"nodes_config.json", "bifrost_config.json"} {
		header := zip.FileHeader{Name: name, Method: method, Flags: flags, CompressedSize64: 4, UncompressedSize64: 900}
		member, err := w.CreateRaw(&header)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.WriteString(member, "data")
	}
	_ = w.Close()
	return packed.String()
}

func TestFind_RefusalOfArchiveNamesOnlyItsCause(t *testing.T) {
	const bzip2, encrypted = 12, 1
	tar := []byte(makeArchive(t, "x.tar", fileTree{"nodes_config.json": smallNodes}))
	huge := fileTree{"nodes_config.json": strings.Repeat(" ", 128<<20)}
	for name, test := range map[string]struct{ content, want string }{
		"password.zip":  {makeRawZip(t, zip.Deflate, encrypted), "protected by a password: extract the archive first"},
		"bzip2.zip":     {makeRawZip(t, bzip2, 0), "the compression method is not supported: extract the archive first"},
		"cut.tar.gz":    {string(makeGzip(tar)[:30]), "the archive is truncated: get a whole copy"},
		"cut.tar.zst":   {string(makeZstd(t, tar)[:60]), "the archive is truncated: get a whole copy"},
		"cut-on-a-pipe": {string(makeZstd(t, tar)[:60]), "the archive is truncated: get a whole copy"},
		"huge.tar.zst":  {string(makeZstd(t, []byte(makeArchive(t, "x.tar", huge)), zstd.WithWindowSize(2<<20))), "and the rest was not read: extract it first"},
	} {
		for _, argument := range []string{name, name + "/..."} {
			t.Run(argument, func(t *testing.T) {
				chdirToTempTree(t, fileTree{name: test.content})
				_, problems := problemsOf(argument, nil)
				got := strings.TrimPrefix(strings.Join(problems, "\n"), argument+": ")
				if !strings.HasSuffix(got, test.want) || strings.Contains(got, "\n") || strings.Contains(got, "metadata") {
					t.Errorf("the error is %q, want one line that ends in %q, and blames nothing else", got, test.want)
				}
			})
		}
	}
}

// Standard input is buffered in pieces of 16 MiB.
func TestRead_DocumentSpansPiecesOfStandardInput(t *testing.T) {
	for _, blanks := range []int{16<<20 - 20, 16<<20 - len(smallNodes)} {
		input := "{" + strings.Repeat(" ", blanks) + smallNodes[1:]
		if count, problems := problemsOf("-", []byte(input)); count != 1 || len(problems) > 0 {
			t.Errorf("with %d blanks, found %d captures and the problems %q, want one and none", blanks, count, problems)
		}
	}
}
