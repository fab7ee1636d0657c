package archives

import (
	"io"
	"sync/atomic"
)

// Limits on extraction.
const (
	baseSizeLimit        int64 = 64 << 20 // extracted bytes allowed for any archive
	maxSmallArchiveRatio int64 = 4 << 10  // further bytes for each byte of the archive, up to largeSizeLimit
	largeSizeLimit       int64 = 1 << 30  // extracted bytes allowed for a large archive
	maxCompressionRatio  int64 = 50       // raises largeSizeLimit for very large archives
	maxMembers           int64 = 500_000  // files and directories per archive
)

// sizeLimit returns the bytes that may be extracted from an archive file of size bytes. It is
// generous to a small archive, because a series of equal exports compresses almost without bound,
// and etcd databases consist mostly of zeros.
func sizeLimit(size int64) int64 {
	size = min(size, 1<<40) // so that the products cannot overflow
	return min(baseSizeLimit+maxSmallArchiveRatio*size, max(largeSizeLimit, maxCompressionRatio*size))
}

// An extractionBudget counts the bytes and members that may still be extracted from an archive,
// including the archives nested in it. It is safe for concurrent use.
type extractionBudget struct{ bytesLeft, membersLeft atomic.Int64 }

// newBudget returns the budget for an archive file of size bytes.
func newBudget(size int64) *extractionBudget {
	b := new(extractionBudget)
	b.bytesLeft.Store(sizeLimit(size))
	b.membersLeft.Store(maxMembers)
	return b
}

// chargeMember deducts one file or directory from the budget, plus 512 bytes for the memory that
// its index entry takes.
func (b *extractionBudget) chargeMember() error {
	if b.membersLeft.Add(-1) < 0 {
		return errTooManyMembers
	}
	b.bytesLeft.Add(-512)
	return nil
}

// A meteredReader charges the bytes that it reads to a budget, and fails once the budget is
// exhausted.
type meteredReader struct {
	io.Reader
	budget *extractionBudget
}

func (m *meteredReader) Read(p []byte) (int, error) {
	// Read at most one byte beyond the budget, so that the size of p does not decide how much is kept.
	n, err := m.Reader.Read(p[:min(int64(len(p)), max(m.budget.bytesLeft.Load(), 0)+1)])
	if m.budget.bytesLeft.Add(-int64(n)) < 0 {
		return n, errSizeLimit
	}
	return n, err
}
