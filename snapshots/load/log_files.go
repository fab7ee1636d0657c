package load

import (
	"iter"
	"path"

	"restate-lint/snapshots/text"
)

// A LogFile is the location of a file with server logs. It holds none of the content.
type LogFile struct {
	// Name is the slash-separated path relative to Folder, which is serverlog.Log.Folder. Files in
	// different archives may have the same Name and Folder.
	Name, Folder string
	// IsInCapture is true if the file is among the Files of a capture.
	IsInCapture bool

	loc location
}

// ID returns a string that identifies the file. CaptureRef.FileID returns the same for that file.
func (f LogFile) ID() string { return f.loc.absPath }

// FileID returns the LogFile.ID of the named file of c.
func (c CaptureRef) FileID(name string) string { return path.Join(c.loc.absPath, name) }

// OpenLogs yields the index and the decompressed content of each of the given files. The content is
// valid until the next step. An archive stays open only while consecutive files lie in it.
func OpenLogs(files []LogFile) iter.Seq2[int, *text.Source] {
	return func(yield func(int, *text.Source) bool) {
		for i, f := range files {
			source, _ := sniff(f.loc.fsys, text.NewSource(f.loc.fsys, f.loc.dir))
			goesOn := yield(i, source)
			if !goesOn || i+1 == len(files) || files[i+1].loc.place() != f.loc.place() {
				releaseArchives(f.loc.fsys)
			}
			if !goesOn {
				return
			}
		}
	}
}
