package archives

import (
	"io"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
)

// A Cache holds members of archives; the zero value has none. All trees that share one hold about 64 MiB together: the archives in use displace
// the others, which are unpacked again when somebody wants them. As many archives as there are cores are never displaced, so that
// those who read them side by side do not do it to each other.
type Cache struct {
	mu      sync.Mutex
	size    int64
	holding []*small // the last used one comes last
}

// small are the small members of one archive, by their place in it; nil where they were displaced.
type small struct {
	members map[int][]byte
	size    int64
}

// hold keeps the members of an archive, which was unpacked for it.
func (m *Cache) hold(h *small, members map[int][]byte, size int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.drop(h)
	h.members, h.size = members, size
	m.size += size
	m.holding = append(m.holding, h)
	for m.size > maxHeld && len(m.holding) > runtime.GOMAXPROCS(0) {
		m.drop(m.holding[0])
	}
}

// members returns what is held of an archive; nil if it has to be unpacked again.
func (m *Cache) members(h *small) map[int][]byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.Index(m.holding, h); i >= 0 {
		m.holding = append(slices.Delete(m.holding, i, i+1), h)
	}
	return h.members
}

func (m *Cache) drop(h *small) {
	m.size -= h.size
	h.members, h.size = nil, 0
	m.holding = slices.DeleteFunc(m.holding, func(other *small) bool { return other == h })
}

// The limits. Tests make them small, to reach them soon.
var (
	minSize     int64 = 128 << 10 // unpacked bytes of an archive of up to 2 KiB,
	maxSize     int64 = 1 << 30   // and of any other,
	maxRatio    int64 = 50        // or this many for every packed one, if that is more
	maxMembers  int64 = 100_000   // files and directories
	maxHeld     int64 = 64 << 20
	maxUnpacked int64 = 4 << 10 // unpacked bytes for every packed one of a small archive
)

// A budget is what may still be unpacked of an archive and of those in it.
type budget struct {
	bytes, members atomic.Int64
	spent          error   // what is said then
	again          *budget // of what is unpacked once more
}

// newBudget soon allows enough for the databases full of zeros that etcd has.
func newBudget(size int64) *budget {
	b := &budget{spent: errLarge, again: &budget{spent: errAgain}}
	limit := min(minSize+maxUnpacked*max(min(size, 1<<30)-(2<<10), 0), max(maxSize, maxRatio*min(size, 1<<40)))
	b.bytes.Store(limit)
	b.again.bytes.Store(16 * limit)
	b.members.Store(maxMembers)
	return b
}

func (b *budget) take(bytes int64) error {
	if b.bytes.Add(-bytes) < 0 {
		return b.spent
	}
	return nil
}

// member counts a file or a directory, and the memory that its name takes.
func (b *budget) member() error {
	if b.members.Add(-1) < 0 {
		return errMembers
	}
	b.bytes.Add(-512)
	return nil
}

// A metered reader takes what it unpacks from a budget.
type metered struct {
	io.Reader
	budget *budget
}

func (m *metered) Read(p []byte) (int, error) {
	n, err := m.Reader.Read(p[:min(len(p), 256<<10)]) // no more than that beyond the budget
	if spent := m.budget.take(int64(n)); spent != nil {
		return n, spent
	}
	return n, err
}
