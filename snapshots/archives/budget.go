package archives

import (
	"io"
	"sync"
)

// Limits on extraction.
const (
	baseSizeLimit       int64 = 512 << 10 // extracted bytes allowed for an archive of up to 1 KiB
	largeSizeLimit      int64 = 1 << 30   // extracted bytes allowed for a large archive
	maxCompressionRatio int64 = 50        // raises largeSizeLimit for very large archives
	maxMembers          int64 = 500_000   // files and directories per archive
	// extracted bytes per compressed byte beyond 1 KiB, up to largeSizeLimit
	maxSmallArchiveRatio int64 = 4 << 10
	// extraSize is the number of further bytes that the members of any archive may take together.
	extraSize int64 = 64 << 20
)

// An extractionBudget counts the bytes and members that may still be extracted from an archive,
// including the archives nested in it. It is safe for concurrent use.
//
// A series of exports compresses almost without bound, because its files repeat each other. A bomb
// does so too, but it does harm through one huge file. So the size of the archive limits each file,
// and files that were read completely count against a separate allowance, extraSize.
type extractionBudget struct {
	mu sync.Mutex
	allowance
}

type allowance struct {
	bytesLeft, membersLeft int64
	level                  int64 // up to which refill raises bytesLeft
	extraLeft              int64 // bytes of extraSize
}

// newBudget returns the budget for an archive file of size bytes. The limit rises steeply with
// size, because etcd databases consist mostly of zeros and compress extremely well.
func newBudget(size int64) *extractionBudget {
	size = min(size, 1<<40) // so that the products cannot overflow
	beyond1KiB := max(min(size, 1<<30)-(1<<10), 0)
	limitIfSmall := baseSizeLimit + maxSmallArchiveRatio*beyond1KiB
	limit := min(limitIfSmall, max(largeSizeLimit, maxCompressionRatio*size))
	return &extractionBudget{allowance: allowance{
		bytesLeft: limit, membersLeft: maxMembers, level: limit, extraLeft: extraSize,
	}}
}

// left returns what is left of b.
func (b *extractionBudget) left() allowance {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.allowance
}

// clone returns an independent budget with what is left of b.
func (b *extractionBudget) clone() *extractionBudget { return &extractionBudget{allowance: b.left()} }

// chargeBytes deducts bytes from the budget and returns errSizeLimit if that overdraws it.
func (b *extractionBudget) chargeBytes(bytes int64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.bytesLeft -= bytes; b.bytesLeft < 0 {
		return errSizeLimit
	}
	return nil
}

// chargeMember deducts one file or directory from the budget, plus 512 bytes for the memory that
// its index entry takes.
func (b *extractionBudget) chargeMember() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.membersLeft--; b.membersLeft < 0 {
		return errTooManyMembers
	}
	b.bytesLeft -= 512
	return nil
}

// chargeWindow permanently deducts the window of a Zstandard decoder, and reports whether there was
// room for it. A window of the usual size counts against extraSize.
func (b *extractionBudget) chargeWindow(bytes int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.bytesLeft < 0:
		return false
	case bytes <= min(usualZstdWindow, b.extraLeft):
		b.extraLeft -= bytes
	case bytes <= b.bytesLeft:
		b.bytesLeft, b.level = b.bytesLeft-bytes, b.level-bytes
	default:
		return false
	}
	return true
}

// refill gives back the bytes that were charged so far, as long as extraSize lasts. Call it after
// a file was read whole.
func (b *extractionBudget) refill() {
	b.mu.Lock()
	defer b.mu.Unlock()
	bytes := min(b.level-b.bytesLeft, b.extraLeft)
	b.bytesLeft, b.extraLeft = b.bytesLeft+bytes, b.extraLeft-bytes
}

// A meteredReader charges the bytes that it reads to a budget, and fails once the budget is
// exhausted.
type meteredReader struct {
	io.Reader
	budget *extractionBudget
}

func (m *meteredReader) Read(p []byte) (int, error) {
	// Read at most one byte beyond the budget, so that the size of p does not decide how much is kept.
	n, err := m.Reader.Read(p[:min(int64(len(p)), max(m.budget.left().bytesLeft, 0)+1)])
	if budgetErr := m.budget.chargeBytes(int64(n)); budgetErr != nil {
		return n, budgetErr
	}
	return n, err
}
