package golden_test

import (
	"errors"
	"io/fs"
	"os"
	"runtime"
	"syscall"
	"testing"
)

// chdirReadOnly changes to dir, in which the calling goroutine can then neither create nor delete a
// file, even as root.
func chdirReadOnly(t *testing.T, dir string) {
	t.Helper()
	t.Chdir(dir)
	if err := os.Chmod(dir, 0o555); err != nil {
		t.Fatal(err)
	}
	const unprivilegedUID = 65534
	runtime.LockOSThread()                // the file system's user id belongs to the thread
	_ = syscall.Setfsuid(unprivilegedUID) // has no effect for an ordinary user
	t.Cleanup(func() {
		_ = syscall.Setfsuid(os.Geteuid())
		runtime.UnlockOSThread()
		_ = os.Chmod(dir, 0o700) // if this fails, so does the removal of the temporary directory
	})
	if os.Mkdir("probe", 0o700) == nil {
		t.Skip("the mode of a directory does not restrict this user")
	}
}

func TestStoreRemove_ReportsFailedDeletion(t *testing.T) {
	store := storeWith(t, "prod")
	if err := os.Chmod(store.Path("prod"), 0o644); err != nil {
		t.Fatal(err)
	}
	chdirReadOnly(t, store.Dir)
	store.Dir = "."
	if _, err := store.Read("prod"); err != nil {
		t.Fatal(err)
	}
	if err := store.Remove("prod"); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("Remove() = %v, want %v", err, fs.ErrPermission)
	}
}
