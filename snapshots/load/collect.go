package load

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/text"
)

// ReadAll reads all server logs and captures at or below paths, including those in
// archives. The path "-" reads l.Stdin: a log is streamed, and other input is buffered in memory.
// Loose files form one capture, as for Find.
//
// The error has a *PathError for each path or file that was unreadable or skipped (ErrSkipped).
// Everything that could be read is returned along with it.
func (l Loader) ReadAll(paths ...string) ([]*serverlog.Log, []*evidence.Capture, error) {
	c := &collection{finder: l.newFinder()}
	c.keepsFiles = true
	for _, arg := range paths {
		if err := c.readPath(arg); err != nil {
			c.reportError(arg, err)
		}
	}
	loc, capture, ok := c.looseCapture()
	if ok {
		if err := c.readCapture(capture); err != nil {
			c.reportError(cmp.Or(loc.displayPath, capture.Name), err)
		}
	}
	return c.logs, c.parsed, c.errs.ErrorOrNil()
}

// A collection is the state of one call of Loader.ReadAll.
type collection struct {
	*finder
	logs         []*serverlog.Log
	parsed       []*evidence.Capture
	logFileCount int
	currentDir   string // directory of the path argument being read
}

func (c *collection) readPath(arg string) error {
	dir, _ := cutEllipsis(arg)
	if dir == stdinPath {
		in := bufio.NewReaderSize(c.stdin, documents.SniffSize)
		isLog, err := c.readLogStream(stdinName, in)
		if isLog {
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
		c.currentDir = path.Dir(loc.place())
	}
	defer c.reportArchiveReadErrors(loc)
	if isDir {
		return c.readDir(loc)
	}
	return c.readFile(loc)
}

// reportArchiveReadErrors reports what could not be read of the archives and compressed files at,
// above and below loc. A log in them would otherwise just seem to end early.
func (c *collection) reportArchiveReadErrors(loc location) {
	for _, readErr := range archiveReadErrors(loc) {
		affected := loc
		if !isAtOrBelow(loc.dir, readErr.Path) {
			affected = loc.child(loc.relative(readErr.Path))
		}
		c.reportError(affected.displayPath, readErr.Err)
	}
}

// readFile reads the file at loc, which may be a server log, a document or a store.
func (c *collection) readFile(loc location) error {
	file := classifiedFile{Name: loc.dir, role: roleOther, Source: text.NewSource(loc.fsys, loc.dir)}
	isLog, err := c.readLogFile(file)
	if isLog {
		return err
	}
	class := c.classify(loc.fsys, loc.dir, true)
	isLoose := c.collectIfLoose(loc, class)
	if !isLoose {
		return c.readCapture(newFileCapture(loc, class.role))
	}
	return nil
}

// readCapture parses capture, and returns errNoLogOrCapture if it is unreadable.
func (c *collection) readCapture(capture Capture) error {
	if err := c.addIfReadable(capture); err != nil {
		return errNoLogOrCapture
	}
	return nil
}

var (
	errNoLogOrCapture = errors.New("contains neither a Restate server log nor a capture")
	// ErrSkipped is the reason in a PathError of ReadAll for a .log file that contains no message
	// of a Restate server.
	ErrSkipped = errors.New("skipped: contains no Restate server messages")
)

// readDir reads the captures and server logs in and below the directory loc.
func (c *collection) readDir(loc location) error {
	logsBefore := c.logFileCount
	errsBefore := len(c.errs.Errors)
	s, found := c.search(loc, true)
	s.reportUnreadable(nil)
	for _, match := range found {
		capture := s.capture(match)
		capture.Files = slices.DeleteFunc(capture.Files, func(file string) bool {
			return strings.HasPrefix(file, logsDir+"/") // left to readIfLog
		})
		_ = c.addIfReadable(capture) // its logs may be all that is usable
	}
	s.walk(s.root, func(d *folder) bool {
		for _, f := range d.files {
			if err := c.readIfLog(loc, f); err != nil {
				c.reportError(loc.child(loc.relative(f.path)).displayPath, err)
			}
		}
		return true
	})
	if c.logFileCount == logsBefore && len(found) == 0 && len(c.errs.Errors) == errsBefore {
		return errNoLogOrCapture
	}
	return nil
}

// readIfLog reads f, a file below the directory loc, if it is a server log. It returns ErrSkipped
// for any other text file with the extension .log.
func (c *collection) readIfLog(loc location, f *file) error {
	if f.err != nil || f.role == roleStore || f.role == roleDatabase || f.role.isSnapshot() {
		return nil //nolint:nilerr // the search reports f.err
	}
	name := loc.relative(f.path)
	source, _ := sniff(loc.fsys, text.NewSource(loc.fsys, f.path))
	source.Name = text.Untrusted(name)
	isLog, err := c.readLogFile(classifiedFile{name, f.role, source})
	if isLog {
		c.logFileCount++
		return err
	}
	if path.Ext(f.path) == ".log" && !isStoreFileName(f.path) {
		return ErrSkipped
	}
	return nil
}

func (c *collection) addIfReadable(found Capture) error {
	capture, err := Read(found)
	if err == nil {
		c.parsed = append(c.parsed, capture)
	}
	return err
}

func (c *collection) readLogStream(name string, in *bufio.Reader) (isLog bool, err error) {
	head, _ := in.Peek(documents.SniffSize) // an error recurs when the stream is read
	if !serverlog.IsLog(head) {
		return false, nil
	}
	logs, err := serverlog.ReadFrom(in, text.FromBytes(name, nil), nil)
	c.logs = append(c.logs, logs...)
	return true, err
}

func (c *collection) readLogFile(file classifiedFile) (isLog bool, err error) {
	// The first message may lie far beyond the part of the file that decided its role.
	if file.role != roleLog && !serverlog.HasLog(file.Source) {
		if isUTF16Log(file.Source.Head(documents.SniffSize)) {
			return true, errUTF16
		}
		return false, nil
	}
	logs, err := serverlog.Read(file.Source)
	for _, log := range logs {
		log.Folder = c.currentDir
	}
	c.logs = append(c.logs, logs...)
	serverlog.DropOldMessages(c.logs)
	return true, err
}

var errUTF16 = errors.New("encoded as UTF-16, as PowerShell writes by default: save the file as UTF-8")

// isUTF16Log reports whether head begins a server log in UTF-16 with a byte order mark.
func isUTF16Log(head []byte) bool {
	hasBOM := bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff"))
	return hasBOM && serverlog.IsLog(bytes.ReplaceAll(head[2:], []byte{0}, nil))
}
