//go:build unix

package load

import "syscall"

// ReadSmall returns the content of a small regular file; nil for any other, and if anything is wrong. A capture has some 50 of them, and all that
// os.File prepares for each shows in the time of a fleet.
func (d disk) ReadSmall(name string) []byte {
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
	return content
}
