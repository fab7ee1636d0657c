//go:build !race

package testalloc

import (
	"sync"
	"testing"
)

const megabyte = 1 << 20

var garbage []byte // a global, so that the compiler keeps the allocations

// The garbage would cause enough collections to empty the pool between two uses of its buffer.
func TestBytes_CountsPooledBufferOnce(t *testing.T) {
	const rounds, garbagePerRound = 4, 16
	pool := sync.Pool{New: func() any { return new([megabyte]byte) }}
	do := func() {
		for range rounds {
			pool.Put(pool.Get())
			for range garbagePerRound {
				garbage = make([]byte, megabyte)
			}
		}
	}
	for range 2 { // the second time, the pool holds a buffer at first
		if got, want := Bytes(do)/megabyte, rounds*garbagePerRound+1; got != want {
			t.Errorf("Bytes() = %d MB, want %d", got, want)
		}
	}
	if got, want := BytesOfSecondCall(do)/megabyte, rounds*garbagePerRound; got != want {
		t.Errorf("BytesOfSecondCall() = %d MB, want %d", got, want)
	}
}
