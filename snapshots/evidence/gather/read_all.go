package gather

import (
	"bufio"
	"bytes"
	"errors"

	"restate-lint/snapshots/documents"
	"restate-lint/snapshots/evidence"
	"restate-lint/snapshots/evidence/serverlog"
	"restate-lint/snapshots/load"
	"restate-lint/snapshots/text"
)

// ReadAll reads all server logs and captures at or below paths, with the Stdin and Progress of
// loader. See load.Loader.Collect for the paths and the error. Everything that could be read is
// returned along with an error.
func ReadAll(loader load.Loader, paths ...string) ([]*serverlog.Log, []*evidence.Capture, error) {
	loader.Formats = Formats{}
	var c collector
	err := loader.Collect(&c, paths...)
	return c.logs, c.captures, err
}

// A collector is the load.Collector of ReadAll.
type collector struct {
	logs     []*serverlog.Log
	captures []*evidence.Capture
}

func (c *collector) ReadCapture(found load.Capture) error {
	capture, err := Read(found)
	if err == nil {
		c.captures = append(c.captures, capture)
	}
	return err
}

func (c *collector) ReadLogStream(name string, in *bufio.Reader) (isLog bool, err error) {
	head, _ := in.Peek(documents.SniffSize) // an error recurs when the stream is read
	if !serverlog.IsLog(head) {
		return false, nil
	}
	logs, err := serverlog.ReadFrom(in, text.FromBytes(name, nil), nil)
	c.logs = append(c.logs, logs...)
	return true, err
}

func (c *collector) ReadLogFile(file load.Entry, dir string) (isLog bool, err error) {
	// The first message may lie far beyond the part of the file that decided its role.
	if file.Role != load.RoleLog && !serverlog.HasLog(file.Source) {
		if isUTF16Log(file.Source.Head(documents.SniffSize)) {
			return true, errUTF16
		}
		return false, nil
	}
	logs, err := serverlog.Read(file.Source)
	for _, log := range logs {
		log.Folder = dir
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
