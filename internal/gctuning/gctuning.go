package gctuning

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// Start tunes the garbage collector for the rest of the process. It does nothing if the environment
// variable GOGC is set.
func Start() {
	if os.Getenv("GOGC") == "" {
		delayCollections(0)
	}
}

// delayCollections lets a small heap grow by about 16 MiB between garbage collections. By default,
// the collector runs whenever the heap has doubled, which takes up to a third of the time because a
// check retains so little. liveBytes is what the last collection retained, or 0 before the first.
func delayCollections(liveBytes uint64) {
	const growthBytes = 16 << 20
	const smallestHeapBytes = 4 << 20 // the runtime treats a smaller heap like one of this size
	percent := 100 * growthBytes / max(liveBytes, smallestHeapBytes)
	debug.SetGCPercent(max(int(percent), 100)) //nolint:gosec // at most 400

	// The next collection frees this object. A smaller one could share its block with a live one.
	runtime.AddCleanup(new([64]byte), func(struct{}) {
		live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(live)
		delayCollections(live[0].Value.Uint64())
	}, struct{}{})
}
