package load

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"restate-lint/snapshots"
	"restate-lint/snapshots/archives"
	"restate-lint/snapshots/serverlog"
	"restate-lint/snapshots/text"
)

// logSniffSize is the number of leading bytes that are examined to recognize a server log.
const logSniffSize = 64 << 10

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
		in := bufio.NewReaderSize(c.stdin, logSniffSize)
		if head, _ := in.Peek(logSniffSize); serverlog.IsLog(head) {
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
	if isUTF16Log(source) {
		return errUTF16
	} else if c.collectIfLoose(loc) {
		return nil
	}
	return c.readCapture(newFileCapture(loc))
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

// isUTF16Log reports whether source is a server log encoded as UTF-16 with a byte order mark.
func isUTF16Log(source *text.Source) bool {
	head := source.Head(logSniffSize)
	hasBOM := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	return hasBOM && serverlog.IsLog(bytes.ReplaceAll(head[2:], []byte{0}, nil))
}

// rocksDBWALPattern matches the file names of RocksDB's write-ahead logs, which also end in .log.
var rocksDBWALPattern = regexp.MustCompile(`^\d{6,}\.log$`)

// readDir reads the captures and server logs in and below the directory loc.
func (c *collector) readDir(loc location) error {
	logsBefore := len(c.logs)
	errsBefore := len(c.errs.Errors)
	captures := c.walk(loc, 0)
	for _, match := range captures {
		// readLogs reads these
		files := slices.DeleteFunc(match.files, func(file string) bool { return strings.HasPrefix(file, logsDir+"/") })
		if s, err := newDirCapture(match.loc, files).Read(); err == nil {
			c.snapshots = append(c.snapshots, s)
		}
	}
	if err := c.readLogs(loc); err != nil {
		return err
	}
	if len(c.logs) == logsBefore && len(captures) == 0 && len(c.errs.Errors) == errsBefore {
		return errNoLogOrCapture
	}
	return nil
}

// readLogs reads the server logs in and below the directory loc. It ignores other files, but
// reports those with the extension .log as skipped.
func (c *collector) readLogs(loc location) error {
	return fs.WalkDir(loc.fsys, loc.dir, func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || entry.IsDir() && strings.HasPrefix(entry.Name(), ".") && name != loc.dir:
			return fs.SkipDir
		case entry.IsDir():
			return nil
		}
		source := decompressedSource(text.NewSource(loc.fsys, name), loc.fsys)
		label := cmp.Or(strings.TrimPrefix(strings.TrimPrefix(name, loc.dir), "/"), path.Base(name))
		displayPath := filepath.Join(loc.displayPath, filepath.FromSlash(label))
		switch {
		case serverlog.HasLog(source):
			source.Name = text.Untrusted(label)
			err = c.readLog(source)
		case isUTF16Log(source):
			err = errUTF16
		case path.Ext(name) == ".log" && !rocksDBWALPattern.MatchString(path.Base(name)):
			err = ErrSkipped
		}
		if err != nil {
			c.reportError(displayPath, err)
		}
		return nil
	})
}
