package redact

import (
	"archive/tar"
	"bytes"
	"cmp"
	"io"
	"path"

	"restate-lint/snapshots/load"
)

// MakeTar returns a tar archive of files.
func MakeTar(files []load.File) ([]byte, error) {
	var out bytes.Buffer
	err := (&Capture{Files: files}).WriteTar(&out)
	return out.Bytes(), err
}

// WriteTar writes the files of c to w, as a tar archive.
func (c *Capture) WriteTar(w io.Writer) error {
	archive := tar.NewWriter(w)
	return cmp.Or(addToTar(archive, "", c.Files...), archive.Close())
}

// addToTar writes files to the given folder of an archive. It records no owner, time or other
// information about their origin.
func addToTar(w *tar.Writer, folder string, files ...load.File) error {
	for _, f := range files {
		name := path.Join(folder, f.Name)
		header := tar.Header{Name: name, Mode: 0o644, Size: int64(len(f.Content)), Typeflag: tar.TypeReg}
		if err := w.WriteHeader(&header); err != nil {
			return err
		}
		if _, err := w.Write(f.Content); err != nil {
			return err
		}
	}
	return nil
}
