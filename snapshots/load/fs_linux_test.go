package load

import (
	"os"
	"testing"
)

// A file in sysfs has the size of a page but less content, like a file that is truncated while it
// is read.
func TestReadSmall_RefusesShortRead(t *testing.T) {
	const dir, name = "/sys/devices/system/cpu", "online"
	if info, err := os.Stat(dir + "/" + name); err != nil || info.Size() < 4096 {
		t.Skip("sysfs is not available")
	}
	if got := newDiskFS(dir, nil).ReadSmall(name); got != nil {
		t.Errorf("ReadSmall() returned %d bytes, want nil", len(got))
	}
}
