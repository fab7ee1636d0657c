package archives

import (
	"io"
	"sync/atomic"
)

// Limits on extraction.
const (
	baseSizeLimit       int64 = 128 << 10 // extracted bytes allowed for an archive of up to 2 KiB
	largeSizeLimit      int64 = 1 << 30   // extracted bytes allowed for a large archive
	maxCompressionRatio int64 = 50        // raises largeSizeLimit for very large archives
	maxMembers          int64 = 100_000   // files and directories per archive
	// extracted bytes per compressed byte beyond 2 KiB, up to largeSizeLimit
	maxSmallArchiveRatio int64 = 4 << 10
)

// An extractionBudget counts the bytes and members that may still be extracted from an archive,
// including the archives nested in it.
type extractionBudget struct {
	bytesLeft, membersLeft atomic.Int64
}

// newBudget returns the budget for an archive file of size bytes. The limit rises steeply with
// size, because etcd databases consist mostly of zeros and compress extremely well.
func newBudget(size int64) *extractionBudget {
	b := new(extractionBudget)
	size = min(size, 1<<40) // so that the products cannot overflow
	beyond2KiB := max(min(size, 1<<30)-(2<<10), 0)
	limitIfSmall := baseSizeLimit + maxSmallArchiveRatio*beyond2KiB
	limitIfLarge := max(largeSizeLimit, maxCompressionRatio*size)
	b.bytesLeft.Store(min(limitIfSmall, limitIfLarge))
	b.membersLeft.Store(maxMembers)
	return b
}

// clone returns an independent budget with what is left of b.
func (b *extractionBudget) clone() *extractionBudget {
	clone := new(extractionBudget)
	clone.bytesLeft.Store(b.bytesLeft.Load())
	clone.membersLeft.Store(b.membersLeft.Load())
	return clone
}

// chargeBytes deducts bytes from the budget and returns errSizeLimit if that overdraws it.
func (b *extractionBudget) chargeBytes(bytes int64) error {
	if b.bytesLeft.Add(-bytes) < 0 {
		return errSizeLimit
	}
	return nil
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
	// bounds by how much one read can overdraw the budget
	n, err := m.Reader.Read(p[:min(len(p), 256<<10)])
	if budgetErr := m.budget.chargeBytes(int64(n)); budgetErr != nil {
		return n, budgetErr
	}
	return n, err
}
