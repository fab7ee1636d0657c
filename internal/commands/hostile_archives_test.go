package commands_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// hostileMembers are archive entries with path traversal, control characters, duplicate or very
// long names, links and device files.
var hostileMembers = []tar.Header{
	{Name: "../../nodes_config.json"}, {Name: "/etc/nodes_config.json"}, {Name: "a/../../../bifrost_config.json"},
	{Name: `..\..\partition_table.json`},
	{Name: "metadata/\x1b[2J\x1b]0;owned\x07nodes_config.json"}, {Name: "metadata/new\nline\r.json"},
	{Name: "metadata/\u202enosj.json"}, {Name: "metadata/\xff\xfe.json"},
	{Name: "metadata/nodes_config.json"}, {Name: "metadata/nodes_config.json"}, {Name: "metadata/NODES_CONFIG.json"},
	{Name: "metadata/nodes_config.json/below"},
	{Name: "nodes_config.json", Typeflag: tar.TypeSymlink, Linkname: "/etc/passwd"}, {
		Name:     "partition_table.json",
		Typeflag: tar.TypeSymlink,
		Linkname: "nowhere",
	},
	{Name: "bifrost_config.json", Typeflag: tar.TypeLink, Linkname: "../../secret"}, {
		Name:     "hard.json",
		Typeflag: tar.TypeLink,
		Linkname: "metadata/NODES_CONFIG.json",
	},
	{Name: "metadata/pp_epoch_0.json", Typeflag: tar.TypeChar}, {Name: "metadata/pp_epoch_1.json", Typeflag: tar.TypeFifo}, {
		Name:     "metadata/pp_epoch_2.json",
		Typeflag: tar.TypeBlock,
	},
	{Name: "loop", Typeflag: tar.TypeSymlink, Linkname: "."},
	{Name: strings.Repeat("deep/", 200) + "nodes_config.json"}, {Name: strings.Repeat("long", 1000) + ".json"},
}

// writeHostileArchive writes a tar or zip file, depending on the extension, with all
// hostileMembers. Each regular member holds a nodes configuration with a distinct version.
func writeHostileArchive(t *testing.T, file string) {
	t.Helper()
	var text bytes.Buffer
	tars, zips := tar.NewWriter(&text), zip.NewWriter(&text)
	for i, header := range hostileMembers {
		document := fmt.Sprintf(`{"version":%d,"cluster_name":"\u001b[31mred","nodes":[],"name_lookup":{}}`, i+1)
		header.Typeflag = cmp.Or(header.Typeflag, tar.TypeReg)
		if header.Typeflag == tar.TypeReg {
			header.Size = int64(len(document))
		} else {
			document = header.Linkname
		}
		var err error
		if filepath.Ext(file) == ".zip" {
			zipHeader := &zip.FileHeader{Name: header.Name, Method: zip.Deflate}
			zipHeader.SetMode(map[byte]fs.FileMode{
				tar.TypeReg:     0o644,
				tar.TypeSymlink: fs.ModeSymlink | 0o777,
				tar.TypeChar:    fs.ModeDevice | fs.ModeCharDevice,
				tar.TypeFifo:    fs.ModeNamedPipe,
			}[header.Typeflag])
			member, createErr := zips.CreateHeader(zipHeader)
			if err = createErr; err == nil {
				_, err = member.Write([]byte(document))
			}
		} else if err = tars.WriteHeader(&header); err == nil && header.Typeflag == tar.TypeReg {
			_, err = tars.Write([]byte(document))
		}
		if err != nil {
			t.Fatal(header.Name, err)
		}
	}
	end := tars.Close
	if filepath.Ext(file) == ".zip" {
		end = zips.Close
	}
	if err := end(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, text.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
}

// readTree returns the mode and the content or link target of everything below root, keyed by
// relative path. It does not follow symlinks.
func readTree(t *testing.T, root string) map[string]string {
	t.Helper()
	all := make(map[string]string)
	err := filepath.WalkDir(root, func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name, _ := filepath.Rel(root, file)
		info, err := entry.Info()
		if err != nil {
			return err
		}
		all[name] = info.Mode().String()
		switch {
		case info.Mode().IsRegular():
			text, err := os.ReadFile(file)
			all[name] += " " + string(text)
			return err
		case info.Mode()&fs.ModeSymlink != 0:
			target, err := os.Readlink(file)
			all[name] += " " + target
			return err
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// Hostile archive entries must not put control characters in the output or cause writes outside the
// requested directory. export must neither write through a symlink nor overwrite a file unasked.
func TestRun_HostileArchiveMembersAreContained(t *testing.T) {
	for _, form := range []string{"x.tar", "x.zip"} {
		t.Run(form, func(t *testing.T) {
			root := t.TempDir()
			archive, out := filepath.Join(root, "in", form), filepath.Join(root, "out")
			for _, dir := range []string{filepath.Dir(archive), out} {
				if err := os.MkdirAll(dir, 0o700); err != nil {
					t.Fatal(err)
				}
			}
			writeHostileArchive(t, archive)
			if err := os.WriteFile(filepath.Join(root, "secret"), []byte("treasure"), 0o600); err != nil {
				t.Fatal(err)
			}
			before := readTree(t, root)
			check := func(arguments ...string) (int, string) {
				t.Helper()
				code, stdout, stderr := runCLI(t, nil, arguments...)
				for _, text := range []string{stdout, stderr} {
					if i := strings.IndexFunc(text, func(r rune) bool {
						return r != '\n' && (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r))
					}); i >= 0 {
						t.Errorf("%v prints %q, want no control character", arguments, text[i:min(len(text), i+40)])
					}
					for _, secret := range []string{"treasure", "root:"} {
						if strings.Contains(text, secret) {
							t.Errorf("%v followed a link, and prints %q from its target:\n%s", arguments, secret, text)
						}
					}
				}
				if code == 4 {
					t.Errorf("%v exits with 4, want no crash:\n%s", arguments, stderr)
				}
				return code, stdout + stderr
			}
			for _, arguments := range [][]string{
				{"describe", "--documents"}, {"check"}, {"check", "--format", "json"}, {"check", "--format", "sarif"},
				{"check", "--format", "github"}, {"check", "--format", "markdown"},
			} {
				check(append(arguments, archive)...)
				check(append(arguments, archive+"/...")...)
			}
			if after := readTree(t, root); !maps.Equal(after, before) {
				t.Errorf("reading the archive changed the files from\n%v\nto\n%v", before, after)
			}

			// Plant a symlink where export will write a file.
			document := filepath.Join(out, "nodes_config.json")
			if err := os.Symlink(filepath.Join(root, "secret"), document); err != nil {
				t.Skip(err)
			}
			before = readTree(t, root)
			code, text := check("export", "-o", out, archive+"/metadata")
			if code != 2 {
				t.Errorf("export to a link exits with %d, want 2", code)
			}
			if want := "nodes_config.json already exists, so nothing was written"; !strings.Contains(text, want) {
				t.Errorf("export to a link prints %q, want it to contain %q", text, want)
			}
			if after := readTree(t, root); !maps.Equal(after, before) {
				t.Errorf("export wrote files despite the error: %v", slices.Sorted(maps.Keys(after)))
			}
			_, text = check("export", "--force", "-o", out, archive)
			if want := "is not a regular file"; !strings.Contains(text, want) {
				t.Errorf("export --force to a link prints %q, want it to contain %q", text, want)
			}
			if err := os.Remove(document); err != nil {
				t.Fatal(err)
			}
			check("export", "--force", "-o", out, archive)
			after := readTree(t, root)
			if got, want := after["out/nodes_config.json"], "-rw------- {\n"; !strings.HasPrefix(got, want) {
				t.Errorf("export --force wrote the mode and content %q, want the prefix %q", got, want)
			}
			for name, content := range after {
				if name != "out/nodes_config.json" && before[name] != content {
					t.Errorf("export --force changed %s to %q, want %q", name, content, before[name])
				}
			}
		})
	}
}
