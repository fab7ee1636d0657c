package testalloc

import (
	"runtime"
	"runtime/debug"
)

// Bytes calls do, and returns the heap bytes that it allocated, including those that are free
// again. The pools are empty at first, as they are when the program starts.
//
// Under the race detector, which makes pools drop their buffers at random, Bytes calls do but
// returns 0. A limit is then checked only by the runs without the race detector.
func Bytes(do func()) int {
	return measure(func() {}, do)
}

// BytesOfSecondCall is like Bytes, but calls do twice and measures only the second call. The result
// leaves out the buffers that the first call has put into pools.
func BytesOfSecondCall(do func()) int {
	return measure(do, do)
}

func measure(prepare, do func()) int {
	if hasRaceDetector {
		do()
		return 0
	}
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	runtime.GC()
	runtime.GC() // a pool keeps its buffers through one collection
	prepare()

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}
