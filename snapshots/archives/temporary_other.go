//go:build !windows

package archives

import "os"

// CreateTemporaryFile creates a file with mode 0600 and removes its name at once, before anything
// is written. The operating system frees it when it is closed or the process exits.
func CreateTemporaryFile() (*os.File, error) {
	f, err := os.CreateTemp("", "restate-lint-")
	if err != nil {
		return nil, err
	}
	if err := os.Remove(f.Name()); err != nil {
		_ = f.Close() // nothing was written
		return nil, err
	}
	return f, nil
}
