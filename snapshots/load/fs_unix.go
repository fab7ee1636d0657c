//go:build unix

package load

import "syscall"

// ReadSmall returns the content of a regular file of up to 64 KiB. It returns nil for any other
// file and on any error. It uses system calls directly: a capture has about 50 such files, and the
// setup cost of os.File is measurable when checking a fleet.
func (d diskFS) ReadSmall(name string) []byte {
	fd, err := syscall.Open(d.path+"/"+name, syscall.O_RDONLY|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer func() { _ = syscall.Close(fd) }()
	var info syscall.Stat_t
	if syscall.Fstat(fd, &info) != nil || info.Mode&syscall.S_IFMT != syscall.S_IFREG || info.Size > 64<<10 {
		return nil
	}
	content := make([]byte, info.Size)
	if n, _ := syscall.Read(fd, content); n != len(content) {
		return nil
	}
	d.progress.add(name, len(content))
	return content
}
