package archives

import (
	"crypto/rand"
	"os"
	"path/filepath"
)

// deleteOnClose is FILE_FLAG_DELETE_ON_CLOSE, which os.OpenFile passes to CreateFile.
const deleteOnClose = 0x04000000

// CreateTemporaryFile creates a file in the user's temporary directory. Windows deletes it when it
// is closed or the process exits.
func CreateTemporaryFile() (*os.File, error) {
	name := filepath.Join(os.TempDir(), "restate-lint-"+rand.Text())
	return os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL|deleteOnClose, 0o600)
}
