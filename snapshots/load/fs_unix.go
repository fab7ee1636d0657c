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
	err = syscall.Fstat(fd, &info)
	if err != nil || info.Mode&syscall.S_IFMT != syscall.S_IFREG || info.Size > 64<<10 {
		return nil
	}
	content := make([]byte, info.Size)
	n, err := syscall.Read(fd, content)
	if err != nil || n != len(content) {
		return nil
	}
	d.progress.add(name, len(content))
	return content
}
