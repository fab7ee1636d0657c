package load

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/internal/rocksdb"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// ReadAll reads all server logs and captures at or below paths, including those in archives. The
// path "-" reads stdin: a log is streamed, and other input is buffered in memory up to 1 GiB.
// Loose files form one capture, as for Find.
//
// The error has a *PathError for each path or file that was unreadable or skipped (ErrSkipped).
// Everything that could be read is returned along with it.
func ReadAll(stdin io.Reader, paths ...string) ([]*serverlog.Log, []*snapshots.Snapshot, error) {
	return Loader{Stdin: stdin}.ReadAll(paths...)
}

// ReadAll is like the function ReadAll, with the options of l.
func (l Loader) ReadAll(paths ...string) ([]*serverlog.Log, []*snapshots.Snapshot, error) {
	c := &collector{finder: l.newFinder()}
	for _, arg := range paths {
		if err := c.readPath(arg); err != nil {
			c.reportError(arg, err)
		}
	}
	if loc, capture, ok := c.looseCapture(); ok {
		if err := c.readCapture(capture); err != nil {
			c.reportError(cmp.Or(loc.displayPath, capture.Name), err)
		}
	}
	return c.logs, c.snapshots, c.errs.ErrorOrNil()
}

// A collector accumulates the server logs and snapshots that ReadAll returns.
type collector struct {
	*finder
	logs       []*serverlog.Log
	snapshots  []*snapshots.Snapshot
	currentDir string // directory of the path argument being read
}

// readLog parses the server logs in source. It records their directory, because files from
// different hosts may have the same name.
func (c *collector) readLog(source *text.Source) error {
	logs, err := serverlog.Read(source)
	for _, log := range logs {
		log.Folder = c.currentDir
	}
	c.logs = append(c.logs, logs...)
	serverlog.DropOldMessages(c.logs)
	return err
}

func (c *collector) readPath(arg string) error {
	dir, _ := cutEllipsis(arg)
	if dir == stdinPath {
		in := bufio.NewReaderSize(c.stdin, snapshots.SniffSize)
		if head, _ := in.Peek(snapshots.SniffSize); serverlog.IsLog(head) {
			logs, err := serverlog.ReadFrom(in, text.FromBytes(stdinName, nil), nil)
			c.logs = append(c.logs, logs...)
			return err
		}
		c.stdin = in
	}
	loc, isDir, err := c.locate(dir)
	if err != nil {
		return err
	}
	c.currentDir = loc.absPath
	if loc.archivePath != "" || !isDir {
		c.currentDir = path.Dir(cmp.Or(loc.archivePath, loc.absPath))
	}
	defer c.reportArchiveProblems(loc)
	if isDir {
		return c.readDir(loc)
	}
	return c.readFile(loc)
}

// reportArchiveProblems reports what could not be read of the archives and compressed files at,
// above and below loc. A log in them would otherwise just seem to end early.
func (c *collector) reportArchiveProblems(loc location) {
	tree, ok := loc.fsys.(*archives.FS)
	if !ok {
		return
	}
	for _, problem := range tree.Problems() {
		below, isBelow := strings.CutPrefix(path.Join("/", problem.Path), strings.TrimSuffix(path.Join("/", loc.dir), "/")+"/")
		if isBelow {
			c.reportError(filepath.Join(loc.displayPath, filepath.FromSlash(below)), problem.Err)
		} else if problem.Path == "." || strings.HasPrefix(loc.dir+"/", problem.Path+"/") {
			c.reportError(loc.displayPath, problem.Err)
		}
	}
}

// readFile reads the file at loc, which may be a server log, a document or a store.
func (c *collector) readFile(loc location) error {
	source := text.NewSource(loc.fsys, loc.dir)
	if serverlog.HasLog(source) {
		return c.readLog(source)
	}
	if isUTF16Log(source.Head(snapshots.SniffSize)) {
		return errUTF16
	}
	if class := c.classify(loc.fsys, loc.dir, true); !c.collectIfLoose(loc, class) {
		return c.readCapture(newFileCapture(loc, class.role))
	}
	return nil
}

// readCapture adds the snapshot of capture, or returns errNoLogOrCapture if it is unreadable.
func (c *collector) readCapture(capture Capture) error {
	s, err := capture.Read()
	if err != nil {
		return errNoLogOrCapture
	}
	c.snapshots = append(c.snapshots, s)
	return nil
}

var (
	errNoLogOrCapture = errors.New("contains neither a Restate server log nor a capture")
	errUTF16          = errors.New("encoded as UTF-16, as PowerShell writes by default: save the file as UTF-8")
	// ErrSkipped is the reason in a PathError of ReadAll for a .log file that contains no message
	// of a Restate server.
	ErrSkipped = errors.New("skipped: contains no Restate server messages")
)

// isUTF16Log reports whether head begins a server log in UTF-16 with a byte order mark.
func isUTF16Log(head []byte) bool {
	hasBOM := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	return hasBOM && serverlog.IsLog(bytes.ReplaceAll(head[2:], []byte{0}, nil))
}

// readDir reads the captures and server logs in and below the directory loc.
func (c *collector) readDir(loc location) error {
	logsBefore, errsBefore := len(c.logs), len(c.errs.Errors)
	s, found := c.search(loc, true)
	s.reportUnreadable(nil)
	for _, match := range found {
		capture := match.capture()
		// readIfLog reads these
		capture.Files = slices.DeleteFunc(capture.Files, func(file string) bool { return strings.HasPrefix(file, logsDir+"/") })
		if snapshot, err := capture.Read(); err == nil {
			c.snapshots = append(c.snapshots, snapshot)
		}
	}
	s.walk(s.root, func(d *folder) bool {
		for _, f := range d.files {
			if err := c.readIfLog(loc, f); err != nil {
				c.reportError(loc.child(loc.relative(f.path)).displayPath, err)
			}
		}
		return true
	})
	if len(c.logs) == logsBefore && len(found) == 0 && len(c.errs.Errors) == errsBefore {
		return errNoLogOrCapture
	}
	return nil
}

// readIfLog reads f, a file below the directory loc, if it is a server log. The first message may
// lie far beyond the part of the file that decides its role. It returns ErrSkipped for any other
// text file with the extension .log.
func (c *collector) readIfLog(loc location, f *file) error {
	if f.err != nil || f.role == roleStore || f.role == roleDatabase || f.role.isSnapshot() {
		return nil //nolint:nilerr // the search reports f.err
	}
	source, head := sniff(loc.fsys, text.NewSource(loc.fsys, f.path))
	switch {
	case f.role == roleLog || serverlog.HasLog(source):
		source.Name = text.Untrusted(loc.relative(f.path))
		return c.readLog(source)
	case isUTF16Log(head):
		return errUTF16
	case path.Ext(f.path) == ".log" && !rocksdb.IsDBFileName(path.Base(f.path)):
		return ErrSkipped
	}
	return nil
}
